package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// A function of the universe counts every subject that has a value, however old the value is.
// rank(pe), for example, also ranks companies that stopped reporting years ago, whereas rank(pe
// within 1y) does not. This file finds the functions that set no limit on the age of reports, so
// that the engine can warn if outdated subjects affect them.
//
// universeFinder finds the calls, and agedReads examines the arguments of each call.

// UniverseUsage reports that the functions of one universe count subjects regardless of the age of
// their reports in a table. The engine uses it to warn about outdated subjects.
type UniverseUsage struct {
	// OfFormula is true if the universe belongs to Formula. Otherwise the universe is the Scope of
	// the query.
	OfFormula bool
	Formula   Column
	Scope     Scope
	// Table is the slot of the table whose reports may be outdated.
	Table int
	// Function is the name of the first such function.
	Function string
	// Name is the first indicator that the functions read in the table. It may be empty.
	Name string
	// Required has one element for each call. The element lists the columns of the table in which a
	// subject must have a value in order to count in that call.
	Required [][]int
}

// universeFinder lists the functions of the universe in the items of a query, and in its formulas.
type universeFinder struct {
	*compiler
	// entered marks the formulas with their own universe that have been visited.
	entered map[*Formula]bool
	found   []UniverseUsage
}

// universeUsages describes the functions of the universe in the compiler's items, whose formulas
// must be expanded. It omits the functions in grouped items, because they count only the matches.
func universeUsages(c *compiler) []UniverseUsage {
	u := universeFinder{compiler: c, entered: map[*Formula]bool{}}
	for i, item := range c.items {
		if !item.Named {
			c.item = i
			u.walk(item.Tree.root, UniverseUsage{Scope: WholeUniverse}, item.Grouped)
		}
	}
	return u.found
}

// visitNamedItem calls visit with the expression of the item that a node names, such as an output
// column. It reports whether the node names an item.
func (c *compiler) visitNamedItem(n *node, visit func(root *node)) bool {
	if n.op != opName || c.namedItem(n) < 0 {
		return false
	}
	defer func(item int) { c.item = item }(c.item)
	c.item = c.namedItem(n)
	visit(c.items[c.item].Tree.root)
	return true
}

// walk records the functions of the universe in a node and its descendants. usage identifies their
// universe. If exempt is true, only functions inside formulas with their own universe are recorded.
func (u *universeFinder) walk(n *node, usage UniverseUsage, exempt bool) {
	namesItem := u.visitNamedItem(n, func(root *node) { u.walk(root, usage, exempt) })
	switch {
	case namesItem:
		// visitNamedItem has already walked the item.
	case n.isUnexpandedFormula() && !u.entered[n.formula.Formula]:
		f := n.formula.Formula
		u.entered[f] = true
		own := UniverseUsage{OfFormula: true, Formula: Column{n.formula.table.Slot, n.formula.Column}}
		expander := formulaExpander{u.compiler, maxFormulaNodes}
		origin := &formulaOrigin{table: &n.formula.table, tableName: f.table, pos: n.pos}
		// The formula has its own universe, so no exemption of the enclosing nodes applies to it.
		u.walk(expander.copyOf(f.tree.root, origin), own, false)
	case n.op != opCall:
		// Only the operands of an operator can contain a call.
	case n.fn.Family == syntax.OfPeriods:
		// A function of the universe inside a function over time counts only the reports of the day
		// or period of each step, so it counts no outdated subjects.
		exempt = true
	case n.fn.Family == syntax.OfUniverse && !exempt:
		u.addCall(n, usage)
	}
	for _, arg := range n.args {
		u.walk(arg, usage, exempt)
	}
}

// addCall records each table that a function of the universe reads without a limit on the age of
// reports.
func (u *universeFinder) addCall(n *node, usage UniverseUsage) {
	args := agedReads{compiler: u.compiler, tables: []agedRead{{Table: u.ownTableAt(n)}}}
	for _, arg := range n.args {
		const required = true
		args.walk(arg, required)
	}
	for i, read := range args.tables {
		// A table is safe if the arguments limit the age of its reports. The table of the universe
		// is also safe if they limit the age in a table of the same or a finer cadence, which
		// proves that the subject is still active.
		isUniverseTable := i == 0
		limited := slices.ContainsFunc(args.limited, func(t Table) bool {
			return t.Slot == read.Slot || isUniverseTable && t.fineness() >= read.fineness()
		})
		// A table is also safe if all its reads are indirect. A window with "last" reads no old
		// reports, and a formula with its own universe is examined separately.
		onlyIndirect := read.name == "" && read.indirect
		if limited || onlyIndirect {
			continue
		}
		// All calls with the same universe and table share one UniverseUsage.
		index := slices.IndexFunc(u.found, func(have UniverseUsage) bool {
			return have.OfFormula == usage.OfFormula && have.Formula == usage.Formula && have.Table == read.Slot
		})
		if index < 0 {
			usage.Table, usage.Function, usage.Name = read.Slot, n.fn.Name, read.name
			index = len(u.found)
			u.found = append(u.found, usage)
		}
		u.found[index].Required = append(u.found[index].Required, read.required)
	}
}

// agedReads finds how the arguments of a function of the universe depend on the age of reports.
type agedReads struct {
	*compiler
	// tables describes the reads of each table. The table of the universe comes first.
	tables []agedRead
	// limited lists the tables in which the arguments test the age of a report, with "within" or
	// report_date.
	limited []Table
}

// agedRead describes how the arguments read one table.
type agedRead struct {
	Table
	// name is the first indicator that is read without a limit on its age.
	name string
	// required lists the columns without which an argument is missing. It becomes an element of
	// UniverseUsage.Required.
	required []int
	// indirect is true if a window with "last", or a formula with its own universe, reads the
	// table.
	indirect bool
}

// readOf returns the agedRead of a table, and adds it if necessary.
func (a *agedReads) readOf(t Table) *agedRead {
	i := slices.IndexFunc(a.tables, func(read agedRead) bool { return read.Slot == t.Slot })
	if i < 0 {
		i = len(a.tables)
		a.tables = append(a.tables, agedRead{Table: t})
	}
	return &a.tables[i]
}

// walk records the reads of a node and its descendants. required is true if the whole argument is
// missing whenever the node is missing.
func (a *agedReads) walk(n *node, required bool) {
	namesItem := a.visitNamedItem(n, func(root *node) { a.walk(root, required) })
	switch {
	case namesItem:
		// visitNamedItem has already walked the item.
	case n.op == opName:
		a.walkName(n, required)
	case n.op == opFormula && n.span.N > 0:
		// The formula is read with "within".
		a.limited = append(a.limited, n.formula.table)
	case n.isUnexpandedFormula():
		a.readOf(n.formula.table).indirect = true
	case n.last:
		a.readOf(a.clockOf(n)).indirect = true
		return
	case n.op == opCall && n.fn.id == fnOf:
		// KeyUsage covers the reads of other subjects.
		return
	}
	// Only these operations are certain to be missing whenever an operand is missing.
	required = required && slices.Contains([]op{opFormula, opNegate, opAdd, opSubtract, opMultiply, opDivide}, n.op)
	for _, arg := range n.args {
		a.walk(arg, required)
	}
}

// walkName is walk for the name of an attribute or an indicator.
func (a *agedReads) walkName(n *node, required bool) {
	table, _ := a.catalog.Table(n.table)
	indicator, ok := a.catalog.Indicator(table.Slot, n.name)
	switch {
	case isAttribute(n):
		if which, _ := attributeOf(n.name); which == ReportDate {
			a.limited = append(a.limited, a.ownTableAt(n))
		}
	case !ok:
		// The name is "at", the date of the query.
	case n.span.N > 0:
		// The indicator is read with "within".
		a.limited = append(a.limited, table)
	default:
		read := a.readOf(table)
		if read.name == "" {
			read.name = n.name
		}
		if required {
			read.required = appendNew(read.required, indicator.Column)
		}
	}
}
