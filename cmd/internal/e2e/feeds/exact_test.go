//go:build unix

package feeds_test

import "testing"

// An import would skip the empty rows, reject the undated correction and the codes that differ only
// in their zeros, and replace an undated report by its dated copy.
func TestAFeedStoresRowsThatAnImportWouldNot(t *testing.T) {
	const schema = `CREATE TABLE reports (id serial PRIMARY KEY, subject text, report_date date, declare_date date, v int);
		INSERT INTO reports (subject, report_date, declare_date, v) VALUES ('a', '2024-01-02', NULL, 1), ('a', '2024-01-03', NULL, NULL),
		('b', '2024-01-02', '2024-01-05', 2), ('c', '2024-01-02', NULL, 3), ('1', '2024-01-02', NULL, 4), ('000001', '2024-01-02', NULL, 5)`
	replicatedAndPolled(t, schema, func(w *world, keys string) {
		w.rows += " WHERE subject IN ('a', 'b', 'c')"
		w.launch("-config", w.sections(keys+"[feed fin] | from = reports | ignore = id | cadence = day"))
		w.eventually(w.difference)
		w.change(`INSERT INTO reports (subject, report_date, declare_date, v) VALUES ('a', '2024-01-04', NULL, NULL),
			('b', '2024-01-02', NULL, 6), ('c', '2024-01-02', '2024-01-05', 3), ('01', '2024-01-02', NULL, 7)`)
		w.change("UPDATE reports SET v = CASE subject WHEN 'a' THEN NULL ELSE v + 1 END WHERE declare_date IS NULL")
		w.verifies("fin")
	})
}
