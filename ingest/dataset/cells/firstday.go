package cells

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var errNoDay = errors.New("expected a day, such as 2023-12-31")

// FirstDay returns a cell as the day on which something takes effect. A month, quarter or year
// means its first day. A time means the day that it is written with, but a time in UTC means its
// day in Clock.Zone.
func (l *Layout) FirstDay(t Type, content string) (int64, error) {
	wall := *l
	wall.Zone = time.UTC
	seconds, err := wall.Time(t, content)
	switch {
	case err != nil:
		return 0, err
	case t.IsTime():
		return l.dayOfTime(content, seconds)
	case l.OfDay():
		return 0, errNoDay
	case l.days:
		return protocol.DayStart(seconds), nil
	case l.unit != 0:
		return l.dayOfUTC(seconds), nil
	}
	if digits, ok := Whole(content); ok {
		content = digits
	}
	if day, ok := l.matchFirstDay(content); ok {
		return day, nil
	}
	if span, err := times.Parse(content); err == nil {
		seconds = span.Lower()
	} else if _, ok := namedPeriod(content); ok {
		return 0, errNoDay
	}
	return l.dayOfTime(content, seconds)
}

// LastDay is FirstDay, except that a month, quarter or year means its last day.
func (l *Layout) LastDay(t Type, content string) (int64, error) {
	first, err := l.FirstDay(t, content)
	if err != nil || t.IsTime() || l.unit != 0 || strings.Contains(content, ":") {
		return first, err
	}
	date, err := l.Date(t, content)
	if date.Kind != CalendarDay {
		return first, err
	}
	return max(first, protocol.DayStart(date.Seconds)), err
}

// NamesDays reports whether the layout was given, and is one of days or times, not of periods.
func (l *Layout) NamesDays() bool { return l.has('D') || l.days || l.unit != 0 }

// AssumesUTC reports whether FirstDay takes the UTC day of a time whose own zone is unknown. East
// of Greenwich, that is the day before a local midnight.
func (c *Clock) AssumesUTC(content string) bool {
	_, midnight := ownMidnight(content)
	return c.Zone == nil && !midnight && strings.HasSuffix(content, unknownOffset)
}

// matchFirstDay returns the first day of a text that is read by a layout.
func (l *Layout) matchFirstDay(text string) (day int64, ok bool) {
	forms := common()
	if l.parts != nil {
		forms = []Layout{*l}
	} else if l.preferred != nil {
		forms = append(slices.Clip(forms), *l.preferred)
	}
	for i := range forms {
		if d, ok := forms[i].match(text); ok {
			if span, ok := times.Day(d.year, max(d.month, 3*d.quarter-2, 1), max(d.day, 1)); ok {
				return span.Lower(), true
			}
		}
	}
	return 0, false
}

// dayOfTime returns the day of a Unix time or an ISO 8601 time that was read as seconds.
func (c *Clock) dayOfTime(text string, seconds int64) (int64, error) {
	const date = len("2023-12-31")
	inUTC := slices.ContainsFunc([]string{"Z", "z", "+00:00", unknownOffset}, func(zone string) bool { return strings.HasSuffix(text, zone) })
	if inUTC || strings.IndexByte(text, ':') < date {
		return c.dayOfUTC(seconds), nil
	}
	return times.Date(text[:date])
}

// dayOfUTC returns the day of a time in Zone. Midnight in UTC is a day already.
func (c *Clock) dayOfUTC(seconds int64) int64 {
	if c.Zone != nil && seconds%protocol.SecondsPerDay != 0 {
		seconds += offsetAt(seconds, c.Zone)
	}
	return protocol.DayStart(seconds)
}
