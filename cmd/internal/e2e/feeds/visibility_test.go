//go:build unix

package feeds_test

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
)

// A commit that waits for a synchronous standby is streamed, but no query sees it yet.
func TestCommitsThatAreNotVisibleYet(t *testing.T) {
	t.Parallel()
	w := newWorld(t, dbtest.StartPostgres(t).PostgresDatabase(t), oneNode)
	w.db.Exec(`CREATE TABLE reports (subject text, report_date date, v numeric, PRIMARY KEY (subject, report_date));
		ALTER TABLE reports ALTER v SET STORAGE EXTERNAL;
		INSERT INTO reports VALUES ('a', '2023-12-31', ('7.' || repeat('25', 4000))::numeric)`)
	w.rows = "SELECT subject, report_date, NULL, v FROM reports"
	f := w.feed(noWaitFlag).says("streaming")
	standbys := func(names string) {
		w.db.Exec("ALTER SYSTEM SET synchronous_standby_names = '" + names + "'")
		w.db.Exec("SELECT pg_reload_conf()")
		w.holds("SELECT current_setting('synchronous_standby_names') = '" + names + "'")
		w.db.Exec("CHECKPOINT") // the checkpointer applies the setting
	}
	rename := func(to string, meanwhile func()) {
		done := make(chan error, 1)
		go func() {
			_, err := w.db.Try("SET synchronous_commit = on; UPDATE reports SET subject = '" + to + "'")
			done <- err
		}()
		meanwhile()
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		w.eventually(w.difference)
	}

	standbys("absent")
	rename("b", func() {
		w.cluster.Within("the feeder has the change", func() bool { return w.difference() != nil || strings.Contains(f.log(), "not visible") })
		standbys("")
	})

	// The feeder is the standby, so the commit and the feeder wait for each other.
	standbys("*")
	w.holds("SELECT EXISTS (SELECT FROM pg_stat_replication WHERE sync_state = 'sync')")
	rename("c", func() {})
}
