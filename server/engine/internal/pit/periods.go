package pit

import (
	"cmp"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file decides which reports a cross-section compares at a step of a monthly or quarterly
// table. Subjects end their periods on different days, so a rank inside a function over time
// compares the reports of one calendar period, not those of one day. For example, a step of 28
// March is ranked among the reports of the first calendar quarter.

// PeriodStep describes a step in a monthly or quarterly table. It holds everything that determines
// which calendar period a cross-section compares at that step. See rule 43 in
// docs/internals/spec/semantics.md.
type PeriodStep struct {
	// Day is the day of the step's report, in days since 1970-01-01.
	Day int32
	// daysToNext is the number of days until the subject's next visible report, or 0 if there is
	// none.
	daysToNext int32
	// annual is true if the report is about a year away from its neighbor, so that its period is
	// four quarters.
	annual bool
}

// Period returns the period that the step's cross-section compares. The period does not extend
// beyond the time until. The second result is the last second of the step's calendar month or
// quarter.
func (p PeriodStep) Period(monthly bool, until int64) (asof.Period, int64) {
	periods := int64(1)
	if p.annual {
		periods = quartersPerYear
	}
	firstDay, calendarEnd, lastDay := expr.CalendarPeriod(int64(p.Day), monthly, periods)
	// Two quarters of 12 weeks can end in one calendar period, so the period ends before the
	// subject's next report.
	if p.daysToNext > 0 {
		lastDay = min(lastDay, int64(p.Day+p.daysToNext-1))
	}
	until = min(until, EndOfDay(lastDay), protocol.MaxTime)
	period := asof.Period{Given: true, Monthly: monthly, First: firstDay, Until: until}
	return period, max(EndOfDay(calendarEnd), protocol.MinTime)
}

// AppendPeriodSteps appends a PeriodStep for each report of a piece. days holds the days of these
// reports, newest first. All of them are visible, so usually only the first and the last need a
// search for their neighbors.
func (t *Table) AppendPeriodSteps(dst []PeriodStep, p *Piece, days []int32) []PeriodStep {
	cursor := t.open(p.subject)
	if !cursor.Exists() {
		return dst
	}
	defer cursor.Release()
	quarterly := !t.Rules().Monthly
	for i, day := range days {
		step := PeriodStep{Day: day}
		position := int(p.position) + i
		// The difference is 0 for the newest report of the piece, and for a second report of one
		// day. The neighbor must then be searched for. The same holds for gap below.
		step.daysToNext = days[max(i-1, 0)] - day
		if step.daysToNext == 0 {
			step.daysToNext = t.daysToNeighbor(cursor, position, day, towardNewer)
		}
		if quarterly {
			// gap is the number of days since the previous report. The oldest report uses the next
			// report instead.
			gap := day - days[min(i+1, len(days)-1)]
			if gap == 0 {
				gap = cmp.Or(t.daysToNeighbor(cursor, position, day, towardOlder), step.daysToNext)
			}
			step.annual = gap >= minYearDays && gap <= maxYearDays
		}
		dst = append(dst, step)
	}
	return dst
}

// minYearDays and maxYearDays bound the number of days between two consecutive annual reports.
const minYearDays, maxYearDays = 350, 380

// These constants are the directions in which a position can move.
const (
	towardOlder = 1
	towardNewer = -1
)

// daysToNeighbor returns the number of days between a report and the nearest visible report of
// another day, or 0 if there is none. direction is towardOlder or towardNewer.
func (t *Table) daysToNeighbor(cursor series.Cursor, position int, day int32, direction int) int32 {
	for position += direction; position >= 0 && position < cursor.Len(); position += direction {
		switch r := cursor.Report(position); {
		case r.Date < t.From || r.Date > t.To:
			return 0
		case int32(DayOf(r.Date)) != day && t.Filter.Passes(r):
			return (day - int32(DayOf(r.Date))) * int32(direction)
		}
	}
	return 0
}
