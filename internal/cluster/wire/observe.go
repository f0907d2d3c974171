package wire

import (
	"time"

	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/metric"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/reqtrace"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// observed lets the service answer a request, and shows it where operators want that. A request
// that is answered at once is too quick to be slow by itself; publish tells of loops that are held
// up.
func (l *Loop) observed(c *Conn, out []byte, h *protocol.RequestHeader, payload, body []byte) (_ []byte, hangup bool) {
	on, start := l.listener, len(out)
	l.mark, l.left = on.o.Observe.Begin(h.Trace), false
	if l.mark != nil {
		h.Flags, h.Trace = h.Flags|protocol.FlagTrace, l.mark.Onward(nil)
	}
	out, hangup = on.answer(c, out, h, payload, body)
	if !l.left && on.o.Observe.Worth(l.mark, 0, len(out)-start) {
		on.show(c, l.mark, h, payload, l.outcomeOf(out[start:]))
	}
	l.mark = nil
	return out, hangup
}

// outcomeOf returns the outcome of a request that the loop has just answered with a frame.
func (l *Loop) outcomeOf(frame []byte) outcome {
	o := outcome{protocol.CodeOK, time.Duration(l.listener.Now() - l.Began), len(frame)}
	if len(frame) > protocol.FramePrefix {
		if reply, _, err := protocol.DecodeReply(frame[protocol.FramePrefix:]); err == nil {
			o.code = reply.Code
		}
	}
	return o
}

// outcome is how a request ended.
type outcome struct {
	code  protocol.Code
	took  time.Duration
	reply int // bytes
}

// show describes a finished request to operators.
func (l *Listener) show(c *Conn, m *reqtrace.Mark, h *protocol.RequestHeader, payload []byte, o outcome) {
	q := reqtrace.Request{
		Protocol: "native", Operation: h.Op.String(), Client: c.Remote().String(), For: string(h.User), Trace: h.Trace,
		Took: o.took, Bytes: len(payload), Reply: o.reply, Code: o.code.String(), Outcome: metric.OutcomeOf(o.code),
	}
	if u, ok := c.Identity().(*auth.User); ok {
		q.User = u.Name
	}
	if h.Flags&protocol.FlagJSON != 0 {
		q.Query = jsonOf(payload)
	} else {
		describe(&q, c, h.Op, payload)
	}
	l.o.Observe.Done(m, &q)
}

// Noted returns the requests that took long or had a large reply at a node, which it names, or at a
// gateway: the newest first.
func Noted(o *reqtrace.Requests, node string) []protocol.NotedRequest {
	noted := o.Noted()
	all := make([]protocol.NotedRequest, len(noted))
	for i, n := range noted {
		r := protocol.NotedRequest{Node: node, Protocol: n.Protocol, Operation: n.Operation, Table: n.Table, Query: n.Query, User: n.User,
			Client: n.Client, Code: n.Code, Last: n.Last.UnixMilli(), Times: uint64(n.Times), Took: uint64(n.Took.Microseconds()),
			Reply: uint64(n.Reply)}
		if r.Operation == "" {
			r.Operation = n.Method + " " + n.Path
		}
		if n.For != "" {
			r.User = n.For
		}
		all[i] = r
	}
	return all
}

// maxJSONWords is how much of a query in JSON is logged, in bytes.
const maxJSONWords = 400

// jsonOf returns the beginning of a query in JSON.
func jsonOf(payload []byte) string {
	var body protocol.JSON
	if err := body.Decode(payload); err != nil {
		return ""
	}
	if len(body) > maxJSONWords {
		return string(body[:maxJSONWords]) + "..."
	}
	return string(body)
}

// describe sets the table that a request names, and what it asks.
func describe(q *reqtrace.Request, c *Conn, op protocol.Op, payload []byte) {
	empty := op.Operation().Request
	if empty == nil || len(payload) == 0 {
		return
	}
	m := empty()
	if m.Decode(payload) != nil {
		return
	}
	q.Message, q.Table, q.Query = m, protocol.TableNamed(m), protocol.Words(m)
	var prepared protocol.Message
	held, holds := c.State().(interface{ query(uint64) protocol.Message })
	switch m := m.(type) {
	case *protocol.Prepare:
		prepared, _ = m.Open()
	case *protocol.Watch:
		prepared, _ = m.Open()
	case *protocol.Execute:
		if holds {
			prepared = held.query(m.Handle)
		}
	case *protocol.ExecuteScreen:
		if holds {
			prepared = held.query(m.Handle)
		}
	}
	if prepared != nil {
		q.Prepared, q.Table = prepared, protocol.TableNamed(prepared)
		q.Query += " of " + protocol.PreparedOp(prepared).String() + " " + protocol.Words(prepared)
	}
}
