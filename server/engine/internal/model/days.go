package model

import (
	"cmp"
	"slices"
	"sort"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// The age of a report counts from its table's newest day (docs/reference/as-of.md), which nearly
// every screen therefore needs. This file finds that day, usually by reading a single subject.

// reportDay is a day on which a table has, or had, reports.
type reportDay struct {
	// start is the first second of the day, and known is the earliest time from which one of its
	// reports was known.
	start, known int64
	// witness is the subject that had that report. It is only a hint, since the report may have
	// been deleted.
	witness uint32
}

// reportDays is an immutable list that ascends by day.
type reportDays struct {
	list []reportDay
	// used counts the elements of the list's array that any version of the list has. The version
	// that has them all may append in place, so a new day does not copy a long history.
	used *atomic.Int64
}

// upTo returns the number of days that begin by a time.
func (r reportDays) upTo(time int64) int {
	return sort.Search(len(r.list), func(i int) bool { return r.list[i].start > time })
}

// covers reports whether the list has a day with the same or an earlier time of knowledge. next is
// the index of the day that was looked up before, since most series have every day.
func (r reportDays) covers(day reportDay, next *int) bool {
	if *next == 0 || r.list[*next-1].start != day.start {
		*next = r.upTo(day.start)
	}
	if *next == 0 || r.list[*next-1].start != day.start {
		return false
	}
	*next--
	return r.list[*next].known <= day.known
}

// with returns the list with more days, which need be in no order.
func (r reportDays) with(more []reportDay) reportDays {
	if len(more) == 0 {
		return r
	}
	more = sortDays(more)
	n := len(r.list)
	follows := n > 0 && r.list[n-1].start < more[0].start
	if follows && n+len(more) <= cap(r.list) && r.used.CompareAndSwap(int64(n), int64(n+len(more))) {
		return reportDays{append(r.list, more...), r.used}
	}
	const spare = 64
	list := sortDays(append(append(make([]reportDay, 0, n+len(more)+spare), r.list...), more...))
	used := new(atomic.Int64)
	used.Store(int64(len(list)))
	return reportDays{list, used}
}

// sortDays sorts days, and keeps the earliest time of knowledge of each.
func sortDays(days []reportDay) []reportDay {
	slices.SortFunc(days, func(a, b reportDay) int {
		return cmp.Or(cmp.Compare(a.start, b.start), cmp.Compare(a.known, b.known))
	})
	return slices.CompactFunc(days, func(a, b reportDay) bool { return a.start == b.start })
}

// NoDay is the newest day of a table without a visible report. It is before every report.
const NoDay = protocol.MinTime - protocol.SecondsPerDay

// DaySearch finds the newest day of a table: the first second of the day of the newest report that
// passes Filter and is dated by To, among this node's subjects.
type DaySearch struct {
	Root    *Root
	History *series.Reader
	Slot    int
	Filter  *series.Filter
	To      int64
}

// Guess returns an upper bound of the newest day, and whether the bound is exact. It reads at most
// one subject.
func (d *DaySearch) Guess() (day int64, exact bool, err error) {
	listed := d.Root.Table(d.Slot).lastListed(d.Filter, d.To)
	if listed.start == NoDay {
		return NoDay, true, nil
	}
	date, err := d.newestOf(listed.witness, listed.start)
	return listed.start, date >= listed.start, err
}

// lastListed returns the last day up to a time on which a report may pass a filter.
func (t *Table) lastListed(f *series.Filter, to int64) reportDay {
	if c := t.calendar; c != nil && !f.NoTypes {
		for _, listed := range slices.Backward(c.days.list[:c.days.upTo(to)]) {
			if !f.HasKnown || listed.known <= f.Known {
				return listed
			}
		}
	}
	return reportDay{start: NoDay}
}

// LastVisibleDay returns the first second of a day after which no report up to a time passes a
// filter. It reads no subject.
func (t *Table) LastVisibleDay(f *series.Filter, to int64) int64 { return t.lastListed(f, to).start }

// Scan returns the newest day, given an upper bound. It may read every subject.
func (d *DaySearch) Scan(bound int64) (day int64, err error) {
	day = NoDay
	for n := range uint32(d.Root.Table(d.Slot).ChunkCount() * ChunkRows) {
		date, err := d.newestOf(n, day+protocol.SecondsPerDay)
		if err != nil {
			return NoDay, err
		}
		day = max(day, protocol.DayStart(date))
		if day >= bound {
			break
		}
	}
	return day, nil
}

// Find returns the newest day.
func (d *DaySearch) Find() (int64, error) {
	day, exact, err := d.Guess()
	if exact || err != nil {
		return day, err
	}
	return d.Scan(day)
}

// newestOf returns the date of a subject's newest visible report from a date on, or NoDay.
func (d *DaySearch) newestOf(number uint32, from int64) (int64, error) {
	summary := d.Root.Table(d.Slot).Summary(number)
	if summary.Reports == 0 || summary.Newest.Date < from {
		return NoDay, nil
	}
	if summary.Newest.Date <= d.To && d.Filter.Passes(summary.Newest) {
		return summary.Newest.Date, nil
	}
	cursor, err := d.Root.OpenSeries(d.History, d.Slot, number)
	if err != nil || !cursor.Exists() {
		return NoDay, err
	}
	defer cursor.Release()
	date := int64(NoDay)
	if position := cursor.Newest(d.Filter, from, d.To); position >= 0 {
		date = cursor.Date(position)
	}
	return date, d.History.Err()
}

// SameReports reports whether a later version of the table has the same reports, apart from the
// values that ticks have replaced.
func (t *Table) SameReports(later *Table) bool {
	return t.rewrites == later.rewrites && t.calendar == later.calendar
}

// EndsAfter reports whether the table has, or had, a report on a day after that of a time.
func (t *Table) EndsAfter(time int64) bool {
	c := t.calendar
	return c != nil && len(c.days.list) > 0 && c.days.list[len(c.days.list)-1].start > time
}
