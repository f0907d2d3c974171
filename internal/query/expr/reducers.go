package expr

// windowReducer computes functions of a window. Its values are ordered newest first, and may be
// missing. The result is missing if fewer than w.need are present.
type windowReducer struct {
	// direct computes one window. y is the second argument, if there is one.
	direct func(r *reducer, w *window, x, y []float64) float64
	// slide computes a chain of overlapping windows faster (slide.go).
	slide func(r *reducer, w *window, x, y []float64, chain []Window, dst []float64)
	// resumable completes a window after a tick (ticks.go). It is optional.
	resumable *resumable
	rounds    bool // slide rounds differently from direct, and so is not used for short windows
	timed     bool // the second argument is the time
}

var bySum = &windowReducer{
	resumable: resumableSum,
	direct:    func(r *reducer, w *window, x, _ []float64) float64 { return w.ofSum(r.sum(x)) },
	slide:     (*reducer).slideSum,
}

var byOrder = &windowReducer{direct: (*reducer).order, slide: (*reducer).slideOrder}

var byPlace = &windowReducer{
	direct: func(_ *reducer, w *window, x, _ []float64) float64 { return w.place(x) },
	slide:  (*reducer).slidePlace,
}

var byMoments = &windowReducer{direct: (*reducer).moments, slide: (*reducer).slideMoments, resumable: resumableMoments}

var byLine = &windowReducer{direct: (*reducer).moments, slide: (*reducer).slideMoments, timed: true}

var byDistance = &windowReducer{
	direct: func(r *reducer, w *window, x, _ []float64) float64 { return meanDistance(x, w.ofSum(r.sum(x))) },
	slide: func(r *reducer, w *window, x, _ []float64, chain []Window, dst []float64) {
		r.slideSum(w, x, nil, chain, dst)
		for _, of := range chain {
			dst[of.Row] = meanDistance(x[of.From:of.To], dst[of.Row])
		}
	},
}

var byExtreme = &windowReducer{
	resumable: resumableExtreme,
	direct:    func(_ *reducer, w *window, x, _ []float64) float64 { return w.ofExtreme(w.extremeOf(x)) },
	slide:     (*reducer).slideExtreme,
}

var bySearch = &windowReducer{
	resumable: resumableSearch,
	direct:    func(_ *reducer, w *window, x, _ []float64) float64 { return w.ifEnough(w.search(x)) },
	slide:     (*reducer).slideSearch,
}

var byProduct = &windowReducer{
	resumable: resumableProduct,
	rounds:    true,
	direct:    func(_ *reducer, w *window, x, _ []float64) float64 { return w.ofProduct(productOf(x)) },
	slide: func(r *reducer, w *window, x, _ []float64, chain []Window, dst []float64) {
		slideSummaries(&r.products, x, chain, func(i int) product { return factor(x[i]) },
			func(of Window, p product) { dst[of.Row] = w.ofProduct(p) })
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
	direct:    func(_ *reducer, w *window, x, _ []float64) float64 { return w.ifEnough(smooth(0, 0, x, w.param)) },
	slide:     (*reducer).slideSmoothing,
	rounds:    true,
}

var byWeights = &windowReducer{
	direct: func(_ *reducer, w *window, x, a []float64) float64 { return w.smoothBy(x, a) },
	slide:  (*reducer).slideSmoothing,
	rounds: true,
}
