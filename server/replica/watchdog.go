package replica

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/server/disk"
)

// watchedLog is a LogStore that counts its writes for the watchdog. If the disk of a master hangs,
// the master still sends heartbeats, so no other node is elected and the cluster stands still. The
// watchdog ends the process in that case.
type watchedLog struct {
	raft.LogStore
	disk   *disk.Disk    // nil: not watched
	writes atomic.Uint64 // odd while a write is running; the library makes one at a time
	// overtaken returns an error for entries that must not be stored, given the first; nil: all may
	overtaken func(*raft.Log) error
}

// StoreLog implements raft.LogStore.
func (w *watchedLog) StoreLog(l *raft.Log) error { return w.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore.
func (w *watchedLog) StoreLogs(logs []*raft.Log) error {
	if w.overtaken != nil {
		if err := w.overtaken(logs[0]); err != nil {
			return err
		}
	}
	if err := w.room(logs); err != nil {
		return err
	}
	defer w.disk.Measure()()
	w.writes.Add(1)
	defer w.writes.Add(1)
	return w.LogStore.StoreLogs(logs)
}

// DeleteRange implements raft.LogStore. The watchdog does not watch it, since the library cuts the
// log while it writes; it watches the next write. Without room the tail of the log stays, because
// the entries that replace it could not be written and the library would still count on them.
func (w *watchedLog) DeleteRange(min, max uint64) error {
	last, err := w.LogStore.LastIndex()
	if err != nil {
		return err
	}
	if max >= last {
		if err := w.disk.RoomFor(0); err != nil {
			return err
		}
	}
	return w.LogStore.DeleteRange(min, max)
}

// watchLooks is how often the watchdog checks within the time that a write may take.
const watchLooks = 10

// watchdog detects a write that hangs. It counts its own checks and reads no clock, so neither a
// step of the wall clock nor a pause of the process (SIGSTOP, a suspended machine) counts as time
// of the disk.
type watchdog struct {
	log   *watchedLog
	write uint64 // the write that ran at the latest check; even: none
	looks int    // consecutive checks at which it ran
}

// look is called every limit/watchLooks. It returns an error if a write has run for longer than
// limit.
func (w *watchdog) look(limit time.Duration) error {
	now := w.log.writes.Load()
	// a write that waits for space does not hang
	if now%2 == 0 || now != w.write || w.log.disk.Stuck() > 0 {
		w.write, w.looks = now, 0
		return nil
	}
	if w.looks++; w.looks > watchLooks {
		return fmt.Errorf("%w: a write has not finished after %v", ErrDiskHangs, limit)
	}
	return nil
}
