package model

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// The age of a report counts from its table's newest day (docs/reference/as-of.md): the day on
// which the most subjects have their current report. It is found in one of three ways:
//
//   - In the present, the table's own counts usually prove it (lastdays.go).
//   - At a past date, one pass over all subjects finds it for a run of dates (dayrun.go).
//   - Otherwise each subject is searched for its current report.

// NoDay is the newest day of a table without a visible report. It is before every report.
const NoDay = protocol.MinTime - protocol.SecondsPerDay

// DaySearch finds the first second of a table's newest day, among this node's subjects. Each
// subject counts for the day of its newest report that passes Filter and is dated by To.
type DaySearch struct {
	Root    *Root
	History *series.Reader
	Slot    int
	Filter  *series.Filter
	To      int64
}

// Bound returns a day after which no subject counts. It reads no subject.
func (d *DaySearch) Bound() int64 { return d.Root.Table(d.Slot).LastVisibleDay(d.Filter, d.To) }

// Proven returns the newest day if that takes no read of a subject.
func (d *DaySearch) Proven() (day int64, ok bool) {
	t := d.Root.Table(d.Slot)
	if !d.Filter.PassesAll() {
		return NoDay, d.Bound() == NoDay
	}
	return t.lastDays.provenLeader(t.lastDays.before(t.firstHiddenDay(d.To)))
}

// firstHiddenDay returns the start of the first day that may have a report after a time.
func (t *Table) firstHiddenDay(time int64) int64 {
	day := protocol.DayStart(time)
	if endsDay(time) || t.calendar == nil || !t.calendar.timedDates {
		return day + protocol.SecondsPerDay
	}
	return day
}

func endsDay(time int64) bool { return protocol.DayStart(time+1) == time+1 }

// Find returns the newest day.
func (d *DaySearch) Find() (int64, error) {
	if day, ok := d.Proven(); ok {
		return day, nil
	}
	counts, err := d.Count()
	day, _ := counts.Leader()
	return day, err
}

// Count returns the number of subjects that count for each day.
func (d *DaySearch) Count() (DayCounts, error) {
	counts := DayCounts{}
	// Neighbors usually have the same day, so a run of them is counted at once.
	day, run := int64(NoDay), 0
	for n := range uint32(d.Root.Table(d.Slot).ChunkCount() * ChunkRows) {
		own, err := d.DayOf(n)
		if err != nil {
			return nil, err
		}
		if own != day {
			counts[day] += run
			day, run = own, 0
		}
		run++
	}
	counts[day] += run
	delete(counts, NoDay)
	return counts, nil
}

// DayOf returns the day for which a subject counts, or NoDay.
func (d *DaySearch) DayOf(number uint32) (int64, error) {
	summary := d.Root.Table(d.Slot).Summary(number)
	if summary.Reports == 0 {
		return NoDay, nil
	}
	if summary.Newest.Date <= d.To && d.Filter.Passes(summary.Newest) {
		return protocol.DayStart(summary.Newest.Date), nil
	}
	cursor, err := d.Root.OpenSeries(d.History, d.Slot, number)
	if err != nil || !cursor.Exists() {
		return NoDay, err
	}
	defer cursor.Release()
	day := int64(NoDay)
	if position := cursor.Newest(d.Filter, series.Earliest, d.To); position >= 0 {
		day = protocol.DayStart(cursor.Date(position))
	}
	return day, d.History.Err()
}

// DayCounts counts subjects by the first second of a day.
type DayCounts map[int64]int

// Leader returns the day with the most subjects, or NoDay. A tie takes the later day.
func (d DayCounts) Leader() (leader int64, subjects int) {
	leader = NoDay
	for day, n := range d {
		if n > subjects || n == subjects && day > leader {
			leader, subjects = day, n
		}
	}
	return leader, subjects
}
