package write

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// firstChanged returns the earliest report date at which a staged series may differ from the series
// of the root, which has so many reports.
func (s *staged) firstChanged(reports uint32) int64 {
	first := int64(series.Latest)
	if s.sameBefore.Given {
		first = s.sameBefore.Seconds
	} else if s.whole != nil || s.redo != nil || s.base.Reports != reports {
		return series.Earliest
	}
	for i := range s.edits {
		first = min(first, s.edits[i].Date)
	}
	return first
}

// noteForeignEdits records what a write may have changed on other shards. A node must know this
// from the log alone: it keeps ranks that depend on their reports, and misses the queries that
// another node of its shard serves.
func (d *draft) noteForeignEdits(w *protocol.Write) {
	p := PutOf(w)
	if p == nil {
		for slot := range d.next.Slots() {
			if d.next.Partial(slot) {
				d.build.NoteEdit(slot, series.Earliest)
			}
		}
		return
	}
	slot, partial := partialTable(d.next, p.Table)
	removes := w.Feed != nil && len(w.Feed.Removals) > 0
	switch {
	case !partial, w.Feed != nil && !changesReports(w.Feed):
	case removes || d.next.Catalog().Table(slot).Keep != "": // each shard expires reports at its own pace
		d.build.NoteEdit(slot, series.Earliest)
	case len(p.Reports) > 0:
		first := p.Reports[0].ReportDate
		for i := range p.Reports {
			first = min(first, p.Reports[i].ReportDate)
		}
		d.build.NoteEdit(slot, first)
	}
}
