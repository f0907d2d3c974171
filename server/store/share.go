package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// The records of a store that holds one shard's share of the split tables (FORMAT.md, "Shares").
var (
	keyShare   = []byte("mshare")
	keyWritten = []byte("mwritten")
	prefixSlot = []byte("mslot/")
	prefixType = []byte("mtype/")
)

const (
	typeVersion    = 1
	writtenVersion = 1
)

// readShare returns the share of a database; nil = it has no record of one.
func readShare(db pebble.Reader) (*protocol.Share, error) {
	value, err := get(db, keyShare)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	share := new(protocol.Share)
	if err := share.Decode(value); err != nil {
		return nil, damagedKey(keyShare, "%w", messageError(err))
	}
	return share, nil
}

// Share returns which part of the split tables the store holds. The caller must not change Owners.
func (s *Store) Share() protocol.Share {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.meta.share == nil {
		return protocol.Share{}
	}
	return *s.meta.share
}

// SetShare sets the share, durably. It cannot change once the store has subjects. No commit may
// run concurrently, and an engine must load the store again.
func (s *Store) SetShare(share protocol.Share) error {
	if err := s.setShare(&share); err != nil {
		return fmt.Errorf("set the share of %s: %w", s.dir, err)
	}
	return nil
}

func (s *Store) setShare(share *protocol.Share) error {
	if err := share.Validate(); err != nil {
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	have, value := s.Share(), share.AppendTo(nil)
	switch {
	case bytes.Equal(have.AppendTo(nil), value):
		return nil
	case s.readOnly:
		return ErrReadOnly
	case have.Split() || share.Split():
		err := s.each([]byte{prefixSubject}, []byte{prefixSubject + 1}, func(_, _ []byte) error {
			return fmt.Errorf("%w: it holds the data of %s, and cannot become %s; reshard by backup and restore", ErrInvalid,
				describeShare(&have), describeShare(share))
		})
		if err != nil {
			return err
		}
	}
	if err := s.writeShare(value, share.Split()); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	share.Owners, s.meta.share = slices.Clone(share.Owners), share
	return nil
}

func (s *Store) writeShare(value []byte, split bool) error {
	if err := s.use(); err != nil {
		return err
	}
	defer s.done()
	if err := s.commitShare(value, split); err != nil {
		return err
	}
	return s.flush() // nothing would reveal the loss of this record from a damaged log
}

// commitShare writes the record of the share, and the format that it needs.
func (s *Store) commitShare(value []byte, split bool) error {
	s.committing.Lock()
	defer s.committing.Unlock()
	b := s.db.NewBatch()
	defer b.Close()
	format := s.formatAsShare(split)
	if err := errors.Join(b.Set(keyShare, value, nil), b.Set(keyFormat, formatRecord(format, s.parts), nil)); err != nil {
		return err
	}
	if err := s.writeLocked(b); err != nil {
		return err
	}
	s.format.Store(format)
	return nil
}

func describeShare(s *protocol.Share) string {
	if !s.Split() {
		return "a full copy"
	}
	return fmt.Sprintf("shard %d of %d", s.Shard, s.Shards)
}

// PutSlot writes the slot of a key for which protocol.SlotOf gives another one.
func (b *Batch) PutSlot(subject string, slot uint16) {
	if b.fail(checkName(subject)) {
		return
	}
	b.key, b.value = append(append(b.key[:0], prefixSlot...), subject...), binary.BigEndian.AppendUint16(b.value[:0], slot)
	b.set()
}

// DeleteSlot deletes the record of PutSlot if it exists.
func (b *Batch) DeleteSlot(subject string) {
	if b.fail(checkName(subject)) {
		return
	}
	b.key = append(append(b.key[:0], prefixSlot...), subject...)
	b.err = b.b.Delete(b.key, nil)
}

func parseHashSlot(key, value []byte) (subject string, slot uint16, err error) {
	subject = string(key[len(prefixSlot):])
	if !validName(subject) || len(value) != 2 || binary.BigEndian.Uint16(value) >= protocol.Slots {
		return "", 0, damagedKey(key, "invalid slot")
	}
	return subject, binary.BigEndian.Uint16(value), nil
}

// Slots returns the slots of PutSlot, by key.
func (s *Store) Slots() (map[string]uint16, error) {
	slots := map[string]uint16{}
	err := s.each(prefixSlot, successor(prefixSlot), func(key, value []byte) error {
		subject, slot, err := parseHashSlot(key, value)
		slots[subject] = slot
		return err
	})
	return slots, err
}

// PutType records a report type of a split table, whichever shard has its reports.
func (b *Batch) PutType(name string) {
	if !validName(name) {
		b.fail(fmt.Errorf("%w: report type %q", ErrInvalid, name))
		return
	}
	b.key, b.value = append(append(b.key[:0], prefixType...), name...), append(b.value[:0], typeVersion)
	b.set()
}

func parseType(key, value []byte) (string, error) {
	if name := string(key[len(prefixType):]); validName(name) && len(value) == 1 && value[0] == typeVersion {
		return name, nil
	}
	if len(value) > 0 && value[0] > typeVersion {
		return "", damagedKey(key, "%w", versionError(value[0], typeVersion))
	}
	return "", damagedKey(key, "invalid report type")
}

// Types returns the report types of PutType, in order.
func (s *Store) Types() (names []string, err error) {
	err = s.each(prefixType, successor(prefixType), func(key, value []byte) error {
		name, err := parseType(key, value)
		names = append(names, name)
		return err
	})
	return names, err
}

// Written has the indexes of the last log entries that may have changed what other shards hold.
// They are equal on all shards, and tell each of them whether a survey is out of date.
type Written struct {
	Put     uint64                       // added reports to a split table
	Removed uint64                       // removed, restored, moved or post-dated reports of one
	Imports map[protocol.ImportID]uint64 // belonged to an import
}

// PutWritten replaces the record of Written.
func (b *Batch) PutWritten(w *Written) {
	b.key = append(b.key[:0], keyWritten...)
	b.value = binary.AppendUvarint(binary.AppendUvarint(append(b.value[:0], writtenVersion), w.Put), w.Removed)
	b.value = binary.AppendUvarint(b.value, uint64(len(w.Imports)))
	for _, id := range slices.SortedFunc(maps.Keys(w.Imports), func(a, b protocol.ImportID) int { return bytes.Compare(a[:], b[:]) }) {
		b.value = binary.AppendUvarint(appendText(b.value, string(id[:])), w.Imports[id])
	}
	b.set()
}

func (w *Written) decode(value []byte) error {
	r := reader{b: value}
	r.version(writtenVersion)
	w.Put, w.Removed = r.uvarint(), r.uvarint()
	for range r.count(protocol.MaxKeptImports, 2+importBytes) {
		if id, index := r.view(), r.uvarint(); len(id) == importBytes {
			w.Imports[protocol.ImportID(id)] = index
		} else {
			r.fail(fmt.Errorf("an import id has %d bytes", len(id)))
		}
	}
	if err := r.end(); err != nil {
		return damagedKey(keyWritten, "%w", err)
	}
	return nil
}

// Written returns the record of PutWritten; without one all indexes are 0.
func (s *Store) Written() (Written, error) {
	w := Written{Imports: map[protocol.ImportID]uint64{}}
	err := s.each(keyWritten, append(bytes.Clone(keyWritten), 0), func(_, value []byte) error { return w.decode(value) })
	return w, err
}
