package expr

import (
	"slices"
)

// Mixture is an expression that combines year-to-date values of different periods of the year.
// These overlap, and differ in their spans.
type Mixture struct {
	Written   string // "" = there is none
	Indicator string // as it is written
	Monthly   bool   // its table has no quarters, and so no sq
	Rewritten string // the same over single quarters; "" if that takes more than sq around arguments
}

// mixesPeriods reports whether a function over time combines the numbers of steps that are not
// whole years apart. Windows with last, and those of one step, have other notices.
func mixesPeriods(n *node) bool {
	switch n.fn.id {
	case fnCumsum:
		return true
	case fnQoQ, fnChange, fnCAGR:
		return withinYears(n)
	}
	return n.fn.Window && n.fn.id != fnLast && withinYears(n) && n.span.Months() > n.step().Months()
}

func withinYears(n *node) bool { return n.step().Months()%yearMonths != 0 }

// walkMixture walks the arguments of a call that mixesPeriods, and returns its dimension.
func (w *walkForUsage) walkMixture(n *node, at usageContext) dimension {
	settled := at.settled
	if settled && n.fn.id != fnCount && n.fn.id != fnSince { // fy fixes the span of step 0 only
		at.settled, at.events = false, false
	}
	d := w.walkArgs(n, at)
	w.noteMixture(n, w.clockOf(n), d)
	if settled || n.fn.spanless {
		return nil
	}
	return d
}

// noteShiftedOperand finds a sum or a rate that is written out, such as x + ago(x, 1q). A
// difference is not reported: it gives the single quarter, except in the first of a fiscal year.
func (w *walkForUsage) noteShiftedOperand(n *node, left, right dimension) {
	shifts := func(arg *node) bool { return arg.op == opCall && arg.fn.id == fnAgo && withinYears(arg) }
	i := slices.IndexFunc(n.args, shifts)
	if i < 0 {
		return
	}
	shifted, other := n.args[i], n.args[1-i]
	if shifts(other) && (shifted.span.Months()-other.span.Months())%yearMonths == 0 {
		return
	}
	if other.op == opCall && other.fn.id == fnAgo {
		other = other.args[0]
	}
	if len(left) > 0 && len(right) > 0 && spelled(other) == spelled(shifted.args[0]) {
		w.noteMixture(n, w.clockOf(shifted), left)
	}
}

// noteMixture records a node that combines the steps of a clock, if their values are year to date.
func (w *walkForUsage) noteMixture(n *node, clock Table, d dimension) {
	i, found := d.find(spanPower{table: clock.Slot, kind: YTD}), &w.tables[0].YearToDate
	if i < 0 || clock.Daily || found.Written != "" {
		return
	}
	*found = Mixture{Written: spelled(n), Indicator: d[i].name, Monthly: clock.Monthly}
	switch {
	case n.op != opCall || slices.ContainsFunc(n.args, func(arg *node) bool { return !w.isFlow(arg) }):
	case n.fn.id == fnSum && n.span.Months() == yearMonths && n.step().Months() == quarterMonths:
		found.Rewritten = "ttm(" + spelled(n.args[0]) + ")"
	default:
		found.Rewritten = spelled(w.inQuarters(*n))
	}
}
