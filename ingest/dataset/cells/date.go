package cells

import (
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Date is a report or declare date as a cell has it. Its seconds alone cannot tell a day from 19:00
// in New York, which is also 00:00:00Z.
type Date struct {
	Seconds int64 // UTC
	Offset  int32 // by how many seconds the local time of a Moment is ahead of UTC; 0 if unknown
	Kind    DateKind
}

// DateKind says whether a date has a time of day.
type DateKind uint8

// The kinds of dates.
const (
	// CalendarDay is a date without a time, or a midnight in its own zone.
	CalendarDay DateKind = iota
	// Moment is any other point in time.
	Moment
	// UTCMidnight is 00:00:00Z in a type that records no zone, such as timestamptz. It is a Moment
	// in a table with a market zone, and a CalendarDay in other tables.
	UTCMidnight
)

// OnOtherDay reports whether the local day of the date differs from its UTC day.
func (d Date) OnOtherDay() bool {
	return d.Offset != 0 && protocol.DayStart(d.Seconds+int64(d.Offset)) != protocol.DayStart(d.Seconds)
}

// OnOwnDay returns the second that is nearest to the date among those of the UTC day that has its
// local date. So times keep their order.
func (d Date) OnOwnDay() int64 {
	return times.Reading{Seconds: d.Seconds, Offset: int64(d.Offset)}.OnOwnDay()
}

// moment returns the Moment of a wall-clock time at an offset.
func moment(wall, offset int64) (Date, error) {
	seconds, err := inRange(wall - offset)
	return Date{Seconds: seconds, Offset: int32(offset), Kind: Moment}, err
}

// Time returns the seconds of Date.
func (l *Layout) Time(t Type, content string) (int64, error) {
	d, err := l.Date(t, content)
	return d.Seconds, err
}

// Parse returns UTC seconds: the start of a day, and of the last day of a month, quarter or year.
func (l *Layout) Parse(text string) (int64, error) {
	d, err := l.parse(text)
	return d.Seconds, err
}
