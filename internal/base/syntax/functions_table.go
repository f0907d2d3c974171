package syntax

import "github.com/kamaitachi/kamaitachi/internal/base/language"

// The signatures of all functions. A new row names its release in since, and has its implementation
// under the same example in internal/query/expr.

var valueFunctions = []*Function{
	{Example: "abs(x)"},
	{Example: "round(x, 2)", counts: true, usage: "round(x) or round(x, 2)"},
	{Example: "floor(x)"},
	{Example: "ceil(x)"},
	{Example: "sign(x)"},
	{Example: "sqrt(x)"},
	{Example: "ln(x)"},
	{Example: "log(x)", since: language.V030, usage: "log(x), which is ln(x)"},
	{Example: "log10(x)"},
	{Example: "exp(x)"},
	{Example: "min(a, b, ...)", min: 2, max: maxList, usage: "min(a, b, ...), " + bothWays("min")},
	{Example: "max(a, b, ...)", min: 2, max: maxList, usage: "max(a, b, ...), " + bothWays("max")},
	{Example: "clip(x, low, high)", since: language.V030, min: 3},
	{Example: "coalesce(a, b, ...)", min: 2, max: maxList},
	{Example: "if(condition, a, b)", min: 3},
	{Example: "score(condition, condition, ...)", min: 1, max: maxList},
	{Example: "days(from, to)", min: 2},
	{Example: "lower(text)"},
	{Example: "date(tag)", since: language.V050, usage: `date("2023-12-31") or date(tag("next_earnings"))`},
}

var periodFunctions = []*Function{
	{Example: "yoy(x)"},
	{Example: "qoq(x)"},
	{Example: "cagr(x, 3y)", span: true},
	{Example: "change(x, 5d)", since: language.V030, span: true},
	{Example: "cross(a, b)", since: language.V030, min: 2, usage: "cross(a, b) or cross(a, b, 1q)"},
	{Example: "cross(a, b, 1q)", since: language.V030, min: 2, span: true},
	{Example: "ttm(indicator)"},
	{Example: "sq(indicator)"},
	{Example: "fy(x)"},
	{Example: "eom(x, 1m)", since: language.V030, span: true},
	{Example: "ago(x, 1y)", span: true},
	{Example: "ahead(x, 1m)", span: true},
	{Example: `of("subject", x)`},
	{Example: "streak(condition, 1y)", span: true},

	{Example: "sum(x, 8q)", Window: true},
	{Example: "cumsum(x)", since: language.V030},
	{Example: "product(x, 20d)", since: language.V030, Window: true},
	{Example: "mean(x, 8q)", Window: true},
	{Example: "count(condition, 8q)", Window: true},
	{Example: "min(x, 8q)", Window: true},
	{Example: "max(x, 8q)", Window: true},
	{Example: "argmin(x, 1y)", Window: true, Ties: true},
	{Example: "argmax(x, 1y)", Window: true, Ties: true},
	{Example: "since(condition, 250d)", since: language.V030, Window: true},
	{Example: "last(x, 250d)", since: language.V030, Window: true},
	{Example: "median(x, 8q)", Window: true},
	{Example: "quantile(x, 80%, 1y)", Window: true, param: fraction},
	{Example: "pct(x, 5y)", Window: true},
	{Example: "midpct(x, 20d)", since: language.V030, Window: true},
	{Example: "wma(x, 10d)", since: language.V030, Window: true},
	{Example: "smooth(x, alpha, 250d)", since: language.V030, Window: true, min: 2},
	{Example: "ema(x, 12d)", Window: true},
	{Example: "rma(x, 14d)", Window: true},
	{Example: "stdev(x, 8q)", Window: true},
	{Example: "stdevp(x, 20d)", since: language.V030, Window: true},
	{Example: "avedev(x, 14d)", since: language.V030, Window: true},
	{Example: "corr(x, y, 20d)", Window: true, min: 2},
	{Example: "cov(x, y, 20d)", Window: true, min: 2},
	{Example: "beta(y, x, 252d)", Window: true, min: 2},
	{Example: "slope(x, 20d)", Window: true},
	{Example: "trend(x, 20d)", since: language.V030, Window: true},
	{Example: "rsquare(x, 20d)", since: language.V030, Window: true},
	{Example: "drawdown(x, 1y)", Window: true},
}

var universeFunctions = []*Function{
	{Example: "rank(x)", ordered: true, usage: `rank(x), rank(x, asc) or rank(x, by = tag("industry"))`},
	{Example: "pct(x)"},
	{Example: "midpct(x)", since: language.V030},
	{Example: "ntile(x, 5)", param: buckets},
	{Example: "zscore(x)"},
	{Example: "demean(x)", since: language.V030},
	{Example: "winsorize(x, 1%)", param: tail},
	{Example: "residual(y, x)", min: 2},

	{Example: "count()", max: 1, usage: `count(), count(x) or count(x, by = tag("industry"))`},
	{Example: "sum(x)", usage: bothWays("sum")},
	{Example: "mean(x)", usage: bothWays("mean") + ", or mean(x, weight = w)"},
	{Example: "mean(x, weight = w)", min: 2, Weighted: true},
	{Example: "stdev(x)", usage: bothWays("stdev")},
	{Example: "stdevp(x)", since: language.V030},
	{Example: "min(x)"},
	{Example: "max(x)"},
	{Example: "median(x)", usage: bothWays("median")},
	{Example: "mad(x)", since: language.V030},
	{Example: "quantile(x, 30%)", param: fraction},
	{Example: "corr(x, y)", min: 2},
}

func bothWays(name string) string {
	return name + "(x, 8q) over periods or " + name + "(x) over the universe"
}
