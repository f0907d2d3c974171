// Package partial has the values that each shard computes of its own subjects, and the rules by
// which they merge. It does no I/O: package exchange moves them between nodes.
package partial

import (
	"encoding/binary"
	"math"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// ErrMalformed is the error of a message that cannot be decoded.
var ErrMalformed = protocol.Errorf(protocol.CodeInternal, "a message between shards is malformed")

// Writer builds the body of a message. Numbers keep all their bits.
type Writer []byte

// Int64 appends a signed number.
func (w *Writer) Int64(n int64) { *w = binary.AppendVarint(*w, n) }

// Int appends a signed number.
func (w *Writer) Int(n int) { w.Int64(int64(n)) }

// Uint64 appends eight bytes.
func (w *Writer) Uint64(n uint64) { *w = binary.LittleEndian.AppendUint64(*w, n) }

// Float appends a value.
func (w *Writer) Float(x float64) { w.Uint64(math.Float64bits(x)) }

// Bool appends a flag.
func (w *Writer) Bool(b bool) {
	if b {
		w.Int(1)
	} else {
		w.Int(0)
	}
}

// Instant appends a time that may be absent.
func (w *Writer) Instant(i protocol.Instant) {
	w.Bool(i.Given)
	w.Int64(i.Seconds)
}

// Bytes appends a length and bytes.
func (w *Writer) Bytes(b []byte) {
	w.Int(len(b))
	*w = append(*w, b...)
}

// String appends a text.
func (w *Writer) String(s string) {
	w.Int(len(s))
	*w = append(*w, s...)
}

// Strings appends a list of texts.
func (w *Writer) Strings(list []string) {
	w.Int(len(list))
	for _, s := range list {
		w.String(s)
	}
}

// Reader reads what a Writer has built. After an error it returns zeros, and Close reports it.
type Reader struct {
	rest   []byte
	failed bool
}

// NewReader returns a reader of the body of a message.
func NewReader(body []byte) *Reader { return &Reader{rest: body} }

// Fail marks the message as malformed.
func (r *Reader) Fail() { r.rest, r.failed = nil, true }

// Failed reports whether the message is malformed so far.
func (r *Reader) Failed() bool { return r.failed }

// More reports whether anything is left to read.
func (r *Reader) More() bool { return len(r.rest) > 0 }

// Close returns an error unless the message was valid and has been read to its end.
func (r *Reader) Close() error {
	if r.failed || len(r.rest) > 0 {
		return ErrMalformed
	}
	return nil
}

// Int64 reads a signed number.
func (r *Reader) Int64() int64 {
	n, size := binary.Varint(r.rest)
	if size <= 0 {
		r.Fail()
		return 0
	}
	r.rest = r.rest[size:]
	return n
}

// Int reads a signed number.
func (r *Reader) Int() int { return int(r.Int64()) }

// Count reads a number from 0 to below a limit.
func (r *Reader) Count(limit int) int {
	n := r.Int64()
	if n < 0 || n >= int64(limit) {
		r.Fail()
		return 0
	}
	return int(n)
}

// Len reads the length of a list whose elements take at least one byte each.
func (r *Reader) Len() int { return r.Count(len(r.rest)) }

// Uint64 reads eight bytes.
func (r *Reader) Uint64() uint64 {
	const size = 8
	if len(r.rest) < size {
		r.Fail()
		return 0
	}
	n := binary.LittleEndian.Uint64(r.rest)
	r.rest = r.rest[size:]
	return n
}

// Float reads a value.
func (r *Reader) Float() float64 { return math.Float64frombits(r.Uint64()) }

// Bool reads a flag.
func (r *Reader) Bool() bool { return r.Count(2) == 1 }

// Instant reads a time that may be absent.
func (r *Reader) Instant() protocol.Instant {
	return protocol.Instant{Given: r.Bool(), Seconds: r.Int64()}
}

// Bytes reads bytes, which refer to the message.
func (r *Reader) Bytes() []byte {
	n := r.Len()
	if n > len(r.rest) {
		r.Fail()
		return nil
	}
	b := r.rest[:n:n]
	r.rest = r.rest[n:]
	return b
}

// String reads a text.
func (r *Reader) String() string { return string(r.Bytes()) }

// Strings reads a list of texts.
func (r *Reader) Strings() (list []string) {
	for range r.Len() {
		list = append(list, r.String())
	}
	return list
}

// Message decodes bytes into a message of the protocol.
func (r *Reader) Message(m protocol.Message) {
	if m.Decode(r.Bytes()) != nil {
		r.Fail()
	}
}
