package e2e_test

import (
	"database/sql"
	"os"
	"path/filepath"
	"strings"
	"testing"

	_ "github.com/kamaitachi/kamaitachi/ingest/formats/sqlitedb" // links the driver "sqlite"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
)

// referenceFile makes a database as the reference keeps its data in.
func referenceFile(t *testing.T, path string) {
	t.Helper()
	db, err := sql.Open("sqlite", path)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	for _, statement := range []string{
		`create table finance_data(subject_key text, stock_name text, report_date integer, end_date text, year text, period text,
			operating_income real, parent_holder_net_profit real, category text, topic text)`,
		`insert into finance_data values('33:1', 'One', 1703980800, '2023-12-31', '2023', '596001', 12.5, 3, 'stock', 'stock_a_listing_pool')`,
	} {
		if _, err := db.Exec(statement); err != nil {
			t.Fatal(err)
		}
	}
}

// TestNodeRefusesTheDatabaseOfTheReferenceAsDataDirectory starts nodes on the reference's SQLite
// file, as its users do, and on a dump of it: the file stays as it is, and what the error says to
// do works.
func TestNodeRefusesTheDatabaseOfTheReferenceAsDataDirectory(t *testing.T) {
	dir := t.TempDir()
	file, dump := filepath.Join(dir, "master.db"), fileIn(t, dir, "dump.sql", "PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\nCOMMIT;\n")
	referenceFile(t, file)
	for _, path := range []string{file, dump} {
		if err := os.Chmod(path, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	before, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	fresh := filepath.Join(dir, "master")
	doImport := "kamaitachi import -db " + shellword.Quote(fresh) + " -format sqlite " + shellword.Quote(file)
	node := []string{"node", "-set", "server.port=0", "-set", "server.native_port=0"}
	for _, c := range []struct {
		args []string
		want string
	}{
		{append(node, "-db", file), doImport}, {append(node, "-set", "server.data_dir="+file), doImport},
		{[]string{"verify", "-db", file}, doImport}, {[]string{"import", "-db", file, dump}, doImport},
		{append(node, "-db", dump), "it is an SQL dump; load it into a database (sqlite3 finance.db < " + shellword.Quote(dump) + ")"},
		{[]string{"import", "-db", fresh, dump}, "it is SQL, not CSV; load the dump into a database"},
		{[]string{"import", "-db", fresh, "-format", "sqlite", dump}, "it is SQL; load the dump into a database"},
		{[]string{"import", "-db", fresh, "-format", "csv", file}, "it is a SQLite database, not CSV"},
	} {
		status, out, errs := run(t, c.args...)
		if status != 1 || !strings.Contains(errs, c.want) {
			t.Errorf("kamaitachi %q: status %d\n%s%s\nwant %q", c.args, status, out, errs, c.want)
		}
	}
	after, err := os.ReadFile(file)
	info, statErr := os.Stat(file)
	if err != nil || statErr != nil || string(after) != string(before) || info.Mode().Perm() != 0o644 {
		t.Errorf("the file has changed: %v, %v, mode %v", err, statErr, info.Mode())
	}
	if err := os.RemoveAll(fresh); err != nil { // which the refused imports may have made
		t.Fatal(err)
	}
	must(t, strings.Fields(strings.ReplaceAll(doImport, "'", ""))[1:]...)
	native := start(t, fresh).addrs["native"]
	if row := must(t, "query", "period", "-addr", native, "-subjects", "33:1", "-ids", "1001,1002", "-o", "csv"); !strings.Contains(row, ",12.5,3") {
		t.Errorf("what the node has is %s", row)
	}
}
