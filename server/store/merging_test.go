package store

import (
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/internal/test/strictfs"
)

// TestMergingWaitsWhileMuchIsWritten holds that flushes stay as they are while large commits
// arrive, up to a limit, and are merged afterwards; and that reads find everything all the while.
func TestMergingWaitsWhileMuchIsWritten(t *testing.T) {
	s := openTemp(t)
	depth := func() int { return int(s.db.Metrics().Levels[0].Sublevels) }
	number := uint64(0)
	flush := func() {
		number++
		commit(t, s, number, func(b *Batch) { market(b, int(number), 3, 4) })
		must(t, s.flush())
	}
	s.merger.loaded.Store(int64(time.Hour)) // as if large commits went on for so long
	for depth() < mostUnmerged/2 {
		flush()
		if number > mostUnmerged {
			t.Fatalf("%d flushes lie above each other after %d", depth(), number)
		}
	}
	before, err := read(s, 1)
	must(t, err)
	merged := func() bool { return s.db.Metrics().Compact.Count > 0 }
	if merged() {
		t.Error("files were merged while much was written")
	}
	s.merger.loaded.Store(0)
	awaitTrue(t, "files are merged once no large commit arrives", func() bool { return depth() <= 2 })
	after, err := read(s, 1)
	must(t, err)
	if diff := cmp.Diff(before, after, sameBits); diff != "" {
		t.Errorf("merging changed what is read (-before +after):\n%s", diff)
	}

	s.merger.loaded.Store(int64(time.Hour))
	for range mostUnmerged {
		flush()
	}
	awaitTrue(t, "files are merged once there are many", func() bool { return depth() < mostUnmerged/2 })
}

// awaitTrue waits until a condition holds.
func awaitTrue(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for limit := time.Now().Add(time.Minute); !holds(); time.Sleep(time.Millisecond) {
		if time.Now().After(limit) {
			t.Fatalf("not so after a minute: %s", what)
		}
	}
}

// TestLargeCommitsPostponeMerging holds what counts as much.
func TestLargeCommitsPostponeMerging(t *testing.T) {
	s := mustOpen(t, "db", Options{FS: strictfs.NewMem(), Logger: quiet()})
	defer func() { must(t, s.Close()) }()
	commit(t, s, 1, func(b *Batch) { market(b, 0, 2, 4) })
	if s.merger.loaded.Load() != 0 {
		t.Error("a small commit counts as one of many")
	}
	commit(t, s, 2, func(b *Batch) { market(b, 0, 200, 40) })
	if s.merger.loaded.Load() == 0 {
		t.Error("a large commit does not count")
	}
}

// compactingDB is a database with a number of compactions to run.
type compactingDB struct{ left int }

func (c *compactingDB) GetAllowedWithoutPermission() int { return 1 }

func (c *compactingDB) GetWaitingCompaction() (bool, pebble.WaitingCompaction) {
	return c.left > 0, pebble.WaitingCompaction{}
}

func (c *compactingDB) Schedule(pebble.CompactionGrantHandle) bool {
	c.left--
	return true
}

func TestThinFlushesPostponeCompactions(t *testing.T) {
	m, db := newMerger(), &compactingDB{}
	m.db = db
	m.loaded.Store(1)
	// expect offers two compactions at some time after the last large commit. Both run, or neither.
	expect := func(when string, after time.Duration, want bool) {
		t.Helper()
		m.age, db.left = func() time.Duration { return after }, 2
		for m.grant(); m.running > 0; m.Done() {
			m.merges(pebble.CompactionInfo{Input: []pebble.LevelInfo{{Level: 0}}})
		}
		if db.left == 1 || (db.left == 0) != want {
			t.Fatalf("%s: %d of 2 compactions are left", when, db.left)
		}
	}
	flush := func(written uint64) {
		m.flushed(pebble.FlushInfo{InputBytes: 1_000, Output: []pebble.TableInfo{{Size: written}}})
	}
	expect("after opening", 2*loadEnds, true)
	for range maxThin - 1 {
		flush(10)
		expect("after a thin flush", 2*loadEnds, false)
	}
	flush(10)
	expect("after many thin flushes", 2*loadEnds, true)
	flush(300)
	expect("after a flush of new rows", 2*loadEnds, true)
	m.committing(1, true)
	flush(10)
	expect("after a range deletion", 2*loadEnds, true)
	flush(10)
	expect("after another thin flush", 2*loadEnds, false)
	expect("once large commits have ended", 2*overwriteEnds, true)
}

func TestCompactionsPauseUnlessCommitsAreStalled(t *testing.T) {
	var now time.Duration
	m := newMerger()
	m.db, m.age = &compactingDB{}, func() time.Duration { return now }
	expect := func(want bool, when string) {
		t.Helper()
		if got := m.begin() && m.end(); got != want {
			t.Errorf("%s, a compaction may begin: %v", when, got)
		}
	}
	m.pause()
	expect(false, "while the store opens")
	m.resume(scanFollows)
	expect(false, "just after that")
	now += scanFollows
	expect(true, "if no scan follows")
	m.pause()
	now += time.Hour
	expect(false, "during a scan")
	m.stalled.Store(true)
	expect(true, "while commits are stalled")
	m.stalled.Store(false)
	m.resume(0)
	expect(true, "after the scan")
}
