package expr

import (
	"slices"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/base/language"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// A formula is a column of a table that is defined by an expression, such as margin = profit /
// revenue. Queries use its name like the name of a stored indicator. This file has three parts:
// Define checks and compiles a definition, expandFormulas substitutes definitions into the trees of
// a query, and compileFormula compiles one use.

// Formula is the compiled expression of a named column of a table.
//
// When an expression names a formula, the compiler substitutes a copy of the formula's tree for the
// name, so that functions over time can step through it. Outside functions over time, the copy
// becomes a derived column. A formula with functions of the universe is not copied. Its ranks and
// means are taken over its own universe instead of the query's, so the Source supplies its values
// (Place.Formula).
type Formula struct {
	tree *Tree
	// table is the name of the formula's table.
	table string
	// condition is true if the formula can be used as a condition.
	condition bool
	// The field needs says which release is required to compile the formula.
	needs syntax.Needs
	// names holds the indicators and formulas that the text names.
	names []Column
	// spans is what the analysis of spans has found in the definition, and tables is what the
	// definition reads. tables is empty if the formula has its own universe.
	spans  spanFacts
	tables []tableUse
	// oddSpans is spans without the assumption of compiler.inSeries.
	oddSpans spanFacts
	// program computes the formula by itself, and machines pools the machines that have loaded it.
	program  *Program
	machines sync.Pool
}

// maxFormulaNodes limits the nodes of a definition, including the nodes of the formulas that it
// names.
const maxFormulaNodes = 1_024

// Define compiles the expression of a formula. table is the name of the catalog's own table. The
// subjects and tag kinds that the expression names need not exist. Errors are of type *Error.
func Define(catalog Catalog, table, text string) (*Formula, error) {
	parsed, err := syntax.Parse(text, Params(nil).binder(text))
	if err != nil {
		return nil, err
	}
	tree, err := bindTree(text, parsed, nil)
	if err != nil {
		return nil, err
	}
	if n := findCall(tree.root, "ahead"); n != nil {
		return nil, syntax.ErrorAt(text, int(n.pos), ErrType, "found ahead, which is not allowed in a formula: "+
			"it would look ahead in every condition and ranking that uses the formula")
	}
	c, _, err := prepareCompiler(catalog, []Item{{Tree: tree, defines: table}})
	if err != nil {
		return nil, err
	}
	ctx := evalContext{pass: c.lastPass()}
	v, err := c.deriveFormula(c.items[0].Tree.root, ctx)
	if err != nil {
		return nil, err
	}
	if v.typ != Number && v.typ != Condition {
		return nil, c.fail(tree.root, ErrType, "found %s, expected a number or a condition", v.typ)
	}
	c.addResult(compiledValue{typ: Number, id: v.id}, needBoth)
	// A definition that is only the name of another formula is a condition if that formula is.
	aliased := c.items[0].Tree.root.formula
	isCondition := v.typ == Condition || aliased != nil && aliased.Formula.condition
	f := &Formula{tree: tree, table: table, condition: isCondition, program: c.finish()}
	f.names = c.appendNames(nil, tree.root)
	f.oddSpans = c.spansOfItem(0)
	c.inSeries, c.itemSpans = true, nil
	f.spans = c.spansOfItem(0)
	if !f.AcrossUniverse() {
		f.tables = c.usesOfOperand(c.items[0].Tree.root).tables
	}
	f.needs = parsed.Needs((&Levels{Catalog: catalog}).resolve)
	f.machines.New = func() any { return NewMachine(f.program) }
	return f, nil
}

// findCall returns the first call of a function in a tree, or nil.
func findCall(n *node, function string) *node {
	if n.op == opCall && n.fn.Name == function {
		return n
	}
	for _, arg := range n.args {
		if found := findCall(arg, function); found != nil {
			return found
		}
	}
	return nil
}

// appendNames appends the indicators and formulas that a tree names.
func (c *compiler) appendNames(names []Column, n *node) []Column {
	if n.op == opName && !isAttribute(n) {
		// The lookup fails only for "at", the date of the query.
		if place, indicator, err := c.resolveIndicator(n); err == nil {
			names = appendNew(names, Column{place.Table, indicator.Column})
		}
	}
	for _, arg := range n.args {
		names = c.appendNames(names, arg)
	}
	return names
}

// Level returns the oldest release that compiles the formula and all formulas that it uses.
func (f *Formula) Level() language.Level { return f.needs.Level }

// Names returns the indicators and formulas that the formula's own text names.
func (f *Formula) Names() []Column { return f.names }

// AcrossUniverse reports whether the formula's own text has a function of the universe.
func (f *Formula) AcrossUniverse() bool { return f.program.AcrossUniverse() }

// Cost returns the cost for one subject. It excludes the formulas that the Source supplies.
func (f *Formula) Cost() float64 { return f.program.Cost(1, 1) }

// Inputs returns what the formula reads. Columns includes the formulas that the Source supplies.
func (f *Formula) Inputs() Inputs { return f.program.Inputs() }

// WithMachine calls use with a pooled machine that has loaded the formula's program. The program
// takes no constants.
func (f *Formula) WithMachine(use func(m *Machine) error) error {
	m := f.machines.Get().(*Machine)
	defer f.machines.Put(m)
	return use(m)
}

// formulaUse identifies the formula to which an opFormula node refers.
type formulaUse struct {
	Indicator
	table Table
}

// formulaOrigin describes the formula whose tree is being copied.
type formulaOrigin struct {
	table     *Table
	tableName string
	// pos is the position of the formula's name in the text of the item. The copied nodes take this
	// position, so that their errors point at the name. It is keepOwnPositions if the item is the
	// definition of the formula.
	pos int32
}

// keepOwnPositions, as formulaOrigin.pos, leaves the positions of the copied nodes unchanged.
const keepOwnPositions = -1

// expandFormulas replaces each item that names formulas by a copy in which those names are
// opFormula nodes.
func (c *compiler) expandFormulas() error {
	// copied counts the nodes of all copies so far, because the items share one limit.
	copied := 0
	c.items = slices.Clone(c.items) // The caller's items must not change.
	for c.item = range c.items {
		item := &c.items[c.item]
		limit := maxNodes
		var origin *formulaOrigin
		if item.defines != "" {
			origin = &formulaOrigin{table: &c.ownTable, tableName: item.defines, pos: keepOwnPositions}
			limit = maxFormulaNodes
		} else if !c.namesFormula(item.Tree.root) {
			continue
		}
		e := formulaExpander{compiler: c, nodesLeft: limit - copied}
		tree := *item.Tree
		tree.root = e.copyOf(tree.root, origin)
		if e.nodesLeft < 0 {
			return c.fail(tree.root, ErrLimit, "found more than %d nodes, counting each use of a formula", limit)
		}
		item.Tree = &tree
		copied = limit - e.nodesLeft
	}
	c.endEventWindows()
	// A compiler that only analyzes expressions has no program.
	if c.program != nil {
		c.program.nodes += copied
	}
	return nil
}

// namesFormula reports whether a node or any of its descendants names a formula.
func (c *compiler) namesFormula(n *node) bool {
	return c.formulaOf(n) != nil || slices.ContainsFunc(n.args, c.namesFormula)
}

// formulaOf returns the formula that a node names, or nil. Attributes and columns take precedence
// over formulas.
func (c *compiler) formulaOf(n *node) *formulaUse {
	if n.op != opName || isAttribute(n) || c.namedItem(n) >= 0 {
		return nil
	}
	if table, ok := c.catalog.Table(n.table); ok {
		if indicator, _ := c.catalog.Indicator(table.Slot, n.name); indicator.Formula != nil {
			return &formulaUse{indicator, table}
		}
	}
	return nil
}

// isAttribute reports whether the name of a node refers to an attribute. A quoted or qualified name
// never does.
func isAttribute(n *node) bool {
	_, ok := attributeOf(n.name)
	return ok && !n.notAttribute && n.table == ""
}

// formulaExpander copies trees and expands the formulas in them.
type formulaExpander struct {
	*compiler
	// nodesLeft is the number of nodes that may still be copied. It becomes negative if the limit
	// is exceeded.
	nodesLeft int
}

// copyOf copies a tree and expands the formulas that it names. The origin is nil if the tree
// belongs to the query, and otherwise describes the formula to which the tree belongs.
func (fe *formulaExpander) copyOf(n *node, origin *formulaOrigin) *node {
	fe.nodesLeft--
	if fe.nodesLeft < 0 {
		return n
	}
	out := *n
	if origin != nil {
		fe.adopt(&out, origin)
	}
	out.args = make([]*node, len(n.args))
	for i, arg := range n.args {
		out.args[i] = fe.copyOf(arg, origin)
	}
	if n.by != nil {
		out.by = fe.copyOf(n.by, origin)
	}
	if use := fe.formulaOf(&out); use != nil {
		out.op, out.formula = opFormula, use
		// The Source supplies a formula that has its own universe, but a diagnosis must look
		// inside.
		if f := use.Formula; !f.AcrossUniverse() || fe.diagnosing {
			nested := &formulaOrigin{table: &use.table, tableName: f.table, pos: out.pos}
			out.args = []*node{fe.copyOf(f.tree.root, nested)}
		}
	}
	return &out
}

// adopt adjusts a node that was copied from a formula, so that it keeps its meaning in a query of
// any table. For example, the name revenue in a formula of the table fin becomes fin.revenue in a
// query of another table.
func (fe *formulaExpander) adopt(n *node, origin *formulaOrigin) {
	n.formulaTable = origin.table
	if origin.pos != keepOwnPositions {
		n.pos = origin.pos
	}
	unqualified := n.op == opName && n.table == ""
	if unqualified && origin.table.Slot != fe.ownTable.Slot && !isAttribute(n) && !fe.isQueryDate(n) {
		n.table, n.notAttribute = origin.tableName, false
	}
}

// isUnexpandedFormula reports whether a node names a formula whose definition was not substituted,
// because the formula has its own universe.
func (n *node) isUnexpandedFormula() bool { return n.op == opFormula && len(n.args) == 0 }

// ownTableAt returns the default table at a node. This is the formula's table inside a formula, and
// otherwise the query's table.
func (c *compiler) ownTableAt(n *node) Table {
	if n.formulaTable != nil {
		return *n.formulaTable
	}
	return c.ownTable
}

// compileFormula compiles a formula as a number. Like an indicator, it is missing for a subject
// without a report in its table.
func (c *compiler) compileFormula(n *node, ctx evalContext) (compiledValue, error) {
	slot := n.formula.table.Slot
	v := compiledValue{typ: Number, varies: true}
	switch {
	case c.isOutside(n):
		v.id = c.immediate(missing, ctx)
	case !n.isUnexpandedFormula():
		body, err := c.deriveFormula(n.args[0], ctx)
		if err != nil {
			return v, err
		}
		v.id = body.id
	case ctx.steps.active:
		// Inside a function over time, each step needs the formula in the universe of its own day,
		// which a Section computes. The limit on the age ("within") is left out here, and checked
		// below.
		bare := *n
		bare.span = Span{}
		read, err := c.compileSection(&bare, ctx)
		if err != nil {
			return v, err
		}
		v.id = read.id
	default:
		// The Source supplies the values.
		place := Place{Table: slot, Formula: true}
		v.id = c.emitInstruction(ctx, instruction{code: codeColumn, place: place, operand: n.formula.Column})
	}
	// Every row is known to have a report in rowTable. If the formula belongs to another table or
	// limits the age, look up the report, and make the value missing where there is none.
	rowTable := c.ownTable.Slot
	if ctx.steps.active {
		rowTable = ctx.steps.table
	}
	if age := c.ageOf(n, n.formula.table, ctx); slot != rowTable || n.span.N > 0 || age.Limited {
		return c.requireReport(v, Place{Table: slot, Within: n.span, Age: age}, ctx), nil
	}
	return v, nil
}

// isConditionFormula reports whether a node names a formula that can stand for a condition.
func (n *node) isConditionFormula() bool { return n.op == opFormula && n.formula.Formula.condition }

// conditionFormula compiles a formula as a condition.
func (c *compiler) conditionFormula(n *node, ctx evalContext) (compiledValue, error) {
	v, err := c.compileFormula(n, ctx)
	if err == nil {
		v.typ, v.id = Condition, c.emit(ctx, codeEqual, Condition, v.id, c.immediate(1, ctx))
	}
	return v, err
}

// formulaLiteral compiles a literal of a formula. The literal is the same in every run, so it
// becomes an immediate instead of a constant.
func (c *compiler) formulaLiteral(n *node, ctx evalContext) compiledValue {
	switch n.op {
	case opText:
		id := c.emitInstruction(ctx, instruction{code: codeImmediateText, bank: bankTexts, text: n.name})
		return compiledValue{typ: Text, id: id}
	case opDate:
		return compiledValue{typ: Date, id: c.immediate(n.value, ctx)}
	}
	return compiledValue{typ: Number, id: c.immediate(n.value, ctx)}
}
