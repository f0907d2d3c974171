package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// Scope is the set of subjects whose values an expression compares with each other or with one
// threshold. Each scope contains those before it.
type Scope uint8

// The scopes.
const (
	Returned      Scope = iota // a plain output column compares nothing
	Matches                    // a sort key, or an aggregate of groups
	WholeUniverse              // the condition, or a function of the universe
)

// Usage describes how the expressions of a query read one table. The engine derives notices from
// it.
type Usage struct {
	Table     int
	Compared  Scope       // the widest scope of any of its indicators
	Unbounded string      // an indicator that is read without "within", as it is written; "" = none
	Months    int         // about how far functions over time look back; 0 = none reads the table
	Periods   bool        // some of them step through fiscal periods
	Fiscal    bool        // a value depends on the quarter in which the fiscal year ends
	AddsFlows bool        // sq or ttm reads a Flow, and so depends on the spans of the series
	Spans     []SpanUsage // at most one of each kind

	// Each of these is the first such call whose clock is the table.
	Quarters string    // sq or ttm, as it is written
	LastFlow SpanUsage // the first flow in a window with last
	OneStep  Rewrite   // a window of a single step
	Window   Rewrite   // a daily window that ends at the latest report

	// Only the query's own table has these.
	Keys       []*KeyUsage // the calls to of()
	Universes  []UniverseUsage
	Current    []int   // the slots of the tables whose current reports are read, not only earlier reports
	YearToDate Mixture // the first in the query
	MayRank    bool    // a function of the universe may stand inside a function over time

	quotesLiterals bool // a function over time, which a notice may quote, has a literal or a parameter
}

// SpanUsage is a Flow or YTD indicator whose span changes the outcome of a comparison.
type SpanUsage struct {
	Name  string // as it is written
	Kind  Kind
	Scope Scope
}

// Usages returns how items that compile read each table; the query's own table is the first.
// constants are theirs, as AppendConstants orders them. Items from firstColumn on are output
// columns.
//
// Dependence on spans is found by dimensional analysis: a flow has the dimension "span" to the
// power 1, products and quotients add and subtract powers, and a comparison depends on the span if
// its sides differ in dimension. So profit / revenue > 10% and profit > 0 do not, and profit /
// equity > 10% does.
func Usages(catalog Catalog, items []Item, firstColumn int, constants []Constant) []Usage {
	own, _ := catalog.Table("")
	w := walkForUsage{compiler: compiler{catalog: catalog, own: own, items: items, usesOf: map[*node]tableUses{}}, constants: constants}
	_ = w.expandFormulas() // the items have compiled
	items = w.items
	w.of(own.Slot)
	offset := 0
	for i := range items {
		w.offsets = append(w.offsets, offset)
		offset += len(items[i].Tree.constants)
	}
	for i := range items {
		w.item = i
		at, root := usageContext{scope: Returned}, items[i].Tree.root
		if items[i].Where && !namesPeriod(root) {
			at.scope = WholeUniverse
		} else if i < firstColumn {
			at.scope = Matches // a condition that selects periods leaves comparable matches
		}
		at.grouped = items[i].Grouped
		w.compared(w.walk(root, at), at)
	}
	if w.others || w.across {
		w.tables[0].Universes = universeUsages(&w.compiler)
	}
	if w.others {
		w.tables[0].Keys = keyUsages(&w.compiler, firstColumn, constants)
	}
	return w.tables
}

// namesPeriod reports whether an expression tests the type or the period of reports.
func namesPeriod(n *node) bool {
	if a, ok := attributeOf(n.name); ok && n.op == opName && n.table == "" && !n.quoted {
		return a == ReportType || a == Period
	}
	return slices.ContainsFunc(n.args, namesPeriod)
}

// walkForUsage walks the items of a query. It uses a compiler only to resolve names.
type walkForUsage struct {
	compiler
	constants []Constant
	tables    []Usage
	across    bool                 // a function of the universe occurs
	formulas  map[*Formula][]Usage // the results of noteFormula; nil until it needs them
	others    bool                 // of() occurs, or a formula of the universe, which may have it
}

// usageContext is what surrounds a node.
type usageContext struct {
	scope    Scope
	months   int
	grouped  bool
	fiscal   bool // inside fy
	quarters bool // inside sq or ttm
	recent   bool // inside a window with last, or eom
	events   bool // inside a window with last
	shifted  bool // inside a function that does not read step 0
	settled  bool // inside a function that fixes the span for all subjects
}

// dimension is the powers of spans that a value has. It has no power of 0.
type dimension []spanPower

// spanPower is a power of the span of one kind of indicator in one table.
type spanPower struct {
	table int
	kind  Kind
	power int
	name  string // of one such indicator
}

func (d dimension) find(p spanPower) int {
	return slices.IndexFunc(d, func(have spanPower) bool { return have.table == p.table && have.kind == p.kind })
}

// times returns the dimension of a product, or with sign -1 of a quotient.
func (d dimension) times(other dimension, sign int) dimension {
	d = slices.Clone(d)
	for _, p := range other {
		if i := d.find(p); i >= 0 {
			d[i].power += sign * p.power
		} else {
			p.power *= sign
			d = append(d, p)
		}
	}
	return slices.DeleteFunc(d, func(p spanPower) bool { return p.power == 0 })
}

// union returns the dimension of a sum or a choice: it depends on every span that one side does.
func (d dimension) union(other dimension) dimension {
	for _, p := range other {
		if d.find(p) < 0 {
			d = append(slices.Clip(d), p)
		}
	}
	return d
}

// of returns the usage of a table. It is valid until the next call.
func (w *walkForUsage) of(table int) *Usage {
	i := slices.IndexFunc(w.tables, func(u Usage) bool { return u.Table == table })
	if i < 0 {
		i, w.tables = len(w.tables), append(w.tables, Usage{Table: table})
	}
	return &w.tables[i]
}

// compared records that values of a dimension are compared.
func (w *walkForUsage) compared(d dimension, at usageContext) {
	if at.scope == Returned {
		return
	}
	for _, p := range d {
		u, found := w.of(p.table), SpanUsage{p.name, p.kind, at.scope}
		if i := slices.IndexFunc(u.Spans, func(s SpanUsage) bool { return s.Kind == p.kind }); i < 0 {
			u.Spans = append(u.Spans, found)
		} else if u.Spans[i].Scope < at.scope {
			u.Spans[i] = found
		}
	}
}

// walk records what a node reads, and returns its dimension.
func (w *walkForUsage) walk(n *node, at usageContext) (d dimension) {
	switch n.op {
	case opName:
		return w.walkName(n, at)
	case opCall:
		return w.walkCall(n, at)
	case opFormula:
		w.others = w.others || len(n.args) == 0
		w.noteFormula(n, at)
	case opAdd:
		left, right := w.walk(n.args[0], at), w.walk(n.args[1], at)
		w.noteShiftedOperand(n, left, right)
		return left.union(right)
	case opMultiply:
		return w.walk(n.args[0], at).times(w.walk(n.args[1], at), 1)
	case opDivide:
		left, right := w.walk(n.args[0], at), w.walk(n.args[1], at)
		w.noteShiftedOperand(n, left, right)
		return left.times(right, -1)
	case opEqual, opUnequal, opLess, opAtMost, opGreater, opAtLeast, opIn, opBetween:
		left := w.walk(n.args[0], at)
		for _, arg := range n.args[1:] {
			if right := w.walk(arg, at); !w.isZero(arg) && !w.isZero(n.args[0]) {
				w.compared(left.times(right, -1), at)
			}
		}
		return nil
	}
	if d = w.walkArgs(n, at); n.op == opIsMissing {
		return nil
	}
	return d
}

func (w *walkForUsage) walkArgs(n *node, at usageContext) (d dimension) {
	for _, arg := range n.args {
		d = d.union(w.walk(arg, at))
	}
	return d
}

// isZero reports whether a node is the constant 0, which has every dimension.
func (w *walkForUsage) isZero(n *node) bool {
	if n.home != nil {
		return n.op == opNumber && n.value == 0
	}
	return n.op == opNumber && w.constants[w.offsets[w.item]+n.constant].Number == 0
}

func (w *walkForUsage) walkName(n *node, at usageContext) dimension {
	if _, ok := attributeOf(n.name); ok && !n.quoted && n.table == "" {
		return nil
	}
	if i := w.named(n); i >= 0 {
		defer func(item int) { w.item = item }(w.item)
		w.item = i
		return w.walk(w.items[i].Tree.root, at)
	}
	table, _ := w.catalog.Table(n.table)
	in, ok := w.catalog.Indicator(table.Slot, n.name)
	if !ok { // the query's date
		return nil
	}
	var name writer
	name.node(&node{op: opName, table: n.table, name: n.name}, syntax.PrecOr)
	w.noteCurrent(table.Slot, at)
	u := w.of(table.Slot)
	u.Compared, u.Months = max(u.Compared, at.scope), max(u.Months, at.months)
	u.Periods = u.Periods || at.months > 0 && !at.recent
	u.Fiscal = u.Fiscal || at.fiscal || at.quarters && in.Kind == YTD
	u.AddsFlows = u.AddsFlows || at.quarters && in.Kind == Flow
	if n.span.N == 0 && !at.recent && u.Unbounded == "" {
		u.Unbounded = string(name.dst)
	}
	if at.settled || in.Kind != Flow && in.Kind != YTD {
		return nil
	}
	if at.events && u.LastFlow.Name == "" {
		u.LastFlow = SpanUsage{string(name.dst), in.Kind, at.scope}
	}
	return dimension{{table.Slot, in.Kind, 1, string(name.dst)}}
}

func (w *walkForUsage) walkCall(n *node, at usageContext) dimension {
	name := n.fn.Name
	switch {
	case name == "of": // its argument reads another subject; see KeyUsage
		w.others = true
		if clock := w.clockOf(n.withoutKey()); clock.Slot == w.ownOf(n).Slot { // of the current report's day
			w.noteCurrent(clock.Slot, at)
		}
		if key := n.key(); key != nil {
			w.walk(key, at)
		}
		return nil
	case n.fn.Family == syntax.OfUniverse:
		w.across = true
		w.tables[0].MayRank = w.tables[0].MayRank || at.months > 0
		if at.scope = WholeUniverse; at.grouped {
			at.scope = Matches
		}
		if d := w.walkArgs(n, at); name != "count" {
			w.compared(d, at)
		}
		return nil
	case n.fn.Family == syntax.OfPeriods:
		w.tables[0].quotesLiterals = w.tables[0].quotesLiterals || hasLiteral(n)
		defer w.noteTraps(n) // after the arguments, whose order is that of the usages
		at.months, at.recent = at.months+lookBack(n), at.recent || n.last
		at.events = at.events || n.last && n.fn.Window
		at.fiscal = at.fiscal || name == "fy"
		at.quarters = name == "sq" || name == "ttm"
		at.settled = at.settled || at.fiscal || at.quarters
		at.shifted = at.shifted || n.fn.id == fnAgo || n.fn.id == fnAhead || n.fn.id == fnEOM
		if mixesPeriods(n) {
			return w.walkMixture(n, at)
		}
	}
	if d := w.walkArgs(n, at); !n.fn.spanless {
		return d
	}
	return nil
}

// noteCurrent records that an indicator of a table is read.
func (w *walkForUsage) noteCurrent(slot int, at usageContext) {
	if own := &w.tables[0]; !at.shifted && !slices.Contains(own.Current, slot) {
		own.Current = append(own.Current, slot)
	}
}

// noteFormula records a formula with a universe of its own, whose text is not part of the query.
func (w *walkForUsage) noteFormula(n *node, at usageContext) {
	if len(n.args) > 0 {
		return
	}
	if w.formulas == nil {
		w.formulas = map[*Formula][]Usage{}
	}
	f := n.formula.Formula
	inner := walkForUsage{compiler: w.compiler, formulas: w.formulas}
	if inner.tables = w.formulas[f]; inner.tables == nil {
		text := expansion{&inner.compiler, maxWork}
		inner.of(n.formula.table.Slot)
		inner.walk(text.copyOf(f.tree.root, &origin{&n.formula.table, f.table, n.pos}), usageContext{})
		w.formulas[f] = inner.tables
	}
	w.tables[0].MayRank = w.tables[0].MayRank || at.months > 0 || inner.tables[0].MayRank
	for _, slot := range inner.tables[0].Current {
		w.noteCurrent(slot, at)
	}
	if w.tables[0].YearToDate.Written == "" {
		w.tables[0].YearToDate = inner.tables[0].YearToDate
	}
}

// lookBack returns about how many months a function over time looks back, at least 1.
func lookBack(n *node) int {
	if n.last {
		return max(n.span.Months(), max(n.span.N, n.span.weekDays())/monthDays, 1)
	}
	switch n.fn.Name {
	case "qoq", "sq":
		return quarterMonths
	case "yoy", "ttm", "fy":
		return 12
	case "ahead":
		return 1
	case "ago", "cagr", "change", "cross":
		return max(n.span.Months(), 1)
	}
	return max(n.span.Months()-n.span.step(), 1)
}
