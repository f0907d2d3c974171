//go:build unix

package feeds_test

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

const repeatSchema = `
CREATE TABLE reports (id int, subject varchar(9), report_date date, name varchar(9), metric varchar(9), v int);
INSERT INTO reports VALUES (1, 'a', '2024-01-02', 'A1', 'v', 1), (1, 'a', '2024-01-02', 'A3', 'v', 3), (1, 'a', '2024-01-02', 'A2', 'v', 2),
  (2, 'b', '2024-01-02', 'B', 'v', 0)`

// agreedValues selects the reports of the table reports, without the values in which rows conflict.
const agreedValues = "SELECT subject, report_date, NULL, CASE WHEN min(v) = max(v) THEN min(v) END FROM reports GROUP BY 1, 2"

func TestRowsThatShareAnIdentity(t *testing.T) { replicatedAndPolled(t, repeatSchema, checkRepeats) }

func TestMariaDBRowsThatShareAnIdentity(t *testing.T) {
	checkRepeats(mariaDB(t, repeatSchema), polledOften)
}

func checkRepeats(w *world, keys string) {
	const feeds = "fin cells numbers names ids"
	config := w.sections(keys + `max-errors = 0
[feed fin] | from = reports | ignore = id, name, metric
[feed cells] | from = reports | indicator = metric | value = v | ignore = id, name
[feed numbers] | from = reports | dated-by = commit | ignore = id, name, metric, report_date
[feed names] | from = reports | ignore = id, metric, report_date, v
[feed ids] | from = reports | id = id | ignore = name, metric, report_date, v`)
	degraded := func(text string) {
		w.Helper()
		for _, name := range words(feeds) {
			w.reaches(name, protocol.FeedDegraded, text)
		}
	}
	w.run(0, words("feed -dry-run -config "+config), "fin: 3 rows share", "same identity: a, report_date 2024-01-02", "indicator v (3 rows)",
		"a (3 rows)", "a (3 rows that differ in name)", "a (3 rows with the same id)")
	f := w.launch("-config", config).says("3 rows share")
	degraded("3 rows share")
	w.rows = agreedValues
	w.change("UPDATE reports SET v = -1 WHERE id = 2") // a change of another subject keeps the count
	for _, w.table = range words("cells fin") {
		w.eventually(w.difference)
	}
	w.run(0, words("screen -table numbers -subjects a -columns v -o csv"), "a,a,\n") // The names conflict too.
	degraded("3 rows share")

	f.stop()
	w.db.Exec("DELETE FROM reports WHERE v = 2")
	w.launch("-config", config)
	degraded("2 rows share")
	w.run(0, w.confirmed("verify fin"), "2 rows share", "reduces them to 1")
	w.rows = "SELECT subject, report_date, NULL, v FROM reports"
	w.change("DELETE FROM reports WHERE v = 3")
	w.describes(2024, "A1, B")
	w.verifies(feeds)
}

func TestRepeatedRowsInAnyOrder(t *testing.T) {
	w := postgres(t, `CREATE TABLE ticks AS SELECT chr(97 + n % 20) subject, timestamptz '2024-01-02 15:00Z' + n / 40 * interval '1h' report_date,
		'v' metric, n v FROM generate_series(0, 79) n`)
	w.launch("-config", w.sections(polledOften+`market-zone = America/New_York | cadence = day
[feed fin] | query = SELECT * FROM ticks ORDER BY random() | ignore = metric
[feed cells] | query = SELECT * FROM ticks ORDER BY random() | indicator = metric | value = v`))
	for _, name := range words("fin cells") {
		w.reaches(name, protocol.FeedDegraded, "40 rows share")
		w.run(0, w.confirmed("verify "+name), "20 reports equal", "40 rows share")
	}
	w.db.Exec("DELETE FROM ticks WHERE v >= 60") // the latest time of each day is unique now
	for _, name := range words("fin cells") {
		w.reaches(name, protocol.FeedOK, "")
		if out := w.run(0, w.confirmed("verify "+name)); strings.Contains(out, "identity") {
			t.Error(out)
		}
	}
}

func TestAComparisonFindsNewRepeatedRows(t *testing.T) {
	w := postgres(t, reportsTable)
	f := w.feed("-compare", "300ms").says("streaming")
	w.db.Exec("INSERT INTO reports (subject, report_date, v) VALUES ('a', '2023-12-31', 1)")
	w.reaches("fin", protocol.FeedDegraded, "2 rows share")
	w.change("DELETE FROM reports WHERE id = 1")
	w.reaches("fin", protocol.FeedOK, "")
	if f.copies() != 1 {
		t.Error("the source was copied again")
	}
}

func TestAStreamWithoutAUniqueIndexFindsTheOtherRows(t *testing.T) {
	w := postgres(t, `CREATE TABLE reports (id serial PRIMARY KEY, subject text, report_date date DEFAULT '2024-01-02', v int);
		ALTER TABLE reports REPLICA IDENTITY FULL; INSERT INTO reports (subject, v) VALUES ('a', 1), ('b', 2)`)
	w.rows = agreedValues
	f := w.feed().says("streaming")
	w.change("INSERT INTO reports (subject, v) VALUES ('a', 3), ('b', 2)")
	w.reaches("fin", protocol.FeedDegraded, "4 rows share")
	w.change("DELETE FROM reports WHERE id <= 2")
	w.reaches("fin", protocol.FeedOK, "")
	w.change("INSERT INTO reports (subject, v) VALUES ('c', 5)")

	// The source no longer has both rows when the feed stores the second.
	w.change("BEGIN; INSERT INTO reports (subject, v) VALUES ('c', 6); COMMIT; BEGIN; DELETE FROM reports WHERE v = 5; COMMIT")
	w.change("INSERT INTO reports (subject, v) VALUES ('d', 7)")
	if f.copies() != 1 {
		t.Error("the source was copied again")
	}
}
