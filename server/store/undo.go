package store

import (
	"bytes"
	"encoding/binary"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// An undoable import has a journal for each table and subject: what it replaced there, in records
// that are written once. Release 0.1.0 does not know them, but they exist only beside an import
// record of version 2, which raises the store's format.
var prefixUndo = []byte("mundo/")

const (
	// UndoOfSubjects is the table number under which a journal has the attributes of a subject.
	UndoOfSubjects = 0

	undoSuffixBytes = 1 + 8 // NUL and the sequence number
)

// UndoRecord is a part of a journal.
type UndoRecord struct {
	Sequence uint64 // orders the records of one import
	// Steps has the output of AppendReportStep, or of AppendSubjectStep for UndoOfSubjects, oldest
	// first.
	Steps []byte
}

// UndoKeyBytes returns the size of the key of a record.
func UndoKeyBytes(subject string) int {
	return len(prefixUndo) + importBytes + 4 + len(subject) + undoSuffixBytes
}

func appendUndoPrefix(dst []byte, id protocol.ImportID) []byte {
	return append(append(dst, prefixUndo...), id[:]...)
}

func appendJournalPrefix(dst []byte, id protocol.ImportID, table uint32, subject string) []byte {
	dst = binary.BigEndian.AppendUint32(appendUndoPrefix(dst, id), table)
	return append(append(dst, subject...), 0)
}

// PutUndo writes a record of a journal.
func (b *Batch) PutUndo(id protocol.ImportID, table uint32, subject string, r UndoRecord) {
	if b.fail(checkName(subject)) {
		return
	}
	b.key = binary.BigEndian.AppendUint64(appendJournalPrefix(b.key[:0], id, table, subject), r.Sequence)
	b.err = b.b.Set(b.key, r.Steps, nil)
}

// DeleteUndo deletes a record of a journal.
func (b *Batch) DeleteUndo(id protocol.ImportID, table uint32, subject string, sequence uint64) {
	if b.fail(checkName(subject)) {
		return
	}
	b.key = binary.BigEndian.AppendUint64(appendJournalPrefix(b.key[:0], id, table, subject), sequence)
	b.err = b.b.Delete(b.key, nil)
}

// DeleteJournals deletes all journals of an import.
func (b *Batch) DeleteJournals(id protocol.ImportID) {
	lower := appendUndoPrefix(nil, id)
	b.deleteRange(lower, behind(lower))
}

// DeleteTableJournals deletes an import's journals for a table.
func (b *Batch) DeleteTableJournals(id protocol.ImportID, table uint32) {
	lower := binary.BigEndian.AppendUint32(appendUndoPrefix(nil, id), table)
	b.deleteRange(lower, behind(lower))
}

// Journal returns an import's records for a table and a subject, in order.
func (s *Store) Journal(id protocol.ImportID, table uint32, subject string) (records []UndoRecord, err error) {
	err = s.eachUndo(appendJournalPrefix(nil, id, table, subject), func(_ uint32, _ string, r UndoRecord) {
		records = append(records, r)
	})
	return records, err
}

// EachUndo calls fn for all records of an import, by table, subject and sequence number. fn may
// keep its arguments.
func (s *Store) EachUndo(id protocol.ImportID, fn func(table uint32, subject string, r UndoRecord)) error {
	return s.eachUndo(appendUndoPrefix(nil, id), fn)
}

// EachTableUndo is EachUndo for the records of one table, or of UndoOfSubjects.
func (s *Store) EachTableUndo(id protocol.ImportID, table uint32, fn func(table uint32, subject string, r UndoRecord)) error {
	return s.eachUndo(binary.BigEndian.AppendUint32(appendUndoPrefix(nil, id), table), fn)
}

func (s *Store) eachUndo(prefix []byte, fn func(table uint32, subject string, r UndoRecord)) error {
	return s.each(prefix, behind(prefix), func(key, value []byte) error {
		table, subject, sequence, err := parseUndoKey(key)
		if err == nil {
			fn(table, subject, UndoRecord{sequence, bytes.Clone(value)})
		}
		return err
	})
}

func parseUndoKey(key []byte) (table uint32, subject string, sequence uint64, err error) {
	first, end := len(prefixUndo)+importBytes+4, len(key)-undoSuffixBytes
	if end <= first || key[end] != 0 || !validName(key[first:end]) {
		return 0, "", 0, damagedKey(key, "malformed key of an undo record")
	}
	return binary.BigEndian.Uint32(key[first-4:]), string(key[first:end]), binary.BigEndian.Uint64(key[end+1:]), nil
}

// checkUndo returns an error for a record of a journal that cannot be read.
func checkUndo(key, value []byte) error {
	table, subject, _, err := parseUndoKey(key)
	switch {
	case err != nil:
		return err
	case table == UndoOfSubjects:
		_, err = DecodeSubjectSteps(nil, subject, value)
	default:
		_, err = DecodeReportSteps(nil, subject, value)
	}
	return err
}
