package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// Reach describes which reports a function over time can visit.
type Reach struct {
	// Written is the call in canonical spelling.
	Written string
	// Scope is the set of subjects for which the value of the call matters.
	Scope Scope
	// Foreign is true if the call is inside of(), and so reads Subject instead of the subjects of
	// Scope.
	Foreign bool
	// Subject is empty if the key of of() is computed, and so may name any subject.
	Subject string
	// Ranks is true if a function of the universe is evaluated at the steps of the call.
	Ranks bool
	// Walks holds the walks of the enclosing functions, outermost first, and then the walk of the
	// call itself.
	Walks []Walk
}

// Table returns the clock of the function.
func (r *Reach) Table() int { return r.Walks[len(r.Walks)-1].Table }

// Reaches describes the functions over time in the items, including those in formulas. The items
// must compile without errors. The items from index firstColumn on are output columns.
func Reaches(catalog Catalog, items []Item, firstColumn int) []Reach {
	own, _ := catalog.Table("")
	c := &compiler{catalog: catalog, ownTable: own, items: items, usesOf: map[*node]tableUses{}}
	_ = c.expandFormulas() // This cannot fail, because the items have compiled.
	f := reachFinder{formulaExpander: formulaExpander{c, maxNodes}}
	for i, item := range c.items {
		enclosing := Reach{Scope: Returned}
		f.item = i
		f.universe = WholeUniverse
		switch {
		case item.Named:
			continue
		case item.Where:
			enclosing.Scope = WholeUniverse
		case item.Grouped:
			enclosing.Scope, f.universe = Matches, Matches
		case i < firstColumn:
			enclosing.Scope = Matches
		}
		f.visit(item.Tree.root, enclosing)
	}
	return f.found
}

// reachFinder collects the reaches of a query.
type reachFinder struct {
	formulaExpander
	// universe is the scope of the functions of the universe in the current item.
	universe Scope
	found    []Reach
}

// visit adds the reaches of a node and its descendants. enclosing describes the innermost function
// around the node.
func (r *reachFinder) visit(n *node, enclosing Reach) {
	switch {
	case r.nodesLeft < 0:
		return
	case n.op == opName && !isAttribute(n) && r.namedItem(n) >= 0:
		defer func(item int) { r.item = item }(r.item)
		r.item = r.namedItem(n)
		r.visit(r.items[r.item].Tree.root, enclosing)
	case n.op == opFormula && len(n.args) == 0:
		// The formula has its own universe, so its tree was not expanded.
		r.addRanks(enclosing)
		f := n.formula.Formula
		r.visit(r.copyOf(f.tree.root, &formulaOrigin{&n.formula.table, f.table, n.pos}), enclosing)
	case n.op != opCall, n.fn.id == fnSQ, n.fn.id == fnTTM:
	case n.fn.id == fnOf:
		// The key reads the subject's own reports, not those of the other subject.
		if key := n.computedKey(); key != nil {
			r.visit(key, enclosing)
			n = n.withoutKey()
		}
		enclosing.Foreign, enclosing.Subject = true, n.name
		if len(enclosing.Walks) > 0 && enclosing.Table() == r.clockOf(n).Slot {
			r.found = append(r.found, enclosing)
		}
	case n.fn.Family == syntax.OfUniverse:
		r.addRanks(enclosing)
		enclosing.Scope = max(enclosing.Scope, r.universe)
	case n.fn.Family == syntax.OfPeriods:
		w, _, _ := r.planCall(n, evalContext{}) // This cannot fail, because the items have compiled.
		// The length of a streak depends on the values, so it may reach any report.
		if w.fn == fnStreak {
			w.walk.Reports, w.walk.Count = 1, wholeHistory
		}
		enclosing.Written = canonicalText(n)
		enclosing.Walks = append(slices.Clip(enclosing.Walks), w.walk)
		r.found = append(r.found, enclosing)
	}
	for _, arg := range n.args {
		r.visit(arg, enclosing)
	}
	if n.by != nil {
		r.visit(n.by, enclosing)
	}
}

// addRanks records a function of the universe if it is inside a function over time.
func (r *reachFinder) addRanks(enclosing Reach) {
	if len(enclosing.Walks) > 0 {
		enclosing.Ranks = true
		r.found = append(r.found, enclosing)
	}
}
