package store

import (
	"encoding/binary"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/atomicfs"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
)

// Markers of Pebble: empty files with the value in their name.
const (
	markerManifest = "manifest"
	markerFormat   = "format-version"
)

// Parts of the names of Pebble's files.
const (
	optionsPrefix = "OPTIONS-"
	tableSuffix   = ".sst"
)

// tableName returns the name of a data file.
func tableName(number uint64) string { return fmt.Sprintf("%06d%s", number, tableSuffix) }

// manifestScan is the part of a manifest's content that the store needs.
type manifestScan struct {
	manifest
	firstLog uint64 // number of the oldest log in use
	bad      int64  // first byte that cannot be read; -1: none
}

// manifest says up to which byte the current manifest is complete. It is zero for a store without
// one.
type manifest struct {
	name  string
	whole int64 // bytes
}

// checkFiles checks for problems that Pebble would not report or not notice: the format of a newer
// Pebble, and damage of the manifest or the logs. It returns the history of the logs.
func (s *Store) checkFiles() (history, error) {
	if err := checkPebbleFormat(s.fs, s.dir); err != nil {
		return history{}, err
	}
	got, err := scanManifest(s.fs, s.dir)
	if err != nil {
		return history{}, err
	}
	if err := s.marked.checkManifest(got.manifest); err != nil {
		return history{}, err
	}
	if s.lossAccepted {
		return history{at: -1}, nil
	}
	return scanLogs(s.fs, s.dir, got.firstLog)
}

func checkPebbleFormat(fsys vfs.FS, dir string) error {
	text, err := atomicfs.ReadMarker(fsys, dir, markerFormat)
	if err != nil {
		return openError(err)
	}
	if text == "" {
		return nil // the creation was interrupted; Pebble handles that
	}
	version, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		return damagedFile("marker."+markerFormat+".*", "it names version %q", text)
	}
	if v := pebble.FormatMajorVersion(version); v > pebble.FormatNewest {
		return fmt.Errorf("%w: %w", ErrFormat, newer.Errorf("Pebble format %d, this program supports up to %d", v, pebble.FormatNewest))
	} else if v < pebble.FormatMinSupported {
		return fmt.Errorf("%w: Pebble format %d, this program supports %d to %d: use the version that wrote it, or a newer one",
			ErrFormat, v, pebble.FormatMinSupported, pebble.FormatNewest)
	}
	return nil
}

// scanManifest finds out up to which byte the current manifest is complete. Pebble reads a manifest
// up to the first invalid chunk, takes the result for the whole, and deletes the data files that it
// does not name: with one flipped bit in the first record it would open an empty database. Only the
// last record may be incomplete, after a crash; nothing depends on it before it is synced. DURABLE
// has the minimum length.
func scanManifest(fsys vfs.FS, dir string) (manifestScan, error) {
	var m manifestScan
	name, err := atomicfs.ReadMarker(fsys, dir, markerManifest)
	if err != nil {
		return m, openError(err)
	}
	path := fsys.PathJoin(dir, name)
	scan, err := scanFile(fsys, path, func(c chunk) bool { return c.kind <= 4 }, func(e *edges, later bool) {
		if number, ok := firstLogOf(e.head); ok && !later {
			m.firstLog = number
		}
	})
	if err != nil {
		return m, openError(err)
	}
	if scan.whole == 0 || scan.laterRecord {
		return m, damagedFile(path, "invalid record at byte %d", max(scan.bad, 0))
	}
	m.manifest, m.bad = manifest{name: name, whole: scan.whole}, scan.bad
	return m, nil
}

// Fields of a manifest's record
// (github.com/cockroachdb/pebble/v2/internal/manifest/version_edit.go), in their order.
const (
	fieldComparer = 1 // length:uvarint name
	fieldFirstLog = 2 // number:uvarint
)

// firstLogOf returns the number of the oldest log in use, if the record that begins with head has
// it.
func firstLogOf(head []byte) (uint64, bool) {
	field, n := binary.Uvarint(head)
	if n > 0 && field == fieldComparer {
		length, m := binary.Uvarint(head[n:])
		if m <= 0 || length > uint64(len(head)-n-m) {
			return 0, false
		}
		head = head[n+m+int(length):]
		field, n = binary.Uvarint(head)
	}
	if n <= 0 || field != fieldFirstLog {
		return 0, false
	}
	number, n := binary.Uvarint(head[n:])
	return number, n > 0
}

// scanFile calls scanChunks for a file.
func scanFile(fsys vfs.FS, path string, fits func(chunk) bool, record func(e *edges, later bool)) (chunkScan, error) {
	f, err := fsys.Open(path, vfs.SequentialReadsOption)
	if err != nil {
		return chunkScan{}, err
	}
	defer f.Close()
	scan, err := scanChunks(f, fits, record)
	if err != nil {
		return scan, fmt.Errorf("read %s: %w", path, err)
	}
	return scan, nil
}

// logNumber parses the name of a log.
func logNumber(name string) (uint64, bool) {
	digits, ok := strings.CutSuffix(name, ".log")
	if !ok {
		return 0, false
	}
	n, err := strconv.ParseUint(digits, 10, 64)
	return n, err == nil
}

// readAll reads a file of at most limit bytes.
func readAll(fsys vfs.FS, path string, limit int64) ([]byte, error) {
	f, err := fsys.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(data)) > limit {
		return nil, damagedFile(path, "it has more than %d bytes", limit)
	}
	return data, nil
}
