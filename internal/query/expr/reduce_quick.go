package expr

import "math"

// Most long windows have no missing value, and no values of very different size. The functions here
// compute those in one pass without branches, and then check that their result is accurate. A
// missing value makes it NaN, which fails the check.

// longWindow is the length from which one pass is worth trying.
const longWindow = 32

// The values of narrowSum: up to 2^narrowBits of them, within a factor of 2^narrowBits of the
// first.
const narrowBits = 12

// lanes is the number of values in a vector.
const lanes = 4

// splitSums is the state of narrowSum after its vectors.
type splitSums struct {
	high, low float64
	above     uint64 // its upper half is that of the largest distance from the least bits
}

// narrowSum is quickSum for positive values of similar size, such as prices. It splits each value
// at a fixed bit, so that both the upper and the lower parts add up without rounding (the
// error-free extraction of Rump, Ogita and Oishi).
func narrowSum(s *sum, x []float64) bool {
	if len(x) < longWindow || len(x) > 1<<narrowBits || !(x[0] > 1e-200 && x[0] < 1e200) {
		return false
	}
	const binade = 1 << mantissaBits
	first := math.Float64bits(x[0]) &^ (binade - 1)
	least, splitter := first-narrowBits*binade, math.Float64frombits(first+(2*narrowBits+1)*binade)
	var v splitSums
	n := len(x)
	x = x[splitVectors(x, least, splitter, &v):]
	if v.above >= 2*narrowBits*binade {
		return false
	}
	high0, high1, low0, low1 := v.high, 0.0, v.low, 0.0
	for ; len(x) >= 2; x = x[2:] {
		a, b := x[0], x[1]
		if max(math.Float64bits(a)-least, math.Float64bits(b)-least) >= 2*narrowBits*binade {
			return false
		}
		upperA, upperB := (splitter+a)-splitter, (splitter+b)-splitter
		high0, high1, low0, low1 = high0+upperA, high1+upperB, low0+(a-upperA), low1+(b-upperB)
	}
	s.high, s.low, s.n = high0+high1, low0+low1, n-len(x)
	if len(x) > 0 && x[0] == x[0] {
		s.add(x[0])
	}
	return true
}

// quickSum adds the values to an empty sum if two float64 hold it exactly, and reports whether it
// has.
func quickSum(s *sum, x []float64) bool {
	high, low, lost := 0.0, 0.0, uint64(0)
	for _, v := range x {
		high, v = twoSum(high, v)
		low, v = twoSum(low, v)
		lost |= math.Float64bits(v)
	}
	if lost<<1 != 0 { // the sign of a zero does not count
		return false
	}
	s.high, s.low, s.n = high, low, len(x)
	return true
}
