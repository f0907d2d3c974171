package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// A trap is a valid function over time that probably does not compute what its author meant. This
// file finds such calls and prepares corrected spellings. The engine decides from the data whether
// to show a notice. There are two traps, and Usage has a field for each:
//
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
	case clock.Daily && usage.Window.Written == "" && acceptsLast(n):
		usage.Window = Rewrite{Written: canonicalText(n), Last: withLast(*n)}
	}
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
