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

// Date is the limits of a query at one of its dates, as in Point. series.Latest is no limit.
type Date struct{ At, Known, OwnKnown int64 }

// Follows reports whether a date sees everything that another one does.
func (d Date) Follows(before Date) bool {
	return d.At >= before.At && d.Known >= before.Known && d.OwnKnown >= before.OwnKnown && before.At >= protocol.MinTime && d.At <= protocol.MaxTime
}

// divides reports whether a limit of declare dates lies inside a day that the date may see.
func (d Date) divides(known int64) bool {
	return known < d.At+protocol.SecondsPerDay && (known+1)%protocol.SecondsPerDay != 0
}

// MaxTile is the maximum number of dates in a Tile.
const MaxTile = expr.BlockSize

// Tile is consecutive dates of a query, each of which follows the previous date. Its methods find
// what these dates see of a series. They use the report types of a Reader, but not its limits.
type Tile struct {
	dates     []Date
	wholeDays bool // no date knows only a part of a day that it sees

	regular regularTrack

	reportDates []int64        // scratch
	ends        [MaxTile]int64 // scratch: by date, the end of the day of the current report
}

// regularTrack is the last track that locateRegular has found. The subjects of a market mostly have
// the same report dates, and so the same track.
type regularTrack struct {
	track       Track   // its positions are indexes of reportDates
	reportDates []int64 // empty = there is no track
}

// Begin sets the dates. The tracks of the previous dates must be reset.
func (t *Tile) Begin(dates []Date) {
	t.dates, t.regular.reportDates = dates, t.regular.reportDates[:0]
	t.wholeDays = !slices.ContainsFunc(dates, func(d Date) bool { return d.divides(d.Known) || d.divides(d.OwnKnown) })
}

// Len returns the number of dates.
func (t *Tile) Len() int { return len(t.dates) }

// Locate finds the current reports of a track, unless it has them. It returns the bytes of memory
// that the track has gained.
func (t *Tile) Locate(r *Reader, track *Track) int {
	tile := t.dates
	if len(track.Current) > 0 {
		return 0
	}
	track.Current = buffers.Sized(track.Current, len(tile))
	d := r.Table(track.slot)
	of := d.open(track.number)
	if !of.Exists() {
		track.endAt(len(tile) - 1)
		return 0
	}
	daily := d.Rules().Daily
	regular := daily && of.Regular(0, of.Len())
	if !regular || !t.locateRegular(track, d, of) {
		t.locate(track, d, of)
		track.MidDay = daily && t.endsMidDay(track)
	}
	if daily && !regular {
		track.Restated = t.appearances(track, of, func(k int) int64 {
			if int(track.Current[k]) == track.Count {
				return series.Earliest
			}
			return t.ends[k]
		})
	}
	of.Release()
	return int(unsafe.Sizeof(*track)) + len(tile) + buffers.Bytes(track.reports)
}

// endsMidDay returns Track.MidDay from t.ends.
func (t *Tile) endsMidDay(track *Track) bool {
	for k := len(t.dates) - 1; k >= 0 && int(track.Current[k]) < track.Count; k-- {
		if date := &t.dates[k]; t.ends[k] > min(date.At, date.Known, date.OwnKnown) {
			return true
		}
	}
	return false
}

// locate finds the current reports, from the last date back. A report that a date does not see is
// seen by no earlier one.
func (t *Tile) locate(track *Track, d *Table, of series.Cursor) {
	runtime.KeepAlive(of.Preload())
	tile, filter, position := t.dates, d.Filter, noReport
	var r series.Report
	var end int64
	for k := len(tile) - 1; k >= 0; k-- {
		at, known := tile[k].At, track.knownAt(&tile[k])
		if position == noReport || r.Date > at || r.KnownFrom() > known {
			next := filter.Types == nil && !filter.NoTypes && position+1 < of.Len() // mostly it is the next one
			if position++; next {
				r = of.Report(position)
			}
			if !next || r.Date > at || r.KnownFrom() > known {
				filter.HasKnown, filter.Known = true, known
				if position = of.NewestFrom(of.SearchNear(at, position), &filter, series.Earliest); position == noReport {
					track.endAt(k)
					return
				}
				r = of.Report(position)
			}
			track.add(position)
			end = EndOfDay(DayOf(r.Date))
		}
		track.Current[k], t.ends[k] = uint8(track.Count-1), end
	}
}

// locateRegular is locate for a regular series, from its report dates alone. It reports false if
// the times of declarations matter, or if the dates are too far apart for that to pay.
func (t *Tile) locateRegular(track *Track, d *Table, of series.Cursor) bool {
	const maxReportsPerDate = 32
	tile, types := t.dates, d.Filter
	newest, end := of.Search(tile[len(tile)-1].At), min(of.Search(track.limitAt(&tile[0]))+1, of.Len())
	if types.HasKnown = false; !t.wholeDays || newest >= end || end-newest > maxReportsPerDate*len(tile) || !types.Passes(of.Report(0)) {
		return false
	}
	t.reportDates = buffers.Sized(t.reportDates, end-newest)
	of.Dates(t.reportDates, newest)
	last := &t.regular
	if last.track.own != track.own || !slices.Equal(last.reportDates, t.reportDates) {
		last.track.Reset()
		last.track.own, last.track.Current = track.own, buffers.Sized(last.track.Current, len(tile))
		t.matchDates(&last.track)
		last.track.MidDay = t.endsMidDay(&last.track)
		last.reportDates = append(last.reportDates[:0], t.reportDates...)
	}
	track.copyCurrent(&last.track, newest)
	return true
}

// matchDates finds the current reports among t.reportDates.
func (t *Tile) matchDates(track *Track) {
	for k, i, added := len(t.dates)-1, 0, -1; k >= 0; k-- {
		for to := track.limitAt(&t.dates[k]); t.reportDates[i] > to; {
			if i++; i == len(t.reportDates) {
				track.endAt(k)
				return
			}
		}
		if i != added {
			track.add(i)
		}
		track.Current[k], t.ends[k], added = uint8(track.Count-1), EndOfDay(DayOf(t.reportDates[i])), i
	}
}

// appears returns the first date of the tile that sees a report date and a declare date of a table.
// It is 0 if all dates do, or none.
func (t *Tile) appears(track *Track, date, known int64) int {
	tile := t.dates
	sees := func(k int) bool { return date <= tile[k].At && known <= track.knownAt(&tile[k]) }
	if sees(0) || !sees(len(tile)-1) {
		return 0
	}
	return sort.Search(len(tile), sees)
}

// appearances returns the dates k at which a report appears that is dated up to bound(k - 1).
func (t *Tile) appearances(track *Track, of series.Cursor, bound func(k int) int64) (dates expr.Bits) {
	date, first := int64(series.NoDate), 0
	for i := of.Search(t.dates[len(t.dates)-1].At); i < of.Len(); i++ {
		r := of.Report(i)
		if k := t.appears(track, r.Date, r.KnownFrom()); k > 0 && r.Date <= bound(k-1) {
			dates.Set(k)
		}
		if r.Date != date {
			date, first = r.Date, i
		} else if i-first >= series.FewVersions { // the versions in between appear together with r
			i = of.DeclaredBy(i, t.knownBefore(track, r.Declare)) - 1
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

// Filings returns the dates at which any report of a series appears.
func (t *Tile) Filings(r *Reader, track *Track) expr.Bits {
	if !track.hasFilings {
		track.hasFilings = true
		r.Table(track.slot).WithSeries(track.number, func(of series.Cursor) {
			track.filings = t.appearances(track, of, func(int) int64 { return series.Latest })
		})
	}
	return track.filings
}

// LateReports returns the dates at which a report appears whose whole day the previous date saw.
func (t *Tile) LateReports(r *Reader, track *Track) expr.Bits {
	tile := t.dates
	if !track.hasLate {
		track.hasLate = true
		r.Table(track.slot).WithSeries(track.number, func(of series.Cursor) {
			track.late = t.appearances(track, of, func(k int) int64 { return min(tile[k].At, track.knownAt(&tile[k])) })
		})
	}
	return track.late
}

// SplitDates returns the dates at which the splits in a column of ratios may change.
func (t *Tile) SplitDates(r *Reader, track *Track, column int) expr.Bits {
	if track.splitColumn != column+1 {
		track.splitColumn, track.splits = column+1, expr.Bits{}
		r.Table(track.slot).WithSeries(track.number, func(of series.Cursor) { track.splits = t.findSplits(track, column, of) })
	}
	return track.splits
}

// findSplits returns the dates that first see the day of a split, or any report of that day, which
// may correct its ratio.
func (t *Tile) findSplits(track *Track, column int, of series.Cursor) (dates expr.Bits) {
	for position := range of.SplitReports(column, of.Search(EndOfDay(DayOf(t.dates[len(t.dates)-1].At)))) {
		r := of.Report(position)
		dates.Set(t.appears(track, protocol.DayStart(r.Date), series.Earliest))
		dates.Set(t.appears(track, protocol.DayStart(r.Date), r.KnownFrom()))
	}
	return dates
}

// Days returns the days of a piece's reports, and the bytes of memory that its track has gained.
// The windows of a tile mostly read the same ones.
func (t *Tile) Days(d *Table, track *Track, p *Piece) (days []int32, bytes int) {
	if p.position < track.firstDay || p.position > track.firstDay+int32(len(track.days)) || len(track.days) > 2*MaxTile {
		track.firstDay, track.days = p.position, track.days[:0]
	}
	have, from := len(track.days), int(p.position-track.firstDay)
	if more := from + int(p.length) - have; more > 0 {
		before := cap(track.days)
		t.reportDates, track.days = buffers.Sized(t.reportDates, more), buffers.Grown(track.days, more)
		d.WithSeries(p.subject, func(of series.Cursor) { of.Dates(t.reportDates, int(track.firstDay)+have) })
		for i, date := range t.reportDates {
			track.days[have+i] = int32(DayOf(date))
		}
		bytes = 4 * (cap(track.days) - before)
	}
	return track.days[from:][:p.length], bytes
}
