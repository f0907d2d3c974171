package expr

import "math"

// Statistics of moments are computed in one pass, from the distances of a window's values from one
// of them. Equal values then have no distance, and a high common level costs no digits. If the
// totals cancel too far, the window is computed again with exact sums about its means.
//
// Functions of a line over time have the negated number of the step as their second argument.

// totals is the sums of the distances of n pairs from an origin, which is one of them, and of the
// squares and products of these distances.
type totals struct{ n, x, y, xx, yy, xy float64 }

const (
	// maxCancellation is how many times a sum of squares about the origin may exceed that about the
	// mean. The rounding error of the latter grows by this factor.
	maxCancellation = 1024
	// minSquaredShare is the square of the smallest ratio of a result to its terms that leaves
	// enough correct digits.
	minSquaredShare = 1e-10
)

// isDeviation reports whether the function needs only the moments of its first argument.
func (w *window) isDeviation() bool { return w.fn == fnStdev || w.fn == fnStdevP }

// divisor returns what divides the squares of n values in a variance.
func (w *window) divisor(n float64) float64 {
	if w.fn == fnStdevP {
		return n
	}
	return n - 1
}

// deviation is ofTotals for stdev and stdevp.
func (w *window) deviation(n, total, squares float64) (result float64, ok bool) {
	squares = float64(n * squares)
	centered := squares - float64(total*total)
	return math.Sqrt(centered / (n * w.divisor(n))), centered*maxCancellation-squares >= 0
}

// ofTotals returns the result of the window x, whose origin is at a step. ok is false if it is not
// accurate.
func (w *window) ofTotals(t *totals, x []float64, origin int) (result float64, ok bool) {
	n := t.n
	if int(n) < w.need {
		return missing, true
	}
	if w.isDeviation() {
		return w.deviation(n, t.x, t.xx)
	}
	// xx, yy and xy are n times the centered moments.
	squaresX, squaresY := float64(n*t.xx), float64(n*t.yy)
	xx, yy, xy := squaresX-float64(t.x*t.x), squaresY-float64(t.y*t.y), float64(n*t.xy)-float64(t.x*t.y)
	switch {
	case w.fn == fnWMA:
		weight := float64(w.steps(x) - origin)
		result = x[origin] + (float64(weight*t.x)+t.xy)/(float64(weight*n)+t.y)
		return finite(result), float64(result*result*n)-float64(minSquaredShare*t.xx) >= 0
	case !(xx*maxCancellation-squaresX >= 0 && yy*maxCancellation-squaresY >= 0):
		return 0, false
	case w.fn == fnTrend:
		result = x[origin] + (t.x+float64(xy/yy*(float64(float64(origin)*n)-t.y)))/n
		return finite(result), float64(result*result*n)-float64(minSquaredShare*t.xx) >= 0
	case !(float64(xy*xy)-float64(minSquaredShare*squaresX*squaresY) >= 0):
		return 0, false
	case w.fn == fnCov:
		return finite(xy / (n * (n - 1))), true
	case w.fn == fnCorr || w.fn == fnRSquare:
		result = correlation(xy, xx, yy)
		square := result * result
		if w.fn == fnRSquare {
			result = square
		}
		return result, !(square > doubtfulSquare && square < 1)
	}
	return finite(xy / yy), true
}

// steps returns the length of the window x, with the steps before the start of the history.
func (w *window) steps(x []float64) int { return max(len(x), w.walk.Count) }

// firstPair returns the first step at which both arguments have a value, or else len(x).
func firstPair(x, y []float64) (step int) {
	for step < len(x) && !(x[step] == x[step] && y[step] == y[step]) {
		step++
	}
	return step
}

// add adds the distances of some pairs from an origin.
func (t *totals) add(x, y []float64, originX, originY float64) {
	n, totalX, totalY, xx, yy, xy := t.n, t.x, t.y, t.xx, t.yy, t.xy
	for i, b := range y[:len(x)] {
		if a, b := x[i]-originX, b-originY; a == a && b == b {
			n, totalX, totalY = n+1, totalX+a, totalY+b
			xx, yy, xy = xx+float64(a*a), yy+float64(b*b), xy+float64(a*b)
		}
	}
	*t = totals{n, totalX, totalY, xx, yy, xy}
}

// moments computes one window. Short windows of periods are always exact. A window that
// resumableMoments can summarize adds its newest step last, so that both give the same bits.
func (r *reducer) moments(w *window, x, y []float64) float64 {
	if firstPair(x, y) == len(x) {
		return missing
	}
	older := int(bit(len(x) > shortWindow && w.row.reducer.resumable != nil))
	if origin := older + firstPair(x[older:], y[older:]); origin < len(x) && (w.daily || len(x) >= longWindow) {
		var t totals
		t.add(x[older:], y[older:], x[origin], y[origin])
		t.add(x[:older], y, x[origin], y[origin])
		if result, ok := w.ofTotals(&t, x, origin); ok {
			return result
		}
	}
	if w.isDeviation() {
		return r.exactDeviation(w, x)
	}
	return r.exactMoments(w, x, y)
}

func (r *reducer) exactDeviation(w *window, x []float64) float64 {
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
	return finite(math.Sqrt(max(s.total()-rest/n*rest, 0) / w.divisor(n)))
}

// exactMoments computes a window of pairs in two passes. x is the dependent argument.
func (r *reducer) exactMoments(w *window, x, y []float64) float64 {
	if w.row.reducer.timed {
		y = r.times // so that the mean rounds alike wherever the window begins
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
	if xs.n < w.need {
		return missing
	}
	n, meanX, meanY := float64(xs.n), xs.mean(), ys.mean()
	var xx, yy, restX, restY float64
	products.reset()
	for i, a := range x {
		if b := y[i]; a == a && b == b {
			a, b = a-meanX, b-meanY
			xx, yy = xx+float64(a*a), yy+float64(b*b)
			restX, restY = restX+a, restY+b
			products.add(float64(a * b))
		}
	}
	xx, yy = finite(xx-restX/n*restX), finite(yy-restY/n*restY)
	switch xy := products.total() - restX/n*restY; w.fn {
	case fnCov:
		return finite(xy / (n - 1))
	case fnCorr:
		return correlation(xy, xx, yy)
	case fnRSquare:
		c := correlation(xy, xx, yy)
		return c * c
	case fnWMA:
		return finite(meanX + xy/(n*(float64(w.steps(x))+meanY)))
	case fnTrend:
		return finite(meanX - float64(xy/yy*meanY))
	default:
		return finite(xy / yy)
	}
}

// deviations computes stdev or stdevp for the first windows together, one in each lane, if they are
// long, equally long and overlap no other. It returns their number.
func (r *reducer) deviations(w *window, x []float64, windows []Window, dst []float64) (n int) {
	first := x[windows[0].From:windows[0].To]
	if len(first) < max(longWindow, w.need) {
		return 0
	}
	of := [lanes][]float64{first[1:], first[1:], first[1:], first[1:]} // in the order of moments
	for ; n < min(lanes, len(windows)); n++ {
		values := x[windows[n].From:windows[n].To]
		if len(values) != len(first) || n+1 < len(windows) && windows[n+1].From < windows[n].To {
			break
		}
		of[n] = values[1:]
	}
	if n == 0 {
		return 0
	}
	var sums, sumsOfSquares [lanes]float64
	done := squareVectors(&of, &sums, &sumsOfSquares)
	for i, older := range of[:n] {
		values, total, squares := x[windows[i].From:windows[i].To], sums[i], sumsOfSquares[i]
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

// shortMoments computes each window of a chain from its own values, several at a time where they
// are consecutive.
func (r *reducer) shortMoments(w *window, x, y []float64, chain []Window, dst []float64) {
	for len(chain) > 0 {
		run, rows := chain[0], int32(1)
		for w.daily && int(rows) < len(chain) && chain[rows] == (Window{Row: run.Row + rows, From: run.From + rows, To: run.To + rows}) {
			rows++
		}
		run.More = rows - 1
		if !r.shortRunMoments(w, x, y, run, dst) {
			r.each(w, x, y, chain[:rows], dst)
		}
		chain = chain[rows:]
	}
}

// slideMoments takes the oldest pair of a window as the origin of all windows that contain it.
func (r *reducer) slideMoments(w *window, x, y []float64, chain []Window, dst []float64) {
	if isShort(chain) {
		r.shortMoments(w, x, y, chain, dst)
		return
	}
	for searched := int32(0); len(chain) > 0; {
		origin, newest := chain[0].To-1, max(chain[0].From, searched)
		for origin >= newest && !(x[origin] == x[origin] && y[origin] == y[origin]) {
			origin--
		}
		searched = chain[0].To
		n := 1
		if origin < newest {
			dst[chain[0].Row] = missing
		} else {
			n = sharing(chain, origin)
			r.aroundOrigin(w, x, y, int(origin), chain[:n], dst)
		}
		chain = chain[n:]
	}
}

// aroundOrigin computes windows that contain the oldest pair of the first one.
func (r *reducer) aroundOrigin(w *window, x, y []float64, origin int, windows []Window, dst []float64) {
	r.totals = sized(r.totals, len(windows))
	parts := r.totals
	addTotals(x, y, origin, windows, parts)
	for k, of := range windows {
		result, ok := w.ofTotals(&parts[k], x[of.From:of.To], origin-int(of.From))
		if !ok {
			result = r.direct(w, x, y, of)
		}
		dst[of.Row] = result
	}
}

// addTotals sums each window outwards from the origin: first the newer steps, then the older ones.
func addTotals(x, y []float64, origin int, windows []Window, dst []totals) {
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
