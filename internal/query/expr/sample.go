package expr

import (
	"math"
	"slices"
)

// This file computes functions of the universe, such as rank(pe, by = category), once their
// arguments have been collected into a sample (stages.go). A sample is a set of parallel slices
// with one element for each subject: values holds the first argument, seconds holds the second
// argument, and groups holds the number of the subject's group. The number is negative for a
// subject that does not count.
//
// Some functions, such as mean, have one result for each group. Others, such as rank, have a result
// for each subject (function.perSubject). In the end, both kinds of results replace the values.

// sampleState is the working memory for computing functions of the universe. All slices except the
// field sorted are indexed by group.
type sampleState struct {
	Sorter
	tallies []groupTally
	sums    []exactSum
	pairs   []pairSums
	// results holds the result of each group, or an intermediate value such as the mean for zscore.
	results []float64
	// others holds a second number for each group: the upper limit for winsorize, or the deviation
	// for zscore.
	others []float64
	// sorted holds the values of one group after another, each in ascending order. See
	// arrangeByGroup.
	sorted []float64
}

// groupTally tracks the progress of one group during a scan of the entries, which are the values of
// all groups in sorted order (see sortEntries).
type groupTally struct {
	// size is the number of values in the group, and seen is the number of those scanned so far.
	size int32
	seen int32
	// The meaning of first depends on the scan:
	//
	//   - In the forward scan of rank, it counts the values that rank strictly before the current
	//     value.
	//   - In the backward scan of rank, it is the highest rank among the values equal to the
	//     current value.
	//   - After arrangeByGroup, it is the index at which the group begins in sampleState.sorted.
	first int32
	// last is the sort key of the most recently scanned value.
	last uint64
}

// sampleReducer computes a function of the universe for all groups. It stores one result for each
// group in s.results or, if the function is perSubject, replaces the values. It skips subjects with
// a negative group. No result may depend on the order of the subjects.
type sampleReducer func(s *sampleState, a *aggregate, values, seconds []float64, groups []int32, groupCount int)

// compute replaces the value of each subject by the result of an aggregate. The result is missing
// for a subject without a group. The slice seconds holds the second argument, if there is any.
func (s *sampleState) compute(a *aggregate, values, seconds []float64, groups []int32) {
	groupCount := int32(0)
	for _, g := range groups {
		groupCount = max(groupCount, g+1)
	}
	a.fn.sample(s, a, values, seconds, groups, int(groupCount))
	perSubject := a.fn.perSubject
	for i, g := range groups {
		switch {
		case g < 0:
			values[i] = missing
		case !perSubject:
			values[i] = s.results[g]
		}
	}
}

// sortEntries fills s.entries with the values that are not missing, in ascending order, and counts
// them by group. One scan of the entries can then rank all groups, so the groups need not be sorted
// separately.
func (s *sampleState) sortEntries(values []float64, groups []int32, groupCount int) {
	entries, n := resized(s.entries, len(values)), 0
	s.tallies = slices.Grow(s.tallies[:0], groupCount)[:groupCount]
	clear(s.tallies)
	for i, g := range groups[:len(values)] {
		if x := values[i]; x == x && g >= 0 {
			entries[n] = sortEntry{key: entryKey(x), index: int32(i), group: g}
			n++
		}
	}
	s.entries = entries[:n]
	if groupCount == 1 {
		s.tallies[0].size = int32(n)
	} else {
		for _, e := range s.entries {
			s.tallies[e.group].size++
		}
	}
	s.sort(s.entries)
}

// rank replaces the values by their ranks, percentiles or ntile buckets within their groups. Equal
// values share the lowest of their ranks or, for midpct, the mean of their ranks.
func (s *sampleState) rank(a *aggregate, values, _ []float64, groups []int32, groupCount int) {
	s.sortEntries(values, groups, groupCount)
	fn, tallies := a.fn.id, s.tallies
	if fn == fnPct && groupCount == 1 {
		percentiles(s.entries, values)
		return
	}
	if fn == fnRank && !a.ascending {
		slices.Reverse(s.entries)
	}
	for _, e := range s.entries {
		t := &tallies[e.group]
		if t.seen == 0 || t.last != e.key {
			t.first, t.last = t.seen, e.key
		}
		t.seen++
		switch fn {
		case fnPct:
			values[e.index] = float64(t.first) / float64(max(t.size-1, 1))
		case fnNtile:
			values[e.index] = bucket(int64(a.param), t.first, t.size)
		default:
			values[e.index] = float64(t.first + 1)
		}
	}
	if fn != fnMidPct {
		return
	}
	// midpct needs a backward scan too. The values now hold the lowest rank among equal values, and
	// in this scan t.first is the highest rank. The result is the mean of both ranks, divided by
	// the size of the group.
	for _, e := range slices.Backward(s.entries) {
		t := &s.tallies[e.group]
		if t.seen == t.size || t.last != e.key {
			t.first, t.last = t.seen, e.key
		}
		t.seen--
		values[e.index] = (values[e.index] + float64(t.first)) / float64(2*t.size)
	}
}

// percentiles is the fast path of rank for pct with a single group, which needs no tallies.
func percentiles(sorted []sortEntry, dst []float64) {
	smaller, lastKey := 0, uint64(0)
	otherValues := float64(max(len(sorted)-1, 1))
	for i, e := range sorted {
		if e.key != lastKey {
			smaller = i
		}
		dst[e.index] = float64(smaller) / otherValues
		lastKey = e.key
	}
}

// medians computes the median of each group. For an even number of values, this is the mean of the
// two middle values.
func (s *sampleState) medians(_ *aggregate, values, _ []float64, groups []int32, groupCount int) {
	s.sortEntries(values, groups, groupCount)
	s.results = slices.Grow(s.results[:0], len(s.tallies))[:len(s.tallies)]
	for g := range s.results {
		s.results[g] = missing
	}
	for i := range s.entries {
		e := &s.entries[i]
		t, x := &s.tallies[e.group], values[e.index]
		// The first condition finds the lower middle value. The second finds the upper middle
		// value, which is a different value only if the size is even.
		if t.seen == (t.size-1)/2 {
			s.results[e.group] = finite(x)
		} else if t.seen == t.size/2 {
			s.results[e.group] = finite((s.results[e.group] + x) / 2)
		}
		t.seen++
	}
}

// medianDistances computes the median distance from the median of each group.
func (s *sampleState) medianDistances(a *aggregate, values, _ []float64, groups []int32, groupCount int) {
	s.medians(a, values, nil, groups, groupCount)
	for _, e := range s.entries {
		values[e.index] = math.Abs(values[e.index] - s.results[e.group])
	}
	s.medians(a, values, nil, groups, groupCount)
}

// moments computes the functions that need only sums: count, sum, mean, demean, stdev, stdevp and
// zscore.
func (s *sampleState) moments(a *aggregate, values, _ []float64, groups []int32, groupCount int) {
	fn := a.fn.id
	s.results = slices.Grow(s.results[:0], groupCount)[:groupCount]
	s.resetSums(groupCount)
	for i, g := range groups {
		if x := values[i]; g >= 0 && x == x {
			s.sums[g].add(x)
		}
	}
	for g := range s.sums {
		switch fn {
		case fnCount:
			s.results[g] = float64(s.sums[g].n)
		case fnSum:
			s.results[g] = s.sums[g].total()
		default:
			s.results[g] = s.sums[g].mean()
		}
	}
	switch fn {
	case fnDemean:
		for i, g := range groups {
			if g >= 0 {
				values[i] = finite(values[i] - s.results[g])
			}
		}
	case fnStdev, fnStdevP, fnZscore:
		s.deviations(fn, values, groups, groupCount)
	}
}

// deviations is the second pass of moments, for stdev, stdevp and zscore. s.results must hold the
// means.
func (s *sampleState) deviations(fn functionID, values []float64, groups []int32, groupCount int) {
	s.resetSums(groupCount)
	for i, g := range groups {
		if x := values[i]; g >= 0 && x == x {
			s.sums[g].addSquaredDistance(x, s.results[g])
		}
	}
	if fn != fnZscore {
		// stdev divides by n - 1, and stdevp divides by n.
		correction := int(bit(fn == fnStdev))
		for g := range s.sums {
			s.results[g] = s.sums[g].deviation(correction)
		}
		return
	}
	// zscore divides by the deviation of the population, so it needs no correction.
	s.others = resized(s.others, groupCount)
	for g := range s.sums {
		s.others[g] = s.sums[g].deviation(0)
	}
	for i, g := range groups {
		if g >= 0 {
			values[i] = finite((values[i] - s.results[g]) / s.others[g])
		}
	}
}

// resetSums makes an empty sum for each group.
func (s *sampleState) resetSums(groupCount int) {
	s.sums = resized(s.sums, groupCount)
	for g := range s.sums {
		s.sums[g].reset()
	}
}

// extremes finds the smallest or the largest value of each group.
func (s *sampleState) extremes(a *aggregate, values, _ []float64, groups []int32, groupCount int) {
	fn := a.fn.id
	s.results = resized(s.results, groupCount)
	for g := range s.results {
		s.results[g] = missing
	}
	for i, g := range groups {
		x := values[i]
		if g < 0 || x != x {
			continue
		}
		best := s.results[g]
		isFirst := best != best
		if isFirst || fn == fnMin && x < best || fn == fnMax && x > best {
			s.results[g] = x + 0 // Adding 0 turns a negative zero into zero.
		}
	}
}
