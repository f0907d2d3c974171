package pit

import (
	"runtime"
	"slices"
	"sort"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Date holds the limits of a query at one of its dates, in seconds. The fields mean the same as in
// Point, and series.Latest means no limit.
type Date struct{ At, Known, OwnKnown int64 }

// Follows reports whether d may follow the date before in a Tile: d sees everything that before
// sees, and both limits At lie in the supported range of times.
func (d Date) Follows(before Date) bool {
	return d.At >= before.At && d.Known >= before.Known && d.OwnKnown >= before.OwnKnown &&
		before.At >= protocol.MinTime && d.At <= protocol.MaxTime
}

// cutsDay reports whether known, a limit on declare dates, falls in the middle of a day whose
// reports d may see.
func (d Date) cutsDay(known int64) bool {
	return known < d.At+protocol.SecondsPerDay && (known+1)%protocol.SecondsPerDay != 0
}

// MaxTile is the maximum number of dates in a Tile.
const MaxTile = expr.BlockSize

// Tile is a sequence of dates of a query, each of which follows the previous date. Its methods
// compute what these dates see of a series, and store the results in a Track. They use the report
// types of a Reader, but ignore its limits.
type Tile struct {
	dates []Date
	// wholeDays is true if no date has a limit on declare dates that cuts a day which the date
	// sees.
	wholeDays bool

	regular regularTrack

	// reportDates is a buffer for the dates of a range of reports.
	reportDates []int64
	// ends holds, for each date, the last second of the day of its current report in the track that
	// was computed last.
	ends [MaxTile]int64
}

// regularTrack caches the last track that locateRegular has computed. The subjects of a market
// mostly have the same report dates, and therefore the same track.
type regularTrack struct {
	// The positions in track are indexes into reportDates.
	track Track
	// reportDates is empty if no track is cached.
	reportDates []int64
}

// Begin sets the dates of the tile. The caller must reset all tracks that were computed for the
// previous dates.
func (t *Tile) Begin(dates []Date) {
	t.dates = dates
	t.regular.reportDates = t.regular.reportDates[:0]
	t.wholeDays = !slices.ContainsFunc(dates, func(d Date) bool {
		return d.cutsDay(d.Known) || d.cutsDay(d.OwnKnown)
	})
}

// Len returns the number of dates.
func (t *Tile) Len() int { return len(t.dates) }

// Locate finds the current report of a track at each date, unless the track has them already. It
// returns the number of bytes by which the track has grown.
func (t *Tile) Locate(r *Reader, track *Track) int {
	dates := t.dates
	if len(track.Current) > 0 {
		return 0
	}
	track.Current = buffers.Sized(track.Current, len(dates))
	table := r.Table(track.slot)
	cursor := table.open(track.number)
	if !cursor.Exists() {
		track.endAt(len(dates) - 1)
		return 0
	}
	daily := table.Rules().Daily
	regular := daily && cursor.Regular(0, cursor.Len())
	located := regular && t.locateRegular(track, table, cursor)
	if !located {
		t.locateAny(track, table, cursor)
		track.MidDay = daily && t.endsMidDay(track)
	}
	if daily && !regular {
		track.Restated = t.appearances(track, cursor, func(k int) int64 {
			if int(track.Current[k]) == track.Count {
				return series.Earliest
			}
			return t.ends[k]
		})
	}
	cursor.Release()
	return int(unsafe.Sizeof(*track)) + len(dates) + buffers.Bytes(track.reports)
}

// endsMidDay computes Track.MidDay. It requires that t.ends belongs to the track.
func (t *Tile) endsMidDay(track *Track) bool {
	for k := len(t.dates) - 1; k >= 0 && int(track.Current[k]) < track.Count; k-- {
		if date := &t.dates[k]; t.ends[k] > min(date.At, date.Known, date.OwnKnown) {
			return true
		}
	}
	return false
}

// locateAny finds the current reports in any series. It goes from the last date to the first, and
// never has to look at newer positions again, because a report that one date does not see is hidden
// from all earlier dates too.
func (t *Tile) locateAny(track *Track, table *Table, cursor series.Cursor) {
	// KeepAlive prevents the compiler from removing the reads that warm the processor's cache.
	runtime.KeepAlive(cursor.Preload())
	dates := t.dates
	filter := table.Filter
	position := noReport
	var r series.Report
	var end int64
	for k := len(dates) - 1; k >= 0; k-- {
		at, known := dates[k].At, track.knownAt(&dates[k])
		if position == noReport || r.Date > at || r.KnownFrom() > known {
			// Usually the next older report is the current report, so try it before searching.
			tryNext := filter.Types == nil && !filter.NoTypes && position+1 < cursor.Len()
			position++
			if tryNext {
				r = cursor.Report(position)
			}
			if !tryNext || r.Date > at || r.KnownFrom() > known {
				filter.HasKnown, filter.Known = true, known
				position = cursor.NewestFrom(cursor.SearchNear(at, position), &filter, series.Earliest)
				if position == noReport {
					track.endAt(k)
					return
				}
				r = cursor.Report(position)
			}
			track.add(position)
			end = EndOfDay(DayOf(r.Date))
		}
		track.Current[k] = uint8(track.Count - 1)
		t.ends[k] = end
	}
}

// locateRegular finds the current reports in a regular series from its report dates alone. It
// returns false, and leaves the track unchanged, if the times of declarations matter, if the dates
// see no report, or if the dates are so far apart that reading all report dates would cost more
// than searching.
func (t *Tile) locateRegular(track *Track, table *Table, cursor series.Cursor) bool {
	const maxReportsPerDate = 32
	dates := t.dates
	// The current reports lie at the positions [newest, end).
	newest := cursor.Search(dates[len(dates)-1].At)
	end := min(cursor.Search(track.limitAt(&dates[0]))+1, cursor.Len())
	if !t.wholeDays || newest >= end || end-newest > maxReportsPerDate*len(dates) {
		return false
	}
	// A regular series has a single report type, so one report says whether the filter accepts
	// that type.
	types := table.Filter
	types.HasKnown = false
	if !types.Passes(cursor.Report(0)) {
		return false
	}
	t.reportDates = buffers.Sized(t.reportDates, end-newest)
	cursor.Dates(t.reportDates, newest)
	last := &t.regular
	if last.track.ownTable != track.ownTable || !slices.Equal(last.reportDates, t.reportDates) {
		last.track.Reset()
		last.track.ownTable = track.ownTable
		last.track.Current = buffers.Sized(last.track.Current, len(dates))
		t.matchDates(&last.track)
		last.track.MidDay = t.endsMidDay(&last.track)
		last.reportDates = append(last.reportDates[:0], t.reportDates...)
	}
	track.copyCurrent(&last.track, newest)
	return true
}

// matchDates finds the current report of each date among t.reportDates, by merging both lists from
// their newest ends.
func (t *Tile) matchDates(track *Track) {
	// i is the index of the current report, and added is the last index that was added to the
	// track.
	i, added := 0, -1
	for k := len(t.dates) - 1; k >= 0; k-- {
		to := track.limitAt(&t.dates[k])
		for t.reportDates[i] > to {
			i++
			if i == len(t.reportDates) {
				track.endAt(k)
				return
			}
		}
		if i != added {
			track.add(i)
		}
		track.Current[k] = uint8(track.Count - 1)
		t.ends[k] = EndOfDay(DayOf(t.reportDates[i]))
		added = i
	}
}

// firstDateSeeing returns the index of the first date that sees a report with the given report date
// and declare date. It returns 0 if all dates see the report or none does, because nothing then
// changes within the tile.
func (t *Tile) firstDateSeeing(track *Track, date, known int64) int {
	dates := t.dates
	sees := func(k int) bool { return date <= dates[k].At && known <= track.knownAt(&dates[k]) }
	if sees(0) || !sees(len(dates)-1) {
		return 0
	}
	return sort.Search(len(dates), sees)
}

// appearances returns the set of dates k that are the first to see some report whose report date is
// at most bound(k-1).
func (t *Tile) appearances(track *Track, cursor series.Cursor, bound func(k int) int64) (dates expr.Bits) {
	// first is the position of the newest report with the report date in date.
	date, first := int64(series.NoDate), 0
	for i := cursor.Search(t.dates[len(t.dates)-1].At); i < cursor.Len(); i++ {
		r := cursor.Report(i)
		if k := t.firstDateSeeing(track, r.Date, r.KnownFrom()); k > 0 && r.Date <= bound(k-1) {
			dates.Set(k)
		}
		if r.Date != date {
			date, first = r.Date, i
		} else if i-first >= series.FewVersions {
			// This report date has many versions. Skip the versions that the same date of the tile
			// sees first.
			i = cursor.DeclaredBy(i, t.knownBefore(track, r.Declare)) - 1
		}
	}
	return dates
}

// knownBefore returns the tile's latest limit of declare dates before a time, or series.NoDate.
func (t *Tile) knownBefore(track *Track, declared int64) int64 {
	k := sort.Search(len(t.dates), func(k int) bool { return track.knownAt(&t.dates[k]) >= declared })
	if k == 0 {
		return series.NoDate
	}
	return track.knownAt(&t.dates[k-1])
}

// Filings returns the set of dates that are the first to see some report of the track's series.
func (t *Tile) Filings(r *Reader, track *Track) expr.Bits {
	if !track.hasFilings {
		track.hasFilings = true
		r.Table(track.slot).WithSeries(track.number, func(cursor series.Cursor) {
			track.filings = t.appearances(track, cursor, func(int) int64 { return series.Latest })
		})
	}
	return track.filings
}

// LateReports returns the set of dates that are the first to see a late report. A report is late if
// its report date was already within the limits of the previous date.
func (t *Tile) LateReports(r *Reader, track *Track) expr.Bits {
	dates := t.dates
	if !track.hasLate {
		track.hasLate = true
		r.Table(track.slot).WithSeries(track.number, func(cursor series.Cursor) {
			track.late = t.appearances(track, cursor, func(k int) int64 {
				return min(dates[k].At, track.knownAt(&dates[k]))
			})
		})
	}
	return track.late
}

// SplitDates returns the set of dates at which the subject's splits may change. column holds the
// ratios in the track's table.
func (t *Tile) SplitDates(r *Reader, track *Track, column int) expr.Bits {
	if track.splitColumn != column+1 {
		track.splitColumn = column + 1
		track.splits = expr.Bits{}
		r.Table(track.slot).WithSeries(track.number, func(cursor series.Cursor) {
			track.splits = t.findSplits(track, column, cursor)
		})
	}
	return track.splits
}

// findSplits returns the set of dates that are the first to see the day of a split, or to see any
// report of that day, because each such report may correct the ratio.
func (t *Tile) findSplits(track *Track, column int, cursor series.Cursor) (dates expr.Bits) {
	lastDay := DayOf(t.dates[len(t.dates)-1].At)
	for position := range cursor.SplitReports(column, cursor.Search(EndOfDay(lastDay))) {
		r := cursor.Report(position)
		dates.Set(t.firstDateSeeing(track, protocol.DayStart(r.Date), series.Earliest))
		dates.Set(t.firstDateSeeing(track, protocol.DayStart(r.Date), r.KnownFrom()))
	}
	return dates
}

// Days returns the days of a piece's reports, and the number of bytes by which the track has grown.
// The track caches the days, because the windows of a tile mostly read the same reports.
func (t *Tile) Days(table *Table, track *Track, p *Piece) (days []int32, bytes int) {
	// Start over if the piece does not continue the cached range, or if that range has grown too
	// long.
	outside := p.position < track.daysFrom || p.position > track.daysFrom+int32(len(track.days))
	if outside || len(track.days) > 2*MaxTile {
		track.daysFrom, track.days = p.position, track.days[:0]
	}
	have := len(track.days)
	from := int(p.position - track.daysFrom)
	if more := from + int(p.length) - have; more > 0 {
		before := cap(track.days)
		t.reportDates = buffers.Sized(t.reportDates, more)
		track.days = buffers.Grown(track.days, more)
		table.WithSeries(p.subject, func(cursor series.Cursor) { cursor.Dates(t.reportDates, int(track.daysFrom)+have) })
		for i, date := range t.reportDates {
			track.days[have+i] = int32(DayOf(date))
		}
		bytes = 4 * (cap(track.days) - before)
	}
	return track.days[from:][:p.length], bytes
}
