package gateway

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// hide returns a node's response without what the client may not see. The node has hidden nothing,
// because its user is the gateway.
func (f *front) hide(ctx context.Context, c *slowCall, payload []byte) ([]byte, error) {
	op := c.h.Op
	request, response := op.Operation().Request(), op.Operation().Reply()
	if err := request.Decode(c.payload); err != nil {
		return nil, err
	}
	if err := response.Decode(payload); err != nil { // not CodeProtocol, which would blame the client
		return nil, protocol.Errorf(protocol.CodeInternal, "a node's response to %s is malformed: %v", op, err)
	}
	u, _ := c.conn.Identity().(*auth.User)
	if err := u.Hide(ctx, request, response, f.Unrestricted()); err != nil {
		return nil, err
	}
	return response.AppendTo(nil), nil
}

// Unrestricted returns the reader that finds what a restricted user may see.
func (f *front) Unrestricted() auth.Source { return operation.Handler(f.g.Call) }

// hideErrorLater takes over a call whose rejection may name a subject that its user may not see.
// Finding that out takes another request, for which the handler of replies must not wait. It
// returns false for any other call, which still belongs to the caller.
func (c *call) hideErrorLater() bool {
	if c.Err != nil || c.Reply.Code != protocol.CodeBadRequest {
		return false
	}
	f, conn := c.f, c.conn
	user, _ := conn.Identity().(*auth.User)
	if !user.Restricted() {
		return false
	}
	rejection := new(protocol.Error)
	err := rejection.Decode(c.Reply.Payload)
	rejection.Code = c.Reply.Code // The code travels in the header.
	if err != nil || !user.HidesError(rejection) {
		return false
	}
	// The call keeps its token, so a drain waits for it, and the context ends with the connection.
	go func() {
		defer c.release()
		h := protocol.RequestHeader{ID: c.id, Op: c.Op}
		defer func() {
			if p := recover(); p != nil {
				f.Rescue(conn, &c.token, &h, p)
			}
		}()
		ctx, cancel := f.Deadline(conn, &h, f.Now())
		defer cancel()
		err := user.Filter(f.Unrestricted()).HideInError(ctx, rejection)
		f.Deliver(conn, &c.token, c.id, f.AppendError(nil, f.Shared(), c.id, err), false)
	}()
	return true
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
