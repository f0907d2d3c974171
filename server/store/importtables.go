package store

import (
	"encoding/binary"
	"errors"
	"maps"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

var keyImportTables = []byte("mimporttables")

const importTablesVersion = 1

// ImportTables has the numbers of the tables for which each import is kept. It omits imports
// without any. It is equal on all shards.
type ImportTables map[protocol.ImportID][]uint32

// PutImportTables replaces the tables of all imports.
func (b *Batch) PutImportTables(all ImportTables) {
	b.RequireSteps()
	b.key, b.value = append(b.key[:0], keyImportTables...), appendImportTables(b.value[:0], all)
	b.set()
}

func appendImportTables(dst []byte, all ImportTables) []byte {
	dst = binary.AppendUvarint(append(dst, importTablesVersion), uint64(len(all)))
	for _, id := range slices.SortedFunc(maps.Keys(all), func(a, b protocol.ImportID) int { return slices.Compare(a[:], b[:]) }) {
		dst = binary.AppendUvarint(appendText(dst, string(id[:])), uint64(len(all[id])))
		for _, table := range all[id] {
			dst = binary.AppendUvarint(dst, uint64(table))
		}
	}
	return dst
}

func decodeImportTables(value []byte) (ImportTables, error) {
	r, all := reader{b: value}, ImportTables{}
	r.version(importTablesVersion)
	for range r.count(protocol.MaxKeptImports, 2+importBytes) {
		id := r.view()
		if len(id) != importBytes {
			r.fail(errors.New("malformed id of an import"))
			break
		}
		tables := make([]uint32, r.count(protocol.MaxTables, 1))
		for i := range tables {
			tables[i] = uint32(r.small("table", math.MaxUint32))
		}
		all[protocol.ImportID(id)] = tables
	}
	if err := r.end(); err != nil {
		return nil, damagedKey(keyImportTables, "%w", err)
	}
	return all, nil
}

// ImportTables returns what PutImportTables has written, or nil if it never has.
func (s *Store) ImportTables() (all ImportTables, err error) {
	err = s.each(keyImportTables, behind(keyImportTables), func(_, value []byte) (err error) {
		all, err = decodeImportTables(value)
		return err
	})
	return all, err
}

// TablesWithRecords returns the tables in which this store has lists of created reports or journals
// of an import, in ascending order. They may include UndoOfSubjects.
func (s *Store) TablesWithRecords(id protocol.ImportID) (tables []uint32, err error) {
	for _, prefix := range [][]byte{appendCreatedPrefix(nil, id), appendUndoPrefix(nil, id)} {
		from := prefix
		first := func(key, _ []byte) error {
			if len(key) < len(prefix)+4 {
				return damagedKey(key, "malformed key")
			}
			tables, from = append(tables, binary.BigEndian.Uint32(key[len(prefix):])), behind(key[:len(prefix)+4])
			return errPieceEnds
		}
		for err = errPieceEnds; errors.Is(err, errPieceEnds); {
			err = s.each(from, behind(prefix), first)
		}
		if err != nil {
			return nil, err
		}
	}
	slices.Sort(tables)
	return slices.Compact(tables), nil
}

// CreatedSubjects returns the subjects for which an import has a list of created reports in a
// table, and whether each list has parts. It decodes no list.
func (s *Store) CreatedSubjects(id protocol.ImportID, table uint32) (parts map[string]bool, err error) {
	prefix, parts := appendCreatedKey(nil, id, table, ""), map[string]bool{}
	return parts, s.each(prefix, behind(prefix), func(key, _ []byte) error {
		_, _, subject, ok := createdKey(key)
		if !ok {
			return damagedKey(key, "malformed key of an item created by an import")
		}
		parts[string(subject)] = len(key) > len(prefix)+len(subject) // parts follow their list
		return nil
	})
}
