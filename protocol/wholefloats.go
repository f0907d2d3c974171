package protocol

import (
	"math"
	"reflect"
	"sync"
)

// JavaScript's msgpack libraries write integers beyond 32 bits as floats, so the decoders accept a
// whole float wherever they expect an integer. The fast paths decline such a request. The encoders
// write only integers, so such a float never reaches the log.

// integerOf converts a whole float. It returns the integer's bits in two's complement, and whether
// it is negative. The caller checks the range of its field.
func integerOf(v float64) (bits uint64, negative bool, _ *Error) {
	switch {
	case v != math.Trunc(v) || math.IsInf(v, 0):
		// NaN ends here too, because it differs from itself.
		return 0, false, Errorf(CodeProtocol, "found the float %v, expected an integer", v)
	case v < -(1<<63) || v >= 1<<64:
		return 0, false, Errorf(CodeProtocol, "the float %v does not fit an integer of 64 bits", v)
	case v < 0:
		return uint64(int64(v)), true, nil
	}
	return uint64(v), false, nil
}

// wholeFloat reads an integer from the float at the cursor.
func (c *cursor) wholeFloat() (bits uint64, negative bool) {
	c.floatForInteger = true
	bits, negative, err := integerOf(c.float())
	if err != nil {
		c.fail(err.Code, "%s", err.Message)
	}
	return bits, negative
}

// DecodePayload decodes a request of the operation into m, which must come from Operation.Request.
// It is like m.Decode, but also reports whether the payload has a float in place of an integer.
//
// Such a request must be encoded again before it is passed on. A node of release 0.6.0 rejects the
// float and closes the connection, which carries the requests of other clients too.
func (o Op) DecodePayload(m Message, payload []byte) (hasFloats bool, _ error) {
	l := requestLayouts()[o]
	if l == nil {
		return false, m.Decode(payload)
	}
	c := cursor{buf: payload, message: l.name}
	// The cases name concrete types, because a call through an interface would move c to the heap.
	switch m := m.(type) {
	case *Snapshot:
		m.decode(&c)
	case *Period:
		m.decode(&c)
	case *Recent:
		m.decode(&c)
	case *Put:
		m.decode(&c)
	case *Page:
		m.decode(&c)
	default:
		l.decode(&c, m)
	}
	return c.floatForInteger, c.end()
}

// requestLayouts returns the layout of each operation's request, or nil if the request is Empty.
var requestLayouts = sync.OnceValue(func() *[MaxOp + 1]*layout {
	var layouts [MaxOp + 1]*layout
	for op, o := range operations {
		if !o.Spoken() {
			continue
		}
		t := reflect.Indirect(reflect.ValueOf(o.Request())).Type()
		if t != reflect.TypeFor[Empty]() {
			layouts[op] = newLayout(t, "")
		}
	}
	return &layouts
})
