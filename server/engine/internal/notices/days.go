package notices

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// ReportDay is the day of a subject's current report.
type ReportDay struct {
	Number uint32
	Day    int64
}

// Sweep has the days of the current reports of a query at many dates, without a search at each.
type Sweep interface {
	// AppendOlder appends the subjects whose current report in a table is from before a day.
	AppendOlder(dst []ReportDay, t *pit.Table, numbers []uint32, day int64) []ReportDay
}

// older returns the subjects of a scope whose current report in a table is from before a day. The
// result is valid until the next call.
func (a *Audit) older(slot int, scope expr.Scope, day int64) []ReportDay {
	a.old = a.old[:0]
	if slot == a.reader.Own && len(a.BeforeFresh) > 0 && a.FirstFresh >= day {
		return a.old // fresh has left out all such subjects
	}
	if a.Sweep != nil && a.daily(slot) { // other tables have rules that need the whole reports anyway
		a.old = a.Sweep.AppendOlder(a.old, a.reader.Table(slot), a.list(scope), day)
		return a.old
	}
	if a.Panel && a.daily(slot) {
		a.old = a.Memo.appendOlder(a.old, a.reader.Table(slot), a.list(scope), day)
		return a.old
	}
	if d := a.reader.Table(slot); a.hasFact(d, dayFact, scope) {
		for rows, days := range a.facts(d, dayFact, scope) {
			old := rows.and(expr.AtMost(days, float64(day-1)))
			for row := range old.Rows.Rows {
				a.old = append(a.old, ReportDay{old.number(row), int64(days[row])})
			}
		}
		return a.old
	}
	if reports, ok := a.givenReports(slot); ok && scope == expr.Matches && a.day == nil {
		a.old = appendOlderAmong(a.old, reports, a.Rows[scope], day)
		return a.old
	}
	for _, c := range a.Current(slot, scope) {
		if reported := pit.DayOf(c.Date); reported < day {
			a.old = append(a.old, ReportDay{c.Number, reported})
		}
	}
	return a.old
}

// appendOlderAmong appends the reports from before a day whose subjects are in some chunks. Both
// lists ascend. It tests the day first, since few reports are old.
func appendOlderAmong(dst []ReportDay, reports []pit.Current, chunks []ChunkRows, day int64) []ReportDay {
	for _, c := range reports {
		reported := pit.DayOf(c.Date)
		if reported >= day {
			continue
		}
		chunk, row := int(c.Number/expr.BlockSize), int(c.Number%expr.BlockSize)
		for len(chunks) > 0 && chunks[0].Chunk < chunk {
			chunks = chunks[1:]
		}
		if len(chunks) > 0 && chunks[0].Chunk == chunk && chunks[0].Rows.Has(row) {
			dst = append(dst, ReportDay{c.Number, reported})
		}
	}
	return dst
}
