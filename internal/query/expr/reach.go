package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// Some notices depend on the days that a query reads, such as the notice that a window passes over
// several reports of one day. This file describes each function over time of a query as a Reach:
// the walks that lead to its steps. From these, the engine can work out the days. For example,
// ago(mean(close, 5d), 1y) has two reaches. The reach of ago goes back one year. The reach of mean
// goes back one year, and from there visits five days.

// Reach describes which reports a function over time can visit.
type Reach struct {
	// Written is the text of the call, as Tree.String would write it.
	Written string
	// Scope is the set of subjects for which the value of the call matters.
	Scope Scope
	// Foreign is true if the call is inside of(), and so reads another subject instead of the
	// subjects of Scope.
	Foreign bool
	// Subject is the key of that other subject. It is empty if the key is computed, and so may name
	// any subject.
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
			// A named item is visited at each place where another item uses its name.
			continue
		case item.Where:
			enclosing.Scope = WholeUniverse
		case item.Grouped:
			enclosing.Scope, f.universe = Matches, Matches
		case i < firstColumn:
			// The item is a sort key, which orders only the matches.
			enclosing.Scope = Matches
		}
		f.visit(item.Tree.root, enclosing)
	}
	return f.found
}

// reachFinder collects the reaches of a query.
type reachFinder struct {
	formulaExpander
	// universe is the set of subjects that a function such as rank combines in the current item:
	// only the matches in a grouped item, and otherwise the whole universe.
	universe Scope
	found    []Reach
}

// visit adds the reaches of a node and its descendants. The parameter enclosing is the reach of the
// innermost function around the node.
func (r *reachFinder) visit(n *node, enclosing Reach) {
	switch {
	case r.nodesLeft < 0:
		// The copies of formulas have exceeded their limit, so the tree is incomplete.
		return
	case n.op == opName && !isAttribute(n) && r.namedItem(n) >= 0:
		// The name refers to another item, so continue in the tree of that item.
		defer func(item int) { r.item = item }(r.item)
		r.item = r.namedItem(n)
		r.visit(r.items[r.item].Tree.root, enclosing)
	case n.isUnexpandedFormula():
		// The formula has its own universe, so its tree was not expanded.
		r.addRanks(enclosing)
		f := n.formula.Formula
		origin := &formulaOrigin{table: &n.formula.table, tableName: f.table, pos: n.pos}
		r.visit(r.copyOf(f.tree.root, origin), enclosing)
	case n.op != opCall, n.fn.id == fnSQ, n.fn.id == fnTTM:
		// These nodes have no walk. sq and ttm compile to a read of a column.
	case n.fn.id == fnOf:
		// The expression that computes the key reads the subject's own reports, not those of the
		// other subject.
		if key := n.computedKey(); key != nil {
			r.visit(key, enclosing)
			n = n.withoutKey()
		}
		enclosing.Foreign, enclosing.Subject = true, n.name
		// If of() reads the clock of the enclosing function, that function also reaches the reports
		// of the other subject.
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

// addRanks is called for a function of the universe. If that function is inside a function over
// time, addRanks records the reach of the function over time again, with Ranks set.
func (r *reachFinder) addRanks(enclosing Reach) {
	if len(enclosing.Walks) > 0 {
		enclosing.Ranks = true
		r.found = append(r.found, enclosing)
	}
}
