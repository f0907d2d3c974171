package protocol

import (
	"bytes"
	"io"
	"math"
	"reflect"
	"sync"

	"github.com/vmihailenco/msgpack/v5"
)

// decoder decodes a message by its layout with msgpack/v5, from input that checkBounds has passed.
//
// The library is more lenient than SPEC.md: it reads nil as 0 or "", and wraps integers around
// across signs and widths. The decoder therefore checks each marker before the library reads the
// value, and each integer's range afterwards.
type decoder struct {
	lib     *msgpack.Decoder // reads from in, without a buffer of its own
	in      bytes.Reader     // of checked
	checked []byte
	beyond  *Error // why the input after checked is invalid, if known
	fault   string // the innermost field that failed
}

var decoders = sync.Pool{New: func() any {
	d := &decoder{}
	d.lib = msgpack.NewDecoder(&d.in)
	return d
}}

// decodeMessage replaces a message, which is a pointer to the layout's type, by the payload.
func (l *layout) decodeMessage(payload []byte, message any) error {
	if l.owns {
		payload = bytes.Clone(payload)
	}
	c := cursor{buf: payload, message: l.name}
	l.decode(&c, message)
	return c.end()
}

// decode replaces a message by the next value of c. Slices keep their memory; strings and bytes
// borrow from c.
func (l *layout) decode(c *cursor, message any) {
	d := decoders.Get().(*decoder)
	d.checked, d.beyond = checkBounds(c.buf[c.pos:])
	d.in.Reset(d.checked)
	if err := d.group(l, reflect.ValueOf(message).Elem()); err != nil {
		c.field = d.fault
		c.fail(err.Code, "%s", err.Message)
	} else {
		c.pos += len(d.checked)
	}
	*d = decoder{lib: d.lib}
	decoders.Put(d)
}

func (d *decoder) group(l *layout, v reflect.Value) *Error {
	n, err := d.arrayLen(len(l.fields) + maxFixArray) // a few more are those of a later version
	if err != nil {
		return err
	}
	if n > len(l.fields) {
		return Errorf(CodeProtocol, "%d fields, this version supports %d", n, len(l.fields))
	}
	for i := range n {
		f := &l.fields[i]
		if d.skipNil() {
			f.reset(f.in(v))
		} else if err := d.value(f, f.in(v)); err != nil {
			if d.fault == "" {
				d.fault = f.name
			}
			return err
		}
	}
	l.resetFrom(n, v)
	return nil
}

func (d *decoder) value(f *field, v reflect.Value) *Error {
	switch f.kind {
	case kindString:
		b, err := d.bytes("a string", math.MaxInt)
		v.SetString(borrow(b))
		return err
	case kindInt:
		n, err := d.int(f.typ.Bits())
		v.SetInt(n)
		return err
	case kindUint:
		n, err := d.uint(f.typ.Bits())
		v.SetUint(n)
		return err
	case kindFloat:
		n, err := d.float()
		v.SetFloat(n)
		return err
	case kindFlags:
		bits, err := d.uint(len(f.bits))
		f.setFlags(v, bits)
		return err
	case kindBytes:
		b, err := d.bytes("bytes", f.limit)
		if f.copied {
			b = append(v.Bytes()[:0], b...)
		}
		v.SetBytes(b)
		return err
	case kindID:
		b, err := d.bytes("bytes", math.MaxInt)
		if err == nil && len(b) != idLen {
			return Errorf(CodeProtocol, "%d bytes, an id has %d", len(b), idLen)
		}
		copy(v.Bytes(), b)
		return err
	case kindOptional:
		v.Field(optionalGiven).SetBool(true)
		return d.value(f.elem, v.Field(optionalValue))
	case kindPointer:
		v.Set(reflect.New(f.elem.typ))
		return d.value(f.elem, v.Elem())
	case kindList:
		return d.list(f, v)
	}
	if f.typ == putType {
		return d.put(v.Addr().Interface().(*Put))
	}
	return d.group(f.group, v)
}

// put decodes a Put by its own codec.
func (d *decoder) put(p *Put) *Error {
	c := cursor{buf: d.rest(), message: "Put"}
	if p.decode(&c); c.err != nil {
		return c.err
	}
	_, err := d.in.Seek(int64(c.pos), io.SeekCurrent)
	return libraryError(err)
}

// list decodes into the elements that v has up to its capacity, so that they keep their memory.
func (d *decoder) list(f *field, v reflect.Value) *Error {
	if f.raw {
		return d.raw(f, v)
	}
	n, err := d.arrayLen(f.limit)
	if n > v.Cap() {
		v.SetLen(v.Cap())
		v.Grow(n - v.Len())
	}
	v.SetLen(n)
	for i := 0; i < n && err == nil; i++ {
		err = d.value(f.elem, v.Index(i))
	}
	return err
}

// rest returns the checked input that has not been read.
func (d *decoder) rest() []byte { return d.checked[len(d.checked)-d.in.Len():] }

// skipNil consumes a nil and reports whether there was one.
func (d *decoder) skipNil() bool {
	rest := d.rest()
	return len(rest) > 0 && rest[0] == markNil && d.lib.DecodeNil() == nil
}

// expect returns the marker of the next value, or an error unless accepts takes it.
func (d *decoder) expect(want string, accepts func(mark byte) bool) (byte, *Error) {
	switch rest := d.rest(); {
	case len(rest) == 0 && d.beyond != nil:
		return 0, d.beyond
	case len(rest) == 0:
		return 0, Errorf(CodeProtocol, "unexpected end of data, expected %s", want)
	case !accepts(rest[0]):
		return 0, Errorf(CodeProtocol, "found %s, expected %s", kindOf(rest[0]), want)
	default:
		return rest[0], nil
	}
}

// libraryError converts an error of the library, which checked input does not cause.
func libraryError(err error) *Error {
	if err == nil {
		return nil
	}
	return Errorf(CodeProtocol, "%v", err)
}

// arrayLen reads the header of an array of at most limit elements. nil is an empty array.
func (d *decoder) arrayLen(limit int) (int, *Error) {
	if d.skipNil() {
		return 0, nil
	}
	if _, err := d.expect("an array", isArray); err != nil {
		return 0, err
	}
	n, err := d.lib.DecodeArrayLen()
	if n > limit {
		return 0, Errorf(CodeTooLarge, "%d elements, the limit is %d", n, limit)
	}
	return n, libraryError(err)
}

// bytes reads a str or bin of at most limit bytes. The result borrows from the input.
func (d *decoder) bytes(want string, limit int) ([]byte, *Error) {
	if _, err := d.expect(want, isBytes); err != nil {
		return nil, err
	}
	n, err := d.lib.DecodeBytesLen()
	if err != nil {
		return nil, libraryError(err)
	}
	if n > limit {
		return nil, Errorf(CodeTooLarge, "%d bytes, the limit is %d", n, limit)
	}
	b := d.rest()[:n:n]
	_, err = d.in.Seek(int64(n), io.SeekCurrent)
	return b, libraryError(err)
}

// integer reads an integer of any width: its two's complement bits, and whether it is negative.
func (d *decoder) integer() (bits uint64, negative bool, _ *Error) {
	mark, failure := d.expect("an integer", isInteger)
	if failure != nil {
		return 0, false, failure
	}
	n, err := d.lib.DecodeInt64() // wraps a uint64 above MaxInt64 around
	return uint64(n), n < 0 && mark != markUint64, libraryError(err)
}

// uint reads an unsigned integer that fits width bits.
func (d *decoder) uint(width int) (uint64, *Error) {
	n, negative, err := d.integer()
	if negative {
		return 0, Errorf(CodeProtocol, "%d is negative", int64(n))
	}
	if limit := uint64(math.MaxUint64) >> (64 - width); n > limit {
		return 0, Errorf(CodeProtocol, "%d exceeds the maximum of %d", n, limit)
	}
	return n, err
}

// int reads a signed integer that fits width bits.
func (d *decoder) int(width int) (int64, *Error) {
	bits, negative, err := d.integer()
	n, limit := int64(bits), int64(math.MaxInt64)>>(64-width)
	if n < 0 != negative || n > limit || n < -limit-1 {
		return 0, Errorf(CodeProtocol, "an integer outside %d to %d", -limit-1, limit)
	}
	return n, err
}

// float reads a number of any kind. nil is Missing, and an integer becomes the nearest float64.
func (d *decoder) float() (float64, *Error) {
	if d.skipNil() {
		return Missing, nil
	}
	mark, failure := d.expect("a number", func(mark byte) bool { return isFloat(mark) || isInteger(mark) })
	if failure != nil {
		return 0, failure
	}
	if mark == markUint64 { // DecodeFloat64 would read it as signed
		n, err := d.lib.DecodeUint64()
		return float64(n), libraryError(err)
	}
	n, err := d.lib.DecodeFloat64()
	return n, libraryError(err)
}

// resetFrom gives the fields of v from position n on, and its local fields, their defaults.
func (l *layout) resetFrom(n int, v reflect.Value) {
	for _, fields := range [...][]field{l.fields[n:], l.local} {
		for i := range fields {
			fields[i].reset(fields[i].in(v))
		}
	}
}

// reset gives v the field's default. Slices keep their memory, unless they borrow it.
func (f *field) reset(v reflect.Value) {
	switch {
	case f.kind == kindList || f.copied:
		v.SetLen(0)
	case f.kind == kindGroup:
		f.group.resetFrom(0, v)
	case f.kind == kindFlags:
		f.setFlags(v, 0)
	default:
		v.SetZero()
	}
}

// setFlags is the inverse of flags.
func (f *field) setFlags(message reflect.Value, bits uint64) {
	for i, index := range f.bits {
		message.FieldByIndex(index).SetBool(bits>>i&1 != 0)
	}
}
