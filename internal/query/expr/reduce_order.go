package expr

import (
	"math"
	"math/bits"
	"slices"
)

// This file computes the functions over time that depend on the order of a window's values. median
// and quantile select a value by its position in ascending order. pct and midpct do the reverse:
// they find the position of the current value, which is the value at the newest step. For the
// window 5, 9, 2 (newest first), one of the two other values is smaller than 5, so pct is 1/2.

// orderKey maps a number to an integer that has the same sort order. A negative zero has the same
// key as zero.
func orderKey(v float64) int64 {
	// Adding 0 turns a negative zero into zero. The bits of negative numbers sort in reverse, so
	// all their bits except the sign are flipped. The two shifts give that mask for a negative
	// number, and otherwise 0.
	key := int64(math.Float64bits(v + 0))
	return key ^ int64(uint64(key>>63)>>1)
}

// placing locates the current value within its window. n is the number of values that are not
// missing. The fields smaller and equal count the values below the current value and those equal to
// it. The current value equals itself, so the field equal is 0 only if that value is missing.
type placing struct{ n, smaller, equal int }

// percentile computes pct or midpct of one window.
func (w *window) percentile(x []float64) float64 {
	var p placing
	current := x[0]
	done := placeVectors(x, &p)
	for _, v := range x[done:] {
		p.n += int(bit(v == v))
		p.smaller += int(bit(v < current))
		p.equal += int(bit(v == current))
	}
	return w.placingResult(p)
}

// placingResult converts the counts of a window to pct or midpct. The result is missing if the
// current value is missing.
func (w *window) placingResult(p placing) float64 {
	switch {
	case p.n < w.minValues || p.equal == 0:
		return missing
	case w.fn == fnMidPct:
		// The equal values have the ranks from smaller+1 to smaller+equal. The result is the mean
		// of those ranks, divided by n.
		return float64(2*p.smaller+p.equal+1) / float64(2*p.n)
	}
	return float64(p.smaller) / float64(max(p.n-1, 1))
}

// slidePlace computes pct or midpct for a chain. It counts in each window separately, unless the
// windows are so long that keeping the values sorted is faster.
func (r *reducerState) slidePlace(w *window, x, _ []float64, chain []Window, dst []float64) {
	if chain[0].To-chain[0].From > maxCountingWindow() {
		r.slideOrder(w, x, nil, chain, dst)
		return
	}
	for _, bounds := range chain {
		dst[bounds.Row] = w.percentile(x[bounds.From:bounds.To])
	}
}

// orderStatistic computes the median or a quantile of one window, in linear time.
func (r *reducerState) orderStatistic(w *window, x, _ []float64) float64 {
	r.values = slices.DeleteFunc(append(r.values[:0], x...), math.IsNaN)
	return w.orderResult(len(r.values), func(k int) float64 { return selectNth(r.values, k) })
}

// orderResult returns the median or a quantile of n values. at(k) returns the value at index k in
// ascending order.
func (w *window) orderResult(n int, at func(int) float64) float64 {
	switch {
	case n < w.minValues:
		return missing
	case w.fn == fnQuantile:
		return quantileOf(n, w.param, at)
	case n%2 == 1:
		return finite(at(n / 2))
	}
	return finite((at(n/2-1) + at(n/2)) / 2)
}

// slideOrder computes order statistics for a chain. It keeps the values of the current window
// sorted, and replaces them one at a time as the window moves.
func (r *reducerState) slideOrder(w *window, x, _ []float64, chain []Window, dst []float64) {
	from, to := chain[0].From, chain[0].To
	sorted := slices.DeleteFunc(append(r.values[:0], x[from:to]...), math.IsNaN)
	slices.Sort(sorted)
	for _, bounds := range chain {
		for from < bounds.From || to < bounds.To {
			leaving, entering := missing, missing
			if from < bounds.From {
				leaving = x[from]
				from++
			}
			if to < bounds.To {
				entering = x[to]
				to++
			}
			sorted = replaceSorted(sorted, leaving, entering)
		}
		if w.fn == fnPct || w.fn == fnMidPct {
			// x[from] is the current value. The values below the next larger float64 are those that
			// are at most the current value.
			smaller, atMost := countBelow(sorted, x[from], math.Nextafter(x[from], math.Inf(1)))
			dst[bounds.Row] = w.placingResult(placing{len(sorted), smaller, atMost - smaller})
		} else {
			dst[bounds.Row] = w.orderResult(len(sorted), func(k int) float64 { return sorted[k] })
		}
	}
	r.values = sorted
}

// replaceSorted removes one value (leaving) from a sorted list, and inserts another (entering). If
// one of the two values is missing, that half of the work is skipped.
func replaceSorted(sorted []float64, leaving, entering float64) []float64 {
	i, j := countBelow(sorted, leaving, entering)
	switch {
	case leaving != leaving && entering != entering:
		// Both values are missing, so the list does not change.
	case leaving != leaving:
		return slices.Insert(sorted, j, entering)
	case entering != entering:
		return slices.Delete(sorted, i, i+1)
	default:
		// Close the gap at i and open a gap at j, by shifting the values between them by one
		// position. The processor could not predict the direction, so the code does the following
		// without a branch:
		//
		//	if j > i: j--, and copy(sorted[i:], sorted[i+1:j+1])
		//	else:     copy(sorted[j+1:], sorted[j:i])
		//
		// -down is a mask of all ones or all zeros, which makes first the smaller of i and j.
		down := int(bit(j > i))
		j -= down
		first := j + (i-j)&-down
		copy(sorted[first+1-down:], sorted[first+down:i+j-first+down])
		sorted[j] = entering
	}
	return sorted
}

// countBelow returns how many sorted values are less than a, and how many are less than b. The two
// binary searches have no branches, so the processor can overlap them.
func countBelow(sorted []float64, a, b float64) (i, j int) {
	for n := len(sorted); n > 0; n >>= 1 {
		half := (n + 1) >> 1
		// A negated bit is a mask, so half is added only if the comparison is true.
		i += half & -int(bit(sorted[i+half-1] < a))
		j += half & -int(bit(sorted[j+half-1] < b))
	}
	return i, j
}

// selectNth returns the value that sorting would put at index k, and reorders the values. It is
// quickselect, which falls back to sorting if the pivots are poor.
func selectNth(values []float64, k int) float64 {
	// Good pivots halve the values in each round. Allow twice as many rounds as they would need.
	for rounds := 2 * bits.Len(uint(len(values))); len(values) > shortWindow && rounds > 0; rounds-- {
		a, b, c := values[0], values[len(values)/2], values[len(values)-1]
		pivot := max(min(a, b), min(max(a, b), c)) // This is the median of the three values.
		i, j := 0, len(values)-1
		for i <= j {
			for values[i] < pivot {
				i++
			}
			for values[j] > pivot {
				j--
			}
			if i <= j {
				values[i], values[j] = values[j], values[i]
				i, j = i+1, j-1
			}
		}
		switch {
		case k <= j:
			values = values[:j+1]
		case k >= i:
			values, k = values[i:], k-i
		default:
			return pivot
		}
	}
	slices.Sort(values)
	return values[k]
}
