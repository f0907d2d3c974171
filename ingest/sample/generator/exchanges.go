package generator

import (
	"slices"
	"time"
	_ "time/tzdata" // for systems without a zone database

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Exchange is a place of trading in a Realistic market. Its holidays follow simple rules that
// resemble those of the real exchange.
type Exchange struct {
	Name     string // the tag exchange of its stocks
	Currency string // the tag currency of its stocks, and a subject of the table fx
	Zone     *time.Location
	Hours    []Hours // of a full day; several if it has a lunch break

	prefix     string  // of its keys
	usd        float64 // the usual rate of its currency
	yearEnds   []time.Month
	holiday    func(day time.Time) bool
	short      func(day time.Time) bool // nil = never
	shortClose time.Duration
}

// Hours is a span of trading, as local times of day.
type Hours struct{ Open, Close time.Duration }

func newExchanges() ([]*Exchange, error) {
	const h, m = time.Hour, time.Minute
	all := []*Exchange{
		{Name: "New York", Currency: dollar, Hours: []Hours{{9*h + 30*m, 16 * h}}, prefix: "us", usd: 1,
			yearEnds: []time.Month{12, 9, 1, 12, 6, 12, 12}, holiday: newYorkHoliday, shortClose: 13 * h,
			short: func(day time.Time) bool { return isThanksgiving(day.AddDate(0, 0, -1)) || fallsOn(day, 12_24) }},
		{Name: "Frankfurt", Currency: "fx:EUR", Hours: []Hours{{9 * h, 17*h + 30*m}}, prefix: "de", usd: 1.1,
			yearEnds: []time.Month{12, 3, 12, 9, 12, 12, 12}, shortClose: 14 * h,
			holiday: func(day time.Time) bool { return fallsOn(day, 1_01, 5_01, 12_24, 12_25, 12_26, 12_31) },
			short:   func(day time.Time) bool { return fallsOn(day, 12_30) }},
		{Name: "Shanghai", Currency: "fx:CNY", Hours: []Hours{{9*h + 30*m, 11*h + 30*m}, {13 * h, 15 * h}}, prefix: "cn", usd: 0.14,
			yearEnds: []time.Month{12}, holiday: func(day time.Time) bool { return !isTradingDay(day) }},
	}
	for i, name := range []string{"America/New_York", "Europe/Berlin", "Asia/Shanghai"} {
		var err error
		if all[i].Zone, err = time.LoadLocation(name); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// IsOpen reports whether the exchange trades on a day.
func (e *Exchange) IsOpen(day int64) bool { return isWeekday(day) && !e.holiday(dateOf(day)) }

// HoursOn returns the hours of a day: none if the exchange is closed, and fewer on a short day.
func (e *Exchange) HoursOn(day int64) []Hours {
	switch {
	case !e.IsOpen(day):
		return nil
	case e.short != nil && e.short(dateOf(day)):
		return []Hours{{e.Hours[0].Open, e.shortClose}}
	}
	return e.Hours
}

// openAfter returns the first open day that is at least some days after a day.
func (e *Exchange) openAfter(day int64, days int) int64 {
	day += int64(days) * protocol.SecondsPerDay
	for !e.IsOpen(day) {
		day += protocol.SecondsPerDay
	}
	return day
}

func newYorkHoliday(day time.Time) bool {
	return fallsOn(day, 1_01, 6_19, 7_04, 12_25) || isThanksgiving(day) ||
		day.Weekday() == time.Monday && (inWeekFrom(day, 1_15) || inWeekFrom(day, 2_15) || inWeekFrom(day, 5_25) || inWeekFrom(day, 9_01))
}

func isThanksgiving(day time.Time) bool {
	return day.Weekday() == time.Thursday && inWeekFrom(day, 11_22)
}

// monthDay returns 12_24 for 24 December.
func monthDay(day time.Time) int { return 100*int(day.Month()) + day.Day() }

func fallsOn(day time.Time, monthDays ...int) bool { return slices.Contains(monthDays, monthDay(day)) }

func inWeekFrom(day time.Time, first int) bool {
	return first <= monthDay(day) && monthDay(day) < first+7
}

func dateOf(day int64) time.Time { return time.Unix(day, 0).UTC() }

func isWeekday(day int64) bool {
	weekday := dateOf(day).Weekday()
	return weekday != time.Saturday && weekday != time.Sunday
}
