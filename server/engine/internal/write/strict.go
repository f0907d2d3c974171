package write

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// putStrict applies a Put of protocol.StrictLevel. Its additional effects depend only on the
// reports of one subject, and never add or remove a report date, so all shards agree on the
// outcome.
func (d *draft) putStrict(p *protocol.Put, now int64) error {
	p, err := d.withoutEmptyBars(p)
	if err != nil {
		return err
	}
	if err := d.putRetained(p, now); err != nil {
		return err
	}
	return d.failed(d.removeUndatedCopies(p, now))
}

// isEmptyRow reports whether a row has neither a value nor a declare date.
func isEmptyRow(r protocol.Report) bool {
	return !r.DeclareDate.Given && !slices.ContainsFunc(r.Values, func(v float64) bool { return !protocol.IsMissing(v) })
}

// withoutEmptyBars returns a Put to a daily table without the empty rows of days without trading,
// which would make every window over such a day missing. An empty row stays if it is meant to clear
// values: if it replaces a stored report, or merges into one that keeps another value. Imports
// decide this themselves, and a Put without IDs is stored as it is given.
func (d *draft) withoutEmptyBars(p *protocol.Put) (*protocol.Put, error) {
	c := d.next.Catalog()
	slot, ok := c.Find(p.Table)
	if !ok || c.Table(slot).Cadence != protocol.CadenceDay || p.Import.Given() || len(p.IDs) == 0 || !slices.ContainsFunc(p.Reports, isEmptyRow) {
		return p, nil
	}
	plan, err := checkPut(c, p)
	if err != nil {
		return nil, err
	}
	t := c.Table(slot)
	merger := newColumnMerger(d, &plan, p, len(t.Indicators))
	defer merger.close()
	kept := *p
	kept.Reports = make([]protocol.Report, 0, len(p.Reports))
	for _, r := range p.Reports {
		if isEmptyRow(r) {
			old, err := merger.current(t, &r)
			if err != nil {
				return p, d.failed(err)
			}
			if !old.exists || merger.named != nil && !merger.keepsValue(&old) {
				continue
			}
		}
		kept.Reports = append(kept.Reports, r)
	}
	return &kept, nil
}

// current returns the report that the draft has with the identity of r. It stages nothing.
func (c *columnMerger) current(t *protocol.Table, r *protocol.Report) (replaced, error) {
	types := &c.d.w.Dictionaries.Types
	typ, known := types.Find(types.All(), cmp.Or(r.Type, t.DefaultReportType))
	n, stored := c.d.next.Find(r.Subject)
	if !known || !stored {
		return replaced{}, nil
	}
	edit := c.d.table(c.slot)
	rows := edit.series[n]
	if rows == nil {
		rows = &staged{base: edit.base.Summary(n)}
	}
	id := series.IDOf(r, typ)
	if id.Declare == series.NoDate && !rows.undeclared {
		rows = &staged{base: rows.base, whole: rows.whole, redo: rows.redo} // The edits need no search.
	}
	return c.find(id, n, rows)
}

// keepsValue reports whether a report has a value in a column that the Put does not name.
func (c *columnMerger) keepsValue(r *replaced) bool {
	for column, named := range c.named {
		if !named && !protocol.IsMissing(r.value(column)) {
			return true
		}
	}
	return false
}

// removeUndatedCopies removes each report without a declare date whose values are all in a declared
// version that the Put has just written. The copy would show those values before their publication.
// A copy stays if the same Put or import has written it, so that an export is imported as it is.
func (d *draft) removeUndatedCopies(p *protocol.Put, now int64) error {
	if !slices.ContainsFunc(p.Reports, isDeclared) {
		return nil
	}
	slot, _ := d.next.Catalog().Find(p.Table)
	t := d.next.Catalog().Table(slot)
	copies, err := d.undatedCopies(slot, p)
	if err != nil || len(copies) == 0 {
		return err
	}
	for i := range p.Reports {
		delete(copies, identityIn(t, &p.Reports[i]))
	}
	var removals []protocol.Removal
	for removal, id := range copies {
		own, err := d.hasCreated(place{p.Import, t.Number, removal.Subject}, id)
		if err != nil {
			return err
		}
		if !own {
			removals = append(removals, removal)
		}
	}
	notes := d.importing(&protocol.Put{Import: p.Import, Source: p.Source, Undoable: p.Undoable}, slot, now)
	return d.removeByIdentity(slot, removals, &notes)
}

// undatedCopies returns the undeclared reports whose values are all in a declared report of a Put
// that has been staged.
func (d *draft) undatedCopies(slot int, p *protocol.Put) (copies map[protocol.Removal]series.ID, err error) {
	t := d.next.Catalog().Table(slot)
	merger := columnMerger{d: d, slot: slot, residue: d.residueColumns(slot)}
	defer merger.close()
	for i := range p.Reports {
		r := &p.Reports[i]
		if !r.DeclareDate.Given {
			continue
		}
		undated := protocol.Report{Subject: r.Subject, ReportDate: r.ReportDate, Type: r.Type}
		old, err := merger.current(t, &undated)
		if err != nil {
			return nil, err
		}
		if !old.exists {
			continue
		}
		dated, err := merger.current(t, r)
		if err != nil {
			return nil, err
		}
		if dated.exists && hasValuesOf(&dated, &old, len(t.Indicators)) {
			if copies == nil {
				copies = map[protocol.Removal]series.ID{}
			}
			copies[identityIn(t, &undated)] = old.ID()
		}
	}
	return copies, nil
}

// hasValuesOf reports whether a report has every value of another one.
func hasValuesOf(r, other *replaced, width int) bool {
	for column := range width {
		if v := other.value(column); !protocol.IsMissing(v) && v != r.value(column) {
			return false
		}
	}
	return true
}
