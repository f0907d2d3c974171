package write

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// An undo leaves what later writes have changed, and then forgets its import. If the later write is
// an import, its own undo would bring back the forgotten import's data, and nothing could restore
// what was there before. So a strict undo or delete of an import is rejected until such newer
// imports, its overwriters, have been undone. Only newer imports count, so that the newest can
// always be undone.

// NeedsOrder reports whether a write is rejected while its import has overwriters.
func NeedsOrder(w *protocol.Write) bool {
	return w.Strict() && w.Remove != nil && w.Remove.Kind == protocol.RemoveImport
}

// CheckOrder rejects the undo or delete of an import if one of its overwriters can be undone.
// imports are oldest first, and have the undo states of all shards.
func CheckOrder(r *protocol.Remove, imports []protocol.Import, overwriters []protocol.ImportID) error {
	for _, newer := range slices.Backward(imports) {
		if newer.Undo != protocol.UndoAvailable || !slices.Contains(overwriters, newer.ID) {
			continue
		}
		verb, name := "deleted", newer.ID.String()
		if r.Undo {
			verb = "undone"
		}
		if newer.Source != "" {
			name += " (" + newer.Source + ")"
		}
		return validate.BadRequest("import %s cannot be %s yet: the newer import %s has overwritten some of its changes. Nothing was changed. "+
			"Undo the newer import first (kamaitachi import -undo %s), and repeat it afterwards if you need its data",
			r.Import, verb, name, shellword.Quote(newer.ID.String()))
	}
	return nil
}

// checkOrder is CheckOrder for a full copy. Shards have different journals, so they are asked
// before the write enters the log.
func (d *draft) checkOrder(w *protocol.Write) error {
	if !NeedsOrder(w) || d.next.Share() != nil {
		return nil
	}
	overwriters, err := d.overwriters(w.Remove)
	if err != nil {
		return d.failed(err)
	}
	var imports []protocol.Import
	for _, m := range d.next.Imports() {
		imports = append(imports, *m)
	}
	return CheckOrder(w.Remove, imports, overwriters)
}

// Overwriters returns the overwriters that this shard's records show for the import of a Remove.
func (w *Writer) Overwriters(r *protocol.Remove) (ids []protocol.ImportID, err error) {
	err = w.preview(func(d *draft) error {
		ids, err = d.overwriters(r)
		return err
	})
	return ids, err
}

func (d *draft) overwriters(r *protocol.Remove) (ids []protocol.ImportID, err error) {
	tables := []uint32{store.UndoOfSubjects}
	for slot := range d.next.Slots() {
		tables = append(tables, d.next.Catalog().Table(slot).Number)
	}
	for _, table := range tables {
		imports := d.importsIn(table)
		at := slices.IndexFunc(imports, func(m *protocol.Import) bool { return m.ID == r.Import })
		if at < 0 || at == len(imports)-1 {
			continue
		}
		older := olderImport{d: d, id: r.Import, table: table}
		if r.Undo { // A delete reverses no step.
			if older.journals, err = d.readTableJournals(r.Import, table); err != nil {
				return nil, err
			}
		}
		for _, newer := range imports[at+1:] {
			if slices.Contains(ids, newer.ID) {
				continue
			}
			overwritten, err := older.isOverwrittenBy(newer.ID)
			if err != nil {
				return nil, err
			}
			if overwritten {
				ids = append(ids, newer.ID)
			}
		}
	}
	return ids, d.fault
}

// olderImport is what the import of a Remove has done in one table, or to the attributes.
type olderImport struct {
	d        *draft
	id       protocol.ImportID
	table    uint32
	journals map[string][]store.UndoRecord // The keys are subjects.
}

// isOverwrittenBy compares the subjects for which either import has a journal. Imports that only
// create reports have none, and cost nothing.
func (o *olderImport) isOverwrittenBy(newer protocol.ImportID) (bool, error) {
	journals, err := o.d.readTableJournals(newer, o.table)
	if err != nil {
		return false, err
	}
	for subject, records := range journals {
		compare := o.hasReplacedReports
		if o.table == store.UndoOfSubjects {
			compare = o.hasReplacedAttributes
		}
		if found, err := compare(subject, records); found || err != nil {
			return found, err
		}
	}
	if o.table == store.UndoOfSubjects {
		return false, nil
	}
	for subject, records := range o.journals {
		steps, err := decodeSteps(subject, records, store.DecodeReportSteps)
		if err != nil {
			return false, err
		}
		removals := slices.DeleteFunc(steps, func(s store.ReportStep) bool { return !s.Removed })
		if found, err := o.d.hasCreatedAny(place{newer, o.table, subject}, removals); found || err != nil {
			return found, err
		}
	}
	return false, nil
}

// hasReplacedReports reports whether a newer import's journal replaces a report that the older
// import created, or a value that it wrote.
func (o *olderImport) hasReplacedReports(subject string, journal []store.UndoRecord) (bool, error) {
	newerSteps, err := decodeSteps(subject, journal, store.DecodeReportSteps)
	if err != nil {
		return false, err
	}
	olderSteps, err := decodeSteps(subject, o.journals[subject], store.DecodeReportSteps)
	if err != nil {
		return false, err
	}
	changes := map[series.ID][]*store.ReportStep{}
	for i := range olderSteps {
		if step := &olderSteps[i]; !step.Removed {
			id := o.d.w.identityOf(&step.Before)
			changes[id] = append(changes[id], step)
		}
	}
	slot, _ := o.d.next.Catalog().SlotOf(o.table)
	indicators := o.d.next.Catalog().Table(slot).Indicators
	for i := range newerSteps {
		for _, older := range changes[o.d.w.identityOf(&newerSteps[i].Before)] {
			if replacesValue(older, &newerSteps[i], indicators) {
				return true, nil
			}
		}
	}
	return o.d.hasCreatedAny(place{o.id, o.table, subject}, newerSteps)
}

// hasCreatedAny reports whether the import of a place has created the report of one of the steps.
func (d *draft) hasCreatedAny(at place, steps []store.ReportStep) (bool, error) {
	if len(steps) == 0 {
		return false, nil
	}
	if d.created[at] == nil { // The lists of all subjects together may not fit into memory.
		defer delete(d.created, at)
	}
	list, err := d.createdAt(at)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(steps, func(s store.ReportStep) bool {
		row := list.find(d.w.identityOf(&s.Before))
		return row != nil && !row.other
	}), nil
}

// replacesValue reports whether a newer step changes or removes a value, a period or a year that an
// older change of the same report wrote.
func replacesValue(older, newer *store.ReportStep, indicators []protocol.Indicator) bool {
	replaces := func(same func(a, b *protocol.Report) bool) bool {
		return !same(&older.Before, &older.After) && same(&older.After, &newer.Before) && (newer.Removed || !same(&newer.Before, &newer.After))
	}
	for column := range indicators {
		same := func(a, b *protocol.Report) bool {
			return sameValue(valueAt(a.Values, column), valueAt(b.Values, column))
		}
		if !indicators[column].Retired && replaces(same) {
			return true
		}
	}
	return replaces(func(a, b *protocol.Report) bool { return a.Period == b.Period }) ||
		replaces(func(a, b *protocol.Report) bool { return a.Year == b.Year })
}

// hasReplacedAttributes reports whether a newer import's journal replaces an attribute that the
// older import wrote.
func (o *olderImport) hasReplacedAttributes(subject string, journal []store.UndoRecord) (bool, error) {
	newerSteps, err := decodeSteps(subject, journal, store.DecodeSubjectSteps)
	if err != nil {
		return false, err
	}
	olderSteps, err := decodeSteps(subject, o.journals[subject], store.DecodeSubjectSteps)
	for i := range olderSteps {
		for j := range newerSteps {
			if replacesAttribute(&olderSteps[i], &newerSteps[j]) {
				return true, nil
			}
		}
	}
	return false, err
}

// replacesAttribute is replacesValue for the steps of a subject.
func replacesAttribute(older, newer *store.SubjectStep) bool {
	replaces := func(same func(a, b *store.Attributes) bool) bool {
		return !same(&older.Before, &older.After) && same(&older.After, &newer.Before) && !same(&newer.Before, &newer.After)
	}
	for _, kind := range kindsOf(older.Before.Tags, older.After.Tags) {
		if replaces(func(a, b *store.Attributes) bool { return slices.Equal(tagsOf(a.Tags, kind), tagsOf(b.Tags, kind)) }) {
			return true
		}
	}
	for _, version := range slices.Concat(older.Before.Versions, older.After.Versions) {
		day := version.Effective.Seconds
		same := func(a, b *store.Attributes) bool {
			return slices.EqualFunc(versionOn(a.Versions, day), versionOn(b.Versions, day), sameVersion)
		}
		if replaces(same) {
			return true
		}
	}
	return replaces(func(a, b *store.Attributes) bool { return a.Name == b.Name }) ||
		replaces(func(a, b *store.Attributes) bool { return a.Status == b.Status }) ||
		replaces(func(a, b *store.Attributes) bool { return a.ListingDate == b.ListingDate }) ||
		replaces(func(a, b *store.Attributes) bool { return a.Category == b.Category }) ||
		replaces(func(a, b *store.Attributes) bool { return a.FiscalYearEnd == b.FiscalYearEnd }) ||
		replaces(func(a, b *store.Attributes) bool { return slices.Equal(a.Topics, b.Topics) })
}
