package transport

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file forwards requests without a goroutine for each, as a gateway needs. On the fast path,
// the Forwarder queues the first attempt on a connection that is ready, and that connection's
// reader delivers the response. A request that must wait or be retried takes the slow path: it
// continues in a goroutine of its own, like any other request (forward_outcome.go).

// ReplyHandler receives the outcomes of asynchronous calls. Its values must be comparable.
type ReplyHandler interface {
	// Replied receives finished calls. Each call has a Reply, or an Err if no node responded, and
	// is delivered exactly once. Several calls are delivered together only if all have this handler
	// and protocol.CodeOK.
	//
	// Replied may run on any goroutine, and must be quick because it blocks a connection's reader.
	// The slice and each Reply.Payload are valid only until it returns. The calls belong to their
	// owner again. If Replied returns a Waker, it is woken after all responses of the same batch
	// have been delivered.
	Replied(calls []*AsyncCall) Waker
}

// Waker wakes the goroutine or event loop that processes delivered responses.
type Waker interface{ Wake() }

// AsyncCall is a request that a Forwarder sends, together with its response. It can be reused once
// the response has been delivered.
type AsyncCall struct {
	// The request's Payload and Trace must not change until the response is delivered.
	RawRequest
	// Reply is the response. It is valid if Err is nil.
	Reply RawReply
	// Err is an *Error if no node responded.
	Err error
	// Loop is the event loop (LoopConn.Loop) on which Replied runs. It is nil if there is none or
	// it is unknown.
	Loop any
	// To receives the outcome.
	To ReplyHandler
	// Of is for the caller's own use, typically to find the larger request that this call is part
	// of.
	Of any
	// Change is the change that SendPrepared sends.
	Change protocol.Change

	// ids are the column names for Decode. They are empty if the response carries the names itself.
	ids []string
	// payloadOwner is set if that connection's reader can give away the memory of Reply.Payload.
	payloadOwner *conn
	client       *Client
	call         call
	req          request
	history      attemptHistory
	// breakerEpoch is what the node's circuit breaker returned when the first attempt entered it.
	breakerEpoch uint32
	// began is the start of the request, on the clock of Client.now.
	began int64
	// single is the argument of Replied when this call is delivered alone. It saves an allocation.
	single [1]*AsyncCall
}

// Forwarder forwards requests like Client.Forward, for a program that has many requests in flight
// and no goroutine for each. The Send methods queue requests, Flush submits them together, and a
// ReplyHandler receives the responses.
//
// A Forwarder is not safe for concurrent use, but a Client may have many of them.
type Forwarder struct {
	client    *Client
	inspector requestInspector
	batches   []callBatch
	queued    int
	// began is when the first queued call was sent, on the clock of Client.now.
	began int64
	// loop is the event loop whose connections are preferred, or nil.
	loop any
	last lastRoute
}

// callBatch holds a Forwarder's queued calls for one connection.
type callBatch struct {
	conn  *conn
	calls []*call
}

// maxBatch is the number of queued requests at which a Forwarder flushes by itself.
const maxBatch = 128

// NewForwarder returns a Forwarder that uses the client's connections.
func (c *Client) NewForwarder() *Forwarder { return &Forwarder{client: c} }

// Prefer makes the Forwarder prefer connections on the given event loop (LoopConn.Loop), which
// should be the loop that the Forwarder runs on.
func (f *Forwarder) Prefer(loop any) { f.loop = loop }

// Send queues the call's request without blocking. a.To must be set. Send returns an error for a
// request that Client.Forward would not send either, and the ReplyHandler is then not called.
func (f *Forwarder) Send(a *AsyncCall) error {
	a.req = request{op: a.Op, raw: &a.RawRequest, reply: &a.Reply}
	if err := f.inspector.inspect(&a.RawRequest, &a.req); err != nil {
		return &Error{Op: a.Op, Stage: StageCheck, Err: err, Unsent: true}
	}
	f.send(a)
	return nil
}

// SendQuery encodes a query into a.Payload, reusing its memory, and queues it. The query can be
// reused once the response has been delivered.
func (f *Forwarder) SendQuery(a *AsyncCall, q protocol.Query) {
	a.Op = q.Op()
	a.Payload = q.AppendTo(a.Payload[:0])
	a.ids = columnsOf(q)
	a.req = request{op: a.Op, raw: &a.RawRequest, reply: &a.Reply}
	a.req.class, a.req.key = routeOf(a.Op, q)
	a.req.needs = a.Op.RequestFeatures(q)
	f.send(a)
}

// SendPrepared queues an execution of a prepared query with a.Change. It ignores a.Payload.
func (f *Forwarder) SendPrepared(a *AsyncCall, p *Prepared) {
	a.Op = protocol.OpExecute
	a.req = request{
		op: a.Op, class: p.class(&a.Change), key: p.key,
		prepared: p, change: &a.Change,
		raw: &a.RawRequest, reply: &a.Reply,
	}
	a.req.noteFeatures()
	f.send(a)
}

// errLacksFlag rejects a forwarded query whose format the node would not understand.
var errLacksFlag = protocol.Errorf(protocol.CodeUnsupported, "the node does not support JSON queries or bundles")

// SendJSON queues the body of a request to an operation's JSON endpoint, for the node to parse. It
// encodes the body into a.Payload, reusing its memory. key is the query's first subject, which
// selects the node on the hash ring. With an empty key, any node may be chosen.
//
// SendJSON returns false, and queues nothing, if no node can take the query immediately. The
// response is a protocol.JSON, unless its code or the call's error is protocol.ErrUnsupported.
func (f *Forwarder) SendJSON(a *AsyncCall, op protocol.Op, body []byte, key string) (sent bool) {
	a.Op = op
	a.Flags |= protocol.FlagJSON
	a.ids = nil
	a.Payload = protocol.JSON(body).AppendTo(a.Payload[:0])
	a.req = request{op: op, key: key, raw: &a.RawRequest, reply: &a.Reply}
	return f.sendNow(a)
}

// SendBundle queues a.Payload, which must be an encoded protocol.Bundle with the given number of
// queries. They must be short queries of the operation a.Op that any node can serve, provided that
// it has the features in needs.
//
// SendBundle returns false, and queues nothing, if no node can take the bundle immediately. The
// response is a protocol.Bundle, unless its code or the call's error is protocol.ErrUnsupported.
func (f *Forwarder) SendBundle(a *AsyncCall, queries int, needs protocol.FeatureSet) (sent bool) {
	a.Flags |= protocol.FlagBundle
	a.req = request{op: a.Op, needs: needs, extraQueries: queries - 1, raw: &a.RawRequest, reply: &a.Reply}
	return f.sendNow(a)
}

// send queues the request if a connection is ready for it, and otherwise leaves it to a goroutine
// that can wait.
func (f *Forwarder) send(a *AsyncCall) {
	if !f.sendNow(a) {
		a.slowPath(nil)
	}
}

// sendNow queues the request if a connection is ready for it, and reports whether it did.
func (f *Forwarder) sendNow(a *AsyncCall) bool {
	c := f.client
	a.client = c
	a.Reply, a.Err = RawReply{}, nil
	a.history = attemptHistory{}
	a.payloadOwner, a.Loop = nil, nil
	call := &a.call
	call.reset()
	call.op = a.Op
	if f.queued == 0 {
		f.began = c.now() // All calls until the next Flush share this reading of the clock.
	}
	call.began, a.began = f.began, f.began
	c.setDeadline(context.Background(), call, &a.req)
	call.applyOptions(&a.req.opts, &a.RawRequest)
	c.demandOwnWrites(call, &a.req)
	call.class = a.req.class
	call.prepared = a.req.prepared
	call.extraQueries = a.req.extraQueries
	c.budget.addRequests(1 + call.extraQueries)
	conn := f.last.reuse(a)
	if conn == nil {
		conn = a.pickConn(f.loop)
		if conn == nil {
			return false
		}
		f.last.remember(a)
	}
	call.async = a
	a.req.encode(call)
	f.queue(conn, call)
	return true
}

// pickConn routes the first attempt, preferring a connection on the given loop. It returns nil
// unless the chosen connection can take the request immediately and as it is.
func (a *AsyncCall) pickConn(loop any) *conn {
	c, call, history := a.client, &a.call, &a.history
	select {
	case <-c.closing:
		return nil
	default:
	}
	n, err := c.route(call, &a.req, history)
	if n == nil || err != nil {
		return nil
	}
	conn := n.sets[a.req.class].bestOnLoop(loop)
	if conn == nil {
		return nil
	}
	if a.Flags&conn.unsupportedFlags != 0 || a.req.needs&^conn.features != 0 {
		return nil
	}
	if call.mayWaitForOwnWrites(conn) && c.own.doubted.Load() {
		return nil
	}
	if a.Flags&protocol.FlagBundle != 0 && call.minIndex > conn.shown.Load() { // A bundle cannot wait.
		return nil
	}
	call.needs = a.req.needs
	if p := a.req.prepared; p != nil {
		a.req.handle = p.knownHandle(conn)
		if a.req.handle == 0 {
			return nil
		}
	}
	history.node, history.conn = n, conn
	history.recentNodes[0] = n
	c.limitAttempt(call, history)
	a.breakerEpoch = n.health.breakers.of(call.op).Enter()
	return conn
}

// queue adds the call to the batch for its connection.
func (f *Forwarder) queue(c *conn, call *call) {
	i := 0
	for i < len(f.batches) && f.batches[i].conn != c {
		i++
	}
	if i == len(f.batches) {
		if i < cap(f.batches) {
			f.batches = f.batches[:i+1] // This reuses the slice of calls of an earlier batch.
		} else {
			f.batches = append(f.batches, callBatch{})
		}
		f.batches[i].conn = c
	}
	b := &f.batches[i]
	b.calls = append(b.calls, call)
	f.queued++
	if f.queued >= maxBatch {
		f.Flush()
	}
}

// Flush submits the queued requests to their connections.
func (f *Forwarder) Flush() {
	for i := range f.batches {
		b := &f.batches[i]
		b.conn.submitAll(b.calls)
		clear(b.calls)
		b.conn, b.calls = nil, b.calls[:0]
	}
	f.batches = f.batches[:0]
	f.queued = 0
	f.last = lastRoute{}
}

// Decode decodes the response to SendQuery into a result. It must be called inside Replied, because
// it reads Reply.Payload. If the call failed or the node rejected it, Decode returns an *Error and
// leaves the result empty.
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
	operation.SetStale(into, a.Reply.Stale)
	return err
}

// Refusal returns the node's rejection as an *Error, or nil if the response is not a rejection.
func (a *AsyncCall) Refusal() error {
	if a.Reply.Code == protocol.CodeOK {
		return nil
	}
	return &Error{Op: a.Op, Addr: a.Reply.Addr, Stage: StageNode, Err: serverError(a.Reply.Code, a.Reply.Payload)}
}

// KeepPayload returns the response's payload in memory that the caller owns, and may later pass to
// bufpool.Put. It must be called inside Replied, at most once. A large payload is handed over
// without a copy.
func (a *AsyncCall) KeepPayload() []byte {
	if a.payloadOwner == nil {
		return append(bufpool.Get(len(a.Reply.Payload)), a.Reply.Payload...)
	}
	a.payloadOwner.payloadKept = true
	a.payloadOwner = nil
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
