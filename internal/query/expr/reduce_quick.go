package expr

import "math"

// An exactSum costs several operations and a branch for each value. Most long windows need less
// care, because they have no missing values, and no values of very different magnitudes. The
// functions in this file sum such a window in one fast pass, and check that the result is exact. If
// the check fails, reducerState.sum falls back to adding the values one by one.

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
	// The field above reveals any value outside the accepted range. Reading each value as an
	// integer, it is the largest distance of a value above the smallest accepted value. Only its
	// upper 32 bits are exact.
	above uint64
}

// narrowSum is a faster form of quickSum for positive values of similar magnitude, such as prices.
// It reports whether it has stored the sum of x in s, which must be empty.
//
// It splits each value at a fixed bit, by adding and then subtracting a much larger number, the
// splitter. With four decimal digits, (1000 + 3.142) - 1000 leaves the upper part 3, and the lower
// part is 0.142. The upper parts have so few digits that they add up without rounding, and so do
// the lower parts. This is the error-free extraction of Rump, Ogita and Oishi.
func narrowSum(s *exactSum, x []float64) bool {
	// The limits on x[0] keep the exponents that are computed below within the range of a float64.
	if len(x) < longWindow || len(x) > 1<<narrowBits || !(x[0] > 1e-200 && x[0] < 1e200) {
		return false
	}
	// binade is the lowest bit of the exponent. Adding it to the bits of a number doubles the
	// number.
	const binade = 1 << mantissaBits
	// first is x[0] rounded down to a power of two, and least is the smallest accepted value. Both
	// are held as bits.
	first := math.Float64bits(x[0]) &^ (binade - 1)
	least := first - narrowBits*binade
	// The splitter exceeds any possible sum: narrowBits doublings cover the largest value, and
	// another narrowBits cover the number of values.
	splitter := math.Float64frombits(first + (2*narrowBits+1)*binade)
	var v splitSums
	n := len(x)
	done := splitVectors(x, least, splitter, &v)
	x = x[done:]
	if v.above >= 2*narrowBits*binade {
		return false
	}
	// Two independent pairs of sums let the processor overlap the additions.
	high0, low0 := v.high, v.low
	high1, low1 := 0.0, 0.0
	for ; len(x) >= 2; x = x[2:] {
		a, b := x[0], x[1]
		// The unsigned difference wraps around for a value below least, so this one comparison
		// rejects values that are too small, too large, negative or missing.
		if max(math.Float64bits(a)-least, math.Float64bits(b)-least) >= 2*narrowBits*binade {
			return false
		}
		upperA, upperB := (splitter+a)-splitter, (splitter+b)-splitter
		high0, high1 = high0+upperA, high1+upperB
		low0, low1 = low0+(a-upperA), low1+(b-upperB)
	}
	s.high, s.low = high0+high1, low0+low1
	s.n = n - len(x)
	// An odd number of values leaves one value over.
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
		if v == 0 {
			continue // A series of events, such as dividends, has almost nothing else.
		}
		// high takes the value, and low takes the rounding error of high. Any rounding error of low
		// is lost, and a missing value also counts as a loss.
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
