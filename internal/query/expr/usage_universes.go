package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// UniverseUsage reports that the functions of one universe count subjects regardless of the age of
// their reports in a table. The engine uses it to warn about outdated subjects.
type UniverseUsage struct {
	// OfFormula is true if the universe belongs to Formula. Otherwise the universe is the Scope of
	// the query.
	OfFormula bool
	Formula   Column
	Scope     Scope
	Table     int
	// Function is the name of the first such function.
	Function string
	// Name is the first indicator that the functions read in the table. It may be empty.
	Name string
	// Required lists, for each call, the indicators of the table that a subject must have in order
	// to count.
	Required [][]int
}

// universeFinder lists the functions of the universe in the items of a query, and in its formulas.
type universeFinder struct {
	*compiler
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

// throughColumn reports whether a node names a column. If so, it calls visit with the expression of
// that column.
func (c *compiler) throughColumn(n *node, visit func(root *node)) bool {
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
	namesColumn := u.throughColumn(n, func(root *node) { u.walk(root, usage, exempt) })
	switch {
	case namesColumn:
	case n.op == opFormula && len(n.args) == 0 && !u.entered[n.formula.Formula]:
		f, e := n.formula.Formula, formulaExpander{u.compiler, maxFormulaNodes}
		u.entered[f] = true
		own := UniverseUsage{OfFormula: true, Formula: Column{n.formula.table.Slot, n.formula.Column}}
		u.walk(e.copyOf(f.tree.root, &formulaOrigin{&n.formula.table, f.table, n.pos}), own, false)
	case n.op != opCall:
	case n.fn.Family == syntax.OfPeriods:
		// A cross-section includes only the reports of its own day or period.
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
		args.walk(arg, true)
	}
	for i, read := range args.tables {
		// A table is safe if the arguments limit the age of its reports. The table of the universe
		// is also safe if they limit the age in a table of the same or a finer cadence, which
		// proves that the subject is still active.
		limited := slices.ContainsFunc(args.limited, func(t Table) bool {
			return t.Slot == read.Slot || i == 0 && t.fineness() >= read.fineness()
		})
		if limited || read.name == "" && read.indirect {
			continue
		}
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
	// required becomes an element of UniverseUsage.Required.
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
	namesColumn := a.throughColumn(n, func(root *node) { a.walk(root, required) })
	switch {
	case namesColumn:
	case n.op == opName:
		a.walkName(n, required)
	case n.op == opFormula && n.span.N > 0:
		a.limited = append(a.limited, n.formula.table)
	case n.op == opFormula && len(n.args) == 0:
		a.readOf(n.formula.table).indirect = true
	case n.last:
		a.readOf(a.clockOf(n)).indirect = true
		return
	case n.op == opCall && n.fn.id == fnOf:
		// KeyUsage covers the reads of other subjects.
		return
	}
	required = required && slices.Contains([]op{opFormula, opNegate, opAdd, opSubtract, opMultiply, opDivide}, n.op)
	for _, arg := range n.args {
		a.walk(arg, required)
	}
}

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
