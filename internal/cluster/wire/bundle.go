package wire

import (
	"cmp"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/metric"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A gateway sends the queries that a client has pipelined as one request (protocol.Bundle). A node
// answers each as if it had come alone, but only with a success, and only at once. It skips the
// others, which only the audit log may show: the gateway asks these alone, and so has one way to
// deal with errors and with waiting.

// Bundler is a Service that takes requests with protocol.FlagBundle: see Loop.Skip.
type Bundler interface {
	// Ready returns why the service answers no queries now, or nil.
	Ready() error
}

var errBundle = protocol.Errorf(protocol.CodeUnsupported, "flag BUNDLE: send the requests individually")

// answerBundle appends the reply to a request with protocol.FlagBundle.
func (l *Loop) answerBundle(c *Conn, out []byte, h *protocol.RequestHeader, payload []byte) (_ []byte, hangup bool) {
	on, id, op := l.listener, h.ID, h.Op // h is overwritten
	if on.bundler == nil || h.Flags != protocol.FlagBundle || op.Operation().Kind != protocol.KindQuery {
		return on.AppendError(out, &l.counters, id, errBundle), false
	}
	l.asked(op) // the bundle counts as one request if it fails
	queries, err := l.acceptBundle(c, h, payload)
	if err != nil {
		return on.AppendError(out, &l.counters, id, err), endsConnection(err)
	}
	start, counted := len(out), l.tally.requests
	out = protocol.BeginBundleReply(out, id)
	frames := len(out)
	l.bundled = true
	for body := range queries.Bodies() {
		if payload, err := h.Read(body); err == nil && h.ID != 0 && h.Op == op && h.Flags == 0 {
			out, _ = l.dispatch(c, out, h, payload, body) // a query that hangs up was skipped
		}
	}
	l.bundled = false
	if size := len(out) - start - protocol.FramePrefix; size > on.limits.MaxReply {
		l.tally.requests = counted
		return on.AppendError(out[:start], &l.counters, id, tooLarge(size, on.limits.MaxReply)), false
	}
	l.tally.requests--
	return protocol.FinishBundleReply(out, start, frames, on.service.Applied()), false
}

// acceptBundle returns the queries of a bundle, or why it is refused as a whole.
func (l *Loop) acceptBundle(c *Conn, h *protocol.RequestHeader, payload []byte) (queries protocol.Bundle, err error) {
	on := l.listener
	if u, ok := c.Identity().(*auth.User); ok && u.Revoked() {
		return nil, auth.ErrRevoked
	}
	err = cmp.Or(queries.Decode(payload), l.refusal(c), on.bundler.Ready(), on.Expired(h, l.Began))
	return queries, err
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
