package store

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/atomicfs"

	"github.com/kamaitachi/kamaitachi/internal/base/samplemarker"
	"github.com/kamaitachi/kamaitachi/internal/sys/durable"
	"github.com/kamaitachi/kamaitachi/internal/sys/oserr"
)

// inspect reports whether dir has a database, without changing anything. It creates dir if it does
// not exist.
func inspect(fsys vfs.FS, dir string, readOnly bool) (found bool, err error) {
	info, err := fsys.Stat(dir)
	if errors.Is(err, fs.ErrNotExist) {
		if readOnly {
			return false, fmt.Errorf("%w: no such directory", ErrNotStore)
		}
		return false, fsys.MkdirAll(dir, 0o755)
	}
	if err != nil {
		return false, err
	}
	if !info.IsDir() {
		return false, fmt.Errorf("%w: it is a file, not a directory", ErrNotStore)
	}
	names, err := fsys.List(dir)
	if err != nil {
		return false, err
	}
	return classify(names, readOnly)
}

// classify decides by the names of the files in a directory.
func classify(names []string, readOnly bool) (found bool, err error) {
	var foreign, data string
	// ours: files that every complete Store has; version: the version marker that every complete
	// database has
	var ours, version bool
	for _, name := range names {
		switch {
		case strings.HasPrefix(name, "marker.manifest."):
			found = true
		case strings.HasPrefix(name, "marker."+markerFormat+"."):
			version = true
		case name == durableName, name == syncedName:
			ours, data = true, name
		case strings.HasSuffix(name, tableSuffix), strings.HasSuffix(name, ".blob"):
			data = name
		case name == "CURRENT":
			return false, fmt.Errorf("%w: it contains CURRENT, a file of LevelDB, RocksDB or an old Pebble", ErrFormat)
		case !pebbleName(name) && name != samplemarker.Name:
			foreign = name
		}
	}
	switch {
	case found && ours && !version:
		return true, damagedFile("marker."+markerFormat+".*", "it is missing, but %s exists", data)
	case found:
		return true, nil
	case foreign != "" && !ours:
		return false, fmt.Errorf("%w: it contains %q and no database; use an empty or new directory", ErrNotStore, foreign)
	case data != "":
		// Pebble would take this for a new database and delete the data files.
		return false, damagedFile("marker."+markerManifest+".*", "it is missing, but %s exists", data)
	case readOnly:
		return false, fmt.Errorf("%w: the directory contains no database", ErrNotStore)
	}
	return false, nil
}

// pebbleName reports whether Pebble uses such a file name.
func pebbleName(name string) bool {
	switch {
	case name == "LOCK", name == acceptName, name == durableTemp, name == syncedTemp, name == longestName, name == longestTemp,
		strings.HasPrefix(name, "marker."), strings.HasSuffix(name, ".dbtmp"), strings.HasPrefix(name, "temporary."):
		return true
	}
	for _, prefix := range []string{"MANIFEST-", optionsPrefix} {
		if number, ok := strings.CutPrefix(name, prefix); ok {
			return isNumber(number)
		}
	}
	_, ok := logNumber(name)
	return ok
}

func isNumber(s string) bool {
	_, err := strconv.ParseUint(s, 10, 64)
	return err == nil
}

// lockDir locks the directory for this Store.
func lockDir(fsys vfs.FS, dir string) (*pebble.Lock, error) {
	lock, err := pebble.LockDirectory(dir, fsys)
	if err == nil {
		return lock, nil
	}
	if !oserr.LockHeld(err) {
		return nil, err
	}
	return nil, fmt.Errorf("%w by another process: stop it first: %w", ErrLocked, err)
}

// openError classifies an error of pebble.Open. Errors of the operating system are no damage, such
// as a full quota or a file that may not grow, except those that damaged files lead to.
func openError(err error) error {
	var errno syscall.Errno
	if errors.As(err, &errno) && !slices.ContainsFunc(damageErrnos, func(e syscall.Errno) bool { return oserr.Is(errno, e) }) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrDamaged, oneLine{err})
}

// damageErrnos are errors about a file that is missing or of another kind, and about a position
// that no file has.
var damageErrnos = []syscall.Errno{syscall.ENOENT, syscall.ENOTDIR, syscall.EISDIR, syscall.EEXIST, syscall.EINVAL}

// oneLine formats an error of Pebble's, which may have several lines, on one line.
type oneLine struct{ error }

func (o oneLine) Error() string { return strings.Join(strings.Fields(o.error.Error()), " ") }

func (o oneLine) Unwrap() error { return o.error }

// discardCutCreation reports whether a loss of power interrupted the creation of the database: the
// marker names a manifest that does not exist, and there are no data. It then removes the marker,
// so that Pebble creates the database.
func discardCutCreation(fsys vfs.FS, dir string) (cut bool, err error) {
	manifest, err := atomicfs.ReadMarker(fsys, dir, markerManifest)
	if err != nil {
		return false, openError(err)
	}
	if manifest == "" {
		return false, nil
	}
	if _, err := fsys.Stat(fsys.PathJoin(dir, manifest)); !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	names, err := fsys.List(dir)
	if err != nil {
		return false, err
	}
	marker := ""
	for _, name := range names {
		switch {
		case strings.HasSuffix(name, tableSuffix), strings.HasSuffix(name, ".blob"):
			return false, nil
		case strings.HasSuffix(name, ".log"):
			if info, err := fsys.Stat(fsys.PathJoin(dir, name)); err != nil || info.Size() > 0 {
				return false, err
			}
		case strings.HasPrefix(name, "marker."+markerManifest+"."):
			marker = name
		}
	}
	if marker == "" {
		return false, nil
	}
	return true, errors.Join(fsys.Remove(fsys.PathJoin(dir, marker)), durable.SyncDir(fsys, dir))
}
