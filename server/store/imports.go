package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/cespare/xxhash/v2"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Records of imports: one with what is known of the import, and one for each table and subject with
// the reports that it created.
var (
	prefixImport  = []byte("mimport/")
	prefixCreated = []byte("mcreated/")
)

const (
	importVersion  = 1
	undoVersion    = 2 // an import that is undoable or removed reports
	createdVersion = 1
	importBytes    = len(protocol.ImportID{})
	minCreated     = 11 // least size of an element, in bytes
)

// Created is a report that an import created or changed: its identity, and the sum of the row as
// the import last wrote it.
type Created struct {
	ReportDate  int64
	Type        string
	DeclareDate protocol.Instant
	Sum         uint64
	Other       bool // another write had created the report
}

// Flags before the declare date of a record.
const (
	createdDeclared = 1 << iota // the report has a declare date
	createdOther                // Created.Other
)

// RowSum returns a checksum of the row without its identity. scratch is memory for the encoding.
func RowSum(r *protocol.Report, scratch []byte) (sum uint64, _ []byte) {
	scratch = appendRow(scratch[:0], r)
	return xxhash.Sum64(scratch), scratch
}

func appendImportKey(dst []byte, id protocol.ImportID) []byte {
	return append(append(dst, prefixImport...), id[:]...)
}

func appendCreatedPrefix(dst []byte, id protocol.ImportID) []byte {
	return append(append(dst, prefixCreated...), id[:]...)
}

func appendCreatedKey(dst []byte, id protocol.ImportID, table uint32, subject string) []byte {
	dst = binary.BigEndian.AppendUint32(appendCreatedPrefix(dst, id), table)
	return append(dst, subject...)
}

// PutImport writes the record of an import, and replaces an existing one.
func (b *Batch) PutImport(m *protocol.Import) {
	if b.fail(nil) {
		return
	}
	b.key, b.value = appendImportKey(b.key[:0], m.ID), appendImport(b.value[:0], m)
	b.set()
	if b.value[0] == undoVersion {
		b.extend()
	}
}

// importVersionOf returns the lowest record version that can represent an import.
func importVersionOf(m *protocol.Import) byte {
	if m.Undo != protocol.UndoNotRecorded || m.Removed != 0 || m.UndoBytes != 0 {
		return undoVersion
	}
	return importVersion
}

func appendImport(dst []byte, m *protocol.Import) []byte {
	version := importVersionOf(m)
	dst = binary.AppendUvarint(append(dst, version), m.Index)
	dst = binary.AppendVarint(dst, m.First)
	dst = binary.AppendVarint(dst, m.Last)
	for _, n := range []int{m.Reports, m.Created, m.Changed} {
		dst = binary.AppendUvarint(dst, uint64(n))
	}
	if dst = appendText(dst, m.Source); version == undoVersion {
		for _, n := range []int{m.Removed, int(m.Undo), m.UndoBytes} {
			dst = binary.AppendUvarint(dst, uint64(n))
		}
	}
	return dst
}

// DeleteImport deletes the record of an import and its lists of created reports.
func (b *Batch) DeleteImport(id protocol.ImportID) {
	if b.fail(nil) {
		return
	}
	b.key = appendImportKey(b.key[:0], id)
	b.err = b.b.Delete(b.key, nil)
	lower := appendCreatedPrefix(nil, id)
	b.deleteRange(lower, behind(lower))
}

// DeleteCreatedTable deletes an import's lists of created reports for a table.
func (b *Batch) DeleteCreatedTable(id protocol.ImportID, table uint32) {
	lower := appendCreatedKey(nil, id, table, "")
	b.deleteRange(lower, behind(lower))
}

// behind returns the smallest key greater than all keys with the prefix. The prefix must not begin
// with byte 255.
func behind(prefix []byte) []byte {
	end := bytes.Clone(prefix)
	for end[len(end)-1] == math.MaxUint8 {
		end = end[:len(end)-1]
	}
	end[len(end)-1]++
	return end
}

// PutCreated writes the list of the reports of a subject in a table that an import created, and
// replaces an existing one; an empty list deletes the record. Equal lists must have the same order.
// What AppendCreated added stays; see DeleteCreatedParts.
func (b *Batch) PutCreated(id protocol.ImportID, table uint32, subject string, list []Created) {
	if b.fail(checkName(subject)) {
		return
	}
	b.key = appendCreatedKey(b.key[:0], id, table, subject)
	if len(list) == 0 {
		b.err = b.b.Delete(b.key, nil)
		return
	}
	b.value = appendCreated(b.value[:0], list)
	b.set()
}

func appendCreated(dst []byte, list []Created) []byte {
	dst = binary.AppendUvarint(append(dst, createdVersion), uint64(len(list)))
	for i := range list {
		c := &list[i]
		dst = binary.AppendVarint(dst, c.ReportDate)
		dst = appendText(dst, c.Type)
		dst = binary.AppendUvarint(dst, createdDeclared*flagOf(c.DeclareDate.Given)+createdOther*flagOf(c.Other))
		if c.DeclareDate.Given {
			dst = binary.AppendVarint(dst, c.DeclareDate.Seconds)
		}
		dst = binary.LittleEndian.AppendUint64(dst, c.Sum)
	}
	return dst
}

func flagOf(set bool) uint64 {
	if set {
		return 1
	}
	return 0
}

func decodeImport(key, value []byte) (m protocol.Import, err error) {
	if len(key) != len(prefixImport)+importBytes {
		return m, damagedKey(key, "malformed import key")
	}
	copy(m.ID[:], key[len(prefixImport):])
	r := reader{b: value}
	version := r.versions(importVersion, undoVersion)
	m.Index, m.First, m.Last = r.uvarint(), r.varint(), r.varint()
	for _, n := range []*int{&m.Reports, &m.Created, &m.Changed} {
		v := r.uvarint()
		if v > math.MaxInt64 {
			r.fail(fmt.Errorf("invalid report count %d", v))
		}
		*n = int(v)
	}
	if m.Source = r.text(); version == undoVersion {
		m.Removed = int(r.small("removed reports", math.MaxInt64))
		m.Undo = protocol.UndoState(r.choice("undo state", uint64(protocol.UndoTooLarge)))
		m.UndoBytes = int(r.small("undo bytes", protocol.MaxUndoBytes))
		if importVersionOf(&m) != version {
			r.fail(errors.New("its format version requires undo fields, but it has none"))
		}
	}
	if err := r.end(); err != nil {
		return m, damagedKey(key, "%w", err)
	}
	return m, nil
}

// createdKey parses the key of a list of created reports, or of a part. subject refers to key.
func createdKey(key []byte) (id protocol.ImportID, table uint32, subject []byte, ok bool) {
	rest, ok := bytes.CutPrefix(key, prefixCreated)
	if !ok || len(rest) < importBytes+4 {
		return id, 0, nil, false
	}
	copy(id[:], rest)
	table, subject = binary.BigEndian.Uint32(rest[importBytes:]), rest[importBytes+4:]
	if end := len(subject) - partSuffixBytes; end > 0 && subject[end] == 0 {
		subject = subject[:end]
	}
	return id, table, subject, validName(subject)
}

func decodeCreated(key, value []byte) ([]Created, error) {
	r := reader{b: value}
	r.version(createdVersion)
	list := make([]Created, r.count(protocol.MaxSubjectRows*protocol.MaxImports, minCreated))
	typ := "" // most reports have that of the previous one
	for i := range list {
		c := &list[i]
		c.ReportDate = r.varint()
		if text := r.view(); typ != string(text) {
			typ = string(text)
		}
		c.Type = typ
		flags := r.choice("flags", createdDeclared|createdOther)
		c.Other = flags&createdOther != 0
		if flags&createdDeclared != 0 {
			c.DeclareDate = protocol.At(r.varint())
		}
		if len(r.b) < 8 {
			r.fail(errCut)
			break
		}
		c.Sum = binary.LittleEndian.Uint64(r.b)
		r.b = r.b[8:]
	}
	if err := r.end(); err != nil {
		return nil, damagedKey(key, "%w", err)
	}
	return list, nil
}

// Imports returns the records of all imports by id.
func (s *Store) Imports() (list []protocol.Import, err error) {
	err = s.each(prefixImport, successor(prefixImport), func(key, value []byte) error {
		m, err := decodeImport(key, value)
		list = append(list, m)
		return err
	})
	return list, err
}

// EachCreated calls fn for every table and subject in which an import created reports. fn may keep
// its arguments. It stops at the first error of fn and returns it.
func (s *Store) EachCreated(id protocol.ImportID, fn func(table uint32, subject string, list []Created) error) error {
	return s.EachCreatedFrom(id, 0, "", fn)
}

// EachCreatedFrom is EachCreated from a table and a subject on.
func (s *Store) EachCreatedFrom(id protocol.ImportID, table uint32, subject string, fn func(uint32, string, []Created) error) error {
	if err := s.use(); err != nil {
		return err
	}
	defer s.done()
	return s.eachCreatedList(appendCreatedKey(nil, id, table, subject), behind(appendCreatedPrefix(nil, id)), func(l *createdList) error {
		list, err := l.decode()
		if err != nil {
			return err
		}
		return fn(l.table, l.subject, list)
	})
}

// Created returns the reports of a subject in a table that an import created.
func (s *Store) Created(id protocol.ImportID, table uint32, subject string) (list []Created, err error) {
	list, _, err = s.CreatedInParts(id, table, subject)
	return list, err
}
