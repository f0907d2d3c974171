package write

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// importer notes what a Put of an import does. The zero value is that of other Puts.
type importer struct {
	d      *draft
	record *protocol.Import // nil = the Put is of no import
	at     place            // of created
	within *createdBy       // what the import created for the subject of the last report
	counts *protocol.Import // of that subject; see tally
	run    int              // how many reports of that subject follow each other
	room   int              // bytes that the journals of the import may have
}

// importing returns the importer of a Put, and notes its import.
func (d *draft) importing(p *protocol.Put, slot int, time int64) importer {
	table := d.next.Catalog().Table(slot).Number
	im := d.importerOf(p.Import, table, p.Source, p.Undoable, time)
	if im.record != nil {
		im.record.Reports += len(p.Reports)
		im.at = place{id: p.Import, table: table}
	}
	return im
}

// importerOf returns the importer of a write, and notes its import if it has one.
func (d *draft) importerOf(id protocol.ImportID, table uint32, source string, undoable bool, time int64) importer {
	if !id.Given() {
		return importer{d: d}
	}
	m := d.importRecord(id)
	if m == nil {
		d.makeRoom(table)
		m = &protocol.Import{ID: id, Source: strings.Clone(source), Index: d.index, First: time}
		if undoable {
			m.Undo = protocol.UndoAvailable
		}
		list := append(slices.Clone(d.next.Imports()), m)
		slices.SortFunc(list, model.CompareImports)
		d.build.SetImports(list)
		d.ownImports[id] = m
		d.freshImports[id] = true
		d.w.created.begin(id)
	}
	if !undoable && m.Undo == protocol.UndoAvailable {
		d.giveUpUndo(m, protocol.UndoNotRecorded)
	}
	m.Last = max(m.Last, time)
	d.keepFor(id, table)
	d.dropExam(id)
	return importer{d: d, record: m, room: d.undoRoom(id)}
}

// importRecord returns the record of an import as one that may be changed, or nil.
func (d *draft) importRecord(id protocol.ImportID) *protocol.Import {
	if m := d.ownImports[id]; m != nil {
		return m
	}
	i := slices.IndexFunc(d.next.Imports(), func(m *protocol.Import) bool { return m.ID == id })
	if i < 0 {
		return nil
	}
	m := *d.next.Imports()[i]
	list := slices.Clone(d.next.Imports())
	list[i] = &m
	d.build.SetImports(list)
	d.ownImports[id] = &m
	return &m
}

// forgetImport forgets an import and what it created.
func (d *draft) forgetImport(id protocol.ImportID) {
	d.forgetJournals(d.importRecord(id))
	d.build.SetImports(slices.DeleteFunc(slices.Clone(d.next.Imports()), func(m *protocol.Import) bool { return m.ID == id }))
	delete(d.ownImports, id)
	delete(d.freshImports, id)
	d.setTables(id, nil)
	d.dropExam(id)
	d.w.created.forget(id)
	d.w.long.forget(func(at *place) bool { return at.id == id })
	for at := range d.created {
		if at.id == id {
			delete(d.created, at)
		}
	}
	d.batch.DeleteImport(id)
}

// note notes a report of the Put, which is complete and was the last one put into the batch, before
// it is staged. same says whether it equals the report that it replaces.
func (i *importer) note(r *protocol.Report, id series.ID, old *replaced, same bool) (err error) {
	subject, existed := r.Subject, old.exists
	if i.within == nil || i.at.subject != subject {
		i.at.subject, i.counts = subject, i.tally(subject)
		if i.within, err = i.d.extendedAt(i.at); err != nil {
			return err
		}
		i.within.rows = i.d.w.loads.written.grow(i.within.rows, i.run)
	}
	if unread := i.within.unread; unread != nil && unread.mayHave(id.Date) {
		if err := i.d.readCreated(i.at, i.within); err != nil {
			return err
		}
	}
	row := i.within.find(id)
	switch {
	case row == nil && same:
		return nil
	case row == nil:
		i.within.add(written{ID: id})
		row = &i.within.rows[len(i.within.rows)-1]
		row.other = existed
		if existed {
			i.counts.Changed++
		} else {
			i.counts.Created++
		}
	case !existed && row.other: // a report that it created, and was deleted since, counts once
		i.counts.Created++
		row.other = false
	}
	row.sum, i.within.changed = i.d.batch.LastRowSum(), true
	if row.other && !same && i.keeps() {
		i.keepChange(r, old)
	}
	return nil
}

// flushImports writes what the draft changed of the imports into the batch.
func (d *draft) flushImports() {
	if d.flushJournals(); d.assigned {
		d.batch.PutImportTables(d.w.importTables)
	}
	for _, m := range d.ownImports {
		d.batch.PutImport(m)
	}
	var list []store.Created
	for at, c := range d.created {
		if c.changed {
			list = c.list(d.w, list[:0])
			d.storeCreated(at, c, list)
		}
	}
}

// moveCreated moves what imports created and replaced of a subject in a table to another key;
// "" = it is forgotten.
func (d *draft) moveCreated(table uint32, from, to string) error {
	for _, m := range d.importsIn(table) {
		old, err := d.createdAt(place{m.ID, table, from})
		if err != nil {
			return err
		}
		if to != "" { // an undo may have removed a subject of that key, and left its lists
			if err := d.replaceCreated(place{m.ID, table, to}, old.rows); err != nil {
				return err
			}
		}
		if err := d.replaceCreated(place{m.ID, table, from}, nil); err != nil {
			return err
		}
	}
	if table == store.UndoOfSubjects { // the number of a deleted table
		return nil
	}
	return d.moveJournals(table, from, to)
}

// forgetCreated forgets what imports created and replaced in a table.
func (d *draft) forgetCreated(table uint32) {
	d.forgetTableJournals(table)
	for _, m := range d.next.Imports() {
		d.batch.DeleteCreatedTable(m.ID, table)
		d.unassign(m.ID, table)
	}
	for at := range d.created {
		if at.table == table {
			delete(d.created, at)
		}
	}
	d.w.long.forget(func(at *place) bool { return at.table == table })
	d.cleared[table] = true
}

// maxHeldCreated bounds the reports whose lists an undo holds at once, at 40 bytes each.
const maxHeldCreated = 1 << 16

// removeImport removes what an import created and no other write has changed since, and forgets the
// import.
func (d *draft) removeImport(id protocol.ImportID, done *protocol.Removed) error {
	done.Left += d.importRecord(id).Changed
	places, err := d.placesOf(id)
	if err != nil {
		return err
	}
	slices.SortFunc(places, comparePlaces)
	for _, at := range places {
		if err := d.takeBack(at, d.tally(at.subject, done)); err != nil {
			return err
		}
		delete(d.created, at)
	}
	d.forgetImport(id)
	return nil
}

// placesOf returns the places in which an import may have a list of created reports, in any order.
func (d *draft) placesOf(id protocol.ImportID) ([]place, error) {
	if e := d.w.exams[id]; e != nil && e.complete {
		return slices.Collect(maps.Keys(e.findings)), nil
	}
	places, err := d.readImport(id)
	for at := range d.created {
		if at.id == id {
			places = append(places, at)
		}
	}
	return places, err
}

// comparePlaces orders the places of one import like the store's keys, which is the fastest order
// to read and to delete.
func comparePlaces(a, b place) int {
	return cmp.Or(cmp.Compare(a.table, b.table), strings.Compare(a.subject, b.subject))
}

// readImport adds the stored lists of an import to the draft, up to maxHeldCreated reports. It
// returns the places of the others.
func (d *draft) readImport(id protocol.ImportID) (others []place, err error) {
	if d.freshImports[id] {
		return nil, nil
	}
	held := 0
	err = d.w.store.EachCreated(id, func(table uint32, subject string, list []store.Created) error {
		at := place{id, table, subject}
		if d.created[at] != nil || d.cleared[table] {
			return nil
		}
		if held += len(list); held > maxHeldCreated {
			others = append(others, at)
			return nil
		}
		c := &createdBy{}
		c.read(d.w, list)
		d.created[at] = c
		return nil
	})
	return others, err
}

// takeBack removes the reports of a place that are as an import wrote them.
func (d *draft) takeBack(at place, done *protocol.Removed) error {
	slot, ok := d.next.Catalog().SlotOf(at.table)
	if !ok {
		return nil
	}
	n, ok := d.next.Find(at.subject)
	if !ok || d.table(slot).rows(n) == 0 {
		return nil
	}
	s, err := d.seriesNow(slot, n)
	if err != nil || !s.Exists() {
		return err
	}
	gone, changed, err := d.createdIn(at, slot, n, s)
	done.Left += len(changed)
	d.take(slot, n, s, gone, done)
	return err
}

// findCreated returns the positions of the reports that an import created, in ascending order:
// those that are as it wrote them, and the others.
func (d *draft) findCreated(slot int, subject string, by *createdBy, s series.Cursor) (same, changed []int) {
	if !d.preview {
		d.w.compared += len(by.rows)
	}
	residue := d.residueColumns(slot)
	var (
		values  []float64
		scratch []byte
	)
	for _, want := range by.rows {
		if want.other {
			continue
		}
		i := d.w.editor().Find(s, want.ID)
		if i < 0 {
			continue
		}
		r := d.reportAt(s, i, subject)
		values = s.AppendValues(values[:0], i)
		r.Values = withoutColumns(values, residue)
		var sum uint64
		if sum, scratch = store.RowSum(&r, scratch); sum == want.sum {
			same = append(same, i)
		} else {
			changed = append(changed, i)
		}
	}
	slices.Sort(same)
	slices.Sort(changed)
	return same, changed
}
