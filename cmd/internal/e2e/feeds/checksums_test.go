//go:build unix

package feeds_test

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// unmarkedTable is valid in PostgreSQL and MySQL. Each of its subjects has two reports.
const unmarkedTable = `
CREATE TABLE reports (subject varchar(9), report_date date, declare_date date, v double precision, id int);
INSERT INTO reports (subject, report_date, v) VALUES ('a', '2023-12-31', 1), ('b', '2023-12-31', 2), ('c', '2023-12-31', 3), ('d', '2023-12-31', 4);
INSERT INTO reports SELECT subject, '2024-03-31', '2024-05-01', v / 3, 1 FROM reports`

const fastPolls = "-table fin -create -poll 30ms -metrics 127.0.0.1:0 "

// counter returns a metric of the feeder for one feed.
func (f *feeder) counter(name, feed string) int {
	f.w.Helper()
	address := regexp.MustCompile(`address=(\S+)`).FindStringSubmatch(f.says("serving metrics").log())[1]
	response, err := http.Get("http://" + address + "/metrics")
	if err != nil {
		f.w.Fatal(err)
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	n, _ := strconv.Atoi(regexp.MustCompile(name + `_total\{feed="` + feed + `"\} (\d+)`).FindStringSubmatch(string(text))[1])
	return n
}

// polls waits for a whole poll of a feed.
func (f *feeder) polls(feed string) {
	f.w.Helper()
	want := f.counter("polls", feed) + 2
	f.w.cluster.Within("a poll", func() bool { return f.counter("polls", feed) >= want })
}

// hasRead checks the rows of the last poll that wrote, and that only the copy has read all rows.
func (f *feeder) hasRead(rows int) {
	f.w.Helper()
	f.w.eventually(f.w.difference)
	f.polls("fin")
	all := regexp.MustCompile(` rows=(\d+)`).FindAllStringSubmatch(f.log(), -1)
	if got, copies := all[len(all)-1][1], f.counter("copies", "fin"); got != strconv.Itoa(rows) || copies != 1 {
		f.w.Fatalf("the poll has read %s rows after %d full comparisons, want %d after 1", got, copies, rows)
	}
}

func (w *world) tamper(subject string) {
	w.Helper()
	const lastDayOf2023 = 1_703_980_800
	// Only its feed may write into the table, so the write takes the feed's name and keeps its
	// cursor.
	write := &protocol.FeedWrite{Name: "fin", Cursor: "unknown",
		Put: protocol.Put{Table: "fin", IDs: w.ids, Reports: []protocol.Report{{Subject: subject, ReportDate: lastDayOf2023, Values: []float64{-1}}}}}
	w.eventually(func() error {
		_, err := w.sdk.Feed(w.Context(), write)
		if cursor, ok := protocol.StoredCursor(err); ok {
			write.Expected, write.Cursor = cursor, cursor
			_, err = w.sdk.Feed(w.Context(), write)
		}
		return err
	})
}

func checkChangedSubjects(w *world) {
	w.rows = "SELECT trim(subject), report_date, declare_date, v FROM reports"
	f := w.start(words(fastPolls + "-from reports -ignore id " + noWaitFlag)...)
	f.hasRead(8)
	for _, step := range []struct {
		sql  string
		rows int
	}{
		{"UPDATE reports SET id = 5, v = CASE subject WHEN 'a' THEN NULL ELSE v END", 2},
		{"INSERT INTO reports VALUES (' a', '2022-12-31', NULL, 7, 0)", 3},
		{"DELETE FROM reports WHERE subject = 'a'", 1},
		{"UPDATE reports SET subject = 'e' WHERE subject = 'b'", 2},
		{"DELETE FROM reports WHERE subject = 'c'", 0},
	} {
		w.db.Exec(step.sql)
		f.hasRead(step.rows)
	}
	w.tamper("d")
	f.hasRead(2)
	w.tamper("z")
	f.hasRead(0)
	if _, err := w.sdk.Rename(w.Context(), &protocol.Rename{From: "d", To: "y"}); err != nil {
		w.Fatal(err)
	}
	f.hasRead(2)
	w.ids, w.rows = words("v u"), strings.Replace(w.rows, " FROM", ", u FROM", 1)
	w.change("ALTER TABLE reports ADD u int DEFAULT 3")
	w.db.Exec("DELETE FROM reports WHERE subject IN ('d', 'e')")
	f.ends(1, "the source lacks 4 of the 5 reports")
}

func TestPollsReadChangedSubjects(t *testing.T) { checkChangedSubjects(postgres(t, unmarkedTable)) }

func TestMariaDBPollsReadChangedSubjects(t *testing.T) {
	checkChangedSubjects(mariaDB(t, unmarkedTable))
}

func TestChecksumsThroughAPooler(t *testing.T) {
	w := postgres(t, unmarkedTable)
	w.db.Exec("ALTER DATABASE " + w.db.Name + " SET extra_float_digits = -5")
	w.url, w.rows = dbtest.Pooled(t, w.db).URL, "SET extra_float_digits = 3; "+w.rows
	f := w.start(words(fastPolls + "-from reports -ignore id")...).says("polling")
	w.db.Exec("UPDATE reports SET v = v + 1e-14 WHERE subject = 'a'")
	f.hasRead(2)
}

// The view adds id to v only for queries that read rows, so no query of checksums sees that state.
func TestPollsNoticeThatAChangeAfterTheChecksumWasReverted(t *testing.T) {
	w := postgres(t, unmarkedTable+`; UPDATE reports SET id = 0; CREATE VIEW racing AS
		SELECT subject, report_date, declare_date, v + id * (current_query() NOT LIKE '%count(*)%')::int AS v FROM reports`)
	w.start(words(fastPolls + "-from racing")...).says("polling")
	w.rows = "SELECT * FROM racing"
	w.change("UPDATE reports SET v = 10, id = 1 WHERE subject = 'a'")
	w.change("UPDATE reports SET id = 0")
}

func TestPollsCompareAllRowsWithoutChecksums(t *testing.T) {
	w := postgres(t, unmarkedTable+"; REVOKE EXECUTE ON FUNCTION hashtextextended FROM public")
	w.url = regexp.MustCompile(`//.*@`).ReplaceAllString(w.url, "//"+w.reader("")+"@")
	w.start(words(fastPolls + "-from reports -ignore id")...).says("comparing all rows").says("permission denied")
	w.change("DELETE FROM reports WHERE subject = 'a'")
}

func checkOrderedPolls(w *world) {
	query := "WITH r AS (SELECT * FROM reports) SELECT subject, report_date, declare_date, v FROM r ORDER BY id DESC -- the lowest wins"
	f := w.start(append(words(fastPolls), "-query", query)...).says("polling")
	w.db.Exec("UPDATE reports SET v = 9 WHERE subject = 'a'")
	f.hasRead(2)
	w.rows += " WHERE coalesce(id, 0) < 3"
	w.change("INSERT INTO reports VALUES ('e', '2023-12-31', NULL, 5, 2), ('e', '2023-12-31', NULL, 6, 3)")
	f.says("every poll compares all rows")
	w.change("UPDATE reports SET id = 5 - id WHERE subject = 'e'")
}

func TestPollsKeepTheOrderOfAQuery(t *testing.T) { checkOrderedPolls(postgres(t, unmarkedTable)) }

func TestMariaDBPollsKeepTheOrderOfAQuery(t *testing.T) { checkOrderedPolls(mariaDB(t, unmarkedTable)) }

// In longTable, the subject b has two spellings, and the subject B differs only by its case.
const longTable = `CREATE TABLE facts (subject varchar(9), report_date date, metric varchar(9), amount int);
INSERT INTO facts VALUES ('b', '2023-12-31', 'x', 1), ('B', '2023-12-31', 'x', 100), ('a', '2023-12-31', 'x', 2), ('A', '2023-12-31', 'x', 200),
  (' b', '2023-12-31', 'y', 3), ('B', '2023-12-31', 'y', 300), ('a', '2023-12-31', 'y', 4), ('A', '2023-12-31', 'y', 400)`

func checkLongPolls(w *world) {
	const long = " -from facts -indicator metric -value amount"
	w.ids, w.rows = words("x y"), `SELECT trim(subject), report_date, NULL, max(CASE metric WHEN 'x' THEN amount END),
		max(CASE metric WHEN 'y' THEN amount END) FROM facts WHERE amount < 100 GROUP BY 1, 2`
	f := w.start(words(fastPolls + long)...)
	f.hasRead(5)
	w.db.Exec("DELETE FROM facts WHERE amount = 4")
	f.hasRead(1)
	w.change("UPDATE facts SET amount = 5 WHERE amount = 3")
	w.run(0, w.confirmed("verify fin"))
	w.table = "imported"
	w.run(0, words("import "+w.url+long+" -table imported -create -mirror"))
	w.eventually(w.difference)
}

func TestPollsOfLongFormat(t *testing.T) { checkLongPolls(postgres(t, longTable)) }

func TestMariaDBPollsOfLongFormat(t *testing.T) { checkLongPolls(mariaDB(t, longTable)) }

func (w *world) pollFile(sections string) *feeder {
	return w.launch("-metrics", "127.0.0.1:0", "-config", w.file("[source db]\nurl = "+w.url+"\npoll = 50ms\n"+sections))
}

func TestPollsKeepTheBadRowsOfOtherSubjects(t *testing.T) {
	w := postgres(t, unmarkedTable+"; INSERT INTO reports VALUES ('e', '2023-12-31', NULL, 'Infinity', 0)")
	w.rows = withoutBadCells
	f := w.pollFile("[feed fin]\nfrom = reports\nignore = id").says("polling")
	w.db.Exec("UPDATE reports SET v = 9 WHERE subject = 'a'")
	f.hasRead(3)
	w.shows("fin", protocol.FeedDegraded, `subject="e"`)
	if n := f.counter("rows_rejected", "fin"); n != 2 {
		t.Errorf("the bad row was read %d times; idle polls must read no rows", n)
	}
	w.change("DELETE FROM reports WHERE subject = 'e'")
	w.shows("fin", protocol.FeedOK)
}

func TestPollsFollowTheCutoffOfTheWholeSource(t *testing.T) {
	w := postgres(t, unmarkedTable+`; INSERT INTO reports VALUES ('e', '2023-12-15', NULL, 1, 0);
		INSERT INTO reports SELECT 'f', date '2023-12-14' + d, NULL, d, 0 FROM generate_series(0, 108) d`)
	w.rows += " WHERE report_date >= (SELECT max(report_date) - 100 FROM reports)"
	table := protocol.Table{Name: "fin", Keep: "100d", Indicators: []protocol.Indicator{{ID: "v"}}}
	if _, err := w.sdk.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{table}}); err != nil {
		t.Fatal(err)
	}
	f := w.start(words(fastPolls + "-from reports -ignore id")...).says("polling")
	w.db.Exec("UPDATE reports SET v = 9 WHERE subject = 'a'")
	f.hasRead(2)
	w.db.Exec("UPDATE reports SET v = 9 WHERE subject = 'e'")
	f.polls("fin")
	f.hasRead(2) // its only report has expired, so nothing was written
	w.change("INSERT INTO reports VALUES ('a', '2024-04-02', NULL, 1, 0)")
	w.change("DELETE FROM reports WHERE report_date = '2024-04-02'")
}

func TestPollsRepairALargeTable(t *testing.T) {
	w := postgres(t, unmarkedTable+`; INSERT INTO reports SELECT 'b' || s, date '2020-01-01' + d, NULL, d, 0
		FROM generate_series(1, 2500) s, generate_series(1, 10) d`)
	w.rows += " WHERE length(subject) = 1"
	f := w.start(words(fastPolls + "-from reports -ignore id")...).says("polling")
	for _, subject := range words("d a") {
		w.tamper(subject)
		f.hasRead(2)
	}
}

func TestPollsRepairAttributes(t *testing.T) {
	w := postgres(t, "CREATE TABLE names (subject text, name text); INSERT INTO names VALUES ('a', 'Alpha'), ('b', 'Beta'), ('c', 'Gamma')")
	f := w.pollFile("[feed names]\nfrom = names").says("polling")
	hasNames := func() error {
		var list protocol.SubjectList
		err, got := w.sdk.Subjects(t.Context(), &protocol.ListSubjects{}, &list), ""
		for _, s := range list.Subjects {
			got += s.Name + " "
		}
		if got != "Alpha b Delta " {
			return fmt.Errorf("the names are %q: %w", got, err)
		}
		return nil
	}
	w.db.Exec("DELETE FROM names WHERE subject = 'b'; UPDATE names SET name = 'Delta' WHERE subject = 'c'")
	w.eventually(hasNames)
	f.polls("names")
	if _, err := w.sdk.UpdateSubjects(t.Context(), []protocol.Subject{{Key: "a", Name: "Other"}}); err != nil {
		t.Fatal(err)
	}
	w.eventually(hasNames)
	if n := f.counter("copies", "names"); n != 1 {
		t.Errorf("all rows were read %d times", n)
	}
}

func TestPollLoadDelaysOnlyTheSlowFeed(t *testing.T) {
	w := postgres(t, unmarkedTable)
	w.run(2, words("feed "+w.url+" -from reports -poll-load 10%"), "this source is replicated")
	f := w.pollFile("poll-load = 10%\nignore = id\n[feed fin]\nfrom = reports\n[feed slow]\nquery = SELECT reports.* FROM reports, pg_sleep(1)")
	w.eventually(func() error {
		var list protocol.FeedList
		err := w.sdk.Feeds(t.Context(), &list)
		if len(list.Feeds) != 2 || list.Feeds[1].LagMillis < 1000 || !strings.Contains(list.Feeds[1].LastError, "poll-load 10% stretches") {
			return fmt.Errorf("the feeds are %+v: %w", list.Feeds, err)
		}
		return nil
	})
	w.change("DELETE FROM reports WHERE subject = 'a'")
	if slow, cheap := f.counter("polls", "slow"), f.counter("polls", "fin"); slow > cheap {
		t.Errorf("the slow feed has had %d polls, and the cheap feed %d", slow, cheap)
	}
}

// At this share, charging the wait would delay the next poll beyond the timeout of the test.
func TestPollLoadExcusesALock(t *testing.T) {
	w := postgres(t, polledTable)
	f := w.start(words(fastPolls + "-from reports -watermark version -ignore changed -poll-load 5%")...).says("polling")
	f.polls("fin")
	w.change("BEGIN; LOCK reports; UPDATE reports SET v = 7, version = 8; SELECT pg_sleep(8); COMMIT")
	w.change("UPDATE reports SET v = 8, version = 9")
}
