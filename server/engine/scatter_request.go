package engine

import (
	"context"
	"reflect"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/exchange"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
)

// encode returns what other shards need to run a request.
func (r *request) encode() []byte {
	const usualBytes = 256
	w := make(partial.Writer, 0, usualBytes)
	w.Int(int(r.op))
	w.Int(r.delivered.Done)
	if r.op == protocol.OpBacktest {
		w.Bool(r.holds)
	}
	w.Bool(r.portfolio)
	r.census.encode(&w)
	w.Bytes(r.message.AppendTo(make([]byte, 0, usualBytes)))
	if r.screen != nil {
		w.Bytes((&protocol.ExecuteScreen{ScreenChange: *r.screenChange}).AppendTo(nil))
	} else if r.prepared != nil {
		w.Bytes((&protocol.Execute{Change: r.change}).AppendTo(nil))
	}
	return w
}

func decodeRequest(body []byte) (*request, error) {
	in := partial.NewReader(body)
	q := &request{op: protocol.Op(in.Count(int(protocol.MaxOp) + 1)), each: func() error { return nil }}
	q.delivered.Done = in.Count(protocol.MaxPanelRows)
	q.holds = q.op == protocol.OpBacktest && in.Bool()
	q.portfolio, q.census = in.Bool(), decodeCensus(in)
	row := q.op.Operation()
	if row.Kind != protocol.KindQuery && row.Kind != protocol.KindListing {
		return nil, partial.ErrMalformed
	}
	q.message, q.response = row.Request(), row.Reply()
	in.Message(q.message)
	if asked, ok := q.message.(*protocol.Screen); ok && in.More() {
		var executed protocol.ExecuteScreen
		in.Message(&executed)
		q.screen, q.screenChange = &screen.Prepared{Query: *asked}, &executed.ScreenChange
	} else if in.More() {
		var executed protocol.Execute
		in.Message(&executed)
		q.change = executed.Change
	}
	if q.op != protocol.OpPanel && q.delivered.Done > 0 && q.delivered.Done >= len(q.dates()) {
		in.Fail()
	}
	return q, in.Close()
}

// dates returns those of a request that has a response for each.
func (r *request) dates() []int64 {
	if b, ok := r.message.(*protocol.Backtest); ok {
		return b.Dates
	} else if r.screen != nil {
		return r.screenChange.Dates
	}
	return nil
}

// forwarder is the optional interface of Shards that a node's has.
type forwarder interface {
	// Forward has a node execute a read as it would a client's, at an index or later. c.Prepared is
	// the message that an execution runs.
	Forward(ctx context.Context, node string, index uint64, c operation.Call) error
}

// forward passes the rest of a request to a node of another version, a different one on each try.
// Every release serves it, because it is an ordinary request.
func (e *Engine) forward(ctx context.Context, mixed *exchange.VersionError, try int, index uint64, q *request) error {
	to, ok := e.shards.peers.(forwarder)
	if !ok {
		return mixed
	}
	c := operation.Call{Op: q.op, Request: q.message, Response: q.response}
	if len(q.dates()) > 0 {
		c.Each = func() error { q.delivered.Done++; return q.each() }
	}
	switch b, many := q.message.(*protocol.Backtest); {
	case many:
		rest := *b
		rest.Dates, c.Request = b.Dates[q.delivered.Done:], &rest
	case q.screen != nil && !reflect.ValueOf(*q.screenChange).IsZero():
		rest := &protocol.ExecuteScreen{ScreenChange: *q.screenChange}
		rest.Dates, c.Op, c.Request, c.Prepared = rest.Dates[q.delivered.Done:], protocol.OpExecuteScreen, rest, q.message
	case q.change != protocol.Change{}:
		c.Op, c.Request, c.Prepared = protocol.OpExecute, &protocol.Execute{Change: q.change}, q.message
	}
	operation.Clear(q.response) // it may refer to this engine's subjects, which a decoder would overwrite
	nodes := slices.Sorted(slices.Values(mixed.Nodes))
	var err error
	running.From(ctx).Idle(func() { err = to.Forward(ctx, nodes[try%len(nodes)], index, c) })
	q.hideNumbers()
	return err
}

// hideNumbers removes the subject numbers from the result of a prepared query, which never has
// them.
func (r *request) hideNumbers() {
	if result, ok := r.response.(*protocol.Result); ok && r.prepared != nil {
		result.With, result.Numbers = result.With&^protocol.WithNumbers, result.Numbers[:0]
	}
}
