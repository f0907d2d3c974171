package generator

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Bar is a day of a stock, as traded.
type Bar struct {
	Day                            int64
	Open, High, Low, Close, Volume float64
	Split                          float64 // on an ex-date, the new shares per old share; otherwise 0
	Dividend                       float64 // on an ex-date, the cash per share; otherwise 0

	// SplitFactor is the product of all splits so far.
	SplitFactor float64
	// ReturnFactor also includes each dividend, as previous close / (previous close - dividend).
	ReturnFactor float64
}

// minEventDays is the least number of open days in which events take place.
const minEventDays = 10

// midway returns a position among n days that is in neither their first nor their last fifth.
func (c *companyBuilder) midway(n int) int { return n/5 + c.below(n-2*(n/5)) }

// tradedDays decides the listing, the delisting, the rename and the halts, and returns the
// positions in Realistic.Days on which the stock trades.
func (c *companyBuilder) tradedDays() []int {
	open := c.market.open[c.Exchange]
	if len(open) < minEventDays {
		return open
	}
	at := c.midway(len(open))
	switch day := c.market.Days[open[at]]; {
	case listingEvent.affects(c.number):
		c.Listed = day
		return open[at:]
	case delistingEvent.affects(c.number):
		c.Delisted = protocol.At(day)
		return open[:at]
	case renameEvent.affects(c.number):
		c.Renamed, c.FormerKey = protocol.At(day), fmt.Sprintf("%s:F%05d", c.Exchange.prefix, c.number)
	case haltEvent.affects(c.number):
		return slices.Concat(open[:at], open[min(at+1+c.below(maxSuspension), len(open)-1):])
	case finalHaltEvent.affects(c.number):
		return open[:max(at, len(open)-1-c.below(maxSuspension))]
	}
	return open
}

// trade generates the bars from a first price. While the stock does not trade its value still
// moves, which shows as a gap.
func (c *companyBuilder) trade(days []int, price float64) {
	own, beta := newVolatility(c.between(0.009, 0.025)), c.between(0.5, 1.5)
	lots := c.between(5, 150) * c.between(5, 150)
	payday, payout, splitDay := c.below(dividendEvery), c.between(-0.005, 0.01), c.midway(len(days))
	c.Bars = make([]Bar, len(days))
	previous := Bar{SplitFactor: 1, ReturnFactor: 1}
	move := func(day int) float64 {
		return min(max(float64(beta*c.market.returns[day])+own.next(c.shock()), -maxMove), maxMove)
	}
	for i, day := range days {
		b := Bar{Day: c.market.Days[day], SplitFactor: previous.SplitFactor, ReturnFactor: previous.ReturnFactor}
		if i > 0 {
			for closed := days[i-1] + 1; closed < day; closed++ {
				price *= 1 + move(closed)
			}
			b.Split = c.splitRatio(price, i == splitDay)
			factor := cmp.Or(b.Split, 1)
			b.SplitFactor *= factor
			if b.Split == 0 && payout > 0 && i%dividendEvery == payday {
				b.Dividend = toCents(previous.Close * payout)
				factor = previous.Close / (previous.Close - b.Dividend)
			}
			price, b.ReturnFactor = price/factor, b.ReturnFactor*factor
		}
		r, noise := move(day), math.Sqrt(own.variance)*0.4
		open := price * (1 + float64(0.3*r) + float64(noise*c.normal()))
		price *= 1 + r
		b.Open, b.Close = toCents(open), toCents(price)
		b.High = toCents(max(open, price) * (1 + float64(noise*math.Abs(c.normal()))))
		b.Low = toCents(min(open, price) * (1 - float64(noise*math.Abs(c.normal()))))
		b.Volume = lot * math.Ceil(lots*b.SplitFactor*c.between(0.4, 1.6))
		c.Bars[i], previous = b, b
	}
}

// maxMove limits the return of a day, so that no day looks like a split.
const maxMove = 0.15

var plannedSplits = [...]float64{2, 0.2, 1.5, 4, 2, 3, 2}

// splitRatio returns the split of a day, or 0. Besides the planned splits, others keep the prices
// of a long history within the usual range.
func (c *companyBuilder) splitRatio(price float64, planned bool) float64 {
	switch {
	case planned && splitEvent.affects(c.number):
		return plannedSplits[c.number/splitEvent.period%len(plannedSplits)]
	case price > 2_000:
		return 10
	case price < 1:
		return 0.1
	}
	return 0
}

// toCents rounds an amount to whole cents, and to at least one.
func toCents(amount float64) float64 { return float64(cents(amount*100)) / 100 }
