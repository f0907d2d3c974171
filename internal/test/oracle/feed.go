package oracle

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Feeds lists the feeds. The model has no clock, so Now is 0.
func (m *Model) Feeds() *protocol.FeedList {
	return &protocol.FeedList{Applied: m.applied, Feeds: slices.Clone(m.feeds)}
}

// feed applies a FeedWrite (SPEC.md, 4.3).
func (m *Model) feed(index uint64, w *protocol.FeedWrite, now int64) error {
	var c check
	c.feedFields(w)
	record := m.checkCursor(&c, w)
	var t *protocol.Table
	var columns []int
	if len(w.Put.Reports)+len(w.Removals) > 0 {
		c.badIf(w.Put.Table == "", "changes without a table")
		if t = c.table(m, w.Put.Table); t != nil {
			columns = c.put(t, &w.Put)
			c.feedReports(t, w, now)
		}
	}
	for i := range w.Subjects {
		c.update(&w.Subjects[i])
	}
	if err := c.err(); err != nil {
		return err
	}
	subjects := protocol.PutSubjects{Subjects: w.Subjects}
	if w.Put.Undoable && len(w.Subjects) > 0 {
		subjects.Import, subjects.Source = w.Put.Import, w.Put.Source
	}
	if err := m.putSubjects(index, &subjects, now); err != nil {
		return err
	}
	if t != nil {
		put := w.Put
		if put.Reports = m.applyRemovals(index, t, w, now); len(put.Reports) > 0 {
			if err := m.putChecked(index, t, columns, putInZone(t, &put), now); err != nil {
				return err
			}
		}
	}
	if w.Name != "" {
		m.recordFeed(record, w, now)
	}
	return nil
}

func (c *check) feedFields(w *protocol.FeedWrite) {
	if w.Name == "" {
		c.badIf(w.Expected != "" || w.Cursor != "" || w.Source != "" || w.Drop || w.Status != protocol.FeedStatus{}, "no name")
		return
	}
	c.name("feed", w.Name)
	c.text("cursor", w.Cursor)
	c.text("source", w.Source)
	c.text("error", w.Status.Error)
	c.badIf(w.Drop != (w.Cursor == "") || len(w.Cursor) > protocol.MaxCursorLen, "cursor")
	c.badIf(w.Drop && len(w.Put.Reports)+len(w.Removals)+len(w.Subjects) > 0, "a drop with changes")
	c.badIf(min(w.Status.LagMillis, w.Status.SlotBytes, w.Status.Interval) < 0 || w.Status.Interval > protocol.MaxFeedInterval, "status")
}

// checkCursor returns the record of a write's feed, with the table as it is named from then on.
func (m *Model) checkCursor(c *check, w *protocol.FeedWrite) (f protocol.Feed) {
	table := strings.Clone(w.Put.Table)
	if t := m.tableNamed(table); t != nil && table != "" {
		table = t.Name
	}
	if i := slices.IndexFunc(m.feeds, func(f protocol.Feed) bool { return f.Name == w.Name }); i >= 0 {
		f = m.feeds[i]
		c.badIf(f.Table != table && f.Table != w.Put.Table, "the feed has another table")
	} else if w.Drop {
		c.unknown(protocol.CodeNotFound, "feed", w.Name)
	} else {
		c.badIf(w.Name != "" && len(m.feeds) == protocol.MaxFeeds, "too many feeds")
	}
	if w.Expected != f.Cursor && (!w.Drop || w.Expected != "") {
		c.unknown(protocol.CodeCursorMismatch, "cursor", w.Expected)
	}
	f.Table = table
	return f
}

func (c *check) feedReports(t *protocol.Table, w *protocol.FeedWrite, now int64) {
	for _, r := range w.Removals {
		c.report(&protocol.Report{Subject: r.Subject, ReportDate: r.ReportDate, Type: r.Type, DeclareDate: r.DeclareDate}, 0)
		c.badIf(r.After < 0 || r.After > len(w.Put.Reports), "after %d", r.After)
	}
	for _, r := range w.Put.Reports {
		c.badIf(t.Keep != "" && dayOfTime(r.ReportDate).AddDate(0, 0, -cadenceDays(t)).Unix() > now, "a date that is far ahead")
	}
}

// applyRemovals applies the removals of a write, and returns its reports that none of them follows.
func (m *Model) applyRemovals(index uint64, t *protocol.Table, w *protocol.FeedWrite, now int64) (left []protocol.Report) {
	var by *imported
	if len(w.Removals) > 0 && w.Put.Import.Given() {
		by = m.importOf(index, now, w.Put.Import, w.Put.Source, w.Put.Undoable)
	}
	removes := func(r protocol.Removal, o *protocol.Report) bool {
		r.ReportDate, r.DeclareDate.Seconds = storedDate(t, r.ReportDate), storedDeclare(t, r.DeclareDate.Seconds)
		return r.Subject == o.Subject && r.ReportDate == o.ReportDate && cmp.Or(r.Type, t.DefaultReportType) == cmp.Or(o.Type, t.DefaultReportType) &&
			!r.DeclareDate.Before(o.DeclareDate) && !o.DeclareDate.Before(r.DeclareDate)
	}
	for _, r := range w.Removals {
		key := seriesKey{t.Number, strings.Clone(r.Subject)}
		if s := m.series[key]; s != nil {
			if i := slices.IndexFunc(s.reports, func(o protocol.Report) bool { return removes(r, &o) }); i >= 0 && by != nil {
				by.noteRemoved(t.Number, s.reports[i])
			}
			kept := slices.DeleteFunc(slices.Clone(s.reports), func(o protocol.Report) bool { return removes(r, &o) })
			if m.series[key] = (&series{reports: kept, stamp: s.stamp}); len(kept) == 0 {
				delete(m.series, key)
			}
		}
	}
	for i, o := range w.Put.Reports {
		if !slices.ContainsFunc(w.Removals, func(r protocol.Removal) bool { return r.After > i && removes(r, new(inZone(t, o))) }) {
			left = append(left, o)
		}
	}
	return left
}

func (m *Model) recordFeed(f protocol.Feed, w *protocol.FeedWrite, now int64) {
	m.feeds = slices.DeleteFunc(slices.Clone(m.feeds), func(f protocol.Feed) bool { return f.Name == w.Name })
	if w.Drop {
		return
	}
	f.Name, f.Cursor, f.Source = strings.Clone(w.Name), strings.Clone(w.Cursor), cmp.Or(strings.Clone(w.Source), f.Source)
	f.Heartbeat, f.LagMillis, f.SlotBytes, f.Interval = now, w.Status.LagMillis, w.Status.SlotBytes, w.Status.Interval
	if f.Failing = w.Status.Error != ""; f.Failing {
		f.LastError, f.LastErrorAt = strings.Clone(w.Status.Error), now
	} else {
		f.LastSuccess = now
	}
	m.feeds = append(m.feeds, f)
	slices.SortFunc(m.feeds, func(a, b protocol.Feed) int { return strings.Compare(a.Name, b.Name) })
}
