package expr

import "github.com/kamaitachi/kamaitachi/internal/base/syntax"

// This file spells nodes for messages. A function that rewrites a call takes its node by value, and
// so changes only a copy.

// canonicalText returns a node in canonical spelling, as Tree.String writes it.
func canonicalText(n *node) string {
	var w treeWriter
	w.node(n, syntax.PrecOr)
	return string(w.dst)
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
