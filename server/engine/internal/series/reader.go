package series

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Reader is the working memory of one query or write. It owns the series that were decoded for it,
// and remembers the first error that loading met. The zero value reads only what is on the heap;
// get one that can load evicted data from Pager.NewReader.
type Reader struct {
	// MemoryOnly makes loads fail with ErrNotResident instead of reading the store.
	MemoryOnly bool

	pager        *Pager
	counters     *counters
	hits, misses uint64 // of the block cache, not yet added to counters
	readStore    bool
	err          error

	view     view
	memo     memo
	unpacked unpacked
	key      cacheKey // passed to the cache, which would move a local variable to the heap
	buffer   []byte   // receives entries of the cache
	arena
}

// arena is a stack of decoded series, whose reports are contiguous in memory that is reused.
type arena struct {
	words     []uint64
	allocated []*Series // allocated[:used] are in use
	used      int
}

// maxRetained is the maximum size in bytes of the buffers that outlive a query.
const maxRetained = 4 << 20

// Open returns a cursor for a series on the heap. For nil, the cursor has no series.
func (r *Reader) Open(s *Series) Cursor { return Cursor{s, r} }

// Load returns a cursor for a series that was evicted entirely, from the block cache or else from
// the store.
func (r *Reader) Load(key Key) (Cursor, error) {
	record := r.cached(key.ofRecord())
	if record == nil {
		got, err := r.fill(key, nil)
		if err != nil {
			return Cursor{}, err
		}
		for i := range got.blocks {
			r.remember(key.ofBlock(got.blocks[i].id), got.blocks[i].data)
		}
		record = r.remember(key.ofRecord(), got.data)
	}
	s := r.decode(record, key, r.pager.shapes)
	if s == nil {
		return Cursor{}, r.fail(errCacheDamaged)
	}
	return Cursor{s, r}, nil
}

// loadBlock returns the data of an evicted block, or nil after an error. The data is valid until
// the next load.
func (r *Reader) loadBlock(home Key, b *block) []byte {
	if r.pager == nil {
		_ = r.fail(ErrNotResident)
	}
	if r.err != nil {
		return nil
	}
	data := r.cached(home.ofBlock(b.id))
	if data == nil {
		got, err := r.fill(home, b)
		if err != nil {
			return nil
		}
		data = r.remember(home.ofBlock(b.id), got.data)
	}
	if len(data) != int(b.size) {
		_ = r.fail(errCacheDamaged)
		return nil
	}
	return data
}

// cached returns an entry of the memo or else of the block cache, or nil.
func (r *Reader) cached(key cacheKey) []byte {
	if data := r.memo.get(key); data != nil {
		return data
	}
	var found bool
	r.key = key
	if r.buffer, found = r.pager.blocks.Get(r.buffer[:0], r.key[:]); !found {
		r.misses++
		return nil
	}
	r.hits++
	return r.remember(key, r.buffer)
}

func (r *Reader) remember(key cacheKey, data []byte) []byte {
	r.view.loaded = nil // the memo may reuse its memory
	return r.memo.put(key, data)
}

// fill is Pager.fill, if the reader may wait for the store.
func (r *Reader) fill(key Key, b *block) (filled, error) {
	if r.MemoryOnly {
		return filled{}, r.fail(ErrNotResident)
	}
	r.readStore = true
	got, err := r.pager.fill(key, b)
	if err != nil {
		return filled{}, r.fail(err)
	}
	return got, nil
}

func (r *Reader) fail(err error) error {
	if r.err == nil {
		r.err = err
	}
	return err
}

// Err returns the first load error since the last Reset. After one, whatever was computed from the
// reader's cursors must be discarded.
func (r *Reader) Err() error { return r.err }

// ReleaseAll releases all cursors of loaded series. Cursors of series on the heap stay valid.
func (r *Reader) ReleaseAll() {
	for _, s := range r.allocated[:r.used] {
		*s = Series{} // it may refer to the memory from before the arena grew
	}
	r.used, r.words = 0, r.words[:0]
	if r.view.of != nil || r.unpacked.of != nil {
		r.view, r.unpacked.of = view{}, nil // they would keep an old series alive
	}
}

// Reset releases all cursors and clears the error.
func (r *Reader) Reset() {
	r.ReleaseAll()
	r.err = nil
}

// EndQuery is EndWrite for a query, which counts in Stats.Misses if it has read the store.
func (r *Reader) EndQuery() {
	if r.readStore {
		r.pager.misses.Add(1)
	}
	r.EndWrite()
}

// EndWrite resets the reader, adds its counts to the pager's and frees unusually large buffers.
func (r *Reader) EndWrite() {
	if r.hits+r.misses > 0 {
		r.counters.hits.Add(r.hits)
		r.counters.misses.Add(r.misses)
	}
	r.hits, r.misses, r.readStore = 0, 0, false
	r.Reset()
	r.memo.reset()
	if cap(r.buffer)+cap(r.words)*8+cap(r.allocated)*overheadBytes+cap(r.unpacked.reports.all)*8*headWords > maxRetained {
		r.buffer, r.arena, r.unpacked = nil, arena{}, unpacked{}
	}
}

// alloc returns an empty flat series, to which the caller adds exactly the given number of reports.
func (a *arena) alloc(shape *Shape, reports int, stamp protocol.Stamp) *Series {
	if a.used == len(a.allocated) {
		a.allocated = append(a.allocated, new(Series))
	}
	s := a.allocated[a.used]
	a.used++
	s.reset(shape)
	s.stamp, s.borrowed = stamp, true
	from, size := len(a.words), reports*int(s.stride)
	a.words = slices.Grow(a.words, size)[:from+size]
	s.words = a.words[from:from:len(a.words)]
	return s
}

// loadedLast reports whether the series is at the top of its reader's arena, and so can shrink.
func (c Cursor) loadedLast() bool {
	return c.s != nil && c.s.borrowed && c.r.allocated[c.r.used-1] == c.s
}

// Release declares that the cursor is no longer needed. Release a loaded series before loading the
// next, or its memory is held until the reader is reset.
func (c Cursor) Release() {
	if c.loadedLast() {
		c.truncate(0)
	}
}

// RetainRefs is Release except for the reports of refs, so that a query holds no more than it
// returns, and loads no block again for them. refs belong to c and are in ascending or descending
// order. Their cursors and positions may change.
func (c Cursor) RetainRefs(refs []Ref) {
	if c.s.paged() && len(refs) > 0 {
		out := c.r.alloc(c.s.shape, len(refs), c.s.stamp)
		for i := range refs {
			c.appendTo(out, int(refs[i].Position), int(refs[i].Position)+1)
			refs[i].Cursor.s, refs[i].Position = out, int32(i)
		}
		return
	}
	if !c.loadedLast() {
		return
	}
	first, step := 0, 1
	if n := len(refs); n > 1 && refs[0].Position > refs[n-1].Position {
		first, step = n-1, -1
	}
	for to := range refs {
		ref := &refs[first+to*step]
		c.s.move(to, int(ref.Position), int(ref.Position)+1)
		ref.Position = int32(to)
	}
	c.truncate(len(refs))
}

// RetainRuns is RetainRefs for runs, which are in ascending order.
func (c Cursor) RetainRuns(runs []Run) {
	if c.s.paged() && len(runs) > 0 {
		c.copyRuns(runs)
		return
	}
	if !c.loadedLast() {
		return
	}
	to := 0
	for i := range runs {
		from, end := int(runs[i].From), int(runs[i].To)
		c.s.move(to, from, end)
		runs[i].From = int32(to)
		to += end - from
		runs[i].To = int32(to)
	}
	c.truncate(to)
}

// copyRuns moves runs to a flat series in the reader's arena.
func (c Cursor) copyRuns(runs []Run) {
	reports := 0
	for i := range runs {
		reports += int(runs[i].To - runs[i].From)
	}
	out := c.r.alloc(c.s.shape, reports, c.s.stamp)
	for i := range runs {
		r, from := &runs[i], out.count
		c.appendTo(out, int(r.From), int(r.To))
		r.Cursor.s, r.From, r.To = out, from, out.count
	}
}

// truncate keeps only the first reports of the series that was loaded last.
func (c Cursor) truncate(reports int) {
	a, s := &c.r.arena, c.s
	size := reports * int(s.stride)
	a.words = a.words[:len(a.words)-len(s.words)+size]
	s.words, s.count = s.words[:size], int32(reports)
	if reports == 0 {
		s.borrowed = false // releasing it again has no effect
		a.used--
	}
}

// move copies the reports [from, end) to the position to.
func (s *Series) move(to, from, end int) {
	stride := int(s.stride)
	copy(s.words[to*stride:], s.words[from*stride:end*stride])
}

// Resident is Detach with the newest depth blocks on the heap. The result is meaningless if the
// reader has an error afterwards.
func (c Cursor) Resident(depth int) *Series {
	if !c.s.paged() || depth == 0 {
		return c.Detach()
	}
	out, d := c.s.head(), newDirectory(c.s.sealed.blocks, c.s.sealed.home)
	for i := range min(depth, len(d.blocks)) {
		if b := &d.blocks[i]; b.data == nil {
			b.data = slices.Clone(c.r.loadBlock(d.home, b))
		}
	}
	d.total()
	return out.attach(d)
}

// Detach returns the cursor's series, or nil, in memory that outlives the reader.
func (c Cursor) Detach() *Series {
	if c.s == nil || !c.s.borrowed {
		return c.s
	}
	return c.s.clone(0, c.Len())
}

// RetainedBytes returns the memory of the loaded reports that have not been released.
func (r *Reader) RetainedBytes() int { return 8 * len(r.words) }
