package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// The function ahead reads the future of a report. It finds step 0 as every function over time
// does, and from there on reads in hindsight, which means without the query's limits at and
// known_at. Walks that begin at its steps stay in hindsight. A cached column of ahead therefore
// records the version of the whole series, and has the end of the table in its key.

// useHindsight makes the steps ignore the query's limits at and known_at.
func (s *steps) useHindsight() {
	s.hindsight = true
	if s.table != nil {
		s.table = s.table.inHindsight()
	}
}

// walkAhead adds the steps of an Ahead walk.
func (w *walker) walkAhead() {
	out := &w.out
	unlimited := w.out.table.inHindsight()
	if unlimited.Rules().Daily && w.spec.Reports == 0 {
		w.lastDay = w.reader.Ends.LastDay(w.reader, unlimited.Slot)
	}
	for _, s := range w.spans {
		v := out.views[s.view]
		v.to, v.known = series.Latest, series.Latest
		view := out.viewOf(&v)
		for i := range s.length {
			stepZero := w.cursor.Report(int(s.position + i))
			position := w.stepAhead(unlimited, s.view, int(s.position+i))
			if position < 0 {
				continue
			}
			months, _ := unlimited.Rules().Months(stepZero.Type())
			out.add(stepRun{
				subject:  w.subject,
				group:    w.group,
				position: int32(position),
				length:   1,
				view:     view,
				months:   months,
			})
			out.windows = append(out.windows, expr.Window{Row: s.row + i, From: int32(out.rows - 1), To: int32(out.rows)})
		}
	}
}

// stepAhead returns the position of the report one step after step 0, or a negative number if there
// is none. view and position are those of step 0, and unlimited is the table in hindsight.
func (w *walker) stepAhead(unlimited *Table, view int32, position int) int {
	stepZero := w.cursor.Report(position)
	switch {
	case w.spec.Reports > 0:
		return w.stepAheadByReports(unlimited, stepZero, position)
	case unlimited.Rules().Daily:
		day := w.spec.Back(DayOf(stepZero.Date), -1)
		// The result is missing beyond the table's newest report. See rule 44 in
		// docs/reference/semantics.md.
		if day > w.lastDay {
			return noReport
		}
		found := w.onOrBefore(unlimited, stepZero, day)
		// onOrBefore looks back further than a week, so it may find the day of step 0 again, which
		// is not a step ahead.
		if found >= 0 && DayOf(w.cursor.Date(found)) == DayOf(stepZero.Date) {
			return noReport
		}
		return found
	}
	calendar := w.reader.calendars.calendarOf(w.tableInView(view), w.cursor, w.subject, stepZero.Date)
	return w.reader.calendars.findInPeriod(unlimited, w.cursor, w.subject, stepZero, calendar, -w.spec.Months)
}

// stepAheadByReports implements stepAhead for a step of w.spec.Reports reports. Several reports on
// one day count once.
func (w *walker) stepAheadByReports(unlimited *Table, stepZero series.Report, position int) int {
	target := position - w.spec.Reports
	// In a regular range, each position is a day. The range includes the next newer report, because
	// that report might be on the target's day and replace the target.
	if target < 0 || w.cursor.Regular(max(target-1, 0), position+1) {
		return target
	}
	left := w.spec.Reports
	// Go forward one day with reports at a time. first is the position of the newest report of that
	// day.
	for first := w.cursor.SearchNear(EndOfDay(DayOf(stepZero.Date)), position); first > 0; {
		day := DayOf(w.cursor.Date(first - 1))
		// min guarantees progress even if the series has failed to load.
		first = min(w.cursor.SearchNear(EndOfDay(day), first-1), first-1)
		found := w.nextInSeries(unlimited, stepZero, first, day*protocol.SecondsPerDay, series.Latest)
		if found == noReport {
			continue
		}
		left--
		if left == 0 {
			return found
		}
	}
	return noReport
}
