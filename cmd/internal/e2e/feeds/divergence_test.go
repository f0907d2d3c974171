//go:build unix

package feeds_test

import (
	"fmt"
	"math"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const partitionedTable = `
CREATE TABLE reports (subject text, report_date date, v int, PRIMARY KEY (subject, report_date)) PARTITION BY LIST (subject);
CREATE TABLE one PARTITION OF reports FOR VALUES IN ('a', 'b'); CREATE TABLE two PARTITION OF reports FOR VALUES IN ('c', 'd');
INSERT INTO reports SELECT unnest('{a,b,c,d}'::text[]), '2024-01-01', 1`

func TestChangesOfPartitionsThatAreNotSent(t *testing.T) {
	w := postgres(t, partitionedTable)
	w.rows = undeclaredRows
	f := w.feed("-on-truncate", "stop").says("streaming")
	w.db.Exec("VACUUM FULL one")
	f.says("restarting")
	w.change("UPDATE reports SET v = 2")
	w.change("ALTER TABLE reports DETACH PARTITION one; UPDATE one SET v = 3; ALTER TABLE reports ATTACH PARTITION one FOR VALUES IN ('a', 'b')")
	w.change("UPDATE reports SET v = 4")
	w.db.Exec("TRUNCATE two")
	f.ends(1, "a partition of public.reports was truncated")

	f = w.feed("-on-truncate", "copy").says("streaming")
	w.change("TRUNCATE one; INSERT INTO reports VALUES ('a', '2024-01-01', 5)")
	w.change(`CREATE TABLE brief PARTITION OF reports DEFAULT; INSERT INTO reports VALUES ('e', '2024-01-01', 1); DROP TABLE brief;
		UPDATE reports SET v = 6`)
	w.db.Exec("CREATE UNLOGGED TABLE fast PARTITION OF reports DEFAULT")
	f.ends(1, "public.fast is unlogged")
}

func TestAnEmptyPartitionCausesNoCopy(t *testing.T) {
	for name, start := range map[string]func(*world) *feeder{
		"single":     func(w *world) *feeder { return w.feed() },
		"configured": func(w *world) *feeder { return w.launch("-config", w.sections("[feed fin] | from = reports")) },
	} {
		t.Run(name, func(t *testing.T) {
			const adopted = "new partitions, which are empty"
			w := postgres(t, partitionedTable+"; CREATE TABLE spare PARTITION OF reports FOR VALUES IN ('z')")
			w.rows = undeclaredRows
			first := start(w).says("streaming")
			w.db.Exec("CREATE TABLE three PARTITION OF reports FOR VALUES IN ('e')")
			first.says(adopted)
			w.change("INSERT INTO reports VALUES ('e', '2024-01-01', 2)")
			first.stop()

			w.db.Exec(`CREATE TABLE four PARTITION OF reports FOR VALUES IN ('f') PARTITION BY RANGE (report_date);
				CREATE TABLE below PARTITION OF four DEFAULT`)
			second := start(w).says(adopted)
			w.change("INSERT INTO reports VALUES ('f', '2024-01-01', 3)")
			if n := first.copies() + second.copies(); n != 1 {
				t.Errorf("%d copies, want 1", n)
			}

			// PostgreSQL sends none of these rows.
			w.change(`CREATE TABLE five (LIKE reports); INSERT INTO five VALUES ('g', '2024-01-01', 4);
				ALTER TABLE reports ATTACH PARTITION five FOR VALUES IN ('g')`)
			w.change("TRUNCATE three")
		})
	}
}

func TestRenamedEnumLabelCopiesAgain(t *testing.T) {
	w := postgres(t, "CREATE TYPE code AS ENUM ('a', 'b', 'c', 'd'); CREATE DOMAIN ticker AS code;"+
		strings.Replace(reportsTable, "subject text", "subject ticker", 1))
	w.feed().says("streaming")
	w.change("ALTER TYPE code RENAME VALUE 'a' TO 'e'")
}

func TestKeysMoveWithinATransaction(t *testing.T) {
	w := postgres(t, strings.Replace(reportsTable, "declare_date))", "declare_date) DEFERRABLE INITIALLY DEFERRED)", 1))
	f := w.feed().says("streaming")
	w.change("UPDATE reports SET subject = translate(subject, 'abcd', 'bcda')")
	w.change("INSERT INTO reports VALUES (9, 'a', '2023-12-31', NULL, 9); DELETE FROM reports WHERE subject = 'a' AND id <> 9")
	w.change("INSERT INTO reports VALUES (10, 'b', '2023-12-31', NULL, 10); UPDATE reports SET subject = 'e' WHERE id = 10")
	w.change("UPDATE reports SET v = 7")
	w.change("UPDATE reports SET subject = translate(subject, 'abcde', 'bcdef')")
	w.change("INSERT INTO reports SELECT 100 + n, 'z', date '1950-01-01' + n, NULL, n FROM generate_series(1, 9000) n") // several writes
	if w.change("UPDATE reports SET report_date = report_date + 1"); f.copies() != 1 {
		t.Errorf("%d copies", f.copies())
	}
}

func TestLongTransactionsHaveBoundedMemory(t *testing.T) {
	for key, copies := range map[string]int{"": 1, "DEFERRABLE": 2} {
		t.Run(key, func(t *testing.T) {
			w := postgres(t, `CREATE TABLE reports (subject text, report_date date, v int, PRIMARY KEY (subject, report_date) `+key+`);
				ALTER TABLE reports REPLICA IDENTITY FULL;
				INSERT INTO reports SELECT chr(97 + n % 20), date '1950-01-01' + n / 20, n FROM generate_series(1, 160000) n`)
			w.rows = undeclaredRows
			f := w.feed(noWaitFlag).says("streaming")
			if w.change("DELETE FROM reports WHERE v > 10"); f.copies() != copies {
				t.Errorf("%d copies, want %d", f.copies(), copies)
			}
		})
	}
}

func TestRestoredSourceCopiesAgain(t *testing.T) {
	t.Parallel()
	server := dbtest.StartPostgres(t)
	w := newWorld(t, server.PostgresDatabase(t), oneNode)
	w.db.Exec(reportsTable + "; CREATE TABLE other (n int)")
	w.feed().says("streaming").stop()
	const update, filler = "UPDATE reports SET v = v + 1; COMMIT;", "INSERT INTO other SELECT generate_series(1, 5000); COMMIT;"
	for _, c := range []struct{ lost, instead string }{{lost: update}, {instead: update}} {
		restore := server.SaveDisk(t)
		f := w.feed().says("streaming")
		lsn := w.db.Exec(filler + c.lost + "SELECT pg_current_wal_lsn()")[0][0]
		w.holds("SELECT confirmed_flush_lsn >= '" + lsn + "' " + ownSlots)
		f.stop()
		restore()
		w.db.Exec(c.instead + strings.Repeat(filler, 4))
		f = w.feed().says("went back in time")
		w.eventually(w.difference)
		w.change(update)
		f.stop()
	}
}

func TestFailoverKeepsTheSlot(t *testing.T) {
	t.Parallel()
	(&world{T: t, db: dbtest.Postgres(t)}).needsPostgres(17)
	server := dbtest.StartPostgres(t)
	w := newWorld(t, server.PostgresDatabase(t), oneNode)
	w.db.Exec(reportsTable)
	standby := server.Standby(t, w.db)
	_, second, _ := strings.Cut(standby.URL, "@")
	w.url = strings.TrimSuffix(w.url, "/"+w.db.Name) + "," + second + "?target_session_attrs=primary"
	f := w.feed().says("streaming")
	w.cluster.Within("the standby has the slot", func() bool {
		w.change("UPDATE reports SET v = v + 1; COMMIT; SELECT pg_log_standby_snapshot()")
		rows, _ := standby.Try("SELECT pg_sync_replication_slots(); SELECT 1 FROM pg_replication_slots WHERE synced AND NOT temporary")
		return len(rows) == 2
	})
	lsn := w.db.Exec("SELECT pg_current_wal_lsn()")[0][0]
	w.db = standby
	w.holds("SELECT pg_last_wal_replay_lsn() >= '" + lsn + "'")
	server.Kill()
	w.db.Exec("SELECT pg_promote()")
	if w.change("UPDATE reports SET v = -v"); f.copies() != 1 {
		t.Errorf("%d copies", f.copies())
	}
}

// metric waits until a node's metric meets a condition. An absent one is NaN.
func (w *world) metric(name string, meets func(float64) bool) {
	w.Helper()
	w.cluster.Within(name, func() bool {
		_, text := clustertest.Ask(w.cluster.Nodes[0].HTTP, "GET", "/metrics", "")
		_, text, _ = strings.Cut(text, "\nkamaitachi_"+name+" ")
		value := math.NaN()
		fmt.Sscan(text, &value)
		return meets(value)
	})
}

func TestComparisonRepairsOnlyTrueDifferences(t *testing.T) {
	w := postgres(t, ledgerTable+"; ALTER TABLE reports REPLICA IDENTITY FULL")
	f := w.feed("-ignore", "id,version", "-compare", "1ms", "-heartbeat", "30ms").says("streaming")
	stop, compared := w.churn(new(atomic.Int64)), map[string]bool{}
	w.status(func(f *protocol.Feed) bool {
		compared[regexp.MustCompile(`compared":\d+`).FindString(f.Cursor)] = true
		return len(compared) > 10
	})
	if stop(); f.copies() != 1 {
		t.Fatal("a change during a comparison counts as a difference")
	}
	w.tamper("y")
	w.eventually(w.difference)
	w.metric(`feed_repaired_total{feed="fin"}`, func(v float64) bool { return v == 1 })
}

func TestMariaDBZerofillGainsNoTwin(t *testing.T) {
	w := mariaDB(t, "CREATE TABLE reports (subject int, report_date date, v int(4) zerofill); INSERT INTO reports VALUES (1, '2024-01-01', 10)")
	load := "import " + w.url + feedReports
	w.run(0, words(load))
	w.db.Exec("ALTER TABLE reports MODIFY subject int(6) zerofill; INSERT INTO reports VALUES (2, '2024-01-01', 20)")
	w.run(0, words(load), "1 for 000001")
	w.run(0, words(load+"-mirror"), "1 for 000001")
	w.feed().says("1 for 000001").says("polling").stop()
	const screen = "screen -table fin -columns v -o csv"
	w.run(0, words(screen), "v\n000002,000002,20\n1,1,10\n")
	w.run(0, words("subject rename 1 000001 -yes"))
	w.run(0, w.confirmed("verify fin"), "2 reports equal")
}

func checkWatermarks(w *world) {
	f := w.feed(words("-poll 50ms -watermark changed -ignore version -time-zone America/New_York")...).says("polling")
	set := func(subject, changed string) {
		w.Helper()
		w.change("UPDATE reports SET v = coalesce(v, 0) + 1, changed = " + changed + " WHERE subject = '" + subject + "'")
	}
	set("a", "'2024-11-03 01:58:00'")
	set("b", "'2024-11-03 01:03:00'") // the clocks went back
	set("c", "NULL")
	set("c", "NULL")
	set("b", time.Now().UTC().Format("'"+time.DateTime+"'")) // hours ahead in New York
	set("a", "'2024-12-01 10:00:00'")
	w.change("UPDATE reports SET v = 0, changed = '2020-01-01 10:00:00'") // as after a restore
	f.says("is NULL").says("in the future")
}

func TestWatermarksHideNothing(t *testing.T) { checkWatermarks(postgres(t, polledTable)) }

func TestMariaDBWatermarks(t *testing.T) {
	checkWatermarks(mariaDB(t, strings.Replace(polledTable, "timestamp", "datetime", 1)))
}

func TestIdlePollsDoNotReadABulkLoad(t *testing.T) {
	// Once the table idle has a row, reading a value fails the feed.
	w := postgres(t, polledTable+`; CREATE TABLE idle (); UPDATE reports SET v = 1, version = 1;
		CREATE VIEW guarded AS SELECT subject, report_date, declare_date, v / (SELECT 1 - count(*) FROM idle) AS v, version FROM reports`)
	w.start(words("-from guarded -table fin -create -poll 200ms -watermark version -heartbeat 1h")...).says("polling")
	polls := func(seconds int) {
		seen := map[int64]bool{}
		w.status(func(f *protocol.Feed) bool { seen[f.LastSuccess] = true; return len(seen) > seconds })
	}
	polls(5)
	w.db.Exec("INSERT INTO idle DEFAULT VALUES")
	polls(2)
	w.change("DELETE FROM idle; INSERT INTO reports VALUES ('e', '2024-01-01', NULL, 5, NULL, 1)")
}

func TestWatermarksOfASourceWithoutUptime(t *testing.T) {
	t.Parallel()
	w := newWorld(t, dbtest.StartPostgres(t).PostgresDatabase(t), oneNode)
	w.db.Exec(polledTable + `; REVOKE ALL ON FUNCTION pg_postmaster_start_time FROM public;
		CREATE ROLE clockless LOGIN PASSWORD '` + dbtest.Password + `'; GRANT SELECT ON reports TO clockless`)
	w.url = strings.Replace(w.url, "admin", "clockless", 1)
	w.start(words("-from reports -table fin -create -poll 100ms -watermark version -ignore changed")...).says("does not report its time")
	w.change("UPDATE reports SET v = 9, version = 4 WHERE subject = 'a'")
}
