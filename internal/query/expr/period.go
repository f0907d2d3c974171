package expr

// Reports do not always fall on the last day of a month: a company whose quarters consist of whole
// weeks may end a quarter on 28 September or on 2 October. This file assigns such a report to the
// period that ends on 30 September, so that functions over time can step from period to period.
//
// A day is a number of days since 1970-01-01. Unless a comment gives the range 1 to 12, a month is
// a running number: 12*year for January, 12*year+1 for February, and so on.

// These are the maximum distances, in days, between a report and the end of its period. Quarters
// need four weeks, because some fiscal years have quarters of 12, 12, 12 and 16 weeks. The third of
// those ends up to four weeks before the end of its month.
const (
	quarterSlack = 28
	monthSlack   = 10
)

// Calendar assigns the reports of a subject to periods. A report belongs to the fiscal quarter or
// calendar month whose end is nearest, or to no period if that end is too far away.
type Calendar struct {
	// Monthly is true if the periods are calendar months instead of fiscal quarters.
	Monthly bool
	// YearEnd is the month in which the fiscal year ends, from 1 to 12.
	YearEnd int
}

// Period returns the period to which a day belongs. A period is identified by the number of its
// last month, where January of the year 0 is month 0. ok is false if the day belongs to no period.
func (c Calendar) Period(day int64) (month int64, ok bool) {
	year, inYear, dayOfMonth := civilDate(day)
	month = year*12 + inYear - 1
	switch {
	case dayOfMonth <= c.slack() && c.endsPeriod(month-1):
		// The day lies shortly after the end of a period.
		return month - 1, true
	case lastDay(month)-day <= c.slack() && c.endsPeriod(month):
		// The day lies on or shortly before the end of a period.
		return month, true
	case c.endsPeriod(month+1) && lastDay(month+1)-day <= c.slack():
		// This happens only on 31 January, before a February of 28 days.
		return month + 1, true
	}
	return 0, false
}

// Days returns the first and the last day that belong to a period.
func (c Calendar) Days(period int64) (first, last int64) {
	end := lastDay(period)
	return end - c.slack(), end + c.slack()
}

// Quarter returns the position of a period in the fiscal year, from 1 to 4. It returns 0 if the
// periods are months.
func (c Calendar) Quarter(period int64) uint8 {
	if c.Monthly {
		return 0
	}
	// YearEnd counts from 1 and periods count from 0, so YearEnd is also the number of the first
	// month of the fiscal year. The remainder is the month within that year, from 0 to 11.
	return uint8((period-int64(c.YearEnd)+12)%12/quarterMonths + 1)
}

// slack returns the maximum distance, in days, between a report and the end of its period.
func (c Calendar) slack() int64 {
	if c.Monthly {
		return monthSlack
	}
	return quarterSlack
}

// endsPeriod reports whether a month is the last month of a period.
func (c Calendar) endsPeriod(month int64) bool {
	return c.Monthly || (month+1-int64(c.YearEnd))%quarterMonths == 0
}

// lastDay returns the last day of a month. The month is numbered as in Calendar.Period.
func lastDay(month int64) int64 { return firstDayOf((month+1)/12, (month+1)%12+1) - 1 }

// NearestEnd returns the month, from 1 to 12, whose end is nearest to a day. On a tie, it returns
// the earlier month.
func NearestEnd(day int64) int { return int(nearestMonth(day)%12) + 1 }

// nearestMonth is like NearestEnd, but numbers the month as Calendar.Period does.
func nearestMonth(day int64) int64 {
	year, inYear, dayOfMonth := civilDate(day)
	month := year*12 + inYear - 1
	if dayOfMonth <= lastDay(month)-day {
		month--
	}
	return month
}

// CalendarPeriod finds the calendar month or, unless monthly is true, the calendar quarter whose
// end is nearest to a day. The result end is its last day. The results first and last bound the
// days that belong to the given number of periods, ending with that period. Unlike in a Calendar,
// every day belongs to a period. For example, one quarter that ends on 31 March has the days from
// mid-February to mid-May.
func CalendarPeriod(day int64, monthly bool, periods int64) (first, end, last int64) {
	middleDayOf := func(month int64) int64 { return monthStart(month) + (monthStart(month+1)-monthStart(month))/2 }
	month, periodMonths := nearestMonth(day), int64(1)
	if !monthly {
		// February, March and April all map to March, and likewise for the other quarters.
		month = (month-1)/quarterMonths*quarterMonths + 2
		periodMonths = quarterMonths
	}
	// A period gives way to the next period halfway between their ends, which is in the middle of
	// boundaryMonth.
	boundaryMonth := month + periodMonths/2 + 1
	return middleDayOf(boundaryMonth - periods*periodMonths), monthStart(month+1) - 1, middleDayOf(boundaryMonth) - 1
}
