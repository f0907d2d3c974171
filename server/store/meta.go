package store

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"

	"github.com/cockroachdb/pebble/v2"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// FormatVersion is the format of a new store.
const FormatVersion = 1

// The later formats. A store never returns to an earlier one.
const (
	// extendedFormat has, or had, a record which release 0.1.0 would report as damage.
	extendedFormat = 2
	// stepsFormat may have saved screens with parameters, values of deleted indicators, which
	// release 0.2.0 would return, or more imports than it can list.
	stepsFormat = 3
	// hiddenFormat has, or had, a hidden subject, which release 0.3.0 would show. It is the newest
	// format that this program reads.
	hiddenFormat = 4
)

// extend raises the store to extendedFormat when the batch is committed.
func (b *Batch) extend() { b.format = max(b.format, extendedFormat) }

// RequireSteps gives the store a format that release 0.2.0 cannot open when the batch is committed.
// It must be called before rows keep the values of a deleted indicator.
func (b *Batch) RequireSteps() { b.format = max(b.format, stepsFormat) }

// Extended reports whether the store has a format that release 0.1.0 cannot open.
func (s *Store) Extended() bool { return s.format.Load() >= extendedFormat }

// RequiresSteps reports whether the store has a format that release 0.2.0 cannot open.
func (s *Store) RequiresSteps() bool { return s.format.Load() >= stepsFormat }

// formatAsShare returns the format that the store needs as a share, which may be split.
func (s *Store) formatAsShare(split bool) uint32 {
	if split {
		return max(s.format.Load(), extendedFormat)
	}
	return s.format.Load()
}

// formatRecord returns the value of the meta record "format".
func formatRecord(version uint32, parts bool) []byte {
	flag := ""
	if parts {
		flag = partsFlag
	}
	return fmt.Appendf(nil, "%s%d%s", formatName, max(version, FormatVersion), flag)
}

// formatName precedes the version in the meta record "format".
const formatName = "kamaitachi/"

// idBytes is the length of a cluster id or node id. As text it has twice as many digits.
const idBytes = 16

// Keys of the meta records.
var (
	keyFormat  = []byte("mformat")
	keyCluster = []byte("mcluster")
	keyNode    = []byte("mnode")
	keyApplied = []byte("mapplied")
	keyCatalog = []byte("mcatalog")
	keyTime    = []byte("mtime")
	keyMember  = []byte("mmember")
	keyMark    = []byte("mmark")
	keyKept    = []byte("mkept")
)

// keptValue is the value of keyKept.
var keptValue = []byte{0, 0, 0, 0, 0, 0, 0, 1}

// meta has the meta records of a store.
type meta struct {
	cluster, node string // 32 hexadecimal digits
	applied       uint64
	catalog       uint64 // applied index of the latest change to a table
	time          int64  // latest timestamp of a log entry, in UTC seconds; 0: not known
	member        bool   // the store belongs to a replicated log beside it
	format        uint32 // its version; 0 = FormatVersion
	kept          bool   // the store has DURABLE and SYNCED; if both are missing they were lost
	parts         bool   // the format has partsFlag

	share *protocol.Share // nil = there is no record; guarded by Store.mu
	mark  [markBytes]byte // see markRecord; guarded by Store.committing
}

// readMeta reads the meta records. ok is false if there are none. A newer or unknown format is an
// error.
func readMeta(db pebble.Reader) (m meta, ok bool, err error) {
	format, err := get(db, keyFormat)
	if errors.Is(err, pebble.ErrNotFound) {
		return m, false, nil
	}
	if err != nil {
		return m, false, err
	}
	format, m.parts = bytes.CutSuffix(format, []byte(partsFlag))
	for version := uint32(extendedFormat); version <= hiddenFormat; version++ {
		if bytes.Equal(format, formatRecord(version, false)) {
			m.format = version
		}
	}
	if err := checkFormat(format); err != nil && m.format == 0 {
		return m, false, err
	}
	if m.cluster, err = readID(db, keyCluster); err != nil {
		return m, false, err
	}
	if m.node, err = readID(db, keyNode); err != nil {
		return m, false, err
	}
	if m.applied, err = readIndex(db, keyApplied); err != nil {
		return m, false, err
	}
	if m.catalog, err = readIndex(db, keyCatalog); err != nil {
		return m, false, err
	}
	stamp, err := readOptional(db, keyTime)
	if err != nil {
		return m, false, err
	}
	m.time = int64(stamp)
	member, err := readOptional(db, keyMember)
	if err != nil {
		return m, false, err
	}
	m.member = member != 0
	if m.share, err = readShare(db); err != nil {
		return m, false, err
	}
	marked, err := readMarkRecord(db)
	if err != nil {
		return m, false, err
	}
	m.mark = marked.mark
	kept, err := readOptional(db, keyKept)
	m.kept = kept != 0
	return m, err == nil, err
}

// readOptional reads a number that older stores do not have; it is then 0.
func readOptional(db pebble.Reader, key []byte) (uint64, error) {
	if _, err := get(db, key); errors.Is(err, pebble.ErrNotFound) {
		return 0, nil
	}
	return readIndex(db, key)
}

// readIndex reads a record with a number of 8 bytes.
func readIndex(db pebble.Reader, key []byte) (uint64, error) {
	index, err := get(db, key)
	if err != nil {
		return 0, needed(key, err)
	}
	if len(index) != 8 {
		return 0, damagedKey(key, "it has %d bytes, not 8", len(index))
	}
	return binary.BigEndian.Uint64(index), nil
}

// checkFormat returns an error for a format that this program does not know.
func checkFormat(format []byte) error {
	text, ours := bytes.CutPrefix(format, []byte(formatName))
	text, flags, flagged := bytes.Cut(text, []byte(" "))
	version, err := strconv.ParseUint(string(text), 10, 32)
	switch {
	case !ours || err != nil:
		return fmt.Errorf("%w: its format is %q, not %s%d: it belongs to another program",
			ErrFormat, format, formatName, FormatVersion)
	case flagged:
		return fmt.Errorf("%w: %w", ErrFormat, newer.Errorf("its format %s%d has the unknown flag %q", formatName, version, flags))
	case version > FormatVersion:
		return fmt.Errorf("%w: %w", ErrFormat, newer.Errorf("its format is %s%d, which this program does not know", formatName, version))
	case version != FormatVersion:
		return fmt.Errorf("%w: its format is %s%d, which no release has", ErrFormat, formatName, version)
	}
	return nil
}

func readID(db pebble.Reader, key []byte) (string, error) {
	id, err := get(db, key)
	if err != nil {
		return "", needed(key, err)
	}
	if len(id) != idBytes {
		return "", damagedKey(key, "it has %d bytes, not %d", len(id), idBytes)
	}
	return hex.EncodeToString(id), nil
}

// needed turns "not found" into damage, for a record that every store with a format has.
func needed(key []byte, err error) error {
	if errors.Is(err, pebble.ErrNotFound) {
		return damagedKey(key, "it is missing")
	}
	return err
}

// get returns a copy of the value of key, or pebble.ErrNotFound.
func get(db pebble.Reader, key []byte) ([]byte, error) {
	value, closer, err := db.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, err
	}
	if err != nil {
		return nil, readError("read "+describeKey(key), err)
	}
	defer closer.Close()
	return bytes.Clone(value), nil
}

// createMeta writes the format and the ids of a new store, synced.
func (s *Store) createMeta() (meta, error) {
	var ids [2 * idBytes]byte
	rand.Read(ids[:]) // it never returns an error
	b := s.db.NewBatch()
	defer b.Close()
	for _, record := range []struct{ key, value []byte }{
		{keyFormat, formatRecord(FormatVersion, false)},
		{keyCluster, ids[:idBytes]},
		{keyNode, ids[idBytes:]},
		{keyApplied, make([]byte, 8)},
		{keyCatalog, make([]byte, 8)},
		{keyKept, keptValue},
	} {
		if err := b.Set(record.key, record.value, nil); err != nil {
			return meta{}, err
		}
	}
	if err := s.commit(b, true); err != nil {
		return meta{}, err
	}
	return meta{cluster: hex.EncodeToString(ids[:idBytes]), node: hex.EncodeToString(ids[idBytes:]), kept: true}, nil
}
