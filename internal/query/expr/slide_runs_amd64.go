package expr

import "math"

// This file uses vector instructions for overlapping windows that follow a regular pattern. A run
// is here not an evaluation of a Program, but a sequence of windows that belong to consecutive
// rows, have the same length, and begin at consecutive steps, such as [0, 20), [1, 21), [2, 22).
// One Window with More > 0 describes a run. The inner mean of max(mean(close, 20d), 250d) is an
// example: it has one window for each of 250 consecutive days.
//
// If a run has no missing value, vector instructions compute several rows at a time, one row in
// each lane of a vector. The results have the same bits as the results of sliding (slide.go), which
// handles all other windows. vector_runs_amd64.go declares the assembly functions.

// windowRun holds the arguments and the results of a run. The window of dst[i] covers the steps [i,
// i+length).
type windowRun struct {
	// y is empty if the function has no second argument.
	x, y, dst []float64
	length    int
	// sizes is the range of the binary exponents in x. It reveals any missing value, and shows how
	// much the values differ in magnitude.
	sizes exponents
}

// complete reports whether no value is missing. NaN has a larger exponent than any finite number.
func (e exponents) complete() bool { return e.top <= maxExponent }

// reduceRuns computes windows from the start of the list. It stops at the first element that is not
// a run of at least one vector of rows, that overlaps the next element, or that reduceRun declines.
// It returns the remaining windows.
func (r *reducerState) reduceRuns(w *window, x, y []float64, windows []Window, dst []float64) []Window {
	for hasRunVectors && w.daily && len(windows) > 0 {
		bounds := windows[0]
		rows := bounds.More + 1
		overlapsNext := len(windows) > 1 && windows[1].From < bounds.To+bounds.More
		if rows < lanes || overlapsNext {
			break
		}
		run := windowRun{
			x:      x[bounds.From : bounds.To+bounds.More],
			dst:    dst[bounds.Row:][:rows],
			length: int(bounds.To - bounds.From),
		}
		if len(y) > 0 {
			run.y = y[bounds.From : bounds.To+bounds.More]
		}
		computed := r.reduceRun(w, &run)
		if !computed {
			break
		}
		windows = windows[1:]
	}
	return windows
}

// reduceRun computes a run, and reports whether it could.
func (r *reducerState) reduceRun(w *window, run *windowRun) bool {
	switch w.function.reducer {
	case bySum:
		return run.prepare(w.minValues) && r.runSums(w, run)
	case byExtreme:
		return run.prepare(w.minValues) && r.runExtremes(w, run)
	case byOrder:
		return run.prepare(w.minValues) && r.runOrder(w, run)
	case byMoments, byLine:
		if run.prepare(w.minValues) {
			r.runMoments(w, run)
			return true
		}
	}
	return false
}

// shortRunMoments computes the moments of a run of short windows, and reports whether it could.
func (r *reducerState) shortRunMoments(w *window, x, y []float64, bounds Window, dst []float64) bool {
	length := int(bounds.To - bounds.From)
	if !hasRunVectors || bounds.More+1 < lanes || length < w.minValues || length > shortWindow {
		return false
	}
	run := windowRun{
		x:      x[bounds.From : bounds.To+bounds.More],
		y:      y[bounds.From : bounds.To+bounds.More],
		dst:    dst[bounds.Row:][:bounds.More+1],
		length: length,
	}
	r.runMoments(w, &run)
	return true
}

// prepare trims a run and sets its sizes. It reports whether vector instructions can compute the
// remaining rows.
//
// If a window needs all of its values, a trailing row whose oldest value is missing has a missing
// result. prepare stores that result and removes the row from the run. Such rows are common,
// because a change in price has no value at the start of a history.
func (w *windowRun) prepare(minValues int) bool {
	for minValues == w.length && len(w.dst) > 0 && math.IsNaN(w.x[len(w.x)-1]) {
		w.dst[len(w.dst)-1] = missing
		w.x, w.dst = w.x[:len(w.x)-1], w.dst[:len(w.dst)-1]
	}
	if len(w.dst) < lanes || w.length < max(minValues, 2) {
		return false
	}
	w.sizes = exponentsOf(w.x)
	if !w.sizes.complete() {
		return false
	}
	// y needs no check if it is absent, or if it is x again, as for a standard deviation.
	return len(w.y) == 0 || &w.y[0] == &w.x[0] || exponentsOf(w.y[:len(w.x)]).complete()
}

// runSums computes the sums or means of a run, as slideSum does for a chain. It reports false if
// the values differ too much in magnitude.
func (r *reducerState) runSums(w *window, run *windowRun) bool {
	n := len(run.x)
	splitter, ok := run.sizes.splitter(n)
	if !ok {
		return false
	}
	// The splitter divides each value into an upper and a lower part, which both add up exactly
	// (see narrowSum). high[i] and low[i] sum these parts of the first i values, so the sum of a
	// window is the difference between the sums at its two ends.
	r.values = resized(r.values, 2*(n+1))
	high, low := r.values[:n+1], r.values[n+1:]
	high[0], low[0] = 0, 0
	// The vector code takes the values that fill whole vectors, and the loop takes the remainder.
	inVectors := n &^ (lanes - 1)
	prefixSums(high[1:], low[1:], run.x[:inVectors], splitter)
	for i := inVectors; i < n; i++ {
		upper := (splitter + run.x[i]) - splitter
		high[i+1], low[i+1] = high[i]+upper, low[i]+(run.x[i]-upper)
	}
	if w.fn == fnMean {
		windowMeans(run.dst, high, low, run.length, float64(run.length))
	} else {
		windowSums(run.dst, high, low, run.length)
	}
	return true
}

// runExtremes computes min or max for a run. It reports false for argmin and argmax.
//
// x[i] is the extreme of the steps [i, i+covered), and each pass doubles covered. The last pass
// combines two such ranges, which may overlap, into a whole window.
func (r *reducerState) runExtremes(w *window, run *windowRun) bool {
	if w.fn == fnArgmin || w.fn == fnArgmax {
		return false
	}
	combine := pairMaxima
	if w.fn == fnMin {
		combine = pairMinima
	}
	x, covered := run.x, 1
	r.values = resized(r.values, 2*len(x))
	next, spare := r.values[:len(x)], r.values[len(x):]
	for ; 2*covered < run.length; covered *= 2 {
		next = next[:len(x)-covered]
		combine(next, x, covered)
		x, next, spare = next, spare, next
	}
	combine(run.dst, x, run.length-covered)
	return true
}

// maxLaneSorted is the window length up to which runOrder is faster than slideOrder.
const maxLaneSorted = 64

// runOrder computes medians or quantiles for a run. It reports false if the windows are too long,
// or the rows too few, for this method to pay.
//
// The rows are divided into one range for each vector lane. Each lane slides through its range, and
// keeps the values of its current window sorted. A window starts full of infinities, which its
// first values replace.
func (r *reducerState) runOrder(w *window, run *windowRun) bool {
	if run.length > min(maxLaneSorted, len(run.dst)) {
		return false
	}
	var sorted [maxLaneSorted + 1][lanes]float64
	// first holds the first row of each lane. All lanes have the same number of rows, so their
	// ranges may overlap.
	var first [lanes]int
	rows, inf := (len(run.dst)+lanes-1)/lanes, math.Inf(1)
	for k := range first {
		first[k] = min(k*rows, len(run.dst)-rows)
	}
	for i := range run.length + 1 {
		sorted[i] = [lanes]float64{inf, inf, inf, inf} //nolint:gosec // run.length is at most maxLaneSorted
	}
	r.laneSteps = resized(r.laneSteps, rows+run.length-1)
	steps := r.laneSteps
	for k, from := range first {
		for i, v := range run.x[from:][:len(steps)] {
			steps[i][k] = v
		}
	}
	// Until the first window is full, the value that leaves is an infinity.
	leaving := &sorted[run.length]
	for i := range steps {
		replaceInLanes(sorted[:min(i+1, run.length)+1], leaving, &steps[i])
		row := i + 1 - run.length
		if row < 0 {
			continue
		}
		leaving = &steps[row]
		for k, from := range first {
			run.dst[from+row] = w.orderResult(run.length, func(i int) float64 { return sorted[i][k] })
		}
	}
	return true
}

// runTotals holds the momentTotals of the windows of a run, with one slice for each field, indexed
// by row.
type runTotals struct{ x, y, xx, yy, xy []float64 }

// runMoments is slideMoments for a run. The run may have missing values if its windows are short. A
// missing value makes the totals NaN, so totalsResult rejects them, and the row is computed alone.
func (r *reducerState) runMoments(w *window, run *windowRun) {
	rows, n := len(run.dst), float64(run.length)
	r.values = resized(r.values, 5*rows)
	all := r.values
	t := runTotals{all[:rows], all[rows:][:rows], all[2*rows:][:rows], all[3*rows:][:rows], all[4*rows:]}
	t.fill(run, w.isDeviation())
	switch {
	case w.isDeviation():
		finishDeviations(run.dst, &t, n, n*w.divisor(n), &momentLimits)
	case w.fn == fnCov:
		finishCovariances(run.dst, &t, n, n*(n-1), &momentLimits)
	case w.fn == fnCorr:
		finishCorrelations(run.dst, &t, n, doubtfulSquare, &momentLimits)
	default:
		// The other functions have no vector code for their results, so leave all rows to the loop
		// below.
		fillMissing(run.dst)
	}
	if exponentsOf(run.dst).complete() {
		return
	}
	// Use scalar code for the rows that the vector code has left as NaN. It needs the step from
	// which t.fill has measured the totals of each row. A short window is measured from its own
	// newest step. Longer windows come in groups of run.length rows, which share the oldest step of
	// the group's first window.
	for i, origin := 0, -1; i < rows; i++ {
		if run.length <= shortWindow {
			origin = i
		} else if origin < i {
			origin += run.length
		}
		if !math.IsNaN(run.dst[i]) {
			continue
		}
		x := run.x[i:][:run.length]
		result, ok := w.totalsResult(&momentTotals{n, t.x[i], t.y[i], t.xx[i], t.yy[i], t.xy[i]}, x, origin-i)
		if !ok {
			result = r.moments(w, x, run.y[i:][:run.length])
		}
		run.dst[i] = result
	}
}

// accuracyLimits passes the constants of totalsResult and correlation to the assembly code.
type accuracyLimits struct{ cancellation, squaredShare, minScale, maxScale, perfectSquare, one float64 }

var momentLimits = accuracyLimits{maxCancellation, minSquaredShare, minScale, maxScale, perfectSquare, 1}

// fill computes the totals of a run. It uses the same origins as slideMoments, so that the results
// have the same bits. If onlyX is true, the totals that involve y may be left out.
func (r *runTotals) fill(run *windowRun, onlyX bool) {
	if run.length <= shortWindow {
		shortTotals(r, run.x, run.y, run.length)
		return
	}
	for first := 0; first < len(run.dst); first += run.length {
		end := min(first+run.length, len(run.dst))
		addSquares(run.x[first:], run.length-1, r.x[first:end], r.xx[first:end])
		if !onlyX {
			addProducts(run.x[first:], run.y[first:], run.length-1, r.y[first:end], r.yy[first:end], r.xy[first:end])
		}
	}
}

// addSquares is like addTotals, for the first argument only. It covers the windows of a run that
// contain the origin. The window of sums[i] and squares[i] is the steps from i to origin+i.
func addSquares(x []float64, origin int, sums, squares []float64) {
	var total, xx float64
	squares = squares[:len(sums)]
	originX := x[origin]
	for i := origin; i >= 0; i-- {
		a := x[i] - originX
		total, xx = total+a, xx+float64(a*a)
		if i < len(sums) {
			sums[i], squares[i] = total, xx
		}
	}
	total, xx = 0, 0
	for i, v := range x[origin:][:len(sums)] {
		a := v - originX
		total, xx = total+a, xx+float64(a*a)
		sums[i] += total
		squares[i] += xx
	}
}

// addProducts is like addSquares for the second argument. It also sums the products of both
// arguments.
func addProducts(x, y []float64, origin int, sums, squares, products []float64) {
	var total, yy, xy float64
	squares, products = squares[:len(sums)], products[:len(sums)]
	originX, originY := x[origin], y[origin]
	for i := origin; i >= 0; i-- {
		b := y[i] - originY
		total, yy, xy = total+b, yy+float64(b*b), xy+float64((x[i]-originX)*b)
		if i < len(sums) {
			sums[i], squares[i], products[i] = total, yy, xy
		}
	}
	total, yy, xy = 0, 0, 0
	x, y = x[origin:][:len(sums)], y[origin:][:len(sums)]
	for i := range sums {
		b := y[i] - originY
		total, yy, xy = total+b, yy+float64(b*b), xy+float64((x[i]-originX)*b)
		sums[i] += total
		squares[i] += yy
		products[i] += xy
	}
}
