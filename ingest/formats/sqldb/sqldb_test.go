package sqldb

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
)

func TestMain(m *testing.M) {
	defer dbtest.Close()
	m.Run()
}

func TestURLLosesItsPassword(t *testing.T) {
	for text, want := range map[string]string{
		"postgres://u:secret@h:1/d":                   "postgres://u@h:1/d",
		"POSTGRESQL://u:se%63ret@h1:1,h2:2/d?a=b":     "postgresql://u@h1:1,h2:2/d?a=b",
		"mysql://u@h/d?pass%77ord=secret&tls=true":    "mysql://u@h/d?tls=true",
		"postgres:///d?host=/run&password=secret&a=b": "postgres:///d?host=/run&a=b",
		"postgres://u:12/secret@h/d":                  "",
		"postgres://u:secret#x@h/d":                   "",
		"postgres://u:secret%@h/d":                    "",
		"postgres://u@h/d?password=a@secret":          "",
		"postgres://u@h/d?sslpassword=secret":         "",
		"host=h password=secret":                      "",
	} {
		db, err := Parse(text)
		if want == "" && (!errors.Is(err, ErrURL) || strings.Contains(err.Error(), "secret")) ||
			want != "" && (err != nil || db.String() != want || db.password != "secret") {
			t.Errorf("%s: got %v, %v; want %q", text, db, err, want)
		}
	}
}

func TestTableNamesAreQuoted(t *testing.T) {
	for name, want := range map[string]string{
		"public.Reports": `"public"."Reports"`, `"a.b"."c""d"`: `"a.b"."c""d"`, "t; drop table t": `"t; drop table t"`,
		"a.b.c": "", "a.": "", `"open`: "",
	} {
		if got, err := (&Database{postgres: true}).QuoteTable(name); got != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %s, %v; want %s", name, got, err, want)
		}
	}
	if got := (&Database{}).Quote("a`b"); got != "`a``b`" {
		t.Errorf("MySQL: got %s", got)
	}
}

// firstRow returns the cells of a query's first row, each as "type content".
func firstRow(t *testing.T, url, query string) ([]string, error) {
	t.Helper()
	db, err := Parse(url)
	if err != nil {
		t.Fatal(err)
	}
	rows, err := db.Read(t.Context(), Query{SQL: query})
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var row dataset.Row
	if err := rows.NextRow(&row); err != nil {
		return nil, err
	}
	names := map[cells.Type]string{cells.Text: "text", cells.Number: "number", cells.Rounded: "rounded", cells.Instant: "instant",
		cells.Local: "local", cells.Unusable: "unusable"}
	var got []string
	for i, f := range row.Fields {
		got = append(got, strings.TrimSpace(names[row.Types[i]]+" "+string(f)))
	}
	return got, nil
}

func TestPostgresValues(t *testing.T) {
	db := dbtest.Postgres(t)
	db.Exec(fmt.Sprintf(`ALTER DATABASE %[1]s SET DateStyle = German; ALTER DATABASE %[1]s SET TimeZone = 'Asia/Kolkata';
		ALTER DATABASE %[1]s SET extra_float_digits = -5; CREATE DOMAIN price AS numeric; CREATE TYPE size AS ENUM ('s', 'l');
		CREATE DOMAIN sizes AS size[]`, db.Name))
	cases := [][2]string{
		{"12345678901234567890.123456789", "number 12345678901234567890.123456789"}, {"1.5::price", "number 1.5"},
		{"9007199254740993", "number 9007199254740993"}, {"0.1::float8 + 0.2", "number 0.30000000000000004"},
		{"0.1::float4", "number 0.1"}, {"16777218::float4", "rounded 1.6777218e+07"}, {"'NaN'::numeric", "text"},
		{"NULL::int", "text"}, {"true", "number 1"}, {"'贵州'", "text 贵州"}, {"date '2023-12-31'", "local 2023-12-31"},
		{"timestamp '2023-12-31 16:30:00.75'", "local 2023-12-31T16:30:00"},
		{"timestamptz '2024-01-01 00:00+08'", "instant 2023-12-31T16:00:00-00:00"},
		{"date 'infinity'", "unusable infinity is not a time in the years 1 to 9999"},
		{"date '0044-03-15 BC'", "unusable 0044-03-15 BC is not a time in the years 1 to 9999"},
		{`ARRAY['a', NULL, 'b "c"', 'NULL']`, `text a;b "c";NULL`}, {"'{}'::text[]", "text"},
		{"'{s,l}'::size[]", "text s;l"}, {"'{l}'::sizes", "text l"}, {"'{1,2}'::int[]", "text 1;2"}, {"'{ab}'::char(2)[]", "text ab"},
		{"'l'::size", "text l"}, {`'["a", null, 10]'::jsonb`, "text a;10"}, {"'[[1]]'::json", "unusable the array is nested"}, {"'1.5'::json", "text 1.5"},
	}
	var columns []string
	for _, c := range cases {
		columns = append(columns, c[0])
	}
	got, err := firstRow(t, db.URL, "SELECT "+strings.Join(columns, ", "))
	if err != nil {
		t.Fatal(err)
	}
	for i, c := range cases {
		if got[i] != c[1] {
			t.Errorf("%s: got %q, want %q", c[0], got[i], c[1])
		}
	}
}

// checkReading checks what all databases have in common. large is a query of very many rows.
func checkReading(t *testing.T, db *dbtest.Database, variable, file, fileText, large string) {
	t.Helper()
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("PGPASSFILE", filepath.Join(home, ".pgpass"))
	db.Exec("CREATE TABLE t (a int)")
	if _, err := firstRow(t, db.URL, "SELECT * FROM t"); err != io.EOF {
		t.Errorf("an empty table: %v", err)
	}
	for _, query := range []string{"INSERT INTO t VALUES (1) RETURNING a", "SELECT * FROM absent", "SELECT 1; DROP TABLE t"} {
		if _, err := firstRow(t, db.URL, query); !IsRejection(err) || strings.Contains(err.Error(), dbtest.Password) {
			t.Errorf("%s: got %v, want a rejection", query, err)
		}
	}
	if _, err := firstRow(t, db.URL, large); err != nil {
		t.Errorf("closing a large result early: %v", err)
	}
	t.Setenv(variable, "mistyped")
	if _, err := firstRow(t, db.Address, "SELECT 1"); !IsRejection(err) || strings.Contains(err.Error(), "mistyped") ||
		!strings.Contains(err.Error(), variable) {
		t.Errorf("a wrong password: %v", err)
	}
	t.Setenv(variable, dbtest.Password)
	if _, err := firstRow(t, db.Address, "SELECT 1"); err != nil {
		t.Errorf("the password in %s: %v", variable, err)
	}
	os.Unsetenv(variable)
	if err := os.WriteFile(filepath.Join(home, file), []byte(fileText), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := firstRow(t, db.Address, "SELECT 1"); err != nil {
		t.Errorf("the password in %s: %v", file, err)
	}
}

func TestPostgresReading(t *testing.T) {
	checkReading(t, dbtest.Postgres(t), "PGPASSWORD", ".pgpass", "*:*:*:admin:"+dbtest.Password+"\n", "SELECT generate_series(1, 2000000000)")
}

func TestMariaDBReading(t *testing.T) {
	checkReading(t, dbtest.MariaDB(t), "MYSQL_PWD", ".my.cnf", "[client]\nno-beep\npassword = \""+dbtest.Password+"\"\n",
		"SELECT 1 FROM information_schema.collations a, information_schema.collations b, information_schema.collations c, "+
			"information_schema.collations d")
}

func TestMariaDBValues(t *testing.T) {
	db := dbtest.MariaDB(t)
	db.Exec(`SET sql_mode = '';
		CREATE TABLE t (a decimal(30,9), b bigint unsigned, c double, d float, e bit(9), f date, g datetime(3), h timestamp, i date,
		j int, k text, l float, m int(6) zerofill, n float(9,2), o set('x','y'), p bigint(4) zerofill, q year, r int zerofill);
		INSERT INTO t VALUES (12345678901234567890.123456789, 18446744073709551615, 0.30000000000000004, 0.1, 257, '2023-12-31',
		'2023-12-31 16:30:00.750', '2024-01-01 00:00:00', '0000-00-00', NULL, '贵州', 12345.67, 1, 0.1, 'x,y', 12345, 2024, NULL)`)
	got, err := firstRow(t, db.URL, "SELECT * FROM t")
	want := "number 12345678901234567890.123456789|number 18446744073709551615|number 0.30000000000000004|number 0.1|number 257|" +
		"local 2023-12-31|local 2023-12-31T16:30:00|instant 2023-12-31T16:00:00-00:00|text|text|text 贵州|" +
		"number 12345.67|number 000001|number 0.1|text x;y|number 12345|number 2024|text"
	if err != nil || strings.Join(got, "|") != want {
		t.Errorf("got %q, %v\nwant %s", got, err, want)
	}
}

func TestPostgresReadIgnoresTimeouts(t *testing.T) {
	db := dbtest.Postgres(t)
	db.Exec("ALTER DATABASE " + db.Name + " SET statement_timeout = 500")
	if _, err := firstRow(t, db.URL, "SELECT pg_sleep(0.7)"); err != nil {
		t.Error(err)
	}
}

func TestPostgresSnapshotFollowsTheLockWait(t *testing.T) {
	db := dbtest.Postgres(t)
	db.Exec("CREATE TABLE t (a int) PARTITION BY LIST (a); CREATE TABLE part PARTITION OF t DEFAULT; CREATE VIEW v AS SELECT * FROM t")
	for _, sql := range []string{"TRUNCATE t; INSERT INTO t VALUES (1)", "TRUNCATE part; INSERT INTO t VALUES (1)",
		"ALTER TABLE t ADD b float8 DEFAULT random()"} {
		committed := db.CommitWhenAwaited(sql)
		if got, err := firstRow(t, db.URL, "SELECT a FROM v"); err != nil || got[0] != "number 1" {
			t.Errorf("%s: got %q, %v", sql, got, err)
		}
		committed()
	}
}

func TestMariaDBServerSettings(t *testing.T) {
	server, web := dbtest.StartMariaDB(t), httptest.NewTLSServer(nil) // for its certificate of 127.0.0.1
	web.Close()
	key, _ := x509.MarshalPKCS8PrivateKey(web.TLS.Certificates[0].PrivateKey)
	file := func(kind string, data []byte) string {
		return server.WriteFile(t, kind[:4], string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: data})))
	}
	db, ca := server.MariaDBDatabase(t), file("CERTIFICATE", web.Certificate().Raw)
	if _, err := firstRow(t, db.URL+"?ca="+ca, "SELECT 1"); err == nil {
		t.Error("a server without that certificate was accepted")
	}
	server.Kill()
	server.Start(t, "--ssl-cert="+ca, "--ssl-key="+file("PRIVATE KEY", key), "--loose-max-statement-time=0.5", "--loose-max-execution-time=500")
	db.Exec("SET GLOBAL sql_select_limit = 0")
	if got, err := firstRow(t, db.URL+"?ca="+ca, "SELECT sleep(0.7)"); err != nil || got[0] != "number 0" {
		t.Errorf("got %q, %v", got, err)
	}
	for _, parameters := range []string{"?tls=true", "?ca=absent", "?tls=false&ca=" + ca} {
		if _, err := firstRow(t, db.URL+parameters, "SELECT 1"); err == nil {
			t.Errorf("%s was accepted", parameters)
		}
	}
}

func TestMariaDBReadingWithoutPreparedStatements(t *testing.T) {
	db := dbtest.StartMariaDB(t).MariaDBDatabase(t)
	db.Exec("CREATE TABLE t (code int(6) zerofill, day date, at datetime(3), x double, n decimal(9, 2), s text, f float)")
	db.Exec("INSERT INTO t VALUES (1, '2024-01-02', '2024-01-02 03:04:05.678', 0.1234567890123, 1.25, 'a', 1234567)")
	const exact = "SELECT code, day, at, x, n, s FROM t"
	want, prepared := firstRow(t, db.URL, exact)
	db.Exec("SET GLOBAL max_prepared_stmt_count = 0")
	if got, err := firstRow(t, db.URL, exact); errors.Join(prepared, err) != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q, %v", got, err, want, prepared)
	}
	if _, err := firstRow(t, db.URL, "SELECT f FROM t"); !strings.Contains(fmt.Sprint(err), "cast it to DOUBLE") {
		t.Errorf("a FLOAT as text: %v", err)
	}
}
