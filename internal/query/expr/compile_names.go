package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
)

// This file resolves the names in an expression, and emits the instructions that read them. A read
// is described by a Place, which says from which report of which table the value comes. The names
// of formulas never arrive here, because expandFormulas has replaced them.

// compileName compiles the name of an attribute, a column of the query, the date of the query, or
// an indicator, in this order of precedence.
func (c *compiler) compileName(n *node, ctx evalContext) (compiledValue, error) {
	if a, ok := attributeOf(n.name); ok && !n.notAttribute && n.table == "" {
		return c.compileAttribute(a, c.ownTableAt(n), ctx), nil
	}
	if i := c.namedItem(n); i >= 0 {
		outerItem := c.item
		c.item = i
		v, err := c.compileItem(i, ctx)
		c.item = outerItem
		if err == nil && n.filter && v.typ == Condition {
			// A RangeFilter of the request compares numbers, so it sees a column that is a
			// condition as 1 or 0.
			v.typ, v.id = Number, c.oneOrZero(v.id, ctx)
		}
		return v, err
	}
	if c.isQueryDate(n) {
		return c.queryDate(ctx), nil
	}
	place, indicator, err := c.resolveIndicator(n)
	if err != nil {
		return compiledValue{}, err
	}
	// The enclosing function over time may restrict how a flow is read: yoy must not compare a
	// quarter with a whole year, and fy wants the whole year. See stepContext.
	place.SameSpan = indicator.Kind == Flow && ctx.steps.sameSpan
	if indicator.Kind == Flow && ctx.steps.yearEnds {
		place.Flow = YearEnd
	}
	if table, _ := c.catalog.Table(n.table); ctx.steps.quarters.covers(table, indicator.Kind) {
		place.SameSpan, place.Flow = false, Disjoint
		if ctx.steps.onlyQuarters {
			place.Flow = SingleQuarter
		}
	}
	return c.compileColumn(n, place, indicator, ctx), nil
}

// emitColumn emits a read of an indicator at a place.
func (c *compiler) emitColumn(place Place, indicator Indicator, ctx evalContext) int32 {
	return c.emitRead(instruction{code: codeColumn, place: place, operand: indicator.Column}, Number, ctx)
}

// compileAttribute compiles an attribute of the subject, or of the subject's report in a table.
func (c *compiler) compileAttribute(a Attribute, table Table, ctx evalContext) compiledValue {
	typ := attributes[a].typ
	in := instruction{code: codeValue, bank: bankOf(typ), operand: int(a)}
	switch typ {
	case Text:
		in.code = codeText
	case Set:
		in.code = codeSet
	}
	if a.OfReport() {
		in.place.Table = table.Slot
		return compiledValue{typ: typ, id: c.emitRead(in, typ, ctx), varies: true}
	}
	return compiledValue{typ: typ, id: c.emitInstruction(ctx, in), varies: true}
}

// resolveIndicator resolves a name that must be an indicator.
func (c *compiler) resolveIndicator(n *node) (Place, Indicator, error) {
	table, ok := c.catalog.Table(n.table)
	if !ok {
		hint := suggest.Hint(n.table, c.catalog.Tables())
		return Place{}, Indicator{}, c.fail(n, ErrName, "found %q, expected a table%s", n.table, hint)
	}
	indicator, ok := c.catalog.Indicator(table.Slot, n.name)
	if !ok {
		return Place{}, Indicator{}, c.unknownNameError(n, table)
	}
	// A row already has its current report in the query's table. It must look a report up
	// (Place.Other) in any other table, or if the name limits the age of the report. n.span is that
	// limit, as in "eps within 1y".
	needsLookup := table.Slot != c.ownTable.Slot || n.span.N > 0
	place := Place{Table: table.Slot, Within: n.span, Other: needsLookup}
	return place, indicator, nil
}

// unknownNameError returns the error for a name that cannot be resolved. The error suggests a
// similar name.
func (c *compiler) unknownNameError(n *node, table Table) error {
	if faults, ok := c.catalog.(FormulaFaults); ok {
		if err := faults.FormulaFault(table.Slot, n.name); err != nil {
			return c.fail(n, ErrName, "%v", err)
		}
	}
	names := slices.Collect(c.catalog.Indicators(table.Slot))
	expected := "an indicator"
	if n.table == "" && !n.notAttribute {
		expected = "an indicator, an attribute or a column"
		for _, a := range attributes {
			names = append(names, a.name)
		}
		for _, item := range c.visibleItems() {
			names = append(names, item.As)
		}
		// If a column has this name, then the current item is not allowed to see that column.
		if slices.ContainsFunc(c.items, func(item Item) bool { return item.As == n.name }) {
			return c.fail(n, ErrName,
				"found %q, expected %s before this one: a column cannot use itself or a later one", n.name, expected)
		}
	}
	return c.fail(n, ErrIndicator, "found %q, expected %s%s", n.name, expected, suggest.Hint(n.name, slices.Values(names)))
}
