package protocol

import (
	"reflect"
	"sync"

	"github.com/vmihailenco/msgpack/v5"
)

// encoder encodes a message by its layout with msgpack/v5. A message is an array of its fields, of
// which trailing defaults are omitted. A version may therefore add fields at the end: a message
// that does not use them has the same bytes as before.
type encoder struct {
	lib *msgpack.Encoder // writes to out
	out appender
}

// appender is a writer that appends to a slice. It never fails.
type appender []byte

func (a *appender) Write(b []byte) (int, error) {
	*a = append(*a, b...)
	return len(b), nil
}

func (a *appender) WriteByte(b byte) error {
	*a = append(*a, b)
	return nil
}

var encoders = sync.Pool{New: func() any {
	e := &encoder{}
	e.lib = msgpack.NewEncoder(&e.out)
	return e
}}

// appendTo appends a message, which is a pointer to the layout's type.
func (l *layout) appendTo(dst []byte, message any) []byte {
	e := encoders.Get().(*encoder)
	e.out = dst
	if err := e.group(l, reflect.ValueOf(message).Elem()); err != nil {
		panic("protocol: " + l.name + ": " + err.Error()) // the library only passes on errors of its writer
	}
	dst, e.out = e.out, nil
	encoders.Put(e)
	return dst
}

func (e *encoder) group(l *layout, v reflect.Value) error {
	n := l.length(v)
	err := e.lib.EncodeArrayLen(n)
	for i := 0; i < n && err == nil; i++ {
		f := &l.fields[i]
		err = e.value(f, f.valueIn(v))
	}
	return err
}

// value encodes v in the shortest form, so that equal messages have equal bytes.
func (e *encoder) value(f *field, v reflect.Value) error {
	switch f.kind {
	case kindString:
		return e.lib.EncodeString(v.String())
	case kindInt:
		return e.lib.EncodeInt(v.Int())
	case kindUint:
		return e.lib.EncodeUint(v.Uint())
	case kindFlags:
		return e.lib.EncodeUint(f.flags(v))
	case kindFloat:
		if !IsMissing(v.Float()) {
			return e.lib.EncodeFloat64(v.Float())
		}
	case kindBytes:
		if v.IsNil() { // the library would encode nil
			return e.lib.EncodeBytesLen(0)
		}
		return e.lib.EncodeBytes(v.Bytes())
	case kindID:
		if f.isSet(v) {
			return e.lib.EncodeBytes(v.Bytes())
		}
	case kindOptional:
		if f.isSet(v) {
			return e.value(f.elem, v.Field(optionalValue))
		}
	case kindGroup:
		if f.typ == putType {
			e.out = v.Addr().Interface().(*Put).AppendTo(e.out)
			return nil
		}
		return e.group(f.group, v)
	case kindPointer:
		return e.value(f.elem, v.Elem())
	case kindList:
		if f.raw {
			e.raw(v)
			return nil
		}
		n := v.Len()
		err := e.lib.EncodeArrayLen(n)
		for i := 0; i < n && err == nil; i++ {
			err = e.value(f.elem, v.Index(i))
		}
		return err
	}
	return e.lib.EncodeNil()
}

// length returns the number of fields of v without the trailing defaults.
func (l *layout) length(v reflect.Value) int {
	for n := len(l.fields); n > 0; n-- {
		if f := &l.fields[n-1]; f.always || f.isSet(f.valueIn(v)) {
			return n
		}
	}
	return 0
}

// isSet reports whether v differs from the field's default.
func (f *field) isSet(v reflect.Value) bool {
	switch f.kind {
	case kindString, kindBytes, kindList:
		return v.Len() > 0
	case kindFloat:
		return v.Float() != 0
	case kindFlags:
		return f.flags(v) != 0
	case kindOptional:
		return v.Field(optionalGiven).Bool()
	case kindGroup:
		return f.group.length(v) > 0
	}
	return !v.IsZero()
}

// flags returns the field's bools in a message as the bits of an integer.
func (f *field) flags(message reflect.Value) (bits uint64) {
	for i, index := range f.bits {
		if message.FieldByIndex(index).Bool() {
			bits |= 1 << i
		}
	}
	return bits
}
