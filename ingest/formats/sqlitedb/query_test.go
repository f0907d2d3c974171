package sqlitedb

import (
	"bytes"
	"database/sql"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

// rowsOf returns the remaining rows of a table, separated by spaces.
func rowsOf(table *Table) (string, error) {
	var lines []string
	for row := (dataset.Row{}); ; {
		if err := table.Next(&row); err == io.EOF {
			return strings.Join(lines, " "), nil
		} else if err != nil {
			return "", err
		}
		lines = append(lines, string(bytes.Join(row.Fields, []byte("|"))))
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// expectRows runs a query, and verifies that it creates no file beside the database.
func expectRows(t *testing.T, path, query, want string) {
	t.Helper()
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)
	before, _ := filepath.Glob(filepath.Dir(path) + "/*")
	table, err := Query(t.Context(), path, query)
	check(t, err)
	if got, err := rowsOf(table); err != nil || got != want {
		t.Errorf("%s: %s, %v; want %s", query, got, err, want)
	}
	check(t, table.Close())
	after, _ := filepath.Glob(filepath.Dir(path) + "/*")
	if left, _ := filepath.Glob(temporary + "/*"); !slices.Equal(before, after) || len(left) > 0 {
		t.Errorf("files before: %v, after: %v, temporary: %v", before, after, left)
	}
}

func TestWriteAheadLog(t *testing.T) {
	const query = "SELECT x FROM t"
	path := database(t, "PRAGMA journal_mode = WAL", "CREATE TABLE t(x)", "INSERT INTO t VALUES(1)")
	expectRows(t, path, query, "x 1")

	writer, err := sql.Open("sqlite", path)
	check(t, err)
	defer writer.Close()
	_, err = writer.Exec("INSERT INTO t VALUES(2)")
	check(t, err)
	expectRows(t, path, query, "x 1 2")

	link := filepath.Join(t.TempDir(), "link.db")
	check(t, os.Symlink(path, link))
	expectRows(t, link, query, "x 1 2")

	for _, c := range []struct{ suffixes, want string }{{"", "x 1"}, {",-wal", "x 1 2"}, {",-wal,-shm", "x 1 2"}} {
		dir := t.TempDir()
		for suffix := range strings.SplitSeq(c.suffixes, ",") {
			check(t, copyFile(filepath.Join(dir, "copy.db"+suffix), path+suffix))
			check(t, os.Chmod(filepath.Join(dir, "copy.db"+suffix), 0o400))
		}
		check(t, os.Chmod(dir, 0o500)) //nolint:gosec // a directory
		expectRows(t, filepath.Join(dir, "copy.db"), query, c.want)
		check(t, os.Chmod(dir, 0o700)) //nolint:gosec // a directory
	}
}

func TestWriteDuringAnUnlockedRead(t *testing.T) {
	path := database(t, "PRAGMA journal_mode = WAL", "CREATE TABLE t(x)", "INSERT INTO t VALUES(1)")
	table, err := Query(t.Context(), path, "SELECT x FROM t")
	check(t, err)
	defer table.Close()
	writer, err := sql.Open("sqlite", path)
	check(t, err)
	_, err = writer.Exec("INSERT INTO t VALUES(zeroblob(20000))")
	check(t, errors.Join(err, writer.Close()))
	if _, err := rowsOf(table); !errors.Is(err, ErrChanged) {
		t.Error(err)
	}
}

func TestDeclaredTimesKeepTheirZone(t *testing.T) {
	path := database(t, "CREATE TABLE t(n, d datetime)", `INSERT INTO t VALUES (5, '2024-03-01 20:00:00.5'), (4, '2024-03-01T20:00:00Z'),
		(3, '2024-03-01 00:00:00+09:00'), (2, '2024-03-01'), (1, 20240301), (0, '1.3.2024'), (6, '2024-03-01 00:00:00 +0800 CST m=+1.5')`)
	for _, end := range []string{"", ";", "; -- in order\n", " -- a;--b"} {
		expectRows(t, path, "WITH u AS (SELECT * FROM t) SELECT d FROM u ORDER BY n"+end,
			"d 1.3.2024 20240301 2024-03-01 2024-03-01T00:00:00+09:00 2024-03-01T20:00:00Z 2024-03-01T20:00:00 2024-03-01T00:00:00+08:00")
	}
}
