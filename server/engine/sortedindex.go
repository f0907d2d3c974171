package engine

import (
	"cmp"
	"runtime"
	"slices"
	"sort"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/rank"
)

// sortedIndex is the members of a topic or selection that have a report, sorted by one value:
// ascending, ties by subject key, and last those without a value, by subject key. A descending
// ranking is read from its end, tie by tie, so that one index serves both directions. Any page is
// found by binary search and costs its own length.
//
// An index is immutable and belongs to one root. It consists of leaves; its successor shares all
// but those that change.
type sortedIndex struct {
	key     indexKey
	use     *usage // shared with its predecessors and successors
	blocks  []block
	present int // how many have a value
	unasked int // changes since a query used the index last; only Apply reads and writes it
}

// indexKey identifies a sorted index among those of newest reports or of an as-of view.
type indexKey struct {
	subjectSet
	slot   int
	column int // or byReportDate
}

// leafSize is how many subjects a leaf holds at most: 4 KB with the generation. A change copies one
// leaf, and a block for each leaf of the index. Eight bytes more would take 4,864 of the heap.
const leafSize = 1022

type leaf struct {
	generation uint64 // of the edit that may still write to it
	numbers    [leafSize]uint32
}

// block describes a leaf.
type block struct {
	first uint64 // sort key of its first subject
	leaf  *leaf
	used  uint32
	end   uint32 // how many subjects this leaf and all before it have
}

// indexBytes returns the most bytes that an index of so many subjects takes when it is built.
func indexBytes(subjects int) int {
	leaves := subjects/freshLeaf + 1
	return int(unsafe.Sizeof(sortedIndex{})) + leaves*int(unsafe.Sizeof(leaf{})+unsafe.Sizeof(block{}))
}

func (s *sortedIndex) bytes() int {
	return int(unsafe.Sizeof(sortedIndex{})) + len(s.blocks)*int(unsafe.Sizeof(leaf{})+unsafe.Sizeof(block{}))
}

func (s *sortedIndex) name() indexKey { return s.key }

func (s *sortedIndex) usage() *usage { return s.use }

func (s *sortedIndex) count() int {
	if len(s.blocks) == 0 {
		return 0
	}
	return int(s.blocks[len(s.blocks)-1].end)
}

// columnKeys are the sort keys of one column of newest reports, ascending.
type columnKeys struct {
	table  *table
	column int
}

// key returns the key of a subject, unless it has no report.
func (ck columnKeys) key(number uint32) (key uint64, ok bool) {
	return ck.table.newest(number).key(ck.column)
}

// newestRow is the newest report of a subject; without words there is none.
type newestRow struct {
	words []uint64
	shape *shape
}

func (t *table) newest(number uint32) newestRow {
	c, row := t.chunkOf(number)
	if c == nil || c.date(row) == noDate {
		return newestRow{}
	}
	return newestRow{c.row(row), c.shape}
}

// bits returns the bits of the value of a column. There must be a report.
func (n newestRow) bits(column int) uint64 {
	if place := n.shape.place(column); place >= 0 {
		return n.words[1+place]
	}
	return protocol.MissingBits
}

// key returns the sort key of a column, ascending, unless there is no report.
func (n newestRow) key(column int) (key uint64, ok bool) {
	switch {
	case n.words == nil:
		return 0, false
	case column == byReportDate:
		return rank.Ascending.OfInt(int64(n.words[0])), true
	}
	return rank.Ascending.OfBits(n.bits(column)), true
}

// freshLeaf is how many subjects a leaf has when an index is built, so that it takes some more
// before it is split.
const freshLeaf = leafSize * 3 / 4

// newSortedIndex builds an index of members, which come in the order of their subject keys.
func newSortedIndex(key indexKey, members members, f columnKeys) *sortedIndex {
	items := make([]rank.Item, 0, len(members))
	o := &sortedIndex{key: key, use: new(usage)}
	for _, n := range members {
		if k, ok := f.key(n); ok {
			items = append(items, rank.Item{Key: k, Number: n})
			if k != rank.Last {
				o.present++
			}
		}
	}
	items = new(rank.Sorter).Sort(items)
	for start := 0; start < len(items); start += freshLeaf {
		run := items[start:min(start+freshLeaf, len(items))]
		l := new(leaf)
		for i, it := range run {
			l.numbers[i] = it.Number
		}
		o.blocks = append(o.blocks, block{first: run[0].Key, leaf: l, used: uint32(len(run)), end: uint32(start + len(run))})
	}
	o.use.mark()
	return o
}

// cursor is a position in an index: a block, and a position in its leaf.
type cursor struct{ block, i int }

func (s *sortedIndex) at(c cursor) uint32 { return s.blocks[c.block].leaf.numbers[c.i] }

// seek returns the position of the subject that has so many before it.
func (s *sortedIndex) seek(position int) cursor {
	b := sort.Search(len(s.blocks), func(i int) bool { return int(s.blocks[i].end) > position })
	return cursor{b, position - s.start(b)}
}

// start returns how many subjects come before a block.
func (s *sortedIndex) start(b int) int { return int(s.blocks[b].end - s.blocks[b].used) }

// back moves to the position before, if there is one.
func (s *sortedIndex) back(c *cursor) bool {
	if c.i > 0 {
		c.i--
		return true
	}
	if c.block == 0 {
		return false
	}
	c.block--
	c.i = int(s.blocks[c.block].used) - 1
	return true
}

// find returns the position of the first subject that does not come before a place, which may be
// the end of a leaf.
func (s *sortedIndex) find(rt *root, f columnKeys, at indexPlace) cursor {
	b := sort.Search(len(s.blocks), func(i int) bool {
		return rt.compare(s.blocks[i].leaf.numbers[0], s.blocks[i].first, at) > 0
	})
	b = max(b-1, 0)
	numbers := s.blocks[b].leaf.numbers[:s.blocks[b].used]
	return cursor{b, sort.Search(len(numbers), func(i int) bool {
		key, _ := f.key(numbers[i])
		return rt.compare(numbers[i], key, at) >= 0
	})}
}

// indexPlace is where a subject stands in a sorted index.
type indexPlace struct {
	key     uint64 // its sort key
	subject string // its subject key, which settles ties
}

// compare returns how a subject with a sort key stands to a place: -1 before it, 1 after it.
func (r *root) compare(number uint32, key uint64, at indexPlace) int {
	if key != at.key {
		return cmp.Compare(key, at.key)
	}
	return rank.CompareKeys(r.subject(number).Key, at.subject)
}

// position returns how many subjects come before a sort key.
func (s *sortedIndex) position(rt *root, f columnKeys, key uint64) int {
	c := s.find(rt, f, indexPlace{key: key})
	return s.start(c.block) + c.i
}

// page appends the subjects of a page.
func (s *sortedIndex) page(dst []rank.Item, rt *root, f columnKeys, p *page) []rank.Item {
	n := s.count()
	if p.Offset >= n {
		return dst
	}
	limit := min(p.Limit, n-p.Offset)
	if p.direction == rank.Ascending || p.Offset >= s.present {
		dst = s.run(dst, s.seek(p.Offset), limit)
		if limit <= mostFetched {
			f.fetch(rt, dst)
		}
		return dst
	}
	missing := limit - min(limit, s.present-p.Offset)
	dst = s.descend(dst, rt, f, p.Offset, limit-missing)
	if missing > 0 {
		dst = s.run(dst, s.seek(s.present), missing)
	}
	return dst
}

// run appends the next n subjects.
func (s *sortedIndex) run(dst []rank.Item, c cursor, n int) []rank.Item {
	for n > 0 {
		b := &s.blocks[c.block]
		numbers := b.leaf.numbers[c.i:min(c.i+n, int(b.used))]
		for _, number := range numbers {
			dst = append(dst, rank.Item{Number: number})
		}
		n -= len(numbers)
		c = cursor{c.block + 1, 0}
	}
	return dst
}

// descend appends n subjects that have values, from the greatest but offset on: tie by tie, each in
// key order.
func (s *sortedIndex) descend(dst []rank.Item, rt *root, f columnKeys, offset, n int) []rank.Item {
	at := s.present - 1 - offset
	dst, ok := s.reverse(dst, rt, f, at, n)
	if ok {
		return dst
	}
	t := tie{low: at, high: at + 1, last: s.seek(at)}
	t.key, _ = f.key(s.at(t.last))
	if at+1 < s.present {
		if above, _ := f.key(s.at(s.seek(at + 1))); above == t.key {
			t.high = s.position(rt, f, t.key+1)
		}
	}
	skip := offset - (s.present - t.high)
	for n > 0 {
		below := s.below(&t, rt, f)
		if t.high-t.low == 1 {
			dst = append(dst, rank.Item{Number: s.at(t.last)})
			n--
		} else {
			rows := min(n, t.high-t.low-skip)
			dst = s.run(dst, s.seek(t.low+skip), rows)
			n -= rows
		}
		t, skip = below, 0
	}
	return dst
}

// reverse is descend for n subjects from position at downwards, if they are few and neither they
// nor their two neighbours have equal sort keys, which is so for most indicators. It fetches all of
// them at once; descend waits for each in turn.
func (s *sortedIndex) reverse(dst []rank.Item, rt *root, f columnKeys, at, n int) ([]rank.Item, bool) {
	if n > mostFetched {
		return dst, false
	}
	first, end := at+1-n, min(at+2, s.present)
	from := max(first-1, 0)
	start := len(dst)
	dst = s.run(dst, s.seek(from), end-from)
	items := dst[start:]
	f.fetch(rt, items)
	f.fill(items)
	for i := 1; i < len(items); i++ {
		if items[i-1].Key == items[i].Key {
			return dst[:start], false
		}
	}
	slices.Reverse(items[:at+1-from])
	return dst[:start+n], true
}

// mostFetched is how many rows are worth fetching at once: a processor has about as many cache
// misses in flight.
const mostFetched = 64

// nearChunks is how many chunks of a table fit a processor's own cache.
const nearChunks = 64

// fetch brings the sort values and short keys of some subjects, which have a report, into the
// cache. In a large table these are distant cache lines, and so are the chunks that lead to them.
// The processor reads only so many instructions ahead: a loop that does nothing but read waits for
// all lines at once, and one that does more waits for some after the others. With these loops, and
// with shortKey, the engine takes 3.3 us for a page of 500,000 subjects instead of 4.6 (medians of
// 5).
func (ck columnKeys) fetch(rt *root, items []rank.Item) {
	chunks := ck.table.chunks
	if len(chunks) <= nearChunks {
		return
	}
	seen := uint64(0)
	for i := range items {
		seen |= chunks[items[i].Number>>chunkBits].changed
	}
	var lines [mostFetched + 2][2]*uint64
	shape, at := noShape, 0
	for i := range items {
		n := items[i].Number
		c := chunks[n>>chunkBits]
		if c.shape != shape {
			shape, at = c.shape, 1+c.shape.place(ck.column)
		}
		lines[i] = [2]*uint64{&c.row(int(n & chunkMask))[at], (*uint64)(unsafe.Pointer(rt.shortKey(n)))}
	}
	for i := range items {
		seen |= *lines[i][0] | *lines[i][1]
	}
	runtime.KeepAlive(seen)
}

// fill fills in the keys of items, whose subjects have a report.
func (ck columnKeys) fill(items []rank.Item) {
	shape, place := noShape, -1
	for i := range items {
		n := items[i].Number
		c := ck.table.chunks[n>>chunkBits]
		if c.shape != shape {
			shape, place = c.shape, c.shape.place(ck.column)
		}
		words := c.row(int(n & chunkMask))
		key := uint64(rank.Last)
		if ck.column == byReportDate {
			key = rank.Ascending.OfInt(int64(words[0]))
		} else if place >= 0 {
			key = rank.Ascending.OfBits(words[1+place])
		}
		items[i].Key = key
	}
}

// tie is subjects with equal sort keys, at the positions from low up to high.
type tie struct {
	key       uint64
	low, high int
	last      cursor // one of them
}

// farTie is how many steps back below goes before it searches for the first position of a tie.
const farTie = 8

// below completes t, of which low is the position of last, and returns the tie before it with its
// last position as low. After the first tie that means nothing.
func (s *sortedIndex) below(t *tie, rt *root, f columnKeys) tie {
	c := t.last
	for steps := 0; s.back(&c); steps++ {
		key, _ := f.key(s.at(c))
		if key == t.key && steps == farTie {
			if t.low = s.position(rt, f, key); t.low == 0 {
				return tie{}
			}
			c = s.seek(t.low - 1)
			key, _ = f.key(s.at(c))
		}
		if key != t.key {
			return tie{key: key, low: t.low - 1, high: t.low, last: c}
		}
		t.low--
	}
	return tie{}
}
