package model

import (
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// formerKeys is the index of the former keys that the initial attributes of subjects have as tags.
// It is immutable once its root is published. nil means that no subject has had any.
type formerKeys struct {
	// holders has the subjects of each former key. Only writes of tags can give a key several.
	holders map[string][]uint32
	// keys has the former keys of each subject.
	keys map[uint32][]string
	// edit is the number of the draft that last changed the index, or 0 after loading.
	edit uint64
}

func (f *formerKeys) of(number uint32) []string {
	if f == nil {
		return nil
	}
	return f.keys[number]
}

// clone returns a copy that may be changed. f may be nil.
func (f *formerKeys) clone(edit uint64) *formerKeys {
	if f == nil {
		return &formerKeys{holders: map[string][]uint32{}, keys: map[uint32][]string{}, edit: edit}
	}
	return &formerKeys{holders: maps.Clone(f.holders), keys: maps.Clone(f.keys), edit: edit}
}

// set replaces the former keys of a subject. It does not change the lists, which clones share.
func (f *formerKeys) set(number uint32, keys []string) {
	for _, key := range f.keys[number] {
		f.holders[key] = slices.DeleteFunc(slices.Clone(f.holders[key]), func(n uint32) bool { return n == number })
		if len(f.holders[key]) == 0 {
			delete(f.holders, key)
		}
	}
	delete(f.keys, number)
	for _, key := range keys {
		f.holders[key] = append(slices.Clip(f.holders[key]), number)
		f.keys[number] = keys
	}
}

// indexFormerKeys records the former keys in the initial attributes of a subject, which are nil if
// it was removed.
func (b *Builder) indexFormerKeys(number uint32, initial *protocol.Subject) {
	keys := slices.Collect(protocol.FormerKeys(initial))
	if slices.Equal(keys, b.next.former.of(number)) {
		return
	}
	if b.next.former == b.base.former {
		b.next.former = b.base.former.clone(b.next.draft)
	}
	b.next.former.set(number, keys)
}

// loadFormerKeys records the former keys of a subject that is being loaded.
func (r *Root) loadFormerKeys(number uint32, initial *protocol.Subject) {
	keys := slices.Collect(protocol.FormerKeys(initial))
	if len(keys) == 0 {
		return
	}
	if r.former == nil {
		r.former = r.former.clone(0)
	}
	r.former.set(number, keys)
}

// HasFormerKeys reports whether any subject has a former key.
func (r *Root) HasFormerKeys() bool { return r.former != nil && len(r.former.keys) > 0 }

// FormerKeysOf returns the former keys of a subject. The list is shared.
func (r *Root) FormerKeysOf(number uint32) []string { return r.former.of(number) }

// FormerHolders returns the subjects that have a key among their former keys. The list is shared.
func (r *Root) FormerHolders(key string) []uint32 {
	if r.former == nil {
		return nil
	}
	return r.former.holders[key]
}

// Resolve returns the subject that a read names by a key: the subject that has the key, or else the
// subject that had it. A key that several subjects have had names none of them. Writes use Find.
//
// This is the only rule by which the engine follows a former key. It knows no users: what a
// restricted user may learn from it is decided by auth.SubjectFilter.
func (r *Root) Resolve(key string) (uint32, bool) {
	if n, ok := r.Find(key); ok {
		return n, true
	}
	if holders := r.FormerHolders(key); len(holders) == 1 {
		return holders[0], true
	}
	return 0, false
}

// CurrentKey returns the key of the subject that a former key names. ok is false for a key that is
// current or unknown.
func (r *Root) CurrentKey(former string) (key string, ok bool) {
	// Writes ask for every subject, so most keys must cost only this look-up.
	if len(r.FormerHolders(former)) == 0 {
		return "", false
	}
	number, exists := r.Resolve(former)
	if !exists || r.Key(number) == former {
		return "", false
	}
	return r.Key(number), true
}

// Renamed returns the distinct former keys in a list with their current keys, in byte order. It
// keeps nothing of the list.
func (r *Root) Renamed(listed []string) (renamed []protocol.Renamed) {
	if r.former == nil {
		return nil
	}
	byFormerKey := func(entry protocol.Renamed, key string) int { return strings.Compare(entry.From, key) }
	for _, key := range listed {
		if current, ok := r.CurrentKey(key); ok {
			if at, known := slices.BinarySearchFunc(renamed, key, byFormerKey); !known {
				renamed = slices.Insert(renamed, at, protocol.Renamed{From: strings.Clone(key), To: current})
			}
		}
	}
	return renamed
}

// resolveAll is FindAll for a list in which some keys are not current.
func (r *Root) resolveAll(s *Resolver, keys []string) []uint32 {
	isFormer := func(key string) bool {
		_, ok := r.CurrentKey(key)
		return ok
	}
	if !slices.ContainsFunc(keys, isFormer) {
		return s.numbers
	}
	s.numbers, s.FoundFormer = s.numbers[:0], true
	for _, key := range keys {
		if n, ok := r.Resolve(key); ok {
			s.numbers = append(s.numbers, n)
		}
	}
	return s.numbers
}
