package cells

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Report and declare dates are calendar days unless they have a time of day, and a day is stored as
// its midnight in UTC. Many programs have no type for days and write local midnight instead.
// Converting that to UTC would move it to the day before everywhere east of Greenwich, so midnight
// in a time's own zone is read as that calendar day. A time that has no zone of its own takes
// Clock.Zone.

// unknownOffset marks a UTC time whose own zone is unknown, as in section 4.3 of RFC 3339.
const unknownOffset = "-00:00"

// AppendInstant appends a point in time, given in UTC seconds, and returns its type: Instant, or
// Unusable if it is out of range. The zone is nil if the file does not record one.
func AppendInstant(dst []byte, seconds int64, zone *time.Location) ([]byte, Type) {
	if seconds < protocol.MinTime || seconds > protocol.MaxTime {
		return AppendLocal(dst, seconds)
	}
	t := time.Unix(seconds, 0).UTC()
	if zone == nil {
		return append(t.AppendFormat(dst, "2006-01-02T15:04:05"), unknownOffset...), Instant
	}
	offset := offsetAt(seconds, zone)
	wall := seconds + offset
	switch {
	case wall < protocol.MinTime || wall > protocol.MaxTime:
	case offset%60 == 0:
		t = t.In(zone)
	case wall%protocol.SecondsPerDay == 0: // RFC 3339 cannot express the seconds of a historical offset
		t = time.Unix(wall, 0).UTC()
	}
	return t.AppendFormat(dst, time.RFC3339), Instant
}

// offsetAt returns how many seconds a zone is ahead of UTC at a time.
func offsetAt(seconds int64, zone *time.Location) int64 {
	_, offset := time.Unix(seconds, 0).In(zone).Zone()
	return int64(offset)
}

// ownMidnight returns the day of a valid RFC 3339 time that is midnight at its own offset.
func ownMidnight(text string) (day string, ok bool) {
	const date = len("2023-12-31")
	if len(text) < len("2023-12-31T00:00:00Z") || !strings.HasPrefix(text[date+1:], "00:00:00") {
		return "", false
	}
	return text[:date], true
}

// Shift returns by how many seconds the instant that a cell denotes follows the date that Date has
// made of it. That is 0 unless the cell is midnight in another zone than UTC.
func (l *Layout) Shift(t Type, content string, d Date) int32 {
	if len(content) <= len("2023-12-31") && l.Zone == nil || d.Kind != CalendarDay || l.days {
		return 0
	}
	own := *l
	own.exact, own.Default = true, nil
	instant, err := own.Time(t, content)
	if err != nil {
		return 0 // it is out of range, so no report has it
	}
	return int32(instant - d.Seconds)
}

// calendar returns the date of text that package times has read as seconds.
func (l *Layout) calendar(text string, seconds int64) (Date, error) {
	if day, ok := ownMidnight(text); ok && !l.exact {
		return l.any(day)
	}
	if !strings.Contains(text, ":") || strings.HasSuffix(text, unknownOffset) {
		return l.fromUTC(seconds), nil
	}
	offset := times.Offset(text)
	if offset == 0 && l.Zone != nil {
		offset = offsetAt(seconds, l.Zone)
	}
	return Date{Seconds: seconds, Offset: int32(offset), Kind: Moment}, nil
}

// fromUTC returns the date of a point in time that has no zone of its own.
func (c *Clock) fromUTC(seconds int64) Date {
	if seconds%protocol.SecondsPerDay == 0 {
		return Date{Seconds: seconds}
	}
	if c.Zone == nil || c.exact {
		return Date{Seconds: seconds, Kind: Moment}
	}
	offset := offsetAt(seconds, c.Zone)
	if wall := seconds + offset; wall%protocol.SecondsPerDay == 0 && wall <= protocol.MaxTime {
		return Date{Seconds: wall}
	}
	return Date{Seconds: seconds, Offset: int32(offset), Kind: Moment}
}

// wallZone returns the zone of wall-clock times; nil = there is none.
func (c *Clock) wallZone() *time.Location { return cmp.Or(c.Zone, c.Default) }

// fromLocal returns the date of a wall-clock time, given in seconds since 1970-01-01 00:00 on that
// clock.
func (c *Clock) fromLocal(wall int64) (Date, error) {
	if wall%protocol.SecondsPerDay == 0 && !c.exact {
		day, err := inRange(wall)
		return Date{Seconds: day}, err
	}
	if c.wallZone() == nil {
		return moment(wall, 0)
	}
	t := time.Unix(wall, 0).UTC()
	return moment(wall, wall-time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), 0, c.wallZone()).Unix())
}

// String returns the date in RFC 3339, at its own offset.
func (d Date) String() string {
	return time.Unix(d.Seconds, 0).In(time.FixedZone("", int(d.Offset))).Format(time.RFC3339)
}

// OnDay returns the time that a layout of times of day has read as clock, on a day. An hour without
// minutes only orders the declarations of one day, so no zone applies to it.
func (l *Layout) OnDay(day, clock int64) (Date, error) {
	if !l.has('m') {
		return Date{Seconds: day + clock, Kind: Moment}, nil
	}
	return l.fromLocal(day + clock)
}

// has reports whether the layout has a token that starts with a letter.
func (l *Layout) has(letter byte) bool {
	return slices.ContainsFunc(l.parts, func(p part) bool { return p.token != "" && p.token[0] == letter })
}
