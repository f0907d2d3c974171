package noded

import (
	"fmt"
	"log/slog"
	"sort"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/sys/programfile"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/cache"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// How the store and the data share what the caches and the working memory leave of a limit.
const (
	mib = 1 << 20

	dataShare     = 3         // the store shrinks until the data has a third of the limit,
	ampleData     = 320 * mib // or this many bytes
	leastStore    = 24 * mib  // bytes of its cache and memtables
	memTableShare = 6         // a memtable has a sixth of the store, as in the default
	leastData     = 34 * mib  // bytes; a limit that leaves fewer is rejected
	// programBytes is the resident part of the program's file, and the heap of an empty node.
	programBytes = programfile.UsualBytes + 16*mib
	// programPart is what the data would lose to programBytes. The rest is taken from working
	// memory.
	programPart = programBytes / 4 * 3
	maxLimit    = 16 << 40 // bytes; the maximum of memory.limit
)

// fitStore shrinks the store's cache and memtables to make room for the program, and further if
// memory.limit is small. The data thus never gets less from a higher limit: when the default caches
// grow by a step, the store gives up the memory.
func fitStore(o *server.Options) {
	if o.MemoryBytes == 0 {
		return
	}
	m, _ := o.Memory() // it has the division even if nothing is left
	lacking := max(min(o.MemoryBytes/dataShare, ampleData)-m.Engine, programPart)
	size := max(m.Store-lacking, leastStore)
	o.Store.MemTableBytes = size / memTableShare
	memTables := store.Options{CacheBytes: 1, MemTableBytes: o.Store.MemTableBytes}.MemoryBytes() - 1
	o.Store.CacheBytes = size - memTables
}

// Memory returns how a node divides memory.limit. If the limit is too low, the error wraps
// server.ErrMemory.
func Memory(c *conf.Config) (server.Memory, error) {
	m, ok := divideMemory(c)
	if ok {
		return m, nil
	}
	return m, fmt.Errorf("%w: memory.limit is %d MiB, but the program takes %d MiB, the caches %d MiB, the store %d MiB and working "+
		"memory %d MiB, and the data needs at least %d MiB; %s",
		server.ErrMemory, c.Memory.Limit/mib, m.Program/mib, m.OffHeap/mib, m.Store/mib, m.Working/mib, leastData/mib,
		memoryRemedy(c, leastData))
}

// memoryRemedy says how the data gets a number of bytes. It mentions the caches only if smaller
// ones would be enough.
func memoryRemedy(c *conf.Config, data int64) string {
	enough := func(limit int64, caches conf.Cache) bool {
		other := *c
		other.Memory.Limit, other.Cache = limit, caches
		m, ok := divideMemory(&other)
		return ok && m.Engine >= data
	}
	lowest := sort.Search(maxLimit/mib, func(n int) bool {
		limit := int64(n) * mib
		return limit > c.Memory.Limit && enough(limit, c.CacheAt(limit))
	})
	remedy := fmt.Sprintf("raise memory.limit to at least %dMiB", lowest)
	if enough(c.Memory.Limit, conf.Cache{MaxBytes: cache.MinBytes}) {
		remedy += ", or lower cache.max_bytes and cache.reply_bytes"
	}
	return remedy
}

// divideMemory reports whether the data gets enough memory.
func divideMemory(c *conf.Config) (m server.Memory, ok bool) {
	var o server.Options
	memoryOptions(&o, c, slog.New(slog.DiscardHandler))
	m, err := o.Memory()
	return m, err == nil && (o.MemoryBytes == 0 || m.Engine >= leastData)
}
