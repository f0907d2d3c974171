package backupset

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/server/backup"
)

// A run modifies its scratch directory at each heartbeat, so a directory that stays unmodified
// belongs to a run that was killed. Unlike a lock, this works on any shared file system, and it
// reads only that file system's clock. A run that is wrongly taken for dead fails, and loses
// nothing.
const (
	scratchPrefix = ".kamaitachi-partial-"
	heartbeat     = 30 * time.Second
	scratchExpiry = 10 * time.Minute
)

// prepare takes a backup in a scratch directory of parent, reads every record of it, and then
// passes it to store.
func prepare(ctx context.Context, parent string, take Take, store func(path string, m backup.Meta, empty bool) error) (m backup.Meta, err error) {
	err = withScratch(ctx, parent, func(path string) error {
		if m, err = take(path); err != nil {
			return err
		}
		_, report, err := backup.Verify(path)
		if errors.Is(err, backup.ErrFormat) {
			return fmt.Errorf("no backup was added or removed, because this program is too old to verify the backup of node %s: %w", m.Node, err)
		} else if err != nil {
			return fmt.Errorf("verify the backup of node %s: %w", m.Node, err)
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		return store(path, m, report.Reports == 0)
	})
	return m, err
}

// withScratch calls use with the path of a new file in a scratch directory of parent.
func withScratch(ctx context.Context, parent string, use func(path string) error) error {
	dir, err := os.MkdirTemp(parent, scratchPrefix)
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	sweepScratch(parent, info.ModTime())
	var beating sync.WaitGroup
	defer beating.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	beating.Go(func() {
		for beat := filepath.Join(dir, "heartbeat"); pause.For(ctx, heartbeat) == nil; {
			_, _ = os.Mkdir(beat, 0o700), os.Remove(beat) // if the disk fails, so does use
		}
	})
	return use(filepath.Join(dir, "copy"))
}

// sweepScratch removes the scratch directories of killed runs, as far as it is permitted to: parent
// may be shared with other users.
func sweepScratch(parent string, now time.Time) {
	entries, _ := os.ReadDir(parent)
	for _, e := range entries {
		if !e.IsDir() || !strings.HasPrefix(e.Name(), scratchPrefix) {
			continue
		}
		if info, err := e.Info(); err == nil && now.Sub(info.ModTime()).Abs() > scratchExpiry {
			_ = os.RemoveAll(filepath.Join(parent, e.Name()))
		}
	}
}
