package model

import (
	"slices"
	"sort"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// calendar holds the dates of all reports that a table has or had. All times between two report
// dates see the same reports, so there are far fewer as-of views than times, and a range that ends
// after the last date needs none.
//
// It is immutable; nil is the calendar of a table without reports. A date stays when its reports
// are deleted, which does no harm.
type calendar struct {
	dates []int64 // ascending, each once; nil where there are more than maxDates
	many  bool    // more dates than that
	known int64   // the latest time from which a report is known
	days  reportDays

	traits
}

// traits says what some report of a table has or had.
type traits struct {
	intraday  bool // see Table.Intraday
	firstCopy bool // FirstCopyDate is among the dates
	undated   bool // A report has no declare date.
	declared  bool // A report has a declare date.
	timed     bool // A report is known from a time other than midnight.
	// timedDates is set if a report is dated at a time other than midnight.
	timedDates bool
}

// maxDates is the greatest number of report dates that a calendar lists.
const maxDates = 4096

// with returns the calendar with the reports of a subject's series. It has those of old, an earlier
// version of the series or nil, already.
func (c *calendar) with(s series.Cursor, old *series.Series) *calendar {
	if c == nil {
		c = &calendar{known: series.Earliest}
	}
	var newDates []int64
	var newDays []reportDay
	known, has := c.known, c.traits
	// These are the indexes of the previous report's date and day.
	dateIndex, dayIndex := len(c.dates), len(c.days.list)
	s.EachAdded(old, func(r series.Report) {
		day := reportDay{start: protocol.DayStart(r.Date), known: r.KnownFrom()}
		known = max(known, day.known)
		has.firstCopy = has.firstCopy || r.Date == FirstCopyDate
		has.undated = has.undated || r.Declare == series.NoDate
		has.declared = has.declared || r.Declare != series.NoDate
		has.timed = has.timed || day.known%protocol.SecondsPerDay != 0
		has.timedDates = has.timedDates || r.Date != day.start
		if !c.days.covers(day, &dayIndex) {
			newDays = append(newDays, day)
		}
		found := dateIndex > 0 && c.dates[dateIndex-1] == r.Date // most series have every date
		if found {
			dateIndex--
		} else if dateIndex, found = slices.BinarySearch(c.dates, r.Date); !found && !c.many {
			newDates = append(newDates, r.Date)
		}
	})
	has.intraday = has.intraday || s.Intraday()
	if len(newDates)+len(newDays) == 0 && known == c.known && has == c.traits {
		return c // nearly always
	}
	next := &calendar{dates: c.dates, many: c.many, known: known, days: c.days.with(newDays), traits: has}
	if len(newDates) > 0 {
		next.dates = slices.Concat(c.dates, newDates)
		slices.Sort(next.dates)
		next.dates = slices.Compact(next.dates)
	}
	if len(next.dates) > maxDates {
		next.dates, next.many = nil, true
	}
	return next
}

// AllKnownBy reports whether every report of the table is known at a time.
func (t *Table) AllKnownBy(time int64) bool { return t.calendar == nil || t.calendar.known <= time }

// narrow returns the range from the first to the last report date within a range, open where no
// report lies beyond, and whether there is a date in it.
func (c *calendar) narrow(from, to int64) (first, last int64, some bool) {
	if c == nil {
		return from, to, false
	}
	if c.many {
		return from, to, true
	}
	i := sort.Search(len(c.dates), func(i int) bool { return c.dates[i] >= from })
	j := sort.Search(len(c.dates), func(i int) bool { return c.dates[i] > to })
	if i >= j {
		return from, to, false
	}
	first, last = c.dates[i], c.dates[j-1]
	if i == 0 {
		first = series.Earliest
	}
	if j == len(c.dates) {
		last = series.Latest
	}
	return first, last, true
}

// DateRange is the resolved range of report dates of a query.
type DateRange struct {
	From, To int64
	Newest   bool // each subject's newest report counts, so no series needs to be read
	Empty    bool // no report counts
	// Estimates is given only by the limits of a moment.
	Estimates Estimates
}

// ResolveDates resolves which reports count in a ranking. It drops date limits that exclude no
// report of the table, so that a query as of now can use the faster path for newest reports.
func (t *Table) ResolveDates(p *DateRange, f *series.Filter, timestamp protocol.Instant, span *protocol.Range) (err error) {
	if p.From, p.To, err = validate.Range(span); err != nil {
		return err
	}
	if err := validate.Instant("timestamp", timestamp); err != nil {
		return err
	}
	if timestamp.Given {
		p.To = min(p.To, timestamp.Seconds)
	}
	if f.HasKnown && t.AllKnownBy(f.Certain()) {
		f.HasKnown, f.Known = false, 0
	}
	some := false
	p.From, p.To, some = t.calendar.narrow(p.From, p.To)
	p.Empty = !some || f.NoTypes
	p.Newest = f.PassesAll() && p.From == series.Earliest && p.To == series.Latest
	return nil
}

// Unwritten reports whether the table has had no report since it was loaded or cleared.
func (t *Table) Unwritten() bool { return t.calendar == nil }

// HasDeclareDates reports whether a report of the table has, or had, a declare date.
func (t *Table) HasDeclareDates() bool { return t.calendar != nil && t.calendar.declared }

// HasUndated reports whether a report of the table has, or had, no declare date.
func (t *Table) HasUndated() bool { return t.calendar != nil && t.calendar.undated }

// HasTimes reports whether a report of the table is, or was, known from a time other than midnight.
func (t *Table) HasTimes() bool { return t.calendar != nil && t.calendar.timed }

// HasFirstCopy reports whether a report of the table has, or had, the date FirstCopyDate.
func (t *Table) HasFirstCopy() bool { return t.calendar != nil && t.calendar.firstCopy }

// Intraday reports whether a series of the table has, or had, several report dates in one day.
func (t *Table) Intraday() bool { return t.calendar != nil && t.calendar.intraday }
