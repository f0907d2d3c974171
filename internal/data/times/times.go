package times

import (
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Span is what a text says: a UTC day, month, quarter or year, or one second. The zero value is the
// first second of 1970.
type Span struct {
	first, last int64 // UTC seconds; as bounds both are inclusive
	date        int64
}

// Lower returns the time as a lower bound (from, start_date): the first second of the span, in UTC
// seconds.
func (s Span) Lower() int64 { return s.first }

// Upper returns the time as an upper bound (to, end_date, at, timestamp, known_at): the last second
// of the span, in UTC seconds.
func (s Span) Upper() int64 { return s.last }

// Date returns the time as a report_date or declare_date: 00:00:00Z of the last day of the span, or
// the second that the text gives, in UTC seconds.
func (s Span) Date() int64 { return s.date }

// Moment returns the span of one second.
func Moment(seconds int64) Span { return Span{seconds, seconds, seconds} }

// days returns the span from the start of one day to the end of another.
func days(first, last int64) Span { return Span{first, last + protocol.SecondsPerDay - 1, last} }

// Day returns the span of a UTC day; ok is false where there is no such day in the years 0001 to
// 9999.
func Day(year, month, day int) (_ Span, ok bool) {
	if !validDay(year, month, day) {
		return Span{}, false
	}
	start := dayStart(year, month, day)
	return days(start, start), true
}

// Months returns the span from the first day of month from to the last day of month to of a year.
func Months(year, from, to int) (_ Span, ok bool) {
	if from > to || !validDay(year, from, 1) || !validDay(year, to, 1) {
		return Span{}, false
	}
	return days(dayStart(year, from, 1), dayStart(year, to, daysIn(year, to))), true
}

// Quarter returns the span of a calendar quarter, 1 to 4.
func Quarter(year, quarter int) (_ Span, ok bool) {
	if quarter < 1 || quarter > 4 {
		return Span{}, false
	}
	return Months(year, 3*quarter-2, 3*quarter)
}

// Append appends a time as Parse reads it back: the day where the time begins one, else RFC 3339
// with seconds, in UTC.
func Append(dst []byte, seconds int64) []byte {
	dst = protocol.AppendDay(dst, seconds)
	second := seconds - protocol.DayStart(seconds)
	if second == 0 {
		return dst
	}
	dst = append(dst, 'T')
	dst = append(appendTwo(dst, second/3600), ':')
	dst = append(appendTwo(dst, second/60%60), ':')
	return append(appendTwo(dst, second%60), 'Z')
}

// Series appends times as Append does, and is faster if neighbours are days of the same month. Its
// zero value is ready for use.
type Series struct {
	// month is "YYYY-MM-" for some days, the first of which begins at the time first.
	month       [8]byte
	first, days int64
}

// Append appends the next time.
func (s *Series) Append(dst []byte, seconds int64) []byte {
	since := seconds - s.first
	if day := since / protocol.SecondsPerDay; since >= 0 && day < s.days && since%protocol.SecondsPerDay == 0 {
		return appendTwo(append(dst, s.month[:]...), day+1)
	}
	start := len(dst)
	dst = Append(dst, seconds)
	if text := dst[start:]; len(text) == len(time.DateOnly) {
		const shortestMonth = 28
		day := int64(text[8]-'0')*10 + int64(text[9]-'0')
		s.month, s.first, s.days = [8]byte(text), seconds-(day-1)*protocol.SecondsPerDay, max(day, shortestMonth)
	}
	return dst
}

func appendTwo(dst []byte, n int64) []byte { return append(dst, byte('0'+n/10), byte('0'+n%10)) }

// Year returns the UTC year of a time.
func Year(seconds int64) int32 { return int32(time.Unix(seconds, 0).UTC().Year()) }

// Format is Append as a string.
func Format(seconds int64) string { return string(Append(nil, seconds)) }
