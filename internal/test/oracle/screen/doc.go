// Package screen is the reference for the expressions of screens: a parser and an evaluator of its
// own, written only from docs/internals/spec/expressions.md and docs/reference/expressions.md. It
// recomputes every window at every step, subject by subject, so that each line can be checked
// against the sentence that it follows.
//
// Results that the specification defines only up to rounding are of type Near, which carries the
// allowed error through later operations.
//
// An Evaluator can be told to make a mistake, to show that a comparison with it would notice.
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
	"a gap of any length is bridged",
	"of takes an older report",
	"a calendar window includes its first day",
	"a calendar window accepts a short history",
	"ema starts n values back",
	"argmax takes the oldest extreme",
	"slope closes gaps",
	"ttm needs four quarters",
	"quarters need not be consecutive",
}
