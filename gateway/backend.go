package gateway

import (
	"context"

	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Call passes any operation to the nodes. A write returns when all of them show it (see
// Gateway.spread). The subjects of a query's result are interned.
func (g *Gateway) Call(ctx context.Context, c operation.Call) (applied uint64, err error) {
	nodes, err := g.link.get()
	if err != nil {
		return 0, err
	}
	opts := transport.CallOptions{User: auth.UserOf(ctx), MinIndex: c.AtLeast.Value, AnyAge: c.AtLeast == protocol.Some[uint64](0)}
	applied, err = nodes.Do(ctx, c, opts)
	switch {
	case err != nil:
	case c.Op.Writes():
		g.spread(ctx, applied)
	case c.Op.Operation().Kind == protocol.KindQuery:
		g.subjects.intern(c.Response.(*protocol.Result).Subjects)
	}
	return applied, answered(err)
}

var _ httpcompat.IndexedBackend = (*Gateway)(nil)

// Applied implements httpcompat.IndexedBackend. It is the highest index that a node has shown.
func (g *Gateway) Applied() uint64 { return g.link.client.Shown() }

// Barrier implements httpcompat.IndexedBackend.
func (g *Gateway) Barrier(ctx context.Context) error {
	_, err := g.link.client.Newest(ctx)
	return err
}
