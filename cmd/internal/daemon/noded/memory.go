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
	"github.com/kamaitachi/kamaitachi/server/store"
)

// memoryOptions sets the options for [memory], [cache] and [disk].
func memoryOptions(o *server.Options, c *conf.Config, log *slog.Logger) {
	o.MemoryBytes, o.Engine.HistoryBytes, o.Engine.ColumnBytes = c.Memory.Limit, c.Memory.History, c.Memory.Columns
	o.ProgramBytes = programBytes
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
	if daemon.LimitHeap(o.MemoryBytes-m.OffHeap, env, log) {
		log.Info("memory limit set", "limit", o.MemoryBytes, "off_heap", m.OffHeap, "heap", m.Heap, "data", m.Engine)
	}
	return nil
}

// An advised limit has room for 1/spareShare more than the stored data takes, because a node
// applies further entries after its start.
const spareShare = 16

// neededBytes returns what subjects and latest values take, if err says that they do not fit.
func neededBytes(err error) (int64, bool) {
	var excess interface{ NeededBytes() int64 }
	if !errors.As(err, &excess) {
		return 0, false
	}
	return excess.NeededBytes(), true
}

// memoryHint restates an error about data that does not fit in terms of the configuration.
func memoryHint(err error, c *conf.Config) error {
	needed, ok := neededBytes(err)
	if !ok || c.Memory.Limit == 0 {
		return err
	}
	m, _ := divideMemory(c)
	return fmt.Errorf("%w: the subjects and latest values in %s take %d MiB, but a memory.limit of %d MiB leaves %d MiB for the data; %s",
		engine.ErrHeapBytes, c.Server.DataDir, (needed+mib-1)/mib, c.Memory.Limit/mib, m.Engine/mib, memoryRemedy(c, needed+needed/spareShare))
}

// CheckStoredData returns the error of a start if the data of a stopped node does not fit
// memory.limit, which must be set. It reads all reports and changes nothing.
func CheckStoredData(c *conf.Config) error {
	st, err := store.Open(c.Server.DataDir, store.Options{ReadOnly: true, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return err
	}
	defer st.Close()
	// An engine without any room measures the data and loads none of it.
	_, err = engine.Open(st, engine.Options{HeapBytes: 1})
	m, _ := divideMemory(c)
	if needed, ok := neededBytes(err); ok && needed <= m.Engine {
		return nil
	}
	return memoryHint(err, c)
}
