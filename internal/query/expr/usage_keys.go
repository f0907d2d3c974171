package expr

import (
	"fmt"
	"slices"
	"sync"
	"unique"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// of(key, x) reads x from another subject, as in of(tag("currency"), fx.usd). The engine warns if
// that subject does not exist or has no reports, and so must know which subjects a query reads.
// For each call to of(), this file compiles a small program that computes only the key, which is
// the text that names the other subject.
//
// A key matters only for the subjects that reach the call. In if(category = "adr", of(tag("home"),
// close), close), the key program therefore gives a missing key for subjects of other categories.
// The path of a call to of() lists the enclosing calls to if() and of(), which decide for which
// subjects it is evaluated, and ends with the call itself.

// KeyUsage describes a call to of(), for notices about the subjects that it reads.
type KeyUsage struct {
	// Scope is the set of subjects for which the call affects the result.
	Scope Scope
	// Literal is true if the key is not computed.
	Literal bool
	// Tables lists the slots of the tables that the call reads, in order of appearance.
	Tables []int
	// Sources lists where a computed key can come from. It is nil for a literal key.
	Sources []KeySource
	// ID is equal in all queries of one catalog and table that have this call. It is set only if
	// the call's whole path is inside formulas, whose text does not depend on the query.
	ID unique.Handle[string]

	// program computes the key.
	program   *Program
	constants []Constant
	// err is the error from compiling the key, if there was any.
	err error
}

// Qualified returns the expression that names an indicator with its table.
func Qualified(table, name string) string {
	return canonicalText(&node{op: opName, table: table, name: name})
}

// keyMachines holds idle machines for key programs.
var keyMachines = sync.Pool{New: func() any { return new(Machine) }}

// Keys evaluates the key for every block of a universe. It calls onKey with every key and the
// members of the block that have that key. The same key may be reported several times. A key inside
// a function over time is evaluated at the current report.
func (k *KeyUsage) Keys(u Universe, onKey func(key string, rows Bits)) error {
	if k.err != nil {
		return k.err
	}
	m := keyMachines.Get().(*Machine).Load(k.program)
	defer keyMachines.Put(m)
	m.Begin(k.constants)
	list := m.program.passes[0]
	return m.Finish(u, func(_ int, r *Results) error {
		report := func(key string, rows Bits) {
			rows = rows.And(r.Members)
			if key != "" && rows != (Bits{}) {
				onKey(key, rows)
			}
		}
		keyPosition := list.outputPositions[0]
		column := m.frames[0].columns[keyPosition]
		switch {
		case column != nil:
			// The keys are a cached TextColumn, whose index already groups the rows by key.
			for i, key := range column.distinct {
				report(key, column.rows[i])
			}
		case list.instructions[keyPosition].uniform:
			// All rows have the same key.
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
	// byID indexes the field found by the id of each call's path, so that each call is listed once.
	byID map[string]*KeyUsage
	// entered marks the formulas that have been visited. It is needed only for formulas with their
	// own universe, whose definitions are not part of the tree.
	entered map[*Formula]bool
}

// keyContext describes the calls that enclose a node.
type keyContext struct {
	scope Scope
	path  []keyPathCall
	// reads points to the KeyUsage.Tables of the innermost call to of(). It is nil where no
	// indicators are to be recorded.
	reads *[]int
}

// keyPathCall is one call on a path: an enclosing call that determines for which subjects a key is
// needed. It is a call to of() or to if().
type keyPathCall struct {
	call *node
	// item is the index of the item that contains the call.
	item int
	// branch is the argument of if() that contains the rest of the path: 1 or 2. It is 0 for of().
	branch int
}

// keyUsages describes the calls to of() in the compiler's items, whose formulas must be expanded.
// See Usages for the other arguments.
func keyUsages(c *compiler, firstColumn int, constants []Constant) []*KeyUsage {
	c.measures, c.gains = map[int]measurement{}, map[*node]float64{}
	k := keyFinder{compiler: c, constants: constants, byID: map[string]*KeyUsage{}, entered: map[*Formula]bool{}}
	for i, item := range c.items {
		ctx := keyContext{scope: Returned}
		switch {
		case item.Named:
			// The item has no result of its own. It is walked wherever another item uses its name.
			continue
		case item.Where:
			ctx.scope = WholeUniverse
		case i < firstColumn:
			ctx.scope = Matches
		}
		c.item = i
		k.walk(item.Tree.root, ctx)
	}
	return k.found
}

// walk records the calls to of() in a node and its descendants.
func (k *keyFinder) walk(n *node, ctx keyContext) {
	switch {
	case n.op == opName:
		k.walkName(n, ctx)
	case n.isUnexpandedFormula():
		if f := n.formula.Formula; !k.entered[f] {
			k.entered[f] = true
			expander := formulaExpander{k.compiler, maxFormulaNodes}
			origin := &formulaOrigin{table: &n.formula.table, tableName: f.table, pos: n.pos}
			k.walk(expander.copyOf(f.tree.root, origin), keyContext{scope: WholeUniverse})
		}
	case n.op == opFormula && n.span.N > 0, n.last:
		// The node is a formula with "within", a call to eom, or a window with "last". Each asks
		// for the reports of a span, so it is no fault if there are none.
		ctx.reads = nil
	case n.op != opCall:
		// An operator passes its context on to its operands.
	case n.fn.id == fnOf:
		k.walkOf(n, ctx)
		return
	case n.fn.Family == syntax.OfUniverse && k.items[k.item].Grouped:
		// Here and in the next case, the function evaluates its arguments for all subjects of its
		// scope, whatever encloses it. The path therefore starts again.
		ctx = keyContext{scope: Matches}
	case n.fn.Family == syntax.OfUniverse:
		ctx = keyContext{scope: WholeUniverse}
	}
	for i, arg := range n.args {
		if i > 0 && k.choosesByAttributes(n) {
			k.walk(arg, k.enterCall(ctx, n, i))
		} else {
			k.walk(arg, ctx)
		}
	}
}

// choosesByAttributes reports whether a node is a call to if() whose condition reads neither
// reports nor the universe. Such a call takes the same branch at all steps of a subject.
func (k *keyFinder) choosesByAttributes(n *node) bool {
	return n.op == opCall && n.fn.Name == "if" && len(k.uses(n.args[0]).tables) == 0 && !k.measure(n.args[0]).acrossUniverse
}

// enterCall returns the context with one more call on its path.
func (k *keyFinder) enterCall(ctx keyContext, call *node, branch int) keyContext {
	ctx.path = append(slices.Clip(ctx.path), keyPathCall{call, k.item, branch})
	return ctx
}

// walkName follows the name of a column, or records the read of an indicator.
func (k *keyFinder) walkName(n *node, ctx keyContext) {
	if i := k.namedItem(n); i >= 0 {
		defer func(item int) { k.item = item }(k.item)
		k.item = i
		k.walk(k.items[i].Tree.root, ctx)
		return
	}
	if ctx.reads != nil && !isAttribute(n) && !k.isQueryDate(n) {
		table, _ := k.catalog.Table(n.table)
		*ctx.reads = appendNew(*ctx.reads, table.Slot)
	}
}

// walkOf records a call to of() and compiles its key, unless the key is the literal key of a
// subject.
func (k *keyFinder) walkOf(n *node, ctx keyContext) {
	use := &KeyUsage{Scope: ctx.scope, Literal: n.computedKey() == nil, constants: k.constants}
	if !use.Literal {
		k.walk(n.computedKey(), ctx)
	}
	inner := k.enterCall(ctx, n, 0)
	inner.reads = &use.Tables
	k.walk(n.args[len(n.args)-1], inner)
	if use.Literal && k.catalog.HasSubject(n.name) {
		return
	}
	id := k.identifyPath(inner.path)
	if same := k.byID[id]; same != nil {
		same.Scope = max(same.Scope, use.Scope)
		return
	}
	k.byID[id] = use
	if !slices.ContainsFunc(inner.path, func(step keyPathCall) bool { return step.call.formulaTable == nil }) {
		use.ID = unique.Make(id)
	}
	k.found = append(k.found, use)
	// Point the compiler at a new program, which computes only the key.
	k.program = &Program{passes: []*instructionList{new(instructionList)}}
	var key compiledValue
	key, use.err = k.keyAlong(inner.path, evalContext{})
	if use.err == nil {
		k.addResult(key, needBoth)
		use.program = k.finish()
	}
	if use.err == nil && !use.Literal {
		var computed computedKey
		use.err = k.addSources(&computed, n.computedKey(), KeySource{})
		use.Sources = computed.sources
	}
}

// identifyPath returns an id for a path. A call in an item is identified by its position, and a
// call in a formula by its spelling, because each use of a formula is a separate copy. The id is
// therefore equal for all uses of the same column or formula.
func (k *keyFinder) identifyPath(path []keyPathCall) string {
	var text []byte
	for _, step := range path {
		if step.call.formulaTable == nil {
			text = fmt.Appendf(text, "%d %d %d;", step.item, step.call.pos, step.branch)
		} else {
			text = fmt.Appendf(text, "%d %q %d;", step.call.formulaTable.Slot, canonicalText(step.call), step.branch)
		}
	}
	return string(text)
}

// keyAlong compiles the key of the last call on a path. The key is missing for subjects that do not
// take the path.
func (k *keyFinder) keyAlong(path []keyPathCall, ctx evalContext) (compiledValue, error) {
	defer func(item int) { k.item = item }(k.item)
	n := path[0].call
	k.item = path[0].item
	compileRest := func(ctx evalContext) (compiledValue, error) { return k.keyAlong(path[1:], ctx) }
	switch {
	case len(path) == 1 && n.computedKey() == nil:
		return k.formulaLiteral(&node{op: opText, name: n.name}, ctx), nil
	case len(path) == 1:
		return k.keyText(n.computedKey(), ctx)
	case n.fn.id == fnOf:
		// The rest of the path lies inside this of(), so it is evaluated for the other subject.
		w := &window{
			fn:      fnAgo,
			keyTree: n.computedKey(),
			walk:    Walk{Kind: OtherSubject, Table: NoTable, Count: 1, Subject: n.name, Joins: true},
		}
		inner := evalContext{steps: stepContext{active: true, table: NoTable, clock: k.ownTable.Slot, otherSubject: true}}
		return k.compilePick(w, ctx, inner, compileRest)
	}
	// The call is an if(). The key is missing in the branch that is not on the path, and emitSelect
	// takes the register -1 as a missing value.
	condition, err := k.compileOperand(n.args[0], ctx, Condition)
	if err != nil {
		return condition, err
	}
	key, err := compileRest(ctx)
	if err != nil {
		return key, err
	}
	branches := [2]int32{-1, -1}
	branches[path[0].branch-1] = key.id
	key.id = k.emitSelect(ctx, Text, condition.id, branches[0], branches[1])
	return key, nil
}
