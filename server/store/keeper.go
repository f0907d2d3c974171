package store

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/crashpoint"
)

// flushWait bounds how long Open and Close wait for a flush. On a full disk Pebble retries for
// ever.
const flushWait = 30 * time.Second

// noteFlush is called by Pebble after each flush. A store for bulk loading is marked when it is
// closed: each mark syncs three files.
func (s *Store) noteFlush() {
	if s.bulk {
		return
	}
	select {
	case s.flushed <- struct{}{}:
	default: // the keeper has a token already
	}
}

// startKeeper starts the goroutine that updates DURABLE after each flush and syncs SYNCED after
// commits.
func (s *Store) startKeeper() {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		due := time.NewTimer(syncEvery)
		defer due.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-s.flushed:
				s.keep()
			case <-s.synced.wrote:
				due.Reset(syncEvery)
			case <-due.C:
				s.syncPromises()
			}
		}
	})
	s.stop = func() {
		cancel()
		running.Wait()
	}
}

// keep updates DURABLE. A failure is only a warning, since an old mark is right too; it just covers
// less.
func (s *Store) keep() {
	if err := s.advanceMark(); err != nil {
		s.lines.Warn("mark", "cannot write the durability mark", "dir", s.dir, "file", durableName, "error", err)
	} else {
		s.lines.Ended("mark", "writing the durability mark works again", "dir", s.dir)
	}
}

// syncPromises syncs SYNCED. A failure is only a warning: the commits are durable, and the file
// covers earlier ones.
func (s *Store) syncPromises() {
	if err := s.synced.sync(); err != nil {
		s.lines.Warn("acknowledged", "cannot sync acknowledged writes", "dir", s.dir, "error", err)
	} else {
		s.lines.Ended("acknowledged", "syncing acknowledged writes works again", "dir", s.dir)
	}
}

// advanceMark updates DURABLE from the current data files and manifest.
func (s *Store) advanceMark() error {
	m := mark{cluster: s.meta.cluster, node: s.meta.node, synced: s.nonce, options: s.options}
	var err error
	// In this order the manifest has at least the files from which the index was read.
	if m.applied, err = durableApplied(s.db); err != nil {
		return readError("read the applied index", err)
	}
	if m.manifest, err = syncManifest(s.fs, s.dir); err != nil {
		return err
	}
	if m == s.marked {
		return nil
	}
	crashpoint.At(crashpoint.MarkReplacing)
	if err := writeMark(s.fs, s.dir, m); err != nil {
		return err
	}
	s.marked = m
	return nil
}

// finalMark updates DURABLE for the complete manifest when the database is closed. It may fail,
// since an old mark is right too.
func (s *Store) finalMark() {
	if s.stop == nil || s.marked == (mark{}) || s.damage.Load() != nil || s.disk.Room() != nil {
		return
	}
	m := s.marked
	var err error
	if m.manifest, err = syncManifest(s.fs, s.dir); err == nil && m != s.marked {
		err = writeMark(s.fs, s.dir, m)
	}
	if err != nil {
		s.log.Debug("closing with an outdated durability mark", "dir", s.dir, "error", err)
	}
}

// flush writes all committed records to data files, and waits for that.
func (s *Store) flush() error {
	done, err := s.db.AsyncFlush()
	if err != nil {
		return fmt.Errorf("flush: %w", err)
	}
	timeout := time.NewTimer(flushWait)
	defer timeout.Stop()
	select {
	case <-done:
		return nil
	case <-timeout.C:
		return errors.New("flush: timed out after " + flushWait.String())
	}
}

// settle stops the keeper and empties the log, so that after a clean stop the data files have
// everything. If that fails everything is still in the log.
func (s *Store) settle() {
	if s.stop == nil {
		return
	}
	s.stop()
	defer s.syncPromises()
	if !s.dirty.Load() || s.damage.Load() != nil {
		return
	}
	if s.disk.Room() != nil {
		s.log.Info("the disk is full: closing with unflushed records in the log", "dir", s.dir)
		return
	}
	if err := s.flush(); err != nil {
		s.log.Warn("closing with unflushed records in the log", "dir", s.dir, "error", err)
		return
	}
	s.keep()
	if err := s.synced.promise(s.Applied()); err != nil {
		s.log.Warn("closing", "dir", s.dir, "error", err)
	}
}
