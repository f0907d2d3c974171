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
