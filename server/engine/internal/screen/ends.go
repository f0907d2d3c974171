package screen

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// tableEnds implements pit.Ends: it finds the last day on which a table has a report. It caches its
// last result, because a sweep asks again for each subject.
type tableEnds struct {
	table *model.Table
	day   int64
}

var errNoEnd = protocol.Errorf(protocol.CodeInternal, "the plan of the query lacks a stage for the end of a split table")

// LastDay implements pit.Ends. For a split table, a stage must have shared the last day of all
// shards.
func (t *tableEnds) LastDay(r *pit.Reader, slot int) int64 {
	if table := r.Root.Table(slot); table != t.table {
		day, shared := r.Root.SharedEnd(slot)
		if !r.Root.Partial(slot) {
			day = NewestDay(table)
		} else if !shared {
			r.Fail(errNoEnd)
		}
		t.table, t.day = table, day
	}
	return t.day
}

// NewestDay returns the day of this node's newest report in a table.
func NewestDay(t *model.Table) int64 {
	newest := protocol.MinTime
	for i := range t.ChunkCount() {
		if c := t.Chunk(i); c != nil {
			newest = max(newest, newestDate(c))
		}
	}
	return pit.DayOf(newest)
}

// newestDate returns the date of the newest report in a chunk, which is cached with its views.
func newestDate(c *model.Chunk) int64 {
	cached := &viewsOf(c).newest
	if date := cached.Load(); date != nil {
		return *date
	}
	newest := int64(series.NoDate)
	for row := range model.ChunkRows {
		newest = max(newest, c.Date(row))
	}
	cached.Store(&newest)
	return newest
}
