// Package livefile damages files of a node that may be running, and so may create, rename, extend
// or remove them at any moment.
package livefile

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// Damage gives a file the content that change returns for its present one; nil removes it. The new
// content must not be longer. Only bytes that differ are written, so that what the node writes
// meanwhile stays.
//
// It reports whether the file was damaged. A file that is gone is not, nor is one that the node has
// not finished: an empty one, or one that is named *.tmp or lies in such a directory.
func Damage(t testing.TB, path string, change func([]byte) []byte) bool {
	t.Helper()
	if filepath.Ext(path) == ".tmp" || filepath.Ext(filepath.Dir(path)) == ".tmp" {
		return false
	}
	done, err := damage(path, change)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	return done && err == nil
}

func damage(path string, change func([]byte) []byte) (done bool, err error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	was, err := io.ReadAll(f)
	if err != nil || len(was) == 0 {
		return false, err
	}
	is := change(slices.Clone(was))
	if is == nil {
		return true, os.Remove(path)
	}
	for i := range is {
		if is[i] != was[i] && err == nil {
			_, err = f.WriteAt(is[i:i+1], int64(i))
		}
	}
	if len(is) < len(was) && err == nil {
		err = f.Truncate(int64(len(is)))
	}
	return true, err
}
