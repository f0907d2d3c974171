package sqldb

import (
	"io"
	"maps"
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
)

// subtleChanges each give the table t a state that it has not had.
var subtleChanges = []string{
	"INSERT INTO t (k, n, a) VALUES ('TPC', 1, 'x'), ('TPC', 2, 'y'), ('TpC', 3, NULL), ('TPC ', 4, NULL), ('it''s ü', 5, NULL), (NULL, 6, NULL)",
	"UPDATE t SET a = '' WHERE n = 3", "UPDATE t SET a = 'null' WHERE n = 3", "UPDATE t SET a = 'NULL' WHERE n = 3",
	"UPDATE t SET n = 3 - n WHERE n < 3", "UPDATE t SET b = a, a = NULL WHERE n = 1",
	"UPDATE t SET a = 'p,', b = 'q' WHERE n = 1", "UPDATE t SET a = 'p', b = ',q' WHERE n = 1",
	"INSERT INTO t (k, n) VALUES ('D', 7), ('D', 7)", "UPDATE t SET n = 8 WHERE n = 7",
	"UPDATE t SET f = 1.0000001", "UPDATE t SET f = 1.0000002", "UPDATE t SET d = 0.3", "UPDATE t SET d = 0.30000000000000004",
	"UPDATE t SET d = -1.2345678901234567e-100", "UPDATE t SET d = -1.2345678901234569e-100",
	"UPDATE t SET d = -0.000012345678901234568", "UPDATE t SET d = -0.000012345678901234566",
	"UPDATE t SET d = -1.7976931348623157e308", "UPDATE t SET d = 0",
	"UPDATE t SET j = '[1]'", "UPDATE t SET j = '[2]'", "UPDATE t SET raw = 'ü'", "UPDATE t SET raw = 'Ü'",
	"UPDATE t SET a = concat(repeat('z', 9000), '1')", "UPDATE t SET a = concat(repeat('z', 9000), '2')",
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func tallied(t *testing.T, db *Database, sql string) (sums map[string]Sum, total Sum) {
	t.Helper()
	rows := must(db.Read(t.Context(), Query{SQL: sql}))
	defer rows.Close()
	sums = map[string]Sum{}
	rows.Tally(func(group string, row Sum, _ [][]byte) { sums[group], total = sums[group].Plus(row), total.Plus(row) }, func(err error) error { return err })
	for {
		if err := rows.NextRow(&dataset.Row{}); err == io.EOF {
			return sums, total
		} else if err != nil {
			t.Fatal(err)
		}
	}
}

func checkChecksums(t *testing.T, server *dbtest.Database, schema string) {
	server.Exec(schema)
	db := must(Parse(server.URL))
	rows := must(db.Read(t.Context(), Query{SQL: "SELECT * FROM t"}))
	rows.Close()
	c := must(db.NewChecksummer("t", "", rows.Columns[:1], rows.Columns))
	seen := []Sum{must(c.Total(t.Context()))}
	for _, change := range subtleChanges {
		server.Exec(change)
		total := must(c.Total(t.Context()))
		if slices.Contains(seen, total) {
			t.Errorf("the checksum misses %s", change)
		}
		seen = append(seen, total)
	}
	for _, query := range []string{"SELECT * FROM t", "WITH c AS (SELECT * FROM t) SELECT * FROM c ORDER BY n -- all", "SELECT * FROM t ORDER BY n LIMIT 99"} {
		c = must(db.NewChecksummer("", query, rows.Columns[:1], rows.Columns))
		groups := must(c.Groups(t.Context()))
		if sums, total := tallied(t, db, c.SelectAll()); len(groups) != 6 || !maps.Equal(sums, groups) || total != must(c.Total(t.Context())) {
			t.Errorf("%s: the rows have %v, and the groups %v", query, sums, groups)
		}
		for group, want := range groups {
			if _, got := tallied(t, db, c.Select([]string{group})); got != want {
				t.Errorf("%s: group %q has %v, want %v", query, group, got, want)
			}
		}
	}
	c = must(db.NewChecksummer("t", "", nil, rows.Columns))
	if _, total := tallied(t, db, c.Select([]string{""})); total.Rows != 8 || total != must(c.Groups(t.Context()))[""] {
		t.Errorf("without a key, the only group has %v", total)
	}
}

func TestPostgresChecksums(t *testing.T) {
	checkChecksums(t, dbtest.Postgres(t), `CREATE TABLE t (k text, n int, a text COLLATE "C", b text COLLATE "POSIX", f real, d float8, j json, raw bytea)`)
}

func TestMariaDBChecksums(t *testing.T) {
	checkChecksums(t, dbtest.MariaDB(t), `CREATE TABLE t (k varchar(9) COLLATE latin1_swedish_ci, n int, a text COLLATE utf8mb4_general_ci,
		b text COLLATE utf8mb4_unicode_ci, f float, d double, j json, raw blob)`)
}
