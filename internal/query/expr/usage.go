package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// Scope is the set of subjects whose values an expression compares with each other or with one
// threshold. Each scope contains those before it.
type Scope uint8

// These are the scopes, from narrowest to widest.
const (
	// Returned is the scope of a plain output column, which compares nothing.
	Returned Scope = iota
	// Matches is the scope of a sort key, or of an aggregate over groups.
	Matches
	// WholeUniverse is the scope of the condition, or of a function of the universe.
	WholeUniverse
)

// Usage describes how the expressions of a query read one table. The engine derives notices from
// it.
type Usage struct {
	Table int
	// Compared is the widest scope in which any indicator of the table is used.
	Compared Scope
	// Unbounded is the spelling of an indicator that is read without "within". It is empty if there
	// is none.
	Unbounded string
	// Months is roughly how far functions over time look back. It is 0 if no such function reads
	// the table.
	Months int
	// Periods is true if any of those functions steps through fiscal periods.
	Periods bool
	// Fiscal is true if a value depends on the quarter in which the fiscal year ends.
	Fiscal bool
	// AddsFlows is true if sq or ttm reads a Flow, and so depends on the spans of the reports.
	AddsFlows bool
	// Spans has at most one element for each Kind.
	Spans []SpanUsage

	// Each of the next four fields describes the first such use whose clock is the table.

	// Quarters is the spelling of a call to sq or ttm.
	Quarters string
	// LastFlow is a flow inside a window with "last".
	LastFlow SpanUsage
	// OneStep is a window of a single step.
	OneStep Rewrite
	// Window is a daily window that ends at the latest report.
	Window Rewrite

	// The remaining fields are set only for the query's own table.

	// Keys describes the calls to of().
	Keys      []*KeyUsage
	Universes []UniverseUsage
	// Current holds the slots of the tables whose current reports are read, as opposed to only
	// earlier reports.
	Current []int
	// YearToDate is the first Mixture in the query.
	YearToDate Mixture
	// MayRank is true if a function of the universe may occur inside a function over time.
	MayRank bool

	// quotesLiterals is true if a function over time, which a notice may quote, contains a literal
	// or a parameter.
	quotesLiterals bool
}

// SpanUsage is a Flow or YTD indicator whose span changes the outcome of a comparison.
type SpanUsage struct {
	// Name is the spelling of the indicator.
	Name  string
	Kind  Kind
	Scope Scope
}

// Usages describes how the items read each table. The query's own table comes first. The items must
// compile without errors, and constants must be in the order of AppendConstants. The items from
// index firstColumn on are output columns.
//
// A dependence on spans is found by dimensional analysis. A flow has the dimension "span" to the
// power 1. Products add the powers, and quotients subtract them. A comparison depends on the span
// if its sides differ in dimension. For example, profit / equity > 10% depends on the span, but
// profit / revenue > 10% and profit > 0 do not.
func Usages(catalog Catalog, items []Item, firstColumn int, constants []Constant) []Usage {
	own, _ := catalog.Table("")
	w := usageCollector{
		compiler:  compiler{catalog: catalog, ownTable: own, items: items, usesOf: map[*node]tableUses{}},
		constants: constants,
	}
	_ = w.expandFormulas() // This cannot fail, because the items have compiled.
	items = w.items
	w.usageOf(own.Slot)
	offset := 0
	for i := range items {
		w.constantOffsets = append(w.constantOffsets, offset)
		offset += len(items[i].Tree.constants)
	}
	for i := range items {
		w.item = i
		ctx, root := usageContext{scope: Returned}, items[i].Tree.root
		if items[i].Where && !namesPeriod(root) {
			ctx.scope = WholeUniverse
		} else if i < firstColumn {
			// This includes a condition that selects periods, because only its matches are
			// compared.
			ctx.scope = Matches
		}
		ctx.grouped = items[i].Grouped
		w.noteComparison(w.walk(root, ctx), ctx)
	}
	if w.otherSubjects || w.acrossUniverse {
		w.tables[0].Universes = universeUsages(&w.compiler)
	}
	if w.otherSubjects {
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

// usageCollector traverses the items of a query and builds their usages. It uses its compiler only
// to resolve names.
type usageCollector struct {
	compiler
	constants []Constant
	tables    []Usage
	// acrossUniverse is true if a function of the universe occurs.
	acrossUniverse bool
	// formulas memoizes the usages that noteFormula finds. It is nil until it is needed.
	formulas map[*Formula][]Usage
	// otherSubjects is true if of() occurs, or a formula with its own universe, which may contain
	// of().
	otherSubjects bool
}

// usageContext describes the functions that enclose a node.
type usageContext struct {
	scope Scope
	// months is how far the enclosing functions look back in total.
	months  int
	grouped bool
	// fiscal is true inside fy.
	fiscal bool
	// quarters is true inside sq or ttm.
	quarters bool
	// recent is true inside eom or a window with "last".
	recent bool
	// events is true inside a window with "last".
	events bool
	// shifted is true inside a function that does not read step 0.
	shifted bool
	// settled is true inside a function that gives flows the same span for all subjects.
	settled bool
}

// dimension is the product of the powers of spans in a value. See Usages. It omits powers of 0.
type dimension []spanPower

// spanPower is a power of the span of one kind of indicator in one table.
type spanPower struct {
	table int
	kind  Kind
	power int
	// name is the spelling of one such indicator, for notices.
	name string
}

// find returns the index of the power that has the same table and kind as p, or -1.
func (d dimension) find(p spanPower) int {
	return slices.IndexFunc(d, func(have spanPower) bool { return have.table == p.table && have.kind == p.kind })
}

// times returns the dimension of a product if sign is 1, or of a quotient if sign is -1.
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

// union returns the dimension of a sum or a choice, which depends on every span on which either
// side depends.
func (d dimension) union(other dimension) dimension {
	for _, p := range other {
		if d.find(p) < 0 {
			d = append(slices.Clip(d), p)
		}
	}
	return d
}

// usageOf returns the Usage of a table, and adds it if necessary. The pointer is valid until the
// next call.
func (uc *usageCollector) usageOf(table int) *Usage {
	i := slices.IndexFunc(uc.tables, func(u Usage) bool { return u.Table == table })
	if i < 0 {
		i = len(uc.tables)
		uc.tables = append(uc.tables, Usage{Table: table})
	}
	return &uc.tables[i]
}

// noteComparison records that values of the dimension d are compared.
func (uc *usageCollector) noteComparison(d dimension, ctx usageContext) {
	if ctx.scope == Returned {
		return
	}
	for _, p := range d {
		u, found := uc.usageOf(p.table), SpanUsage{p.name, p.kind, ctx.scope}
		if i := slices.IndexFunc(u.Spans, func(s SpanUsage) bool { return s.Kind == p.kind }); i < 0 {
			u.Spans = append(u.Spans, found)
		} else if u.Spans[i].Scope < ctx.scope {
			u.Spans[i] = found
		}
	}
}

// walk records what a node reads, and returns its dimension.
func (uc *usageCollector) walk(n *node, ctx usageContext) (d dimension) {
	switch n.op {
	case opName:
		return uc.walkName(n, ctx)
	case opCall:
		return uc.walkCall(n, ctx)
	case opFormula:
		uc.otherSubjects = uc.otherSubjects || len(n.args) == 0
		uc.noteFormula(n, ctx)
	case opAdd:
		left, right := uc.walk(n.args[0], ctx), uc.walk(n.args[1], ctx)
		uc.noteShiftedOperand(n, left, right)
		return left.union(right)
	case opMultiply:
		return uc.walk(n.args[0], ctx).times(uc.walk(n.args[1], ctx), 1)
	case opDivide:
		left, right := uc.walk(n.args[0], ctx), uc.walk(n.args[1], ctx)
		uc.noteShiftedOperand(n, left, right)
		return left.times(right, -1)
	case opEqual, opUnequal, opLess, opAtMost, opGreater, opAtLeast, opIn, opBetween:
		left := uc.walk(n.args[0], ctx)
		for _, arg := range n.args[1:] {
			right := uc.walk(arg, ctx)
			if !uc.isZero(arg) && !uc.isZero(n.args[0]) {
				uc.noteComparison(left.times(right, -1), ctx)
			}
		}
		return nil
	}
	d = uc.walkArgs(n, ctx)
	if n.op == opIsMissing {
		return nil
	}
	return d
}

// walkArgs walks the arguments of a node, and returns the union of their dimensions.
func (uc *usageCollector) walkArgs(n *node, ctx usageContext) (d dimension) {
	for _, arg := range n.args {
		d = d.union(uc.walk(arg, ctx))
	}
	return d
}

// isZero reports whether a node is the constant 0, which is comparable with every dimension.
func (uc *usageCollector) isZero(n *node) bool {
	if n.formulaTable != nil {
		return n.op == opNumber && n.value == 0
	}
	return n.op == opNumber && uc.constants[uc.constantOffsets[uc.item]+n.constant].Number == 0
}

// walkName is walk for the name of an attribute, a column or an indicator.
func (uc *usageCollector) walkName(n *node, ctx usageContext) dimension {
	if _, ok := attributeOf(n.name); ok && !n.quoted && n.table == "" {
		return nil
	}
	if i := uc.namedItem(n); i >= 0 {
		defer func(item int) { uc.item = item }(uc.item)
		uc.item = i
		return uc.walk(uc.items[i].Tree.root, ctx)
	}
	table, _ := uc.catalog.Table(n.table)
	indicator, ok := uc.catalog.Indicator(table.Slot, n.name)
	if !ok {
		// The name is "at", the date of the query.
		return nil
	}
	var name treeWriter
	name.node(&node{op: opName, table: n.table, name: n.name}, syntax.PrecOr)
	uc.noteCurrent(table.Slot, ctx)
	u := uc.usageOf(table.Slot)
	u.Compared = max(u.Compared, ctx.scope)
	u.Months = max(u.Months, ctx.months)
	u.Periods = u.Periods || ctx.months > 0 && !ctx.recent
	u.Fiscal = u.Fiscal || ctx.fiscal || ctx.quarters && indicator.Kind == YTD
	u.AddsFlows = u.AddsFlows || ctx.quarters && indicator.Kind == Flow
	if n.span.N == 0 && !ctx.recent && u.Unbounded == "" {
		u.Unbounded = string(name.dst)
	}
	if ctx.settled || indicator.Kind != Flow && indicator.Kind != YTD {
		return nil
	}
	if ctx.events && u.LastFlow.Name == "" {
		u.LastFlow = SpanUsage{string(name.dst), indicator.Kind, ctx.scope}
	}
	return dimension{{table: table.Slot, kind: indicator.Kind, power: 1, name: string(name.dst)}}
}

// walkCall is walk for a function call.
func (uc *usageCollector) walkCall(n *node, ctx usageContext) dimension {
	name := n.fn.Name
	switch {
	case name == "of":
		// The argument reads another subject, which KeyUsage covers.
		uc.otherSubjects = true
		// In the query's own table, of() reads the day of the current report.
		if clock := uc.clockOf(n.withoutKey()); clock.Slot == uc.ownTableAt(n).Slot {
			uc.noteCurrent(clock.Slot, ctx)
		}
		if key := n.computedKey(); key != nil {
			uc.walk(key, ctx)
		}
		return nil
	case n.fn.Family == syntax.OfUniverse:
		uc.acrossUniverse = true
		uc.tables[0].MayRank = uc.tables[0].MayRank || ctx.months > 0
		ctx.scope = WholeUniverse
		if ctx.grouped {
			ctx.scope = Matches
		}
		d := uc.walkArgs(n, ctx)
		if name != "count" {
			uc.noteComparison(d, ctx)
		}
		return nil
	case n.fn.Family == syntax.OfPeriods:
		uc.tables[0].quotesLiterals = uc.tables[0].quotesLiterals || hasLiteral(n)
		// The arguments must be walked first, because they determine the order of the usages.
		defer uc.noteTraps(n)
		ctx.months += lookBack(n)
		ctx.recent = ctx.recent || n.last
		ctx.events = ctx.events || n.last && n.fn.Window
		ctx.fiscal = ctx.fiscal || name == "fy"
		ctx.quarters = name == "sq" || name == "ttm"
		ctx.settled = ctx.settled || ctx.fiscal || ctx.quarters
		ctx.shifted = ctx.shifted || n.fn.id == fnAgo || n.fn.id == fnAhead || n.fn.id == fnEOM
		if mixesPeriods(n) {
			return uc.walkMixture(n, ctx)
		}
	}
	d := uc.walkArgs(n, ctx)
	if !n.fn.spanless {
		return d
	}
	return nil
}

// noteCurrent records that the current report of a table is read, unless an enclosing function
// skips step 0.
func (uc *usageCollector) noteCurrent(slot int, ctx usageContext) {
	if own := &uc.tables[0]; !ctx.shifted && !slices.Contains(own.Current, slot) {
		own.Current = append(own.Current, slot)
	}
}

// noteFormula records the usage of a formula that has its own universe, and so was not expanded
// into the query.
func (uc *usageCollector) noteFormula(n *node, ctx usageContext) {
	if len(n.args) > 0 {
		return
	}
	if uc.formulas == nil {
		uc.formulas = map[*Formula][]Usage{}
	}
	f := n.formula.Formula
	inner := usageCollector{compiler: uc.compiler, formulas: uc.formulas}
	inner.tables = uc.formulas[f]
	if inner.tables == nil {
		text := formulaExpander{&inner.compiler, maxNodes}
		inner.usageOf(n.formula.table.Slot)
		inner.walk(text.copyOf(f.tree.root, &formulaOrigin{&n.formula.table, f.table, n.pos}), usageContext{})
		uc.formulas[f] = inner.tables
	}
	uc.tables[0].MayRank = uc.tables[0].MayRank || ctx.months > 0 || inner.tables[0].MayRank
	for _, slot := range inner.tables[0].Current {
		uc.noteCurrent(slot, ctx)
	}
	if uc.tables[0].YearToDate.Written == "" {
		uc.tables[0].YearToDate = inner.tables[0].YearToDate
	}
}

// lookBack estimates how many months a function over time looks back. The result is at least 1.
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
	return max(n.span.Months()-n.span.unitMonths(), 1)
}
