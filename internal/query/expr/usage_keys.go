package expr

import (
	"fmt"
	"slices"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// KeyUsage describes a call to of(), for notices about the subjects that it reads.
type KeyUsage struct {
	Scope   Scope     // the subjects for which the call affects the result
	Literal bool      // the key is not computed
	Reads   []KeyRead // in the order of the text

	program   *Program // It computes the key.
	constants []Constant
	err       error // of compiling the key
}

// KeyRead is an indicator that is read from the current report of another subject.
type KeyRead struct {
	Table   int
	Bounded bool // it has "within"
	Name    string
}

// Qualified returns the expression that names an indicator with its table.
func Qualified(table, name string) string {
	return spelled(&node{op: opName, table: table, name: name})
}

var keyMachines = sync.Pool{New: func() any { return new(Machine) }}

// Keys calls each with the keys of every block of a universe, and the members that have them. A
// key may come several times. A key inside a function over time is that of the current report.
func (k *KeyUsage) Keys(u Universe, each func(key string, rows Bits)) error {
	if k.err != nil {
		return k.err
	}
	m := keyMachines.Get().(*Machine).Load(k.program)
	defer keyMachines.Put(m)
	m.Begin(k.constants)
	list := m.program.passes[0]
	return m.Finish(u, func(_ int, r *Results) error {
		report := func(key string, rows Bits) {
			if rows = rows.And(r.Members); key != "" && rows != (Bits{}) {
				each(key, rows)
			}
		}
		switch column := m.frames[0].columns[list.results[0]]; {
		case column != nil:
			for i, key := range column.distinct {
				report(key, column.rows[i])
			}
		case list.list[list.results[0]].uniform:
			report(r.Texts(0)[0], r.Members)
		default:
			for i, key := range r.Texts(0) {
				var row Bits
				row.Set(i)
				report(key, row)
			}
		}
		return nil
	})
}

// keyFinder lists the calls to of() in the items of a query.
type keyFinder struct {
	*compiler
	constants []Constant
	found     []*KeyUsage
	byID      map[string]*KeyUsage
	entered   map[*Formula]bool // those with functions of the universe
}

// keyContext is what surrounds a node.
type keyContext struct {
	scope Scope
	path  []keyStep
	reads *[]KeyRead // of the innermost call to of(); nil = none are recorded
}

// keyStep is a call that decides whose key is needed: of, or if with the branch that is taken.
type keyStep struct {
	call         *node
	item, branch int
}

// keyUsages returns the calls in items whose formulas are expanded. The arguments are those of
// Usages.
func keyUsages(c *compiler, firstColumn int, constants []Constant) []*KeyUsage {
	c.measures, c.gains = map[int]measured{}, map[*node]float64{}
	k := keyFinder{compiler: c, constants: constants, byID: map[string]*KeyUsage{}, entered: map[*Formula]bool{}}
	for i, item := range c.items {
		at := keyContext{scope: Returned}
		switch {
		case item.Named:
			continue
		case item.Where:
			at.scope = WholeUniverse
		case i < firstColumn:
			at.scope = Matches
		}
		c.item = i
		k.walk(item.Tree.root, at)
	}
	return k.found
}

func (k *keyFinder) walk(n *node, at keyContext) {
	switch {
	case n.op == opName:
		k.walkName(n, at)
	case n.op == opFormula && len(n.args) == 0:
		if f := n.formula.Formula; !k.entered[f] {
			k.entered[f] = true
			e := expansion{k.compiler, maxFormulaNodes}
			k.walk(e.copyOf(f.tree.root, &origin{&n.formula.table, f.table, n.pos}), keyContext{scope: WholeUniverse})
		}
	case n.op == opFormula && n.span.N > 0, n.last: // these limit the age of reports
		at.reads = nil
	case n.op != opCall:
	case n.fn.id == fnOf:
		k.walkOf(n, at)
		return
	case n.fn.Family == syntax.OfUniverse && k.items[k.item].Grouped:
		at = keyContext{scope: Matches}
	case n.fn.Family == syntax.OfUniverse:
		at = keyContext{scope: WholeUniverse}
	}
	for i, arg := range n.args {
		if i > 0 && k.choosesByAttributes(n) {
			k.walk(arg, k.inside(at, n, i))
		} else {
			k.walk(arg, at)
		}
	}
}

// choosesByAttributes reports whether a node is an if that takes one branch at all steps of a
// subject.
func (k *keyFinder) choosesByAttributes(n *node) bool {
	return n.op == opCall && n.fn.Name == "if" && len(k.uses(n.args[0]).tables) == 0 && !k.measure(n.args[0]).across
}

func (k *keyFinder) inside(at keyContext, call *node, branch int) keyContext {
	at.path = append(slices.Clip(at.path), keyStep{call, k.item, branch})
	return at
}

func (k *keyFinder) walkName(n *node, at keyContext) {
	if i := k.named(n); i >= 0 {
		defer func(item int) { k.item = item }(k.item)
		k.item = i
		k.walk(k.items[i].Tree.root, at)
		return
	}
	if at.reads != nil && !isAttribute(n) && !k.isAt(n) {
		table, _ := k.catalog.Table(n.table)
		*at.reads = appendNew(*at.reads, KeyRead{table.Slot, n.span.N > 0, n.name})
	}
}

func (k *keyFinder) walkOf(n *node, at keyContext) {
	use := &KeyUsage{Scope: at.scope, Literal: n.key() == nil, constants: k.constants}
	if !use.Literal {
		k.walk(n.key(), at)
	}
	inner := k.inside(at, n, 0)
	inner.reads = &use.Reads
	k.walk(n.args[len(n.args)-1], inner)
	if use.Literal && k.catalog.HasSubject(n.name) && !slices.ContainsFunc(use.Reads, func(r KeyRead) bool { return r.Table != k.own.Slot }) {
		return // it needs a report of the same day, which cannot be older than the subject's own
	}
	id := k.identifyPath(inner.path)
	if same := k.byID[id]; same != nil {
		same.Scope = max(same.Scope, use.Scope)
		return
	}
	k.byID[id], k.found = use, append(k.found, use)
	k.program = &Program{passes: []*code{new(code)}}
	var key value
	if key, use.err = k.keyAlong(inner.path, context{}); use.err == nil {
		k.show(key, needBoth)
		use.program = k.end()
	}
}

// identifyPath returns a text that is equal for the uses of one column or formula.
func (k *keyFinder) identifyPath(path []keyStep) string {
	var text []byte
	for _, step := range path {
		if step.call.home == nil {
			text = fmt.Appendf(text, "%d %d %d;", step.item, step.call.pos, step.branch)
		} else {
			text = fmt.Appendf(text, "%d %q %d;", step.call.home.Slot, spelled(step.call), step.branch)
		}
	}
	return string(text)
}

// keyAlong compiles the key of the last call of a path. It is missing where the path is not taken.
func (k *keyFinder) keyAlong(path []keyStep, at context) (value, error) {
	defer func(item int) { k.item = item }(k.item)
	n := path[0].call
	k.item = path[0].item
	rest := func(at context) (value, error) { return k.keyAlong(path[1:], at) }
	switch {
	case len(path) == 1 && n.key() == nil:
		return k.fixedLiteral(&node{op: opText, name: n.name}, at), nil
	case len(path) == 1:
		return k.keyText(n.key(), at)
	case n.fn.id == fnOf:
		w := &window{fn: fnAgo, keyTree: n.key(), walk: Walk{Kind: OtherSubject, Table: NoTable, Count: 1, Subject: n.name, Joins: true}}
		return k.pick(w, at, context{steps: stepping{active: true, table: NoTable, clock: k.own.Slot, foreign: true}}, rest)
	}
	condition, err := k.operand(n.args[0], at, Condition)
	if err != nil {
		return condition, err
	}
	key, err := rest(at)
	if err != nil {
		return key, err
	}
	branches := [2]int32{-1, -1}
	branches[path[0].branch-1] = key.id
	key.id = k.choose(at, Text, condition.id, branches[0], branches[1])
	return key, nil
}
