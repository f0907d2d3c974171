// Package native frames requests and responses of the native protocol for load generators, which
// cannot afford to decode every response as the SDK does.
package native

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Request ids stay in the range of msgpack's uint32, so that SetID can overwrite them in place.
const (
	FirstID  = 1 << 31
	idMarker = 0xce // msgpack uint32
	IDOffset = protocol.FramePrefix + 1
)

// MinPayload is greater than an answer without rows and less than one with a row.
const MinPayload = 16

// Greet performs the handshake of a new connection.
func Greet(c net.Conn, features ...string) error {
	hello := protocol.Hello{MinVersion: protocol.Version, MaxVersion: protocol.Version, Client: "kamaitachi-bench", Features: features}
	frame := protocol.BeginRequest(nil, &protocol.RequestHeader{ID: 1, Op: protocol.OpHello})
	_, err := Exchange(c, protocol.FinishFrame(hello.AppendTo(frame), 0))
	return err
}

// Exchange sends a request, waits for the reply and returns its payload.
func Exchange(c net.Conn, frame []byte) ([]byte, error) {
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
	return payload, Error(h, payload)
}

// Error returns the error of a reply, or nil.
func Error(h protocol.ReplyHeader, payload []byte) error {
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

// AppendRequest appends the frame of a request. id counts from 0.
func AppendRequest(dst []byte, id uint64, op protocol.Op, m protocol.Message) []byte {
	start := len(dst)
	dst = protocol.BeginRequest(dst, &protocol.RequestHeader{ID: FirstID + id, Op: op})
	return protocol.FinishFrame(m.AppendTo(dst), start)
}

// Next returns the response at the start of buf, with the ID that AppendRequest was given. size is
// 0 after an error or if more bytes are needed. The payload borrows from buf.
func Next(buf []byte) (size int, h protocol.ReplyHeader, payload []byte, err error) {
	if len(buf) < protocol.FramePrefix {
		return 0, h, nil, nil
	}
	size, err = protocol.FrameSize(buf, protocol.DefaultMaxReply)
	if size += protocol.FramePrefix; err != nil || len(buf) < size {
		return 0, h, nil, err
	}
	if h, payload, err = protocol.DecodeReply(buf[protocol.FramePrefix:size]); err != nil {
		return 0, h, nil, err
	}
	h.ID -= FirstID
	return size, h, payload, nil
}

// Dialect has the methods of a bench.Dialect except AppendRequest.
type Dialect struct{}

// Greet performs a handshake without features.
func (Dialect) Greet(c net.Conn) error { return Greet(c) }

// SetID overwrites the ID of an encoded request.
func (Dialect) SetID(request []byte, id uint64) {
	if request[IDOffset] != idMarker {
		panic("bench: a request id is not where the protocol puts it")
	}
	binary.BigEndian.PutUint32(request[IDOffset+1:], uint32(FirstID+id))
}

// Reply checks a response by its header and size.
func (Dialect) Reply(buf []byte) (size int, id uint64, ok bool, err error) {
	size, h, payload, err := Next(buf)
	return size, h.ID, h.Code == protocol.CodeOK && len(payload) > MinPayload, err
}
