package engine

import (
	"bytes"
	"sync"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// deduplicator remembers which writes were carried out, so that one that is sent again changes
// nothing. It is part of the replicated state: what it forgets depends on the log alone, so that
// all nodes remember the same.
//
// Only entryOf is safe to call while an entry is applied.
type deduplicator struct {
	mu      sync.Mutex // held for changes, and by entryOf
	clients map[protocol.ClientID]*sequences
}

// sequences are the writes of one client.
type sequences struct {
	entries map[uint64]uint64 // sequence -> index of the entry that carried it out
	highest uint64            // sequence
	newest  uint64            // index
}

func newDeduplicator() *deduplicator {
	return &deduplicator{clients: map[protocol.ClientID]*sequences{}}
}

// floor returns the greatest sequence that is no longer remembered.
func (s *sequences) floor() uint64 {
	if s == nil || s.highest <= protocol.RepeatWindow {
		return 0
	}
	return s.highest - protocol.RepeatWindow
}

// check returns why the write of an origin must not be carried out, or nil.
func (d *deduplicator) check(o protocol.Origin) error {
	if index, ok := d.entryOf(o); ok {
		return &protocol.Repeated{Index: index}
	}
	if s := d.clients[o.Client]; s != nil && o.Sequence <= s.floor() {
		return badRequest("write %d of this client arrived after its write %d: writes more than %d behind are no longer tracked, so it "+
			"is unknown whether this one was applied", o.Sequence, s.highest, protocol.RepeatWindow)
	}
	return nil
}

// entryOf returns the index of the entry that carried out the write of an origin, if it is
// remembered. That entry may not be durable yet.
func (d *deduplicator) entryOf(o protocol.Origin) (index uint64, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if s := d.clients[o.Client]; s != nil {
		index, ok = s.entries[o.Sequence]
	}
	return index, ok
}

// replace remembers what another deduplicator does, and nothing else.
func (d *deduplicator) replace(by *deduplicator) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.clients = by.clients
}

// load adds a write that the store remembers.
func (d *deduplicator) load(o protocol.Origin, index uint64) {
	s := d.clients[o.Client]
	if s == nil {
		s = &sequences{entries: map[uint64]uint64{}}
		d.clients[o.Client] = s
	}
	s.entries[o.Sequence] = index
	s.highest, s.newest = max(s.highest, o.Sequence), max(s.newest, index)
}

// note remembers a write that the entry index carries out, and forgets what there is no room for.
func (d *deduplicator) note(o protocol.Origin, index uint64, batch *store.Batch) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if _, known := d.clients[o.Client]; !known && len(d.clients) == protocol.MaxOrigins {
		oldest := d.oldest()
		delete(d.clients, oldest)
		batch.DeleteRepeats(oldest)
	}
	before := d.clients[o.Client].floor()
	d.load(o, index)
	batch.PutRepeat(o, index)
	d.clients[o.Client].trim(o.Client, before, batch)
}

// trim forgets the sequences that fell behind since the floor was at before. It is mostly one; a
// client may skip many.
func (s *sequences) trim(client protocol.ClientID, before uint64, batch *store.Batch) {
	floor := s.floor()
	forget := func(sequence uint64) {
		if _, ok := s.entries[sequence]; ok {
			delete(s.entries, sequence)
			batch.DeleteRepeat(protocol.Origin{Client: client, Sequence: sequence})
		}
	}
	if floor-before <= protocol.RepeatWindow {
		for sequence := before + 1; sequence <= floor; sequence++ {
			forget(sequence)
		}
		return
	}
	for sequence := range s.entries {
		if sequence <= floor {
			forget(sequence)
		}
	}
}

// oldest returns the client that has not written for longest; of several in one entry the one with
// the least id.
func (d *deduplicator) oldest() protocol.ClientID {
	var (
		oldest protocol.ClientID
		newest uint64
		found  bool
	)
	for id, s := range d.clients {
		if !found || s.newest < newest || s.newest == newest && bytes.Compare(id[:], oldest[:]) < 0 {
			oldest, newest, found = id, s.newest, true
		}
	}
	return oldest
}
