package raftfiles

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// category is the category of writes in the statistics of a file system.
const category = vfs.WriteCategoryUnspecified

// Lock locks a directory for this process. The error wraps ErrLocked if another process has locked
// it.
func Lock(fsys vfs.FS, dir string) (io.Closer, error) {
	lock, err := pebble.LockDirectory(dir, fsys)
	var path *fs.PathError // the lock file cannot be created, so the lock may be free
	if err != nil && !errors.As(err, &path) {
		return nil, fmt.Errorf("%s: %w: %w", dir, ErrLocked, err)
	}
	if err != nil {
		return nil, err
	}
	return lock, nil
}

// readFile reads a file of at most limit bytes.
func readFile(fsys vfs.FS, path string, limit int64) ([]byte, error) {
	f, err := fsys.Open(path, vfs.SequentialReadsOption)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if info.Size() > limit {
		return nil, whole(path, "it has %d bytes, at most %d are allowed", info.Size(), limit)
	}
	data := make([]byte, info.Size())
	n, err := io.ReadFull(f, data)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = nil // the file became shorter meanwhile
	}
	return data[:n], err
}

// writeFile creates a file with that content and syncs it, but not its directory.
func writeFile(fsys vfs.FS, path string, data []byte) error {
	f, err := fsys.Create(path, category)
	if err != nil {
		return err
	}
	// under the race detector file systems in memory overwrite their input
	_, err = f.Write(bytes.Clone(data))
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// syncFile syncs a file.
func syncFile(fsys vfs.FS, path string) error {
	f, err := fsys.OpenReadWrite(path, category)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// syncDir makes the names in a directory durable.
func syncDir(fsys vfs.FS, dir string) error {
	d, err := fsys.OpenDir(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// list returns the names in a directory; none if the directory does not exist.
func list(fsys vfs.FS, dir string) ([]string, error) {
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return names, err
}

// makeDir creates a directory if it does not exist, and makes its name durable.
func makeDir(fsys vfs.FS, dir string) error {
	if _, err := fsys.Stat(dir); err == nil {
		return nil
	}
	if err := fsys.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return syncDir(fsys, fsys.PathDir(dir))
}
