package store

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// A list of created reports may be followed by parts, so that extending it costs only what is
// added. The format record ends with partsFlag from the first part on.
const (
	partsFlag       = " with parts"
	partSuffixBytes = 1 + 8 // NUL and the index
)

// CompareCreated orders a list of created reports: by report date, declare date and type.
func CompareCreated(a, b Created) int {
	if a.ReportDate != b.ReportDate {
		return cmp.Compare(a.ReportDate, b.ReportDate)
	}
	return cmp.Or(cmp.Compare(flagOf(a.DeclareDate.Given), flagOf(b.DeclareDate.Given)),
		cmp.Compare(a.DeclareDate.Seconds, b.DeclareDate.Seconds), strings.Compare(a.Type, b.Type))
}

// AppendCreated adds reports to the list of PutCreated without rewriting it. They replace those of
// the same identity. index must be greater than in earlier calls for this list.
func (b *Batch) AppendCreated(id protocol.ImportID, table uint32, subject string, index uint64, list []Created) {
	if b.fail(checkName(subject)) || len(list) == 0 {
		return
	}
	b.parts = true
	b.key = binary.BigEndian.AppendUint64(append(appendCreatedKey(b.key[:0], id, table, subject), 0), index)
	b.value = appendCreated(b.value[:0], list)
	b.set()
}

// DeleteCreatedParts deletes what AppendCreated added to a list.
func (b *Batch) DeleteCreatedParts(id protocol.ImportID, table uint32, subject string) {
	if b.fail(checkName(subject)) {
		return
	}
	lower := append(appendCreatedKey(nil, id, table, subject), 0)
	b.deleteRange(lower, successor(lower))
}

// CreatedInParts is Created, and also reports whether the list has parts.
func (s *Store) CreatedInParts(id protocol.ImportID, table uint32, subject string) (list []Created, parts bool, err error) {
	if err := s.use(); err != nil {
		return nil, false, err
	}
	defer s.done()
	key := appendCreatedKey(nil, id, table, subject)
	err = s.eachCreatedList(key, append(bytes.Clone(key), 1), func(l *createdList) (err error) {
		list, err = l.decode()
		parts = l.hasParts()
		return err
	})
	return list, parts, err
}

// createdList has the records of one list, in the order of their keys.
type createdList struct {
	key          []byte // of the list itself
	table        uint32
	subject      string
	keys, values [][]byte
}

func (c *createdList) hasParts() bool { return len(c.keys[len(c.keys)-1]) > len(c.key) }

// decode returns the list with its parts applied.
func (c *createdList) decode() (list []Created, err error) {
	ordered := true
	for i, key := range c.keys {
		part, err := decodeCreated(key, c.values[i])
		if err != nil {
			return nil, err
		}
		if len(list) == 0 {
			list = part
		} else if len(part) > 0 {
			ordered = ordered && CompareCreated(list[len(list)-1], part[0]) < 0
			list = append(list, part...)
		}
	}
	if ordered {
		return list, nil
	}
	slices.Reverse(list) // CompactFunc keeps the first of equal ones
	slices.SortStableFunc(list, CompareCreated)
	return slices.CompactFunc(list, func(a, b Created) bool { return CompareCreated(a, b) == 0 }), nil
}

// eachCreatedList calls fn for the lists within a range of keys, all as of one moment. The caller
// must have called use.
func (s *Store) eachCreatedList(lower, upper []byte, fn func(*createdList) error) error {
	var l createdList
	err := s.eachOf(s.db, lower, upper, func(key, value []byte) error {
		_, table, subject, ok := createdKey(key)
		if !ok {
			return damagedKey(key, "malformed key of an item created by an import")
		}
		key = bytes.Clone(key)
		if own := key[:len(prefixCreated)+importBytes+4+len(subject)]; !bytes.Equal(own, l.key) {
			if l.key != nil {
				if err := fn(&l); err != nil {
					return err
				}
			}
			l = createdList{key: own, table: table, subject: string(subject), keys: l.keys[:0], values: l.values[:0]}
		}
		l.keys, l.values = append(l.keys, key), append(l.values, bytes.Clone(value))
		return nil
	})
	if err != nil || l.key == nil {
		return err
	}
	return fn(&l)
}

// putFormat writes the format in the batch that has the first part or that raises the format.
// The caller must hold committing.
func (b *Batch) putFormat() error {
	s := b.store
	if (!b.parts || s.parts) && b.format <= s.format.Load() {
		return nil
	}
	return b.b.Set(keyFormat, formatRecord(max(b.format, s.format.Load()), b.parts || s.parts), nil)
}
