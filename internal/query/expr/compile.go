package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// This file drives the compiler, which works in three phases:
//
//   - prepare expands formulas, and rejects a query that is too large before any work is spent on
//     it.
//   - compileItem emits the instructions of each item. The files compile_*.go cover the kinds of
//     nodes.
//   - finish assigns the registers, and estimates the time and memory of a run.
//
// A program has one pass, plus one for each level of nested functions of the universe. For
// pe < median(pe), the first pass computes pe for all subjects, and the last pass compares each pe
// with the median.

// maxNodes limits the number of nodes that are compiled, and therefore the memory of a program. The
// nodes of a named column count once for each use, and the nodes inside yoy, qoq and cagr count
// twice.
const maxNodes = 1 << 14

// Item is one expression of a query.
type Item struct {
	Tree *Tree
	// As is an optional name for the item. Later items, and all items without a name, can refer to
	// it. It must differ from the names of the indicators and attributes.
	As string
	// Named is true if the item has no result, and exists only so that other items can refer to it.
	// An item that has a result leaves Named false, even if As is set. Items with Named must come
	// last.
	Named bool
	// Where is true if the expression selects subjects, and so must be a condition. The rows where
	// it is false are computed only if Unknowns is set.
	Where bool
	// Unknowns is true if a condition must distinguish false from unknown.
	Unknowns bool
	// Grouped is true if the expression is evaluated for groups of subjects. Every name in it must
	// then be inside a function of the universe.
	Grouped bool
	// Future allows the function ahead(), which reads reports after the date of the query. It is
	// set only for output columns.
	Future bool
	// Key is true if the expression is a sort key. A set then stands for its first text.
	Key bool

	// defines is empty for an item of a query. If the expression is the definition of a formula, it
	// is the name of the formula's table.
	defines string
}

// Program is the compiled form of several items. It is immutable, and serves all items of the same
// Shape, whatever their constants are.
type Program struct {
	// Each pass runs over all blocks. The last pass produces the results, and earlier passes feed
	// aggregates.
	passes     []*instructionList
	aggregates []aggregate
	derived    []derivedColumn
	sections   []*Section
	// sharedColumns is the number of derived columns that several lists read.
	sharedColumns int
	// types holds the type of each result.
	types []Type
	// constants is the number of constants that a run must supply.
	constants int
	// unitCost is the cost for one subject and one date.
	unitCost float64
	// slidingGain is the part of unitCost that a query at consecutive days saves, because the
	// windows of those days overlap.
	slidingGain float64
	// The methods Slow, Texts, Bytes and Nodes describe these four fields.
	slow, texts int
	bytes       int
	nodes       int

	// A run needs fixedBytes of working memory, plus rowBytes for each subject.
	fixedBytes, rowBytes int

	// A linked program is assembled from separately compiled programs, its units, and has no passes
	// (link.go). The field conditions counts the leading units that select subjects: the query's
	// condition if hasWhere is set, and then the filters of the request (filter.go).
	units      []Unit
	conditions int
	hasWhere   bool
	// filterOrder holds the indexes of the filters among the units, the cheapest first.
	filterOrder []int

	// unitInputs records what this program reads if it comes from CompileUnit, and is nil
	// otherwise. A linked program then need not analyze its units again.
	unitInputs *phaseInputs
}

// Type returns the type of an item.
func (p *Program) Type(item int) Type { return p.types[item] }

// Cost estimates the cost of a run, which the setting screen_cost limits. It is the number of
// nodes, weighted by their steps, times the numbers of subjects and dates.
func (p *Program) Cost(subjects, dates int) float64 {
	return p.unitCost * float64(subjects) * float64(dates)
}

// Slow returns the number of slow instructions. A slow instruction does a lookup or calls a
// function for each subject, which takes tens of times as long as a plain instruction.
func (p *Program) Slow() int { return p.slow }

// Texts returns the number of instructions that process texts row by row. Slow does not count them,
// because they are fast if a TextSource has cached their columns.
func (p *Program) Texts() int { return p.texts }

// Bytes estimates the memory of the program.
func (p *Program) Bytes() int { return p.bytes }

// AcrossUniverse reports whether the result for one subject depends on the rest of the universe.
func (p *Program) AcrossUniverse() bool {
	return len(p.aggregates)+len(p.sections)+p.UnitsAcrossUniverse() > 0
}

// compiler resolves names, checks types and emits instructions in one traversal of the trees.
type compiler struct {
	catalog Catalog
	// ownTable is the table of the query.
	ownTable Table
	items    []Item
	// constantOffsets holds the index of the first constant of each item.
	constantOffsets []int
	program         *Program
	// item is the index of the item that is being compiled. Names, constants and error positions
	// are relative to this item, so code that follows a name into a named column sets item to that
	// column, and restores it afterwards.
	item int
	// noDerivedColumns is true while the compiler must not start a derived column: because it is
	// already inside a derived function over time, or because it compiles for a diagnosis.
	noDerivedColumns bool
	// ticking is true while the compiler emits into resumption.argumentProgram, which runs after
	// every tick.
	ticking bool
	// diagnosing is true if the program diagnoses a single subject. See standIn.
	diagnosing bool
	// othersLackSameData is true if a diagnosis assumes that all other subjects lack the same data
	// as the diagnosed subject. See standIn.
	othersLackSameData bool
	// The field outside lists the formulas whose universe does not include the diagnosed subject.
	outside []Column
	// enclosingWalks holds the kinds of the walks around the node that is being compiled.
	enclosingWalks []WalkKind

	// countsColumns is true if a reference to a column by position (ColumnRef) counts towards
	// maxNodes with all nodes of that column, instead of as one node. CompileUnit sets it.
	countsColumns bool

	// These maps memoize the methods measureItem, typeOf and uses.
	measures map[int]measurement
	typesOf  map[*node]Type
	usesOf   map[*node]tableUses
	// itemSpans memoizes spansOfItem. It is nil until it is needed.
	itemSpans map[int]spanFacts
	// inSeries makes the analysis of spans assume that the series lists the type of each report.
	// The analysis for odd types must not, because their flows cannot be read as single quarters.
	inSeries bool
	// costs holds the cost of each outermost function over time, for one subject.
	costs map[*node]float64
	// gains holds the share of Program.slidingGain that each such function contributes, summed over
	// all uses of the function.
	gains map[*node]float64
}

// evalContext says where an expression is evaluated: in which pass, and on which rows.
type evalContext struct {
	pass  int
	steps stepContext
	// ageChecked is true inside a function over time whose rows are still subjects. The call as a
	// whole is tested for an overdue report, so its parts are not (overdue.go).
	ageChecked bool
}

// compiledValue is the result of compiling an expression.
type compiledValue struct {
	typ Type
	// id is the register that holds the value, in the list into which the compiler is emitting.
	id int32
	// varies is true if the value can differ between the subjects of a group, as pe does and
	// median(pe) does not. An item of a grouped query must not vary.
	varies bool
}

// Compile resolves the names of all items in a catalog, checks their types and compiles them. The
// program keeps no reference to the texts of the items. Errors are of type *Error.
func Compile(catalog Catalog, items []Item) (*Program, error) {
	return newCompiler(catalog, items).compile()
}

// compile runs all three phases, and returns the program.
func (c *compiler) compile() (*Program, error) {
	resultItems, err := c.prepare()
	if err != nil {
		return nil, err
	}
	for i := range resultItems {
		c.item = i
		v, err := c.compileItem(i, evalContext{pass: c.lastPass()})
		if err != nil {
			return nil, err
		}
		needs := needBoth
		if resultItems[i].Where && !resultItems[i].Unknowns {
			needs = needTrue
		}
		c.addResult(v, needs)
	}
	return c.finish(), nil
}

// prepareCompiler returns a compiler that has been prepared for the items, and the items that have
// a result.
func prepareCompiler(catalog Catalog, items []Item) (c *compiler, resultItems []Item, err error) {
	c = newCompiler(catalog, items)
	resultItems, err = c.prepare()
	return c, resultItems, err
}

// newCompiler returns a compiler that has not been prepared yet.
func newCompiler(catalog Catalog, items []Item) *compiler {
	own, _ := catalog.Table("")
	return &compiler{
		catalog:  catalog,
		ownTable: own,
		items:    items,
		program:  &Program{},
		measures: map[int]measurement{},
		usesOf:   map[*node]tableUses{},
		costs:    map[*node]float64{},
		gains:    map[*node]float64{},
	}
}

// prepare expands the formulas in the items, checks the limits, and creates the empty passes. It
// returns the items that have a result.
func (c *compiler) prepare() (resultItems []Item, err error) {
	items := c.items
	for i := range items {
		c.constantOffsets = append(c.constantOffsets, c.program.constants)
		c.program.constants += len(items[i].Tree.constants)
		if err := c.checkName(i); err != nil {
			return nil, err
		}
	}
	if err := c.expandFormulas(); err != nil {
		return nil, err
	}
	items = c.items // expandFormulas has replaced the slice.
	resultItems = items
	for len(resultItems) > 0 && resultItems[len(resultItems)-1].Named {
		resultItems = resultItems[:len(resultItems)-1]
	}
	universeDepth := 0
	nodeCount := 0.0
	for i := range resultItems {
		c.item = i
		if err := c.checkAhead(); err != nil {
			return nil, err
		}
		size := c.measure(items[i].Tree.root)
		nodeCount += size.nodes
		if nodeCount > maxNodes {
			return nil, c.fail(items[i].Tree.root, ErrLimit, "found %.0f nodes, counting each use of a column and each period of "+
				"yoy, qoq, cagr, sq and ttm, expected at most %d in total", nodeCount, maxNodes)
		}
		cost, err := c.cost(items[i].Tree.root, evalContext{}, oneRowGrid())
		if err != nil {
			return nil, err
		}
		c.program.unitCost += cost
		universeDepth = max(universeDepth, size.universeDepth)
	}
	c.program.nodes += int(nodeCount)
	for range universeDepth + 1 {
		c.program.passes = append(c.program.passes, new(instructionList))
	}
	return resultItems, nil
}

// lastPass returns the index of the pass that produces the results.
func (c *compiler) lastPass() int { return len(c.program.passes) - 1 }

// addResult makes a value the next result of the program. needs says which halves of a condition
// are read.
func (c *compiler) addResult(v compiledValue, needs truthNeed) {
	last := c.program.passes[c.lastPass()]
	c.program.types = append(c.program.types, v.typ)
	last.outputs = append(last.outputs, v.id)
	last.outputNeeds = append(last.outputNeeds, needs)
}

// instructionsPerSlow is the number of plain instructions that count as one slow instruction. Plain
// instructions must count too, because formulas can expand a short text to a long program.
const instructionsPerSlow = 64

// finish assigns the registers, computes the estimates of time and memory, and returns the program.
func (c *compiler) finish() *Program {
	// The result of an aggregate can be cached across queries only under an id, which describes
	// what it is computed from. A section reads the universes of other days, which an id cannot
	// describe, so a program with sections gives its aggregates no ids.
	if len(c.program.sections) == 0 {
		c.identifyAggregates()
	}
	for _, s := range c.program.sections {
		c.program.bytes += s.bytes
	}
	for _, a := range c.program.aggregates {
		// An aggregate without an id is recomputed in every run.
		if a.id == "" {
			c.program.slow += slowAggregate
		}
	}
	instructions := 0
	for _, list := range c.program.outerLists() {
		c.program.slow += list.slowCount()
		instructions += len(list.instructions)
	}
	c.program.slow += instructions / instructionsPerSlow
	for _, pass := range c.program.passes {
		pass.assignRegisters()
		c.program.bytes += pass.bytes()
	}
	for _, list := range c.program.outerLists() {
		c.program.texts += list.textualCount
	}
	for i := range c.program.derived {
		c.program.bytes += c.program.derived[i].bytes()
	}
	c.program.findSharedColumns()
	c.program.measureMemory()
	return c.program
}

// compileItem compiles the expression of item i, and checks that its type suits the role of the
// item.
func (c *compiler) compileItem(i int, ctx evalContext) (compiledValue, error) {
	item, root := &c.items[i], c.items[i].Tree.root
	if item.Where && root.op == opMissing {
		return c.missingValue(Condition, ctx), nil
	}
	if item.Where && root.isConditionFormula() {
		v, err := c.conditionFormula(root, ctx)
		if err != nil {
			return v, err
		}
		return c.withoutOddSpans(root, v, ctx), nil
	}
	v, err := c.compileNode(root, ctx)
	if err != nil {
		return v, err
	}
	switch {
	case item.Where && v.typ != Condition:
		err = c.fail(root, ErrType, "found %s, expected a condition such as pe < 30", v.typ)
	case item.Grouped && v.varies:
		err = c.fail(root, ErrType, "found a value that varies within a group, expected an aggregate such as median(pe) or count()")
	case item.Key && v.typ == Set:
		v.typ, v.id = Text, c.emit(ctx, codeFirstText, Text, v.id)
	case item.Key, item.Where:
		v = c.withoutOddSpans(root, v, ctx)
	}
	return v, err
}

// fail returns an error at a node of the current item.
func (c *compiler) fail(n *node, kind error, format string, args ...any) error {
	err := syntax.ErrorAt(c.items[c.item].Tree.text, int(n.pos), kind, format, args...)
	err.Item = c.item
	return err
}

// checkName rejects the name of item i (Item.As) if the name is already in use.
func (c *compiler) checkName(i int) error {
	as := c.items[i].As
	if as == "" {
		return nil
	}
	_, isAttribute := attributeOf(as)
	indicator, isIndicator := c.catalog.Indicator(c.ownTable.Slot, as)
	// A column may shadow a formula, so that defining a formula cannot break an existing screen.
	isIndicator = isIndicator && indicator.Formula == nil
	isEarlierColumn := slices.ContainsFunc(c.items[:i], func(other Item) bool { return other.As == as })
	if isAttribute || isIndicator || isEarlierColumn {
		c.item = i
		return c.fail(c.items[i].Tree.root, ErrName, "the column name %q is already used by an indicator, an attribute or "+
			"another column", as)
	}
	return nil
}

// namedItem returns the index of the item to which a name refers, or -1 if the name does not refer
// to an item.
func (c *compiler) namedItem(n *node) int {
	if n.column > 0 {
		// The node comes from a ColumnRef, which counts from the end of the items.
		return len(c.items) - n.column
	}
	// A quoted or qualified name is always an indicator, and a formula cannot see the query.
	if n.notAttribute || n.table != "" || n.formulaTable != nil {
		return -1
	}
	return slices.IndexFunc(c.visibleItems(), func(item Item) bool { return item.As == n.name })
}

// visibleItems returns the items to which the current item can refer. An item with a name sees only
// earlier items, which rules out cycles.
func (c *compiler) visibleItems() []Item {
	if c.items[c.item].As != "" {
		return c.items[:c.item]
	}
	return c.items
}

// measureItem measures a named item and memoizes the result. Otherwise a chain of items that each
// use the previous item twice would take exponential time before it is rejected.
func (c *compiler) measureItem(i int) measurement {
	m, ok := c.measures[i]
	if !ok {
		outerItem := c.item
		c.item = i
		m = c.measure(c.items[i].Tree.root)
		c.item = outerItem
		c.measures[i] = m
	}
	return m
}

// measurement describes the size of an expression before it is compiled.
type measurement struct {
	// nodes is the number of nodes that count towards maxNodes.
	nodes float64
	// universeDepth is the nesting depth of functions of the universe, outside functions over time.
	universeDepth int
	// acrossUniverse is true if a function of the universe occurs anywhere, even inside a formula.
	acrossUniverse bool
}

// measure returns the measurement of a node and its descendants.
func (c *compiler) measure(n *node) measurement {
	m := measurement{nodes: 1, acrossUniverse: n.isUnexpandedFormula()}
	if n.op == opName {
		if i := c.namedItem(n); i >= 0 {
			m = c.measureItem(i)
		}
		if n.column > 0 && !c.countsColumns {
			m.nodes = 1 // The column has been checked separately. See ColumnRef.
		}
		return m
	}
	for _, arg := range n.args {
		argMeasure := c.measure(arg)
		m.nodes += argMeasure.nodes
		m.universeDepth = max(m.universeDepth, argMeasure.universeDepth)
		m.acrossUniverse = m.acrossUniverse || argMeasure.acrossUniverse
	}
	if n.op == opCall {
		switch n.fn.Family {
		case syntax.OfPeriods:
			// The arguments count once for each report that the function reads: twice for yoy, for
			// example. A function over a window has no such number, and counts them once.
			m.nodes *= float64(max(n.fn.steps, 1))
			// A function of the universe in here becomes a Section, which has its own passes.
			m.universeDepth = 0
		case syntax.OfUniverse:
			if m.universeDepth == 0 && c.needsSpanPass(n) {
				m.universeDepth++
			}
			m.universeDepth++
			m.acrossUniverse = true
		}
	}
	return m
}

// emit adds an instruction with a result of type typ to the current pass, and returns its register.
func (c *compiler) emit(ctx evalContext, op opcode, typ Type, args ...int32) int32 {
	return c.program.passes[ctx.pass].emit(instruction{code: op, bank: bankOf(typ), args: args})
}

// emitInstruction is like emit, for an instruction that needs more fields than an opcode and
// arguments.
func (c *compiler) emitInstruction(ctx evalContext, in instruction) int32 {
	return c.program.passes[ctx.pass].emit(in)
}
