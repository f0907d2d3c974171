package expr

// windowReducer computes functions of a window. Its values are ordered newest first, and may be
// missing. The result is missing if fewer than w.need are present.
type windowReducer struct {
	// direct computes one window. y is the second argument, if there is one.
	direct func(r *reducer, w *window, x, y []float64) float64
	// slide computes a chain of overlapping windows faster (slide.go). It is optional.
	slide func(r *reducer, w *window, x, y []float64, chain []Window, dst []float64)
	// resumable completes a window after a tick (ticks.go). It is optional.
	resumable *resumable
}

var bySum = &windowReducer{
	resumable: resumableSum,
	direct:    func(r *reducer, w *window, x, _ []float64) float64 { return w.ofSum(r.sum(x)) },
	slide:     (*reducer).slideSum,
}

var byOrder = &windowReducer{direct: (*reducer).order, slide: (*reducer).slideOrder}

var byVariance = &windowReducer{
	direct: func(r *reducer, w *window, x, _ []float64) float64 {
		if m, ok := quickVariance(x); ok {
			return w.ofMoments(m)
		}
		return r.stdev(w, x)
	},
	slide: (*reducer).slideMoments,
}

var byMoments = &windowReducer{
	direct: func(r *reducer, w *window, x, y []float64) float64 {
		m, ok := quickMoments(x, y)
		if !ok {
			m = r.moments(x, y)
		}
		return w.ofMoments(m)
	},
	slide: (*reducer).slideMoments,
}

var byExtreme = &windowReducer{
	resumable: resumableExtreme,
	direct:    func(_ *reducer, w *window, x, _ []float64) float64 { return w.ofExtreme(extremeOf(x, w.sign()), 0) },
	slide: func(r *reducer, w *window, x, _ []float64, chain []Window, dst []float64) {
		sign := w.sign()
		slideSummaries(&r.extremes, x, chain, func(i int) extreme { return extreme{1, i, sign * x[i]} },
			func(of Window, e extreme) { dst[of.Row] = w.ofExtreme(e, int(of.From)) })
	},
}

var byPath = &windowReducer{
	resumable: resumablePath,
	direct:    func(_ *reducer, w *window, x, _ []float64) float64 { return w.ofPath(pathOf(x)) },
	slide: func(r *reducer, w *window, x, _ []float64, chain []Window, dst []float64) {
		slideSummaries(&r.paths, x, chain, func(i int) path { return path{n: 1, high: x[i], low: x[i]} },
			func(of Window, p path) { dst[of.Row] = w.ofPath(p) })
	},
}

var bySmoothing = &windowReducer{
	resumable: resumableSmoothing,
	direct:    func(_ *reducer, w *window, x, _ []float64) float64 { return w.ofSmoothed(smooth(0, 0, x, w.param)) },
	slide: func(r *reducer, w *window, x, _ []float64, chain []Window, dst []float64) {
		slideSummaries(&r.smoothed, x, chain, func(i int) smoothed { return smoothed{1, x[i], x[i], 1 - w.param} },
			func(of Window, s smoothed) {
				if s.n >= w.need {
					dst[of.Row] = finite(s.mean)
				}
			})
	},
}
