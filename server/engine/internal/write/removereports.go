package write

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// seriesNow returns the series of a subject as the draft has it, if any. The cursor stays valid for
// the whole draft.
func (d *draft) seriesNow(slot int, number uint32) (series.Cursor, error) {
	edit := d.table(slot)
	s, ok := edit.series[number]
	if !ok {
		s = &staged{base: edit.base.Summary(number)}
	}
	base, err := d.baseOf(slot, number, s)
	if err != nil {
		return series.Cursor{}, err
	}
	defer d.reader.ReleaseAll()
	if len(s.edits) > 0 {
		return d.reader.Open(s.merge(base, d.w.editor())), nil
	}
	return d.reader.Open(base.Detach()), nil
}

// removeReports removes the reports of a table that meet the conditions.
func (d *draft) removeReports(slot int, r *protocol.Remove, done *protocol.Removed) error {
	c, none := d.conditionOf(r)
	switch {
	case none:
		return nil
	case len(r.Subjects) > 0:
		for _, key := range r.Subjects {
			if n, ok := d.next.Find(key); ok {
				if err := d.removeMeeting(slot, n, &c, done); err != nil {
					return err
				}
			}
		}
		return nil
	case c.everything():
		return d.emptyTable(slot, done)
	}
	for n := range d.next.SubjectLimit() {
		if err := d.removeMeeting(slot, n, &c, done); err != nil {
			return err
		}
	}
	return nil
}

// removeMeeting removes the reports of one subject that meet a condition.
func (d *draft) removeMeeting(slot int, n uint32, c *condition, done *protocol.Removed) error {
	if d.table(slot).rows(n) == 0 {
		return nil
	}
	s, err := d.seriesNow(slot, n)
	if err != nil || !s.Exists() {
		return err
	}
	var gone []int
	from, to := s.Between(c.from, c.to)
	switch first, end := int(from), int(to); {
	case first >= end:
	case c.onlyDates():
		gone = positionsOf([]positions{{first, end}}, 0)
	case !c.declared && !c.undeclared && s.Regular(first, end): // they have one type
		if c.meets(s.Report(first)) {
			gone = positionsOf([]positions{{first, end}}, 0)
		}
	default:
		for i := first; i < end; i++ {
			if c.meets(s.Report(i)) {
				gone = append(gone, i)
			}
		}
	}
	d.take(slot, n, s, gone, done)
	return nil
}

// take removes the reports at some positions, in ascending order.
func (d *draft) take(slot int, n uint32, s series.Cursor, gone []int, done *protocol.Removed) {
	if len(gone) == 0 {
		return
	}
	number, key := d.next.Catalog().Table(slot).Number, d.next.Subject(n).Key
	done.Reports += len(gone)
	runs := runsOf(gone, 0)
	for _, run := range runs {
		if done.Values += s.CountValues(run.first, run.end); !d.preview {
			d.deleteRows(number, key, s, run)
		}
	}
	all := len(gone) == s.Len()
	d.rewrite(slot, n, s, s.Date(gone[len(gone)-1]), func(c series.Cursor) *series.Series {
		if all {
			return nil
		}
		return d.w.editor().Apply(c, series.Edit{Removals: positionsOf(runs, 0), Stamp: c.Stamp()})
	})
}

// minRangeRows is the number of rows from which one range tombstone is cheaper than one for each.
// Every range tombstone slows down all reads of the store until it is flushed.
const minRangeRows = 16

// deleteRows deletes a run of reports of a series from the store.
func (d *draft) deleteRows(table uint32, key string, s series.Cursor, run positions) {
	if n := run.end - run.first; n >= minRangeRows {
		from, to := s.Date(run.end-1), s.Date(run.first)
		if first, end := s.Between(from, to); int(end-first) == n { // no report of these dates stays
			d.batch.DeleteRowsWithin(table, key, from, to)
			return
		}
	}
	for i := run.first; i < run.end; i++ {
		r := d.reportAt(s, i, key)
		d.batch.DeleteRow(table, &r)
	}
}

// emptyTable removes all reports of a table: two ranges of keys in the store, whatever their
// number.
func (d *draft) emptyTable(slot int, done *protocol.Removed) error {
	edit := d.table(slot)
	done.Reports += edit.base.ReportCount()
	done.Values += edit.base.ValueCount() - d.inheritedValues(slot)
	for n := range edit.series {
		before := edit.base.Summary(n)
		s, err := d.seriesNow(slot, n)
		if err != nil {
			return err
		}
		now := s.Detach().Summary(0)
		done.Reports += int(now.Reports) - int(before.Reports)
		done.Values += int(now.Values) - int(before.Values)
	}
	d.batch.DeleteTableRows(d.next.Catalog().Table(slot).Number)
	d.build.ClearTable(slot)
	d.dropExams()
	delete(d.tables, slot)
	d.table(slot) // so that the next root gets it
	d.stale[slot], d.everything = true, true
	return nil
}

// reportAt returns report i of a series without its values, as the store has it.
func (d *draft) reportAt(s series.Cursor, i int, key string) protocol.Report {
	r := s.Report(i)
	out := protocol.Report{Subject: key, ReportDate: r.Date, Type: d.w.Dictionaries.Types.All()[r.Type()], DeclareDate: r.DeclareDate(),
		Period: d.w.Dictionaries.Periods.All()[r.Period()], Year: r.Year()}
	if out.Year == series.YearOf(r.Date) {
		out.Year = 0
	}
	return out
}

// putSeries writes all reports of a series, or some of them, to the store.
func (d *draft) putSeries(table uint32, key string, s series.Cursor, which func(i int) bool) {
	if d.preview {
		return
	}
	var values []float64
	for i := range s.Len() {
		if which(i) {
			r := d.reportAt(s, i, key)
			values = s.AppendValues(values[:0], i)
			r.Values = values
			d.batch.PutRow(table, &r)
		}
	}
}
