package store

import (
	"bytes"
	"context"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// Folding writes every list of created reports a second time. The replaced records stay on disk
// until a compaction reaches them, which may never happen in a store that gets few writes. So the
// store compacts the lists itself: in the background after a checkpoint, and when it closes.
const (
	minReclaimBytes = 1 << 20
	// reclaimShare: the lists are rewritten only to free at least 1/reclaimShare of their space.
	reclaimShare = 8
	// Close starts no further compaction after these times. A node must stop promptly.
	reclaimWait     = 5 * time.Second
	bulkReclaimWait = 10 * time.Minute
)

var createdEnd = successor(prefixCreated)

// splitAfterCreated ends a data file after the lists of created reports, so that compacting the
// lists rewrites no rows. It is the pebble.SpanPolicyFunc of a bulk load. A node compacts its
// flushed rows soon anyway, and counts on one compaction to take whole flushes.
func splitAfterCreated(first []byte) (_ pebble.SpanPolicy, end []byte, _ error) {
	if bytes.Compare(first, createdEnd) < 0 {
		end = createdEnd
	}
	return pebble.SpanPolicy{}, end, nil
}

// reclaimLater asks the keeper to call reclaim.
func (s *Store) reclaimLater() {
	select {
	case s.folded <- struct{}{}:
	default: // the keeper has a token already
	}
}

// keepReclaiming serves reclaimLater until ctx ends.
func (s *Store) keepReclaiming(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.folded:
			s.reclaim(ctx)
		}
	}
}

// reclaimOnClose calls reclaim with a time limit.
func (s *Store) reclaimOnClose() {
	if !s.worthReclaiming() {
		return
	}
	wait := reclaimWait
	if s.bulk {
		wait = bulkReclaimWait
	}
	ctx, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	s.merger.loaded.Store(0) // no more commits follow
	s.reclaim(ctx)
}

// worthReclaiming reports whether folding has replaced enough records, and the store can write.
func (s *Store) worthReclaiming() bool {
	replaced := s.replaced.Load()
	if replaced < minReclaimBytes || s.damage.Load() != nil || s.disk.Room() != nil {
		return false
	}
	used, err := s.db.EstimateDiskUsage(prefixCreated, createdEnd)
	return err != nil || uint64(replaced) >= used/reclaimShare // the compaction reports a read error
}

// reclaim frees the disk space of the records that folding has replaced. A failure is only a
// warning, because it costs nothing but that space.
func (s *Store) reclaim(ctx context.Context) {
	if !s.worthReclaiming() {
		return
	}
	replaced := s.replaced.Load()
	switch err := s.db.Compact(ctx, prefixCreated, createdEnd, false); {
	case err == nil:
		s.replaced.Add(-replaced)
	case ctx.Err() == nil:
		s.log.Warn("cannot free the disk space of replaced undo records", "dir", s.dir, "error", err)
	}
}
