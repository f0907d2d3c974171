package derived

import (
	"cmp"
	"sort"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
)

// sortedIndex is the members of a topic or selection that have a report, sorted by one value:
// ascending, ties by subject key, and last those without a value, by subject key. A descending
// ranking is read from its end, tie by tie, so that one index serves both directions. Any page is
// found by binary search and costs its own length (sortedindex_page.go).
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
	model.SubjectSet
	slot   int
	column int // or DateColumn
}

// leafSize is how many subjects a leaf holds at most: 4 KB with the generation. A change copies one
// leaf, and a block for each leaf of the index. Eight bytes more would take 4,864 of the heap.
const leafSize = 1022

type leaf struct {
	generation uint64 // of the edit that may still write to it
	entries    [leafSize]indexEntry
}

// indexEntry is the number of a subject, and whether it is tied with the one before it in the
// index. With that bit a descending page reads no value, unless it meets a long tie (farTie).
type indexEntry uint32

// tiedBit is set where a subject has the sort key of the one before it. Numbers stay far below it:
// a subject takes some hundred bytes.
const tiedBit indexEntry = 1 << 31

func entryOf(number uint32, tied bool) indexEntry {
	if tied {
		return indexEntry(number) | tiedBit
	}
	return indexEntry(number)
}

func (i indexEntry) number() uint32 { return uint32(i &^ tiedBit) }

func (i indexEntry) tied() bool { return i&tiedBit != 0 }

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

func (s *sortedIndex) Count() int {
	if len(s.blocks) == 0 {
		return 0
	}
	return int(s.blocks[len(s.blocks)-1].end)
}

// columnKeys are the sort keys of one column of newest reports, ascending.
type columnKeys struct {
	table  *model.Table
	column int
}

// key returns the key of a subject, unless it has no report.
func (ck columnKeys) key(number uint32) (key uint64, ok bool) {
	return ck.table.Latest(number).Key(ck.column)
}

// freshLeaf is how many subjects a leaf has when an index is built, so that it takes some more
// before it is split.
const freshLeaf = leafSize * 3 / 4

// newSortedIndex builds an index of members, which come in the order of their subject keys.
func newSortedIndex(key indexKey, members model.Members, f columnKeys) *sortedIndex {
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
			l.entries[i] = entryOf(it.Number, start+i > 0 && items[start+i-1].Key == it.Key)
		}
		o.blocks = append(o.blocks, block{first: run[0].Key, leaf: l, used: uint32(len(run)), end: uint32(start + len(run))})
	}
	o.use.mark()
	return o
}

// cursor is a position in an index: a block, and a position in its leaf.
type cursor struct{ block, i int }

func (s *sortedIndex) at(c cursor) indexEntry { return s.blocks[c.block].leaf.entries[c.i] }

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

// forward moves to the position behind, if there is one.
func (s *sortedIndex) forward(c *cursor) bool {
	if c.i+1 < int(s.blocks[c.block].used) {
		c.i++
		return true
	}
	if c.block+1 == len(s.blocks) {
		return false
	}
	*c = cursor{c.block + 1, 0}
	return true
}

// find returns the position of the first subject that does not come before a place, which may be
// the end of a leaf.
func (s *sortedIndex) find(rt *Root, f columnKeys, at indexPlace) cursor {
	b := sort.Search(len(s.blocks), func(i int) bool {
		return rt.compare(s.blocks[i].leaf.entries[0].number(), s.blocks[i].first, at) > 0
	})
	b = max(b-1, 0)
	entries := s.blocks[b].leaf.entries[:s.blocks[b].used]
	return cursor{b, sort.Search(len(entries), func(i int) bool {
		key, _ := f.key(entries[i].number())
		return rt.compare(entries[i].number(), key, at) >= 0
	})}
}

// indexPlace is where a subject stands in a sorted index.
type indexPlace struct {
	key     uint64 // its sort key
	subject string // its subject key, which settles ties
}

// compare returns how a subject with a sort key stands to a place: -1 before it, 1 after it.
func (r *Root) compare(number uint32, key uint64, at indexPlace) int {
	if key != at.key {
		return cmp.Compare(key, at.key)
	}
	return rank.CompareKeys(r.Subject(number).Key, at.subject)
}

// position returns how many subjects come before a sort key.
func (s *sortedIndex) position(rt *Root, f columnKeys, key uint64) int {
	c := s.find(rt, f, indexPlace{key: key})
	return s.start(c.block) + c.i
}
