package oracle

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/screen"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// calendar places the reports of a subject in periods (docs/reference/expressions.md, Fiscal
// years).
type calendar struct {
	model    *Model
	table    *protocol.Table
	key      string
	inferred time.Month // the fiscal year end where the attribute is not set
}

// newCalendar returns the calendar that visible reports imply; they are newest first.
func newCalendar(m *Model, t *protocol.Table, key string, reports []*protocol.Report) *calendar {
	c := &calendar{model: m, table: t, key: key, inferred: time.December}
	if t.Cadence < protocol.CadenceMonth && len(reports) > 0 {
		c.inferred = c.infer(reports)
	}
	return c
}

// labels are the fiscal quarters that period labels stand for.
var labels = map[string]int{"Q1": 1, "596004": 1, "Q2": 2, "H1": 2, "596003": 2, "Q3": 3, "596002": 3, "Q4": 4, "H2": 4, "FY": 4, "596001": 4}

func (c *calendar) infer(reports []*protocol.Report) time.Month {
	for _, r := range reports {
		if months, _ := c.span(r.Type); months == 12 {
			return nearestMonth(r)
		}
	}
	for _, least := range []int{4, 1} {
		for _, r := range reports {
			if quarter := labels[strings.ToUpper(r.Period)]; quarter >= least {
				return (nearestMonth(r)+time.Month(3*(4-quarter))-1)%12 + 1
			}
		}
	}
	latest := reports[0]
	offQuarter := nearestEnd(latest.ReportDate, quarterSlack, func(m time.Month) bool { return m%3 == 0 }).IsZero()
	yearly := !slices.ContainsFunc(reports, func(r *protocol.Report) bool { return nearestMonth(r) != nearestMonth(latest) })
	if offQuarter && yearly && reports[len(reports)-1].ReportDate != latest.ReportDate {
		return nearestMonth(latest)
	}
	return time.December
}

// The most days between a report and the end of its period.
const (
	quarterSlack = 28
	monthSlack   = 10
)

// place sets the series, span, period and fiscal quarter of a report.
func (c *calendar) place(r *protocol.Report, out *screen.Report) {
	out.Months, out.Series = c.span(r.Type)
	yearEnd := c.inferred
	if set := c.model.subject(c.key, r.ReportDate).FiscalYearEnd; set != 0 {
		yearEnd = time.Month(set)
	}
	out.YearEnd = int(yearEnd)
	var end time.Time
	if c.table.Cadence == protocol.CadenceMonth {
		end = nearestEnd(r.ReportDate, monthSlack, anyMonth)
	} else if c.table.Cadence != protocol.CadenceDay {
		end = nearestEnd(r.ReportDate, quarterSlack, func(m time.Month) bool { return (m-yearEnd)%3 == 0 })
	}
	if !end.IsZero() {
		out.Period, out.Quarter = end.Year()*12+int(end.Month()), int(end.Month()-yearEnd+11)%12/3+1
	}
}

// span returns how many months the flows of a report type span, and the series that it belongs to.
func (c *calendar) span(typ string) (months int, series string) {
	for part := range strings.SplitSeq(c.table.Series, ", ") {
		if at := strings.LastIndex(part, ":"); at >= 0 && part[:at] == typ {
			months, err := strconv.Atoi(strings.TrimSuffix(part[at+1:], "m"))
			if err != nil {
				panic(err)
			}
			return months, screen.Listed
		}
	}
	return 3, "type " + typ
}

// nearestEnd returns the end of a month that suits and is nearest to a time, at most so many days
// off; of two the earlier. Without one it is zero.
func nearestEnd(seconds int64, most int, suits func(time.Month) bool) (nearest time.Time) {
	date := time.Unix(seconds, 0).UTC()
	for month := -2; month <= 1; month++ {
		end := time.Date(date.Year(), date.Month()+time.Month(month)+1, 0, 0, 0, 0, 0, time.UTC)
		off := dayNumber(end.Unix()) - dayNumber(seconds)
		if off = max(off, -off); off <= most && suits(end.Month()) {
			nearest, most = end, off-1
		}
	}
	return nearest
}

func anyMonth(time.Month) bool { return true }

func nearestMonth(r *protocol.Report) time.Month {
	return nearestEnd(r.ReportDate, 31, anyMonth).Month()
}
