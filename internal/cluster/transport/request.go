package transport

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/traceparent"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file runs one request from start to end. Client.do calls the hooks, runAttempts sets up the
// call, and retryUntilDone repeats attempt until the request succeeds or must stop. Each attempt
// chooses a node and a connection, and exchange then sends the request and waits for the response.
// An attemptHistory records what the attempts have found out, so that routing avoids a node that
// has just failed.
//
// A request is either a message, which this package encodes, or a raw request, which a proxy
// forwards in encoded form (forward.go).

// request describes what a caller asks for, across all attempts. It lives on the caller's stack or
// in an AsyncCall.
type request struct {
	op    protocol.Op
	class connClass
	// key selects the node on the hash ring, so that queries about one subject go to the same node.
	// It is the key or the number of the query's first subject, and is empty if the ring is not
	// used.
	key string
	// in is the message to send, and out receives the decoded response.
	in, out protocol.Message
	// ids are the column names for a protocol.Result that does not carry them itself.
	ids  []string
	opts CallOptions
	// atMostOnce forbids a retry after an attempt that may have taken effect.
	atMostOnce bool
	// respondedBy is the node that responded. It is set when the request succeeds.
	respondedBy *node

	// subjectKeys lists all subjects of the query if they may be sent as numbers
	// (request_numbers.go). It is empty otherwise.
	subjectKeys []string
	// forceKeys is set after a node did not recognize the numbers, so that later attempts send
	// subjectKeys.
	forceKeys bool
	// sentNumbers is set if the current payload lists the subjects by number.
	sentNumbers bool

	// needs has the features that a node must support to decode the request.
	needs protocol.FeatureSet

	// prepared replaces the field in for PREPARE, EXECUTE and EXECUTE_SCREEN.
	prepared *Prepared
	// change is the argument of EXECUTE.
	change *protocol.Change
	// handle identifies the prepared query on the current attempt's connection.
	handle uint64

	// screen is the argument of EXECUTE_SCREEN.
	screen *protocol.ScreenChange

	// replies is the number of responses that the request has. Both 0 and 1 mean a single response.
	replies int
	// each receives all responses but the last.
	each func(h protocol.ReplyHeader, payload []byte) (err error)

	// extraQueries is the number of queries in a bundle beyond the first. A bundle
	// (protocol.Bundle) is one request that carries several queries.
	extraQueries int

	// stream is set for a WATCH, and panel for a PANEL. Both use connections outside the pool.
	stream *Stream
	panel  *panelStream

	// raw and reply replace the fields in and out for a forwarded request. If prepared is set too,
	// raw.Payload is not sent.
	raw   *RawRequest
	reply *RawReply
}

// empty is the message of requests and responses that have no content.
var empty protocol.Empty

// encode sets the call's payload from the request.
func (r *request) encode(c *call) {
	switch {
	case r.screen != nil:
		e := protocol.ExecuteScreen{Handle: r.handle, ScreenChange: *r.screen}
		c.setPayload(e.AppendTo(c.buf[:0]))
	case r.prepared != nil:
		e := protocol.Execute{Handle: r.handle, Change: *r.change}
		c.setPayload(e.AppendTo(c.buf[:0]))
	case r.raw != nil:
		c.payload = r.raw.Payload
	default:
		c.setPayload(r.in.AppendTo(c.buf[:0]))
	}
}

// setPayload sets a payload that was appended to the call's buffer, and keeps the buffer if it has
// grown.
func (c *call) setPayload(payload []byte) { c.buf, c.payload = payload, payload }

// decode decodes a response into r.out, and checks that a query's result matches the query.
func (r *request) decode(reply []byte) error {
	if err := r.out.Decode(reply); err != nil {
		return err
	}
	result, ok := r.out.(*protocol.Result)
	if !ok {
		return nil
	}
	if len(r.subjectKeys) > 0 && result.With&protocol.WithNumbers != 0 && result.Numbers.Len() != len(r.subjectKeys) {
		return protocol.Errorf(protocol.CodeProtocol, "%d numbers for %d subjects", result.Numbers.Len(), len(r.subjectKeys))
	}
	return nameColumns(result, r.ids)
}

// do runs a request with retries, decodes its response, and returns the response's applied index.
// It also calls the tracing and statistics hooks of Options.
func (c *Client) do(ctx context.Context, req *request) (applied uint64, err error) {
	if c.opts.OnRequest == nil && c.opts.Trace == nil && !req.opts.Log {
		applied, _, err = c.runAttempts(ctx, req)
		return applied, err
	}
	ended := c.startTrace(ctx, req)
	began := time.Now()
	applied, history, err := c.runAttempts(ctx, req)
	s := RequestStats{Op: req.op, Duration: time.Since(began), Attempts: history.attempts, Err: err}
	if history.stale != nil {
		s.Stale = *history.stale
	}
	if history.node != nil {
		s.Addr = history.node.addr
	}
	if ended != nil {
		ended(s)
	}
	if c.opts.OnRequest != nil {
		c.opts.OnRequest(ctx, s)
	}
	return applied, err
}

// startTrace sets the request's trace context. It returns a function to call when the request ends,
// or nil.
func (c *Client) startTrace(ctx context.Context, req *request) (ended func(RequestStats)) {
	if req.raw != nil {
		return nil
	}
	if c.opts.Trace != nil {
		req.opts.trace, ended = c.opts.Trace(ctx, req.op)
	}
	if req.opts.Log {
		t, ok := traceparent.Parse([]byte(req.opts.trace))
		if !ok {
			t = traceparent.New()
		}
		t.Log = true
		req.opts.trace = string(t.Append(nil))
	}
	return ended
}

// runAttempts sets up the request's call, and makes attempts until one succeeds or there is a
// reason to stop.
func (c *Client) runAttempts(ctx context.Context, req *request) (applied uint64, history attemptHistory, err error) {
	if err := ctx.Err(); err != nil {
		return 0, history, &Error{Op: req.op, Stage: StageCheck, Err: err, Unsent: true}
	}
	req.noteFeatures()
	call := newCall(req.op)
	defer call.release()
	call.began = c.now()
	c.setDeadline(ctx, call, req)
	call.applyOptions(&req.opts, req.raw)
	c.demandOwnWrites(call, req)
	call.class = req.class
	call.prepared = req.prepared
	if req.replies > 1 {
		call.parts = newParts(req)
	}
	c.budget.addRequests(1)
	firstFault := c.attempt(ctx, call, req, &history)
	if fault := c.retryUntilDone(ctx, call, req, &history, firstFault); fault != nil {
		return 0, history, fault
	}
	req.respondedBy, history.stale = history.node, call.header.Stale
	c.noteSuccess(req.op, call.header.Applied)
	return call.header.Applied, history, nil
}

// retryUntilDone takes the outcome of the first attempt in fault, which is nil for a success. It
// retries until an attempt succeeds or there is a reason to stop, and returns the request's final
// error.
func (c *Client) retryUntilDone(ctx context.Context, call *call, req *request, history *attemptHistory, fault *Error) *Error {
	for {
		history.attempts++
		if fault == nil {
			return nil
		}
		if req.atMostOnce && uncertain(fault) {
			return history.finalError(fault)
		}
		retry := c.waitToRetry(ctx, call, fault, history)
		if !retry {
			return history.finalError(fault)
		}
		if call.op.Writes() && uncertain(fault) {
			history.uncertainWrite = fault
		}
		c.retries.Add(1)
		call.began = c.now()
		fault = c.attempt(ctx, call, req, history)
	}
}

// applyOptions copies the consistency demands, user, trace context and target node into the call.
// They come from the options and from raw, which is nil unless the request is forwarded.
func (c *call) applyOptions(o *CallOptions, raw *RawRequest) {
	if raw != nil {
		c.flags = raw.Flags &^ protocol.FlagUser
		c.minIndex = raw.MinIndex
		c.trace = raw.Trace
		c.user = raw.User
		c.requester = raw.Requester
	} else {
		c.user = o.User
	}
	c.via = o.Via
	if o.trace != "" && len(o.trace) <= protocol.MaxTrace {
		c.flags |= protocol.FlagTrace
		c.trace = []byte(o.trace)
	}
	if !c.op.Writes() {
		c.flags |= o.Flags
		c.minIndex = max(c.minIndex, o.MinIndex)
	}
}

// setDeadline gives the call the earlier of the context's and the raw request's deadline. If
// neither has a deadline, Timeouts.Request applies.
//
// The context ends the call only at its own deadline. For any other deadline, setDeadline sets
// sweptAtDeadline, so that the connection's periodic check (conn.sweep) ends the call. That saves a
// timer for each call.
func (c *Client) setDeadline(ctx context.Context, call *call, req *request) {
	deadline, hasDeadline := ctx.Deadline()
	if req.raw != nil && !req.raw.Deadline.IsZero() && (!hasDeadline || req.raw.Deadline.Before(deadline)) {
		deadline, hasDeadline = req.raw.Deadline, true
		call.sweptAtDeadline = true
	}
	if !hasDeadline && c.opts.Timeouts.Request > 0 {
		deadline = c.started.Add(time.Duration(call.began) + c.opts.Timeouts.Request)
		call.sweptAtDeadline = true
	}
	call.deadline = deadline
}

// attempt makes one attempt: it chooses a node and a connection, checks that the node supports the
// request, exchanges the messages, and records the outcome in the node's health.
func (c *Client) attempt(ctx context.Context, call *call, req *request, history *attemptHistory) *Error {
	// Prefer another connection than that of the previous attempt.
	avoid := history.conn
	history.conn = nil
	select {
	case <-c.closing:
		return history.fault(call, StageCheck, ErrClosed, certainlyUnsent)
	default:
	}
	if err := c.chooseNode(ctx, call, req, history); err != nil {
		return history.fault(call, StageDial, err, certainlyUnsent)
	}
	set := &history.node.sets[req.class]
	conn := set.best(avoid)
	if conn == nil {
		var err error
		conn, err = set.acquire(ctx, call.deadline, avoid, c.hasAlternative(call, history))
		if err != nil {
			return history.fault(call, StageDial, err, certainlyUnsent)
		}
		call.began = c.now()
	}
	if req.raw != nil && req.raw.Flags&conn.unsupportedFlags != 0 {
		return history.fault(call, StageCheck, errLacksFlag, certainlyUnsent)
	}
	if !req.fits(conn) {
		return history.fault(call, StageCheck, errTooOld(conn, req.needs), certainlyUnsent)
	}
	if call.mayWaitForOwnWrites(conn) {
		call.minIndex = max(call.askedIndex, min(call.minIndex, c.OwnIndex(ctx)))
	}
	history.conn = conn
	c.limitAttempt(call, history)
	h := &history.node.health
	breakerEpoch := h.breakers.of(call.op).Enter()
	fault := c.exchange(ctx, call, req, history)
	c.judge(c.now(), call, fault, h, breakerEpoch)
	return fault
}

// limitAttempt limits the attempt to Timeouts.Try if the request could then be retried on another
// node. Operations that wait for a log or a disk get no limit: they may take minutes, and continue
// on their node if the client gives up.
func (c *Client) limitAttempt(call *call, history *attemptHistory) {
	call.attemptDeadline = time.Time{}
	limitable := c.opts.Timeouts.Try > 0 && call.parts == nil && call.op.Operation().Cost != protocol.CostWaits
	if limitable && history.retries < c.opts.Retry.Max && c.budget.ample() && c.hasAlternative(call, history) {
		call.attemptDeadline = c.started.Add(time.Duration(call.began) + c.opts.Timeouts.Try)
	}
}

// exchange sends the call over history.conn, waits for the response, and decodes it.
func (c *Client) exchange(ctx context.Context, call *call, req *request, history *attemptHistory) *Error {
	if req.stream != nil {
		return req.stream.subscribe(ctx, call, history)
	}
	if req.panel != nil {
		return req.panel.open(ctx, call, history)
	}
	conn := history.conn
	if req.prepared != nil {
		handle, fault := req.prepared.handleOn(ctx, call, conn)
		if fault != nil && req.raw != nil {
			req.reply.forgetRejection()
		}
		if fault != nil || req.op == protocol.OpPrepare {
			return fault
		}
		req.handle = handle
	}
	// A list of subjects is encoded for each attempt, because their numbers depend on the
	// connection.
	if len(req.subjectKeys) > 0 {
		call.setPayload(c.encodeList(req, conn, call.buf[:0]))
	} else {
		req.encode(call)
	}
	if req.needs&^conn.features != 0 {
		var err error
		if call.payload, err = payloadFor(conn, req.op, req.needs, call.payload); err != nil {
			return history.fault(call, StageCheck, err, certainlyUnsent)
		}
	}
	call.needs = req.needs
	conn.submit(call)
	if call.parts != nil {
		call.parts.wait(ctx, conn, call)
	} else {
		conn.wait(ctx, call)
	}
	if call.hedgeConn != nil { // A hedge got the response first.
		conn = call.hedgeConn
		history.node, history.conn = conn.node, conn
	}
	if call.err != nil {
		return history.fault(call, call.stage, call.err, call.unsent)
	}
	if call.header.Code == protocol.CodeUnknownHandle && req.prepared != nil {
		req.prepared.unbind(conn, req.handle)
	}
	if req.raw != nil {
		return req.takeReply(call, history)
	}
	if call.header.Code != protocol.CodeOK {
		fault := history.fault(call, StageNode, serverError(call.header.Code, call.reply), maybeSent)
		// If the node did not recognize the subjects' numbers, the next attempt sends their keys.
		history.resendWithKeys = req.sentNumbers && c.fallBackToKeys(req, conn, fault)
		return fault
	}
	if err := req.decode(call.reply); err != nil {
		conn.fail(malformed(err))
		return history.fault(call, StageRead, malformed(err), maybeSent)
	}
	operation.SetStale(req.out, call.header.Stale)
	if len(req.subjectKeys) > 0 {
		c.learnNumbers(req, conn)
	}
	return nil
}
