package expr

import "github.com/kamaitachi/kamaitachi/internal/base/syntax"

// This file holds spans, such as the 3y in mean(x, 3y), and the calendar arithmetic that they need.
// The arithmetic runs for every step of a walk, so it uses integers instead of time.Time. A day is
// a number of days since 1970-01-01, and a month is numbered 12 * year + month - 1, as in
// Calendar.Period, unless a comment gives the range 1 to 12.

// maxMonths is the maximum length of a span, which is 100 years.
const maxMonths = 1_200

// Span is a length of time, such as "1q" or "3y". The zero value means that there is no span.
type Span struct {
	N int
	// Unit is 'd', 'w', 'm', 'q' or 'y'. The unit 'd' counts the reports of a daily table, except
	// in a table of events and after "within" or "last", where it counts calendar days.
	Unit byte
}

// String returns the span as it is written.
func (s Span) String() string { return syntax.Span(s).String() }

// unitMonths returns the number of months in the span's unit, or 0 for days and weeks.
func (s Span) unitMonths() int {
	switch s.Unit {
	case 'm':
		return 1
	case 'q':
		return 3
	case 'y':
		return 12
	}
	return 0
}

// Months returns the length of the span in months, or 0 if the unit is days or weeks.
func (s Span) Months() int {
	if s.N > maxMonths {
		// The span already exceeds the maximum, so the exact result does not matter. Skip the
		// multiplication by the unit, which could overflow, but still return 0 for days and weeks.
		return s.N * min(s.unitMonths(), 1)
	}
	return s.N * s.unitMonths()
}

// weekDays returns the length in calendar days if the unit is weeks, and otherwise 0.
func (s Span) weekDays() int { return 7 * s.N * int(bit(s.Unit == 'w')) }

// Start returns the day that lies one span before the given day. Both are in days since 1970-01-01.
// If the target month is too short for the day of the month, Start returns the last day of the
// target month.
func (s Span) Start(day int64) int64 {
	if s.Unit == 'd' {
		return day - int64(s.N)
	}
	if s.Unit == 'w' {
		return day - int64(s.weekDays())
	}
	month, dayOfMonth := MonthAndDay(day)
	return DayInMonth(month-int64(s.Months()), dayOfMonth)
}

// DayInMonth is the inverse of MonthAndDay. If the month has no such day, it returns the last day
// of the month.
func DayInMonth(month, dayOfMonth int64) int64 {
	return min(monthStart(month)+dayOfMonth, monthStart(month+1)) - 1
}

// monthStarts caches the first day of each month from 1900 to 2099.
var monthStarts = func() (days [200 * yearMonths]int32) {
	for i := range int64(len(days)) {
		days[i] = int32(firstDayOf(firstTabledYear+i/yearMonths, i%yearMonths+1))
	}
	return days
}()

// firstTabledYear is the year with which monthStarts begins.
const firstTabledYear = 1900

// monthStart returns the first day of a month. The month is numbered as in Calendar.Period.
func monthStart(month int64) int64 {
	if i := month - firstTabledYear*yearMonths; i >= 0 && i < int64(len(monthStarts)) {
		return int64(monthStarts[i])
	}
	return firstDayOf(month/yearMonths, month%yearMonths+1)
}

// civilDate converts days since 1970-01-01 to a Gregorian date, for years from 1 on. The
// calculation uses years that begin in March, so that a leap day is the last day of its year. An
// era is a cycle of 400 years, or 146,097 days.
func civilDate(day int64) (year, month, dayOfMonth int64) {
	day += 719_468 // Count from 0000-03-01.
	era := day / 146_097
	dayOfEra := day % 146_097
	// Remove the leap days, which occur every 4 years, except every 100 years, except every 400
	// years.
	yearOfEra := (dayOfEra - dayOfEra/1_460 + dayOfEra/36_524 - dayOfEra/146_096) / 365
	dayOfYear := dayOfEra - (365*yearOfEra + yearOfEra/4 - yearOfEra/100)
	// From March on, the lengths of the months repeat every 5 months, or 153 days.
	monthFromMarch := (5*dayOfYear + 2) / 153
	year = era*400 + yearOfEra
	month = monthFromMarch + 3
	dayOfMonth = dayOfYear - (153*monthFromMarch+2)/5 + 1
	if month > 12 {
		year, month = year+1, month-12
	}
	return year, month, dayOfMonth
}

// firstDayOf returns the first day of a month, from 1 to 12, as days since 1970-01-01. It is the
// inverse of civilDate.
func firstDayOf(year, month int64) int64 {
	month -= 3
	if month < 0 {
		year, month = year-1, month+12
	}
	yearOfEra := year % 400
	return year/400*146_097 + yearOfEra*365 + yearOfEra/4 - yearOfEra/100 + (153*month+2)/5 - 719_468
}
