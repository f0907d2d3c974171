package expr

import (
	"math"
	"math/bits"
	"slices"
)

// orderKey returns an integer that sorts as a value does. A negative zero equals zero.
func orderKey(v float64) int64 {
	key := int64(math.Float64bits(v + 0))
	return key ^ int64(uint64(key>>63)>>1)
}

// placing is how many of n values are smaller than the current one, and how many equal it.
type placing struct{ n, smaller, equal int }

// place computes pct or midpct of one window.
func (w *window) place(x []float64) float64 {
	var p placing
	current := x[0]
	for _, v := range x[placeVectors(x, &p):] {
		p.n, p.smaller, p.equal = p.n+int(bit(v == v)), p.smaller+int(bit(v < current)), p.equal+int(bit(v == current))
	}
	return w.ofPlacing(p)
}

func (w *window) ofPlacing(p placing) float64 {
	switch {
	case p.n < w.need || p.equal == 0:
		return missing
	case w.fn == fnMidPct:
		return float64(2*p.smaller+p.equal+1) / float64(2*p.n)
	}
	return float64(p.smaller) / float64(max(p.n-1, 1))
}

// slidePlace counts in each window, unless keeping the values sorted is faster.
func (r *reducer) slidePlace(w *window, x, _ []float64, chain []Window, dst []float64) {
	if chain[0].To-chain[0].From > maxCounted() {
		r.slideOrder(w, x, nil, chain, dst)
		return
	}
	for _, of := range chain {
		dst[of.Row] = w.place(x[of.From:of.To])
	}
}

// order computes a median or a quantile, in linear time.
func (r *reducer) order(w *window, x, _ []float64) float64 {
	r.values = slices.DeleteFunc(append(r.values[:0], x...), math.IsNaN)
	return w.ofOrder(len(r.values), func(k int) float64 { return selectNth(r.values, k) })
}

// ofOrder returns the median or a quantile of n values, which at returns in ascending order.
func (w *window) ofOrder(n int, at func(int) float64) float64 {
	switch {
	case n < w.need:
		return missing
	case w.fn == fnQuantile:
		return quantileOf(n, w.param, at)
	case n%2 == 1:
		return finite(at(n / 2))
	}
	return finite((at(n/2-1) + at(n/2)) / 2)
}

// slideOrder keeps the values of the window sorted.
func (r *reducer) slideOrder(w *window, x, _ []float64, chain []Window, dst []float64) {
	from, to := chain[0].From, chain[0].To
	sorted := slices.DeleteFunc(append(r.values[:0], x[from:to]...), math.IsNaN)
	slices.Sort(sorted)
	for _, of := range chain {
		for from < of.From || to < of.To {
			leaving, entering := missing, missing
			if from < of.From {
				leaving, from = x[from], from+1
			}
			if to < of.To {
				entering, to = x[to], to+1
			}
			sorted = replaceSorted(sorted, leaving, entering)
		}
		if w.fn == fnPct || w.fn == fnMidPct {
			smaller, atMost := countBelow(sorted, x[from], math.Nextafter(x[from], math.Inf(1)))
			dst[of.Row] = w.ofPlacing(placing{len(sorted), smaller, atMost - smaller})
		} else {
			dst[of.Row] = w.ofOrder(len(sorted), func(k int) float64 { return sorted[k] })
		}
	}
	r.values = sorted
}

// replaceSorted removes one value from a sorted list and inserts another. Either may be missing.
func replaceSorted(sorted []float64, leaving, entering float64) []float64 {
	switch i, j := countBelow(sorted, leaving, entering); {
	case leaving != leaving && entering != entering:
	case leaving != leaving:
		return slices.Insert(sorted, j, entering)
	case entering != entering:
		return slices.Delete(sorted, i, i+1)
	default: // the values between move by one; a branch on the direction would be unpredictable
		down := int(bit(j > i))
		j -= down
		first := j + (i-j)&-down
		copy(sorted[first+1-down:], sorted[first+down:i+j-first+down])
		sorted[j] = entering
	}
	return sorted
}

// countBelow returns how many sorted values are less than a, and than b. The two binary searches
// have no branches, so they overlap.
func countBelow(sorted []float64, a, b float64) (i, j int) {
	for n := len(sorted); n > 0; n >>= 1 {
		half := (n + 1) >> 1
		i += half & -int(bit(sorted[i+half-1] < a))
		j += half & -int(bit(sorted[j+half-1] < b))
	}
	return i, j
}

// selectNth returns the value that sorting would put at index k, and reorders the values. It is
// quickselect, which falls back to sorting if the pivots are poor.
func selectNth(values []float64, k int) float64 {
	for rounds := 2 * bits.Len(uint(len(values))); len(values) > shortWindow && rounds > 0; rounds-- {
		a, b, c := values[0], values[len(values)/2], values[len(values)-1]
		pivot, i, j := max(min(a, b), min(max(a, b), c)), 0, len(values)-1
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
