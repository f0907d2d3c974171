package generator

import (
	"slices"
	"sort"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// BarsUntil returns the bars up to and including a day.
func (c *Company) BarsUntil(day int64) []Bar {
	return c.Bars[:sort.Search(len(c.Bars), func(i int) bool { return c.Bars[i].Day > day })]
}

// SplitFactor returns the product of the splits up to and including a day.
func (c *Company) SplitFactor(day int64) float64 {
	if bars := c.BarsUntil(day); len(bars) > 0 {
		return bars[len(bars)-1].SplitFactor
	}
	return 1
}

// AdjustedClose returns the close in the shares of another bar's day.
func (b *Bar) AdjustedClose(to *Bar) float64 { return b.Close * (b.SplitFactor / to.SplitFactor) }

// TotalReturnClose is AdjustedClose with the dividends between the two bars reinvested.
func (b *Bar) TotalReturnClose(to *Bar) float64 { return b.Close * (b.ReturnFactor / to.ReturnFactor) }

// Figures are the true figures of a company as known on a day, in the shares of that day. A figure
// that the statements of the market do not determine is protocol.Missing.
type Figures struct {
	Trailing   Flows // of the four quarters up to the newest statement
	YearBefore Flows // of the four quarters before those
	Shares     float64
}

var missingFlows = Flows{protocol.Missing, protocol.Missing, protocol.Missing}

// FiguresOn returns the figures at the end of a day. It adds up single quarters and reads no
// statement, so it checks a reader's arithmetic on year-to-date values.
func (c *Company) FiguresOn(day int64) Figures {
	for i, q := range slices.Backward(c.quarters) {
		if q.public && q.filed <= day {
			return Figures{c.trailing(i, day), c.trailing(i-quartersPerYear, day), q.shares * c.SplitFactor(day)}
		}
	}
	return Figures{missingFlows, missingFlows, protocol.Missing}
}

// trailing returns the year that ends with quarter i. Unless that is a fiscal year, a reader needs
// the statement of a year earlier too.
func (c *Company) trailing(i int, day int64) Flows {
	public := func(i int) bool { return i >= 0 && c.quarters[i].public }
	if !public(i) || c.quarters[i].number != quartersPerYear && !public(i-quartersPerYear) {
		return missingFlows
	}
	return c.sum(c.quarters[i+1-quartersPerYear:i+1], day)
}

// sum adds up quarters as known on a day, in the shares of that day.
func (c *Company) sum(quarters []fiscalQuarter, day int64) (f Flows) {
	for _, q := range quarters {
		if q.corrected <= day {
			q.revenue, q.profit = q.revenue-q.overstated, q.profit-q.overstated
		}
		f.Revenue += q.revenue
		f.Profit += q.profit
		f.EPS += q.profit / q.shares
	}
	f.EPS /= c.SplitFactor(day)
	return f
}
