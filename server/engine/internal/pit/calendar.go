package pit

import (
	"math"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// quarterOfLabel returns the fiscal quarter that a period label names, or 0.
func quarterOfLabel(label string) int {
	if len(label) == len("Q1") {
		label = strings.ToUpper(label)
	}
	switch label {
	case "Q1", "596004":
		return 1
	case "Q2", "H1", "596003":
		return 2
	case "Q3", "596002":
		return 3
	case "Q4", "H2", "FY", "596001":
		return lastQuarter
	}
	return 0
}

// calendars finds the fiscal periods of reports, and remembers its last results. Consecutive
// lookups are mostly of one subject, or of subjects that report on the same dates.
type calendars struct {
	root     *model.Root
	of       visibleReports // from which inferred was found; zero = none
	inferred yearEnd
	days     daysOfPeriod
	near     int // the position of the last report that was found
	latest   int // and of the last subject's latest labeled report
}

// visibleReports identifies the reports of a subject that one query sees, at one of its steps.
type visibleReports struct {
	valid           bool
	number          uint32
	slot            int
	from, to, known int64
}

// yearEnd is the month in which a fiscal year ends.
type yearEnd struct {
	month   int
	assumed bool // nothing indicates it
}

// calendarOf returns the calendar of a subject's report of a date. of is the subject's series in d.
func (c *calendars) calendarOf(d *Table, of series.Cursor, number uint32, date int64) expr.Calendar {
	if d.Rules().Monthly {
		return expr.Calendar{Monthly: true}
	}
	return expr.Calendar{YearEnd: c.yearEndOf(d, of, number, date).month}
}

// yearEndOf returns the fiscal_year_end in effect on a date, or else what the reports indicate.
func (c *calendars) yearEndOf(d *Table, of series.Cursor, number uint32, date int64) yearEnd {
	if month := c.root.SubjectAt(number, date).FiscalYearEnd; month != 0 {
		return yearEnd{month: int(month)}
	}
	if key := (visibleReports{true, number, d.Slot, d.From, d.To, d.Filter.Known}); key != c.of {
		c.of, c.inferred = key, c.inferYearEnd(d, of)
	}
	return c.inferred
}

// inferYearEnd finds the end of a subject's fiscal year from its visible reports: by the latest
// 12-month report, else by period labels, else by the dates of reports that are all annual.
func (c *calendars) inferYearEnd(d *Table, of series.Cursor) yearEnd {
	month, rules := 0, d.Rules()
	if rules.annual {
		d.Visible(of, func(r series.Report) bool {
			if months, _ := rules.Months(r.Type()); months == YearMonths {
				month = expr.NearestEnd(DayOf(r.Date))
			}
			return month == 0
		})
	}
	if month == 0 && rules.labeled {
		month = c.labeledYearEnd(d, of)
	}
	if month == 0 {
		month = c.yearlyEnd(d, of)
	}
	if month == 0 {
		return yearEnd{month: December, assumed: true}
	}
	return yearEnd{month: month}
}

// labeledYearEnd returns the month that period labels indicate, or 0. The label of a full year is
// preferred, because a quarter of 12 weeks can end nearer to another month than its own.
func (c *calendars) labeledYearEnd(d *Table, of series.Cursor) int {
	labels, quarter, date := c.root.Periods(), 0, int64(0)
	for row := of.SearchNear(d.To, c.latest); row < of.Len() && quarter != lastQuarter; row = of.After(row, &d.Filter) {
		r := of.Report(row)
		if r.Date < d.From {
			break
		}
		q := quarterOfLabel(labels[r.Period()])
		if (q == lastQuarter || q != 0 && quarter == 0) && of.NextVisible(row, row+1, &d.Filter) == row {
			if quarter == 0 {
				c.latest = row
			}
			quarter, date = q, r.Date
		}
	}
	if quarter == 0 {
		return 0
	}
	return (expr.NearestEnd(DayOf(date))+(lastQuarter-quarter)*QuarterMonths-1)%YearMonths + 1
}

// yearlyEnd returns the month to whose end the reports of two or more dates are all nearest, if the
// latest one belongs to no calendar quarter; otherwise 0.
func (c *calendars) yearlyEnd(d *Table, of series.Cursor) int {
	month, latest, several := 0, int64(series.NoDate), false
	d.Visible(of, func(r series.Report) bool {
		day := DayOf(r.Date)
		if latest == series.NoDate {
			latest = r.Date
			if !c.days.of(expr.Calendar{YearEnd: December}, r.Date).ok {
				month = expr.NearestEnd(day)
			}
		} else if several = several || r.Date != latest; expr.NearestEnd(day) != month {
			month = 0
		}
		return month != 0
	})
	if !several {
		return 0
	}
	return month
}

// reportOf returns what a report of a subject says about its period.
func (c *calendars) reportOf(d *Table, of series.Cursor, number uint32, r series.Report) (out expr.Report) {
	calendar := c.calendarOf(d, of, number, r.Date)
	out.Months, _ = d.Rules().Months(r.Type())
	if period, ok := calendar.Period(DayOf(r.Date)); ok {
		out.Exists, out.Quarter = true, calendar.Quarter(period)
	}
	return out
}

// daysOfPeriod is the period of a report date, and the times that belong to an earlier period.
type daysOfPeriod struct {
	calendar expr.Calendar
	date     int64
	period   int64
	ok       bool  // the date belongs to a period
	months   int   // back; math.MinInt = from and to are not set
	from, to int64 // seconds
}

// of makes d the period of a date, and returns it.
func (d *daysOfPeriod) of(calendar expr.Calendar, date int64) *daysOfPeriod {
	if calendar != d.calendar || date != d.date {
		*d = daysOfPeriod{calendar: calendar, date: date, months: math.MinInt}
		d.period, d.ok = calendar.Period(DayOf(date))
	}
	return d
}

// back returns the first and last second of the period so many months earlier.
func (d *daysOfPeriod) back(months int) (from, to int64) {
	if months != d.months {
		first, last := d.calendar.Days(d.period - int64(months))
		d.months, d.from, d.to = months, first*protocol.SecondsPerDay, (last+1)*protocol.SecondsPerDay-1
	}
	return d.from, d.to
}

// earlier returns the position of the visible report whose period is so many months before that of
// r, in the series of r, or -1. Of two it is the later one.
func (c *calendars) earlier(d *Table, of series.Cursor, number uint32, r series.Report, months int) int {
	return c.inPeriod(d, of, number, r, c.calendarOf(d, of, number, r.Date), months)
}

// inPeriod is earlier for a given calendar of r. Negative months lead to a later period.
func (c *calendars) inPeriod(d *Table, of series.Cursor, number uint32, r series.Report, calendar expr.Calendar, months int) int {
	rules := d.Rules()
	if !c.days.of(calendar, r.Date).ok {
		return -1
	}
	from, to := c.days.back(months)
	c.near = of.SearchNear(min(to, d.To), c.near)
	for row := of.NextVisible(c.near, of.Len(), &d.Filter); row < of.Len(); row = of.NextVisible(row+1, of.Len(), &d.Filter) {
		found := of.Report(row)
		if found.Date < max(from, d.From) {
			break
		}
		// Before a change of the fiscal year, quarters may have ended in other months.
		if rules.OneSeries(found.Type(), r.Type()) && (c.calendarOf(d, of, number, found.Date).YearEnd-calendar.YearEnd)%QuarterMonths == 0 {
			return row
		}
	}
	return -1
}

// FiscalQuarter returns the quarter of a current report, or 0 if its date belongs to no quarter. of
// is the series of its subject.
func (t *Table) FiscalQuarter(of series.Cursor, c Current) uint8 {
	return t.reader.calendars.reportOf(t, of, c.Number, c.Report).Quarter
}

// AssumesYearEnd reports whether nothing indicates the end of the fiscal year of a current report,
// so that December is assumed. of is the series of its subject.
func (t *Table) AssumesYearEnd(of series.Cursor, c Current) bool {
	return t.reader.calendars.yearEndOf(t, of, c.Number, c.Date).assumed
}
