package write

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// tableEdit gathers what one log entry changes in one table, by subject, so that each touched
// series and chunk is copied once however many rows the entry has.
type tableEdit struct {
	base    *model.Table
	series  map[uint32]*staged
	numbers []uint32 // the keys of series; finish sorts them
	pool    *pool[staged]
}

// table returns the edit of a table.
func (d *draft) table(slot int) *tableEdit {
	edit, ok := d.tables[slot]
	if !ok {
		edit = &tableEdit{base: d.next.Table(slot), series: map[uint32]*staged{}, pool: &d.w.loads.staged}
		d.tables[slot] = edit
	}
	return edit
}

// staged is the next state of one series.
type staged struct {
	base  series.Summary // of the series before; zero when there was none or it was deleted in this entry
	whole *series.Series // what replaces that of the root, if not nil
	// redo derives whole from the series of the root, if the draft had no room to hold it.
	redo func(series.Cursor) *series.Series
	// sameBefore, if given, is a date before which whole has the reports of the root's series.
	sameBefore protocol.Instant
	edits      []series.Put
	// latest is the latest report date of edits, if there are any.
	latest int64
	last   map[series.ID]series.Put // the last edit of each identity; nil until there are many and one is asked for
	stamp  protocol.Stamp           // its Create counts without a base only, or where it was given
	given  bool                     // a write gave stamp.Create
	// restamp says that the store does not have the stamp of whole: it comes from edits of this
	// draft.
	restamp bool
	// anywhere says that reports may have come to inherit values at other dates than of edits.
	anywhere bool
	// declared says that the draft has written a report with a declare date.
	declared bool
	// undeclared says that edits has a report without a declare date.
	undeclared bool
	// Of the first settled edits, replaced are known to replace a report (draft.settleRows).
	settled, replaced int
}

func (t *tableEdit) staged(number uint32) *staged {
	s, ok := t.series[number]
	if !ok {
		s = &append(t.pool.take(1), staged{base: t.base.Summary(number)})[0]
		t.series[number], t.numbers = s, append(t.numbers, number)
	}
	return s
}

// reserve sizes an empty edit for the subjects of some reports.
func (t *tableEdit) reserve(reports []protocol.Report) {
	if len(t.series) > 0 || len(reports) <= fewEdits {
		return
	}
	subjects := 0
	for ; len(reports) > 0; subjects++ {
		reports = reports[ofSameSubject(reports):]
	}
	t.series, t.numbers = make(map[uint32]*staged, subjects), make([]uint32, 0, subjects)
}

// rows returns how many rows a subject has at most.
func (t *tableEdit) rows(number uint32) int {
	if s, ok := t.series[number]; ok {
		return s.rows() - s.replaced
	}
	return int(t.base.Summary(number).Reports)
}

func (s *staged) rows() int { return int(s.base.Reports) + len(s.edits) }

func (s *staged) add(r series.Report, values []float64, time int64) {
	if s.rows() == 0 {
		s.stamp.Create = time
	}
	s.stamp.Update = time
	edit := series.Put{Report: r, Values: values}
	if len(s.edits) == 0 || r.Date > s.latest {
		s.latest = r.Date
	}
	s.edits = append(s.edits, edit)
	s.declared, s.undeclared = s.declared || r.Declare != series.NoDate, s.undeclared || r.Declare == series.NoDate
	if s.last != nil {
		s.last[r.ID()] = edit
	}
}

// stampAs takes over the times that a write gives.
func (s *staged) stampAs(p *protocol.Put) {
	if p.CreateTime.Given {
		s.stamp.Create, s.given = p.CreateTime.Seconds, true
	}
	if p.UpdateTime.Given {
		s.stamp.Update = p.UpdateTime.Seconds
	}
}

// forget drops all rows.
func (s *staged) forget() { *s = staged{} }

// replace replaces the staged state by the series of a cursor, which may have none.
func (s *staged) replace(by series.Cursor) {
	whole := by.Detach()
	*s = staged{whole: whole, base: whole.Summary(0), restamp: s.restamp || len(s.edits) > 0, anywhere: true, declared: s.declared}
	if by.Exists() {
		s.stamp = by.Stamp()
	}
}

// rewrite replaces the series of a subject, which seriesNow has returned, by derive(now), and
// returns the result. derive changes no report before the date since. Where memory is short, the
// draft keeps derive instead and calls it again later.
func (d *draft) rewrite(slot int, number uint32, now series.Cursor, since int64, derive func(series.Cursor) *series.Series) series.Cursor {
	edit := d.table(slot)
	_, changed := edit.series[number]
	after, s := d.reader.Open(derive(now)), edit.staged(number)
	since = min(since, s.firstChanged(edit.base.Summary(number).Reports))
	s.replace(after)
	s.sameBefore = protocol.At(since)
	s.anywhere = changed // removing reports or values makes none inherit where none did
	if s.whole != nil && !d.hasRoom(slot, number, s.whole) && !changed {
		s.whole, s.redo = nil, derive
	}
	return after
}

// finish puts all staged series into the next root, and writes their stamps to the batch.
// It fails where a series has to be read from the store and cannot.
//
// It goes by subject number, which is the order of the chunks and mostly that of the store's keys.
func (t *tableEdit) finish(d *draft, slot int) error {
	info := d.next.Catalog().Table(slot)
	next := d.build.EditTable(slot)
	slices.Sort(t.numbers)
	first, declared := int64(series.Latest), false
	for i, number := range t.numbers {
		if i%prefetchedSeries == 0 {
			t.prefetch(t.numbers[i:min(i+prefetchedSeries, len(t.numbers))])
		}
		staged := t.series[number]
		declared = declared || staged.declared
		since := staged.firstChanged(t.base.Summary(number).Reports)
		first = min(first, since)
		base, err := d.baseOf(slot, number, staged)
		if err != nil {
			return err
		}
		after, origins := d.inheriting(slot, number, staged, d.reader.Open(staged.merge(base, d.w.editor())))
		existed := t.base.Summary(number).Reports > 0
		next.Set(number, after, origins, d.next.Applied(), since)
		d.w.lengths.loaded = max(d.w.lengths.loaded, int(next.Table().Summary(number).Reports))
		d.admit(slot, number)
		subject := d.next.Subject(number)
		if subject == nil { // it was removed, and its stamp with it
			d.reader.ReleaseAll()
			continue
		}
		key := subject.Key
		d.w.outdateFindings(info.Number, key, staged)
		switch {
		case !after.Exists() && existed:
			d.batch.DeleteStamp(info.Number, key)
		case after.Exists() && (!base.Exists() || staged.restamp || after.Stamp() != base.Stamp()): // a second may see many writes of a subject
			d.batch.PutStamp(info.Number, key, after.Stamp())
		}
		d.reader.ReleaseAll()
	}
	if declared {
		d.w.Declared.add(info.Number)
	}
	if first != series.Latest {
		d.build.NoteEdit(slot, first)
	}
	return nil
}

// prefetchedSeries is how many series finish prefetches together.
const prefetchedSeries = 16

func (t *tableEdit) prefetch(numbers []uint32) {
	list := make([]*series.Series, 0, prefetchedSeries)
	for _, n := range numbers {
		if s, _ := t.base.Resident(n); s != nil {
			list = append(list, s)
		}
	}
	series.PrefetchHeads(list)
}

// baseOf returns the series that a staged one changes, if there is one.
func (d *draft) baseOf(slot int, number uint32, s *staged) (series.Cursor, error) {
	if s.whole != nil || s.base.Reports == 0 {
		return d.reader.Open(s.whole), nil
	}
	base, err := d.base.OpenSeries(d.reader, slot, number)
	if err != nil {
		return base, err
	}
	if base = d.asFiled(slot, number, base); s.redo == nil {
		return base, nil
	}
	return d.reader.Open(s.redo(base)), nil
}

// editor returns an editor for the report types so far. Only the writer calls it.
func (w *Writer) editor() series.Editor {
	return series.Editor{Shapes: &w.Dictionaries.Shapes, Types: w.Dictionaries.Types.All()}
}

// merge returns base with the edits applied, or nil if no report is left.
func (s *staged) merge(base series.Cursor, editor series.Editor) *series.Series {
	if base.Exists() && !s.given {
		s.stamp.Create = base.Stamp().Create
	}
	return editor.Apply(base, series.Edit{Puts: s.edits, Stamp: s.stamp})
}
