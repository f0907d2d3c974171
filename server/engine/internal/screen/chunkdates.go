package screen

import (
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// chunkDates holds what queries ask about the dates of a chunk's newest reports. It is attached to
// the chunk, and outlives its ticks.
type chunkDates struct {
	// newest is the date of the newest report.
	newest int64
	// days has the day of each row that has a report.
	days [model.ChunkRows]int32
	// timely caches the last result of timelyRowsOfChunk.
	timely atomic.Pointer[timelyRows]
}

// chunkDatesOf returns the chunkDates of a chunk, and creates them at the first call.
func chunkDatesOf(c *model.Chunk) *chunkDates {
	attached := c.DateCache()
	if dates, ok := attached.Load().(*chunkDates); ok {
		return dates
	}
	dates := &chunkDates{newest: series.NoDate}
	for row := range c.Reported().Rows {
		dates.newest = max(dates.newest, c.Date(row))
		dates.days[row] = int32(pit.DayOf(c.Date(row)))
	}
	attached.Store(dates)
	return dates
}
