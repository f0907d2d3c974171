package expr

import (
	"cmp"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// The rules of a diagnosis for what reads reports: indicators, of, and functions over time.

func (c *causeFinder) ofIndicator(n *node, s site) Cause {
	place, in, err := c.indicator(n)
	if err != nil || slices.Contains(c.events, Column{place.Table, in.Column}) {
		return Cause{}
	}
	place.Within = Span{}
	stored := func(at context) (value, error) { return value{typ: Number, id: c.column(place, in, at)}, nil }
	if c.has(s.route, stored) { // the expression rejects the report for its age or its span
		return Cause{}
	}
	return c.ofAbsence(n, s, stored)
}

// ofAbsence diagnoses a node by the history of the stored value that it lacks.
func (c *causeFinder) ofAbsence(n *node, s site, stored body) Cause {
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
	cause := datedCause(lack, n, c.probe(s.route, c.dayIn(c.clockOf(callAround(fnLast, n)))))
	cause.Remedy = c.lastValue(n, s)
	return cause
}

// datedCause returns no cause if the day is missing: the subject never had such a report.
func datedCause(lack Lack, n *node, day float64) Cause {
	if math.IsNaN(day) {
		return Cause{}
	}
	return Cause{Lack: lack, Part: spelled(n), Day: int64(day), Dated: true}
}

func (c *causeFinder) overTime(n *node, s site) Cause {
	if n.fn.id == fnSQ || n.fn.id == fnTTM {
		return c.withLastValue(c.ofQuarters(n, s), n, s)
	}
	w, inner, err := c.plan(n, s.at)
	if c.err = cmp.Or(c.err, err); err != nil {
		return Cause{}
	}
	switch {
	case n.fn.id == fnOf:
		return c.ofOther(n, s, w, inner)
	case n.last, n.fn.id == fnLast: // these ask for what there is within a limit
		return Cause{}
	case n.fn.Window:
		return c.ofWindow(n, s, w, inner)
	case w.fn == fnAgo:
		return c.withLastValue(c.ofPick(n, s, w, inner), n, s)
	}
	return c.withLastValue(c.ofAll(n.args, s), n, s)
}

func (c *causeFinder) ofOther(n *node, s site, w *window, inner context) Cause {
	if key := n.key(); key != nil && c.lacks(key, s.route) {
		return c.cause(key, s)
	}
	reported := func(at context) (value, error) {
		w, inner, _ := c.plan(n, at) // of has no span that could be wrong
		return c.pick(w, at, inner, c.one)
	}
	if !c.has(s.route, reported) {
		return c.ofAbsence(n, s, reported)
	}
	s = s.step(w, inner, false)
	w, inner, _ = c.plan(n, s.now.at)
	s.now = s.now.then(w, inner)
	cause := c.ofAll(n.withoutKey().args, s)
	cause.Other = cmp.Or(cause.Other, spelled(n))
	return cause
}

// ofQuarters diagnoses sq and ttm.
func (c *causeFinder) ofQuarters(n *node, s site) Cause {
	x := n.args[0]
	place, in, _ := c.indicator(x) // it has compiled
	stored := func(at context) (value, error) { return value{typ: Number, id: c.column(place, in, at)}, nil }
	if !c.has(s.route, stored) {
		return c.ofIndicator(x, s)
	}
	months := yearMonths - quarterMonths
	if in.Kind == YTD && n.fn.id == fnSQ {
		months = quarterMonths
	} else if in.Kind == YTD {
		months = yearMonths
	}
	place.Within = Span{}
	return c.ofReports(n, s, &Walk{Months: months}, 1, c.firstDay(x, s.route, stored))
}

// ofPick diagnoses a function that reads one earlier report, and perhaps the current one.
func (c *causeFinder) ofPick(n *node, s site, w *window, inner context) Cause {
	earlier := s.step(w, inner, true)
	reported := c.has(earlier.route, c.one)
	switch {
	case (n.fn.steps == 2 || !reported) && slices.ContainsFunc(n.args, func(arg *node) bool { return c.lacks(arg, s.route) }):
		return c.ofAll(n.args, s)
	case reported:
		cause := c.ofAll(n.args, earlier)
		cause.Call = cmp.Or(cause.Call, spelled(n))
		return cause
	case w.walk.Kind == FiscalYear:
		w = &window{walk: Walk{Months: yearMonths}}
	}
	return c.ofReports(n, s, &w.walk, 1, c.firstDay(n, s.route, c.one))
}

// ofReports diagnoses a call for which whole reports are absent, within so many steps of a walk.
// first is the day on which the history begins.
func (c *causeFinder) ofReports(n *node, s site, w *Walk, steps int, first float64) Cause {
	clock := c.clockOf(n)
	day := c.probe(s.route, c.dayIn(clock))
	if math.IsNaN(day + first) {
		return Cause{}
	}
	slack := [...]int64{28, 10, 0}[clock.fineness()] // days between a report and the end of its period
	if w.Reports > 0 || int64(first) > w.Back(int64(day), steps)+slack {
		return datedCause(ShortHistory, n, first)
	}
	return Cause{Lack: Gap, Part: spelled(n)}
}

func (c *causeFinder) ofWindow(n *node, s site, w *window, inner context) Cause {
	var args []body
	for _, arg := range n.args {
		args = append(args, c.bodyOf(arg))
	}
	complete := c.where(c.one, args...)
	values := 0
	if sum := c.scan(n, s.route, fnSum, complete); sum > 0 {
		values = int(sum)
	}
	remedy := c.leastCount(n, s, w, values)
	if values >= w.need && remedy.New == "" { // it needs the current value, or its result is undefined
		if w.row.reducer != byPlace {
			return Cause{}
		}
		return c.withLastValue(c.ofAll(n.args, s), n, s)
	}
	var cause Cause
	switch step := c.scan(n, s.route, fnSince, c.absence(complete)); {
	case values < w.need && !math.IsNaN(step):
		cause = c.ofAll(n.args, s.step(w.step(int(step)), inner, step > 0))
		cause.Call = cmp.Or(cause.Call, spelled(n))
	case w.walk.Kind == Dated:
		cause = c.ofReports(n, s, &w.walk, 1, c.firstDay(n, s.route, c.one))
	default:
		cause = c.ofReports(n, s, &w.walk, w.need-1, c.firstDay(n, s.route, c.one))
	}
	if remedy.New == "" || isTotal(n) {
		return c.withLastValue(cause, n, s)
	}
	cause.Remedy = remedy
	return cause
}

// isTotal reports whether the result of a window grows with the number of its values, so that a
// least count would pass a part off as the whole.
func isTotal(n *node) bool {
	return n.fn.id == fnSum || n.fn.id == fnCount || n.fn.reducer == byProduct
}

// comparesPeriods reports whether a node combines operands of which one is from a certain earlier
// period, as x / ago(x, 1d) does.
func comparesPeriods(n *node) bool {
	for _, arg := range n.operands() {
		if callOf(arg, "ago") != nil || callOf(arg, "eom") != nil {
			return slices.ContainsFunc(n.operands(), func(other *node) bool { return other != arg && !isFixed(other) })
		}
	}
	return false
}

// leastCount proposes that a window accepts fewer values. It leaves room for subjects that have
// fewer values than this subject.
func (c *causeFinder) leastCount(n *node, s site, w *window, values int) Replacement {
	if values == 0 || values >= w.need && !w.walk.Whole {
		return Replacement{}
	}
	tolerant := *n
	tolerant.count = values - values/5
	return c.replacement(n, &tolerant, s)
}

// withLastValue replaces the remedy of a cause inside a node that compares or adds periods. An
// earlier value or a shorter window in one period would falsify the node, so only an earlier result
// of the whole node is proposed.
func (c *causeFinder) withLastValue(cause Cause, n *node, s site) Cause {
	cause.Remedy = Replacement{}
	number := n.op >= opAdd && n.op <= opPower && !c.measure(n).across ||
		n.op == opCall && n.fn.Family == syntax.OfPeriods && n.fn.id != fnCross
	if number && (cause.Lack == NewestLacks || cause.Lack == Gap) {
		cause.Remedy = c.lastValue(n, s)
	}
	return cause
}

// lastSpans are the windows that lastValue tries, by Table.fineness.
var lastSpans = [...][]Span{{{4, 'q'}, {12, 'q'}}, {{3, 'm'}, {12, 'm'}}, {{5, 'd'}, {30, 'd'}, {250, 'd'}}}

// lastValue proposes to use the newest value that a node has had.
func (c *causeFinder) lastValue(n *node, s site) Replacement {
	try := func(spans []Span, last bool) (r Replacement) {
		for i := 0; i < len(spans) && r.New == ""; i++ {
			call := callAround(fnLast, n)
			call.span, call.last = spans[i], last
			r = c.replacement(n, call, s)
		}
		return r
	}
	if r := try(lastSpans[c.clockOf(callAround(fnLast, n)).fineness()], false); r.New != "" || n.op != opName {
		return r
	}
	return try([]Span{{1, 'y'}, {10, 'y'}}, true) // these also reach reports that belong to no period
}

// replacement returns a change of a node if it compiles and gives the node a value.
func (c *causeFinder) replacement(old, proposed *node, s site) Replacement {
	if _, err := c.cost(proposed, s.at, grid{copies: 1, steps: 1}); err != nil || c.lacks(proposed, s.route) {
		return Replacement{}
	}
	return Replacement{Old: spelled(old), New: spelled(proposed), Formula: s.formula}
}
