package write

import (
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// removeSubjects removes subjects with all that there is of them. Their numbers stay empty.
func (d *draft) removeSubjects(keys []string, done *protocol.Removed) error {
	dead := map[uint32]bool{}
	for _, key := range keys {
		n, ok := d.next.Find(key)
		if !ok || dead[n] {
			continue
		}
		for slot := range d.next.Slots() {
			s, err := d.dropSeries(slot, n)
			if err != nil {
				return err
			}
			countSeries(d.tally(key, done), s)
			if err := d.moveCreated(d.next.Catalog().Table(slot).Number, d.next.Subject(n).Key, ""); err != nil {
				return err
			}
		}
		if err := d.moveJournals(store.UndoOfSubjects, key, ""); err != nil {
			return err
		}
		d.dropSubject(n)
		d.releaseHashSlot(key)
		dead[n] = true
	}
	if len(dead) > 0 {
		d.build.DropKeys(dead)
	}
	done.Subjects += len(dead)
	return nil
}

// countSeries counts all reports of a series, which may have none.
func countSeries(done *protocol.Removed, s series.Cursor) {
	sum := s.Detach().Summary(0)
	done.Reports += int(sum.Reports)
	done.Values += int(sum.Values)
}

// dropSeries removes the series of a subject in a table and its stamp, and returns it, if there
// was one.
func (d *draft) dropSeries(slot int, n uint32) (series.Cursor, error) {
	info := d.next.Catalog().Table(slot)
	if info == model.DeletedTable || !d.mayHaveReports(slot, n) {
		return series.Cursor{}, nil
	}
	s, err := d.seriesNow(slot, n)
	if err != nil {
		return series.Cursor{}, err
	}
	key := d.next.Subject(n).Key
	d.batch.DeleteRows(info.Number, key)
	d.batch.DeleteStamp(info.Number, key)
	d.table(slot).staged(n).forget()
	return s, nil
}

// mayHaveReports reports whether a subject has reports in a table, or the draft has changed them.
func (d *draft) mayHaveReports(slot int, n uint32) bool {
	if edit := d.tables[slot]; edit != nil && edit.series[n] != nil {
		return true
	}
	return d.next.Table(slot).Summary(n).Reports > 0
}

// dropSubject removes a subject, whose series are gone, from all but the table of keys.
func (d *draft) dropSubject(n uint32) {
	key := d.next.Subject(n).Key
	d.batch.DeleteSubject(key)
	if d.next.ClientNumber(n) != 0 {
		d.batch.DeleteNumber(key)
	}
	d.build.DropSubject(n)
}

// checkRename returns why a subject cannot get another key, or nil.
func checkRename(rt *model.Root, r *protocol.Rename) error {
	if _, ok := rt.Find(r.From); !ok {
		return protocol.Errorf(protocol.CodeNotFound, "unknown subject %q", r.From)
	}
	if err := checkName("subject", r.To); err != nil {
		return err
	}
	if r.Join {
		return checkJoinKeys(rt, r)
	}
	if r.From == r.To {
		return validate.BadRequest("subject %q already has that key", r.To)
	}
	if _, ok := rt.Find(r.To); ok {
		return validate.BadRequest("subject %q already exists; if it is another company, rename it first; "+
			"if both are the same company, merge them with the option join (-join), which cannot be undone", r.To)
	}
	return nil
}

// rename moves a subject with all that there is of it to another key, and so to another number.
func (d *draft) rename(r *protocol.Rename, done *protocol.Removed) error {
	if err := checkRename(d.next, r); err != nil {
		return err
	}
	if d.dropExams(); r.Join {
		return d.join(r, done)
	}
	n, _ := d.next.Find(r.From)
	base, versions := d.next.Attributes(n)
	s := *base
	s.Key = strings.Clone(r.To)
	if s.Name == r.From {
		s.Name = s.Key
	}
	d.inheritKeys(&s, n)
	if err := checkAttributeLimits(&s, versions); err != nil {
		return err
	}
	d.pinBeforeRename(r)
	moved := make([]series.Cursor, d.next.Slots())
	for slot := range moved {
		var err error
		if moved[slot], err = d.dropSeries(slot, n); err != nil {
			return d.failed(err)
		}
	}
	d.dropSubject(n)
	d.build.DropKeys(map[uint32]bool{n: true})
	notes := importer{d: d}
	notes.freeKey(r.From)
	notes.freeKey(r.To)
	d.setHashSlot(s.Key, d.next.HashSlot(r.From))
	d.releaseHashSlot(r.From)
	to := d.addSubject(&s, versions...)
	if err := d.moveJournals(store.UndoOfSubjects, r.From, s.Key); err != nil {
		return d.failed(err)
	}
	for slot, history := range moved {
		number := d.next.Catalog().Table(slot).Number
		if err := d.moveCreated(number, r.From, s.Key); err != nil {
			return d.failed(err)
		}
		if !history.Exists() {
			continue
		}
		d.putSeries(number, s.Key, history, func(int) bool { return true })
		d.moveResidue(slot, n, to)
		staged := d.table(slot).staged(to)
		staged.replace(history)
		staged.restamp = true // by finish, should the series still be there then
		countSeries(d.tally(s.Key, done), history)
	}
	done.Subjects++
	return nil
}

// removeTable removes a table with its reports. Its number and its name are free again.
func (d *draft) removeTable(slot int, done *protocol.Removed) error {
	if err := d.emptyTable(slot, done); err != nil {
		return err
	}
	tables := d.next.Catalog().CopyTables()
	for _, in := range tables[slot].Indicators {
		if !in.Retired {
			done.Indicators++
		}
	}
	d.batch.DeleteTable(tables[slot].Number)
	d.forgetCreated(tables[slot].Number)
	tables[slot] = model.DeletedTable
	d.build.SetCatalog(model.NewCatalog(tables, d.index))
	done.Tables++
	return nil
}
