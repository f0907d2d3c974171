package pit

import (
	"math"

	"github.com/kamaitachi/kamaitachi/internal/base/spanname"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file maps reports to fiscal periods, so that a function such as yoy or ttm finds the report
// of an earlier period. A period is a fiscal quarter, or a month in a monthly or daily table.
//
// The quarters of a subject depend on the month in which its fiscal year ends. If the year ends in
// June, for example, a report of 30 September belongs to the first quarter. The month comes from
// the attribute fiscal_year_end. Without that attribute, it is inferred from the subject's reports.

// calendarCache finds the fiscal periods of reports. It caches its last results, because
// consecutive lookups mostly concern one subject, or subjects that report on the same dates.
type calendarCache struct {
	root *model.Root
	// inferred is the last result of inferYearEnd, and inferredFor identifies the reports from
	// which it was inferred.
	inferredFor visibleReports
	inferred    yearEnd
	// period caches the period of the last report date that was looked up.
	period datePeriod
	// near is the position that findInPeriod found last. It is the hint for the next search.
	near int
	// labeledNear is the position at which yearEndFromLabels last found a subject's newest report
	// with a period label. It is the hint for the next subject.
	labeledNear int
}

// visibleReports identifies the reports that are visible in one subject's series of one table. The
// zero value identifies nothing.
type visibleReports struct {
	valid  bool
	number uint32
	slot   int
	limits asof.Limits
}

// yearEnd is the month in which a fiscal year ends.
type yearEnd struct {
	month int
	// assumed is true if nothing indicates the month, so that it defaults to December.
	assumed bool
}

// calendarOf returns the calendar that applies to a subject's report with the given date. cursor is
// the subject's series in the table.
func (c *calendarCache) calendarOf(table *Table, cursor series.Cursor, number uint32, date int64) expr.Calendar {
	if table.Rules().Monthly {
		return expr.Calendar{Monthly: true}
	}
	return expr.Calendar{YearEnd: c.yearEndOf(table, cursor, number, date).month}
}

// yearEndOf returns the subject's fiscal_year_end as of a date. If that attribute is not set, it
// infers the month from the subject's reports.
func (c *calendarCache) yearEndOf(table *Table, cursor series.Cursor, number uint32, date int64) yearEnd {
	if month := c.root.SubjectAt(number, date).FiscalYearEnd; month != 0 {
		return yearEnd{month: int(month)}
	}
	key := visibleReports{valid: true, number: number, slot: table.Slot, limits: table.Limits()}
	if key != c.inferredFor {
		c.inferredFor, c.inferred = key, c.inferYearEnd(table, cursor)
	}
	return c.inferred
}

// inferYearEnd infers the end of a subject's fiscal year from its visible reports. It tries the
// date of the latest 12-month report, then the period labels, and then the dates of reports that
// are all annual.
func (c *calendarCache) inferYearEnd(table *Table, cursor series.Cursor) yearEnd {
	rules := table.Rules()
	// month stays 0 until one of the methods succeeds.
	month := 0
	if rules.annual {
		table.Visible(cursor, func(r series.Report) bool {
			if months, _ := rules.Months(r.Type()); months == YearMonths {
				month = expr.NearestEnd(DayOf(r.Date))
			}
			return month == 0
		})
	}
	if month == 0 && rules.labeled {
		month = c.yearEndFromLabels(table, cursor)
	}
	if month == 0 {
		month = c.yearEndFromDates(table, cursor)
	}
	if month == 0 {
		return yearEnd{month: December, assumed: true}
	}
	return yearEnd{month: month}
}

// yearEndFromLabels returns the last month of the fiscal year according to the period labels, or 0
// if no label names a quarter. It prefers the label of a full year to the newest label, because a
// quarter of 12 weeks can end nearer to the end of another month.
func (c *calendarCache) yearEndFromLabels(table *Table, cursor series.Cursor) int {
	labels := c.root.Periods()
	// quarter and date describe the best labeled report so far. quarter is 0 if there is none.
	quarter, date := 0, int64(0)
	position := cursor.SearchNear(table.To, c.labeledNear)
	for ; position < cursor.Len() && quarter != lastQuarter; position = cursor.After(position, &table.Filter) {
		r := cursor.Report(position)
		if r.Date < table.From {
			break
		}
		q := spanname.Quarter(labels[r.Period()])
		better := q == lastQuarter || q != 0 && quarter == 0
		if better && isVisibleAt(cursor, position, &table.Filter) {
			if quarter == 0 {
				c.labeledNear = position
			}
			quarter, date = q, r.Date
		}
	}
	if quarter == 0 {
		return 0
	}
	month := expr.NearestEnd(DayOf(date))
	monthsLeft := (lastQuarter - quarter) * QuarterMonths
	// Months count from 1, and wrap around after December.
	return (month+monthsLeft-1)%YearMonths + 1
}

// isVisibleAt reports whether a filter shows the report at a position.
func isVisibleAt(cursor series.Cursor, position int, filter *series.Filter) bool {
	return cursor.NextVisible(position, position+1, filter) == position
}

// yearEndFromDates recognizes a subject that reports once a year, outside the calendar quarters. It
// returns a month if the visible reports have at least two dates, all dates are nearest to the end
// of that month, and the latest date belongs to no calendar quarter. Otherwise it returns 0.
func (c *calendarCache) yearEndFromDates(table *Table, cursor series.Cursor) int {
	month := 0
	latest := int64(series.NoDate)
	severalDates := false
	table.Visible(cursor, func(r series.Report) bool {
		day := DayOf(r.Date)
		if latest == series.NoDate {
			latest = r.Date
			inCalendarQuarter := c.period.set(expr.Calendar{YearEnd: December}, r.Date).ok
			if !inCalendarQuarter {
				month = expr.NearestEnd(day)
			}
		} else {
			severalDates = severalDates || r.Date != latest
			if expr.NearestEnd(day) != month {
				month = 0
			}
		}
		return month != 0
	})
	if !severalDates {
		return 0
	}
	return month
}

// describePeriod returns the fiscal quarter of a report and the number of months that its flows
// span.
func (c *calendarCache) describePeriod(
	table *Table, cursor series.Cursor, number uint32, r series.Report,
) (out expr.Report) {
	calendar := c.calendarOf(table, cursor, number, r.Date)
	out.Months, _ = table.Rules().Months(r.Type())
	if period, ok := calendar.Period(DayOf(r.Date)); ok {
		out.Exists, out.Quarter = true, calendar.Quarter(period)
	}
	return out
}

// datePeriod caches the period of one report date, and the range of times of one earlier period.
type datePeriod struct {
	calendar expr.Calendar
	date     int64
	period   int64
	// ok is false if the date belongs to no period.
	ok bool
	// months is the argument of the last call of earlierRange, or math.MinInt before the first
	// call.
	months int
	// from and to are the results of that call, in seconds.
	from, to int64
}

// set makes d describe the period of a date, unless it already does. It returns d.
func (d *datePeriod) set(calendar expr.Calendar, date int64) *datePeriod {
	if calendar != d.calendar || date != d.date {
		*d = datePeriod{calendar: calendar, date: date, months: math.MinInt}
		d.period, d.ok = calendar.Period(DayOf(date))
	}
	return d
}

// earlierRange returns the first and the last second of the period that lies the given number of
// months before d.
func (d *datePeriod) earlierRange(months int) (from, to int64) {
	if months != d.months {
		first, last := d.calendar.Days(d.period - int64(months))
		d.months = months
		d.from = first * protocol.SecondsPerDay
		d.to = (last+1)*protocol.SecondsPerDay - 1
	}
	return d.from, d.to
}

// findEarlier returns the position of the visible report whose period lies the given number of
// months before the period of r, or noReport. The report's type must belong to one sequence with
// the type of r. If the period has several such reports, it returns the newest.
func (c *calendarCache) findEarlier(table *Table, cursor series.Cursor, number uint32, r series.Report, months int) int {
	return c.findInPeriod(table, cursor, number, r, c.calendarOf(table, cursor, number, r.Date), months)
}

// findInPeriod implements findEarlier, given the calendar of r. A negative number of months finds a
// later period.
func (c *calendarCache) findInPeriod(
	table *Table, cursor series.Cursor, number uint32, r series.Report, calendar expr.Calendar, months int,
) int {
	rules := table.Rules()
	period := c.period.set(calendar, r.Date)
	if !period.ok {
		return noReport
	}
	from, to := period.earlierRange(months)
	c.near = cursor.SearchNear(min(to, table.To), c.near)
	position := cursor.NextVisible(c.near, cursor.Len(), &table.Filter)
	for ; position < cursor.Len(); position = cursor.NextVisible(position+1, cursor.Len(), &table.Filter) {
		found := cursor.Report(position)
		if found.Date < max(from, table.From) {
			break
		}
		if !rules.OneSeries(found.Type(), r.Type()) {
			continue
		}
		// The subject may have changed its fiscal year since that report. The quarters of both
		// calendars line up only if the end of the year has moved by whole quarters.
		shift := c.calendarOf(table, cursor, number, found.Date).YearEnd - calendar.YearEnd
		if shift%QuarterMonths == 0 {
			return position
		}
	}
	return noReport
}

// FiscalQuarter returns the fiscal quarter of a current report, or 0 if its date belongs to no
// quarter. cursor is the series of the report's subject.
func (t *Table) FiscalQuarter(cursor series.Cursor, c Current) uint8 {
	return t.reader.calendars.describePeriod(t, cursor, c.Number, c.Report).Quarter
}

// AssumesYearEnd reports whether December is assumed as the end of a current report's fiscal year,
// because nothing indicates the month. cursor is the series of the report's subject.
func (t *Table) AssumesYearEnd(cursor series.Cursor, c Current) bool {
	return t.reader.calendars.yearEndOf(t, cursor, c.Number, c.Date).assumed
}
