//go:build unix

package feeds_test

import "testing"

const (
	sparseTable = `
CREATE TABLE px (subject text, report_date date, name text, v numeric, changed serial, PRIMARY KEY (subject, report_date));
INSERT INTO px VALUES ('a', '2024-01-02', 'A', 1), ('a', '2024-01-03', 'A', NULL), ('a', '2024-01-04', 'A', 3), ('a', '2024-01-05', 'A', 4),
  ('b', '2024-01-02', 'B', NULL);`
	withoutKey = "ALTER TABLE px DROP CONSTRAINT px_pkey, REPLICA IDENTITY FULL;"
	allRows    = "SELECT subject, report_date, NULL, v FROM px"
	valuedRows = allRows + " WHERE v IS NOT NULL"
)

func TestSkipEmptyFollowsRows(t *testing.T) {
	for name, c := range map[string]struct{ schema, flags string }{
		"replication": {"", "-ignore changed -compare 200ms"},
		"duplicates":  {withoutKey, "-ignore changed"},
		"checksums":   {withoutKey, "-ignore changed -poll 50ms"},
		"watermark":   {withoutKey, "-poll 50ms -watermark changed"},
	} {
		t.Run(name, func(t *testing.T) {
			w := postgres(t, sparseTable+c.schema)
			w.rows = valuedRows
			f := w.start(words("-from px -table fin -create -skip-empty " + c.flags)...)
			w.eventually(w.difference)
			w.describes(2024, "A, B")
			w.change("UPDATE px SET v = NULL, changed = DEFAULT WHERE v = 1")
			w.change("UPDATE px SET v = 2, changed = DEFAULT WHERE subject = 'b'")
			w.change("UPDATE px SET v = NULL, name = 'Bee', changed = DEFAULT WHERE subject = 'b'")
			w.describes(2024, "A, Bee")
			if c.schema == withoutKey { // an empty duplicate comes and goes
				w.change("INSERT INTO px VALUES ('a', '2024-01-04', 'A', NULL), ('a', '2024-01-08', 'A', 5)")
			}
			w.change("DELETE FROM px WHERE v IS NULL; INSERT INTO px VALUES ('a', '2024-01-09', 'A', 6)")
			w.run(0, w.confirmed("verify fin"))
			if f.copies() != 1 {
				t.Errorf("%d copies, want 1", f.copies())
			}
		})
	}
}

func TestSkipEmptyOfASourceSparesUndatedFeeds(t *testing.T) {
	w := postgres(t, sparseTable+"CREATE TABLE caps (id int, subject text PRIMARY KEY, cap numeric); INSERT INTO caps VALUES (1, 'a', NULL), (2, 'b', 7)")
	const feeds = `
[feed fin] | from = px | ignore = changed, name
[feed caps] | from = caps | dated-by = commit | ignore = id`
	for _, step := range []struct {
		key, rows string
		copies    int
	}{{"", allRows, 2}, {"skip-empty = false", allRows, 0}, {"skip-empty = true", valuedRows, 1}} {
		w.rows = step.rows
		f := w.launch("-config", w.sections(step.key+feeds))
		w.change("UPDATE px SET v = v + 1; UPDATE caps SET cap = cap + 1")
		w.verifies("fin caps")
		if f.stop(); f.copies() != step.copies {
			t.Errorf("%q: %d copies, want %d", step.key, f.copies(), step.copies)
		}
	}
}
