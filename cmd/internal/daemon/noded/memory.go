package noded

import (
	"errors"
	"fmt"
	"log/slog"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/cache"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// memoryOptions sets the options for [memory], [cache] and [disk].
func memoryOptions(o *server.Options, c *conf.Config, log *slog.Logger) {
	o.MemoryBytes, o.Engine.HistoryBytes, o.Engine.ColumnBytes = c.Memory.Limit, c.Memory.History, c.Memory.Columns
	if !c.ColumnsGiven() && c.Memory.Columns == engine.DefaultColumnBytes {
		o.Engine.ColumnBytes = 0 // the same size, but the time index may grow
	}
	o.SnapshotPath, o.SnapshotInterval = c.Cache.SnapshotPath, c.Cache.SnapshotInterval
	o.Disk.Reserve, o.Disk.SlowSync = c.Disk.Reserve, daemon.OrNever(c.Disk.SlowSync)
	o.ScrubEvery, o.ScrubRate = c.Disk.ScrubEvery, c.Disk.ScrubRate
	replies := min(c.Cache.ReplyBytes, c.Cache.MaxBytes)
	if replies == c.Cache.MaxBytes && (c.Memory.Limit > 0 || c.Memory.History > 0) {
		// Without a block cache, every query of evicted history would read the disk.
		if replies /= 2; replies < cache.MinBytes {
			replies = 0
		}
		log.Warn("cache.reply_bytes leaves nothing of cache.max_bytes for history that does not fit in memory; using a smaller reply cache",
			"max_bytes", c.Cache.MaxBytes, "reply_bytes", replies, "block_bytes", c.Cache.MaxBytes-replies)
	}
	o.ReplyBytes, o.BlockBytes = daemon.OrNone(replies), daemon.OrNone(c.Cache.MaxBytes-replies)
	fitStore(o)
}

// limitHeap sets the memory limit of the Go runtime to what memory.limit leaves for it, and bounds
// what clients can make grow. It excludes the caches off the heap, which the runtime does not
// count.
func limitHeap(o *server.Options, c *conf.Config, env []string, log *slog.Logger) error {
	m, err := Memory(c)
	if err != nil || o.MemoryBytes == 0 {
		return err
	}
	o.Limits.Memory = netloop.NewMemory(m.Working / 4 * 3) // the rest is for what computes
	if daemon.LimitHeap(m.Heap, env, log) {
		log.Info("memory limit set", "limit", o.MemoryBytes, "off_heap", m.OffHeap, "heap", m.Heap, "data", m.Engine)
	}
	return nil
}

// memoryHint adds the keys that bound memory to an error about too little of it.
func memoryHint(err error, c *conf.Config) error {
	if c.Memory.Limit > 0 && errors.Is(err, engine.ErrHeapBytes) {
		return fmt.Errorf("%w: raise memory.limit (%d) or lower cache.max_bytes (%d)", err, c.Memory.Limit, c.Cache.MaxBytes)
	}
	return err
}
