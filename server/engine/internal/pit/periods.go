package pit

import (
	"cmp"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// EachPeriod visits the steps of a monthly or quarterly table. It passes the period of each step's
// cross-section (rule 43), and the last second of that calendar month or quarter. No period extends
// beyond until.
func (t *Table) EachPeriod(pieces []Piece, until int64, visit func(row int, subject uint32, period model.Period, end int64)) {
	monthly := t.Rules().Monthly
	for k := range pieces {
		p := &pieces[k]
		t.WithSeries(p.subject, func(of series.Cursor) {
			for i := range int(p.length) {
				position, periods := int(p.position)+i, int64(1)
				day, next := DayOf(of.Date(position)), t.daysToNeighbor(of, position, -1)
				if !monthly && isYear(cmp.Or(t.daysToNeighbor(of, position, 1), next)) {
					periods = lastQuarter
				}
				first, end, last := expr.CalendarPeriod(day, monthly, periods)
				if next > 0 { // quarters of 12 weeks can end twice in one period
					last = min(last, day+next-1)
				}
				period := model.Period{Given: true, Monthly: monthly, First: first, Until: min(EndOfDay(last), until, protocol.MaxTime)}
				visit(p.Row()+i, p.subject, period, max(EndOfDay(end), protocol.MinTime))
			}
		})
	}
}

// isYear reports whether two consecutive reports that are so many days apart are annual.
func isYear(days int64) bool { return days >= 350 && days <= 380 }

// daysToNeighbor returns the days between a report and the nearest visible report of an earlier day
// (direction 1) or a later day (-1). It is 0 if there is none.
func (t *Table) daysToNeighbor(of series.Cursor, position, direction int) int64 {
	day := DayOf(of.Date(position))
	for position += direction; position >= 0 && position < of.Len(); position += direction {
		switch r := of.Report(position); {
		case r.Date < t.From || r.Date > t.To:
			return 0
		case DayOf(r.Date) != day && t.Filter.Passes(r):
			return (day - DayOf(r.Date)) * int64(direction)
		}
	}
	return 0
}
