package expr

import "math"

// A run is the windows of consecutive rows that have one length and begin at consecutive steps
// (Window.More). If a run has no missing value, vector instructions compute several rows at a time.
// The results have the same bits as those of a chain (slide.go), which takes all other windows.

// windowRun is a run. The window of dst[i] is the steps [i, i+length).
type windowRun struct {
	x, y, dst []float64 // y may be empty
	length    int
	sizes     exponents // of x
}

// complete reports whether no value is missing.
func (e exponents) complete() bool { return e.top <= maxExponent }

// reduceRuns computes the first windows while they are runs that overlap no other window. It
// returns the remaining windows.
func (r *reducer) reduceRuns(w *window, x, y []float64, windows []Window, dst []float64) []Window {
	for hasRunVectors && w.daily && len(windows) > 0 {
		of := windows[0]
		if of.More+1 < lanes || len(windows) > 1 && windows[1].From < of.To+of.More {
			break
		}
		run := windowRun{x: x[of.From : of.To+of.More], dst: dst[of.Row:][:of.More+1], length: int(of.To - of.From)}
		if len(y) > 0 {
			run.y = y[of.From : of.To+of.More]
		}
		if !r.reduceRun(w, &run) {
			break
		}
		windows = windows[1:]
	}
	return windows
}

// reduceRun computes a run, and reports whether it could.
func (r *reducer) reduceRun(w *window, run *windowRun) bool {
	switch w.row.reducer {
	case bySum:
		return run.prepare(w.need) && r.runSums(w, run)
	case byExtreme:
		return run.prepare(w.need) && r.runExtremes(w, run)
	case byOrder:
		return run.prepare(w.need) && r.runOrder(w, run)
	case byMoments, byLine:
		if run.prepare(w.need) {
			r.runMoments(w, run)
			return true
		}
	}
	return false
}

// shortRunMoments computes the moments of a run of short windows, and reports whether it could.
func (r *reducer) shortRunMoments(w *window, x, y []float64, of Window, dst []float64) bool {
	length := int(of.To - of.From)
	if !hasRunVectors || of.More+1 < lanes || length < w.need || length > shortWindow {
		return false
	}
	r.runMoments(w, &windowRun{x: x[of.From : of.To+of.More], y: y[of.From : of.To+of.More], dst: dst[of.Row:][:of.More+1], length: length})
	return true
}

// prepare reports whether vector instructions can compute the run. It first removes the rows that
// are missing because their oldest value is, as a return is at the start of a history.
func (w *windowRun) prepare(need int) bool {
	for need == w.length && len(w.dst) > 0 && math.IsNaN(w.x[len(w.x)-1]) {
		w.dst[len(w.dst)-1] = missing
		w.x, w.dst = w.x[:len(w.x)-1], w.dst[:len(w.dst)-1]
	}
	if len(w.dst) < lanes || w.length < max(need, 2) {
		return false
	}
	w.sizes = exponentsOf(w.x)
	return w.sizes.complete() && (len(w.y) == 0 || &w.y[0] == &w.x[0] || exponentsOf(w.y[:len(w.x)]).complete())
}

// runSums is slideSum for a run.
func (r *reducer) runSums(w *window, run *windowRun) bool {
	n := len(run.x)
	splitter, ok := run.sizes.splitter(n)
	if !ok {
		return false
	}
	r.values = sized(r.values, 2*(n+1))
	high, low := r.values[:n+1], r.values[n+1:]
	high[0], low[0] = 0, 0
	prefixSums(high[1:], low[1:], run.x[:n&^(lanes-1)], splitter)
	for i := n &^ (lanes - 1); i < n; i++ {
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

// runExtremes computes min and max. Each pass doubles the number of steps that a value covers.
func (r *reducer) runExtremes(w *window, run *windowRun) bool {
	if w.fn == fnArgmin || w.fn == fnArgmax {
		return false
	}
	combine := pairMaxima
	if w.fn == fnMin {
		combine = pairMinima
	}
	x, covered := run.x, 1
	r.values = sized(r.values, 2*len(x))
	next, spare := r.values[:len(x)], r.values[len(x):]
	for ; 2*covered < run.length; covered *= 2 {
		next = next[:len(x)-covered]
		combine(next, x, covered)
		x, next, spare = next, spare, next
	}
	combine(run.dst, x, run.length-covered)
	return true
}

// maxLaneSorted is the length up to which runOrder is faster than slideOrder.
const maxLaneSorted = 64

// runOrder computes medians and quantiles. Each lane takes a part of the rows, and keeps the values
// of its window sorted. Infinities fill the window before its first values enter.
func (r *reducer) runOrder(w *window, run *windowRun) bool {
	if run.length > min(maxLaneSorted, len(run.dst)) {
		return false
	}
	var sorted [maxLaneSorted + 1][lanes]float64
	var first [lanes]int // the parts may overlap
	rows, inf := (len(run.dst)+lanes-1)/lanes, math.Inf(1)
	for k := range first {
		first[k] = min(k*rows, len(run.dst)-rows)
	}
	for i := range run.length + 1 {
		sorted[i] = [lanes]float64{inf, inf, inf, inf} //nolint:gosec // run.length is at most maxLaneSorted
	}
	r.dealt = sized(r.dealt, rows+run.length-1)
	steps := r.dealt
	for k, from := range first {
		for i, v := range run.x[from:][:len(steps)] {
			steps[i][k] = v
		}
	}
	leaving := &sorted[run.length]
	for i := range steps {
		replaceInLanes(sorted[:min(i+1, run.length)+1], leaving, &steps[i])
		row := i + 1 - run.length
		if row < 0 {
			continue
		}
		leaving = &steps[row]
		for k, from := range first {
			run.dst[from+row] = w.ofOrder(run.length, func(i int) float64 { return sorted[i][k] })
		}
	}
	return true
}

// runTotals is the totals of a run's windows, by row.
type runTotals struct{ x, y, xx, yy, xy []float64 }

// runMoments is slideMoments for a run. The run may have missing values if its windows are short:
// they make the totals NaN, which ofTotals rejects.
func (r *reducer) runMoments(w *window, run *windowRun) {
	rows, n := len(run.dst), float64(run.length)
	r.values = sized(r.values, 5*rows)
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
		fillMissing(run.dst)
	}
	if exponentsOf(run.dst).complete() {
		return
	}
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
		result, ok := w.ofTotals(&totals{n, t.x[i], t.y[i], t.xx[i], t.yy[i], t.xy[i]}, x, origin-i)
		if !ok {
			result = r.moments(w, x, run.y[i:][:run.length])
		}
		run.dst[i] = result
	}
}

// accuracyLimits gives vector instructions the constants of ofTotals and of correlation.
type accuracyLimits struct{ cancellation, squaredShare, minScale, maxScale, perfectSquare, one float64 }

var momentLimits = accuracyLimits{maxCancellation, minSquaredShare, minScale, maxScale, perfectSquare, 1}

// fill computes the totals about the origins that a chain would use.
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

// addSquares is addTotals for the first argument of a run's windows that contain the origin.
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

// addProducts is addSquares for the second argument, with the products of both arguments.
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
