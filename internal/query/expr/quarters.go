package expr

import "slices"

// Reports of a flow may overlap and differ in length. A year-to-date value includes the earlier
// quarters of its year, and so does an annual report. A function that combines reports less than a
// year apart, such as qoq(x) or sum(x, 4q), therefore reads the single quarter of each report, as
// if its argument were sq(x). This file decides where that reading applies.

// quarterReading says which flows of quarterly tables are read as single quarters.
type quarterReading uint8

const (
	// noQuarters leaves all flows as they are.
	noQuarters quarterReading = iota
	// ytdQuarters applies to indicators of kind YTD. It serves steps of two or three quarters, at
	// which a Flow may be that of half years, which have no single quarters.
	ytdQuarters
	// allQuarters also applies to indicators of kind Flow.
	allQuarters
)

// covers reports whether the reading applies to an indicator of a table.
func (q quarterReading) covers(table Table, kind Kind) bool {
	return !table.Monthly && (kind == YTD && q >= ytdQuarters || kind == Flow && q == allQuarters && table.MixedSpans)
}

// combinesWithinYears reports whether a function over time combines the values of steps that are
// not whole years apart. The functions ago, ahead and last only pick one value.
func combinesWithinYears(n *node, clock Table) bool {
	switch {
	case n.fn.id == fnCumsum:
		return true
	case n.fn.id == fnLast, !n.fn.Window && !n.fn.comparesTwoSteps() && n.fn.id != fnStreak:
		return false
	}
	months := n.step().Months()
	return months == 0 || months%yearMonths != 0 || n.coversAllReports(clock)
}

// coversAllReports reports whether a window takes every report in a range of dates, as
// mean(close, 1y) does in a daily table.
func (n *node) coversAllReports(clock Table) bool {
	return n.fn.Window && (n.last || clock.Daily && n.span.Unit != 'd' && n.every.N == 0)
}

// ownQuarters returns the reading that a function over time demands of its arguments.
func ownQuarters(n *node, clock Table) quarterReading {
	switch {
	case clock.Monthly || !combinesWithinYears(n, clock):
		return noQuarters
	case n.step().Months() > quarterMonths:
		return ytdQuarters
	}
	return allQuarters
}

// quartersInside returns the reading of the flows in the arguments of a call. The reading of an
// enclosing function carries on, except into fy, yoy and cagr, whose results are comparable anyway.
func (c *compiler) quartersInside(n *node, clock Table, ctx evalContext) quarterReading {
	q := ownQuarters(n, clock)
	if n.fn.id != fnFY && n.fn.id != fnYoY && n.fn.id != fnCAGR {
		q = max(q, ctx.steps.quarters)
	}
	return c.coveredBy(q, n)
}

// coveredBy returns q if it applies to an indicator that a call reads, and otherwise noQuarters.
func (c *compiler) coveredBy(q quarterReading, n *node) quarterReading {
	isCovered := func(t tableUse) bool { return t.ytd && q.covers(t.Table, YTD) || t.flows && q.covers(t.Table, Flow) }
	if !slices.ContainsFunc(c.uses(n).tables, isCovered) {
		return noQuarters
	}
	return q
}

// asSingleQuarter returns sq(n) if n names an indicator that ctx reads as a single quarter, and
// otherwise n.
func (c *compiler) asSingleQuarter(n *node, ctx evalContext) *node {
	if n.op != opName || isAttribute(n) || c.namedItem(n) >= 0 {
		return n
	}
	table, _ := c.catalog.Table(n.table)
	if indicator, _ := c.catalog.Indicator(table.Slot, n.name); !ctx.steps.quarters.covers(table, indicator.Kind) {
		return n
	}
	return &node{op: opCall, fn: functions["sq"][0], args: []*node{n}, pos: n.pos, formulaTable: n.formulaTable}
}

// isOpenTotal reports whether a call adds up whichever values exist, so that a step without a value
// would silently make the result too small.
func (n *node) isOpenTotal() bool { return n.isZeroIfEmpty() || n.fn.id == fnCumsum }

// quartersNeeded returns how many single quarters an open total must have. A sum over the last year
// would otherwise cover nine months until the newest quarter is published.
func (n *node) quartersNeeded() int {
	const maxQuarterDays = 92
	switch {
	case n.fn.id != fnSum:
		return 0
	case n.span.Unit == 'd':
		return n.span.N / maxQuarterDays
	}
	return n.span.Months()/quarterMonths + n.span.weekDays()/maxQuarterDays
}

// requireQuarters makes an open total missing if one of its reports has a value whose single
// quarter cannot be derived, or if it has too few quarters. w is the planned window of the call,
// before its arguments are compiled.
func (c *compiler) requireQuarters(n *node, w window, total int32, ctx, inner evalContext) (int32, error) {
	noResult := int32(missingRegister)
	if w.marksCrowded {
		noResult = c.immediate(crowded, ctx)
	}
	w.marksCrowded = false
	quarters, err := c.compileWindow(&w, ctx, inner, func(ctx evalContext) (compiledValue, error) { return c.countQuarter(n.args[0], ctx) })
	if err != nil {
		return total, err
	}
	// The comparison is unknown for a window without values, which keeps its result.
	enough := c.emit(ctx, codeAtLeast, Condition, quarters.id, c.immediate(float64(n.quartersNeeded()), ctx))
	return c.emitSelect(ctx, Number, c.emit(ctx, codeNot, Condition, enough), noResult, total), nil
}

// countQuarter compiles what a step adds to the number of quarters in a total of the argument arg.
// A single quarter adds 1. A value that is read as filed and is no quarter, such as a payment or a
// year among years, satisfies any demand. A value that is lost outweighs all other steps.
func (c *compiler) countQuarter(arg *node, ctx evalContext) (compiledValue, error) {
	const ample = wholeHistory
	strict, filed := ctx, ctx
	strict.steps.onlyQuarters = true
	filed.steps.quarters, filed.steps.sameSpan = noQuarters, false
	count := compiledValue{typ: Number, id: missingRegister}
	// Each reading that has a value overrides the readings before it.
	for _, reading := range []struct {
		ctx   evalContext
		count float64
	}{{filed, -ample * ample}, {ctx, ample}, {strict, 1}} {
		v, err := c.compileNode(arg, reading.ctx)
		if err != nil {
			return v, err
		}
		count.id = c.emitSelect(ctx, Number, c.emitIsMissing(v, ctx), count.id, c.immediate(reading.count, ctx))
	}
	return count, nil
}
