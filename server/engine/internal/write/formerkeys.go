package write

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/tagkind"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// The former keys of a subject are tags, so they are stored, exported and undone like other tags.
// The rules of this file apply only to strict writes. They depend only on the subjects and the
// catalog, so all shards agree on them.

// The remedies of a write under a former key.
const (
	reuseBySubjects = "; if a new company has taken the key, create its subject with the option reuse_keys (in an import, -reuse-keys KEY)"
	reuseByRename   = "; if this company has taken the key, set the option reuse_keys (-reuse-keys)"
)

// checkFormerKeys rejects a write that names a subject by a former key. Such a write would create a
// twin of the subject, or delete nothing. A feed is exempt, because it cannot be asked: the key is
// then that of a new subject.
func checkFormerKeys(rt *model.Root, w *protocol.Write) error {
	switch {
	case !rt.HasFormerKeys():
	case w.Put != nil:
		for rest := w.Put.Reports; len(rest) > 0; rest = rest[ofSameSubject(rest):] {
			if err := checkCurrent(rt, reuseBySubjects, rest[0].Subject); err != nil {
				return err
			}
		}
	case w.Subjects != nil && !w.Subjects.ReuseKeys:
		for i := range w.Subjects.Subjects {
			if err := checkCurrent(rt, reuseBySubjects, w.Subjects.Subjects[i].Key); err != nil {
				return err
			}
		}
	case w.Delete != nil:
		return checkDeletedKeys(rt, w.Delete.Subjects)
	case w.Remove != nil:
		return checkDeletedKeys(rt, w.Remove.Subjects)
	case w.Rename != nil:
		return checkRenamedKeys(rt, w.Rename)
	}
	return nil
}

func checkRenamedKeys(rt *model.Root, r *protocol.Rename) error {
	if err := checkCurrent(rt, "", r.From); err != nil {
		return err
	}
	if r.Join {
		return checkCurrent(rt, "", r.To)
	}
	if holder, _ := rt.CurrentKey(r.To); holder == r.From || r.ReuseKeys || r.Fence.Given() {
		return nil
	}
	return checkCurrent(rt, reuseByRename, r.To)
}

// checkDeletedKeys rejects a delete that lists a subject only by a former key.
func checkDeletedKeys(rt *model.Root, keys []string) error {
	for _, r := range rt.Renamed(keys) {
		if !slices.Contains(keys, r.To) {
			return checkCurrent(rt, "", r.From)
		}
	}
	return nil
}

// checkCurrent rejects a former key.
func checkCurrent(rt *model.Root, remedy, key string) error {
	current, isFormer := rt.CurrentKey(key)
	if !isFormer {
		return nil
	}
	return protocol.FormerKeyError(protocol.Renamed{From: key, To: current}, remedy)
}

// withFormerKeys returns tags whose former keys are exactly the given keys.
func withFormerKeys(tags []protocol.Tag, keys []string) []protocol.Tag {
	update := []protocol.Tag{{Kind: tagkind.FormerKey}}
	for _, key := range keys {
		update = append(update, protocol.Tag{Kind: tagkind.FormerKey, Text: tagkind.TextOfKey(key)})
	}
	return model.ReplaceKinds(tags, update)
}

// applyUpdate returns the initial attributes of a subject after an update. A strict write adds to
// the former keys, because most of them come from renames that the writer does not know of.
func applyUpdate(s protocol.Subject, u protocol.SubjectUpdate, strict bool) protocol.Subject {
	if strict && u.AddsFormerKeys() {
		u.Tags = slices.Concat(u.Tags, tagsOf(s.Tags, tagkind.FormerKey))
	}
	return model.ApplyUpdate(s, &u)
}

// withoutKey returns a copy of a list of keys that lacks one of them.
func withoutKey(keys []string, key string) []string {
	return slices.DeleteFunc(slices.Clone(keys), func(other string) bool { return other == key })
}

// inheritKeys gives a subject the key and the former keys of the subject that it replaces, as
// former keys.
func (d *draft) inheritKeys(heir *protocol.Subject, from uint32) {
	if d.strict {
		keys := slices.AppendSeq(append(slices.Clone(d.next.FormerKeysOf(from)), d.next.Key(from)), protocol.FormerKeys(heir))
		heir.Tags = withFormerKeys(heir.Tags, withoutKey(keys, heir.Key))
	}
}

// takeKey prepares the creation of a subject, whose key may be a former key of others.
func (i *importer) takeKey(key string) {
	i.d.pinDefinitions(key)
	i.freeKey(key)
}

// freeKey takes a key from the former keys of all subjects. The key then cannot lead back to them
// once its new holder is renamed or deleted. An undo of the import restores it.
func (i *importer) freeKey(key string) {
	d := i.d
	if !d.strict {
		return
	}
	for _, n := range d.next.FormerHolders(key) {
		initial, versions := d.next.Attributes(n)
		s := *initial
		s.Tags = withFormerKeys(s.Tags, withoutKey(d.next.FormerKeysOf(n), key))
		i.keepAttributes(store.Attributes{Subject: *initial}, store.Attributes{Subject: s}, protocol.Instant{})
		d.setSubject(n, &s, versions)
	}
}
