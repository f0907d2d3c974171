package write

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// keepAttributes records what an update with an effective day, or without one, changes.
func (i *importer) keepAttributes(before, after store.Attributes, effective protocol.Instant) {
	if !i.keeps() {
		return
	}
	step := store.SubjectStep{Before: before, After: after}
	b, a := &step.Before, &step.After
	b.Versions, a.Versions = nil, nil
	if day := protocol.DayStart(effective.Seconds); effective.Given {
		b.Versions, a.Versions = versionOn(before.Versions, day), versionOn(after.Versions, day)
	}
	if slices.EqualFunc(b.Versions, a.Versions, sameVersion) {
		if model.SameSubject(&b.Subject, &a.Subject) {
			return
		}
		b.Versions, a.Versions = nil, nil
	}
	clearEqual(&b.Name, &a.Name)
	clearEqual(&b.Status, &a.Status)
	clearEqual(&b.ListingDate, &a.ListingDate)
	clearEqual(&b.Category, &a.Category)
	clearEqual(&b.FiscalYearEnd, &a.FiscalYearEnd)
	if slices.Equal(b.Topics, a.Topics) {
		b.Topics, a.Topics = nil, nil
	}
	b.Tags, a.Tags = nil, nil
	for _, kind := range kindsOf(before.Tags, after.Tags) {
		if was, is := tagsOf(before.Tags, kind), tagsOf(after.Tags, kind); !slices.Equal(was, is) {
			b.Tags, a.Tags = append(b.Tags, was...), append(a.Tags, is...)
		}
	}
	i.keepSubject(before.Key, &step)
}

func clearEqual[T comparable](a, b *T) {
	if *a == *b {
		var zero T
		*a, *b = zero, zero
	}
}

// kindsOf returns the kinds of tags in two lists, in order.
func kindsOf(a, b []protocol.Tag) (kinds []string) {
	for _, tag := range slices.Concat(a, b) {
		kinds = append(kinds, tag.Kind)
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

// tagsOf returns the tags of a kind. tags are ordered by kind.
func tagsOf(tags []protocol.Tag, kind string) []protocol.Tag {
	first, _ := slices.BinarySearchFunc(tags, kind, func(t protocol.Tag, kind string) int { return cmp.Compare(t.Kind, kind) })
	end := first
	for end < len(tags) && tags[end].Kind == kind {
		end++
	}
	return tags[first:end]
}

func searchVersion(versions []protocol.SubjectVersion, day int64) (int, bool) {
	return slices.BinarySearchFunc(versions, day, func(v protocol.SubjectVersion, day int64) int { return cmp.Compare(v.Effective.Seconds, day) })
}

// versionOn returns the version of a day: one, or none.
func versionOn(versions []protocol.SubjectVersion, day int64) []protocol.SubjectVersion {
	if i, ok := searchVersion(versions, day); ok {
		return versions[i : i+1]
	}
	return nil
}

func sameVersion(a, b protocol.SubjectVersion) bool {
	return a.Effective == b.Effective && a.Set == b.Set && a.Name == b.Name && a.Status == b.Status && a.Category == b.Category &&
		a.FiscalYearEnd == b.FiscalYearEnd && slices.Equal(a.Topics, b.Topics) && slices.Equal(a.Tags, b.Tags)
}

// reverseAttributes reverses a step, as far as the attributes still are as it left them; otherwise
// it sets left. It does not change the slices that s has.
func reverseAttributes(s *store.Attributes, step *store.SubjectStep, left *bool) {
	b, a := &step.Before, &step.After
	revert(&s.Name, b.Name, a.Name, left)
	revert(&s.Status, b.Status, a.Status, left)
	revert(&s.ListingDate, b.ListingDate, a.ListingDate, left)
	revert(&s.Category, b.Category, a.Category, left)
	revert(&s.FiscalYearEnd, b.FiscalYearEnd, a.FiscalYearEnd, left)
	switch {
	case slices.Equal(b.Topics, a.Topics):
	case slices.Equal(s.Topics, a.Topics):
		s.Topics = b.Topics
	default:
		*left = true
	}
	var tags []protocol.Tag
	for _, kind := range kindsOf(b.Tags, a.Tags) {
		if slices.Equal(tagsOf(s.Tags, kind), tagsOf(a.Tags, kind)) {
			tags = append(append(tags, protocol.Tag{Kind: kind}), tagsOf(b.Tags, kind)...)
		} else {
			*left = true
		}
	}
	if len(tags) > 0 {
		s.Tags = model.ReplaceKinds(s.Tags, tags)
	}
	if changed := slices.Concat(b.Versions, a.Versions); len(changed) > 0 {
		day := changed[0].Effective.Seconds
		if i, _ := searchVersion(s.Versions, day); slices.EqualFunc(versionOn(s.Versions, day), a.Versions, sameVersion) {
			s.Versions = slices.Concat(s.Versions[:i], b.Versions, s.Versions[i+len(a.Versions):])
		} else {
			*left = true
		}
	}
}

// undoSubjects restores the attributes that an import changed, and removes the subjects that it
// created. It follows the undo of the reports.
func (d *draft) undoSubjects(places []place, journals map[place][]store.UndoRecord, done *protocol.Removed) error {
	dead := map[uint32]bool{}
	for i, at := range places {
		steps, err := decodeSteps(at.subject, journals[at], store.DecodeSubjectSteps)
		if err != nil {
			return err
		}
		if n, ok := d.next.Find(at.subject); ok && d.undoSubject(n, steps, d.usedElsewhere(i), done) {
			dead[n] = true
		}
	}
	for n := range dead {
		for slot := range d.next.Slots() {
			if d.mayHaveReports(slot, n) { // it has none left, but may have a stamp
				d.batch.DeleteStamp(d.next.Catalog().Table(slot).Number, d.next.Subject(n).Key)
			}
		}
		d.dropSubject(n)
	}
	if len(dead) > 0 {
		d.build.DropKeys(dead)
	}
	done.Subjects += len(dead)
	return nil
}

// undoSubject reverses the steps of a subject, and reports whether it is to be removed. One that
// the import created and another write has used is left whole. used says that it may have reports
// in a split table.
func (d *draft) undoSubject(n uint32, steps []store.SubjectStep, used bool, done *protocol.Removed) (remove bool) {
	initial, versions := d.next.Attributes(n)
	s, left := store.Attributes{Subject: *initial, Versions: versions}, false
	for i := len(steps) - 1; i >= 0; i-- {
		if !steps[i].Created {
			reverseAttributes(&s, &steps[i], &left)
			continue
		}
		fresh := protocol.NewSubject(s.Key)
		if d.strict { // A rename alone does not keep a subject.
			s.Tags = withFormerKeys(s.Tags, nil)
		}
		if !left && model.SameSubject(&s.Subject, &fresh) && len(s.Versions) == 0 && !used && !d.hasReports(n) {
			return true
		}
		done.LeftSubjects++
		return false
	}
	switch {
	case model.SameSubject(&s.Subject, initial) && slices.EqualFunc(s.Versions, versions, sameVersion):
	case checkAttributeLimits(&s.Subject, s.Versions) != nil:
		left = true
	default:
		d.setSubject(n, &s.Subject, s.Versions)
		done.RestoredSubjects++
	}
	if left {
		done.LeftSubjects++
	}
	return false
}

// hasReports reports whether a subject has a report in any table that all shards have.
func (d *draft) hasReports(n uint32) bool {
	for slot := range d.next.Slots() {
		if !d.next.Partial(slot) && d.mayHaveReports(slot, n) && d.table(slot).rows(n) > 0 {
			return true
		}
	}
	return false
}
