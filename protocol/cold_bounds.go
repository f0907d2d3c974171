package protocol

// checkBounds validates the lengths in the first msgpack value of b, without allocating. It must
// run before msgpack/v5 reads the value, because the library trusts declared lengths: five bytes
// could make it allocate 4 GiB.
//
// It returns the prefix of b that the library may read. In that prefix, every declared length fits
// the remaining input, and arrays nest no deeper than MaxDepth allows. There are three cases:
//
//   - For valid input, the prefix is the whole value.
//   - For an invalid length or depth, the prefix ends before the invalid value. The decoder reports
//     err when it gets there, because only the decoder knows the name of the field.
//   - For a type that the protocol does not use (a map, a boolean or an extension), the prefix ends
//     after the value's marker. The decoder rejects that marker and reads no further.
func checkBounds(b []byte) (checked []byte, err *Error) {
	c := cursor{buf: b}
	// pending counts the values that are left to read at each depth. The frame's array is at depth
	// 0.
	var pending [MaxDepth]int
	pending[0] = 1
	for depth := 0; depth >= 0; {
		if pending[depth] == 0 {
			depth--
			continue
		}
		pending[depth]--
		start := c.pos
		if start == len(b) {
			// The input is truncated. The decoder will report what it expected.
			return b, nil
		}
		switch mark := b[start]; {
		case isBytes(mark):
			c.bin()
		case isArray(mark) && depth+1 == MaxDepth:
			c.fail(CodeProtocol, "arrays are nested more than %d deep", MaxDepth)
		case isArray(mark):
			depth++
			pending[depth] = c.array(len(b))
		case isNumber(mark), mark == markNil:
			c.float()
		default:
			return b[:start+1], nil
		}
		if c.err != nil {
			return b[:start], c.err
		}
	}
	return b[:c.pos], nil
}

// isBytes reports whether a marker begins a str or a bin.
func isBytes(mark byte) bool {
	return mark >= markFixStr && mark <= markFixStr+maxFixStr ||
		mark >= markStr8 && mark <= markStr32 || mark >= markBin8 && mark <= markBin32
}

func isArray(mark byte) bool {
	return mark >= markFixArray && mark <= markFixArray+maxFixArray || mark == markArray16 || mark == markArray32
}

func isFloat(mark byte) bool { return mark == markFloat32 || mark == markFloat64 }

func isNumber(mark byte) bool { return isInteger(mark) || isFloat(mark) }
