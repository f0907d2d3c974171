package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// maxWork limits the nodes that are compiled, and so the memory of a program. Those of a named
// column count for each use, and those in yoy, qoq and cagr twice.
const maxWork = 1 << 14

// Item is one expression of a question.
type Item struct {
	Tree *Tree
	// As is a name under which later items, and all items without a name, can use this one; "" =
	// none.
	// It must not be that of an indicator or an attribute.
	As string
	// Named says that the expression is there only for other items to use: it has no result. Such
	// items stand behind all others.
	Named bool
	// Where says that the expression must be a condition. Of which subjects it
	// is false is not computed, unless Unknowns is set.
	Where bool
	// Unknowns says that a condition must tell false from unknown.
	Unknowns bool
	// Grouped says that the expression is one of groups: every name in it must stand in a function
	// of the universe.
	Grouped bool
	// Future allows ahead. Only output columns have it.
	Future bool
	// Key says that the expression is a sort key. A set then stands for its first text.
	Key bool

	defines string // the name of the table, if the expression is that of a formula
}

// Program is what several expressions compile to. It is immutable, and serves all items of the same
// shapes, whatever their constants.
type Program struct {
	passes      []*code // each over all blocks; the last has the results
	aggregates  []aggregate
	derived     []derived
	sections    []*Section
	types       []Type
	constants   int
	work        float64
	slidingGain float64 // the part of work that consecutive days share
	slow, texts int
	bytes       int
	nodes       int

	// A run needs fixedBytes of working memory, and rowBytes for each subject.
	fixedBytes, rowBytes int

	// A linked program has units in place of passes. The first ones are its conditions: where, if
	// it has that, and then the filters.
	units      []Unit
	conditions int
	hasWhere   bool

	unitInputs *phaseInputs // A unit keeps them for the programs that link it.
}

// Type returns the type of an item.
func (p *Program) Type(item int) Type { return p.types[item] }

// Cost estimates a run, for the limit screen_cost: nodes times their steps, subjects and dates.
func (p *Program) Cost(subjects, dates int) float64 {
	return p.work * float64(subjects) * float64(dates)
}

// Slow returns how many instructions look up each subject by itself, or call a function for it:
// those take tens of times as long as the others.
func (p *Program) Slow() int { return p.slow }

// Texts returns how many further instructions are slow if they run and no TextSource has their
// columns.
func (p *Program) Texts() int { return p.texts }

// Bytes returns about how much memory the program takes.
func (p *Program) Bytes() int { return p.bytes }

// AcrossUniverse reports whether a value depends on other subjects than its own.
func (p *Program) AcrossUniverse() bool {
	return len(p.aggregates)+len(p.sections)+p.UnitsAcrossUniverse() > 0
}

// compiler resolves names, checks types and emits instructions, in one walk.
type compiler struct {
	catalog  Catalog
	own      Table
	items    []Item
	offsets  []int // of the items' first constants
	program  *Program
	item     int        // that is compiled
	deriving bool       // into the list of a derived column
	ticking  bool       // into resumption.current, which runs after every tick
	solitary bool       // for a diagnosis of one subject; see standIn
	typical  bool       // the diagnosed subject stands for the whole universe; see standIn
	outside  []Column   // see Diagnosis.Outside
	walks    []WalkKind // around the node that is compiled

	countsColumns bool // A ColumnRef counts the nodes of its column, as in CompileUnit.

	measures map[int]measured // of named items
	typesOf  map[*node]Type   // see typeOf
	usesOf   map[*node]tableUses
	costs    map[*node]float64 // of the outermost functions over time, for one subject
	gains    map[*node]float64 // the part of those costs, over all uses, that goes if the function slides
}

// context is from where an expression is looked at.
type context struct {
	pass  int
	steps stepping
}

// value is a compiled expression.
type value struct {
	typ    Type
	id     int32
	varies bool // between the subjects of a group
}

// Compile resolves the names of all items in a catalog, checks their types and compiles them. The
// program keeps nothing of their texts. Errors are of type *Error.
func Compile(catalog Catalog, items []Item) (*Program, error) {
	return newCompiler(catalog, items).compile()
}

func (c *compiler) compile() (*Program, error) {
	shown, err := c.prepare()
	if err != nil {
		return nil, err
	}
	for i := range shown {
		c.item = i
		v, err := c.root(i, context{pass: c.last()})
		if err != nil {
			return nil, err
		}
		of := needBoth
		if shown[i].Where && !shown[i].Unknowns {
			of = needTrue
		}
		c.show(v, of)
	}
	return c.end(), nil
}

// begin returns a compiler for items that are not too much work, and those of them that have a
// result.
func begin(catalog Catalog, items []Item) (c *compiler, shown []Item, err error) {
	c = newCompiler(catalog, items)
	shown, err = c.prepare()
	return c, shown, err
}

func newCompiler(catalog Catalog, items []Item) *compiler {
	own, _ := catalog.Table("")
	return &compiler{catalog: catalog, own: own, items: items, program: &Program{}, measures: map[int]measured{},
		usesOf: map[*node]tableUses{}, costs: map[*node]float64{}, gains: map[*node]float64{}}
}

// prepare expands the formulas of the items, checks their limits, and returns those with a result.
func (c *compiler) prepare() (shown []Item, err error) {
	items := c.items
	for i := range items {
		c.offsets = append(c.offsets, c.program.constants)
		c.program.constants += len(items[i].Tree.constants)
		if err := c.checkName(i); err != nil {
			return nil, err
		}
	}
	if err := c.expandFormulas(); err != nil {
		return nil, err
	}
	items = c.items
	shown = items
	for len(shown) > 0 && shown[len(shown)-1].Named {
		shown = shown[:len(shown)-1]
	}
	depth, work := 0, 0.0
	for i := range shown {
		c.item = i
		if err := c.checkAhead(); err != nil {
			return nil, err
		}
		w := c.measure(items[i].Tree.root)
		if work += w.work; work > maxWork {
			return nil, c.fail(items[i].Tree.root, ErrLimit, "found %.0f nodes, counting each use of a column and each period of "+
				"yoy, qoq, cagr, sq and ttm, expected at most %d in total", work, maxWork)
		}
		cost, err := c.cost(items[i].Tree.root, context{}, grid{copies: 1, steps: 1})
		if err != nil {
			return nil, err
		}
		c.program.work += cost
		depth = max(depth, w.universe)
	}
	c.program.nodes += int(work)
	for range depth + 1 {
		c.program.passes = append(c.program.passes, new(code))
	}
	return shown, nil
}

// last returns the number of the pass that has the results.
func (c *compiler) last() int { return len(c.program.passes) - 1 }

// show makes a value the next result of the program; of says what is read of a condition.
func (c *compiler) show(v value, of need) {
	last := c.program.passes[c.last()]
	c.program.types = append(c.program.types, v.typ)
	last.kept, last.keeps = append(last.kept, v.id), append(last.keeps, of)
}

// instructionsPerSlow is how many plain instructions count as a slow one. Formulas can make a short
// text a long program.
const instructionsPerSlow = 64

// end returns the program.
func (c *compiler) end() *Program {
	if len(c.program.sections) == 0 { // no id covers the universes of other days
		c.identify()
	}
	for _, s := range c.program.sections {
		c.program.bytes += s.bytes
	}
	for _, a := range c.program.aggregates {
		if a.id == "" { // it is computed anew each time
			c.program.slow += slowAggregate
		}
	}
	instructions := 0
	for _, list := range c.program.outerLists() {
		c.program.slow += list.slow()
		instructions += len(list.list)
	}
	c.program.slow += instructions / instructionsPerSlow
	for _, pass := range c.program.passes {
		pass.assign()
		c.program.bytes += pass.bytes()
	}
	for _, list := range c.program.outerLists() {
		c.program.texts += list.texts
	}
	for i := range c.program.derived {
		c.program.bytes += c.program.derived[i].bytes()
	}
	c.program.measureMemory()
	return c.program
}

// root compiles the expression of an item and checks what it must be.
func (c *compiler) root(i int, at context) (value, error) {
	item, root := &c.items[i], c.items[i].Tree.root
	if item.Where && root.op == opMissing {
		return c.nothing(Condition, at), nil
	}
	if item.Where && root.isConditionFormula() {
		return c.conditionFormula(root, at)
	}
	v, err := c.node(root, at)
	switch {
	case err != nil:
	case item.Where && v.typ != Condition:
		err = c.fail(root, ErrType, "found %s, expected a condition such as pe < 30", v.typ)
	case item.Grouped && v.varies:
		err = c.fail(root, ErrType, "found a value that varies within a group, expected an aggregate such as median(pe) or count()")
	case item.Key && v.typ == Set:
		v.typ, v.id = Text, c.emit(at, codeLeast, Text, v.id)
	}
	return v, err
}

// fail returns an error at a node of the current item.
func (c *compiler) fail(n *node, kind error, format string, args ...any) error {
	err := syntax.ErrorAt(c.items[c.item].Tree.text, int(n.pos), kind, format, args...)
	err.Item = c.item
	return err
}

// checkName refuses an As that means something else already.
func (c *compiler) checkName(i int) error {
	as := c.items[i].As
	if as == "" {
		return nil
	}
	_, isAttribute := attributeOf(as)
	in, isIndicator := c.catalog.Indicator(c.own.Slot, as)
	isIndicator = isIndicator && in.Formula == nil // defining a formula must not break a screen
	twice := slices.ContainsFunc(c.items[:i], func(other Item) bool { return other.As == as })
	if isAttribute || isIndicator || twice {
		c.item = i
		return c.fail(c.items[i].Tree.root, ErrName, "the column name %q is already used by an indicator, an attribute or "+
			"another column", as)
	}
	return nil
}

// named returns the item that a name stands for, or -1.
func (c *compiler) named(n *node) int {
	if n.column > 0 {
		return len(c.items) - n.column
	}
	if n.quoted || n.table != "" || n.home != nil {
		return -1
	}
	return slices.IndexFunc(c.visible(), func(item Item) bool { return item.As == n.name })
}

// visible returns the items that the current one can use. A named one sees only those before it,
// which rules out cycles.
func (c *compiler) visible() []Item {
	if c.items[c.item].As != "" {
		return c.items[:c.item]
	}
	return c.items
}

// measureItem measures a named item, once: a chain of items that each use the previous one twice
// would otherwise take exponential time before it is rejected.
func (c *compiler) measureItem(i int) measured {
	m, ok := c.measures[i]
	if !ok {
		before := c.item
		c.item = i
		m = c.measure(c.items[i].Tree.root)
		c.item, c.measures[i] = before, m
	}
	return m
}

// measured is what is known of an expression before it is compiled.
type measured struct {
	work     float64 // see maxWork
	universe int     // how deep functions of the universe stand in each other, outside functions over time
	across   bool    // it has one anywhere, or a formula that does
}

// measure returns the work of a node and what is below it.
func (c *compiler) measure(n *node) measured {
	m := measured{work: 1, across: n.op == opFormula && len(n.args) == 0}
	if n.op == opName {
		if i := c.named(n); i >= 0 {
			m = c.measureItem(i)
		}
		if n.column > 0 && !c.countsColumns {
			m.work = 1 // see ColumnRef
		}
		return m
	}
	for _, arg := range n.args {
		of := c.measure(arg)
		m.work += of.work
		m.universe, m.across = max(m.universe, of.universe), m.across || of.across
	}
	if n.op == opCall {
		switch n.fn.Family {
		case syntax.OfPeriods:
			m.work, m.universe = m.work*float64(max(n.fn.steps, 1)), 0
		case syntax.OfUniverse:
			m.universe, m.across = m.universe+1, true
		}
	}
	return m
}

// emit adds an instruction whose result is of a type.
func (c *compiler) emit(at context, op opcode, typ Type, args ...int32) int32 {
	return c.program.passes[at.pass].emit(instruction{code: op, bank: bankOf(typ), args: args})
}

// add adds an instruction with operands of its own.
func (c *compiler) add(at context, in instruction) int32 { return c.program.passes[at.pass].emit(in) }
