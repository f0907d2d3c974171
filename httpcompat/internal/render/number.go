package render

import (
	"math"
	"strconv"
)

const (
	// decimalScale turns a number with up to four decimals, such as a price, into an integer.
	decimalScale = 10_000
	// maxScaled bounds that integer to 15 digits.
	maxScaled = 1e15
)

// AppendNumber appends a finite number exactly as encoding/json prints a float64
// (docs/reference/semantics.md, rule 16).
func AppendNumber(dst []byte, f float64) []byte {
	const exact = 1 << 53 // smaller whole numbers print like integers, which is faster
	if whole := int64(f); f > -exact && f < exact && float64(whole) == f && (whole != 0 || !math.Signbit(f)) {
		return strconv.AppendInt(dst, whole, 10)
	}
	// Two decimals of up to 15 digits are never the same float64. If such a decimal converts back
	// to the number, it is therefore the shortest one, and needs no search.
	abs := math.Abs(f)
	if scaled := abs*decimalScale + 0.5; scaled >= 1 && scaled < maxScaled && float64(int64(scaled))/decimalScale == abs {
		if f < 0 {
			dst = append(dst, '-')
		}
		return appendScaled(dst, uint64(int64(scaled)))
	}
	if abs >= 1e-6 && abs < 1e21 || abs == 0 {
		return strconv.AppendFloat(dst, f, 'f', -1, 64)
	}
	dst = strconv.AppendFloat(dst, f, 'e', -1, 64)
	if n := len(dst); dst[n-4] == 'e' && dst[n-3] == '-' && dst[n-2] == '0' { // e-09 is written e-9
		dst[n-2] = dst[n-1]
		dst = dst[:n-1]
	}
	return dst
}

// appendScaled appends scaled / decimalScale, which must not be whole, without trailing zeros.
func appendScaled(dst []byte, scaled uint64) []byte {
	dst = strconv.AppendUint(dst, scaled/decimalScale, 10)
	fraction := uint32(scaled % decimalScale)
	high, low := byte(fraction/100), byte(fraction%100)
	dst = append(dst, '.', '0'+high/10, '0'+high%10)
	if low != 0 {
		dst = append(dst, '0'+low/10, '0'+low%10)
	}
	if dst[len(dst)-1] == '0' {
		return dst[:len(dst)-1]
	}
	return dst
}
