package derived

import (
	"math/bits"
	"sync/atomic"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/sys/hugepage"
	"github.com/kamaitachi/kamaitachi/internal/sys/prefetch"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// RowCache is a copy of the short keys and latest values of a distant table, in one array of huge
// pages. Without it, reading a row takes a cache and TLB miss for its chunk, in a wide table
// another for its piece, and in a large market another for its key.
//
// It reflects the newest root, as a rankColumn does: Apply changes it in place, so a query on an
// older root must check the movement before it uses what it has read.
//
// A row is a subject's key followed by its values. The key is written before any root shows a
// report of the subject, and each value is read and written whole: atomically, or by writeValues.
// The row of a subject without a report is undefined, because no page includes that subject.
type RowCache struct {
	slot     int
	Shape    *series.Shape // covers those of all rows
	subjects uint32        // that have room: those with a number below it
	Stride   int           // words per row
	words    []uint64
}

// keyWords is how many words a short key has.
const keyWords = len(protocol.ShortKey{}) / 8

// Key returns the short key of a subject.
func (r *RowCache) Key(number uint32) *protocol.ShortKey {
	return (*protocol.ShortKey)(unsafe.Pointer(&r.words[int(number)*r.Stride]))
}

// value returns where the value of a subject at a place of the shape lies.
func (r *RowCache) value(number uint32, place int) *uint64 {
	return &r.words[int(number)*r.Stride+keyWords+place]
}

// bits returns the bits of a subject's value of a column.
func (r *RowCache) bits(number uint32, column int) uint64 {
	if place := r.Shape.Index(column); place >= 0 {
		return atomic.LoadUint64(r.value(number, place))
	}
	return protocol.MissingBits
}

// PrefetchKeys asks memory for the keys of a page.
func (r *RowCache) PrefetchKeys(numbers []uint32) {
	prefetch.Indexed(unsafe.Pointer(&r.words[0]), 8*uintptr(r.Stride), numbers)
}

// rowCaches are those of a root, at most one for each table. The slice is immutable.
type rowCaches []*RowCache

// of returns the row cache of a table, or nil.
func (r rowCaches) of(slot int) *RowCache {
	for _, one := range r {
		if one.slot == slot {
			return one
		}
	}
	return nil
}

func (r rowCaches) bytes() (n int) {
	for _, one := range r {
		n += one.bytes()
	}
	return n
}

// bytesPerMiss is how many bytes of a RowCache are built in the time that a page loses without it.
const bytesPerMiss = 512

func (r *RowCache) bytes() int { return int(unsafe.Sizeof(*r)) + 8*len(r.words) + hugepage.Bytes }

// newRowCache copies the newest reports of a table at a moment. It returns nil if they take more
// than so many bytes.
func newRowCache(at TableRef, all *series.Shapes, limit int) *RowCache {
	r := &RowCache{slot: at.Slot, Shape: series.EmptyShape, subjects: uint32(at.Table.ChunkCount()) * model.ChunkRows}
	for i := range at.Table.ChunkCount() {
		if c := at.Table.Chunk(i); c != nil {
			r.Shape = all.Union(r.Shape, c.Shape())
		}
	}
	if r.Stride = series.PadRow(keyWords + r.Shape.Width()); r.Stride < model.LineWords {
		r.Stride = 1 << bits.Len(uint(r.Stride-1)) // so that no row spans two cache lines
	}
	words := int(r.subjects) * r.Stride
	if 8*words+hugepage.Bytes > limit {
		return nil
	}
	r.words = hugepage.Words(words)
	for n := range r.subjects {
		r.put(n, at.Root)
	}
	return r
}

// put copies the newest report of a subject. It returns false if there is no place for one of its
// columns: the cache is then of no more use.
func (r *RowCache) put(number uint32, rt *Root) (ok bool) {
	if number >= r.subjects {
		return true // no page is read from here with this subject on it
	}
	from := rt.Table(r.slot).Latest(number)
	if !from.Exists() {
		return true
	}
	if !from.Fits(r.Shape) {
		return false
	}
	if key := *rt.ShortKey(number); *r.Key(number) != key { // otherwise queries may be reading it
		*r.Key(number) = key
	}
	for place, column := range r.Shape.Columns() {
		atomic.StoreUint64(r.value(number, place), from.Bits(int(column)))
	}
	return true
}

// holds reports whether there is room for all subjects of a page.
func (r *RowCache) holds(numbers []uint32) bool {
	most := uint32(0)
	for _, n := range numbers {
		most = max(most, n)
	}
	return most < r.subjects
}

// RowsOf returns a pointer to the row of each subject, in the memory of rows: as in a chunk, to the
// word before its first value. The cache must hold them all.
func (r *RowCache) RowsOf(numbers []uint32, rows *[protocol.MaxPageRows]*uint64) []*uint64 {
	for i, number := range numbers {
		rows[i] = &r.words[int(number)*r.Stride+keyWords-1]
	}
	return rows[:len(numbers)]
}

// RowCache returns the RowCache from which a page may be read, or nil. It has one
// built in the background once enough pages have lost what that costs; uncached counts them.
func (m *Manager) RowCache(p TableRef, page []uint32, uncached *int) *RowCache {
	if !p.Table.Distant() || p.Table != p.Root.Table(p.Slot) {
		return nil
	}
	if r := p.Root.rows.of(p.Slot); r != nil && (p.Root.SubjectLimit() <= r.subjects || r.holds(page)) {
		p.Root.Switches().NoteUse(caches.RowCaches)
		return r
	}
	if !p.Table.Chunk(int(page[0]>>model.ChunkBits)).Wide() && !p.Root.DistantKeys() {
		return nil // short rows of so few subjects lie together as they are
	}
	if (*uncached)++; *uncached > p.Table.ColumnBytes()/bytesPerMiss {
		*uncached = 0
		if m.cachingRows.CompareAndSwap(false, true) {
			go m.cacheRows(p)
		}
	}
	return nil
}

// cacheRows builds a RowCache for later queries; adopt allows the next one. A cache saves less than
// other derived views do. So it is built only where a quarter of their limit stays free with it,
// and is evicted before any of them.
func (m *Manager) cacheRows(at TableRef) {
	replaced := rowCaches(keep(at.Root.rows, func(r *RowCache) bool { return r.slot == at.Slot }))
	if offer := m.BuildRowCache(at, m.Limit(at.Root.SubjectLimit())/4*3-at.Root.ViewBytes()+replaced.bytes()); offer != nil {
		offer()
	} else {
		m.cachingRows.Store(false)
	}
}

// adopt puts a RowCache that was built at an earlier moment into a root, unless a write since has
// brought a new column.
func (r *RowCache) adopt(built, next *Root) {
	for _, n := range model.ChangedSince(&built.Root, &next.Root, r.slot) {
		if !r.put(n, next) {
			return
		}
	}
	next.rows = append(keep(next.rows, func(old *RowCache) bool { return old.slot != r.slot }), r)
}

// moveRows brings the row caches up to next, and drops those that cannot be.
func moveRows(next *Root, c *Change) {
	next.rows = keep(next.rows, func(r *RowCache) bool {
		for _, n := range c.Written[r.slot] {
			if !r.put(n, next) {
				return false
			}
		}
		return true
	})
}

// BuildRowCache builds a row cache and returns the function that offers it to later queries, or nil
// if it would exceed limit bytes or row caches are off.
func (m *Manager) BuildRowCache(at TableRef, limit int) (offer func()) {
	if !at.Root.Switches().On(caches.RowCaches) {
		return nil
	}
	r := newRowCache(at, m.shapes, limit)
	if r == nil {
		return nil
	}
	return func() { m.offer(builtView{at: at, rows: r}) }
}
