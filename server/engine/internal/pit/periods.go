package pit

import (
	"cmp"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// PeriodStep describes a step in a monthly or quarterly table. It holds everything that determines
// which calendar period a cross-section compares at that step. See rule 43 in
// docs/reference/semantics.md.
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

// Period returns the period that the step's cross-section compares, which ends at the time until at
// the latest. It also returns the last second of the step's calendar month or quarter.
func (p PeriodStep) Period(monthly bool, until int64) (model.Period, int64) {
	periods := int64(1)
	if p.annual {
		periods = lastQuarter
	}
	first, end, last := expr.CalendarPeriod(int64(p.Day), monthly, periods)
	// Two quarters of 12 weeks can end in one calendar period, so the period ends before the
	// subject's next report.
	if p.daysToNext > 0 {
		last = min(last, int64(p.Day+p.daysToNext-1))
	}
	until = min(until, EndOfDay(last), protocol.MaxTime)
	period := model.Period{Given: true, Monthly: monthly, First: first, Until: until}
	return period, max(EndOfDay(end), protocol.MinTime)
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
		step.daysToNext = days[max(i-1, 0)] - day
		if step.daysToNext == 0 {
			step.daysToNext = t.daysToNeighbor(cursor, position, day, -1)
		}
		if quarterly {
			// gap is the number of days since the previous report. The oldest report uses the next
			// report instead.
			gap := day - days[min(i+1, len(days)-1)]
			if gap == 0 {
				gap = cmp.Or(t.daysToNeighbor(cursor, position, day, 1), step.daysToNext)
			}
			step.annual = gap >= minYearDays && gap <= maxYearDays
		}
		dst = append(dst, step)
	}
	return dst
}

// minYearDays and maxYearDays bound the number of days between two consecutive annual reports.
const minYearDays, maxYearDays = 350, 380

// daysToNeighbor returns the number of days between a report and the nearest visible report of
// another day, or 0 if there is none. Direction 1 looks for an earlier day, and direction -1 for a
// later day.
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
