package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// A trap is a valid function over time that probably does not compute what its author meant. This
// file finds such calls and prepares corrected spellings. The engine decides from the data whether
// to show a notice. There are three traps, and Usage has a field for each:
//
//   - OneStep. A window has one step for each unit of its span, so sum(revenue, 1y) has a single
//     step and reads only the latest report. The author probably meant ttm(revenue), or
//     sum(revenue, 4q).
//   - Window. A daily window such as mean(close, 20d) ends at the subject's latest report, however
//     old that report is. mean(close, last 20d) ends at the date of the query instead.
//   - Quarters. sq and ttm depend on how many months each report covers, which the table may not
//     declare.
//
// The functions that rewrite a call take its node by value, and so change only a copy.

// Rewrite describes a call that probably does not compute what the user meant, and suggests
// alternatives. Each field is in canonical spelling. All fields are empty if the query has no such
// call, and an alternative is empty if it does not apply.
type Rewrite struct {
	// Written is the call that the user wrote.
	Written string
	// Steps is the same function over more steps.
	Steps string
	// Last is the same function over all reports in the span that ends at the date of the query.
	Last string
}

// canonicalText returns a node in canonical spelling, as Tree.String writes it.
func canonicalText(n *node) string {
	var w treeWriter
	w.node(n, syntax.PrecOr)
	return string(w.dst)
}

// noteTraps records a function over time in the Usage of its clock if the call is a trap. A Usage
// keeps only the first call of each kind.
func (uc *usageCollector) noteTraps(n *node) {
	combinesQuarters := n.fn.id == fnSQ || n.fn.id == fnTTM
	endsAtLatestReport := n.fn.Window && !n.last
	if !combinesQuarters && !endsAtLatestReport {
		return
	}
	clock := uc.clockOf(n)
	index := slices.IndexFunc(uc.tables, func(u Usage) bool { return u.Table == clock.Slot })
	if index < 0 {
		return // The call reads only other subjects, so its clock has no Usage.
	}
	usage := &uc.tables[index]
	switch {
	case combinesQuarters:
		if usage.Quarters == "" {
			usage.Quarters = canonicalText(n)
		}
	case isOneStepWindow(n, clock) && usage.OneStep.Written == "":
		usage.OneStep = Rewrite{Written: canonicalText(n), Steps: uc.withMoreSteps(*n, clock), Last: withLast(*n)}
		if !clock.Daily && uc.readsFlowAsFiled(n) {
			// Do not suggest "last" for flows. It would visit every report, and the reports of a
			// flow may overlap, as an annual report overlaps the quarterly reports of its year.
			usage.OneStep.Last = ""
		}
	case clock.Daily && usage.Window.Written == "" && acceptsLast(n):
		usage.Window = Rewrite{Written: canonicalText(n), Last: withLast(*n)}
	}
}

// isOneStepWindow reports whether the window of a call has a single step, because the step is as
// long as the whole span.
func isOneStepWindow(n *node, clock Table) bool {
	// In a daily table, a span such as 1m covers all reports of that month, unless "every" is
	// given.
	coversAllReports := clock.Daily && n.span.Unit != 'd' && n.every.N == 0
	if coversAllReports {
		return false
	}
	// The span and the step may also be equal in different units, such as 12m and 1y.
	step := n.step()
	return n.span == step || step.Months() > 0 && n.span.Months() == step.Months()
}

// withMoreSteps rewrites a window of a single step so that it covers every report in its span, or
// at least two reports.
func (uc *usageCollector) withMoreSteps(n node, clock Table) string {
	const reportsPerWeek = 5
	n.every = Span{}
	switch {
	case n.span.Unit == 'd':
		n.span.N = max(n.span.N, 2)
	case n.span.Unit == 'w' && !acceptsLast(&n):
		// Here and in the next case, the function is ema or rma. Its weight depends on a fixed
		// number of steps, so the span is converted to a number of daily reports.
		n.span = Span{n.span.N * reportsPerWeek, 'd'}
	case clock.Daily && !acceptsLast(&n):
		n.span = Span{n.span.Months() * reportsPerMonth, 'd'}
	case clock.Daily:
		// Without "every", the window already covers all daily reports in its span.
	case clock.Monthly:
		n.span = Span{max(n.span.Months(), 2), 'm'}
	default:
		// The table has fiscal quarters. The sum of a flow over four quarters is its trailing year.
		n.span = Span{max(n.span.Months()/quarterMonths, 2), 'q'}
		if n.fn.id == fnSum && n.span.Months() == yearMonths && uc.isFlow(n.args[0]) {
			return "ttm(" + canonicalText(n.args[0]) + ")"
		}
		n = *uc.inQuarters(n)
	}
	return canonicalText(&n)
}

// readsFlowAsFiled reports whether the arguments of a call read a flow directly, instead of through
// a function over time such as sq. Those are the flows that inQuarters rewrites.
func (uc *usageCollector) readsFlowAsFiled(n *node) bool {
	return canonicalText(uc.inQuarters(*n)) != canonicalText(n)
}

// inQuarters copies an expression and wraps each flow in sq, which gives its amount for a single
// quarter. A report may otherwise cover a whole year. For example, mean(revenue, 4q) becomes
// mean(sq(revenue), 4q). It leaves nested functions over time as they are.
func (uc *usageCollector) inQuarters(n node) *node {
	if uc.isFlow(&n) {
		return &node{op: opCall, fn: functions["sq"][0], args: []*node{&n}}
	}
	n.args = slices.Clone(n.args)
	for i, arg := range n.args {
		if arg.op != opCall || arg.fn.Family != syntax.OfPeriods {
			n.args[i] = uc.inQuarters(*arg)
		}
	}
	return &n
}

// isFlow reports whether a node names an indicator of kind Flow or YTD.
func (uc *usageCollector) isFlow(n *node) bool {
	if n.op != opName || isAttribute(n) || uc.namedItem(n) >= 0 {
		return false
	}
	table, _ := uc.catalog.Table(n.table)
	indicator, _ := uc.catalog.Indicator(table.Slot, n.name)
	return indicator.Kind == Flow || indicator.Kind == YTD
}

// acceptsLast reports whether the window of a call may be written with "last". All functions accept
// that form except ema and rma, which need a fixed number of steps.
func acceptsLast(n *node) bool { return n.fn.id != fnEMA && n.fn.id != fnRMA }

// withLast rewrites a window so that its span ends at the date of the query. It returns "" if the
// function does not accept "last".
func withLast(n node) string {
	if !acceptsLast(&n) {
		return ""
	}
	n.last = true
	// The steps now go from report to report, so the written step and minimum count no longer fit.
	n.every = Span{}
	n.count = 0
	return canonicalText(&n)
}

// Conjuncts returns the conditions that a tree joins with "and", each in canonical spelling.
func (t *Tree) Conjuncts() []string { return appendConjuncts(nil, t.root) }

func appendConjuncts(dst []string, n *node) []string {
	if n.op != opAnd {
		return append(dst, canonicalText(n))
	}
	for _, arg := range n.args {
		dst = appendConjuncts(dst, arg)
	}
	return dst
}
