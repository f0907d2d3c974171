package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// A catalog that does not list the report types of a table cannot reject a comparison of years with
// quarters, because the types arrive with the data. This file makes such a comparison missing
// instead. It emits nothing for a table without Catalog.OddTypes.
//
// An odd type changes only the values that depend on a report of that type. Cached values therefore
// stay valid when the first report of another table adds a type.

// OddType is a report type whose span differs from the usual span of its table.
type OddType struct {
	Name   string
	Months int
}

// comparedOddTypes returns the types that are left out where subjects are compared.
func (c *compiler) comparedOddTypes(table Table) []OddType {
	if table.Slot == c.ownTable.Slot && c.catalog.TestsPeriods() {
		return nil
	}
	return c.catalog.OddTypes(table.Slot)
}

// oddUses returns the flows of tables with odd types on whose spans the expression n depends. A
// number depends on a span through its own dimension, and any value through a comparison with a
// threshold. isSettled, which may be nil, exempts flows.
func (c *compiler) oddUses(n *node, typ Type, isSettled func(Table, Kind) bool) (uses []SpanUse) {
	facts := c.spansOf(n)
	if isSettled != nil {
		facts.settle(isSettled)
	}
	if typ == Number {
		facts.compare(facts.dimension, WithThreshold)
	}
	for _, use := range facts.uses {
		if use.Comparison == WithThreshold && len(c.comparedOddTypes(use.Table)) > 0 {
			uses = append(uses, use)
		}
	}
	return uses
}

// oddUsesOfArg is oddUses for an argument of a function of the universe.
func (c *compiler) oddUsesOfArg(call, arg *node) []SpanUse {
	switch {
	case call.fn.id == fnCount:
		return nil
	case call.keyed:
		return c.oddUses(arg, Number, c.testedSpans(call.grouping()))
	}
	return c.oddUses(arg, Number, nil)
}

// withoutOddSpans makes a value that subjects are selected or sorted by missing if it depends on
// the span of a report of an odd type. n is the expression of the value.
func (c *compiler) withoutOddSpans(n *node, v compiledValue, ctx evalContext) compiledValue {
	return c.withoutUses(c.oddUses(n, v.typ, nil), v, ctx)
}

// withoutUses makes a value missing where one of the uses reads a report of an odd type. A formula
// keeps the value if the reports of its whole universe have one span, as in a table of annual
// reports, because no option of a query can tell a formula that its table holds only such reports.
func (c *compiler) withoutUses(uses []SpanUse, v compiledValue, ctx evalContext) compiledValue {
	for _, use := range uses {
		for _, odd := range c.comparedOddTypes(use.Table) {
			isOdd := c.emitIsOdd(&use, odd.Name, ctx)
			if c.definesFormula() {
				isOdd = c.emit(ctx, codeAnd, Condition, isOdd, c.emitUniverseIsMixed(use.Table, ctx))
			}
			v.id = c.emitSelect(ctx, v.typ, isOdd, missingRegister, v.id)
		}
	}
	return v
}

// definesFormula reports whether the program is that of a formula.
func (c *compiler) definesFormula() bool { return c.items[0].defines != "" }

// needsSpanPass reports whether the arguments of a function of the universe use
// emitUniverseIsMixed, and so cannot be computed in the first pass.
func (c *compiler) needsSpanPass(call *node) bool {
	return c.definesFormula() && slices.ContainsFunc(c.uses(call).tables, c.hasOddTypes) &&
		slices.ContainsFunc(call.operands(), func(arg *node) bool { return len(c.oddUsesOfArg(call, arg)) > 0 })
}

// hasOddTypes reports whether a table may hold reports of an odd type.
func (c *compiler) hasOddTypes(t tableUse) bool { return len(c.catalog.OddTypes(t.Slot)) > 0 }

// emitUniverseIsMixed emits the condition that the current reports of the universe in a table
// differ in their spans. The first pass finds the spans.
func (c *compiler) emitUniverseIsMixed(table Table, ctx evalContext) int32 {
	span := c.program.passes[0].addOutput(c.emitOddSpan(table, evalContext{}))
	extreme := func(fn *function) int32 {
		a := aggregate{arg: span, second: noAggregateOutput, key: noAggregateOutput, fn: fn, by: GroupKey{All: true}}
		return c.emitAggregate(a, ctx)
	}
	shortest, longest := extreme(functionOf("min", syntax.OfUniverse)), extreme(functionOf("max", syntax.OfUniverse))
	return c.emit(ctx, codeNot, Condition, c.emit(ctx, codeEqual, Condition, shortest, longest))
}

// emitOddSpan emits a number that is equal for reports of equal spans: the months of an odd type,
// or else 0. It is missing for a row without a report in the table.
func (c *compiler) emitOddSpan(table Table, ctx evalContext) int32 {
	reportType := c.compileAttribute(ReportType, table, ctx)
	span := c.emitSelect(ctx, Number, c.emitIsMissing(reportType, ctx), missingRegister, c.immediate(0, ctx))
	for _, odd := range c.catalog.OddTypes(table.Slot) {
		span = c.emitSelect(ctx, Number, c.emitHasType(table, odd.Name, ctx), c.immediate(float64(odd.Months), ctx), span)
	}
	return span
}

// emitHasType emits the condition that the row's report in a table has a type.
func (c *compiler) emitHasType(table Table, reportType string, ctx evalContext) int32 {
	name := c.emitInstruction(ctx, instruction{code: codeImmediateText, bank: bankTexts, text: reportType})
	return c.emit(ctx, codeEqualText, Condition, c.compileAttribute(ReportType, table, ctx).id, name)
}

// emitIsOdd emits the condition that a use reads a report of a type, and that its span matters with
// the constants of the run.
func (c *compiler) emitIsOdd(use *SpanUse, reportType string, ctx evalContext) int32 {
	isOdd := c.emitHasType(use.Table, reportType, ctx)
	for _, i := range use.unlessZero {
		constant := c.emitInstruction(ctx, instruction{code: codeConstant, operand: i})
		isZero := c.emit(ctx, codeEqual, Condition, constant, c.immediate(0, ctx))
		isOdd = c.emitSelect(ctx, Condition, isZero, missingRegister, isOdd)
	}
	return isOdd
}

// tablesOfMixedSteps returns the tables with odd types whose spans must be equal at all steps of a
// call. The steps stay in one series only in the clock, and see the latest report of any type in
// another table.
//
// Under a quarterly or monthly clock, Place.SameSpan already hides a flow of another span. That
// does not suffice for an open total, which would become too small, and it does not apply to a flow
// that is read as a single quarter.
func (c *compiler) tablesOfMixedSteps(n *node, inner evalContext) (tables []Table) {
	combinesSteps := n.fn.Window && n.fn.id != fnLast || n.fn.comparesTwoSteps() || n.fn.id == fnCumsum || n.fn.id == fnAgo
	if !combinesSteps {
		return nil
	}
	clock := c.clockOf(n)
	for _, t := range c.uses(n).tables {
		if !t.flows || t.Slot == clock.Slot || !c.hasOddTypes(t) {
			continue
		}
		mixes := n.isOpenTotal() || inner.steps.quarters.covers(t.Table, Flow)
		if clock.Daily {
			mixes = slices.ContainsFunc(n.args, func(arg *node) bool {
				return c.spansOf(arg).dimension.find(spanPower{table: t.Table, kind: Flow}) >= 0
			})
		}
		if mixes {
			tables = append(tables, t.Table)
		}
	}
	return tables
}

// requireOneSpan makes the result v of a call missing if its steps see reports of different spans
// in a table. w is the planned window of the call, before its arguments are compiled.
func (c *compiler) requireOneSpan(table Table, w window, v compiledValue, ctx, inner evalContext) (compiledValue, error) {
	noResult := int32(missingRegister)
	if w.marksCrowded {
		noResult = c.immediate(crowded, ctx)
	}
	// A call without a window reads step 0 and one earlier step, and those spans must be equal. In
	// a window, the shortest and the longest span must be equal.
	windows := [2]*window{w.pickStep(0), w.pickStep(w.walk.Skip)}
	if w.function != nil {
		for i, name := range [2]string{"min", "max"} {
			fn := functionOf(name, syntax.OfPeriods)
			windows[i] = &window{walk: w.walk, daily: w.daily, fn: fn.id, function: fn, minValues: 1}
		}
	}
	var spans [2]compiledValue
	for i := range windows {
		var err error
		spans[i], err = c.compileWindow(windows[i], ctx, inner, func(ctx evalContext) (compiledValue, error) {
			return compiledValue{typ: Number, id: c.emitOddSpan(table, ctx)}, nil
		})
		if err != nil {
			return v, err
		}
	}
	// The comparison is unknown if the steps see no reports, which keeps the result.
	differ := c.emit(ctx, codeNot, Condition, c.emit(ctx, codeEqual, Condition, spans[0].id, spans[1].id))
	v.id = c.emitSelect(ctx, v.typ, differ, noResult, v.id)
	return v, nil
}
