package expr

import "slices"

// This file decides which reports a function over time visits. Its arguments may read several
// tables, as in mean(px.close / eps, 20d), where the prices are daily and eps is quarterly. One of
// these tables becomes the clock, whose reports are the steps: here the daily table, because its
// cadence is the finest. At each step, every other table supplies its latest report.
//
// compiler.uses collects the tables that an expression reads, clockOf chooses the clock among them,
// and planCall translates the span of the call into a Walk.

// stepContext describes the rows on which an expression is evaluated. The zero value stands for the
// subjects of the query.
type stepContext struct {
	// active is true if the rows are the steps of a walk.
	active bool
	// table is the slot of the table whose reports are the steps. It is NoTable inside a call to
	// of() that needs no report of the other subject in the clock.
	table int
	// clock is the slot of the table that the innermost function over time steps through, or else
	// of the query's table. It equals the field table, unless that field is NoTable.
	clock int
	// sameSpan is true if a flow counts only in reports that cover as many months as the report at
	// step 0. This keeps yoy(revenue) from comparing a quarter with a whole year.
	sameSpan bool
	// otherSubject is true if the innermost function is of().
	otherSubject bool
	// atQueryDate is true if all enclosing functions are calls to of(), so that the rows have the
	// date of the query.
	atQueryDate bool
	// yearEnds is true if a flow stands for its whole fiscal year, as in fy(revenue). See
	// readsYearEnds.
	yearEnds bool
	// quarters says which flows stand for their single quarter, as in sum(revenue, 4q).
	quarters quarterReading
	// onlyQuarters is true if those flows are missing where they would be read as filed for lack of
	// single quarters. It does not carry on into nested calls. See countQuarter.
	onlyQuarters bool
}

// tableUse describes how an expression reads one table.
type tableUse struct {
	Table
	// flows is true if the expression reads an indicator of kind Flow.
	flows bool
	// ytd is true if the expression reads an indicator of kind YTD.
	ytd bool
	// aged is true if the expression limits the age of a report with "within".
	aged bool
}

// tableUses describes what an expression reads, including through nested calls and named columns.
type tableUses struct {
	// tables is in order of first appearance in the text.
	tables []tableUse
	// hasLast is true if the expression contains a window with "last".
	hasLast bool
	// otherSubjects is true if the expression contains a call to of().
	otherSubjects bool
	// hasOpenTotal is true if the expression contains a call for which isOpenTotal is true.
	hasOpenTotal bool
}

// add records a use of a table, and merges it with any earlier use of the same table.
func (t *tableUses) add(use tableUse) {
	for i := range t.tables {
		if have := &t.tables[i]; have.Slot == use.Slot {
			have.flows = have.flows || use.flows
			have.ytd = have.ytd || use.ytd
			have.aged = have.aged || use.aged
			return
		}
	}
	t.tables = append(t.tables, use)
}

// uses returns what a node reads, and memoizes the result. It ignores unknown names, because
// compiling the node reports them.
func (c *compiler) uses(n *node) tableUses {
	u, ok := c.usesOf[n]
	if ok {
		return u
	}
	if n.op == opName {
		u = c.usesOfName(n)
	} else if n.op == opFormula {
		u.add(tableUse{Table: n.formula.table, aged: n.span.N > 0})
	}
	// The result of sq or ttm always covers the same number of months, so their argument does not
	// count as a flow.
	fixesMonths := n.callsSQOrTTM()
	for _, arg := range n.args {
		argUses := c.usesOfOperand(arg)
		u.hasLast = u.hasLast || argUses.hasLast
		u.hasOpenTotal = u.hasOpenTotal || argUses.hasOpenTotal
		u.otherSubjects = u.otherSubjects || argUses.otherSubjects || arg.callsFunction(fnOf)
		for _, t := range argUses.tables {
			t.flows, t.ytd = t.flows && !fixesMonths, t.ytd && !fixesMonths
			u.add(t)
		}
	}
	if n.callsOverTime() && c.borrowsClock(n, u) {
		u.add(tableUse{Table: c.ownTableAt(n)})
	}
	c.usesOf[n] = u
	return u
}

// usesOfOperand returns what n reads from the point of view of its parent. The value of a window
// with "last" changes from day to day even without a new report, so such a window also counts as
// reading the query's table.
func (c *compiler) usesOfOperand(n *node) tableUses {
	u := c.uses(n)
	u.hasOpenTotal = u.hasOpenTotal || n.callsOverTime() && n.isOpenTotal()
	if n.last {
		u.tables = slices.Clone(u.tables) // The memoized result must not change.
		u.hasLast = true
		u.add(tableUse{Table: c.ownTableAt(n)})
	}
	return u
}

// usesOfName returns what the name of an attribute, a column or an indicator reads.
func (c *compiler) usesOfName(n *node) (u tableUses) {
	if a, ok := attributeOf(n.name); ok && !n.notAttribute && n.table == "" {
		if a.OfReport() {
			u.add(tableUse{Table: c.ownTableAt(n)})
		}
		return u
	}
	if i := c.namedItem(n); i >= 0 {
		root := c.items[i].Tree.root
		outerItem := c.item
		c.item = i
		u = c.usesOfOperand(root)
		c.item = outerItem
		u.otherSubjects = u.otherSubjects || root.callsFunction(fnOf)
		return u
	}
	if table, ok := c.catalog.Table(n.table); ok {
		if indicator, ok := c.catalog.Indicator(table.Slot, n.name); ok {
			u.add(tableUse{Table: table, flows: indicator.Kind == Flow, ytd: indicator.Kind == YTD, aged: n.span.N > 0})
			// Only the analysis of spans meets the name of a formula, because it expands none.
			if f := indicator.Formula; f != nil {
				for _, t := range f.tables {
					u.add(t)
				}
			}
		}
	}
	return u
}

// fineness ranks the cadence of a table: 0 is quarterly, 1 is monthly, and 2 is daily. A daily
// table has both flags set.
func (t Table) fineness() uint64 { return bit(t.Monthly) + bit(t.Daily) }

// clockOf returns the table through which a function over time steps. This is the table with the
// finest cadence among the tables that the arguments read. On a tie, the query's table wins, and
// otherwise the first table in the text.
func (c *compiler) clockOf(n *node) Table {
	own := c.ownTableAt(n)
	clock := own
	for i, t := range c.uses(n).tables {
		winsTie := t.fineness() == clock.fineness() && t.Slot == own.Slot
		if i == 0 || t.fineness() > clock.fineness() || winsTie {
			clock = t.Table
		}
	}
	return clock
}

// borrowsClock reports whether a call reads only quarterly tables, but has a step that is not a
// whole number of quarters, as ago(fin.eps, 1m) does. A query on a monthly or daily table can
// sample the quarterly tables at such steps, and the call then counts as reading the query's table.
func (c *compiler) borrowsClock(n *node, u tableUses) bool {
	if !c.ownTableAt(n).Monthly || n.step().Months()%quarterMonths == 0 {
		return false
	}
	readsFinerTable := slices.ContainsFunc(u.tables, func(t tableUse) bool { return t.Monthly })
	return len(u.tables) > 0 && !readsFinerTable
}

// step returns the distance between two steps of a function over time. It is 1q in mean(x, 8q),
// whose span is the length of the window, and 8q in ago(x, 8q).
func (n *node) step() Span {
	switch {
	case n.last:
		return Span{} // The steps go from report to report.
	case n.fn.id == fnYoY:
		return Span{1, 'y'}
	case n.fn.id == fnQoQ:
		return Span{1, 'q'}
	case n.fn.id == fnCross && n.span.N == 0:
		return Span{1, 'd'}
	case n.every.N > 0:
		return n.every
	case n.fn.Window:
		return Span{1, n.span.Unit}
	}
	return n.span
}

// emaSpans is how far an exponential mean looks back, as a multiple of its span.
const emaSpans = 10

// wholeHistory is a number of steps that exceeds the length of any series.
const wholeHistory = 1 << 22

// planCall decides which reports a function over time or a call to of() reads, and how it reduces
// them. It returns the window, still without arguments, and the context in which to compile the
// arguments.
//
// The window starts as a Counted walk of one step with the function fnAgo, which takes the value at
// that step. The cases below change only what differs from that.
func (c *compiler) planCall(n *node, ctx evalContext) (*window, evalContext, error) {
	// The computed key of of() is not evaluated at the steps, so it has no say in the clock.
	call := n.withoutKey()
	clock := c.clockOf(call)
	uses := c.uses(call)
	step := n.step()
	w := &window{
		fn:      fnAgo,
		keyTree: n.computedKey(),
		keyItem: c.item,
		param:   n.param,
		walk:    Walk{Table: clock.Slot, Days: step.weekDays(), Months: step.Months(), Count: 1},
	}
	inner := evalContext{
		pass:  ctx.pass,
		steps: stepContext{active: true, table: clock.Slot, clock: clock.Slot, yearEnds: readsYearEnds(n, ctx)},
	}
	inner.steps.quarters = c.quartersInside(call, clock, ctx)
	switch n.fn.id {
	case fnOf:
		w.walk.Kind, w.walk.Subject = OtherSubject, n.name
		// of() changes the subject but not the time, so the enclosing clock stays in force.
		inner.steps.otherSubject = true
		inner.steps.atQueryDate = !ctx.steps.active || ctx.steps.atQueryDate
		inner.steps.clock = c.ownTableAt(n).Slot
		if ctx.steps.active {
			inner.steps.clock = ctx.steps.clock
		}
		// An argument that reads the enclosing clock takes the other subject's report of the same
		// day.
		if clock.Slot != inner.steps.clock {
			// This argument has another clock, so no report of that day is needed.
			w.walk.Table, inner.steps.table = NoTable, NoTable
		}
	case fnFY:
		w.walk.Kind = FiscalYear
	case fnEOM:
		w.walk.Kind, w.walk.Last = MonthEnd, n.span
	case fnAhead:
		w.walk.Kind = Ahead
		inner.steps.sameSpan = !clock.Daily
	default:
		inner.steps.sameSpan = !clock.Daily
	}
	w.walk.noteUses(uses, inner.steps.sameSpan)
	if ctx.steps.active {
		w.walk.Age = c.ageOfCall(n, ctx)
	}
	switch {
	case step.Unit != 'd':
	case clock.Events:
		w.walk.Days = step.N
	default:
		// The unit d counts reports, which are trading days, and not calendar days.
		w.walk.Reports = step.N
	}
	w.daily = clock.Daily
	err := c.checkStep(n, clock)
	// Any other kind of walk already determines its one step.
	if err == nil && w.walk.Kind == Counted {
		err = c.planSteps(n, w)
	}
	return w, inner, err
}

// noteUses records in which ways the arguments of a call may differ between rows. When the windows
// of two rows visit the same report, the Source evaluates it only once if it can.
func (w *Walk) noteUses(uses tableUses, sameSpan bool) {
	w.Joins = uses.otherSubjects
	for _, t := range uses.tables {
		if t.Slot == w.Table {
			w.Flows, w.Aged = t.flows && sameSpan, t.aged
		} else {
			w.Joins = true
			w.OtherFlows = w.OtherFlows || t.flows && sameSpan
		}
	}
}

// planSteps decides which steps a call reads whose walk is Counted.
func (c *compiler) planSteps(n *node, w *window) error {
	w.walk.Total = n.isOpenTotal()
	switch {
	case n.fn.Window:
		w.walk.OneADay, w.marksCrowded = n.fn.id != fnLast, n.isZeroIfEmpty()
		return c.planWindow(n, w)
	case n.fn.id == fnCumsum:
		w.fn, w.function = fnCumsum, n.fn
		w.minValues, w.walk.OneADay = 1, true
		w.walk.Reports, w.walk.Count = 1, wholeHistory
	case n.fn.id == fnStreak:
		w.fn = fnStreak
		w.walk.Count = initialStreakSteps
	default:
		// ago, yoy and similar functions read only step 1, which lies one whole span back.
		w.walk.Skip = 1
	}
	return nil
}

// checkStep rejects a span or a step that does not fit the function or the cadence of its clock.
func (c *compiler) checkStep(n *node, clock Table) error {
	step := n.step()
	writtenStep := n.span
	if n.every.N > 0 {
		writtenStep = n.every
	}
	switch {
	case n.fn.id == fnEOM && n.span.Months() == 0:
		return c.fail(n, ErrType, "found %s, expected a span in months, quarters or years: eom counts calendar months", n.span)
	case n.fn.id == fnCross && n.span.N == 0 && !clock.Daily:
		return c.fail(n, ErrType, "found cross without a span, expected one as in cross(a, b, 1q): the table is not daily")
	case n.last:
		// The span counts back from the day of the query, so it fits every cadence.
	case n.span.Unit == 'd' && !clock.Daily:
		return c.fail(n, ErrType, "found %s, expected a span in months, quarters or years: "+
			"d counts the reports of a daily table, and this one has one report per %s; "+
			`"kamaitachi catalog set -table TABLE -cadence day" marks a table as daily`, n.span,
			[]string{"quarter", "month"}[clock.fineness()])
	case n.span.Unit == 'w' && !clock.Daily:
		return c.fail(n, ErrType, "found %s, expected a span in months, quarters or years: only a daily table has weeks", n.span)
	case n.every.N > 0 && (n.every.Unit == 'w') != (n.span.Unit == 'w'):
		return c.fail(n, ErrType, "found every = %s for a span of %s, expected both in w, or neither", n.every, n.span)
	case n.span.Months() == 0 && n.fn.id == fnCAGR:
		return c.fail(n, ErrType, "found %s, expected a span in months, quarters or years: cagr is a rate per year", n.span)
	case n.every.N > 0 && (n.every.Unit == 'd') != (n.span.Unit == 'd'):
		return c.fail(n, ErrType, "found every = %s for a span of %s, expected both in d, or both in m, q or y", n.every, n.span)
	case step.Months()%quarterMonths != 0 && !clock.Monthly:
		return c.fail(n, ErrType,
			"found %s, expected a span in whole quarters, such as 2q: the table has one report per quarter", writtenStep)
	}
	return nil
}

// planWindow sets the length of a window, and the minimum number of values that it needs for a
// result.
func (c *compiler) planWindow(n *node, w *window) error {
	w.fn, w.function = n.fn.id, n.fn
	// A minimum of 0 means that the text gives no minimum, so that the window must be complete.
	minValues := n.count
	if w.function.reducer == bySearch {
		// since and last look for a single value, so they accept an incomplete window.
		minValues = max(minValues, 1)
	}
	// A dated window covers a range of dates, so its number of steps is not fixed. An example is
	// mean(close, 1y) on a daily table.
	stepsByCalendar := w.walk.Reports == 0
	if n.coversAllReports(Table{Daily: w.daily}) || n.fillsFromDays() && stepsByCalendar {
		return c.planDatedWindow(n, w, minValues)
	}
	return c.planCountedWindow(n, w, minValues)
}

// isExponentialMean reports whether the window computes ema or rma.
func (w *window) isExponentialMean() bool { return w.fn == fnEMA || w.fn == fnRMA }

// planDatedWindow is planWindow for a window that takes all reports in a range of dates.
func (c *compiler) planDatedWindow(n *node, w *window, minValues int) error {
	if w.isExponentialMean() && n.last {
		return c.fail(n, ErrType,
			"found last %s, expected a window without last: %s needs a fixed number of values", n.span, n.fn.Name)
	}
	if w.isExponentialMean() {
		return c.fail(n, ErrType, "found %s, expected a number of reports such as 12d, or a step such as every = 1m: %s needs a "+
			"fixed number of values", n.span, n.fn.Name)
	}
	w.walk.Kind = Dated
	w.walk.Months, w.walk.Days = n.span.Months(), n.span.weekDays()
	if n.fillsFromDays() {
		w.walk.Days = n.span.N
	}
	// Without a written minimum, the history must reach back to the start of the range.
	w.walk.Whole = minValues == 0
	w.minValues = max(minValues, 1)
	if n.last {
		// A window with "last" takes whichever reports exist, however short the history is.
		w.walk.Last = n.span
		w.walk.Whole = false
	}
	return nil
}

// planCountedWindow is planWindow for a window that has a fixed number of steps.
func (c *compiler) planCountedWindow(n *node, w *window, minValues int) error {
	// Both lengths have the same unit: months, calendar days or reports. In each sum, only the term
	// of that unit is not 0.
	spanLength := n.span.Months() + n.span.weekDays()
	stepLength := w.walk.Months + w.walk.Days
	if n.span.Unit == 'd' {
		spanLength, stepLength = n.span.N, w.walk.Reports+w.walk.Days
	}
	steps := spanLength / stepLength
	switch {
	case spanLength%stepLength != 0:
		return c.fail(n, ErrType, "found every = %s, expected a step that divides %s", n.every, n.span)
	case n.count > steps:
		return c.fail(n, ErrType, "found %d values of %s, expected 1 to %d", n.count, n.span, steps)
	}
	w.walk.Count = steps
	w.minValues = minValues
	if w.minValues == 0 {
		w.minValues = steps
	}
	if w.isExponentialMean() {
		// An exponential mean also reads values from before its span. A span of n steps gives the
		// newest value the conventional weight: 1/n for rma, and 2/(n+1) for ema.
		w.walk.Count = emaSpans * steps
		w.seedValues = steps
		w.param = 1 / float64(steps)
		if w.fn == fnEMA {
			w.param = 2 / float64(steps+1)
		}
	}
	return nil
}

// readsOnly reports whether the arguments of a call read only the subject's own reports, and only
// in the given table.
func (c *compiler) readsOnly(n *node, table int) bool {
	u := c.uses(n)
	return !u.otherSubjects && !slices.ContainsFunc(u.tables, func(t tableUse) bool { return t.Slot != table })
}
