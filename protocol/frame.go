package protocol

import (
	"encoding/binary"
	"math"
	"slices"
	"strings"
)

// Limits of frames. A length beyond the one that holds is refused before a byte of the frame is
// waited for.
const (
	FramePrefix       = 4        // bytes of the length before each frame
	DefaultMaxRequest = 1 << 20  // bytes of a request's body
	MaxHelloFrame     = 16 << 10 // bytes of a request's body before Hello was answered
	DefaultMaxReply   = 64 << 20 // bytes of a reply's body
	MaxDepth          = 8        // arrays inside arrays, the frame's own included
	MaxTrace          = 256      // bytes of a trace context
	MaxUser           = 256      // bytes of the name of a user
)

// Flags of a request. An unknown one is CodeUnsupported.
type Flags uint8

// The flags.
const (
	FlagTrace        Flags = 1 << iota // the header carries a trace context
	FlagAtLeast                        // answer from a state of at least MinIndex (SPEC.md, consistency)
	FlagLinearizable                   // answer from a state no older than the request
	FlagUser                           // the header names the user of a peer for whom it asks
	FlagJSON                           // the payload is a JSON, and that of the reply
	FlagBundle                         // the payload is a Bundle, and that of the reply

	knownFlags = FlagTrace | FlagAtLeast | FlagLinearizable | FlagUser | FlagJSON | FlagBundle
)

// FeatureStaleReplies is the HELLO feature of clients that accept ReplyHeader.Stale.
const FeatureStaleReplies = "stale_replies"

// RequestHeader is what every request says besides its payload.
type RequestHeader struct {
	ID       uint64 // echoed by the reply; the client's choice, not 0
	Op       Op
	Flags    Flags
	Deadline uint32 // milliseconds that remain; 0 = none
	Trace    []byte // with FlagTrace: a context for tracing, at most MaxTrace bytes
	MinIndex uint64 // with FlagAtLeast: the applied index to wait for
	User     []byte // with FlagUser: for whom a gateway asks, for the node's audit log; at most MaxUser bytes
}

// ReplyHeader is what every reply says besides its payload.
type ReplyHeader struct {
	ID      uint64 // of the request; 0 = of the connection, which closes
	Code    Code   // not CodeOK: the payload is an Error
	Applied uint64 // applied index that the answer shows
	// Stale is nil unless the data of a read is delayed. It needs FeatureStaleReplies.
	Stale *Staleness
}

// FrameSize returns the length of the body that follows the prefix, of which the first FramePrefix
// bytes are looked at. Zero and more than max are errors of CodeProtocol, after which the stream
// cannot be read on.
func FrameSize(prefix []byte, max int) (int, error) {
	size := binary.BigEndian.Uint32(prefix)
	if size == 0 {
		return 0, Errorf(CodeProtocol, "frame: its length is zero")
	}
	if uint64(size) > uint64(max) {
		return 0, Errorf(CodeProtocol, "frame: %d bytes exceed the limit of %d; split the request", size, max)
	}
	return int(size), nil
}

// BeginRequest appends the place of the length and the header of a request. Its payload is to be
// appended next, then FinishFrame called.
func BeginRequest(dst []byte, h *RequestHeader) []byte {
	elements := 5
	if h.Flags&FlagTrace != 0 {
		elements++
	}
	if h.Flags&FlagAtLeast != 0 {
		elements++
	}
	if h.Flags&FlagUser != 0 {
		elements++
	}
	dst = append(dst, 0, 0, 0, 0, markFixArray|byte(elements))
	dst = appendUint(dst, h.ID)
	dst = appendUint(dst, uint64(h.Op))
	dst = appendUint(dst, uint64(h.Flags))
	dst = appendUint(dst, uint64(h.Deadline))
	if h.Flags&FlagTrace != 0 {
		dst = appendBin(dst, h.Trace)
	}
	if h.Flags&FlagAtLeast != 0 {
		dst = appendUint(dst, h.MinIndex)
	}
	if h.Flags&FlagUser != 0 {
		dst = appendBin(dst, h.User)
	}
	return dst
}

// BeginReply appends the place of the length and the header of a reply. Its payload is to be
// appended next, then FinishFrame called.
func BeginReply(dst []byte, h *ReplyHeader) []byte {
	dst = append(dst, 0, 0, 0, 0, markFixArray|4)
	array := len(dst) - 1
	dst = appendUint(dst, h.ID)
	dst = appendUint(dst, uint64(h.Code))
	dst = appendUint(dst, h.Applied)
	if h.Stale != nil {
		dst[array] = markFixArray | 5
		dst = h.Stale.appendTo(dst)
	}
	return dst
}

// MarkReply sets ReplyHeader.Stale in the finished frame that begins at start and ends with dst. It
// changes nothing if stale is nil, if there is no such frame, or if the frame is an error.
func MarkReply(dst []byte, start int, stale *Staleness) []byte {
	if stale == nil || len(dst) == start {
		return dst
	}
	h, payload, err := DecodeReply(dst[start+FramePrefix:])
	if err != nil || h.Code != CodeOK {
		return dst
	}
	h.Stale = stale
	return FinishFrame(slices.Replace(dst, start, len(dst)-len(payload), BeginReply(nil, &h)...), start)
}

// FinishFrame fills in the length of the frame that began at start, which was len(dst) before its
// Begin, and ends with dst.
func FinishFrame(dst []byte, start int) []byte {
	binary.BigEndian.PutUint32(dst[start:], uint32(len(dst)-start-FramePrefix))
	return dst
}

// DecodeRequest reads the header of a request from body, a frame without its prefix. Trace and
// payload borrow from body. Unknown operations and flags are errors of CodeUnsupported, all others
// of CodeProtocol; with either, h.ID is set if it could be read.
func DecodeRequest(body []byte) (h RequestHeader, payload []byte, err error) {
	payload, err = h.Read(body)
	return h, payload, err
}

// Read is DecodeRequest into a header that is used again. To copy one that was just written makes
// the processor wait: a cached reply took 1.07 times as long (BenchmarkRepeatedRankings).
func (r *RequestHeader) Read(body []byte) (payload []byte, err error) {
	*r = RequestHeader{}
	if at := r.readShort(body); at > 0 {
		return body[at:], nil
	}
	c := cursor{buf: body, message: "request", field: "id"}
	n := c.array(maxFixArray)
	r.ID = c.uint(math.MaxUint64)
	c.field = "operation"
	op := c.uint(math.MaxUint64)
	c.field = "flags"
	flags := c.uint(math.MaxUint64)
	if c.err == nil && op > uint64(MaxOp) {
		c.fail(CodeUnsupported, "operation %d is not supported", op)
	}
	if c.err == nil && flags&^uint64(knownFlags) != 0 {
		c.fail(CodeUnsupported, "flags %#x are not supported", flags&^uint64(knownFlags))
	}
	r.Op, r.Flags = Op(op), Flags(flags)
	c.field = "deadline"
	r.Deadline = c.uint32()
	elements := 5
	if r.Flags&FlagTrace != 0 {
		elements++
		c.field = "trace"
		r.Trace = c.short(MaxTrace)
	}
	if r.Flags&FlagAtLeast != 0 {
		elements++
		c.field = "min_index"
		r.MinIndex = c.uint(math.MaxUint64)
	}
	if r.Flags&FlagUser != 0 {
		elements++
		c.field = "user"
		r.User = c.short(MaxUser)
	}
	return c.payload(n, elements)
}

// readShort reads the header of nearly all requests, which has no flags or FlagJSON alone, and
// returns where it ends; 0 = it has another form, or is wrong: the cursor reads these.
func (r *RequestHeader) readShort(b []byte) (end int) {
	if len(b) < 12 || b[0] != markFixArray|5 {
		return 0
	}
	id, at := uint64(b[1]), 2
	switch {
	case id <= maxFixInt:
	case id == markUint16:
		id, at = uint64(binary.BigEndian.Uint16(b[2:])), 4
	case id == markUint32:
		id, at = uint64(binary.BigEndian.Uint32(b[2:])), 6
	default:
		return 0
	}
	op, flags := Op(b[at]), Flags(b[at+1])
	deadline, end := smallInteger(b, at+2)
	if op > MaxOp || flags&^FlagJSON != 0 || end >= len(b) {
		return 0
	}
	r.ID, r.Op, r.Flags, r.Deadline = id, op, flags, uint32(deadline)
	return end
}

// short reads at most so many bytes.
func (c *cursor) short(most int) []byte {
	b := c.bin()
	if len(b) > most {
		c.fail(CodeTooLarge, "%d bytes, the limit is %d", len(b), most)
		return nil
	}
	return b
}

// payload returns what follows a header that announced n elements and should have announced want.
func (c *cursor) payload(n, want int) ([]byte, error) {
	c.field = ""
	if c.err == nil && n != want {
		c.fail(CodeProtocol, "%d elements, its header requires %d", n, want)
	}
	if c.err == nil && c.remaining() == 0 {
		c.fail(CodeProtocol, "the payload is missing")
	}
	if c.err != nil {
		return nil, c.failure()
	}
	return c.buf[c.pos:], nil
}

// DecodeReply reads the header of a reply from body, a frame without its prefix. The payload
// borrows from body.
func DecodeReply(body []byte) (h ReplyHeader, payload []byte, err error) {
	c := cursor{buf: body, message: "reply", field: "id"}
	n := c.array(maxFixArray)
	h.ID = c.uint(math.MaxUint64)
	c.field = "code"
	h.Code = Code(c.uint(math.MaxUint8))
	c.field = "applied"
	h.Applied = c.uint(math.MaxUint64)
	elements := 4
	if n == 5 {
		elements++
		s := c.staleness()
		if c.err == nil && !s.IsStale() {
			c.fail(CodeProtocol, "5 elements, but no cause of a delay")
		}
		h.Stale = &Staleness{Code: strings.Clone(s.Code), Since: s.Since, Message: strings.Clone(s.Message)}
	}
	payload, err = c.payload(n, elements)
	return h, payload, err
}

// ReplyID reads the ID of a reply from the first bytes of its body.
func ReplyID(head []byte) (uint64, error) {
	c := cursor{buf: head, message: "reply", field: "id"}
	c.array(maxFixArray)
	id := c.uint(math.MaxUint64)
	if c.err != nil {
		return 0, c.failure()
	}
	return id, nil
}
