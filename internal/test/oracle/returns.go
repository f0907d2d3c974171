package oracle

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Trade is what a backtest does with a subject in a period. Days count from 1970-01-01.
type Trade struct {
	Subject, Note        string
	Bought, Sold, Return float64 // missing if it was not bought
	Weight               float64
}

// Traded is a period of a backtest.
type Traded struct {
	Holdings  []Trade
	Quantiles []float64
}

// Trades returns the periods of a backtest (docs/reference/queries.md#backtests) and its equity by
// day, from which its statistics follow. The request must be valid, and have quantiles and a price
// of the form TABLE.INDICATOR, but no cost or benchmark. With fewer than two trading days it has no
// periods.
func (m *Model) Trades(q *protocol.Returns) (periods []Traded, equity map[int]float64, err error) {
	q, equity = new(*q), map[int]float64{}
	x, err := m.exchangeOf(q)
	if err != nil {
		return nil, nil, err
	}
	if ends := q.Dates; q.TradingDays {
		q.Dates = nil
		for _, day := range x.days {
			if day >= dayNumber(ends[0]) && day <= dayNumber(ends[1]) {
				q.Dates = append(q.Dates, int64(day+1)*protocol.SecondsPerDay-1)
			}
		}
	}
	for i := range len(q.Dates) - 1 {
		var held, all protocol.ScreenResult
		s := q.Single(i)
		s.Columns = append([]protocol.ScreenColumn{{As: "first key", Of: q.Sort[0].Of}, {As: "its weight", Of: cmp.Or(q.Weight, "1")}}, s.Columns...)
		if err := m.Screen(&s, &held); err != nil {
			return nil, nil, err
		}
		s.Offset, s.Limit, s.TopPer = 0, protocol.All, protocol.TopPer{}
		if err := m.Screen(&s, &all); err != nil {
			return nil, nil, err
		}
		holdings, _ := x.trades(&held, i)
		holdings = weighted(holdings)
		x.value(equity, holdings, i)
		matches, keys := x.trades(&all, i)
		periods = append(periods, Traded{holdings, bucketReturns(matches, keys, q.Quantiles)})
	}
	return periods, equity, nil
}

// weighted returns the trades that have a weight, each with its share of those that were bought.
func weighted(trades []Trade) (held []Trade) {
	sum := 0.0
	for _, t := range trades {
		if t.Weight > 0 {
			if t.Note == "not_bought" {
				t.Weight = 0
			}
			held, sum = append(held, t), sum+t.Weight
		}
	}
	for i := 0; i < len(held) && sum > 0; i++ {
		held[i].Weight /= sum
	}
	return held
}

// value adds the days of a period to the equity.
func (e *exchange) value(equity map[int]float64, holdings []Trade, period int) {
	first, _ := e.tradingDay(dayNumber(e.q.Dates[period]))
	last, _ := e.tradingDay(dayNumber(e.q.Dates[period+1]))
	if period == 0 {
		equity[first] = 1
	}
	start, earned := equity[first], make([]float64, len(holdings))
	for day := min(first+1, last); day <= last; day++ {
		value, listed := 1.0, day == last
		for i, t := range holdings {
			switch prices := e.prices[t.Subject]; {
			case t.Note == "not_bought":
			case day == last || day == int(t.Sold):
				earned[i], listed = t.Return, true
			case prices[day] > 0:
				earned[i], listed = prices[day]/prices[int(t.Bought)]-1, true
			}
			value += t.Weight * earned[i]
		}
		if listed {
			equity[day] = start * value
		}
	}
}

func bucketReturns(trades []Trade, keys []float64, n int) []float64 {
	means, counts, sorted := make([]float64, n), make([]float64, n), slices.Sorted(slices.Values(keys))
	for i, t := range trades {
		if bucket := min(n-1, n*slices.Index(sorted, keys[i])/max(len(keys)-1, 1)); t.Note != "not_bought" {
			means[bucket] += t.Return
			counts[bucket]++
		}
	}
	for i := range means {
		means[i] /= counts[i] // missing for an empty bucket
	}
	return means
}

// exchange is all prices of a backtest's table.
type exchange struct {
	q      *protocol.Returns
	prices map[string]map[int]float64 // by subject and day; positive or 0
	days   []int                      // trading days, ascending
}

func (m *Model) exchangeOf(q *protocol.Returns) (*exchange, error) {
	table, id, _ := strings.Cut(q.Price, ".")
	x, open := &exchange{q: q, prices: map[string]map[int]float64{}}, map[int]bool{}
	for key := range m.subjects {
		var r protocol.Result
		if err := m.Period(&protocol.Period{View: protocol.View{Table: table, IDs: []string{id}}, Subjects: []string{key}, Adjusted: true}, &r); err != nil {
			return nil, err
		}
		x.prices[key] = map[int]float64{}
		for row, head := range r.Heads {
			if day, price := dayNumber(head.ReportDate), r.Value(row, 0); price >= 0 && x.prices[key][day] == 0 {
				if x.prices[key][day] = price; price > 0 && !m.Hidden(key) {
					open[day] = true
				}
			}
		}
	}
	x.days = slices.Sorted(maps.Keys(open))
	return x, nil
}

// tradingDay returns the day of a date's trades, or else the day after which the market was closed.
func (e *exchange) tradingDay(date int) (day int, ok bool) {
	next, _ := slices.BinarySearch(e.days, date+1)
	if e.q.Delay.Or(1) == 0 {
		if next > 0 && (date-e.days[next-1] <= 5 || next < len(e.days) && e.days[next]-e.days[next-1] <= 40) {
			return e.days[next-1], true
		}
		return date, false
	}
	for i := next; i < next+e.q.Delay.Or(1); i++ {
		if i == len(e.days) || e.days[i]-date > 40 {
			return date, false
		}
		date = e.days[i]
	}
	return date, true
}

// priced returns the days on which a subject has a price that counts, and the later ones with 0.
func (e *exchange) priced(key string) (days, zeros []int) {
	last := dayNumber(e.q.Dates[len(e.q.Dates)-1])
	if day, ok := e.tradingDay(last); ok || e.q.Delay.Or(1) == 0 {
		last = max(last, day)
	} else {
		last = day + 5
	}
	for _, day := range slices.Sorted(maps.Keys(e.prices[key])) {
		if day <= last && e.prices[key][day] > 0 {
			days, zeros = append(days, day), nil
		} else if day <= last {
			zeros = append(zeros, day)
		}
	}
	return days, zeros
}

// timely returns the one of a subject's days on which it trades for a date, or else the market's.
func (e *exchange) timely(days []int, date int) (int, bool) {
	day, ok := e.tradingDay(date)
	for wait := 0; ok && wait <= 5; wait++ {
		on := day + wait
		if e.q.Delay.Or(1) == 0 {
			on = day - wait
		}
		if slices.Contains(days, on) {
			return on, true
		}
	}
	return day, false
}

// trades returns a period's trades of the rows that have a value in the first column, and those
// values. The second column has their weights.
func (e *exchange) trades(r *protocol.ScreenResult, period int) (trades []Trade, keys []float64) {
	for i, key := range r.Columns[0].Numbers {
		if !protocol.IsMissing(key) {
			trades, keys = append(trades, e.trade(r.Rows[i].Subject, dayNumber(e.q.Dates[period]), dayNumber(e.q.Dates[period+1]))), append(keys, key)
			trades[len(trades)-1].Weight = r.Columns[1].Numbers[i]
		}
	}
	return trades, keys
}

func (e *exchange) trade(key string, from, to int) Trade {
	days, zeros := e.priced(key)
	lost := e.q.ZeroIsLoss && len(zeros) > 0
	bought, ok := e.timely(days, from)
	if !ok || lost && zeros[0] <= from {
		return Trade{key, "not_bought", protocol.Missing, protocol.Missing, protocol.Missing, 0}
	}
	sold, ok := e.timely(days, to)
	note, resumed := "", slices.IndexFunc(days, func(day int) bool { return day > sold })
	switch {
	case lost && (zeros[0] <= to || !ok && resumed < 0):
		sold, note = zeros[0], "sold_last"
	case ok:
	case resumed >= 0:
		sold, note = days[resumed], "sold_late"
	default:
		sold, note = days[len(days)-1], "sold_last"
	}
	return Trade{key, note, float64(bought), float64(sold), e.prices[key][sold]/e.prices[key][bought] - 1, 0}
}
