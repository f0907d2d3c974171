package hugepage

import (
	"runtime"
	"sync"
	"unsafe"
)

// Pool cuts huge pages into arrays of one size, for many small ones that are read at random. It has
// as many as were in use, or not yet collected, at one time. The zero value is ready, and is safe
// for concurrent use.
type Pool struct {
	mu   sync.Mutex
	list *freeList // of the size that was asked for last; others go with the last of their arrays
}

// freeList has the arrays of one size that nobody uses.
type freeList struct {
	lines int // cache lines of each
	free  [][]uint32
}

const (
	lineBytes = 64
	// MaxPooled is the greatest number of words of an array of a Pool.
	MaxPooled = 32 << 10
	// sizeStep is the number of cache lines to which sizes are rounded up, so that a size that
	// grows is seldom another one.
	sizeStep = 64
)

// Get returns n words, at most MaxPooled, that begin with a cache line. They have any values, and
// go back to the pool once owner is unreachable: whoever uses them must keep it alive
// (runtime.KeepAlive).
func Get[T any](p *Pool, owner *T, n int) []uint32 {
	// An odd number of lines lets the arrays begin in different sets of a cache.
	lines := (4*n/lineBytes/sizeStep+1)*sizeStep + 1
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.list == nil || p.list.lines != lines {
		p.list = &freeList{lines: lines}
	}
	list := p.list
	if len(list.free) == 0 {
		list.grow()
	}
	words := list.free[len(list.free)-1]
	list.free = list.free[:len(list.free)-1]
	runtime.AddCleanup(owner, func(words []uint32) {
		p.mu.Lock()
		defer p.mu.Unlock()
		list.free = append(list.free, words)
	}, words)
	return words[:n:n]
}

// grow cuts a new huge page into arrays.
func (f *freeList) grow() {
	page := unsafe.Slice((*uint32)(unsafe.Pointer(&Words(Bytes / wordBytes)[0])), Bytes/4)
	for n := f.lines * lineBytes / 4; len(page) >= n; page = page[n:] {
		f.free = append(f.free, page[:n:n])
	}
}
