package members

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// version is a subject's dated version, or its initial topics and tags. Its lists are sorted as a
// node sorts them, and are never changed in place.
type version protocol.SubjectVersion

func (v *version) day() int64 {
	if !v.Effective.Given {
		return beginning
	}
	return v.Effective.Seconds
}

// list returns the topics, or the tags of a kind, and whether the version sets them.
func (v *version) list(kind string) (texts []string, set bool) {
	if kind == topicKind {
		return v.Topics, v.Set&protocol.FieldTopics != 0
	}
	for _, tag := range v.Tags {
		if tag.Kind != kind {
			continue
		}
		set = true
		if tag.Text != "" {
			texts = append(texts, tag.Text)
		}
	}
	return texts, set
}

// unset makes the version leave a list as it was the day before.
func (v *version) unset(kind string) {
	if kind == topicKind {
		v.Topics = nil
		v.Set &^= protocol.FieldTopics
		return
	}
	v.Tags = slices.DeleteFunc(slices.Clone(v.Tags), func(t protocol.Tag) bool { return t.Kind == kind })
	if len(v.Tags) == 0 {
		v.Set &^= protocol.FieldTags
	}
}

// set makes the version set a list.
func (v *version) set(kind string, texts []string) {
	v.unset(kind)
	if kind == topicKind {
		v.Topics = texts
		v.Set |= protocol.FieldTopics
		return
	}
	if len(texts) == 0 {
		texts = []string{""} // a tag without text removes its kind
	}
	for _, text := range texts {
		v.Tags = append(v.Tags, protocol.Tag{Kind: kind, Text: text})
	}
	slices.SortStableFunc(v.Tags, func(a, b protocol.Tag) int { return cmp.Compare(a.Kind, b.Kind) })
	v.Set |= protocol.FieldTags
}

// history is the versions of a subject by day. The initial version is always there.
type history map[int64]version

// historyOf returns the history of a listed subject.
func historyOf(s *protocol.Subject, versions []protocol.SubjectVersion) history {
	initial := version{Set: protocol.FieldTopics | protocol.FieldTags, Topics: s.Topics, Tags: s.Tags}
	if len(versions) > 0 {
		initial.Topics, initial.Tags = versions[0].Topics, versions[0].Tags
		versions = versions[1:]
	}
	h := history{beginning: initial}
	for _, v := range versions {
		h[v.Effective.Seconds] = version(v)
	}
	return h
}

func (h history) days() []int64 { return slices.Sorted(maps.Keys(h)) }

// on returns the version of a day, which sets nothing if there is none.
func (h history) on(day int64) version {
	if v, ok := h[day]; ok {
		return v
	}
	return version{Effective: protocol.At(day)}
}

// put replaces the version of a day. A dated version that sets nothing is removed.
func (h history) put(v version) {
	if v.Set == 0 && v.Effective.Given {
		delete(h, v.day())
	} else {
		h[v.day()] = v
	}
}

// setInitial replaces an initial list.
func (h history) setInitial(kind string, texts []string) {
	v := h[beginning]
	if len(texts) == 0 {
		v.unset(kind)
	} else {
		v.set(kind, texts)
	}
	h.put(v)
}

func (h history) digest(key string) uint64 {
	var dated []protocol.SubjectVersion
	for _, day := range h.days()[1:] {
		dated = append(dated, protocol.SubjectVersion(h[day]))
	}
	return protocol.SubjectDigest(&protocol.Subject{Key: key, Topics: h[beginning].Topics, Tags: h[beginning].Tags}, dated)
}

// memberships returns the days of each topic, or of each tag of a kind.
func (h history) memberships(kind string) map[string]stays {
	all := map[string]stays{}
	var current []string
	for _, day := range h.days() {
		v := h[day]
		texts, set := v.list(kind)
		if !set {
			continue
		}
		for _, text := range current {
			if _, remains := slices.BinarySearch(texts, text); !remains {
				all[text][len(all[text])-1].to = day
			}
		}
		for _, text := range texts {
			if !all[text].open() {
				all[text] = append(all[text], stay{day, never})
			}
		}
		current = texts
	}
	return all
}

// setMemberships is the inverse of memberships. A version sets the list only if the list changes
// on its day, or if another writer has stored it there without a change.
func (h history) setMemberships(kind string, all map[string]stays) {
	days := h.days()
	for _, membership := range all {
		for _, s := range membership {
			days = append(days, s.from, s.to)
		}
	}
	slices.Sort(days)
	names := slices.Sorted(maps.Keys(all))
	var storedBefore, wantedBefore []string
	for _, day := range slices.Compact(days) {
		if day == never {
			break
		}
		v := h.on(day)
		stored, set := v.list(kind)
		wanted := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return all[name].index(day) < 0 })
		if !slices.Equal(wanted, wantedBefore) || set && slices.Equal(stored, storedBefore) {
			v.set(kind, wanted)
		} else if set {
			v.unset(kind)
		}
		h.put(v)
		wantedBefore = wanted
		if set {
			storedBefore = stored
		}
	}
}
