// Package subjects is the directory of a feeder: it maps a source's IDs to the keys of subjects,
// and renames subjects when their keys change.
package subjects

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/data/dataset/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Directory maps the IDs of a source's table of subjects to the keys of subjects.
//
// Its state is in the cluster, as two tags of each subject: the ID, and the key that the source
// wants it to have. Changes are addressed by ID and resolved when they are written, so replaying
// them after a rename is harmless. A rename first stores the wanted key, and Settle derives the
// remaining steps from the tags, so it can be interrupted anywhere.
//
// Subjects are never merged. One whose key is needed moves to KEY~ID, and rows whose ID is unknown
// belong to FEED~ID until it is known. Feeds that refer to the subjects run concurrently, and write
// only within Use.
type Directory struct {
	feed   string
	list   sqldb.Subjects
	wanted map[string]string // by ID; "" = its row is gone or bad
	ids    map[string]string // of all subjects, by key; "" = it has none

	gate   sync.RWMutex // Use shares it, and Settle holds it alone
	loaded atomic.Bool  // keys agrees with the cluster
	moves  atomic.Int64

	mutex    sync.Mutex
	keys     map[string]string // by ID
	strays   map[string]bool   // the unknown IDs that Key was asked for
	observer func(key string)
}

// Writer stores the changes of a Directory.
type Writer interface {
	UpdateSubjects(context.Context, []protocol.SubjectUpdate) error
	Rename(ctx context.Context, from, to string) error
}

// NewDirectory returns the directory of a feed with an ID column. It is empty until Load or Settle.
func NewDirectory(feed string, list sqldb.Subjects) *Directory {
	return &Directory{feed: feed, list: list, strays: map[string]bool{}}
}

// Observe sets the function that receives the old and the new key whenever an ID moves; nil = none.
func (d *Directory) Observe(observer func(key string)) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.observer = observer
}

// Loaded reports whether the directory has been read from the cluster.
func (d *Directory) Loaded() bool { return d.loaded.Load() }

// Expire makes the next Use read the directory again, as another feeder may have changed it.
func (d *Directory) Expire() { d.loaded.Store(false) }

// Moves returns a number that grows whenever an earlier result of Key may have become wrong.
func (d *Directory) Moves() int64 { return d.moves.Load() }

// Use runs a function during which no subject is renamed. Calls must not be nested.
func (d *Directory) Use(ctx context.Context, use func() error) error {
	d.gate.RLock()
	if d.Loaded() {
		defer d.gate.RUnlock()
		return use()
	}
	d.gate.RUnlock()
	d.gate.Lock()
	defer d.gate.Unlock()
	if !d.Loaded() {
		if err := d.Load(ctx); err != nil {
			return err
		}
	}
	return use()
}

// Has reports whether an ID has a subject.
func (d *Directory) Has(id string) bool { return d.keys[id] != "" }

// IDs returns the IDs that the source has or has had.
func (d *Directory) IDs() iter.Seq[string] { return maps.Keys(d.wanted) }

// WantedKey returns the key that the source wants a subject to have; "" = its row is gone or bad.
func (d *Directory) WantedKey(s *protocol.Subject) string { return tagOf(s, d.KeyTag()) }

// Preview gives new IDs the subjects that Settle would give them, and writes nothing.
func (d *Directory) Preview(wanted map[string]string) { d.want(wanted) }

func (d *Directory) idTag() string { return d.feed + "_id" }

// KeyTag returns the kind of the tag that has the wanted key.
func (d *Directory) KeyTag() string { return d.feed + "_key" }

// Key returns the subject of an ID.
func (d *Directory) Key(id string) string {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if key, ok := d.keys[id]; ok {
		return key
	}
	if !d.strays[id] {
		d.strays[strings.Clone(id)] = true
	}
	return d.keyIn(nil, id)
}

func (d *Directory) keyIn(keys map[string]string, id string) string {
	if key, ok := keys[id]; ok {
		return key
	}
	return d.feed + "~" + id
}

// bind notes the new key of an ID, which may be "".
func (d *Directory) bind(id, key string) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if d.observer != nil {
		d.observer(d.keyIn(d.keys, id))
		d.observer(key)
	}
	if d.strays[id] {
		delete(d.strays, id)
		d.moves.Add(1)
	}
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

// Load reads the directory from the cluster.
func (d *Directory) Load(ctx context.Context) error {
	keys := map[string]string{}
	d.wanted, d.ids = map[string]string{}, map[string]string{}
	err := d.list.Each(ctx, func(s *protocol.Subject) {
		key, id := strings.Clone(s.Key), tagOf(s, d.idTag())
		if d.ids[key] = id; id != "" {
			keys[id], d.wanted[id] = key, tagOf(s, d.KeyTag())
		} else if id, ok := strings.CutPrefix(key, d.feed+"~"); ok && keys[id] == "" {
			keys[id], d.ids[key] = key, id
		}
	})
	if err != nil {
		return err
	}
	d.mutex.Lock()
	defer d.mutex.Unlock()
	for id, key := range keys {
		if d.keyIn(d.keys, id) != key {
			d.moves.Add(1)
		}
	}
	d.keys = keys
	d.loaded.Store(true)
	return nil
}

// targets returns the key that each ID must have. Of several that want one key, the highest gets
// it.
func (d *Directory) targets() map[string]string {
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
func (d *Directory) want(wanted map[string]string) (updates []protocol.SubjectUpdate) {
	var changed []string
	for id, key := range wanted {
		if d.wanted[id] != key {
			d.wanted[id], changed = key, append(changed, id)
		}
	}
	slices.Sort(changed)
	targets := d.targets()
	for _, id := range changed {
		key := d.keyIn(d.keys, id)
		if d.keys[id] == "" && d.ids[targets[id]] == "" {
			key = targets[id]
		}
		d.bind(id, key)
		tags := []protocol.Tag{{Kind: d.idTag(), Text: id}, {Kind: d.KeyTag(), Text: wanted[id]}}
		updates = append(updates, protocol.SubjectUpdate{Subject: protocol.Subject{Key: key, Tags: tags}, Set: protocol.FieldTags})
	}
	return updates
}

// Assign is Settle, unless nothing is new.
func (d *Directory) Assign(ctx context.Context, w Writer, wanted map[string]string) error {
	for id, key := range wanted {
		if d.wanted[id] != key {
			return d.Settle(ctx, w, wanted)
		}
	}
	return nil
}

// Settle stores the keys that some IDs want, and renames subjects until every ID has its key.
func (d *Directory) Settle(ctx context.Context, w Writer, wanted map[string]string) error {
	d.gate.Lock()
	defer d.gate.Unlock()
	err := d.settle(ctx, w, wanted)
	if err != nil { // the last write may have been applied
		d.Expire()
	}
	return err
}

func (d *Directory) settle(ctx context.Context, w Writer, wanted map[string]string) error {
	if err := d.Load(ctx); err != nil { // others create subjects too
		return err
	}
	if err := w.UpdateSubjects(ctx, d.want(wanted)); err != nil {
		return err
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
			if err := d.rename(ctx, w, key, aside); err != nil {
				return err
			}
		}
		if err := d.rename(ctx, w, d.keys[id], key); err != nil {
			return err
		}
	}
	return nil
}

func (d *Directory) rename(ctx context.Context, w Writer, from, to string) error {
	if err := w.Rename(ctx, from, to); err != nil {
		return err
	}
	d.moves.Add(1)
	d.bind(d.ids[from], to)
	delete(d.ids, from)
	return nil
}
