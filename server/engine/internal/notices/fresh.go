package notices

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// countFresh counts the subjects before and after the option fresh.
func countFresh(a *Audit, f *findings) {
	f.seen, f.kept = len(a.BeforeFresh), a.AfterFresh
	for _, rows := range a.RowsBeforeFresh {
		f.seen += rows.count()
	}
	if f.kept > 0 || a.Panel {
		return
	}
	seen := slices.Clone(a.BeforeFresh)
	for _, c := range a.RowsBeforeFresh {
		seen = pit.AppendRows(seen, c.Chunk, c.Rows)
	}
	for _, c := range a.reader.OwnTable().AppendCurrent(nil, a.affordable(seen)) {
		f.newest = max(f.newest, c.Date)
	}
}

// nothingFresh finds a universe that the option fresh has emptied. A panel has emptiedDates
// instead.
func nothingFresh(a *Audit) protocol.Notice {
	f := a.findings
	if f.seen == 0 || f.kept > 0 || a.Panel {
		return protocol.Notice{}
	}
	return notice(protocol.NoticeStale, f.seen, "fresh leaves out every subject on %s, because the newest report is of %s; "+
		"set at to that date, or import newer reports", pit.DayText(a.reader.Day()), pit.DayText(pit.DayOf(f.newest)))
}
