package expr

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
)

// sample is the working memory of functions of the universe.
type sample struct {
	entries, spare []entry
	digits         [topDigits][digitValues]int32
	tallies        []tally    // by group
	sums           []sum      // by group
	pairs          []pairSums // by group
	results        []float64  // by group
	others         []float64  // by group: the upper limits of winsorize, the deviations of zscore
	sorted         []float64  // see byGroup
}

// entry is a present value of a subject that has a group.
type entry struct {
	key   uint64 // sorts as the value does
	place int32
	group int32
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

// order makes the sorted entries of all present values, and counts them by group.
func (s *sample) order(values []float64, groups []int32, count int) {
	entries, n := sized(s.entries, len(values)), 0
	s.tallies = slices.Grow(s.tallies[:0], count)[:count]
	clear(s.tallies)
	for i, x := range values {
		if x == x && groups[i] >= 0 {
			entries[n], n = entry{key: uint64(orderKey(x)) ^ 1<<63, place: int32(i), group: groups[i]}, n+1
			s.tallies[groups[i]].size++
		}
	}
	s.entries = entries[:n]
	s.sort()
}

// The digits by which entries are sorted: sign, exponent and 21 bits of the fraction, which nearly
// always decide.
const (
	topDigits   = 3
	digitBits   = 11
	digitValues = 1 << digitBits
	firstDigit  = 64 - topDigits*digitBits
)

// fewEntries is how many entries are sorted as quickly by comparing them.
const fewEntries = 256

// sort sorts the entries by value ascending: a radix sort by the first digits, and insertion for
// what these leave open. Ranks by group are counted in that order, so that groups need no sorting
// of their own. A screen of 5,000 subjects with pct by industry in its condition took 11 times as
// long as one without; with that, and with cached groups, it takes 3 times as long
// (BenchmarkScreen).
func (s *sample) sort() {
	if len(s.entries) <= fewEntries {
		slices.SortFunc(s.entries, byKey)
		return
	}
	clear(s.digits[:])
	for _, e := range s.entries {
		key := e.key >> firstDigit
		s.digits[0][key%digitValues]++
		s.digits[1][key>>digitBits%digitValues]++
		s.digits[2][key>>(2*digitBits)%digitValues]++
	}
	s.spare = slices.Grow(s.spare[:0], len(s.entries))[:len(s.entries)]
	for digit := range s.digits {
		s.pass(&s.digits[digit], firstDigit+digit*digitBits)
	}
	s.insert()
}

func byKey(a, b entry) int { return cmp.Compare(a.key, b.key) }

// pass orders the entries by a digit, of which counts has how often each value is there, and keeps
// the order of those that have the same.
func (s *sample) pass(counts *[digitValues]int32, shift int) {
	if int(counts[s.entries[0].key>>shift%digitValues]) == len(s.entries) {
		return
	}
	at := int32(0)
	for i := 0; i < digitValues; i += 4 { // there are often more counts than entries
		c := (*[4]int32)(counts[i:])
		c[0], c[1], c[2], c[3], at = at, at+c[0], at+c[0]+c[1], at+c[0]+c[1]+c[2], at+c[0]+c[1]+c[2]+c[3]
	}
	spare := s.spare
	for _, e := range s.entries {
		next := &counts[e.key>>(shift&63)%digitValues]
		spare[*next], *next = e, *next+1
	}
	s.entries, s.spare = s.spare, s.entries
}

// insert puts the entries in order where few are out of it, and sorts them otherwise.
func (s *sample) insert() {
	moves := 0
	for i := 1; i < len(s.entries); i++ {
		e := s.entries[i]
		if e.key >= s.entries[i-1].key {
			continue
		}
		at := i
		for ; at > 0 && s.entries[at-1].key > e.key; at-- {
			s.entries[at] = s.entries[at-1]
		}
		s.entries[at] = e
		if moves += i - at; moves > len(s.entries)*bits.Len(uint(len(s.entries))) {
			slices.SortFunc(s.entries, byKey)
			return
		}
	}
}

// rank replaces the values with their ranks, percentiles or buckets within their groups. Equal
// values share the smaller number, or in midpct the mean one.
func (s *sample) rank(a *aggregate, values, _ []float64, groups []int32, count int) {
	s.order(values, groups, count)
	fn, tallies := a.fn.id, s.tallies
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
