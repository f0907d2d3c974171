package expr

import (
	"math"
	"math/bits"
)

// sum adds exactly and is rounded once, so the order of the values, in which nodes differ, does not
// show, and equal values have exactly their own mean.
//
// The exact sum is high + low + wide. Two float64 hold all of it unless the values differ in
// magnitude by more than about 2^53, or overflow; only then is wide used.
type sum struct {
	high, low float64
	n         int
	wide      *wideSum // nil until it is needed
}

// twoSum returns the rounded sum of a and b, and its rounding error.
func twoSum(a, b float64) (rounded, lost float64) {
	rounded = a + b
	part := rounded - a
	return rounded, (a - (rounded - part)) + (b - part)
}

// reset makes the sum empty, and keeps its memory.
func (s *sum) reset() {
	if s.wide != nil && s.wide.used {
		*s.wide = wideSum{}
	}
	s.high, s.low, s.n = 0, 0, 0
}

func (s *sum) add(x float64) {
	high, lost := twoSum(s.high, x)
	low, lost := twoSum(s.low, lost)
	s.n++
	if lost == 0 {
		s.high, s.low = high, low
		return
	}
	// Bits were lost, or a partial sum has overflowed.
	if s.wide == nil {
		s.wide = new(wideSum)
	}
	s.wide.add(x)
}

// parts returns the rounded sum, and the rounded remainder. Both depend on the exact sum alone.
func (s *sum) parts() (total, rest float64) {
	if s.wide == nil || !s.wide.used {
		return twoSum(s.high, s.low)
	}
	all := s.exact()
	total = all.rounded()
	all.add(-total)
	return total, all.rounded()
}

// exact returns the whole sum as one number.
func (s *sum) exact() (all wideSum) {
	if s.wide != nil {
		all = *s.wide
	}
	all.add(s.high)
	all.add(s.low)
	return all
}

// total returns the sum; missing if nothing was added, or if it is not finite.
func (s *sum) total() float64 {
	if s.n == 0 {
		return missing
	}
	total, _ := s.parts()
	return finite(total)
}

// mean returns the sum divided by the number of values, even if the sum itself overflows.
func (s *sum) mean() float64 {
	total, rest := s.parts()
	if math.IsInf(total, 0) {
		return s.wideMean()
	}
	return quotient(total, rest, float64(s.n))
}

// wideMean computes the mean of a sum that overflows, by long division.
func (s *sum) wideMean() float64 {
	all := s.exact()
	digits, sign := all.magnitude()
	n, remainder := uint64(s.n), uint64(0)
	for i := wideDigits - 1; i >= 0; i-- {
		dividend := remainder<<wideBits | digits[i]
		all.digits[i], remainder = int64(dividend/n), dividend%n
	}
	all.digits[0] |= int64(bit(remainder != 0)) // so that an inexact quotient is not rounded as a tie
	return sign * all.rounded()
}

// meanError returns the exact mean minus a rounded mean.
func (s *sum) meanError(mean float64) float64 {
	total, rest := s.parts()
	return (rest + math.FMA(-mean, float64(s.n), total)) / float64(s.n)
}

// quotient divides a rounded sum and its remainder by n.
func quotient(total, rest, n float64) float64 {
	mean := total / n
	rest += math.FMA(-mean, n, total) // the remainder of the division
	return finite(mean + rest/n)
}

// square adds the square of the distance of x from the mean.
func (s *sum) square(x, mean float64) {
	distance := x - mean
	s.add(float64(distance * distance))
}

// deviation returns the root of the mean square; less is 1 for that of a sample and 0 for that of a
// population.
func (s *sum) deviation(less int) float64 {
	return finite(math.Sqrt(s.total() / float64(s.n-less)))
}

// The layout of a wideSum.
const (
	wideBits     = 32
	wideDigits   = 68    // 2,098 bits for any float64, and room for carries
	wideExponent = -1074 // of its lowest bit, which is the smallest float64
	mantissaBits = 52
)

// wideSum is a fixed-point number that holds any sum of up to 2^31 float64 exactly. Each digit has
// 32 bits and room for carries, which are propagated only for rounding.
type wideSum struct {
	digits  [wideDigits]int64
	used    bool
	invalid bool // an infinity or NaN was added
}

func (w *wideSum) add(x float64) {
	w.used = true
	if x-x != 0 {
		w.invalid = true
		return
	}
	word := math.Float64bits(x)
	mantissa, position := word&(1<<mantissaBits-1), word<<1>>(mantissaBits+1)
	if position > 0 { // not subnormal
		mantissa, position = mantissa|1<<mantissaBits, position-1
	}
	sign, at, shift := 1-2*int64(word>>63), position/wideBits, position%wideBits
	upper := mantissa >> (wideBits - shift)
	w.digits[at] += sign * int64(uint32(mantissa<<shift))
	w.digits[at+1] += sign * int64(uint32(upper))
	w.digits[at+2] += sign * int64(upper>>wideBits)
}

// magnitude returns the digits of the absolute value, each below 2^32, and the sign.
func (w *wideSum) magnitude() (digits [wideDigits]uint64, sign float64) {
	for factor := int64(1); ; factor = -1 {
		carry := int64(0)
		for i, digit := range &w.digits {
			carry += factor * digit
			digits[i], carry = uint64(uint32(carry)), carry>>wideBits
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
	// Take the leading 64 bits. The lowest of them records whether any bit below is set, which is
	// all that rounding to 53 bits needs to know of those.
	leading, exponent := uint64(0), wideDigits*wideBits
	for i := wideDigits - 1; i >= 0; i-- {
		take := min(bits.LeadingZeros64(leading), wideBits)
		leading = leading<<take | digits[i]>>(wideBits-take) | bit(uint32(digits[i]<<take) != 0)
		exponent -= take
	}
	return sign * math.Ldexp(float64(leading), exponent+wideExponent)
}
