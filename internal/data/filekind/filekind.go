// Package filekind recognizes files of other programs by their first bytes: SQLite databases and
// dumps of databases. It says what a user can do with them.
package filekind

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/base/textfile"
)

// HeadBytes is the number of bytes at the beginning of a file that identify it.
const HeadBytes = 64

// ErrNotDataDir is returned for a data directory that is a file of another program.
var ErrNotDataDir = errors.New("not a data directory")

// SQLAdvice says how to import an SQL dump.
const SQLAdvice = "load the dump into a database (sqlite3 finance.db < FILE) and import that (kamaitachi import finance.db), or export " +
	"its table as CSV"

// sqliteMark begins every SQLite database.
const sqliteMark = "SQLite format 3\x00"

// sqlBeginnings are the first bytes of dumps of sqlite3, mysqldump and pg_dump, and of files of SQL
// statements; case does not matter.
var sqlBeginnings = []string{"pragma ", "begin transaction", "begin;", "create table", "insert into", "drop table", "-- ", "--\n", "/*!"}

// IsSQLite reports whether head is the beginning of a SQLite database.
func IsSQLite(head []byte) bool { return bytes.HasPrefix(head, []byte(sqliteMark)) }

// IsSQL reports whether head is the beginning of an SQL file.
func IsSQL(head []byte) bool {
	head = bytes.ToLower(bytes.TrimLeft(textfile.Normalize(head), " \t\n"))
	for _, beginning := range sqlBeginnings {
		if bytes.HasPrefix(head, []byte(beginning)) {
			return true
		}
	}
	return false
}

// Head returns the first bytes of a regular file, at most HeadBytes; none where it cannot be read,
// as whoever opens it says, and none of a pipe, from which reading would take.
func Head(path string) []byte {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	head := make([]byte, HeadBytes)
	n, _ := io.ReadFull(file, head) // the file may be shorter
	return head[:n]
}

// CheckDataDir returns an error that wraps ErrNotDataDir if path is a SQLite database, which is
// where the reference keeps its data, or an SQL dump. The error names the command that imports it.
// Other faults are left to the function that opens the directory.
func CheckDataDir(path string) error {
	head, file, fresh := Head(path), shellword.Quote(path), shellword.Quote(dirBeside(path))
	switch {
	case IsSQLite(head):
		return fmt.Errorf("%s: %w, it is a SQLite database, as used by the legacy server; import it into a new directory and use that "+
			"as the node's -db: kamaitachi import -db %s -format sqlite %s", path, ErrNotDataDir, fresh, file)
	case IsSQL(head):
		return fmt.Errorf("%s: %w, it is an SQL dump; load it into a database (sqlite3 finance.db < %s), import that into a new "+
			"directory and use that as the node's -db: kamaitachi import -db %s -format "+
			"sqlite finance.db", path, ErrNotDataDir, file, fresh)
	}
	return nil
}

// CheckSlaveDir is CheckDataDir for a slave, which could not join its cluster with imported data.
func CheckSlaveDir(path string) error {
	if head := Head(path); !IsSQLite(head) && !IsSQL(head) {
		return nil
	}
	return fmt.Errorf("%s: %w, it is a database file; a slave starts empty and copies the data of the master, so import the file "+
		"only on the master, and start this node with a new directory: -db %s", path, ErrNotDataDir, shellword.Quote(dirBeside(path)))
}

// dirBeside proposes a data directory in place of the file at path.
func dirBeside(path string) string {
	dir := strings.TrimSuffix(path, filepath.Ext(path))
	if _, err := os.Lstat(dir); err == nil {
		return path + ".data"
	}
	return dir
}
