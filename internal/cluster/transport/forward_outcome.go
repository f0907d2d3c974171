package transport

import (
	"bytes"
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file handles the outcome of an AsyncCall's first attempt. A final response goes straight to
// the ReplyHandler. Any other outcome starts the slow path, which is a goroutine that makes the
// remaining attempts.

// replied handles the response to the first attempt, which arrived at the time now. It delivers a
// final response to the handler, and otherwise starts the slow path. It runs on the connection's
// reader, which owns the payload.
func (a *AsyncCall) replied(h protocol.ReplyHeader, payload []byte, now int64) Waker {
	a.call.header = h
	var fault *Error
	if h.Code != protocol.CodeOK {
		fault = a.history.fault(&a.call, StageNode, serverError(h.Code, payload), maybeSent)
		a.client.noteEpoch(fault)
		if !isFinal(h.Code) && !a.isFinalOverload(h.Code) {
			a.Reply = RawReply{Code: h.Code, Applied: h.Applied, Payload: bytes.Clone(payload), Addr: a.history.node.addr}
			if h.Code == protocol.CodeUnknownHandle && a.req.prepared != nil {
				a.req.prepared.unbind(a.history.conn, a.req.handle)
			}
			a.judge(now, fault)
			a.slowPath(fault)
			return nil
		}
	}
	a.judge(now, fault)
	if hedgeConn := a.call.hedgeConn; hedgeConn != nil {
		a.history.node, a.history.conn = hedgeConn.node, hedgeConn
	}
	a.acceptReply(&h, payload)
	return a.finish()
}

// acceptReply counts the first attempt, and stores its response without copying the payload.
func (a *AsyncCall) acceptReply(h *protocol.ReplyHeader, payload []byte) {
	a.history.attempts++
	a.Reply = RawReply{Code: h.Code, Applied: h.Applied, Stale: h.Stale, Payload: payload, Addr: a.history.node.addr}
}

// repliedAll delivers the first response of a batch, which must belong to an AsyncCall, together
// with the responses directly after it that canBatchWith accepts. It returns how many responses it
// delivered. Batching lets the node's health and the handler take their locks and update their
// counters once for all of them.
func (c *conn) repliedAll(batch []arrival, now int64) (n int, w Waker) {
	first := batch[0].call.async
	for n < len(batch) && first.canBatchWith(&batch[n]) {
		n++
	}
	if n < 2 {
		return 1, first.replied(batch[0].header, batch[0].payload, now)
	}
	first.client.succeeded(now, &first.call, &first.history.node.health, first.breakerEpoch, n)
	calls := c.repliedCalls[:0]
	for i := range batch[:n] {
		a := batch[i].call.async
		a.acceptReply(&batch[i].header, batch[i].payload)
		a.report()
		calls = append(calls, a)
	}
	c.repliedCalls = calls
	defer clear(calls)
	return n, first.To.Replied(calls)
}

// canBatchWith reports whether r is a successful response that can be delivered together with the
// response to a. Its call must have the same handler, and the same effect on the node's health.
func (a *AsyncCall) canBatchWith(r *arrival) bool {
	if r.call == nil || r.call.async == nil || r.header.Code != protocol.CodeOK {
		return false
	}
	b := r.call.async
	return b.call.began == a.call.began && b.call.op == a.call.op && b.call.class == a.call.class &&
		b.breakerEpoch == a.breakerEpoch && b.To == a.To
}

// isFinalOverload reports whether the code is "overloaded" and the request cannot be retried on
// another node. Most rejections under overload are of this kind, so they must avoid the cost of the
// slow path.
func (a *AsyncCall) isFinalOverload(code protocol.Code) bool {
	if code != protocol.CodeOverloaded {
		return false
	}
	if a.client.budget.exhausted() {
		a.client.overBudget.Add(1)
		return true
	}
	return !a.client.hasConnectedAlternative(&a.call, &a.history)
}

// isFinal reports whether a response with this code is never a reason for another attempt.
func isFinal(code protocol.Code) bool {
	return code != protocol.CodeNotMaster && code != protocol.CodeUnknownHandle &&
		code != protocol.CodeUnknownOutcome && !code.Retryable()
}

// failed handles a first attempt that ended without a response. The connection's lock is held, so
// the request continues in another goroutine.
func (a *AsyncCall) failed() {
	fault := a.history.fault(&a.call, a.call.stage, a.call.err, a.call.unsent)
	a.judge(a.client.now(), fault)
	a.slowPath(fault)
}

// judge records the outcome of the first attempt in the node's health.
func (a *AsyncCall) judge(now int64, fault *Error) {
	a.client.judge(now, &a.call, fault, &a.history.node.health, a.breakerEpoch)
}

// slowPath continues the request in its own goroutine, where it can wait for a connection or a
// retry. fault is the error of the first attempt, or nil if no attempt has been made.
func (a *AsyncCall) slowPath(fault *Error) {
	a.call.async = nil
	a.payloadOwner, a.Loop = nil, nil
	if a.call.done == nil {
		a.call.done = make(chan struct{}, 1)
	}
	started := a.client.spawn(func() { a.runAttempts(fault) })
	if !started {
		a.Err = a.history.fault(&a.call, StageCheck, ErrClosed, fault == nil || fault.Unsent)
		if w := a.finish(); w != nil {
			w.Wake()
		}
	}
}

// runAttempts is the goroutine of slowPath. It makes the remaining attempts as Client.Forward
// would, and delivers the outcome.
func (a *AsyncCall) runAttempts(fault *Error) {
	ctx := context.Background()
	if fault == nil {
		fault = a.client.attempt(ctx, &a.call, &a.req, &a.history)
	}
	fault = a.client.retryUntilDone(ctx, &a.call, &a.req, &a.history, fault)
	if fault != nil {
		a.Err = a.Reply.errorUnlessRejection(fault)
	}
	if w := a.finish(); w != nil {
		w.Wake()
	}
}

// finish delivers the outcome to the handler.
func (a *AsyncCall) finish() Waker {
	a.report()
	a.single[0] = a
	return a.To.Replied(a.single[:])
}

// report notes the outcome, passes it to Options.OnRequest, and releases the call's buffer.
func (a *AsyncCall) report() {
	c := a.client
	if a.Err == nil && a.Reply.Code == protocol.CodeOK {
		c.noteSuccess(a.Op, a.Reply.Applied)
	}
	if c.opts.OnRequest != nil {
		s := RequestStats{Op: a.Op, Duration: time.Duration(c.now() - a.began), Attempts: a.history.attempts, Err: a.Err}
		if a.history.node != nil {
			s.Addr = a.history.node.addr
		}
		if a.Err == nil && a.Reply.Code != protocol.CodeOK {
			s.Err = a.history.fault(&a.call, StageNode, serverError(a.Reply.Code, a.Reply.Payload), maybeSent)
		}
		c.opts.OnRequest(context.Background(), s)
	}
	a.call.dropBuffer()
}
