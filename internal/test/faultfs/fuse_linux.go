package faultfs

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

// FS is a mounted file system. Its methods are safe for concurrent use.
type FS struct {
	dir     string
	backing string
	journal atomic.Pointer[journal] // nil: what is not synced cannot be lost
	server  *fuse.Server
	once    sync.Once
	err     error

	faults                atomic.Pointer[Faults]
	syncs, writes, failed atomic.Uint64
}

// TryMount is Mount, but returns an error if mounting is not possible.
func TryMount(t testing.TB, dir, backing string) (*FS, error) {
	t.Helper()
	f := &FS{dir: dir, backing: backing}
	f.faults.Store(&Faults{})
	var st syscall.Stat_t
	if err := syscall.Stat(backing, &st); err != nil {
		t.Fatal(err)
	}
	data := &fs.LoopbackRoot{Path: backing, Dev: st.Dev}
	root := &node{LoopbackNode: &fs.LoopbackNode{RootData: data}, fs: f}
	data.RootNode = root
	no := time.Duration(0) // so that the kernel caches no names and attributes
	server, err := fs.Mount(dir, root, &fs.Options{EntryTimeout: &no, AttrTimeout: &no,
		MountOptions: fuse.MountOptions{FsName: "faultfs", Name: "faultfs", DirectMount: true}})
	if err != nil {
		return nil, err
	}
	f.server = server
	closeOnExec()
	t.Cleanup(func() {
		f.Set(Faults{})
		if err := f.Unmount(); err != nil {
			t.Error(err)
		}
		if j := f.journal.Load(); j != nil {
			j.close()
		}
	})
	return f, nil
}

// Set replaces the faults.
func (f *FS) Set(faults Faults) { f.faults.Store(&faults) }

// Counts returns the counters.
func (f *FS) Counts() Counts { return Counts{f.syncs.Load(), f.writes.Load(), f.failed.Load()} }

// unmountWait bounds how long Unmount waits for open files to be closed.
const unmountWait = 10 * time.Second

// Unmount unmounts the file system. All files must be closed, or soon be, as those of a killed
// process.
func (f *FS) Unmount() error {
	f.once.Do(func() {
		for deadline := time.Now().Add(unmountWait); ; time.Sleep(10 * time.Millisecond) {
			f.err = f.server.Unmount()
			if f.err == nil || time.Now().After(deadline) {
				break
			}
		}
		if f.err != nil {
			f.err = errors.Join(f.err, syscall.Unmount(f.dir, syscall.MNT_DETACH))
		}
	})
	return f.err
}

// node is a file or directory.
type node struct {
	*fs.LoopbackNode
	fs *FS
}

var (
	_ fs.NodeWrapChilder = (*node)(nil)
	_ fs.NodeReader      = (*node)(nil)
	_ fs.NodeWriter      = (*node)(nil)
	_ fs.NodeFsyncer     = (*node)(nil)
	_ fs.NodeAllocater   = (*node)(nil)
	_ fs.NodeStatfser    = (*node)(nil)
	_ fs.NodeCreater     = (*node)(nil)
	_ fs.NodeOpener      = (*node)(nil)
	_ fs.NodeMkdirer     = (*node)(nil)
	_ fs.NodeLinker      = (*node)(nil)
	_ fs.NodeSetattrer   = (*node)(nil)
	_ fs.NodeUnlinker    = (*node)(nil)
	_ fs.NodeRmdirer     = (*node)(nil)
	_ fs.NodeRenamer     = (*node)(nil)
)

// WrapChild implements fs.NodeWrapChilder.
func (n *node) WrapChild(_ context.Context, below fs.InodeEmbedder) fs.InodeEmbedder {
	return &node{LoopbackNode: below.(*fs.LoopbackNode), fs: n.fs}
}

// of returns the faults of the node, or of the file with that name in it.
func (n *node) of(name string) Faults {
	faults := *n.fs.faults.Load()
	if faults.Match == nil {
		return faults
	}
	path := n.Path(n.Root())
	if name != "" {
		path = strings.TrimPrefix(path+"/"+name, "/")
	}
	if !faults.Match(path) {
		return Faults{Full: faults.Full}
	}
	return faults
}

// fail counts errno if it is an error, and returns it.
func (n *node) fail(errno syscall.Errno) syscall.Errno {
	if errno != 0 {
		n.fs.failed.Add(1)
	}
	return errno
}

// Read implements fs.NodeReader.
func (n *node) Read(ctx context.Context, f fs.FileHandle, to []byte, off int64) (fuse.ReadResult, syscall.Errno) {
	if errno := n.fail(n.of("").ReadError); errno != 0 {
		return nil, errno
	}
	return f.(fs.FileReader).Read(ctx, to, off)
}

// Write implements fs.NodeWriter.
func (n *node) Write(ctx context.Context, f fs.FileHandle, data []byte, off int64) (uint32, syscall.Errno) {
	n.fs.writes.Add(1)
	if errno := n.fail(n.of("").WriteError); errno != 0 {
		return 0, errno
	}
	if errno := n.overwrites(f, off, off+int64(len(data))); errno != 0 {
		return 0, errno
	}
	return f.(fs.FileWriter).Write(ctx, data, off)
}

// Allocate implements fs.NodeAllocater.
func (n *node) Allocate(ctx context.Context, f fs.FileHandle, off, size uint64, mode uint32) syscall.Errno {
	if errno := n.fail(n.of("").WriteError); errno != 0 {
		return errno
	}
	if errno := n.overwrites(f, int64(off), int64(off)); errno != 0 {
		return errno
	}
	return f.(fs.FileAllocater).Allocate(ctx, off, size, mode)
}

// Fsync implements fs.NodeFsyncer. A killed process does not wait for the delay.
func (n *node) Fsync(ctx context.Context, f fs.FileHandle, flags uint32) syscall.Errno {
	n.fs.syncs.Add(1)
	faults := n.of("")
	if faults.SyncDelay > 0 {
		select {
		case <-time.After(faults.SyncDelay):
		case <-ctx.Done():
			return syscall.EINTR
		}
	}
	if errno := n.fail(faults.SyncError); errno != 0 {
		return errno
	}
	inode := uint64(0)
	if file, ok := f.(fs.FileFsyncer); ok { // directories have no handle
		inode = n.StableAttr().Ino
		if errno := file.Fsync(ctx, flags); errno != 0 {
			return errno
		}
	}
	if j := n.fs.journal.Load(); j != nil {
		j.syncs(inode)
	}
	return 0
}

// Statfs implements fs.NodeStatfser.
func (n *node) Statfs(ctx context.Context, out *fuse.StatfsOut) syscall.Errno {
	if n.of("").StatfsHangs {
		<-ctx.Done()
		return syscall.EINTR
	}
	errno := n.LoopbackNode.Statfs(ctx, out)
	if n.of("").Full {
		out.Bfree, out.Bavail = 0, 0
	}
	return errno
}

// handle is an open file. It hides the methods with which the kernel would bypass this file system.
type handle struct {
	fs.FileReader
	fs.FileWriter
	fs.FileFsyncer
	fs.FileAllocater
	fs.FileFlusher
	fs.FileReleaser
	fs.FileGetattrer
	fs.FileSetattrer
	fs.FileLseeker
}

// handleOf wraps the handle of a file below.
func handleOf(below fs.FileHandle, errno syscall.Errno) fs.FileHandle {
	f, ok := below.(*fs.LoopbackFile)
	if errno != 0 || !ok {
		return below
	}
	return &handle{f, f, f, f, f, f, f, f, f}
}

// Open implements fs.NodeOpener.
func (n *node) Open(ctx context.Context, flags uint32) (fs.FileHandle, uint32, syscall.Errno) {
	below, open, errno := n.LoopbackNode.Open(ctx, flags)
	return handleOf(below, errno), open, errno
}

// Create implements fs.NodeCreater.
func (n *node) Create(ctx context.Context, name string, flags, mode uint32, out *fuse.EntryOut) (*fs.Inode, fs.FileHandle, uint32,
	syscall.Errno) {
	if errno := n.fail(n.of(name).WriteError); errno != 0 {
		return nil, nil, 0, errno
	}
	var inode *fs.Inode
	var below fs.FileHandle
	var open uint32
	errno := n.created(name, func() (errno syscall.Errno) {
		inode, below, open, errno = n.LoopbackNode.Create(ctx, name, flags, mode, out)
		return errno
	})
	return inode, handleOf(below, errno), open, errno
}

// Mkdir implements fs.NodeMkdirer.
func (n *node) Mkdir(ctx context.Context, name string, mode uint32, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	if errno := n.fail(n.of(name).WriteError); errno != 0 {
		return nil, errno
	}
	var inode *fs.Inode
	errno := n.created(name, func() (errno syscall.Errno) {
		inode, errno = n.LoopbackNode.Mkdir(ctx, name, mode, out)
		return errno
	})
	return inode, errno
}

// Link implements fs.NodeLinker.
func (n *node) Link(ctx context.Context, target fs.InodeEmbedder, name string, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	if errno := n.fail(n.of(name).WriteError); errno != 0 {
		return nil, errno
	}
	var inode *fs.Inode
	errno := n.created(name, func() (errno syscall.Errno) {
		inode, errno = n.LoopbackNode.Link(ctx, target, name, out)
		return errno
	})
	return inode, errno
}
