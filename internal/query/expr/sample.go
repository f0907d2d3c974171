package expr

import (
	"math"
	"slices"
)

// sample is the working memory of functions of the universe.
type sample struct {
	Sorter
	tallies []tally    // by group
	sums    []sum      // by group
	pairs   []pairSums // by group
	results []float64  // by group
	others  []float64  // by group: the upper limits of winsorize, the deviations of zscore
	sorted  []float64  // see byGroup
}

// tally is how far the values of a group were gone through, in their order.
type tally struct {
	size  int32 // values in all
	seen  int32
	first int32  // of the values that equal the last one: how many came before
	last  uint64 // key
}

// sampleReducer computes a function of the universe for count groups. It fills s.results by group,
// or replaces the values if the function is perSubject. It skips the subjects of negative groups,
// and no result may depend on the order of the subjects.
type sampleReducer func(s *sample, a *aggregate, values, seconds []float64, groups []int32, count int)

// compute replaces the values of all subjects with a function of them; a subject without a group
// has none. seconds are the values of a second argument.
func (s *sample) compute(a *aggregate, values, seconds []float64, groups []int32) {
	count := int32(0)
	for _, g := range groups {
		count = max(count, g+1)
	}
	a.fn.sample(s, a, values, seconds, groups, int(count))
	ranks := a.fn.perSubject
	for i, g := range groups {
		switch {
		case g < 0:
			values[i] = missing
		case !ranks:
			values[i] = s.results[g]
		}
	}
}

// order makes the sorted entries of all present values, and counts them by group. Ranks by group
// are counted in that order, so groups need no sorting of their own.
func (s *sample) order(values []float64, groups []int32, count int) {
	entries, n := sized(s.entries, len(values)), 0
	s.tallies = slices.Grow(s.tallies[:0], count)[:count]
	clear(s.tallies)
	for i, g := range groups[:len(values)] {
		if x := values[i]; x == x && g >= 0 {
			entries[n], n = entry{key: entryKey(x), place: int32(i), group: g}, n+1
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

// rank replaces the values with their ranks, percentiles or buckets within their groups. Equal
// values share the smaller number, or in midpct the mean one.
func (s *sample) rank(a *aggregate, values, _ []float64, groups []int32, count int) {
	s.order(values, groups, count)
	fn, tallies := a.fn.id, s.tallies
	if fn == fnPct && count == 1 {
		percentiles(s.entries, values)
		return
	}
	if fn == fnRank && !a.order {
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
			values[e.place] = float64(t.first) / float64(max(t.size-1, 1))
		case fnNtile:
			values[e.place] = bucket(int64(a.param), t.first, t.size)
		default:
			values[e.place] = float64(t.first + 1)
		}
	}
	if fn != fnMidPct {
		return
	}
	for _, e := range slices.Backward(s.entries) { // first is now the largest rank of equal values
		t := &s.tallies[e.group]
		if t.seen == t.size || t.last != e.key {
			t.first, t.last = t.seen, e.key
		}
		t.seen--
		values[e.place] = (values[e.place] + float64(t.first)) / float64(2*t.size)
	}
}

// percentiles is rank for pct of a single group, which needs no tallies.
func percentiles(sorted []entry, dst []float64) {
	first, last, steps := 0, uint64(0), float64(max(len(sorted)-1, 1))
	for i, e := range sorted {
		if e.key != last {
			first = i
		}
		dst[e.place], last = float64(first)/steps, e.key
	}
}

// medians computes the median of each group: of an even number of values the mean of both in the
// middle.
func (s *sample) medians(_ *aggregate, values, _ []float64, groups []int32, count int) {
	s.order(values, groups, count)
	s.results = slices.Grow(s.results[:0], len(s.tallies))[:len(s.tallies)]
	for g := range s.results {
		s.results[g] = missing
	}
	for i := range s.entries {
		e := &s.entries[i]
		t, x := &s.tallies[e.group], values[e.place]
		if t.seen == (t.size-1)/2 {
			s.results[e.group] = finite(x)
		} else if t.seen == t.size/2 {
			s.results[e.group] = finite((s.results[e.group] + x) / 2)
		}
		t.seen++
	}
}

// medianDistances computes the median distance from the median of each group.
func (s *sample) medianDistances(a *aggregate, values, _ []float64, groups []int32, count int) {
	s.medians(a, values, nil, groups, count)
	for _, e := range s.entries {
		values[e.place] = math.Abs(values[e.place] - s.results[e.group])
	}
	s.medians(a, values, nil, groups, count)
}

// moments computes what needs no order.
func (s *sample) moments(a *aggregate, values, _ []float64, groups []int32, count int) {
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

// deviations continues moments from the means in s.results.
func (s *sample) deviations(fn functionID, values []float64, groups []int32, count int) {
	s.resetSums(count)
	for i, g := range groups {
		if x := values[i]; g >= 0 && x == x {
			s.sums[g].square(x, s.results[g])
		}
	}
	if fn != fnZscore {
		for g := range s.sums {
			s.results[g] = s.sums[g].deviation(int(bit(fn == fnStdev)))
		}
		return
	}
	s.others = sized(s.others, count)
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
func (s *sample) resetSums(count int) {
	s.sums = sized(s.sums, count)
	for g := range s.sums {
		s.sums[g].reset()
	}
}

// extremes finds the smallest or the largest value of each group.
func (s *sample) extremes(a *aggregate, values, _ []float64, groups []int32, count int) {
	fn := a.fn.id
	s.results = sized(s.results, count)
	for g := range s.results {
		s.results[g] = missing
	}
	for i, g := range groups {
		x := values[i]
		if g < 0 || x != x {
			continue
		}
		if best := s.results[g]; best != best || fn == fnMin && x < best || fn == fnMax && x > best {
			s.results[g] = x + 0
		}
	}
}
