package oracle

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// The model expects valid calendars (docs/reference/catalog.md#calendars), whose times are HH:MM.

// putCalendars replaces the calendars of a table if by lists any, and reports whether it does.
func putCalendars(t, by *protocol.Table) bool {
	switch {
	case len(by.Calendars) == 0:
		return false
	case by.Calendars[0].Name == "none":
		t.Calendars = nil
	default:
		t.Calendars = slices.Clone(by.Calendars)
	}
	return true
}

// lastClose returns the time at which the last calendar of a daily table closes on a day. ok is
// false if a calendar has no hours, or if none is open on that day.
func lastClose(t *protocol.Table, day int) (closing int64, ok bool) {
	if t.Cadence != protocol.CadenceDay || slices.ContainsFunc(t.Calendars, func(c protocol.Calendar) bool { return c.Hours == "" }) {
		return 0, false
	}
	date := time.Unix(int64(day)*protocol.SecondsPerDay, 0).UTC()
	var closes []int64
	for _, c := range t.Calendars {
		if hours := hoursOn(&c, date); hours != "" {
			closes = append(closes, closeOf(hours, date, c.Zone))
		}
	}
	if len(closes) == 0 {
		return 0, false
	}
	return slices.Max(closes), true
}

// hoursOn returns the hours of a calendar on a day, or "" if it is closed.
func hoursOn(c *protocol.Calendar, date time.Time) string {
	day := date.Format(time.DateOnly)
	for _, short := range c.Short {
		if short.Day == day {
			return short.Hours
		}
	}
	for _, closed := range c.Closed {
		if first, last, _ := strings.Cut(closed, ".."); day >= first && day <= cmp.Or(last, first) {
			return ""
		}
	}
	if !opensOn(cmp.Or(c.Weekdays, "mon-fri"), date.Weekday()) {
		return ""
	}
	return c.Hours
}

// opensOn reports whether a list such as "mon, wed-fri" has a weekday.
func opensOn(weekdays string, weekday time.Weekday) bool {
	names := []string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}
	for part := range strings.SplitSeq(weekdays, ",") {
		from, to, _ := strings.Cut(strings.TrimSpace(part), "-")
		first, last := slices.Index(names, from), slices.Index(names, cmp.Or(to, from))
		if (int(weekday)-first+7)%7 <= (last-first+7)%7 {
			return true
		}
	}
	return false
}

// closeOf returns the end of the last range of hours on a day in a zone.
func closeOf(hours string, date time.Time, zone string) int64 {
	from, to, _ := strings.Cut(strings.TrimSpace(hours[strings.LastIndex(hours, ",")+1:]), "-")
	if to <= from { // The range ends after midnight.
		date = date.AddDate(0, 0, 1)
	}
	location, _ := time.LoadLocation(zone)
	closing, err := time.ParseInLocation("2006-01-02 15:04", date.Format(time.DateOnly)+" "+to, location)
	if err != nil {
		panic(err)
	}
	return closing.Unix()
}
