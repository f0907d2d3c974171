package transport

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/telemetry/traceparent"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// request is what a caller asks. It lives on the caller's stack; each of its tries is a call.
type request struct {
	op      protocol.Op
	class   connClass
	key     string // first subject of a request that is routed by the ring; "" = any node does
	in, out protocol.Message
	ids     []string // names of the columns of a Result that does not bring them itself
	how     CallOptions
	once    bool  // it is not tried again after it may have been carried out
	by      *node // that has answered

	origin  *protocol.Origin // in in, of a write; else nil
	writeOf protocol.Origin  // its value where the node knows origins

	keys     []string // that in lists, and that may travel as numbers; none = it travels as it is
	named    bool     // they are to travel by name, since a node did not know their numbers
	numbered bool     // the payload has their numbers
	numbers  bool     // the payload is for nodes with protocol.FeatureNumbers alone

	needs protocol.FeatureSet // of the fields that it sets

	prepared *Prepared        // in place of in: of EXECUTE, and of PREPARE
	change   *protocol.Change // of EXECUTE
	handle   uint64           // of EXECUTE and EXECUTE_SCREEN, on the connection of the try

	screen *protocol.ScreenChange // of EXECUTE_SCREEN

	replies int                                              // that the request has; 0 = one
	each    func(applied uint64, payload []byte) (err error) // takes those before the last

	others int // queries of a bundle besides the first

	stream *Stream      // of a WATCH, which has connections of its own
	panel  *panelStream // of a PANEL, likewise

	raw   *RawRequest // in place of in and out; with prepared its payload is not sent
	reply *RawReply
}

// setOrigin writes the request's origin for a connection. It reports whether the request may be
// sent over it again when its outcome is not known.
func (r *request) setOrigin(c *conn) (repeatable bool) {
	switch {
	case !r.op.Writes():
		return true
	case r.raw != nil: // as it came
		return c.repeats && r.writeOf.Given()
	}
	*r.origin = protocol.Origin{}
	if c.repeats {
		*r.origin = r.writeOf
	}
	return c.repeats
}

// empty is the payload of requests and replies that say nothing.
var empty protocol.Empty

// encode sets the payload of a call.
func (r *request) encode(c *call) {
	switch {
	case r.screen != nil:
		e := protocol.ExecuteScreen{Handle: r.handle, ScreenChange: *r.screen}
		c.own(e.AppendTo(c.buf[:0]))
	case r.prepared != nil:
		e := protocol.Execute{Handle: r.handle, Change: *r.change}
		c.own(e.AppendTo(c.buf[:0]))
	case r.raw != nil:
		c.payload = r.raw.Payload
	default:
		c.own(r.in.AppendTo(c.buf[:0]))
	}
}

// own sets a payload that was encoded in the memory of the call.
func (c *call) own(payload []byte) { c.buf, c.payload = payload, payload }

// decode reads the reply.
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

// do sends one request and decodes its reply. It returns the applied index of the answer. Reads are
// sent again as Options.Retry says.
func (c *Client) do(ctx context.Context, q *request) (applied uint64, err error) {
	if c.o.OnRequest == nil && c.o.Trace == nil && !q.how.Log {
		applied, _, err = c.repeat(ctx, q)
		return applied, err
	}
	ended := c.trace(ctx, q)
	began := time.Now()
	applied, past, err := c.repeat(ctx, q)
	s := RequestStats{Op: q.op, Duration: time.Since(began), Attempts: past.tries, Err: err}
	if past.node != nil {
		s.Addr = past.node.addr
	}
	if ended != nil {
		ended(s)
	}
	if c.o.OnRequest != nil {
		c.o.OnRequest(ctx, s)
	}
	return applied, err
}

// trace sets the trace context of a request, and returns what is to be called at its end, or nil.
func (c *Client) trace(ctx context.Context, q *request) (ended func(RequestStats)) {
	if q.raw != nil {
		return nil
	}
	if c.o.Trace != nil {
		q.how.trace, ended = c.o.Trace(ctx, q.op)
	}
	if q.how.Log {
		t, ok := traceparent.Parse([]byte(q.how.trace))
		if !ok {
			t = traceparent.New()
		}
		t.Log = true
		q.how.trace = string(t.Append(nil))
	}
	return ended
}

// repeat tries until there is an answer or a reason to stop.
func (c *Client) repeat(ctx context.Context, q *request) (applied uint64, past history, err error) {
	if err := ctx.Err(); err != nil {
		return 0, past, &Error{Op: q.op, Stage: StageCheck, Err: err, Unsent: true}
	}
	q.noteFeatures()
	call := newCall(q.op)
	defer call.release()
	call.began = c.now()
	c.setDeadline(ctx, call, q)
	call.demand(&q.how, q.raw)
	call.class, call.prepared = q.class, q.prepared
	if q.replies > 1 {
		call.parts = newParts(q)
	}
	c.budget.addRequests(1)
	if fault := c.pursue(ctx, call, q, &past, c.try(ctx, call, q, &past)); fault != nil {
		return 0, past, fault
	}
	q.by = past.node
	return call.header.Applied, past, nil
}

// pursue goes on after a try that ended with fault, or nil: it tries again until there is an answer
// or a reason to stop.
func (c *Client) pursue(ctx context.Context, call *call, q *request, past *history, fault *Error) *Error {
	for {
		past.tries++
		if fault == nil {
			return nil
		}
		if q.once && uncertain(fault) || !c.again(ctx, call, fault, past) {
			return past.summary(fault)
		}
		if call.op.Writes() && uncertain(fault) {
			past.begun = fault
		}
		c.retries.Add(1)
		call.began = c.now()
		fault = c.try(ctx, call, q, past)
	}
}

// demand sets what the options of a call and a raw request demand of the answer.
func (c *call) demand(o *CallOptions, raw *RawRequest) {
	if raw != nil {
		c.flags, c.index, c.trace, c.user = raw.Flags&^protocol.FlagUser, raw.MinIndex, raw.Trace, raw.User
		c.requester = raw.Requester
	} else {
		c.user = o.User
	}
	c.via = o.Via
	if o.trace != "" && len(o.trace) <= protocol.MaxTrace {
		c.flags, c.trace = c.flags|protocol.FlagTrace, []byte(o.trace)
	}
	if !c.op.Writes() {
		c.flags |= o.Flags
		c.index = max(c.index, o.MinIndex)
	}
}

// setDeadline gives the call the deadline of ctx or of a raw request, whichever is earlier, or else
// Timeouts.Request.
func (c *Client) setDeadline(ctx context.Context, call *call, q *request) {
	deadline, ok := ctx.Deadline()
	if q.raw != nil && !q.raw.Deadline.IsZero() && (!ok || q.raw.Deadline.Before(deadline)) {
		deadline, ok, call.swept = q.raw.Deadline, true, true
	}
	if !ok && c.o.Timeouts.Request > 0 {
		deadline, call.swept = c.started.Add(time.Duration(call.began)+c.o.Timeouts.Request), true
	}
	call.deadline = deadline
}

// try sends the call once and decodes its reply. It returns nil or what went wrong.
func (c *Client) try(ctx context.Context, call *call, q *request, past *history) *Error {
	avoid := past.conn
	past.conn = nil
	select {
	case <-c.closing:
		return past.fault(call, StageCheck, ErrClosed, true)
	default:
	}
	if err := c.choose(ctx, call, q, past); err != nil {
		return past.fault(call, StageDial, err, true)
	}
	set := &past.node.sets[q.class]
	conn := set.best(avoid)
	if conn == nil {
		var err error
		if conn, err = set.acquire(ctx, call.deadline, avoid, c.others(call, past)); err != nil {
			return past.fault(call, StageDial, err, true)
		}
		call.began = c.now()
	}
	if q.raw != nil && q.numbers && !conn.numbers {
		return past.fault(call, StageCheck, errNoNumbers, true)
	}
	if q.raw != nil && q.raw.Flags&conn.lacks != 0 {
		return past.fault(call, StageCheck, errLacksFlag, true)
	}
	if q.needs&^conn.features != 0 {
		if err := q.adapt(conn); err != nil {
			return past.fault(call, StageCheck, err, true)
		}
	}
	past.conn = conn
	past.repeatable = q.setOrigin(conn)
	if past.begun != nil && !past.repeatable {
		return past.begun // this node would not know that it is a repeat
	}
	c.limitTry(call, past)
	h := &past.node.health
	epoch := h.breakers.of(call.op).Enter()
	fault := c.exchange(ctx, call, q, past)
	c.judge(c.now(), call, fault, h, epoch)
	return fault
}

// limitTry bounds a try that could be made elsewhere. What waits for a log or a disk goes on at its
// node when the client gives up, and may take minutes.
func (c *Client) limitTry(call *call, past *history) {
	call.cut = time.Time{}
	if c.o.Timeouts.Try > 0 && call.parts == nil && call.op.Operation().Cost != protocol.CostWaits &&
		past.retries < c.o.Retry.Max && c.budget.ample() && c.others(call, past) {
		call.cut = c.started.Add(time.Duration(call.began) + c.o.Timeouts.Try)
	}
}

// exchange sends the call over past.conn and decodes the reply.
func (c *Client) exchange(ctx context.Context, call *call, q *request, past *history) *Error {
	if q.stream != nil {
		return q.stream.subscribe(ctx, call, past)
	}
	if q.panel != nil {
		return q.panel.open(ctx, call, past)
	}
	conn := past.conn
	if q.prepared != nil {
		handle, fault := q.prepared.handleOn(ctx, call, conn)
		if fault != nil && q.raw != nil {
			q.reply.Code = protocol.CodeOK // the rejection of an earlier try is out of date
		}
		if fault != nil || q.op == protocol.OpPrepare {
			return fault
		}
		q.handle = handle
	}
	if len(q.keys) > 0 {
		call.own(c.encodeList(q, conn, call.buf[:0]))
	} else {
		q.encode(call)
	}
	call.numbers, call.needs = q.numbers, q.needs
	conn.submit(call)
	if call.parts != nil {
		call.parts.wait(ctx, conn, call)
	} else {
		conn.wait(ctx, call)
	}
	if call.by != nil {
		conn = call.by
		past.node, past.conn = conn.node, conn
	}
	if call.err != nil {
		return past.fault(call, call.stage, call.err, call.unsent)
	}
	if call.header.Code == protocol.CodeUnknownHandle && q.prepared != nil {
		q.prepared.unbind(conn, q.handle)
	}
	if q.raw != nil {
		return q.takeReply(call, past)
	}
	if call.header.Code != protocol.CodeOK {
		fault := past.fault(call, StageNode, serverError(call.header.Code, call.reply), false)
		past.renamed = q.numbers && c.rename(q, conn, fault)
		return fault
	}
	if err := q.decode(call.reply); err != nil {
		conn.fail(malformed(err))
		return past.fault(call, StageRead, malformed(err), false)
	}
	if len(q.keys) > 0 {
		c.learn(q, conn)
	}
	return nil
}
