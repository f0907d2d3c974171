package expr

import (
	"math"
	"slices"
)

// quantileOf returns the quantile p of n > 0 sorted values, by linear interpolation.
func quantileOf(n int, p float64, at func(int) float64) float64 {
	position := float64(p * float64(n-1))
	// 29% of 100 steps is 28.999999999999996, and must give the value at 29 itself.
	if nearest := math.Round(position); math.Abs(position-nearest) <= 1e-15*nearest {
		return finite(at(int(nearest)))
	}
	below, share := math.Modf(position)
	low, high := at(int(below)), at(int(below)+1)
	if x := low + float64((high-low)*share); x-x == 0 {
		return finite(x)
	}
	return finite(float64(low*(1-share)) + float64(high*share)) // high - low has overflowed
}

// quantiles computes quantile or winsorize.
func (s *sample) quantiles(a *aggregate, values, _ []float64, groups []int32, count int) {
	s.order(values, groups, count)
	s.byGroup(values)
	s.results, s.others = sized(s.results, len(s.tallies)), sized(s.others, len(s.tallies))
	for g, t := range s.tallies {
		s.results[g], s.others[g] = missing, missing
		if t.size > 0 {
			at := func(i int) float64 { return s.sorted[int(t.first)+i] }
			s.results[g], s.others[g] = quantileOf(int(t.size), a.param, at), quantileOf(int(t.size), 1-a.param, at)
		}
	}
	if a.fn.id != fnWinsorize {
		return
	}
	for i, g := range groups {
		if g >= 0 {
			values[i] = finite(min(max(values[i], s.results[g]), s.others[g]))
		}
	}
}

// byGroup fills s.sorted with the values of the sorted entries, group after group. A tally's first
// is then where its group begins.
func (s *sample) byGroup(values []float64) {
	first := int32(0)
	for g := range s.tallies {
		s.tallies[g].first = first
		first += s.tallies[g].size
	}
	s.sorted = sized(s.sorted, len(s.entries))
	for _, e := range s.entries {
		t := &s.tallies[e.group]
		s.sorted[t.first+t.seen] = values[e.place]
		t.seen++
	}
}

// bucket returns the ntile of a value with so many smaller ones among size. It uses integers,
// because n * pct can fall just short of a whole number.
func bucket(n int64, smaller, size int32) float64 {
	return float64(min(n, 1+n*int64(smaller)/int64(max(size-1, 1))))
}

// sized returns a list of n elements in the memory of another one.
func sized[T any](list []T, n int) []T { return slices.Grow(list[:0], n)[:n] }
