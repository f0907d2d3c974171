package gateway

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// hide returns a node's response without what the client may not see. The node has hidden nothing,
// because its user is the gateway.
func (f *front) hide(ctx context.Context, client *wire.Conn, op protocol.Op, payload []byte) ([]byte, error) {
	response := op.Operation().Reply()
	if err := response.Decode(payload); err != nil { // not CodeProtocol, which would blame the client
		return nil, protocol.Errorf(protocol.CodeInternal, "a node's response to %s is malformed: %v", op, err)
	}
	u, _ := client.Identity().(*auth.User)
	if err := u.Hide(ctx, response, operation.Handler(f.g.Call)); err != nil {
		return nil, err
	}
	return response.AppendTo(nil), nil
}

// An event loop cannot wait for a node, so it matches the names and numbers of tables by a copy of
// the catalog.
const catalogEvery, catalogTimeout = 500 * time.Millisecond, 2 * time.Second

// KnownTables returns that copy, or nil.
func (f *front) KnownTables() *protocol.Catalog { return f.catalog.Load() }

// followCatalog renews the copy while some user is restricted to tables. It drops one that it
// cannot renew.
func (f *front) followCatalog(ctx context.Context, connected <-chan struct{}) {
	for <-connected; ctx.Err() == nil; _ = pause.For(ctx, catalogEvery) {
		c := new(protocol.Catalog)
		asking, cancel := context.WithTimeout(ctx, catalogTimeout)
		if !auth.Restricts(f.g.o.Guard) || operation.Handler(f.g.Call).Catalog(asking, c) != nil {
			c = nil
		}
		cancel()
		f.catalog.Store(c)
	}
}
