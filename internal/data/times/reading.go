package times

import "github.com/kamaitachi/kamaitachi/protocol"

// Reading is a report or declare date with the offset of its text, which tells a day from an
// instant. Numbers and dates on the wire have no offset.
type Reading struct {
	Seconds int64 // Span.Date
	Offset  int64 // seconds by which the clock of the text is ahead of UTC
}

// Offset returns the offset of a text that Parse accepts; 0 if it has none.
func Offset(text string) int64 {
	if len(text) < len("2023-12-31T16:00:00+08:00") {
		return 0
	}
	seconds, _ := offsetOf(text[len(text)-len("+08:00"):])
	return seconds
}

// Day returns the calendar day on the clock of the text.
func (r Reading) Day() int64 { return protocol.DayStart(r.Seconds + r.Offset) }

// OnOtherDay reports whether Day differs from the day of the instant in UTC.
func (r Reading) OnOtherDay() bool { return r.Day() != protocol.DayStart(r.Seconds) }

// OnOwnDay returns the report date of a time whose day no market zone decides: the second of Day
// that is nearest to the instant, so that times keep their order.
func (r Reading) OnOwnDay() int64 { return min(r.Forward(), r.WholeDay().Upper()) }

// Forward returns the later of the instant and the start of Day. A midnight east of Greenwich thus
// moves to its calendar day, and no time moves back.
func (r Reading) Forward() int64 { return max(r.Seconds, r.Day()) }

// WholeDay returns the span of Day.
func (r Reading) WholeDay() Span { return days(r.Day(), r.Day()) }

// IsDay reports whether the date has no time of day, or is midnight on its own clock.
func (r Reading) IsDay() bool { return (r.Seconds+r.Offset)%protocol.SecondsPerDay == 0 }

// IsLocalMidnight reports whether the date is midnight on another clock than that of UTC.
func (r Reading) IsLocalMidnight() bool { return r.Offset != 0 && r.IsDay() }

func endsDay(seconds int64) bool { return (seconds+1)%protocol.SecondsPerDay == 0 }
