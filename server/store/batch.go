package store

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/cespare/xxhash/v2"
	"github.com/cockroachdb/pebble/v2"

	"github.com/kamaitachi/kamaitachi/internal/base/tagkind"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Batch collects changes that become visible and durable together. It keeps no reference to its
// arguments. It is not safe for concurrent use, can be committed once, and must be closed. After a
// change that cannot be stored Commit returns the error and stores nothing.
type Batch struct {
	store *Store
	b     *pebble.Batch
	key   []byte
	value []byte
	err   error
	used  bool
	// at is the log entry of the following changes; 0: the entry of Commit.
	at uint64
	// catalog is true if a table was put, most recently by the log entry catalogAt.
	catalog   bool
	catalogAt uint64
	// parts is true if a list of created reports gets a part.
	parts   bool
	deletes bool   // it deletes a range of keys
	format  uint32 // that its records need; 0: any
	times   []byte // of PutChangeTimes; empty: the stored times stay
}

// NewBatch returns an empty batch.
func (s *Store) NewBatch() *Batch { return &Batch{store: s, b: s.db.NewBatch()} }

// At sets the log entry of the following changes, for a batch with several entries. Without it all
// changes belong to the entry of Commit.
func (b *Batch) At(index uint64) { b.at = index }

func (b *Batch) set() {
	if b.err == nil {
		b.err = b.b.Set(b.key, b.value, nil)
	}
}

// PutTable writes a table, and replaces the one with the same number.
func (b *Batch) PutTable(t *protocol.Table) {
	if b.fail(checkTable(t)) {
		return
	}
	b.catalog, b.catalogAt = true, b.at
	b.key, b.value = appendTableKey(b.key[:0], t.Number), appendTable(b.value[:0], t)
	b.set()
	if b.value[0] == partsVersion {
		b.extend()
	}
	if slices.ContainsFunc(t.Screens, func(s protocol.SavedScreen) bool { return s.Screen.Params != "" }) {
		b.RequireSteps() // release 0.2.0 would take the record for a damaged one
	}
}

// DeleteTable deletes a table if it exists. Its reports stay; see DeleteTableRows.
func (b *Batch) DeleteTable(number uint32) {
	if b.fail(nil) {
		return
	}
	b.catalog, b.catalogAt = true, b.at
	b.key = appendTableKey(b.key[:0], number)
	b.err = b.b.Delete(b.key, nil)
}

// DeleteTableRows deletes all reports of a table and their stamps, both committed ones and those
// put into this batch before.
func (b *Batch) DeleteTableRows(number uint32) {
	for _, prefix := range []byte{prefixRow, prefixStamp} {
		lower, upper := tableBounds(prefix, number)
		b.deleteRange(lower, upper)
	}
}

// deleteRange deletes the keys from lower (inclusive) to upper (exclusive).
func (b *Batch) deleteRange(lower, upper []byte) {
	if !b.fail(nil) {
		b.deletes, b.err = true, b.b.DeleteRange(lower, upper, nil)
	}
}

// DeleteSubject deletes the record of a subject if it exists. Its reports stay.
func (b *Batch) DeleteSubject(key string) {
	if b.fail(checkName(key)) {
		return
	}
	b.key = appendSubjectKey(b.key[:0], key)
	b.err = b.b.Delete(b.key, nil)
}

// PutSubject writes a subject with the dated versions of its attributes, by day, and replaces the
// one with the same key.
func (b *Batch) PutSubject(s *protocol.Subject, versions ...protocol.SubjectVersion) {
	if b.fail(checkSubject(s, versions)) {
		return
	}
	if datedVersionOf(versions) == yearEndsVersion {
		b.extend()
	}
	if slices.ContainsFunc(s.Tags, func(t protocol.Tag) bool { return t.Kind == tagkind.Hidden }) {
		b.format = max(b.format, hiddenFormat)
	}
	b.key, b.value = appendSubjectKey(b.key[:0], s.Key), appendSubject(b.value[:0], s, versions)
	b.set()
}

// PutRow writes a report, and replaces the one with the same identity. Its Type must not be empty.
func (b *Batch) PutRow(table uint32, r *protocol.Report) {
	if b.fail(checkReport(r)) {
		return
	}
	b.key, b.value = appendRowKey(b.key[:0], table, r), appendRow(b.value[:0], r)
	b.set()
}

// LastRowSum returns the RowSum of the report that the last call of PutRow wrote. No other change
// may lie between.
func (b *Batch) LastRowSum() uint64 { return xxhash.Sum64(b.value) }

// DeleteRows deletes all reports of a subject in a table, both committed ones and those put into
// this batch before.
func (b *Batch) DeleteRows(table uint32, subject string) {
	if b.fail(checkName(subject)) {
		return
	}
	b.key = appendSeriesPrefix(b.key[:0], table, subject)
	b.deleteRange(b.key, successor(b.key))
}

// DeleteRowsWithin deletes the reports with from <= report date <= to, in UTC seconds, like
// DeleteRows.
func (b *Batch) DeleteRowsWithin(table uint32, subject string, from, to int64) {
	if b.fail(checkName(subject)) || from > to {
		return
	}
	prefix := appendSeriesPrefix(nil, table, subject)
	upper := successor(prefix)
	if to < math.MaxInt64 {
		upper = appendTime(bytes.Clone(prefix), to+1)
	}
	b.deleteRange(appendTime(prefix, from), upper)
}

// DeleteRow deletes the report with the identity of r if it exists. Its Type must not be empty.
func (b *Batch) DeleteRow(table uint32, r *protocol.Report) {
	if b.fail(checkReport(r)) {
		return
	}
	b.key = appendRowKey(b.key[:0], table, r)
	b.err = b.b.Delete(b.key, nil)
}

// PutStamp writes the times at which a subject was first and last written in a table.
func (b *Batch) PutStamp(table uint32, subject string, st protocol.Stamp) {
	if b.fail(checkName(subject)) {
		return
	}
	b.key, b.value = appendStampKey(b.key[:0], table, subject), appendStamp(b.value[:0], st)
	b.set()
}

// DeleteStamp deletes a stamp if it exists.
func (b *Batch) DeleteStamp(table uint32, subject string) {
	if b.fail(checkName(subject)) {
		return
	}
	b.key = appendStampKey(b.key[:0], table, subject)
	b.err = b.b.Delete(b.key, nil)
}

// fail records err if it is the first error, and reports whether the batch has failed.
func (b *Batch) fail(err error) bool {
	if b.err == nil {
		b.err = err
	}
	return b.err != nil
}

func checkName(subject string) error {
	if !validName(subject) {
		return fmt.Errorf("%w: subject %q", ErrInvalid, subject)
	}
	return nil
}

// Commit stores the changes and the applied index atomically. applied must not be less than
// Store.Applied. With sync the commit survives a loss of power when Commit returns. Without it a
// crash may lose the newest commits, but no part of a commit and none before a commit that
// survives.
//
// If the disk fails while the log is written, the process ends (FORMAT.md), since acknowledged
// commits must be on disk.
func (b *Batch) Commit(applied uint64, sync bool) error {
	s := b.store
	if b.err != nil {
		return fmt.Errorf("commit %d: %w", applied, b.err)
	}
	if b.used {
		return fmt.Errorf("commit %d: %w: the batch was already committed", applied, ErrInvalid)
	}
	if err := s.enter(); err != nil {
		return fmt.Errorf("commit %d: %w", applied, err)
	}
	defer s.done()
	if s.readOnly {
		return fmt.Errorf("commit %d to %s: %w", applied, s.dir, ErrReadOnly)
	}
	if damage := s.damage.Load(); damage != nil {
		return fmt.Errorf("commit %d: %w", applied, *damage)
	}
	s.committing.Lock()
	defer s.committing.Unlock()
	if newest := s.applied.Load(); applied < newest {
		return fmt.Errorf("commit %d: %w: the applied index is already %d", applied, ErrInvalid, newest)
	}
	if b.catalogAt == 0 {
		b.catalogAt = applied
	}
	if err := b.setIndex(applied); err != nil {
		return fmt.Errorf("commit %d: %w", applied, err)
	}
	b.used = true
	s.dirty.Store(true)
	s.merger.committing(b.b.Len(), b.deletes)
	if s.bulk && !sync {
		s.commitBehind(b.b)
		b.b = nil
		b.fail(fmt.Errorf("%w: the batch was committed", ErrInvalid))
	} else if err := s.commit(b.b, sync); err != nil {
		return fmt.Errorf("commit %d to %s: %w", applied, s.dir, err)
	}
	s.applied.Store(applied)
	b.noteCommitted()
	if !sync {
		return nil
	}
	if err := s.synced.promise(applied); err != nil {
		return fmt.Errorf("commit %d to %s: %w", applied, s.dir, err)
	}
	return nil
}

// noteCommitted updates what the store keeps in memory of its meta records.
func (b *Batch) noteCommitted() {
	if b.format > b.store.format.Load() {
		b.store.format.Store(b.format)
	}
	if b.catalog {
		b.store.catalog.Store(b.catalogAt)
	}
	if b.parts {
		b.store.parts = true
	}
}

// setIndex adds the applied index to the batch, the catalog's index if a table was put, and the
// note at the end.
func (b *Batch) setIndex(applied uint64) error {
	if err := b.putFormat(); err != nil {
		return err
	}
	if len(b.times) > 0 {
		if err := (&markRecord{b.store.meta.mark, b.times}).put(b.b); err != nil {
			return err
		}
	}
	var index [8]byte
	if b.catalog {
		binary.BigEndian.PutUint64(index[:], b.catalogAt)
		if err := b.b.Set(keyCatalog, index[:], nil); err != nil {
			return err
		}
	}
	binary.BigEndian.PutUint64(index[:], applied)
	if err := b.b.Set(keyApplied, index[:], nil); err != nil {
		return err
	}
	return b.store.putNote(b.b, applied)
}

// Close releases the batch's memory. Changes that were not committed are dropped.
func (b *Batch) Close() error {
	if b.b == nil {
		return nil
	}
	err := b.b.Close()
	b.b = nil
	b.fail(fmt.Errorf("%w: the batch is closed", ErrInvalid))
	return err
}
