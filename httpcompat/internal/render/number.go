package render

import (
	"math"
	"strconv"
)

// AppendNumber appends a finite number exactly as encoding/json prints a float64
// (docs/internals/spec/semantics.md, rule 16).
func AppendNumber(dst []byte, f float64) []byte {
	const exact = 1 << 53 // smaller whole numbers print like integers, which is faster
	abs := math.Abs(f)
	if abs >= minFixedPoint && abs < exact {
		if whole := int64(f); float64(whole) == f {
			return strconv.AppendInt(dst, whole, 10)
		}
		if out, ok := appendFixedPoint(dst, f); ok {
			return out
		}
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

// minFixedPoint is the smallest number for which appendFixedPoint needs at most 60 binary places,
// so that ten times a fraction fits into 64 bits.
const minFixedPoint = 1.0 / (1 << 7)

// appendFixedPoint appends the shortest decimal of a number that is not whole, and whose magnitude
// is at least minFixedPoint. It generates decimals until they identify the number, as in Steele and
// White's algorithm, which takes two steps for a price. ok is false if two decimals are equally
// close.
func appendFixedPoint(dst []byte, f float64) (_ []byte, ok bool) {
	const mantissaBits, bias = 52, 1023
	if f < 0 {
		dst = append(dst, '-')
	}
	// The unit of rest and margin is half the distance to the next float64. Every decimal that is
	// less than margin away converts back to the number.
	bits := math.Float64bits(math.Abs(f))
	places := (bias + mantissaBits + 1 - bits>>mantissaBits) & 63
	one := uint64(1) << places
	rest := (bits&(1<<mantissaBits-1) | 1<<mantissaBits) << 1
	dst = append(appendWhole(dst, rest>>places), '.')
	rest &= one - 1
	for margin := uint64(10); ; margin *= 10 {
		rest *= 10
		digit := '0' + byte(rest>>places)
		rest &= one - 1
		if rest < margin || one-rest < margin {
			// The first bit of the rest rounds the digit. A 9 is never rounded up, because the
			// previous step would then have been the last.
			return append(dst, digit+byte(2*rest>>places)), 2*rest != one
		}
		dst = append(dst, digit)
	}
}

// appendWhole is strconv.AppendUint, and faster for the whole part of most prices.
func appendWhole(dst []byte, n uint64) []byte {
	switch {
	case n < 10:
		return append(dst, '0'+byte(n))
	case n < 100:
		return append(dst, '0'+byte(n/10), '0'+byte(n%10))
	case n < 1000:
		return append(dst, '0'+byte(n/100), '0'+byte(n/10%10), '0'+byte(n%10))
	}
	return strconv.AppendUint(dst, n, 10)
}
