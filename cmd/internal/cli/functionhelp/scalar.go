package functionhelp

// scalar has the functions of the values of one report. It includes tag, which the grammar treats
// as a value, because users know it as a function.
var scalar = group{
	title:   "scalar functions",
	kind:    "a scalar function",
	section: "scalar-functions",
	functions: []function{
		{
			signature: "if(condition, a, b)",
			summary:   "`a` if the condition is true, otherwise `b`",
			details:   "An unknown condition gives `b`.",
			example:   onSample("if(equity > 0, assets / equity, missing)"),
		},
		{
			signature: "coalesce(a, b, ...)",
			summary:   "the first argument that is not missing",
			example:   onMarket("dividend", "coalesce(dividend, 0)"),
		},
		{
			signature: "score(condition, condition, ...)",
			summary:   "the number of true conditions",
			details:   "It is missing if any condition is unknown.",
			example:   onSample("score(net_margin > 5%, yoy(assets) > 0, equity > 0)"),
		},
		{
			signature: "min(a, b, ...)",
			summary:   "the smallest argument",
			details:   "It is missing if any argument is missing.",
			example:   onMarket("open", "close", "min(open, close)"),
		},
		{
			signature: "max(a, b, ...)",
			summary:   "the largest argument",
			details:   "It is missing if any argument is missing.",
			example:   onMarket("open", "close", "max(open, close)"),
		},
		{
			signature: "clip(x, low, high)",
			summary:   "`min(max(x, low), high)`",
			example:   onSample("net_margin", "clip(net_margin, 0, 10%)"),
		},
		{
			signature: "round(x, 2)",
			summary:   "`x` rounded to that many decimals",
			details: "The number of decimals may be from -15 to 15, and is 0 if it is left out. `x` is rounded as it is printed, with halves " +
				"away from zero, so `round(2.675, 2)` is 2.68.",
			example: onSample("round(assets / equity, 2)"),
		},
		{
			signature: "floor(x)",
			summary:   "`x` rounded down",
			example:   onMarket("close", "floor(close)"),
		},
		{
			signature: "ceil(x)",
			summary:   "`x` rounded up",
			example:   onMarket("close", "ceil(close)"),
		},
		{
			signature: "abs(x)",
			summary:   "the absolute value",
			example:   onMarket("move", "abs(move)"),
		},
		{
			signature: "sign(x)",
			summary:   "-1, 0 or 1",
			details:   "These stand for a negative `x`, zero and a positive `x`.",
			example:   onMarket("move", "sign(move)"),
		},
		{
			signature: "sqrt(x)",
			summary:   "the square root",
			details:   "It is missing if `x` is negative.",
			example:   onMarket("stdev(move, 60d) * sqrt(252)"),
		},
		{
			signature: "ln(x)",
			summary:   "the natural logarithm",
			details:   "It is missing unless `x` is positive.",
			example:   onSample("assets", "ln(assets)"),
		},
		{
			signature: "log(x)",
			summary:   "the same as `ln(x)`",
			details:   "For the logarithm to base 10, use `log10`.",
			example:   onSample("assets", "log(assets)"),
		},
		{
			signature: "log10(x)",
			summary:   "the logarithm to base 10",
			details:   "It is missing unless `x` is positive.",
			example:   onSample("assets", "log10(assets)"),
		},
		{
			signature: "exp(x)",
			summary:   "e to the power of `x`",
			details:   "It is missing if it overflows.",
			example:   onMarket("exp(mean(ln(close), 20d))"),
		},
		{
			signature: "days(from, to)",
			summary:   "the number of days between two dates",
			details:   "It counts from the first date to the second date.",
			example:   onSample("report_date", "declare_date", "days(report_date, declare_date)"),
		},
		{
			signature: "date(tag)",
			summary:   "the day that a tag holds",
			details: "The argument is a tag, as in `date(tag(\"next_earnings\"))`, or a column that is a tag. With a text, " +
				"`date(\"2023-12-31\")` is a literal date.",
			section: "dates-in-tags",
			example: onSample("report_date", `report_date >= date("2016-10-01")`),
		},
		{
			signature: `tag("kind")`,
			summary:   "the subject's tags of that kind",
			details:   "The tags are a set of text values. `tag(\"sector\") = \"Tech\"` and `tag(\"sector\") has \"Tech\"` test for a member.",
			section:   "values-and-names",
			example:   onMarket(`tag("sector")`),
		},
		{
			signature: "lower(text)",
			summary:   "the text in lower case",
			example:   onSample("lower(name)"),
		},
	},
}
