package expr

import (
	"cmp"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// This file has the rules of a diagnosis for the nodes that read reports: indicators, calls to
// of(), and functions over time.

// diagnoseIndicator diagnoses a stored indicator.
func (c *causeFinder) diagnoseIndicator(n *node, s partSite) Cause {
	place, indicator, err := c.resolveIndicator(n)
	if err != nil || slices.Contains(c.events, Column{place.Table, indicator.Column}) {
		return Cause{}
	}
	place.Within = Span{}
	stored := func(ctx evalContext) (compiledValue, error) {
		return compiledValue{typ: Number, id: c.emitColumn(place, indicator, ctx)}, nil
	}
	// If the value is stored, then the expression itself rejects the report for its age or its
	// span.
	if c.hasValue(s.route, stored) {
		return Cause{}
	}
	return c.diagnoseAbsence(n, s, stored)
}

// diagnoseAbsence diagnoses a node that lacks a stored value, by looking at the history of that
// value.
func (c *causeFinder) diagnoseAbsence(n *node, s partSite, stored compileFunc) Cause {
	if math.IsNaN(c.firstDay(n, s.route, stored)) {
		if !s.past {
			return Cause{}
		}
		return datedCause(ShortHistory, n, c.firstDay(n, s.now, stored))
	}
	lack := NewestLacks
	if s.past {
		lack = Gap
	}
	clock := c.clockOf(wrapInCall(fnLast, n))
	cause := datedCause(lack, n, c.probe(s.route, c.reportDateIn(clock)))
	cause.Remedy = c.proposeLastValue(n, s)
	return cause
}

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
	if n.fn.id == fnSQ || n.fn.id == fnTTM {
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
	return c.withLastValue(c.diagnoseAll(n.args, s), n, s)
}

// diagnoseOtherSubject diagnoses a call to of(). It checks the key, then the other subject's
// report, and then the argument.
func (c *causeFinder) diagnoseOtherSubject(n *node, s partSite, w *window, inner evalContext) Cause {
	if key := n.computedKey(); key != nil && c.isMissing(key, s.route) {
		return c.diagnose(key, s)
	}
	reported := func(ctx evalContext) (compiledValue, error) {
		w, inner, _ := c.planCall(n, ctx) // This cannot fail, because of() has no span.
		return c.compilePick(w, ctx, inner, c.constantOne)
	}
	if !c.hasValue(s.route, reported) {
		return c.diagnoseAbsence(n, s, reported)
	}
	s = s.step(w, inner, false)
	w, inner, _ = c.planCall(n, s.now.ctx)
	s.now = s.now.then(w, inner)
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
	// months is how far back the function needs reports.
	months := yearMonths - quarterMonths
	if indicator.Kind == YTD && n.fn.id == fnSQ {
		months = quarterMonths
	} else if indicator.Kind == YTD {
		months = yearMonths
	}
	place.Within = Span{}
	return c.diagnoseAbsentReports(n, s, &Walk{Months: months}, 1, c.firstDay(x, s.route, stored))
}

// diagnosePick diagnoses a function that reads one earlier report, and possibly also the current
// report.
func (c *causeFinder) diagnosePick(n *node, s partSite, w *window, inner evalContext) Cause {
	earlier := s.step(w, inner, true)
	reported := c.hasValue(earlier.route, c.constantOne)
	missingNow := func(arg *node) bool { return c.isMissing(arg, s.route) }
	switch {
	case (n.fn.steps == 2 || !reported) && slices.ContainsFunc(n.args, missingNow):
		return c.diagnoseAll(n.args, s)
	case reported:
		cause := c.diagnoseAll(n.args, earlier)
		cause.Call = cmp.Or(cause.Call, canonicalText(n))
		return cause
	case w.walk.Kind == FiscalYear:
		w = &window{walk: Walk{Months: yearMonths}}
	}
	return c.diagnoseAbsentReports(n, s, &w.walk, 1, c.firstDay(n, s.route, c.constantOne))
}

// diagnoseAbsentReports diagnoses a call that lacks whole reports within the given number of steps
// of a walk. first is the day on which the history begins.
func (c *causeFinder) diagnoseAbsentReports(n *node, s partSite, w *Walk, steps int, first float64) Cause {
	clock := c.clockOf(n)
	day := c.probe(s.route, c.reportDateIn(clock))
	if math.IsNaN(day + first) {
		return Cause{}
	}
	// slack is the number of days by which a report may differ from the end of its period.
	slack := [...]int64{28, 10, 0}[clock.fineness()]
	if w.Reports > 0 || int64(first) > w.Back(int64(day), steps)+slack {
		return datedCause(ShortHistory, n, first)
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
	complete := c.requiring(c.constantOne, args...)
	values := 0
	if sum := c.scan(n, s.route, fnSum, complete); sum > 0 {
		values = int(sum)
	}
	remedy := c.proposeMinCount(n, s, w, values)
	if values >= w.minValues && remedy.New == "" {
		// There are enough values. Either the function needs the current value, or its result is
		// undefined.
		if w.function.reducer != byPercentile {
			return Cause{}
		}
		return c.withLastValue(c.diagnoseAll(n.args, s), n, s)
	}
	var cause Cause
	switch step := c.scan(n, s.route, fnSince, c.absence(complete)); {
	case values < w.minValues && !math.IsNaN(step):
		cause = c.diagnoseAll(n.args, s.step(w.pickStep(int(step)), inner, step > 0))
		cause.Call = cmp.Or(cause.Call, canonicalText(n))
	case w.walk.Kind == Dated:
		cause = c.diagnoseAbsentReports(n, s, &w.walk, 1, c.firstDay(n, s.route, c.constantOne))
	default:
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

// proposeMinCount proposes a lower minimum number of values for a window. It leaves a margin of one
// fifth for subjects that have fewer values than the diagnosed subject.
func (c *causeFinder) proposeMinCount(n *node, s partSite, w *window, values int) Replacement {
	if values == 0 || values >= w.minValues && !w.walk.Whole {
		return Replacement{}
	}
	tolerant := *n
	tolerant.count = values - values/5
	return c.replacement(n, &tolerant, s)
}

// withLastValue replaces the remedy of a cause inside a node that compares or adds periods. Using
// an earlier value or a shorter window for only one of the periods would falsify the result. The
// only safe proposal is therefore an earlier result of the whole node.
func (c *causeFinder) withLastValue(cause Cause, n *node, s partSite) Cause {
	cause.Remedy = Replacement{}
	isArithmetic := n.op >= opAdd && n.op <= opPower && !c.measure(n).acrossUniverse
	isNumberOverTime := n.op == opCall && n.fn.Family == syntax.OfPeriods && n.fn.id != fnCross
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
	try := func(spans []Span, last bool) (r Replacement) {
		for i := 0; i < len(spans) && r.New == ""; i++ {
			call := wrapInCall(fnLast, n)
			call.span, call.last = spans[i], last
			r = c.replacement(n, call, s)
		}
		return r
	}
	clock := c.clockOf(wrapInCall(fnLast, n))
	if r := try(lastSpans[clock.fineness()], false); r.New != "" || n.op != opName {
		return r
	}
	// Windows with "last" also reach reports that belong to no period.
	return try([]Span{{1, 'y'}, {10, 'y'}}, true)
}

// replacement returns the edit from old to proposed if proposed compiles and has a value. Otherwise
// it returns the zero value.
func (c *causeFinder) replacement(old, proposed *node, s partSite) Replacement {
	if _, err := c.cost(proposed, s.ctx, stepGrid{copies: 1, steps: 1}); err != nil || c.isMissing(proposed, s.route) {
		return Replacement{}
	}
	return Replacement{Old: canonicalText(old), New: canonicalText(proposed), Formula: s.formula}
}
