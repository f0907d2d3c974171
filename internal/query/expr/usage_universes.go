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
// Two types walk the tree. universeFinder finds the calls. For each call, agedReads walks the
// arguments, and fills one agedRead record for each table that they read.

// UniverseUsage describes the calls, such as rank(pe), that run over the same subjects and read the
// same table without a limit on the age of its reports. The engine uses it to warn about outdated
// subjects.
type UniverseUsage struct {
	// OfFormula is true if the calls are in the definition of Formula, and run over that formula's
	// own universe. Otherwise they are in the query, and Scope is WholeUniverse.
	OfFormula bool
	Formula   Column
	Scope     Scope
	// Table is the slot of the table whose reports may be outdated.
	Table int
	// Function is the name of the function in the first call, such as "rank".
	Function string
	// Name is the first indicator that this call reads in the table, such as "pe". It is empty if
	// there is none, as in count().
	Name string
	// Required lists, for each call, the columns that a subject must have in order to count. For
	// rank(pe) and rank(eps / price), it is {{pe}, {eps, price}}.
	Required [][]int
}

// universeFinder lists the functions of the universe in the items of a query, and in its formulas.
type universeFinder struct {
	*compiler
	// entered marks the formulas that have been visited. It is needed only for formulas with their
	// own universe, whose definitions are not part of the tree.
	entered map[*Formula]bool
	found   []UniverseUsage
}

// universeUsages describes the functions of the universe in the compiler's items, whose formulas
// must be expanded. It omits the functions in grouped items. Those summarize the subjects that pass
// the query's condition, and not the universe.
func universeUsages(c *compiler) []UniverseUsage {
	u := universeFinder{compiler: c, entered: map[*Formula]bool{}}
	for i, item := range c.items {
		// An item with Named set has no result of its own. It is walked wherever another item uses
		// its name.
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

// walk records the functions of the universe in a node and its descendants. The parameter usage
// says whose universe they run over. needsNoWarning is true in a grouped item and inside a function
// over time, where calls are not recorded.
func (u *universeFinder) walk(n *node, usage UniverseUsage, needsNoWarning bool) {
	namesItem := u.visitNamedItem(n, func(root *node) { u.walk(root, usage, needsNoWarning) })
	switch {
	case namesItem:
		// visitNamedItem has already walked the item.
	case n.isUnexpandedFormula() && !u.entered[n.formula.Formula]:
		f := n.formula.Formula
		u.entered[f] = true
		own := UniverseUsage{OfFormula: true, Formula: Column{n.formula.table.Slot, n.formula.Column}}
		expander := formulaExpander{u.compiler, maxFormulaNodes}
		origin := &formulaOrigin{table: &n.formula.table, tableName: f.table, pos: n.pos}
		// The formula has its own universe, so its calls are recorded wherever the formula is used.
		u.walk(expander.copyOf(f.tree.root, origin), own, false)
	case n.op != opCall:
		// There is nothing to record for this node. Its operands are walked below.
	case n.fn.Family == syntax.OfPeriods:
		// A function of the universe inside a function over time counts only the reports of the day
		// or period of each step, so it counts no outdated subjects.
		needsNoWarning = true
	case n.fn.Family == syntax.OfUniverse && !needsNoWarning:
		u.addCall(n, usage)
	}
	for _, arg := range n.args {
		u.walk(arg, usage, needsNoWarning)
	}
}

// addCall records each table that a function of the universe reads without a limit on the age of
// reports.
func (u *universeFinder) addCall(n *node, usage UniverseUsage) {
	argWalker := agedReads{compiler: u.compiler, tables: []agedRead{{Table: u.ownTableAt(n)}}}
	for _, arg := range n.args {
		const required = true
		argWalker.walk(arg, required)
	}
	for i, read := range argWalker.tables {
		// A table needs no warning if the arguments limit the age of its reports. For the own
		// table, from which the subjects come, a limit in any table with reports at least as
		// frequent is enough. A recent price, for example, shows that a company with quarterly
		// reports is still active.
		isOwnTable := i == 0
		limited := slices.ContainsFunc(argWalker.limited, func(t Table) bool {
			return t.Slot == read.Slot || isOwnTable && t.fineness() >= read.fineness()
		})
		// Nor does a table need a warning if it is read only indirectly: through a window with
		// "last", which reads no old reports, or through a formula with its own universe, which is
		// examined separately. A direct read would have set read.name.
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

// agedReads walks the arguments of one function of the universe. It finds the tables that they
// read, and those in which they limit the age of reports.
type agedReads struct {
	*compiler
	// tables describes the reads of each table. The own table comes first, even if the arguments do
	// not read it.
	tables []agedRead
	// limited lists the tables in which the arguments test the age of a report, with "within" or
	// report_date.
	limited []Table
}

// agedRead is the record that agedReads keeps for one table.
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

// walk records the reads of a node and its descendants. The parameter required is true if the whole
// argument is missing whenever the node is missing.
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
