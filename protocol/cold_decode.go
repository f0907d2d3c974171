package protocol

import (
	"bytes"
	"io"
	"math"
	"reflect"
	"sync"

	"github.com/vmihailenco/msgpack/v5"
)

// decoder decodes a message according to its layout. It uses msgpack/v5, on input that checkBounds
// has validated.
//
// The library is more lenient than SPEC.md: it reads nil as 0 or "", and lets integers overflow
// between signs and widths. The decoder therefore checks each marker before the library reads the
// value, and checks the range of each integer afterwards.
type decoder struct {
	// lib reads from in without buffering, so the position of in is always that of the next value.
	lib *msgpack.Decoder
	// in reads checked, which is the prefix of the input that checkBounds has returned.
	in      bytes.Reader
	checked []byte
	// boundsErr is the error that checkBounds found directly after checked, or nil.
	boundsErr *Error
	// failedField is the name of the innermost field that could not be decoded.
	failedField string
}

var decoders = sync.Pool{New: func() any {
	d := &decoder{}
	d.lib = msgpack.NewDecoder(&d.in)
	return d
}}

// decodeMessage decodes a whole payload into message, which must be a pointer to the layout's type.
func (l *layout) decodeMessage(payload []byte, message any) error {
	if l.copiesPayload {
		payload = bytes.Clone(payload)
	}
	c := cursor{buf: payload, message: l.name}
	l.decode(&c, message)
	return c.end()
}

// decode overwrites message with the next value of c. It reuses the memory of the message's slices.
// Strings and byte slices point into the buffer of c.
func (l *layout) decode(c *cursor, message any) {
	d := decoders.Get().(*decoder)
	d.checked, d.boundsErr = checkBounds(c.buf[c.pos:])
	d.in.Reset(d.checked)
	if err := d.group(l, reflect.ValueOf(message).Elem()); err != nil {
		c.field = d.failedField
		c.fail(err.Code, "%s", err.Message)
	} else {
		c.pos += len(d.checked)
	}
	*d = decoder{lib: d.lib}
	decoders.Put(d)
}

// group decodes an array of fields into the struct v. Fields that are nil or absent get their
// defaults.
func (d *decoder) group(l *layout, v reflect.Value) *Error {
	// The limit allows a few extra fields, so that a message of a later version gets the clearer
	// error below.
	n, err := d.arrayLen(len(l.fields) + maxFixArray)
	if err != nil {
		return err
	}
	if n > len(l.fields) {
		return Errorf(CodeProtocol, "%d fields, this version supports %d", n, len(l.fields))
	}
	for i := range n {
		f := &l.fields[i]
		if d.skipNil() {
			f.reset(f.valueIn(v))
		} else if err := d.value(f, f.valueIn(v)); err != nil {
			if d.failedField == "" {
				d.failedField = f.name
			}
			return err
		}
	}
	l.resetFrom(n, v)
	return nil
}

// value decodes the next value into v, as the field f describes.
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
		return d.put(f, v.Addr().Interface().(*Put))
	}
	return d.group(f.group, v)
}

// put decodes a nested Put with its hand-written codec.
func (d *decoder) put(f *field, p *Put) *Error {
	c := cursor{buf: d.rest(), message: "Put"}
	p.decode(&c)
	if c.err != nil {
		if c.fault != "" {
			d.failedField = f.name + "." + c.fault
		}
		return c.err
	}
	_, err := d.in.Seek(int64(c.pos), io.SeekCurrent)
	return libraryError(err)
}

// list decodes a list into the slice v. It reuses all elements up to the capacity of v, so that
// their own slices keep their memory too.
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

// skipNil consumes the next value if it is nil, and reports whether it did.
func (d *decoder) skipNil() bool {
	rest := d.rest()
	return len(rest) > 0 && rest[0] == markNil && d.lib.DecodeNil() == nil
}

// expect returns the marker of the next value without consuming it. It returns an error if there is
// no next value or accepts rejects the marker. want describes the expected value in that error.
func (d *decoder) expect(want string, accepts func(mark byte) bool) (byte, *Error) {
	switch rest := d.rest(); {
	case len(rest) == 0 && d.boundsErr != nil:
		return 0, d.boundsErr
	case len(rest) == 0:
		return 0, Errorf(CodeProtocol, "unexpected end of data, expected %s", want)
	case !accepts(rest[0]):
		return 0, Errorf(CodeProtocol, "found %s, expected %s", describeMarker(rest[0]), want)
	default:
		return rest[0], nil
	}
}

// libraryError converts an error of msgpack/v5. Such an error is not expected, because the input
// was checked.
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

// integer reads an integer of any width, or a whole float. It returns the integer's bits in two's
// complement, and whether it is negative.
func (d *decoder) integer() (bits uint64, negative bool, _ *Error) {
	mark, failure := d.expect("an integer", isNumber)
	if failure != nil {
		return 0, false, failure
	}
	if isFloat(mark) {
		v, err := d.lib.DecodeFloat64()
		if err != nil {
			return 0, false, libraryError(err)
		}
		return integerOf(v)
	}
	// DecodeInt64 returns a negative number for a uint64 above MaxInt64, so the marker decides the
	// sign.
	n, err := d.lib.DecodeInt64()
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
	n := int64(bits)
	limit := int64(math.MaxInt64) >> (64 - width)
	overflowed := (n < 0) != negative
	if overflowed || n > limit || n < -limit-1 {
		return 0, Errorf(CodeProtocol, "an integer outside %d to %d", -limit-1, limit)
	}
	return n, err
}

// float reads a number of any kind. nil is Missing, and an integer becomes the nearest float64.
func (d *decoder) float() (float64, *Error) {
	if d.skipNil() {
		return Missing, nil
	}
	mark, failure := d.expect("a number", isNumber)
	if failure != nil {
		return 0, failure
	}
	// DecodeFloat64 would read a uint64 as signed.
	if mark == markUint64 {
		n, err := d.lib.DecodeUint64()
		return float64(n), libraryError(err)
	}
	n, err := d.lib.DecodeFloat64()
	return n, libraryError(err)
}

// resetFrom sets the fields of v to their defaults, from the field with index n on. It also resets
// all fields that are not encoded.
func (l *layout) resetFrom(n int, v reflect.Value) {
	for _, fields := range [...][]field{l.fields[n:], l.local} {
		for i := range fields {
			fields[i].reset(fields[i].valueIn(v))
		}
	}
}

// reset sets v to the field's default. A slice keeps its memory, unless it points into a payload.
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

// setFlags sets the bools of a kindFlags field from the bits of an integer.
func (f *field) setFlags(message reflect.Value, bits uint64) {
	for i, index := range f.bits {
		message.FieldByIndex(index).SetBool(bits>>i&1 != 0)
	}
}
