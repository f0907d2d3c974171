package feed

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/data/dataset/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// directory maps the IDs of a source's table of subjects to the keys of subjects.
//
// Its state is in the cluster, as two tags of each subject: the ID, and the key that the source
// wants it to have. Changes are addressed by ID and resolved when they are written, so replaying
// them after a rename is harmless. A rename first stores the wanted key, and settle derives the
// remaining steps from the tags, so it can be interrupted anywhere.
//
// Subjects are never merged. One whose key is needed moves to KEY~ID, and rows whose ID is unknown
// belong to FEED~ID until it is known.
type directory struct {
	feed   string
	wanted map[string]string // by ID; "" = its row is gone or bad
	ids    map[string]string // of all subjects, by key; "" = it has none

	mutex   sync.RWMutex      // a comparison reads keys while the session changes them
	keys    map[string]string // by ID
	touched *touched          // by a running comparison; nil = there is none
}

func (d *directory) idTag() string { return d.feed + "_id" }

func (d *directory) keyTag() string { return d.feed + "_key" }

// key returns the subject of an ID.
func (d *directory) key(id string) string {
	d.mutex.RLock()
	defer d.mutex.RUnlock()
	if key, ok := d.keys[id]; ok {
		return key
	}
	return d.feed + "~" + id
}

// bind notes the new key of an ID, which may be "".
func (d *directory) bind(id, key string) {
	d.touched.add(touch{subject: d.key(id), whole: true})
	d.touched.add(touch{subject: key, whole: true})
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if d.ids[key] = id; id != "" {
		d.keys[id] = key
	}
}

func tagOf(s *protocol.Subject, kind string) string {
	if at := slices.IndexFunc(s.Tags, func(t protocol.Tag) bool { return t.Kind == kind }); at >= 0 {
		return strings.Clone(s.Tags[at].Text)
	}
	return ""
}

func (d *directory) load(ctx context.Context, subjects sqldb.Subjects) error {
	keys := map[string]string{}
	d.wanted, d.ids = map[string]string{}, map[string]string{}
	err := subjects.Each(ctx, func(s *protocol.Subject) {
		key, id := strings.Clone(s.Key), tagOf(s, d.idTag())
		if d.ids[key] = id; id != "" {
			keys[id], d.wanted[id] = key, tagOf(s, d.keyTag())
		} else if id, ok := strings.CutPrefix(key, d.feed+"~"); ok && keys[id] == "" {
			keys[id], d.ids[key] = key, id
		}
	})
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.keys = keys
	return err
}

// targets returns the key that each ID must have. Of several that want one key, the highest gets
// it.
func (d *directory) targets() map[string]string {
	targets, taken := map[string]string{}, map[string]bool{}
	for _, id := range slices.SortedFunc(maps.Keys(d.wanted), func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(b, a)) }) {
		if key := d.wanted[id]; key != "" {
			for taken[key] {
				key += "~" + id
			}
			targets[id], taken[key] = key, true
		}
	}
	return targets
}

// want notes the keys that IDs want, and returns the updates that store them. A new ID adopts the
// subject with its key, unless that has another ID.
func (d *directory) want(wanted map[string]string) (updates []change) {
	var changed []string
	for id, key := range wanted {
		if d.wanted[id] != key {
			d.wanted[id], changed = key, append(changed, id)
		}
	}
	slices.Sort(changed)
	targets := d.targets()
	for _, id := range changed {
		key := d.key(id)
		if d.keys[id] == "" && d.ids[targets[id]] == "" {
			key = targets[id]
		}
		d.bind(id, key)
		tags := []protocol.Tag{{Kind: d.idTag(), Text: id}, {Kind: d.keyTag(), Text: wanted[id]}}
		updates = append(updates, change{subject: &protocol.SubjectUpdate{Subject: protocol.Subject{Key: key, Tags: tags}, Set: protocol.FieldTags}})
	}
	return updates
}

// assign is settle, unless nothing is new.
func (d *directory) assign(ctx context.Context, s *session, wanted map[string]string) error {
	for id, key := range wanted {
		if d.wanted[id] != key {
			return d.settle(ctx, s, wanted)
		}
	}
	return nil
}

// settle stores the keys that some IDs want, and renames subjects until every ID has its key.
func (d *directory) settle(ctx context.Context, s *session, wanted map[string]string) error {
	if err := d.load(ctx, s.subjects); err != nil { // others create subjects too
		return err
	}
	for updates, b := d.want(wanted), (batch{limit: s.writeBytes()}); len(updates) > 0; {
		w := &protocol.FeedWrite{}
		updates = b.fill(w, updates)
		if err := s.write(ctx, w); err != nil {
			return err
		}
	}
	for id, key := range d.targets() {
		if d.keys[id] == key {
			continue
		}
		if holder, taken := d.ids[key]; taken {
			aside := key
			for ; taken; _, taken = d.ids[aside] {
				aside += "~" + holder
			}
			if err := d.rename(ctx, s, key, aside); err != nil {
				return err
			}
		}
		if err := d.rename(ctx, s, d.keys[id], key); err != nil {
			return err
		}
	}
	return nil
}

func (d *directory) rename(ctx context.Context, s *session, from, to string) error {
	if err := s.write(ctx, &protocol.FeedWrite{}); err != nil { // a rename has no cursor that would fence it
		return err
	}
	err := s.o.Retry(ctx, func() error {
		_, err := s.o.Client.Rename(ctx, &protocol.Rename{From: from, To: to})
		return err
	})
	if errors.Is(err, protocol.ErrBadRequest) && protocol.CheckName(to) == nil {
		err = retryError{err} // the key has been taken meanwhile
	}
	if err != nil {
		return fmt.Errorf("rename the subject %s to %s: %w", from, to, err)
	}
	s.o.Log.Info("renamed a subject", "from", from, "to", to)
	d.bind(d.ids[from], to)
	delete(d.ids, from)
	return nil
}
