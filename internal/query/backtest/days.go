package backtest

import (
	"unsafe"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// The daily equity needs no second pass over the prices. While a subject's prices are at hand,
// each of its trades adds its weighted price changes to the days inside its period. The running
// sum of these moves is the period's gain so far. The day that ends a period takes the period's
// own return instead, so both tables agree on it.

// moves are the gains of the days inside a period, from the one after its trading day on.
type moves []move

// move is the gain of a day, as the weighted sum of fractions of the purchase prices.
type move struct {
	gain   float64
	priced bool
}

const moveBytes = 2 * int(unsafe.Sizeof(move{})) // in a list that grows

// add adds a trade of the period, and returns the bytes by which the moves have grown.
func (m *moves) add(p *period, h *history, t *trade, weight float64) (bytes int) {
	if t.note == NotBought {
		return 0
	}
	before, previous := len(*m), t.bought.price
	mark := func(q quote) {
		if i := int(q.day - p.buy.day - 1); i >= 0 && q.day < p.sell.day {
			*m = append(*m, make(moves, max(i+1-len(*m), 0))...)
			(*m)[i], previous = move{(*m)[i].gain + weight*(q.price-previous)/t.bought.price, true}, q.price
		}
	}
	for i := h.search(t.bought.day); i < len(h.quotes) && h.quotes[i].day < t.sold.day; i++ {
		mark(h.quotes[i])
	}
	mark(t.sold)
	return (len(*m) - before) * moveBytes
}

func (m moves) at(i int) move {
	if i < len(m) {
		return m[i]
	}
	return move{}
}

// valuation is the value of 1 in the portfolio and in the benchmark at the end of a day.
type valuation struct {
	day                  int64
	portfolio, benchmark float64
}

// valuations returns those of the days that begin or end a period, or on which a holding or the
// benchmark has a price.
func valuations(periods []period, all []outcome) []valuation {
	days := []valuation{{periods[0].buy.day, 1, 1}}
	for i, o := range all {
		p, start := &periods[i], days[len(days)-1]
		var gain, benchmark float64
		if protocol.IsMissing(p.benchmark) {
			benchmark = protocol.Missing
		}
		for k := range max(len(p.moves), len(p.benchmarkMoves)) {
			own, other := p.moves.at(k), p.benchmarkMoves.at(k)
			if own.priced {
				gain += own.gain / o.weight
			}
			if benchmark += other.gain; own.priced || other.priced {
				days = append(days, valuation{p.buy.day + 1 + int64(k), start.portfolio * max(1+gain-o.cost, 0), start.benchmark * max(1+benchmark, 0)})
			}
		}
		if p.sell.day == start.day { // both dates trade on one day
			days = days[:len(days)-1]
		}
		days = append(days, valuation{p.sell.day, start.portfolio * (1 + o.net), start.benchmark * (1 + p.benchmark)})
	}
	return days
}
