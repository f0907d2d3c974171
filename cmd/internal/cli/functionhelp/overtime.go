package functionhelp

// overTime has the functions that read other reports without a window.
var overTime = group{
	title:   "over time",
	kind:    "a function over time",
	section: "over-time",
	functions: []function{
		{
			signature: "ttm(indicator)",
			summary:   "the sum over the trailing twelve months",
			details: "The argument is the name of a `ytd` or `flow` indicator of a quarterly table. The sum is derived from whichever " +
				"quarterly, half-year, annual and year-to-date reports exist, and is missing if they do not cover the twelve months.",
			section: "fiscal-years",
			example: onSample("operating_revenue", "ttm(operating_revenue)"),
		},
		{
			signature: "sq(indicator)",
			summary:   "the value of the single quarter",
			details: "The argument is the name of a `ytd` or `flow` indicator of a quarterly table. For a year-to-date or annual value, the " +
				"earlier quarters of the fiscal year are subtracted.",
			section: "fiscal-years",
			example: onSample("cash_flow_op", "sq(cash_flow_op)"),
		},
		{
			signature: "fy(x)",
			summary:   "`x` at the last fiscal year end",
			details: "In a daily table, it reads the last report on or before that day, and is missing if that report is more than 10 days " +
				"older.",
			section: "fiscal-years",
			example: onMarket("fy(finance.revenue)"),
		},
		{
			signature: "yoy(x)",
			summary:   "the growth over a year",
			details:   "It equals `(x - ago(x, 1y)) / abs(ago(x, 1y))`, so a shrinking loss counts as growth.",
			example:   onSample("operating_revenue", "yoy(operating_revenue)"),
		},
		{
			signature: "qoq(x)",
			summary:   "the growth over a quarter",
			details:   "It equals `(x - ago(x, 1q)) / abs(ago(x, 1q))`.",
			example:   onSample("assets", "qoq(assets)"),
		},
		{
			signature: "cagr(x, 3y)",
			summary:   "the compound annual growth rate",
			details: "It equals `(x / ago(x, 3y)) ^ (1/3) - 1`, and is missing unless both values are positive. The span cannot be in `d` or " +
				"`w`.",
			example: onMarket("cagr(ttm(finance.revenue), 3y)"),
		},
		{
			signature: "change(x, 5d)",
			summary:   "`x - ago(x, 5d)`",
			example:   onMarket("close", "change(close, 5d)"),
		},
		{
			signature: "ago(x, 1y)",
			summary:   "`x` one span earlier",
			details: "It is missing if there is no report at that time. In a daily table, a span in `d` counts reports, that is, trading " +
				"days, unless the table holds events.",
			example: onSample("assets", "ago(assets, 1y)"),
		},
		{
			signature: "ahead(x, 1m)",
			summary:   "`x` one span later",
			details:   "It sees reports after the query's date, so it is allowed only in output columns.",
			section:   "looking-ahead",
			example:   onSample("assets", "ahead(assets, 1q)"),
		},
		{
			signature: "eom(x, 1m)",
			summary:   "`x` at the end of an earlier month",
			details: "It reads the last report that is dated in the calendar month one span before the query's month, and is missing if " +
				"there is none. The span cannot be in `d` or `w`. It counts from the same day as a window with `last`: the query's " +
				"date, or inside another function over time the step's day.",
			example: onMarket("close", "eom(close, 1m)"),
		},
		{
			signature: "cross(a, b)",
			summary:   "true if `a` has just risen above `b`",
			details:   "It equals the condition `a > b and ago(a <= b, 1d)`.",
			example:   onMarket("cross(close, mean(close, 5d))"),
		},
		{
			signature: "cross(a, b, 1q)",
			summary:   "true if `a` has risen above `b` since one span earlier",
			details:   "It equals the condition `a > b and ago(a <= b, 1q)`.",
			example:   onSample("net_margin", "cross(net_margin, 3%, 1q)"),
		},
		{
			signature: "streak(condition, 1y)",
			summary:   "the number of consecutive steps that satisfy the condition",
			details: "The steps are one span apart, and begin with the current report. An unknown condition ends the streak, so the result " +
				"may be 0.",
			example: onMarket("streak(fy(finance.profit) > 0, 1y)"),
		},
		{
			signature: "cumsum(x)",
			summary:   "the sum of the whole history",
			details:   "It adds the existing values from the first visible report to the current report, and is missing if there is no value.",
			example:   onMarket("cumsum(volume)"),
		},
		{
			signature: `of("subject", x)`,
			summary:   "`x` of another subject",
			details: "The first argument is the key of the subject, or an expression that gives a key, such as `tag(\"currency\")`. That " +
				"subject need not be in the universe. `x` cannot contain universe functions.",
			section: "other-subjects",
			example: onMarket("close", `of("index:WORLD", close)`),
		},
	},
}
