package expr

import (
	"cmp"
	"math"
	"slices"
)

// This file has the rules of a diagnosis (diagnose.go) for the nodes that read reports: indicators,
// calls to of(), and functions over time. The rules tell three lacks apart by probing the history
// of the subject: the newest report lacks a value, there is a gap, or the history is too short.
//
// There are two remedies. proposeMinCount lets a window accept fewer values, as in mean(close,
// 200d, 120). proposeLastValue falls back on an earlier value, as in last(eps, 4q). A remedy is
// proposed only after a probe has shown that it gives the subject a value.

// diagnoseIndicator diagnoses a stored indicator.
func (c *causeFinder) diagnoseIndicator(n *node, s partSite) Cause {
	place, indicator, err := c.resolveIndicator(n)
	if err != nil || slices.Contains(c.events, Column{place.Table, indicator.Column}) {
		return Cause{}
	}
	table, _ := c.catalog.Table(n.table)
	if cause := c.diagnoseAge(n, s, table, c.ageOf(n, table, s.ctx)); cause.Lack != NoLack {
		return cause
	}
	// The probe stored reads the indicator however old its report is, and however many months the
	// report covers.
	place.Within = Span{}
	stored := func(ctx evalContext) (compiledValue, error) {
		return compiledValue{typ: Number, id: c.emitColumn(place, indicator, ctx)}, nil
	}
	// If the value is stored, then the expression itself rejects the report for one of those two
	// reasons, and no data is absent.
	if c.hasValue(s.route, stored) {
		return Cause{}
	}
	return c.diagnoseAbsence(n, s, stored)
}

// diagnoseAge returns a cause if a node reads a table whose current report exists, but is overdue.
// At a step of a function over time, an overdue report is one of the gaps of that function.
func (c *causeFinder) diagnoseAge(n *node, s partSite, table Table, age Age) Cause {
	if !age.Limited || s.ctx.steps.active {
		return Cause{}
	}
	current := func(ctx evalContext) (compiledValue, error) {
		one, err := c.constantOne(ctx)
		return c.requireReport(one, Place{Table: table.Slot, Age: age}, ctx), err
	}
	if c.hasValue(s.route, current) {
		return Cause{}
	}
	return datedCause(Overdue, n, c.probe(s.route, c.reportDateIn(table)))
}

// diagnoseAbsence diagnoses a node whose value is absent from a report, by looking at the history
// of that value. The callback stored compiles a read of the value.
func (c *causeFinder) diagnoseAbsence(n *node, s partSite, stored compileFunc) Cause {
	if math.IsNaN(c.firstDay(n, s.route, stored)) {
		// No report up to the site has the value.
		if !s.past {
			// The subject has never reported the value, which is not a lack.
			return Cause{}
		}
		return datedCause(ShortHistory, n, c.firstDay(n, s.atQueryDate, stored))
	}
	lack := NewestLacks
	if s.past {
		lack = Gap
	}
	clock := c.clockAround(n)
	cause := datedCause(lack, n, c.probe(s.route, c.reportDateIn(clock)))
	cause.Remedy = c.proposeLastValue(n, s)
	return cause
}

// clockAround returns the clock that a function over time would have with n as its argument.
func (c *causeFinder) clockAround(n *node) Table { return c.clockOf(wrapInCall(fnLast, n)) }

// datedCause returns a cause with a day. It returns no cause if the day is missing, because the
// subject then never had such a report.
func datedCause(lack Lack, n *node, day float64) Cause {
	if math.IsNaN(day) {
		return Cause{}
	}
	return Cause{Lack: lack, Part: canonicalText(n), Day: int64(day), Dated: true}
}

// diagnoseOverTime selects the rule for a function over time.
func (c *causeFinder) diagnoseOverTime(n *node, s partSite) Cause {
	if cause := c.diagnoseAge(n, s, c.clockOf(n), c.ageOfCall(n, s.ctx)); cause.Lack != NoLack {
		return cause
	}
	if n.callsSQOrTTM() {
		return c.withLastValue(c.diagnoseQuarters(n, s), n, s)
	}
	w, inner, err := c.planCall(n, s.ctx)
	c.err = cmp.Or(c.err, err)
	if err != nil {
		return Cause{}
	}
	switch {
	case n.fn.id == fnOf:
		return c.diagnoseOtherSubject(n, s, w, inner)
	case n.last, n.fn.id == fnLast:
		// These calls take whatever exists within a limit, so finding nothing is not a lack.
		return Cause{}
	case n.fn.Window:
		return c.diagnoseWindow(n, s, w, inner)
	case w.fn == fnAgo:
		return c.withLastValue(c.diagnosePick(n, s, w, inner), n, s)
	}
	// Only streak and cumsum remain, whose arguments are examined at the current report.
	return c.withLastValue(c.diagnoseAll(n.args, s), n, s)
}

// diagnoseOtherSubject diagnoses a call to of(). It checks the key, then the other subject's
// report, and then the argument.
func (c *causeFinder) diagnoseOtherSubject(n *node, s partSite, w *window, inner evalContext) Cause {
	if key := n.computedKey(); key != nil && c.isMissing(key, s.route) {
		return c.diagnose(key, s)
	}
	// The probe reported has a value if the other subject has a report.
	reported := func(ctx evalContext) (compiledValue, error) {
		w, inner, _ := c.planCall(n, ctx) // This cannot fail, because of() has no span.
		return c.compilePick(w, ctx, inner, c.constantOne)
	}
	if !c.hasValue(s.route, reported) {
		return c.diagnoseAbsence(n, s, reported)
	}
	// Both routes of the site move to the other subject.
	s = s.atStep(w, inner)
	nowWindow, nowInner, _ := c.planCall(n, s.atQueryDate.ctx)
	s.atQueryDate = s.atQueryDate.then(nowWindow, nowInner)
	cause := c.diagnoseAll(n.withoutKey().args, s)
	cause.Other = cmp.Or(cause.Other, canonicalText(n))
	return cause
}

// diagnoseQuarters diagnoses sq and ttm.
func (c *causeFinder) diagnoseQuarters(n *node, s partSite) Cause {
	x := n.args[0]
	place, indicator, _ := c.resolveIndicator(x) // This cannot fail, because the query has compiled.
	stored := func(ctx evalContext) (compiledValue, error) {
		return compiledValue{typ: Number, id: c.emitColumn(place, indicator, ctx)}, nil
	}
	if !c.hasValue(s.route, stored) {
		return c.diagnoseIndicator(x, s)
	}
	// months is how far back the function needs reports. A Flow needs up to three earlier quarters.
	// A year-to-date value needs the previous quarter for sq, and the previous year for ttm.
	months := yearMonths - quarterMonths
	if indicator.Kind == YTD && n.fn.id == fnSQ {
		months = quarterMonths
	} else if indicator.Kind == YTD {
		months = yearMonths
	}
	// The start of the history must be found among reports of any age. The closure stored captures
	// the variable place, so this assignment lifts its limit.
	place.Within = Span{}
	return c.diagnoseAbsentReports(n, s, &Walk{Months: months}, 1, c.firstDay(x, s.route, stored))
}

// diagnosePick diagnoses a function that reads one earlier report, and possibly also the current
// report.
func (c *causeFinder) diagnosePick(n *node, s partSite, w *window, inner evalContext) Cause {
	earlier := s.atEarlierStep(w, inner)
	hasEarlierReport := c.hasValue(earlier.route, c.constantOne)
	missingNow := func(arg *node) bool { return c.isMissing(arg, s.route) }
	switch {
	case (n.fn.comparesTwoSteps() || !hasEarlierReport) && slices.ContainsFunc(n.args, missingNow):
		// The current value is missing, and either the function needs that value, or there is no
		// earlier report to examine.
		return c.diagnoseAll(n.args, s)
	case hasEarlierReport:
		cause := c.diagnoseAll(n.args, earlier)
		cause.Call = cmp.Or(cause.Call, canonicalText(n))
		return cause
	case w.walk.Kind == FiscalYear:
		// The last end of a fiscal year is at most one year back.
		w = &window{walk: Walk{Months: yearMonths}}
	}
	return c.diagnoseAbsentReports(n, s, &w.walk, 1, c.firstDay(n, s.route, c.constantOne))
}

// diagnoseAbsentReports diagnoses a call that lacks whole reports within the given number of steps
// of a walk. If historyStart, the day of the oldest report, is later than the oldest of those
// steps, the history is too short. Otherwise it has a gap.
func (c *causeFinder) diagnoseAbsentReports(n *node, s partSite, w *Walk, steps int, historyStart float64) Cause {
	clock := c.clockOf(n)
	day := c.probe(s.route, c.reportDateIn(clock))
	if math.IsNaN(day) || math.IsNaN(historyStart) {
		return Cause{}
	}
	// slack is the number of days by which a report may differ from the end of its period, in a
	// quarterly, a monthly and a daily table.
	slack := [...]int64{28, 10, 0}[clock.fineness()]
	// A walk that counts reports passes over gaps, so only a short history can stop it.
	countsReports := w.Reports > 0
	if countsReports || int64(historyStart) > w.Back(int64(day), steps)+slack {
		return datedCause(ShortHistory, n, historyStart)
	}
	return Cause{Lack: Gap, Part: canonicalText(n)}
}

// diagnoseWindow diagnoses a function over a window. It counts the steps at which all arguments
// have values. If they are too few, it descends into the newest step that lacks a value.
func (c *causeFinder) diagnoseWindow(n *node, s partSite, w *window, inner evalContext) Cause {
	var args []compileFunc
	for _, arg := range n.args {
		args = append(args, c.compileFuncOf(arg))
	}
	// The probe complete is 1 at each step where all arguments have values, so its sum counts those
	// steps.
	complete := c.onlyWherePresent(c.constantOne, args...)
	valueCount := 0
	// The sum is NaN if no step is complete.
	sum := c.reduceOverWindow(n, s.route, fnSum, complete)
	if sum > 0 {
		valueCount = int(sum)
	}
	remedy := c.proposeMinCount(n, s, w, valueCount)
	if valueCount >= w.minValues && remedy.New == "" {
		// There are enough values. pct and midpct also need the current value. Any other function
		// is undefined for these values, as the correlation with a constant is.
		if w.function.reducer != byPercentile {
			return Cause{}
		}
		return c.withLastValue(c.diagnoseAll(n.args, s), n, s)
	}
	var cause Cause
	// incompleteStep is the newest step that has a report but lacks a value, or NaN if there is
	// none.
	incompleteStep := c.reduceOverWindow(n, s.route, fnSince, c.isMissingFunc(complete))
	switch {
	case valueCount < w.minValues && !math.IsNaN(incompleteStep):
		site := s.atStep(w.pickStep(int(incompleteStep)), inner)
		site.past = s.past || incompleteStep > 0
		cause = c.diagnoseAll(n.args, site)
		cause.Call = cmp.Or(cause.Call, canonicalText(n))
	case w.walk.Kind == Dated:
		// One step of a Dated walk is as long as the whole window.
		cause = c.diagnoseAbsentReports(n, s, &w.walk, 1, c.firstDay(n, s.route, c.constantOne))
	default:
		// Steps count from 0, so the history must reach back to step minValues - 1.
		cause = c.diagnoseAbsentReports(n, s, &w.walk, w.minValues-1, c.firstDay(n, s.route, c.constantOne))
	}
	if remedy.New == "" || isTotal(n) {
		return c.withLastValue(cause, n, s)
	}
	cause.Remedy = remedy
	return cause
}

// isTotal reports whether the result of a window grows with its number of values. Accepting fewer
// values would then present a partial total as the whole.
func isTotal(n *node) bool {
	return n.fn.id == fnSum || n.fn.id == fnCount || n.fn.reducer == byProduct
}

// comparesPeriods reports whether a node combines a value from a specific earlier period with
// another operand that is not constant, as x / ago(x, 1d) does.
func comparesPeriods(n *node) bool {
	for _, arg := range n.operands() {
		if findCall(arg, "ago") != nil || findCall(arg, "eom") != nil {
			return slices.ContainsFunc(n.operands(), func(other *node) bool { return other != arg && !isConstantExpr(other) })
		}
	}
	return false
}

// proposeMinCount proposes a lower minimum number of values for a window, in which the diagnosed
// subject has the given number of values. It proposes four fifths of that number, so that the
// remedy also helps subjects with somewhat fewer values.
func (c *causeFinder) proposeMinCount(n *node, s partSite, w *window, valueCount int) Replacement {
	// A window with enough values can still be missing because the history must cover all of it
	// (Walk.Whole). A written minimum lifts that rule too.
	minimumIsNoObstacle := valueCount >= w.minValues && !w.walk.Whole
	if valueCount == 0 || minimumIsNoObstacle {
		return Replacement{}
	}
	tolerant := *n
	tolerant.count = valueCount - valueCount/5
	return c.replacement(n, &tolerant, s)
}

// withLastValue replaces the remedy of a cause inside a node that compares or adds periods. Using
// an earlier value or a shorter window for only one of the periods would distort the result. The
// only safe proposal is therefore an earlier result of the whole node: last(yoy(eps), 4q), and not
// yoy(last(eps, 4q)).
func (c *causeFinder) withLastValue(cause Cause, n *node, s partSite) Cause {
	cause.Remedy = Replacement{}
	isArithmetic := n.op >= opAdd && n.op <= opPower && !c.measure(n).acrossUniverse
	isNumberOverTime := n.callsOverTime() && n.fn.id != fnCross
	if (isArithmetic || isNumberOverTime) && (cause.Lack == NewestLacks || cause.Lack == Gap) {
		cause.Remedy = c.proposeLastValue(n, s)
	}
	return cause
}

// lastSpans holds the spans that proposeLastValue tries, indexed by Table.fineness.
var lastSpans = [...][]Span{
	{{4, 'q'}, {12, 'q'}},
	{{3, 'm'}, {12, 'm'}},
	{{5, 'd'}, {30, 'd'}, {250, 'd'}},
}

// proposeLastValue proposes to wrap a node in last(), which takes the newest value that the node
// has had.
func (c *causeFinder) proposeLastValue(n *node, s partSite) Replacement {
	call := wrapInCall(fnLast, n)
	r := c.firstWorkingSpan(n, *call, lastSpans[c.clockAround(n).fineness()], s)
	if r.New != "" || n.op != opName {
		return r
	}
	// The spans above step from period to period, and so miss a report that is far from the end of
	// any period (period.go). The form last(eps, last 1y) visits every report.
	call.last = true
	return c.firstWorkingSpan(n, *call, []Span{{1, 'y'}, {10, 'y'}}, s)
}

// firstWorkingSpan tries a call with each span in turn, and returns the first replacement of n that
// has a value. It returns the zero value if no span works.
func (c *causeFinder) firstWorkingSpan(n *node, call node, spans []Span, s partSite) Replacement {
	for _, span := range spans {
		// Each attempt needs its own node, because the compiler memoizes by the address of a node.
		attempt := call
		attempt.span = span
		r := c.replacement(n, &attempt, s)
		if r.New != "" {
			return r
		}
	}
	return Replacement{}
}

// replacement returns the edit that turns the node old into the node proposed, if the proposed node
// is within the limit on steps and has a value. Otherwise it returns the zero value.
func (c *causeFinder) replacement(old, proposed *node, s partSite) Replacement {
	_, err := c.cost(proposed, s.ctx, oneRowGrid())
	if err != nil || c.isMissing(proposed, s.route) {
		return Replacement{}
	}
	return Replacement{Old: canonicalText(old), New: canonicalText(proposed), Formula: s.formula}
}
