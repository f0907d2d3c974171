package expr

import (
	"math"
	"slices"
)

// Reducing is the last stage of a function over time: it turns the values at the steps of each
// row's window into one result. For mean(close, 3d), it turns three prices into their mean. This
// file chooses the algorithm for each window, and holds the simple algorithms that compute one
// window directly from its values. reducers.go lists the algorithms of each function.
//
// All reducers share these conventions:
//
//   - x and y hold the values of the first and the second argument, indexed by step, newest first.
//   - A *window, usually named w, is the compiled function. A Window, usually named bounds, is the
//     range of steps for one row.
//   - A chain is a sequence of Windows in which each Window overlaps the next, and the next lies at
//     least as far in the past, such as [0, 3), [1, 4), [2, 5). Sliding (slide.go) computes a chain
//     without reading each value once for every Window.

// reducerState is the working memory for reducing windows to results.
type reducerState struct {
	// sums is scratch space. Most reducers use only sums[0], and exactMoments uses all three.
	sums [3]exactSum
	// values is scratch space, for example for the values of a window that are not missing.
	values []float64
	// times[i] is -i. It is the second argument of the functions that fit a line over time.
	times []float64
	// rows is the buffer for the expanded windows of onePerRow.
	rows []Window
	// summary holds the cached summary of the row that Machine.resume is computing (ticks.go).
	summary tickSummary
	slideBuffers
}

// shortWindow is the length up to which a window is called short. Short windows of different
// subjects often have equal results, which must get the same rank. A short window therefore has the
// same result, bit for bit, whether it is computed alone or in a chain.
const shortWindow = 12

// isShort reports whether the first window of a chain has at most shortWindow steps.
func isShort(chain []Window) bool { return chain[0].To-chain[0].From <= shortWindow }

// reduce stores the result of each window in dst, at the index of the window's row. For a streak,
// it overwrites x.
func (r *reducerState) reduce(w *window, x, y []float64, windows []Window, dst []float64) {
	if w.fn == fnAgo {
		pickSteps(w.walk.Nth, x, windows, dst)
		return
	}
	if w.fn == fnStreak {
		streaks(x, r.onePerRow(windows), dst)
		return
	}
	y = r.secondArgument(w, x, y)
	// Vector code computes as many leading windows as it can, and leaves the remaining windows.
	windows = r.reduceRuns(w, x, y, windows, dst)
	windows = r.onePerRow(windows)
	reducer := w.function.reducer
	for len(windows) > 0 {
		if w.isDeviation() {
			// Standard deviations of windows that do not overlap are computed several at a time.
			done := r.deviations(w, x, windows, dst)
			if done > 0 {
				windows = windows[done:]
				continue
			}
		}
		chain := windows[:chainLength(windows)]
		windows = windows[len(chain):]
		// A single window gains nothing from sliding, and short windows must not round differently
		// (see shortWindow).
		if len(chain) == 1 || reducer.rounds && isShort(chain) {
			r.reduceEach(w, x, y, chain, dst)
		} else {
			reducer.slide(r, w, x, y, chain, dst)
			if w.firstDirect {
				r.reduceEach(w, x, y, chain[:1], dst)
			}
		}
	}
}

// secondArgument returns the second argument for a reducer. This is y, unless the function has an
// implicit second argument: x again for a standard deviation, or the time of each step for a
// function such as slope, which fits a line.
func (r *reducerState) secondArgument(w *window, x, y []float64) []float64 {
	if w.isDeviation() {
		return x
	}
	if !w.function.reducer.timed {
		return y
	}
	for len(r.times) < len(x) {
		r.times = append(r.times, float64(-len(r.times)))
	}
	return r.times
}

// reduceEach computes each window directly from its own values, without sliding.
func (r *reducerState) reduceEach(w *window, x, y []float64, windows []Window, dst []float64) {
	for _, bounds := range windows {
		dst[bounds.Row] = r.direct(w, x, y, bounds)
	}
}

// onePerRow expands each window that stands for several rows into one window for each row. A Window
// with More = 2 stands for three consecutive rows, each of which begins one step later in x.
func (r *reducerState) onePerRow(windows []Window) []Window {
	if !slices.ContainsFunc(windows, func(w Window) bool { return w.More > 0 }) {
		return windows
	}
	rows := r.rows[:0]
	for _, w := range windows {
		for i := range w.More + 1 {
			rows = append(rows, Window{Row: w.Row + i, From: w.From + i, To: w.To + i})
		}
	}
	r.rows = rows
	return rows
}

// chainLength returns how many of the leading windows form a chain.
func chainLength(windows []Window) int {
	for i := 1; i < len(windows); i++ {
		previous, next := windows[i-1], windows[i]
		if next.From >= previous.To || next.From < previous.From || next.To < previous.To {
			return i
		}
	}
	return len(windows)
}

// pickSteps takes the value at one step of each window (see Window.Step).
func pickSteps(nth int, x []float64, windows []Window, dst []float64) {
	for _, w := range windows {
		switch step, ok := w.Step(nth); {
		case !ok:
			// The window is too short, so the result stays missing.
		case w.More > 0:
			copy(dst[w.Row:], x[step:][:w.More+1])
		default:
			dst[w.Row] = x[step]
		}
	}
}

// streaks counts the consecutive true conditions at the start of each window. It overwrites x.
func streaks(x []float64, windows []Window, dst []float64) {
	// Replace each condition, which is 1 if it is true, by the length of the streak that runs from
	// its step into the past.
	length := 0.0
	for i := len(x) - 1; i >= 0; i-- {
		length++
		if x[i] != 1 {
			length = 0
		}
		x[i] = length
	}
	for _, w := range windows {
		dst[w.Row] = min(x[w.From], float64(w.To-w.From))
	}
}

// direct computes one window from its values alone.
func (r *reducerState) direct(w *window, x, y []float64, bounds Window) float64 {
	if int(bounds.To-bounds.From) < w.minValues {
		return missing
	}
	if len(y) > 0 {
		y = y[bounds.From:bounds.To]
	}
	return w.function.reducer.direct(r, w, x[bounds.From:bounds.To], y)
}

// sum returns the exact sum of the values that are not missing. The result is valid until r.sums is
// next used.
func (r *reducerState) sum(x []float64) *exactSum {
	s := &r.sums[0]
	s.reset()
	// Try the fast methods first. Each fills s if it succeeds, and leaves s empty if it fails.
	summed := narrowSum(s, x) || quickSum(s, x)
	if summed {
		return s
	}
	for _, v := range x {
		if v == v {
			s.add(v)
		}
	}
	return s
}

// sumResult converts the sum of a window to the result of its function, which is a total or a mean.
// For avedev, it returns the mean from which the distances are measured.
func (w *window) sumResult(s *exactSum) float64 {
	switch {
	case s.n < w.minValues:
		return missing
	case w.fn == fnMean || w.fn == fnAvedev:
		return s.mean()
	}
	return s.total()
}

// sign returns the factor that turns the window's search for a minimum or maximum into a search for
// a maximum.
func (w *window) sign() float64 {
	if w.fn == fnMin || w.fn == fnArgmin {
		return -1
	}
	return 1
}

// extremeOf finds the maximum of the values after multiplying them by w.sign.
func (w *window) extremeOf(x []float64) extremeSummary {
	e, sign := extremeSummary{value: math.Inf(-1)}, w.sign()
	for i, v := range x {
		v *= sign
		// The scan runs towards the past, so an equal value replaces the maximum only if the oldest
		// step wins ties.
		if v >= e.value && (v > e.value || w.oldestWinsTies()) {
			e.value, e.step = v, i
		}
		e.n += int(bit(v == v))
	}
	return e
}

// oldestWinsTies reports whether a call to argmin or argmax has the option "ties = first".
func (w *window) oldestWinsTies() bool { return w.param != 0 }

// extremeResult converts the extreme of a window to the result of its function, which is a value or
// a step.
func (w *window) extremeResult(e extremeSummary) float64 {
	switch {
	case e.n < w.minValues:
		return missing
	case w.fn == fnArgmin || w.fn == fnArgmax:
		return float64(e.step)
	}
	return finite(e.value * w.sign())
}

// drawdownOf summarizes the values that are not missing.
func drawdownOf(x []float64) (p drawdownSummary) {
	for _, v := range x {
		if v == v {
			p = p.then(drawdownSummary{n: 1, high: v, low: v})
		}
	}
	return p
}

// drawdownResult returns the drawdown of a window, its largest relative fall from an earlier value.
// It is missing unless all values are positive.
func (w *window) drawdownResult(p drawdownSummary) float64 {
	if p.n < w.minValues || p.low <= 0 {
		return missing
	}
	return p.fall
}

// smooth continues an exponential mean that already covers n earlier values. It adds the values of
// x from oldest to newest, and returns the new count and mean. The first w.seedValues values give a
// plain mean, and each later value has the weight w.param.
func (w *window) smooth(n int, mean float64, x []float64) (int, float64) {
	alpha := w.param
	// With slices.Backward, the mean would be stored in memory at each step.
	for i := range x {
		v := x[len(x)-1-i]
		if v != v {
			continue
		}
		n++
		switch {
		case n == 1 || alpha == 1:
			// The value replaces the mean, and the assignment does that without a rounding error.
			mean = v + 0 // Adding 0 turns a negative zero into zero.
		case n <= w.seedValues:
			mean += (v - mean) / float64(n)
		default:
			mean += float64(alpha * (v - mean))
		}
	}
	return n, mean
}

// ifEnough returns a result that was computed from n values, or a missing value if the window needs
// more values.
func (w *window) ifEnough(n int, result float64) float64 {
	if n < w.minValues {
		return missing
	}
	return finite(result)
}

// smoothBy computes the function smooth(x, a, w) of expressions, an exponential mean in which step
// i has the weight weights[i]. The result is missing if a step with a value has an invalid weight.
func (w *window) smoothBy(x, weights []float64) float64 {
	n, mean := 0, 0.0
	for i, v := range slices.Backward(x) {
		if v != v {
			continue
		}
		alpha := smoothingWeight(weights[i])
		if alpha != alpha {
			return missing
		}
		n++
		if n == 1 || alpha == 1 {
			mean = v
		}
		mean += float64(alpha * (v - mean))
	}
	return w.ifEnough(n, mean)
}

// smoothingWeight validates the weight of a step in smooth(x, a, w). It returns 0 if the weight is
// missing, so that the step has no effect, and NaN if the weight is outside [0, 1].
func smoothingWeight(a float64) float64 {
	switch {
	case a >= 0 && a <= 1:
		return a
	case a != a:
		return 0
	}
	return missing
}

// meanDistance returns the mean absolute distance of the values from center. It is missing if
// center is missing.
func meanDistance(x []float64, center float64) float64 {
	n, total := 0, 0.0
	for _, v := range x {
		if v == v {
			n++
			total += math.Abs(v - center)
		}
	}
	return finite(total / float64(n))
}

// productOf multiplies the values from oldest to newest, so that a tick changes only the last
// factor.
func productOf(x []float64) (p productSummary) {
	for _, v := range slices.Backward(x) {
		if v == v {
			p = factor(v).then(p)
		}
	}
	return p
}

// productResult converts the product of a window to a number.
func (w *window) productResult(p productSummary) float64 {
	switch {
	case p.n < w.minValues:
		return missing
	case p.exponent != 0:
		return finite(math.Ldexp(p.value, p.exponent))
	}
	return finite(p.value)
}

// stopsSearch reports whether a value ends the search. since(c, w) stops at a true condition, which
// is stored as 1, and last(x, w) stops at any value that is not missing.
func (w *window) stopsSearch(v float64) bool { return v == 1 || w.fn == fnLast && v == v }

// search returns the number of values in a window that are not missing, and the result of since(c,
// w) or last(x, w). The caller must check that there are enough values.
func (w *window) search(x []float64) (n int, result float64) {
	for _, v := range x {
		n += int(bit(v == v))
	}
	step := slices.IndexFunc(x, w.stopsSearch)
	switch {
	case step < 0:
		return n, missing
	case w.fn == fnLast:
		return n, x[step]
	default:
		return n, float64(step)
	}
}
