package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// timeline holds the dates of a query at many dates, which runs a screen at one date after the
// other.
//
// Reading a subject's reports once for many dates is much cheaper than reading them again at each
// date. The timeline therefore divides the dates into tiles, which are runs of ascending dates, and
// a sweep computes a column for a whole tile at once (sweep.go). A tile is as long as the memory
// for its values allows. Tiles do not affect the stages of a plan, so shards need not agree on
// them.
type timeline struct {
	dates []asof.Date
	// screens is the request that has these dates. It is nil for cross-sections and histories.
	screens *protocol.Backtest
	// now is the index of the current date in dates.
	now int
	// The current tile consists of dates[first:end].
	first, end int
	// tile finds the reports that the dates of the current tile see.
	tile pit.Tile
	// root is the sweep of the query's own universe. Other universes, such as those of formulas,
	// use sweeps that are nested in it. The name is unrelated to the root of the engine's data.
	root   *sweep
	memory *sweepMemory
	// dateBytes is the memory that one date of a tile needs, in bytes. moveTo chooses the length of
	// each tile from it. The first tile has only an estimate. Each tile then counts from zero what
	// its sweeps request, which gives the value for the next tile.
	dateBytes int

	// panel is set if the cost limit of panels applies.
	panel bool
	// uncached is set if the query adds no columns to the Service's cache, where they would only
	// evict other columns.
	uncached bool
	// sparse makes each date its own tile, which turns sweeping off. It is set if consecutive dates
	// have few subjects in common, for example.
	sparse bool
}

// dateInTile returns the index of the current date within the current tile.
func (t *timeline) dateInTile() int { return t.now - t.first }

// tileLength returns the number of dates in the current tile.
func (t *timeline) tileLength() int { return t.end - t.first }

const (
	// minTile is the minimum number of dates that a tile must have to be swept.
	minTile = 3
	// maxSweepBytes is the maximum memory that a query uses for the values of tiles.
	maxSweepBytes = 128 << 20
	// assumedColumns is the minimum number of columns for which the first tile leaves room.
	assumedColumns = 32
	// spareColumns is the room that the first tile leaves beyond the columns that the programs
	// declare. Later tiles need neither guess, because they are sized by the previous tile.
	spareColumns = 8
)

// sweepMemory counts the bytes that a timeline uses, together with the timelines on which its
// cross-sections are computed.
type sweepMemory struct {
	query *running.Query
	// limit is the maximum memory of the tiles, in bytes. A query that reaches it does not fail.
	// The columns that have no room are computed separately at each date instead.
	limit int
	// tiles is the memory of the current tiles, in bytes.
	tiles int
	// sections is the memory of the results of cross-sections, in bytes.
	sections int
}

// hold reserves the counted bytes, and returns an error if they exceed the query's memory limit.
// running.Days names the account for the memory of queries at many dates.
func (s *sweepMemory) hold() error { return s.query.Hold(running.Days, s.tiles+s.sections) }

// beginDates starts the timeline of a screen at many dates.
func (s *Session) beginDates(q *protocol.Backtest) *timeline {
	// The engine can copy a table as of one date, to speed up further reads of that date. Turn that
	// off, because a copy for each date would exceed the memory for such copies.
	s.universe.Host.DisableBuilds()
	u := &s.universe
	// An unknown table is reported when the first date is opened.
	slot, found := u.Root.Catalog().Find(q.Table)
	dates := make([]asof.Date, len(q.Dates))
	for i := 0; found && i < len(dates); i++ {
		moment := u.momentOf(slot, new(q.Single(i)))
		dates[i] = moment.Date()
	}
	t := u.dates.beginTimeline(dates, u.members.count())
	t.screens = q
	return t
}

// expect tells the timeline which programs will run, so that the first tile is short enough for all
// their columns to fit into memory. A column without room would be computed separately at each
// date. Call expect once, before the first moveTo.
func (t *timeline) expect(programs ...*expr.Program) {
	columns := spareColumns
	for _, p := range programs {
		columns += p.SweptColumns()
	}
	// sweepSchedule.beginTimeline has estimated the memory of assumedColumns columns. Scale that
	// estimate up if there are more columns.
	bytesPerColumn := t.dateBytes / assumedColumns
	t.dateBytes = bytesPerColumn * max(columns, assumedColumns)
}

// moveTo makes the date at an index the current date, and starts a new tile if necessary. Dates
// must be visited in order.
func (t *timeline) moveTo(date int) {
	t.now = date
	if date < t.end {
		return
	}
	t.root.endTile()
	// Find the longest tile that fits into the free memory. Values are allocated for pageDates
	// dates at a time, so round down to a multiple of that.
	freeBytes := t.memory.limit - t.memory.tiles
	fittingDates := freeBytes / max(t.dateBytes, 1) / pageDates * pageDates
	maxLength := min(max(fittingDates, pageDates), pit.MaxTile)
	// Spread the remaining dates evenly, so that the last tile is not short.
	remainingDates := len(t.dates) - date
	remainingTiles := (remainingDates + maxLength - 1) / maxLength
	length := (remainingDates + remainingTiles - 1) / remainingTiles
	t.first = date
	t.end = date + 1
	t.dateBytes = 0
	// Within a tile, the limits on report dates and declare dates must never decrease, so the tile
	// ends early at a date that goes back in time.
	for !t.sparse && t.end < date+length && t.dates[t.end].Follows(t.dates[t.end-1]) {
		t.end++
	}
	t.tile.Begin(t.dates[t.first:t.end])
}
