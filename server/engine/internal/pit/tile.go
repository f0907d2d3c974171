package pit

import (
	"runtime"
	"slices"
	"sort"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file serves queries at many dates, such as backtests. A Tile is up to MaxTile dates in
// ascending order. For one series, it finds the current report at all dates in one pass, and the
// dates at which something else changes: a report is restated, or a split occurs. Between such
// dates, the caller can reuse a value, or slide a window (slider.go).
//
// "Date" alone means a date of the tile, and k is its index. A date sees a report if both the
// report date and the declare date are within the date's limits. Dates are ordered oldest first,
// whereas positions are ordered newest first.

// cutsDay reports whether a limit on declare dates falls in the middle of a day whose reports d may
// see. Whether d sees a report of that day then depends on the time of its declaration.
func cutsDay(d *asof.Date, known int64) bool {
	atEndOfDay := (known+1)%protocol.SecondsPerDay == 0
	return known < d.At+protocol.SecondsPerDay && !atEndOfDay
}

// MaxTile is the maximum number of dates in a Tile.
const MaxTile = expr.BlockSize

// Tile is a sequence of dates of a query, each of which follows the previous date. Its methods
// compute what these dates see of a series, and store the results in a Track. They use the report
// types of a Reader, but ignore its limits.
type Tile struct {
	dates []asof.Date
	// wholeDays is true if cutsDay is false for all limits of all dates.
	wholeDays bool

	regular regularTrack

	// reportDates is a buffer for the dates of a range of reports.
	reportDates []int64
	// dayEnds[k] is the last second of the day of the report that is current at date k. It belongs
	// to the track that was computed last.
	dayEnds [MaxTile]int64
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
func (t *Tile) Begin(dates []asof.Date) {
	t.dates = dates
	t.regular.reportDates = t.regular.reportDates[:0]
	t.wholeDays = !slices.ContainsFunc(dates, func(d asof.Date) bool {
		return cutsDay(&d, d.Known) || cutsDay(&d, d.OwnKnown)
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
		// A regular series cannot have restated reports. In any other series, a restatement is a
		// report that appears late: it is dated on or before the day of the report that was current
		// until then.
		track.Restated = t.appearances(track, table, cursor, func(k int) int64 {
			if !track.hasReportAt(k) {
				return series.Earliest
			}
			return t.dayEnds[k]
		})
	}
	cursor.Release()
	return int(unsafe.Sizeof(*track)) + len(dates) + buffers.Bytes(track.reports)
}

// endsMidDay computes Track.MidDay. It requires that t.dayEnds belongs to the track.
func (t *Tile) endsMidDay(track *Track) bool {
	for k := len(t.dates) - 1; k >= 0 && track.hasReportAt(k); k-- {
		if date := &t.dates[k]; t.dayEnds[k] > min(date.At, date.Known, date.OwnKnown) {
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
	// position, r and dayEnd describe the current report of the date that was handled last. That
	// report stays current until an earlier date no longer sees it.
	position := noReport
	var r series.Report
	var dayEnd int64
	for k := len(dates) - 1; k >= 0; k-- {
		at, known := dates[k].At, track.knownAt(&dates[k])
		if position == noReport || r.Date > at || filter.KnownFrom(r) > known {
			// Usually the next older report is the current report, so try it before searching. At
			// first, position is noReport, which is -1, so the next position is 0.
			tryNext := filter.Types == nil && !filter.NoTypes && position+1 < cursor.Len()
			position++
			if tryNext {
				r = cursor.Report(position)
			}
			if !tryNext || r.Date > at || filter.KnownFrom(r) > known {
				filter.HasKnown, filter.Known = true, known
				position = cursor.NewestFrom(cursor.SearchNear(at, position), &filter, series.Earliest)
				if position == noReport {
					track.endAt(k)
					return
				}
				r = cursor.Report(position)
			}
			track.add(position)
			dayEnd = EndOfDay(DayOf(r.Date))
		}
		track.Current[k] = uint8(track.Count - 1)
		t.dayEnds[k] = dayEnd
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
	// Recompute the cached track unless the previous subject had the same report dates.
	cached := &t.regular
	if cached.track.ownTable != track.ownTable || !slices.Equal(cached.reportDates, t.reportDates) {
		cached.track.Reset()
		cached.track.ownTable = track.ownTable
		cached.track.Current = buffers.Sized(cached.track.Current, len(dates))
		t.matchDates(&cached.track)
		cached.track.MidDay = t.endsMidDay(&cached.track)
		cached.reportDates = append(cached.reportDates[:0], t.reportDates...)
	}
	track.copyCurrent(&cached.track, newest)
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
		t.dayEnds[k] = EndOfDay(DayOf(t.reportDates[i]))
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

// appearances returns the set of dates at which a report appears, which means that the date sees
// the report and the previous date does not. At date k, it counts only reports whose report date is
// at most bound(k-1).
func (t *Tile) appearances(track *Track, table *Table, cursor series.Cursor,
	bound func(k int) int64) (dates expr.Bits) {
	// The versions of a report are its declarations, which have the same report date and adjacent
	// positions. reportDate is the date of the report that the loop has reached, and firstVersion
	// is the position of that report's first version.
	reportDate, firstVersion := int64(series.NoDate), 0
	for i := cursor.Search(t.dates[len(t.dates)-1].At); i < cursor.Len(); i++ {
		r := cursor.Report(i)
		k := t.firstDateSeeing(track, r.Date, table.Filter.KnownFrom(r))
		if k > 0 && r.Date <= bound(k-1) {
			dates.Set(k)
		}
		if r.Date != reportDate {
			reportDate, firstVersion = r.Date, i
		} else if i-firstVersion >= series.FewVersions {
			// This report date has many versions. Skip those that appear at the same date as r,
			// because they would set the same bit.
			i = cursor.DeclaredBy(i, t.knownBefore(track, r.Declare)) - 1
		}
	}
	return dates
}

// knownBefore returns the latest of the tile's limits on declare dates that hides a report with the
// given declare date. It returns series.NoDate if no limit hides the report.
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
			track.filings = t.appearances(track, r.Table(track.slot), cursor, func(int) int64 { return series.Latest })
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
			track.late = t.appearances(track, r.Table(track.slot), cursor, func(k int) int64 {
				return min(dates[k].At, track.knownAt(&dates[k]))
			})
		})
	}
	return track.late
}

// SplitDates returns the set of dates at which the subject's splits may change. column holds the
// ratios in the track's table.
func (t *Tile) SplitDates(r *Reader, track *Track, column int) expr.Bits {
	if !track.hasSplits || track.splitColumn != column {
		track.hasSplits = true
		track.splitColumn = column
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
	for position := range cursor.SplitReports(column, cursor.Search(EndOfDay(lastDay)), cursor.Len()) {
		r := cursor.Report(position)
		// A split applies from the start of its day. The first call finds the date that reaches
		// this day, and the second call finds the date that also knows of the report. If nothing
		// changes within the tile, they set bit 0, which has no meaning.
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
	cached := len(track.days)
	offset := int(p.position - track.daysFrom)
	if lacking := offset + int(p.length) - cached; lacking > 0 {
		oldCapacity := cap(track.days)
		t.reportDates = buffers.Sized(t.reportDates, lacking)
		track.days = buffers.Grown(track.days, lacking)
		table.WithSeries(p.subject, func(cursor series.Cursor) { cursor.Dates(t.reportDates, int(track.daysFrom)+cached) })
		for i, date := range t.reportDates {
			track.days[cached+i] = int32(DayOf(date))
		}
		const bytesPerDay = 4
		bytes = bytesPerDay * (cap(track.days) - oldCapacity)
	}
	return track.days[offset:][:p.length], bytes
}
