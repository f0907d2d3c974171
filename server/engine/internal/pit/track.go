package pit

import "github.com/kamaitachi/kamaitachi/internal/query/expr"

// Track is what the dates of a Tile see of one series. All columns share it, and the Tile finds
// each part when it is first needed. A set of dates has a bit for each date; that of date 0 means
// nothing.
type Track struct {
	// Tile.Locate sets these fields.
	Count    int           // of the reports that are current at some date
	Current  []uint8       // by date: which of them it is, from the newest, or Count if there is none
	Restated expr.Bits     // daily: a report appears on or before the day of the previous current one
	MidDay   bool          // daily: some date does not see to the end of the day of its current report
	reports  []positionRun // newest first

	slot   int
	number uint32
	own    bool

	filings, late, splits expr.Bits
	hasFilings, hasLate   bool
	splitColumn           int // of splits, plus 1

	days     []int32 // of the reports from firstDay on
	firstDay int32   // a position
}

// Follow names the series of the track, which must stay the same until Reset. own says that the
// table is limited by Date.OwnKnown.
func (t *Track) Follow(slot int, number uint32, own bool) {
	t.slot, t.number, t.own = slot, number, own
}

// Reset empties the track for the next tile, and keeps its memory.
func (t *Track) Reset() { *t = Track{reports: t.reports[:0], Current: t.Current[:0], days: t.days[:0]} }

// knownAt returns the latest declare date of the series at a date.
func (t *Track) knownAt(date *Date) int64 {
	if t.own {
		return date.OwnKnown
	}
	return date.Known
}

// limitAt returns the latest report date that a date sees of a regular series.
func (t *Track) limitAt(date *Date) int64 { return min(date.At, t.knownAt(date)) }

// copyCurrent takes the current reports of another track, and adds shift to their positions.
func (t *Track) copyCurrent(from *Track, shift int) {
	t.Count, t.MidDay = from.Count, from.MidDay
	copy(t.Current, from.Current)
	for _, r := range from.reports {
		t.reports = append(t.reports, positionRun{r.first + int32(shift), r.length})
	}
}

// positionRun is adjacent positions of a series.
type positionRun struct{ first, length int32 }

// add appends an older report.
func (t *Track) add(position int) {
	t.Count++
	if n := len(t.reports); n > 0 && int(t.reports[n-1].first+t.reports[n-1].length) == position {
		t.reports[n-1].length++
		return
	}
	t.reports = append(t.reports, positionRun{int32(position), 1})
}

// endAt says that a date and all earlier ones have no current report.
func (t *Track) endAt(date int) {
	for k := range date + 1 {
		t.Current[k] = uint8(t.Count)
	}
}
