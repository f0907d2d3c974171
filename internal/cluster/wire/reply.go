package wire

import (
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// maxMessage bounds the message of an error reply, in bytes, since it may quote a client.
const maxMessage = 1 << 10

// Reply is what a reply says: a protocol.Message, or what appends the bytes of one.
type Reply interface {
	AppendTo(dst []byte) []byte
}

// AppendReply appends a reply frame to dst. It also returns the encoded message, which is a part of
// the result. If the frame exceeds the limit, it appends CodeTooLarge instead and returns no
// message.
func (l *Listener) AppendReply(dst []byte, cs *Counters, id, applied uint64, m Reply) (out, encoded []byte) {
	start := len(dst)
	dst = protocol.BeginReply(dst, &protocol.ReplyHeader{ID: id, Applied: applied})
	head := len(dst)
	dst = m.AppendTo(dst)
	if size := len(dst) - start - protocol.FramePrefix; size > l.limits.MaxReply {
		return l.AppendError(dst[:start], cs, id, tooLarge(size, l.limits.MaxReply)), nil
	}
	return protocol.FinishFrame(dst, start), dst[head:]
}

func tooLarge(size, limit int) error {
	return protocol.Errorf(protocol.CodeTooLarge, "the response would have %d bytes, the limit is %d; request less data", size, limit)
}

// AppendError appends the error reply to a request, or to the connection if id is 0. It skips
// a request that is part of a bundle.
func (l *Listener) AppendError(dst []byte, cs *Counters, id uint64, err error) []byte {
	if cs.loop != nil && cs.loop.Skip() {
		return dst
	}
	e := ErrorOf(err)
	cs.fail(e.Code)
	short := protocol.Error{Message: e.Message, Detail: e.Detail}
	if len(short.Message) > maxMessage {
		short.Message = strings.ToValidUTF8(short.Message[:maxMessage], "") + "..."
	}
	start := len(dst)
	dst = protocol.BeginReply(dst, &protocol.ReplyHeader{ID: id, Code: e.Code, Applied: l.service.Applied()})
	return protocol.FinishFrame(short.AppendTo(dst), start)
}
