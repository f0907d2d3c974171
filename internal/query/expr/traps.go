package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// Rewrite is a call that probably does not compute what was meant, and calls that may. Each is in
// canonical spelling; "" = there is none.
type Rewrite struct {
	Written string
	Steps   string // over more steps
	Last    string // over all reports up to the query's date
}

func spelled(n *node) string {
	var w writer
	w.node(n, syntax.PrecOr)
	return string(w.dst)
}

// noteTraps records a function over time in the usage of its clock, if a notice may concern it.
func (w *walkForUsage) noteTraps(n *node) {
	flow := n.fn.id == fnSQ || n.fn.id == fnTTM
	if !flow && (!n.fn.Window || n.last) {
		return
	}
	clock, step := w.clockOf(n), n.step()
	at := slices.IndexFunc(w.tables, func(u Usage) bool { return u.Table == clock.Slot })
	if at < 0 {
		return // it reads only other subjects
	}
	u := &w.tables[at]
	byCalendar := clock.Daily && n.span.Unit != 'd' && n.every.N == 0
	switch single := n.span == step || step.Months() > 0 && n.span.Months() == step.Months(); {
	case flow && u.Quarters == "":
		u.Quarters = spelled(n)
	case flow:
	case single && !byCalendar && u.OneStep.Written == "":
		u.OneStep = Rewrite{spelled(n), w.withMoreSteps(*n, clock), withLast(*n)}
		if !clock.Daily && spelled(w.inQuarters(*n)) != spelled(n) {
			u.OneStep.Last = "" // flows are no events: their spans may overlap
		}
	case clock.Daily && u.Window.Written == "" && withLast(*n) != "":
		u.Window = Rewrite{Written: spelled(n), Last: withLast(*n)}
	}
}

// withMoreSteps returns a window of one step over all reports of its span, or else over two.
func (w *walkForUsage) withMoreSteps(n node, clock Table) string {
	switch n.every = (Span{}); {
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
		if n.fn.id == fnSum && n.span.Months() == yearMonths && w.isFlow(n.args[0]) {
			return "ttm(" + spelled(n.args[0]) + ")"
		}
		n = *w.inQuarters(n)
	}
	return spelled(&n)
}

// inQuarters copies an expression with sq around its flows, whose reports may span whole years.
func (w *walkForUsage) inQuarters(n node) *node {
	if w.isFlow(&n) {
		return &node{op: opCall, fn: functions["sq"][0], args: []*node{&n}}
	}
	n.args = slices.Clone(n.args)
	for i, arg := range n.args {
		if arg.op != opCall || arg.fn.Family != syntax.OfPeriods {
			n.args[i] = w.inQuarters(*arg)
		}
	}
	return &n
}

func (w *walkForUsage) isFlow(n *node) bool {
	if n.op != opName || isAttribute(n) || w.named(n) >= 0 {
		return false
	}
	table, _ := w.catalog.Table(n.table)
	in, _ := w.catalog.Indicator(table.Slot, n.name)
	return in.Kind == Flow || in.Kind == YTD
}

// withLast returns a window over the same span up to the query's date; "" if it cannot have one.
func withLast(n node) string {
	if n.fn.id == fnEMA || n.fn.id == fnRMA {
		return ""
	}
	n.last, n.every, n.count = true, Span{}, 0
	return spelled(&n)
}

// Conjuncts returns the conditions that a tree joins with "and", each in canonical spelling.
func (t *Tree) Conjuncts() []string { return appendConjuncts(nil, t.root) }

func appendConjuncts(dst []string, n *node) []string {
	if n.op != opAnd {
		return append(dst, spelled(n))
	}
	for _, arg := range n.args {
		dst = appendConjuncts(dst, arg)
	}
	return dst
}
