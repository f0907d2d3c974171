package scatter

import (
	"context"
	"reflect"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/exchange"
)

// forwarder is an optional interface of exchange.Caller, which the caller of a node implements.
type forwarder interface {
	// Forward has a node execute a read as it would a client's, at an index or later. c.Prepared is
	// the message that an execution runs.
	Forward(ctx context.Context, node string, index uint64, c operation.Call) error
}

// forward passes the rest of a request to a node of another version, and chooses a different node
// on each try. Every release serves it, because it is an ordinary request.
func (n *Node) forward(ctx context.Context, mixed *exchange.VersionError, try int, index uint64, q *Request) error {
	to, ok := n.links.Peers.(forwarder)
	if !ok {
		return mixed
	}
	c := q.remainingCall()
	// The response may refer to this engine's subjects, which a decoder would overwrite.
	operation.Clear(q.Response)
	nodes := slices.Sorted(slices.Values(mixed.Nodes))
	var err error
	running.From(ctx).Idle(func() { err = to.Forward(ctx, nodes[try%len(nodes)], index, c) })
	q.HideNumbers()
	return err
}

// remainingCall returns the request as a client would send it, without the dates whose responses
// have been delivered.
func (r *Request) remainingCall() operation.Call {
	c := operation.Call{Op: r.Op, Request: r.Message, Response: r.Response}
	if len(r.dates()) > 0 {
		c.Each = func() error {
			r.Delivered.Done++
			return r.Each()
		}
	}
	switch backtest, isBacktest := r.Message.(*protocol.Backtest); {
	case isBacktest:
		rest := *backtest
		rest.Dates = rest.Dates[r.Delivered.Done:]
		c.Request = &rest
	case r.ScreenChange != nil && !reflect.ValueOf(*r.ScreenChange).IsZero():
		rest := &protocol.ExecuteScreen{ScreenChange: *r.ScreenChange}
		rest.Dates = rest.Dates[r.Delivered.Done:]
		c.Op, c.Request, c.Prepared = protocol.OpExecuteScreen, rest, r.Message
	case r.Change != protocol.Change{}:
		c.Op, c.Request, c.Prepared = protocol.OpExecute, &protocol.Execute{Change: r.Change}, r.Message
	}
	return c
}
