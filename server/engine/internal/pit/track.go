package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
)

// Track records what the dates of a Tile see of one series. All columns of the series share the
// track, and the Tile computes each part at its first use.
//
// Dates are identified by their index in the tile, oldest first. A set of dates has bit k set if
// something changes between date k-1 and date k, so bit 0 has no meaning.
//
// For example, take four dates, of which the first sees no report, the next two see the report of
// March, and the last sees the report of June. Count is then 2, and Current is [2, 1, 1, 0].
type Track struct {
	// Tile.Locate sets the fields of this first group.

	// Count is the number of distinct reports that are current at some date.
	Count int
	// Current holds, for each date, the index of the current report among those reports, newest
	// first. The index is Count if the date has no current report.
	Current []uint8
	// Restated is the set of dates that first see a report dated on or before the day of the
	// previous date's current report. It is computed only for daily tables.
	Restated expr.Bits
	// MidDay is true if some date has a limit that lies within the day of its current report,
	// before the last second of that day. It is computed only for daily tables.
	MidDay bool
	// reports holds the positions of the Count reports, newest first.
	reports []positionRun

	// Follow sets these fields, which identify the series.
	slot     int
	number   uint32
	ownTable bool

	// These sets cache the results of Tile.Filings, Tile.LateReports and Tile.SplitDates.
	filings, late, splits expr.Bits
	// These flags tell which of the sets have been computed.
	hasFilings, hasLate, hasSplits bool
	// splitColumn is the column of ratios for which splits was computed.
	splitColumn int

	// days caches the results of Tile.Days: days[i] is the day of the report at the position
	// daysFrom+i.
	days     []int32
	daysFrom int32
}

// Follow sets the series of the track, which must stay the same until Reset. ownTable is true if
// Date.OwnKnown limits the table instead of Date.Known.
func (t *Track) Follow(slot int, number uint32, ownTable bool) {
	t.slot, t.number, t.ownTable = slot, number, ownTable
}

// Reset empties the track for the next tile, and keeps its memory.
func (t *Track) Reset() {
	*t = Track{reports: t.reports[:0], Current: t.Current[:0], days: t.days[:0]}
}

// knownAt returns the latest declare date that a date sees in the track's table.
func (t *Track) knownAt(date *asof.Date) int64 {
	if t.ownTable {
		return date.OwnKnown
	}
	return date.Known
}

// limitAt returns the latest report date that a date sees of a regular series. Such reports are
// known from their own days, so the earlier of the two limits decides.
func (t *Track) limitAt(date *asof.Date) int64 { return min(date.At, t.knownAt(date)) }

// hasReportAt reports whether date k has a current report.
func (t *Track) hasReportAt(k int) bool { return int(t.Current[k]) < t.Count }

// copyCurrent copies the current reports of another track, and adds shift to their positions.
func (t *Track) copyCurrent(from *Track, shift int) {
	t.Count, t.MidDay = from.Count, from.MidDay
	copy(t.Current, from.Current)
	for _, r := range from.reports {
		t.reports = append(t.reports, positionRun{r.first + int32(shift), r.length})
	}
}

// positionRun is a range of adjacent positions in a series.
type positionRun struct{ first, length int32 }

// add appends the position of a report, which must be older than the reports added so far.
func (t *Track) add(position int) {
	t.Count++
	if n := len(t.reports); n > 0 && int(t.reports[n-1].first+t.reports[n-1].length) == position {
		t.reports[n-1].length++
		return
	}
	t.reports = append(t.reports, positionRun{int32(position), 1})
}

// endAt records that the given date and all earlier dates have no current report.
func (t *Track) endAt(date int) {
	for k := range date + 1 {
		t.Current[k] = uint8(t.Count)
	}
}
