package store

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// While much is written, merging files (Pebble's compactions) waits: it would take a sixth of a
// node's processor time from an import, and merge again what the next flush brings. Reads of the
// store meanwhile look into more files; nodes answer from memory.
const (
	loadBytes    = 128 << 10              // a commit of so many bytes is one of many
	loadEnds     = 500 * time.Millisecond // after the last one
	mostUnmerged = 24                     // flushes after which files are merged all the same
	mergeEvery   = 100 * time.Millisecond // how often merging that had to wait is tried
)

// Commits that overwrite the same rows, such as today's prices, fill a memtable of which little is
// flushed. Such a thin flush still spans the keys of a whole table, and Pebble would rewrite the
// table after every second one. So while large commits continue, thin flushes alone start no
// compaction until there are many.
const (
	thinRatio     = 16               // a flush is thin if its memtables are this many times as large as its files
	maxThin       = 16               // flushes after which compactions run all the same
	overwriteEnds = 10 * time.Second // after the last large commit
)

// scanFollows is how long compactions still wait after a store is opened. A node then reads all
// rows, for which it needs every core, and a compaction cannot be stopped once it has begun.
const scanFollows = time.Second

// merger lets Pebble merge files. It is Pebble's ConcurrencyLimitScheduler, and has merging wait
// while much is written. Its lock may be taken under those of the database, and not the other way
// round.
type merger struct {
	age      func() time.Duration // of the merger
	loaded   atomic.Int64         // when the latest large commit was, as its age then; 0 = there was none
	unmerged atomic.Int64         // flushes since files were merged
	due      atomic.Int64         // reasons to compact since Pebble last had nothing to compact
	deleted  atomic.Bool          // a range of keys was deleted since the last flush
	stalled  atomic.Bool          // commits wait for a flush or a compaction

	db       pebble.DBForCompaction
	stop     chan struct{}
	polling  sync.WaitGroup
	granting sync.Mutex // held while the database is asked what is to be merged

	mu      sync.Mutex
	running int
	closed  bool
	pauses  int           // calls of pause without resume
	resumes time.Duration // the age before which no compaction begins
}

var (
	_ pebble.CompactionScheduler   = (*merger)(nil)
	_ pebble.CompactionGrantHandle = (*merger)(nil)
)

func newMerger() *merger {
	began := time.Now()
	m := &merger{age: func() time.Duration { return time.Since(began) }, stop: make(chan struct{})}
	m.due.Store(1) // the previous process may have left work
	return m
}

// committing notes a commit of so many bytes, and whether it deletes a range of keys.
func (m *merger) committing(bytes int, deletes bool) {
	if deletes {
		m.deleted.Store(true)
	}
	if bytes >= loadBytes {
		m.loaded.Store(int64(m.age()))
	}
}

// flushed notes a flush. One that follows a range deletion never counts as thin, because compacting
// it frees disk space.
func (m *merger) flushed(info pebble.FlushInfo) {
	var written uint64
	for i := range info.Output {
		written += info.Output[i].Size
	}
	if unmerged, deleted := m.unmerged.Add(1), m.deleted.Swap(false); unmerged >= maxThin || deleted || written*thinRatio > info.InputBytes {
		m.due.Add(1)
	}
}

// merges notes that files are being merged.
func (m *merger) merges(info pebble.CompactionInfo) {
	if len(info.Input) > 0 && info.Input[0].Level == 0 {
		m.unmerged.Store(0)
	}
}

// waits reports whether merging can wait.
func (m *merger) waits() bool {
	loaded, ends := m.loaded.Load(), loadEnds
	if m.due.Load() == 0 {
		ends = overwriteEnds
	}
	return loaded > 0 && m.age()-time.Duration(loaded) < ends && m.unmerged.Load() < mostUnmerged
}

// pause lets no compaction begin until resume is called, except while commits are stalled.
func (m *merger) pause() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.pauses++
}

// resume ends a pause after a delay, which replaces that of an earlier call.
func (m *merger) resume(delay time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.pauses--
	m.resumes = m.age() + delay
}

// begin reports whether one more merge may begin, and counts it.
func (m *merger) begin() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	paused := (m.pauses > 0 || m.age() < m.resumes) && !m.stalled.Load()
	if m.closed || paused || m.waits() || m.running >= m.db.GetAllowedWithoutPermission() {
		return false
	}
	m.running++
	return true
}

// end undoes begin, and reports whether no merge is left running.
func (m *merger) end() (idle bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.running--
	return m.running == 0
}

// grant has the database merge what it wants to, as far as that is allowed now.
func (m *merger) grant() {
	m.granting.Lock()
	defer m.granting.Unlock()
	for m.begin() {
		due := m.due.Load()
		if waiting, _ := m.db.GetWaitingCompaction(); !waiting || !m.db.Schedule(m) {
			if m.end() && !waiting {
				m.due.Add(-due) // a flush may have added one meanwhile
			}
			return
		}
	}
}

// Register implements pebble.CompactionScheduler.
func (m *merger) Register(_ int, db pebble.DBForCompaction) {
	m.db = db
	m.polling.Go(func() {
		tick := time.NewTicker(mergeEvery)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				m.grant()
			case <-m.stop:
				return
			}
		}
	})
}

// Unregister implements pebble.CompactionScheduler. Nothing asks the database once it returns.
func (m *merger) Unregister() {
	m.mu.Lock()
	m.closed = true
	m.mu.Unlock()
	close(m.stop)
	m.polling.Wait()
	m.granting.Lock()
	defer m.granting.Unlock()
}

// TrySchedule implements pebble.CompactionScheduler.
func (m *merger) TrySchedule() (bool, pebble.CompactionGrantHandle) {
	if !m.begin() {
		return false, nil
	}
	return true, m
}

// UpdateGetAllowedWithoutPermission implements pebble.CompactionScheduler. The next tick looks.
func (m *merger) UpdateGetAllowedWithoutPermission() {}

// Done implements pebble.CompactionGrantHandle.
func (m *merger) Done() {
	m.end()
	m.grant()
}

// Started implements pebble.CompactionGrantHandle.
func (m *merger) Started() {}

// MeasureCPU implements pebble.CompactionGrantHandle.
func (m *merger) MeasureCPU(pebble.CompactionGoroutineKind) {}

// CumulativeStats implements pebble.CompactionGrantHandle.
func (m *merger) CumulativeStats(pebble.CompactionGrantHandleStats) {}
