package store

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Pebble verifies the checksum of a record before the store decodes it. A higher version, or an
// unknown key, part or flag, therefore comes from a later release and is not damage.

// The keys that this program knows: whole keys, and the prefixes of families of keys.
var (
	knownKeys = [][]byte{keyApplied, keyCatalog, keyCluster, keyFormat, keyImportTables, keyKept, keyLog, keyMark, keyMember, keyNode,
		keyNumbering, keyShare, keyTime, keyWritten}
	knownPrefixes = [][]byte{{prefixRow}, {prefixSubject}, {prefixTable}, {prefixStamp},
		prefixCreated, prefixFeed, prefixImport, prefixNumber, prefixRepeat, prefixSlot, prefixType, prefixUndo}
)

// undecodable returns the error of a record, or of a part of a record, that cannot be decoded. It
// wraps ErrFormat if a later release wrote the record, and otherwise ErrDamaged.
func undecodable(what string, cause error) error {
	if errors.Is(cause, newer.Err) {
		return fmt.Errorf("%w: %s: %w", ErrFormat, what, cause)
	}
	return fmt.Errorf("%w: %s: %w", ErrDamaged, what, cause)
}

// versionError returns the error of a record with an unknown version. No release writes version 0.
func versionError(got, newest byte) error {
	if got > newest {
		return newer.Errorf("its version is %d, and this program reads up to %d", got, newest)
	}
	return fmt.Errorf("its version is %d, not %d", got, newest)
}

// choice reads an enumeration or a set of flags, to which a later release may add.
func (r *reader) choice(what string, greatest uint64) uint64 {
	n := r.uvarint()
	if n > greatest {
		r.fail(newer.Errorf("its %s: %d, over %d", what, n, greatest))
		return 0
	}
	return n
}

// messageError returns the error of a message of package protocol within a record, without the
// protocol's code, which would blame a client.
func messageError(err error) error {
	if newer.IsExtension(err) {
		return newer.Errorf("%s", err.Error())
	}
	return errors.New(err.Error())
}

// checkKeys returns an error that wraps newer.Err if a record has an unknown kind of key. It reads
// one key of each kind.
func (s *Store) checkKeys() error {
	it, err := s.db.NewIter(nil)
	if err != nil {
		return readError("read the keys", err)
	}
	defer it.Close()
	for ok := it.First(); ok; {
		key := it.Key()
		switch at := slices.IndexFunc(knownPrefixes, func(p []byte) bool { return bytes.HasPrefix(key, p) }); {
		case at >= 0:
			ok = it.SeekGE(successor(knownPrefixes[at]))
		case slices.ContainsFunc(knownKeys, func(k []byte) bool { return bytes.Equal(key, k) }):
			ok = it.Next()
		default:
			return damagedKey(key, "%w", newer.Errorf("this kind of record is unknown"))
		}
	}
	return readError("read the keys", it.Error())
}

// laterFormulas describes the formulas of a table that this program cannot parse. Each was parsed
// when it was stored, so it has a function or syntax of a later release.
func laterFormulas(t *protocol.Table) (lines []string) {
	for _, f := range t.Formulas {
		if _, err := syntax.Parse(f.Expression, nil); err != nil {
			cause := newer.Errorf("this version cannot compute %s", f.Expression)
			lines = append(lines, fmt.Sprintf("formula %s.%s: %v", t.Name, f.ID, cause))
		}
	}
	return lines
}

// warnOfNewer logs what a later release has stored without raising the format. This program keeps
// those records and formulas as they are. Whoever reads the store reports any other error.
func (s *Store) warnOfNewer() {
	if err := s.checkKeys(); errors.Is(err, newer.Err) {
		s.log.Warn("this version keeps and ignores unknown records, but cannot verify or restore them", "error", err)
	}
	tables, _ := s.Tables()
	for i := range tables {
		for _, line := range laterFormulas(&tables[i]) {
			s.log.Warn("queries of a formula will fail", "error", line)
		}
	}
}
