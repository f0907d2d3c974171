package expr

import (
	"math"
	"math/bits"
)

// Sliding computes a chain of overlapping windows (see reduce.go), such as [0, 20), [1, 21),
// [2, 22), without reading each value once for every window that contains it.
//
// The usual way to slide adds the entering value and subtracts the leaving value. With
// floating-point numbers, a large value would then leave a rounding error behind in all later
// windows. No method in this file subtracts a rounded value:
//
//   - Sums are exact, so they can be subtracted.
//   - Most other functions split each window at a step that several windows share. They summarize
//     the newer and the older part outwards from that step, and merge the two summaries.
//
// Order statistics keep the values themselves (reduce_order.go).

// slideBuffers is the working memory of sliding.
type slideBuffers struct {
	// The first four slices hold summaries for product, drawdown, exponential means and moments.
	products []productSummary
	paths    []drawdownSummary
	smoothed []smoothingSummary
	totals   []momentTotals
	// afterSeeds holds the part of each window of ema or rma that is newer than its seed.
	afterSeeds []Window
	// running holds the prefix sums of runningSums, and counts holds the prefix counts of
	// dropSparse. The first element of each slice is never written, and so stays zero.
	running []splitSum
	counts  []int32
	// For slideExtreme, keys holds the sort key of each step, and steps holds the step of the
	// extreme of each window.
	keys  []int64
	steps []int32
	// laneSteps holds the values that runOrder has distributed over the vector lanes.
	laneSteps [][lanes]float64
}

// rangeSummary is the constraint for types that summarize a range of steps. The zero value
// summarizes a range without values.
type rangeSummary[T any] interface {
	// The method then merges the summary with the summary of the adjacent older range.
	then(older T) T
}

// slideSummaries calls emit with the summary of each window of a chain. summarizeStep returns the
// summary of a single step, and suffixes is scratch space.
//
// This is the two-stack algorithm. Each window is split at a step called middle. For each step i of
// the newer part, suffixes holds the summary of [i, middle). The summary of the older part,
// [middle, end), grows as the window moves. When the start of the window passes the middle, the end
// of the window becomes the new middle.
func slideSummaries[T rangeSummary[T]](suffixes *[]T, x []float64, chain []Window, summarizeStep func(step int) T, emit func(Window, T)) {
	var older T
	var first, middle, end int
	for _, w := range chain {
		if int(w.From) >= middle {
			var none T
			first, middle, end = int(w.From), int(w.To), int(w.To)
			older = none
			*suffixes = resized(*suffixes, middle-first)
			for i, suffix := middle-1, none; i >= first; i-- {
				if x[i] == x[i] {
					suffix = summarizeStep(i).then(suffix)
				}
				(*suffixes)[i-first] = suffix
			}
		}
		for ; end < int(w.To); end++ {
			if x[end] == x[end] {
				older = older.then(summarizeStep(end))
			}
		}
		emit(w, (*suffixes)[int(w.From)-first].then(older))
	}
}

// slideWideSum is the fallback of slideSum for values of very different magnitudes.
func (r *reducerState) slideWideSum(w *window, x []float64, chain []Window, dst []float64) {
	s := r.sum(nil) // This is an empty sum.
	from, to := chain[0].From, chain[0].From
	for _, bounds := range chain {
		for ; from < bounds.From; from++ {
			if v := x[from]; v == v {
				s.add(-v)
				s.n -= 2 // add has counted one more value, but the window has one fewer.
			}
		}
		for ; to < bounds.To; to++ {
			if v := x[to]; v == v {
				s.add(v)
			}
		}
		dst[bounds.Row] = w.sumResult(s)
	}
}

// splitSum is the exact sum of n values. Each value is split into an upper and a lower part, which
// are summed in high and low.
type splitSum struct {
	high, low float64
	n         int
}

// exponents is the range of the binary exponents of some values, ignoring zeros. The exponents are
// biased, as a float64 stores them.
type exponents struct{ top, bottom int }

// maxExponent is the largest biased exponent of a finite float64.
const maxExponent = 2046

// splitter returns a large number that splits each of n values at a fixed bit, by rounding:
// (splitter + v) - splitter is the upper part of v, and the remainder is the lower part. Both the
// upper and the lower parts can then be summed without rounding. ok is false if the values differ
// too much in magnitude, or if their sum could overflow.
func (e exponents) splitter(n int) (splitter float64, ok bool) {
	// The variable carry is how many more bits a sum of n values can need than one value. The split
	// moves up by that many bits, to make room for the sum of the upper parts. The sum of the lower
	// parts then needs top - bottom + 2*carry bits, which must fit into a float64.
	top, carry := e.top+1, bits.Len(uint(n))
	ok = top-e.bottom+2*carry <= mantissaBits && top+carry < maxExponent
	// The factor 1.5 gives splitter + v the same exponent for positive and negative v.
	return 1.5 * math.Float64frombits(uint64(top+carry+1)<<mantissaBits), ok
}

// runningSums returns the sums of all prefixes of x, or nil if the values differ too much in
// magnitude.
func (r *reducerState) runningSums(x []float64) []splitSum {
	largest, smallest := uint64(0), uint64(math.MaxUint64)
	for _, v := range x {
		// The shift drops the sign bit, which leaves the exponent in the leading bits.
		if magnitude := math.Float64bits(v) << 1; v == v {
			largest = max(largest, magnitude)
			smallest = min(smallest, magnitude-1) // Zero wraps around to the maximum, and so is ignored.
		}
	}
	exponentRange := exponents{top: int(largest >> (mantissaBits + 1)), bottom: int(smallest >> (mantissaBits + 1))}
	splitter, ok := exponentRange.splitter(len(x))
	if !ok {
		return nil
	}
	r.running = resized(r.running, len(x)+1)
	s, sums := splitSum{}, r.running[1:][:len(x)]
	for i, v := range x {
		if v == v {
			upper := (splitter + v) - splitter
			s = splitSum{s.high + upper, s.low + (v - upper), s.n + 1}
		}
		sums[i] = s
	}
	return r.running
}

// slideSum computes the sums or means of a chain as differences of exact prefix sums.
func (r *reducerState) slideSum(w *window, x, _ []float64, chain []Window, dst []float64) {
	first := chain[0].From
	sums := r.runningSums(x[first:chain[len(chain)-1].To])
	if sums == nil {
		r.slideWideSum(w, x, chain, dst)
		return
	}
	minValues := w.minValues
	wantsMean := w.fn == fnMean || w.fn == fnAvedev
	for _, bounds := range chain {
		a, b := &sums[bounds.From-first], &sums[bounds.To-first]
		high, low, n := b.high-a.high, b.low-a.low, b.n-a.n
		switch {
		case n < minValues:
			dst[bounds.Row] = missing
		case wantsMean:
			// The division also takes the rounding error of the addition into account.
			total, rest := twoSum(high, low)
			dst[bounds.Row] = quotient(total, rest, float64(n))
		default:
			dst[bounds.Row] = high + low
		}
	}
}

// countContaining returns how many leading windows of a chain contain a step. The first window must
// contain the step.
func countContaining(chain []Window, step int32) int {
	// Start with a guess that is right if the windows begin at consecutive steps.
	n := min(int(step-chain[0].From)+1, len(chain))
	if chain[n-1].From > step {
		n = 1
	}
	for n < len(chain) && chain[n].From <= step {
		n++
	}
	return n
}

// dropSparse sets the result to missing for each window that has too few values.
func (r *reducerState) dropSparse(w *window, x []float64, chain []Window, dst []float64) {
	first, n := chain[0].From, int32(0)
	x = x[first:chain[len(chain)-1].To]
	r.counts = resized(r.counts, len(x)+1)
	counts, need := r.counts, int32(w.minValues)
	for i, v := range x {
		n += int32(bit(v == v))
		counts[i+1] = n
	}
	for _, bounds := range chain {
		if counts[bounds.To-first]-counts[bounds.From-first] < need {
			dst[bounds.Row] = missing
		}
	}
}

// extremeSummary holds the maximum of n values, and the step of that maximum.
type extremeSummary struct {
	n, step int
	value   float64
}

// slideExtreme computes min, max, argmin or argmax for a chain, with the algorithm of
// slideSummaries. It compares integer keys, which needs no branches.
func (r *reducerState) slideExtreme(w *window, x, _ []float64, chain []Window, dst []float64) {
	r.keys, r.steps = resized(r.keys, len(x)), resized(r.steps, len(chain))
	keys, steps := r.keys[:len(x)], r.steps[:len(chain)]
	sign := w.sign()
	hasMissing := false
	for i, end := int(chain[0].From), int(chain[len(chain)-1].To); i < end; i++ {
		if v := x[i]; v == v {
			keys[i] = orderKey(v * sign)
		} else {
			// A missing value loses against every other value.
			keys[i] = math.MinInt64
			hasMissing = true
		}
	}
	// Take the windows in groups that share a step: the oldest step of the group's first window.
	for done := 0; done < len(chain); {
		n := countContaining(chain[done:], chain[done].To-1)
		findMaxima(keys, int64(bit(w.oldestWinsTies())), chain[done:done+n], steps[done:])
		done += n
	}
	minValues := int32(w.minValues)
	wantsStep := w.fn == fnArgmin || w.fn == fnArgmax
	for k, bounds := range chain {
		switch {
		case bounds.To-bounds.From < minValues:
			dst[bounds.Row] = missing
		case wantsStep:
			dst[bounds.Row] = float64(steps[k] - bounds.From)
		default:
			dst[bounds.Row] = x[steps[k]] + 0 // Adding 0 turns a negative zero into zero.
		}
	}
	if hasMissing {
		r.dropSparse(w, x, chain, dst)
	}
}

// findMaxima stores the step of the largest key of each window in dst. All windows must contain the
// oldest step of the first window. olderBonus is added to the older key in each comparison, and so
// decides ties: the older of two equal keys wins if it is 1, and the newer key wins if it is 0.
func findMaxima(keys []int64, olderBonus int64, windows []Window, dst []int32) {
	dst = dst[:len(windows)]
	// Scan the newer part of each window, from the shared step towards the present.
	best, step := int64(math.MinInt64), int(windows[0].To-1)
	for k, i := len(windows)-1, step; k >= 0; k-- {
		for from := int(windows[k].From); i >= from; i-- {
			key := keys[i]
			if key >= best {
				step = i
			}
			best = max(best, key+olderBonus)
		}
		dst[k] = int32(step)
	}
	// Scan the older part of each window, and keep the larger of the two maxima.
	best = math.MinInt64
	for k, i := 0, int(windows[0].To); k < len(windows); k++ {
		for to := int(windows[k].To); i < to; i++ {
			key := keys[i]
			if key+olderBonus > best {
				step = i
			}
			best = max(best, key)
		}
		newer := dst[k]
		// This is "dst[k] = step if the older part wins" without a branch. The negated bit is a
		// mask of all ones or all zeros.
		dst[k] = newer + (int32(step)-newer)&-int32(bit(best+olderBonus > keys[newer]))
	}
}

// slideSearch computes since(c, w) or last(x, w) for a chain. The search position only moves
// towards the past, so no step is searched twice in vain.
func (r *reducerState) slideSearch(w *window, x, _ []float64, chain []Window, dst []float64) {
	step := int32(0)
	for _, bounds := range chain {
		step = max(step, bounds.From)
		for step < bounds.To && !w.stopsSearch(x[step]) {
			step++
		}
		switch {
		case step == bounds.To:
			dst[bounds.Row] = missing
		case w.fn == fnLast:
			dst[bounds.Row] = x[step] + 0 // Adding 0 turns a negative zero into zero.
		default:
			dst[bounds.Row] = float64(step - bounds.From)
		}
	}
	if w.minValues > 1 {
		r.dropSparse(w, x, chain, dst)
	}
}

// smoothingSummary describes the effect of n values on an exponential mean. If the mean is m before
// these values, it is sum + decay * m after them.
type smoothingSummary struct {
	n          int
	sum, decay float64
}

// oldestValue tracks the oldest value of the windows of a chain, in the order of the chain.
type oldestValue struct {
	// value is the oldest value in the steps below scannedTo, and after is its step plus 1.
	value            float64
	scannedTo, after int32
	// All values in the steps [equalFrom, scannedTo) are equal to value.
	equalFrom int32
}

// advance moves to the next window, and returns the number of values that have entered it.
func (o *oldestValue) advance(x []float64, bounds Window) (entered int) {
	for ; o.scannedTo < bounds.To; o.scannedTo++ {
		if v := x[o.scannedTo]; v == v {
			if math.Float64bits(v) != math.Float64bits(o.value) {
				o.equalFrom = o.after
			}
			o.value, o.after = v, o.scannedTo+1
			entered++
		}
	}
	return entered
}

// fills reports whether all values of the current window are equal. Their mean must then be exactly
// that value, without a rounding error.
func (o *oldestValue) fills(bounds Window) bool { return o.equalFrom <= bounds.From }

// slideSmoothing computes the function smooth(x, a, w) for a chain, with the algorithm of
// slideSummaries. The slice weights holds the weight of each step. The mean starts at the oldest
// value of its window.
func (r *reducerState) slideSmoothing(w *window, x, weights []float64, chain []Window, dst []float64) {
	oldest := oldestValue{value: missing, scannedTo: chain[0].From}
	for len(chain) > 0 {
		windows := r.smoothFirstWindows(x, weights, 0, chain)
		chain = chain[len(windows):]
		for k, bounds := range windows {
			oldest.advance(x, bounds)
			s := &r.smoothed[k]
			mean := s.sum + float64(s.decay*oldest.value)
			// A mean that is NaN comes from an invalid weight, and stays missing.
			if oldest.fills(bounds) && mean == mean {
				mean = oldest.value
			}
			dst[bounds.Row] = w.ifEnough(s.n, mean)
		}
	}
}

// slideExponentialMean computes ema and rma for a chain. The seed of a window is its oldest
// w.seedValues values. The first loop stores the plain mean of each seed, and the second loop
// applies the newer values to it.
func (r *reducerState) slideExponentialMean(w *window, x, _ []float64, chain []Window, dst []float64) {
	sums := r.runningSums(x)
	oldest := oldestValue{value: missing, scannedTo: chain[0].From}
	seedFrom, inSeed := chain[0].From, 0
	r.afterSeeds = r.afterSeeds[:0]
	for _, bounds := range chain {
		inSeed += oldest.advance(x, bounds)
		for ; seedFrom < bounds.From || inSeed > w.seedValues; seedFrom++ {
			if v := x[seedFrom]; v == v {
				inSeed--
			}
		}
		if oldest.fills(bounds) {
			dst[bounds.Row] = w.ifEnough(inSeed, oldest.value)
			continue
		}
		var mean float64
		if sums == nil {
			_, mean = w.smooth(0, 0, x[seedFrom:bounds.To])
		} else {
			before, through := sums[seedFrom], sums[bounds.To]
			mean = ((through.high - before.high) + (through.low - before.low)) / float64(inSeed)
		}
		dst[bounds.Row] = w.ifEnough(inSeed, mean)
		if seedFrom > bounds.From {
			r.afterSeeds = append(r.afterSeeds, Window{Row: bounds.Row, From: bounds.From, To: seedFrom})
		}
	}
	for rest := r.afterSeeds; len(rest) > 0; {
		windows := r.smoothFirstWindows(x, nil, w.param, rest)
		rest = rest[len(windows):]
		for k, bounds := range windows {
			s := &r.smoothed[k]
			dst[bounds.Row] = finite(s.sum + float64(s.decay*dst[bounds.Row]))
		}
	}
}

// smoothFirstWindows returns the first windows of a chain that share a step, and stores their
// summaries in r.smoothed.
func (r *reducerState) smoothFirstWindows(x, weights []float64, alpha float64, chain []Window) []Window {
	windows := chain[:countContaining(chain, chain[0].To-1)]
	r.smoothed = resized(r.smoothed, len(windows))
	addSmoothed(x, weights, alpha, windows, r.smoothed)
	return windows
}

// addSmoothed stores the summary of each window in dst. All windows must contain the newest step of
// the last window, and are split at that step, called middle. The weight of step i is weights[i],
// or alpha if weights is nil. The first loop summarizes the steps that are newer than middle, and
// the second loop merges those summaries with the remaining steps. In both loops, a value v turns
// the mean m into alpha*v + (1-alpha)*m. The first loop applies v after the steps in s, and the
// second applies v before them.
func addSmoothed(x, weights []float64, alpha float64, windows []Window, dst []smoothingSummary) {
	dst = dst[:len(windows)]
	s, middle := smoothingSummary{decay: 1}, int(windows[len(windows)-1].From)
	for k, i := len(windows)-1, middle-1; k >= 0; k-- {
		for ; i >= int(windows[k].From); i-- {
			if weights != nil {
				alpha = smoothingWeight(weights[i])
			}
			if v := x[i]; v == v {
				s = smoothingSummary{s.n + 1, float64(alpha*v) + float64((1-alpha)*s.sum), s.decay * (1 - alpha)}
			}
		}
		dst[k] = s
	}
	s = smoothingSummary{decay: 1}
	for k, i := 0, middle; k < len(windows); k++ {
		for ; i < int(windows[k].To); i++ {
			if weights != nil {
				alpha = smoothingWeight(weights[i])
			}
			if v := x[i]; v == v {
				s = smoothingSummary{s.n + 1, s.sum + float64(alpha*v*s.decay), s.decay * (1 - alpha)}
			}
		}
		newer := dst[k]
		dst[k] = smoothingSummary{newer.n + s.n, newer.sum + float64(newer.decay*s.sum), newer.decay * s.decay}
	}
}

// drawdownSummary holds the highest and the lowest of n values, and their largest relative fall
// from an earlier value.
type drawdownSummary struct {
	n               int
	high, low, fall float64
}

// then implements rangeSummary. The largest fall lies within one of the two ranges, or runs from
// the high of the older range to the low of the newer range.
func (d drawdownSummary) then(older drawdownSummary) drawdownSummary {
	switch {
	case d.n == 0:
		return older
	case older.n == 0:
		return d
	}
	return drawdownSummary{
		n:    d.n + older.n,
		high: max(d.high, older.high),
		low:  min(d.low, older.low),
		fall: max(d.fall, older.fall, 1-d.low/older.high),
	}
}

// productSummary holds the product of n values as value * 2^exponent. No partial product can
// overflow, so the order of the factors affects only the rounding.
type productSummary struct {
	n, exponent int
	value       float64
}

// factor returns the summary of a single value.
func factor(v float64) productSummary { return productSummary{n: 1, value: v} }

// then implements rangeSummary.
func (p productSummary) then(older productSummary) productSummary {
	switch {
	case p.n == 0:
		return older
	case older.n == 0:
		return p
	}
	all := productSummary{p.n + older.n, p.exponent + older.exponent, p.value * older.value}
	if size := math.Abs(all.value); size < 1e-300 || size > 1e300 {
		// The product is close to overflow or underflow, so move the exponents of both factors into
		// the exponent field and multiply again.
		a, i := math.Frexp(p.value)
		b, j := math.Frexp(older.value)
		all.exponent += i + j
		all.value = a * b
	}
	return all
}
