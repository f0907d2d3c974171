package wire

import (
	"time"

	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/metric"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// headerMost is the greatest size of a reply's prefix and header, in bytes.
const headerMost = 48

// Passed is a reply that a node has encoded, with the header under which it goes on.
type Passed struct {
	Token   *Token // of its request
	Header  protocol.ReplyHeader
	Payload []byte
}

// Pass leaves replies with their connection, and releases the tokens of their requests. It copies
// the payloads. wake reports that the caller must call Wake of the connection, once after passing
// all replies that it has.
func (l *Listener) Pass(c *Conn, replies ...Passed) (wake bool) {
	if l.ordinary(replies) {
		l.succeeded(c, replies)
		return copyReplies(c, replies)
	}
	for i := range replies {
		wake = l.passOne(c, replies[i:i+1]) || wake
	}
	return wake
}

// ordinary reports whether replies are short successes for which the limits have room.
func (l *Listener) ordinary(replies []Passed) bool {
	all := 0
	for i := range replies {
		size := len(replies[i].Payload)
		if replies[i].Header.Code != protocol.CodeOK || size > maxCopied || size+headerMost > l.limits.MaxReply {
			return false
		}
		all += size
	}
	return l.Crowded(all) == nil
}

// succeeded is answered for successes. Requests of one wake-up have taken the same time, and are
// counted at once.
func (l *Listener) succeeded(c *Conn, replies []Passed) {
	now, alike := l.Now(), uint64(0)
	for i := range replies {
		t := replies[i].Token
		took := time.Duration(now - t.began)
		if alike++; i+1 == len(replies) || replies[i+1].Token.began != t.began || replies[i+1].Token.op != t.op {
			l.shared.observe(t.op, metric.Success, took, alike)
			alike = 0
		}
		l.showLater(c, t, outcome{protocol.CodeOK, took, len(replies[i].Payload)})
	}
}

// copyReplies copies replies to the pending ones of a connection, under one lock.
func copyReplies(c *Conn, replies []Passed) (wake bool) {
	var all netloop.Token
	for i := range replies {
		all.Join(&replies[i].Token.Token)
	}
	pending, open := c.BeginReply(&all)
	if !open {
		return false
	}
	for i := range replies {
		pending = replies[i].appendTo(pending)
	}
	return c.EndReply(&all, pending, false)
}

// appendTo appends the frame of the reply.
func (p *Passed) appendTo(dst []byte) []byte {
	return protocol.FinishFrame(append(protocol.BeginReply(dst, &p.Header), p.Payload...), len(dst))
}

// passOne is Pass of a single reply of any kind.
func (l *Listener) passOne(c *Conn, one []Passed) (wake bool) {
	t, h, payload := one[0].Token, &one[0].Header, one[0].Payload
	err := l.Crowded(len(payload))
	if err != nil {
		err = overloaded(err)
	} else if size := len(payload) + headerMost; size > l.limits.MaxReply {
		err = tooLarge(size, l.limits.MaxReply)
	}
	if err != nil {
		l.answered(c, t, ErrorOf(err).Code, 0)
		_, wake = c.Leave(&t.Token, l.AppendError(nil, &l.shared, h.ID, err), false)
		return wake
	}
	if h.Code != protocol.CodeOK {
		l.shared.fail(h.Code)
	}
	l.answered(c, t, h.Code, len(payload))
	if len(payload) <= maxCopied || t.mayFollowParts() {
		return copyReplies(c, one)
	}
	out := one[0].appendTo(bufpool.Get(len(payload) + headerMost))
	kept, wake := c.Leave(&t.Token, out, false)
	if !kept {
		bufpool.Put(out)
	}
	return wake
}
