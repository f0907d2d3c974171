package expr

import (
	"math"
	"slices"
)

// reducer turns the values of windows into results. Values are ordered newest first.
type reducer struct {
	sums    [3]sum
	values  []float64  // scratch, such as the values of a window that are not missing
	times   []float64  // by step: its negated number
	rows    []Window   // the result of onePerRow
	summary olderSteps // of the window that is resumed
	stacks
}

// shortWindow is the length up to which a window has the same bits alone and in a chain. Short
// windows often have equal results, which a rank must not tell apart.
const shortWindow = 12

func isShort(chain []Window) bool { return chain[0].To-chain[0].From <= shortWindow }

// reduce stores the result of each window in the row's element of dst. A streak changes x.
func (r *reducer) reduce(w *window, x, y []float64, windows []Window, dst []float64) {
	if w.fn == fnAgo {
		pickSteps(w.nth, x, windows, dst)
		return
	}
	if w.fn == fnStreak {
		streaks(x, r.onePerRow(windows), dst)
		return
	}
	y = r.second(w, x, y)
	windows = r.onePerRow(r.reduceRuns(w, x, y, windows, dst))
	for by := w.row.reducer; len(windows) > 0; {
		if w.isDeviation() {
			if done := r.deviations(w, x, windows, dst); done > 0 {
				windows = windows[done:]
				continue
			}
		}
		chain := windows[:chainLength(windows)]
		if windows = windows[len(chain):]; len(chain) == 1 || by.rounds && isShort(chain) {
			r.each(w, x, y, chain, dst)
		} else {
			by.slide(r, w, x, y, chain, dst)
			if w.firstDirect {
				r.each(w, x, y, chain[:1], dst)
			}
		}
	}
}

// second returns the second argument of a reducer: y, unless the function implies one.
func (r *reducer) second(w *window, x, y []float64) []float64 {
	if w.isDeviation() {
		return x
	}
	if !w.row.reducer.timed {
		return y
	}
	for len(r.times) < len(x) {
		r.times = append(r.times, float64(-len(r.times)))
	}
	return r.times
}

// each computes every window from its own values.
func (r *reducer) each(w *window, x, y []float64, windows []Window, dst []float64) {
	for _, of := range windows {
		dst[of.Row] = r.direct(w, x, y, of)
	}
}

// onePerRow expands the windows that stand for several rows; see Window.More.
func (r *reducer) onePerRow(windows []Window) []Window {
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

// chainLength returns how many of the first windows each overlap the next one and move to the past.
func chainLength(windows []Window) int {
	for i := 1; i < len(windows); i++ {
		if a, b := windows[i-1], windows[i]; b.From >= a.To || b.From < a.From || b.To < a.To {
			return i
		}
	}
	return len(windows)
}

// pickSteps takes one step of each window; see window.nth.
func pickSteps(nth int, x []float64, windows []Window, dst []float64) {
	for _, w := range windows {
		step := int(w.From) + nth
		if nth < 0 {
			step = int(w.To) - 1
		}
		switch {
		case max(nth, -nth) >= int(w.To-w.From):
		case w.More > 0:
			copy(dst[w.Row:], x[step:][:w.More+1])
		default:
			dst[w.Row] = x[step]
		}
	}
}

// streaks counts the true conditions with which each window begins.
func streaks(x []float64, windows []Window, dst []float64) {
	length := 0.0
	for i := len(x) - 1; i >= 0; i-- {
		if length++; x[i] != 1 {
			length = 0
		}
		x[i] = length
	}
	for _, w := range windows {
		dst[w.Row] = min(x[w.From], float64(w.To-w.From))
	}
}

// direct computes one window from its values alone.
func (r *reducer) direct(w *window, x, y []float64, of Window) float64 {
	if int(of.To-of.From) < w.need {
		return missing
	}
	if len(y) > 0 {
		y = y[of.From:of.To]
	}
	return w.row.reducer.direct(r, w, x[of.From:of.To], y)
}

func (r *reducer) sum(x []float64) *sum {
	s := &r.sums[0]
	if s.reset(); narrowSum(s, x) || quickSum(s, x) {
		return s
	}
	for _, v := range x {
		if v == v {
			s.add(v)
		}
	}
	return s
}

func (w *window) ofSum(s *sum) float64 {
	switch {
	case s.n < w.need:
		return missing
	case w.fn == fnMean || w.fn == fnAvedev:
		return s.mean()
	}
	return s.total()
}

// sign returns the factor that makes the extreme of a window a maximum.
func (w *window) sign() float64 {
	if w.fn == fnMin || w.fn == fnArgmin {
		return -1
	}
	return 1
}

// extremeOf returns the maximum of the values times w.sign.
func (w *window) extremeOf(x []float64) extreme {
	e, sign := extreme{value: math.Inf(-1)}, w.sign()
	for i, v := range x {
		if v *= sign; v >= e.value && (v > e.value || w.oldest()) {
			e.value, e.step = v, i
		}
		e.n += int(bit(v == v))
	}
	return e
}

// oldest reports whether argmin or argmax has ties = first.
func (w *window) oldest() bool { return w.param != 0 }

func (w *window) ofExtreme(e extreme) float64 {
	switch {
	case e.n < w.need:
		return missing
	case w.fn == fnArgmin || w.fn == fnArgmax:
		return float64(e.step)
	}
	return finite(e.value * w.sign())
}

func pathOf(x []float64) (p path) {
	for _, v := range x {
		if v == v {
			p = p.then(path{n: 1, high: v, low: v})
		}
	}
	return p
}

func (w *window) ofPath(p path) float64 {
	if p.n < w.need || p.low <= 0 {
		return missing
	}
	return p.fall
}

// smooth continues the exponential mean of n earlier values. It starts at the oldest value.
func smooth(n int, mean float64, x []float64, alpha float64) (int, float64) {
	for _, v := range slices.Backward(x) {
		if v != v {
			continue
		}
		if n++; n == 1 || alpha == 1 {
			mean = v
		}
		mean += float64(alpha * (v - mean))
	}
	return n, mean
}

// ifEnough returns a result of n values, unless the window needs more.
func (w *window) ifEnough(n int, result float64) float64 {
	if n < w.need {
		return missing
	}
	return finite(result)
}

// smoothBy computes smooth, whose weights are a.
func (w *window) smoothBy(x, a []float64) float64 {
	n, mean := 0, 0.0
	for i, v := range slices.Backward(x) {
		if v != v {
			continue
		}
		alpha := smoothingWeight(a[i])
		if alpha != alpha {
			return missing
		}
		if n++; n == 1 || alpha == 1 {
			mean = v
		}
		mean += float64(alpha * (v - mean))
	}
	return w.ifEnough(n, mean)
}

// smoothingWeight returns the weight of a step in smooth: 0 if a is missing, and NaN if it is
// invalid.
func smoothingWeight(a float64) float64 {
	switch {
	case a >= 0 && a <= 1:
		return a
	case a != a:
		return 0
	}
	return missing
}

// meanDistance returns the mean distance of the values from a center, which may be missing.
func meanDistance(x []float64, center float64) float64 {
	n, total := 0, 0.0
	for _, v := range x {
		if v == v {
			n, total = n+1, total+math.Abs(v-center)
		}
	}
	return finite(total / float64(n))
}

// productOf multiplies from the oldest value on, so that a tick changes only the last factor.
func productOf(x []float64) (p product) {
	for _, v := range slices.Backward(x) {
		if v == v {
			p = factor(v).then(p)
		}
	}
	return p
}

func (w *window) ofProduct(p product) float64 {
	switch {
	case p.n < w.need:
		return missing
	case p.exponent != 0:
		return finite(math.Ldexp(p.value, p.exponent))
	}
	return finite(p.value)
}

// finds reports whether since or last stops at a value.
func (w *window) finds(v float64) bool { return v == 1 || w.fn == fnLast && v == v }

// search returns how many values a window has, and the result of since or last if they are enough.
func (w *window) search(x []float64) (n int, result float64) {
	for _, v := range x {
		n += int(bit(v == v))
	}
	switch step := slices.IndexFunc(x, w.finds); {
	case step < 0:
		return n, missing
	case w.fn == fnLast:
		return n, x[step]
	default:
		return n, float64(step)
	}
}
