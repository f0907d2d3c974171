// Package backup writes and restores backups: everything that a node holds at one index.
//
// A backup is an archive (package archive) of the file BACKUP, which describes it, and the files of
// a checkpoint of the store. It can also be a directory with the same files and CHECKSUMS.
//
//	node: Sender.Part  -> protocol -> Take -> a file or directory
//	each shard: Sender.Hold, Sender.Part -> protocol -> Gather -> a file or directory
//	node: Receiver.Take <- protocol <- Send <- a file or directory
//	                  Save -> a file or directory, from the data of a stopped node
//	                  RestoreDir <- a file or directory, into the data of a stopped node
//
// A backup always has all data, so it can be restored into any kind of cluster and any number of
// shards.
//
// Before a backup replaces any data, the checksums of all its bytes are compared, and every block
// and record of the store in it is read.
package backup

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
)

// Errors of the package.
var (
	// ErrDamaged: the backup is truncated, has changed bytes, or is no backup.
	ErrDamaged = errors.New("the backup is damaged")
	// ErrFormat: a newer version of the program made the backup.
	ErrFormat = errors.New("the backup's format is not supported")
	// ErrNotEmpty: the destination has data.
	ErrNotEmpty = errors.New("the destination is not empty")
	// ErrInUse: a node is using the directory.
	ErrInUse = errors.New("it is in use by a running node")
)

const (
	// metaName is the file that describes a backup.
	metaName = "BACKUP"
	// sumsName is the file with the checksums of all others, in a backup that is a directory.
	sumsName = "CHECKSUMS"
	// format is the version of BACKUP; other ones are refused.
	format = 1
	// maxMeta bounds BACKUP, maxSums CHECKSUMS, in bytes.
	maxMeta = 64 << 10
	maxSums = 256 << 20
)

// Meta describes a backup.
type Meta struct {
	Format  int       `json:"format"`
	Program string    `json:"program"` // version of the program that made it
	Cluster string    `json:"cluster"` // id
	Node    string    `json:"node"`    // id of the node that made it
	Applied uint64    `json:"applied"` // index of the newest write in it
	Time    time.Time `json:"time"`    // UTC
}

// readMeta reads BACKUP from a directory of unpacked files.
func readMeta(dir string) (Meta, error) {
	var m Meta
	f, err := os.Open(filepath.Join(dir, metaName))
	if errors.Is(err, fs.ErrNotExist) {
		return m, fmt.Errorf("%w: it has no file %s, so it is not a Kamaitachi backup", ErrDamaged, metaName)
	}
	if err != nil {
		return m, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxMeta))
	if err != nil {
		return m, err
	}
	switch err := json.Unmarshal(text, &m); {
	case m.Format > format: // its other fields may have other types
		return m, fmt.Errorf("%w: %w", ErrFormat, newer.Errorf("format %d, written by version %s, and this program supports %d", m.Format, m.Program, format))
	case err != nil:
		return m, fmt.Errorf("%w: file %s: %w", ErrDamaged, metaName, err)
	case m.Format != format:
		return m, fmt.Errorf("%w: no release has format %d", ErrFormat, m.Format)
	}
	return m, nil
}

// writeMeta writes BACKUP into a directory.
func writeMeta(dir string, m Meta) error {
	text, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, metaName), append(text, '\n'), 0o600)
}
