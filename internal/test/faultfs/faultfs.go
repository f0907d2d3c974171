// Package faultfs is a file system with faults, for tests of real processes. It passes operations
// through to a directory, and makes some of them fail or take longer:
//
//	f := faultfs.Mount(t, dir, backing) // skips the test if mounting is not possible
//	f.Set(faultfs.Faults{SyncDelay: 300 * time.Millisecond}) // each fsync takes longer
//	f.Set(faultfs.Faults{WriteError: syscall.ENOSPC, Match: faultfs.Suffix(".log")})
//	f.Set(faultfs.Faults{}) // no more faults
//	f.KeepUnsynced()        // before it is used
//	f.LosePower()           // undoes what was not synced
//
// It is a FUSE mount that the test's process serves. It also mounts small file systems in memory.
// Both need Linux; tests that use them are skipped elsewhere.
package faultfs

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// Faults are the faults of a file system. The zero value has none.
type Faults struct {
	// Match reports whether the faults apply to a file, given its path below the mount. Default
	// nil: all files.
	Match func(path string) bool
	// SyncDelay is added to every fsync and fdatasync.
	SyncDelay time.Duration
	// SyncError is the error of every fsync and fdatasync, after the delay. Default 0: no error.
	SyncError syscall.Errno
	// WriteError is the error of every write and allocation, and of creating files, directories and
	// links.
	WriteError syscall.Errno
	// ReadError is the error of every read.
	ReadError syscall.Errno
	// StatfsHangs makes questions for the free space wait until they are interrupted.
	StatfsHangs bool
	// Full makes the file system report that it has no free space.
	Full bool
}

// Suffix matches files by the end of their path.
func Suffix(suffix string) func(path string) bool {
	return func(path string) bool { return strings.HasSuffix(path, suffix) }
}

// Below matches files in a directory.
func Below(dir string) func(path string) bool {
	return func(path string) bool { return strings.HasPrefix(path, strings.TrimSuffix(dir, "/")+"/") }
}

// Counts counts operations since the mount.
type Counts struct{ Syncs, Writes, Failed uint64 }

// Mount mounts the file system at dir, which must exist, over the files in backing. It is unmounted
// at the end of the test. The test is skipped if mounting is not possible.
func Mount(t testing.TB, dir, backing string) *FS {
	t.Helper()
	f, err := TryMount(t, dir, backing)
	if err != nil {
		t.Skipf("this test mounts a file system by FUSE, which is not possible here: %v", err)
	}
	return f
}

// Small mounts a file system in memory with that many MiB, and returns its root. It is unmounted at
// the end of the test. The test is skipped if mounting is not possible.
func Small(t testing.TB, mib string) string {
	t.Helper()
	dir := t.TempDir()
	if err := TrySmall(t, dir, mib); err != nil {
		t.Skipf("this test mounts a small file system, which is not possible here: %v", err)
	}
	return dir
}
