package write

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/logstep"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// An indicator of a large table is deleted by a step Retire, which changes only the catalog. Its
// values stay in the series and in the store as residue, until steps Purge remove them. Invariants:
//
//   - No query returns residue, and no write treats it as a value of a report.
//   - A Purge names its subjects, so all nodes have equal rows at each index. It may be repeated.
//   - Writer.residue includes every series with residue. It is not stored: loading finds them.

// residue has, for each slot, the subjects whose series may have values of deleted indicators.
type residue map[int]*subjectSet

// subjectSet is a set of subject numbers that is not empty.
type subjectSet struct {
	has  []bool
	size int
}

func (s *subjectSet) contains(n uint32) bool { return s != nil && int(n) < len(s.has) && s.has[n] }

func (r residue) add(slot int, n uint32) {
	if r[slot] == nil {
		r[slot] = new(subjectSet)
	}
	if s := r[slot]; !s.contains(n) {
		s.has = append(s.has, make([]bool, max(int(n)+1-len(s.has), 0))...)
		s.has[n] = true
		s.size++
	}
}

func (r residue) remove(slot int, n uint32) {
	if s := r[slot]; s.contains(n) {
		s.has[n] = false
		if s.size--; s.size == 0 {
			delete(r, slot)
		}
	}
}

// retiredColumns returns the columns of a table's deleted indicators.
func retiredColumns(t *protocol.Table) (columns []int) {
	for column := range t.Indicators {
		if t.Indicators[column].Retired {
			columns = append(columns, column)
		}
	}
	return columns
}

// residueColumns returns the columns in which a table may have residue.
func (d *draft) residueColumns(slot int) []int {
	if d.w.residue[slot] == nil {
		return nil
	}
	return retiredColumns(d.next.Catalog().Table(slot))
}

// withoutColumns sets some of a report's values to missing.
func withoutColumns(values []float64, columns []int) []float64 {
	for _, column := range columns {
		if column < len(values) {
			values[column] = protocol.Missing
		}
	}
	return values
}

// noteResidue notes a loaded series if it has residue. The caller must hold mu.
func (l *loading) noteResidue(n uint32, s series.Cursor) {
	if slices.ContainsFunc(l.retired, func(column int) bool { return s.CountColumn(column) > 0 }) {
		l.residue.add(l.slot, n)
	}
}

// moveResidue follows reports that move to another subject.
func (d *draft) moveResidue(slot int, from, to uint32) {
	if !d.preview && d.w.residue[slot].contains(from) {
		d.w.residue.add(slot, to)
	}
}

// retire applies a step Retire.
func (d *draft) retire(r *protocol.Remove) error {
	p, err := checkRemove(d.next, &protocol.Remove{Kind: protocol.RemoveIndicator, Table: r.Table, Indicator: r.Indicator})
	if err != nil {
		return err
	}
	d.retireColumn(p.slot, p.column)
	d.batch.RequireSteps()
	d.dropExams()
	for n := range d.next.SubjectLimit() {
		if d.mayHaveReports(p.slot, n) {
			d.w.residue.add(p.slot, n)
		}
	}
	return nil
}

// purge applies a step Purge, whose table and subjects may be gone. It fails only if the store
// does.
func (d *draft) purge(r *protocol.Remove) error {
	slot, ok := d.next.Catalog().Find(r.Table)
	if !ok {
		return nil
	}
	columns := retiredColumns(d.next.Catalog().Table(slot))
	for _, key := range r.Subjects {
		if n, ok := d.next.Find(key); ok {
			if _, err := d.stripColumns(slot, n, columns); err != nil {
				return err
			}
			d.w.residue.remove(slot, n)
		}
	}
	return nil
}

// NextPurge returns the next step Purge, or nil if this node has no residue.
func (w *Writer) NextPurge() *protocol.Write {
	defer w.noteUnpurged()
	rt := &w.Root.Load().Root
	for slot := 0; slot < rt.Slots() && w.failed == nil; slot++ {
		if w.residue[slot] == nil {
			continue
		}
		if keys := w.nextToPurge(rt, slot); len(keys) > 0 {
			return &protocol.Write{Remove: &protocol.Remove{Kind: logstep.Purge, Table: tableRef(rt.Catalog().Table(slot).Number), Subjects: keys}}
		}
		delete(w.residue, slot) // other writes have removed the remaining series
	}
	return nil
}

// nextToPurge returns the subjects of a step. They are in key order, so that nodes which purge at
// the same time choose the same ones, and only the first step has work to do.
func (w *Writer) nextToPurge(rt *model.Root, slot int) (keys []string) {
	work, left := 0, w.residue[slot]
	for _, n := range rt.AllSubjects() {
		if !left.contains(n) {
			continue
		}
		if sum := rt.Table(slot).Summary(n); sum.Reports > 0 {
			keys = append(keys, rt.Key(n))
			if work += workOf(1, int(sum.Reports), int(sum.Values)); work >= w.stepWork {
				break
			}
		}
	}
	return keys
}

func (w *Writer) noteUnpurged() {
	n := 0
	for _, s := range w.residue {
		n += s.size
	}
	w.unpurged.Store(int64(n))
}

// Unpurged returns the number of series that may have residue. It is safe for concurrent use.
func (w *Writer) Unpurged() int { return int(w.unpurged.Load()) }
