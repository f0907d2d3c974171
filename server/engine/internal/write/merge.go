package write

import (
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// identityOf returns the identity of a report whose type is resolved. Only the writer calls it.
func (w *Writer) identityOf(r *protocol.Report) series.ID {
	return series.IDOf(r, w.Dictionaries.Types.Intern(r.Type))
}

// fewEdits is the greatest number of edits of a series that are searched one by one.
const fewEdits = 32

// lastEdit returns the last edit of an identity.
func (s *staged) lastEdit(id series.ID) (series.Put, bool) {
	if len(s.edits) == 0 || id.Date > s.latest { // as in files that have the oldest first
		return series.Put{}, false
	}
	if s.last == nil && len(s.edits) <= fewEdits {
		for i := len(s.edits) - 1; i >= 0; i-- {
			if s.edits[i].ID() == id {
				return s.edits[i], true
			}
		}
		return series.Put{}, false
	}
	if s.last == nil {
		s.last = make(map[series.ID]series.Put, 2*len(s.edits))
		for _, edit := range s.edits {
			s.last[edit.ID()] = edit
		}
	}
	edit, ok := s.last[id]
	return edit, ok
}

// columnMerger completes the reports of one Put by what is stored of their identity
// (protocol.Keep).
type columnMerger struct {
	d       *draft
	keep    protocol.Keep
	slot    int
	named   []bool // columns that the Put names
	residue []int  // columns whose stored values do not count

	number uint32 // of the subject whose series is held; several reports of a subject often follow each other
	held   bool
	base   series.Cursor // before this log entry
}

func newColumnMerger(d *draft, plan *putPlan, p *protocol.Put, width int) columnMerger {
	k := columnMerger{d: d, keep: p.Keep, slot: plan.slot, residue: d.residueColumns(plan.slot)}
	if k.keep&protocol.KeepColumns == 0 {
		return k
	}
	k.named = make([]bool, width)
	if len(p.IDs) == 0 && !slices.ContainsFunc(p.Reports, hasValues) {
		return k // a Put of what reports say besides their values names no column
	}
	for _, column := range plan.columns {
		k.named[column] = true
	}
	return k
}

func hasValues(r protocol.Report) bool { return len(r.Values) > 0 }

// close gives back what was read.
func (c *columnMerger) close() {
	if c.held {
		c.d.reader.ReleaseAll()
	}
}

// replaced is the report that one of a Put replaces. The zero value is none.
type replaced struct {
	series.Report
	exists  bool
	values  []float64     // of a report of this log entry, in table order
	base    series.Cursor // of another one
	at      int           // in base
	residue []int         // see columnMerger
}

// value returns the value of a column.
func (r *replaced) value(column int) float64 {
	switch {
	case slices.Contains(r.residue, column):
	case r.base.Exists():
		return r.base.Value(r.at, column)
	case column < len(r.values):
		return r.values[column]
	}
	return protocol.Missing
}

// find returns the report of an identity. It fails where that has to be read from the store and
// cannot.
func (c *columnMerger) find(id series.ID, number uint32, s *staged) (replaced, error) {
	if s.rows() == 0 {
		return replaced{}, nil
	}
	if last, ok := s.lastEdit(id); ok {
		return replaced{Report: last.Report, exists: true, values: last.Values, residue: c.residue}, nil
	}
	i, err := c.stored(id, number, s)
	if err != nil || i < 0 {
		return replaced{}, err
	}
	return replaced{Report: c.base.Report(i), exists: true, base: c.base, at: i, residue: c.residue}, nil
}

// stored returns the place of an identity in the series before this log entry, or -1.
func (c *columnMerger) stored(id series.ID, number uint32, s *staged) (int, error) {
	if err := c.hold(number, s); err != nil || !c.base.Exists() {
		return -1, err
	}
	return c.d.w.editor().Find(c.base, id), nil
}

// same reports whether a report, which is complete, says what the one that it replaces does.
func (c *columnMerger) same(r *protocol.Report, old *replaced) bool {
	if !old.exists {
		return false
	}
	year := r.Year
	if year == 0 {
		year = series.YearOf(r.ReportDate)
	}
	if r.Period != c.d.w.Dictionaries.Periods.All()[old.Period()] || year != old.Year() {
		return false
	}
	for column, v := range r.Values {
		if math.Float64bits(v) != math.Float64bits(old.value(column)) {
			return false
		}
	}
	return true
}

// hold reads the series of a subject as it was before this log entry.
func (c *columnMerger) hold(number uint32, s *staged) (err error) {
	if c.held && c.number == number {
		return nil
	}
	c.close()
	c.number, c.held = number, true
	c.base, err = c.d.baseOf(c.slot, number, s)
	return err
}

// complete gives a report, whose values are in table order, what is kept of the one that it
// replaces.
func (c *columnMerger) complete(r *protocol.Report, old *replaced) {
	if c.keep == 0 || !old.exists {
		return
	}
	if c.keep&protocol.KeepPeriod != 0 && r.Period == "" {
		r.Period = c.d.w.Dictionaries.Periods.All()[old.Period()]
	}
	if c.keep&protocol.KeepYear != 0 && r.Year == 0 {
		r.Year = old.Year()
	}
	for column, named := range c.named {
		if !named {
			r.Values[column] = old.value(column)
		}
	}
}
