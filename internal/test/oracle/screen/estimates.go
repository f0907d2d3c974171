package screen

import "slices"

// This file finds the current report in a table of estimates
// (docs/guides/markets.md#estimates-and-forward-pe).

// HasCurrent reports whether a subject has a current report in the query's table.
func (w *World) HasCurrent(of *Subject) bool { return Evaluator{World: w}.top(of).report != nil }

// readsEstimates reports whether r enters a table at the nearest period that has not ended.
func (r row) readsEstimates(table string) bool {
	return r.world.ReadsEstimates != nil && r.world.ReadsEstimates(table) && !r.endedOnly
}

// enterEstimates is enter for a table of estimates.
func (r row) enterEstimates(table string) row {
	day := r.cut.Until
	if day == Uncut.Until || r.mistake == "a step has the query's period" {
		day = r.world.Day
	}
	r.table, r.seen = table, r.cut
	r.seen.Until = Uncut.Until
	r.history = r.subject.History(table, r.seen)
	r.report = nearestFrom(r.history, day)
	if r.report == nil && !r.stepped {
		if last, ok := r.world.LastPriceDay(r.subject); ok {
			r.report = nearestFrom(r.history, last)
		}
	}
	// Steps lead back from the current report, even if a later report belongs to its period.
	r.history = r.history[max(slices.Index(r.history, r.report), 0):]
	r.entry, r.entryDay = r.report, r.day
	return r
}

// nearestFrom returns the first of the reports with the earliest date from a day on, or nil.
func nearestFrom(history []*Report, day int) (nearest *Report) {
	for _, report := range slices.Backward(history) {
		if report.Day >= day && (nearest == nil || report.Day == nearest.Day && report.Second == nearest.Second) {
			nearest = report
		}
	}
	return nearest
}
