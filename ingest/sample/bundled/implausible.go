package bundled

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// The source often has one line of an income statement in place of the total revenue. These rules
// find such values by the company's other figures. README.md states them.
const (
	steadyReports = 4   // at least so many reports, and over half of all, make a company steady
	steadyRatio   = 1.5 // if their revenue per quarter is within this factor of the median
	dipRatio      = 3   // a dip is below the median by more than this factor
	leapRatio     = 2   // a leap exceeds the other quarters by more than this factor
	spinOffAssets = 0.9 // a spin-off leaves less than this share of the assets

	yearDays  = 365
	slackDays = 31 // fiscal periods that count weeks end on varying days
)

// filing is one declaration of a report. Every comparison with a missing value is false.
type filing struct {
	day, declared int64
	annual        bool
	revenue       *float64 // in the row of the sample
	income        float64  // operating income, or net income if that is missing
	assets        float64
}

func (f filing) perQuarter() float64 {
	if f.annual {
		return *f.revenue / 4
	}
	return *f.revenue
}

// company is the filings of a subject, ordered by day and declare date.
type company []filing

// omitImplausible removes the revenue that a company's income or its other reports contradict.
func (b *buffered) omitImplausible() error {
	var at [4]int
	for i, id := range []string{revenue, "operating_income", "parent_holder_net_profit", assets} {
		if at[i] = slices.Index(b.Columns(), id); at[i] < 0 {
			return fmt.Errorf("bundled %s has no column for %s", reportsFile, id)
		}
	}
	companies := map[string]company{}
	for _, rec := range b.rows {
		r := &rec.Report
		f := filing{day: r.ReportDate / protocol.SecondsPerDay, declared: r.DeclareDate.Seconds, annual: r.Type == "annual",
			revenue: &r.Values[at[0]], income: r.Values[at[1]], assets: r.Values[at[3]]}
		if protocol.IsMissing(f.income) {
			f.income = r.Values[at[2]]
		}
		companies[r.Subject] = append(companies[r.Subject], f)
	}
	for _, c := range companies {
		slices.SortStableFunc(c, func(x, y filing) int { return cmp.Or(cmp.Compare(x.day, y.day), cmp.Compare(x.declared, y.declared)) })
		// The rules that single out one report come first, so that it takes no true values with it.
		c.belowIncome().omit()
		c.dips().omit()
		c.unevenYears().omit()
	}
	return nil
}

func (c company) omit() {
	for _, f := range c {
		*f.revenue = protocol.Missing
	}
}

func (c company) where(meets func(filing) bool) (found company) {
	for _, f := range c {
		if meets(f) {
			found = append(found, f)
		}
	}
	return found
}

// latest returns for each day the last declaration that has revenue.
func (c company) latest() company {
	known := c.where(func(f filing) bool { return !protocol.IsMissing(*f.revenue) })
	slices.Reverse(known)
	return slices.CompactFunc(known, func(x, y filing) bool { return x.day == y.day })
}

// dips returns the filings of a steady company that have a fraction of its usual revenue, unless
// its size at the time or the season explains that.
func (c company) dips() company {
	reports := c.latest()
	if len(reports) < steadyReports {
		return nil
	}
	slices.SortStableFunc(reports, func(x, y filing) int { return cmp.Compare(x.perQuarter(), y.perQuarter()) })
	median := reports[len(reports)/2]
	steady := len(reports.where(func(f filing) bool { return f.resembles(median, steadyRatio) }))
	if steady < steadyReports || 2*steady <= len(reports) {
		return nil
	}
	return c.where(func(f filing) bool {
		expected := median.perQuarter()
		if f.assets < median.assets {
			expected *= f.assets / median.assets
		}
		recurs := func(other filing) bool {
			apart := math.Abs(float64(f.day - other.day))
			return !f.annual && math.Abs(apart-yearDays) <= slackDays && f.resembles(other, dipRatio)
		}
		return dipRatio*f.perQuarter() < expected && !slices.ContainsFunc(reports, recurs)
	})
}

// resembles reports whether two filings have positive revenue per quarter within a factor.
func (f filing) resembles(other filing, factor float64) bool {
	return f.perQuarter() < factor*other.perQuarter() && other.perQuarter() < factor*f.perQuarter()
}

// belowIncome returns the filings whose income exceeds their revenue. A one-off gain can do that,
// so the revenue stays if most reports of the company have a similar revenue above their income.
func (c company) belowIncome() company {
	exceeds := func(f filing) bool { return f.income > max(*f.revenue, 0) }
	return c.where(exceeds).where(func(f filing) bool {
		reports := c.latest()
		confirming := reports.where(func(other filing) bool { return !exceeds(other) && f.resembles(other, steadyRatio) })
		return 2*len(confirming) <= len(reports)
	})
}

// unevenYears returns the years that do not fit their quarters, and those quarters.
func (c company) unevenYears() (found company) {
	for _, year := range c {
		if !year.annual {
			continue
		}
		quarters := c.where(func(f filing) bool {
			return !f.annual && year.day-f.day > slackDays && year.day-f.day < yearDays-slackDays
		})
		if known := quarters.latest(); year.fallsShortOf(known) || year.overshoots(known) {
			found = append(append(found, year), quarters...)
		}
	}
	return found
}

// fallsShortOf reports whether a year is below the sum of its known quarters. A complete year with
// a spin-off is left to omitContradictions, which allows for the restatement.
func (f filing) fallsShortOf(quarters company) bool {
	sum, shrank := 0.0, false
	for _, q := range quarters {
		sum += *q.revenue
		shrank = shrank || f.assets < spinOffAssets*q.assets
	}
	return sum > 0 && *f.revenue < sum && (len(quarters) < 3 || !shrank)
}

// overshoots reports whether a year of a profitable company implies a leap of revenue in its fourth
// quarter. A season would raise the income too, and a merger the assets.
func (f filing) overshoots(quarters company) bool {
	if len(quarters) != 3 {
		return false
	}
	fourth, income := *f.revenue, f.income
	var most struct{ revenue, income, assets float64 }
	for _, q := range quarters {
		fourth, income = fourth-*q.revenue, income-q.income
		most.revenue, most.income, most.assets = max(most.revenue, *q.revenue), max(most.income, q.income), max(most.assets, q.assets)
	}
	return most.income > 0 && fourth > leapRatio*most.revenue && income < steadyRatio*most.income && f.assets < steadyRatio*most.assets
}
