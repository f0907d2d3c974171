package client

import (
	"context"
	"iter"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// PreparedScreen is a screen that the nodes keep, so that asking it again sends its new constants
// and dates alone, and no node reads its expressions again. It is safe for concurrent use, and
// prepares itself again after reconnects.
type PreparedScreen struct{ p *transport.Prepared }

// PrepareScreen prepares a screen; an unanswerable one is refused here. What Prepare says of limits
// holds here too.
func (c *Client) PrepareScreen(ctx context.Context, q *protocol.Screen, opts ...CallOption) (*PreparedScreen, error) {
	p, err := c.t.Prepare(ctx, spellEmptyLists(q), merge(opts))
	if err != nil {
		return nil, failed(err)
	}
	return &PreparedScreen{p}, nil
}

// Execute asks the screen with a change, nil = as it was prepared, and fills r as Client.Screen
// does. Several dates are for ExecuteAtDates.
func (p *PreparedScreen) Execute(ctx context.Context, change *protocol.ScreenChange, r *protocol.ScreenResult, opts ...CallOption) error {
	return failed(p.p.ExecuteScreen(ctx, change, r, merge(opts)))
}

// ExecuteAtDates runs the screen at the dates of a change, and returns the results as
// Client.ScreenAtDates does.
func (p *PreparedScreen) ExecuteAtDates(ctx context.Context, change *protocol.ScreenChange, opts ...CallOption) iter.Seq2[*protocol.ScreenResult, error] {
	return eachDate(func(r *protocol.ScreenResult, each func(applied uint64) error) error {
		return p.p.ExecuteMany(ctx, change, r, merge(opts), each)
	})
}

// Close lets the nodes forget the screen, as Prepared.Close does.
func (p *PreparedScreen) Close() error { return p.p.Close() }
