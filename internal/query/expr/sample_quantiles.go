package expr

import (
	"math"
	"slices"
)

// This file computes quantile, winsorize and ntile for a sample (sample.go). A quantile p of n
// sorted values lies at the position p * (n - 1). If that position is not a whole number, the
// quantile is interpolated between its two neighbors: the quantile 25% of 10, 20, 30 is 15.

// quantileOf returns the quantile p of n > 0 values, by linear interpolation. at(k) returns the
// value at index k in ascending order.
func quantileOf(n int, p float64, at func(int) float64) float64 {
	position := float64(p * float64(n-1))
	// Snap to a whole position. For example, 29% of 100 is 28.999999999999996, but must give
	// exactly the value at index 29.
	if nearest := math.Round(position); math.Abs(position-nearest) <= 1e-15*nearest {
		return finite(at(int(nearest)))
	}
	below, fraction := math.Modf(position)
	low, high := at(int(below)), at(int(below)+1)
	x := low + float64((high-low)*fraction)
	if isFinite := x-x == 0; isFinite {
		return finite(x)
	}
	// x is not finite, because high - low has overflowed.
	return finite(float64(low*(1-fraction)) + float64(high*fraction))
}

// quantiles computes quantile or winsorize. It stores the quantile a.param of each group in
// s.results. It stores the quantile 1 - a.param, which is the upper limit for winsorize, in
// s.others.
func (s *sampleState) quantiles(a *aggregate, values, _ []float64, groups []int32, groupCount int) {
	s.sortEntries(values, groups, groupCount)
	s.arrangeByGroup(values)
	s.results, s.others = resized(s.results, len(s.tallies)), resized(s.others, len(s.tallies))
	for g, t := range s.tallies {
		s.results[g], s.others[g] = missing, missing
		if t.size > 0 {
			at := func(i int) float64 { return s.sorted[int(t.first)+i] }
			s.results[g] = quantileOf(int(t.size), a.param, at)
			s.others[g] = quantileOf(int(t.size), 1-a.param, at)
		}
	}
	if a.fn.id != fnWinsorize {
		return
	}
	for i, g := range groups {
		if g >= 0 {
			// winsorize limits each value to the range between the two quantiles.
			values[i] = finite(min(max(values[i], s.results[g]), s.others[g]))
		}
	}
}

// arrangeByGroup fills s.sorted with the values of the sorted entries, one group after another. It
// sets groupTally.first to the index at which each group begins.
func (s *sampleState) arrangeByGroup(values []float64) {
	first := int32(0)
	for g := range s.tallies {
		s.tallies[g].first = first
		first += s.tallies[g].size
	}
	s.sorted = resized(s.sorted, len(s.entries))
	for _, e := range s.entries {
		t := &s.tallies[e.group]
		s.sorted[t.first+t.seen] = values[e.index]
		t.seen++
	}
}

// bucket divides a group of the given size into n buckets by percentile, and returns the bucket of
// one value, from 1 to n. The parameter smaller counts the values below that value. It uses
// integers, because n times the percentile can fall just short of a whole number.
func bucket(n int64, smaller, size int32) float64 {
	return float64(min(n, 1+n*int64(smaller)/int64(max(size-1, 1))))
}

// resized returns a slice of length n that reuses the memory of list if it can. It does not clear
// the elements.
func resized[T any](list []T, n int) []T { return slices.Grow(list[:0], n)[:n] }
