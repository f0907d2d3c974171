package protocol

// These are the msgpack markers that the protocol uses. A marker is the first byte of a value, and
// gives its type. markFixArray, markFixStr and markNegative each begin a range of markers whose low
// bits hold a length or a value.
const (
	markFixArray = 0x90
	markFixStr   = 0xa0
	markNil      = 0xc0
	markBin8     = 0xc4
	markBin16    = 0xc5
	markBin32    = 0xc6
	markFloat32  = 0xca
	markFloat64  = 0xcb
	markUint8    = 0xcc
	markUint16   = 0xcd
	markUint32   = 0xce
	markUint64   = 0xcf
	markInt8     = 0xd0
	markInt16    = 0xd1
	markInt32    = 0xd2
	markInt64    = 0xd3
	markStr8     = 0xd9
	markStr16    = 0xda
	markStr32    = 0xdb
	markArray16  = 0xdc
	markArray32  = 0xdd
	markNegative = 0xe0

	// These are the largest integer and the largest lengths that fit into a marker.
	maxFixInt   = 0x7f
	maxFixStr   = 31
	maxFixArray = 15
)

// isInteger reports whether a marker begins an integer.
func isInteger(mark byte) bool {
	return mark <= maxFixInt || mark >= markNegative || mark >= markUint8 && mark <= markInt64
}

// describeMarker names the type of the value that a marker begins, for error messages.
func describeMarker(mark byte) string {
	switch {
	case isInteger(mark):
		return "an integer"
	case mark < markFixArray, mark == 0xde, mark == 0xdf:
		return "a map"
	case mark < markFixStr, mark == markArray16, mark == markArray32:
		return "an array"
	case mark < markNil, mark >= markStr8 && mark <= markStr32:
		return "a string"
	case mark >= markBin8 && mark <= markBin32:
		return "bytes"
	case mark == markFloat32, mark == markFloat64:
		return "a float"
	case mark == markNil:
		return "nil"
	case mark == 0xc2, mark == 0xc3:
		return "a boolean"
	}
	return "an extension"
}
