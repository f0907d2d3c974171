package screen

import (
	"math/bits"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// track is what the dates of a tile see of one series. All columns share it, and each part is found
// when the first of them needs it. A set of dates has a bit for each; that of date 0 means nothing.
type track struct {
	positions []int32   // of the current report, by date; empty = not found yet
	restated  expr.Bits // daily: a report appears on or before the day of the previous current one
	midDay    bool      // daily: some date does not see to the end of the day of its current report

	filings, late, splits expr.Bits
	hasFilings, hasLate   bool
	splitColumn           int // of splits, plus 1
}

// tableTracks is the tracks of a table, by the rows of a sweep.
type tableTracks struct {
	rows  []*track
	dates []int64 // scratch
}

func (t *tableTracks) endTile() {
	for _, of := range t.rows {
		if of != nil {
			*of = track{positions: of.positions[:0]}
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

// track returns a track with its positions.
func (s *sweep) track(u *universe, slot int, number uint32) *track {
	t, tile := s.trackOf(slot, number), s.tile()
	if len(t.positions) > 0 {
		return t
	}
	const positionBytes = 4
	s.take(u, positionBytes*len(tile))
	s.dateBytes += positionBytes
	t.positions = sized(t.positions, len(tile))
	for k := range t.positions {
		t.positions[k] = noReport
	}
	d := u.table(slot)
	of := u.openSeries(d, number)
	if !of.Exists() {
		return t
	}
	daily := u.rules(d).daily
	regular := daily && of.Regular(0, of.Len())
	var ends [maxTile]int64 // of the day of each current report
	if !regular || !s.locateRegular(t, d, of, &ends) {
		s.locate(t, d, of, &ends)
	}
	for k := 0; daily && k < len(tile); k++ {
		t.midDay = t.midDay || t.positions[k] != noReport && ends[k] > min(tile[k].at, tile[k].known, tile[k].ownKnown)
	}
	if daily && !regular {
		t.restated = s.appearances(slot, of, func(k int) int64 { return ends[k] })
	}
	of.Release()
	return t
}

// locate finds the current reports, from the last date back. A report that a date does not see is
// seen by no earlier one.
func (s *sweep) locate(t *track, d *datedTable, of series.Cursor, ends *[maxTile]int64) {
	tile, filter, position := s.tile(), d.filter, noReport
	var date, known int64
	for k := len(tile) - 1; k >= 0; k-- {
		filter.HasKnown, filter.Known = true, s.knownIn(d.slot, &tile[k])
		if position == noReport || date > tile[k].at || known > filter.Known {
			if position = of.NewestFrom(of.SearchNear(tile[k].at, position+1), &filter, series.Earliest); position == noReport {
				return
			}
			r := of.Report(position)
			date, known = r.Date, r.KnownFrom()
		}
		t.positions[k], ends[k] = int32(position), endOfDay(dayOf(date))
	}
}

// locateRegular is locate for a regular series, from its report dates alone. It reports false if
// the times of declarations matter, or if the dates are too far apart for that to pay.
func (s *sweep) locateRegular(t *track, d *datedTable, of series.Cursor, ends *[maxTile]int64) bool {
	const maxReportsPerDate = 32
	tile, types, all := s.tile(), d.filter, s.tracks[d.slot]
	limit := func(k int) int64 { return min(tile[k].at, s.knownIn(d.slot, &tile[k])) }
	newest, end := of.Search(tile[len(tile)-1].at), min(of.Search(limit(0))+1, of.Len())
	if types.HasKnown = false; newest >= end || end-newest > maxReportsPerDate*len(tile) || !types.Passes(of.Report(0)) {
		return false
	}
	for k := range tile {
		if known := s.knownIn(d.slot, &tile[k]); known < tile[k].at+protocol.SecondsPerDay && (known+1)%protocol.SecondsPerDay != 0 {
			return false
		}
	}
	all.dates = sized(all.dates, end-newest)
	of.Dates(all.dates, newest)
	for k, i := len(tile)-1, 0; k >= 0; k-- {
		for to := limit(k); all.dates[i] > to; {
			if i++; i == len(all.dates) {
				return true
			}
		}
		t.positions[k], ends[k] = int32(newest+i), endOfDay(dayOf(all.dates[i]))
	}
	return true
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
