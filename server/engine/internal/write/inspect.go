package write

import (
	"cmp"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Outline returns as much of a write as Inspect reads.
func Outline(w *protocol.Write) *protocol.Write {
	p := PutOf(w)
	if p == nil {
		return &protocol.Write{Tables: w.Tables, Remove: w.Remove, Rename: w.Rename, Survey: surveyOf(ZonesOf(w))}
	}
	feed := &protocol.FeedWrite{Put: protocol.Put{Table: p.Table}}
	if w.Feed != nil {
		feed.Removals = w.Feed.Removals
	}
	return &protocol.Write{Feed: feed}
}

// Inspect returns this shard's part of the survey of a write's Outline, or the rejection of a join
// or of a market zone. It changes nothing. oldest asks for Dates.Oldest, which takes a pass over
// the table's series.
func (w *Writer) Inspect(op *protocol.Write, oldest bool) (s Survey, err error) {
	err = w.preview(func(d *draft) error {
		switch {
		case isJoin(op):
			return d.rename(op.Rename, new(protocol.Removed))
		case isUndo(op):
			return d.inspectUndo(op.Remove, &s)
		case op.Feed != nil:
			slot, err := d.next.Catalog().Slot(op.Feed.Put.Table)
			if err == nil {
				err = d.removeByIdentity(slot, op.Feed.Removals, &importer{d: d})
				s.Dates = append(s.Dates, d.inspectDates(slot, oldest, len(op.Feed.Removals) > 0))
			}
			return err
		}
		for _, slot := range expiring(d.next, op) {
			s.Dates = append(s.Dates, d.inspectDates(slot, oldest, false))
		}
		return d.checkRezoned(op, true)
	})
	return s, err
}

// inspectDates returns the dates of this shard's reports in a table. A write that removes reports
// cannot use the cached newest date: it may be that of a removed report on another shard.
func (d *draft) inspectDates(slot int, oldest, removes bool) Dates {
	t := d.next.Catalog().Table(slot)
	dates := Dates{Table: t.Number, Oldest: series.Latest}
	if !oldest && t.Keep != "" && !removes {
		dates.Newest = d.retained(slot).newest
		return dates
	}
	if dates.Newest = d.newestReport(slot); oldest {
		dates.Subject = d.firstWith(slot, dates.Newest)
		d.eachSeries(slot, func(_ uint32, s series.Cursor) bool {
			dates.Oldest = min(dates.Oldest, s.Date(s.Len()-1))
			return true
		})
	}
	return dates
}

// inspectUndo undoes the reports of an import, and adds what is left to a survey.
func (d *draft) inspectUndo(r *protocol.Remove, s *Survey) error {
	if _, err := checkRemove(d.next, r); err != nil {
		return err
	}
	u, err := d.undoAllReports(r.Import, new(protocol.Removed))
	if err != nil {
		return err
	}
	for slot := range d.next.Slots() {
		if !d.next.Partial(slot) {
			continue
		}
		for i, at := range u.subjects {
			if n, ok := d.next.Find(at.subject); ok && d.table(slot).rows(n) > 0 {
				s.setUsed(i/8, 1<<(i%8))
			}
		}
		if d.next.Catalog().Table(slot).Keep != "" {
			s.Dates = append(s.Dates, d.inspectDates(slot, false, true))
		}
	}
	return nil
}

// SetsRetention reports whether a write sets or previews a retention, whose check needs
// Dates.Oldest.
func SetsRetention(w *protocol.Write) bool {
	return w.Tables != nil || w.Remove != nil && w.Remove.Keep != ""
}

// MayLeap reports whether checkDates may need Dates.Oldest for a Put, at any time of the write.
func MayLeap(rt *model.Root, p *protocol.Put, s *Survey) bool {
	slot, _ := rt.Catalog().Find(p.Table)
	t := rt.Catalog().Table(slot)
	_, ahead := datesAhead(p, s.DatesOf(t.Number).Newest)
	return slices.ContainsFunc([]int64{math.MinInt64, math.MaxInt64}, func(now int64) bool {
		return retentionOf(t).Leap(ahead, t.Cadence, now) >= 0
	})
}

// preview calls f with a draft that is never committed.
func (w *Writer) preview(f func(*draft) error) error {
	batch := w.store.NewBatch()
	defer batch.Close()
	d := newDraft(w, w.Root.Load(), batch)
	defer d.close()
	d.preview = true
	err := f(d)
	return cmp.Or(err, d.fault, d.reader.Err())
}
