package write

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// Preview returns what a Remove or Rename would remove or move now, and changes nothing.
func (w *Writer) Preview(op *protocol.Write) (c Counts, err error) {
	err = w.preview(func(d *draft) error {
		if err := d.write(op); err != nil {
			return err
		}
		op.Removed.Index = d.base.Applied()
		c = Counts{op.Removed, d.share.summed}
		return nil
	})
	return c, err
}

// removal is a checked Remove: the slot of its table and the column of its indicator, where it has
// them.
type removal struct{ slot, column int }

// checkRemove checks a whole Remove before any of it is applied.
func checkRemove(rt *model.Root, r *protocol.Remove) (p removal, err error) {
	if err := checkRemoveFields(r); err != nil {
		return p, err
	}
	switch r.Kind {
	case protocol.RemoveReports, protocol.RemoveIndicator, protocol.RemoveTable, protocol.RemoveExpired:
		if p.slot, err = rt.Catalog().Slot(r.Table); err != nil {
			return p, err
		}
	}
	switch r.Kind {
	case protocol.RemoveReports:
		return p, checkConditions(r)
	case protocol.RemoveExpired:
		return p, checkExpired(rt.Catalog().Table(p.slot), r)
	case protocol.RemoveImport:
		if m := FindImport(rt, r.Import); m == nil {
			err = protocol.Errorf(protocol.CodeNotFound, "unknown import %q; only the newest %d are kept for each table, until they are undone",
				r.Import, protocol.MaxImports)
		} else if r.Undo && rt.Share() == nil { // shards may differ, so their survey checks it
			err = CheckUndo(m)
		}
	case protocol.RemoveIndicator:
		if p.column, err = rt.Catalog().Column(p.slot, r.Indicator); err == nil {
			err = cmp.Or(checkUnused(rt, p.slot, p.column), checkUnread(rt.Catalog(), r, p.slot, p.column))
		}
	case protocol.RemoveTable:
		err = cmp.Or(checkUnused(rt, p.slot, -1), checkNotRowsTable(rt.Catalog(), p.slot), rt.Catalog().CheckDeletion(p.slot, -1))
		if t := rt.Catalog().Table(p.slot); t.Number == 1 {
			err = validate.BadRequest("table %q is number 1, the default for requests that name no table; it cannot be deleted", t.Name)
		}
	}
	return p, err
}

// checkRemoveFields refuses a kind that is not known, and fields that it does not use.
func checkRemoveFields(r *protocol.Remove) error {
	conditions := r.Range != protocol.Range{} || len(r.Types) > 0 || r.Declared != protocol.Range{} || r.Undeclared
	table := r.Kind != protocol.RemoveSubjects && r.Kind != protocol.RemoveImport
	switch {
	case r.Kind < protocol.RemoveReports || r.Kind > protocol.RemoveExpired:
		return validate.BadRequest("remove: unknown kind %d", r.Kind)
	case table && r.Table == "":
		return validate.BadRequest("remove: a table is required")
	case !table && r.Table != "":
		return validate.BadRequest("remove: table %q must not be set for this kind of delete", r.Table)
	case r.Kind != protocol.RemoveReports && conditions:
		return validate.BadRequest("remove: dates and report types must be set only when deleting reports")
	case (r.Kind == protocol.RemoveIndicator) != (r.Indicator != ""):
		return validate.BadRequest("remove: indicator must be set when deleting an indicator, and only then")
	case (r.Kind == protocol.RemoveImport) != r.Import.Given():
		return validate.BadRequest("remove: import must be set when deleting an import, and only then")
	case r.Kind != protocol.RemoveImport && r.Undo:
		return validate.BadRequest("remove: undo must be set only for an import")
	case r.Kind != protocol.RemoveExpired && r.Keep != "":
		return validate.BadRequest("remove: keep must be set only when counting expired reports")
	case r.Kind == protocol.RemoveSubjects && len(r.Subjects) == 0:
		return validate.BadRequest("remove: at least one subject is required")
	case r.Kind > protocol.RemoveSubjects && len(r.Subjects) > 0:
		return validate.BadRequest("remove: subjects must be set only when deleting reports or subjects")
	}
	return checkKeys(r.Subjects)
}

// checkConditions refuses conditions that no report could meet by mistake.
func checkConditions(r *protocol.Remove) error {
	for _, span := range []struct {
		what string
		protocol.Range
	}{{"report date", r.Range}, {"declare date", r.Declared}} {
		if _, _, err := validate.Range(&span.Range); err != nil {
			return validate.BadRequest("remove: %s: %v", span.what, err)
		}
	}
	if r.Undeclared && r.Declared != (protocol.Range{}) {
		return validate.BadRequest("remove: a range of declare dates cannot be combined with selecting reports that have no declare date")
	}
	if len(r.Types) > protocol.MaxWriteRows {
		return validate.BadRequest("remove: %d report types, at most %d are allowed", len(r.Types), protocol.MaxWriteRows)
	}
	return nil
}

// remove applies a Remove, and counts what it removes in w.Removed.
func (d *draft) remove(w *protocol.Write) error {
	r, done := w.Remove, &w.Removed
	p, err := checkRemove(d.next, r)
	if err != nil {
		return err
	}
	switch r.Kind {
	case protocol.RemoveReports:
		err = d.removeReports(p.slot, r, done)
	case protocol.RemoveSubjects:
		err = d.removeSubjects(r.Subjects, done)
	case protocol.RemoveIndicator:
		err = d.removeIndicator(p.slot, p.column, done)
	case protocol.RemoveTable:
		err = d.removeTable(p.slot, done)
	case protocol.RemoveImport:
		if err := d.checkOrder(w); err != nil {
			return err
		}
		if r.Undo {
			err = d.undoImport(r.Import, done)
			break
		}
		if err := d.checkNoKeyTaken(r.Import); err != nil {
			return err
		}
		err = d.removeImport(r.Import, done)
	case protocol.RemoveExpired:
		return d.removeExpired(p.slot, r, done)
	}
	return d.failed(err)
}

// failed notes a failure of the store, after which nothing of the draft counts. It is no outcome of
// the write.
func (d *draft) failed(err error) error {
	if d.fault == nil {
		d.fault = err
	}
	return nil
}

// condition is which reports a Remove takes: those that meet all of it.
type condition struct {
	from, to     int64    // report date
	types        []uint32 // nil = all
	declared     bool     // a declare date from since up to until
	since, until int64
	undeclared   bool
}

// conditionOf returns the condition of a Remove of reports. none says that no report can meet it.
func (d *draft) conditionOf(r *protocol.Remove) (c condition, none bool) {
	c = condition{declared: r.Declared != protocol.Range{}, undeclared: r.Undeclared}
	c.from, c.to, _ = validate.Range(&r.Range)
	c.since, c.until, _ = validate.Range(&r.Declared)
	for _, name := range r.Types {
		if n, ok := d.w.Dictionaries.Types.Find(d.w.Dictionaries.Types.All(), name); ok {
			c.types = append(c.types, n)
		}
	}
	return c, len(r.Types) > 0 && len(c.types) == 0
}

// onlyDates reports whether nothing but the report date decides.
func (c *condition) onlyDates() bool { return c.types == nil && !c.declared && !c.undeclared }

// everything reports whether each report meets the condition.
func (c *condition) everything() bool {
	return c.onlyDates() && c.from == series.Earliest && c.to == series.Latest
}

func (c *condition) meets(r series.Report) bool {
	switch {
	case r.Date < c.from || r.Date > c.to:
		return false
	case c.types != nil && !slices.Contains(c.types, r.Type()):
		return false
	case c.undeclared && r.Declare != series.NoDate:
		return false
	}
	return !c.declared || r.Declare != series.NoDate && r.Declare >= c.since && r.Declare <= c.until
}
