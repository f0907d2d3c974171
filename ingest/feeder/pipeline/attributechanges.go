package pipeline

import (
	"context"
	"fmt"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/importer/members"
)

// attributeChanges applies the changes of a source without reports. Where a subject may have
// several rows, a change only says which subject to read again.
type attributeChanges struct {
	batch  *Batch
	unites bool          // see Feed.unitesRows
	reread bool          // rows are those of the next changes that are stored
	rows   []members.Row // all rows of their subjects, and maybe of others
	badIDs []string      // of the bad rows among them, if the feed hides subjects
}

// unitesRows reports whether a subject may have several rows, whose topics and tags add up.
func (f *Feed) unitesRows(p *Plan) bool {
	return !p.HasReports() && f.ID == "" && p.Attributes().Set&members.ListFields != 0
}

// field returns the field that selects the rows of a subject; -1 = there is no single such field.
func (a *attributeChanges) field() int {
	if p := a.batch.plan; p.keyTag != "" {
		return p.Key[0]
	}
	return a.batch.plan.subjectField()
}

// originOf returns the origin of a changed row.
func (a *attributeChanges) originOf(row *dataset.Row) origin {
	b, f := a.batch, a.batch.feed
	unites := !b.Unique && a.unites
	needsAll := unites || b.Unindexed || f.Members || f.repeats.watched() || b.mapped.Effective.Given
	if !needsAll {
		return origin{}
	}
	return origin{unsure: true, key: b.plan.spelling(row, a.field())}
}

// areLists reports whether the source has a whole list for each date. A row with a new date then
// ends the memberships of other subjects, so a change concerns all of them.
func (a *attributeChanges) areLists() bool { return a.batch.feed.MemberDays.AsOf != "" }

// read reads the rows of the subjects of some changes.
func (a *attributeChanges) read(ctx context.Context, changes []Change) error {
	b, subjects := a.batch, map[string]bool{}
	for i := range changes {
		subjects[changes[i].key] = true
	}
	filter := b.plan.among(a.field(), subjects)
	if a.areLists() {
		filter = &source.Filter{}
	}
	a.rows, a.badIDs = nil, nil
	err := b.eachRow(ctx, filter, func(row *dataset.Row) {
		bad, usable := b.plan.convert(row, &b.record)
		if bad != nil { // a change of another row has cleared it
			b.feed.bad.add(b.feed.Hash.fields(row, b.plan.Key), bad)
		}
		if usable {
			a.rows = append(a.rows, b.plan.rowOf(&b.record))
		} else if id, ok := b.badRowID(row); ok {
			a.badIDs = append(a.badIDs, id)
		}
	})
	if err != nil {
		return fmt.Errorf("read the other rows of a subject: %w", err)
	}
	a.reread = true
	return nil
}

// changedSubject is a subject that some changes concern.
type changedSubject struct {
	name     string // its key or ID, as the changes have it
	removals []Change
	rows     []members.Row // after the changes
	repeated repeat
}

// subjectsOf groups changes by subject.
func (a *attributeChanges) subjectsOf(changes []Change) (all []*changedSubject) {
	f, byKey := a.batch.feed, map[string]*changedSubject{}
	keyOf := f.Keys.Of
	if f.ID != "" { // a new ID has no key yet
		keyOf = func(id string) string { return id }
	}
	for _, c := range changes {
		key := keyOf(c.subject.Key)
		if byKey[key] == nil {
			byKey[key] = &changedSubject{name: c.subject.Key}
			all = append(all, byKey[key])
		}
		if s := byKey[key]; c.removes {
			s.removals, s.rows = append(s.removals, c), nil
		} else if !a.reread {
			s.rows = append(s.rows, members.Row{SubjectUpdate: *c.subject, Delisted: c.delisted})
		}
	}
	for _, row := range a.rows {
		key := keyOf(row.Key)
		if byKey[key] == nil && a.areLists() {
			byKey[key] = &changedSubject{name: row.Key}
			all = append(all, byKey[key])
		}
		if s := byKey[key]; s != nil {
			s.rows = append(s.rows, row)
		}
	}
	for _, s := range all {
		s.rows, s.repeated = f.merge(a.batch.plan, s.rows)
	}
	return all
}

// changesOf returns the changes that give subjects their rows.
func changesOf(subjects []*changedSubject) (changes []Change) {
	for _, s := range subjects {
		changes = append(changes, s.removals...)
		for i := range s.rows {
			changes = append(changes, Change{subject: new(s.rows[i].SubjectUpdate), delisted: s.rows[i].Delisted})
		}
	}
	return changes
}

// apply writes changes. The cursor follows in a later write, and a replay gives the same result.
func (a *attributeChanges) apply(ctx context.Context, changes []Change) error {
	b, reread := a.batch, a.reread
	subjects := a.subjectsOf(changes)
	a.reread, a.rows, a.badIDs = false, nil, nil
	rows := map[string][]members.Row{}
	for _, s := range subjects {
		key := b.feed.Keys.Of(s.name)
		rows[key] = s.rows
		b.touched.add(touch{subject: key})
		if reread {
			b.feed.repeats.recount(subjectID(key), s.repeated)
		}
	}
	if a.areLists() {
		endAtNextList(rows)
	}
	return b.session.editShare(ctx, func() (*members.Difference, error) { return a.compare(ctx, rows) })
}

// compare compares the feed's part of some subjects with their rows.
func (a *attributeChanges) compare(ctx context.Context, rows map[string][]members.Row) (*members.Difference, error) {
	b, f := a.batch, a.batch.feed
	owner, err := f.sharing.asOwner(ctx, b.plan)
	if err != nil {
		return nil, err
	}
	d, err := owner.Compare(ctx, rows, false)
	if err != nil {
		return nil, err
	}
	f.Warn.ofContested(d)
	for key := range rows {
		hash, reason := f.Hash.subject(key), d.Rejected[key]
		b.touched.add(touch{row: hash})
		if reason == nil {
			f.bad.set(hash, "")
			continue
		}
		f.Rejects.Log(reason)
		f.bad.set(hash, reason.Error())
		if err := f.Rejects.skip(hash, reason); err != nil {
			return nil, b.session.Suspend(ctx, err)
		}
	}
	return d, nil
}
