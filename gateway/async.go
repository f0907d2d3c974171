package gateway

import (
	"bytes"
	"errors"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// forwarder passes on the queries of one event loop of the JSON endpoints, as front does with those
// of the native protocol.
type forwarder struct {
	g        *Gateway
	on       any // the event loop on which it is used; nil = none
	admitted bool
	t        *transport.Forwarder // nil before a node has answered
}

// NewForwarder implements httpcompat.AsyncBackend, as Printers does.
func (g *Gateway) NewForwarder(on any, admitted bool) httpcompat.Forwarder {
	return &forwarder{g: g, on: on, admitted: admitted}
}

// Printers returns the workers that decode and print long replies.
func (g *Gateway) Printers() *admission.Pool { return g.workers }

var _ httpcompat.AsyncBackend = (*Gateway)(nil)

// asyncQuery is a query of the JSON endpoints on its way to a node and back.
type asyncQuery struct {
	transport.AsyncCall
	g       *Gateway
	result  *protocol.Result
	to      httpcompat.Receiver
	entered bool // it has a place in the queue of workers
	passed  bool // a node is to read it, and to print the answer
}

var asyncQueries = sync.Pool{New: func() any { return new(asyncQuery) }}

// Ask sends a query with the next Flush.
func (f *forwarder) Ask(q protocol.Query, r *protocol.Result, timeout time.Duration, trace []byte, to httpcompat.Receiver) error {
	if _, err := f.g.link.get(); err != nil {
		return err
	}
	long := transport.Long(q)
	if long && f.admitted {
		f.g.workers.Stay()
	} else if long {
		if err := f.g.workers.Enter(timeout); err != nil {
			return err
		}
	}
	f.connected()
	a := f.newQuery(timeout, trace, to)
	a.result, a.entered = r, long
	f.t.SendQuery(&a.AsyncCall, q)
	return nil
}

// requester is a httpcompat.Receiver that knows its client.
type requester interface {
	transport.Requester
	UserName() string
	MinApplied() protocol.Optional[uint64]
}

// newQuery returns a query without its content.
func (f *forwarder) newQuery(timeout time.Duration, trace []byte, to httpcompat.Receiver) *asyncQuery {
	a := asyncQueries.Get().(*asyncQuery)
	a.g, a.to, a.To = f.g, to, a
	if r, ok := to.(requester); ok {
		a.Requester, a.User = r, r.UserName()
		if index := r.MinApplied(); index.Given {
			a.Flags, a.MinIndex = protocol.FlagAtLeast, index.Value
		}
	}
	if trace != nil {
		a.Flags |= protocol.FlagTrace
		a.Trace = trace
	}
	if timeout > 0 {
		a.Deadline = time.Now().Add(timeout)
	}
	return a
}

// Pass sends the body of a JSON endpoint with the next Flush, if a node takes it now.
func (f *forwarder) Pass(op protocol.Op, body []byte, timeout time.Duration, trace []byte, to httpcompat.Receiver) bool {
	if !f.connected() {
		return false // Ask says why
	}
	a := f.newQuery(timeout, trace, to)
	a.passed = true
	if f.t.SendJSON(&a.AsyncCall, op, body, keyOf(op, body)) {
		return true
	}
	a.release()
	return false
}

// connected reports whether a node has answered, and prepares the forwarder then.
func (f *forwarder) connected() bool {
	if f.t != nil {
		return true
	}
	nodes, err := f.g.link.get()
	if err != nil {
		return false
	}
	f.t = nodes.NewForwarder()
	f.t.Prefer(f.on)
	return true
}

// keyOf returns the subject by which the ring finds the node of a query, as far as a look at its
// body shows: the first text in the list of subjects. Any other text finds another node, which
// answers the same, but may have to read the subject from disk.
func keyOf(op protocol.Op, body []byte) string {
	if op.Operation().Route != protocol.RouteRing {
		return ""
	}
	for _, field := range subjectFields {
		if _, list, found := bytes.Cut(body, field); found {
			if _, list, found = bytes.Cut(list, []byte{'"'}); found {
				key, _, _ := bytes.Cut(list, []byte{'"'})
				key, _, _ = bytes.Cut(key, []byte{','})
				return string(key)
			}
		}
	}
	return ""
}

// subjectFields are the names of the list of subjects in a body.
var subjectFields = [][]byte{[]byte(`"subjects":`), []byte(`"subject_keys":`)}

// Flush sends what was asked.
func (f *forwarder) Flush() {
	if f.t != nil {
		f.t.Flush()
	}
}

// Replied implements transport.ReplyHandler. Each query is the handler of its own call.
func (a *asyncQuery) Replied([]*transport.AsyncCall) transport.Waker {
	if len(a.Reply.Payload) <= longReply {
		if a.entered {
			a.g.workers.Leave()
		}
		return a.answer()
	}
	if !a.entered {
		if a.Err = a.g.workers.Enter(a.left()); a.Err != nil {
			return a.answer()
		}
	}
	a.Reply.Payload = a.KeepPayload()
	if err := a.g.workers.Do(a); err != nil { // otherwise a is the worker's already
		a.Err = err
		return a.answer()
	}
	return nil
}

// left returns the time until the query must be answered; 0 = any.
func (a *asyncQuery) left() time.Duration {
	if a.Deadline.IsZero() {
		return 0
	}
	return max(time.Until(a.Deadline), 1)
}

// Compute implements admission.Job: it answers with a long reply.
func (a *asyncQuery) Compute() {
	defer bufpool.Put(a.Reply.Payload)
	g := a.g
	defer func() {
		if p := recover(); p != nil { // the exchange has answered its client
			g.log.Panic("reply", p)
		}
	}()
	if w := a.answer(); w != nil {
		w.Wake()
	}
}

// answer hands the answer over. The query ends with that.
func (a *asyncQuery) answer() transport.Waker {
	defer a.release()
	if a.passed {
		return a.printed()
	}
	return a.to.Answered(answered(a.decode()))
}

// printed hands over an answer that a node has printed, or what became of the query otherwise.
func (a *asyncQuery) printed() transport.Waker {
	var data protocol.JSON
	err := a.Err
	if err == nil {
		err = a.Refusal()
	}
	if err == nil {
		err = data.Decode(a.Reply.Payload)
	}
	switch {
	case err == nil && len(data) == 0, errors.Is(err, protocol.ErrUnsupported):
		return a.to.Unread()
	case err != nil:
		return a.to.Answered(answered(err))
	}
	return a.to.Printed(data, a.Reply.Applied)
}

// decode fills the result. A panic over what a node sent is an error of that node.
func (a *asyncQuery) decode() (err error) {
	defer func() {
		if p := recover(); p != nil {
			a.g.log.Panic("reply", p)
			err = protocol.Errorf(protocol.CodeInternal, "cannot decode a node's response; see the gateway's log")
		}
	}()
	if err = a.Decode(a.result); err == nil {
		a.g.subjects.intern(a.result.Subjects)
	}
	return err
}

// release returns the query to its pool, unless it is long. The transport sets what it reads of its
// own fields, and keeps their memory.
func (a *asyncQuery) release() {
	if cap(a.Payload) > maxKept {
		return
	}
	a.RawRequest, a.Reply.Payload = transport.RawRequest{Payload: a.Payload[:0]}, nil
	a.result, a.to, a.entered, a.passed = nil, nil, false, false
	asyncQueries.Put(a)
}
