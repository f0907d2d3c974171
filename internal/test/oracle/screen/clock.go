package screen

import (
	"slices"
	"time"
)

// row is the position at which a term is evaluated: one report of the table that is being stepped,
// and what can be seen of the other tables from there.
type row struct {
	place
	history []*Report // These are the reports of the stepped table, newest first.
	origin  *row      // step 0 of the innermost function, if flows must have its span
	// quarterKinds are the kinds of indicators that are read as single quarters.
	quarterKinds []string

	memo memo // All rows that derive from one top row share it.
}

// place has the fields of a row that == can compare. A field outside it must be added to rowKey.
type place struct {
	world   *World
	mistake string
	subject *Subject

	table   string  // This is the stepped table, or the query's outside functions over time.
	foreign bool    // the row is directly inside of
	outside string  // the table that is being stepped outside that of
	stepped bool    // the row is inside a function over time, or of
	atStep  bool    // the row is inside a function over time
	anyAge  bool    // the row lists the parts of a call, which show even if step 0 is overdue
	seen    Cut     // under which history was read
	report  *Report // nil at a step without a report
	cut     Cut     // It limits what is seen of the other tables.
	day     int     // from which "within" measures the age of their reports

	entry    *Report // the report at which the table was entered
	entryDay int     // from which "within" measures the age of entry

	// endedOnly is true while a function that ends on the row's day looks for its step 0.
	endedOnly bool

	wholeYears bool // inside fy, where the flow of a second half is that of its year
	// onlyQuarters is true if the row's quarterKinds are missing unless they have a single quarter.
	onlyQuarters bool
}

// top returns the row of a subject's current report.
func (e Evaluator) top(of *Subject) row {
	r := row{world: e.World, mistake: e.Mistake, subject: of, cut: Uncut, day: e.World.Day, memo: memo{}}
	return r.enter("")
}

// enter moves to the latest visible report of a table.
func (r row) enter(table string) row {
	if r.readsEstimates(table) {
		return r.enterEstimates(table)
	}
	r.table, r.history, r.seen, r.report = table, r.subject.History(table, r.cut), r.cut, nil
	if len(r.history) > 0 {
		r.report = r.history[0]
	}
	r.entry, r.entryDay = r.report, r.day
	return r
}

// in moves to a table, unless it is the one being stepped. At a step without a report, no table has
// one.
func (r row) in(table string) row {
	if table == r.table {
		return r
	}
	if r.report == nil {
		r.table, r.history, r.entry = table, nil, nil
		return r
	}
	return r.enter(table)
}

// step returns the row of a step of a function whose step 0 is r.
func (r row) step(report *Report) row {
	there := r.jump(report)
	if r.cadence() != Daily && report != r.report {
		zero := r.jump(r.report)
		there.origin = &zero
	}
	return there
}

// jump is step without the rule that flows keep their span.
func (r row) jump(report *Report) row {
	r.report, r.origin, r.stepped, r.foreign = report, nil, true, false
	r.atStep, r.anyAge = true, false
	if report == nil {
		return r
	}
	r.day, r.cut.Until = report.Day, report.Day
	if r.cadence() != Quarterly && r.mistake != "a step knows what was declared later" {
		r.cut.Known = min(r.cut.Known, report.Day)
	}
	return r
}

func (r row) cadence() Cadence { return r.world.Cadences[r.table] }

// read appends the tables that a term reads, in the order of the text.
func (w *World) read(t *term, tables []string) []string {
	if column := w.column(t, ""); column != nil {
		return w.read(column, tables)
	}
	if t.what == "name" {
		if a := w.attribute(t); a == "" || slices.Contains(reportFields, a) {
			tables = append(tables, w.table(t.table))
		}
		return tables
	}
	for _, arg := range t.args {
		tables = w.read(arg, tables)
	}
	if w.borrowsClock(t) || t.last {
		tables = append(tables, "")
	}
	return tables
}

// finest returns the table with the finest cadence among those that the arguments of a call read.
func (w *World) finest(t *term) string {
	var tables []string
	for _, arg := range t.args {
		tables = w.read(arg, tables)
	}
	if len(tables) == 0 {
		return ""
	}
	finest := tables[0]
	for _, table := range tables {
		if w.Cadences[table] > w.Cadences[finest] || w.Cadences[table] == w.Cadences[finest] && table == "" {
			finest = table
		}
	}
	return finest
}

// borrowsClock reports whether a call steps through the query's table because its step is no whole
// number of the quarters that it reads.
func (w *World) borrowsClock(t *term) bool {
	step := t.step()
	return t.overTime() && step.unit == "m" && step.n%3 != 0 && w.Cadences[""] != Quarterly && w.Cadences[w.finest(t)] == Quarterly
}

// clock returns the table through which a function over time steps.
func (w *World) clock(t *term) string {
	if w.borrowsClock(t) {
		return ""
	}
	return w.finest(t)
}

// start returns step 0 of a function over time; ok is false if it has none, or that lacks a period
// which the function needs.
func (r row) start(t *term) (zero row, ok bool) {
	if t.last {
		if r.cut.Until = min(r.cut.Until, r.day); !r.stepped {
			r.table = noTable // so that the clock is entered again, without later reports
		}
	}
	r.endedOnly = t.last
	if zero = r.inside(t).in(r.world.clock(t)); zero.table != r.table {
		zero.origin = nil
	}
	zero.endedOnly = false
	if r.startsOverdue(t, zero) {
		zero.report, zero.history = nil, nil
	}
	return zero, zero.report != nil && (zero.cadence() == Daily || zero.report.Period != 0 || t.what == "fy" || t.what == "cumsum" || t.last)
}

// series returns the reports of the current report's series, from it backwards, one per day.
func (r row) series() []*Report {
	if r.report == nil {
		return nil
	}
	reports := []*Report{r.report}
	for _, report := range r.history {
		if report.Series == r.report.Series && report.Day < reports[len(reports)-1].Day {
			reports = append(reports, report)
		}
	}
	return reports
}

// before returns the report a span before the current one, or nil.
func (r row) before(s span) *Report {
	switch {
	case r.report == nil || r.cadence() != Daily && r.report.Period == 0:
		return nil
	case s.n == 0:
		return r.report
	case s.unit == "d" && r.mistake == "d counts calendar days":
		return r.onOrBefore(r.report.Day - s.n)
	case r.countsReports(s):
		if reports := r.series(); s.n < len(reports) {
			return reports[s.n]
		}
		return nil
	case r.cadence() == Daily:
		return r.onOrBefore(s.before(r.report.Day))
	}
	for _, report := range r.history {
		if report.Series == r.report.Series && report.Period == r.report.Period-s.months() {
			return report
		}
	}
	return nil
}

// onOrBefore returns the last report up to a day, unless it is more than 10 days older.
func (r row) onOrBefore(day int) *Report {
	for _, report := range r.history {
		if report.Series != r.report.Series || report.Day > day {
			continue
		}
		if day-report.Day > 10 && r.mistake != "a gap of any length is bridged" {
			return nil
		}
		return report
	}
	return nil
}

// yearEnd returns the last report that ends a fiscal year, or nil.
func (r row) yearEnd() *Report {
	if r.report == nil {
		return nil
	}
	if r.cadence() == Daily {
		year := dateOf(r.report.Day).Year()
		for ; ; year-- {
			if end := dayOf(time.Date(year, time.Month(r.report.YearEnd)+1, 0, 0, 0, 0, 0, time.UTC)); end <= r.report.Day {
				return r.onOrBefore(end)
			}
		}
	}
	for _, report := range r.history {
		earlier := report.Series == r.report.Series && report.Day <= r.report.Day
		if earlier && report.Period != 0 && (report.Period-report.YearEnd)%12 == 0 {
			return report
		}
	}
	return nil
}

// monthEnd returns the last report of the month that is a span before the row's day, or nil.
func (r row) monthEnd(s span) *Report {
	year, month, _ := dateOf(s.before(r.day)).Date()
	for _, report := range r.series() {
		if y, m, _ := dateOf(report.Day).Date(); y == year && m == month {
			return report
		}
	}
	return nil
}

// noTable is stepped by a row from which every table is read as another one.
const noTable = "\x00"

// other returns the row at which of() evaluates its argument.
func (r row) other(t *term) row {
	other := r.subjectOf(t)
	if !r.foreign {
		r.outside = r.table
	} else if r.world.finest(t.withoutKey()) == r.outside {
		r = r.in(r.outside) // the enclosing of may read another table
	}
	if other != nil {
		r.subject = other
	} else {
		r.report = nil
	}
	r.origin, r.stepped, r.foreign, r.onlyQuarters = nil, true, true, false
	if r.report == nil || r.world.finest(t.withoutKey()) != r.table {
		r.table = noTable
		return r
	}
	day := r.report.Day
	r.history, r.report = r.subject.History(r.table, r.seen), nil
	at := slices.IndexFunc(r.history, func(o *Report) bool { return o.Day == day || o.Day < day && r.mistake == "of takes an older report" })
	if at >= 0 {
		r.report = r.history[at]
	}
	return r
}

// span is a length of time. The unit d means days, unless row.countsReports says otherwise.
type span struct {
	n    int
	unit string
}

func (s span) months() int { return s.n * map[string]int{"m": 1, "q": 3, "y": 12}[s.unit] }

// length returns a number by which spans of like units compare.
func (s span) length() int {
	if s.unit == "d" || s.unit == "w" {
		return s.n
	}
	return s.months()
}

func (s span) times(k int) span { return span{s.n * k, s.unit} }

// before returns the day a span before another; if the month has no such day, its last.
func (s span) before(day int) int {
	if s.unit == "d" {
		return day - s.n
	}
	if s.unit == "w" {
		return day - 7*s.n
	}
	date := dateOf(day)
	first := time.Date(date.Year(), date.Month()-time.Month(s.months()), 1, 0, 0, 0, 0, time.UTC)
	return dayOf(first) + min(date.Day(), first.AddDate(0, 1, -1).Day()) - 1
}

// DayBefore returns the day that is a span such as "200d" or "1y" before another; ok is false if
// the text is no span of at most 100 years.
func DayBefore(day int, text string) (before int, ok bool) {
	s, ok := parseSpan(text)
	if !ok {
		return 0, false
	}
	return s.before(day), true
}

func dateOf(day int) time.Time { return time.Unix(int64(day)*86400, 0).UTC() }

func dayOf(midnight time.Time) int { return int(midnight.Unix() / 86400) }
