package model

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// maxKeys limits the distinct keys that of() takes from one kind of tag or attribute.
// Shards exchange the series of all these subjects, and caches follow their versions.
const maxKeys = 1_024

// keySet is the subjects that a source of keys names on any day.
type keySet struct {
	subjects []uint32 // in key order, which is the same on all shards
	tooMany  bool     // there are more than maxKeys keys, known or not, and subjects is nil
	unknown  bool     // a key names no subject
}

// keySets remembers the keySet of all subjects for each source, until an attribute changes.
type keySets struct {
	mu             sync.Mutex
	epoch, version uint64
	bySource       map[expr.KeySource]keySet
}

// SubjectsVersion returns the draft that last added, removed or changed a subject.
func (r *Root) SubjectsVersion() (draft uint64) {
	for _, edit := range r.subjectEdits {
		draft = max(draft, edit)
	}
	return draft
}

// of returns the set of a source over all subjects of a root.
func (k *keySets) of(rt *Root, source expr.KeySource) keySet {
	version := rt.SubjectsVersion()
	k.mu.Lock()
	if k.bySource == nil || k.epoch != rt.epoch || k.version != version {
		k.epoch, k.version, k.bySource = rt.epoch, version, map[expr.KeySource]keySet{}
	}
	sets := k.bySource
	set, ok := sets[source]
	k.mu.Unlock()
	if ok {
		rt.Switches().NoteUse(caches.KeySets)
		return set
	}
	set = collectKeys(rt, source, rt.all)
	if rt.Switches().On(caches.KeySets) {
		k.mu.Lock()
		sets[source] = set
		k.mu.Unlock()
	}
	return set
}

// collectKeys returns the set of a source over some subjects.
func collectKeys(rt *Root, source expr.KeySource, holders []uint32) (set keySet) {
	keys := map[string]bool{}
	switch source.Origin {
	case expr.FromConstant: // see Reads.AddConstants
	case expr.FromLiteral:
		keys[source.Key(source.Text)] = true
	default:
		for _, n := range holders {
			for _, state := range rt.Timeline(n).States() {
				if text := keyText(state, source); text != "" {
					keys[source.Key(text)] = true
				}
			}
			if len(keys) > maxKeys {
				return keySet{tooMany: true}
			}
		}
	}
	delete(keys, "") // The literal "missing" is no key.
	set.subjects = appendFound(nil, rt, slices.Sorted(maps.Keys(keys)))
	set.unknown = len(set.subjects) < len(keys)
	return set
}

// keyText returns the text that a subject has in a kind of tag or an attribute, or "".
func keyText(s *protocol.Subject, source expr.KeySource) (text string) {
	switch {
	case source.Origin == expr.FromTag:
		for i := range s.Tags {
			if tag := &s.Tags[i]; tag.Kind == source.Text && (text == "" || tag.Text < text) {
				text = tag.Text
			}
		}
	case source.Attribute == expr.SubjectKey:
		text = s.Key
	case source.Attribute == expr.Name:
		text = s.Name
	case source.Attribute == expr.Status:
		text = s.Status
	case source.Attribute == expr.Category:
		text = s.Category
	case len(s.Topics) > 0:
		text = slices.Min(s.Topics)
	}
	return text
}

func appendFound(dst []uint32, rt *Root, keys []string) []uint32 {
	for _, key := range keys {
		if n, ok := rt.Resolve(key); ok {
			dst = append(dst, n)
		}
	}
	return dst
}

// KeyedSubjects returns the subjects that a source can name in any query. The list is shared. ok is
// false if there are too many keys, and then no value that depends on them may be cached.
func (r *Root) KeyedSubjects(source expr.KeySource) (subjects []uint32, ok bool) {
	set := r.dictionaries.keys.of(r, source)
	return set.subjects, !set.tooMany
}

// AllKeysName reports whether every key that a source can give in any query names a subject that
// passes a test. It is false if the keys cannot be listed.
func (r *Root) AllKeysName(source expr.KeySource, passes func(number uint32) bool) bool {
	set := r.dictionaries.keys.of(r, source)
	if source.Origin == expr.FromConstant || set.tooMany || set.unknown {
		return false
	}
	return !slices.ContainsFunc(set.subjects, func(number uint32) bool { return !passes(number) })
}

// HasOthers reports whether the query has of().
func (r *Reads) HasOthers() bool { return len(r.Subjects)+len(r.Keys) > 0 }

// AddConstants adds the constants of a run to the subjects, if a computed key can be a constant.
func (r *Reads) AddConstants(constants ...expr.Constant) {
	for _, source := range r.Keys {
		for _, c := range constants {
			if source.Origin == expr.FromConstant && c.Text != "" {
				r.Subjects = appendNew(r.Subjects, strings.Clone(source.Key(c.Text)))
			}
		}
	}
}

// MayRead reports whether of() may read a subject that matches, in any universe. It is
// true whenever there are too many keys to tell.
func (r *Reads) MayRead(rt *Root, matches func(number uint32) bool) bool {
	for _, source := range r.Keys {
		if subjects, ok := rt.KeyedSubjects(source); !ok || slices.ContainsFunc(subjects, matches) {
			return true
		}
	}
	return slices.ContainsFunc(appendFound(nil, rt, r.Subjects), matches)
}

// FewKeys reports whether the computed keys are within their limit in any universe.
func (r *Reads) FewKeys(rt *Root) bool {
	return len(r.Keys) == 0 || !r.MayRead(rt, func(uint32) bool { return false })
}

// CheckKeys returns the error of Others.
func (r *Reads) CheckKeys(rt *Root, universe func() []uint32) (err error) {
	if !r.FewKeys(rt) {
		_, err = r.Others(rt, universe)
	}
	return err
}

// Others returns the subjects that of() may read in a query, each once and in the same
// order on all shards. It fails if the subjects of the universe have too many keys.
func (r *Reads) Others(rt *Root, universe func() []uint32) ([]uint32, error) {
	others := appendFound(nil, rt, r.Subjects)
	for _, source := range r.Keys {
		set := rt.dictionaries.keys.of(rt, source)
		uses := func(f *Formula) bool { return slices.Contains(rt.catalog.ReadsOf(f).Keys, source) }
		remedy := "inside another of, or in a formula with a function of the universe, the keys of all subjects count"
		if set.tooMany && !source.Foreign && !slices.ContainsFunc(r.Formulas, uses) {
			set, remedy = collectKeys(rt, source, universe()), "use a topic or a list with fewer subjects"
		}
		if set.tooMany {
			return nil, validate.BadRequest("of: found more than %d distinct keys in %s; %s", maxKeys, source, remedy)
		}
		others = appendNew(others, set.subjects...)
	}
	return others, nil
}
