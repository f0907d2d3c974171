package transport

import (
	"bytes"
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/buffers"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ReplyHandler takes the outcome of asynchronous calls.
type ReplyHandler interface {
	// Replied takes the outcome of a call: Reply, or Err where no node answered. It is called once
	// for each call, on whatever goroutine has the outcome, and must be quick: a connection waits
	// meanwhile. Reply.Payload is lent until it returns; the AsyncCall is its owner's again. The
	// returned Waker, if any, is woken once all replies that came together were handed over.
	Replied(a *AsyncCall) Waker
}

// Waker is told that there is something to do.
type Waker interface{ Wake() }

// AsyncCall is a request that a Forwarder sends, with its reply. It may be used again after the
// reply.
type AsyncCall struct {
	RawRequest          // Payload and Trace must stay as they are until the reply
	Reply      RawReply // without Err
	Err        error    // an *Error: no node answered
	To         ReplyHandler
	Change     protocol.Change // of SendPrepared

	ids   []string // of SendQuery: names of the columns of its answer; none = the answer has them
	owner *conn    // whose reader gives the memory of Reply.Payload away; nil = it is lent only
	c     *Client
	call  call
	q     request
	past  history
	epoch uint32 // of the node's breaker
	began int64  // as Client.now counts
}

// Forwarder is Forward for a program that has many requests at a time and no goroutine for each:
// requests that are sent one after the other leave together with Flush, and a ReplyHandler takes
// their replies. Retries and redirections are those of Forward. A Forwarder serves one goroutine at
// a time; a Client may have many.
type Forwarder struct {
	c       *Client
	in      inspector
	batches []callBatch
	queued  int
	began   int64 // when the first of the calls was sent, as Client.now counts
	loop    any   // whose connections are preferred; nil = none are
}

// callBatch is the calls of a Forwarder for one connection.
type callBatch struct {
	conn  *conn
	calls []*call
}

// maxBatch is how many requests a Forwarder holds back until it flushes by itself.
const maxBatch = 128

// NewForwarder returns a forwarder of the client.
func (c *Client) NewForwarder() *Forwarder { return &Forwarder{c: c} }

// Prefer lets the Forwarder prefer connections on the event loop (LoopConn.Loop) on which it is
// used itself.
func (f *Forwarder) Prefer(loop any) { f.loop = loop }

// Send sends the request of a, whose To is set. It does not wait. An error is that of a request
// that cannot be sent, as Forward says; the ReplyHandler is not called then.
func (f *Forwarder) Send(a *AsyncCall) error {
	a.q = request{op: a.Op, raw: &a.RawRequest, reply: &a.Reply}
	if err := f.in.inspect(&a.RawRequest, &a.q); err != nil {
		return &Error{Op: a.Op, Stage: StageCheck, Err: err, Unsent: true}
	}
	f.send(a)
	return nil
}

// SendQuery sends a query in place of a.Payload, whose memory it uses. The query may be used again
// after the reply.
func (f *Forwarder) SendQuery(a *AsyncCall, q protocol.Query) {
	a.Op, a.Payload, a.ids = q.Op(), q.AppendTo(a.Payload[:0]), columnsOf(q)
	a.q = request{op: a.Op, raw: &a.RawRequest, reply: &a.Reply}
	a.q.class, a.q.key = routeOf(a.Op, q)
	f.send(a)
}

// SendPrepared sends an execution of a prepared query with a.Change, in place of a.Payload.
func (f *Forwarder) SendPrepared(a *AsyncCall, p *Prepared) {
	a.Op = protocol.OpExecute
	a.q = request{op: a.Op, class: p.class(&a.Change), key: p.key, prepared: p, change: &a.Change, raw: &a.RawRequest, reply: &a.Reply}
	f.send(a)
}

// errNoJSON refuses to pass the body of a JSON endpoint on to a node that would not understand it.
var errNoJSON = protocol.Errorf(protocol.CodeUnsupported, "the node that is asked takes no queries in JSON")

// SendJSON sends the body of an operation's JSON endpoint, which the node reads, in place of
// a.Payload, whose memory it uses. key is the first subject of the query, by which the ring finds
// its node; "" = any node does. SendJSON reports whether a node can take the query now; if not,
// nothing is sent. The reply has a protocol.JSON, or the code or error is protocol.ErrUnsupported.
func (f *Forwarder) SendJSON(a *AsyncCall, op protocol.Op, body []byte, key string) (sent bool) {
	a.Op, a.Flags, a.ids = op, a.Flags|protocol.FlagJSON, nil
	a.Payload = protocol.JSON(body).AppendTo(a.Payload[:0])
	a.q = request{op: op, key: key, raw: &a.RawRequest, reply: &a.Reply}
	return f.sendNow(a)
}

func (f *Forwarder) send(a *AsyncCall) {
	if !f.sendNow(a) {
		a.slowPath(nil)
	}
}

// sendNow sends a request that need not wait for anything, and reports whether it did.
func (f *Forwarder) sendNow(a *AsyncCall) bool {
	c := f.c
	a.c, a.Err, a.Reply, a.past, a.owner = c, nil, RawReply{}, history{}, nil
	call := &a.call
	call.reset()
	call.op = a.Op
	if f.queued == 0 {
		f.began = c.now() // it is that of all calls of a wake-up
	}
	call.began, a.began = f.began, f.began
	c.setDeadline(context.Background(), call, &a.q)
	call.demand(&a.q.how, &a.RawRequest)
	call.class, call.prepared = a.q.class, a.q.prepared
	c.budget.addRequest()
	conn := a.pickConn(f.loop)
	if conn == nil {
		return false
	}
	call.async = a
	a.q.encode(call)
	f.queue(conn, call)
	return true
}

// pickConn returns a connection that can be used without waiting for anything, on the loop if there
// is one; nil = there is none.
func (a *AsyncCall) pickConn(loop any) *conn {
	c, call, past := a.c, &a.call, &a.past
	select {
	case <-c.closing:
		return nil
	default:
	}
	n, err := c.route(call, &a.q, past)
	if n == nil || err != nil {
		return nil
	}
	conn := n.sets[a.q.class].near(loop)
	if conn == nil || a.q.numbers && !conn.numbers || a.Flags&protocol.FlagJSON != 0 && !conn.json {
		return nil
	}
	call.numbers = a.q.numbers
	if p := a.q.prepared; p != nil {
		if a.q.handle = p.bound(conn); a.q.handle == 0 {
			return nil
		}
	}
	past.node, past.conn = n, conn
	past.nodes[0] = n
	past.repeatable = a.q.setOrigin(conn)
	c.limitTry(call, past)
	a.epoch = n.health.breakers.of(call.op).Enter()
	return conn
}

func (f *Forwarder) queue(c *conn, call *call) {
	i := 0
	for i < len(f.batches) && f.batches[i].conn != c {
		i++
	}
	if i == len(f.batches) {
		if i < cap(f.batches) {
			f.batches = f.batches[:i+1]
		} else {
			f.batches = append(f.batches, callBatch{})
		}
		f.batches[i].conn = c
	}
	b := &f.batches[i]
	b.calls = append(b.calls, call)
	if f.queued++; f.queued >= maxBatch {
		f.Flush()
	}
}

// Flush lets the requests leave that were sent.
func (f *Forwarder) Flush() {
	for i := range f.batches {
		b := &f.batches[i]
		b.conn.submitAll(b.calls)
		clear(b.calls)
		b.conn, b.calls = nil, b.calls[:0]
	}
	f.batches, f.queued = f.batches[:0], 0
}

// Decode fills a result with the answer to what SendQuery sent. It is called in Replied, since it
// borrows from Reply. It returns Err or, as an *Error too, what the node refused with; the result
// is empty then.
func (a *AsyncCall) Decode(into *protocol.Result) error {
	into.Reset()
	err := a.Err
	if err == nil {
		err = a.decode(into)
	}
	if err != nil {
		into.Reset()
	}
	into.Applied = a.Reply.Applied
	return err
}

// Refusal returns what the node refused the request with, as an *Error, or nil.
func (a *AsyncCall) Refusal() error {
	if a.Reply.Code == protocol.CodeOK {
		return nil
	}
	return &Error{Op: a.Op, Addr: a.Reply.Addr, Stage: StageNode, Err: serverError(a.Reply.Code, a.Reply.Payload)}
}

// KeepPayload returns the payload of the reply as memory of the caller, who may give it to
// buffers.Put in the end. It is called in Replied, at most once. A long payload is not copied.
func (a *AsyncCall) KeepPayload() []byte {
	if a.owner == nil {
		return append(buffers.Get(len(a.Reply.Payload)), a.Reply.Payload...)
	}
	a.owner.kept, a.owner = true, nil
	return a.Reply.Payload
}

func (a *AsyncCall) decode(into *protocol.Result) error {
	fault := func(stage Stage, err error) error {
		return &Error{Op: a.Op, Addr: a.Reply.Addr, Stage: stage, Err: err}
	}
	if err := a.Refusal(); err != nil {
		return err
	}
	err := into.Decode(a.Reply.Payload)
	if err == nil {
		err = nameColumns(into, a.ids)
	}
	if err != nil {
		return fault(StageRead, malformed(err))
	}
	return nil
}

// replied takes the reply to the first try, which came at now, on the reader of the connection that
// it came on. The payload is the reader's.
func (a *AsyncCall) replied(h protocol.ReplyHeader, payload []byte, now int64) Waker {
	a.call.header = h
	var fault *Error
	if h.Code != protocol.CodeOK {
		fault = a.past.fault(&a.call, StageNode, serverError(h.Code, payload), false)
		a.c.noteEpoch(fault)
		if !final(h.Code) && !a.overloaded(h.Code) {
			a.Reply = RawReply{Code: h.Code, Applied: h.Applied, Payload: bytes.Clone(payload), Addr: a.past.node.addr}
			if h.Code == protocol.CodeUnknownHandle && a.q.prepared != nil {
				a.q.prepared.unbind(a.past.conn, a.q.handle)
			}
			a.judge(now, fault)
			a.slowPath(fault)
			return nil
		}
	}
	a.judge(now, fault)
	if by := a.call.by; by != nil {
		a.past.node, a.past.conn = by.node, by
	}
	a.past.tries++
	a.Reply = RawReply{Code: h.Code, Applied: h.Applied, Payload: payload, Addr: a.past.node.addr}
	return a.finish()
}

// overloaded reports whether a node was overloaded and no other one is to be asked. Under overload
// most refusals are such, and they must be cheap.
func (a *AsyncCall) overloaded(code protocol.Code) bool {
	if code != protocol.CodeOverloaded {
		return false
	}
	if a.c.budget.spent() {
		a.c.overBudget.Add(1)
		return true
	}
	return !a.c.elsewhere(&a.call, &a.past)
}

// final reports whether a node's answer is the last word on the first try.
func final(code protocol.Code) bool {
	return code != protocol.CodeNotMaster && code != protocol.CodeUnknownHandle && code != protocol.CodeUnknownOutcome &&
		!code.Retryable()
}

// failed takes the failure of the first try. The connection's lock is held, so the request goes on
// in another goroutine.
func (a *AsyncCall) failed() {
	fault := a.past.fault(&a.call, a.call.stage, a.call.err, a.call.unsent)
	a.judge(a.c.now(), fault)
	a.slowPath(fault)
}

func (a *AsyncCall) judge(now int64, fault *Error) {
	a.c.judge(now, &a.call, fault, &a.past.node.health, a.epoch)
}

// slowPath goes on with a request that has to wait for something, in a goroutine of its own: after
// the fault of its first try, or before that with nil.
func (a *AsyncCall) slowPath(fault *Error) {
	a.call.async, a.owner = nil, nil
	if a.call.done == nil {
		a.call.done = make(chan struct{}, 1)
	}
	if !a.c.spawn(func() { a.wait(fault) }) {
		a.Err = a.past.fault(&a.call, StageCheck, ErrClosed, fault == nil || fault.Unsent)
		if w := a.finish(); w != nil {
			w.Wake()
		}
	}
}

// wait does what Forward does, from the fault of the first try on.
func (a *AsyncCall) wait(fault *Error) {
	ctx := context.Background()
	if fault == nil {
		fault = a.c.try(ctx, &a.call, &a.q, &a.past)
	}
	fault = a.c.pursue(ctx, &a.call, &a.q, &a.past, fault)
	if fault != nil {
		a.Err = a.Reply.settle(fault)
	}
	if w := a.finish(); w != nil {
		w.Wake()
	}
}

// finish hands the outcome over.
func (a *AsyncCall) finish() Waker {
	c := a.c
	if c.o.OnRequest != nil {
		s := RequestStats{Op: a.Op, Duration: time.Duration(c.now() - a.began), Attempts: a.past.tries, Err: a.Err}
		if a.past.node != nil {
			s.Addr = a.past.node.addr
		}
		if a.Err == nil && a.Reply.Code != protocol.CodeOK {
			s.Err = a.past.fault(&a.call, StageNode, serverError(a.Reply.Code, a.Reply.Payload), false)
		}
		c.o.OnRequest(context.Background(), s)
	}
	a.call.dropBuffer()
	return a.To.Replied(a)
}
