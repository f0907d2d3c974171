package wire

import "github.com/kamaitachi/kamaitachi/protocol"

// Postpone appends the reply to a request at once.
//
// Deprecated: Use Listener.AppendReply.
func (l *Loop) Postpone(_ *Conn, out []byte, h *protocol.RequestHeader, _ []byte, applied uint64, r Reply) []byte {
	out, _ = l.listener.AppendReply(out, &l.counters, h.ID, applied, r)
	return out
}

// Finish returns out unchanged.
//
// Deprecated: No reply is postponed, so there is nothing to append.
func (l *Loop) Finish(_ *Conn, out []byte) []byte { return out }
