package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// UniverseUsage says that the functions of one universe count subjects however old their reports in
// a table are.
type UniverseUsage struct {
	OfFormula bool // the universe is that of Formula; otherwise it is Scope of the query
	Formula   Column
	Scope     Scope
	Table     int
	Function  string // the name of the first such function
	Name      string // the first indicator that they read in the table; may be empty
	// Required has, for each call, indicators of the table without which it ignores a subject.
	Required [][]int
}

// universeFinder lists the functions of the universe in the items of a query, and in its formulas.
type universeFinder struct {
	*compiler
	entered map[*Formula]bool
	found   []UniverseUsage
}

// universeUsages returns the usages of items whose formulas are expanded. The functions of groups
// have none, since they count only the matches.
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

// throughColumn calls visit with the expression of the column that a node names, if it names one.
func (c *compiler) throughColumn(n *node, visit func(root *node)) bool {
	if n.op != opName || c.named(n) < 0 {
		return false
	}
	defer func(item int) { c.item = item }(c.item)
	c.item = c.named(n)
	visit(c.items[c.item].Tree.root)
	return true
}

// walk visits a node of a universe. exempt says that only its formulas matter.
func (u *universeFinder) walk(n *node, of UniverseUsage, exempt bool) {
	switch {
	case u.throughColumn(n, func(root *node) { u.walk(root, of, exempt) }):
	case n.op == opFormula && len(n.args) == 0 && !u.entered[n.formula.Formula]:
		f, e := n.formula.Formula, expansion{u.compiler, maxFormulaNodes}
		u.entered[f] = true
		own := UniverseUsage{OfFormula: true, Formula: Column{n.formula.table.Slot, n.formula.Column}}
		u.walk(e.copyOf(f.tree.root, &origin{&n.formula.table, f.table, n.pos}), own, false)
	case n.op != opCall:
	case n.fn.Family == syntax.OfPeriods: // a cross-section has only the reports of its day or period
		exempt = true
	case n.fn.Family == syntax.OfUniverse && !exempt:
		u.addCall(n, of)
	}
	for _, arg := range n.args {
		u.walk(arg, of, exempt)
	}
}

func (u *universeFinder) addCall(n *node, of UniverseUsage) {
	args := agedReads{compiler: u.compiler, tables: []agedRead{{Table: u.ownOf(n)}}}
	for _, arg := range n.args {
		args.walk(arg, true)
	}
	for i, read := range args.tables {
		// A subject with a recent report in a table of at least this cadence is still listed.
		listed := slices.ContainsFunc(args.limited, func(t Table) bool { return t.Slot == read.Slot || i == 0 && t.fineness() >= read.fineness() })
		if listed || read.name == "" && read.indirect {
			continue
		}
		at := slices.IndexFunc(u.found, func(have UniverseUsage) bool {
			return have.OfFormula == of.OfFormula && have.Formula == of.Formula && have.Table == read.Slot
		})
		if at < 0 {
			of.Table, of.Function, of.Name = read.Slot, n.fn.Name, read.name
			at, u.found = len(u.found), append(u.found, of)
		}
		u.found[at].Required = append(u.found[at].Required, read.required)
	}
}

// agedReads finds how the arguments of a function of the universe depend on the age of reports.
type agedReads struct {
	*compiler
	tables  []agedRead // that of the universe is the first
	limited []Table    // in which they test the age, by within or report_date
}

type agedRead struct {
	Table
	name     string // the first indicator that is read at any age
	required []int  // see UniverseUsage
	indirect bool   // it is read by a window with last, or by a formula with a universe of its own
}

func (a *agedReads) of(t Table) *agedRead {
	i := slices.IndexFunc(a.tables, func(read agedRead) bool { return read.Slot == t.Slot })
	if i < 0 {
		i, a.tables = len(a.tables), append(a.tables, agedRead{Table: t})
	}
	return &a.tables[i]
}

// walk visits a node. required says that the argument is missing if the node is.
func (a *agedReads) walk(n *node, required bool) {
	switch {
	case a.throughColumn(n, func(root *node) { a.walk(root, required) }):
	case n.op == opName:
		a.walkName(n, required)
	case n.op == opFormula && n.span.N > 0:
		a.limited = append(a.limited, n.formula.table)
	case n.op == opFormula && len(n.args) == 0:
		a.of(n.formula.table).indirect = true
	case n.last:
		a.of(a.clockOf(n)).indirect = true
		return
	case n.op == opCall && n.fn.id == fnOf: // see KeyUsage
		return
	}
	required = required && slices.Contains([]op{opFormula, opNegate, opAdd, opSubtract, opMultiply, opDivide}, n.op)
	for _, arg := range n.args {
		a.walk(arg, required)
	}
}

func (a *agedReads) walkName(n *node, required bool) {
	table, _ := a.catalog.Table(n.table)
	switch in, ok := a.catalog.Indicator(table.Slot, n.name); {
	case isAttribute(n):
		if which, _ := attributeOf(n.name); which == ReportDate {
			a.limited = append(a.limited, a.ownOf(n))
		}
	case !ok: // the query's date
	case n.span.N > 0:
		a.limited = append(a.limited, table)
	default:
		read := a.of(table)
		if read.name == "" {
			read.name = n.name
		}
		if required {
			read.required = appendNew(read.required, in.Column)
		}
	}
}
