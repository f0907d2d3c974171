//go:build unix

package feeds_test

import (
	"path/filepath"
	"testing"
)

// The second cluster starts from a backup of the first, so it even has the first one's record.
func TestClustersDoNotShareASlot(t *testing.T) {
	w := postgres(t, reportsTable)
	other := newWorld(t, w.db, oneNode)
	w.feed().says("streaming").stop()
	slot := w.db.Exec("SELECT slot_name " + ownSlots)[0][0]
	backup := filepath.Join(t.TempDir(), "first.kama")
	w.run(0, []string{"backup", backup})
	other.run(0, []string{"restore", "-force", backup})
	w.holds("SELECT NOT active " + ownSlots)

	second := other.feed().says("streaming").says("pg_drop_replication_slot('" + slot + "')")
	first := w.feed().says("streaming")
	w.change("UPDATE reports SET v = v + 1")
	other.eventually(other.difference)
	w.holds("SELECT count(*) = 2 AND (SELECT count(*) = 2 FROM pg_publication) " + ownSlots)
	if first.copies() != 0 || second.copies() != 1 {
		t.Errorf("%d and %d copies, want 0 and 1", first.copies(), second.copies())
	}

	// With the first cluster's record, drop removes only the second one's slot.
	second.stop()
	first.stop()
	other.run(0, []string{"restore", "-force", backup})
	other.run(0, other.confirmed("drop fin"), "dropped the replication slot", slot+" belongs to another cluster")
	w.holds("SELECT array_agg(slot_name::text) = '{" + slot + "}' AND (SELECT count(*) = 1 FROM pg_publication) " + ownSlots)
	w.run(0, w.confirmed("drop fin"), "dropped the replication slot "+slot)
	w.holds("SELECT NOT EXISTS (SELECT " + ownSlots + ") AND NOT EXISTS (SELECT FROM pg_publication)")
}

func TestVerifyFailsOnMoreBadRowsThanTheFeedSkips(t *testing.T) {
	w := postgres(t, reportsTable)
	const bad = "INSERT INTO reports (subject, report_date, v) SELECT max(subject) || 'x', '2023-12-31', 'Infinity' FROM reports"
	w.feed("-max-errors", "0").says("streaming").stop()
	w.db.Exec(bad)
	w.run(1, w.confirmed("verify fin"), "1 rows of the source are rejected, and the feed skips at most 0")
	f := w.feed("-max-errors", "1").says("streaming")
	verify := w.confirmed("verify fin")
	w.eventually(func() error { return w.command(verify...).Run() })
	f.stop()
	w.run(0, w.confirmed("verify fin"), "1 rejected rows are wholly or partly missing from the table, which the feed's -max-errors 1 allows")
	w.db.Exec(bad)
	w.run(1, w.confirmed("verify fin"), "2 rows of the source are rejected")
}
