package screen

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// The function ahead() reads reports after the query's date, and is missing beyond the last day for
// which a table has any data. That day is the table's end: the day of the newest report of any
// subject, on any shard. This file finds it.

// tableEnds implements pit.Ends. It caches the end of the table that was asked for last, because a
// sweep asks again for each subject.
type tableEnds struct {
	table *model.Table
	day   int64
}

var errNoEnd = protocol.Errorf(protocol.CodeInternal, "the plan of the query lacks a stage for the end of a split table")

// LastDay implements pit.Ends. A shard cannot find the end of a split table alone, so a stage must
// have added that day to the root. Otherwise LastDay fails the query.
func (t *tableEnds) LastDay(r *pit.Reader, slot int) int64 {
	table := r.Root.Table(slot)
	if table == t.table {
		return t.day
	}
	day, fromStage := r.Root.SharedEnd(slot)
	if isSplit := r.Root.Partial(slot); !isSplit {
		day = NewestDay(table)
	} else if !fromStage {
		r.Fail(errNoEnd)
	}
	t.table, t.day = table, day
	return day
}

// NewestDay returns the day of this node's newest report in a table.
func NewestDay(t *model.Table) int64 {
	newest := protocol.MinTime
	for i := range t.ChunkCount() {
		if c := t.Chunk(i); c != nil {
			newest = max(newest, chunkDatesOf(c).newest)
		}
	}
	return pit.DayOf(newest)
}
