package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// Reach tells which reports a function over time can meet.
type Reach struct {
	Written string // the call
	Scope   Scope  // the subjects for which its value matters
	Foreign bool   // it stands inside of(), and so reads Subject in place of the subjects of Scope
	Subject string // "" = the key is computed, and may name any subject
	Ranks   bool   // a function of the universe is evaluated at its steps
	Walks   []Walk // of the functions around it, from the outermost, and then its own
}

// Table returns the clock of the function.
func (r *Reach) Table() int { return r.Walks[len(r.Walks)-1].Table }

// Reaches returns the functions over time of items that compile, including those in formulas. Items
// from firstColumn on are output columns.
func Reaches(catalog Catalog, items []Item, firstColumn int) []Reach {
	own, _ := catalog.Table("")
	c := &compiler{catalog: catalog, own: own, items: items, usesOf: map[*node]tableUses{}}
	_ = c.expandFormulas() // the items have compiled
	f := reachFinder{expansion: expansion{c, maxWork}}
	for i, item := range c.items {
		at := Reach{Scope: Returned}
		f.item, f.universe = i, WholeUniverse
		switch {
		case item.Named:
			continue
		case item.Where:
			at.Scope = WholeUniverse
		case item.Grouped:
			at.Scope, f.universe = Matches, Matches
		case i < firstColumn:
			at.Scope = Matches
		}
		f.visit(item.Tree.root, at)
	}
	return f.found
}

// reachFinder collects the reaches of a query.
type reachFinder struct {
	expansion
	universe Scope // of the current item's functions of the universe
	found    []Reach
}

// visit adds the reaches of a node. at describes the innermost function around it.
func (r *reachFinder) visit(n *node, at Reach) {
	switch {
	case r.room < 0:
		return
	case n.op == opName && !isAttribute(n) && r.named(n) >= 0:
		defer func(item int) { r.item = item }(r.item)
		r.item = r.named(n)
		r.visit(r.items[r.item].Tree.root, at)
	case n.op == opFormula && len(n.args) == 0: // it has a universe of its own
		r.addRanks(at)
		f := n.formula.Formula
		r.visit(r.copyOf(f.tree.root, &origin{&n.formula.table, f.table, n.pos}), at)
	case n.op != opCall, n.fn.id == fnSQ, n.fn.id == fnTTM:
	case n.fn.id == fnOf:
		if key := n.key(); key != nil { // it reads the subject's own reports
			r.visit(key, at)
			n = n.withoutKey()
		}
		at.Foreign, at.Subject = true, n.name
		if len(at.Walks) > 0 && at.Table() == r.clockOf(n).Slot {
			r.found = append(r.found, at)
		}
	case n.fn.Family == syntax.OfUniverse:
		r.addRanks(at)
		at.Scope = max(at.Scope, r.universe)
	case n.fn.Family == syntax.OfPeriods:
		w, _, _ := r.plan(n, context{}) // it has compiled
		if w.fn == fnStreak {           // its length depends on the values
			w.walk.Reports, w.walk.Count = 1, wholeHistory
		}
		at.Written, at.Walks = spelled(n), append(slices.Clip(at.Walks), w.walk)
		r.found = append(r.found, at)
	}
	for _, arg := range n.args {
		r.visit(arg, at)
	}
	if n.by != nil {
		r.visit(n.by, at)
	}
}

// addRanks notes a function of the universe, if a function over time is around it.
func (r *reachFinder) addRanks(at Reach) {
	if len(at.Walks) > 0 {
		at.Ranks = true
		r.found = append(r.found, at)
	}
}
