package screen

import (
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// chunkDates holds what queries ask about the dates of a chunk's newest reports. It is attached to
// the chunk, and outlives its ticks.
type chunkDates struct {
	// newest is the date of the newest report.
	newest int64
	// recent caches the last result of rowsReportedSince.
	recent atomic.Pointer[recentRows]
}

// recentRows are the rows of a chunk whose report is not dated before a day.
type recentRows struct {
	day  int64
	rows expr.Bits
}

// chunkDatesOf returns the chunkDates of a chunk, and creates them at the first call.
func chunkDatesOf(c *model.Chunk) *chunkDates {
	attached := c.DateCache()
	if dates, ok := attached.Load().(*chunkDates); ok {
		return dates
	}
	dates := &chunkDates{newest: series.NoDate}
	for row := range model.ChunkRows {
		dates.newest = max(dates.newest, c.Date(row))
	}
	attached.Store(dates)
	return dates
}

// rowsReportedSince returns the rows of a chunk whose report is not dated before a day.
func rowsReportedSince(c *model.Chunk, day int64) *expr.Bits {
	dates := chunkDatesOf(c)
	if r := dates.recent.Load(); r != nil && r.day == day {
		return &r.rows
	}
	r := &recentRows{day: day}
	for row := range c.Reported().Rows {
		if c.Date(row) >= day*protocol.SecondsPerDay {
			r.rows.Set(row)
		}
	}
	dates.recent.Store(r)
	return &r.rows
}
