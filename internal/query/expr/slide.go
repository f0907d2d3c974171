package expr

import (
	"math"
	"math/bits"
)

// Sliding computes a chain of overlapping windows in time proportional to its steps. No method here
// subtracts a rounded value, so a value that has left a window leaves no error behind: sums are
// exact, order statistics keep the values, and the others merge summaries of adjacent ranges.

// stacks is the working memory of sliding.
type stacks struct {
	products []product
	paths    []path
	smoothed []smoothed
	totals   []totals
	running  []splitSum // the first is always zero
	counts   []int32    // likewise
	keys     []int64
	steps    []int32
	dealt    [][lanes]float64
}

// summary describes a range of steps. Its zero value describes one without values.
type summary[T any] interface {
	// then returns the summary of the range followed by the adjacent older one.
	then(older T) T
}

// slideSummaries calls done with the summary of each window of a chain. A window is split at a
// middle step: the summaries of all suffixes of the newer part are stored, and that of the older
// part grows. When the window has passed the middle, its end becomes the new one.
func slideSummaries[T summary[T]](suffixes *[]T, x []float64, chain []Window, one func(step int) T, done func(Window, T)) {
	var older T
	var first, middle, end int
	for _, w := range chain {
		if int(w.From) >= middle {
			var none T
			first, middle, end, older = int(w.From), int(w.To), int(w.To), none
			*suffixes = sized(*suffixes, middle-first)
			for i, suffix := middle-1, none; i >= first; i-- {
				if x[i] == x[i] {
					suffix = one(i).then(suffix)
				}
				(*suffixes)[i-first] = suffix
			}
		}
		for ; end < int(w.To); end++ {
			if x[end] == x[end] {
				older = older.then(one(end))
			}
		}
		done(w, (*suffixes)[int(w.From)-first].then(older))
	}
}

// slideWideSum is slideSum for values of any size.
func (r *reducer) slideWideSum(w *window, x []float64, chain []Window, dst []float64) {
	s, from, to := r.sum(nil), chain[0].From, chain[0].From
	for _, of := range chain {
		for ; from < of.From; from++ {
			if v := x[from]; v == v {
				s.add(-v)
				s.n -= 2
			}
		}
		for ; to < of.To; to++ {
			if v := x[to]; v == v {
				s.add(v)
			}
		}
		dst[of.Row] = w.ofSum(s)
	}
}

// splitSum is the exact sum of n values, as those of their upper and lower parts.
type splitSum struct {
	high, low float64
	n         int
}

// exponents is the range of the binary exponents of some values, without those of zeros.
type exponents struct{ top, bottom int }

const maxExponent = 2046

// splitter returns a number that splits each of n values at a fixed bit, so that neither the upper
// nor the lower parts round when they are added. ok is false if the values differ too much in size.
func (e exponents) splitter(n int) (splitter float64, ok bool) {
	top, carry := e.top+1, bits.Len(uint(n))
	ok = top-e.bottom+2*carry <= mantissaBits && top+carry < maxExponent
	return 1.5 * math.Float64frombits(uint64(top+carry+1)<<mantissaBits), ok
}

// runningSums returns the sums of all prefixes of x, or nil if the values differ too much in size.
func (r *reducer) runningSums(x []float64) []splitSum {
	largest, smallest := uint64(0), uint64(math.MaxUint64)
	for _, v := range x {
		if size := math.Float64bits(v) << 1; v == v {
			largest, smallest = max(largest, size), min(smallest, size-1) // zero wraps around
		}
	}
	splitter, ok := exponents{int(largest >> (mantissaBits + 1)), int(smallest >> (mantissaBits + 1))}.splitter(len(x))
	if !ok {
		return nil
	}
	r.running = sized(r.running, len(x)+1)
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

// slideSum takes the differences of running sums.
func (r *reducer) slideSum(w *window, x, _ []float64, chain []Window, dst []float64) {
	first := chain[0].From
	sums := r.runningSums(x[first:chain[len(chain)-1].To])
	if sums == nil {
		r.slideWideSum(w, x, chain, dst)
		return
	}
	need, mean := w.need, w.fn == fnMean || w.fn == fnAvedev
	for _, of := range chain {
		a, b := &sums[of.From-first], &sums[of.To-first]
		switch high, low, n := b.high-a.high, b.low-a.low, b.n-a.n; {
		case n < need:
			dst[of.Row] = missing
		case mean:
			total, rest := twoSum(high, low)
			dst[of.Row] = quotient(total, rest, float64(n))
		default:
			dst[of.Row] = high + low
		}
	}
}

// sharing returns how many of the first windows of a chain contain a step of the first one.
func sharing(chain []Window, step int32) int {
	n := min(int(step-chain[0].From)+1, len(chain)) // if they are consecutive
	if chain[n-1].From > step {
		n = 1
	}
	for n < len(chain) && chain[n].From <= step {
		n++
	}
	return n
}

// dropSparse makes the results missing whose windows have too few values.
func (r *reducer) dropSparse(w *window, x []float64, chain []Window, dst []float64) {
	first, n := chain[0].From, int32(0)
	x = x[first:chain[len(chain)-1].To]
	r.counts = sized(r.counts, len(x)+1)
	counts, need := r.counts, int32(w.need)
	for i, v := range x {
		n += int32(bit(v == v))
		counts[i+1] = n
	}
	for _, of := range chain {
		if counts[of.To-first]-counts[of.From-first] < need {
			dst[of.Row] = missing
		}
	}
}

// extreme is the maximum of n values, and its step.
type extreme struct {
	n, step int
	value   float64
}

// slideExtreme is slideSummaries for extremes. It compares integers, which needs no branches.
func (r *reducer) slideExtreme(w *window, x, _ []float64, chain []Window, dst []float64) {
	r.keys, r.steps = sized(r.keys, len(x)), sized(r.steps, len(chain))
	keys, steps, sign, gaps := r.keys[:len(x)], r.steps[:len(chain)], w.sign(), false
	for i, end := int(chain[0].From), int(chain[len(chain)-1].To); i < end; i++ {
		if v := x[i]; v == v {
			keys[i] = orderKey(v * sign)
		} else {
			keys[i], gaps = math.MinInt64, true
		}
	}
	for done := 0; done < len(chain); {
		n := sharing(chain[done:], chain[done].To-1)
		findMaxima(keys, int64(bit(w.oldest())), chain[done:done+n], steps[done:])
		done += n
	}
	need, position := int32(w.need), w.fn == fnArgmin || w.fn == fnArgmax
	for k, of := range chain {
		switch {
		case of.To-of.From < need:
			dst[of.Row] = missing
		case position:
			dst[of.Row] = float64(steps[k] - of.From)
		default:
			dst[of.Row] = x[steps[k]] + 0
		}
	}
	if gaps {
		r.dropSparse(w, x, chain, dst)
	}
}

// findMaxima stores the step of the largest key of each window. All contain the oldest step of the
// first. A bonus of 1 makes the older of two equal keys win.
func findMaxima(keys []int64, bonus int64, windows []Window, dst []int32) {
	dst = dst[:len(windows)]
	best, step := int64(math.MinInt64), int(windows[0].To-1)
	for k, i := len(windows)-1, step; k >= 0; k-- {
		for from := int(windows[k].From); i >= from; i-- {
			key := keys[i]
			if key >= best {
				step = i
			}
			best = max(best, key+bonus)
		}
		dst[k] = int32(step)
	}
	best = math.MinInt64
	for k, i := 0, int(windows[0].To); k < len(windows); k++ {
		for to := int(windows[k].To); i < to; i++ {
			key := keys[i]
			if key+bonus > best {
				step = i
			}
			best = max(best, key)
		}
		newer := dst[k]
		dst[k] = newer + (int32(step)-newer)&-int32(bit(best+bonus > keys[newer]))
	}
}

// slideSearch computes since and last.
func (r *reducer) slideSearch(w *window, x, _ []float64, chain []Window, dst []float64) {
	step := int32(0)
	for _, of := range chain {
		for step = max(step, of.From); step < of.To && !w.finds(x[step]); {
			step++
		}
		switch {
		case step == of.To:
			dst[of.Row] = missing
		case w.fn == fnLast:
			dst[of.Row] = x[step] + 0
		default:
			dst[of.Row] = float64(step - of.From)
		}
	}
	if w.need > 1 {
		r.dropSparse(w, x, chain, dst)
	}
}

// smoothed is what a range of n values makes of the exponential mean m before it: sum + decay * m.
type smoothed struct {
	n          int
	sum, decay float64
}

// slideSmoothing is slideSummaries for exponential means. a has the weights of smooth.
func (r *reducer) slideSmoothing(w *window, x, a []float64, chain []Window, dst []float64) {
	if w.fn != fnSmooth {
		a = nil
	}
	// oldest is the last value before the step seen. All values from the step equal on match it.
	oldest, seen, equal := missing, chain[0].From, int32(0)
	for present := int32(0); len(chain) > 0; {
		windows := chain[:sharing(chain, chain[0].To-1)]
		chain, r.smoothed = chain[len(windows):], sized(r.smoothed, len(windows))
		addSmoothed(x, a, w.param, windows, r.smoothed)
		for k, of := range windows {
			for ; seen < of.To; seen++ {
				if v := x[seen]; v == v {
					if math.Float64bits(v) != math.Float64bits(oldest) {
						equal = present
					}
					oldest, present = v, seen+1
				}
			}
			s := &r.smoothed[k]
			mean := s.sum + float64(s.decay*oldest)
			if equal <= of.From && mean == mean {
				mean = oldest
			}
			dst[of.Row] = w.ifEnough(s.n, mean)
		}
	}
}

// addSmoothed summarizes windows that all contain the newest step of the last. The weight of a step
// is in a, or else alpha.
func addSmoothed(x, a []float64, alpha float64, windows []Window, dst []smoothed) {
	dst = dst[:len(windows)]
	s, middle := smoothed{decay: 1}, int(windows[len(windows)-1].From)
	for k, i := len(windows)-1, middle-1; k >= 0; k-- {
		for ; i >= int(windows[k].From); i-- {
			if a != nil {
				alpha = smoothingWeight(a[i])
			}
			if v := x[i]; v == v {
				s = smoothed{s.n + 1, float64(alpha*v) + float64((1-alpha)*s.sum), s.decay * (1 - alpha)}
			}
		}
		dst[k] = s
	}
	s = smoothed{decay: 1}
	for k, i := 0, middle; k < len(windows); k++ {
		for ; i < int(windows[k].To); i++ {
			if a != nil {
				alpha = smoothingWeight(a[i])
			}
			if v := x[i]; v == v {
				s = smoothed{s.n + 1, s.sum + float64(alpha*v*s.decay), s.decay * (1 - alpha)}
			}
		}
		newer := dst[k]
		dst[k] = smoothed{newer.n + s.n, newer.sum + float64(newer.decay*s.sum), newer.decay * s.decay}
	}
}

// path is the range of n values, and their largest relative fall from an earlier value.
type path struct {
	n               int
	high, low, fall float64
}

func (p path) then(older path) path {
	switch {
	case p.n == 0:
		return older
	case older.n == 0:
		return p
	}
	return path{p.n + older.n, max(p.high, older.high), min(p.low, older.low), max(p.fall, older.fall, 1-p.low/older.high)}
}

// product is that of n values: value times 2 to the exponent. No partial product overflows, so the
// order of the factors changes only the rounding.
type product struct {
	n, exponent int
	value       float64
}

func factor(v float64) product { return product{n: 1, value: v} }

func (p product) then(older product) product {
	switch {
	case p.n == 0:
		return older
	case older.n == 0:
		return p
	}
	all := product{p.n + older.n, p.exponent + older.exponent, p.value * older.value}
	if size := math.Abs(all.value); size < 1e-300 || size > 1e300 {
		a, i := math.Frexp(p.value)
		b, j := math.Frexp(older.value)
		all.exponent, all.value = all.exponent+i+j, a*b
	}
	return all
}
