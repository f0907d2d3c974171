package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// The change times follow the mark in the record keyMark. Releases up to 0.5.0 report any new meta
// record as damage, but accept any value of this record. The times therefore need no write level,
// and a node can return to such a release (FORMAT.md, "Change times").

const (
	changeTimesVersion = 1
	maxChangeTimes     = protocol.MaxTables * (protocol.MaxCalendars + 1)
	minChangeTimeBytes = 6
)

// ChangeTime says how long a table, or its subjects with a tag, have been without a new value. Its
// times are UTC seconds, and 0 means that there is no such time.
type ChangeTime struct {
	Table uint32
	// Tag is the zero value for the whole table.
	Tag protocol.Tag
	// Changed is when a write last changed a value.
	Changed int64
	// Watched is when a calendar began to expect changes.
	Watched int64
	// Late is since when a split table was late, at the last verdict of the node.
	Late int64
}

// appendChangeTimes encodes the times of a store whose newest log entry has the time asOf.
func appendChangeTimes(dst []byte, asOf int64, times []ChangeTime) []byte {
	dst = binary.AppendVarint(append(dst, changeTimesVersion), asOf)
	dst = binary.AppendUvarint(dst, uint64(len(times)))
	for _, t := range times {
		dst = appendText(appendText(binary.AppendUvarint(dst, uint64(t.Table)), t.Tag.Kind), t.Tag.Text)
		for _, seconds := range [...]int64{t.Changed, t.Watched, t.Late} {
			dst = binary.AppendVarint(dst, seconds)
		}
	}
	return dst
}

func decodeChangeTimes(value []byte) (asOf int64, times []ChangeTime, err error) {
	r := reader{b: value}
	r.version(changeTimesVersion)
	asOf = r.varint()
	for range r.count(maxChangeTimes, minChangeTimeBytes) {
		table := r.uvarint()
		if table != uint64(uint32(table)) {
			r.fail(fmt.Errorf("the table number %d is too large", table))
		}
		tag := protocol.Tag{Kind: r.text(), Text: r.text()}
		times = append(times, ChangeTime{Table: uint32(table), Tag: tag, Changed: r.varint(), Watched: r.varint(), Late: r.varint()})
	}
	if err := r.end(); err != nil {
		return 0, nil, damagedKey(keyMark, "%w", err)
	}
	return asOf, times, nil
}

// markRecord is the value of keyMark.
type markRecord struct {
	mark  [markBytes]byte // all zeros if there is none
	times []byte          // empty if there are none
}

func readMarkRecord(db pebble.Reader) (m markRecord, err error) {
	value, err := get(db, keyMark)
	if errors.Is(err, pebble.ErrNotFound) {
		return m, nil
	}
	m.times = value[copy(m.mark[:], value):]
	return m, err
}

func (m *markRecord) put(b *pebble.Batch) error {
	return b.Set(keyMark, bytes.Join([][]byte{m.mark[:], m.times}, nil), nil)
}

// changeTimes decodes the times. There are none if a later release has written them.
func (m *markRecord) changeTimes() (asOf int64, times []ChangeTime, err error) {
	if len(m.times) == 0 || m.times[0] > changeTimesVersion {
		return 0, nil, nil
	}
	return decodeChangeTimes(m.times)
}

// editMarkRecord changes the record durably, between two commits.
func (s *Store) editMarkRecord(edit func(*markRecord) error) error {
	if s.readOnly {
		return fmt.Errorf("write to %s: %w", s.dir, ErrReadOnly)
	}
	if err := s.use(); err != nil {
		return err
	}
	defer s.done()
	b := s.db.NewBatch()
	defer b.Close()
	s.committing.Lock()
	defer s.committing.Unlock()
	m, err := readMarkRecord(s.db)
	if err == nil {
		err = edit(&m)
	}
	if err == nil {
		err = m.put(b)
	}
	if err == nil {
		err = s.writeLocked(b)
	}
	if err != nil {
		return fmt.Errorf("write to %s: %w", s.dir, err)
	}
	s.meta.mark = m.mark
	s.dirty.Store(true)
	return nil
}

// ChangeTimes returns the stored times. There are none if a release that does not keep them has
// applied log entries since they were stored.
func (s *Store) ChangeTimes() ([]ChangeTime, error) {
	if err := s.use(); err != nil {
		return nil, err
	}
	defer s.done()
	m, err := readMarkRecord(s.db)
	if err != nil {
		return nil, err
	}
	asOf, times, err := m.changeTimes()
	if err != nil {
		return nil, err
	}
	if logTime, err := readOptional(s.db, keyTime); err != nil || int64(logTime) != asOf {
		return nil, err
	}
	return times, nil
}

// PutChangeTimes replaces the times. asOf is the argument of PutTime. The times stay valid only if
// each later commit with another PutTime puts them again.
func (b *Batch) PutChangeTimes(asOf int64, times []ChangeTime) {
	b.times = appendChangeTimes(b.times[:0], asOf, times)
}

// SetChangeTimes replaces the times durably, without a log entry. While the disk is full it does
// not wait, and reports false.
func (s *Store) SetChangeTimes(times []ChangeTime) (stored bool, err error) {
	if full := s.disk.Room() != nil; full {
		return false, nil
	}
	err = s.editMarkRecord(func(m *markRecord) error {
		logTime, err := readOptional(s.db, keyTime)
		m.times = appendChangeTimes(nil, int64(logTime), times)
		return err
	})
	return err == nil, err
}

// renumberMark removes the mark. The times stay in a copy of a node, but not in a backup, which
// gets a new epoch: its times say nothing about the writers of the cluster that restores it.
func (s *Store) renumberMark(b *pebble.Batch, to Origin) error {
	m, err := readMarkRecord(s.db)
	if err != nil {
		return err
	}
	if to.Epoch != 0 || len(m.times) == 0 {
		return b.Delete(keyMark, nil)
	}
	return (&markRecord{times: m.times}).put(b)
}

// changeTimes checks the stored times.
func (v *verifier) changeTimes() {
	m, err := readMarkRecord(v.store.db)
	if err != nil {
		return // unknownRecords reports meta records that cannot be read
	}
	if _, _, err := m.changeTimes(); err != nil {
		v.problem("%w", err)
	}
}
