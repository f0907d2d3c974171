package store

import (
	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"

	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/internal/sys/maxprocs"
)

// pebbleOptions returns the options of a database that is opened next.
func (s *Store) pebbleOptions(o Options) *pebble.Options {
	m := newMerger()
	s.merger = m
	p := &pebble.Options{
		FS:                          o.FS,
		Lock:                        s.lock,
		ReadOnly:                    o.ReadOnly,
		FormatMajorVersion:          pebble.FormatNewest,
		CacheSize:                   o.MemoryBytes(),
		MaxOpenFiles:                o.OpenFiles,
		MemTableSize:                uint64(o.MemTableBytes),
		MemTableStopWritesThreshold: maxMemTables,
		L0StopWritesThreshold:       2 * mostUnmerged,
		CompactionConcurrencyRange:  func() (lower, upper int) { return 1, max(1, maxprocs.Processors/2) },
		Logger:                      pebbleLogger{log: o.Logger, lines: throttle.New(o.Logger)},
		EventListener: &pebble.EventListener{
			DataCorruption: s.noteDamage,
			FlushEnd: func(info pebble.FlushInfo) {
				m.flushed(info)
				s.noteFlush()
			},
			WriteStallBegin: func(pebble.WriteStallBeginInfo) { m.stalled.Store(true) },
			WriteStallEnd:   func() { m.stalled.Store(false) },
			CompactionBegin: m.merges,
			ManifestCreated: func(pebble.ManifestCreateInfo) { s.listed.Store(true) },
		},
	}
	p.Experimental.CompactionScheduler = m
	// What a flush writes is merged before long, and compressed then. Levels below take over the
	// setting of the one above.
	p.Levels[0].Compression = func() *sstable.CompressionProfile { return sstable.NoCompression }
	p.Levels[1].Compression = func() *sstable.CompressionProfile { return sstable.SnappyCompression }
	if o.Bulk {
		p.DisableWAL = true
		// The flushes at the end of a bulk load stay as they are until a node opens the store.
		p.Levels[0].Compression = p.Levels[1].Compression
		p.L0CompactionThreshold = int(bulkUnmerged / o.MemTableBytes)
		p.L0StopWritesThreshold = 2 * p.L0CompactionThreshold
	}
	return p
}

// DropCache frees the blocks that reading has left in the cache. It suits a caller that has read
// everything once and keeps it in memory. Its error is ErrClosed.
func (s *Store) DropCache() error {
	if err := s.use(); err != nil {
		return err
	}
	defer s.done()
	s.cache.Reserve(int(s.cache.MaxSize()))() // Pebble evicts blocks to make room
	return nil
}

// scanCacheBytes is the memory for blocks that LimitCache leaves, mostly for those of indexes.
const scanCacheBytes = 16 << 20

// LimitCache keeps the cache small until release is called. It suits a caller that reads everything
// once: the blocks would fill MemoryBytes of the Go heap, and the collector would let as much
// garbage gather again. Compactions wait meanwhile, unless commits wait for them. Its error is
// ErrClosed.
func (s *Store) LimitCache() (release func(), err error) {
	return s.limitCache(scanCacheBytes)
}

func (s *Store) limitCache(bytes int64) (release func(), err error) {
	if err := s.use(); err != nil {
		return nil, err
	}
	defer s.done()
	cache, tables := s.cache, s.db.Metrics().MemTable
	cache.Ref() // the database may be reopened with another one meanwhile
	unreserve := cache.Reserve(int(max(cache.MaxSize()-int64(tables.Size+tables.ZombieSize)-bytes, 0)))
	m := s.merger
	m.pause()
	return func() {
		m.resume(0)
		unreserve()
		cache.Unref()
	}, nil
}
