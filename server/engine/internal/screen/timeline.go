package screen

import (
	"slices"
	"sort"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// timeline is the dates of a query, which runs the plan of a screen at one after the other. It
// divides them into tiles of ascending dates. Whatever reads reports is computed for a whole tile
// at once (sweep.go). Tiles are local: shards need not agree on them.
type timeline struct {
	dates      []queryDate
	now        int // the current date
	first, end int // its tile
	root       *sweep
	memory     *sweepMemory
	dateBytes  int  // that one date of the tile has asked for
	wholeDays  bool // no date of the tile knows only a part of a day that it sees

	panel    bool // the cost limit is that of panels
	uncached bool // its columns would only displace others from the cache of the Service
	sparse   bool // consecutive dates have few subjects in common
}

// queryDate is what a query sees at one of its dates. series.Latest is no limit.
type queryDate struct {
	at, known int64
	ownKnown  int64 // see universe.ownKnown
}

func limitOf(i protocol.Instant) int64 {
	if i.Given {
		return i.Seconds
	}
	return series.Latest
}

// follows reports whether a date sees everything that another one does.
func (q queryDate) follows(before queryDate) bool {
	return q.at >= before.at && q.known >= before.known && q.ownKnown >= before.ownKnown && before.at >= protocol.MinTime && q.at <= protocol.MaxTime
}

// divides reports whether a limit of declare dates lies inside a day that the date may see.
func (q queryDate) divides(known int64) bool {
	return known < q.at+protocol.SecondsPerDay && (known+1)%protocol.SecondsPerDay != 0
}

const (
	minTile, maxTile = 3, expr.BlockSize
	// maxSweepBytes is the most that a query spends on the values of tiles.
	maxSweepBytes = 128 << 20
	// assumedColumns sizes the first tile. Later ones follow from what the previous one needed.
	assumedColumns = 32
)

// sweepMemory is shared by a timeline and those of its cross-sections.
type sweepMemory struct {
	query    *running.Query
	limit    int // of tiles, without which a query is only slower
	tiles    int
	sections int
}

func (s *sweepMemory) hold() error { return s.query.Hold(running.Days, s.tiles+s.sections) }

// beginTimeline gives a universe of about so many subjects the dates that it will go through.
func (u *universe) beginTimeline(dates []queryDate, subjects int) *timeline {
	u.endTimeline()
	t := &timeline{dates: dates, memory: &sweepMemory{query: u.query, limit: u.query.Modest(maxSweepBytes)}}
	t.root = &sweep{timeline: t, own: u.own}
	t.dateBytes = assumedColumns * (subjects/model.ChunkRows + 1) * pageRowBytes
	u.timeline, u.sweep, u.manyDates = t, t.root, len(dates) > 1
	return t
}

// beginDates is beginTimeline for a screen at many dates.
func (s *Session) beginDates(q *protocol.Backtest) *timeline {
	s.audit.hindsight = q.Known == protocol.KnownLatest
	s.Host.DisableBuilds() // a view of each date would take more memory than there is for views
	dates := make([]queryDate, len(q.Dates))
	for i := range dates {
		known := limitOf(q.Single(i).KnownAt)
		dates[i] = queryDate{q.Dates[i], known, known}
	}
	return s.beginTimeline(dates, len(s.members))
}

// needSweep gives a query at a single date a sweep without tiles, for its cross-sections.
func (u *universe) needSweep() {
	if u.sweep == nil {
		u.beginTimeline(nil, 0)
	}
}

func (u *universe) endTimeline() {
	if u.timeline != nil {
		u.timeline.root.release()
	}
	u.timeline, u.sweep, u.manyDates = nil, nil, false
}

// moveTo makes a date the current one. Dates must be visited in order.
func (t *timeline) moveTo(date int) {
	if t.now = date; date < t.end {
		return
	}
	t.root.endTile()
	length := (t.memory.limit - t.memory.tiles) / max(t.dateBytes, 1) / pageDates * pageDates
	length = min(max(length, pageDates), maxTile)
	left := len(t.dates) - date
	tiles := (left + length - 1) / length
	length = (left + tiles - 1) / tiles // so that the last tile is not short
	t.first, t.end, t.dateBytes = date, date+1, 0
	for !t.sparse && t.end < date+length && t.dates[t.end].follows(t.dates[t.end-1]) {
		t.end++
	}
	t.wholeDays = !slices.ContainsFunc(t.tile(), func(q queryDate) bool { return q.divides(q.known) || q.divides(q.ownKnown) })
}

// tile returns the dates of the current tile.
func (t *timeline) tile() []queryDate { return t.dates[t.first:t.end] }

// knownIn returns the latest declare date of a table at a date.
func (s *sweep) knownIn(slot int, date *queryDate) int64 {
	if slot == s.own {
		return date.ownKnown
	}
	return date.known
}

// appears returns the first date of the tile that sees a report date and a declare date of a table.
// It is 0 if all dates do, or none.
func (s *sweep) appears(slot int, date, known int64) int {
	tile := s.tile()
	sees := func(k int) bool { return date <= tile[k].at && known <= s.knownIn(slot, &tile[k]) }
	if sees(0) || !sees(len(tile)-1) {
		return 0
	}
	return sort.Search(len(tile), sees)
}
