package generator

import (
	"math"
	"slices"
	"time"
)

// statementIndicators are the first indicators of the table finance.
var statementIndicators = []string{"revenue", "profit", "eps", "shares", "equity", "assets"}

// Flows are the figures of a span of time.
type Flows struct{ Revenue, Profit, EPS float64 }

// Statement is one declaration of a fiscal period. EPS and Shares count the shares of the day of
// its declaration.
type Statement struct {
	End, Declared          int64
	Year, Quarter          int // fiscal; a year is named after the calendar year of its end
	Restated               bool
	Flows                  // of the fiscal year to date
	Shares, Equity, Assets float64
	More                   []float64 // indicator_007 and on
}

// fiscalQuarter is what happened in three months. Statements and true figures both derive from it.
type fiscalQuarter struct {
	end, filed      int64
	year, number    int
	public          bool // the market has a statement of it
	revenue, profit float64
	shares          float64 // before all splits
	equity          float64
	// From the day corrected on, revenue and profit are known to be lower by overstated.
	corrected  int64
	overstated float64
}

const (
	prospectusDays  = 550 // a new listing publishes the quarters of so many days before it
	correctedEvery  = 9   // quarters, in a company that restates
	quartersPerYear = 4
)

// operate generates the quarters, with as many shares as give a usual P/E at a price. Three more
// quarters come first, since the oldest statement may include them.
func (c *companyBuilder) operate(price float64) {
	last := dateOf(c.market.LastDay())
	year, month, _ := last.AddDate(0, 0, 1).Date()
	month -= 1 + (month+11-c.FiscalYearEnd)%3 // the last month that has ended a quarter
	scale := c.between(1, 12) * c.between(1, 12)
	sales := 5e5 * scale * scale / c.Exchange.usd
	growth, margin, issuance := c.between(0.99, 1.035), c.between(-0.04, 0.22), c.between(0.995, 1.005)
	shares := quartersPerYear * sales * max(margin, 0.03) * c.between(8, 40) / price
	c.quarters = make([]fiscalQuarter, c.market.o.Quarters+quartersPerYear-1)
	for back := range c.quarters {
		end := time.Date(year, month-time.Month(3*back)+1, 0, 0, 0, 0, 0, time.UTC)
		q := fiscalQuarter{end: end.Unix(), year: end.Year(), number: int(end.Month()+11-c.FiscalYearEnd)%12/3 + 1, shares: math.Ceil(shares)}
		if end.Month() > c.FiscalYearEnd {
			q.year++
		}
		q.revenue = math.Ceil(sales * seasons[q.number-1] * c.between(0.92, 1.08))
		q.profit = math.Round(q.revenue * (margin + c.between(-0.04, 0.04)))
		q.equity = math.Ceil(sales * c.between(1.8, 2.2))
		delay := 20 + c.below(25)
		if q.number == quartersPerYear {
			delay *= 2
		}
		q.filed = max(c.Exchange.openAfter(q.end, delay), c.Listed)
		q.public = back < c.market.o.Quarters && end.AddDate(0, 0, prospectusDays).Unix() > c.Listed && c.publishesOn(q.filed)
		if restatingEvent.affects(c.number) && back%correctedEvery == c.number%correctedEvery {
			if day := c.Exchange.openAfter(q.filed, 20+c.below(200)); c.publishesOn(day) {
				q.corrected, q.overstated = day, math.Ceil(q.revenue*c.between(0.01, 0.06))
			}
		}
		c.quarters[back] = q
		sales, shares = sales/growth, shares/issuance
	}
	slices.Reverse(c.quarters)
}

func (c *companyBuilder) publishesOn(day int64) bool {
	return day <= c.market.LastDay() && (!c.Delisted.Given || day < c.Delisted.Seconds)
}

// file generates the statements. A correction restates every filed statement that includes its
// quarter, so the statements that are known on any day agree with each other.
func (c *companyBuilder) file() {
	for i, q := range c.quarters {
		if !q.public {
			continue
		}
		toDate, days := c.quarters[i+1-q.number:i+1], []int64{q.filed}
		for _, part := range toDate {
			if part.overstated != 0 && part.corrected > q.filed {
				days = append(days, part.corrected) // at most one in a year
			}
		}
		more := make([]float64, c.market.o.Indicators-len(statementIndicators))
		for j := range more {
			more[j] = math.Ceil(q.equity * c.between(0.2, 1))
		}
		for _, day := range days {
			c.Statements = append(c.Statements, Statement{End: q.end, Declared: day, Year: q.year, Quarter: q.number, Restated: day != q.filed,
				Flows: c.sum(toDate, day), Shares: q.shares * c.SplitFactor(day), Equity: q.equity, Assets: q.equity + float64(3*q.revenue), More: more})
		}
	}
}
