package functionhelp

// overWindow has the functions that reduce the values of a window.
var overWindow = group{
	title: "over a window",
	kind:  "a function over a window",
	about: "A window such as `8q` or `50d` ends at the subject's latest report, and `last 1y` ends on the query's date. A minimum " +
		"count, as in `mean(x, 50d, 40)`, sets how many values must exist.",
	section: "over-a-window",
	functions: []function{
		{
			signature: "sum(x, 8q)",
			summary:   "the sum",
			example:   onMarket("sum(volume, 5d)"),
		},
		{
			signature: "mean(x, 8q)",
			summary:   "the moving average",
			example:   onMarket("close", "mean(close, 50d)"),
		},
		{
			signature: "median(x, 8q)",
			summary:   "the median",
			details:   "The median of an even number of values is the mean of the middle two.",
			example:   onMarket("volume", "median(volume, 20d)"),
		},
		{
			signature: "min(x, 8q)",
			summary:   "the smallest value",
			example:   onMarket("close", "min(low, 60d)"),
		},
		{
			signature: "max(x, 8q)",
			summary:   "the largest value",
			example:   onMarket("close", "max(high, 60d)"),
		},
		{
			signature: "product(x, 20d)",
			summary:   "the product",
			example:   onMarket("product(close / ago(close, 1d), 20d)"),
		},
		{
			signature: "count(condition, 8q)",
			summary:   "the number of steps that satisfy the condition",
			details:   "An unknown condition counts as a missing value.",
			example:   onMarket("count(close > open, 20d)"),
		},
		{
			signature: "since(condition, 250d)",
			summary:   "the number of steps since the condition was last true",
			details:   "It is 0 if the condition is true now, and missing if it was never true in the window. The default minimum count is 1.",
			example:   onMarket("since(move > 2%, 250d)"),
		},
		{
			signature: "last(x, 250d)",
			summary:   "the newest value that is not missing",
			details: "`x` may have any type. `last(if(c, x, missing), 250d)` is the value of `x` when the condition `c` was last true. The " +
				"default minimum count is 1.",
			example: onMarket("last(dividend, 250d)"),
		},
		{
			signature: "argmin(x, 1y)",
			summary:   "the number of steps since the minimum",
			details: "The current step is 0. If several values are equal, the newest counts, or with `argmin(x, 1y, ties = first)` the " +
				"oldest.",
			example: onMarket("argmin(close, 60d)"),
		},
		{
			signature: "argmax(x, 1y)",
			summary:   "the number of steps since the maximum",
			details: "The current step is 0. If several values are equal, the newest counts, or with `argmax(x, 1y, ties = first)` the " +
				"oldest.",
			example: onMarket("argmax(close, 60d)"),
		},
		{
			signature: "quantile(x, 80%, 1y)",
			summary:   "the given quantile",
			details:   "For 80 %, it is the value at position 0.8 * (n - 1) of the window's n sorted values, interpolated linearly.",
			example:   onMarket("close", "quantile(close, 80%, 60d)"),
		},
		{
			signature: "pct(x, 5y)",
			summary:   "the percentile of the current value, from 0 to 1",
			details: "It is the number of smaller values in the window divided by n - 1, for n values, and 0 if n is 1. It is missing if the " +
				"current value is missing.",
			example: onMarket("close", "pct(close, 60d)"),
		},
		{
			signature: "midpct(x, 20d)",
			summary:   "the ascending rank of the current value, divided by the count",
			details:   "Equal values share their mean rank, so the result is never 0. It is missing if the current value is missing.",
			example:   onMarket("close", "midpct(close, 20d)"),
		},
		{
			signature: "wma(x, 10d)",
			summary:   "the linearly weighted moving average",
			details:   "The n steps have the weights n, n - 1, ... 1, newest first. Steps without a value have no weight.",
			example:   onMarket("close", "wma(close, 10d)"),
		},
		{
			signature: "ema(x, 12d)",
			summary:   "the exponential moving average",
			details: "For a window of n steps, alpha is 2 / (n + 1). The average reads the last 10 n steps, starts with the mean of their " +
				"oldest n values, skips missing values, and needs n values. The window must have a fixed number of steps.",
			example: onMarket("close", "ema(close, 12d)"),
		},
		{
			signature: "rma(x, 14d)",
			summary:   "Wilder's moving average, as in the RSI",
			details: "It is `ema` with an alpha of 1 / n, for a window of n steps. The average reads the last 10 n steps, starts with the mean " +
				"of their oldest n values, skips missing values, and needs n values. The window must have a fixed number of steps.",
			example: onMarket("rma(high - low, 14d)"),
		},
		{
			signature: "smooth(x, alpha, 250d)",
			summary:   "an exponential moving average with a varying alpha",
			details: "The average y starts at the oldest `x`. Each later step that has both `x` and `alpha` adds `alpha * (x - y)`. The " +
				"result is missing if a step with `x` has an `alpha` outside 0 to 1. Only `x` counts towards the minimum count.",
			example: onMarket("close", "smooth(close, clip(10 * abs(move), 0, 1), 60d)"),
		},
		{
			signature: "stdev(x, 8q)",
			summary:   "the sample standard deviation",
			details:   "It divides by n - 1, and needs two values.",
			example:   onMarket("stdev(move, 60d)"),
		},
		{
			signature: "stdevp(x, 20d)",
			summary:   "the population standard deviation",
			details:   "It divides by n, as Bollinger bands do.",
			example:   onMarket("close", "stdevp(close, 20d)"),
		},
		{
			signature: "avedev(x, 14d)",
			summary:   "the mean absolute deviation",
			details:   "It is the mean distance of the values from their mean, as in the CCI.",
			example:   onMarket("close", "avedev(close, 14d)"),
		},
		{
			signature: "corr(x, y, 20d)",
			summary:   "the correlation",
			details:   "It uses the steps that have both values, and needs two such steps. It is missing if `x` or `y` is constant.",
			example:   onMarket("corr(close, volume, 20d)"),
		},
		{
			signature: "cov(x, y, 20d)",
			summary:   "the sample covariance",
			details:   "It uses the steps that have both values, and needs two such steps.",
			example:   onMarket("cov(high, low, 20d)"),
		},
		{
			signature: "beta(y, x, 252d)",
			summary:   "the regression slope of `y` on `x`",
			details: "It is their covariance divided by the variance of `x`. It uses the steps that have both values, and needs two such " +
				"steps. It is missing if `x` is constant.",
			example: onMarket(`beta(move, of("index:WORLD", move), 120d, 100)`),
		},
		{
			signature: "slope(x, 20d)",
			summary:   "the change per step of the least-squares line",
			details:   "It needs two values.",
			example:   onMarket("close", "slope(close, 20d)"),
		},
		{
			signature: "trend(x, 20d)",
			summary:   "the current value of the least-squares line",
			details:   "It needs two values.",
			example:   onMarket("close", "trend(close, 20d)"),
		},
		{
			signature: "rsquare(x, 20d)",
			summary:   "the squared correlation of `x` and time",
			details:   "It needs two values, and is missing if `x` is constant.",
			example:   onMarket("rsquare(close, 20d)"),
		},
		{
			signature: "drawdown(x, 1y)",
			summary:   "the largest fall from an earlier peak",
			details:   "The fall is a fraction of the peak. The result is missing unless all values are positive.",
			example:   onMarket("drawdown(close, 120d)"),
		},
	},
}
