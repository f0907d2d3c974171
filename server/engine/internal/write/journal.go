package write

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// An undoable import appends a step to the journal of a place for each report of another write
// that it changes or removes, and for each subject that it creates or changes. It never reads a
// journal, and a report that it creates needs no step: the list of created reports has it.
//
// Journals are equal on all nodes of a shard, because a record never spans log entries.

// journal is what a draft changes of the journal of a place.
type journal struct {
	records  []store.UndoRecord // to be written
	obsolete []store.UndoRecord // stored records to be deleted: none, or all of them
	// The last record is continued while the log entry and the import's UndoBytes are these.
	index uint64
	end   int
}

// LimitUndo lowers the bytes that are kept to undo one import. It is for tests.
func (w *Writer) LimitUndo(bytes int) { w.maxUndo = bytes }

func (d *draft) journalAt(at place) *journal {
	j := d.journals[at]
	if j == nil {
		j = &journal{}
		d.journals[at] = j
	}
	return j
}

// keeps reports whether the import records steps.
func (i *importer) keeps() bool { return i.record != nil && i.record.Undo == protocol.UndoAvailable }

// keep appends the encoded step in w.step to a journal, unless it exceeds the import's limit.
func (i *importer) keep(table uint32, subject string) {
	d, m := i.d, i.record
	j := d.journalAt(place{m.ID, table, subject})
	if len(j.records) == 0 || j.index != d.index || j.end != m.UndoBytes {
		j.records = append(j.records, store.UndoRecord{Sequence: uint64(m.UndoBytes)})
		m.UndoBytes += store.UndoKeyBytes(subject)
	}
	last := &j.records[len(j.records)-1]
	last.Steps = append(last.Steps, d.w.step...)
	m.UndoBytes += len(d.w.step)
	if j.index, j.end = d.index, m.UndoBytes; m.UndoBytes > i.room {
		d.giveUpUndo(m, protocol.UndoTooLarge)
	}
}

// giveUpUndo drops the journals of an import, since an undo is complete or is rejected.
func (d *draft) giveUpUndo(m *protocol.Import, why protocol.UndoState) {
	d.forgetJournals(m)
	m.Undo, m.UndoBytes = why, 0
}

func (d *draft) forgetJournals(m *protocol.Import) {
	if m.UndoBytes > 0 {
		d.batch.DeleteJournals(m.ID)
		maps.DeleteFunc(d.journals, func(at place, _ *journal) bool { return at.id == m.ID })
	}
}

// forgetTableJournals forgets what imports replaced in a table.
func (d *draft) forgetTableJournals(table uint32) {
	for _, m := range d.next.Imports() {
		if m.UndoBytes > 0 {
			d.batch.DeleteTableJournals(m.ID, table)
		}
	}
	maps.DeleteFunc(d.journals, func(at place, _ *journal) bool { return at.table == table })
}

// keepChange records that r, which has a value for every column, replaces a different report.
func (i *importer) keepChange(r *protocol.Report, old *replaced) {
	w := i.d.w
	n := len(r.Values)
	w.stepValues = slices.Grow(w.stepValues[:0], 2*n)[:2*n]
	step := store.ReportStep{Before: *r, After: *r}
	step.Before.Values, step.After.Values = w.stepValues[:n], w.stepValues[n:]
	for column, after := range r.Values {
		before := old.value(column)
		if sameValue(before, after) {
			before, after = protocol.Missing, protocol.Missing
		}
		step.Before.Values[column], step.After.Values[column] = before, after
	}
	step.Before.Period, step.Before.Year = w.Dictionaries.Periods.All()[old.Period()], old.Year()
	if step.Before.Year == series.YearOf(r.ReportDate) {
		step.Before.Year = 0
	}
	w.step = store.AppendReportStep(w.step[:0], &step)
	i.keep(i.at.table, r.Subject)
}

// noteRemoved notes that the import is about to remove the reports at some positions of a series.
func (i *importer) noteRemoved(slot int, subject string, s series.Cursor, gone []int) error {
	if i.record == nil || len(gone) == 0 {
		return nil
	}
	d := i.d
	own, err := d.createdAt(place{i.at.id, i.at.table, subject})
	if err != nil {
		return err
	}
	residue := d.residueColumns(slot)
	for _, at := range gone {
		if row := own.find(s.Report(at).ID()); row != nil && !row.other {
			continue
		}
		if i.tally(subject).Removed++; i.keeps() {
			step := store.ReportStep{Before: d.reportAt(s, at, subject), Removed: true}
			d.w.stepValues = s.AppendValues(d.w.stepValues[:0], at)
			step.Before.Values = withoutColumns(d.w.stepValues, residue)
			d.w.step = store.AppendReportStep(d.w.step[:0], &step)
			i.keep(i.at.table, subject)
		}
	}
	return nil
}

// subjectNumber is draft.subjectNumber, and records a subject that it creates.
func (i *importer) subjectNumber(key string) uint32 {
	if n, ok := i.d.next.Find(key); ok {
		return n
	}
	i.keepSubject(key, &store.SubjectStep{Created: true})
	i.takeKey(key)
	return i.d.subjectNumber(key)
}

func (i *importer) keepSubject(key string, step *store.SubjectStep) {
	if i.keeps() {
		i.d.w.step = store.AppendSubjectStep(i.d.w.step[:0], key, step)
		i.keep(store.UndoOfSubjects, key)
	}
}

// takeJournal returns the journal of a place, and leaves it empty.
func (d *draft) takeJournal(at place) (records []store.UndoRecord, err error) {
	j := d.journals[at]
	if (j == nil || j.obsolete == nil) && !d.freshImports[at.id] && !d.cleared[at.table] {
		if records, err = d.w.store.Journal(at.id, at.table, at.subject); len(records) > 0 {
			j = d.journalAt(at)
			j.obsolete = slices.Clone(records)
		}
	}
	if j != nil {
		records, j.records = append(records, j.records...), nil
	}
	return records, err
}

// putJournal fills a journal that takeJournal has emptied.
func (d *draft) putJournal(at place, records []store.UndoRecord) {
	if len(records) > 0 {
		j := d.journalAt(at)
		j.records, j.index = records, 0
	}
}

// moveJournals moves what imports replaced of a subject in a table to another key; "" = it is
// forgotten.
func (d *draft) moveJournals(table uint32, from, to string) error {
	for _, m := range d.importsIn(table) {
		if m.UndoBytes == 0 {
			continue
		}
		records, err := d.takeJournal(place{m.ID, table, from})
		if err == nil && to != "" {
			_, err = d.takeJournal(place{m.ID, table, to}) // of an earlier subject with that key
			d.putJournal(place{m.ID, table, to}, records)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// joinJournals is joinCreated for journals: each moved report has the steps that it had.
func (d *draft) joinJournals(m *protocol.Import, table uint32, from, to string, isMoved map[series.ID]bool) error {
	if m.UndoBytes == 0 || table == store.UndoOfSubjects { // the number of a deleted table
		return nil
	}
	var joined []store.UndoRecord
	for _, key := range []string{from, to} {
		records, err := d.takeJournal(place{m.ID, table, key})
		if err != nil {
			return err
		}
		for _, r := range records {
			steps, err := store.DecodeReportSteps(nil, key, r.Steps)
			if err != nil {
				return err
			}
			r.Steps = nil
			for i := range steps {
				if isMoved[d.w.identityOf(&steps[i].Before)] == (key == from) {
					r.Steps = store.AppendReportStep(r.Steps, &steps[i])
				}
			}
			if len(r.Steps) > 0 {
				joined = append(joined, r)
			}
		}
	}
	slices.SortFunc(joined, func(a, b store.UndoRecord) int { return cmp.Compare(a.Sequence, b.Sequence) })
	d.putJournal(place{m.ID, table, to}, joined)
	return nil
}

// readJournals returns all journals of an import, as the draft has them.
func (d *draft) readJournals(id protocol.ImportID) (map[place][]store.UndoRecord, error) {
	return d.readJournalsWith(id, d.w.store.EachUndo)
}

// readTableJournals is readJournals for one table, by subject.
func (d *draft) readTableJournals(id protocol.ImportID, table uint32) (map[string][]store.UndoRecord, error) {
	all, err := d.readJournalsWith(id, func(id protocol.ImportID, visit func(uint32, string, store.UndoRecord)) error {
		return d.w.store.EachTableUndo(id, table, visit)
	})
	bySubject := map[string][]store.UndoRecord{}
	for at, records := range all {
		if at.table == table {
			bySubject[at.subject] = records
		}
	}
	return bySubject, err
}

// decodeSteps returns the steps of a subject's journal, oldest first.
func decodeSteps[S any](subject string, records []store.UndoRecord, decode func([]S, string, []byte) ([]S, error)) (steps []S, err error) {
	for _, r := range records {
		if steps, err = decode(steps, subject, r.Steps); err != nil {
			return nil, err
		}
	}
	return steps, nil
}

// readJournalsWith is readJournals with only those stored records that a function lists.
func (d *draft) readJournalsWith(id protocol.ImportID,
	each func(protocol.ImportID, func(uint32, string, store.UndoRecord)) error) (all map[place][]store.UndoRecord, err error) {
	all = map[place][]store.UndoRecord{}
	if !d.freshImports[id] {
		err = each(id, func(table uint32, subject string, r store.UndoRecord) {
			at := place{id, table, subject}
			if j := d.journals[at]; (j == nil || j.obsolete == nil) && !d.cleared[table] {
				all[at] = append(all[at], r)
			}
		})
	}
	for at, j := range d.journals {
		if at.id == id && len(j.records) > 0 {
			all[at] = append(all[at], j.records...)
		}
	}
	return all, err
}

// flushJournals writes what the draft changed of the journals into the batch.
func (d *draft) flushJournals() {
	for at, j := range d.journals {
		for _, r := range j.obsolete {
			d.batch.DeleteUndo(at.id, at.table, at.subject, r.Sequence)
		}
		for _, r := range j.records {
			d.batch.PutUndo(at.id, at.table, at.subject, r)
		}
	}
}
