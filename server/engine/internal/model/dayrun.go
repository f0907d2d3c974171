package model

import (
	"encoding/binary"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Searching all subjects for the newest day of a past date costs about as much as a screen. One
// pass for many consecutive dates costs little more, and its result is small enough to be cached.

// runDays is the greatest number of dates in a DayRun.
const runDays = 128

// settledDays is the age from which a day is part of a longer run. Each new price edits the most
// recent days, and would make such a run be computed again.
const settledDays = 7

// DayRun is the searches of one table at consecutive dates.
type DayRun struct {
	// last is the search of the last date, except for its field Filter.
	last   DaySearch
	filter series.Filter
	dates  int
}

// Run returns a run that includes the search, and the index of the search in it. The run has other
// dates only if the search sees whole days, and either all declarations or those up to its date.
func (d *DaySearch) Run() (run DayRun, index int) {
	t := d.Root.Table(d.Slot)
	single := DayRun{last: *d, filter: *d.Filter, dates: 1}
	run = single
	f, to := &run.filter, d.To
	if f.HasKnown && !f.Delays() && !t.HasDeclareDates() {
		to, f.Knowledge = min(to, f.Known), series.Knowledge{}
	}
	day := protocol.DayStart(to)
	if t.calendar == nil || t.firstHiddenDay(to) == day {
		return single, 0
	}
	days := t.calendar.days
	if f.HasKnown {
		// The limit on report dates may have been narrowed to the last report before the date.
		seesWholeDay := !f.Unfinished.Given && (endsDay(f.Known) || !t.HasTimes())
		if !seesWholeDay || days.upTo(f.Known) != days.upTo(to) {
			return single, 0
		}
		day = protocol.DayStart(f.Known)
	}
	const length = runDays * protocol.SecondsPerDay
	first := day - (day%length+length)%length
	end := first + length
	if d.Root.catalog.tables[d.Slot].Cadence == protocol.CadenceDay {
		end = min(end, days.list[len(days.list)-1].start-settledDays*protocol.SecondsPerDay)
	}
	if day >= end || end-first == protocol.SecondsPerDay {
		return single, 0
	}
	run.last.To, run.dates = end-1, int((end-first)/protocol.SecondsPerDay)
	if f.HasKnown {
		f.Known = end - 1
	}
	return run, int((day - first) / protocol.SecondsPerDay)
}

// AppendKey appends to the key of a cache all that the result of Find depends on, apart from the
// declare dates and report types that the method Filter returns.
func (d *DayRun) AppendKey(key []byte) []byte {
	t := d.last.Root.Table(d.last.Slot)
	var version, chunks uint64
	for _, c := range t.chunks {
		if c != nil {
			version, chunks = max(version, c.EditVersion(d.last.To)), chunks+1
		}
	}
	for _, n := range [...]uint64{d.last.Root.Epoch(), uint64(d.last.Slot), version, chunks, uint64(d.last.To), uint64(d.dates)} {
		key = binary.AppendUvarint(key, n)
	}
	return key
}

// Filter returns the filter of the last date.
func (d *DayRun) Filter() *series.Filter { return &d.filter }

// Find returns the newest day of each date.
func (d *DayRun) Find() ([]int64, error) {
	d.last.Filter = &d.filter
	if d.dates == 1 {
		day, err := d.last.Find()
		return []int64{day}, err
	}
	first := d.last.To + 1 - int64(d.dates)*protocol.SecondsPerDay
	tally := runTally{filter: &d.filter, first: first, dates: d.dates, earlier: map[int64]*runCounts{}, within: new([runDays]runCounts)}
	rt := d.last.Root
	t := rt.Table(d.last.Slot)
	for n := range uint32(t.ChunkCount() * ChunkRows) {
		summary := t.Summary(n)
		if summary.Reports == 0 {
			continue
		}
		if d.filter.Passes(summary.Newest) && tally.visibleFrom(summary.Newest) == 0 {
			tally.add(summary.Newest, d.dates)
			continue
		}
		cursor, err := rt.OpenSeries(d.last.History, d.last.Slot, n)
		if err != nil {
			return nil, err
		}
		if cursor.Exists() {
			tally.addSeries(cursor, d.last.To)
			cursor.Release()
		}
	}
	return tally.leaders(), d.last.History.Err()
}

// runCounts has, for each date of a run, by how much the number of subjects whose current report is
// of one day differs from the previous date.
type runCounts [runDays + 1]int32

// runTally counts the subjects by the day of their current report, at each date of a run.
type runTally struct {
	filter *series.Filter
	// first is the first second of the run.
	first int64
	dates int
	// within has the counts of the run's own days, and earlier those of the days before it.
	within  *[runDays]runCounts
	earlier map[int64]*runCounts
	reports []series.Report
}

// visibleFrom returns the index of the first date that sees a report, which must pass the filter.
func (r *runTally) visibleFrom(report series.Report) int {
	from := report.Date
	if r.filter.HasKnown {
		from = max(from, r.filter.KnownFrom(report))
	}
	return int(max(from-r.first, 0) / protocol.SecondsPerDay)
}

// add counts a report as current at the dates that see it, up to the index end, from which a newer
// report is current. It returns that index for the older reports.
func (r *runTally) add(report series.Report, end int) int {
	from := r.visibleFrom(report)
	if from >= end {
		return end
	}
	var counts *runCounts
	if day := protocol.DayStart(report.Date); day >= r.first {
		counts = &r.within[(day-r.first)/protocol.SecondsPerDay]
	} else if counts = r.earlier[day]; counts == nil {
		counts = new(runCounts)
		r.earlier[day] = counts
	}
	counts[from]++
	counts[end]--
	return from
}

// addSeries counts the reports of a subject that are dated by a time.
func (r *runTally) addSeries(cursor series.Cursor, to int64) {
	position, end := cursor.Search(to), r.dates
	// The first batch has the reports within the run, and the one before them.
	batch := cursor.Search(r.first-1) - position + 1
	for end > 0 && position < cursor.Len() {
		n := min(batch, cursor.Len()-position)
		r.reports = slices.Grow(r.reports[:0], n)[:n]
		cursor.Reports(r.reports, position)
		for _, report := range r.reports {
			if r.filter.Passes(report) {
				end = r.add(report, end)
			}
		}
		position += n
	}
}

// leaders returns the day with the most subjects at each date.
func (r *runTally) leaders() []int64 {
	days, most := make([]int64, r.dates), make([]int32, r.dates)
	for i := range days {
		days[i] = NoDay
	}
	compare := func(day int64, counts *runCounts) {
		var subjects int32
		for i := range days {
			subjects += counts[i]
			if subjects > most[i] || subjects == most[i] && subjects > 0 && day > days[i] {
				days[i], most[i] = day, subjects
			}
		}
	}
	for day, counts := range r.earlier {
		compare(day, counts)
	}
	for i := range r.dates {
		compare(r.first+int64(i)*protocol.SecondsPerDay, &r.within[i])
	}
	return days
}
