package check

import (
	"cmp"
	"fmt"
	"math"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/spanname"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// YearLimits are the thresholds of RuleYear. The implied fourth quarter is the year minus its first
// three quarters.
type YearLimits struct {
	// MinYear is the smallest accepted year, as a multiple of the sum of the three quarters.
	MinYear float64
	// MaxFourth is the largest accepted fourth quarter, as a multiple of the largest of the three.
	MaxFourth float64
	// MaxUnevenFourth replaces MaxFourth if one of the three is more than twice another, as in a
	// seasonal or fast-growing business.
	MaxUnevenFourth float64
	// AllowStart accepts any positive year after three quarters of 0.
	AllowStart bool
}

var defaultYearLimits = YearLimits{MinYear: 1, MaxFourth: 3, MaxUnevenFourth: 3}

const (
	quarterDays  = 365.25 / 4
	quarterSlack = 31    // days; covers years with a quarter of 16 or 17 weeks
	maxRecent    = 16    // reports kept for each series
	rounding     = 1e-12 // relative error of a sum
)

// judge returns why a year contradicts its first three quarters, or "".
func (y YearLimits) judge(year float64, q [3]float64) string {
	sum, largest, smallest := q[0]+q[1]+q[2], max(q[0], q[1], q[2]), min(q[0], q[1], q[2])
	limit := y.MaxFourth
	if largest > 2*smallest {
		limit = y.MaxUnevenFourth
	}
	switch { // every comparison with a missing value is false
	case year < sum-(1-y.MinYear+rounding)*math.Abs(sum):
		return "below the sum of its first three quarters, " + number(sum)
	case y.AllowStart && q == [3]float64{}:
		return ""
	case year-sum > limit*largest+rounding*math.Abs(year):
		return fmt.Sprintf("implies a fourth quarter of %s; the largest other is %s", number(year-sum), number(largest))
	}
	return ""
}

// checkYear compares a report that ends a year with its quarters, and remembers any other.
func (c *Checker) checkYear(r *Report) {
	series := c.seriesOf(r)
	recent := c.recent[series]
	annual := c.series.Months(r.Type) == 12
	for _, column := range c.flows {
		ytd := c.indicators[column].Kind == protocol.MeasureYTD
		if !ytd && !spans(c.series, 12) {
			c.checkFourth(r, column, recent)
			continue
		}
		if !annual && (!ytd || !c.endsYear(r)) {
			continue
		}
		q, heads := c.quarters(recent, r.ReportDate, column)
		if ytd {
			q = [3]float64{q[0], q[1] - q[0], q[2] - q[1]}
		}
		if reason := c.o.Years.judge(r.Values[column], q); reason != "" {
			c.flag(r, column, RuleYear, reason, heads[:]...)
		}
	}
	if !annual {
		c.recent[series] = append(recent[max(len(recent)-maxRecent+1, 0):], *r)
	}
}

// checkFourth judges the year that a fourth quarter completes, in a table without annual reports.
// Sources that derive this quarter often leave the whole year in it, or subtract too much.
func (c *Checker) checkFourth(r *Report, column int, recent []Report) {
	if c.series.Months(r.Type) != 3 || !c.endsYear(r) {
		return
	}
	q, heads := c.quarters(recent, r.ReportDate, column)
	fourth := r.Values[column]
	if c.o.Years.judge(q[0]+q[1]+q[2]+fourth, q) == "" {
		return
	}
	reason := "a fourth quarter that may be the whole year; the largest other is " + number(max(q[0], q[1], q[2]))
	if fourth < 0 {
		reason = "a negative fourth quarter; the first three sum to " + number(q[0]+q[1]+q[2])
	}
	c.flag(r, column, RuleYear, reason, heads[:]...)
	c.found[len(c.found)-1].Advisory = len(c.o.NonNegative) == 0
}

// quarters returns the values and reports of the three quarters before the one that ends at end.
func (c *Checker) quarters(recent []Report, end int64, column int) (values [3]float64, heads [3]protocol.Head) {
	values = [3]float64{protocol.Missing, protocol.Missing, protocol.Missing}
	for i := range recent {
		r := &recent[i]
		days := float64(dayOf(end) - dayOf(r.ReportDate))
		back := math.Round(days / quarterDays)
		fits := c.indicators[column].Kind == protocol.MeasureYTD || c.series.Months(r.Type) == 3
		if fits && back >= 1 && back <= 3 && math.Abs(days-back*quarterDays) <= quarterSlack {
			values[3-int(back)], heads[3-int(back)] = r.Values[column], r.Head
		}
	}
	return values, heads
}

// endsYear reports whether a report that does not span 12 months is the last of its fiscal year.
func (c *Checker) endsYear(r *Report) bool {
	if c.series.Has(r.Type) && spans(c.series, 12) {
		return false
	}
	if quarter := spanname.Quarter(r.Period); quarter != 0 {
		return quarter == 4
	}
	_, month := nearestMonthEnd(r.ReportDate)
	return month == cmp.Or(r.FiscalYearEnd, time.December)
}
