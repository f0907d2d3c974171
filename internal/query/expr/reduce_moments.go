package expr

import "math"

// This file computes the functions over time that are built from sums of squares and products:
// stdev, stdevp, cov, corr and beta, and the functions that relate the values to time, which are
// slope, trend, rsquare and wma. For the second group, the second argument y is the negated step
// number, so that y grows with time. A pair is the values of x and y at one step, if neither value
// is missing. A chain is a sequence of overlapping windows (reduce.go).
//
// There are two methods:
//
//   - The one-pass method picks a pair of the window as the origin, and sums the distances of all
//     pairs from that origin (momentTotals). Equal values then have a distance of exactly 0, and a
//     large common offset costs no precision: 1000001 and 1000002 are summed as 0 and 1. The
//     formulas subtract these totals from each other, which can cancel most of their digits, so
//     totalsResult checks the accuracy of each result.
//   - The two-pass method is the slower fallback. It computes the means first, and then sums the
//     distances from the means (exactDeviation and exactMoments).

// momentTotals holds sums over n pairs of values. x and y sum the distances of the pairs from the
// origin. xx, yy and xy sum the squares and products of those distances.
type momentTotals struct{ n, x, y, xx, yy, xy float64 }

const (
	// The sum of squares about the mean is found by subtracting from the sum of squares about the
	// origin. If the result is k times smaller, its relative rounding error is k times larger.
	// maxCancellation is the largest k that is accepted.
	maxCancellation = 1024
	// minSquaredShare limits the cancellation in a result that is a difference of terms. The result
	// has enough correct digits if (result / size of its terms)^2 is at least minSquaredShare.
	minSquaredShare = 1e-10
)

// isDeviation reports whether the function is a standard deviation, which needs only the moments of
// one argument.
func (w *window) isDeviation() bool { return w.fn == fnStdev || w.fn == fnStdevP }

// divisor returns the denominator of the variance of n values.
func (w *window) divisor(n float64) float64 {
	if w.fn == fnStdevP {
		return n
	}
	return n - 1
}

// deviation computes stdev or stdevp of n values from the sum of their distances from the origin
// (total) and the sum of the squares of those distances. ok is false if the result would be
// inaccurate.
func (w *window) deviation(n, total, squares float64) (result float64, ok bool) {
	squares = float64(n * squares)
	// centered is n times the sum of squares about the mean.
	centered := squares - float64(total*total)
	return math.Sqrt(centered / (n * w.divisor(n))), centered*maxCancellation-squares >= 0
}

// totalsResult computes the result of one window from its totals. x holds the values of the window,
// newest first, and x[origin] is the value from which the totals were measured. ok is false if the
// result would be inaccurate.
func (w *window) totalsResult(t *momentTotals, x []float64, origin int) (result float64, ok bool) {
	n := t.n
	if int(n) < w.minValues {
		return missing, true
	}
	if w.isDeviation() {
		return w.deviation(n, t.x, t.xx)
	}
	// xx, yy and xy are n times the sums of squares and products about the means. The accuracy
	// checks below are written so that NaN fails them.
	squaresX, squaresY := float64(n*t.xx), float64(n*t.yy)
	xx := squaresX - float64(t.x*t.x)
	yy := squaresY - float64(t.y*t.y)
	xy := float64(n*t.xy) - float64(t.x*t.y)
	switch {
	case w.fn == fnWMA:
		// wma is sum(weight * x) / sum(weight), where the weight of a step is fullLength minus the
		// step. That equals originWeight plus the step's distance in y from the origin, so the
		// numerator is originWeight*t.x + t.xy, and the denominator is originWeight*n + t.y.
		originWeight := float64(w.fullLength(x) - origin)
		result = x[origin] + (float64(originWeight*t.x)+t.xy)/(float64(originWeight*n)+t.y)
		return finite(result), float64(result*result*n)-float64(minSquaredShare*t.xx) >= 0
	case !(xx*maxCancellation-squaresX >= 0 && yy*maxCancellation-squaresY >= 0):
		// The origin is too far from the means, so xx or yy has lost too many digits.
		return 0, false
	case w.fn == fnTrend:
		// trend is the value of the least-squares line at step 0: the mean of x, plus the slope
		// xy/yy times the time from the mean of y to step 0. Step 0 lies origin steps after the
		// origin.
		result = x[origin] + (t.x+float64(xy/yy*(float64(float64(origin)*n)-t.y)))/n
		return finite(result), float64(result*result*n)-float64(minSquaredShare*t.xx) >= 0
	case !(float64(xy*xy)-float64(minSquaredShare*squaresX*squaresY) >= 0):
		// xy is so small, compared with its terms, that it is mostly rounding error.
		return 0, false
	case w.fn == fnCov:
		return finite(xy / (n * (n - 1))), true
	case w.fn == fnCorr || w.fn == fnRSquare:
		result = correlation(xy, xx, yy)
		square := result * result
		if w.fn == fnRSquare {
			result = square
		}
		// A correlation that is almost perfect may be a perfect correlation with rounding errors,
		// and only the two-pass method can tell.
		return result, !(square > doubtfulSquare && square < 1)
	}
	// The remaining functions are beta and slope.
	return finite(xy / yy), true
}

// fullLength returns the length of the window x, including the steps that lie before the start of
// the history.
func (w *window) fullLength(x []float64) int { return max(len(x), w.walk.Count) }

// firstPair returns the first step at which both arguments have a value, or else len(x).
func firstPair(x, y []float64) (step int) {
	for step < len(x) && !(x[step] == x[step] && y[step] == y[step]) {
		step++
	}
	return step
}

// add accumulates the distances of the pairs (x[i], y[i]) from an origin. It skips steps with a
// missing value. The totals are copied to local variables so that they stay in registers.
func (m *momentTotals) add(x, y []float64, originX, originY float64) {
	n, totalX, totalY, xx, yy, xy := m.n, m.x, m.y, m.xx, m.yy, m.xy
	for i, b := range y[:len(x)] {
		if a, b := x[i]-originX, b-originY; a == a && b == b {
			n, totalX, totalY = n+1, totalX+a, totalY+b
			xx, yy, xy = xx+float64(a*a), yy+float64(b*b), xy+float64(a*b)
		}
	}
	*m = momentTotals{n, totalX, totalY, xx, yy, xy}
}

// moments computes one window. It tries the one-pass method if the clock is daily or the window has
// at least longWindow steps. Otherwise, or if that result is inaccurate, it uses the two-pass
// method.
//
// After a tick, resumableMoments adds the new value at step 0 to the cached totals of the older
// steps. Its result must have the same bits as the result of moments. For a window that can be
// resumed, moments therefore also takes its origin from the older steps, and adds step 0 last.
func (r *reducerState) moments(w *window, x, y []float64) float64 {
	if firstPair(x, y) == len(x) {
		return missing
	}
	// postponed is the number of newest steps that are added last: 1 if the window can be resumed,
	// and otherwise 0.
	canResume := len(x) > shortWindow && w.function.reducer.resumable != nil
	postponed := int(bit(canResume))
	origin := postponed + firstPair(x[postponed:], y[postponed:])
	if origin < len(x) && (w.daily || len(x) >= longWindow) {
		var t momentTotals
		t.add(x[postponed:], y[postponed:], x[origin], y[origin])
		t.add(x[:postponed], y, x[origin], y[origin])
		if result, ok := w.totalsResult(&t, x, origin); ok {
			return result
		}
	}
	if w.isDeviation() {
		return r.exactDeviation(w, x)
	}
	return r.exactMoments(w, x, y)
}

// exactDeviation computes the standard deviation of one window in two passes.
func (r *reducerState) exactDeviation(w *window, x []float64) float64 {
	s := r.sum(x)
	if s.n < w.minValues {
		return missing
	}
	// meanDrift sums the distances from the rounded mean, and would be 0 for the exact mean. It
	// corrects for the rounding of the mean, which matters if the values have a large common
	// offset.
	mean, n := s.mean(), float64(s.n)
	meanDrift := 0.0
	s.reset()
	for _, v := range x {
		if v == v {
			s.addSquaredDistance(v, mean)
			meanDrift += v - mean
		}
	}
	return finite(math.Sqrt(max(s.total()-meanDrift/n*meanDrift, 0) / w.divisor(n)))
}

// exactMoments computes a window of pairs in two passes. In a regression, x is the dependent
// variable and y is the independent variable.
func (r *reducerState) exactMoments(w *window, x, y []float64) float64 {
	if w.function.reducer.timed {
		// The function relates x to time. Count the time from the newest step of this window, so
		// that the mean of y rounds alike wherever the window lies in its chain.
		y = r.times
	}
	xs, ys, products := &r.sums[0], &r.sums[1], &r.sums[2]
	xs.reset()
	ys.reset()
	for i, a := range x {
		if b := y[i]; a == a && b == b {
			xs.add(a)
			ys.add(b)
		}
	}
	if xs.n < w.minValues {
		return missing
	}
	n, meanX, meanY := float64(xs.n), xs.mean(), ys.mean()
	// driftX and driftY correct for the rounding of the means, as meanDrift does in exactDeviation.
	var xx, yy, driftX, driftY float64
	products.reset()
	for i, a := range x {
		if b := y[i]; a == a && b == b {
			a, b = a-meanX, b-meanY
			xx, yy = xx+float64(a*a), yy+float64(b*b)
			driftX, driftY = driftX+a, driftY+b
			products.add(float64(a * b))
		}
	}
	xx, yy = finite(xx-driftX/n*driftX), finite(yy-driftY/n*driftY)
	xy := products.total() - driftX/n*driftY
	switch w.fn {
	case fnCov:
		return finite(xy / (n - 1))
	case fnCorr:
		return correlation(xy, xx, yy)
	case fnRSquare:
		c := correlation(xy, xx, yy)
		return c * c
	case fnWMA:
		// The weight of a step is fullLength + y, so the mean weight is fullLength + meanY.
		return finite(meanX + xy/(n*(float64(w.fullLength(x))+meanY)))
	case fnTrend:
		// Follow the line from the means to step 0, where y is 0.
		return finite(meanX - float64(xy/yy*meanY))
	default:
		// The remaining functions are beta and slope.
		return finite(xy / yy)
	}
}

// deviations computes stdev or stdevp for the first few windows together, with one window in each
// vector lane. It takes only windows that have the same length, of at least longWindow steps, and
// that do not overlap the next window. It returns the number of windows that it has computed.
func (r *reducerState) deviations(w *window, x []float64, windows []Window, dst []float64) (n int) {
	first := x[windows[0].From:windows[0].To]
	if len(first) < max(longWindow, w.minValues) {
		return 0
	}
	// Each lane omits the newest step, which is added last, as it is in moments. A lane without a
	// window of its own repeats the first window, and its totals are ignored.
	laneValues := [lanes][]float64{first[1:], first[1:], first[1:], first[1:]}
	for ; n < min(lanes, len(windows)); n++ {
		values := x[windows[n].From:windows[n].To]
		overlapsNext := n+1 < len(windows) && windows[n+1].From < windows[n].To
		if len(values) != len(first) || overlapsNext {
			break
		}
		laneValues[n] = values[1:]
	}
	if n == 0 {
		return 0
	}
	var sums, sumsOfSquares [lanes]float64
	done := squareVectors(&laneValues, &sums, &sumsOfSquares)
	for i, older := range laneValues[:n] {
		values := x[windows[i].From:windows[i].To]
		total, squares := sums[i], sumsOfSquares[i]
		// Add the older steps that the vector loop has left over, and then the newest step. The
		// origin is older[0].
		for _, rest := range [...][]float64{older[done:], values[:1]} {
			for _, v := range rest {
				v -= older[0]
				total, squares = total+v, squares+float64(v*v)
			}
		}
		result, ok := w.deviation(float64(len(values)), total, squares)
		if !ok {
			result = r.moments(w, values, values)
		}
		dst[windows[i].Row] = result
	}
	return n
}

// shortMoments computes a chain of short windows, each from its own values (see shortWindow). With
// a daily clock, it hands regular sequences such as [0, 5), [1, 6), [2, 7) to vector code, which
// calls such a sequence a run (slide_runs_amd64.go).
func (r *reducerState) shortMoments(w *window, x, y []float64, chain []Window, dst []float64) {
	for len(chain) > 0 {
		run, rows := chain[0], int32(1)
		for w.daily && int(rows) < len(chain) &&
			chain[rows] == (Window{Row: run.Row + rows, From: run.From + rows, To: run.To + rows}) {
			rows++
		}
		run.More = rows - 1
		computed := r.shortRunMoments(w, x, y, run, dst)
		if !computed {
			r.reduceEach(w, x, y, chain[:rows], dst)
		}
		chain = chain[rows:]
	}
}

// slideMoments computes a chain of windows. It takes the oldest pair of the first window as the
// origin for all windows that contain that pair, and then repeats with the remaining windows.
func (r *reducerState) slideMoments(w *window, x, y []float64, chain []Window, dst []float64) {
	if isShort(chain) {
		r.shortMoments(w, x, y, chain, dst)
		return
	}
	// The steps below searchedTo need no second search for an origin: each either has no pair, or
	// is newer than all remaining windows.
	for searchedTo := int32(0); len(chain) > 0; {
		origin, newest := chain[0].To-1, max(chain[0].From, searchedTo)
		for origin >= newest && !(x[origin] == x[origin] && y[origin] == y[origin]) {
			origin--
		}
		searchedTo = chain[0].To
		computed := 1
		if origin < newest {
			// The window has no pair.
			dst[chain[0].Row] = missing
		} else {
			computed = countContaining(chain, origin)
			r.aroundOrigin(w, x, y, int(origin), chain[:computed], dst)
		}
		chain = chain[computed:]
	}
}

// aroundOrigin computes windows that all contain the step origin, which is the oldest pair of the
// first window.
func (r *reducerState) aroundOrigin(w *window, x, y []float64, origin int, windows []Window, dst []float64) {
	r.totals = resized(r.totals, len(windows))
	parts := r.totals
	addTotals(x, y, origin, windows, parts)
	for k, bounds := range windows {
		result, ok := w.totalsResult(&parts[k], x[bounds.From:bounds.To], origin-int(bounds.From))
		if !ok {
			result = r.direct(w, x, y, bounds)
		}
		dst[bounds.Row] = result
	}
}

// addTotals stores the totals of each window in dst. It sums outwards from the origin, so that no
// value is ever subtracted. The first loop extends the totals towards the present, from the last
// window to the first. The second loop adds the older steps, from the first window to the last.
func addTotals(x, y []float64, origin int, windows []Window, dst []momentTotals) {
	y, dst = y[:len(x)], dst[:len(windows)]
	originX, originY := x[origin], y[origin]
	var n, totalX, totalY, xx, yy, xy float64
	for k, i := len(windows)-1, origin; k >= 0; k-- {
		for ; i >= int(windows[k].From); i-- {
			if a, b := x[i]-originX, y[i]-originY; a == a && b == b {
				n, totalX, totalY = n+1, totalX+a, totalY+b
				xx, yy, xy = xx+float64(a*a), yy+float64(b*b), xy+float64(a*b)
			}
		}
		t := &dst[k]
		t.n, t.x, t.y, t.xx, t.yy, t.xy = n, totalX, totalY, xx, yy, xy
	}
	n, totalX, totalY, xx, yy, xy = 0, 0, 0, 0, 0, 0
	for k, i := 0, int(windows[0].To); k < len(windows); k++ {
		for ; i < int(windows[k].To); i++ {
			if a, b := x[i]-originX, y[i]-originY; a == a && b == b {
				n, totalX, totalY = n+1, totalX+a, totalY+b
				xx, yy, xy = xx+float64(a*a), yy+float64(b*b), xy+float64(a*b)
			}
		}
		t := &dst[k]
		t.n, t.x, t.y = t.n+n, t.x+totalX, t.y+totalY
		t.xx, t.yy, t.xy = t.xx+xx, t.yy+yy, t.xy+xy
	}
}
