package expr

import "slices"

// A year-to-date indicator accumulates from the start of the fiscal year, so its value for the
// second quarter includes the first quarter. If revenue is such an indicator, sum(revenue, 4q)
// counts some quarters several times, and qoq(revenue) may compare six months with three. This file
// finds such expressions, and suggests a spelling with single quarters, such as ttm(revenue) or
// qoq(sq(revenue)). Steps of whole years are correct, because they compare equal parts of the year.

// Mixture describes an expression that combines year-to-date values from different periods of the
// year. This is probably a mistake, because such values overlap and have different spans.
type Mixture struct {
	// Written is the spelling of the expression. It is empty if there is no mixture.
	Written string
	// Indicator is the spelling of the year-to-date indicator.
	Indicator string
	// Monthly is true if the table has no quarters, so that sq is not available.
	Monthly bool
	// Rewritten is the same expression over single quarters. It is empty if wrapping the arguments
	// in sq does not suffice.
	Rewritten string
}

// mixesPeriods reports whether a function over time combines values from steps that are not whole
// years apart. It excludes windows with "last" and windows of a single step, which have their own
// notices.
func mixesPeriods(n *node) bool {
	switch n.fn.id {
	case fnCumsum:
		return true
	case fnQoQ, fnChange, fnCAGR:
		return hasPartialYearStep(n)
	}
	// last(x, w) picks one value of its window instead of combining the values.
	combinesWindow := n.fn.Window && n.fn.id != fnLast
	return combinesWindow && hasPartialYearStep(n) && n.span.Months() > n.step().Months()
}

// hasPartialYearStep reports whether the step of a function is not a whole number of years.
func hasPartialYearStep(n *node) bool { return n.step().Months()%yearMonths != 0 }

// walkMixture walks the arguments of a call for which mixesPeriods is true, and returns the
// dimension of the call.
func (uc *usageCollector) walkMixture(n *node, ctx usageContext) dimension {
	hadEqualSpans := ctx.equalSpans
	// An enclosing fy fixes the span only at step 0, and this call also reads other steps. Clear
	// the flag so that walkArgs returns the dimension of the arguments. Also clear inLastWindow, so
	// that doing this does not set Usage.LastFlow.
	if hadEqualSpans && n.fn.id != fnCount && n.fn.id != fnSince {
		ctx.equalSpans, ctx.inLastWindow = false, false
	}
	d := uc.walkArgs(n, ctx)
	uc.noteMixture(n, uc.clockOf(n), d)
	if hadEqualSpans || n.fn.spanless {
		return nil
	}
	return d
}

// noteShiftedOperand detects a mixture that is written as a sum or a quotient, such as x + ago(x,
// 1q). left and right are the dimensions of the operands. A difference is not reported, because it
// gives the single quarter in all but the first quarter of a fiscal year.
func (uc *usageCollector) noteShiftedOperand(n *node, left, right dimension) {
	isPartialYearAgo := func(arg *node) bool { return arg.op == opCall && arg.fn.id == fnAgo && hasPartialYearStep(arg) }
	i := slices.IndexFunc(n.args, isPartialYearAgo)
	if i < 0 {
		return
	}
	shifted, other := n.args[i], n.args[1-i]
	if isPartialYearAgo(other) && (shifted.span.Months()-other.span.Months())%yearMonths == 0 {
		// The operands are whole years apart, as in ago(x, 1q) / ago(x, 5q).
		return
	}
	if other.op == opCall && other.fn.id == fnAgo {
		other = other.args[0]
	}
	// Both operands must depend on spans, and must be the same expression apart from ago.
	if len(left) > 0 && len(right) > 0 && canonicalText(other) == canonicalText(shifted.args[0]) {
		uc.noteMixture(n, uc.clockOf(shifted), left)
	}
}

// noteMixture records a node that combines the steps of a clock, if their values are year-to-date
// values. Only the first mixture of a query is recorded.
func (uc *usageCollector) noteMixture(n *node, clock Table, d dimension) {
	i := d.find(spanPower{table: clock.Slot, kind: YTD})
	found := &uc.tables[0].YearToDate
	if i < 0 || clock.Daily || found.Written != "" {
		return
	}
	*found = Mixture{Written: canonicalText(n), Indicator: d[i].name, Monthly: clock.Monthly}
	switch {
	case n.op != opCall || slices.ContainsFunc(n.args, func(arg *node) bool { return !uc.isFlow(arg) }):
		// A rewrite is offered only for a call whose arguments are all plain flows.
	case n.fn.id == fnSum && n.span.Months() == yearMonths && n.step().Months() == quarterMonths:
		found.Rewritten = "ttm(" + canonicalText(n.args[0]) + ")"
	default:
		found.Rewritten = canonicalText(uc.inQuarters(*n))
	}
}
