//go:build unix

package feeds_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestFeedFromStartToDrop(t *testing.T) {
	w := postgres(t, reportsTable)
	w.run(0, words("feed "+w.url+" -from reports -table fin -create -ignore id -dry-run"), "4 rows to copy")
	w.holds("SELECT NOT EXISTS (SELECT " + ownSlots + ") AND NOT EXISTS (SELECT FROM pg_publication)")
	f := w.feed("-metrics", "127.0.0.1:0").says("streaming").says("set max_slot_wal_keep_size")
	w.eventually(w.difference)
	w.change(`DELETE FROM reports WHERE subject = 'c'; UPDATE reports SET declare_date = '2024-03-01', v = 20 WHERE subject = 'b';
		UPDATE reports SET v = NULL WHERE subject = 'a'; INSERT INTO reports (subject, report_date, v) VALUES ('e', '2023-09-30', 0.1)`)
	w.run(0, words("feed status"), "fin", " ok ", w.db.Address)
	w.run(0, words("feed status -o json"), "-from reports -ignore id -max-errors -1 -slot kamaitachi_fin_")
	w.run(0, w.confirmed("verify fin"), "4 rows: 4 reports equal, 0 missing")
	address := regexp.MustCompile(`address=(\S+)`).FindStringSubmatch(f.log())[1]
	w.cluster.Within("the metrics count the changes", func() bool {
		_, text := clustertest.Ask(address, "GET", "/metrics", "")
		return strings.Contains(text, `kamaitachi_feeder_reports_removed_total{feed="fin"} 2`)
	})
	w.run(1, words("feed "+w.url+" -from reports -table fin -ignore id -name other"), "the feed fin already fills the table fin")
	f.stop()

	// Resuming from the stored cursor needs no copy.
	w.db.Exec("UPDATE reports SET v = 5 WHERE subject = 'd'")
	w.run(1, w.confirmed("verify fin"), "1 different", "the table differs from its source")
	f = w.feed().says("streaming")
	if w.eventually(w.difference); f.copies() != 0 {
		t.Error("the feed copied again")
	}
	f.stop()
	w.run(0, w.confirmed("drop fin"), "dropped the replication slot")
	w.holds("SELECT NOT EXISTS (SELECT " + ownSlots + ") AND NOT EXISTS (SELECT FROM pg_publication)")
	w.run(1, words("feed verify fin"), `unknown feed "fin"`)
	w.eventually(w.difference)
}

// Rows that are inserted during the copy must arrive exactly through the snapshot or the stream.
func TestSnapshotAndStreamMeet(t *testing.T) {
	w := postgres(t, reportsTable)
	done, stopped := make(chan struct{}), make(chan error)
	go func() {
		for day := 0; ; day++ {
			_, err := w.db.Try(fmt.Sprintf("INSERT INTO reports (subject, report_date, v) VALUES ('e', date '1950-01-01' + %d, %[1]d)", day))
			select {
			case <-done:
			default:
				if err == nil {
					continue
				}
			}
			stopped <- err
			return
		}
	}()
	f := w.feed("-metrics", "127.0.0.1:0").says("streaming")
	close(done)
	if err := <-stopped; err != nil {
		t.Fatal(err)
	}
	w.eventually(w.difference)
	address := regexp.MustCompile(`address=(\S+)`).FindStringSubmatch(f.log())[1]
	want := `kamaitachi_feeder_reports_written_total{feed="fin"} ` + w.db.Exec("SELECT count(*) FROM reports")[0][0] + "\n"
	w.cluster.Within("each row is written once", func() bool {
		_, text := clustertest.Ask(address, "GET", "/metrics", "")
		return strings.Contains(text, want)
	})
}

func TestRestoreOfAnOlderBackupCopiesAgain(t *testing.T) {
	w := postgres(t, reportsTable)
	f := w.feed().says("streaming")
	backup := filepath.Join(t.TempDir(), "old.kama")
	w.run(0, []string{"backup", backup})
	lsn := w.db.Exec("UPDATE reports SET v = 10 WHERE subject = 'a'; DELETE FROM reports WHERE subject = 'b'; COMMIT; SELECT pg_current_wal_lsn()")[0][0]
	w.holds("SELECT confirmed_flush_lsn >= '" + lsn + "' " + ownSlots)
	w.run(0, []string{"restore", "-force", backup})
	f.says("the replication slot is ahead of the table")
	w.eventually(w.difference)
	w.change("UPDATE reports SET v = 11 WHERE subject = 'a'")
}

func TestSlotAdvancesWhileOnlyOtherTablesChange(t *testing.T) {
	w := postgres(t, reportsTable)
	f := w.feed().says("streaming")
	lsn := w.db.Exec("CREATE TABLE other AS SELECT generate_series(1, 10000); COMMIT; SELECT pg_current_wal_lsn()")[0][0]
	w.holds("SELECT confirmed_flush_lsn >= '" + lsn + "' " + ownSlots)
	w.status(func(f *protocol.Feed) bool { return f.SlotBytes > 0 && f.LagMillis == 0 })
	f.kill() // every acknowledged position was stored, so the slot is not ahead
	if f = w.feed().says("streaming"); f.copies() != 0 {
		t.Error("the feed copied again")
	}
}

func TestDroppedSlotCopiesAgain(t *testing.T) {
	w := postgres(t, reportsTable)
	w.feed().says("streaming").stop()
	w.holds("SELECT NOT active " + ownSlots)
	w.db.Exec("SELECT pg_drop_replication_slot(slot_name) " + ownSlots + "; DELETE FROM reports WHERE subject <> 'a'")
	w.feed(noWaitFlag).ends(1, "the replication slot is gone", "the source lacks 3 of the 4 reports", "-yes")
	w.holds("SELECT NOT EXISTS (SELECT " + ownSlots + ")")
	w.feed(noWaitFlag, "-yes").says("streaming")
	w.eventually(w.difference)
}

func TestSourcesThatCannotBeReplicatedAreRejected(t *testing.T) {
	w := postgres(t, reportsTable+`; ALTER TABLE reports REPLICA IDENTITY DEFAULT; CREATE VIEW viewed AS SELECT * FROM reports;
		ALTER TABLE reports ADD twice numeric GENERATED ALWAYS AS (v * 2) STORED`)
	feed := "feed " + w.url + " -table fin -create "
	w.run(1, words(feed+"-from reports -ignore id"), "the column twice is generated")
	w.run(1, words(feed+"-from viewed -ignore id"), "public.viewed is not a table", "-poll")
	w.run(1, words(feed+"-from absent"), `relation "absent" does not exist`)
	w.run(1, words("feed "+w.url+" -from reports -ignore id,twice"), `unknown column "v"`, "-create adds it")
	out := w.run(1, words(feed+"-from reports -ignore id,twice"), "does not cover subject, report_date, declare_date")
	w.holds("SELECT NOT EXISTS (SELECT FROM pg_publication)")
	w.db.Exec(out[strings.Index(out, "ALTER TABLE"):])

	// The printed statements are all that a user without ownership needs.
	w.url = strings.Replace(w.url, "admin", w.reader("REPLICATION"), 1)
	out = w.run(1, words("feed "+w.url+" -table fin -create -from reports -ignore id,twice"), "as the owner of the table")
	w.db.Exec(out[strings.Index(out, "CREATE PUBLICATION"):])
	w.feed("-ignore", "id,twice").says("streaming")
	w.change("DELETE FROM reports WHERE subject = 'a'")
}

func TestUnchangedToastValuesAreKept(t *testing.T) {
	for _, identity := range []string{"FULL", "DEFAULT"} {
		t.Run(identity, func(t *testing.T) {
			w := postgres(t, `CREATE TABLE reports (subject text, report_date date, v numeric, large numeric, PRIMARY KEY (subject, report_date));
				ALTER TABLE reports ALTER large SET STORAGE EXTERNAL, REPLICA IDENTITY `+identity+`;
				INSERT INTO reports VALUES ('a', '2023-12-31', 1, ('7.' || repeat('25', 4000))::numeric)`)
			w.holds("SELECT pg_relation_size(reltoastrelid) > 0 FROM pg_class WHERE relname = 'reports'")
			w.ids, w.rows = []string{"v", "large"}, "SELECT subject, report_date, NULL, v, large FROM reports"
			w.feed().says("streaming")
			w.change("UPDATE reports SET v = 2")
			w.change("UPDATE reports SET subject = 'b'")
		})
	}
}

func TestChangedColumnsCopyAgain(t *testing.T) {
	w := postgres(t, reportsTable)
	f := w.feed("-ignore", "id,note").says("streaming")
	w.change("ALTER TABLE reports ADD note text DEFAULT 'x'; UPDATE reports SET v = 1.5 WHERE subject = 'a'")
	if f.copies() != 1 {
		t.Error("an ignored column caused a copy")
	}
	w.change("ALTER TABLE reports ALTER v TYPE numeric USING v * 1000")
	w.change("ALTER TABLE reports ALTER v TYPE integer USING v / 7")
	w.ids, w.rows = []string{"v", "added"}, "SELECT subject, report_date, declare_date, v, added FROM reports"
	w.change("ALTER TABLE reports ADD added float8 DEFAULT 0.25")
	w.change("UPDATE reports SET added = 3 WHERE subject = 'b'")
}

func TestTruncateCanStopAFeed(t *testing.T) {
	w := postgres(t, reportsTable+"; CREATE TABLE saved AS SELECT * FROM reports")
	f := w.feed("-on-truncate", "stop").says("streaming")
	w.db.Exec("TRUNCATE reports")
	f.ends(1, "public.reports was truncated")
	w.status(func(f *protocol.Feed) bool { return f.Failing && strings.Contains(f.LastError, "truncated") })
	if r, err := w.stored(); err != nil || r.Rows() != 4 {
		t.Fatalf("the table has %d reports, want 4: %v", r.Rows(), err)
	}
	w.db.Exec("INSERT INTO reports SELECT * FROM saved")
	w.feed().says("streaming")
	w.change("TRUNCATE reports; INSERT INTO reports SELECT * FROM saved WHERE subject <> 'a'")
}

func TestABadRowStopsAFeedOnlyBeyondMaxErrors(t *testing.T) {
	w := postgres(t, reportsTable)
	f := w.feed("-max-errors", "0").says("streaming")
	w.db.Exec("UPDATE reports SET v = 'Infinity' WHERE subject = 'b'")
	const named = `the row has subject="b", report_date="2023-12-31"`
	f.ends(1, "column v", named, "-max-errors")
	w.feed("-max-errors", "0").ends(1, named) // now the copy finds it
	w.rows = withoutBadCells
	f = w.feed().says("streaming")
	w.change("UPDATE reports SET v = 'Infinity' WHERE subject = 'a'")
	w.shows("fin", protocol.FeedDegraded, named)
	w.change("UPDATE reports SET v = 1 WHERE subject = 'a'")
	f.stop()
	f = w.feed("-max-errors", "1").says("streaming")
	w.change("UPDATE reports SET v = 2 WHERE subject = 'b'; UPDATE reports SET v = 'Infinity' WHERE subject = 'c'")
	w.db.Exec("UPDATE reports SET v = 'Infinity' WHERE subject = 'd'")
	f.ends(1, `subject="d"`)
}

func TestSecondFeederTakesOver(t *testing.T) {
	w := postgres(t, reportsTable)
	first := w.feed().says("streaming")
	second := w.feed()
	first.ends(1, "another feeder has taken over fin")
	second.says("streaming")
	if w.change("UPDATE reports SET v = v + 1"); second.copies() != 0 {
		t.Error("the second feeder copied again")
	}

	// One with a wrong password does not.
	wrong := strings.Replace(w.url, dbtest.Password, "mistyped", 1)
	out := w.run(1, words("feed "+wrong+" -from reports -table fin -ignore id"), "password authentication failed", "PGPASSWORD")
	if out += w.run(0, words("feed status -o json"), "password authentication failed"); strings.Contains(out, "mistyped") {
		t.Errorf("the password is shown:\n%s", out)
	}
	w.change("UPDATE reports SET v = v + 1")
	w.run(1, w.confirmed("drop fin"), "stop its feeder first")
}

func TestPartitionsAndLargeTransactions(t *testing.T) {
	w := postgres(t, `CREATE TABLE reports (subject text, report_date date, v int, PRIMARY KEY (subject, report_date)) PARTITION BY LIST (subject);
		CREATE TABLE one PARTITION OF reports FOR VALUES IN ('a', 'b'); CREATE TABLE two PARTITION OF reports FOR VALUES IN ('c')`)
	w.rows = "SELECT subject, report_date, NULL, v FROM reports"
	w.feed().says("streaming")
	w.change("INSERT INTO reports SELECT s, date '1990-01-01' + n, n FROM generate_series(1, 6000) n, unnest('{a,b}'::text[]) s")
	w.change("UPDATE reports SET subject = 'c' WHERE subject = 'a' AND v < 10")
	w.change("ALTER TABLE reports DETACH PARTITION two")
}

func TestAttributesOfSubjectsAreFed(t *testing.T) {
	for name, more := range map[string][]string{"replicated": nil, "polled": {"-poll", "50ms"}} {
		t.Run(name, func(t *testing.T) {
			w := postgres(t, `CREATE TABLE "Odd ""Name" (code text PRIMARY KEY, name text, topics text[], "tag.sector" text);
				INSERT INTO "Odd ""Name" VALUES ('a', 'Alpha', '{x,y}', 'bank'), ('b', 'Beta', '{x}', 'oil'), ('c', NULL, NULL, NULL)`)
			expect := func(want string) {
				t.Helper()
				w.eventually(func() error {
					var list protocol.SubjectList
					err, got := w.sdk.Subjects(t.Context(), &protocol.ListSubjects{}, &list), ""
					for _, s := range list.Subjects {
						tags := slices.DeleteFunc(s.Tags, func(tag protocol.Tag) bool { return tag.Kind == "names_owns" })
						got += fmt.Sprint(s.Name, s.Topics, tags)
					}
					if err != nil || got != want {
						return fmt.Errorf("got %s, %w; want %s", got, err, want)
					}
					return nil
				})
			}
			w.start(append(more, "-from", `"Odd ""Name"`, "-subject", "code", "-name", "names")...).says("the table equals the source")
			w.cluster.Within("the copy", func() bool { return strings.Contains(w.run(0, words("query subjects")), "Beta") })
			w.db.Exec(`UPDATE "Odd ""Name" SET topics = NULL, name = 'Alef' WHERE code = 'a'; DELETE FROM "Odd ""Name" WHERE code = 'b';
				UPDATE "Odd ""Name" SET "tag.sector" = 'oil' WHERE code = 'c'`)
			expect("Alef[] [{sector bank}]b[] []c[] [{sector oil}]")
			w.run(0, w.confirmed("verify names"), "0 subjects different")
		})
	}
}
