package wire

import (
	"time"

	"github.com/kamaitachi/kamaitachi/internal/metric"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A gateway sends the queries that a client has pipelined as one request (protocol.Bundle). A node
// answers each as if it had come alone, but only with a success, and only at once. It skips the
// others without counting or logging them: the gateway asks these alone, and so has one way to deal
// with errors and with waiting.

var errBundle = protocol.Errorf(protocol.CodeUnsupported, "flag BUNDLE: send the requests alone")

// answerBundle appends the reply to a request with protocol.FlagBundle.
func (l *Loop) answerBundle(c *Conn, out []byte, h *protocol.RequestHeader, payload []byte) (_ []byte, hangup bool) {
	on, id, op := l.listener, h.ID, h.Op // h is overwritten
	out = l.Finish(c, out)
	queries, err := l.acceptBundle(c, h, payload)
	if err != nil {
		l.asked(op)
		return on.AppendError(out, &l.counters, id, err), ErrorOf(err).Code == protocol.CodeProtocol
	}
	start := len(out)
	out = protocol.BeginBundleReply(out, id)
	frames := len(out)
	l.bundled = true
	for body := range queries.Bodies() {
		if payload, err := h.Read(body); err == nil && h.ID != 0 && h.Op == op && h.Flags == 0 {
			out, _ = l.dispatch(c, out, h, payload, body) // a query that hangs up was skipped
		}
	}
	out, l.bundled = l.Finish(c, out), false
	if size := len(out) - start - protocol.FramePrefix; size > on.limits.MaxReply {
		return on.AppendError(out[:start], &l.counters, id, tooLarge(size, on.limits.MaxReply)), false
	}
	return protocol.FinishBundleReply(out, start, frames, on.service.Applied()), false
}

// acceptBundle returns the queries of a bundle, or why it is refused as a whole.
func (l *Loop) acceptBundle(c *Conn, h *protocol.RequestHeader, payload []byte) (queries protocol.Bundle, err error) {
	on := l.listener
	if !on.o.Bundles || h.Flags != protocol.FlagBundle || h.Op.Operation().Kind != protocol.KindQuery {
		return nil, errBundle
	}
	if err := queries.Decode(payload); err != nil {
		return nil, err
	}
	if err := l.refusal(c); err != nil {
		return nil, err
	}
	return queries, on.Expired(h, l.Began)
}

// Skip reports whether the request that Service.Answer has is part of a bundle, and if so, leaves
// it without a reply. A service calls it before it would answer a request later.
func (l *Loop) Skip() bool {
	if l.bundled {
		l.tally.requests--
		l.left = true
	}
	return l.bundled
}

// AdmitMore is Admit for a request that is answered together with that of a token, to which it adds
// its share.
func (l *Listener) AdmitMore(c *Conn, t *Token, size int) error {
	more, err := c.Admit(size)
	if err != nil {
		return overloaded(err)
	}
	t.Join(&more)
	lo := LoopOf(c)
	lo.tally.untimed++
	lo.left = true
	return nil
}

// Split takes the share of a request of size bytes out of a token that has several.
func (t *Token) Split(size int) Token {
	return Token{Token: t.Token.Split(size), op: t.op, began: t.began}
}

// PassBundle is Pass for the replies to all n requests of a token, which go on as they are. on is
// as in Conn.WriteLast. ok is false, and nothing is done, if a limit or the log must look at each.
func (l *Listener) PassBundle(c *Conn, on any, t *Token, replies protocol.Bundle, n int) (wake, ok bool) {
	took := time.Duration(l.Now() - t.began)
	if len(replies) > l.limits.MaxReply || l.Crowded(len(replies)) != nil || l.o.Observe.Worth(nil, took, len(replies)) {
		return false, false
	}
	l.shared.observe(t.op, metric.Success, took, uint64(n))
	if c.WriteLast(on, &t.Token, replies) {
		return false, true
	}
	pending, open := c.BeginReply(&t.Token)
	return open && c.EndReply(&t.Token, append(pending, replies...), false), true
}
