//go:build unix

package feeds_test

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// twoTables is valid in PostgreSQL and MySQL. The feed fin of reports is the one that fails.
const twoTables = `
CREATE TABLE reports (subject varchar(9), report_date date, v numeric, n int, PRIMARY KEY (subject, report_date));
CREATE TABLE quotes (subject varchar(9), report_date date, v numeric, PRIMARY KEY (subject, report_date));
CREATE TABLE gate (n int);
INSERT INTO reports VALUES ('a', '2024-01-01', 1, 1), ('b', '2024-01-01', 2, 1), ('c', '2024-01-01', 3, 1);
INSERT INTO quotes VALUES ('a', '2024-01-01', 1)`

// both starts a feeder of twoTables with some keys for the feed fin.
func (w *world) both(keys string, flags ...string) *feeder {
	quotes := "from = quotes"
	if strings.HasPrefix(w.url, "mysql") {
		quotes += "\npoll = 100ms"
	}
	if !strings.Contains(keys, "query") {
		keys += "\nfrom = reports"
	}
	w.rows = undeclaredRows
	return w.launch(append(flags, "-config", w.file("[source s]\nurl = "+w.url+"\n[feed fin]\n"+keys+"\n[feed quotes]\n"+quotes))...)
}

// shows waits until a feed has a state, and some texts in its last error.
func (w *world) shows(name, state string, texts ...string) (lastError string) {
	w.Helper()
	_, lastError = w.listShowing(name, state, texts...)
	return lastError
}

// listShowing is like shows, and also returns the response that has ended the wait.
func (w *world) listShowing(name, state string, texts ...string) (list protocol.FeedList, lastError string) {
	w.Helper()
	w.eventually(func() error {
		list = protocol.FeedList{}
		err := w.sdk.Feeds(w.Context(), &list)
		for _, f := range list.Feeds {
			lastError = f.LastError
			ready := state == protocol.FeedFailing || strings.Contains(f.Cursor, `"setup"`)
			lacks := slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(f.LastError, text) })
			if f.Name == name && f.State(list.Now) == state && ready && !lacks {
				return nil
			}
		}
		return errors.Join(err, fmt.Errorf("%s is not %s with %q: %+v", name, state, texts, list.Feeds))
	})
	return list, lastError
}

// quotesFlow checks that a change of the other table arrives.
func (w *world) quotesFlow() {
	w.Helper()
	other := *w
	other.table, other.ids, other.rows = "quotes", words("v"), "SELECT subject, report_date, NULL, v FROM quotes"
	other.change("UPDATE quotes SET v = v + 1")
	w.shows("quotes", "ok")
}

// slotMoves waits until the slot has passed all earlier changes.
func (w *world) slotMoves() {
	w.Helper()
	lsn := w.db.Exec("SELECT pg_current_wal_insert_lsn()")[0][0]
	w.quotesFlow()
	w.holds("SELECT confirmed_flush_lsn >= '" + lsn + "' " + ownSlots)
}

// keeps checks that fin has the first values of twoTables.
func (w *world) keeps() {
	w.Helper()
	if r, err := w.stored(); err != nil || !slices.Equal(r.Values, []float64{1, 2, 3}) {
		w.Fatalf("the table has %v: %v", r.Values, err)
	}
}

// resume runs the command that an error names.
func (w *world) resume(message string) {
	w.Helper()
	w.run(0, words(regexp.MustCompile(`feed resume \w+( -yes)?`).FindString(message)), "resumed")
}

func long(t *testing.T) *testing.T {
	if testing.Short() {
		t.Skip("scripts/feed-tests.sh runs it")
	}
	return t
}

func checkBrokenQuery(w *world) {
	const keys = "query = SELECT subject, report_date, v FROM reports\npoll = 100ms"
	f := w.both(keys)
	w.shows("fin", "ok")
	w.db.Exec("ALTER TABLE reports RENAME COLUMN v TO x")
	w.shows("fin", "failing", "olumn")
	w.quotesFlow()
	f.stop()
	w.both(keys).says("interrupted")
	w.quotesFlow()
	w.change("UPDATE reports SET x = 7; ALTER TABLE reports RENAME COLUMN x TO v")
	w.shows("fin", "ok")
}

func TestABrokenQueryFailsAlone(t *testing.T) { checkBrokenQuery(postgres(t, twoTables)) }

func TestMariaDBBrokenQuery(t *testing.T) { checkBrokenQuery(mariaDB(long(t), twoTables)) }

// With -old, the successor is the older release.
func TestAFeedBehindTheSlotLosesNothing(t *testing.T) {
	w := postgres(long(t), twoTables)
	f := w.both("").says("streaming")
	fail := func() {
		w.db.Exec("ALTER TABLE reports RENAME TO away")
		w.shows("fin", "failing", "does not exist")
		w.db.Exec("UPDATE away SET v = v + 1")
		w.slotMoves()
	}
	fail()
	w.change("ALTER TABLE away RENAME TO reports")
	w.change(`CREATE TABLE fresh (LIKE reports INCLUDING ALL); INSERT INTO fresh SELECT subject, report_date, 9, 9 FROM reports;
		ALTER TABLE reports RENAME TO former; ALTER TABLE fresh RENAME TO reports; UPDATE former SET v = 0`)
	w.holds("SELECT count(*) = 2 FROM pg_publication_rel")
	w.shows("fin", "ok")
	fail()
	if n := strings.Count(f.log(), `copying the source" feed=quotes`); n != 1 {
		t.Errorf("the other table was copied %d times", n)
	}
	f.kill()
	w.db.Exec("ALTER TABLE away RENAME TO reports")
	w.program = *oldProgram
	w.both("")
	w.eventually(w.difference)
}

func TestANewFeedShowsItsErrorAndADroppedFeedEndsAlone(t *testing.T) {
	w := postgres(long(t), twoTables+"; DROP TABLE reports")
	w.run(1, words("feed -config "+w.file("[source s]\nurl = "+w.url+"\n[feed typo]\nfrom = absent")), "does not exist")
	w.holds(unpublished)
	f := w.both("")
	w.shows("fin", "failing", "does not exist")
	w.quotesFlow()
	w.db.Exec("CREATE TABLE reports (subject text PRIMARY KEY, name text); INSERT INTO reports VALUES ('a', 'Alpha')")
	w.shows("fin", "ok")
	w.prints("query subjects", "Alpha")
	w.run(0, words("feed drop fin"))
	f.says("fin was dropped")
	w.slotMoves()
}

func TestAHoldOutlastsItsFeeder(t *testing.T) {
	const keys = noWaitKey + "on-truncate = stop"
	w := postgres(long(t), twoTables)
	f := w.both(keys).says("streaming")
	w.db.Exec("TRUNCATE reports; INSERT INTO reports SELECT unnest('{a,b}'::text[]), '2024-01-01', 5")
	w.shows("fin", "failing", "truncated")
	for _, end := range []func(*feeder){(*feeder).stop, (*feeder).kill} {
		next := w.both(keys).says("standing by")
		end(f)
		f = next.says("was truncated")
		w.slotMoves()
		w.keeps()
	}
	f.stop()
	f = w.both(keys).says("was truncated")
	w.slotMoves()
	w.keeps()
	w.run(0, words("feed resume fin"))
	w.eventually(w.difference)
	w.db.Exec("TRUNCATE reports")
	w.shows("fin", "failing", "truncated")
	w.run(0, words("feed resume fin"))
	w.resume(w.shows("fin", "failing", "more than half"))
	w.eventually(w.difference)
	w.change("INSERT INTO reports VALUES ('z', '2024-01-01', 1)")
	w.db.Exec("TRUNCATE reports")
	w.shows("fin", "failing", "on-truncate = copy")
	f.kill()
	w.both("on-truncate = copy", "-yes")
	w.eventually(w.difference)
}

func TestAnAutomaticRestartCopiesNoTruncatedTable(t *testing.T) {
	w := postgres(long(t), twoTables)
	w.rows = undeclaredRows
	config := w.file("[source s]\nurl = " + w.url + "\n[feed fin]\nfrom = reports\non-truncate = stop")
	f := w.launch("-config", config).says("streaming")
	w.db.Exec("TRUNCATE reports; INSERT INTO reports SELECT unnest('{a,b}'::text[]), '2024-01-01', 5")
	f.ends(1, "truncated")
	w.launch("-config", config).ends(1, "truncated")
	w.keeps()
	w.launch("-config", config, "-yes")
	w.eventually(w.difference)
}

func TestATruncateDuringAFailureIsNotCopied(t *testing.T) {
	w := postgres(t, twoTables)
	w.both("on-truncate = stop").says("streaming")
	w.db.Exec("ALTER TABLE reports RENAME TO away")
	w.shows("fin", "failing", "does not exist")
	w.db.Exec("TRUNCATE away; INSERT INTO away SELECT unnest('{a,b}'::text[]), '2024-01-01', 5; ALTER TABLE away RENAME TO reports")
	message := w.shows("fin", "failing", "truncated")
	w.slotMoves()
	w.keeps()
	w.resume(message)
	w.eventually(w.difference)
}

func TestTooManyBadRowsWaitForAnOperator(t *testing.T) {
	t.Parallel()
	for name, keys := range map[string]string{"replicated": "", "polled": "poll = 100ms\n"} {
		t.Run(name, func(t *testing.T) {
			w := postgres(long(t), twoTables)
			f := w.both(keys + "max-errors = 0").says("streaming")
			w.shows("fin", "ok")
			const spoil = "UPDATE reports SET v = 'Infinity' WHERE subject = 'b'"
			w.db.Exec(spoil)
			message := w.shows("fin", "failing", `subject="b"`)
			w.db.Exec("UPDATE reports SET v = 8")
			w.slotMoves()
			w.keeps()
			w.resume(message)
			w.eventually(w.difference)
			w.db.Exec(spoil + "; ALTER TABLE quotes REPLICA IDENTITY NOTHING")
			f.ends(1, "feed fin: ", "feed quotes: ")
			w.both(keys + "max-errors = 1")
			w.shows("fin", "degraded")
			w.advised(w.shows("quotes", "failing", "ALTER TABLE"), "ALTER TABLE")
			w.quotesFlow()
		})
	}
}

func TestReferencesUseTheKnownIDsOfAFailedFeed(t *testing.T) {
	t.Parallel()
	for name, keys := range map[string]string{"replicated": "", "polled": "poll = 200ms"} {
		t.Run(name, func(t *testing.T) {
			w := postgres(long(t), marketSchema)
			config := w.configure(keys)
			f := w.launch("-config", config)
			w.eventually(w.marketDifference)
			w.db.Exec("ALTER TABLE companies RENAME ticker TO symbol")
			w.shows("companies", "failing", "ticker", "alias = NEW=OLD")
			w.table, w.ids, w.rows = "prices", words("close"), "SELECT symbol, day, NULL, close FROM prices JOIN companies ON id = company_id"
			w.change("UPDATE prices SET close = 20")
			f.stop()
			f = w.launch("-config", config)
			w.change("UPDATE prices SET close = company_id")
			f.stop()
			text, _ := os.ReadFile(config)
			w.launch("-config", w.file(strings.Replace(string(text), "url =", "alias = symbol=ticker\nurl =", 1)))
			w.change("UPDATE companies SET symbol = translate(symbol, 'ab', 'ba')")
		})
	}
}

func TestACopyPausesNoOtherTable(t *testing.T) {
	w := postgres(long(t), twoTables+"; INSERT INTO reports SELECT 'd', date '1900-01-01' + n, n FROM generate_series(1, 30000) n")
	f := w.both("compare = 0").says("streaming")
	w.change("ALTER TABLE reports ADD note text; UPDATE reports SET v = 4 WHERE subject = 'a'")
	f.says("ignoring the column note")
	f.stop()

	// The copy waits for an open transaction. Afterwards it meets changes on both sides of its
	// snapshot.
	w.db.Exec("ALTER TABLE reports ALTER v TYPE numeric USING v + 1")
	committed := w.db.CommitWhenAwaited("LOCK gate; UPDATE reports SET v = 0 WHERE subject = 'b'")
	second := w.both("compare = 0").says("copying the source")
	step := 0
	stop := w.repeat(func() {
		step++
		w.db.Try(fmt.Sprintf(`INSERT INTO reports VALUES ('e', date '1900-01-01' + %d, 1, 1, repeat('x', 30000));
			UPDATE reports SET subject = 'f' WHERE subject = 'd' AND report_date = date '1900-01-01' + %[1]d`, step))
	})
	w.slotMoves()
	if strings.Contains(second.log(), "streaming") {
		t.Error("the copy has not waited")
	}
	w.db.Exec("SELECT * FROM gate")
	committed()
	second.says("streaming")
	stop()
	w.eventually(w.difference)
	second.kill()
	third := w.both("compare = 0").says("streaming")
	w.change("DELETE FROM reports WHERE subject = 'c'")
	if got := []int{f.copies(), second.copies(), third.copies()}; !slices.Equal(got, []int{2, 1, 0}) {
		t.Errorf("the feeders made %v copies", got)
	}
}

func TestARowBeyondTheLimitIsABadRow(t *testing.T) {
	t.Parallel()
	for name, keys := range map[string]string{"replicated": "", "polled": "poll = 200ms\nwatermark = n\noverlap = 0\ncompare = 5s"} {
		t.Run(name, func(t *testing.T) {
			w := postgres(long(t), twoTables+"; INSERT INTO reports SELECT 'z', date '1700-01-01' + n, 1, 0 FROM generate_series(1, 99999) n")
			f := w.both(keys)
			w.shows("fin", "ok")
			newest := func(want string) {
				t.Helper()
				w.prints("screen -table fin -columns v -o csv", want)
			}
			w.db.Exec("INSERT INTO reports VALUES ('z', '2024-01-01', 5, 2), ('z', '2024-01-02', 6, 3), ('y', '2024-01-01', 4, 3)")
			w.shows("fin", "degraded", "2024-01-02", "at most 100000 reports")
			newest("y,y,4\nz,z,\n") // An older value must not pass for that of the skipped row.
			w.db.Exec("UPDATE reports SET v = 7, n = 4 WHERE n = 2 OR subject = 'y'")
			newest("y,y,7\nz,z,\n")
			if out := w.run(0, words("screen -table fin -columns v")); strings.Contains(out, "feed_stopped") {
				t.Errorf("the table is delayed:\n%s", out)
			}
			w.run(0, w.confirmed("verify fin"), "1 rejected rows")
			f.stop()
			w.db.Exec("UPDATE reports SET v = 8 WHERE n = 4; ALTER TABLE reports ADD extra int DEFAULT 1")
			w.both(keys).says("the table equals the source")
			newest("y,y,8\nz,z,\n")
			w.shows("fin", "degraded")
			w.db.Exec("DELETE FROM reports WHERE v = 6")
			newest("z,z,8")
			w.db.Exec("INSERT INTO reports VALUES ('z', '2024-01-02', 6, 5)")
			newest("z,z,\n")
			w.db.Exec("DELETE FROM reports WHERE report_date < '1700-02-01'")
			w.shows("fin", "ok")
			newest("z,z,6")
		})
	}
}

func TestAVersionBeyondTheLimitIsABadRow(t *testing.T) {
	w := postgres(long(t), twoTables+`; DROP TABLE reports; CREATE TABLE reports (subject text, effective date, name text, PRIMARY KEY (subject, effective));
		INSERT INTO reports SELECT 'a', date '2000-01-01' + n, 'n' || n FROM generate_series(1, 1024) n`)
	w.both("").says("streaming")
	w.db.Exec("INSERT INTO reports VALUES ('a', '2020-01-01', 'excess'), ('b', '2020-01-01', 'Beta')")
	w.shows("fin", "degraded", "dated versions")
	w.run(0, words("query subjects"), "n1024", "Beta")
	w.db.Exec("DELETE FROM reports WHERE name = 'excess'")
	w.shows("fin", "ok")
}

func TestATableOfAnotherOwnerFailsAlone(t *testing.T) {
	w := postgres(long(t), twoTables)
	role := w.reader("REPLICATION")
	w.db.Exec("GRANT CREATE ON DATABASE " + w.db.Name + " TO " + role + "; ALTER TABLE quotes OWNER TO " + role)
	w.url = strings.Replace(w.url, "admin", role, 1)
	w.both("")
	w.quotesFlow()
	w.advised(w.shows("fin", "failing", "ALTER PUBLICATION"), "ALTER PUBLICATION")
	w.eventually(w.difference)
}

func TestALockAgainstPublishingFailsOneFeed(t *testing.T) {
	w := postgres(long(t), twoTables)
	unlock := w.leaveOpen("LOCK reports IN SHARE UPDATE EXCLUSIVE MODE")
	w.both("")
	w.cluster.Within("the other table is published", func() bool { return len(w.db.Exec("SELECT 1 FROM pg_publication_rel")) == 1 })
	unlock() // a new slot may wait for this transaction
	w.quotesFlow()
	w.eventually(w.difference)
}
