package write

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// feed applies a FeedWrite. now is the time of the write.
func (d *draft) feed(w *protocol.FeedWrite, now int64) error {
	plan, err := checkFeed(d.next, w)
	if err == nil && changesReports(w) {
		err = checkFeedDates(d.next.Catalog().Table(plan.slot), w.Put.Reports, now)
	}
	if err != nil {
		return err
	}
	if len(w.Subjects) > 0 {
		subjects := protocol.PutSubjects{Subjects: w.Subjects}
		if w.Put.Undoable {
			subjects.Import, subjects.Source = w.Put.Import, w.Put.Source
		}
		if err := d.putSubjects(&subjects); err != nil {
			return err
		}
	}
	if changesReports(w) {
		if err := d.feedReports(w, &plan, now); err != nil {
			return d.failed(err)
		}
	}
	switch {
	case w.Drop:
		d.build.DropFeed(w.Name)
		d.batch.DeleteFeed(w.Name)
	case w.Name != "":
		d.recordFeed(w, now)
	}
	return nil
}

// feedReports applies all removals, and then the reports that no later removal cancels. That has
// the result of applying them in order, and builds each series at most twice.
func (d *draft) feedReports(w *protocol.FeedWrite, plan *putPlan, now int64) error {
	info, put := d.next.Catalog().Table(plan.slot), w.Put
	if len(w.Removals) > 0 {
		d.w.outdateRetention()
		notes := d.importing(&protocol.Put{Import: put.Import, Source: put.Source, Undoable: put.Undoable}, plan.slot, now)
		if err := d.removeByIdentity(plan.slot, w.Removals, &notes); err != nil {
			return err
		}
		put.Reports = survivors(w, info.DefaultReportType)
	}
	if len(put.Reports) == 0 {
		return nil
	}
	if info.Keep == "" {
		return d.stage(&put, plan, now)
	}
	r := d.retained(plan.slot)
	for i := range put.Reports {
		r.newest, r.floor = max(r.newest, put.Reports[i].ReportDate), min(r.floor, put.Reports[i].ReportDate)
	}
	if d.next.Partial(plan.slot) {
		d.noteShareDates(plan.slot, r, put.Reports)
	}
	r.due = nil // a report before the cutoff may add a subject
	if err := d.stage(&put, plan, now); err != nil {
		return err
	}
	d.expire(plan.slot)
	return nil
}

// cancellations says which reports of a write a removal of their identity follows.
type cancellations struct {
	after       map[protocol.Removal]int // the largest Removal.After, by identity
	defaultType string
}

func cancellationsOf(removals []protocol.Removal, defaultType string) cancellations {
	c := cancellations{map[protocol.Removal]int{}, defaultType}
	for _, r := range removals {
		if r.After > 0 {
			id := c.identity(r.Subject, r.ReportDate, r.Type, r.DeclareDate)
			c.after[id] = max(c.after[id], r.After)
		}
	}
	return c
}

func (c cancellations) identity(subject string, date int64, typ string, declared protocol.Instant) protocol.Removal {
	if !declared.Given {
		declared = protocol.Instant{}
	}
	return protocol.Removal{Subject: subject, ReportDate: date, Type: cmp.Or(typ, c.defaultType), DeclareDate: declared}
}

// has reports whether report i of the write is canceled.
func (c cancellations) has(i int, r *protocol.Report) bool {
	return i < c.after[c.identity(r.Subject, r.ReportDate, r.Type, r.DeclareDate)]
}

// survivors returns the reports of a write that no removal of their identity follows.
func survivors(w *protocol.FeedWrite, defaultType string) []protocol.Report {
	canceled := cancellationsOf(w.Removals, defaultType)
	if len(canceled.after) == 0 {
		return w.Put.Reports
	}
	kept := make([]protocol.Report, 0, len(w.Put.Reports))
	for i, r := range w.Put.Reports {
		if !canceled.has(i, &r) {
			kept = append(kept, r)
		}
	}
	return kept
}

// removeByIdentity removes those of the reports that are stored. notes are of their import.
func (d *draft) removeByIdentity(slot int, removals []protocol.Removal, notes *importer) error {
	removals = slices.Clone(removals)
	slices.SortFunc(removals, func(a, b protocol.Removal) int { return strings.Compare(a.Subject, b.Subject) })
	for len(removals) > 0 {
		n := 1
		for n < len(removals) && removals[n].Subject == removals[0].Subject {
			n++
		}
		if err := d.removeOfSubject(slot, removals[:n], notes); err != nil {
			return err
		}
		removals = removals[n:]
	}
	return nil
}

// removeOfSubject is removeByIdentity for one subject.
func (d *draft) removeOfSubject(slot int, removals []protocol.Removal, notes *importer) error {
	n, ok := d.next.Find(removals[0].Subject)
	if !ok || d.table(slot).rows(n) == 0 {
		return nil
	}
	s, err := d.seriesNow(slot, n)
	if err != nil || !s.Exists() {
		return err
	}
	var gone []int
	types, defaultType := &d.w.Dictionaries.Types, d.next.Catalog().Table(slot).DefaultReportType
	for _, r := range removals {
		typ, ok := types.Find(types.All(), cmp.Or(r.Type, defaultType))
		if !ok {
			continue
		}
		id := series.IDOf(&protocol.Report{ReportDate: r.ReportDate, DeclareDate: r.DeclareDate}, typ)
		if i := d.w.editor().Find(s, id); i >= 0 {
			gone = append(gone, i)
		}
	}
	slices.Sort(gone)
	gone = slices.Compact(gone)
	if err := notes.noteRemoved(slot, removals[0].Subject, s, gone); err != nil {
		return err
	}
	d.take(slot, n, s, gone, &protocol.Removed{})
	return nil
}

// recordFeed stores the cursor and the status of a write.
func (d *draft) recordFeed(w *protocol.FeedWrite, now int64) {
	f, _ := d.next.Feed(w.Name)
	f.Name, f.Cursor, f.Table = strings.Clone(w.Name), strings.Clone(w.Cursor), strings.Clone(feedTable(d.next, w.Put.Table))
	f.Source = cmp.Or(strings.Clone(w.Source), f.Source)
	f.Heartbeat, f.LagMillis, f.SlotBytes, f.Interval = now, w.Status.LagMillis, w.Status.SlotBytes, w.Status.Interval
	if f.Failing = w.Status.Error != ""; f.Failing {
		f.LastError, f.LastErrorAt = strings.Clone(w.Status.Error), now
	} else {
		f.LastSuccess = now
	}
	d.build.SetFeed(&f)
	d.batch.PutFeed(&f)
}
