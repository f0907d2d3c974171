//go:build unix

package feeds_test

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// withoutBadCells selects what a feed stores of the table reports.
const withoutBadCells = "SELECT subject, report_date, declare_date, nullif(v, 'Infinity') FROM reports"

func TestAFaultStaysWithItsSubjectAndItsDates(t *testing.T) {
	const schema = `CREATE TABLE firm (id int PRIMARY KEY, subject text, name text, fiscal_year_end int, delisting_date date DEFAULT 'infinity');
		INSERT INTO firm (id, subject, name, fiscal_year_end) VALUES (1, 'a', 'Alder', 12), (2, 'b', 'Birch', 13);
		CREATE TABLE px (firm int, report_date date, metric text DEFAULT 'v', v numeric, PRIMARY KEY (firm, report_date, metric));
		INSERT INTO px (firm, report_date, v) SELECT id, date '2024-01-01' + n, n FROM firm, generate_series(1, 3) n`
	replicatedAndPolled(t, schema, func(w *world, keys string) {
		w.launch("-config", w.sections(keys+`[feed firm] | from = firm | id = id
[feed fin] | from = px | subject = firm | references = firm | cadence = day | ignore = metric | skip-empty = true
[feed cells] | from = px | subject = firm | references = firm | cadence = day | indicator = metric | value = v`))
		lacks := func(condition string) {
			w.Helper()
			w.rows = "SELECT subject, report_date, NULL, CASE WHEN NOT (" + condition + ") THEN v END " +
				"FROM px JOIN firm ON id = px.firm WHERE isfinite(report_date)"
			for _, w.table = range words("fin cells") {
				w.eventually(w.difference)
				w.run(0, w.confirmed("verify "+w.table))
			}
		}
		lacks("false")
		w.db.Exec("UPDATE firm SET fiscal_year_end = 13, name = 'Ash' WHERE id = 1")
		w.describes(2024, "Ash, Birch")
		w.shows("firm", protocol.FeedDegraded, `id="1"`)

		w.db.Exec("UPDATE px SET v = 'Infinity' WHERE firm = 1 AND v = 3")
		lacks("v > 9")
		w.db.Exec("INSERT INTO px (firm, report_date, v) VALUES (2, 'infinity', 7)")
		lacks("v >= 3")
		w.db.Exec("INSERT INTO px (firm, report_date, v) VALUES (2, '2024-01-05', 4)")
		lacks("v > 3")
		w.db.Exec("DELETE FROM px WHERE v >= 7")
		lacks("false")
		w.shows("fin", protocol.FeedOK)
	})
}

func TestAnAmendmentInheritsNoValueForABadCell(t *testing.T) {
	const schema = `CREATE TABLE filing (subject text, report_date date, declare_date date, v numeric, w numeric,
			PRIMARY KEY (subject, report_date, declare_date));
		INSERT INTO filing VALUES ('a', '2023-12-31', '2024-02-01', 1, 2), ('a', '2023-12-31', '2024-03-01', 'Infinity', NULL),
			('b', '2023-12-31', '2024-02-01', 3, 4)`
	replicatedAndPolled(t, schema, func(w *world, keys string) {
		w.run(0, []string{"catalog", "apply", w.file("tables: {fin: {amendments: merge, overdue: never, indicators: {v: {}, w: {}}}}")})
		w.launch("-config", w.sections(keys+"[feed fin] | from = filing"))
		has := func(a, b string) {
			w.Helper()
			w.screenEquals("VALUES ('a', 'a', "+a+"), ('b', 'b', "+b+")", "fin", "x = coalesce(v, 0), w")
			w.run(0, w.confirmed("verify fin"))
		}
		has("0, 2", "3, 4")
		w.db.Exec("INSERT INTO filing VALUES ('b', '2023-12-31', '2024-03-01', 'Infinity', NULL)")
		has("0, 2", "0, 4")
		w.db.Exec("UPDATE filing SET v = 5, w = 6 WHERE v = 3")
		has("0, 2", "0, 6")
		w.db.Exec("DELETE FROM filing WHERE subject = 'a' AND w IS NULL; UPDATE filing SET v = NULL WHERE w IS NULL")
		has("1, 2", "5, 6")
	})
}

func TestARatioThatIsBadOrInConflictIsMarked(t *testing.T) {
	const schema = `CREATE TABLE event (id int PRIMARY KEY, subject text, report_date date, metric text DEFAULT 'split', ratio numeric);
		ALTER TABLE event REPLICA IDENTITY FULL;
		INSERT INTO event (id, subject, report_date, ratio) VALUES (1, 'a', '2024-01-02', 2), (2, 'b', '2024-01-02', 'Infinity')`
	replicatedAndPolled(t, schema, func(w *world, keys string) {
		w.run(0, []string{"catalog", "apply", w.file("tables: {cells: {cadence: day, indicators: {split: {}}}}")})
		w.launch("-config", w.sections(keys+`[feed splits] | from = event | cadence = day | ignore = id, metric
[feed cells] | from = event | indicator = metric | value = ratio | ignore = id`))
		marks := func(a, b string) {
			w.Helper()
			for _, table := range words("splits cells") {
				w.screenEquals("VALUES ('a', 'a', "+a+"), ('b', 'b', "+b+")", table, "x = coalesce(unadjusted_action, 0)")
				w.run(0, w.confirmed("verify "+table))
			}
		}
		marks("0", "1")
		w.db.Exec("UPDATE event SET ratio = 2 WHERE id = 2; INSERT INTO event VALUES (3, 'a', '2024-01-02', 'split', 3)")
		marks("1", "0")
		w.db.Exec("DELETE FROM event WHERE id = 3; UPDATE event SET ratio = 'Infinity' WHERE id = 2")
		marks("0", "1")
	})
}
