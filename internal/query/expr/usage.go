package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// The engine attaches notices to a result, for example if a query compares reports of unrelated
// types. A notice needs facts about the expressions and facts about the data. This file collects
// the facts about the expressions, as one Usage for each table. It reads no data.
//
// To walk, in this file, is to traverse a
// tree, and has nothing to do with the Walk of a function over time.
//
// usage_keys.go fills Usage.Keys, and usage_shared.go caches the result.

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
	// Periods is true if a function over time steps through fiscal periods.
	Periods bool
	// Fiscal is true if a value depends on the quarter in which the fiscal year ends.
	Fiscal bool
	// AddsFlows is true if sq or ttm reads a Flow, and so depends on the spans of the reports.
	AddsFlows bool
	// Spans lists the flows whose spans affect a comparison in a ranking, which screens reject
	// instead. It has at most one element for each Kind, and only AddSpans fills it.
	Spans []SpanUsage
	// Quarters is the spelling of the first call to sq or ttm that reads the table, if there is
	// any.
	Quarters string

	// The remaining fields are set only for the query's own table.

	// Keys describes the calls to of().
	Keys []*KeyUsage
	// MayRank is true if a function of the universe may occur inside a function over time.
	MayRank bool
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
	// formulas memoizes the usages that noteFormula finds. It is nil until it is needed.
	formulas map[*Formula][]Usage
	// otherSubjects is true if of() occurs, or a formula with its own universe, which may contain
	// of().
	otherSubjects bool
}

// usageContext describes the functions that enclose a node.
type usageContext struct {
	scope Scope
	// overTime is true inside a function over time.
	overTime bool
	// grouped is true in an item that is evaluated for groups of subjects (Item.Grouped).
	grouped bool
	// inFiscalYear is true inside fy.
	inFiscalYear bool
	// inQuarterSum is true if the innermost function over time is sq or ttm.
	inQuarterSum bool
	// inQuarters is true inside a function that reads year-to-date values as single quarters.
	inQuarters bool
	// fromQueryDate is true inside eom or a window with "last", which count from the date of the
	// query and not in fiscal periods.
	fromQueryDate bool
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
	u := uc.usageOf(table.Slot)
	u.Compared = max(u.Compared, ctx.scope)
	u.Periods = u.Periods || ctx.overTime && !ctx.fromQueryDate
	u.Fiscal = u.Fiscal || ctx.inFiscalYear || (ctx.inQuarterSum || ctx.inQuarters) && indicator.Kind == YTD
	u.AddsFlows = u.AddsFlows || ctx.inQuarterSum && indicator.Kind == Flow
}

// walkCall is walk for a function call.
func (uc *usageCollector) walkCall(n *node, ctx usageContext) {
	name := n.fn.Name
	switch {
	case name == "of":
		// The argument reads another subject, which KeyUsage covers.
		uc.otherSubjects = true
		if key := n.computedKey(); key != nil {
			uc.walk(key, ctx)
		}
		return
	case n.fn.Family == syntax.OfUniverse:
		uc.tables[0].MayRank = uc.tables[0].MayRank || ctx.overTime
		ctx.scope = WholeUniverse
		if ctx.grouped {
			ctx.scope = Matches
		}
	case n.fn.Family == syntax.OfPeriods:
		if n.callsSQOrTTM() {
			// The Usage of the clock exists only after the arguments have been walked.
			defer uc.noteQuarters(n)
		}
		ctx.overTime = true
		ctx.fromQueryDate = ctx.fromQueryDate || n.last
		ctx.inFiscalYear = ctx.inFiscalYear || name == "fy"
		ctx.inQuarterSum = name == "sq" || name == "ttm"
		ctx.inQuarters = ctx.inQuarters || ownQuarters(n, uc.clockOf(n)) != noQuarters
	}
	uc.walkArgs(n, ctx)
}

// noteQuarters records a call to sq or ttm in the Usage of its clock. A call that reads only other
// subjects has no such Usage.
func (uc *usageCollector) noteQuarters(n *node) {
	slot := uc.clockOf(n).Slot
	i := slices.IndexFunc(uc.tables, func(u Usage) bool { return u.Table == slot })
	if i >= 0 && uc.tables[i].Quarters == "" {
		uc.tables[i].Quarters = canonicalText(n)
	}
}

// noteFormula records the usage of a formula that has its own universe, and so was not expanded
// into the query. It walks the formula with a separate collector, and takes over only MayRank.
// It ignores an expanded formula, whose tree the caller walks.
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
	uc.tables[0].MayRank = uc.tables[0].MayRank || ctx.overTime || inner.tables[0].MayRank
}
