package expr

import "math"

// Most long windows have no missing values, and no values of very different magnitudes. The
// functions in this file sum such windows in one fast pass, and check that the result is exact. A
// missing value fails the check.

// longWindow is the window length from which a one-pass method is worth trying.
const longWindow = 32

// narrowBits limits narrowSum to 2^narrowBits values, all within a factor of 2^narrowBits of the
// first value.
const narrowBits = 12

// lanes is the number of values in a vector.
const lanes = 4

// splitSums is the state that the vector loop of narrowSum hands to its scalar loop.
type splitSums struct {
	// high and low are the sums of the upper and the lower parts of the values.
	high, low float64
	// above is the largest distance of a value's bits from the lower limit. Only its upper 32 bits
	// are exact.
	above uint64
}

// narrowSum is a faster form of quickSum for positive values of similar magnitude, such as prices.
// It splits each value at a fixed bit, so that both the upper and the lower parts add up without
// rounding. This is the error-free extraction of Rump, Ogita and Oishi.
func narrowSum(s *exactSum, x []float64) bool {
	if len(x) < longWindow || len(x) > 1<<narrowBits || !(x[0] > 1e-200 && x[0] < 1e200) {
		return false
	}
	// Adding binade to the bits of a number doubles the number.
	const binade = 1 << mantissaBits
	first := math.Float64bits(x[0]) &^ (binade - 1)
	least := first - narrowBits*binade
	splitter := math.Float64frombits(first + (2*narrowBits+1)*binade)
	var v splitSums
	n := len(x)
	done := splitVectors(x, least, splitter, &v)
	x = x[done:]
	if v.above >= 2*narrowBits*binade {
		return false
	}
	high0, low0 := v.high, v.low
	high1, low1 := 0.0, 0.0
	for ; len(x) >= 2; x = x[2:] {
		a, b := x[0], x[1]
		if max(math.Float64bits(a)-least, math.Float64bits(b)-least) >= 2*narrowBits*binade {
			return false
		}
		upperA, upperB := (splitter+a)-splitter, (splitter+b)-splitter
		high0, high1 = high0+upperA, high1+upperB
		low0, low1 = low0+(a-upperA), low1+(b-upperB)
	}
	s.high, s.low = high0+high1, low0+low1
	s.n = n - len(x)
	if len(x) > 0 && x[0] == x[0] {
		s.add(x[0])
	}
	return true
}

// quickSum adds the values to an empty sum, provided that two float64 values can hold the sum
// exactly. It reports whether it has added them.
func quickSum(s *exactSum, x []float64) bool {
	high, low, lost := 0.0, 0.0, uint64(0)
	for _, v := range x {
		high, v = twoSum(high, v)
		low, v = twoSum(low, v)
		lost |= math.Float64bits(v)
	}
	// The shift drops the sign bit, so that a negative zero does not count as a loss.
	if lost<<1 != 0 {
		return false
	}
	s.high, s.low, s.n = high, low, len(x)
	return true
}
