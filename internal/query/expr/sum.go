package expr

import (
	"math"
	"math/bits"
)

// Floating-point addition rounds, so an ordinary sum depends on the order of its values:
// 1e16 + 1 - 1e16 is 0, but 1e16 - 1e16 + 1 is 1. This file adds numbers exactly. An exactSum
// normally holds its sum in two float64 values, and moves any value that does not fit into a
// wideSum, a fixed-point number that is wide enough for every float64.

// exactSum adds numbers without rounding, and rounds only the result. The result therefore does not
// depend on the order of the values, which differs between nodes, and the mean of equal values is
// exactly that value.
//
// The exact sum is high + low + wide. high and low suffice unless the values differ in magnitude by
// more than about 2^53, or the sum overflows. Only then is wide used.
type exactSum struct {
	high, low float64
	// n is the number of values that were added.
	n int
	// wide is nil until it is needed.
	wide *wideSum
}

// twoSum returns the rounded sum of a and b, and its rounding error.
func twoSum(a, b float64) (rounded, lost float64) {
	rounded = a + b
	part := rounded - a
	return rounded, (a - (rounded - part)) + (b - part)
}

// reset makes the sum empty, and keeps its memory.
func (e *exactSum) reset() {
	if e.wide != nil && e.wide.used {
		*e.wide = wideSum{}
	}
	e.high, e.low, e.n = 0, 0, 0
}

// add adds x to the sum. high takes x, and low takes the rounding error of high.
func (e *exactSum) add(x float64) {
	high, lost := twoSum(e.high, x)
	low, lost := twoSum(e.low, lost)
	e.n++
	if lost == 0 {
		e.high, e.low = high, low
		return
	}
	// low could not take the error exactly, or a partial sum has overflowed. Leave high and low as
	// they are, and add x to wide instead.
	if e.wide == nil {
		e.wide = new(wideSum)
	}
	e.wide.add(x)
}

// parts returns the rounded sum, and the rounded remainder. Both depend on the exact sum alone.
func (e *exactSum) parts() (total, rest float64) {
	if e.wide == nil || !e.wide.used {
		return twoSum(e.high, e.low)
	}
	all := e.exact()
	total = all.rounded()
	all.add(-total)
	return total, all.rounded()
}

// exact returns the whole sum as one number.
func (e *exactSum) exact() (all wideSum) {
	if e.wide != nil {
		all = *e.wide
	}
	all.add(e.high)
	all.add(e.low)
	return all
}

// total returns the rounded sum. It is missing if nothing was added, or if the sum is not finite.
func (e *exactSum) total() float64 {
	if e.n == 0 {
		return missing
	}
	total, _ := e.parts()
	return finite(total)
}

// mean returns the sum divided by the number of values. It works even if the sum itself overflows.
func (e *exactSum) mean() float64 {
	total, rest := e.parts()
	if math.IsInf(total, 0) {
		return e.wideMean()
	}
	return quotient(total, rest, float64(e.n))
}

// wideMean computes the mean of a sum that overflows, by long division.
func (e *exactSum) wideMean() float64 {
	all := e.exact()
	digits, sign := all.magnitude()
	n, remainder := uint64(e.n), uint64(0)
	for i := wideDigits - 1; i >= 0; i-- {
		dividend := remainder<<wideBits | digits[i]
		all.digits[i], remainder = int64(dividend/n), dividend%n
	}
	// Set the lowest bit if the quotient is inexact, so that it is not rounded as a tie.
	all.digits[0] |= int64(bit(remainder != 0))
	return sign * all.rounded()
}

// meanError returns the exact mean minus a rounded mean.
func (e *exactSum) meanError(mean float64) float64 {
	total, rest := e.parts()
	return (rest + math.FMA(-mean, float64(e.n), total)) / float64(e.n)
}

// quotient returns (total + rest) / n, where total is a rounded sum and rest is its rounding error.
func quotient(total, rest, n float64) float64 {
	mean := total / n
	// The fused multiply-add gives the exact remainder of the division.
	rest += math.FMA(-mean, n, total)
	return finite(mean + rest/n)
}

// addSquaredDistance adds the square of the distance of x from the mean.
func (e *exactSum) addSquaredDistance(x, mean float64) {
	distance := x - mean
	e.add(float64(distance * distance))
}

// deviation returns the standard deviation from a sum of squared distances. correction is 1 for a
// sample, and 0 for a population.
func (e *exactSum) deviation(correction int) float64 {
	return finite(math.Sqrt(e.total() / float64(e.n-correction)))
}

// These constants define the layout of a wideSum.
const (
	// wideBits is the number of bits in a digit.
	wideBits = 32
	// wideDigits covers the 2,098 bits that any float64 needs, plus room for carries.
	wideDigits = 68
	// wideExponent is the exponent of the lowest bit, which is the smallest positive float64.
	wideExponent = -1074
	// mantissaBits is the number of bits that a float64 stores below its exponent.
	mantissaBits = 52
)

// wideSum is a fixed-point number that holds any sum of up to 2^31 float64 values exactly. Each
// digit holds 32 bits in an int64. The spare bits collect carries, which are propagated only when
// the sum is rounded.
type wideSum struct {
	// digits holds the lowest digit first.
	digits [wideDigits]int64
	// used is true if anything was added.
	used bool
	// invalid is true if an infinity or NaN was added.
	invalid bool
}

// add adds x to the sum.
func (w *wideSum) add(x float64) {
	w.used = true
	if isFinite := x-x == 0; !isFinite {
		w.invalid = true
		return
	}
	word := math.Float64bits(x)
	mantissa := word & (1<<mantissaBits - 1)
	// The two shifts drop the sign and the mantissa, and leave the biased exponent. For a normal
	// number, the lowest bit of the mantissa belongs one position below that in the sum. For a
	// subnormal number, whose exponent is 0, it belongs at position 0.
	position := word << 1 >> (mantissaBits + 1)
	if position > 0 {
		// A normal number has an implicit leading bit.
		mantissa |= 1 << mantissaBits
		position--
	}
	// The shifted mantissa spreads over three digits.
	sign := 1 - 2*int64(word>>63) // This is 1 or -1.
	lowest, shift := position/wideBits, position%wideBits
	upper := mantissa >> (wideBits - shift)
	w.digits[lowest] += sign * int64(uint32(mantissa<<shift))
	w.digits[lowest+1] += sign * int64(uint32(upper))
	w.digits[lowest+2] += sign * int64(upper>>wideBits)
}

// magnitude returns the digits of the absolute value, each below 2^32, and the sign.
func (w *wideSum) magnitude() (digits [wideDigits]uint64, sign float64) {
	// A carry out of the top digit means that the sum is negative. The second iteration then
	// negates it.
	for factor := int64(1); ; factor = -1 {
		carry := int64(0)
		for i, digit := range &w.digits {
			carry += factor * digit
			digits[i] = uint64(uint32(carry))
			carry >>= wideBits
		}
		if carry == 0 {
			return digits, float64(factor)
		}
	}
}

// rounded returns the nearest float64, with ties to even.
func (w *wideSum) rounded() float64 {
	if w.invalid {
		return missing
	}
	digits, sign := w.magnitude()
	// Take the leading 64 bits. The lowest of them is a sticky bit, which is set if any lower bit
	// is set. Rounding to 53 bits needs nothing else from the lower bits.
	leading, exponent := uint64(0), wideDigits*wideBits
	for i := wideDigits - 1; i >= 0; i-- {
		take := min(bits.LeadingZeros64(leading), wideBits)
		sticky := bit(uint32(digits[i]<<take) != 0)
		leading = leading<<take | digits[i]>>(wideBits-take) | sticky
		exponent -= take
	}
	return sign * math.Ldexp(float64(leading), exponent+wideExponent)
}
