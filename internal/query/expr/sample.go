package expr

import (
	"math"
	"slices"
)

// sampleState is the working memory for computing functions of the universe. A sample is the values
// of a function's arguments for all subjects. All slices except sorted are indexed by group.
type sampleState struct {
	Sorter
	tallies []groupTally
	sums    []exactSum
	pairs   []pairSums
	results []float64
	// others holds a second number for each group: the upper limit for winsorize, or the deviation
	// for zscore.
	others []float64
	// sorted is filled by arrangeByGroup.
	sorted []float64
}

// groupTally tracks the progress of one group during a scan of the sorted entries.
type groupTally struct {
	// size is the number of values in the group, and seen is the number of those scanned so far.
	size int32
	seen int32
	// first is the number of values that came before the current run of equal values.
	first int32
	// last is the key of the most recent value.
	last uint64
}

// sampleReducer computes a function of the universe for count groups. It stores one result for each
// group in s.results or, if the function is perSubject, replaces the values. It skips subjects with
// a negative group. No result may depend on the order of the subjects.
type sampleReducer func(s *sampleState, a *aggregate, values, seconds []float64, groups []int32, count int)

// compute replaces the value of each subject by the result of an aggregate. The result is missing
// for a subject without a group. seconds holds the second argument, if there is any.
func (s *sampleState) compute(a *aggregate, values, seconds []float64, groups []int32) {
	count := int32(0)
	for _, g := range groups {
		count = max(count, g+1)
	}
	a.fn.sample(s, a, values, seconds, groups, int(count))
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
func (s *sampleState) sortEntries(values []float64, groups []int32, count int) {
	entries, n := resized(s.entries, len(values)), 0
	s.tallies = slices.Grow(s.tallies[:0], count)[:count]
	clear(s.tallies)
	for i, g := range groups[:len(values)] {
		if x := values[i]; x == x && g >= 0 {
			entries[n] = sortEntry{key: entryKey(x), index: int32(i), group: g}
			n++
		}
	}
	s.entries = entries[:n]
	if count == 1 {
		s.tallies[0].size = int32(n)
	} else {
		for _, e := range s.entries {
			s.tallies[e.group].size++
		}
	}
	s.sort(s.entries)
}

// rank replaces the values by their ranks, percentiles or buckets within their groups. Equal values
// share the lowest of their ranks or, for midpct, the mean of their ranks.
func (s *sampleState) rank(a *aggregate, values, _ []float64, groups []int32, count int) {
	s.sortEntries(values, groups, count)
	fn, tallies := a.fn.id, s.tallies
	if fn == fnPct && count == 1 {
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
	// midpct needs a backward scan too, in which t.first is the highest rank among equal values.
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
	first, last := 0, uint64(0)
	steps := float64(max(len(sorted)-1, 1))
	for i, e := range sorted {
		if e.key != last {
			first = i
		}
		dst[e.index] = float64(first) / steps
		last = e.key
	}
}

// medians computes the median of each group. For an even number of values, this is the mean of the
// two middle values.
func (s *sampleState) medians(_ *aggregate, values, _ []float64, groups []int32, count int) {
	s.sortEntries(values, groups, count)
	s.results = slices.Grow(s.results[:0], len(s.tallies))[:len(s.tallies)]
	for g := range s.results {
		s.results[g] = missing
	}
	for i := range s.entries {
		e := &s.entries[i]
		t, x := &s.tallies[e.group], values[e.index]
		if t.seen == (t.size-1)/2 {
			s.results[e.group] = finite(x)
		} else if t.seen == t.size/2 {
			s.results[e.group] = finite((s.results[e.group] + x) / 2)
		}
		t.seen++
	}
}

// medianDistances computes the median distance from the median of each group.
func (s *sampleState) medianDistances(a *aggregate, values, _ []float64, groups []int32, count int) {
	s.medians(a, values, nil, groups, count)
	for _, e := range s.entries {
		values[e.index] = math.Abs(values[e.index] - s.results[e.group])
	}
	s.medians(a, values, nil, groups, count)
}

// moments computes the functions that need only sums: count, sum, mean, demean, stdev, stdevp and
// zscore.
func (s *sampleState) moments(a *aggregate, values, _ []float64, groups []int32, count int) {
	fn := a.fn.id
	s.results = slices.Grow(s.results[:0], count)[:count]
	s.resetSums(count)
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
		s.deviations(fn, values, groups, count)
	}
}

// deviations is the second pass of moments, for stdev, stdevp and zscore. s.results must hold the
// means.
func (s *sampleState) deviations(fn functionID, values []float64, groups []int32, count int) {
	s.resetSums(count)
	for i, g := range groups {
		if x := values[i]; g >= 0 && x == x {
			s.sums[g].addSquaredDistance(x, s.results[g])
		}
	}
	if fn != fnZscore {
		for g := range s.sums {
			s.results[g] = s.sums[g].deviation(int(bit(fn == fnStdev)))
		}
		return
	}
	s.others = resized(s.others, count)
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
func (s *sampleState) resetSums(count int) {
	s.sums = resized(s.sums, count)
	for g := range s.sums {
		s.sums[g].reset()
	}
}

// extremes finds the smallest or the largest value of each group.
func (s *sampleState) extremes(a *aggregate, values, _ []float64, groups []int32, count int) {
	fn := a.fn.id
	s.results = resized(s.results, count)
	for g := range s.results {
		s.results[g] = missing
	}
	for i, g := range groups {
		x := values[i]
		if g < 0 || x != x {
			continue
		}
		if best := s.results[g]; best != best || fn == fnMin && x < best || fn == fnMax && x > best {
			s.results[g] = x + 0 // Adding 0 turns a negative zero into zero.
		}
	}
}
