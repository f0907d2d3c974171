package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// Rewrite describes a call that probably does not compute what the user meant, and suggests
// alternatives. Each field is in canonical spelling, and is empty if there is no such call.
type Rewrite struct {
	// Written is the call that the user wrote.
	Written string
	// Steps is the same function over more steps.
	Steps string
	// Last is the same function over all reports in the span that ends at the date of the query.
	Last string
}

// canonicalText returns a node in canonical spelling.
func canonicalText(n *node) string {
	var w treeWriter
	w.node(n, syntax.PrecOr)
	return string(w.dst)
}

// noteTraps records a function over time in the Usage of its clock if the call may deserve a
// notice.
func (uc *usageCollector) noteTraps(n *node) {
	flow := n.fn.id == fnSQ || n.fn.id == fnTTM
	if !flow && (!n.fn.Window || n.last) {
		return
	}
	clock, step := uc.clockOf(n), n.step()
	index := slices.IndexFunc(uc.tables, func(u Usage) bool { return u.Table == clock.Slot })
	if index < 0 {
		return // The call reads only other subjects.
	}
	u := &uc.tables[index]
	byCalendar := clock.Daily && n.span.Unit != 'd' && n.every.N == 0
	single := n.span == step || step.Months() > 0 && n.span.Months() == step.Months()
	switch {
	case flow && u.Quarters == "":
		u.Quarters = canonicalText(n)
	case flow:
	case single && !byCalendar && u.OneStep.Written == "":
		u.OneStep = Rewrite{canonicalText(n), uc.withMoreSteps(*n, clock), withLast(*n)}
		if !clock.Daily && canonicalText(uc.inQuarters(*n)) != canonicalText(n) {
			// Do not suggest "last" for flows. Unlike events, their spans may overlap.
			u.OneStep.Last = ""
		}
	case clock.Daily && u.Window.Written == "" && withLast(*n) != "":
		u.Window = Rewrite{Written: canonicalText(n), Last: withLast(*n)}
	}
}

// withMoreSteps rewrites a window of a single step so that it covers every report in its span, or
// at least two reports.
func (uc *usageCollector) withMoreSteps(n node, clock Table) string {
	n.every = Span{}
	switch {
	case n.span.Unit == 'd':
		n.span.N = max(n.span.N, 2)
	case n.span.Unit == 'w' && withLast(n) == "":
		n.span = Span{n.span.N * 5, 'd'}
	case clock.Daily && withLast(n) == "":
		n.span = Span{n.span.Months() * reportsPerMonth, 'd'}
	case clock.Daily:
	case clock.Monthly:
		n.span = Span{max(n.span.Months(), 2), 'm'}
	default:
		n.span = Span{max(n.span.Months()/quarterMonths, 2), 'q'}
		if n.fn.id == fnSum && n.span.Months() == yearMonths && uc.isFlow(n.args[0]) {
			return "ttm(" + canonicalText(n.args[0]) + ")"
		}
		n = *uc.inQuarters(n)
	}
	return canonicalText(&n)
}

// inQuarters copies an expression and wraps each flow in sq, because a report of a flow may span a
// whole year.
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

// withLast rewrites a window so that its span ends at the date of the query. It returns "" if the
// function does not accept "last".
func withLast(n node) string {
	if n.fn.id == fnEMA || n.fn.id == fnRMA {
		return ""
	}
	n.last = true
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
