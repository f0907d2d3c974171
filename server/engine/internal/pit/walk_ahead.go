package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// The function ahead finds step 0 as every function over time does, and from there on reads in
// hindsight: without the query's at and known_at. Walks that start at its steps stay in hindsight.
// Its cached columns record the version of a whole series, and have the table's end in their key.

// seeAll makes the steps read in hindsight.
func (s *steps) seeAll() {
	if s.hindsight = true; s.table != nil {
		s.table = s.table.inHindsight()
	}
}

// walkAhead adds the steps of an Ahead walk.
func (w *walker) walkAhead() {
	out, whole := &w.out, w.out.table.inHindsight()
	if whole.Rules().Daily && w.spec.Reports == 0 {
		w.lastDay = w.reader.Ends.LastDay(w.reader, whole.Slot)
	}
	for _, s := range w.spans {
		v := out.views[s.view]
		v.to, v.known = series.Latest, series.Latest
		view := out.viewOf(&v)
		for i := range s.length {
			zero := w.of.Report(int(s.position + i))
			position := w.later(whole, s.view, int(s.position+i))
			if position < 0 {
				continue
			}
			months, _ := whole.Rules().Months(zero.Type())
			out.add(stepRun{subject: w.subject, group: w.group, position: int32(position), length: 1, view: view, months: months})
			out.windows = append(out.windows, expr.Window{Row: s.row + i, From: int32(out.rows - 1), To: int32(out.rows)})
		}
	}
}

// later returns the position of the report one step after a step 0 that has a view. It is negative
// if there is none.
func (w *walker) later(whole *Table, view int32, position int) int {
	zero := w.of.Report(position)
	switch {
	case w.spec.Reports > 0:
		return w.reportsLater(whole, zero, position)
	case whole.Rules().Daily:
		day := w.spec.Back(DayOf(zero.Date), -1)
		if day > w.lastDay { // rule 44
			return noReport
		}
		found := w.onOrBefore(whole, zero, day)
		if found >= 0 && DayOf(w.of.Date(found)) == DayOf(zero.Date) { // a week is shorter than maxDaysEarlier
			return noReport
		}
		return found
	}
	calendar := w.reader.calendars.calendarOf(w.seen(view), w.of, w.subject, zero.Date)
	return w.reader.calendars.inPeriod(whole, w.of, w.subject, zero, calendar, -w.spec.Months)
}

// reportsLater is later for a step that counts the days with a report.
func (w *walker) reportsLater(whole *Table, zero series.Report, position int) int {
	target := position - w.spec.Reports
	// The report before the target may be of the same day, and take its place.
	if target < 0 || w.of.Regular(max(target-1, 0), position+1) {
		return target
	}
	left := w.spec.Reports
	for first := w.of.SearchNear(EndOfDay(DayOf(zero.Date)), position); first > 0; {
		day := DayOf(w.of.Date(first - 1))
		first = min(w.of.SearchNear(EndOfDay(day), first-1), first-1) // it must advance after a failed load too
		found := w.nextInSeries(whole, zero, first, day*protocol.SecondsPerDay, series.Latest)
		if found == noReport {
			continue
		}
		if left--; left == 0 {
			return found
		}
	}
	return noReport
}
