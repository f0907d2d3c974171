package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file implements ahead(), which reads the future of a report: ahead(close, 5d) is
// the fifth close after the current one. The walk finds step 0 as every function over time does.
// From there on it reads in hindsight, which means without the query's limits "at" and "known_at".
// Walks that begin at its steps stay in hindsight.
//
// The result can therefore change with any later report of the subject, and with the last day of
// the table (see Ends). A caller that caches the result must take both into account.

// useHindsight makes the steps ignore the query's limits "at" and "known_at".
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
	for _, s := range w.startRanges {
		// The step keeps the view of step 0, without its limits.
		v := out.views[s.view]
		v.to, v.known = series.Latest, series.Latest
		view := out.viewOf(&v)
		for i := range s.length {
			stepZero := w.cursor.Report(int(s.position + i))
			position := w.stepAhead(unlimited, s.view, int(s.position+i))
			// A negative position means no report, and any other that fails is the later company's.
			if position < w.company.newest {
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
		// Going back by -1 steps is going forward by one step.
		day := w.spec.Back(DayOf(stepZero.Date), -1)
		// The result is missing beyond the table's newest report. See rule 44 in
		// docs/internals/spec/semantics.md.
		if day > w.lastDay {
			return noReport
		}
		found := w.onOrBefore(unlimited, stepZero, day)
		// onOrBefore looks back by up to maxDaysEarlier days. After a short step, such as a week,
		// it may thus find the day of step 0 again, which is not a step ahead.
		if found >= 0 && DayOf(w.cursor.Date(found)) == DayOf(stepZero.Date) {
			return noReport
		}
		return found
	}
	// The step is a number of fiscal periods. The calendar is the one that step 0 sees, without
	// hindsight.
	calendar := w.reader.calendars.calendarOf(w.tableInView(view), w.cursor, w.subject, stepZero.Date)
	return w.reader.calendars.findInPeriod(unlimited, w.cursor, w.subject, stepZero, calendar, -w.spec.Months)
}

// stepAheadByReports implements stepAhead for a step of w.spec.Reports reports. Several reports on
// one day count once.
func (w *walker) stepAheadByReports(unlimited *Table, stepZero series.Report, position int) int {
	target := position - w.spec.Reports
	// In a regular range, each position is a day, so target is the result. The range includes the
	// next newer report, because that report might be on the target's day and replace the target. A
	// negative target lies beyond the newest report, and so means that there is no step.
	if target < 0 || w.cursor.Regular(max(target-1, 0), position+1) {
		return target
	}
	daysLeft := w.spec.Reports
	// Go forward to the next day with reports, until enough days have had a report of the same
	// sequence as step 0.
	for newestOfDay := w.cursor.SearchNear(EndOfDay(DayOf(stepZero.Date)), position); newestOfDay > 0; {
		day := DayOf(w.cursor.Date(newestOfDay - 1))
		// min guarantees progress even if the series has failed to load.
		newestOfDay = min(w.cursor.SearchNear(EndOfDay(day), newestOfDay-1), newestOfDay-1)
		found := w.nextInSequence(unlimited, stepZero, newestOfDay, day*protocol.SecondsPerDay, series.Latest)
		if found == noReport {
			continue
		}
		daysLeft--
		if daysLeft == 0 {
			return found
		}
	}
	return noReport
}
