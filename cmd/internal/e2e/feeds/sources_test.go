//go:build unix

package feeds_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const pollReports = fastPolls + "-from reports -ignore id"

func TestAStalledStandbyLags(t *testing.T) {
	long(t).Parallel()
	primary := dbtest.StartPostgres(t)
	w := newWorld(t, primary.PostgresDatabase(t), oneNode)
	w.db.Exec(unmarkedTable)
	reader := w.reader("")
	standby := primary.Standby(t, w.db)
	w.url = strings.Replace(standby.URL, "admin", reader, 1)
	f := w.start(words(pollReports)...).says("pg_read_all_stats")
	w.change("UPDATE reports SET v = 5")
	w.shows("fin", protocol.FeedLagging, "-trust-replica")
	w.db.Exec("GRANT pg_read_all_stats TO " + reader)
	w.shows("fin", protocol.FeedOK)

	standby.Exec("SELECT pg_wal_replay_pause()")
	w.db.Exec("UPDATE reports SET v = 6")
	w.shows("fin", protocol.FeedLagging, "is behind its primary")
	standby.Exec("SELECT pg_wal_replay_resume()")
	w.shows("fin", protocol.FeedOK)
	w.eventually(w.difference)

	primary.Kill()
	w.shows("fin", protocol.FeedLagging, "does not follow its primary")
	primary.Start(t)
	w.shows("fin", protocol.FeedOK)
	if n := strings.Count(f.log(), "pg_read_all_stats"); n != 1 {
		t.Errorf("%d warnings of the privilege", n)
	}

	standby.Exec("ALTER SYSTEM SET wal_receiver_timeout = 0")
	standby.Exec("SELECT pg_reload_conf()")
	w.shows("fin", protocol.FeedLagging, "wal_receiver_timeout", "-trust-replica")
}

func TestMariaDBStoppedReplicaLags(t *testing.T) {
	long(t).Parallel()
	primary, replica := dbtest.StartMariaDB(t), dbtest.StartMariaDB(t)
	primary.Kill()
	primary.Start(t, "--log-bin=log", "--server-id=7")
	w := newWorld(t, replica.MariaDBDatabase(t), oneNode)
	w.db.Exec(unmarkedTable)
	follow(w.db, primary.Port, ", SOURCE_HEARTBEAT_PERIOD = 2")
	f := w.start(pollReplica(w.db)...)
	w.shows("fin", protocol.FeedOK)

	w.db.Exec("STOP REPLICA IO_THREAD")
	w.shows("fin", protocol.FeedLagging, "does not follow its primary")
	w.db.Exec("START REPLICA")
	w.shows("fin", protocol.FeedOK)
	if f.stop(); strings.Contains(f.log(), "cannot see") {
		t.Error("a user who sees the lag is warned")
	}
}

func TestMariaDBPollsAbortNoConnection(t *testing.T) {
	t.Parallel()
	w := newWorld(t, dbtest.StartMariaDB(t).MariaDBDatabase(t), oneNode)
	w.db.Exec(unmarkedTable)
	f := w.start(words(pollReports)...)
	f.polls("fin")
	const aborted = "SHOW GLOBAL STATUS LIKE 'Aborted_clients'"
	before := w.db.Exec(aborted)[0][1]
	for v := range 5 {
		w.change(fmt.Sprint("UPDATE reports SET v = ", v))
		f.polls("fin")
	}
	if after := w.db.Exec(aborted)[0][1]; after != before {
		t.Errorf("the aborted connections have grown from %s to %s", before, after)
	}
}

func TestPollsCommitTheirTransactions(t *testing.T) {
	w := postgres(t, unmarkedTable)
	f := w.start(words(pollReports)...)
	for v := range 5 {
		w.change(fmt.Sprint("UPDATE reports SET v = ", v))
		f.polls("fin")
	}
	counts := w.db.Exec("SELECT xact_rollback, xact_commit > 20 FROM pg_stat_database WHERE datname = current_database()")[0]
	if counts[0] != "0" || counts[1] != "t" {
		t.Errorf("%s rollbacks; the commits are counted: %s", counts[0], counts[1])
	}
}

func TestAWatermarkWaitsForAnOpenTransaction(t *testing.T) {
	for _, kind := range []string{"timestamptz", "timestamp"} {
		t.Run(kind, func(t *testing.T) {
			w := postgres(t, strings.Replace(polledTable, "timestamp", kind, 1)+"; DELETE FROM reports WHERE changed IS NULL")
			f := w.start(words(fastPolls + "-from reports -watermark changed -overlap 0s -ignore version")...).says("polling")
			job, err := pgconn.Connect(t.Context(), w.db.URL)
			if err != nil {
				t.Fatal(err)
			}
			defer job.Close(t.Context())
			inJob := func(sql string) {
				if err := job.Exec(t.Context(), sql).Close(); err != nil {
					t.Fatal(err)
				}
			}
			inJob("BEGIN; UPDATE reports SET v = 7, changed = now() WHERE subject = 'a'")
			w.change("SELECT pg_sleep(1.1); UPDATE reports SET v = 8, changed = clock_timestamp() WHERE subject = 'b'")
			w.db.Exec("SELECT pg_sleep(1)") // until the watermark of b is not in the future
			w.change("UPDATE reports SET v = 9, changed = now() WHERE subject = 'c'")
			f.polls("fin")
			inJob("COMMIT")
			w.eventually(w.difference)
			if n := f.counter("copies", "fin"); n != 1 {
				t.Errorf("%d comparisons", n)
			}
		})
	}
}

func TestAReplicatedTableWaitsForItsReload(t *testing.T) {
	w := postgres(t, twoTables)
	w.both("", "-yes").says("streaming")
	w.shows("fin", protocol.FeedOK)
	w.db.Exec("TRUNCATE reports")
	w.shows("fin", protocol.FeedFailing, "lacks 3 of the 3")
	w.run(0, words("screen -table fin -columns v"), "feed_stopped")
	w.slotMoves()
	w.keeps()
	w.change("INSERT INTO reports SELECT unnest('{a,b}'::text[]), '2024-01-01', 5")
	w.shows("fin", protocol.FeedOK)

	// A stream applies deletes as they come.
	w.change("DELETE FROM reports")
	message := w.shows("fin", protocol.FeedDegraded, "was emptied")
	w.run(0, words("screen -table fin -columns v"), "has lost all its rows")
	w.resume(message)
	w.shows("fin", protocol.FeedOK)
}

func TestAReplicatedTableRegainsItsHistory(t *testing.T) {
	w := postgres(t, twoTables+"; INSERT INTO reports VALUES ('a', '2020-01-01', 4, 1)")
	w.both("").says("streaming")
	w.shows("fin", protocol.FeedOK)
	w.run(0, words("catalog set -table fin -keep 30d -yes"))
	w.cluster.Within("the feed knows the retention", func() bool { return strings.Contains(w.run(0, words("feed status -o json")), "30d") })
	w.keeps()
	w.run(0, words("catalog set -table fin -keep none -yes"))
	w.eventually(w.difference)

	w.tamper("b")
	w.run(0, words("feed resume fin"))
	w.eventually(w.difference)
}

func TestAnEmptiedStreamOfSubjectsIsDegraded(t *testing.T) {
	const fill = "INSERT INTO firms VALUES ('a', 'Alder'), ('b', 'Birch')"
	w := postgres(t, "CREATE TABLE firms (subject text PRIMARY KEY, name text); "+fill)
	w.launch("-config", w.sections(noWaitKey+"[feed firms] | from = firms")).says("streaming")
	for _, empty := range []string{"DELETE FROM firms", "TRUNCATE firms"} {
		w.db.Exec(empty)
		w.shows("firms", protocol.FeedDegraded, "was emptied")
		w.db.Exec(fill)
		w.shows("firms", protocol.FeedOK)
	}
}

func TestASingleFeedWaitsForItsReload(t *testing.T) {
	w := postgres(t, reportsTable+"; CREATE TABLE saved AS SELECT * FROM reports")
	f := w.feed().says("streaming")
	w.db.Exec("TRUNCATE reports")
	w.shows("fin", protocol.FeedFailing, "lacks 4 of the 4")
	w.change("INSERT INTO reports SELECT * FROM saved WHERE subject <> 'a'")
	w.shows("fin", protocol.FeedOK)
	f.stop()

	f = w.feed("-on-truncate", "stop").says("streaming")
	w.db.Exec("TRUNCATE reports")
	f.ends(1, "was truncated")
}

func TestADailyTableWithoutALoaderIsDelayed(t *testing.T) {
	w := postgres(t, `CREATE TABLE px (subject text, report_date date, close float8, PRIMARY KEY (subject, report_date));
		INSERT INTO px SELECT 'a', current_date - n, n FROM generate_series(90, 95) n`)
	args := words("-from px -create -cadence day")
	isLate := func() bool { return strings.Contains(w.run(0, words("screen -table px -columns close")), "data_late") }
	f := w.start(args...).says("streaming")
	w.cluster.Within("the table is late", isLate)
	f.stop()
	f = w.start(append(args, "-archive")...).says("streaming")
	w.cluster.Within("an archive is current", func() bool { return !isLate() })
	f.stop()
	w.start(args...).says("streaming")
	w.cluster.Within("the table is late again", isLate)
	w.db.Exec("INSERT INTO px VALUES ('a', current_date - 13, 1)")
	w.cluster.Within("a recent report ends the delay", func() bool { return !isLate() })
}
