package expr

import (
	"math"
	"math/bits"
	"slices"
)

// reducer turns the values of windows into results. Values are ordered newest first.
type reducer struct {
	sums    [3]sum
	values  []float64  // the values of a window that are not missing
	times   []float64  // by step: the second argument of slope
	rows    []Window   // the result of onePerRow
	summary olderSteps // of the window that is resumed
	stacks
}

// shortWindow is the length up to which recomputing a window is as fast as sliding it.
const shortWindow = 12

// reduce stores the result of each window in the row's element of dst. It may change x and y.
func (r *reducer) reduce(w *window, x, y []float64, windows []Window, dst []float64) {
	if w.fn == fnAgo {
		pickSteps(w.nth, x, windows, dst)
		return
	}
	windows = r.onePerRow(windows)
	switch w.fn {
	case fnStreak:
		streaks(x, windows, dst)
		return
	case fnSlope:
		r.times = sized(r.times, len(x))
		y = r.times
	}
	for len(windows) > 0 {
		if w.fn == fnStdev && r.deviations(w, x, windows, dst) {
			windows = windows[lanes:]
			continue
		}
		chain := windows[:chainLength(windows)]
		windows = windows[len(chain):]
		if w.fn == fnSlope {
			for i := chain[0].From; i < chain[len(chain)-1].To; i++ {
				y[i] = float64(chain[0].From - i)
			}
		}
		if slide := w.row.reducer.slide; slide != nil && len(chain) > 1 && chain[0].To-chain[0].From > shortWindow {
			slide(r, w, x, y, chain, dst)
			continue
		}
		for _, one := range chain {
			dst[one.Row] = r.direct(w, x, y, one)
		}
	}
}

// onePerRow expands the windows that stand for several rows; see Window.More.
func (r *reducer) onePerRow(windows []Window) []Window {
	if !slices.ContainsFunc(windows, func(w Window) bool { return w.More > 0 }) {
		return windows
	}
	r.rows = r.rows[:0]
	for _, w := range windows {
		for i := range w.More + 1 {
			r.rows = append(r.rows, Window{Row: w.Row + i, From: w.From + i, To: w.To + i})
		}
	}
	return r.rows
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
		switch length := int(w.To - w.From); {
		case w.More > 0:
			copy(dst[w.Row:], x[w.From:w.To+w.More])
		case nth >= 0 && nth < length:
			dst[w.Row] = x[int(w.From)+nth]
		case nth < 0 && -nth < length:
			dst[w.Row] = x[w.To-1]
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
	case w.fn == fnMean:
		return s.mean()
	}
	return s.total()
}

func (r *reducer) stdev(w *window, x []float64) float64 {
	s := r.sum(x)
	if s.n < w.need {
		return missing
	}
	// The distances sum to the rounding error of the mean, which matters at a high common level.
	mean, n, rest := s.mean(), float64(s.n), 0.0
	s.reset()
	for _, v := range x {
		if v == v {
			s.square(v, mean)
			rest += v - mean
		}
	}
	return finite(math.Sqrt(max(s.total()-rest/n*rest, 0) / (n - 1)))
}

// moments returns the centered moments of the pairs that have both values.
func (r *reducer) moments(x, y []float64) moments {
	xs, ys, products := &r.sums[0], &r.sums[1], &r.sums[2]
	xs.reset()
	ys.reset()
	for i, a := range x {
		if b := y[i]; a == a && b == b {
			xs.add(a)
			ys.add(b)
		}
	}
	meanX, meanY := xs.mean(), ys.mean()
	m, restX, restY := moments{n: float64(xs.n)}, 0.0, 0.0
	products.reset()
	for i, a := range x {
		if b := y[i]; a == a && b == b {
			a, b = a-meanX, b-meanY
			m.xx, m.yy = m.xx+float64(a*a), m.yy+float64(b*b)
			restX, restY = restX+a, restY+b
			products.add(float64(a * b))
		}
	}
	m.xx, m.yy, m.xy = m.xx-restX/m.n*restX, m.yy-restY/m.n*restY, products.total()-restX/m.n*restY
	return m
}

// ofMoments returns a sample statistic. The first argument of beta and slope is the dependent one.
func (w *window) ofMoments(m moments) float64 {
	if m.n < float64(max(w.need, 2)) {
		return missing
	}
	switch w.fn {
	case fnStdev:
		return finite(math.Sqrt(m.xx / (m.n - 1)))
	case fnCov:
		return finite(m.xy / (m.n - 1))
	case fnCorr:
		scale := math.Sqrt(m.xx * m.yy)
		if scale < 1e-150 || scale > 1e150 { // the product is out of range
			scale = math.Sqrt(m.xx) * math.Sqrt(m.yy)
		}
		return max(-1, min(1, finite(m.xy/finite(scale))))
	}
	return finite(m.xy / finite(m.yy))
}

// sign returns the factor that makes the extreme of a window a maximum.
func (w *window) sign() float64 {
	if w.fn == fnMin || w.fn == fnArgmin {
		return -1
	}
	return 1
}

// extremeOf returns the newest maximum of the values times sign.
func extremeOf(x []float64, sign float64) extreme {
	e := extreme{value: math.Inf(-1)}
	for i, v := range x {
		if v *= sign; v > e.value {
			e.value, e.step = v, i
		}
		e.n += int(bit(v == v))
	}
	return e
}

// ofExtreme returns the result of a window that begins at the step first.
func (w *window) ofExtreme(e extreme, first int) float64 {
	switch {
	case e.n < w.need:
		return missing
	case w.fn == fnArgmin || w.fn == fnArgmax:
		return float64(e.step - first)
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

func (w *window) ofSmoothed(n int, mean float64) float64 {
	if n < w.need {
		return missing
	}
	return finite(mean)
}

// order computes a statistic that depends on the order of the values, in linear time.
func (r *reducer) order(w *window, x, _ []float64) float64 {
	r.values = r.values[:0]
	smaller := 0
	for _, v := range x {
		if v == v {
			r.values = append(r.values, v)
			smaller += int(bit(v < x[0]))
		}
	}
	return w.ofOrder(len(r.values), x[0], smaller, func(k int) float64 { return selectNth(r.values, k) })
}

// ofOrder returns a statistic of n values, of which so many are smaller than the current one. at
// returns them in ascending order.
func (w *window) ofOrder(n int, current float64, smaller int, at func(int) float64) float64 {
	switch {
	case n < w.need, w.fn == fnPct && current != current:
		return missing
	case w.fn == fnPct:
		return float64(smaller) / float64(max(n-1, 1))
	case w.fn == fnQuantile:
		return quantileOf(n, w.param, at)
	case n%2 == 1:
		return finite(at(n / 2))
	}
	return finite((at(n/2-1) + at(n/2)) / 2)
}

// selectNth returns the value that sorting would put at index k, and reorders the values. It is
// quickselect, which falls back to sorting if the pivots are poor.
func selectNth(values []float64, k int) float64 {
	for rounds := 2 * bits.Len(uint(len(values))); len(values) > shortWindow && rounds > 0; rounds-- {
		a, b, c := values[0], values[len(values)/2], values[len(values)-1]
		pivot, i, j := max(min(a, b), min(max(a, b), c)), 0, len(values)-1
		for i <= j {
			for values[i] < pivot {
				i++
			}
			for values[j] > pivot {
				j--
			}
			if i <= j {
				values[i], values[j] = values[j], values[i]
				i, j = i+1, j-1
			}
		}
		switch {
		case k <= j:
			values = values[:j+1]
		case k >= i:
			values, k = values[i:], k-i
		default:
			return pivot
		}
	}
	slices.Sort(values)
	return values[k]
}
