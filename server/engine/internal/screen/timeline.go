package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// timeline is the dates of a query, which runs the plan of a screen at one after the other. It
// divides them into tiles of ascending dates. Whatever reads reports is computed for a whole tile
// at once (sweep.go). Tiles are local: shards need not agree on them.
type timeline struct {
	dates      []pit.Date
	now        int // the current date
	first, end int // its tile
	tile       pit.Tile
	root       *sweep
	memory     *sweepMemory
	dateBytes  int // that one date of the tile has asked for

	panel    bool // the cost limit is that of panels
	uncached bool // its columns would only displace others from the cache of the Service
	sparse   bool // each date is a tile, as where consecutive dates have few subjects in common
}

func limitOf(i protocol.Instant) int64 {
	if i.Given {
		return i.Seconds
	}
	return series.Latest
}

const (
	minTile = 3
	// maxSweepBytes is the most that a query spends on the values of tiles.
	maxSweepBytes = 128 << 20
	// The first tile has room for the columns of the programs and spareColumns others, and for at
	// least assumedColumns. Later tiles follow from what the previous tile needed.
	assumedColumns = 32
	spareColumns   = 8
)

// sweepMemory is shared by a timeline and those of its cross-sections.
type sweepMemory struct {
	query    *running.Query
	limit    int // of tiles, without which a query is only slower
	tiles    int
	sections int
}

func (s *sweepMemory) hold() error { return s.query.Hold(running.Days, s.tiles+s.sections) }

// beginDates is beginTimeline for a screen at many dates.
func (s *Session) beginDates(q *protocol.Backtest) *timeline {
	s.audit.hindsight = q.Known == protocol.KnownLatest
	s.universe.Host.DisableBuilds() // a view of each date would take more memory than there is for views
	dates := make([]pit.Date, len(q.Dates))
	for i := range dates {
		known := limitOf(q.Single(i).KnownAt)
		dates[i] = pit.Date{At: q.Dates[i], Known: known, OwnKnown: known}
	}
	return s.universe.dates.beginTimeline(dates, s.universe.members.count())
}

// expect makes the first tile short enough for the columns of some programs. A column without room
// would be computed at each date.
func (t *timeline) expect(programs ...*expr.Program) {
	columns := spareColumns
	for _, p := range programs {
		columns += p.SweptColumns()
	}
	t.dateBytes = t.dateBytes / assumedColumns * max(columns, assumedColumns)
}

// moveTo makes a date the current one. Dates must be visited in order.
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
	length = (left + tiles - 1) / tiles // so that the last tile is not short
	t.first = date
	t.end = date + 1
	t.dateBytes = 0
	for !t.sparse && t.end < date+length && t.dates[t.end].Follows(t.dates[t.end-1]) {
		t.end++
	}
	t.tile.Begin(t.dates[t.first:t.end])
}
