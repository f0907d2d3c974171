package backtest

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// market is a Source. Days count from 1970-01-01.
type market struct {
	keys   []map[string]float64         // by date: the sort key of each match
	prices map[string]map[int64]float64 // by subject and day
}

func (m *market) Backtest(q *protocol.Backtest, r *protocol.ScreenResult, _ *protocol.PanelBatch, each func() error) error {
	if q.Table == "px" {
		*r = protocol.ScreenResult{}
		names := slices.Sorted(maps.Keys(m.prices))
		for _, name := range names[min(q.Offset, len(names)):min(q.Offset+q.Limit, len(names))] {
			r.Rows = append(r.Rows, protocol.ScreenRow{Subject: name})
		}
		return each()
	}
	for _, date := range q.Dates {
		keys := m.keys[dayOf(date)/100-1]
		names := slices.Sorted(maps.Keys(keys))
		if len(q.Sort) > 0 {
			slices.SortStableFunc(names, func(a, b string) int { return int(keys[b] - keys[a]) })
		}
		*r = protocol.ScreenResult{Universe: len(m.prices) + 1, Total: len(names), Columns: make([]protocol.ScreenValues, max(len(q.Columns), 1))}
		for _, name := range names[min(q.Offset, len(names)):min(q.Offset+q.Limit, len(names))] {
			r.Rows = append(r.Rows, protocol.ScreenRow{Subject: name})
			for c := range r.Columns {
				value := keys[name]
				if c < len(q.Columns) && q.Columns[c].Of == "1" {
					value = 1
				}
				r.Columns[c].Numbers = append(r.Columns[c].Numbers, value)
			}
		}
		if err := each(); err != nil {
			return err
		}
	}
	return nil
}

// Panel splits each date into batches of two rows.
func (m *market) Panel(q *protocol.Panel, b *protocol.PanelBatch, each func() error) error {
	for i, date := range q.Dates {
		for names := range slices.Chunk(slices.Sorted(maps.Keys(m.keys[i])), 2) {
			*b = protocol.PanelBatch{Keys: names, Columns: make([]protocol.PanelValues, 1)}
			for k, name := range names {
				b.Subjects, b.Times, b.Columns[0].Numbers = append(b.Subjects, uint32(k)), append(b.Times, date), append(b.Columns[0].Numbers, m.keys[i][name])
			}
			if err := each(); err != nil {
				return err
			}
		}
	}
	*b = protocol.PanelBatch{Columns: make([]protocol.PanelValues, 1)}
	return each()
}

func (m *market) Prices(q *protocol.Period, visit func(*Prices)) error {
	for _, key := range q.Subjects {
		p := Prices{Subject: key}
		for _, day := range slices.Backward(slices.Sorted(maps.Keys(m.prices[key]))) {
			if date := day * protocol.SecondsPerDay; date >= q.Range.From.Seconds && (!q.Range.To.Given || date <= q.Range.To.Seconds) {
				p.Dates, p.Values = append(p.Dates, date), append(p.Values, m.prices[key][day])
			}
		}
		if len(p.Dates) > 0 {
			visit(&p)
		}
	}
	return nil
}

func (m *market) Splits() Splits { return Splits{} }

// request returns a back-test at the days 100, 200, and so on.
func (m *market) request() *protocol.Returns {
	q := &protocol.Returns{Price: "px.close", AllHoldings: true}
	q.Limit, q.Sort = 10, []protocol.ScreenKey{{Of: "key"}}
	for i := range len(m.keys) + 1 {
		q.Dates = append(q.Dates, int64(100*(i+1)+1)*protocol.SecondsPerDay-1)
	}
	return q
}

func (m *market) run(t *testing.T, q *protocol.Returns) *protocol.Performance {
	t.Helper()
	var p protocol.Performance
	if err := Run(nil, m, q, 1<<20, &p); err != nil {
		t.Fatal(err)
	}
	return &p
}

// expect compares columns with texts such as "return 0.1 -", to 9 decimals.
func expect(t *testing.T, f protocol.Figures, columns ...string) {
	t.Helper()
	for _, want := range columns {
		name, _, _ := strings.Cut(want, " ")
		got := append([]string{name}, f.Column(name).Texts...)
		for _, x := range f.Column(name).Numbers {
			got = append(got, strings.Replace(strconv.FormatFloat(math.Round(x*1e9)/1e9+0, 'f', -1, 64), "NaN", "-", 1))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("got  %s\nwant %s", strings.Join(got, " "), want)
		}
	}
}

type (
	keys   = map[string]float64
	prices = map[string]map[int64]float64
)

func TestWeightsDriftAndCostsApplyToEachSide(t *testing.T) {
	m := market{[]keys{{"a": 2, "b": 1}, {"a": 2, "b": 1}, {"a": 2, "c": 1}}, prices{
		"a": {100: 1, 101: 10, 201: 15, 301: 15, 401: 12}, "b": {101: 10, 201: 5, 301: 5}, "c": {301: 4, 401: 4}}}
	q := m.request()
	q.Cost = 0.01
	// The weights drift to 3/4 and 1/4, so a quarter is sold and a quarter bought. Then b is
	// swapped for c.
	p := m.run(t, q)
	expect(t, p.Periods, "gross_return 0 0 -0.1", "turnover 0.5 0.25 0.5", "return -0.01 -0.005 -0.11", "equity 0.99 0.98505 0.8766945",
		"drawdown 0.01 0.01495 0.1233055")
	expect(t, p.Holdings, "subject a b a b a c", "weight 0.5 0.5 0.5 0.5 0.5 0.5", "return 0.5 -0.5 0 0 -0.2 0")
	expect(t, p.Summary[5:6], "turnover 0.416666667 - - - - -")
}

func TestHoldingsWithoutPrices(t *testing.T) {
	m := market{[]keys{{"delisted": 5, "gap": 4, "late": 3, "none": 2, "zero": 1}}, prices{
		"delisted": {101: 10, 150: 4},
		"gap":      {105: 10, 199: 12, 900: 99}, // resumes long after the last date
		"late":     {100: 1, 107: 1, 201: 9},
		"zero":     {101: 0, 102: 10, 200: 11, 201: protocol.Missing, 205: 50}}}
	q := m.request()
	p := m.run(t, q)
	expect(t, p.Holdings, "note sold_last sold_last bought_late not_bought sold_last", "bought 101 105 107 - 102", "sold 150 199 201 - 200",
		"return -0.6 0.2 8 - 0.1", "weight 0.25 0.25 0.25 0 0.25")
	expect(t, p.Periods, "matches 5", "held 4", "return 1.925")
	q.AllHoldings, m.prices["zero"][201] = false, 11
	expect(t, m.run(t, q).Holdings, "subject delisted gap late none")
}

func TestAnEmptyResultEarnsNothingAndSellsAll(t *testing.T) {
	m := market{[]keys{{"a": 1}, {}, {}, {"a": 1}}, prices{"a": {101: 10, 201: 11, 301: 50, 401: 20, 501: 10}}}
	q := m.request()
	expect(t, m.run(t, q).Periods, "return 0.1 0 0 -0.5", "turnover 0.5 0.5 0 0.5", "rank_ic - - - -")
	q.Cost = 0.01
	expect(t, m.run(t, q).Periods, "return 0.09 -0.01 0 -0.51")
	m.keys = []keys{{}}
	if p := m.run(t, m.request()); p.Holdings.Rows() != 0 || len(p.Holdings) != 10 {
		t.Errorf("holdings of an empty back-test: %v", p.Holdings)
	}
}

func TestDelay(t *testing.T) {
	m := market{[]keys{{"a": 2, "b": 1}}, prices{
		"a": {98: 1, 101: 2, 106: 4, 200: 3, 201: 8, 202: 20}, "b": {92: 1, 101: 2, 112: 4, 201: 3}}}
	for delay, want := range []string{"return 2 1", "return 3 0.5", "return 4 -0.25"} {
		q := m.request()
		q.Delay = protocol.Some(delay)
		expect(t, m.run(t, q).Holdings, want)
	}
}

func TestStatistics(t *testing.T) {
	// Four periods in four years: the mean is 0.05, and the squared deviations sum to 0.465.
	s, half := series{[]float64{0.5, -0.2, -0.35, 0.25}, 1461}, series{[]float64{0.25, -0.1, -0.175, 0.125}, 1461}
	got := []float64{s.total(), s.annualized(), s.volatility(), maxDrawdown(compound(s.returns)), s.sharpe(), s.sortino(), s.beta(half),
		s.minus(half).sharpe(), tStatistic(append(s.returns, protocol.Missing))}
	deviation := math.Sqrt(0.465 / 3)
	want := []float64{-0.025, math.Pow(0.975, 0.25) - 1, deviation, 0.48, 0.05 / deviation, 0.05 / math.Sqrt(0.1625/4), 2,
		0.05 / deviation, 0.1 / deviation}
	if fmt.Sprintf("%.12f", got) != fmt.Sprintf("%.12f", want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	// Eight periods a year.
	if got := (series{slices.Repeat([]float64{0.1, -0.1}, 16), 1461}).volatility(); math.Abs(got-math.Sqrt(0.32/31*8)) > 1e-12 {
		t.Errorf("volatility %v", got)
	}
}

func TestQuantilesAndRankICUseAllMatches(t *testing.T) {
	m := market{[]keys{{"a": 1, "b": 2, "c": 2, "d": 4, "e": 5, "unpriced": 6}}, prices{
		"a": {101: 10, 201: 9}, "b": {101: 10, 201: 12}, "c": {101: 10, 201: 11}, "d": {101: 10, 201: 14}, "e": {101: 10, 201: 13}}}
	q := m.request()
	q.Limit, q.Quantiles, q.Benchmark = 2, 3, "a"
	// Centred ranks: -2 -0.5 -0.5 1 2 and -2 0 -1 2 1, so the IC is 8.5 / sqrt(9.5 * 10).
	p := m.run(t, q)
	expect(t, p.Periods, "return 0.3", "q1 0.066666667", "q2 0.4", "q3 0.3", "rank_ic 0.872081599", "benchmark -0.1",
		"top_minus_bottom 0.233333333", "excess_return 0.4")
	expect(t, p.Summary, "series portfolio benchmark q1 q2 q3", "total_return 0.3 -0.1 0.066666667 0.4 0.3", "volatility - - - - -")
}

func TestAllMatchesAreHeldBeyondOnePage(t *testing.T) {
	const subjects = protocol.MaxLimit + 50
	m := market{[]keys{{}}, prices{}}
	for i := range subjects {
		m.keys[0][strconv.Itoa(i)], m.prices[strconv.Itoa(i)] = float64(i), map[int64]float64{101: 1, 201: 2}
	}
	q := m.request()
	q.Limit = protocol.All
	expect(t, m.run(t, q).Periods, fmt.Sprint("held ", subjects))
	q.Limit, q.Sort = 0, nil
	expect(t, m.run(t, q).Periods, fmt.Sprint("held ", subjects))
}

func TestMatchesBeyondOnePage(t *testing.T) {
	m := market{[]keys{{"z": 1}}, prices{"z": {101: 1, 201: 2}}}
	for i := range protocol.MaxLimit {
		m.keys[0][strconv.Itoa(i)] = 0
	}
	q := m.request()
	expect(t, m.run(t, q).Periods, "q1 -", "q5 1")
	if err := Run(nil, &m, q, protocol.MaxLimit, &protocol.Performance{}); err == nil || !strings.Contains(err.Error(), "fewer dates") {
		t.Errorf("over the limit: %v", err)
	}
}

func TestABenchmarkWithAGapHasNoStatistics(t *testing.T) {
	m := market{[]keys{{}, {}}, prices{"index": {201: 4, 301: 5}, "other": {101: 1}}}
	q := m.request()
	q.Benchmark, q.Sort = "index", nil
	p := m.run(t, q)
	expect(t, p.Periods, "benchmark - 0.25")
	expect(t, p.Summary, "total_return 0 -", "volatility 0 -", "max_drawdown 0 -", "max_daily_drawdown 0 -", "beta - -", "excess_return - -")
}

func TestABenchmarkThatCoversOnlyPartOfAPeriodHasNoReturnInIt(t *testing.T) {
	m := market{[]keys{{}, {}, {}}, prices{"index": {150: 2, 201: 4, 301: 5, 350: 6}, "holiday": {109: 1, 201: 2, 301: 4, 392: 8}, "other": {101: 1, 401: 1}}}
	for benchmark, want := range map[string]string{"index": "benchmark - 0.25 -", "holiday": "benchmark 1 1 1"} {
		q := m.request()
		q.Benchmark = benchmark
		expect(t, m.run(t, q).Periods, want)
	}
}

func TestBadRequests(t *testing.T) {
	m := market{[]keys{{}, {}}, prices{"a": {99: 1, 301: 1}}}
	for want, change := range map[string]func(q *protocol.Returns){
		"at least two dates":      func(q *protocol.Returns) { q.Dates = q.Dates[:1] },
		"found 3 dates":           func(q *protocol.Returns) { q.TradingDays = true },
		"prices on 0 of the days": func(q *protocol.Returns) { q.TradingDays, q.Dates = true, q.Dates[:2] },
		"ascending days":          func(q *protocol.Returns) { q.Dates[2] = q.Dates[1] },
		"outside the years":       func(q *protocol.Returns) { q.Dates[2] = math.MaxInt64 },
		"price: an indicator":     func(q *protocol.Returns) { q.Price = "" },
		"quantiles: found 1":      func(q *protocol.Returns) { q.Quantiles = 1 },
		"a sort key is required":  func(q *protocol.Returns) { q.Quantiles, q.Sort = 5, nil },
		"cost: found -0.1":        func(q *protocol.Returns) { q.Cost = -0.1 },
		"cost: found NaN":         func(q *protocol.Returns) { q.Cost = math.NaN() },
		"delay: found -1":         func(q *protocol.Returns) { q.Delay = protocol.Some(-1) },
		`benchmark: "x" has no`:   func(q *protocol.Returns) { q.Benchmark = "x" },
	} {
		q := m.request()
		change(q)
		if err := Run(nil, &m, q, 100, &protocol.Performance{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestASaleWaitsUntilTheClosingTrade(t *testing.T) {
	m := market{[]keys{{"late": 2, "soon": 1}, {}}, prices{"late": {101: 10, 301: 12}, "soon": {101: 10, 206: 11}, "other": {201: 1}}}
	expect(t, m.run(t, m.request()).Holdings, "note sold_late ", "sold 301 206")
}

func TestAHolidayIsNotASuspension(t *testing.T) {
	for delay, want := range []string{"return 2", "return 3"} {
		m := market{[]keys{{"a": 1}}, prices{"a": {92: 1, 108: 2, 192: 3, 208: 8}, "unmatched": {100: 0, 101: protocol.Missing}}}
		q := m.request()
		q.Delay = protocol.Some(delay)
		expect(t, m.run(t, q).Holdings, want, "note ")
		m.prices["unmatched"] = map[int64]float64{100: 1, 101: 1}
		expect(t, m.run(t, q).Holdings, "note bought_late", "bought 108")
	}
}

func TestEmptyQuantilesAreMissing(t *testing.T) {
	m := market{[]keys{{"a": protocol.Missing}, {"a": 1, "b": 2}, {"a": 1, "b": 1}}, prices{
		"a": {101: 1, 201: 2, 301: 4, 401: 8}, "b": {201: 1, 301: 2, 401: 4}}}
	q := m.request()
	q.Quantiles = 3
	p := m.run(t, q)
	expect(t, p.Periods, "matches 2 2", "held 2 2", "q1 1 1", "q2 - -", "q3 1 -")
	expect(t, p.Summary, "total_return 3 3 - -", "max_drawdown 0 0 - -")
}

func TestATotalLossLeavesLaterPeriodsDefined(t *testing.T) {
	m := market{[]keys{{"a": 1}, {"b": 1}}, prices{"a": {101: 10, 150: 0, 151: 0}, "b": {201: 1, 250: 0, 301: 2}}}
	q := m.request()
	q.ZeroIsLoss = true
	p := m.run(t, q)
	expect(t, p.Periods, "return -1 1", "turnover 0.5 0.5", "equity 0 0")
	expect(t, p.Holdings, "sold 150 301", "sell_price 0 2")
}

func TestEqualReturnsHaveNoRatios(t *testing.T) {
	s := series{[]float64{0.1, 0.1, 0.1}, 90} // their mean is not exactly 0.1
	for i, x := range []float64{s.sharpe(), s.sortino(), s.beta(s), s.minus(s).sharpe(), tStatistic(s.returns)} {
		if !math.IsNaN(x) {
			t.Errorf("ratio %d is %v", i, x)
		}
	}
}

func TestDailyEquityShowsALossWithinAPeriod(t *testing.T) {
	m := market{[]keys{{"a": 2, "b": 1}}, prices{"a": {101: 10, 150: 5, 160: 10, 201: 10}, "b": {102: 4, 201: 5}, "index": {101: 4, 155: 3, 201: 6}}}
	q := m.request()
	q.Cost, q.Benchmark, q.Quantiles = 0.01, "index", 2
	p := m.run(t, q)
	expect(t, p.Days, "day 101 102 150 155 160 201", "equity 1 0.99 0.74 0.74 0.99 1.115", "drawdown 0 0.01 0.26 0.26 0.01 0",
		"benchmark_equity 1 1 1 0.75 0.75 1.5")
	expect(t, p.Summary, "max_drawdown 0 0 0 0", "max_daily_drawdown 0.26 0.25 - -")
}

func TestHoldingsFollowTheirWeights(t *testing.T) {
	for _, scale := range []float64{1, math.MaxFloat64 / 3.5} {
		weights := keys{"a": 3 * scale, "b": scale, "missing": protocol.Missing, "unpriced": scale, "zero": 0}
		m := market{[]keys{weights, weights}, prices{"a": {101: 9, 201: 3, 301: 6}, "b": {101: 1, 201: 1, 301: 1}, "zero": {101: 1}}}
		q := m.request()
		q.Weight, q.Sort = "key", nil
		p := m.run(t, q)
		expect(t, p.Periods, "held 2 2", "return -0.5 0.75", "turnover 0.5 0.25")
		expect(t, p.Holdings, "subject a b unpriced a b unpriced", "weight 0.75 0.25 0 0.75 0.25 0")
	}
}

func TestThePanelHasOnlyTheColumnsThatItNeeds(t *testing.T) {
	columns := []protocol.ScreenColumn{{As: "a`b", Of: "1"}, {As: "score", Of: "`a``b` + 1"}, {As: "next", Of: "ahead(score, 1d)"}}
	if got := mentioned(columns, "", "-score"); !slices.Equal(got, columns[:2]) {
		t.Errorf("got %v", got)
	}
}
