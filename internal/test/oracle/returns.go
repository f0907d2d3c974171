package oracle

import (
	"cmp"
	"maps"
	"math"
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
	From, To  int
	Holdings  []Trade
	Quantiles []float64
}

// Trades returns the periods of a backtest (docs/reference/queries.md#backtests) and its equity by
// day, from which its statistics follow. The request must be valid, and have quantiles and a price
// of the form TABLE.INDICATOR, but no cost, benchmark or condition. It must have one sort key, and
// its top_per must group by category. It fails with a range of fewer than two trading days, and if
// a price jumps by a ratio of the indicator split.
func (m *Model) Trades(q *protocol.Returns) (periods []Traded, equity map[int]float64, err error) {
	q, equity = new(*q), map[int]float64{}
	m = new(*m)
	m.Purpose = ofPortfolio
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
	if len(q.Dates) < 2 {
		return nil, nil, protocol.Errorf(protocol.CodeBadRequest, "fewer than two trading days")
	}
	var tested []bool
	for i := range len(q.Dates) - 1 {
		var all protocol.ScreenResult
		s := q.Single(i)
		s.Columns = append([]protocol.ScreenColumn{{As: "first key", Of: q.Sort[0].Of}, {As: "its weight", Of: cmp.Or(q.Weight, "1")}}, s.Columns...)
		s.Offset, s.Limit, s.TopPer = 0, protocol.All, protocol.TopPer{}
		if err := m.Screen(&s, &all); err != nil {
			return nil, nil, err
		}
		matches, keys := x.trades(&all, i)
		placed := withPlaces(q, matches, keys, all.Rows)
		holdings := weighted(placed)
		from, to, _, priced := x.span(i)
		if priced && slices.ContainsFunc(matches, x.crossesSplit) {
			return nil, nil, protocol.Errorf(protocol.CodeBadRequest, "a price jumps by a split ratio")
		}
		// A period without holdings is a test if the screen had the data to decide so.
		hasWeight := func(t Trade) bool { return !protocol.IsMissing(t.Weight) }
		decided := len(holdings) == 0 && len(matches) > 0 && (len(placed) == 0 || slices.ContainsFunc(placed, hasWeight))
		bought := slices.ContainsFunc(holdings, func(t Trade) bool { return t.Note != "not_bought" })
		tested = append(tested, priced && (bought || decided))
		periods = append(periods, Traded{from, to, holdings, bucketReturns(matches, keys, q.Quantiles)})
	}
	first := slices.Index(tested, true)
	if first < 0 {
		return nil, equity, nil
	}
	for !tested[len(periods)-1] {
		periods = periods[:len(periods)-1]
	}
	for i := first; i < len(periods); i++ {
		x.value(equity, periods[i].Holdings, i)
	}
	return periods[first:], equity, nil
}

// withPlaces returns the sorted matches that have a part of a place in the portfolio, with their
// weights multiplied by that part.
func withPlaces(q *protocol.Returns, matches []Trade, keys []float64, rows []protocol.ScreenRow) (placed []Trade) {
	// partWithin returns the fraction of the rows that tie with row i which lies between two
	// places. Each row takes up as many places as its size.
	partWithin := func(i int, size func(row int) float64, from, to int) float64 {
		var before, tied float64
		for row, key := range keys {
			if key == keys[i] {
				tied += size(row)
			} else if row < i {
				before += size(row)
			}
		}
		if inside := min(before+tied, float64(to)) - max(before, float64(from)); inside > 1e-9 {
			return inside / tied
		}
		return 0
	}
	kept := slices.Repeat([]float64{1}, len(keys))
	for i := 0; i < len(keys) && q.TopPer.By != ""; i++ {
		kept[i] = partWithin(i, func(row int) float64 {
			if rows[row].Category == rows[i].Category {
				return 1
			}
			return 0
		}, 0, q.TopPer.Limit)
	}
	for i, t := range matches {
		part := kept[i] * partWithin(i, func(row int) float64 { return kept[row] }, q.Offset, q.Offset+cmp.Or(q.Limit, 10))
		if t.Weight *= part; part > 0 {
			placed = append(placed, t)
		}
	}
	return placed
}

// span returns the days of a period and the day of its sales. priced is false if the period begins
// before the table's prices do, or if it buys only when they have ended.
func (e *exchange) span(period int) (from, to, sale int, priced bool) {
	dateOf := func(i int) int { return dayNumber(e.q.Dates[i]) }
	anyIn := func(first, last int) bool {
		return slices.ContainsFunc(e.days, func(day int) bool { return first <= day && day <= last })
	}
	for i := range period + 1 {
		priced = priced || anyIn(dateOf(i)-39, min(dateOf(i)+5, dateOf(i+1)))
	}
	from, to = dateOf(period), dateOf(period+1)
	sale, _ = e.tradingDay(to)
	end := dateOf(len(e.q.Dates) - 1)
	closing, trades := e.tradingDay(end)
	if trades && anyIn(end, end+40) {
		return from, to, sale, priced
	}
	after, _ := slices.BinarySearch(e.days, max(end, closing)+1)
	if after == 0 {
		return from, to, sale, false
	}
	last := e.days[after-1]
	purchase, _ := e.tradingDay(from)
	return from, min(to, last), min(sale, last), priced && max(from, purchase) < last
}

// crossesSplit reports whether the price jumps by a split ratio between a purchase and its sale.
func (e *exchange) crossesSplit(t Trade) bool {
	prices, previous, ratio := e.prices[t.Subject], int(t.Bought), 1.0
	for day := previous + 1; t.Note != "not_bought" && day <= int(t.Sold); day++ {
		if ratio *= cmp.Or(e.ratios[t.Subject][day], 1); prices[day] <= 0 {
			continue
		}
		split, move := math.Abs(math.Log(ratio)), math.Abs(math.Log(prices[day]/prices[previous]))
		if split >= math.Log(1.2) && math.Abs(move-split) <= min(split/4, 0.15) {
			return true
		}
		previous, ratio = day, 1
	}
	return false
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
	_, _, last, _ := e.span(period)
	if len(equity) == 0 {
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
			case prices[day] > 0 && (day < e.relisted[t.Subject]) == (int(t.Bought) < e.relisted[t.Subject]):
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
	ratios map[string]map[int]float64 // It has the ratios of splits, by subject and day.
	days   []int                      // trading days, ascending
	// relisted has the first day of each subject's later company, or noDay.
	relisted map[string]int
}

func (m *Model) exchangeOf(q *protocol.Returns) (*exchange, error) {
	table, id, _ := strings.Cut(q.Price, ".")
	x, open := &exchange{q: q, prices: map[string]map[int]float64{}, ratios: map[string]map[int]float64{}}, map[int]bool{}
	x.relisted = map[string]int{}
	for key := range m.subjects {
		x.relisted[key] = m.relistingDay(m.tableNamed(table), key)
		var r protocol.Result
		if err := m.Period(&protocol.Period{View: protocol.View{Table: table, IDs: []string{id, "split"}}, Subjects: []string{key}, Adjusted: true}, &r); err != nil {
			return nil, err
		}
		x.prices[key], x.ratios[key] = map[int]float64{}, map[int]float64{}
		for row, head := range r.Heads {
			if ratio := r.Value(row, 1); ratio > 0 {
				x.ratios[key][dayNumber(head.ReportDate)] = ratio
			}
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

// priced returns the days on which a subject's earlier or later company has a price that counts,
// and the later days with 0.
func (e *exchange) priced(key string, earlier bool) (days, zeros []int) {
	last := dayNumber(e.q.Dates[len(e.q.Dates)-1])
	if day, ok := e.tradingDay(last); ok || e.q.Delay.Or(1) == 0 {
		last = max(last, day)
	} else {
		last = day + 5
	}
	for _, day := range slices.Sorted(maps.Keys(e.prices[key])) {
		if earlier != (day < e.relisted[key]) {
			continue
		}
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
			trades, keys = append(trades, e.trade(r.Rows[i].Subject, period)), append(keys, key)
			trades[len(trades)-1].Weight = r.Columns[1].Numbers[i]
		}
	}
	return trades, keys
}

// trade returns the trade of the company that has a subject's ticker on the date of a period.
func (e *exchange) trade(key string, period int) Trade {
	return e.tradeCompany(key, dayNumber(e.q.Dates[period]) < e.relisted[key], period)
}

func (e *exchange) tradeCompany(key string, earlier bool, period int) Trade {
	from, end, sale, _ := e.span(period)
	to := dayNumber(e.q.Dates[period+1])
	days, zeros := e.priced(key, earlier)
	lost := e.q.ZeroIsLoss && len(zeros) > 0
	bought, ok := e.timely(days, from)
	note := ""
	if next := slices.IndexFunc(days, func(day int) bool { return day > bought }); !ok && next >= 0 && days[next] < sale {
		bought, note, ok = days[next], "bought_late", true
	}
	if !ok || lost && zeros[0] <= from {
		return Trade{key, "not_bought", protocol.Missing, protocol.Missing, protocol.Missing, 0}
	}
	sold, ok := e.timely(days, to)
	resumed := slices.IndexFunc(days, func(day int) bool { return day > sold })
	switch {
	case lost && (zeros[0] <= end || !ok && resumed < 0):
		sold, note = zeros[0], "sold_last"
	case ok:
	case resumed >= 0:
		sold, note = days[resumed], "sold_late"
	default:
		sold, note = days[len(days)-1], "sold_last"
	}
	return Trade{key, note, float64(bought), float64(sold), e.prices[key][sold]/e.prices[key][bought] - 1, 0}
}
