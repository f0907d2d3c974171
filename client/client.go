package client

import (
	"context"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Client asks the nodes of one cluster. It is safe for concurrent use; share one. An application
// passes it to [Fetch], [FetchResult] and [PutStructs], and calls [Client.Page] and [Client.Watch].
type Client struct {
	t *transport.Client
	// spellings maps the name or number of a table to its spellings.
	spellings sync.Map
}

// Open returns a client at once, also while no node is up: the first call waits for one, within its
// deadline. It fails with ErrOptions alone.
func Open(o Options) (*Client, error) { return openOn(o, nil) }

// openOn is Open with event loops that carry the connections. Without loops, goroutines carry them.
func openOn(o Options, loops transport.Loops) (*Client, error) {
	options, err := o.transport()
	if err != nil {
		return nil, err
	}
	options.Loops = loops
	t, err := transport.Open(options)
	if err != nil {
		return nil, err
	}
	return &Client{t: t}, nil
}

// Connect returns a client that has a connection to a node. It fails once each known node has
// failed, or when ctx ends: for programs that would rather fail at their start than in their first
// call.
func Connect(ctx context.Context, o Options) (*Client, error) {
	c, err := Open(o)
	if err != nil {
		return nil, err
	}
	if err := c.t.Connect(ctx); err != nil {
		_ = c.Close() // returns nil
		return nil, failed(err)
	}
	return c, nil
}

// Close refuses new calls, waits for those in flight for Timeouts.Close at most, ends the rest with
// ErrClosed and returns when every goroutine of the client has ended. Closing again does nothing.
// It returns nil.
func (c *Client) Close() error { return c.t.Close() }

// call asks any operation that is neither a query nor a write.
func (c *Client) call(ctx context.Context, op protocol.Op, in, answer protocol.Message, opts []CallOption) (applied uint64, err error) {
	return answered(c.t.Call(ctx, op, spellEmptyLists(in), answer, merge(opts)))
}

// answered returns the outcome of a call, with the error as users of the SDK know it.
func answered(applied uint64, err error) (uint64, error) { return applied, failed(err) }

// empty is the request or answer of operations that have none.
var empty protocol.Empty
