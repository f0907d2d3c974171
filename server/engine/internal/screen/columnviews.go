package screen

import (
	"math/bits"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/timeindex"
)

// A chunk stores its values row by row, but a screen reads a few columns of all rows. In a wide
// table, each value would therefore cost its own cache line. A view avoids that: it holds the 256
// values that one column has in one chunk, contiguously. There are two kinds of view:
//
//   - The view of a stored column is a copy of the chunk's values. It is complete from the start,
//     and never changes.
//   - The view of a derived column is filled in as queries compute its rows (derivation.go). A row
//     that has not been computed yet is pending.
//
// Queries find a view through an atomic pointer, without a lock. To publish a view is to store it
// in that pointer. columnCache keeps all published views in a ring, and evicts them with the CLOCK
// algorithm: a hand moves around the ring, and evicts the first view that no query has read since
// the hand last passed it.

// columnViews holds the views of a chunk's stored columns.
//
// A view is created when its column is first read, and lives no longer than its chunk. A write
// replaces the chunks that it touches, and the new chunks start without views.
type columnViews struct {
	// columns has one entry for each column that the chunk stores, in the chunk's order.
	columns []atomic.Pointer[columnView]
}

// columnView holds the values of one column for the 256 subjects of a chunk. The column is either
// stored or derived.
//
// The pointers come first, so that the garbage collector does not scan the values.
type columnView struct {
	// slot is the atomic pointer in which the view is published. It is an element of
	// columnViews.columns or of derivedColumn.views, and is unrelated to the slot of a table.
	slot *atomic.Pointer[columnView]
	// texts holds the column if it is a column of texts. The field values is then unused.
	texts *expr.TextColumn
	// sheet holds a whole saved screen instead of a column (sheet.go).
	sheet *sheet
	// pending has a bit for each row whose value has not been computed yet.
	pending [len(expr.Bits{})]atomic.Uint64
	// verifiedFor is the rootStamp of the last root for which the view of a derived column was
	// found to be up to date, or 0. Further queries of that root need not check the inputs again.
	verifiedFor atomic.Uint64
	// used is set when a query reads the view, and cleared when the hand passes the view.
	used atomic.Bool
	// dated is set if the texts are not the same on all days.
	dated bool
	// version identifies the inputs from which the view of a derived column was computed. A higher
	// version is newer. Which counter it comes from depends on the column: inputState.version for
	// most columns, universeVersion for a function of the universe, and model.Root.AttributeVersion
	// for attributes.
	version uint64
	// presenceHash identifies which subjects had a series in those inputs (see inputState.present).
	// It detects changes that raise no version, such as the deletion of a series.
	presenceHash uint64
	// ringIndex is the view's index in columnCache.resident. columnCache.mu guards it.
	ringIndex int
	_         [valuesPadding]byte
	values    [model.ChunkRows]float64
}

// valuesPadding aligns the values to a cache line. It allows for the 8 bytes that Go's allocator
// puts before an object of this size.
const valuesPadding = 24

// extraViews returns the memory of the view's texts or sheet, in units of one view and rounded up.
func (c *columnView) extraViews() int {
	bytes := 0
	if c.texts != nil {
		bytes = c.texts.Bytes()
	} else if c.sheet != nil {
		bytes = c.sheet.bytes()
	}
	return (bytes + viewBytes - 1) / viewBytes
}

// use marks the view as recently used, and returns its values.
func (c *columnView) use() []float64 {
	// The bit is usually set already. Checking it first avoids a write to a cache line that other
	// CPUs share.
	if !c.used.Load() {
		c.used.Store(true)
	}
	return c.values[:]
}

func (c *columnView) isPending(row uint32) bool { return c.pending[row/64].Load()>>(row%64)&1 != 0 }

func (c *columnView) pendingRows() (rows expr.Bits) {
	for i := range rows {
		rows[i] = c.pending[i].Load()
	}
	return rows
}

// copyTo copies the computed values to dst, and returns the rows that are pending. It does not read
// the pending rows, because another query may be storing them.
func (c *columnView) copyTo(dst *[model.ChunkRows]float64) expr.Bits {
	pending := c.pendingRows()
	from := 0
	for row := range pending.Rows {
		copy(dst[from:row], c.values[from:row])
		from = row + 1
	}
	copy(dst[from:], c.values[from:])
	return pending
}

// set stores the value of a row if the row is pending. The caller holds derivedColumn.mu of the
// column that the view belongs to.
func (c *columnView) set(row uint32, value float64) {
	if c.isPending(row) {
		c.use()[row] = value
		// Clear the bit last, because readers take no lock and rely on the bit.
		c.pending[row/64].And(^(uint64(1) << (row % 64)))
	}
}

// completeRows stores the values of those rows that are pending. values is indexed by row. The
// caller holds derivedColumn.mu of the column that the view belongs to.
func (c *columnView) completeRows(rows expr.Bits, values []float64) {
	for i, word := range rows.And(c.pendingRows()) {
		if ^word == 0 {
			// All 64 rows of this word are pending, so copy them at once.
			copy(c.values[64*i:][:64], values[64*i:])
			word = 0
		}
		for ; word != 0; word &= word - 1 {
			row := 64*i + bits.TrailingZeros64(word)
			c.values[row] = values[row]
		}
		c.pending[i].And(^rows[i])
	}
}

// defaultChunkShare is the value of columnCache.chunkShare, except in tests.
const defaultChunkShare = 4

// columnCache limits the total memory of all views and of the time index. It tells the time index
// about each full turn of the hand, so that the index can drop its unused parts too.
type columnCache struct {
	switches *caches.Switches
	// limit is the size of the cache, in views.
	limit int
	// chunkShare decides when a universe is read by chunks. With the value 4, for example, at least
	// a quarter of the rows of its chunks must be members.
	chunkShare int

	index *timeindex.Cache
	// seen remembers the dates and functions of recent queries (admission.go).
	seen recentUses

	// mu guards the following fields.
	mu sync.Mutex
	// resident is the ring of views around which the hand moves.
	resident []*columnView
	// extra is the memory of the texts and sheets that the views in the ring hold, in views.
	extra int
	// hand is the index in resident of the next candidate for eviction.
	hand    int
	derived derivedColumns
}

const viewBytes = int(unsafe.Sizeof(columnView{}))

// init sets the memory limit of a new cache. The time index may take three quarters of it.
func (c *columnCache) init(switches *caches.Switches, bytes int64) {
	c.switches = switches
	c.chunkShare = defaultChunkShare
	c.limit = max(int(bytes/int64(viewBytes)), 0)
	c.index = timeindex.NewCache(c.limit*3/4*viewBytes, c.shrink)
}

// admits reports whether the cache takes a kind of column.
func (c *columnCache) admits(kind caches.Set) bool { return c.limit > 0 && c.switches.On(kind) }

// capacity returns how many views fit beside the time index.
//
// The index takes its memory from the views, up to three quarters of the cache. For large tables,
// the index may also raise its own limit. That growth is additional memory, and is not taken from
// the views.
func (c *columnCache) capacity() int {
	takenBytes := max(c.index.Bytes()-c.index.Growth(), 0)
	takenViews := (takenBytes + viewBytes - 1) / viewBytes
	return c.limit - min(takenViews, c.limit*3/4)
}

// shrink evicts views after the time index has taken more memory.
func (c *columnCache) shrink() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.trim()
}

// trim evicts views until the remaining views fit. The caller holds mu.
func (c *columnCache) trim() {
	for len(c.resident)+c.extra > c.capacity() {
		ringIndex, _ := c.evict()
		c.remove(ringIndex)
	}
}

// evict unpublishes a view that was not used recently, and returns its index in c.resident. The
// result turned is true if the hand has passed the end of the ring. The caller holds mu, and must
// remove or replace that entry of the ring.
func (c *columnCache) evict() (ringIndex int, turned bool) {
	for ; ; c.hand++ {
		if c.hand >= len(c.resident) {
			c.hand = 0
			turned = true
		}
		old := c.resident[c.hand]
		wasUsed := old.used.Swap(false)
		// A view that is no longer published is useless, even if it was used recently.
		if !wasUsed || old.slot.Load() != old {
			old.slot.CompareAndSwap(old, nil)
			c.hand++
			return old.ringIndex, turned
		}
	}
}

// remove deletes an entry of the ring by moving the last entry into its place.
func (c *columnCache) remove(ringIndex int) {
	last := len(c.resident) - 1
	c.extra -= c.resident[ringIndex].extraViews()
	c.resident[ringIndex] = c.resident[last]
	c.resident[ringIndex].ringIndex = ringIndex
	c.resident[last] = nil
	c.resident = c.resident[:last]
}

// bytes returns the memory of the time index, the views, and the derived columns that point to the
// views.
func (c *columnCache) bytes() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.index.Bytes() + (len(c.resident)+c.extra)*viewBytes + c.derived.size*int(unsafe.Sizeof(uintptr(0)))
}

// column returns a stored column of a chunk's newest reports, and whether it was already cached.
// position is the column's index among the columns that the chunk stores. The values are nil if the
// cache is disabled. The values of rows without a report are undefined.
func (c *columnCache) column(chunk *model.Chunk, position int) (values []float64, cached bool) {
	if !c.admits(caches.StoredColumns) {
		return nil, false
	}
	pointer := &viewsOf(chunk).columns[position]
	v := pointer.Load()
	if v == nil {
		v = &columnView{slot: pointer}
		chunk.CopyColumn(position, v.values[:])
		c.publish(v, nil)
		return v.use(), false
	}
	c.switches.NoteUse(caches.StoredColumns)
	return v.use(), true
}

// publish stores v in v.slot, and evicts other views to make room. The parameter previous is the
// view that the caller has seen there, or nil. publish reports whether it has succeeded, and does
// nothing if another query has changed the slot in the meantime.
func (c *columnCache) publish(v, previous *columnView) bool {
	if !v.slot.CompareAndSwap(previous, v) {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case previous != nil && c.isResident(previous):
		c.replace(previous.ringIndex, v)
	case len(c.resident)+c.extra < c.capacity():
		v.ringIndex = len(c.resident)
		c.resident = append(c.resident, v)
		c.extra += v.extraViews()
	default:
		ringIndex, turned := c.evict()
		c.replace(ringIndex, v)
		if turned {
			c.index.Age()
		}
	}
	c.trim()
	return true
}

// isResident reports whether a view is still in the ring. The ringIndex of an evicted view is
// stale. The caller holds mu.
func (c *columnCache) isResident(v *columnView) bool {
	return v.ringIndex < len(c.resident) && c.resident[v.ringIndex] == v
}

// replace stores a view at an index of the ring, in place of the view that was there.
func (c *columnCache) replace(ringIndex int, v *columnView) {
	c.extra += v.extraViews() - c.resident[ringIndex].extraViews()
	v.ringIndex = ringIndex
	c.resident[ringIndex] = v
}

// viewsOf returns the views of a chunk, which are attached to the chunk itself. It creates an empty
// set of views at the first call.
func viewsOf(c *model.Chunk) *columnViews {
	attached := c.Cache()
	if views, ok := attached.Load().(*columnViews); ok {
		return views
	}
	attached.CompareAndSwap(nil, &columnViews{columns: make([]atomic.Pointer[columnView], c.Shape().Width())})
	return attached.Load().(*columnViews)
}
