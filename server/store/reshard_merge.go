package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// ErrShares means that the stores given to Extract or Merge are not what it needs: a whole store,
// or each share of one cluster at one index.
var ErrShares = errors.New("the shares do not fit")

// Merge creates the whole store dst from the shares of all shards at one index. They may be given
// in any order, and must not be in use. Its ids are those of shard 0. After an error dst does not
// exist.
func Merge(dst string, shares []string, o Options) error {
	if err := merge(dst, shares, o, true); err != nil {
		return fmt.Errorf("merge %d shares into %s: %w", len(shares), dst, err)
	}
	return nil
}

// MergeSome is Merge for any of the shares at one index. dst lacks what only the other shards hold
// of split tables and imports, so the caller must add their reports and delete the imports.
func MergeSome(dst string, shares []string, o Options) error {
	if err := merge(dst, shares, o, false); err != nil {
		return fmt.Errorf("merge %d shares into %s: %w", len(shares), dst, err)
	}
	return nil
}

func merge(dst string, dirs []string, o Options, all bool) (err error) {
	var shares []*source
	defer func() {
		for _, s := range shares {
			err = errors.Join(err, s.Close())
		}
	}()
	for _, dir := range dirs {
		s, err := openSource(dir, o)
		if err != nil {
			return err
		}
		shares = append(shares, s)
	}
	slices.SortStableFunc(shares, func(a, b *source) int { return a.Share().Shard - b.Share().Shard })
	if err := checkShares(shares, all); err != nil {
		return fmt.Errorf("%w: %w", ErrShares, err)
	}
	return refill(dst, o, func(to *refiller) error { return (&shareMerge{shares: shares, to: to}).run() })
}

// checkShares returns why stores, sorted by shard, are not shares of one state, or not all of them.
func checkShares(shares []*source, all bool) error {
	if len(shares) == 0 {
		return errors.New("there are none")
	}
	first, layout := shares[0], shares[0].Share()
	for shard, s := range shares {
		switch share := s.Share(); {
		case !share.Split():
			return fmt.Errorf("%s holds all data, not the share of a shard", s.dir)
		case s.ClusterID() != first.ClusterID():
			return fmt.Errorf("%s belongs to cluster %s, and %s to %s", s.dir, s.ClusterID(), first.dir, first.ClusterID())
		case s.Applied() != first.Applied():
			return fmt.Errorf("%s is at index %d, and %s at %d", s.dir, s.Applied(), first.dir, first.Applied())
		case share.Shards != layout.Shards || !slices.Equal(share.Owners, layout.Owners):
			return fmt.Errorf("%s and %s have different slot maps, of %d and %d shards", s.dir, first.dir, share.Shards, layout.Shards)
		case shard > 0 && share.Shard == shares[shard-1].Share().Shard:
			return fmt.Errorf("shard %d is given twice", share.Shard)
		case all && share.Shard > shard:
			return fmt.Errorf("shard %d of %d is missing", shard, share.Shards)
		}
	}
	if all && len(shares) < layout.Shards {
		return fmt.Errorf("shard %d of %d is missing", len(shares), layout.Shards)
	}
	return nil
}

// shareMerge is a run of Merge.
type shareMerge struct {
	shares  []*source // by shard
	to      *refiller
	slots   map[string]uint16 // of renamed subjects
	imports map[protocol.ImportID]*mergedImport
	key     []byte
}

// mergedImport is the record of an import, summed over the shares.
type mergedImport struct {
	protocol.Import
	records uint64 // of its journals, so far
}

func (s *shareMerge) run() (err error) {
	if s.slots, err = s.shares[0].Slots(); err != nil {
		return err
	}
	if err := s.sumImports(); err != nil {
		return err
	}
	if err := s.copyRecords(); err != nil {
		return err
	}
	parts := slices.ContainsFunc(s.shares, func(of *source) bool { return of.parts })
	format := uint32(extendedFormat)
	for _, of := range s.shares {
		format = max(format, of.format.Load())
	}
	errs := []error{s.to.set(keyFormat, formatRecord(format, parts))}
	for id, m := range s.imports {
		errs = append(errs, s.to.set(appendImportKey(nil, id), appendImport(nil, &m.Import)))
	}
	return errors.Join(errs...)
}

// sumImports adds up the counts of the imports. One can be undone only if all shards can undo it.
func (s *shareMerge) sumImports() error {
	s.imports = map[protocol.ImportID]*mergedImport{}
	for shard, from := range s.shares {
		list, err := from.Imports()
		if err != nil {
			return err
		}
		for _, m := range list {
			if shard == 0 {
				m.UndoBytes = 0 // counted again by copyJournal
				s.imports[m.ID] = &mergedImport{Import: m}
				continue
			}
			sum := s.imports[m.ID]
			if sum == nil {
				return fmt.Errorf("%w: shard %d has import %s, and shard 0 does not", ErrShares, shard, m.ID)
			}
			sum.Created, sum.Changed, sum.Removed = sum.Created+m.Created, sum.Changed+m.Changed, sum.Removed+m.Removed
			if m.Undo != protocol.UndoAvailable && sum.Undo != protocol.UndoTooLarge {
				sum.Undo = m.Undo
			}
		}
	}
	return nil
}

// copyRecords merges the records of all shares in key order. A subject's rows follow each other, so
// the shares are compared once for each subject, not for each row.
func (s *shareMerge) copyRecords() error {
	var cursors []*shareCursor
	for _, from := range s.shares {
		it, err := from.db.NewIter(nil)
		if err != nil {
			return readError("read "+from.dir, err)
		}
		defer it.Close()
		c := &shareCursor{from: from, share: from.Share(), slots: s.slots, it: it, first: from == s.shares[0]}
		it.First()
		if err := c.settle(); err != nil {
			return err
		}
		cursors = append(cursors, c)
	}
	for {
		least, next := twoLeast(cursors)
		if least == nil {
			return nil
		}
		for more := true; more; more = least.it.Valid() && (next == nil || least.before(next)) {
			if err := s.copyRecord(least); err != nil {
				return err
			}
		}
	}
}

// twoLeast returns the cursors with the smallest keys; nil where there is none.
func twoLeast(cursors []*shareCursor) (least, next *shareCursor) {
	for _, c := range cursors {
		switch {
		case !c.it.Valid():
		case least == nil || c.before(least):
			least, next = c, least
		case next == nil || c.before(next):
			next = c
		}
	}
	return least, next
}

// copyRecord copies the record at a cursor, and advances it.
func (s *shareMerge) copyRecord(c *shareCursor) error {
	value, err := c.it.ValueAndErr()
	if err != nil {
		return readError("read "+c.from.dir, err)
	}
	if key := c.it.Key(); bytes.HasPrefix(key, prefixUndo) {
		err = s.copyJournal(key, value)
	} else {
		err = s.to.add(key, value)
	}
	if err != nil {
		return err
	}
	c.it.Next()
	return c.settle()
}

// copyJournal copies a record of a journal under a new sequence number. Each shard has numbered its
// own, but a join of two subjects needs numbers that are unique within the import.
func (s *shareMerge) copyJournal(key, value []byte) error {
	m := s.imports[protocol.ImportID(key[len(prefixUndo):])]
	if m == nil || m.Undo != protocol.UndoAvailable {
		return nil
	}
	s.key = binary.BigEndian.AppendUint64(append(s.key[:0], key[:len(key)-8]...), m.records)
	m.records++
	m.UndoBytes = min(m.UndoBytes+len(key)+len(value), protocol.MaxUndoBytes)
	return s.to.add(s.key, value)
}

// shareCursor visits the records that a share contributes: those of its own subjects in split
// tables, and for the first share all that every shard has. So no key comes from two shares.
type shareCursor struct {
	from  *source
	share protocol.Share
	slots map[string]uint16
	it    *pebble.Iterator
	first bool

	subject []byte // of the previous record
	owned   bool   // whether it belongs to the share
}

func (s *shareCursor) before(other *shareCursor) bool {
	return bytes.Compare(s.it.Key(), other.it.Key()) < 0
}

// settle advances to the first such record from the current one on.
func (s *shareCursor) settle() error {
	for ; s.it.Valid(); s.it.Next() {
		key := s.it.Key()
		subject, err := s.from.splitSubject(key)
		switch {
		case err != nil:
			return err
		case subject == nil:
			if s.first && !rewritten(key) {
				return nil
			}
		case s.owns(subject):
			return nil
		case key[0] != prefixMeta: // the lists of imports may outlive a subject, and so its slot
			return damagedKey(key, "it is in shard %d, which does not own its subject", s.share.Shard)
		}
	}
	return readError("read "+s.from.dir, s.it.Error())
}

func (s *shareCursor) owns(subject []byte) bool {
	if !bytes.Equal(subject, s.subject) {
		slot, renamed := s.slots[string(subject)]
		if !renamed {
			slot = protocol.SlotOf(string(subject))
		}
		s.subject, s.owned = append(s.subject[:0], subject...), s.share.Owner(slot) == s.share.Shard
	}
	return s.owned
}
