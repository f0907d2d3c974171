package server

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/server/cache"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

// Memory is how Options.MemoryBytes is divided, in bytes. All is 0 where it is 0, but for OffHeap.
//
//	MemoryBytes = Program + OffHeap + Heap,   Heap = Store + Working + Engine
//
// OffHeap is memory of fastcache that the Go runtime neither sees nor counts.
type Memory struct {
	Program int64 // Options.ProgramBytes
	OffHeap int64 // kept replies and series blocks
	Heap    int64 // what the node may allocate from the Go runtime
	Store   int64 // Pebble's cache and memtables
	Working int64 // for requests, the index of the caches, and the collector to work with
	Engine  int64 // subjects, columns and as much history as fits
}

const (
	workingShare  = 4  // one of so many parts of the heap
	queryShare    = 2  // one of so many parts of the working memory
	indexShare    = 16 // fastcache's index takes one byte of the heap for so many outside, at values of some hundred bytes
	defaultBlocks = 128 << 20
)

// bounded reports whether there is history that may not be on the heap.
func (o *Options) bounded() bool {
	return o.MemoryBytes > 0 || o.Engine.HistoryBytes > 0 || o.Engine.HeapBytes > 0
}

// Memory returns how MemoryBytes is divided, or an error that wraps ErrMemory where it is too
// little for the rest.
func (o Options) Memory() (Memory, error) {
	o = o.withDefaults()
	var m Memory
	if o.ReplyBytes > 0 {
		m.OffHeap += int64(max(o.ReplyBytes, cache.MinBytes))
	}
	if o.bounded() && o.BlockBytes > 0 {
		m.OffHeap += int64(max(o.BlockBytes, cache.MinBytes))
	}
	if o.MemoryBytes == 0 {
		return m, nil
	}
	m.Program = o.ProgramBytes
	m.Heap = o.MemoryBytes - m.Program - m.OffHeap
	m.Store = o.Store.MemoryBytes()
	m.Working = max(m.Heap, 0)/workingShare + m.OffHeap/indexShare
	m.Engine = m.Heap - m.Store - m.Working
	if m.Engine <= 0 {
		return m, fmt.Errorf("%w: MemoryBytes is %d, of which %d are for off-heap caches, %d for the store's cache and memtables and %d "+
			"for working memory: nothing is left for the data", ErrMemory, o.MemoryBytes, m.OffHeap, m.Store, m.Working)
	}
	return m, nil
}

// budget bounds the engine by MemoryBytes, and gives it blocks if there can be history that does
// not fit.
func (o *Options) budget() (*cache.Store, error) {
	m, err := o.Memory()
	if err != nil {
		return nil, err
	}
	if m.Engine > 0 && (o.Engine.HeapBytes == 0 || o.Engine.HeapBytes > m.Engine) {
		o.Engine.HeapBytes = m.Engine
	}
	o.Engine.QueryBytes = cmp.Or(o.Engine.QueryBytes, m.Working/queryShare)
	if m.Working > 0 {
		o.boundWrites(m.Working)
	}
	if !o.bounded() || o.BlockBytes < 0 || o.Engine.Blocks != nil {
		return nil, nil
	}
	blocks := cache.NewStore(o.BlockBytes)
	o.Engine.Blocks = blocks
	return blocks, nil
}

// boundWrites fits the writes that wait, and those that are applied together, into the working
// memory.
func (o *Options) boundWrites(working int64) {
	const (
		queueShare = 2
		// To apply an entry takes several times its size, for the store's batch, the undo journal
		// and the new versions of series.
		entryShare = 32
		// importBytes is about what one import has in flight.
		importBytes = 8 << 20
	)
	o.Log.QueueBytes = cmp.Or(o.Log.QueueBytes, int(min(working/queueShare, replica.DefaultQueueBytes)))
	// The entries of the built-in log are small under any limit.
	entry := max(working/entryShare, replica.DefaultRaftEntryBytes)
	if o.Cluster == nil && o.Log.EntryBytes == 0 && entry < replica.DefaultEntryBytes {
		o.Log.EntryBytes, o.Log.BurstBytes = int(entry), importBytes
	}
}

// OffHeapBytes returns how much of Memory.OffHeap the caches have taken so far.
func (n *Node) OffHeapBytes() (bytes int64) {
	if n.warmStart != nil {
		bytes += int64(n.warmStart.kept.Usage().Bytes)
	}
	if n.blocks != nil {
		bytes += int64(n.blocks.Usage().Bytes)
	}
	return bytes
}

// tooSmall says of an engine that does not fit which budget it would need.
func (o *Options) tooSmall(err error) error {
	if !errors.Is(err, engine.ErrHeapBytes) || o.MemoryBytes == 0 {
		return err
	}
	m, _ := o.Memory()
	return fmt.Errorf("%w; MemoryBytes is %d, of which %d are for off-heap caches, %d for the store and %d for working memory",
		err, o.MemoryBytes, m.OffHeap, m.Store, m.Working)
}
