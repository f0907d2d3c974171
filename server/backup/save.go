package backup

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/server/archive"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// Save writes a backup of source to path, as Write does, after checking every block and record.
// program is the version of this program. scratch is a path on source's file system at which
// nothing exists; Save removes what it puts there.
func Save(path, program string, source Source, scratch string) (m Meta, err error) {
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	if err := source.Checkpoint(scratch); err != nil {
		return m, err
	}
	report, err := store.Verify(scratch)
	if errors.Is(err, store.ErrFormat) {
		return m, err
	} else if err != nil {
		return m, fmt.Errorf("a backup of these data could not be restored: %w", err)
	}
	if err := checkWhole(&report); err != nil {
		return m, err
	}
	if _, err := describe(scratch, program, slog.New(slog.DiscardHandler)); err != nil {
		return m, err
	}
	in, out := io.Pipe()
	written := make(chan struct{})
	go func() {
		defer close(written)
		out.CloseWithError(archive.WriteDir(out, vfs.Default, scratch))
	}()
	m, err = Write(path, in)
	in.Close() // unblocks the writer
	<-written
	return m, err
}
