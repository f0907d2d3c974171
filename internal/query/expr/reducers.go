package expr

// This file is the table of reducers. Functions over time that need the same kind of work share one
// windowReducer, and functions_table.go assigns a reducer to each function. reduce.go defines the
// terms, and chooses between the algorithms of a reducer.

// windowReducer holds the algorithms for one family of functions over a window. The values of a
// window are ordered newest first, and may be missing. The result is missing if fewer than
// window.minValues are present.
type windowReducer struct {
	// direct computes one window. y is the second argument, if there is one.
	direct func(r *reducerState, w *window, x, y []float64) float64
	// slide computes a chain of overlapping windows faster (slide.go).
	slide func(r *reducerState, w *window, x, y []float64, chain []Window, dst []float64)
	// resumable recomputes a window after a tick without reading its older steps (ticks.go). It is
	// optional.
	resumable *resumableReducer
	// rounds is true if sliding has other rounding errors than the direct computation. Short
	// windows then do not slide (see shortWindow).
	rounds bool
	// timed is true if the function relates its one argument to time, as slope does. The reducer
	// then receives the time of each step as y: 0, -1, -2 and so on.
	timed bool
}

// bySum computes sum, cumsum, mean and count.
var bySum = &windowReducer{
	resumable: resumableSum,
	direct:    func(r *reducerState, w *window, x, _ []float64) float64 { return w.sumResult(r.sum(x)) },
	slide:     (*reducerState).slideSum,
}

// byOrder computes median and quantile.
var byOrder = &windowReducer{direct: (*reducerState).orderStatistic, slide: (*reducerState).slideOrder}

// byPercentile computes pct and midpct, which find the place of the newest value in the sorted
// window.
var byPercentile = &windowReducer{
	direct: func(_ *reducerState, w *window, x, _ []float64) float64 { return w.percentile(x) },
	slide:  (*reducerState).slidePlace,
}

// byMoments computes stdev, stdevp, corr, cov and beta.
var byMoments = &windowReducer{direct: (*reducerState).moments, slide: (*reducerState).slideMoments, resumable: resumableMoments}

// byLine computes slope, trend, rsquare and wma, which relate the values to time.
var byLine = &windowReducer{direct: (*reducerState).moments, slide: (*reducerState).slideMoments, timed: true}

// byDistance computes avedev, the mean distance of the values from their mean. The means can slide,
// but the distances must be summed for each window.
var byDistance = &windowReducer{
	direct: func(r *reducerState, w *window, x, _ []float64) float64 {
		return meanDistance(x, w.sumResult(r.sum(x)))
	},
	slide: func(r *reducerState, w *window, x, _ []float64, chain []Window, dst []float64) {
		r.slideSum(w, x, nil, chain, dst)
		for _, bounds := range chain {
			dst[bounds.Row] = meanDistance(x[bounds.From:bounds.To], dst[bounds.Row])
		}
	},
}

// byExtreme computes min, max, argmin and argmax.
var byExtreme = &windowReducer{
	resumable: resumableExtreme,
	direct:    func(_ *reducerState, w *window, x, _ []float64) float64 { return w.extremeResult(w.extremeOf(x)) },
	slide:     (*reducerState).slideExtreme,
}

// bySearch computes the functions since(c, w) and last(x, w).
var bySearch = &windowReducer{
	resumable: resumableSearch,
	direct:    func(_ *reducerState, w *window, x, _ []float64) float64 { return w.ifEnough(w.search(x)) },
	slide:     (*reducerState).slideSearch,
}

// byProduct computes product.
var byProduct = &windowReducer{
	resumable: resumableProduct,
	rounds:    true,
	direct:    func(_ *reducerState, w *window, x, _ []float64) float64 { return w.productResult(productOf(x)) },
	slide: func(r *reducerState, w *window, x, _ []float64, chain []Window, dst []float64) {
		slideSummaries(&r.products, x, chain, func(i int) productSummary { return factor(x[i]) },
			func(bounds Window, p productSummary) { dst[bounds.Row] = w.productResult(p) })
	},
}

// byDrawdown computes drawdown.
var byDrawdown = &windowReducer{
	resumable: resumableDrawdown,
	direct:    func(_ *reducerState, w *window, x, _ []float64) float64 { return w.drawdownResult(drawdownOf(x)) },
	slide: func(r *reducerState, w *window, x, _ []float64, chain []Window, dst []float64) {
		slideSummaries(&r.paths, x, chain, func(i int) drawdownSummary { return drawdownSummary{n: 1, high: x[i], low: x[i]} },
			func(bounds Window, p drawdownSummary) { dst[bounds.Row] = w.drawdownResult(p) })
	},
}

// bySmoothing computes ema and rma, which are exponential means with a fixed weight.
var bySmoothing = &windowReducer{
	resumable: resumableSmoothing,
	direct:    func(_ *reducerState, w *window, x, _ []float64) float64 { return w.ifEnough(w.smooth(0, 0, x)) },
	slide:     (*reducerState).slideExponentialMean,
	rounds:    true,
}

// byWeights computes smooth, which is an exponential mean with a weight for each step.
var byWeights = &windowReducer{
	direct: func(_ *reducerState, w *window, x, a []float64) float64 { return w.smoothBy(x, a) },
	slide:  (*reducerState).slideSmoothing,
	rounds: true,
}
