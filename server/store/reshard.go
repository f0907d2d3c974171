package store

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Extract and Merge convert between a whole store and its shares (FORMAT.md). They stream the
// records in key order, so their memory does not depend on the number of reports.

// Resources of each store that Extract and Merge read.
const (
	sourceCacheBytes = 4 << 20
	sourceOpenFiles  = 74
)

// source is a store that is read once, in key order.
type source struct {
	*Store
	split map[uint32]bool // by table number
}

func openSource(dir string, o Options) (*source, error) {
	o.ReadOnly, o.Bulk = true, false
	o.CacheBytes, o.MemTableBytes, o.OpenFiles = sourceCacheBytes, sourceCacheBytes, sourceOpenFiles
	s, err := Open(dir, o)
	if err != nil {
		return nil, err
	}
	tables, err := s.Tables()
	if err == nil {
		err = s.checkKeys() // an unknown record may belong to one shard or to all
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	split := map[uint32]bool{}
	for i := range tables {
		split[tables[i].Number] = tables[i].Placement == protocol.PlacementSplit
	}
	return &source{s, split}, nil
}

// rewritten reports whether a record is not copied as it is: it describes one node, its log or its
// share, or it is written anew at the end.
func rewritten(key []byte) bool {
	if key[0] != prefixMeta {
		return false
	}
	for _, own := range [][]byte{keyFormat, keyKept, keyMark, keyMember, keyLog, keyShare, keyWritten} {
		if bytes.Equal(key, own) {
			return true
		}
	}
	return bytes.HasPrefix(key, prefixSlot) || bytes.HasPrefix(key, prefixType) || bytes.HasPrefix(key, prefixImport)
}

// splitSubject returns the subject of a row, stamp, created list or journal of a split table, and
// nil for any other record. The result refers to key.
func (s *source) splitSubject(key []byte) (subject []byte, err error) {
	var table uint32
	ok := true
	switch {
	case key[0] == prefixRow:
		var k rowKey
		k, ok = parseRowKey(key)
		table, subject = k.table, k.subject
	case key[0] == prefixStamp:
		table, subject, ok = parseStampKey(key)
	case bytes.HasPrefix(key, prefixCreated):
		_, table, subject, ok = createdKey(key)
	case bytes.HasPrefix(key, prefixUndo):
		var name string
		if table, name, _, err = parseUndoKey(key); err != nil {
			return nil, err
		}
		subject = key[len(key)-undoSuffixBytes-len(name):][:len(name)]
	}
	if !ok {
		return nil, damagedKey(key, "malformed key")
	}
	if !s.split[table] {
		return nil, nil
	}
	return subject, nil
}

// Extract creates the store dst with one share of the whole store src, which must not be in use.
// Each subject gets the slot of its key. For a share that is not split, dst has all data. Its ids
// and its index are those of src. After an error dst does not exist.
func Extract(dst, src string, share protocol.Share, o Options) error {
	if err := extract(dst, src, share, o); err != nil {
		return fmt.Errorf("extract shard %d of %d from %s: %w", share.Shard, max(share.Shards, 1), src, err)
	}
	return nil
}

func extract(dst, src string, share protocol.Share, o Options) (err error) {
	if err := share.Validate(); err != nil {
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	from, err := openSource(src, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, from.Close()) }()
	if has := from.Share(); has.Split() {
		return fmt.Errorf("%w: it holds only shard %d of %d, not all data", ErrShares, has.Shard, has.Shards)
	}
	if !share.Split() {
		clear(from.split)
	}
	return refill(dst, o, func(to *refiller) error {
		e := &extraction{from: from, to: to, share: share, types: map[string]bool{}}
		if err := from.each(nil, nil, e.record); err != nil {
			return err
		}
		return e.finish()
	})
}

// extraction is a run of Extract.
type extraction struct {
	from  *source
	to    *refiller
	share protocol.Share
	types map[string]bool // of all reports of split tables, which every shard must know

	subject []byte // of the previous record
	owned   bool   // whether it belongs to the share
	steps   []ReportStep
}

func (e *extraction) record(key, value []byte) error {
	if rewritten(key) {
		return nil
	}
	subject, err := e.from.splitSubject(key)
	if err != nil {
		return err
	}
	if subject == nil {
		return e.to.add(key, value)
	}
	if !bytes.Equal(subject, e.subject) {
		e.subject = append(e.subject[:0], subject...)
		e.owned = e.share.Owner(protocol.SlotOf(string(subject))) == e.share.Shard
	}
	if err := e.noteTypes(key, value); err != nil || !e.owned {
		return err
	}
	return e.to.add(key, value)
}

// noteTypes notes the report type of a row, and those of the reports that an undo would restore.
func (e *extraction) noteTypes(key, value []byte) (err error) {
	if key[0] == prefixRow {
		name := key[len("r")+4+len(e.subject)+1+8:]
		if name = name[:bytes.IndexByte(name, 0)]; !e.types[string(name)] {
			e.types[string(name)] = true
		}
	} else if bytes.HasPrefix(key, prefixUndo) {
		e.steps, err = DecodeReportSteps(e.steps[:0], string(e.subject), value)
		for i := range e.steps {
			e.types[e.steps[i].Before.Type] = true
		}
	}
	return err
}

// finish writes the records that differ between the shards.
func (e *extraction) finish() error {
	imports, err := e.from.Imports()
	if err != nil {
		return err
	}
	errs := []error{e.to.set(keyFormat, formatRecord(e.from.formatAsShare(e.share.Split()), e.from.parts))}
	for i := range imports {
		m := &imports[i]
		if e.share.Shard > 0 { // the counts of all shards are added up
			m.Created, m.Changed, m.Removed = 0, 0, 0
		}
		errs = append(errs, e.to.set(appendImportKey(nil, m.ID), appendImport(nil, m)))
	}
	if e.share.Split() {
		errs = append(errs, e.to.set(keyShare, e.share.AppendTo(nil)))
	}
	for name := range e.types {
		errs = append(errs, e.to.set(append(bytes.Clone(prefixType), name...), []byte{typeVersion}))
	}
	return errors.Join(errs...)
}
