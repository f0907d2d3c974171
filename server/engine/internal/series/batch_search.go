package series

import (
	"sort"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/sys/prefetch"
)

// Search is a search for the newest report of many series, as in Cursor.Newest.
type Search struct {
	Series   []*Series // on the heap; at most BatchSize
	Rows     []uint8   // of each series
	From, To int64
	Filter   *Filter
	Near     int // the likely position; see Cursor.SearchNear
}

// Find adds the results of a search to the batch, and passes each to found. It handles the usual
// case of daily data: the newest report up to To passes the filter, and is inside a block on the
// heap. The caller searches the other series through cursors, for which Find has prefetched.
//
// Each stage follows one pointer in all series, so that their cache misses overlap.
func (b *Batch) Find(q *Search, found func(row, position int, r Report)) {
	if !prefetchDirectories(q) {
		return
	}
	var blocks [BatchSize]*block
	for i, s := range q.Series {
		if in := s.blockAround(q.To, q.Near); in != nil && in.data != nil {
			blocks[i] = in
			prefetchBytes(in.data, 0, int(s.stride)*columnHeader+maxBlockRows) // the dates come first
		}
	}
	for i, s := range q.Series {
		in := blocks[i]
		if in == nil {
			continue
		}
		start := s.headLen() + int(in.start)
		index, r := in.search(q.To, q.Near-start)
		alone := in.regular && index < int(in.count)-1 // no other report type has its date
		if r.Date >= q.From && q.Filter.Passes(r) && (alone || !q.Filter.Ranked) {
			added := &b.reports[b.len]
			added.shape, added.data, added.index, added.row = in.shape, in.data, int32(index), int32(q.Rows[i])
			b.len++
			found(int(q.Rows[i]), start+index, r)
		}
	}
}

// prefetchDirectories prefetches the likely rows of flat series, and the likely entries in the
// directories of the others. It reports whether any series has a directory.
func prefetchDirectories(q *Search) bool {
	var directories [BatchSize]*directory
	var entries [BatchSize]*block
	prefetch.Each(q.Series)
	n := 0
	for _, s := range q.Series {
		if s.sealed != nil {
			directories[n] = s.sealed
			n++
		} else if at := q.Near * int(s.stride); at >= 0 && at < len(s.words) {
			prefetch.Strided(&s.words[at], int(s.stride), 2)
		}
	}
	prefetch.Each(directories[:n])
	n = 0
	for _, s := range q.Series {
		if s.sealed != nil {
			entries[n] = &s.sealed.blocks[s.nearBlock(q.Near)]
			n++
		}
	}
	const twoEntries = int(2*unsafe.Sizeof(block{}))/(8*lineWords) + 2 // cache lines, at any alignment
	prefetch.Lines(entries[:n], twoEntries)
	return n > 0
}

// blockAround returns the block that has reports both after a time and up to it, or nil.
func (s *Series) blockAround(to int64, near int) *block {
	d := s.sealed
	if d == nil || near < s.headLen() && s.date(s.headLen()-1) <= to {
		return nil
	}
	if k := d.searchBlocks(to, s.nearBlock(near)); k < len(d.blocks) && d.blocks[k].first.Date > to {
		return &d.blocks[k]
	}
	return nil
}

// search returns the newest report up to a time for which b is the blockAround, and its index.
func (b *block) search(to int64, hint int) (int, Report) {
	var dates, declared, meta packed
	dates.open(b.data, dateColumn)
	declared.open(b.data, declareColumn)
	meta.open(b.data, metaColumn)
	index, date := dates.searchDates(int(b.count), to, hint)
	return index, Report{date, int64(declared.word(index)), meta.word(index)}
}

// searchDates returns the first of so many descending dates that is at most to, with its index. The
// first date must be later than to, and the last must not.
func (p *packed) searchDates(count int, to int64, hint int) (index int, date int64) {
	if hint > 0 && hint < count {
		if date = int64(p.word(hint)); date <= to && int64(p.word(hint-1)) > to {
			return hint, date
		}
	}
	index = 1 + sort.Search(count-2, func(i int) bool { return int64(p.word(i+1)) <= to })
	return index, int64(p.word(index))
}
