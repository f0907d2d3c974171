package protocol

import "math"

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
	bits, negative, err := integerOf(c.float())
	if err != nil {
		c.fail(err.Code, "%s", err.Message)
	}
	return bits, negative
}
