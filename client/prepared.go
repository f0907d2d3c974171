package client

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Prepared is a query that the nodes keep, so that asking it again sends some 20 bytes and costs a
// node no look-up of names: a screen that refreshes a watch list, a page that is turned. It is safe
// for concurrent use, and prepares itself again after reconnects.
type Prepared struct{ p *transport.Prepared }

// Prepare prepares a ranking, series or selection; an unanswerable one is refused here. A node
// bounds what a connection may prepare (protocol.ErrOverloaded), so Close what is not needed. The
// query is not kept, but the strings of its IDs are.
func (c *Client) Prepare(ctx context.Context, q protocol.Query, opts ...CallOption) (*Prepared, error) {
	p, err := c.t.Prepare(ctx, spell(q), merge(opts))
	if err != nil {
		return nil, failed(err)
	}
	return &Prepared{p}, nil
}

// Execute asks the query with a change, nil = as it was prepared, and fills r as the query's own
// method does.
func (p *Prepared) Execute(ctx context.Context, change *protocol.Change, r *protocol.Result, opts ...CallOption) error {
	return failed(p.p.Execute(ctx, change, r, merge(opts)))
}

// Close lets the nodes forget the query, without waiting for them. Execute returns
// ErrPreparedClosed afterwards. Closing again does nothing. It returns nil.
func (p *Prepared) Close() error { return p.p.Close() }
