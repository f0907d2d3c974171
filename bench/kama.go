package bench

import (
	"github.com/kamaitachi/kamaitachi/bench/internal/native"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// kamaDialect is the dialect of the native protocol.
type kamaDialect struct {
	native.Dialect
	punctual bool // of an open loop: decoding a long reply would hold up all others
	replies  int
	code     protocol.Code // of the last reply
	result   protocol.Result
}

// Refused reports whether the last reply says that the server is overloaded.
func (k *kamaDialect) Refused() bool { return k.code == protocol.CodeOverloaded }

// One of so many replies is decoded completely; the others are checked by header and size.
// Decoding allocates. With one of 64, an open loop of scenario 3 had 2,500 page faults a second,
// which counted as latency of the node; it therefore decodes fewer replies, and no long ones.
const (
	deepCheck         = 64
	punctualDeepCheck = 4_096
)

// decodes reports whether the next reply is to be decoded completely.
func (k *kamaDialect) decodes() bool {
	if k.punctual {
		return k.replies%punctualDeepCheck == 0
	}
	return k.replies%deepCheck == 0
}

func (k *kamaDialect) AppendRequest(dst []byte, id uint64, q *Query) []byte {
	return native.AppendRequest(dst, id, q.Op, q.message())
}

func (k *kamaDialect) Reply(buf []byte) (int, uint64, bool, error) {
	size, h, payload, err := native.Next(buf)
	if size == 0 {
		return 0, 0, false, err
	}
	k.code = h.Code
	ok := h.Code == protocol.CodeOK
	if ok && k.decodes() {
		if err := k.result.Decode(payload); err != nil {
			return 0, 0, false, err
		}
		ok = k.result.Rows() > 0
	}
	k.replies++
	return size, h.ID, ok && len(payload) > native.MinPayload, nil
}

// Peek implements peeker.
func (k *kamaDialect) Peek(beginning []byte) (int, uint64, bool) {
	if len(beginning) < peeked || !k.punctual && k.decodes() {
		return 0, 0, false
	}
	size, err := protocol.FrameSize(beginning, protocol.DefaultMaxReply)
	if size += protocol.FramePrefix; err != nil || !skips(size, beginning) {
		return 0, 0, false // Reply names the error
	}
	h, _, err := protocol.DecodeReply(beginning[protocol.FramePrefix:])
	if err != nil {
		return 0, 0, false
	}
	k.replies++
	k.code = h.Code
	return size, h.ID - native.FirstID, h.Code == protocol.CodeOK
}

// peeked is as long as any beginning of a reply that Peek needs.
const peeked = 1 << 10
