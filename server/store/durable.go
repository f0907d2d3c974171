package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
	"github.com/kamaitachi/kamaitachi/internal/sys/durable"
)

// durableName is the name of the file with the minimum state of the store. Pebble cannot
// distinguish a manifest or log that lost its end from a shorter one. The store can, because it
// must not be older than this mark.
const (
	durableName = "DURABLE"
	durableTemp = "DURABLE.tmp" // may be left by a crash; the next write replaces it
	maxDurable  = 1 << 10       // bytes
)

// markFiles are the files with the minimum state. A store that was just restored has neither.
var markFiles = []string{syncedName, durableName}

// mark is the content of DURABLE: the ids of the store, an applied index that is in the data files,
// and up to which byte the manifest is complete and synced.
type mark struct {
	cluster, node string
	applied       uint64
	manifest      manifest
	// nonce of the file SYNCED, in hexadecimal; "": stores of older versions have none
	synced string
	// name and checksum of Pebble's options file; "": not known in stores of older versions
	options string
}

// sumPrefix is the beginning of the last line.
const sumPrefix = "crc32c "

// optionsLine is the beginning of the line for the options.
const optionsLine = "options "

// sumLine returns the line with the checksum of the preceding lines.
func sumLine(lines string) string {
	return fmt.Sprintf("%s%08x\n", sumPrefix, crc32.Checksum([]byte(lines), castagnoli))
}

// appendMark appends the text of the file: five lines, one for SYNCED if it exists, one for the
// options, and the checksum.
func appendMark(dst []byte, m mark) []byte {
	lines := fmt.Sprintf("%s%d\ncluster %s\nnode %s\napplied %d\nmanifest %s %d\n",
		formatName, FormatVersion, m.cluster, m.node, m.applied, m.manifest.name, m.manifest.whole)
	if m.synced != "" {
		lines += "synced " + m.synced + "\n"
	}
	if m.options != "" {
		lines += optionsLine + m.options + "\n"
	}
	return append(append(dst, lines...), sumLine(lines)...)
}

// markWords begin the lines between the format and the checksum.
var markWords = []string{"cluster", "node", "applied", "manifest", "synced", "options"}

// parseMark parses the text of appendMark and nothing else. The error is ErrFormat for another
// version with a right checksum.
func parseMark(text string) (mark, error) {
	var m mark
	end := strings.LastIndex(text, sumPrefix)
	if end < 0 || text[end:] != sumLine(text[:end]) {
		return m, ErrDamaged
	}
	format, rest, _ := strings.Cut(text[:end], "\n")
	if err := checkFormat([]byte(format)); err != nil {
		return m, err
	}
	for line := range strings.Lines(rest) {
		if word, _, _ := strings.Cut(line, " "); !slices.Contains(markWords, word) {
			return m, fmt.Errorf("%w: %w", ErrFormat, newer.Errorf("it has the unknown line %.80q", line))
		}
	}
	if at := strings.LastIndex(rest, "\n"+optionsLine); at >= 0 {
		m.options = strings.TrimSuffix(rest[at+1+len(optionsLine):], "\n")
		rest = rest[:at+1]
	}
	n, err := fmt.Sscanf(rest, "cluster %s\nnode %s\napplied %d\nmanifest %s %d\nsynced %s\n",
		&m.cluster, &m.node, &m.applied, &m.manifest.name, &m.manifest.whole, &m.synced)
	if n < 5 || err != nil && n > 5 || string(appendMark(nil, m)) != text {
		return m, ErrDamaged
	}
	return m, nil
}

// readMark reads the file. The mark is zero if there is no file, as in a new or restored directory.
func readMark(fsys vfs.FS, dir string) (mark, error) {
	path := fsys.PathJoin(dir, durableName)
	text, err := readAll(fsys, path, maxDurable)
	if errors.Is(err, fs.ErrNotExist) {
		return mark{}, nil
	}
	if err != nil {
		return mark{}, err
	}
	m, err := parseMark(string(text))
	if errors.Is(err, ErrDamaged) {
		return mark{}, damagedFile(path, "invalid contents or checksum")
	}
	if err != nil {
		return mark{}, fmt.Errorf("file %s: %w", path, err)
	}
	return m, nil
}

// checkManifest returns an error if the manifest is shorter than the mark says. A new manifest
// begins with a copy of the previous one's state.
func (m mark) checkManifest(got manifest) error {
	if got.name == m.manifest.name && got.whole < m.manifest.whole {
		return damagedFile(got.name, "it is intact only up to byte %d, expected %d", got.whole, m.manifest.whole)
	}
	return nil
}

// checkMeta returns an error if the records belong to another store than the mark, or are older.
func (m mark) checkMeta(got meta) error {
	switch {
	case m.cluster != got.cluster || m.node != got.node:
		return damagedFile(durableName, "it belongs to node %s of cluster %s, but the records belong to node %s of cluster %s",
			m.node, m.cluster, got.node, got.cluster)
	case m.applied > got.applied:
		return fmt.Errorf("%w: it had applied %d on disk and now ends at %d: a MANIFEST or .log file is truncated",
			ErrDamaged, m.applied, got.applied)
	}
	return nil
}

// optionsSum returns the name and checksum of the newest options file for a mark; "": there is
// none.
func optionsSum(fsys vfs.FS, dir string) (string, error) {
	names, err := fsys.List(dir)
	if err != nil {
		return "", err
	}
	name := optionsFile(names)
	text, err := readAll(fsys, fsys.PathJoin(dir, name), maxOptions)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return sumOfOptions(name, text), err
}

func sumOfOptions(name string, text []byte) string {
	return fmt.Sprintf("%s %08x", name, crc32.Checksum(text, castagnoli))
}

// writeMark replaces the file durably.
func writeMark(fsys vfs.FS, dir string, m mark) error {
	return durable.ReplaceFile(fsys, dir, durableTemp, durableName, appendMark(nil, m))
}

// syncManifest syncs the current manifest, and returns up to which byte it is complete.
func syncManifest(fsys vfs.FS, dir string) (manifest, error) {
	m, err := scanManifest(fsys, dir)
	if err != nil {
		return m.manifest, err
	}
	return m.manifest, durable.SyncFile(fsys, fsys.PathJoin(dir, m.name))
}

// durableApplied returns the applied index in the data files, without the log.
func durableApplied(db *pebble.DB) (uint64, error) {
	it, err := db.NewIter(&pebble.IterOptions{
		LowerBound:                keyApplied,
		UpperBound:                append(keyApplied[:len(keyApplied):len(keyApplied)], 0),
		OnlyReadGuaranteedDurable: true,
	})
	if err != nil {
		return 0, err
	}
	defer it.Close()
	if !it.First() {
		return 0, it.Error()
	}
	value, err := it.ValueAndErr()
	if err != nil {
		return 0, err
	}
	if len(value) != 8 {
		return 0, damagedKey(keyApplied, "it has %d bytes, not 8", len(value))
	}
	return binary.BigEndian.Uint64(value), nil
}
