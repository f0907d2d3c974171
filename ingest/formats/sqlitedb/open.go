package sqlitedb

import (
	"database/sql"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
)

// ErrChanged says that another program wrote to a database that was being read without locks.
var ErrChanged = errors.New("the database changed while it was being read; import it again")

// handle is a database that is open for reading. It needs no write access to the directory and
// leaves no file in it.
type handle struct {
	*sql.DB
	path     string
	unlocked fs.FileInfo // the file when it was opened, if it is read without locks
	copied   string      // the temporary directory, if a copy is read
}

// openDatabase opens a file for reading alone.
//
// Even a read-only connection to a database in WAL mode creates the log (-wal) and its index (-shm)
// if they are missing. So there are three cases:
//
//   - Both exist: another program may be using them, and SQLite's locks give a consistent snapshot.
//   - There is no log: the file is complete, and is read as immutable. See verify.
//   - There is a log without an index, as in a copy of a live database: it may hold committed rows,
//     so both files are copied to a temporary directory, where SQLite rebuilds the index.
func openDatabase(path string) (h *handle, err error) {
	if path, err = filepath.EvalSymlinks(path); err != nil { // the log is beside the target
		return nil, err
	}
	h = &handle{path: path}
	info, wal, err := inspect(path)
	if err != nil {
		return nil, err
	}
	log, logErr := os.Stat(path + "-wal")
	_, indexErr := os.Stat(path + "-shm")
	options := "?mode=ro&_pragma=query_only(1)"
	switch {
	case logErr != nil && !errors.Is(logErr, fs.ErrNotExist):
		return nil, logErr
	case logErr == nil && indexErr == nil:
	case logErr == nil && log.Size() > 0:
		if path, err = h.copyWithLog(); err != nil {
			return nil, errors.Join(fmt.Errorf("copy the database with its write-ahead log: %w", err), os.RemoveAll(h.copied))
		}
	case wal:
		h.unlocked, options = info, options+"&immutable=1"
	}
	if h.DB, err = sql.Open("sqlite", "file:"+(&url.URL{Path: path}).EscapedPath()+options); err != nil {
		return nil, errors.Join(err, os.RemoveAll(h.copied))
	}
	return h, nil
}

// inspect returns the state of a database file, and whether it is in WAL mode.
func inspect(path string) (info fs.FileInfo, wal bool, err error) {
	const readVersionAt, walVersion = 19, 2
	f, err := os.Open(path)
	if err != nil {
		return nil, false, err
	}
	defer f.Close()
	var version [1]byte
	if _, err := f.ReadAt(version[:], readVersionAt); err != nil && err != io.EOF {
		return nil, false, err
	}
	info, err = f.Stat()
	return info, version[0] == walVersion, err
}

// copyWithLog copies the database and its log, and returns the path of the copy.
func (h *handle) copyWithLog() (path string, err error) {
	if h.copied, err = os.MkdirTemp("", "kamaitachi-import-*"); err != nil {
		return "", err
	}
	path = filepath.Join(h.copied, "copy.db")
	return path, errors.Join(copyFile(path, h.path), copyFile(path+"-wal", h.path+"-wal"))
}

func copyFile(to, from string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.Create(to)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}

// verify is called after the last row. Without locks, a writer that started meanwhile may have
// moved its log into the file, and the rows would then mix two states.
func (h *handle) verify() error {
	if h.unlocked == nil {
		return nil
	}
	now, err := os.Stat(h.path)
	if err == nil && (now.Size() != h.unlocked.Size() || !now.ModTime().Equal(h.unlocked.ModTime())) {
		return ErrChanged
	}
	return err
}

// Close closes the database and deletes its copy.
func (h *handle) Close() error { return errors.Join(h.DB.Close(), os.RemoveAll(h.copied)) }
