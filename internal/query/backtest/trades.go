package backtest

import (
	"sort"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// MaxWait is how many calendar days a trade waits for a subject that has no price on the trading
// day.
const MaxWait = 5

// The notes of holdings that lacked a price.
const (
	NotBought  = "not_bought"  // there was none before the end of the period
	BoughtLate = "bought_late" // there was none at its start, so its weight was cash until the first one
	SoldLate   = "sold_late"   // there was none at its end, so it was sold when prices resumed
	SoldLast   = "sold_last"   // its prices did not resume, so it was sold at the last one
)

// quote is the price of a day.
type quote struct {
	day   int64
	price float64
}

// history is the prices of a subject in a range of days.
type history struct {
	quotes []quote                  // the positive ones, at most one a day, oldest first
	zero   protocol.Optional[int64] // the day of the first 0 that follows all of them
	near   int                      // the result of the last search
	// companies divides the prices between the earlier and the later company of a reused ticker. It
	// is nil for any other subject.
	companies *[2]history
	// relisted is the day of the later company's first report.
	relisted int64
}

// boughtIn returns the prices of the company that the screen of a period has seen, so that no trade
// joins two companies or buys the other one.
func (h *history) boughtIn(p *period) *history {
	switch {
	case h.companies == nil:
		return h
	case p.from < h.relisted:
		return &h.companies[0]
	}
	return &h.companies[1]
}

// trade is a purchase and its sale.
type trade struct {
	bought, sold quote
	note         string // "" = both had their price
	endsAtZero   bool   // the prices ended with 0 before it could be sold
}

// earned returns the return of the trade, which is missing if nothing was bought.
func (t *trade) earned() float64 {
	if t.note == NotBought {
		return protocol.Missing
	}
	return t.sold.price/t.bought.price - 1
}

// search returns the index of the first price from a day on, which may be past the end. Searches
// mostly ascend, so it first tries the previous result and the one after it.
func (h *history) search(day int64) int {
	for i := h.near; i < min(h.near+2, len(h.quotes)); i++ {
		if h.quotes[i].day == day {
			h.near = i
			return i
		}
	}
	h.near = sort.Search(len(h.quotes), func(i int) bool { return h.quotes[i].day >= day })
	return h.near
}

// fill returns the index of the price at which an order is filled, which may be past the end.
// timely reports that it exists, and is within MaxWait days of the trading day.
func (h *history) fill(at rebalance) (index int, timely bool) {
	if at.trades && at.day > at.date {
		index = h.search(at.day)
		return index, index < len(h.quotes) && h.quotes[index].day-at.day <= MaxWait
	}
	index = h.search(at.day + 1)
	if at.trades && index > 0 && at.day-h.quotes[index-1].day <= MaxWait { // without a delay
		return index - 1, true
	}
	return index, false
}

// zeroBy reports whether the prices have ended with 0 by a day.
func (h *history) zeroBy(day int64) bool { return h.zero.Given && h.zero.Value <= day }

// plainReturn returns what hold would earn, if both trading days have a price and no 0 follows.
func (h *history) plainReturn(p *period) (earned float64, ok bool) {
	if h.zero.Given || !p.buy.trades || !p.sell.trades {
		return 0, false
	}
	buy, sell := h.search(p.buy.day), h.search(p.sell.day)
	if max(buy, sell) == len(h.quotes) || h.quotes[buy].day != p.buy.day || h.quotes[sell].day != p.sell.day {
		return 0, false
	}
	return h.quotes[sell].price/h.quotes[buy].price - 1, true
}

// hold returns the trade of a period.
func (h *history) hold(p *period, zeroIsLoss bool) trade {
	buy, timely := h.fill(p.buy)
	late := !timely
	if late && (buy == len(h.quotes) || h.quotes[buy].day >= p.sell.day) || zeroIsLoss && h.zeroBy(p.from) {
		return trade{note: NotBought}
	}
	sell, timely := h.fill(p.sell)
	t := trade{bought: h.quotes[buy], sold: h.quotes[min(sell, len(h.quotes)-1)]}
	if sell == len(h.quotes) {
		t.note = SoldLast
	} else if !timely {
		t.note = SoldLate
	} else if late {
		t.note = BoughtLate
	}
	if t.endsAtZero = h.zeroBy(p.to) || h.zero.Given && t.note == SoldLast; t.endsAtZero && zeroIsLoss {
		t.sold, t.note = quote{day: h.zero.Value}, SoldLast
	}
	return t
}
