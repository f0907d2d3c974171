package scatter

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
)

// Request is a read as all of its shards know it, with the place for this node's response.
type Request struct {
	// Op is the operation of Message.
	Op protocol.Op
	// Message is the request itself, or what was prepared if the request is an execution.
	Message  protocol.Message
	Response protocol.Message
	// Each delivers Response, if the request has several responses.
	Each func() error
	// Delivered records what the client has received, so that another try continues from there.
	Delivered screen.Progress

	// Change is that of the execution of a prepared query.
	Change protocol.Change
	// Prepared is set on the coordinator of such an execution.
	Prepared bool
	// ScreenChange is nil unless the request executes a prepared screen.
	ScreenChange *protocol.ScreenChange

	// Holds asks a backtest for screen.Plan.HoldRows.
	Holds bool
	// Portfolio is screen.View.Portfolio.
	Portfolio bool

	// census is set by each job of the request.
	census census
}

// encode returns what other shards need to run a request.
func (r *Request) encode() []byte {
	const usualBytes = 256
	w := make(partial.Writer, 0, usualBytes)
	w.Int(int(r.Op))
	w.Int(r.Delivered.Done)
	if r.Op == protocol.OpBacktest {
		w.Bool(r.Holds)
	}
	w.Bool(r.Portfolio)
	r.census.encode(&w)
	w.Bytes(r.Message.AppendTo(make([]byte, 0, usualBytes)))
	if r.ScreenChange != nil {
		w.Bytes((&protocol.ExecuteScreen{ScreenChange: *r.ScreenChange}).AppendTo(nil))
	} else if r.Prepared {
		w.Bytes((&protocol.Execute{Change: r.Change}).AppendTo(nil))
	}
	return w
}

// decodeRequest reads what encode has written. Only the coordinator has a client, so the request's
// Each does nothing.
func decodeRequest(body []byte) (*Request, error) {
	in := partial.NewReader(body)
	q := &Request{Op: protocol.Op(in.Count(int(protocol.MaxOp) + 1)), Each: func() error { return nil }}
	q.Delivered.Done = in.Count(protocol.MaxPanelRows)
	if q.Op == protocol.OpBacktest {
		q.Holds = in.Bool()
	}
	q.Portfolio = in.Bool()
	q.census = decodeCensus(in)
	row := q.Op.Operation()
	if row.Kind != protocol.KindQuery && row.Kind != protocol.KindListing {
		return nil, partial.ErrMalformed
	}
	q.Message, q.Response = row.Request(), row.Reply()
	in.Message(q.Message)
	if _, isScreen := q.Message.(*protocol.Screen); isScreen && in.More() {
		var executed protocol.ExecuteScreen
		in.Message(&executed)
		q.ScreenChange = &executed.ScreenChange
	} else if in.More() {
		var executed protocol.Execute
		in.Message(&executed)
		q.Change = executed.Change
	}
	if q.Op != protocol.OpPanel && q.Delivered.Done > 0 && q.Delivered.Done >= len(q.dates()) {
		in.Fail()
	}
	return q, in.Close()
}

// dates returns the dates of a request that has a response for each date.
func (r *Request) dates() []int64 {
	if b, ok := r.Message.(*protocol.Backtest); ok {
		return b.Dates
	}
	if r.ScreenChange != nil {
		return r.ScreenChange.Dates
	}
	return nil
}

// HideNumbers removes the subject numbers from the result of a prepared query, which never has
// them.
func (r *Request) HideNumbers() {
	if result, ok := r.Response.(*protocol.Result); ok && r.Prepared {
		result.With &^= protocol.WithNumbers
		result.Numbers = result.Numbers[:0]
	}
}
