package importer

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/tagkind"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// attributes is what all rows of a source say about a subject.
type attributes struct {
	initial protocol.SubjectUpdate
	days    map[int64]*protocol.SubjectUpdate
	added   []protocol.SubjectUpdate // The updates that only add topics.
}

// describe adds a row's attributes. It keeps their strings.
func (m *mirror) describe(u *protocol.SubjectUpdate) {
	a := m.described[u.Key]
	if a == nil {
		a = &attributes{}
		a.initial.Key, m.described[u.Key] = u.Key, a
	}
	a.takeAdded(u)
	if !u.Effective.Given {
		overlay(&a.initial, u, u.Set)
		return
	}
	overlay(&a.initial, u, u.Set&^protocol.DatedFields)
	if u.Set&protocol.DatedFields == 0 {
		return
	}
	day := protocol.DayStart(u.Effective.Seconds)
	if a.days == nil {
		a.days = map[int64]*protocol.SubjectUpdate{}
	}
	if a.days[day] == nil {
		a.days[day] = &protocol.SubjectUpdate{Subject: protocol.Subject{Key: u.Key}, Effective: protocol.At(day)}
	}
	overlay(a.days[day], u, u.Set&protocol.DatedFields)
}

// textsOf returns the attributes of a subject that are one text, with their bits.
func textsOf(s *protocol.Subject) ([4]*string, [4]protocol.SubjectField) {
	return [...]*string{&s.Name, &s.Status, &s.ListingDate, &s.Category},
		[...]protocol.SubjectField{protocol.FieldName, protocol.FieldStatus, protocol.FieldListingDate, protocol.FieldCategory}
}

// overlay makes dst also set some attributes of a later update.
func overlay(dst, u *protocol.SubjectUpdate, set protocol.SubjectField) {
	to, fields := textsOf(&dst.Subject)
	from, _ := textsOf(&u.Subject)
	for i, field := range fields {
		if set&field != 0 {
			*to[i] = *from[i]
		}
	}
	if dst.Set |= set; set&protocol.FieldFiscalYearEnd != 0 {
		dst.FiscalYearEnd = u.FiscalYearEnd
	}
	if set&protocol.FieldTopics != 0 {
		dst.Topics = u.Topics
	}
	if set&protocol.FieldTags != 0 {
		dst.Tags = append(slices.DeleteFunc(slices.Clone(dst.Tags), func(t protocol.Tag) bool { return hasKind(u.Tags, t.Kind) }), u.Tags...)
	}
}

func hasKind(tags []protocol.Tag, kind string) bool {
	return slices.ContainsFunc(tags, func(t protocol.Tag) bool { return t.Kind == kind })
}

// covers reports whether u sets all attributes and kinds of tags that other does.
func covers(u, other *protocol.SubjectUpdate) bool {
	return other.Set&^u.Set == 0 && !slices.ContainsFunc(other.Tags, func(t protocol.Tag) bool { return !hasKind(u.Tags, t.Kind) })
}

// changes reports whether an update would change a subject.
func changes(u *protocol.SubjectUpdate, s *protocol.Subject) bool {
	want, fields := textsOf(&u.Subject)
	have, _ := textsOf(s)
	for i, field := range fields {
		if u.Set&field != 0 && *want[i] != *have[i] {
			return true
		}
	}
	sorted := func(texts []string) []string { return slices.Compact(slices.Sorted(slices.Values(texts))) }
	tags := func(all []protocol.Tag) (texts []string) {
		for _, t := range all {
			if t.Text != "" && hasKind(u.Tags, t.Kind) {
				texts = append(texts, t.Kind+"\x00"+t.Text)
			}
		}
		return sorted(texts)
	}
	return u.Set&protocol.FieldFiscalYearEnd != 0 && u.FiscalYearEnd != s.FiscalYearEnd ||
		u.Set&protocol.FieldTopics != 0 && !slices.Equal(sorted(u.Topics), sorted(s.Topics)) ||
		u.Set&protocol.FieldTags != 0 && !slices.Equal(tags(u.Tags), tags(s.Tags))
}

// mapped are the attributes and kinds of tags that a source of only attributes determines: from the
// beginning, and in dated versions.
type mapped struct{ initial, dated protocol.SubjectUpdate }

// include makes dst name the attributes and kinds of tags of u. A mirror never owns the tag that
// hides a subject: an older export must not show the subjects that were hidden since.
func include(dst, u *protocol.SubjectUpdate) {
	dst.Set |= u.Set
	for _, t := range u.Tags {
		if !hasKind(dst.Tags, t.Kind) && t.Kind != tagkind.Hidden {
			dst.Tags = append(dst.Tags, protocol.Tag{Kind: t.Kind})
		}
	}
}

func (m *mirror) mappedAttributes() (all mapped) {
	if !m.sum.OfAttributes {
		return all
	}
	for _, a := range m.described {
		include(&all.initial, &a.initial)
		for _, u := range a.days {
			include(&all.dated, u)
		}
	}
	return all
}

// CountSubject counts a subject whose attributes differ.
func (m *MirrorSummary) CountSubject(key string, inSource bool) {
	describe := func() string { return "the attributes of " + key }
	if inSource {
		m.example(&m.SubjectsChanged, "differs", describe)
	} else {
		m.example(&m.SubjectsCleared, "not in the source", describe)
	}
}

// compareAttributes fills updates.
func (m *mirror) compareAttributes() error {
	if len(m.described) == 0 && !m.sum.OfAttributes {
		return nil
	}
	if err := m.skipExcessVersions(); err != nil {
		return err
	}
	owned := m.mappedAttributes()
	compare := func(s *protocol.Subject, versions []protocol.SubjectVersion, stored bool) {
		a, inSource := m.described[s.Key]
		if !inSource {
			a = &attributes{}
		}
		delete(m.described, s.Key)
		updates := owned.updates(a, s, versions)
		switch {
		case m.skipped.subjects[s.Key] && !inSource:
			updates = nil
		case m.skipped.subjects[s.Key]:
			// The rejected row may have what the other rows lack, so they only set attributes.
			updates = new(mapped).updates(a, s, versions)
		case !inSource:
			updates = m.withoutConstant(updates, s, &owned)
		}
		updates = a.withAdded(updates, s, versions)
		if !stored && len(updates) == 0 {
			updates = append(updates, a.initial) // it creates the subject
		}
		m.updates = append(m.updates, updates...)
		if m.sum.OfAttributes && stored && (inSource || len(updates) > 0) {
			m.sum.Stored++
		}
		if len(updates) > 0 {
			m.sum.CountSubject(s.Key, inSource)
			m.sum.Cleared.addTopics(s, &a.initial)
		}
	}
	err := m.eachStoredSubject(protocol.ListSubjects{At: protocol.At(protocol.MinTime), History: true},
		func(s *protocol.Subject, versions []protocol.SubjectVersion) { compare(s, versions, true) })
	if err != nil {
		return err
	}
	for _, key := range slices.Sorted(maps.Keys(m.described)) {
		s := protocol.NewSubject(key)
		compare(&s, nil, false)
	}
	return nil
}

// updates returns what gives a stored subject the attributes of the source. A stored version that
// also has attributes which the source does not map is never removed.
func (m *mapped) updates(a *attributes, s *protocol.Subject, versions []protocol.SubjectVersion) (updates []protocol.SubjectUpdate) {
	initial := m.initial
	initial.Key = s.Key
	initial = initial.Cleared()
	if overlay(&initial, &a.initial, a.initial.Set); changes(&initial, s) {
		updates = append(updates, initial)
	}
	missing := maps.Clone(a.days)
	for i := range versions {
		v := &versions[i]
		have := updateOf(v)
		want := cmp.Or(missing[v.Effective.Seconds], &protocol.SubjectUpdate{})
		if covers(&m.dated, &have) && !covers(want, &have) {
			updates = append(updates, have.Cleared())
		} else if covers(&have, want) && !changes(want, &have.Subject) {
			delete(missing, v.Effective.Seconds)
		}
	}
	for _, day := range slices.Sorted(maps.Keys(missing)) {
		updates = append(updates, *missing[day])
	}
	return updates
}
