package write

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/logstep"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// Which imports are kept must be equal on all nodes, so the rule changes at an index of the log:
//
//   - Before the first step Assign, as in release 0.2.0: the newest protocol.MaxImports.
//   - From then on, that many for each table. An import stays while any table keeps it. Those
//     without a table count as one more table. Beyond protocol.MaxKeptImports in all, the table
//     with the most gives up its oldest.
const (
	noTable = store.UndoOfSubjects
	// assignFrom is the number of imports from which a node changes the rule. It is below the
	// limit because several imports may begin at once.
	assignFrom = protocol.MaxImports - 4
)

// importOf returns the import of a write, if any, and its table as the write names it.
func importOf(w *protocol.Write) (id protocol.ImportID, table string, hasTable bool) {
	if p := PutOf(w); p != nil {
		return p.Import, p.Table, true
	}
	if w.Subjects != nil {
		id = w.Subjects.Import
	}
	return id, "", false
}

// FindImport returns the record of an import, or nil.
func FindImport(rt *model.Root, id protocol.ImportID) *protocol.Import {
	if i := slices.IndexFunc(rt.Imports(), func(m *protocol.Import) bool { return m.ID == id }); i >= 0 {
		return rt.Imports()[i]
	}
	return nil
}

// MayDisplace reports whether a write begins an import while so many are kept that it needs
// Assignments.
func MayDisplace(rt *model.Root, w *protocol.Write) bool {
	id, _, _ := importOf(w)
	return id.Given() && len(rt.Imports()) >= assignFrom && FindImport(rt, id) == nil
}

// Assignments returns the steps that change the rule before a write that begins an import. There
// are none if it has changed, or if all imports are of the write's table, so that both rules agree.
// An import that left no record of a report in this store gets no table.
func (w *Writer) Assignments(op *protocol.Write) (steps []*protocol.Write, err error) {
	if w.importTables != nil {
		return nil, nil
	}
	rt, own, others := w.Root.Load(), uint32(noTable), false
	_, ref, hasTable := importOf(op)
	if slot, ok := rt.Catalog().Find(ref); ok && hasTable {
		own = rt.Catalog().Table(slot).Number
	}
	for _, m := range rt.Imports() {
		tables, err := w.store.TablesWithRecords(m.ID)
		if err != nil {
			return nil, err
		}
		if tables = slices.DeleteFunc(tables, func(t uint32) bool { return t == noTable }); len(tables) == 0 {
			tables = []uint32{noTable}
		}
		for _, table := range tables {
			others = others || table != own || table == noTable
			steps = append(steps, &protocol.Write{Remove: &protocol.Remove{Kind: logstep.Assign, Import: m.ID, Table: tableRef(table)}})
		}
	}
	if !others {
		return nil, nil
	}
	return steps, nil
}

// assign applies a step Assign, whose import and table may be gone.
func (d *draft) assign(r *protocol.Remove) {
	if d.w.importTables == nil {
		d.w.importTables, d.assigned = store.ImportTables{}, true
	}
	if slot, ok := d.next.Catalog().Find(r.Table); ok && FindImport(d.next, r.Import) != nil {
		d.keepFor(r.Import, d.next.Catalog().Table(slot).Number)
	}
}

// importsByTable returns the imports that each table keeps, oldest first.
func (d *draft) importsByTable() map[uint32][]protocol.ImportID {
	all := map[uint32][]protocol.ImportID{}
	for _, m := range d.next.Imports() {
		tables := d.w.importTables[m.ID]
		if len(tables) == 0 {
			tables = []uint32{noTable}
		}
		for _, table := range tables {
			all[table] = append(all[table], m.ID)
		}
	}
	return all
}

// makeRoom precedes the first write of an import, which is to a table or to noTable.
func (d *draft) makeRoom(table uint32) {
	if d.w.importTables == nil {
		if len(d.next.Imports()) >= protocol.MaxImports {
			d.forgetImport(d.next.Imports()[0].ID)
		}
		return
	}
	if table == noTable { // it does not count yet, since it may go on to write reports
		d.trimImports(noTable, protocol.MaxImports)
	}
	for all := d.importsByTable(); len(d.next.Imports()) >= protocol.MaxKeptImports; {
		fullest := table // among equals the import's own, or else that of the lowest number
		for t, ids := range all {
			if n := len(all[fullest]); len(ids) > n || len(ids) == n && fullest != table && t < fullest {
				fullest = t
			}
		}
		d.displace(all[fullest][0], fullest)
		all[fullest] = all[fullest][1:]
	}
}

// keepFor notes that an import writes to a table.
func (d *draft) keepFor(id protocol.ImportID, table uint32) {
	if all := d.w.importTables; all != nil && table != noTable && !slices.Contains(all[id], table) {
		d.trimImports(table, protocol.MaxImports-1)
		d.setTables(id, append(all[id], table))
	}
}

// trimImports leaves a table its newest imports.
func (d *draft) trimImports(table uint32, keep int) {
	for ids := d.importsByTable()[table]; len(ids) > keep; ids = ids[1:] {
		d.displace(ids[0], table)
	}
}

// displace takes an import from a table, and forgets it unless another table keeps it.
func (d *draft) displace(id protocol.ImportID, table uint32) {
	if d.unassign(id, table); len(d.w.importTables[id]) == 0 {
		d.forgetImport(id)
	}
}

func (d *draft) unassign(id protocol.ImportID, table uint32) {
	d.setTables(id, slices.DeleteFunc(slices.Clone(d.w.importTables[id]), func(t uint32) bool { return t == table }))
}

func (d *draft) setTables(id protocol.ImportID, tables []uint32) {
	if d.preview || d.w.importTables == nil {
		return
	}
	if d.w.importTables[id], d.assigned = tables, true; len(tables) == 0 {
		delete(d.w.importTables, id)
	}
}

// undoRoom returns how many bytes the journals of an import may have. An import never takes room
// from another: sizes differ between shards, so that one's undo might then work on only some.
// protocol.MaxImports imports cannot reach the total, so the earlier rule is not affected.
func (d *draft) undoRoom(id protocol.ImportID) int {
	room := protocol.MaxTotalUndoBytes / protocol.MaxUndoBytes * d.w.maxUndo
	for _, m := range d.next.Imports() {
		if m.ID != id {
			room -= m.UndoBytes
		}
	}
	return min(room, d.w.maxUndo)
}

// importsIn returns the imports that may have lists or journals in a table.
func (d *draft) importsIn(table uint32) (list []*protocol.Import) {
	if d.recorded == nil {
		d.recorded = map[protocol.ImportID][]uint32{}
	}
	for _, m := range d.next.Imports() {
		tables, ok := d.recorded[m.ID]
		if !ok && d.fault == nil {
			tables, d.fault = d.w.store.TablesWithRecords(m.ID)
			d.recorded[m.ID] = tables
		}
		if d.ownImports[m.ID] != nil || slices.Contains(tables, table) {
			list = append(list, m)
		}
	}
	return list
}
