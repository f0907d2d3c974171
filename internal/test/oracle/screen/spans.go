package screen

import (
	"errors"
	"maps"
	"slices"
	"strings"
)

// This file has the rules of docs/reference/expressions.md, Periods of different lengths.

// Spans describes the lengths of the reports that a query sees in one table.
type Spans struct {
	// Mixed is true if the table's series has types of different spans.
	Mixed bool
	// Overlap is true if the visible types of the series have different spans.
	Overlap bool
	// FlowsDiffer and TotalsDiffer are true if the values of the kinds flow and ytd may cover
	// different numbers of months.
	FlowsDiffer, TotalsDiffer bool
	// OddMonths returns the span of an odd report type, and 0 for any other type. It is nil if the
	// table can have no odd types.
	OddMonths func(reportType string) int
	// Chosen is true if the query tells the reports apart by itself. Otherwise odd types are left
	// out of conditions, sorts and functions of the universe.
	Chosen bool
	// Ranked is true for the table of a ranking, whose condition may combine its reports under the
	// clock of another table.
	Ranked bool
}

// combines reports whether a function over time combines steps that are not whole years apart.
func (w *World) combines(t *term) bool {
	if slices.Contains(strings.Fields("ago ahead eom fy last sq ttm"), t.what) {
		return false
	}
	months := t.step().months()
	return w.isCalendarWindow(t) || months == 0 || months%12 != 0
}

// quarterKinds returns the kinds that a function over time itself reads as single quarters.
func (w *World) quarterKinds(t *term) []string {
	switch {
	case w.Cadences[w.clock(t)] != Quarterly || !w.combines(t):
		return nil
	case t.step().months() > 3:
		return []string{"ytd"}
	}
	return []string{"ytd", "flow"}
}

// isAmong reports whether an indicator of some kind is read as a single quarter, given the kinds of
// quarterKinds.
func (w *World) isAmong(kinds []string, table, kind string) bool {
	return w.Cadences[table] == Quarterly && slices.Contains(kinds, kind) && (kind == "ytd" || w.Spans[table].Mixed)
}

// readsQuarter reports whether a term is an indicator that the row reads as a single quarter.
func (r row) readsQuarter(t *term) bool {
	if t.what != "name" || r.world.attribute(t) != "" || r.world.column(t, "") != nil {
		return false
	}
	table := r.world.table(t.table)
	return r.world.isAmong(r.quarterKinds, table, r.world.Tables[table][t.text])
}

// readsQuarterIn reports whether the row reads an indicator inside a term as a single quarter.
func (r row) readsQuarterIn(t *term) bool {
	if column := r.world.column(t, ""); column != nil {
		return r.readsQuarterIn(column)
	}
	return r.readsQuarter(t) || t.what != "sq" && t.what != "ttm" && slices.ContainsFunc(t.args, r.readsQuarterIn)
}

// changesReading reports whether a call reads its flows otherwise than the row around it does.
func (r row) changesReading(t *term) bool {
	inner := r.inside(t)
	return (r.readsQuarterIn(t) || inner.readsQuarterIn(t)) && len(r.quarterKinds) != len(inner.quarterKinds)
}

// disjoint returns the part of an indicator's value that no other visible report covers.
func (r row) disjoint(name string) any {
	ytd, months := r.world.Tables[r.table][name] == "ytd", r.report.Months
	if r.onlyQuarters {
		return r.singleQuarter(name)
	}
	alone := !r.world.Spans[r.table].Overlap
	if !ytd && (months == 3 || alone) || months == 12 && alone {
		return indicator(r.report, name)
	}
	return r.singleQuarter(name)
}

// singleQuarter returns sq of an indicator in the row's report.
func (r row) singleQuarter(name string) any {
	ytd := r.world.Tables[r.table][name] == "ytd"
	if !ytd && r.report.Series != Listed && r.before(span{1, "q"}) == nil && r.before(span{-1, "q"}) == nil {
		return nil // Nothing shows that the report is that of a quarter.
	}
	return number(quarters{r, name, ytd}.single(0).settled().value)
}

// isOpenTotal reports whether a call adds up whichever values exist.
func (t *term) isOpenTotal() bool { return t.what == "cumsum" || t.ofNothing() != nil }

// losesQuarter reports whether a total, whose step 0 is r, has a step with a value but without a
// single quarter, or is a sum of fewer quarters than its span has.
func (r row) losesQuarter(t *term) bool {
	if !t.isOpenTotal() || !r.readsQuarterIn(t) || r.world.has(t.args[0], (*term).isOpenTotal) {
		return false
	}
	values, quarters := 0, 0
	for _, step := range r.steps(t) {
		filed, strict := step, step
		filed.quarterKinds, filed.origin, strict.onlyQuarters = nil, nil, true
		switch {
		case strict.eval(t.args[0]) != nil:
			values, quarters = values+1, quarters+1
		case step.eval(t.args[0]) != nil:
			values++
		case filed.eval(t.args[0]) != nil:
			return true
		}
	}
	needed := t.span.months()/3 + t.span.n*map[string]int{"d": 1, "w": 7}[t.span.unit]/92
	return t.what == "sum" && values > 0 && values == quarters && quarters < needed
}

// length identifies the span of a flow. For the kind ytd, back is how many months earlier in the
// year it is read.
type length struct {
	table, kind string
	back        int
}

// scaled is a power of a length.
type scaled struct {
	length
	power int
}

// Matter says where the length of a flow changes a result.
type Matter int

// These are the places where a length matters.
const (
	InCondition Matter = iota
	InSort
	InUniverse
	InSteps
)

// Dependence is a flow whose length changes a result.
type Dependence struct {
	Table, Kind string
	Matter      Matter
}

// lengths is how a term depends on the lengths of flows.
type lengths struct {
	scales  []scaled
	matters map[Dependence]bool
	misread bool
}

func (l *lengths) matter(scales []scaled, where Matter) {
	for _, s := range scales {
		l.matters[Dependence{s.table, s.kind, where}] = true
	}
}

// forget removes the flows that have equal lengths from here on.
func (l *lengths) forget(equal func(table, kind string) bool) {
	l.scales = slices.DeleteFunc(l.scales, func(s scaled) bool { return equal(s.table, s.kind) })
	maps.DeleteFunc(l.matters, func(d Dependence, _ bool) bool { return d.Matter == InCondition && equal(d.Table, d.Kind) })
}

// product multiplies, or with a sign of -1 divides, two values. Flows of one kind cancel.
func (w *World) product(a, b []scaled, sign int) []scaled {
	a = slices.Clone(a)
	for _, s := range b {
		at := slices.IndexFunc(a, func(o scaled) bool { return o.length == s.length })
		if at < 0 {
			at = slices.IndexFunc(a, func(o scaled) bool {
				return o.kind == s.kind && o.back == s.back && o.power+sign*s.power == 0 && w.Cadences[o.table] == w.Cadences[s.table]
			})
		}
		if at < 0 {
			at, a = len(a), append(a, scaled{length: s.length})
		}
		a[at].power += sign * s.power
	}
	return slices.DeleteFunc(a, func(s scaled) bool { return s.power == 0 })
}

// mixesTotals reports whether an operator has year-to-date values of different lengths on its two
// sides.
func (w *World) mixesTotals(op string, a, b []scaled) bool {
	for _, x := range a {
		for _, y := range b {
			if x.kind == "ytd" && y.kind == "ytd" && x.table == y.table && x.back != y.back && (op != "-" || w.Cadences[x.table] == Quarterly) {
				return true
			}
		}
	}
	return false
}

func (w *World) lengths(t *term) lengths {
	if column := w.column(t, ""); column != nil {
		return w.lengths(column)
	}
	l := lengths{matters: map[Dependence]bool{}}
	if table := w.table(t.table); t.what == "name" && w.attribute(t) == "" {
		if kind := w.Tables[table][t.text]; kind == "flow" || kind == "ytd" && w.Cadences[table] != Daily {
			l.scales = []scaled{{length{table, kind, 0}, 1}}
		}
	}
	var sides [][]scaled
	for _, arg := range t.args {
		inner := w.lengths(arg)
		sides, l.misread = append(sides, inner.scales), l.misread || inner.misread
		maps.Copy(l.matters, inner.matters)
		for _, s := range inner.scales {
			if !slices.ContainsFunc(l.scales, func(o scaled) bool { return o.length == s.length }) {
				l.scales = append(l.scales, s)
			}
		}
	}
	switch t.what {
	case "*":
		l.scales = w.product(sides[0], sides[1], 1)
	case "/":
		l.scales, l.misread = w.product(sides[0], sides[1], -1), l.misread || w.mixesTotals(t.what, sides[0], sides[1])
	case "+", "-":
		l.misread = l.misread || w.mixesTotals(t.what, sides[0], sides[1])
	case "=", "!=", "<", "<=", ">", ">=", "in", "between":
		isZero := func(t *term) bool { return t.what == "number" && t.value == 0 }
		for i := 1; i < len(sides); i++ {
			l.misread = l.misread || w.mixesTotals(t.what, sides[0], sides[i])
			if !isZero(t.args[0]) && !isZero(t.args[i]) {
				l.matter(w.product(sides[0], sides[i], -1), InCondition)
			}
		}
		l.scales = nil
	default:
		w.lengthsOfCall(t, &l)
	}
	return l
}

// scaleFree are the functions whose results do not grow with their arguments.
var scaleFree = strings.Fields("missing sign yoy qoq cagr cross streak count argmin argmax since pct midpct corr beta rsquare drawdown")

func (w *World) lengthsOfCall(t *term, l *lengths) {
	switch {
	case t.what == "fy" || t.what == "of" || t.what == "sq" || t.what == "ttm":
		l.forget(func(string, string) bool { return true })
	case t.what == "if":
		l.forget(w.separates(t.args[0]))
	case t.overTime():
		w.lengthsOverTime(t, l)
	case t.overUniverse():
		if t.keyed {
			l.forget(w.separates(t.args[len(t.args)-1]))
		}
		for _, d := range slices.Collect(maps.Keys(l.matters)) {
			if d.Matter == InCondition {
				delete(l.matters, d)
				l.matters[Dependence{d.Table, d.Kind, InUniverse}] = true
			}
		}
		if t.what != "count" {
			l.matter(l.scales, InUniverse)
		}
		l.scales = nil
	}
	if slices.Contains(scaleFree, t.what) {
		l.scales = nil
	}
}

func (w *World) lengthsOverTime(t *term, l *lengths) {
	clock, step := w.Cadences[w.clock(t)], t.step()
	oneReport := step == span{1, "d"} || clock == Quarterly && step.months() == 3 || clock != Daily && step.months() == 1
	if t.isWindow() && !w.isCalendarWindow(t) && t.span.length() == step.length() && !oneReport {
		l.misread = true
	}
	for i, s := range l.scales {
		switch cadence := w.Cadences[s.table]; {
		case s.kind == "ytd" && t.what == "ago":
			l.scales[i].back = (s.back + t.span.months()) % 12
		case s.kind == "ytd" && t.what == "ahead":
			l.scales[i].back = (s.back + 11*t.span.months()) % 12
		case clock == Quarterly || !w.combines(t):
		case cadence == Quarterly:
			l.matter([]scaled{s}, InSteps)
		case s.kind == "ytd" && clock == Monthly && !w.has(t, func(t *term) bool { return t.what == "ago" }):
			l.misread = true
		}
	}
	l.forget(func(table, kind string) bool {
		return w.isAmong(w.quarterKinds(t), table, kind) && (kind != "flow" || !w.ofOddReports)
	})
}

// oddLengths is lengths for reports of odd types, whose flows are never single quarters.
func (w *World) oddLengths(t *term) lengths {
	odd := *w
	odd.ofOddReports = true
	return odd.lengths(t)
}

// separates returns whether a term tells the lengths of a flow apart, by testing the period or the
// type of reports.
func (w *World) separates(t *term) func(table, kind string) bool {
	names := t.names(nil)
	return func(table, kind string) bool {
		return table == "" && (slices.Contains(names, Name{Name: "period"}) || kind == "flow" && slices.Contains(names, Name{Name: "report_type"}))
	}
}

// Separates reports whether an expression, which may be nil, tells the lengths of a flow apart.
func (w *World) Separates(e *Expression, table, kind string) bool {
	return e != nil && w.separates(e.root)(table, kind)
}

// errMisread is the error of an expression that misreads periods whatever their lengths are.
var errMisread = errors.New("a window of one step, or year-to-date values of different lengths")

// Differing returns the flows of an expression whose lengths matter and may differ. Those of its
// own value matter InSort.
func (w *World) Differing(e *Expression) []Dependence {
	l := w.lengths(e.root)
	l.matter(l.scales, InSort)
	return slices.DeleteFunc(slices.Collect(maps.Keys(l.matters)), func(d Dependence) bool {
		spans := w.Spans[d.Table]
		return d.Kind == "flow" && !spans.FlowsDiffer || d.Kind == "ytd" && !spans.TotalsDiffer
	})
}

// compared returns the value of a term by which subjects are selected or compared. It is missing if
// it depends on the length of a report of an odd type. group is the expression after "by =", or
// nil.
func (r row) compared(t, group *term) any {
	value := r.eval(t)
	if r.dependsOnOdd(t, group) {
		return nil
	}
	return value
}

// dependsOnOdd reports whether a term depends on the length of a report of an odd type.
func (r row) dependsOnOdd(t, group *term) bool {
	l := r.world.oddLengths(t)
	l.matter(l.scales, InCondition)
	if group != nil {
		l.forget(r.world.separates(group))
	}
	for d := range l.matters {
		if d.Matter != InCondition || r.world.Spans[d.Table].Chosen || r.world.oddMonths(d.Table, r.in(d.Table).report) == 0 {
			continue
		}
		if !r.world.InFormula || seeSeveralSpans(r.universeRows(), d.Table) {
			return true
		}
	}
	return false
}

// universeRows returns the row of each subject of the universe.
func (r row) universeRows() (rows []row) {
	for _, s := range r.world.Subjects {
		rows = append(rows, Evaluator{r.world, r.mistake}.top(s))
	}
	return rows
}

// oddMonths returns the span of a report of an odd type. It returns 0 for any other report, or nil.
func (w *World) oddMonths(table string, report *Report) int {
	if months := w.Spans[table].OddMonths; months != nil && report != nil {
		return months(report.Texts["report_type"])
	}
	return 0
}

// seeSeveralSpans reports whether odd types give the reports that some rows see in a table
// different spans.
func seeSeveralSpans(rows []row, table string) bool {
	spans := map[int]bool{}
	for _, r := range rows {
		if report := r.in(table).report; report != nil {
			spans[r.world.oddMonths(table, report)] = true
		}
	}
	return len(spans) > 1
}

// skipsPeriod reports whether a total, whose step 0 is r, passes over a day that has only reports
// of another span.
func (r row) skipsPeriod(t *term) bool {
	return t.isOpenTotal() && slices.ContainsFunc(r.history, func(other *Report) bool {
		inRange := other.Day < r.report.Day && (!t.last || other.Day > t.span.before(r.day))
		return inRange && r.world.oddMonths(r.table, other) != r.world.oddMonths(r.table, r.report) &&
			!slices.ContainsFunc(r.series(), func(own *Report) bool { return own.Day == other.Day })
	})
}

// mixesSteps reports whether a call, whose step 0 is r, would combine flows of different spans from
// a table that is not its clock.
func (r row) mixesSteps(t *term) bool {
	if slices.Contains(strings.Fields("ahead eom fy last streak"), t.what) {
		return false
	}
	for table, spans := range r.world.Spans {
		if table == r.table || spans.OddMonths == nil || spans.Ranked || !r.world.readsFlow(t, table) {
			continue
		}
		matters := t.isOpenTotal() || r.world.isAmong(r.quarterKinds, table, "flow")
		if r.cadence() == Daily {
			matters = slices.ContainsFunc(t.args, func(arg *term) bool {
				return slices.ContainsFunc(r.world.oddLengths(arg).scales, func(s scaled) bool { return s.length == length{table, "flow", 0} })
			})
		}
		if matters && seeSeveralSpans(append(r.steps(t), r.step(r.report)), table) {
			return true
		}
	}
	return false
}

// readsFlow reports whether a term reads a flow of a table, outside sq and ttm.
func (w *World) readsFlow(t *term, table string) bool {
	if column := w.column(t, ""); column != nil {
		return w.readsFlow(column, table)
	}
	if t.what == "name" {
		return w.attribute(t) == "" && w.table(t.table) == table && w.Tables[table][t.text] == "flow"
	}
	return t.what != "sq" && t.what != "ttm" && slices.ContainsFunc(t.args, func(arg *term) bool { return w.readsFlow(arg, table) })
}

// Key is Value for a sort key or a condition.
func (e Evaluator) Key(x *Expression, of *Subject) any { return e.top(of).compared(x.root, nil) }

// ComparedWith returns the comparison of a column with the bounds of a filter. It serves only the
// rules of this file, and cannot be evaluated.
func (e *Expression) ComparedWith(bounds ...float64) *Expression {
	t := &term{what: "in", args: []*term{e.root}}
	for _, bound := range bounds {
		t.args = append(t.args, &term{what: "number", value: bound})
	}
	return &Expression{t}
}

// DependsOnOdd reports whether a comparison is missing because of a report of an odd type.
func (e Evaluator) DependsOnOdd(x *Expression, of *Subject) bool {
	return e.top(of).dependsOnOdd(x.root, nil)
}
