package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// The engine attaches notices to a result, for example if a query reads reports that were
// declared after its date. A notice needs facts about the expressions
// and facts about the data. This file collects the facts about the expressions, as one Usage for
// each table. It reads no data.
//
// To walk, in this file, is to traverse a
// tree, and has nothing to do with the Walk of a function over time.
//
// traps.go, usage_keys.go and usage_universes.go fill individual fields of Usage, and
// usage_shared.go caches the result.

// Scope is the set of subjects whose values an expression compares with each other or with one
// threshold. Each scope contains the narrower scopes, so the larger of two Scopes is the wider.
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
	// Table is the slot of the table.
	Table int
	// Compared is the widest scope in which any indicator of the table is used.
	Compared Scope
	// Unbounded is the spelling of an indicator that is read without a limit on its age ("within"),
	// so that its value may be outdated. It is empty if there is none.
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
	// Spans lists the flows whose spans affect a comparison in a ranking, which screens reject
	// instead. It has at most one element for each Kind, and only AddSpans fills it.
	Spans []SpanUsage

	// The next two fields describe calls that often do not mean what the user expects (traps.go).
	// Each holds the first such call that reads the table, and is empty if there is none.

	// Quarters is the spelling of a call to sq or ttm.
	Quarters string
	// Window is a daily window that ends at the subject's latest report, however old that is.
	Window Rewrite

	// The remaining fields are set only for the query's own table.

	// Keys describes the calls to of().
	Keys []*KeyUsage
	// Universes describes the functions of the universe that may count outdated subjects.
	Universes []UniverseUsage
	// Current holds the slots of the tables whose current reports are read, as opposed to only
	// earlier reports.
	Current []int
	// MayRank is true if a function of the universe may occur inside a function over time.
	MayRank bool

	// quotesLiterals is true if a function over time contains a literal or a parameter. A notice
	// may quote that function, so other queries of the same Shape cannot share the usages.
	quotesLiterals bool
}

// SpanUsage is a Flow or YTD indicator whose span changes the outcome of a comparison.
type SpanUsage struct {
	// Name is the spelling of the indicator, or of the formula that reads it if InFormula is true.
	Name      string
	InFormula bool
	Kind      Kind
	Scope     Scope
}

// Usages describes how the items read each table. The query's own table comes first. The items must
// compile without errors, and constants must be in the order of AppendConstants. The items from
// index firstColumn on are output columns.
func Usages(catalog Catalog, items []Item, firstColumn int, constants []Constant) []Usage {
	own, _ := catalog.Table("")
	collector := usageCollector{
		compiler: compiler{catalog: catalog, ownTable: own, items: items, usesOf: map[*node]tableUses{}},
	}
	_ = collector.expandFormulas() // This cannot fail, because the items have compiled.
	items = collector.items
	collector.usageOf(own.Slot) // This makes the query's own table the first.
	offset := 0
	for i := range items {
		collector.constantOffsets = append(collector.constantOffsets, offset)
		offset += len(items[i].Tree.constants)
	}
	for i := range items {
		collector.item = i
		ctx, root := usageContext{scope: Returned}, items[i].Tree.root
		if items[i].Where && !namesPeriod(root) {
			ctx.scope = WholeUniverse
		} else if i < firstColumn {
			// The item is a sort key, or a condition that selects periods. Such a condition keeps
			// subjects with other spans out of the result, so only its matches are compared.
			ctx.scope = Matches
		}
		ctx.grouped = items[i].Grouped
		collector.walk(root, ctx)
	}
	if collector.otherSubjects || collector.acrossUniverse {
		collector.tables[0].Universes = universeUsages(&collector.compiler)
	}
	if collector.otherSubjects {
		collector.tables[0].Keys = keyUsages(&collector.compiler, firstColumn, constants)
	}
	return collector.tables
}

// AddSpans fills Usage.Spans in the usages of a ranking. Its items are an optional condition and a
// sort key.
func AddSpans(usages []Usage, catalog Catalog, items []Item, constants []Constant) error {
	uses, err := SpanUses(catalog, items, len(items))
	for _, use := range uses {
		i := slices.IndexFunc(usages, func(u Usage) bool { return u.Table == use.Table.Slot })
		if i < 0 || use.Comparison > AcrossSubjects || !use.Applies(constants) {
			continue
		}
		found := SpanUsage{Name: use.Name, InFormula: use.InFormula, Kind: use.Kind, Scope: Matches}
		if item := &items[use.Item]; use.Comparison == AcrossSubjects || item.Where && !namesPeriod(item.Tree.root) {
			found.Scope = WholeUniverse
		}
		u := &usages[i]
		if k := slices.IndexFunc(u.Spans, func(s SpanUsage) bool { return s.Kind == use.Kind }); k < 0 {
			u.Spans = append(u.Spans, found)
		} else if u.Spans[k].Scope < found.Scope {
			u.Spans[k] = found
		}
	}
	return err
}

// namesPeriod reports whether an expression tests the type or the period of reports.
func namesPeriod(n *node) bool {
	var tests PeriodTests
	tests.addNames(n)
	return tests.ReportType || tests.Period
}

// usageCollector traverses the items of a query and builds their usages. It uses its compiler only
// to resolve names.
type usageCollector struct {
	compiler
	// tables holds the usages that have been found. tables[0] belongs to the query's own table, and
	// also takes the facts about the whole query.
	tables []Usage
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
	// months is how far the enclosing functions look back in total. It is positive exactly inside a
	// function over time.
	months int
	// grouped is true in an item that is evaluated for groups of subjects (Item.Grouped).
	grouped bool
	// inFiscalYear is true inside fy.
	inFiscalYear bool
	// inQuarterSum is true if the innermost function over time is sq or ttm.
	inQuarterSum bool
	// inQuarters is true inside a function that reads year-to-date values as single quarters.
	inQuarters bool
	// fromQueryDate is true inside eom or a window with "last", which count from the date of the
	// query and so read no outdated report.
	fromQueryDate bool
	// skipsCurrent is true inside a function that does not read step 0, such as ago.
	skipsCurrent bool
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

// walk records what a node reads.
func (uc *usageCollector) walk(n *node, ctx usageContext) {
	switch n.op {
	case opName:
		uc.walkName(n, ctx)
	case opCall:
		uc.walkCall(n, ctx)
	case opFormula:
		uc.otherSubjects = uc.otherSubjects || n.isUnexpandedFormula()
		uc.noteFormula(n, ctx)
		uc.walkArgs(n, ctx)
	default:
		uc.walkArgs(n, ctx)
	}
}

// walkArgs walks the arguments of a node.
func (uc *usageCollector) walkArgs(n *node, ctx usageContext) {
	for _, arg := range n.args {
		uc.walk(arg, ctx)
	}
}

// walkName is walk for the name of an attribute, a column or an indicator.
func (uc *usageCollector) walkName(n *node, ctx usageContext) {
	if _, ok := attributeOf(n.name); ok && !n.notAttribute && n.table == "" {
		return
	}
	if i := uc.namedItem(n); i >= 0 {
		defer func(item int) { uc.item = item }(uc.item)
		uc.item = i
		uc.walk(uc.items[i].Tree.root, ctx)
		return
	}
	table, _ := uc.catalog.Table(n.table)
	indicator, ok := uc.catalog.Indicator(table.Slot, n.name)
	if !ok {
		// The name is "at", the date of the query.
		return
	}
	var name treeWriter
	name.node(&node{op: opName, table: n.table, name: n.name}, syntax.PrecOr)
	uc.noteCurrent(table.Slot, ctx)
	u := uc.usageOf(table.Slot)
	u.Compared = max(u.Compared, ctx.scope)
	u.Months = max(u.Months, ctx.months)
	u.Periods = u.Periods || ctx.months > 0 && !ctx.fromQueryDate
	u.Fiscal = u.Fiscal || ctx.inFiscalYear || (ctx.inQuarterSum || ctx.inQuarters) && indicator.Kind == YTD
	u.AddsFlows = u.AddsFlows || ctx.inQuarterSum && indicator.Kind == Flow
	if n.span.N == 0 && !ctx.fromQueryDate && u.Unbounded == "" {
		u.Unbounded = string(name.dst)
	}
}

// walkCall is walk for a function call.
func (uc *usageCollector) walkCall(n *node, ctx usageContext) {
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
		return
	case n.fn.Family == syntax.OfUniverse:
		uc.acrossUniverse = true
		uc.tables[0].MayRank = uc.tables[0].MayRank || ctx.months > 0
		ctx.scope = WholeUniverse
		if ctx.grouped {
			ctx.scope = Matches
		}
	case n.fn.Family == syntax.OfPeriods:
		uc.tables[0].quotesLiterals = uc.tables[0].quotesLiterals || hasLiteral(n)
		// noteTraps writes to the Usage of the clock, which exists only after the arguments have
		// been walked.
		defer uc.noteTraps(n)
		ctx.months += lookBack(n)
		ctx.fromQueryDate = ctx.fromQueryDate || n.last
		ctx.inFiscalYear = ctx.inFiscalYear || name == "fy"
		ctx.inQuarterSum = name == "sq" || name == "ttm"
		ctx.skipsCurrent = ctx.skipsCurrent || n.fn.id == fnAgo || n.fn.id == fnAhead || n.fn.id == fnEOM
		ctx.inQuarters = ctx.inQuarters || ownQuarters(n, uc.clockOf(n)) != noQuarters
	}
	uc.walkArgs(n, ctx)
}

// noteCurrent records that the current report of a table is read, unless an enclosing function
// skips step 0.
func (uc *usageCollector) noteCurrent(slot int, ctx usageContext) {
	if own := &uc.tables[0]; !ctx.skipsCurrent && !slices.Contains(own.Current, slot) {
		own.Current = append(own.Current, slot)
	}
}

// noteFormula records the usage of a formula that has its own universe, and so was not expanded
// into the query. It walks the formula with a separate collector, and takes over only MayRank
// and Current. It ignores an expanded formula, whose tree the caller walks.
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
		expander := formulaExpander{&inner.compiler, maxNodes}
		inner.usageOf(n.formula.table.Slot)
		origin := &formulaOrigin{table: &n.formula.table, tableName: f.table, pos: n.pos}
		inner.walk(expander.copyOf(f.tree.root, origin), usageContext{})
		uc.formulas[f] = inner.tables
	}
	uc.tables[0].MayRank = uc.tables[0].MayRank || ctx.months > 0 || inner.tables[0].MayRank
	for _, slot := range inner.tables[0].Current {
		uc.noteCurrent(slot, ctx)
	}
}

// lookBack estimates how many months a function over time looks back. The result is at least 1.
func lookBack(n *node) int {
	if n.last {
		// days matters only for a span in days or weeks, for which Months returns 0.
		days := max(n.span.N, n.span.weekDays())
		return max(n.span.Months(), days/monthDays, 1)
	}
	switch n.fn.Name {
	case "qoq", "sq":
		return quarterMonths
	case "yoy", "ttm", "fy":
		return yearMonths
	case "ahead":
		return 1
	case "ago", "cagr", "change", "cross":
		return max(n.span.Months(), 1)
	}
	// A window includes step 0, so its oldest step lies one unit less than its span back.
	return max(n.span.Months()-n.span.unitMonths(), 1)
}
