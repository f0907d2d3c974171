package oracle

import (
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file has the rules of former keys (docs/reference/keys.md).

// FormerKind is the kind of the tags that hold former keys.
const FormerKind = "alias.former_key"

// formerKeysOf returns the former keys of a subject. In the tag, a comma stands for a semicolon.
func formerKeysOf(s *protocol.Subject) (keys []string) {
	for _, tag := range s.Tags {
		if tag.Kind == FormerKind {
			keys = append(keys, strings.ReplaceAll(tag.Text, ",", ";"))
		}
	}
	return keys
}

// withFormerKeys returns a copy of a subject whose former keys are the given keys, except one.
func withFormerKeys(s *protocol.Subject, keys []string, except string) *protocol.Subject {
	update := []protocol.Tag{{Kind: FormerKind}}
	for _, key := range keys {
		if key != except {
			update = append(update, protocol.Tag{Kind: FormerKind, Text: strings.ReplaceAll(key, ";", ",")})
		}
	}
	next := *s
	next.Tags = updatedTags(s.Tags, update)
	return &next
}

// withStoredFormerKeys returns the tags of an update and the former keys of its subject, unless the
// update clears them with an empty text or the write is not strict.
func (m *Model) withStoredFormerKeys(update []protocol.Tag, s *protocol.Subject) []protocol.Tag {
	if !m.strict || slices.Contains(update, protocol.Tag{Kind: FormerKind}) {
		return update
	}
	return slices.Concat(update, slices.DeleteFunc(slices.Clone(s.Tags), func(tag protocol.Tag) bool { return tag.Kind != FormerKind }))
}

// holdersOf returns the keys of the subjects that have a key among their former keys.
func holdersOf(subjects map[string]*protocol.Subject, key string) (holders []string) {
	for _, holder := range slices.Sorted(maps.Keys(subjects)) {
		if slices.Contains(formerKeysOf(subjects[holder]), key) {
			holders = append(holders, holder)
		}
	}
	return holders
}

// CurrentKey returns the key of the subject that a key names in a read, or the key itself if it
// names none. A current key wins, and a former key of several subjects names none.
func (m *Model) CurrentKey(key string) string { return currentKeyIn(m.subjects, key) }

func currentKeyIn(subjects map[string]*protocol.Subject, key string) string {
	if subjects[key] != nil {
		return key
	}
	if holders := holdersOf(subjects, key); len(holders) == 1 {
		return holders[0]
	}
	return key
}

func (m *Model) currentKeys(keys []string) []string {
	keys = slices.Clone(keys)
	for i := range keys {
		keys[i] = m.CurrentKey(keys[i])
	}
	return keys
}

// renamed returns the former keys of a list whose subjects have rows, in byte order.
func (m *Model) renamed(listed, rows []string) (renamed []protocol.Renamed) {
	for _, key := range distinct(slices.Sorted(slices.Values(listed))) {
		if current := m.CurrentKey(key); current != key && slices.Contains(rows, current) {
			renamed = append(renamed, protocol.Renamed{From: key, To: current})
		}
	}
	return renamed
}

// ofCurrentKeys answers a query as if it had listed current keys. The arguments point to the lists
// of the query, which are replaced: it must be a copy.
func (m *Model) ofCurrentKeys(r *protocol.Result, keys *[]string, key *string, answer func() error) error {
	var listed []string
	if keys != nil {
		listed, *keys = *keys, m.currentKeys(*keys)
	} else {
		listed, *key = []string{*key}, m.CurrentKey(*key)
	}
	if err := answer(); err != nil {
		return err
	}
	r.Renamed = m.renamed(listed, keysOf(r.Subjects))
	return nil
}

// withCurrentKeys returns a copy of a screen that lists current keys.
func (m *Model) withCurrentKeys(q *protocol.Screen) *protocol.Screen {
	current := *q
	current.Subjects, current.Only = m.currentKeys(q.Subjects), m.currentKeys(q.Only)
	current.Selection.Subject = m.CurrentKey(q.Selection.Subject)
	return &current
}

// renamedInScreen returns the field Renamed of a screen's result.
func (m *Model) renamedInScreen(q *protocol.Screen, r *protocol.ScreenResult) []protocol.Renamed {
	listed := q.Only
	if len(listed) == 0 {
		listed = append(slices.Clone(q.Subjects), q.Selection.Subject)
	}
	var rows []string
	for _, row := range r.Rows {
		rows = append(rows, row.Subject)
	}
	return m.renamed(listed, rows)
}

// UnderCurrentKeys rejects a write that names a former key, unless it is a feed's, or says that the
// key is reused.
func (m *Model) UnderCurrentKeys(w *protocol.Write) error {
	var keys []string
	switch {
	case w.Put != nil:
		for _, r := range w.Put.Reports {
			keys = append(keys, r.Subject)
		}
	case w.Subjects != nil && !w.Subjects.ReuseKeys:
		for _, u := range w.Subjects.Subjects {
			keys = append(keys, u.Key)
		}
	case w.Delete != nil:
		keys = w.Delete.Subjects
	case w.Remove != nil:
		keys = w.Remove.Subjects
	case w.Rename != nil:
		r := w.Rename
		keys = []string{r.From}
		if isBack := m.CurrentKey(r.To) == r.From; r.Join || !isBack && !r.ReuseKeys && !r.Fence.Given() {
			keys = append(keys, r.To)
		}
	}
	var c check
	for _, key := range keys {
		deletesCurrent := (w.Delete != nil || w.Remove != nil) && slices.Contains(keys, m.CurrentKey(key))
		c.badIf(m.CurrentKey(key) != key && !deletesCurrent, "%q is a former key", key)
	}
	return c.err()
}

// replaceKey puts another key into the formulas, if the write is strict. It knows the calls of of
// that begin with a plain text. The model has no saved screens.
func (m *Model) replaceKey(index uint64, from, to string) {
	if !m.strict || from == to {
		return
	}
	m.tables = slices.Clone(m.tables)
	for i := range m.tables {
		t := &m.tables[i]
		t.Formulas = slices.Clone(t.Formulas)
		for j, f := range t.Formulas {
			if text := strings.ReplaceAll(f.Expression, `of("`+from+`"`, `of("`+to+`"`); text != f.Expression {
				t.Formulas[j].Expression, m.catalogVersion = text, index
			}
		}
	}
}

// replaceRenamedKeys keeps the meaning of formulas before a rename that takes a former key of
// another subject, and leaves no temporary key in them.
func (m *Model) replaceRenamedKeys(index uint64, from, to string) {
	holder := m.CurrentKey(to)
	takesKey := holder != to && holder != from
	if takesKey {
		m.replaceKey(index, to, holder)
	}
	if takesKey || strings.Contains(from, "~") {
		m.replaceKey(index, from, to)
	}
}

// tookFormerKey reports whether an import has created a subject under a key that it took from the
// former keys of another subject.
func (i *imported) tookFormerKey() bool {
	for _, s := range i.steps {
		if s.was == nil || s.is == nil {
			continue
		}
		for _, key := range formerKeysOf(&s.was.Subject) {
			creates := func(other step) bool { return other.id == subjectIdentity(key) && other.was == nil }
			if !slices.Contains(formerKeysOf(&s.is.Subject), key) && slices.ContainsFunc(i.steps, creates) {
				return true
			}
		}
	}
	return false
}

// freeKey takes a key from the former keys of some subjects, if the write is strict. It returns the
// steps that an undo reverses.
func (m *Model) freeKey(subjects map[string]*protocol.Subject, key string) (steps []step) {
	if !m.strict {
		return nil
	}
	for _, holder := range holdersOf(subjects, key) {
		was := subjects[holder]
		subjects[holder] = withFormerKeys(was, formerKeysOf(was), key)
		steps = append(steps, step{id: subjectIdentity(holder), was: &attributes{Subject: *was}, is: &attributes{Subject: *subjects[holder]}})
	}
	return steps
}

// inheritKeys returns a subject with the key and the former keys of the subject that it replaces,
// if the write is strict.
func (m *Model) inheritKeys(heir protocol.Subject, from string) protocol.Subject {
	if !m.strict {
		return heir
	}
	return *withFormerKeys(&heir, slices.Concat(formerKeysOf(&heir), formerKeysOf(m.subjects[from]), []string{from}), heir.Key)
}
