package watch

import (
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/sys/prefetch"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Thousands of feeds and their rows do not stay in the processor's cache from one tick to the next.
// Locks and reference counts would make each cache miss wait for the previous one.

// prefetchedFeeds is how many feeds of a batch are prefetched together.
const prefetchedFeeds = 16

// prefetchFeeds prefetches what publishing reads of at most prefetchedFeeds feeds, one level of
// pointers at a time.
func prefetchFeeds(group []*followed) {
	var (
		feeds    [prefetchedFeeds]*Feed
		lists    [prefetchedFeeds]*int32
		pages    [prefetchedFeeds]*page
		slots    [prefetchedFeeds]**Watcher
		watchers [prefetchedFeeds]*Watcher
		rows     [prefetchedFeeds]**Row
	)
	for i, f := range group {
		feeds[i] = f.Feed
	}
	prefetch.Lines(feeds[:], 4)
	for i, f := range group {
		f.mu.Lock()
		lists[i], pages[i], slots[i] = unsafe.SliceData(f.subjects), f.page, unsafe.SliceData(f.watchers)
		f.mu.Unlock()
	}
	prefetch.Each(slots[:])
	prefetch.Lines(pages[:], 2)
	prefetch.Lines(lists[:], 2)
	for i, f := range group {
		f.mu.Lock()
		if f.page != nil && len(f.watchers) > 0 {
			watchers[i], rows[i] = f.watchers[0], unsafe.SliceData(f.page.rows)
		}
		f.mu.Unlock()
	}
	prefetch.Each(watchers[:])
	prefetch.Each(rows[:])
}

// prefetchEncodings prefetches the native encodings of the first rows of a page.
func prefetchEncodings(rows []*Row) {
	var encodings [64]*byte
	rows = rows[:min(len(rows), len(encodings))]
	for i, r := range rows {
		encodings[i] = unsafe.StringData(r.native.encoded)
	}
	prefetch.Each(encodings[:len(rows)])
}

// prefetchedRows is how many rows of a result are looked up together.
const prefetchedRows = 32

// findMembers finds the ids of the first subjects of a result, or -1 for those that no list has. It
// prefetches their latest rows, with which the result is compared next. p.mu is held.
func (p *plan) findMembers(subjects []protocol.ScreenRow, ids *[prefetchedRows]int32) {
	subjects = subjects[:min(len(subjects), prefetchedRows)]
	keys, latest := make([]*byte, 0, prefetchedRows), make([]*Row, 0, prefetchedRows)
	for i := range subjects {
		keys = append(keys, unsafe.StringData(subjects[i].Subject))
	}
	prefetch.Each(keys)
	for i := range subjects {
		id, listed := p.ids[subjects[i].Subject]
		if !listed {
			id = -1
		} else if row := p.members[id].row; row != nil {
			latest = append(latest, row)
		}
		ids[i] = id
	}
	prefetch.Lines(latest, 2)
	prefetchEncodings(latest)
}
