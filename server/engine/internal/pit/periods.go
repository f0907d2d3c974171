package pit

import (
	"cmp"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// PeriodStep is all that the period of a monthly or quarterly step depends on (rule 43).
type PeriodStep struct {
	Day    int32
	next   int32 // the days until the subject's next visible report; 0 = there is none
	annual bool
}

// Period returns the period of the step's cross-section, which does not extend beyond until, and
// the last second of its calendar month or quarter.
func (p PeriodStep) Period(monthly bool, until int64) (model.Period, int64) {
	periods := int64(1)
	if p.annual {
		periods = lastQuarter
	}
	first, end, last := expr.CalendarPeriod(int64(p.Day), monthly, periods)
	if p.next > 0 { // quarters of 12 weeks can end twice in one period
		last = min(last, int64(p.Day+p.next-1))
	}
	until = min(until, EndOfDay(last), protocol.MaxTime)
	return model.Period{Given: true, Monthly: monthly, First: first, Until: until}, max(EndOfDay(end), protocol.MinTime)
}

// AppendPeriodSteps appends the steps of a piece, whose days are given. All steps are visible, so
// mostly only the first and the last need a search for their neighbors.
func (t *Table) AppendPeriodSteps(dst []PeriodStep, p *Piece, days []int32) []PeriodStep {
	of := t.open(p.subject)
	if !of.Exists() {
		return dst
	}
	defer of.Release()
	quarterly := !t.Rules().Monthly
	for i, day := range days {
		step, position := PeriodStep{Day: day}, int(p.position)+i
		if step.next = days[max(i-1, 0)] - day; step.next == 0 {
			step.next = t.daysToNeighbor(of, position, day, -1)
		}
		if quarterly {
			gap := day - days[min(i+1, len(days)-1)]
			if gap == 0 {
				gap = cmp.Or(t.daysToNeighbor(of, position, day, 1), step.next)
			}
			step.annual = gap >= minYearDays && gap <= maxYearDays
		}
		dst = append(dst, step)
	}
	return dst
}

// The days between two consecutive annual reports.
const minYearDays, maxYearDays = 350, 380

// daysToNeighbor returns the days between a report and the nearest visible report of an earlier day
// (direction 1) or a later day (-1). It is 0 if there is none.
func (t *Table) daysToNeighbor(of series.Cursor, position int, day int32, direction int) int32 {
	for position += direction; position >= 0 && position < of.Len(); position += direction {
		switch r := of.Report(position); {
		case r.Date < t.From || r.Date > t.To:
			return 0
		case int32(DayOf(r.Date)) != day && t.Filter.Passes(r):
			return (day - int32(DayOf(r.Date))) * int32(direction)
		}
	}
	return 0
}
