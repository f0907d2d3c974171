package store

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// A list of created reports may be followed by parts, so that extending it costs only what is
// added. Release 0.1.0 cannot read them. Two rules keep it from meeting one:
//
//   - Checkpoint and Close fold all parts into their lists.
//   - Until then the format record ends with partsFlag, so that it rejects a store that was killed.
const (
	partsFlag       = " with parts"
	partSuffixBytes = 1 + 8   // NUL and the index
	foldBatchBytes  = 1 << 20 // of one commit while folding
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
	b.created, b.parts = true, true
	b.key = binary.BigEndian.AppendUint64(append(appendCreatedKey(b.key[:0], id, table, subject), 0), index)
	b.value = appendCreated(b.value[:0], list)
	b.set()
}

// DeleteCreatedParts deletes what AppendCreated added to a list.
func (b *Batch) DeleteCreatedParts(id protocol.ImportID, table uint32, subject string) {
	if b.fail(checkName(subject)) {
		return
	}
	b.created = true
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
// The caller must hold folding if the batch has either.
func (b *Batch) putFormat() error {
	s := b.store
	if (!b.parts || s.parts) && b.format <= s.format.Load() {
		return nil
	}
	return b.b.Set(keyFormat, formatRecord(max(b.format, s.format.Load()), b.parts || s.parts), nil)
}

// foldCreated rewrites every list that has parts as one record, if the store can write. Each commit
// leaves the same lists, and the last one removes partsFlag, so it may be interrupted. The caller
// must hold folding.
func (s *Store) foldCreated() error {
	if !s.parts || s.readOnly || s.damage.Load() != nil || s.disk.Room() != nil {
		return nil
	}
	s.awaitBehind()
	b := s.db.NewBatch()
	defer func() { _ = b.Close() }() // it only frees memory
	var value []byte
	err := s.eachCreatedList(prefixCreated, createdEnd, func(l *createdList) error {
		if !l.hasParts() {
			return nil
		}
		list, err := l.decode()
		for i, key := range l.keys {
			s.replaced.Add(int64(len(l.values[i])))
			if err == nil && len(key) > len(l.key) {
				err = b.Delete(key, nil)
			}
		}
		if err == nil {
			value = appendCreated(value[:0], list)
			err = b.Set(l.key, value, nil)
		}
		if err != nil || b.Len() < foldBatchBytes {
			return err
		}
		full := b
		defer full.Close()
		b = s.db.NewBatch()
		return s.commitFolded(full)
	})
	if err == nil {
		err = b.Set(keyFormat, formatRecord(s.format.Load(), false), nil)
	}
	if err == nil {
		err = s.commitFolded(b)
	}
	if err != nil {
		return fmt.Errorf("fold the lists of imports: %w", err)
	}
	s.parts = false
	return nil
}

// commitFolded commits a batch that changes neither the applied index nor what readers see, and so
// need not be synced.
func (s *Store) commitFolded(b *pebble.Batch) error {
	s.committing.Lock()
	defer s.committing.Unlock()
	if err := s.putNote(b, s.applied.Load()); err != nil {
		return err
	}
	s.dirty.Store(true)
	return s.commit(b, false)
}
