// Package subjects is the directory of a feeder: it maps a source's IDs to the keys of subjects,
// and renames subjects when their keys change.
package subjects

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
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
	// Profiles returns those of all feeds with an ID column, by name. It may be nil.
	Profiles func(context.Context) (map[string]Profile, error)
	// Warn is told of the subjects that peers keep from their keys.
	Warn func(string)

	feed   string
	list   sqldb.Subjects
	wanted map[string]string // by ID; "" = its row is gone or bad
	ids    map[string]string // of all subjects, by key; "" = it has none
	peers  *peers

	*circle                // its gate guards wanted, ids and peers
	epoch     atomic.Int64 // grows with each Expire
	loaded    atomic.Int64 // the epoch in which keys agrees with the cluster
	moves     atomic.Int64
	misfiled  atomic.Bool
	inspected atomic.Pointer[Profile]
	unknown   chan struct{}

	mutex    sync.Mutex
	keys     map[string]string // by ID
	known    spellings         // the IDs of keys
	strays   spellings         // the unknown IDs that Key was asked for
	names    map[string]string // by ID: see NoteName
	observer func(key string)
	delisted delistings
}

// The kinds of a feed's tags are its name with these suffixes.
const idSuffix, keySuffix, nameSuffix = "_id", "_key", "_last_name"

// Writer stores the changes of a Directory.
type Writer interface {
	UpdateSubjects(context.Context, []protocol.SubjectUpdate) error
	Rename(ctx context.Context, from, to string) error
}

// NewDirectory returns the directory of a feed with an ID column. It is empty until Load or Settle.
func NewDirectory(feed string, list sqldb.Subjects) *Directory {
	d := &Directory{Warn: func(string) {}, feed: feed, list: list, strays: newSpellings(0), names: map[string]string{}, unknown: make(chan struct{}, 1)}
	d.delisted = delistings{rows: map[string]bool{}, changed: map[string]bool{}}
	d.circle = &circle{members: []*Directory{d}}
	d.Expire()
	return d
}

// Observe sets the function that receives the old and the new key whenever an ID moves; nil = none.
func (d *Directory) Observe(observer func(key string)) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.observer = observer
}

// Loaded reports whether the directory has been read from the cluster.
func (d *Directory) Loaded() bool { return d.loaded.Load() == d.epoch.Load() }

// Expire makes the next Use read the directory again, as another feeder may have changed it.
func (d *Directory) Expire() { d.epoch.Add(1) }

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

// IDs returns the IDs that the source has or has had.
func (d *Directory) IDs() iter.Seq[string] { return maps.Keys(d.wanted) }

// WantedKey returns the key that the source wants a subject to have; "" = its row is gone or bad.
func (d *Directory) WantedKey(s *protocol.Subject) string { return tagOf(s, d.KeyTag()) }

// Preview gives new IDs the subjects that Settle would give them, and writes nothing.
func (d *Directory) Preview(wanted map[string]string) { d.want(wanted) }

// IDKind returns the kind of the tag in which a feed stores the ID of each subject.
func IDKind(feed string) string { return feed + idSuffix }

func (d *Directory) idTag() string { return IDKind(d.feed) }

// KeyTag returns the kind of the tag that has the wanted key.
func (d *Directory) KeyTag() string { return d.feed + keySuffix }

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
	d.ids[key] = id
	if id == "" {
		return
	}
	if d.strays.find(id) != "" {
		d.strays.remove(id)
		d.moves.Add(1)
	}
	d.keys[id] = key
	if d.wanted[id] != "" {
		d.known.add(id)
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
	epoch := d.epoch.Load()
	for _, barrier := range d.barriers {
		if err := barrier(ctx); err != nil {
			return err
		}
	}
	others, err := d.readPeers(ctx)
	if err != nil {
		return err
	}
	keys, known := map[string]string{}, newSpellings(others.own.Equality)
	var placeholders []string
	d.wanted, d.ids, d.peers = map[string]string{}, map[string]string{}, others
	err = d.list.Each(ctx, func(s *protocol.Subject) {
		key, id := strings.Clone(s.Key), tagOf(s, d.idTag())
		others.add(key, s, id != "")
		if d.ids[key] = id; id != "" {
			keys[id], d.wanted[id] = key, tagOf(s, d.KeyTag())
			if d.wanted[known.find(id)] == "" {
				known.add(id)
			}
		} else if id, ok := strings.CutPrefix(key, d.feed+"~"); ok {
			placeholders = append(placeholders, id)
		}
	})
	if err != nil {
		return err
	}
	for _, id := range placeholders {
		if key := d.keyIn(nil, id); known.find(id) == "" {
			keys[id], d.ids[key] = key, id
			known.add(id)
		} else if keys[id] == "" {
			d.misfiled.Store(true)
		}
	}
	d.publish(keys, known)
	d.loaded.Store(epoch)
	return nil
}

// publish replaces what Key reads.
func (d *Directory) publish(keys map[string]string, known spellings) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	for id, key := range keys {
		if old := d.keyIn(d.keys, id); old != key {
			d.moves.Add(1)
			if d.observer != nil {
				d.observer(old)
				d.observer(key)
			}
		}
	}
	if known.equality != d.strays.equality {
		d.strays = newSpellings(known.equality)
		d.moves.Add(1)
	}
	d.keys, d.known = keys, known
}

func highestFirst(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(b, a)) }

// targets returns the key that each ID must have. Of several that want one key, the first by
// byClaim gets it, unless a peer keeps it.
func (d *Directory) targets() map[string]string {
	targets, taken := map[string]string{}, map[string]bool{}
	d.mutex.Lock()
	ids := slices.SortedFunc(maps.Keys(d.wanted), d.byClaim)
	d.mutex.Unlock()
	for _, id := range ids {
		key, present := d.wanted[id], d.keys[id]
		if key == "" {
			continue
		}
		if peer := d.keeper(present); peer != "" {
			if key != present {
				d.Warn(fmt.Sprintf("the subject %s becomes %s once the feed %s, which also describes it, has that key too", present, key, peer))
			}
			continue
		}
		if peer := d.keeper(key); peer != "" {
			d.Warn(fmt.Sprintf("the key %s belongs to a subject of the feed %s, so the ID %s gets %[1]s~%[3]s; "+
				"give the two feeds distinct keys, such as with a prefix in a query", key, peer, id))
		}
		for taken[key] || d.keeper(key) != "" {
			key += "~" + id
		}
		if len(d.peers.claims[present]) > 0 && key != d.wanted[id] && strings.HasPrefix(present, d.wanted[id]+"~") && !taken[present] {
			key = present // each feed would append its own ID
		}
		targets[id], taken[key] = key, true
	}
	return targets
}

// want notes the keys that IDs want, and returns the updates that store them. A new ID adopts the
// subject with its key, unless that has another ID or is a different subject of a peer.
func (d *Directory) want(wanted map[string]string) (updates []protocol.SubjectUpdate) {
	var changed []string
	for id, key := range wanted {
		if d.wanted[id] != key {
			d.wanted[id], changed = key, append(changed, id)
		}
	}
	slices.SortFunc(changed, highestFirst)
	names := d.takeNames()
	for _, id := range changed {
		d.respell(id, wanted)
		d.adoptShared(id, names[id])
	}
	slices.Sort(changed)
	targets := d.targets()
	for _, id := range changed {
		if _, ok := d.wanted[id]; !ok {
			continue // it has a new spelling
		}
		key := d.keyIn(d.keys, id)
		if d.keys[id] == "" && d.ids[targets[id]] == "" {
			key = targets[id]
		}
		d.bind(id, key)
		tags := []protocol.Tag{{Kind: d.idTag(), Text: id}, {Kind: d.KeyTag(), Text: wanted[id]}}
		if name := d.peers.names[key]; name != "" && wanted[id] == "" { // the row may reappear in a peer
			tags = append(tags, protocol.Tag{Kind: d.feed + nameSuffix, Text: name})
		}
		u := protocol.SubjectUpdate{Subject: protocol.Subject{Key: key, Tags: tags}, Set: protocol.FieldTags}
		if names[id] != "" && (len(d.members) > 1 || len(d.peers.profiles) > 0) { // a peer may settle next, and compares it
			u.Name, u.Set = names[id], u.Set|protocol.FieldName
		}
		updates = append(updates, u)
	}
	return updates
}

// Assign is Settle, unless nothing is new.
func (d *Directory) Assign(ctx context.Context, w Writer, wanted map[string]string) error {
	changed := false
	err := d.Use(ctx, func() error {
		for id, key := range wanted {
			changed = changed || d.wanted[id] != key
		}
		changed = changed || d.delistingMovesKey()
		return nil
	})
	if err != nil || !changed {
		return err
	}
	return d.Settle(ctx, w, wanted)
}

// Settle stores the keys that some IDs want, and renames subjects until every ID has its key.
func (d *Directory) Settle(ctx context.Context, w Writer, wanted map[string]string) error {
	d.gate.Lock()
	defer d.gate.Unlock()
	err := d.settle(ctx, w, wanted)
	if err != nil { // the last write may have been applied
		d.Expire()
		return err
	}
	d.mutex.Lock()
	defer d.mutex.Unlock()
	clear(d.delisted.changed)
	return nil
}

func (d *Directory) settle(ctx context.Context, w Writer, wanted map[string]string) error {
	if err := d.Load(ctx); err != nil { // others create subjects too
		return err
	}
	if err := d.readDelistings(ctx, wanted); err != nil {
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
	for _, peer := range d.members {
		if peer != d && len(d.peers.claims[from]) > 0 {
			peer.Expire()
		}
	}
	if err := w.Rename(ctx, from, to); err != nil {
		return err
	}
	d.moves.Add(1)
	d.bind(d.ids[from], to)
	delete(d.ids, from)
	d.peers.claims[to] = d.peers.claims[from]
	delete(d.peers.claims, from)
	return nil
}

// IDOf returns the ID of a subject; "" = the source has never had a good row of it.
func (d *Directory) IDOf(s *protocol.Subject) string { return tagOf(s, d.idTag()) }
