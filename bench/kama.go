package bench

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// kamaDialect is the dialect of the native protocol.
type kamaDialect struct {
	punctual bool // of an open loop: decoding a long reply would hold up all others
	replies  int
	code     protocol.Code // of the last reply
	result   protocol.Result
}

// Refused reports whether the last reply says that the server is overloaded.
func (k *kamaDialect) Refused() bool { return k.code == protocol.CodeOverloaded }

// Request ids stay in the range of msgpack's uint32, so that SetID can overwrite them in place.
const (
	firstID  = 1 << 31
	idMarker = 0xce // msgpack uint32
	idOffset = protocol.FramePrefix + 1
)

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

func (k *kamaDialect) Greet(c net.Conn) error {
	hello := protocol.Hello{MinVersion: protocol.Version, MaxVersion: protocol.Version, Client: "kamaitachi-bench"}
	frame := protocol.BeginRequest(nil, &protocol.RequestHeader{ID: 1, Op: protocol.OpHello})
	_, err := exchange(c, protocol.FinishFrame(hello.AppendTo(frame), 0))
	return err
}

// exchange sends a request, waits for the reply and returns its payload.
func exchange(c net.Conn, frame []byte) ([]byte, error) {
	if _, err := c.Write(frame); err != nil {
		return nil, err
	}
	var prefix [protocol.FramePrefix]byte
	if _, err := io.ReadFull(c, prefix[:]); err != nil {
		return nil, err
	}
	size, err := protocol.FrameSize(prefix[:], protocol.DefaultMaxReply)
	if err != nil {
		return nil, err
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(c, body); err != nil {
		return nil, err
	}
	h, payload, err := protocol.DecodeReply(body)
	if err != nil {
		return nil, err
	}
	return payload, replyError(h, payload)
}

// replyError returns the error of a reply, or nil.
func replyError(h protocol.ReplyHeader, payload []byte) error {
	if h.Code == protocol.CodeOK {
		return nil
	}
	e := &protocol.Error{Code: h.Code}
	if err := e.Decode(payload); err != nil {
		return fmt.Errorf("error reply %s: %w", h.Code, err)
	}
	e.Code = h.Code
	return e
}

func (k *kamaDialect) AppendRequest(dst []byte, id uint64, q *Query) []byte {
	start := len(dst)
	dst = protocol.BeginRequest(dst, &protocol.RequestHeader{ID: firstID + id, Op: q.Op})
	return protocol.FinishFrame(q.message().AppendTo(dst), start)
}

func (k *kamaDialect) SetID(request []byte, id uint64) {
	if request[idOffset] != idMarker {
		panic("bench: a request id is not where the protocol puts it")
	}
	binary.BigEndian.PutUint32(request[idOffset+1:], uint32(firstID+id))
}

func (k *kamaDialect) Reply(buf []byte) (int, uint64, bool, error) {
	if len(buf) < protocol.FramePrefix {
		return 0, 0, false, nil
	}
	size, err := protocol.FrameSize(buf, protocol.DefaultMaxReply)
	if err != nil {
		return 0, 0, false, err
	}
	size += protocol.FramePrefix
	if len(buf) < size {
		return 0, 0, false, nil
	}
	h, payload, err := protocol.DecodeReply(buf[protocol.FramePrefix:size])
	if err != nil {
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
	return size, h.ID - firstID, ok && len(payload) > minPayload, nil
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
	return size, h.ID - firstID, h.Code == protocol.CodeOK
}

// peeked is as long as any beginning of a reply that Peek needs.
const peeked = 1 << 10

// minPayload is greater than an answer without rows and less than one with a row.
const minPayload = 16
