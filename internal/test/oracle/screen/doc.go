// Package screen is the reference for the expressions of screens: a parser and an evaluator of its
// own, written only from docs/reference/expressions.md, as-of.md and the rules below. It computes
// every window from its values at every step, subject by subject, so that each line can be checked
// against the sentence that it follows.
//
// Results that the page defines only up to rounding are of type Near, which carries the
// allowed error through later operations.
//
// An Evaluator can be told to make a mistake, to show that a comparison with it would notice.
//
// # Nested calls and clocks
//
//   - A call inside a function with the same clock has that function's current step as its step 0.
//   - A call that takes the query's table as its clock, because its span is not whole quarters,
//     counts as reading that table when the enclosing function chooses its clock.
//   - The tables that a computed key of of(key, x) reads count for the clocks of the enclosing
//     functions, but not for the clock of x.
//   - For an indicator of the clock's own table, "within" tests only the report from which the
//     steps through that table began. The outcome applies to all steps.
//   - The months that a flow covers are compared with step 0 of the innermost function. For the
//     current value of change, yoy, qoq and cagr, they are compared with step 0 of the enclosing
//     function, if there is one with the same clock.
//   - Inside ahead, "at" and "known_at" do not apply, but the rules of clocks and report types do.
//
// # Fiscal periods
//
//   - The year to date of a flow is its value if the report spans exactly the year to date.
//     Otherwise it is a 3-month value plus the previous quarter's year to date.
//   - The last formula of ttm adds consecutive reports, each of which ends where the next begins,
//     going back from the current report. If they cover more than 12 months, it subtracts
//     consecutive reports going back from a year ago, until both sums begin in the same quarter.
//     One of the reports must span 6 months, all must span whole quarters, and none may end more
//     than six quarters ago. They are taken newest first, which determines the rounding.
//   - Inside fy, a flow of a 6-month report of the fourth quarter is replaced by its ttm. This also
//     applies inside of(), and inside functions whose step is whole years, as in fy(mean(x, 3y)).
//     It does not apply inside functions of the universe.
//
// # Splits
//
//   - A subject's oldest report is a first copy of numbers without dates if it is dated 1900-01-01.
//     The date of the subject's next report is taken as the day of the copy.
//
// # Ranks inside windows
//
//   - The screen of a step has the end of the step's day as "at", and under a daily clock also as
//     "known_at". Neither is later than the query's, except inside ahead. Under a monthly or
//     quarterly clock, no "known_at" applies inside ahead. docs/internals/spec/semantics.md has the
//     other limits of these clocks.
//   - If the call is part of the condition "among", the screen of a step has no "among". In the
//     condition of a ranking, it has the ranking's subjects.
package screen

// Mistakes are those that an Evaluator can make. Each breaks one rule of the page.
var Mistakes = []string{
	"ties take the larger rank",
	"pct divides by n",
	"zscore divides by n-1",
	"stdev divides by n",
	"round half to even",
	"not of unknown is true",
	"or with unknown is unknown",
	"if with unknown takes the first",
	"power is left-associative",
	"minus binds tighter than power",
	"min ignores what is missing",
	"division by zero is zero",
	"ttm takes the year before for Q4",
	"sq of Q1 subtracts the quarter before",
	"the last tag counts as the group",
	"median of an even count is the lower",
	"has finds parts of a text",
	"between leaves out its ends",
}

// MistakesOverTime are more mistakes, which show only in the history of a market.
var MistakesOverTime = []string{
	"a window takes one value less",
	"qoq looks a year back",
	"yoy divides by the signed value",
	"flows of different spans compare",
	"ago keeps what has no report there",
	"mean asks for one value",
	"a step knows what was declared later",
	"d counts calendar days",
	"a step has the query's period",
	"a gap of any length is bridged",
	"of takes an older report",
	"a calendar window includes its first day",
	"a calendar window accepts a short history",
	"ema starts n values back",
	"ema starts at one value",
	"argmax takes the oldest extreme",
	"slope closes gaps",
	"ttm needs four quarters",
	"quarters need not be consecutive",
}
