package expr

import (
	"math"
	"slices"
)

// Sliding computes a chain of overlapping windows in time proportional to its steps. No method here
// subtracts a rounded value, so a value that has left a window leaves no error behind: sums are
// exact, order statistics keep the values, and the others merge summaries of adjacent ranges.

// stacks is the working memory of slideSummaries.
type stacks struct {
	extremes []extreme
	paths    []path
	smoothed []smoothed
	moments  []moments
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

func (r *reducer) slideSum(w *window, x, _ []float64, chain []Window, dst []float64) {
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

func (r *reducer) slideOrder(w *window, x, _ []float64, chain []Window, dst []float64) {
	from, to := chain[0].From, chain[0].To
	sorted := slices.DeleteFunc(append(r.values[:0], x[from:to]...), math.IsNaN)
	slices.Sort(sorted)
	for _, of := range chain {
		for ; from < of.From; from++ {
			if at, found := slices.BinarySearch(sorted, x[from]); found {
				sorted = slices.Delete(sorted, at, at+1)
			}
		}
		for ; to < of.To; to++ {
			if v := x[to]; v == v {
				at, _ := slices.BinarySearch(sorted, v)
				sorted = slices.Insert(sorted, at, v)
			}
		}
		smaller, _ := slices.BinarySearch(sorted, x[from])
		dst[of.Row] = w.ofOrder(len(sorted), x[from], smaller, func(k int) float64 { return sorted[k] })
	}
	r.values = sorted
}

// weakCorrelation is the correlation below which the products of a window cancel so far that merged
// summaries have too few correct digits.
const weakCorrelation = 1e-5

func (r *reducer) slideMoments(w *window, x, y []float64, chain []Window, dst []float64) {
	if w.fn == fnStdev {
		y = x
	}
	one := func(i int) (m moments) {
		if y[i] == y[i] {
			m = moments{n: 1, originX: x[i], originY: y[i]}
		}
		return m
	}
	slideSummaries(&r.stacks.moments, x, chain, one, func(of Window, m moments) {
		if math.Abs(m.xy) >= weakCorrelation*math.Sqrt(m.xx)*math.Sqrt(m.yy) {
			dst[of.Row] = w.ofMoments(m)
		} else {
			dst[of.Row] = r.direct(w, x, y, of)
		}
	})
}

// extreme is the newest maximum of n values.
type extreme struct {
	n, step int
	value   float64
}

func (e extreme) then(older extreme) extreme {
	n := e.n + older.n
	if e.n == 0 || older.n > 0 && older.value > e.value {
		e = older
	}
	e.n = n
	return e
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

// smoothed is the exponential mean of n values, started at the oldest.
type smoothed struct {
	n            int
	oldest, mean float64
	decay        float64 // the weight that remains, after these values, of the mean before them
}

func (s smoothed) then(older smoothed) smoothed {
	switch {
	case s.n == 0:
		return older
	case older.n == 0:
		return s
	}
	return smoothed{s.n + older.n, older.oldest, s.mean + float64(s.decay*(older.mean-s.oldest)), s.decay * older.decay}
}

// moments is the sums of the squares and products of n pairs' distances from their means. Each mean
// is kept as an offset from one of the values, so that a large common level costs no digits.
type moments struct {
	n                float64
	originX, originY float64
	offsetX, offsetY float64
	xx, yy, xy       float64
}

// then uses the pairwise update of Chan, Golub and LeVeque.
func (m moments) then(older moments) moments {
	switch {
	case m.n == 0:
		return older
	case older.n == 0:
		return m
	}
	dx, dy := (older.originX-m.originX)+(older.offsetX-m.offsetX), (older.originY-m.originY)+(older.offsetY-m.offsetY)
	share := older.n / (m.n + older.n)
	weight := m.n * share
	m.n += older.n
	m.offsetX, m.offsetY = m.offsetX+float64(dx*share), m.offsetY+float64(dy*share)
	m.xx += older.xx + float64(dx*dx*weight)
	m.yy += older.yy + float64(dy*dy*weight)
	m.xy += older.xy + float64(dx*dy*weight)
	return m
}
