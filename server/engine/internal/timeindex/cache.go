package timeindex

import (
	"cmp"
	"math/bits"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// Cache holds the parts of all indexes within a limit. It is safe for concurrent use.
//
// A part costs several queries to build, so a new part displaces only parts that are idle, and
// those of a lower worth. If the queries need more than the limit, some parts stay and the others
// are never built.
type Cache struct {
	least, most int // the bounds of limit
	limit       atomic.Int64
	grown       func()
	bytes       atomic.Int64 // changed under mu

	mu    sync.Mutex
	sets  map[key]*partSet
	daily int         // This many of the bytes belong to daily tables.
	now   uint64      // counts the queries
	swept uint64      // when dropIdle ran last
	lose  func() bool // see DropOnLookup; nil outside of tests
}

// Durations, in units of Cache.now.
const (
	idleAfter     = 128
	sweepInterval = idleAfter / 4
	// Queries at random dates return to a month only after many other months. With idleAfter, they
	// would spend their time on replacing one month by another.
	idleForMonthsAfter = 16 * idleAfter
)

type kind uint8

const (
	orderKind kind = iota
	columnKind
	resultsKind
	splitsKind
	monthKind
	monthColumnKind
)

func (k kind) isDaily() bool { return k == monthKind || k == monthColumnKind }

// worth ranks the kinds by the work that a byte of them saves. A query reads one value for each
// subject in place of a column, but walks a series in place of a result. A column of a month serves
// only the dates of that month.
func (k kind) worth() int {
	switch {
	case k.isDaily():
		return 0
	case k == columnKind:
		return 1
	}
	return 2
}

// name identifies a partSet within a root.
type name struct {
	kind            kind
	slot, column    int
	month           int64  // It is the first day of a month of a daily table.
	function, types string // see Function
}

// key identifies a partSet among all roots.
type key struct {
	name
	epoch, catalog uint64
	steps          uint64 // only of results
}

// partSet is one kind of part for all chunks of a table. It is the unit of eviction.
type partSet struct {
	key   key
	parts []atomic.Pointer[part] // by chunk

	// Cache.mu guards these fields.
	bytes   int
	used    uint64
	dropped bool
}

type part struct {
	value any
	bytes int
}

// The approximate sizes of a partSet and of a part, without their slices.
const (
	setBytes  = 320
	partBytes = 128
)

// load returns the part of a chunk, or nil. The set may be nil.
func load[T any](s *partSet, chunk int) *T {
	if s != nil {
		if p := s.parts[chunk].Load(); p != nil {
			return p.value.(*T)
		}
	}
	return nil
}

// NewCache returns a cache of at most limit bytes. It calls grown, without a lock, after it has
// taken more memory.
func NewCache(limit int, grown func()) *Cache {
	c := &Cache{least: limit, most: limit, grown: grown, sets: map[key]*partSet{}}
	c.limit.Store(int64(limit))
	return c
}

// Bytes returns the memory of all parts.
func (c *Cache) Bytes() int { return int(c.bytes.Load()) }

// find returns the set of a key if it has room for so many chunks, or else nil. first says that
// this is the first lookup of a query.
func (c *Cache) find(k *key, chunks int, first bool) *partSet {
	c.mu.Lock()
	defer c.mu.Unlock()
	if first {
		c.now++
	}
	if c.lose != nil {
		c.dropIf(func(*partSet) bool { return c.lose() })
	}
	s := c.sets[*k]
	if s == nil || len(s.parts) < chunks {
		return nil
	}
	s.used = c.now
	return s
}

// create is find, except that it adds a set if the limit allows that.
func (c *Cache) create(k key, chunks int) *partSet {
	defer c.grown()
	c.mu.Lock()
	defer c.mu.Unlock()
	if s := c.sets[k]; s != nil && len(s.parts) >= chunks {
		return s
	} else if s != nil {
		c.drop(s)
	}
	chunks = 1 << bits.Len(uint(chunks)) // new subjects rarely need a new set
	bytes := setBytes + len(k.function) + len(k.types) + 8*chunks
	if !c.makeRoom(k.kind, bytes) {
		return nil
	}
	k.types = strings.Clone(k.types)
	s := &partSet{key: k, parts: make([]atomic.Pointer[part], chunks), used: c.now}
	c.sets[k] = s
	c.count(s, bytes)
	return s
}

// admits reports whether put would now keep a part of a size. If not, it frees the part that the
// chunk has, which is outdated. The set may be nil.
func (c *Cache) admits(s *partSet, chunk, bytes int) bool {
	if s == nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.fit(s, chunk, bytes)
}

// fit is admits under the lock.
func (c *Cache) fit(s *partSet, chunk, bytes int) bool {
	if growth := s.growth(chunk, bytes); growth <= 0 || c.makeRoom(s.key.kind, growth) {
		return !s.dropped
	}
	if old := s.parts[chunk].Swap(nil); old != nil {
		c.count(s, -old.bytes-partBytes)
	}
	return false
}

// put replaces the part of a chunk, if the limit allows that. Otherwise the chunk has none.
func (c *Cache) put(s *partSet, chunk int, value any, bytes int) {
	defer c.grown()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.fit(s, chunk, bytes) {
		c.count(s, s.growth(chunk, bytes))
		s.parts[chunk].Store(&part{value, bytes})
	}
}

func (c *Cache) count(s *partSet, bytes int) {
	s.bytes += bytes
	c.bytes.Add(int64(bytes))
	if s.key.kind.isDaily() {
		c.daily += bytes
	}
}

// growth returns the memory that the set gains if a chunk gets a part of a size.
func (p *partSet) growth(chunk, bytes int) int {
	if old := p.parts[chunk].Load(); old != nil {
		return bytes - old.bytes
	}
	return bytes + partBytes
}

// makeRoom reports whether a part may take more memory.
func (c *Cache) makeRoom(of kind, bytes int) bool {
	if c.lacking(of, bytes) > 0 && c.now-c.swept >= sweepInterval {
		idle := uint64(idleAfter)
		if of.isDaily() {
			idle = idleForMonthsAfter
		}
		c.dropIdle(idle)
	}
	if lacking := c.lacking(of, bytes); lacking > 0 && !of.isDaily() {
		c.dropLesser(of, lacking)
	}
	return c.lacking(of, bytes) <= 0
}

// lacking returns by how many bytes a part would exceed its limit. The last eighth is reserved for
// orders, on which the other parts depend. The limit does not grow with daily tables, and they
// leave a third of it to others.
func (c *Cache) lacking(of kind, bytes int) int {
	limit := int(c.limit.Load())
	if of != orderKind {
		limit -= limit / 8
	}
	if of.isDaily() {
		return bytes + max(c.Bytes()-limit, c.daily-c.least*2/3)
	}
	return bytes + c.Bytes() - limit
}

// dropLesser frees so many bytes of the parts that are worth less than a kind, if they have as
// many. It begins with the least worth, and then with the least recently used.
func (c *Cache) dropLesser(than kind, bytes int) {
	var lesser []*partSet
	total := 0
	for _, s := range c.sets {
		if s.key.kind.worth() < than.worth() {
			lesser, total = append(lesser, s), total+s.bytes
		}
	}
	if total < bytes {
		return
	}
	slices.SortFunc(lesser, func(a, b *partSet) int {
		return cmp.Or(cmp.Compare(a.key.kind.worth(), b.key.kind.worth()), cmp.Compare(a.used, b.used))
	})
	for i := 0; bytes > 0; i++ {
		bytes -= lesser[i].bytes
		c.drop(lesser[i])
	}
}

func (c *Cache) dropIdle(after uint64) {
	c.swept = c.now
	c.dropIf(func(s *partSet) bool { return c.now-s.used >= after })
}

func (c *Cache) dropIf(choose func(*partSet) bool) {
	for _, s := range c.sets {
		if choose(s) {
			c.drop(s)
		}
	}
}

func (c *Cache) drop(s *partSet) {
	delete(c.sets, s.key)
	s.dropped = true
	c.count(s, -s.bytes)
	for i := range s.parts {
		s.parts[i].Store(nil)
	}
}

// Age tells the cache that its memory is wanted elsewhere. Two calls drop every part that no query
// has used between them.
func (c *Cache) Age() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now += idleAfter / 2
	c.dropIdle(idleAfter)
}

// DropOnLookup makes each lookup drop the parts for which choose returns true, so that tests lose
// parts in the middle of queries. choose is called under a lock.
func (c *Cache) DropOnLookup(choose func() bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lose = choose
}
