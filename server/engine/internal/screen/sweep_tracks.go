package screen

import (
	"math/bits"
	"runtime"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// track is what the dates of a tile see of one series. All columns share it, and each part is found
// when the first of them needs it. A set of dates has a bit for each; that of date 0 means nothing.
type track struct {
	reports  []positionRun // those that are current at some date, newest first
	count    int           // of these reports
	current  []uint8       // by date: which of them it is, or count if there is none; empty = not found yet
	restated expr.Bits     // daily: a report appears on or before the day of the previous current one
	midDay   bool          // daily: some date does not see to the end of the day of its current report

	filings, late, splits expr.Bits
	hasFilings, hasLate   bool
	splitColumn           int // of splits, plus 1

	days     []int32 // of the reports from firstDay on
	firstDay int32   // a position
}

// positionRun is adjacent positions of a series.
type positionRun struct{ first, length int32 }

// add appends an older report.
func (t *track) add(position int) {
	t.count++
	if n := len(t.reports); n > 0 && int(t.reports[n-1].first+t.reports[n-1].length) == position {
		t.reports[n-1].length++
		return
	}
	t.reports = append(t.reports, positionRun{int32(position), 1})
}

// endAt says that a date and all earlier ones have no current report.
func (t *track) endAt(date int) {
	for k := range date + 1 {
		t.current[k] = uint8(t.count)
	}
}

// tableTracks is the tracks of a table, by the rows of a sweep.
type tableTracks struct {
	rows  []*track
	dates []int64        // scratch, as ends is
	ends  [maxTile]int64 // by date: the end of the day of the current report
}

func (t *tableTracks) endTile() {
	for _, of := range t.rows {
		if of != nil {
			*of = track{reports: of.reports[:0], current: of.current[:0], days: of.days[:0]}
		}
	}
}

func union(a, b expr.Bits) expr.Bits {
	for i := range a {
		a[i] |= b[i]
	}
	return a
}

// next returns the first date of a set after another one, or else the end of the tile.
func (t *timeline) next(dates *expr.Bits, after int) int {
	for from := after + 1; from < t.end-t.first; from = from&^63 + 64 {
		if word := dates[from/64] >> (from % 64); word != 0 {
			return from + bits.TrailingZeros64(word)
		}
	}
	return t.end - t.first
}

func (s *sweep) trackOf(slot int, number uint32) *track {
	all, row := s.tracks[slot], int(s.rowOf(number))
	if all == nil {
		all = new(tableTracks)
		put(&s.tracks, slot, all)
	}
	if all.rows = grown(all.rows, max(row+1-len(all.rows), 0)); all.rows[row] == nil {
		all.rows[row] = new(track)
	}
	return all.rows[row]
}

// track returns a track with its current reports.
func (s *sweep) track(u *universe, slot int, number uint32) *track {
	t, tile := s.trackOf(slot, number), s.tile()
	if len(t.current) > 0 {
		return t
	}
	t.current = sized(t.current, len(tile))
	d, all := u.table(slot), s.tracks[slot]
	of := u.openSeries(d, number)
	if !of.Exists() {
		t.endAt(len(tile) - 1)
		return t
	}
	daily := u.rules(d).daily
	regular := daily && of.Regular(0, of.Len())
	if !regular || !s.locateRegular(t, d, of, all) {
		s.locate(t, d, of, all)
	}
	for k := len(tile) - 1; daily && k >= 0 && int(t.current[k]) < t.count; k-- {
		t.midDay = t.midDay || all.ends[k] > min(tile[k].at, tile[k].known, tile[k].ownKnown)
	}
	if daily && !regular {
		t.restated = s.appearances(slot, of, func(k int) int64 {
			if int(t.current[k]) == t.count {
				return series.Earliest
			}
			return all.ends[k]
		})
	}
	of.Release()
	bytes := int(unsafe.Sizeof(*t)) + len(tile) + bytesOf(t.reports)
	s.take(u, bytes)
	s.dateBytes += bytes/len(tile) + 1
	return t
}

// locate finds the current reports, from the last date back. A report that a date does not see is
// seen by no earlier one.
func (s *sweep) locate(t *track, d *datedTable, of series.Cursor, all *tableTracks) {
	runtime.KeepAlive(of.Preload())
	tile, filter, position := s.tile(), d.filter, noReport
	var r series.Report
	var end int64
	for k := len(tile) - 1; k >= 0; k-- {
		at, known := tile[k].at, s.knownIn(d.slot, &tile[k])
		if position == noReport || r.Date > at || r.KnownFrom() > known {
			next := filter.Types == nil && !filter.NoTypes && position+1 < of.Len() // mostly it is the next one
			if position++; next {
				r = of.Report(position)
			}
			if !next || r.Date > at || r.KnownFrom() > known {
				filter.HasKnown, filter.Known = true, known
				if position = of.NewestFrom(of.SearchNear(at, position), &filter, series.Earliest); position == noReport {
					t.endAt(k)
					return
				}
				r = of.Report(position)
			}
			t.add(position)
			end = endOfDay(dayOf(r.Date))
		}
		t.current[k], all.ends[k] = uint8(t.count-1), end
	}
}

// locateRegular is locate for a regular series, from its report dates alone. It reports false if
// the times of declarations matter, or if the dates are too far apart for that to pay.
func (s *sweep) locateRegular(t *track, d *datedTable, of series.Cursor, all *tableTracks) bool {
	const maxReportsPerDate = 32
	tile, types := s.tile(), d.filter
	limit := func(k int) int64 { return min(tile[k].at, s.knownIn(d.slot, &tile[k])) }
	newest, end := of.Search(tile[len(tile)-1].at), min(of.Search(limit(0))+1, of.Len())
	if types.HasKnown = false; !s.wholeDays || newest >= end || end-newest > maxReportsPerDate*len(tile) || !types.Passes(of.Report(0)) {
		return false
	}
	all.dates = sized(all.dates, end-newest)
	of.Dates(all.dates, newest)
	for k, i, added := len(tile)-1, 0, -1; k >= 0; k-- {
		for to := limit(k); all.dates[i] > to; {
			if i++; i == len(all.dates) {
				t.endAt(k)
				return true
			}
		}
		if i != added {
			t.add(newest + i)
		}
		t.current[k], all.ends[k], added = uint8(t.count-1), endOfDay(dayOf(all.dates[i])), i
	}
	return true
}

// daysOf returns the days of a run's reports. The windows of a tile mostly read the same ones.
func (s *sweep) daysOf(u *universe, d *datedTable, r *stepRun) []int32 {
	t := s.trackOf(d.slot, r.subject)
	if r.position < t.firstDay || r.position > t.firstDay+int32(len(t.days)) || len(t.days) > 2*maxTile {
		t.firstDay, t.days = r.position, t.days[:0]
	}
	have, from := len(t.days), int(r.position-t.firstDay)
	if more := from + int(r.length) - have; more > 0 {
		all, before := s.tracks[d.slot], cap(t.days)
		all.dates, t.days = sized(all.dates, more), grown(t.days, more)
		u.withSeries(d, r.subject, func(of series.Cursor) { of.Dates(all.dates, int(t.firstDay)+have) })
		for i, date := range all.dates {
			t.days[have+i] = int32(dayOf(date))
		}
		s.take(u, 4*(cap(t.days)-before))
	}
	return t.days[from:][:r.length]
}

// appearances returns the dates k at which a report appears that is dated up to bound(k - 1).
func (s *sweep) appearances(slot int, of series.Cursor, bound func(k int) int64) (dates expr.Bits) {
	for i := of.Search(s.dates[s.end-1].at); i < of.Len(); i++ {
		r := of.Report(i)
		if k := s.appears(slot, r.Date, r.KnownFrom()); k > 0 && r.Date <= bound(k-1) {
			dates.Set(k)
		}
	}
	return dates
}

// filings returns the dates at which any report of a series appears.
func (s *sweep) filings(u *universe, slot int, number uint32) expr.Bits {
	t := s.trackOf(slot, number)
	if !t.hasFilings {
		t.hasFilings = true
		u.withSeries(u.table(slot), number, func(of series.Cursor) {
			t.filings = s.appearances(slot, of, func(int) int64 { return series.Latest })
		})
	}
	return t.filings
}

// lateReports returns the dates at which a report appears whose whole day the previous date saw.
func (s *sweep) lateReports(u *universe, slot int, number uint32) expr.Bits {
	t, tile := s.trackOf(slot, number), s.tile()
	if !t.hasLate {
		t.hasLate = true
		u.withSeries(u.table(slot), number, func(of series.Cursor) {
			t.late = s.appearances(slot, of, func(k int) int64 { return min(tile[k].at, s.knownIn(slot, &tile[k])) })
		})
	}
	return t.late
}

// splitDates returns the dates at which the splits that adjust a subject's column may change.
func (s *sweep) splitDates(u *universe, c *sweptColumn, number uint32) (dates expr.Bits) {
	for _, from := range c.splits {
		t := s.trackOf(from.slot, number)
		if t.splitColumn != from.column+1 {
			t.splitColumn, t.splits = from.column+1, expr.Bits{}
			u.withSeries(u.table(from.slot), number, func(of series.Cursor) { t.splits = s.findSplits(from, of) })
		}
		dates = union(dates, t.splits)
	}
	return dates
}

// findSplits returns the dates that first see the day of a split, or any report of that day, which
// may correct its ratio.
func (s *sweep) findSplits(from splitSource, of series.Cursor) (dates expr.Bits) {
	var buffer [expr.BlockSize]float64
	first := of.Search(endOfDay(dayOf(s.dates[s.end-1].at)))
	for ; first < of.Len() && of.Shape().Index(from.column) >= 0; first += len(buffer) {
		ratios := buffer[:min(len(buffer), of.Len()-first)]
		of.Column(ratios, from.column, first)
		for i, ratio := range ratios {
			if !(ratio > 0) || ratio == 1 {
				continue
			}
			start := protocol.DayStart(of.Date(first + i))
			dates.Set(s.appears(from.slot, start, series.Earliest))
			for row := of.Search(endOfDay(dayOf(start))); row < of.Len() && of.Date(row) >= start; row++ {
				dates.Set(s.appears(from.slot, start, of.Report(row).KnownFrom()))
			}
		}
	}
	return dates
}
