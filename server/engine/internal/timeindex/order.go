package timeindex

import (
	"cmp"
	"slices"
	"sync/atomic"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// order has an entry for each report of a chunk, by ascending report date. A subject's entries of
// one date are in the reverse order of its series. Entry 0 stands for no report.
type order struct {
	snapshot
	patch    atomic.Pointer[patch]
	bypassed atomic.Int64 // how often queries have read a changed subject from its series

	dates []reportDate
	// checkpoints[k] has each subject's last entry before entry k*checkpointInterval.
	checkpoints []entries
	newest      entries

	// These are by entry.
	links   []link
	rows    []uint8
	reports []series.Report

	knowledge knowledge
}

// entries has an entry for each row of a chunk.
type entries [model.ChunkRows]int32

type link struct {
	known    int64 // see series.Report.KnownFrom
	previous int32 // the subject's entry before this entry
	position int32 // in the series
}

type reportDate struct {
	date       int64
	firstKnown int64 // no report of this or a later date is known earlier
	first      int32 // entry
}

const checkpointInterval = 256

const (
	orderBytes = int(unsafe.Sizeof(order{}) + unsafe.Sizeof(entries{}))
	dateBytes  = int(unsafe.Sizeof(reportDate{}))
	entryBytes = int(unsafe.Sizeof(link{})+1+unsafe.Sizeof(series.Report{})+unsafe.Sizeof(entries{})/checkpointInterval) + knowledgeBytes
	// maxEntryBytes applies to a report with a date of its own, and the most states of knowledge.
	maxEntryBytes = entryBytes + dateBytes + 8*maxEarlyStates
)

func (o *order) bytes() int {
	return orderBytes + len(o.links)*entryBytes + len(o.dates)*dateBytes + 8*len(o.knowledge.ends)
}

// buildOrder builds and caches the order of a chunk. It returns nil if it may not, or cannot.
func (r *Reader) buildOrder(set *partSet, slot, chunk int) *order {
	c, count := r.root.Table(slot).Chunk(chunk), 0
	for row := range model.ChunkRows {
		count += int(c.Summary(row).Reports)
	}
	if !r.mayBuild(set, chunk, orderBytes+(count+1)*maxEntryBytes) {
		return nil
	}
	r.reports = slices.Grow(r.reports[:0], count)
	r.eachSeries(slot, chunk, (*series.Series).PrefetchReports, func(_ int, of series.Cursor) {
		for position := of.Len() - 1; position >= 0; position-- {
			r.reports = append(r.reports, of.Report(position))
		}
	})
	if r.history.Err() != nil {
		return nil
	}
	o := newOrder(c, r.reports)
	r.cache.put(set, chunk, o, o.bytes())
	return o
}

// newOrder returns the order of a chunk. reports are by row, and each row's oldest comes first.
func newOrder(c *model.Chunk, reports []series.Report) *order {
	n := len(reports) + 1
	o := &order{links: make([]link, n), rows: make([]uint8, n), reports: make([]series.Report, n), knowledge: newKnowledge(n)}
	o.record(c)
	o.links[0].known = series.Earliest
	var places []int32
	o.dates, places = sortByDate(reports)
	var times []int64
	for row := range model.ChunkRows {
		count := int(c.Summary(row).Reports)
		times = times[:0]
		for i, e := range places[:count] {
			o.links[e] = link{known: reports[i].KnownFrom(), previous: o.newest[row], position: int32(count - 1 - i)}
			o.rows[e], o.reports[e], o.newest[row] = uint8(row), reports[i], e
			times = o.knowledge.add(e, o.links[e].known, times)
		}
		places, reports = places[count:], reports[count:]
	}
	o.knowledge.ends = slices.Clone(o.knowledge.ends) // without spare capacity
	o.checkpoints = make([]entries, n/checkpointInterval+1)
	for k := 1; k < len(o.checkpoints); k++ {
		o.replay(&o.checkpoints[k], k-1, k*checkpointInterval)
	}
	return o
}

// sortByDate is a stable counting sort. It returns the distinct dates, and each report's entry.
func sortByDate(reports []series.Report) (dates []reportDate, places []int32) {
	type group struct {
		reportDate
		count int32
	}
	var groups []group // in the order of appearance
	numbers := map[int64]int32{}
	places = make([]int32, len(reports))
	for i, r := range reports {
		number, ok := numbers[r.Date]
		if !ok {
			number = int32(len(groups))
			numbers[r.Date] = number
			groups = append(groups, group{reportDate: reportDate{date: r.Date, firstKnown: series.Latest}})
		}
		g := &groups[number]
		g.firstKnown = min(g.firstKnown, r.KnownFrom())
		g.count++
		places[i] = number
	}
	slices.SortFunc(groups, func(a, b group) int { return cmp.Compare(a.date, b.date) })
	dates = make([]reportDate, len(groups))
	next := make([]int32, len(groups)) // the next free entry of each date, by its number
	later := reportDate{firstKnown: series.Latest, first: int32(len(reports) + 1)}
	for k, g := range slices.Backward(groups) {
		later = reportDate{g.date, min(g.firstKnown, later.firstKnown), later.first - g.count}
		dates[k], next[numbers[g.date]] = later, later.first
	}
	for i, number := range places {
		places[i] = next[number]
		next[number]++
	}
	return dates, places
}

// replay fills dst with each subject's last entry before end, starting from a checkpoint.
func (o *order) replay(dst *entries, checkpoint, end int) {
	*dst = o.checkpoints[checkpoint]
	first := checkpoint * checkpointInterval
	for i, row := range o.rows[first:end] {
		dst[row] = int32(first + i)
	}
}
