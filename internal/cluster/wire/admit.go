package wire

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/metric"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/reqtrace"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// maxCopied is the size of the longest reply that is copied to a connection, in bytes. The loop
// waits during the copy.
const maxCopied = 64 << 10

// overloaded returns an error of netloop's limits as it is sent to clients, who must not retry a
// request that can never fit.
func overloaded(err error) error {
	if netloop.NeverFits(err) {
		return protocol.Errorf(protocol.CodeTooLarge, "%v", err)
	}
	return protocol.Errorf(protocol.CodeOverloaded, "%v", err)
}

// Token is the share of a request that is answered later in the limits of its connection and of the
// server. It also knows when the request came.
type Token struct {
	netloop.Token
	// Of has the request, for the log. It must have it until the reply was delivered. nil = nobody
	// has it.
	Of Keeper

	op    protocol.Op
	began int64
	mark  *reqtrace.Mark
}

// Keeper is what a service keeps of a request that is answered later.
type Keeper interface {
	// Request returns the header and payload of the request.
	Request() (h protocol.RequestHeader, payload []byte)
}

// Admit returns a token for a request of size bytes that is answered later, or an error that names
// the limit that it reaches. Delivering the reply releases the token. Admit is called on the
// connection's loop.
func (l *Listener) Admit(c *Conn, size int) (Token, error) {
	t, err := c.Admit(size)
	if err != nil {
		return Token{}, overloaded(err)
	}
	lo := LoopOf(c)
	lo.tally.untimed++
	op := lo.tally.op
	lo.publish(0) // the reply may be sent before the wake-up ends
	lo.left = true
	return Token{Token: t, op: op, began: lo.Began, mark: lo.mark}, nil
}

// Scarce returns an error if unread replies leave next to no room for the reply to an expensive
// request: it would be computed in vain.
func (l *Listener) Scarce() error {
	if err := l.Crowded(l.limits.MaxQueuedTotal / 20); err != nil {
		return overloaded(err)
	}
	return nil
}

// Expired returns an error if the deadline of a request that arrived at began has passed.
func (l *Listener) Expired(h *protocol.RequestHeader, began int64) error {
	if h.Deadline == 0 || l.Now()-began < int64(h.Deadline)*int64(time.Millisecond) {
		return nil
	}
	return protocol.Errorf(protocol.CodeDeadline, "the deadline of %d ms passed while the request was queued", h.Deadline)
}

// Deadline returns a context that ends with the connection and at the deadline of a request that
// arrived at began, or after Limits.MaxWait if the request has none.
func (l *Listener) Deadline(c *Conn, h *protocol.RequestHeader, began int64) (context.Context, context.CancelFunc) {
	limit := l.limits.MaxWait
	if h.Deadline != 0 {
		limit = time.Duration(h.Deadline)*time.Millisecond - time.Duration(l.Now()-began)
	} else if limit < 0 {
		return c.Context(), func() {}
	}
	return context.WithTimeout(c.Context(), limit)
}

// Rescue answers a request during which p was recovered, and closes its connection.
func (l *Listener) Rescue(c *Conn, t *Token, h *protocol.RequestHeader, p any) {
	l.Panicked(h.Op.String(), p)
	l.Deliver(c, t, h.ID, l.AppendError(nil, &l.shared, h.ID, protocol.Errorf(protocol.CodeInternal,
		"%s failed inside the %s; see its log", h.Op, l.o.Who)), true)
}

// Deliver leaves the reply to request id with its connection and releases the token of the request.
// It may be called from any goroutine. If the limits leave no room for the reply, it is replaced by
// CodeOverloaded. kept reports that out now belongs to the connection.
func (l *Listener) Deliver(c *Conn, t *Token, id uint64, out []byte, hangup bool) (kept bool) {
	if !hangup {
		if err := l.Crowded(len(out)); err != nil {
			out = l.AppendError(nil, &l.shared, id, overloaded(err))
		}
	}
	if h, _, err := protocol.DecodeReply(out[protocol.FramePrefix:]); err == nil {
		l.answered(c, t, h.Code, len(out))
	}
	if t.mayFollowParts() {
		leaveInOrder(c, &t.Token, out, hangup)
		return false
	}
	kept, wake := c.Leave(&t.Token, out, hangup)
	if wake {
		c.Wake()
	}
	return kept
}

// mayFollowParts reports whether the request may have earlier replies, which its last one must not
// overtake.
func (t *Token) mayFollowParts() bool {
	return t.op == protocol.OpBacktest || t.op == protocol.OpExecuteScreen || t.op == protocol.OpPanel
}

// Part leaves a reply under header h with its connection that is not the last one of its request.
// encode appends its payload. sent is how many bytes the replies to the request have so far. An
// error is that of a limit, or of a connection that has closed, and ends the request.
func (l *Listener) Part(c *Conn, h *protocol.ReplyHeader, sent *int, encode func(dst []byte) []byte) error {
	if c.Abandoned(h.ID) {
		return context.Canceled
	}
	out := protocol.FinishFrame(encode(protocol.BeginReply(bufpool.Get(0), h)), 0)
	if *sent += len(out); *sent > l.limits.MaxReply { // no more waits for the client than with one reply
		return tooLarge(*sent, l.limits.MaxReply)
	}
	if err := l.Crowded(len(out)); err != nil {
		return overloaded(err)
	}
	leaveInOrder(c, new(netloop.Token), out, false)
	bufpool.Put(out)
	return nil
}

// answered counts how long a request took that is answered later, and shows it where operators want
// that.
func (l *Listener) answered(c *Conn, t *Token, code protocol.Code, reply int) {
	took := time.Duration(l.Now() - t.began)
	l.shared.observe(t.op, metric.OutcomeOf(code), took, 1)
	l.showLater(c, t, outcome{code, took, reply})
}

// showLater shows a request that was answered later, where operators want that.
func (l *Listener) showLater(c *Conn, t *Token, o outcome) {
	if !l.o.Observe.Worth(t.mark, o.took, o.reply) {
		return
	}
	h, payload := protocol.RequestHeader{Op: t.op}, []byte(nil)
	if t.Of != nil {
		h, payload = t.Of.Request()
	}
	l.show(c, t.mark, &h, payload, o)
}

// Types of netloop that a Service uses.
type (
	// Conn is a connection.
	Conn = netloop.Conn
	// Detached is a connection without a socket, for tests and benchmarks of services.
	Detached = netloop.Detached
)
