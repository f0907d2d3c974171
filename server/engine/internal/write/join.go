package write

import (
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/hidden"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// joinPlan is a checked join (docs/internals/spec/semantics.md, rule 27): all that the remaining
// subject has afterwards.
type joinPlan struct {
	from, to uint32
	subject  protocol.Subject
	versions []protocol.SubjectVersion
	series   []series.Cursor // by slot; no series where the subject that disappears has no reports
}

// checkJoinKeys returns why two keys cannot be joined, whatever data they have.
func checkJoinKeys(rt *model.Root, r *protocol.Rename) error {
	if _, ok := rt.Find(r.To); !ok {
		return protocol.Errorf(protocol.CodeNotFound, "unknown subject %q; a join requires both subjects, a plain rename creates the new key", r.To)
	}
	if r.From == r.To {
		return validate.BadRequest("subject %q cannot be joined with itself", r.To)
	}
	return checkJoinSlots(rt, r)
}

// join merges one existing subject into another. The plan is complete before the first change, so
// a rejected join leaves the draft as it was.
func (d *draft) join(r *protocol.Rename, done *protocol.Removed) error {
	p := joinPlan{series: make([]series.Cursor, d.next.Slots())}
	p.from, _ = d.next.Find(r.From)
	p.to, _ = d.next.Find(r.To)
	var partial []int
	for slot := range p.series {
		if d.next.Partial(slot) && !d.preview {
			partial = append(partial, slot)
			continue
		}
		if err := d.planSeries(&p, slot); err != nil || d.fault != nil {
			return err
		}
	}
	p.subject, p.versions = joinAttributes(d.next.Timeline(p.from), d.next.Timeline(p.to))
	d.inheritKeys(&p.subject, p.from)
	if err := checkAttributeLimits(&p.subject, p.versions); err != nil {
		return err
	}
	for _, slot := range partial {
		if err := d.planShare(&p, slot); err != nil {
			return d.failed(err)
		}
	}
	return d.failed(d.applyJoin(&p, done))
}

// planSeries merges the two series of a table, or returns why they cannot be merged.
func (d *draft) planSeries(p *joinPlan, slot int) error {
	info := d.next.Catalog().Table(slot)
	if info == model.DeletedTable || !d.mayHaveReports(slot, p.from) {
		return nil
	}
	from, err := d.seriesNow(slot, p.from)
	if err != nil || !from.Exists() {
		return d.failed(err)
	}
	to, err := d.seriesNow(slot, p.to)
	if err != nil || !to.Exists() {
		p.series[slot] = from
		return d.failed(err)
	}
	fromKey, toKey := d.next.Subject(p.from).Key, d.next.Subject(p.to).Key
	if first, n := d.collisions(from, to); n > 0 {
		return validate.BadRequest("subjects %q and %q both have the report %s in table %q (colliding reports in that table: %d); import "+
			"the values to keep as those of %[2]q, delete only these duplicates from %[1]q, then join again", fromKey, toKey, d.describeReport(first), info.Name, n)
	}
	total := from.Len() + to.Len()
	if total > protocol.MaxSubjectRows {
		return validate.BadRequest("subject %q would have %d reports in table %q, at most %d are allowed", toKey, total, info.Name,
			protocol.MaxSubjectRows)
	}
	p.series[slot] = d.reader.Open(d.w.editor().Merge(from, to))
	return nil
}

// collisions returns how many identities both series have, and the oldest of them.
func (d *draft) collisions(a, b series.Cursor) (oldest series.Report, n int) {
	for i, j := 0, 0; i < a.Len() && j < b.Len(); {
		switch order := d.w.editor().Compare(a.Report(i), b.Report(j)); {
		case order < 0:
			i++
		case order > 0:
			j++
		default:
			oldest, n = a.Report(i), n+1
			i, j = i+1, j+1
		}
	}
	return oldest, n
}

// describeReport names a report by its identity within a series.
func (d *draft) describeReport(r series.Report) string {
	text := fmt.Sprintf("of %s with type %q", timeText(r.Date), d.w.Dictionaries.Types.All()[r.Type()])
	if r.Declare != series.NoDate {
		text += ", declared " + timeText(r.Declare) + ","
	}
	return text
}

// timeText formats a time as a day, or in RFC 3339 if it has a time of day.
func timeText(seconds int64) string {
	text := protocol.AppendDay(nil, seconds)
	if s := seconds - protocol.DayStart(seconds); s != 0 {
		text = fmt.Appendf(text, "T%02d:%02d:%02dZ", s/3600, s/60%60, s%60)
	}
	return string(text)
}

// applyJoin applies a plan. It fails only if the store does.
func (d *draft) applyJoin(p *joinPlan, done *protocol.Removed) error {
	fromKey, toKey := d.next.Subject(p.from).Key, p.subject.Key
	for slot, joined := range p.series {
		number := d.next.Catalog().Table(slot).Number
		moved, err := d.dropSeries(slot, p.from)
		if err != nil {
			return err
		}
		if err := d.joinCreated(number, fromKey, toKey, moved); err != nil {
			return err
		}
		if !moved.Exists() {
			continue
		}
		d.putSeries(number, toKey, moved, func(int) bool { return true })
		d.moveResidue(slot, p.from, p.to)
		staged := d.table(slot).staged(p.to)
		staged.replace(joined)
		staged.restamp = true
		countSeries(d.tally(fromKey, done), moved)
	}
	d.dropSubject(p.from)
	d.build.DropKeys(map[uint32]bool{p.from: true})
	d.releaseHashSlot(fromKey)
	notes := importer{d: d}
	notes.freeKey(fromKey)
	d.setSubject(p.to, &p.subject, p.versions)
	done.Subjects++
	return d.moveJournals(store.UndoOfSubjects, fromKey, "")
}

// joinCreated gives each moved report the import marks that it had, and no others. Marks outlive
// deleted reports: one that either subject has left over must not make an undo delete a report of
// the other.
func (d *draft) joinCreated(table uint32, from, to string, moved series.Cursor) error {
	isMoved := map[series.ID]bool{}
	if moved.Exists() && len(d.next.Imports()) > 0 {
		for i := range moved.Len() {
			isMoved[moved.Report(i).ID()] = true
		}
	}
	for _, m := range d.importsIn(table) {
		if err := d.joinJournals(m, table, from, to, isMoved); err != nil {
			return err
		}
		source, target := place{m.ID, table, from}, place{m.ID, table, to}
		theirs, err := d.createdAt(source)
		if err != nil {
			return err
		}
		if err := d.replaceCreated(source, nil); err != nil {
			return err
		}
		if !moved.Exists() {
			continue
		}
		own, err := d.createdAt(target)
		if err != nil {
			return err
		}
		joined := slices.DeleteFunc(slices.Clone(own.rows), func(row written) bool { return isMoved[row.ID] })
		for _, row := range theirs.rows {
			if isMoved[row.ID] {
				joined = append(joined, row)
			}
		}
		if err := d.replaceCreated(target, joined); err != nil {
			return err
		}
	}
	return nil
}

// joinAttributes returns the initial attributes and the dated versions of the subject to after a
// join. Each attribute, and each kind of tag, follows from until the day on which to first sets it.
// The topics of a day are those of both. The result is hidden only if to is.
func joinAttributes(from, to *model.Timeline) (protocol.Subject, []protocol.SubjectVersion) {
	theirs, own := from.States()[0], to.States()[0]
	claimed, kinds := nonDefault(own), map[string]bool{}
	claim := func(tags []protocol.Tag) {
		for _, tag := range tags {
			kinds[tag.Kind] = true
		}
	}
	claim(own.Tags)
	s := model.ApplyUpdate(*own, &protocol.SubjectUpdate{Subject: *theirs, Set: nonDefault(theirs) &^ claimed})
	inherited := slices.DeleteFunc(slices.Clone(theirs.Tags), hidden.IsTag)
	s.Topics, s.Tags = model.CloneSorted(slices.Concat(theirs.Topics, own.Topics)), model.ReplaceKinds(inherited, own.Tags)
	versions, later := to.Versions(), to.Versions()
	for _, v := range from.Versions() {
		for ; len(later) > 0 && later[0].Effective.Seconds <= v.Effective.Seconds; later = later[1:] {
			claimed |= later[0].Set
			claim(later[0].Tags)
		}
		u := protocol.SubjectUpdate{Effective: v.Effective, Set: v.Set &^ (claimed | protocol.FieldTopics | protocol.FieldTags),
			Subject: protocol.Subject{Name: v.Name, Status: v.Status, Category: v.Category, FiscalYearEnd: v.FiscalYearEnd}}
		if u.Tags = slices.DeleteFunc(slices.Clone(v.Tags), func(t protocol.Tag) bool { return kinds[t.Kind] }); len(u.Tags) > 0 {
			u.Set |= protocol.FieldTags
		}
		if u.Set != 0 {
			versions = model.WithVersion(versions, &u)
		}
	}
	for _, v := range slices.Concat(from.Versions(), to.Versions()) {
		if day := v.Effective.Seconds; v.Set&protocol.FieldTopics != 0 {
			versions = model.WithVersion(versions, &protocol.SubjectUpdate{Effective: v.Effective, Set: protocol.FieldTopics,
				Subject: protocol.Subject{Topics: slices.Concat(from.At(day).Topics, to.At(day).Topics)}})
		}
	}
	return s, versions
}

// nonDefault returns the single-valued attributes in which s differs from a new subject.
func nonDefault(s *protocol.Subject) (set protocol.SubjectField) {
	fresh := protocol.NewSubject(s.Key)
	for field, differs := range map[protocol.SubjectField]bool{
		protocol.FieldName:          s.Name != fresh.Name,
		protocol.FieldStatus:        s.Status != fresh.Status,
		protocol.FieldListingDate:   s.ListingDate != fresh.ListingDate,
		protocol.FieldCategory:      s.Category != fresh.Category,
		protocol.FieldFiscalYearEnd: s.FiscalYearEnd != fresh.FiscalYearEnd,
	} {
		if differs {
			set |= field
		}
	}
	return set
}
