// Package backupinfo tells what a backup contains. It reads the backup in place, so it needs
// neither temporary space nor permission to write.
package backupinfo

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/backup"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// The file that describes a backup, and its maximum size in bytes.
const metaName, maxMeta = "BACKUP", 64 << 10

// Info describes a backup.
type Info struct {
	backup.Meta
	Bytes int64
	Empty bool // it has no reports
}

// Read describes the backup in a file or directory. It compares the checksums but, unlike
// backup.Verify, does not decode every record.
func Read(path string) (info Info, err error) {
	files, err := mount(path)
	if err != nil {
		return info, err
	}
	info.Bytes = files.bytes
	meta, err := files.Open(metaName)
	if err != nil {
		return info, err
	}
	defer meta.Close()
	if err := json.NewDecoder(io.LimitReader(meta, maxMeta)).Decode(&info.Meta); err != nil {
		return info, fmt.Errorf("file %s: %w", metaName, err)
	}
	st, err := store.Open("/", store.Options{FS: files, ReadOnly: true, CacheBytes: 1 << 20, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return info, err
	}
	info.Empty, err = isEmpty(st)
	return info, errors.Join(err, st.Close())
}

// errFound ends the search for a report or a subject.
var errFound = errors.New("found a record")

// MayHaveSubjects reports whether a store has a subject, or is too damaged to tell.
func MayHaveSubjects(st *store.Store) bool {
	return st.EachSubject(func(*protocol.Subject, []protocol.SubjectVersion) error { return errFound }) != nil
}

func isEmpty(st *store.Store) (bool, error) {
	tables, err := st.Tables()
	for i := 0; err == nil && i < len(tables); i++ {
		err = st.EachSeries(tables[i].Number, func(_ string, _ protocol.Stamp, reports []protocol.Report) error {
			if len(reports) > 0 {
				return errFound
			}
			return nil
		})
	}
	if errors.Is(err, errFound) {
		return false, nil
	}
	return err == nil, err
}
