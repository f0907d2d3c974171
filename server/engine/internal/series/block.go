package series

import (
	"slices"
	"sort"
	"sync/atomic"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// block is a run of consecutive reports, encoded by column. Everything but data stays in memory
// when it is evicted, so that searches and edits find their block without loading any.
type block struct {
	data     []byte // nil if evicted
	oldest   int64  // report date of the last report
	start    int32  // position of the first report, counted from the end of the head
	count    int16  // reports
	regular  bool   // see Cursor.Regular
	intraday bool   // see Cursor.Intraday
	shape    *Shape // of the series when the block was sealed
	first    Report
	id       uint64 // unique within the process; it identifies the reports for good
	values   int32  // that are not missing
	size     int32  // of data
	types    typeSet
}

// lastBlockID is the id of the block that was sealed last.
var lastBlockID atomic.Uint64

// seal returns a block with the reports [from, end) of a flat series.
func (e *encoder) seal(rows *Series, from, end int) block {
	data := slices.Clone(e.encode(rows, from, end))
	return block{
		data: data, oldest: rows.date(end - 1), count: int16(end - from), shape: rows.shape, first: rows.report(from),
		id: lastBlockID.Add(1), values: int32(rows.present(from, end)), size: int32(len(data)),
		regular: new(regularRun).addAll(rows, from, end), intraday: rows.intraday(from, end), types: rows.types(from, end),
	}
}

// directory lists the blocks of a series, newest first. It is immutable, and versions of a series
// that differ only in their heads share it.
type directory struct {
	blocks    []block
	oldest    int64 // report date of the last report
	count     int32 // reports
	values    int32 // that are not missing
	evicted   int32 // blocks
	depth     int32 // see Series.Depth
	regular   bool  // all reports are; see Cursor.Regular
	intraday  bool  // see Cursor.Intraday
	dataBytes int   // of the blocks on the heap
	lastID    uint64
	types     typeSet
	// home is a version of the series that has all evicted blocks. It tells where they are in the
	// store.
	home Key
}

// newDirectory returns the directory of a copy of blocks.
func newDirectory(blocks []block, home Key) *directory {
	d := &directory{blocks: slices.Clone(blocks), home: home}
	d.total()
	return d
}

// total computes the positions and totals of a directory that is under construction.
func (d *directory) total() {
	*d = directory{blocks: d.blocks, home: d.home, regular: true}
	var run regularRun
	for i := range d.blocks {
		b := &d.blocks[i]
		d.regular = d.regular && b.regular && run.add(b.first)
		run.day = protocol.DayStart(b.oldest)
		d.intraday = d.intraday || b.intraday || i > 0 && TimesOfOneDay(d.blocks[i-1].oldest, b.first.Date)
		d.types |= b.types
		d.oldest = b.oldest
		b.start = d.count
		d.count += int32(b.count)
		d.values += b.values
		d.dataBytes += cap(b.data)
		d.lastID = max(d.lastID, b.id)
		if b.data == nil {
			d.evicted++
		} else {
			d.depth = int32(i + 1)
		}
	}
}

// ownBytes returns the heap size without the data of the blocks.
func (d *directory) ownBytes() int {
	const rounded = (unsafe.Sizeof(directory{}) + 15) &^ 15
	return int(rounded) + cap(d.blocks)*int(unsafe.Sizeof(block{}))
}

// indexAt returns the index of the block with a position, counted from the end of the head. It
// first tries the two that can have it if the blocks are full.
func (d *directory) indexAt(position int) int {
	for k := position / maxBlockRows; k < min(position/maxBlockRows+2, len(d.blocks)); k++ {
		if b := &d.blocks[k]; uint(position-int(b.start)) < uint(b.count) {
			return k
		}
	}
	return sort.Search(len(d.blocks), func(k int) bool { return int(d.blocks[k].start) > position }) - 1
}

// paged reports whether some blocks of the series are evicted.
func (s *Series) paged() bool { return s != nil && s.sealed != nil && s.sealed.evicted > 0 }

// Whole reports whether s, which may be nil, has all its reports on the heap.
func (s *Series) Whole() bool { return s != nil && !s.paged() }

// HasBlock reports whether s, which may be nil, has the block with an id, on the heap or not.
func (s *Series) HasBlock(id uint64) bool {
	return s != nil && s.sealed != nil && slices.ContainsFunc(s.sealed.blocks, func(b block) bool { return b.id == id })
}

// MovedTo returns s, which may be nil, as the series that key identifies. After a subject is
// renamed, its evicted blocks must be read from the rows of the new subject.
func (s *Series) MovedTo(key Key) *Series {
	if !s.paged() || s.sealed.home.Subject == key.Subject {
		return s
	}
	out, d := *s, *s.sealed
	d.home, out.sealed = key, &d
	return &out
}

// maxBlockRows is the number of reports in a full block.
const maxBlockRows = 128

// layout is the number of reports in a full block. All other sizes follow from it.
type layout int

// maxHead is the maximum number of reports in the head of a series with blocks.
func (l layout) maxHead() int { return max(int(l)/4, 1) }

// keptHead is the number of reports that stay in the head when the others are sealed.
func (l layout) keptHead() int { return max(int(l)/16, 1) }

// minBlock is the minimum number of reports in a block that is neither the first nor the last.
func (l layout) minBlock() int { return max(int(l)/4, 1) }

// SetBlockRows makes blocks smaller, so that tests reach their boundaries with few reports. Call it
// before the first series is built. 0 selects the default.
func (s *Shapes) SetBlockRows(rows int) { s.blockRows = min(rows, maxBlockRows) }

func (s *Shapes) layout() layout {
	if s == nil || s.blockRows <= 0 {
		return maxBlockRows
	}
	return layout(s.blockRows)
}
