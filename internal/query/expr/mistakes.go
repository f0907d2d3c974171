package expr

import (
	"errors"
	"slices"
)

// Some expressions misread periods whatever the data and the report types are. The analysis of
// spans (spans.go) rejects them, and names the expression to use.

// noteMistake records an error at a node, unless the facts already have one.
func (c *compiler) noteMistake(facts *spanFacts, n *node, format string, args ...any) {
	if facts.mistake == nil {
		facts.mistake, _ = errors.AsType[*Error](c.fail(n, ErrType, format, args...))
	}
}

// checkShifts rejects an operator whose operands are year-to-date values of different parts of the
// year, as in x / ago(x, 1q). A monthly table has no sq, so there a difference is the only way to
// get the value of a single month.
func (c *compiler) checkShifts(n *node, left, right dimension, facts *spanFacts) {
	for _, p := range left {
		isShifted := func(other spanPower) bool {
			return other.table == p.table && other.kind == YTD && other.shift != p.shift
		}
		switch {
		case p.kind != YTD || !slices.ContainsFunc(right, isShifted) || p.table.Monthly && n.op == opSubtract:
		case p.table.Monthly:
			c.noteMonthlyTotals(facts, n, p)
		case p.inFormula:
			c.noteMistake(facts, n, "%.200s combines year-to-date values of different lengths; define %s with sq or ttm", canonicalText(n), p.name)
		default:
			c.noteMistake(facts, n, "%.200s combines year-to-date values of different lengths; write sq(%s) in place of %[2]s",
				canonicalText(n), p.name)
		}
	}
}

// noteMonthlyTotals rejects an expression that combines the year-to-date values of several months.
func (c *compiler) noteMonthlyTotals(facts *spanFacts, n *node, p spanPower) {
	c.noteMistake(facts, n, "%.200s combines the year-to-date values of %s in different months; step by whole years, as yoy does, "+
		"or import the values of single months", canonicalText(n), p.name)
}

// checkSteps rejects a window of a single long step, and a function that combines the year-to-date
// values of a monthly table. The facts are those of the arguments. An argument that calls ago may
// derive the single months itself.
func (c *compiler) checkSteps(n *node, clock Table, facts *spanFacts) {
	if isOneStepWindow(n, clock) {
		c.noteMistake(facts, n, "%.200s reads only the latest report, because a window has one step for each unit of its span; %s",
			canonicalText(n), c.oneStepRemedy(*n, clock, facts))
	}
	i := slices.IndexFunc(facts.dimension, func(p spanPower) bool { return p.kind == YTD && p.table.Monthly })
	if i >= 0 && !clock.Daily && !facts.shifts && combinesWithinYears(n, clock) {
		c.noteMonthlyTotals(facts, n, facts.dimension[i])
	}
}

// isOneStepWindow reports whether a window has a single step although its span covers several
// reports, as sum(x, 1y) has in a quarterly table. A window such as mean(x, 1d) reads all that it
// says.
func isOneStepWindow(n *node, clock Table) bool {
	if !n.fn.Window || n.coversAllReports(clock) {
		return false
	}
	step := n.step()
	if step.Months() == 0 {
		return n.span == step && step != Span{1, 'd'}
	}
	// The span and the step may be equal in different units, such as 12m and 1y.
	isOneReport := !clock.Monthly && step.Months() == quarterMonths || !clock.Daily && step.Months() == 1
	return n.span.Months() == step.Months() && !isOneReport
}

// oneStepRemedy returns how to write a window of a single step so that it covers every report in
// its span. It changes only its copy of the node.
func (c *compiler) oneStepRemedy(n node, clock Table, facts *spanFacts) string {
	const reportsPerWeek = 5
	events := withLast(n)
	n.every = Span{}
	switch {
	case n.span.Unit == 'd':
	case n.span.Unit == 'w' && !acceptsLast(&n):
		// Here and in the next case, the function is ema or rma. Its weight depends on a fixed
		// number of steps, so the span is converted to a number of daily reports.
		n.span = Span{n.span.N * reportsPerWeek, 'd'}
	case clock.Daily && !acceptsLast(&n):
		n.span = Span{n.span.Months() * reportsPerMonth, 'd'}
	case clock.Daily:
		// Without "every", the window already covers all daily reports in its span.
	case clock.Monthly:
		n.span = Span{n.span.Months(), 'm'}
	default:
		n.span = Span{n.span.Months() / quarterMonths, 'q'}
	}
	remedy := "write " + canonicalText(&n)
	if clock.Monthly || len(facts.dimension) == 0 {
		if events != "" {
			remedy += "; for payments and other events, write " + events
		}
		return remedy
	}
	x := n.args[0]
	isIndicator := x.op == opName && c.namedItem(x) < 0 && !facts.dimension[0].inFormula
	if n.fn.id == fnSum && n.span.Months() == yearMonths && isIndicator {
		remedy = "write ttm(" + canonicalText(x) + "); or " + remedy
	}
	return remedy
}
