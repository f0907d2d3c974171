package replica

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/internal/base/crashpoint"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/archive"
)

// fsm connects the raft library and the machine. It applies all entries that the library passes at
// once with one ApplyAll. Entries that change the members are applied as entries without writes, so
// that the machine's applied index equals that of the log.
//
// The library calls it from a single goroutine.
type fsm struct {
	r *Raft
	// applying is held while the machine applies entries, is copied or replaced.
	applying sync.Mutex
	passed   uint64 // index of the newest entry that the library has passed
	// time is the latest timestamp so far. Time must not go back if the clock of a new master is
	// behind that of the previous one. All nodes raise its timestamps in the same way, since all
	// have the same entries.
	time   int64
	broken error // why no further entry is applied

	bytes   atomic.Int64  // of the entries since the latest snapshot
	entries atomic.Uint64 // since the latest snapshot
}

// result is the outcome of an entry for its writers.
type result struct {
	outcomes []error
	writes   []*protocol.Write // as they were applied: what they carried is gone, and Removed is there
	err      error
}

var _ raft.BatchingFSM = (*fsm)(nil)

// Apply implements raft.FSM.
func (f *fsm) Apply(l *raft.Log) any { return f.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch implements raft.BatchingFSM.
func (f *fsm) ApplyBatch(logs []*raft.Log) []any {
	f.applying.Lock()
	defer f.applying.Unlock()
	results := make([]any, 0, len(logs))
	for len(logs) > 0 {
		n := f.r.views.begin(logs)
		results = f.applyBatch(results, logs[:n])
		f.r.views.end(f.r.o.Machine)
		logs = logs[n:]
	}
	return results
}

// applyBatch applies entries at once, and appends their results. An entry that cannot be applied
// cannot be skipped either, so the error is fatal.
func (f *fsm) applyBatch(results []any, logs []*raft.Log) []any {
	entries, outcomes, err := f.apply(logs)
	outlived := err != nil && f.broken == nil && f.outlive(logs)
	if err != nil && f.broken == nil && !outlived {
		f.broken = fmt.Errorf("apply the log from entry %d: %w", logs[0].Index, err)
		f.r.fatal(f.broken)
	}
	if err == nil || outlived { // then nobody knows the outcomes
		newest := logs[len(logs)-1]
		f.passed = newest.Index
		f.r.commits.note(entryID{newest.Index, newest.Term})
	}
	for i := range entries { // the machine keeps nothing of them
		entries[i].Recycle()
	}
	for i := range logs {
		res := result{err: err}
		if err == nil {
			res.outcomes, res.writes = outcomes[i], entries[i].Writes
		}
		results = append(results, res)
	}
	return results
}

// apply decodes and applies the entries, and returns them with their outcomes.
func (f *fsm) apply(logs []*raft.Log) (entries []protocol.Entry, outcomes [][]error, err error) {
	if f.broken != nil {
		return nil, nil, f.broken
	}
	defer func() {
		if p := recover(); p != nil {
			f.r.lines.Panic("applying log entries", p, "from", logs[0].Index)
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	entries = make([]protocol.Entry, len(logs))
	for i, l := range logs {
		if err := f.decode(&entries[i], l); err != nil {
			return nil, nil, fmt.Errorf("entry %d: %w", l.Index, err)
		}
	}
	outcomes, err = f.r.o.Machine.ApplyAll(entries)
	if err == nil && len(outcomes) != len(entries) {
		err = fmt.Errorf("%d outcomes for %d entries", len(outcomes), len(entries))
	}
	return entries, outcomes, err
}

// decode converts an entry of the library. Its writes refer to memory of l.Data, which does not
// change.
func (f *fsm) decode(e *protocol.Entry, l *raft.Log) error {
	e.Index = l.Index
	f.bytes.Add(int64(len(l.Data)))
	f.entries.Add(1)
	switch l.Type {
	case raft.LogCommand:
		if err := e.Decode(l.Data); err != nil {
			return entryError(err)
		}
	case raft.LogConfiguration:
		c := raft.DecodeConfiguration(l.Data)
		f.r.notifyMissing(c)
		f.r.noteVoters(c)
	}
	f.time = max(f.time, e.Time)
	e.Time = f.time
	for _, w := range e.Writes {
		w.Time = f.time
	}
	return nil
}

// Snapshot implements raft.FSM.
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	f.applying.Lock()
	defer f.applying.Unlock()
	if err := f.snapshotAllowed(); err != nil {
		return nil, err
	}
	return f.copyMachine()
}

// copyMachine copies the machine's state. Persist then streams the copy while further entries are
// applied.
func (f *fsm) copyMachine() (raft.FSMSnapshot, error) {
	if f.broken != nil {
		return nil, f.broken
	}
	if err := f.roomForSnapshot(); err != nil {
		return nil, err
	}
	dir, err := f.r.scratchDir("checkpoint")
	if err != nil {
		return nil, err
	}
	if err := f.r.o.Machine.Checkpoint(dir); err != nil {
		return nil, errors.Join(err, f.r.o.FS.RemoveAll(dir))
	}
	if err := f.r.packRemoved(dir); err != nil {
		return nil, errors.Join(err, f.r.o.FS.RemoveAll(dir))
	}
	crashpoint.At(crashpoint.StoreCopied)
	f.bytes.Store(0)
	f.entries.Store(0)
	return &checkpoint{fs: f.r.o.FS, dir: dir}, nil
}

// checkpoint is a copy of the machine's state that becomes a snapshot.
type checkpoint struct {
	fs  vfs.FS
	dir string
}

// Persist implements raft.FSMSnapshot. The library cancels the sink after an error.
func (c *checkpoint) Persist(sink raft.SnapshotSink) error {
	return archive.WriteDir(sink, c.fs, c.dir)
}

// Release removes the copy.
func (c *checkpoint) Release() { _ = c.fs.RemoveAll(c.dir) } // the next start removes what is left

// Restore replaces the machine's state with a snapshot, after checking it completely.
func (f *fsm) Restore(snapshot io.ReadCloser) error {
	defer snapshot.Close()
	f.applying.Lock()
	defer f.applying.Unlock()
	f.r.views.begin(nil)
	defer f.r.views.end(f.r.o.Machine)
	if meta := metaOf(snapshot); meta != nil {
		if err := f.r.o.Log.Disk.RoomFor(meta.Size); err != nil {
			return fmt.Errorf("unpack the snapshot of %d bytes: %w", meta.Size, err)
		}
	}
	dir, err := f.r.scratchDir("restore")
	if err != nil {
		return err
	}
	fsys := f.r.o.FS
	if err := fsys.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	defer func() { _ = fsys.RemoveAll(dir) }() // on success the machine has moved it away
	if err := archive.ReadDir(snapshot, fsys, dir); err != nil {
		if errors.Is(err, archive.ErrDamaged) {
			err = fmt.Errorf("%w: %w", ErrDamagedSnapshot, err)
		}
		return err
	}
	if err := f.r.unpackRemoved(dir); err != nil {
		return err
	}
	crashpoint.At(crashpoint.SnapshotUnpacked)
	index := uint64(0)
	if meta := metaOf(snapshot); meta != nil {
		index = meta.Index
	}
	if err := f.r.o.Machine.Restore(dir, index); err != nil {
		return err
	}
	f.time = f.r.o.Machine.Time() // also where it is earlier: entries after it are stamped as on other nodes
	f.broken, f.passed = nil, f.r.o.Machine.Applied()
	f.r.restored(snapshot)
	crashpoint.At(crashpoint.SnapshotTaken)
	return nil
}

// scratchDir returns a path below the log's directory at which nothing exists.
func (r *Raft) scratchDir(name string) (string, error) {
	fsys := r.o.FS
	scratch := fsys.PathJoin(r.o.Dir, scratchName)
	if err := fsys.MkdirAll(scratch, 0o700); err != nil {
		return "", err
	}
	dir := fsys.PathJoin(scratch, name)
	return dir, fsys.RemoveAll(dir)
}
