package expr

// How many days a report may lie from the end of the period that it belongs to. The third of three
// quarters of 12 weeks ends up to four weeks early.
const (
	quarterSlack = 28
	monthSlack   = 10
)

// Calendar says to which periods the reports of a subject belong: to the fiscal quarter or calendar
// month whose end is nearest, unless that is too far off.
type Calendar struct {
	Monthly bool // calendar months
	YearEnd int  // the month in which the fiscal year ends, 1 to 12
}

// Period returns the period that a day belongs to, by the number of the month in which it ends: 12
// months a year, from January of the year 0. ok is false where the day belongs to none.
func (c Calendar) Period(day int64) (month int64, ok bool) {
	year, inYear, dayOfMonth := civil(day)
	month = year*12 + inYear - 1
	switch {
	case dayOfMonth <= c.slack() && c.ends(month-1):
		return month - 1, true
	case lastDay(month)-day <= c.slack() && c.ends(month):
		return month, true
	case c.ends(month+1) && lastDay(month+1)-day <= c.slack(): // 31 January, before a February of 28 days
		return month + 1, true
	}
	return 0, false
}

// Days returns the first and the last day that belong to a period.
func (c Calendar) Days(period int64) (first, last int64) {
	end := lastDay(period)
	return end - c.slack(), end + c.slack()
}

// Quarter returns which quarter of the fiscal year a period is, 1 to 4; 0 where it is a month.
func (c Calendar) Quarter(period int64) uint8 {
	if c.Monthly {
		return 0
	}
	return uint8((period-int64(c.YearEnd)+12)%12/quarterMonths + 1)
}

func (c Calendar) slack() int64 {
	if c.Monthly {
		return monthSlack
	}
	return quarterSlack
}

// ends reports whether a period ends with a month.
func (c Calendar) ends(month int64) bool {
	return c.Monthly || (month+1-int64(c.YearEnd))%quarterMonths == 0
}

// lastDay returns the last day of a month by its number.
func lastDay(month int64) int64 { return daysOf((month+1)/12, (month+1)%12+1) - 1 }

// NearestEnd returns the month, 1 to 12, whose end is nearest to a day; of two the earlier.
func NearestEnd(day int64) int { return int(nearestMonth(day)%12) + 1 }

// nearestMonth is NearestEnd with the month's number, as in Calendar.Period.
func nearestMonth(day int64) int64 {
	year, inYear, dayOfMonth := civil(day)
	month := year*12 + inYear - 1
	if dayOfMonth <= lastDay(month)-day {
		month--
	}
	return month
}

// CalendarPeriod returns the end of the calendar month or quarter that is nearest to a day. It also
// returns the first and last day that belong to so many periods, of which that is the latest.
func CalendarPeriod(day int64, monthly bool, periods int64) (first, end, last int64) {
	middle := func(month int64) int64 { return monthStart(month) + (monthStart(month+1)-monthStart(month))/2 }
	month, length := nearestMonth(day), int64(1)
	if !monthly { // February, March and April lead to March
		month, length = (month-1)/quarterMonths*quarterMonths+2, quarterMonths
	}
	next := month + length/2 + 1
	return middle(next - periods*length), monthStart(month+1) - 1, middle(next) - 1
}
