package protocol

import (
	"bytes"
	"encoding/binary"
	"math"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/vmihailenco/msgpack/v5"
)

// withFloats returns a msgpack value with floats in place of the integers that a float64 holds
// exactly. Like JavaScript's libraries, it leaves larger integers alone.
func withFloats(t *testing.T, encoded []byte) []byte {
	t.Helper()
	var convert func(v any) any
	convert = func(v any) any {
		switch v := v.(type) {
		case uint64:
			if v <= 1<<53 {
				return float64(v)
			}
		case int64:
			if v >= -1<<53 {
				return float64(v)
			}
		case []any:
			for i := range v {
				v[i] = convert(v[i])
			}
		}
		return v
	}
	converted, err := msgpack.Marshal(convert(readWhole(t, encoded)))
	if err != nil {
		t.Fatal(err)
	}
	return converted
}

func TestEveryRequestAcceptsWholeFloatsForIntegers(t *testing.T) {
	for _, s := range requestSamples() {
		t.Run(s.name, func(t *testing.T) {
			plain := s.payload()
			floats := withFloats(t, plain)
			checkLayout(t, s.empty, floats)
			m := s.empty()
			if err := m.Decode(floats); err != nil || !bytes.Equal(m.AppendTo(nil), plain) {
				t.Errorf("Decode: %v\n%s", err, cmp.Diff(s.want(), m, equal))
			}
		})
	}
}

func TestAHeaderAcceptsWholeFloatsForIntegers(t *testing.T) {
	want := RequestHeader{ID: 1 << 40, Op: OpSnapshot, Flags: FlagAtLeast, Deadline: 250, MinIndex: 1 << 50}
	plain := appendNil(BeginRequest(nil, &want))[FramePrefix:]
	floats := withFloats(t, plain)
	for _, body := range [][]byte{plain, floats} {
		got, _, err := DecodeRequest(body)
		if diff := cmp.Diff(want, got, equal); err != nil || diff != "" {
			t.Errorf("%x: %v\n%s", body, err, diff)
		}
	}
}

func TestAFloatForAnIntegerMustBeWholeAndFitItsField(t *testing.T) {
	for _, c := range []struct {
		value float64
		// signed and unsigned are the errors for an i64 and a u64. "" means success.
		signed, unsigned string
	}{
		{math.Copysign(0, -1), "", ""},
		{1 << 40, "", ""},
		{-(1 << 63), "", "-9223372036854775808 is negative"},
		{1 << 63, "9223372036854775807", ""},
		{1 << 64, "does not fit an integer of 64 bits", "does not fit an integer of 64 bits"},
		{-(1 << 64), "does not fit an integer of 64 bits", "does not fit an integer of 64 bits"},
		{-0.5, "found the float -0.5, expected an integer", "found the float -0.5, expected an integer"},
		{math.NaN(), "found the float NaN", "found the float NaN"},
		{math.Inf(1), "found the float +Inf", "found the float +Inf"},
	} {
		float32Form := binary.BigEndian.AppendUint32([]byte{markFloat32}, math.Float32bits(float32(c.value)))
		float64Form := binary.BigEndian.AppendUint64([]byte{markFloat64}, math.Float64bits(c.value))
		for _, value := range [][]byte{float32Form, float64Form} {
			check := func(err error, isEqual bool, want string) {
				t.Helper()
				if want != "" {
					checkError(t, err, CodeProtocol, want)
				} else if err != nil || !isEqual {
					t.Errorf("%x is not read as %v: %v", value, c.value, err)
				}
			}
			first := append([]byte{markFixArray | 1}, value...)
			var hot Execute
			err := hot.Decode(first)
			check(err, float64(hot.Handle) == c.value, c.unsigned)
			err = hot.Decode(append([]byte{markFixArray | 4, markNil, markNil, markNil}, value...))
			check(err, float64(hot.Timestamp.Seconds) == c.value, c.signed)
			var coldUnsigned Handle
			err = coldUnsigned.Decode(first)
			check(err, float64(coldUnsigned.Number) == c.value, c.unsigned)
			var coldSigned Removed
			err = coldSigned.Decode(first)
			check(err, float64(coldSigned.Reports) == c.value, c.signed)
		}
	}
	narrow := binary.BigEndian.AppendUint64([]byte{markFixArray | 1, markFloat64}, math.Float64bits(1<<32))
	checkError(t, new(Hello).Decode(narrow), CodeProtocol, "Hello.min_version: 4294967296 exceeds the maximum of 4294967295")
}
