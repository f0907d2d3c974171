package model

import (
	"slices"
	"sort"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Timeline is the attributes of a subject that has dated versions of them
// (docs/internals/spec/semantics.md, rule 5). It is immutable.
type Timeline struct {
	versions []protocol.SubjectVersion // by day
	states   []*protocol.Subject       // the first counts from the beginning, the others each from a version on
}

// newTimeline returns nil where there are no versions.
func newTimeline(base *protocol.Subject, versions []protocol.SubjectVersion) *Timeline {
	if len(versions) == 0 {
		return nil
	}
	t := &Timeline{versions: versions, states: make([]*protocol.Subject, 1, len(versions)+1)}
	t.states[0] = base
	state := *base
	for i := range versions {
		v := &versions[i]
		state = ApplyUpdate(state, &protocol.SubjectUpdate{Set: v.Set,
			Subject: protocol.Subject{Name: v.Name, Status: v.Status, Category: v.Category, Topics: v.Topics, Tags: v.Tags,
				FiscalYearEnd: v.FiscalYearEnd}})
		next := state
		t.states = append(t.states, &next)
	}
	return t
}

// At returns the subject as it was at a time.
func (t *Timeline) At(seconds int64) *protocol.Subject {
	return t.states[sort.Search(len(t.versions), func(i int) bool { return t.versions[i].Effective.Seconds > seconds })]
}

// Covers reports whether a version up to a time sets any of what an update sets from the beginning.
func (t *Timeline) Covers(u *protocol.SubjectUpdate, seconds int64) bool {
	set := u.Set
	if u.AddsTopics() {
		// An added topic is in all versions, unless the subject has left it or joins it later.
		current := t.At(seconds).Topics
		if slices.ContainsFunc(u.Topics, func(topic string) bool { return !slices.Contains(current, topic) }) {
			return true
		}
		set &^= protocol.FieldTopics
	}
	return slices.ContainsFunc(t.versions, func(v protocol.SubjectVersion) bool {
		both := v.Set & set
		if v.Effective.Seconds > seconds || both == 0 {
			return false
		}
		return both != protocol.FieldTags || slices.ContainsFunc(u.Tags, func(tag protocol.Tag) bool {
			return slices.ContainsFunc(v.Tags, func(of protocol.Tag) bool { return of.Kind == tag.Kind })
		})
	})
}

// datesYearEnd reports whether a version sets the fiscal year end; nil has none.
func (t *Timeline) datesYearEnd() bool {
	return t != nil && slices.ContainsFunc(t.versions, func(v protocol.SubjectVersion) bool { return v.Set&protocol.FieldFiscalYearEnd != 0 })
}

// bytes returns the memory that a timeline takes; nil = none.
func (t *Timeline) bytes() (n int) {
	if t == nil {
		return 0
	}
	const each = 160 // a version and its pointer
	for _, s := range t.states {
		n += each + subjectBytes(s)
	}
	return n
}

// AppendTo appends all versions, with what counts from the beginning first.
func (t *Timeline) AppendTo(dst []protocol.SubjectVersion) []protocol.SubjectVersion {
	base := t.states[0]
	dst = append(dst, protocol.SubjectVersion{Subject: base.Key, Set: protocol.VersionedFields, Name: base.Name, Status: base.Status,
		Category: base.Category, Topics: base.Topics, Tags: base.Tags})
	if t.datesYearEnd() {
		first := &dst[len(dst)-1]
		first.Set, first.FiscalYearEnd = protocol.DatedFields, base.FiscalYearEnd
	}
	for _, v := range t.versions {
		v.Subject = base.Key
		dst = append(dst, v)
	}
	return dst
}

// WithVersion returns versions with a dated update: it replaces what it sets in that of its day,
// and removes that one where it sets nothing. Texts are cloned.
func WithVersion(versions []protocol.SubjectVersion, u *protocol.SubjectUpdate) []protocol.SubjectVersion {
	day, set := protocol.DayStart(u.Effective.Seconds), u.Set&protocol.DatedFields
	i, found := slices.BinarySearchFunc(versions, day, func(v protocol.SubjectVersion, day int64) int {
		return int(max(-1, min(1, v.Effective.Seconds-day)))
	})
	switch {
	case u.Set == 0 && found:
		return slices.Delete(slices.Clone(versions), i, i+1)
	case set == 0:
		return versions
	}
	versions = slices.Clone(versions)
	if !found {
		versions = slices.Insert(versions, i, protocol.SubjectVersion{Effective: protocol.At(day)})
	}
	v := &versions[i]
	v.Set |= set
	if set&protocol.FieldName != 0 {
		v.Name = strings.Clone(u.Name)
	}
	if set&protocol.FieldStatus != 0 {
		v.Status = strings.Clone(u.Status)
	}
	if set&protocol.FieldCategory != 0 {
		v.Category = strings.Clone(u.Category)
	}
	if set&protocol.FieldFiscalYearEnd != 0 {
		v.FiscalYearEnd = u.FiscalYearEnd
	}
	if set&protocol.FieldTopics != 0 {
		v.Topics = CloneSorted(u.Topics)
	}
	if set&protocol.FieldTags != 0 {
		v.Tags = mergeKinds(v.Tags, u.Tags)
	}
	return versions
}

// mergeKinds is ReplaceKinds for a version, which keeps a tag without text for each kind that it
// removes.
func mergeKinds(tags, update []protocol.Tag) []protocol.Tag {
	out := ReplaceKinds(tags, update)
	for _, t := range tags { // removed before, and not mentioned now
		if t.Text == "" && !slices.ContainsFunc(update, func(u protocol.Tag) bool { return u.Kind == t.Kind }) {
			out = append(out, t)
		}
	}
	for _, u := range update {
		if !slices.ContainsFunc(out, func(t protocol.Tag) bool { return t.Kind == u.Kind }) {
			out = append(out, protocol.Tag{Kind: strings.Clone(u.Kind)})
		}
	}
	sortTags(out)
	return slices.Compact(out)
}

// ApplyUpdate returns s with the attributes that u sets; texts are cloned.
func ApplyUpdate(s protocol.Subject, u *protocol.SubjectUpdate) protocol.Subject {
	set := func(field protocol.SubjectField, dst *string, text string) {
		if u.Set&field != 0 {
			*dst = strings.Clone(text)
		}
	}
	set(protocol.FieldName, &s.Name, u.Name)
	set(protocol.FieldStatus, &s.Status, u.Status)
	set(protocol.FieldListingDate, &s.ListingDate, u.ListingDate)
	set(protocol.FieldCategory, &s.Category, u.Category)
	if u.Set&protocol.FieldFiscalYearEnd != 0 {
		s.FiscalYearEnd = u.FiscalYearEnd
	}
	if u.Set&protocol.FieldTopics != 0 {
		s.Topics = CloneSorted(u.Topics)
	}
	if u.Set&protocol.FieldTags != 0 {
		s.Tags = ReplaceKinds(s.Tags, u.Tags)
	}
	return s
}

// CloneSorted returns the distinct texts in byte order.
func CloneSorted(texts []string) []string {
	out := make([]string, 0, len(texts))
	for _, t := range texts {
		out = append(out, strings.Clone(t))
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// ReplaceKinds returns tags with those of each kind in update replaced; an empty text only removes
// its kind.
func ReplaceKinds(tags, update []protocol.Tag) []protocol.Tag {
	mentioned := make(map[string]bool, len(update))
	for _, t := range update {
		mentioned[t.Kind] = true
	}
	var out []protocol.Tag
	for _, t := range tags {
		if !mentioned[t.Kind] {
			out = append(out, t)
		}
	}
	for _, t := range update {
		if t.Text != "" {
			out = append(out, protocol.Tag{Kind: strings.Clone(t.Kind), Text: strings.Clone(t.Text)})
		}
	}
	sortTags(out)
	return slices.Compact(out)
}

func sortTags(tags []protocol.Tag) {
	slices.SortFunc(tags, func(a, b protocol.Tag) int {
		if c := strings.Compare(a.Kind, b.Kind); c != 0 {
			return c
		}
		return strings.Compare(a.Text, b.Text)
	})
}

// SameSubject reports whether two subjects have equal attributes.
func SameSubject(a, b *protocol.Subject) bool {
	return a.Name == b.Name && a.Status == b.Status && a.ListingDate == b.ListingDate && a.Category == b.Category &&
		a.FiscalYearEnd == b.FiscalYearEnd && slices.Equal(a.Topics, b.Topics) && slices.Equal(a.Tags, b.Tags)
}
