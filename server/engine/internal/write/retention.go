package write

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// A table with a retention drops the reports before its cutoff (docs/internals/spec/semantics.md,
// rule 30) in the write that moves the cutoff. One log entry drops a bounded batch, taking subjects
// in key order so that all nodes take the same. The master appends entries of RemoveExpired until
// none is left.
const (
	maxExpiringSubjects = 1_024   // of one log entry
	maxExpiringReports  = 1 << 18 // of one log entry, which still finishes its last subject
)

// retained caches what retention needs to know of a table. All of it follows from the data, so
// outcomes are the same with or without it.
type retained struct {
	floor  int64 // no report that can expire is older; series.Earliest = not known
	ratios []int // the keptRatios for which floor and due were found
	behind bool  // expired reports are left

	current bool  // the fields below are valid
	newest  int64 // series.NoDate = the table has no reports
	due     []uint32
	dueAt   int64 // the cutoff before which the subjects of due have reports
}

// retentionOf returns the retention of a table, which was validated when it was set.
func retentionOf(t *protocol.Table) protocol.Retention {
	keep, _ := protocol.ParseRetention(t.Keep)
	return keep
}

// retained returns the state of a table that has a retention.
func (d *draft) retained(slot int) *retained {
	r := d.w.retained[slot]
	if r == nil {
		r = &retained{floor: series.Earliest}
		d.w.retained[slot] = r
	}
	if !r.current {
		r.current, r.due = true, nil
		r.newest = d.newestReport(slot)
	}
	return r
}

// noteDates adds a loaded series to the state of its table, so that a node which was stopped
// between two batches has a backlog again. The caller must hold mu.
func (l *loading) noteDates(s series.Cursor) {
	if l.info.Keep == "" {
		return
	}
	r := l.retained[l.slot]
	if r == nil {
		r = &retained{floor: series.Latest, current: true, newest: series.NoDate}
		l.retained[l.slot] = r
	}
	r.floor, r.newest = min(r.floor, s.Date(s.Len()-1)), max(r.newest, s.Date(0))
	r.behind = r.floor < retentionOf(l.info).Cutoff(r.newest) || l.rt.Partial(l.slot) // another shard may have newer reports
}

// outdateRetention is called before a write that may remove reports or renumber subjects.
func (w *Writer) outdateRetention() {
	for _, r := range w.retained {
		r.current = false
		if len(r.ratios) > 0 { // The write may take the ratio out of a report that was kept for it.
			r.floor = series.Earliest
		}
	}
}

// noteBacklog publishes which table has expired reports left, and forgets those without a
// retention.
func (w *Writer) noteBacklog(c *model.Catalog) {
	var name *string
	for slot, r := range w.retained {
		if t := c.Table(slot); t.Keep == "" {
			delete(w.retained, slot)
		} else if r.behind {
			name = &t.Name
		}
	}
	w.backlog.Store(name)
}

// Backlog returns a table that has expired reports left. It is safe for concurrent use.
func (w *Writer) Backlog() (table string, ok bool) {
	if name := w.backlog.Load(); name != nil {
		return *name, true
	}
	return "", false
}

// newestReport returns the newest report date of a table in the draft, or series.NoDate. It reads
// no series.
func (d *draft) newestReport(slot int) int64 {
	date, table, edits := int64(series.NoDate), d.next.Table(slot), d.tables[slot]
	for n := range d.next.SubjectLimit() {
		date = max(date, newestOf(table, edits, n))
	}
	return date
}

// newestOf is newestReport for one subject. edits may be nil.
func newestOf(table *model.Table, edits *tableEdit, n uint32) int64 {
	sum, newest := table.Summary(n), int64(series.NoDate)
	if edits != nil && edits.series[n] != nil {
		s := edits.series[n]
		if sum = s.base; len(s.edits) > 0 {
			newest = s.latest
		}
	}
	if sum.Reports > 0 {
		newest = max(newest, sum.Newest.Date)
	}
	return newest
}

// newestAnywhere is newestReport, with the reports of other shards.
func (d *draft) newestAnywhere(slot int) int64 {
	if d.next.Partial(slot) {
		return d.surveyed(slot).Newest
	}
	return d.newestReport(slot)
}

// eachSeries calls f with the series of each subject that has reports in a table, until it returns
// false. A failure of the store ends it, and the draft.
func (d *draft) eachSeries(slot int, f func(n uint32, s series.Cursor) bool) {
	for n := range d.next.SubjectLimit() {
		if !d.mayHaveReports(slot, n) {
			continue
		}
		s, err := d.seriesNow(slot, n)
		if err != nil {
			d.fault = cmp.Or(d.fault, err)
			return
		}
		more := !s.Exists() || f(n, s)
		if d.reader.ReleaseAll(); !more {
			return
		}
	}
}

// findExpired sets r.due to the subjects with reports before a cutoff, in key order.
func (d *draft) findExpired(slot int, r *retained, cutoff int64) {
	r.due, r.dueAt, r.floor = nil, cutoff, series.Latest
	d.eachSeries(slot, func(n uint32, s series.Cursor) bool {
		oldest := s.Date(s.Len() - 1)
		if oldest < cutoff && len(r.ratios) > 0 && len(expiryOf(s, cutoff, d.ratioRule(slot, r.ratios)).gone) == 0 {
			oldest = cutoff
		}
		if r.floor = min(r.floor, oldest); oldest < cutoff {
			r.due = append(r.due, n)
		}
		return true
	})
	slices.SortFunc(r.due, func(a, b uint32) int { return strings.Compare(d.next.Key(a), d.next.Key(b)) })
}

// expire drops expired reports of a table that has a retention, as many as the entry still may.
func (d *draft) expire(slot int) protocol.Removed {
	r := d.retained(slot)
	if d.next.Partial(slot) {
		return d.expireShare(slot, r)
	}
	return d.expireBefore(slot, r, r.newest, &d.expired)
}

// expireBefore is expire for a newest report date. spent is what the entry has dropped so far.
func (d *draft) expireBefore(slot int, r *retained, newest int64, spent *protocol.Removed) (done protocol.Removed) {
	if r.behind = false; newest == series.NoDate {
		return done
	}
	cutoff := retentionOf(d.next.Catalog().Table(slot)).Cutoff(newest)
	done.Newest, done.Cutoff = protocol.At(newest), protocol.At(cutoff)
	if ratios := d.keptRatios(slot); !slices.Equal(ratios, r.ratios) {
		r.ratios, r.floor, r.due = ratios, series.Earliest, nil
	}
	if r.floor >= cutoff {
		return done
	}
	if len(r.due) == 0 || r.dueAt != cutoff {
		d.findExpired(slot, r, cutoff)
	}
	for len(r.due) > 0 && spent.Subjects < maxExpiringSubjects && spent.Reports < maxExpiringReports && d.fault == nil {
		before := done.Reports
		d.fault = d.expireSeries(slot, r.due[0], cutoff, r.ratios, &done)
		r.due = r.due[1:]
		done.Subjects++
		spent.Subjects++
		spent.Reports += done.Reports - before
	}
	if r.behind = len(r.due) > 0; !r.behind {
		r.floor = max(r.floor, cutoff)
	}
	return done
}

// countExpired returns what a retention would drop of a table in all, and changes nothing.
func (d *draft) countExpired(slot int, keep protocol.Retention) (done protocol.Removed) {
	newest := d.newestAnywhere(slot)
	if newest == series.NoDate {
		return done
	}
	cutoff := keep.Cutoff(newest)
	done.Newest, done.Cutoff = protocol.At(newest), protocol.At(cutoff)
	ratios := d.keptRatios(slot)
	if r := d.w.retained[slot]; r != nil && r.floor >= cutoff && slices.Equal(ratios, r.ratios) {
		return done
	}
	d.eachSeries(slot, func(_ uint32, s series.Cursor) bool {
		e := expiryOf(s, cutoff, d.ratioRule(slot, ratios))
		if len(e.gone) > 0 {
			done.Subjects++
		}
		done.Reports += len(e.gone)
		for _, run := range runsOf(e.gone, 0) {
			done.Values += s.CountValues(run.first, run.end)
		}
		e.discount(&done)
		return true
	})
	return done
}

// removeExpired applies a checked Remove of the kind RemoveExpired.
func (d *draft) removeExpired(slot int, r *protocol.Remove, done *protocol.Removed) error {
	if !d.preview {
		*done = d.expire(slot)
		return nil
	}
	t := *d.next.Catalog().Table(slot)
	if keep := t.Keep; r.Keep != "" && r.Keep != keep {
		t.Keep = r.Keep
		if err := d.checkNewRetention(slot, &t, d.w.Now()); err != nil {
			return err
		}
	}
	*done = d.countExpired(slot, retentionOf(&t))
	return nil
}

// putRetained is put for a table that may have a retention. now is the time of the write.
func (d *draft) putRetained(p *protocol.Put, now int64) error {
	c := d.next.Catalog()
	slot, ok := c.Find(p.Table)
	if !ok || c.Table(slot).Keep == "" || len(p.Reports) == 0 {
		return d.put(p, now)
	}
	plan, err := checkPut(c, p)
	if err != nil {
		return err
	}
	r := d.retained(slot)
	stored := r.newest
	if d.next.Partial(slot) {
		stored = d.surveyed(slot).Newest
	}
	oldest, newest, err := d.checkDates(&plan, p, stored, now)
	if err == nil {
		err = d.put(p, now)
	}
	if err != nil {
		return err
	}
	if d.next.Partial(slot) {
		d.noteShareDates(slot, r, p.Reports)
	} else {
		r.newest, r.floor = newest, min(r.floor, oldest)
	}
	if oldest < r.dueAt {
		r.due = nil // A split before the cutoff may add a subject.
	}
	d.expire(slot)
	return nil
}
