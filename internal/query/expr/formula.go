package expr

import (
	"slices"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/base/language"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// Formula is the compiled expression of a named column of a table.
//
// An expression that names a formula gets a copy of its tree in the place of the name, so functions
// over time can step through it; elsewhere the copy is a derived column. A formula with functions
// of the universe has a universe of its own, so the Source supplies its values (Place.Formula).
type Formula struct {
	tree      *Tree
	table     string // the name of its table
	condition bool
	needs     syntax.Needs
	names     []Column
	program   *Program
	machines  sync.Pool
}

// maxFormulaNodes limits a definition together with the formulas that it names.
const maxFormulaNodes = 1_024

// Define compiles the expression of a formula. table is the name of the catalog's own table. The
// subjects and kinds of tags that it names need not exist. Errors are of type *Error.
func Define(catalog Catalog, table, text string) (*Formula, error) {
	parsed, err := syntax.Parse(text, Params(nil).binder(text))
	if err != nil {
		return nil, err
	}
	tree, err := bindTree(text, parsed, nil)
	if err != nil {
		return nil, err
	}
	if n := callOf(tree.root, "ahead"); n != nil {
		return nil, syntax.ErrorAt(text, int(n.pos), ErrType, "found ahead, which is not allowed in a formula: "+
			"it would look ahead in every condition and ranking that uses the formula")
	}
	c, _, err := begin(catalog, []Item{{Tree: tree, defines: table}})
	if err != nil {
		return nil, err
	}
	at := context{pass: c.last()}
	v, err := c.deriveFormula(c.items[0].Tree.root, at)
	if err != nil {
		return nil, err
	}
	if v.typ != Number && v.typ != Condition {
		return nil, c.fail(tree.root, ErrType, "found %s, expected a number or a condition", v.typ)
	}
	c.show(value{typ: Number, id: v.id}, needBoth)
	named := c.items[0].Tree.root.formula
	f := &Formula{tree: tree, table: table, condition: v.typ == Condition || named != nil && named.Formula.condition, program: c.end()}
	f.names = c.appendNames(nil, tree.root)
	f.needs = parsed.Needs((&Levels{Catalog: catalog}).resolve)
	f.machines.New = func() any { return NewMachine(f.program) }
	return f, nil
}

// callOf returns the first call of a function in a tree, or nil.
func callOf(n *node, function string) *node {
	if n.op == opCall && n.fn.Name == function {
		return n
	}
	for _, arg := range n.args {
		if found := callOf(arg, function); found != nil {
			return found
		}
	}
	return nil
}

// appendNames appends the indicators and formulas that a tree names.
func (c *compiler) appendNames(names []Column, n *node) []Column {
	if n.op == opName && !isAttribute(n) {
		if place, in, err := c.indicator(n); err == nil { // else it is at
			names = appendNew(names, Column{place.Table, in.Column})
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

// Cost returns the cost for one subject, without that of formulas which the Source supplies.
func (f *Formula) Cost() float64 { return f.program.Cost(1, 1) }

// Inputs returns what the formula reads. Columns includes the formulas that the Source supplies.
func (f *Formula) Inputs() Inputs { return f.program.Inputs() }

// WithMachine lends a machine of the formula, which has no constants.
func (f *Formula) WithMachine(use func(m *Machine) error) error {
	m := f.machines.Get().(*Machine)
	defer f.machines.Put(m)
	return use(m)
}

// formulaUse is what an opFormula node names.
type formulaUse struct {
	Indicator
	table Table
}

// origin describes the formula whose tree is being copied.
type origin struct {
	home  *Table
	table string
	pos   int32 // of the name in the item's text; negative = the formula is the item
}

// expandFormulas replaces the items by copies in which the names of formulas are opFormula nodes.
func (c *compiler) expandFormulas() error {
	copied := 0
	c.items = slices.Clone(c.items)
	for c.item = range c.items {
		item, limit := &c.items[c.item], maxWork
		var from *origin
		if item.defines != "" {
			from, limit = &origin{home: &c.own, table: item.defines, pos: -1}, maxFormulaNodes
		} else if !c.namesFormula(item.Tree.root) {
			continue
		}
		e, tree := expansion{c, limit - copied}, *item.Tree
		if tree.root = e.copyOf(tree.root, from); e.room < 0 {
			return c.fail(tree.root, ErrLimit, "found more than %d nodes, counting each use of a formula", limit)
		}
		item.Tree, copied = &tree, limit-e.room
	}
	if c.program != nil {
		c.program.nodes += copied
	}
	return nil
}

func (c *compiler) namesFormula(n *node) bool {
	return c.formulaOf(n) != nil || slices.ContainsFunc(n.args, c.namesFormula)
}

// formulaOf returns the formula that a node names, or nil. Attributes and columns go first.
func (c *compiler) formulaOf(n *node) *formulaUse {
	if n.op != opName || isAttribute(n) || c.named(n) >= 0 {
		return nil
	}
	if table, ok := c.catalog.Table(n.table); ok {
		if in, _ := c.catalog.Indicator(table.Slot, n.name); in.Formula != nil {
			return &formulaUse{in, table}
		}
	}
	return nil
}

func isAttribute(n *node) bool {
	_, ok := attributeOf(n.name)
	return ok && !n.quoted && n.table == ""
}

// expansion copies trees, up to a number of nodes.
type expansion struct {
	*compiler
	room int
}

// copyOf copies a tree of the query, or with from that of a formula.
func (e *expansion) copyOf(n *node, from *origin) *node {
	if e.room--; e.room < 0 {
		return n
	}
	out := *n
	if from != nil {
		e.adopt(&out, from)
	}
	out.args = make([]*node, len(n.args))
	for i, arg := range n.args {
		out.args[i] = e.copyOf(arg, from)
	}
	if n.by != nil {
		out.by = e.copyOf(n.by, from)
	}
	if use := e.formulaOf(&out); use != nil {
		out.op, out.formula = opFormula, use
		if f := use.Formula; !f.AcrossUniverse() || e.solitary {
			out.args = []*node{e.copyOf(f.tree.root, &origin{&use.table, f.table, out.pos})}
		}
	}
	return &out
}

// adopt makes a node of a formula mean the same in a query of any table.
func (e *expansion) adopt(n *node, from *origin) {
	if n.home = from.home; from.pos >= 0 {
		n.pos = from.pos
	}
	if n.op == opName && n.table == "" && from.home.Slot != e.own.Slot && !isAttribute(n) && !e.isAt(n) {
		n.table, n.quoted = from.table, false
	}
}

// ownOf returns the table that counts as the query's at a node: in a formula, the formula's.
func (c *compiler) ownOf(n *node) Table {
	if n.home != nil {
		return *n.home
	}
	return c.own
}

// formula compiles a formula as a number. Like an indicator, it is missing for a subject without a
// report in its table.
func (c *compiler) formula(n *node, at context) (value, error) {
	slot, v := n.formula.table.Slot, value{typ: Number, varies: true}
	switch {
	case c.isOutside(n):
		v.id = c.immediate(missing, at)
	case len(n.args) > 0:
		body, err := c.deriveFormula(n.args[0], at)
		if err != nil {
			return v, err
		}
		v.id = body.id
	case at.steps.active:
		bare := *n
		bare.span = Span{}
		read, err := c.section(&bare, at)
		if err != nil {
			return v, err
		}
		v.id = read.id
	default:
		v.id = c.add(at, instruction{code: codeColumn, place: Place{Table: slot, Formula: true}, operand: n.formula.Column})
	}
	rows := c.own.Slot // every row has a report in this table
	if at.steps.active {
		rows = at.steps.table
	}
	if slot != rows || n.span.N > 0 {
		place := Place{Table: slot, Within: n.span, Other: true, Exists: !at.steps.active}
		position := c.read(instruction{code: codePosition, place: place}, Number, at)
		v.id = c.choose(at, Number, c.emit(at, codeMissing, Condition, position), -1, v.id)
	}
	return v, nil
}

// isConditionFormula reports whether a node names a formula that can stand for a condition.
func (n *node) isConditionFormula() bool { return n.op == opFormula && n.formula.Formula.condition }

// conditionFormula compiles a formula as a condition.
func (c *compiler) conditionFormula(n *node, at context) (value, error) {
	v, err := c.formula(n, at)
	if err == nil {
		v.typ, v.id = Condition, c.emit(at, codeEqual, Condition, v.id, c.immediate(1, at))
	}
	return v, err
}

// fixedLiteral compiles a literal of a formula. It is part of the program, not one of its
// constants.
func (c *compiler) fixedLiteral(n *node, at context) value {
	switch n.op {
	case opText:
		return value{typ: Text, id: c.add(at, instruction{code: codeImmediateText, bank: bankTexts, text: n.name})}
	case opDate:
		return value{typ: Date, id: c.immediate(n.value, at)}
	}
	return value{typ: Number, id: c.immediate(n.value, at)}
}
