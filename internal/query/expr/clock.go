package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// stepping says on which rows an expression is evaluated. The zero value is the subjects of the
// query.
type stepping struct {
	active   bool // on the steps of a walk
	table    int  // whose reports the steps are, or NoTable
	clock    int  // the table that the innermost function over time steps through, or the query's
	flows    bool // a flow counts only in reports that span the same months as at step 0
	foreign  bool // the innermost function is of
	yearEnds bool // see readsYearEnds
}

// tableUse is how an expression reads a table.
type tableUse struct {
	Table
	flows bool // an indicator of kind Flow
	aged  bool // with within
}

// tableUses is what an expression reads, through nested calls and named columns.
type tableUses struct {
	tables []tableUse // in the order of the text
	last   bool       // through a window with last
	others bool       // other subjects
}

func (t *tableUses) add(use tableUse) {
	for i := range t.tables {
		if have := &t.tables[i]; have.Slot == use.Slot {
			have.flows, have.aged = have.flows || use.flows, have.aged || use.aged
			return
		}
	}
	t.tables = append(t.tables, use)
}

// uses returns what a node reads. It ignores unknown names, which compiling the node reports.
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
	isFlow := n.op == opCall && (n.fn.id == fnSQ || n.fn.id == fnTTM)
	for _, arg := range n.args {
		of := c.usesOfOperand(arg)
		u.last = u.last || of.last
		u.others = u.others || of.others || arg.op == opCall && arg.fn.id == fnOf
		for _, t := range of.tables {
			t.flows = t.flows && !isFlow
			u.add(t)
		}
	}
	if n.op == opCall && n.fn.Family == syntax.OfPeriods && c.borrowsClock(n, u) {
		u.add(tableUse{Table: c.ownOf(n)})
	}
	c.usesOf[n] = u
	return u
}

// usesOfOperand is uses for the node around n. The value of a window with last changes from day to
// day without a report, so the query's table can step through it.
func (c *compiler) usesOfOperand(n *node) tableUses {
	u := c.uses(n)
	if n.last {
		u.tables, u.last = slices.Clone(u.tables), true
		u.add(tableUse{Table: c.ownOf(n)})
	}
	return u
}

func (c *compiler) usesOfName(n *node) (u tableUses) {
	if a, ok := attributeOf(n.name); ok && !n.quoted && n.table == "" {
		if a.OfReport() {
			u.add(tableUse{Table: c.ownOf(n)})
		}
		return u
	}
	if i := c.named(n); i >= 0 {
		before, root := c.item, c.items[i].Tree.root
		c.item = i
		u = c.usesOfOperand(root)
		c.item, u.others = before, u.others || root.op == opCall && root.fn.id == fnOf
		return u
	}
	if table, ok := c.catalog.Table(n.table); ok {
		if in, ok := c.catalog.Indicator(table.Slot, n.name); ok {
			u.add(tableUse{Table: table, flows: in.Kind == Flow, aged: n.span.N > 0})
		}
	}
	return u
}

// fineness orders the cadences.
func (t Table) fineness() uint64 { return bit(t.Monthly) + bit(t.Daily) }

// clockOf returns the table through which a function over time steps: the finest one that its
// arguments read; on a tie the query's, or else the first.
func (c *compiler) clockOf(n *node) Table {
	own := c.ownOf(n)
	clock := own
	for i, t := range c.uses(n).tables {
		if i == 0 || t.fineness() > clock.fineness() || t.fineness() == clock.fineness() && t.Slot == own.Slot {
			clock = t.Table
		}
	}
	return clock
}

// borrowsClock reports whether a call steps through quarterly tables by the month. A query on a
// finer table can sample them so, and the call then counts as reading that table.
func (c *compiler) borrowsClock(n *node, u tableUses) bool {
	return c.ownOf(n).Monthly && n.step().Months()%quarterMonths != 0 && len(u.tables) > 0 &&
		!slices.ContainsFunc(u.tables, func(t tableUse) bool { return t.Monthly })
}

// step returns the distance between two steps of a function over time.
func (n *node) step() Span {
	switch {
	case n.last:
		return Span{} // from report to report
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

// emaSpans is how many times its span an exponential mean looks back.
const emaSpans = 10

// wholeHistory is more steps than a series has days.
const wholeHistory = 1 << 22

// plan resolves a function over time or of: which reports it reads, and how it reduces them. It
// returns the window without arguments, and the context in which to compile them.
func (c *compiler) plan(n *node, at context) (*window, context, error) {
	stepped := n.withoutKey()
	clock, uses, step := c.clockOf(stepped), c.uses(stepped), n.step()
	w := &window{fn: fnAgo, keyTree: n.key(), keyItem: c.item, param: n.param, walk: Walk{Table: clock.Slot, Days: step.weekDays(), Months: step.Months(), Count: 1}}
	inner := context{pass: at.pass, steps: stepping{active: true, table: clock.Slot, clock: clock.Slot, yearEnds: readsYearEnds(n, at)}}
	switch n.fn.id {
	case fnOf:
		w.walk.Kind, w.walk.Subject, inner.steps.foreign = OtherSubject, n.name, true
		if inner.steps.clock = c.ownOf(n).Slot; at.steps.active {
			inner.steps.clock = at.steps.clock
		}
		if clock.Slot != inner.steps.clock {
			w.walk.Table, inner.steps.table = NoTable, NoTable
		}
	case fnFY:
		w.walk.Kind = FiscalYear
	case fnEOM:
		w.walk.Kind, w.walk.Last = MonthEnd, n.span
	case fnAhead:
		w.walk.Kind, inner.steps.flows = Ahead, !clock.Daily
	default:
		inner.steps.flows = !clock.Daily
	}
	w.walk.Joins = uses.others
	for _, t := range uses.tables {
		if t.Slot == w.walk.Table {
			w.walk.Flows, w.walk.Aged = t.flows && inner.steps.flows, t.aged
		} else {
			w.walk.Joins, w.walk.OtherFlows = true, w.walk.OtherFlows || t.flows && inner.steps.flows
		}
	}
	if step.Unit == 'd' {
		w.walk.Reports = step.N
	}
	w.daily = clock.Daily
	err := c.checkStep(n, clock)
	switch {
	case err != nil, w.walk.Kind != Counted:
	case n.fn.Window:
		err = c.planWindow(n, w)
	case n.fn.id == fnCumsum:
		w.fn, w.row, w.need, w.walk.Reports, w.walk.Count = fnCumsum, n.fn, 1, 1, wholeHistory
	case n.fn.id == fnStreak:
		w.fn, w.walk.Count = fnStreak, firstStreak
	default:
		w.walk.Skip = 1
	}
	return w, inner, err
}

// checkStep rejects a step that the clock does not have.
func (c *compiler) checkStep(n *node, clock Table) error {
	step, found := n.step(), n.span
	if n.every.N > 0 {
		found = n.every
	}
	switch {
	case n.fn.id == fnEOM && n.span.Months() == 0:
		return c.fail(n, ErrType, "found %s, expected a span in months, quarters or years: eom counts calendar months", n.span)
	case n.fn.id == fnCross && n.span.N == 0 && !clock.Daily:
		return c.fail(n, ErrType, "found cross without a span, expected one as in cross(a, b, 1q): the table is not daily")
	case n.last:
	case n.span.Unit == 'd' && !clock.Daily:
		return c.fail(n, ErrType, "found %s, expected a span in months, quarters or years: d counts the reports of a daily table, and "+
			`this one has one report per %s; "kamaitachi catalog set -cadence day" marks a table as daily`, n.span,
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
		return c.fail(n, ErrType, "found %s, expected a span in whole quarters, such as 2q: the table has one report per quarter", found)
	}
	return nil
}

// planWindow sets the length of a window, and how many values it needs.
func (c *compiler) planWindow(n *node, w *window) error {
	w.fn, w.row = n.fn.id, n.fn
	smooths := w.fn == fnEMA || w.fn == fnRMA
	least := n.count
	if w.row.reducer == bySearch {
		least = max(least, 1)
	}
	if n.last || w.daily && n.span.Unit != 'd' && n.every.N == 0 {
		if smooths && n.last {
			return c.fail(n, ErrType, "found last %s, expected a window without last: %s needs a fixed number of values", n.span, n.fn.Name)
		}
		if smooths {
			return c.fail(n, ErrType, "found %s, expected a number of reports such as 12d, or a step such as every = 1m: %s needs a "+
				"fixed number of values", n.span, n.fn.Name)
		}
		w.walk.Kind, w.walk.Months, w.walk.Whole, w.need = Dated, n.span.Months(), least == 0, max(least, 1)
		if w.walk.Days = n.span.weekDays(); n.last {
			w.walk.Last, w.walk.Whole = n.span, false
		}
		return nil
	}
	length, step := n.span.Months()+n.span.weekDays(), w.walk.Months+w.walk.Days
	if n.span.Unit == 'd' {
		length, step = n.span.N, w.walk.Reports
	}
	steps := length / step
	switch {
	case length%step != 0:
		return c.fail(n, ErrType, "found every = %s, expected a step that divides %s", n.every, n.span)
	case n.count > steps:
		return c.fail(n, ErrType, "found %d values of %s, expected 1 to %d", n.count, n.span, steps)
	}
	if w.walk.Count, w.need = steps, least; w.need == 0 {
		w.need = steps
	}
	if smooths {
		if w.walk.Count, w.param = emaSpans*steps, 1/float64(steps); w.fn == fnEMA {
			w.param = 2 / float64(steps+1)
		}
	}
	return nil
}

// readsOnly reports whether the arguments of a call read nothing but the subject's own reports in
// one table.
func (c *compiler) readsOnly(n *node, table int) bool {
	u := c.uses(n)
	return !u.others && !slices.ContainsFunc(u.tables, func(t tableUse) bool { return t.Slot != table })
}
