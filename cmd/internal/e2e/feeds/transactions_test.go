//go:build unix

package feeds_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
)

// lateUpdate changes the row of a, which then commits behind the watermark of b.
const lateUpdate = "UPDATE reports SET v = v + 1, changed = now() WHERE subject = 'a'"

// timedTable creates a table whose watermark is a time.
func (w *world) timedTable() {
	kind := "timestamp NULL"
	if w.isPostgres() {
		kind = "timestamptz"
	}
	w.db.Exec("CREATE TABLE reports (subject varchar(9) PRIMARY KEY, report_date date, declare_date date, v int, changed " + kind + `);
		INSERT INTO reports VALUES ('a', '2024-01-01', NULL, 1, now()), ('b', '2024-01-01', NULL, 1, now())`)
}

// pollTimes starts a feed of that table without an overlap.
func (w *world) pollTimes() *feeder {
	f := w.start(words(fastPolls + "-from reports -watermark changed -overlap 0s")...).says("polling")
	f.polls("fin")
	return f
}

// passTransaction gives the feed later watermarks than those of an open transaction.
func (f *feeder) passTransaction() {
	for range 2 {
		time.Sleep(1100 * time.Millisecond) // Watermarks count in seconds.
		f.w.change("UPDATE reports SET v = v + 1, changed = now() WHERE subject = 'b'")
	}
	f.polls("fin")
}

// findsLateCommit checks that a poll, and no comparison, brings the rows of a transaction.
func (f *feeder) findsLateCommit() {
	f.w.Helper()
	f.w.eventually(f.w.difference)
	if n := f.counter("copies", "fin"); n != 1 {
		f.w.Errorf("%d comparisons", n)
	}
}

func checkLateCommit(w *world, begin, commit string) {
	f, inJob := w.pollTimes(), w.connection()
	inJob(begin)
	f.passTransaction()
	inJob(commit)
	f.findsLateCommit()
}

func TestAWatermarkSeesEveryTransaction(t *testing.T) {
	for name, setup := range map[string]string{
		"another role": "", "our application name": "SET application_name = kamaitachi;", "untracked": "SET track_activities = off;",
	} {
		t.Run(name, func(t *testing.T) {
			w := postgres(t, "SELECT")
			if w.timedTable(); setup == "" {
				w.url = w.oddUser("")
			}
			f, inJob := w.pollTimes(), w.connection()
			inJob(setup)
			inJob("BEGIN; " + lateUpdate)
			f.passTransaction()
			inJob("COMMIT")
			f.findsLateCommit()
		})
	}
}

func TestAWatermarkWaitsForAPreparedTransaction(t *testing.T) {
	long(t).Parallel()
	server := dbtest.StartPostgres(t)
	server.Kill()
	server.Start(t, "--max_prepared_transactions=1")
	w := newWorld(t, server.PostgresDatabase(t), oneNode)
	w.timedTable()
	f, inJob := w.pollTimes(), w.connection()
	inJob("BEGIN; " + lateUpdate)
	f.passTransaction()
	inJob("PREPARE TRANSACTION 'load'")
	f.passTransaction()
	f.stop()
	f = w.pollTimes() // The new feeder has not seen the transaction begin.
	f.passTransaction()
	inJob("COMMIT PREPARED 'load'")
	w.eventually(w.difference)
	if n := f.counter("copies", "fin"); n != 0 {
		t.Errorf("%d comparisons", n)
	}
}

func TestAWatermarkOfAStandbyCoversThePrimary(t *testing.T) {
	long(t).Parallel()
	primary := dbtest.StartPostgres(t)
	w := newWorld(t, primary.PostgresDatabase(t), oneNode)
	w.timedTable()
	w.url = primary.Standby(t, w.db).URL
	checkLateCommit(w, "BEGIN; "+lateUpdate, "COMMIT")
}

func TestMariaDBWatermarkSeesEveryTransaction(t *testing.T) {
	long(t).Parallel()
	server := dbtest.StartMariaDB(t) // The transactions of one test would hold the watermarks of another.
	start := func(t *testing.T) *world {
		w := newWorld(t, server.MariaDBDatabase(t), oneNode)
		w.timedTable()
		return w
	}
	t.Run("without PROCESS", func(t *testing.T) {
		w := start(t)
		w.url = w.oddUser("")
		checkLateCommit(w, "BEGIN; "+lateUpdate, "COMMIT")
	})
	t.Run("prepared", func(t *testing.T) {
		checkLateCommit(start(t), fmt.Sprintf("XA START 'x'; %s; XA END 'x'; XA PREPARE 'x'", lateUpdate), "XA COMMIT 'x'")
	})
	t.Run("after a wait for a lock", func(t *testing.T) {
		w := start(t)
		w.db.Exec("CREATE TABLE staged (v int); INSERT INTO staged VALUES (7)")
		f, inBackup, inJob := w.pollTimes(), w.connection(), w.connection()
		inBackup("LOCK TABLES staged WRITE")
		updated := make(chan struct{})
		go func() {
			defer close(updated)
			inJob("BEGIN; " + strings.Replace(lateUpdate, "v + 1", "(SELECT v FROM staged)", 1))
		}()
		f.passTransaction()
		inBackup("UNLOCK TABLES")
		<-updated
		f.passTransaction()
		inJob("COMMIT")
		f.findsLateCommit()
	})
}
