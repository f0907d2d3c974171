package expr

import "math"

// This file lists the implementations of the functions that package syntax declares. The compiler,
// costs, notices, display formats, the shell's completion and the console's lists all read this
// table. Each row is a struct that functions.go documents. These are its most common fields:
//
//   - example: a call that identifies the signature that the row implements.
//   - display: the format of the result. likeFirst copies it from the first argument, likeAll from
//     all arguments if they agree, and likeRest from all arguments but the first.
//   - steps: the number of reports that a function without a window reads, as a factor of its cost.
//   - scaleFree: the result does not scale with the arguments, as a growth rate does not.
//   - reducer: the algorithm for a window. For example, byLine relates the values to time, and
//     byDistance measures their distances from their mean.
//   - sample: the algorithm for a function of the universe.

// valueFunctions returns the functions that compute a result from values of the same row.
func valueFunctions() []*function {
	return []*function{
		{example: "abs(x)", compile: unary(codeAbs), display: likeFirst},
		{example: "round(x, 2)", compile: unary(codeRound), display: likeFirst},
		{example: "floor(x)", scalar: math.Floor, display: likeFirst},
		{example: "ceil(x)", scalar: math.Ceil, display: likeFirst},
		{example: "sign(x)", scalar: sign, scaleFree: true},
		{example: "sqrt(x)", scalar: math.Sqrt, slow: true},
		{example: "ln(x)", scalar: math.Log, slow: true},
		{example: "log(x)", scalar: math.Log, slow: true},
		{example: "log10(x)", scalar: math.Log10, slow: true},
		{example: "exp(x)", scalar: math.Exp, slow: true},
		{example: "min(a, b, ...)", id: fnMin, compile: (*compiler).compileMinMax, display: likeAll},
		{example: "max(a, b, ...)", id: fnMax, compile: (*compiler).compileMinMax, display: likeAll},
		{example: "clip(x, low, high)", compile: (*compiler).compileClip, display: likeFirst},
		{example: "coalesce(a, b, ...)", compile: (*compiler).compileCoalesce, display: likeAll},
		{example: "if(condition, a, b)", compile: (*compiler).compileIf, display: likeRest},
		{example: "score(condition, condition, ...)", compile: (*compiler).compileScore},
		{example: "days(from, to)", compile: (*compiler).compileDays},
		{example: "lower(text)", compile: (*compiler).compileLower},
		{example: "date(tag)", compile: (*compiler).compileTagDate},
	}
}

// overTimeFunctions returns the functions over time. The first group has no reducer, and is
// compiled case by case (compile_periods.go). Each function of the second group reduces a window
// with one of the reducers in reducers.go.
func overTimeFunctions() []*function {
	return []*function{
		{example: "yoy(x)", id: fnYoY, steps: 2, display: asPercent, scaleFree: true},
		{example: "qoq(x)", id: fnQoQ, steps: 2, display: asPercent, scaleFree: true},
		{example: "cagr(x, 3y)", id: fnCAGR, steps: 2, display: asPercent, scaleFree: true},
		{example: "change(x, 5d)", id: fnChange, steps: 2, display: likeFirst},
		{example: "cross(a, b)", id: fnCross, steps: 2, scaleFree: true},
		{example: "cross(a, b, 1q)", id: fnCross, steps: 2, scaleFree: true},
		{example: "ttm(indicator)", id: fnTTM, steps: 7, display: likeFirst},
		{example: "sq(indicator)", id: fnSQ, steps: 4, display: likeFirst},
		{example: "fy(x)", id: fnFY, steps: 1, display: likeFirst},
		{example: "eom(x, 1m)", id: fnEOM, steps: 1, display: likeFirst},
		{example: "ago(x, 1y)", id: fnAgo, steps: 1, display: likeFirst},
		{example: "ahead(x, 1m)", id: fnAhead, steps: 1, display: likeFirst},
		{example: `of("subject", x)`, id: fnOf, steps: 1, display: likeFirst},
		{example: "streak(condition, 1y)", id: fnStreak, scaleFree: true},

		{example: "sum(x, 8q)", id: fnSum, reducer: bySum, display: likeFirst},
		{example: "cumsum(x)", id: fnCumsum, reducer: bySum, display: likeFirst},
		{example: "product(x, 20d)", reducer: byProduct},
		{example: "mean(x, 8q)", id: fnMean, reducer: bySum, display: likeFirst},
		{example: "count(condition, 8q)", id: fnCount, reducer: bySum, scaleFree: true},
		{example: "min(x, 8q)", id: fnMin, reducer: byExtreme, display: likeAll},
		{example: "max(x, 8q)", id: fnMax, reducer: byExtreme, display: likeAll},
		{example: "argmin(x, 1y)", id: fnArgmin, reducer: byExtreme, scaleFree: true},
		{example: "argmax(x, 1y)", id: fnArgmax, reducer: byExtreme, scaleFree: true},
		{example: "since(condition, 250d)", id: fnSince, reducer: bySearch, scaleFree: true},
		{example: "last(x, 250d)", id: fnLast, reducer: bySearch, display: likeFirst},
		{example: "median(x, 8q)", reducer: byOrder, display: likeFirst},
		{example: "quantile(x, 80%, 1y)", id: fnQuantile, reducer: byOrder, display: likeFirst},
		{example: "pct(x, 5y)", id: fnPct, reducer: byPercentile, display: asPercent, scaleFree: true},
		{example: "midpct(x, 20d)", id: fnMidPct, reducer: byPercentile, display: asPercent, scaleFree: true},
		{example: "wma(x, 10d)", id: fnWMA, reducer: byLine, display: likeFirst},
		{example: "smooth(x, alpha, 250d)", id: fnSmooth, reducer: byWeights, display: likeFirst},
		{example: "ema(x, 12d)", id: fnEMA, reducer: bySmoothing, display: likeFirst},
		{example: "rma(x, 14d)", id: fnRMA, reducer: bySmoothing, display: likeFirst},
		{example: "stdev(x, 8q)", id: fnStdev, reducer: byMoments, display: likeFirst},
		{example: "stdevp(x, 20d)", id: fnStdevP, reducer: byMoments, display: likeFirst},
		{example: "avedev(x, 14d)", id: fnAvedev, reducer: byDistance, display: likeFirst},
		{example: "corr(x, y, 20d)", id: fnCorr, reducer: byMoments, scaleFree: true},
		{example: "cov(x, y, 20d)", id: fnCov, reducer: byMoments},
		{example: "beta(y, x, 252d)", reducer: byMoments, scaleFree: true},
		{example: "slope(x, 20d)", reducer: byLine},
		{example: "trend(x, 20d)", id: fnTrend, reducer: byLine, display: likeFirst},
		{example: "rsquare(x, 20d)", id: fnRSquare, reducer: byLine, scaleFree: true},
		{example: "drawdown(x, 1y)", reducer: byDrawdown, display: asPercent, scaleFree: true},
	}
}

// universeFunctions returns the functions of the universe. The first group gives each subject its
// own result, such as its rank. The second group gives all subjects of a group the same result.
func universeFunctions() []*function {
	ranks := (*sampleState).rank
	quantiles := (*sampleState).quantiles
	moments := (*sampleState).moments
	pairs := (*sampleState).pairStatistics
	return []*function{
		{example: "rank(x)", id: fnRank, sample: ranks, perSubject: true},
		{example: "pct(x)", id: fnPct, sample: ranks, perSubject: true, display: asPercent},
		{example: "midpct(x)", id: fnMidPct, sample: ranks, perSubject: true, display: asPercent},
		{example: "ntile(x, 5)", id: fnNtile, sample: ranks, perSubject: true},
		{example: "zscore(x)", id: fnZscore, sample: moments, perSubject: true},
		{example: "demean(x)", id: fnDemean, sample: moments, perSubject: true, display: likeFirst},
		{example: "winsorize(x, 1%)", id: fnWinsorize, sample: quantiles, perSubject: true, display: likeFirst},
		{example: "residual(y, x)", id: fnResidual, sample: pairs, perSubject: true},

		{example: "count()", id: fnCount, sample: moments},
		{example: "sum(x)", id: fnSum, sample: moments, display: likeFirst},
		{example: "mean(x)", id: fnMean, sample: moments, display: likeFirst},
		{example: "mean(x, weight = w)", id: fnMean, sample: pairs, display: likeFirst},
		{example: "stdev(x)", id: fnStdev, sample: moments, display: likeFirst},
		{example: "stdevp(x)", id: fnStdevP, sample: moments, display: likeFirst},
		{example: "min(x)", id: fnMin, sample: (*sampleState).extremes, display: likeAll},
		{example: "max(x)", id: fnMax, sample: (*sampleState).extremes, display: likeAll},
		{example: "median(x)", sample: (*sampleState).medians, display: likeFirst},
		{example: "mad(x)", sample: (*sampleState).medianDistances, display: likeFirst},
		{example: "quantile(x, 30%)", id: fnQuantile, sample: quantiles, display: likeFirst},
		{example: "corr(x, y)", id: fnCorr, sample: pairs},
	}
}
