package wire

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// postponed is a reply that is appended while a later request of the same input and operation is
// answered. Before one of another operation it is appended, so that it is counted as its own, and a
// prepared query is still known when it is logged.
type postponed struct {
	reply       Reply // nil = none
	op          protocol.Op
	id, applied uint64
	body        []byte // of the request
}

// Postpone is AppendReply for the request that Service.Answer has, whose reply waits for distant
// memory. The reply is appended by the next Finish instead, and must stay valid until then. That of
// a traced request is appended at once.
func (l *Loop) Postpone(c *Conn, out []byte, h *protocol.RequestHeader, body []byte, applied uint64, r Reply) []byte {
	if out = l.Finish(c, out); l.mark != nil {
		out, _ = l.listener.AppendReply(out, &l.counters, h.ID, applied, r)
		return out
	}
	l.postponed = postponed{r, h.Op, h.ID, applied, body}
	return out
}

// Finish implements netloop.Codec: it appends the reply that was postponed, if there is one.
// Service.Answer may call it earlier, before it appends a reply of its own.
func (l *Loop) Finish(c *Conn, out []byte) []byte {
	if l.postponed.reply == nil {
		return out
	}
	return l.appendPostponed(c, out)
}

// finishBefore is Finish where out has a reply from start on that closes the connection. That one
// stays the last, since a peer may read no further.
func (l *Loop) finishBefore(c *Conn, out []byte, start int) []byte {
	last := slices.Clone(out[start:])
	return append(l.Finish(c, out[:start]), last...)
}

func (l *Loop) appendPostponed(c *Conn, out []byte) []byte {
	on, p, start := l.listener, &l.postponed, len(out)
	out, _ = on.AppendReply(out, &l.counters, p.id, p.applied, p.reply)
	if on.o.Observe.Worth(nil, 0, len(out)-start) {
		var h protocol.RequestHeader
		payload, _ := h.Read(p.body) // it was read before
		on.show(c, nil, &h, payload, l.outcomeOf(out[start:]))
	}
	*p, l.own = postponed{}, len(out)
	return out
}
