package notices

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// countOldWindows counts the daily windows that end long before the query's date.
func countOldWindows(a *Audit, use *expr.Usage, t *tableFindings) {
	if use.Window.Written == "" {
		return
	}
	for _, c := range a.older(use.Table, use.Compared, a.reader.Day-staleDaily) {
		if hasRecentDays(a, a.reader.Table(use.Table), c) {
			t.frequent++
		} else {
			t.rare++
		}
	}
}

// hasRecentDays reports whether a current report has an earlier one shortly before it.
func hasRecentDays(a *Audit, d *pit.Table, c ReportDay) bool {
	r := new(remembered)
	if a.Memo != nil {
		r = a.Memo.of(d.Slot, c.Number)
	}
	if r.frequent && r.frequentDay == c.Day {
		return true
	}
	d.WithSeries(c.Number, func(of series.Cursor) {
		day := c.Day * protocol.SecondsPerDay
		r.frequentDay = c.Day
		r.frequent = of.Newest(&d.Filter, day-staleDaily*protocol.SecondsPerDay, day-1) >= 0
	})
	return r.frequent
}

// oldWindow finds windows over a daily table of rare events that end long before the query's date.
// Prices that have ended are not rare: the notice stale covers them.
func oldWindow(a *Audit, use *expr.Usage, t *tableFindings) protocol.Notice {
	if t.rare <= t.frequent {
		return protocol.Notice{}
	}
	return notice(protocol.NoticeOldWindow, t.rare+t.frequent, "%s ends at the latest report, which for %s is over %d days before %s; write %s",
		use.Window.Written, subjects(t.rare+t.frequent), staleDaily, pit.DayText(a.reader.Day), use.Window.Last)
}
