package pit

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// In a table of estimates, the current report is not the newest visible one (model.Estimates). Each
// subject's series is therefore searched: such a table has no Table.Shown, no time index and no
// tracks. Steps lead from the current report to earlier periods as in any other table.

// currentEstimate returns the position of a subject's current report in a table of estimates, or
// noReport.
func (t *Table) currentEstimate(cursor series.Cursor, number uint32) int {
	position := t.estimateOn(cursor, int64(t.Estimates.Day))
	if position != noReport || !t.Estimates.HasPrices {
		return position
	}
	if prices := t.reader.Root.Table(int(t.Estimates.Prices)).Summary(number); prices.Reports > 0 {
		return t.estimateOn(cursor, DayOf(prices.Newest.Date))
	}
	return noReport
}

// estimateOn returns the position of the visible report of the nearest period that has not ended
// before a day, or noReport.
func (t *Table) estimateOn(cursor series.Cursor, day int64) int {
	return cursor.Upcoming(&t.Filter, day*protocol.SecondsPerDay)
}

// entersEstimates reports whether rows enter the table of the walk at an estimate. A walk that ends
// on its row's day visits only periods that have ended.
func (w *walker) entersEstimates() bool { return w.out.table.Estimates.Given && w.spec.Last.N == 0 }

// atMoment returns the table of the walk as the rows of a moment see it, and the limit on report
// dates that their steps keep. The table is valid until w.spare is reused.
func (w *walker) atMoment(m moment) (table *Table, to int64) {
	to = m.to
	if w.entersEstimates() {
		to = series.Latest
	}
	return w.out.table.withLimits(to, m.known, &w.spare), to
}

// currentAt returns the position of the report that is current at a moment, or noReport. table is
// the result of atMoment.
func (w *walker) currentAt(table *Table, m moment) int {
	switch {
	case !w.entersEstimates():
		return w.newestVisible(table, table.From)
	case m.to == series.Latest:
		return table.estimateOn(w.cursor, int64(table.Estimates.Day))
	}
	return table.estimateOn(w.cursor, DayOf(m.to))
}
