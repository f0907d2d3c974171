package screen

import (
	"math/bits"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/timeindex"
)

// columnViews holds the columns of a chunk that screens have read. A chunk stores its values row by
// row, whereas a view stores one column contiguously. A screen reads a few columns of all rows, so
// without views, each value of a wide table would cost its own cache line.
//
// A view is created when its column is first read, and lives no longer than its chunk. A write
// replaces the chunks that it touches, and the new chunks start without views.
type columnViews struct {
	// reported caches the set of rows that have a report.
	reported atomic.Pointer[expr.Bits]
	// newest caches the date of the newest report.
	newest atomic.Pointer[int64]
	// columns is indexed by a column's position in the chunk's shape.
	columns []atomic.Pointer[columnView]
}

// columnView holds the values of one column for the 256 subjects of a chunk. The column is either
// stored or derived.
//
// The pointers come first, so that the garbage collector does not scan the values.
type columnView struct {
	// slot is the pointer through which queries find the view.
	slot *atomic.Pointer[columnView]
	// texts replaces values in a column of texts.
	texts *expr.TextColumn
	// pending has a bit for each row whose value has not been computed yet.
	pending [len(expr.Bits{})]atomic.Uint64
	// checked is 1 plus the draft number of a root for which version and present were verified.
	checked atomic.Uint64
	// used is the reference bit of CLOCK. A read sets it, and the hand of the cache clears it.
	used atomic.Bool
	// version is the last change of the inputs that the view of a derived column includes.
	version uint64
	// present is the inputState.present of a derived column.
	present uint64
	// place is the view's index in columnCache.resident. The mutex of the cache guards it.
	place  int
	_      [valuesPadding]byte
	values [model.ChunkRows]float64
}

// valuesPadding aligns the values to a cache line. It allows for the 8 bytes that Go's allocator
// puts before an object of this size.
const valuesPadding = 32

// extraViews returns the memory of the view's texts, in units of one view.
func (c *columnView) extraViews() int {
	if c.texts == nil {
		return 0
	}
	return (c.texts.Bytes() + viewBytes - 1) / viewBytes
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

// set stores a row if it is pending. The caller holds the mutex of the column.
func (c *columnView) set(row uint32, value float64) {
	if c.isPending(row) {
		c.use()[row] = value
		c.pending[row/64].And(^(uint64(1) << (row % 64)))
	}
}

// complete stores all pending rows. The caller holds the mutex of the column.
func (c *columnView) complete(values []float64) {
	for i, word := range c.pendingRows() {
		if ^word == 0 {
			copy(c.values[64*i:][:64], values[64*i:])
			word = 0
		}
		for ; word != 0; word &= word - 1 {
			row := 64*i + bits.TrailingZeros64(word)
			c.values[row] = values[row]
		}
		c.pending[i].Store(0)
	}
}

// defaultChunkShare is the value of columnCache.defaultChunkShare, except in tests.
const defaultChunkShare = 4

// columnCache limits the total memory of the views of stored and derived columns, and of the time
// index. It evicts views with the CLOCK algorithm, and each full turn of the hand ages the time
// index.
type columnCache struct {
	// limit is the size of the cache, in views.
	limit int
	// A universe is read by chunks if at least 1/defaultChunkShare of the subjects in its chunks
	// are members.
	chunkShare int

	index *timeindex.Cache
	seen  recentUses

	mu sync.Mutex
	// resident is the ring of views around which the hand moves.
	resident []*columnView
	// extra is the sum of columnView.extraViews over resident.
	extra   int
	hand    int
	derived derivedColumns
}

const viewBytes = int(unsafe.Sizeof(columnView{}))

// init sets the memory limit of a new cache. The time index may take three quarters of it.
func (c *columnCache) init(bytes int64) {
	c.chunkShare = defaultChunkShare
	c.limit = max(int(bytes/int64(viewBytes)), 0)
	c.index = timeindex.NewCache(c.limit*3/4*viewBytes, c.shrink)
}

// capacity returns how many views fit beside the time index. The memory by which the index has
// grown beyond its original limit is not taken from the views.
func (c *columnCache) capacity() int {
	taken := (max(c.index.Bytes()-c.index.Growth(), 0) + viewBytes - 1) / viewBytes
	return c.limit - min(taken, c.limit*3/4)
}

// shrink evicts the views whose memory the index has taken.
func (c *columnCache) shrink() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.trim()
}

// trim evicts views until the remaining views fit. The caller holds mu.
func (c *columnCache) trim() {
	for len(c.resident)+c.extra > c.capacity() {
		place, _ := c.evict()
		c.remove(place)
	}
}

// evict unpublishes a view that was not used recently, and returns its index in resident. turned
// reports whether the hand has completed a turn. The caller holds mu.
func (c *columnCache) evict() (place int, turned bool) {
	for ; ; c.hand++ {
		if c.hand >= len(c.resident) {
			c.hand, turned = 0, true
		}
		if old := c.resident[c.hand]; !old.used.Swap(false) || old.slot.Load() != old {
			old.slot.CompareAndSwap(old, nil)
			c.hand++
			return old.place, turned
		}
	}
}

// remove deletes an entry of resident by moving the last entry into its place.
func (c *columnCache) remove(place int) {
	last := len(c.resident) - 1
	c.extra -= c.resident[place].extraViews()
	c.resident[place] = c.resident[last]
	c.resident[place].place = place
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

// column returns a stored column of a chunk's newest reports, and whether it was already cached. It
// returns nil if the cache is disabled. The values of rows without a report are undefined.
func (c *columnCache) column(chunk *model.Chunk, place int) (values []float64, cached bool) {
	if c.limit == 0 {
		return nil, false
	}
	slot := &viewsOf(chunk).columns[place]
	v := slot.Load()
	if v == nil {
		v = &columnView{slot: slot}
		chunk.CopyColumn(place, v.values[:])
		c.publish(v, nil)
		return v.use(), false
	}
	return v.use(), true
}

// publish replaces the view before with v in their slot, and evicts other views to make room. It
// returns false and does nothing if another query has changed the slot first.
func (c *columnCache) publish(v, before *columnView) bool {
	if !v.slot.CompareAndSwap(before, v) {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case before != nil && before.place < len(c.resident) && c.resident[before.place] == before:
		c.replace(before.place, v)
	case len(c.resident)+c.extra < c.capacity():
		v.place = len(c.resident)
		c.resident = append(c.resident, v)
		c.extra = c.extra + v.extraViews()
	default:
		place, turned := c.evict()
		c.replace(place, v)
		if turned {
			c.index.Age()
		}
	}
	c.trim()
	return true
}

// replace stores a view at an index of resident, in place of the view that was there.
func (c *columnCache) replace(place int, v *columnView) {
	c.extra += v.extraViews() - c.resident[place].extraViews()
	v.place, c.resident[place] = place, v
}

// reportedRows returns the rows of a chunk that have a report.
func reportedRows(c *model.Chunk) *expr.Bits {
	views := viewsOf(c)
	if b := views.reported.Load(); b != nil {
		return b
	}
	b := new(expr.Bits)
	for row := range model.ChunkRows {
		if c.Date(row) != series.NoDate {
			b.Set(row)
		}
	}
	views.reported.Store(b)
	return b
}

// viewsOf returns the views of a chunk, which live in its cache slot.
func viewsOf(c *model.Chunk) *columnViews {
	slot := c.Cache()
	if views, ok := slot.Load().(*columnViews); ok {
		return views
	}
	slot.CompareAndSwap(nil, &columnViews{columns: make([]atomic.Pointer[columnView], c.Shape().Width())})
	return slot.Load().(*columnViews)
}
