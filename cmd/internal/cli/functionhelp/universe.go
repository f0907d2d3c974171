package functionhelp

// acrossUniverse has the functions that compare or aggregate subjects.
var acrossUniverse = group{
	title: "across the universe",
	kind:  "a universe function",
	about: "It covers all subjects of the universe that have its arguments, before the condition of the screen is applied. With a " +
		"last argument such as `by = tag(\"sector\")`, it covers each group of subjects separately.",
	section: "across-the-universe",
	functions: []function{
		{
			signature: "rank(x)",
			summary:   "the rank, where the largest value has 1",
			details:   "With `rank(x, asc)`, the smallest value has 1. Equal values share the lower number.",
			example:   onSample("assets", "rank(assets)"),
		},
		{
			signature: "pct(x)",
			summary:   "the percentile, from 0 to 1",
			details:   "It is the number of smaller values divided by n - 1, for n values, and 0 if n is 1.",
			example:   onSample("net_margin", "pct(net_margin)"),
		},
		{
			signature: "midpct(x)",
			summary:   "the ascending rank divided by the count",
			details:   "Equal values share their mean rank, as with `rank(pct=True)` in pandas. The result is never 0.",
			example:   onSample("net_margin", "midpct(net_margin)"),
		},
		{
			signature: "ntile(x, 5)",
			summary:   "the bucket, from 1 for the smallest values to 5",
			details:   "It equals `min(5, 1 + floor(5 * pct(x)))`, computed without rounding error. There may be up to 10,000 buckets.",
			example:   onSample("net_margin", "ntile(net_margin, 5)"),
		},
		{
			signature: "zscore(x)",
			summary:   "the distance from the mean, in standard deviations",
			details:   "It uses the population standard deviation, and is missing if that is 0.",
			example:   onMarket("move", "zscore(move)"),
		},
		{
			signature: "demean(x)",
			summary:   "`x - mean(x)`",
			example:   onMarket("move", `demean(move, by = tag("sector"))`),
		},
		{
			signature: "winsorize(x, 1%)",
			summary:   "`x` clipped to the 1 % and 99 % quantiles",
			details:   "The fraction may be at most 50 %.",
			example:   onMarket("move", "winsorize(move, 10%)"),
		},
		{
			signature: "residual(y, x)",
			summary:   "`y` minus its regression on `x`",
			details:   "The regression is a least-squares line with an intercept. The result is missing if `x` is constant.",
			example:   onMarket("growth", "residual(growth, ln(cap_usd))"),
		},
		{
			signature: "count()",
			summary:   "the number of subjects",
			details:   "`count(x)` is the number of subjects that have `x`.",
			example:   onSample("count()"),
		},
		{
			signature: "sum(x)",
			summary:   "the sum",
			details:   "It is missing if no subject has `x`.",
			example:   onMarket("cap_usd", "cap_usd / sum(cap_usd)"),
		},
		{
			signature: "mean(x)",
			summary:   "the mean",
			details:   "It is missing if no subject has `x`.",
			example:   onMarket("move", `mean(move, by = tag("sector"))`),
		},
		{
			signature: "mean(x, weight = w)",
			summary:   "the weighted mean",
			details:   "It is the sum of `w * x` divided by the sum of `w`.",
			example:   onMarket("move", "mean(move, weight = cap_usd)"),
		},
		{
			signature: "median(x)",
			summary:   "the median",
			details:   "The median of an even number of values is the mean of the middle two. It is missing if no subject has `x`.",
			example:   onSample("net_margin", "median(net_margin)"),
		},
		{
			signature: "min(x)",
			summary:   "the smallest value",
			details:   "It is missing if no subject has `x`.",
			example:   onMarket("move", "min(move)"),
		},
		{
			signature: "max(x)",
			summary:   "the largest value",
			details:   "It is missing if no subject has `x`.",
			example:   onMarket("move", "max(move)"),
		},
		{
			signature: "stdev(x)",
			summary:   "the sample standard deviation",
			details:   "It divides by n - 1. It is missing if no subject has `x`.",
			example:   onMarket("move", "stdev(move)"),
		},
		{
			signature: "stdevp(x)",
			summary:   "the population standard deviation",
			details:   "It divides by n. It is missing if no subject has `x`.",
			example:   onMarket("move", "stdevp(move)"),
		},
		{
			signature: "mad(x)",
			summary:   "the median absolute deviation",
			details:   "It is the median distance from the median, and is not scaled.",
			example:   onSample("net_margin", "mad(net_margin)"),
		},
		{
			signature: "quantile(x, 30%)",
			summary:   "the given quantile",
			details:   "For 30 %, it is the value at position 0.3 * (n - 1) of the n sorted values, interpolated linearly.",
			example:   onSample("net_margin", "quantile(net_margin, 30%)"),
		},
		{
			signature: "corr(x, y)",
			summary:   "the correlation",
			details:   "It is missing if `x` or `y` is constant.",
			example:   onSample("corr(assets, equity)"),
		},
	},
}
