package screen

import "slices"

// ahead returns the step of the function ahead whose step 0 is r. It sees all stored reports.
func (r row) ahead(s span) row {
	r.cut = Uncut
	r.cut.Hindsight = true
	if r.report == nil || r.cadence() != Daily && r.report.Period == 0 {
		return r.step(nil)
	}
	r.history, r.seen = r.subject.History(r.table, r.cut), r.cut
	return r.step(r.after(s))
}

// after returns the report a span after the current one, or nil.
func (r row) after(s span) *Report {
	if !r.countsReports(s) {
		if r.cadence() == Daily && s.times(-1).before(r.report.Day) > r.world.LastDay(r.table) { // rule 44
			return nil
		}
		later := r.before(s.times(-1))
		if s.months() == 0 && later != nil && later.Day == r.report.Day {
			return nil
		}
		return later
	}
	var days []int
	for _, report := range slices.Backward(r.history) {
		if report.Series == r.report.Series && report.Day > r.report.Day && !slices.Contains(days, report.Day) {
			days = append(days, report.Day)
		}
	}
	if len(days) < s.n {
		return nil
	}
	return r.onOrBefore(days[s.n-1])
}

// LooksAhead reports whether an expression uses ahead, also through a named column.
func (w *World) LooksAhead(e *Expression) bool { return w.looksAhead(e.root) }

func (w *World) looksAhead(t *term) bool {
	if column := w.column(t, ""); column != nil {
		return w.looksAhead(column)
	}
	return t.what == "ahead" || slices.ContainsFunc(t.args, w.looksAhead)
}
