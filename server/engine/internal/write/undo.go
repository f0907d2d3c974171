package write

import (
	"maps"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// CheckUndo rejects the undo of an import that has no complete journal.
func CheckUndo(m *protocol.Import) error {
	if m.Undo == protocol.UndoAvailable {
		return nil
	}
	return validate.BadRequest("import %s cannot be undone: %s. Nothing was changed. Deleting the import (delete -import) removes the %d "+
		"reports that it created; only a backup restores the %d that it changed, the %d that it removed, and attributes of subjects",
		m.ID, m.Undo.Reason(), m.Created, m.Changed, m.Removed)
}

// undoImport undoes an import and forgets it (docs/internals/spec/semantics.md, "Undoing an
// import"). The outcome for a subject depends only on that subject's data.
func (d *draft) undoImport(id protocol.ImportID, done *protocol.Removed) error {
	u, err := d.undoAllReports(id, done)
	if err != nil {
		return err
	}
	if err := d.undoSubjects(u.subjects, u.journals, done); err != nil {
		return err
	}
	if d.forgetImport(id); d.preview {
		return nil
	}
	c := d.next.Catalog()
	for slot := range d.next.Slots() {
		if _, ok := u.oldest[slot]; !ok && d.next.Partial(slot) { // another shard may have restored the newest report
			u.oldest[slot] = series.Latest
		}
	}
	// Slots differ between nodes, and all must spend the batch of the entry on the same table.
	for _, slot := range slices.SortedFunc(maps.Keys(u.oldest), c.CompareSlots) {
		if c.Table(slot).Keep != "" {
			r := d.retained(slot)
			r.floor = min(r.floor, u.oldest[slot])
			d.expire(slot)
		}
	}
	return nil
}

// importUndo is an undo whose reports are done.
type importUndo struct {
	journals map[place][]store.UndoRecord
	subjects []place       // that the import has created or changed, in key order
	oldest   map[int]int64 // restored report date, by slot
}

// undoAllReports undoes an import in all tables.
func (d *draft) undoAllReports(id protocol.ImportID, done *protocol.Removed) (u importUndo, err error) {
	if u.journals, err = d.readJournals(id); err != nil {
		return u, err
	}
	places, err := d.placesOf(id)
	if err != nil {
		return u, err
	}
	places = slices.AppendSeq(places, maps.Keys(u.journals))
	slices.SortFunc(places, comparePlaces)
	u.oldest = map[int]int64{}
	for _, at := range slices.Compact(places) {
		if at.table != store.UndoOfSubjects {
			if err := d.undoReports(at, u.journals[at], u.oldest, d.tally(at.subject, done)); err != nil {
				return u, err
			}
		} else if len(u.journals[at]) > 0 {
			u.subjects = append(u.subjects, at)
		}
		delete(d.created, at)
	}
	return u, nil
}

// reversal is a report while the steps of an import are reversed, newest first.
type reversal struct {
	protocol.Report
	at      int // in the series; -1 = it is not there
	exists  bool
	blocked bool // a later write created or deleted the report, so earlier steps are about another one
	left    bool // a step was not reversed, or not all of it
}

// reverse reverses one step, as far as the report still is as the step left it.
func (r *reversal) reverse(step *store.ReportStep, indicators []protocol.Indicator) {
	if r.blocked = r.blocked || r.exists == step.Removed; r.blocked {
		r.left = true
		return
	}
	if step.Removed {
		r.Report, r.exists = step.Before, true
	} else {
		revert(&r.Period, step.Before.Period, step.After.Period, &r.left)
		revert(&r.Year, step.Before.Year, step.After.Year, &r.left)
	}
	r.Values = widened(r.Values, len(indicators))
	for column := range indicators {
		before, after := valueAt(step.Before.Values, column), valueAt(step.After.Values, column)
		switch {
		case indicators[column].Retired:
			r.Values[column] = protocol.Missing
		case step.Removed || sameValue(before, after):
		case sameValue(r.Values[column], after):
			r.Values[column] = before
		default:
			r.left = true
		}
	}
}

// revert reverses a change of a field. If it has been changed again, it sets left instead.
func revert[T comparable](field *T, before, after T, left *bool) {
	switch {
	case before == after:
	case *field == after:
		*field = before
	default:
		*left = true
	}
}

func valueAt(values []float64, column int) float64 {
	if column < len(values) {
		return values[column]
	}
	return protocol.Missing
}

func sameValue(a, b float64) bool { return math.Float64bits(a) == math.Float64bits(b) }

// placeUndo is the undo of an import in one table and subject.
type placeUndo struct {
	slot    int
	subject uint32
	known   bool // the subject exists
	series  series.Cursor
	gone    []int // positions of the reports that the import created, ascending
	changed []int // likewise, of those that have been changed since
}

// undoReports undoes an import in one place. It lowers oldest to the dates that it restores.
func (d *draft) undoReports(at place, records []store.UndoRecord, oldest map[int]int64, done *protocol.Removed) (err error) {
	var u placeUndo
	var ok bool
	if u.slot, ok = d.next.Catalog().SlotOf(at.table); !ok {
		return nil
	}
	if u.subject, u.known = d.next.Find(at.subject); u.known {
		if u.series, err = d.seriesNow(u.slot, u.subject); err != nil {
			return err
		}
	}
	if u.gone, u.changed, err = d.createdIn(at, u.slot, u.subject, u.series); err != nil {
		return err
	}
	reversals, err := d.reverseSteps(&u, at.subject, records)
	if err != nil {
		return err
	}
	restored := d.settle(&u, reversals, done)
	d.take(u.slot, u.subject, u.series, u.gone, done)
	for _, r := range restored {
		rows := d.table(u.slot).staged(u.subject)
		if !d.preview {
			d.batch.PutRow(at.table, r)
		}
		rows.add(d.w.reportOf(r), r.Values, d.w.time)
		d.longest = max(d.longest, rows.rows())
		if date, ok := oldest[u.slot]; !ok || r.ReportDate < date {
			oldest[u.slot] = r.ReportDate
		}
	}
	done.Restored += len(restored)
	return nil
}

// reverseSteps returns the reports that a journal is about, with its steps reversed. Those that the
// import created count as removed beforehand.
func (d *draft) reverseSteps(u *placeUndo, subject string, records []store.UndoRecord) (list []reversal, err error) {
	steps, err := decodeSteps(subject, records, store.DecodeReportSteps)
	if err != nil {
		return nil, err
	}
	indicators := d.next.Catalog().Table(u.slot).Indicators
	positions := make(map[series.ID]int, len(steps)) // in list
	for i := len(steps) - 1; i >= 0; i-- {
		id := d.w.identityOf(&steps[i].Before)
		if _, ok := positions[id]; !ok {
			r := reversal{at: -1}
			if u.series.Exists() {
				r.at = d.w.editor().Find(u.series, id)
			}
			_, r.blocked = slices.BinarySearch(u.changed, r.at)
			if _, gone := slices.BinarySearch(u.gone, r.at); r.at >= 0 && !gone {
				r.Report, r.exists = d.reportAt(u.series, r.at, subject), true
				r.Values = u.series.AppendValues(make([]float64, 0, len(indicators)), r.at)
			}
			r.blocked = r.blocked || !u.known
			positions[id], list = len(list), append(list, r)
		}
		list[positions[id]].reverse(&steps[i], indicators)
	}
	return list, nil
}

// settle returns the reports to write, removes them from u.gone, and counts those that are left.
func (d *draft) settle(u *placeUndo, reversals []reversal, done *protocol.Removed) (restored []*protocol.Report) {
	stays := map[int]bool{}
	room := protocol.MaxSubjectRows + len(u.gone)
	if u.series.Exists() {
		room -= u.series.Len()
	}
	for i := range reversals {
		if r := &reversals[i]; r.exists && r.at >= 0 {
			if _, gone := slices.BinarySearch(u.gone, r.at); gone { // the import removed it, and created it again
				stays[r.at] = true
			}
		}
	}
	room -= len(stays)
	done.Left += len(u.changed)
	for i := range reversals {
		r := &reversals[i]
		switch {
		case !r.exists, r.at >= 0 && d.stores(u, r.at, &r.Report):
		case r.at >= 0:
			restored = append(restored, &r.Report)
		case room > 0:
			restored, room = append(restored, &r.Report), room-1
		default:
			r.left = true
		}
		if _, counted := slices.BinarySearch(u.changed, r.at); r.left && !counted {
			done.Left++
		}
	}
	if len(stays) > 0 {
		u.gone = slices.DeleteFunc(u.gone, func(at int) bool { return stays[at] })
	}
	return restored
}

// stores reports whether report i of a series equals r, which has a value for every column.
func (d *draft) stores(u *placeUndo, i int, r *protocol.Report) bool {
	s, indicators := u.series, d.next.Catalog().Table(u.slot).Indicators
	if stored := d.reportAt(s, i, r.Subject); stored.Period != r.Period || stored.Year != r.Year {
		return false
	}
	for column, v := range r.Values {
		if !sameValue(v, s.Value(i, column)) && !indicators[column].Retired {
			return false
		}
	}
	return true
}
