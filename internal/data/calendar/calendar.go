// Package calendar interprets the calendars of a table: which days are open, and when data is
// overdue. It reads neither a clock nor data.
//
// Instants are UTC seconds. A day is 00:00:00Z of a calendar day, as in package marketzone.
package calendar

import (
	"math"
	"slices"
	"sort"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const oneDay = protocol.SecondsPerDay

// Never is a deadline that does not come.
const Never = math.MaxInt64

// Calendar is a parsed protocol.Calendar. It is immutable.
type Calendar struct {
	Name  string
	Tag   protocol.Tag // zero = it covers the whole table
	Zone  marketzone.Zone
	Every int64 // seconds; 0 = no change is expected

	weekdays [7]bool // by time.Weekday; at least one is open
	hours    []span
	closed   []span // ranges of days, ascending and disjoint
	short    map[int64][]span
	due      *dueTime // nil = no report is expected
}

// span is a half-open range. In hours it has the seconds on the local clock since the midnight at
// which the day begins, so a range that ends after the next midnight exceeds one day.
type span struct{ from, to int64 }

// dueTime is a time on the local clock, some days after an open day.
type dueTime struct {
	clock    int64
	days     int
	openDays bool // only open days count
}

// Covers reports whether the calendar covers a subject with these tags.
func (c *Calendar) Covers(tags []protocol.Tag) bool {
	return c.Tag == (protocol.Tag{}) || slices.Contains(tags, c.Tag)
}

// hoursOn returns the hours that begin with a day; none = it is not an open day.
func (c *Calendar) hoursOn(day int64) []span {
	if hours, ok := c.short[day]; ok {
		return hours
	}
	if !c.weekdays[time.Unix(day, 0).UTC().Weekday()] || c.isListedAsClosed(day) {
		return nil
	}
	return c.hours
}

func (c *Calendar) isListedAsClosed(day int64) bool {
	i := sort.Search(len(c.closed), func(i int) bool { return c.closed[i].to > day })
	return i < len(c.closed) && c.closed[i].from <= day
}

// IsClosed reports whether nothing trades on a day: it is not an open day, and the hours of the
// previous day do not reach into it.
func (c *Calendar) IsClosed(day int64) bool {
	previous := c.hoursOn(day - oneDay)
	return c.hoursOn(day) == nil && (previous == nil || previous[len(previous)-1].to <= oneDay)
}

// openDay returns the nearest open day after a day, or with a negative step before it. The parser
// bounds the closed days, so there is one.
func (c *Calendar) openDay(day, step int64) int64 {
	for day += step; c.hoursOn(day) == nil; {
		day += step
	}
	return day
}

// instant returns the time at which the local clock shows some seconds after the start of a day.
func (c *Calendar) instant(day, clock int64) int64 {
	t := time.Unix(day+clock, 0).UTC()
	return time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), 0, c.Zone.Location()).Unix()
}

// DayOf returns the day of a report date. A date without a time is that day in every zone.
func (c *Calendar) DayOf(reportDate int64) int64 {
	if reportDate%oneDay == 0 {
		return reportDate
	}
	return c.Zone.Day(reportDate)
}

// ExpectsReports reports whether the calendar has the setting due.
func (c *Calendar) ExpectsReports() bool { return c.due != nil }

// DueAt returns when the report of an open day is due. It requires ExpectsReports.
func (c *Calendar) DueAt(day int64) int64 {
	for range c.due.days {
		if c.due.openDays {
			day = c.openDay(day, oneDay)
		} else {
			day += oneDay
		}
	}
	return c.instant(day, c.due.clock)
}

// DueDay returns the last open day whose report was due before an instant. It requires
// ExpectsReports.
func (c *Calendar) DueDay(now int64) int64 {
	day := c.openDay(c.Zone.Day(now)+oneDay, -oneDay)
	for c.DueAt(day) >= now {
		day = c.openDay(day, -oneDay)
	}
	return day
}

// NextOpenDay returns the first open day after a day.
func (c *Calendar) NextOpenDay(day int64) int64 { return c.openDay(day, oneDay) }

// ChangeDeadline returns the instant by which a value must change, if none has changed since an
// instant. The wait starts again at each opening, and a wait that the close cuts short does not
// count. Ranges that touch, as at midnight in a market that never closes, are one.
func (c *Calendar) ChangeDeadline(since int64) int64 {
	if c.Every == 0 {
		return Never
	}
	// Every fits into the regular hours, so only a run of short days can exhaust the search.
	start, end := since, since
	day := c.Zone.Day(since) - 2*oneDay
	for range protocol.MaxCalendarDays + 366 {
		day = c.NextOpenDay(day)
		for _, hours := range c.hoursOn(day) {
			if opening := c.instant(day, hours.from); opening > end {
				start = opening
			}
			if end = max(end, c.instant(day, hours.to)); start+c.Every <= end {
				return start + c.Every
			}
		}
	}
	return Never
}

// Set is the calendars of one table. The zero value has none.
type Set []*Calendar

// IsClosed reports whether a day is closed for a subject with these tags. The calendars of its tags
// decide, and without any those of the whole table. If several do, all must be closed. Without a
// calendar no day is closed.
func (s Set) IsClosed(tags []protocol.Tag, day int64) bool {
	return s.allClosed(tags, func(*Calendar) int64 { return day })
}

// IsClosedAt is IsClosed for the day that an instant has in the zone of each calendar.
func (s Set) IsClosedAt(tags []protocol.Tag, instant int64) bool {
	return s.allClosed(tags, func(c *Calendar) int64 { return c.Zone.Day(instant) })
}

func (s Set) allClosed(tags []protocol.Tag, dayOf func(*Calendar) int64) bool {
	closed := false
	for c := range s.deciding(tags) {
		if closed = c.IsClosed(dayOf(c)); !closed {
			break
		}
	}
	return closed
}

// HasTags reports whether IsClosed depends on the tags of a subject.
func (s Set) HasTags() bool { return slices.ContainsFunc(s, (*Calendar).isTagged) }

func (c *Calendar) isTagged() bool { return c.Tag != protocol.Tag{} }
