package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// timeline holds the dates of a query at many dates, which runs a screen at one date after the
// other. It divides the dates into tiles, which are runs of ascending dates. Everything that reads
// reports is computed for a whole tile at once (sweep.go). Tiles are local, so shards need not
// agree on them.
type timeline struct {
	dates []pit.Date
	// now is the index of the current date.
	now int
	// The current tile consists of dates[first:end].
	first, end int
	tile       pit.Tile
	root       *sweep
	memory     *sweepMemory
	// dateBytes is the memory that the tile has requested for each date. It determines the length
	// of the next tile.
	dateBytes int

	// panel is set if the cost limit of panels applies.
	panel bool
	// uncached is set if the query adds no columns to the Service's cache, where they would only
	// evict other columns.
	uncached bool
	// sparse makes each date its own tile, for example because consecutive dates have few subjects
	// in common.
	sparse bool
}

// limitOf returns the seconds of an instant, or series.Latest if the instant is not given.
func limitOf(i protocol.Instant) int64 {
	if i.Given {
		return i.Seconds
	}
	return series.Latest
}

const (
	// minTile is the minimum number of dates for which a sweep is used.
	minTile = 3
	// maxSweepBytes is the maximum memory that a query uses for the values of tiles.
	maxSweepBytes = 128 << 20
	// The first tile is sized for the programs' columns plus spareColumns, and for at least
	// assumedColumns. Each later tile is sized by what the previous tile needed.
	assumedColumns = 32
	spareColumns   = 8
)

// sweepMemory counts the bytes that a timeline and the timelines of its cross-sections use
// together.
type sweepMemory struct {
	query *running.Query
	// limit applies only to tiles. A query that reaches it does not fail, but runs more slowly.
	limit    int
	tiles    int
	sections int
}

// hold reserves the counted bytes against the query's memory limit.
func (s *sweepMemory) hold() error { return s.query.Hold(running.Days, s.tiles+s.sections) }

// beginDates starts the timeline of a screen at many dates.
func (s *Session) beginDates(q *protocol.Backtest) *timeline {
	s.audit.hindsight = q.Known == protocol.KnownLatest
	// An as-of view for each date would exceed the memory for such views.
	s.universe.Host.DisableBuilds()
	dates := make([]pit.Date, len(q.Dates))
	for i := range dates {
		known := limitOf(q.Single(i).KnownAt)
		dates[i] = pit.Date{At: q.Dates[i], Known: known, OwnKnown: known}
	}
	return s.universe.dates.beginTimeline(dates, s.universe.members.count())
}

// expect shortens the first tile so that the columns of the given programs fit into it. A column
// without room would be computed separately at each date.
func (t *timeline) expect(programs ...*expr.Program) {
	columns := spareColumns
	for _, p := range programs {
		columns += p.SweptColumns()
	}
	t.dateBytes = t.dateBytes / assumedColumns * max(columns, assumedColumns)
}

// moveTo makes the date at an index the current date, and starts a new tile if necessary. Dates
// must be visited in order.
func (t *timeline) moveTo(date int) {
	t.now = date
	if date < t.end {
		return
	}
	t.root.endTile()
	length := (t.memory.limit - t.memory.tiles) / max(t.dateBytes, 1) / pageDates * pageDates
	length = min(max(length, pageDates), pit.MaxTile)
	left := len(t.dates) - date
	tiles := (left + length - 1) / length
	// Spread the remaining dates evenly, so that the last tile is not short.
	length = (left + tiles - 1) / tiles
	t.first = date
	t.end = date + 1
	t.dateBytes = 0
	for !t.sparse && t.end < date+length && t.dates[t.end].Follows(t.dates[t.end-1]) {
		t.end++
	}
	t.tile.Begin(t.dates[t.first:t.end])
}
