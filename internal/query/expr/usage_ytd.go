package expr

import "slices"

// A year-to-date indicator accumulates from the start of the fiscal year, so its value for the
// second quarter includes the first quarter. If revenue is such an indicator, sum(revenue, 4q)
// counts some quarters several times, and qoq(revenue) may compare six months with three. This file
// finds such expressions, and suggests a spelling with single quarters, such as ttm(revenue) or
// qoq(sq(revenue)). Steps of whole years are correct, because they compare equal parts of the year.
//
// The span of a value is here the number of months that it covers. The dimension of an expression
// (usage.go) lists the kinds of flows on whose spans its value depends. It has an entry of kind YTD
// for 2 * revenue, but is empty for a balance, and for profit / revenue, in which the spans cancel.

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
// years apart. It excludes a window of a single step, and a window such as sum(x, last 1y), for
// which n.step is zero. Both have their own notices.
func mixesPeriods(n *node) bool {
	switch n.fn.id {
	case fnCumsum:
		return true
	case fnQoQ, fnChange, fnCAGR:
		return hasPartialYearStep(n)
	}
	// The function last(x, w) picks one value of its window instead of combining the values.
	combinesWindow := n.fn.Window && n.fn.id != fnLast
	// A window has several steps if its written length exceeds one step.
	return combinesWindow && hasPartialYearStep(n) && n.span.Months() > n.step().Months()
}

// hasPartialYearStep reports whether the step of a function is not a whole number of years.
func hasPartialYearStep(n *node) bool { return n.step().Months()%yearMonths != 0 }

// walkMixture is walkCall for a call for which mixesPeriods is true. It records a Mixture if the
// arguments are year-to-date values, and returns the dimension of the call.
func (uc *usageCollector) walkMixture(n *node, ctx usageContext) dimension {
	inEqualSpans := ctx.equalSpans
	// Inside fy, a flow normally covers a whole year and has no dimension. But fy(sum(revenue, 4q))
	// also reads three steps that are not year ends, so here the flows keep their dimension. That
	// serves only to find a mixture, and must not cause the notice about flows in a "last" window.
	// count and since are exempt because their argument is a condition, which has no dimension and
	// so is never a mixture.
	if inEqualSpans && n.fn.id != fnCount && n.fn.id != fnSince {
		ctx.equalSpans, ctx.inLastWindow = false, false
	}
	argsDimension := uc.walkArgs(n, ctx)
	uc.noteMixture(n, uc.clockOf(n), argsDimension)
	// Inside fy, the result covers the same part of the year for all subjects, so it has no
	// dimension.
	if inEqualSpans || n.fn.scaleFree {
		return nil
	}
	return argsDimension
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
	// Both operands must be the same expression apart from ago, and must depend on spans, which
	// means that their dimensions are not empty.
	if len(left) > 0 && len(right) > 0 && canonicalText(other) == canonicalText(shifted.args[0]) {
		uc.noteMixture(n, uc.clockOf(shifted), left)
	}
}

// noteMixture records n as a Mixture if the values that it combines, whose dimension is d, depend
// on a year-to-date indicator of the clock's table. Only the first mixture of a query is recorded.
func (uc *usageCollector) noteMixture(n *node, clock Table, d dimension) {
	ytdIndex := d.find(spanPower{table: clock.Slot, kind: YTD})
	// Facts about the whole query are kept in tables[0], whichever table they concern.
	mixture := &uc.tables[0].YearToDate
	if ytdIndex < 0 || clock.Daily || mixture.Written != "" {
		return
	}
	*mixture = Mixture{Written: canonicalText(n), Indicator: d[ytdIndex].name, Monthly: clock.Monthly}
	switch {
	case n.op != opCall || slices.ContainsFunc(n.args, func(arg *node) bool { return !uc.isFlow(arg) }):
		// A rewrite is offered only for a call whose arguments are all plain flows.
	case n.fn.id == fnSum && n.span.Months() == yearMonths && n.step().Months() == quarterMonths:
		mixture.Rewritten = "ttm(" + canonicalText(n.args[0]) + ")"
	default:
		mixture.Rewritten = canonicalText(uc.inQuarters(*n))
	}
}
