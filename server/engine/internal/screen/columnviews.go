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

// columnViews has the columns of a chunk that screens have read: one value behind the other, where
// the chunk has them row by row. A screen reads a few columns of all rows, and in a table of many
// indicators each value would be in a cache line of its own.
//
// The views of a chunk are made when they are first read, and end with it: a write replaces the
// chunks that it touches, and those have none yet.
type columnViews struct {
	reported atomic.Pointer[expr.Bits]    // the rows that have a report
	newest   atomic.Pointer[int64]        // the date of the newest report
	columns  []atomic.Pointer[columnView] // by place in the chunk's shape
}

// columnView is a column of 256 subjects: one of a chunk, or a part of a derived one.
//
// The pointers come first, so that the garbage collector does not scan the values.
type columnView struct {
	slot    *atomic.Pointer[columnView]     // where queries find it
	texts   *expr.TextColumn                // of a column of texts, in place of values
	pending [len(expr.Bits{})]atomic.Uint64 // the rows whose values are not computed yet
	checked atomic.Uint64                   // 1 + the draft of a root for which of and present were found to hold
	used    atomic.Bool                     // since the hand of the cache was here
	version uint64                          // of a derived column: the change up to which it holds
	present uint64                          // of a derived column: see inputState
	place   int                             // in columnCache.kept; its mutex guards it
	_       [valuesPadding]byte
	values  [model.ChunkRows]float64
}

// valuesPadding lets the values begin with a cache line: Go's allocator puts 8 bytes before an
// object of this size.
const valuesPadding = 32

// extraViews returns the memory of the texts, in views.
func (c *columnView) extraViews() int {
	if c.texts == nil {
		return 0
	}
	return (c.texts.Bytes() + viewBytes - 1) / viewBytes
}

// use returns the values.
func (c *columnView) use() []float64 {
	if !c.used.Load() { // mostly set: no write that other processors would have to see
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

// copyTo copies the computed values, and returns the rows that are pending. It does not read those,
// since another query may be storing them.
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

// complete is set for all rows.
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

// defaultChunkShare is columnCache.share outside of tests.
const defaultChunkShare = 4

// columnCache bounds the column views of all chunks and of all derived columns, together with the
// time index. Eviction of views is CLOCK, and each turn of the hand ages the index.
type columnCache struct {
	limit      int // views
	chunkShare int // a universe is read by chunks where at least one in share of their subjects belongs to it

	index *timeindex.Cache
	seen  recentUses

	mu       sync.Mutex
	resident []*columnView
	extra    int // the sum of columnView.extra over kept
	hand     int
	derived  derivedColumns
}

const viewBytes = int(unsafe.Sizeof(columnView{}))

// init gives a new cache its limit. The index may take three quarters of it.
func (c *columnCache) init(bytes int64) {
	c.chunkShare = defaultChunkShare
	c.limit = max(int(bytes/int64(viewBytes)), 0)
	c.index = timeindex.NewCache(c.limit*3/4*viewBytes, c.shrink)
}

// capacity returns how many views fit beside the index. What its limit has grown by is not theirs.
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

// trim evicts views until the rest fits. The caller holds mu.
func (c *columnCache) trim() {
	for len(c.resident)+c.extra > c.capacity() {
		place, _ := c.evict()
		c.remove(place)
	}
}

// evict makes a view that was not used recently unreachable, and returns its place in kept. turned
// says that the hand has completed a turn.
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

// remove closes a place of kept.
func (c *columnCache) remove(place int) {
	last := len(c.resident) - 1
	c.extra -= c.resident[place].extraViews()
	c.resident[place] = c.resident[last]
	c.resident[place].place = place
	c.resident[last] = nil
	c.resident = c.resident[:last]
}

// bytes returns the memory of the index and of the views, with what finds them.
func (c *columnCache) bytes() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.index.Bytes() + (len(c.resident)+c.extra)*viewBytes + c.derived.size*int(unsafe.Sizeof(uintptr(0)))
}

// column returns a column of the newest reports of a chunk, or nil where there is no room for
// views, and whether it was cached. The values of rows without a report mean nothing.
func (c *columnCache) column(of *model.Chunk, place int) (values []float64, cached bool) {
	if c.limit == 0 {
		return nil, false
	}
	at := &viewsOf(of).columns[place]
	v := at.Load()
	if v == nil {
		v = &columnView{slot: at}
		of.CopyColumn(place, v.values[:])
		c.publish(v, nil)
		return v.use(), false
	}
	return v.use(), true
}

// publish puts a view where queries find it, unless another one has come there than the one before,
// and makes room for it. It reports whether it did.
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

// replace gives a place of kept to another view.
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
