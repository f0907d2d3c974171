package backtest

import (
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// maxClosure is how many days are searched for a trading day. A longer gap is missing data, and not
// a holiday.
const maxClosure = 40

// calendar finds trading days: the days on which any subject of the price table has a price,
// whether or not the screen matches it.
//
// One price proves a trading day, but only the whole table proves a holiday. A search therefore
// reads the subjects in growing batches, each only for the days that are still in doubt.
type calendar struct {
	run  *run
	keys []string       // the subjects of the price table
	open map[int64]bool // by day; absent = not known yet, unless it was scanned

	scanFrom, scanEnd int64 // the days that scan has read, without scanEnd
}

// rebalance says when the orders of a date are filled.
type rebalance struct {
	date   int64
	day    int64 // the trading day, or if there is none, the day from which the search failed
	trades bool  // there is a trading day
}

// findTradingDays creates the periods, with the days on which each is opened and closed.
func (r *run) findTradingDays() error {
	c := calendar{run: r, open: map[int64]bool{}}
	err := c.listSubjects()
	if err == nil && r.q.TradingDays {
		r.q.Dates, err = c.scan(dayOf(r.q.Dates[0]), dayOf(r.q.Dates[1]))
	}
	all := make([]rebalance, len(r.q.Dates))
	for i := 0; err == nil && i < len(all); i++ {
		all[i], err = c.rebalanceOf(dayOf(r.q.Dates[i]))
	}
	if err != nil {
		return err
	}
	for i, sell := range all[1:] {
		r.periods = append(r.periods, period{at: r.q.Dates[i], from: all[i].date, to: sell.date, buy: all[i], sell: sell, benchmark: protocol.Missing})
	}
	closing := all[len(all)-1]
	r.firstDay, r.lastDay = all[0].day-MaxWait, max(closing.day, closing.date)
	if !closing.trades && r.delay() > 0 {
		r.lastDay += MaxWait // These days have no prices, but may have a 0.
	}
	if err := c.markBeforePrices(); err != nil {
		return err
	}
	return c.markAfterPrices()
}

// noPrices is the value of period.lacks before the first and after the last price.
const noPrices = "the table has no prices"

// markBeforePrices marks the first periods that begin before the prices do. Prices that begin
// within MaxWait days are in time, because a date may fall on a holiday.
func (c *calendar) markBeforePrices() error {
	for i := range c.run.periods {
		p := &c.run.periods[i]
		next, found, err := c.nearest(p.from+1, 1)
		if err != nil || found && next <= min(p.from+MaxWait, p.to) {
			return err
		}
		if _, found, err = c.nearest(p.from, -1); err != nil || found {
			return err
		}
		p.lacks = noPrices
	}
	return nil
}

// markAfterPrices ends the backtest at the last price, if the prices end before its closing trade.
// It shortens the period of that price, and marks the later periods.
func (c *calendar) markAfterPrices() error {
	periods := c.run.periods
	closing := periods[len(periods)-1].sell
	if closing.trades && closing.day >= closing.date {
		return nil
	}
	if closing.trades { // Without a delay, the last date may merely be a holiday.
		if _, resumes, err := c.nearest(closing.date+1, 1); err != nil || resumes {
			return err
		}
	}
	last, found := max(closing.day, closing.date)+1, false
	for !found && last > periods[0].from {
		var err error
		if last, found, err = c.nearest(last-1, -1); err != nil {
			return err
		}
	}
	for i := len(periods) - 1; i >= 0; i-- {
		p := &periods[i]
		if found && max(p.buy.day, p.from) < last {
			p.to, p.sell.day = min(p.to, last), last
			break
		}
		p.lacks = noPrices
	}
	return nil
}

// scan reads all prices of a range of days, and returns the last second of each trading day in it.
func (c *calendar) scan(first, last int64) (dates []int64, err error) {
	var previous []quote // most subjects have the same days, which saves the map
	err = c.run.readHistories(c.run.q.Price, c.keys, first, last, func(_ string, h *history) {
		for i, q := range h.quotes {
			if i >= len(previous) || previous[i].day != q.day {
				c.open[q.day] = true
			}
		}
		previous = append(previous[:0], h.quotes...)
	})
	if n := len(c.open); err == nil && (n < 2 || n > protocol.MaxBacktestDates) {
		return nil, badRequest("at: %.80q has prices on %d of the days from %s to %s, expected 2 to %d trading days",
			c.run.q.Price, n, dayText(first), dayText(last), protocol.MaxBacktestDates)
	}
	for _, day := range slices.Sorted(maps.Keys(c.open)) {
		dates = append(dates, (day+1)*protocol.SecondsPerDay-1)
	}
	c.scanFrom, c.scanEnd = first, last+1
	return dates, err
}

func (c *calendar) listSubjects() error {
	table, _ := PriceOf(c.run.q)
	// The prices of delisted subjects prove trading days too.
	q := protocol.Backtest{Screen: protocol.Screen{Table: table, Fresh: protocol.FreshNone, Limit: protocol.MaxLimit},
		Dates: []int64{protocol.MaxTime}, Known: protocol.KnownLatest}
	var page protocol.ScreenResult
	for ; q.Offset == len(c.keys); q.Offset += q.Limit {
		err := c.run.source.Backtest(&q, &page, nil, func() error {
			for _, row := range page.Rows {
				c.keys = append(c.keys, row.Subject)
			}
			return nil
		})
		if err != nil {
			return aboutPrice(err)
		}
	}
	return nil
}

func (c *calendar) rebalanceOf(date int64) (rebalance, error) {
	if c.run.delay() == 0 {
		return c.withoutDelay(date)
	}
	at := rebalance{date: date, day: date}
	for range c.run.delay() {
		day, found, err := c.nearest(at.day+1, 1)
		if !found {
			return at, err
		}
		at.day = day
	}
	at.trades = true
	return at, nil
}

// withoutDelay trades on the last trading day up to a date, unless the table's prices ended there.
func (c *calendar) withoutDelay(date int64) (rebalance, error) {
	day, found, err := c.nearest(date, -1)
	if found && date-day > MaxWait {
		_, found, err = c.nearest(day+1, 1)
	}
	if !found {
		day = date
	}
	return rebalance{date: date, day: day, trades: found}, err
}

// nearest returns the first trading day among maxClosure days, from one on in steps of 1 or -1.
func (c *calendar) nearest(from, step int64) (day int64, found bool, err error) {
	const firstBatch, growth, maxBatch = 8, 8, 4096
	day, doubtful := c.walk(from, step)
	for rest, size := c.keys, firstBatch; len(doubtful) > 0 && len(rest) > 0; size = min(size*growth, maxBatch) {
		a, b, n := doubtful[0], doubtful[len(doubtful)-1], min(size, len(rest), batchRows/len(doubtful))
		err := c.run.readPrices(c.run.q.Price, rest[:n], dayRange(min(a, b), max(a, b)), func(_ string, h *history) {
			for _, q := range h.quotes {
				c.open[q.day] = true
			}
		})
		if err != nil {
			return 0, false, err
		}
		rest = rest[n:]
		day, doubtful = c.walk(from, step)
	}
	for _, closed := range doubtful {
		c.open[closed] = false
	}
	return day, c.open[day], nil
}

// walk returns the first known trading day of a search, or else its last day, and the days up to
// there of which nothing is known.
func (c *calendar) walk(from, step int64) (day int64, doubtful []int64) {
	for i := range int64(maxClosure) {
		day = from + i*step
		if open, known := c.open[day]; open {
			break
		} else if !known && (day < c.scanFrom || day >= c.scanEnd) {
			doubtful = append(doubtful, day)
		}
	}
	return day, doubtful
}

// dayRange returns the range of whole days, cut to the valid times.
func dayRange(first, last int64) protocol.Range {
	valid := func(seconds int64) protocol.Instant {
		return protocol.At(min(max(seconds, protocol.MinTime), protocol.MaxTime))
	}
	return protocol.Range{From: valid(first * protocol.SecondsPerDay), To: valid((last+1)*protocol.SecondsPerDay - 1)}
}
