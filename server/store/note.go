package store

import (
	"encoding/binary"

	"github.com/cockroachdb/pebble/v2"
)

// note is the last operation of every record of a log. It names the commits around it, and the
// newest commit that was acknowledged when it was written. It exists only in the log, not as a key.
type note struct {
	before   uint64 // applied index of the previous record
	applied  uint64 // of this record
	promised uint64 // newest commit that was acknowledged as durable
}

// A note is a LogData operation of a Pebble batch, which is written only to the log: kind 1 |
// length 1 | magic 4 | before 8 | applied 8 | promised 8, with little-endian numbers. It is the
// last operation of its batch.
const (
	noteMagic = "knt1"
	noteBytes = len(noteMagic) + 3*8
	noteKind  = byte(pebble.InternalKeyKindLogData)
)

// appendNote appends the note without its kind and length.
func appendNote(dst []byte, n note) []byte {
	dst = append(dst, noteMagic...)
	dst = binary.LittleEndian.AppendUint64(dst, n.before)
	dst = binary.LittleEndian.AppendUint64(dst, n.applied)
	return binary.LittleEndian.AppendUint64(dst, n.promised)
}

// parseNote decodes the note of a record, given the end of the record. Records of older versions
// have none.
func parseNote(tail []byte) (n note, ok bool) {
	at := len(tail) - noteBytes
	if at < 2 || tail[at-2] != noteKind || int(tail[at-1]) != noteBytes || string(tail[at:at+len(noteMagic)]) != noteMagic {
		return n, false
	}
	numbers := tail[at+len(noteMagic):]
	n.before = binary.LittleEndian.Uint64(numbers)
	n.applied = binary.LittleEndian.Uint64(numbers[8:])
	n.promised = binary.LittleEndian.Uint64(numbers[16:])
	return n, true
}

// putNote adds the note to a batch before it is committed. The caller must hold committing.
func (s *Store) putNote(b *pebble.Batch, applied uint64) error {
	s.note = appendNote(s.note[:0], note{before: s.applied.Load(), applied: applied, promised: s.synced.applied()})
	return b.LogData(s.note, nil)
}

// write commits and syncs a batch that does not change the applied index.
func (s *Store) write(b *pebble.Batch) error {
	s.committing.Lock()
	defer s.committing.Unlock()
	return s.writeLocked(b)
}

// writeLocked is write for a caller that holds committing.
func (s *Store) writeLocked(b *pebble.Batch) error {
	applied := s.applied.Load()
	if err := s.putNote(b, applied); err != nil {
		return err
	}
	if err := s.commit(b, true); err != nil {
		return err
	}
	return s.synced.promise(applied)
}

// set writes and syncs one record.
func (s *Store) set(key, value []byte) error {
	b := s.db.NewBatch()
	defer b.Close()
	if err := b.Set(key, value, nil); err != nil {
		return err
	}
	return s.write(b)
}
