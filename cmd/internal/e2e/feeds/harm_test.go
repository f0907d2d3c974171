//go:build unix

package feeds_test

import (
	"fmt"
	"strings"
	"testing"
)

const (
	feedReports = " -from reports -table fin -create "
	unpublished = "SELECT NOT EXISTS (SELECT FROM pg_publication)"
)

func (w *world) needsPostgres(version int) {
	w.Helper()
	if w.db.Exec(fmt.Sprint("SELECT current_setting('server_version_num')::int >= ", version*10000))[0][0] != "t" {
		w.Skipf("this test needs PostgreSQL %d; scripts/feed-tests.sh runs it", version)
	}
}

// advised runs the statement at the end of a message.
func (w *world) advised(message, start string) {
	w.db.Exec(message[strings.LastIndex(message, start):])
}

func TestNextPartitionStaysWritable(t *testing.T) {
	w := postgres(t, `CREATE TABLE reports (subject text, report_date date, v int) PARTITION BY LIST (subject);
		ALTER TABLE reports REPLICA IDENTITY FULL`)
	out := w.run(1, words("feed "+w.url+feedReports), "a new partition", "add a primary key (subject, report_date)")
	w.holds(unpublished)

	// If the owner insists and then forgets, the feed gives way.
	w.advised(out, "CREATE PUBLICATION")
	f := w.feed().says("a new partition").says("streaming")
	w.db.Exec("CREATE TABLE one PARTITION OF reports DEFAULT; INSERT INTO reports VALUES ('a', '2024-01-01', 1)")
	f.ends(1, "removed the table from the publication", "ALTER TABLE public.one REPLICA IDENTITY FULL")
	w.db.Exec("UPDATE reports SET v = 2")
}

const serialTable = `CREATE TABLE reports (id serial PRIMARY KEY, subject text NOT NULL, report_date date NOT NULL, v int);
INSERT INTO reports VALUES (1, 'a', '2024-01-01', 1);`

const undeclaredRows = "SELECT subject, report_date, NULL, v FROM reports"

// checkAdviceAvoidsFull follows the feed's advice on a table whose updates FULL would break.
func checkAdviceAvoidsFull(w *world, reason string) {
	w.rows = undeclaredRows
	args := words("feed " + w.url + feedReports + "-ignore id,twice")
	w.run(1, args, "with FULL its updates would fail", reason)
	w.db.Exec("CREATE UNIQUE INDEX ON reports (subject, report_date)")
	w.advised(w.run(1, args, "USING INDEX reports_"), "ALTER TABLE")
	w.feed("-ignore", "id,twice").says("streaming")
	w.change("UPDATE reports SET v = 2, subject = 'b'")
}

func TestAdviceRespectsOtherPublications(t *testing.T) {
	w := postgres(t, serialTable)
	w.needsPostgres(15)
	w.db.Exec("CREATE PUBLICATION theirs FOR TABLE reports (id, subject, report_date)")
	checkAdviceAvoidsFull(w, "theirs")
}

func TestGeneratedColumnsStayWritable(t *testing.T) {
	w := postgres(t, serialTable+"ALTER TABLE reports REPLICA IDENTITY FULL, ADD twice int GENERATED ALWAYS AS (2 * v) STORED")
	w.needsPostgres(18)
	if _, err := w.db.Try("CREATE PUBLICATION plain FOR TABLE reports; UPDATE reports SET v = 3"); err == nil || !strings.Contains(err.Error(), "cannot update") {
		t.Fatalf("an update under a plain publication: %v", err)
	}
	w.rows = undeclaredRows
	f := w.feed("-ignore", "id,twice").says("streaming")
	w.change("UPDATE reports SET v = 4")
	w.db.Exec("ALTER PUBLICATION " + w.db.Exec("SELECT pubname FROM pg_publication")[0][0] + " SET (publish_generated_columns = none)")
	w.holds("SELECT pubgencols = 's' FROM pg_publication")
	w.change("UPDATE reports SET v = 5")
	w.db.Exec("ALTER TABLE reports DROP twice, ADD twice int GENERATED ALWAYS AS (2 * v) VIRTUAL")
	f.ends(1, "removed the table from the publication")
	w.db.Exec("UPDATE reports SET v = 6")
	checkAdviceAvoidsFull(w, "twice is virtual")
}

func TestDryRunMakesEveryCheck(t *testing.T) {
	w := postgres(t, reportsTable)
	role := w.reader("")
	dry := "feed " + strings.Replace(w.url, "admin", role, 1) + feedReports + "-ignore id -dry-run"
	w.run(1, words(dry), "REPLICATION")
	w.db.Exec("ALTER ROLE " + role + " REPLICATION; ALTER TABLE reports ENABLE ROW LEVEL SECURITY")
	w.run(1, words(dry), "row-level security")
	w.db.Exec("ALTER TABLE reports DISABLE ROW LEVEL SECURITY")
	w.run(1, words(dry), "as the owner of the table")
	w.holds(unpublished)
	w.feed().says("streaming").stop()
	w.run(0, words(dry))
	w.run(1, words(dry+" -name other"), "already fills the table")
	w.db.Exec("DELETE FROM reports")
	w.run(1, words(dry), "needs -yes")
}
