package wire

import "github.com/kamaitachi/kamaitachi/protocol"

// abort serves ABORT. The request's worker polls the connection.
func (l *Listener) abort(c *Conn, out []byte, h *protocol.RequestHeader, payload []byte) (_ []byte, hangup bool) {
	var m protocol.Abort
	if err := m.Decode(payload); err != nil {
		return l.AppendError(out, LoopOf(c).Counters(), h.ID, err), endsConnection(err)
	}
	c.Abandon(m.ID)
	out, _ = l.AppendReply(out, LoopOf(c).Counters(), h.ID, l.service.Applied(), protocol.Empty{})
	return out, false
}
