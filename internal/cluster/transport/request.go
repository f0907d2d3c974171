package transport

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/telemetry/traceparent"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// request describes what a caller asks for, across all attempts. It lives on the caller's stack or
// in an AsyncCall.
type request struct {
	op    protocol.Op
	class connClass
	// key is the subject that selects the node on the hash ring. It is empty if the ring is not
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

	// origin points to the Origin field of in if the request is a write. It is nil otherwise.
	origin *protocol.Origin
	// originValue is the origin to send to nodes that deduplicate writes.
	originValue protocol.Origin

	// keys are the query's subjects if they may be sent as numbers (request_numbers.go), and empty
	// otherwise.
	keys []string
	// forceKeys is set after a node did not recognize the numbers, so that later attempts send the
	// keys.
	forceKeys bool
	// sentNumbers is set if the current payload lists the subjects by number.
	sentNumbers bool
	// needsNumbers is set if the payload contains or asks for numbers, which requires
	// protocol.FeatureNumbers.
	needsNumbers bool

	// needs has the features that a node must support to decode the request.
	needs protocol.FeatureSet

	// prepared replaces in for PREPARE, EXECUTE and EXECUTE_SCREEN.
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
	each func(applied uint64, payload []byte) (err error)

	// extraQueries is the number of queries in a bundle beyond the first.
	extraQueries int

	// stream is set for a WATCH, and panel for a PANEL. Both use connections outside the pool.
	stream *Stream
	panel  *panelStream

	// raw and reply replace in and out for a forwarded request. If prepared is set too, raw.Payload
	// is not sent.
	raw   *RawRequest
	reply *RawReply
}

// setOrigin puts a write's origin into its message if the connection's node deduplicates writes,
// and clears it otherwise. It reports whether the request can safely be retried if its outcome on
// this connection is unknown.
func (r *request) setOrigin(c *conn) (repeatable bool) {
	switch {
	case !r.op.Writes():
		return true
	case r.raw != nil: // A forwarded payload is sent unchanged.
		return c.dedupesWrites && r.originValue.Given()
	}
	*r.origin = protocol.Origin{}
	if c.dedupesWrites {
		*r.origin = r.originValue
	}
	return c.dedupesWrites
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
	if len(r.keys) > 0 && result.With&protocol.WithNumbers != 0 && result.Numbers.Len() != len(r.keys) {
		return protocol.Errorf(protocol.CodeProtocol, "%d numbers for %d subjects", result.Numbers.Len(), len(r.keys))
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
	applied, past, err := c.runAttempts(ctx, req)
	s := RequestStats{Op: req.op, Duration: time.Since(began), Attempts: past.attempts, Err: err}
	if past.node != nil {
		s.Addr = past.node.addr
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
func (c *Client) runAttempts(ctx context.Context, req *request) (applied uint64, past attemptHistory, err error) {
	if err := ctx.Err(); err != nil {
		return 0, past, &Error{Op: req.op, Stage: StageCheck, Err: err, Unsent: true}
	}
	req.noteFeatures()
	call := newCall(req.op)
	defer call.release()
	call.began = c.now()
	c.setDeadline(ctx, call, req)
	call.applyOptions(&req.opts, req.raw)
	call.class = req.class
	call.prepared = req.prepared
	if req.replies > 1 {
		call.parts = newParts(req)
	}
	c.budget.addRequests(1)
	firstFault := c.attempt(ctx, call, req, &past)
	if fault := c.retryUntilDone(ctx, call, req, &past, firstFault); fault != nil {
		return 0, past, fault
	}
	req.respondedBy = past.node
	return call.header.Applied, past, nil
}

// retryUntilDone takes the outcome of the first attempt in fault, which is nil for a success. It
// retries until an attempt succeeds or there is a reason to stop, and returns the request's final
// error.
func (c *Client) retryUntilDone(ctx context.Context, call *call, req *request, past *attemptHistory, fault *Error) *Error {
	for {
		past.attempts++
		if fault == nil {
			return nil
		}
		if req.atMostOnce && uncertain(fault) {
			return past.finalError(fault)
		}
		retry := c.waitToRetry(ctx, call, fault, past)
		if !retry {
			return past.finalError(fault)
		}
		if call.op.Writes() && uncertain(fault) {
			past.uncertainWrite = fault
		}
		c.retries.Add(1)
		call.began = c.now()
		fault = c.attempt(ctx, call, req, past)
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
func (c *Client) setDeadline(ctx context.Context, call *call, req *request) {
	deadline, ok := ctx.Deadline()
	if req.raw != nil && !req.raw.Deadline.IsZero() && (!ok || req.raw.Deadline.Before(deadline)) {
		deadline, ok = req.raw.Deadline, true
		call.sweptAtDeadline = true
	}
	if !ok && c.opts.Timeouts.Request > 0 {
		deadline = c.started.Add(time.Duration(call.began) + c.opts.Timeouts.Request)
		call.sweptAtDeadline = true
	}
	call.deadline = deadline
}

// attempt makes one attempt: it chooses a node and a connection, checks that the node supports the
// request, exchanges the messages, and records the outcome in the node's health.
func (c *Client) attempt(ctx context.Context, call *call, req *request, past *attemptHistory) *Error {
	avoid := past.conn
	past.conn = nil
	select {
	case <-c.closing:
		return past.fault(call, StageCheck, ErrClosed, true)
	default:
	}
	if err := c.chooseNode(ctx, call, req, past); err != nil {
		return past.fault(call, StageDial, err, true)
	}
	set := &past.node.sets[req.class]
	conn := set.best(avoid)
	if conn == nil {
		var err error
		conn, err = set.acquire(ctx, call.deadline, avoid, c.hasAlternative(call, past))
		if err != nil {
			return past.fault(call, StageDial, err, true)
		}
		call.began = c.now()
	}
	if req.raw != nil && req.needsNumbers && !conn.supportsNumbers {
		return past.fault(call, StageCheck, errNoNumbers, true)
	}
	if req.raw != nil && req.raw.Flags&conn.unsupportedFlags != 0 {
		return past.fault(call, StageCheck, errLacksFlag, true)
	}
	if req.needs&^conn.features != 0 {
		if err := req.adaptTo(conn); err != nil {
			return past.fault(call, StageCheck, err, true)
		}
	}
	past.conn = conn
	past.repeatable = req.setOrigin(conn)
	if past.uncertainWrite != nil && !past.repeatable {
		return past.uncertainWrite // This node does not deduplicate writes, and might apply the write a second time.
	}
	c.limitAttempt(call, past)
	h := &past.node.health
	breakerEpoch := h.breakers.of(call.op).Enter()
	fault := c.exchange(ctx, call, req, past)
	c.judge(c.now(), call, fault, h, breakerEpoch)
	return fault
}

// limitAttempt limits the attempt to Timeouts.Try if the request could then be retried on another
// node. Operations that wait for a log or a disk get no limit: they may take minutes, and continue
// on their node if the client gives up.
func (c *Client) limitAttempt(call *call, past *attemptHistory) {
	call.attemptDeadline = time.Time{}
	limitable := c.opts.Timeouts.Try > 0 && call.parts == nil && call.op.Operation().Cost != protocol.CostWaits
	if limitable && past.retries < c.opts.Retry.Max && c.budget.ample() && c.hasAlternative(call, past) {
		call.attemptDeadline = c.started.Add(time.Duration(call.began) + c.opts.Timeouts.Try)
	}
}

// exchange sends the call over past.conn, waits for the response, and decodes it.
func (c *Client) exchange(ctx context.Context, call *call, req *request, past *attemptHistory) *Error {
	if req.stream != nil {
		return req.stream.subscribe(ctx, call, past)
	}
	if req.panel != nil {
		return req.panel.open(ctx, call, past)
	}
	conn := past.conn
	if req.prepared != nil {
		handle, fault := req.prepared.handleOn(ctx, call, conn)
		if fault != nil && req.raw != nil {
			req.reply.Code = protocol.CodeOK // Discard the rejection of an earlier attempt, which is out of date.
		}
		if fault != nil || req.op == protocol.OpPrepare {
			return fault
		}
		req.handle = handle
	}
	if len(req.keys) > 0 {
		call.setPayload(c.encodeList(req, conn, call.buf[:0]))
	} else {
		req.encode(call)
	}
	call.needsNumbers, call.needs = req.needsNumbers, req.needs
	conn.submit(call)
	if call.parts != nil {
		call.parts.wait(ctx, conn, call)
	} else {
		conn.wait(ctx, call)
	}
	if call.hedgeConn != nil { // A hedge got the response first.
		conn = call.hedgeConn
		past.node, past.conn = conn.node, conn
	}
	if call.err != nil {
		return past.fault(call, call.stage, call.err, call.unsent)
	}
	if call.header.Code == protocol.CodeUnknownHandle && req.prepared != nil {
		req.prepared.unbind(conn, req.handle)
	}
	if req.raw != nil {
		return req.takeReply(call, past)
	}
	if call.header.Code != protocol.CodeOK {
		fault := past.fault(call, StageNode, serverError(call.header.Code, call.reply), false)
		past.resendWithKeys = req.needsNumbers && c.fallBackToKeys(req, conn, fault)
		return fault
	}
	if err := req.decode(call.reply); err != nil {
		conn.fail(malformed(err))
		return past.fault(call, StageRead, malformed(err), false)
	}
	if len(req.keys) > 0 {
		c.learnNumbers(req, conn)
	}
	return nil
}
