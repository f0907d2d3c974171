package expr

import "slices"

// This file compiles the rules for old data (docs/reference/as-of.md). A value of another table is
// missing if the subject's current report there is overdue, and a calendar window over a table of
// events ends at the query's date.
//
// Where the rows are subjects, the test for an overdue report stands outside the read or the call.
// A cached function such as ttm(finance.eps) then does not depend on the query's date. Where the
// rows are steps, the walk that enters the other table makes the test.

// Age says that a read must not use an overdue report. The zero value accepts any report.
type Age struct {
	Limited bool
	// Table is the slot of the table that is read.
	Table int
	// Own is the slot of the expression's own table. The age counts from the newest day of either
	// table. If Own is NoTable, it counts from the day of the row, which is a step.
	Own int
}

// addAge records a limit that depends on the newest days of tables.
func (i *Inputs) addAge(age Age) {
	if age.Limited && age.Own != NoTable {
		i.Ages = appendNew(i.Ages, age)
	}
}

// ageOf returns the limit with which the node n reads the current report of a table.
func (c *compiler) ageOf(n *node, table Table, ctx evalContext) Age {
	own := c.ownTableAt(n).Slot
	isStep := ctx.steps.active && ctx.steps.table == table.Slot
	hasWithin := n.op != opCall && n.span.N > 0
	if !table.Expires || table.Slot == own || isStep || hasWithin || ctx.ageChecked {
		return Age{}
	}
	if ctx.steps.active && !ctx.steps.atQueryDate {
		own = NoTable
	}
	return Age{Limited: true, Table: table.Slot, Own: own}
}

// ageOfCall returns the limit for step 0 of a function over time. A call that counts from the day
// of its row needs no current report, and "within" in the arguments replaces the limit.
func (c *compiler) ageOfCall(n *node, ctx evalContext) Age {
	if n.fn.id == fnOf || n.last {
		return Age{}
	}
	clock := c.clockOf(n)
	hasWithin := slices.ContainsFunc(c.uses(n).tables, func(t tableUse) bool { return t.Slot == clock.Slot && t.aged })
	if hasWithin {
		return Age{}
	}
	return c.ageOf(n, clock, ctx)
}

// compileColumn compiles a read of the indicator that the node n names.
func (c *compiler) compileColumn(n *node, place Place, indicator Indicator, ctx evalContext) compiledValue {
	table, _ := c.catalog.Table(n.table)
	age := c.ageOf(n, table, ctx)
	if ctx.steps.active {
		place.Age = age
	}
	v := compiledValue{typ: Number, varies: true, id: c.emitColumn(place, indicator, ctx)}
	if ctx.steps.active || !age.Limited {
		return v
	}
	return c.requireReport(v, Place{Table: place.Table, Age: age}, ctx)
}

// deriveCurrent compiles a function over time like derive, and makes it missing for a subject whose
// step 0 is overdue.
func (c *compiler) deriveCurrent(n *node, ctx evalContext) (compiledValue, error) {
	if ctx.steps.active || n.fn.id == fnOf {
		return c.derive(n, ctx)
	}
	inner := ctx
	inner.ageChecked = true
	v, err := c.derive(n, inner)
	if age := c.ageOfCall(n, ctx); err == nil && age.Limited {
		v = c.requireReport(v, Place{Table: age.Table, Age: age}, ctx)
	}
	return v, err
}

// requireReport makes a value missing in the rows that have no report at a place of another table.
func (c *compiler) requireReport(v compiledValue, place Place, ctx evalContext) compiledValue {
	place.Other, place.Exists = true, !ctx.steps.active
	position := c.emitRead(instruction{code: codePosition, place: place}, Number, ctx)
	v.id = c.emitSelect(ctx, v.typ, c.emit(ctx, codeMissing, Condition, position), missingRegister, v.id)
	return v
}

// endEventWindows turns the calendar windows over tables of events into windows with "last". That
// can change the clock of an enclosing call, so the named items, which others refer to, come first.
func (c *compiler) endEventWindows() {
	for _, named := range [...]bool{true, false} {
		for c.item = range c.items {
			item := &c.items[c.item]
			if (item.As != "") != named {
				continue
			}
			if root := c.withEventWindows(item.Tree.root); root != item.Tree.root {
				tree := *item.Tree
				tree.root = root
				item.Tree = &tree
				clear(c.usesOf)
			}
		}
	}
}

// withEventWindows returns n, or a copy if it has a calendar window over a table of events.
func (c *compiler) withEventWindows(n *node) *node {
	out := n
	copyOnce := func() {
		if out == n {
			out = new(*n)
			out.args = slices.Clone(n.args)
		}
	}
	for i, arg := range n.args {
		if changed := c.withEventWindows(arg); changed != arg {
			copyOnce()
			out.args[i] = changed
		}
	}
	if n.by != nil {
		if changed := c.withEventWindows(n.by); changed != n.by {
			copyOnce()
			out.by = changed
		}
	}
	// An exponential mean needs a fixed number of steps, and so keeps them.
	isCalendarWindow := n.callsOverTime() && n.fn.Window && !n.last && n.every.N == 0 && n.fn.id != fnEMA && n.fn.id != fnRMA &&
		!n.fillsFromDays()
	if isCalendarWindow && c.clockOf(out).Events && !c.samplesQuarters(out) {
		copyOnce()
		out.last = true
		delete(c.usesOf, out)
	}
	return out
}

// fillsFromDays reports whether a call is like last(close, 5d), which fills a gap in the current
// report. Its window ends at that report even in a table of events, so that a price which is quoted
// rarely keeps its value.
func (n *node) fillsFromDays() bool {
	return n.fn.id == fnLast && n.span.Unit == 'd' && !n.last && n.every.N == 0
}

// samplesQuarters reports whether a call only borrows its clock to step through quarterly tables.
// Its window is then not one over the clock's table, and "last" would give it another clock.
func (c *compiler) samplesQuarters(n *node) bool {
	var read tableUses
	for _, arg := range n.args {
		for _, t := range c.usesOfOperand(arg).tables {
			read.add(t)
		}
	}
	return c.borrowsClock(n, read)
}
