package backtest

import (
	"math"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// The names of the series of a summary, besides those of Quantile.
const (
	Portfolio = "portfolio"
	Benchmark = "benchmark"
)

// Quantile returns the name of a quantile's series and of its column in the periods; k counts from
// 1.
func Quantile(k int) string { return "q" + strconv.Itoa(k) }

// table builds Figures row by row. The first row creates the columns.
type table struct {
	columns protocol.Figures
	next    int // column
}

func (t *table) cell(name string, typ protocol.ValueType) *protocol.FigureColumn {
	if t.next == len(t.columns) {
		t.columns = append(t.columns, protocol.FigureColumn{Name: name, Type: typ})
	}
	t.next++
	return &t.columns[t.next-1]
}

func (t *table) beginRow() { t.next = 0 }

func (t *table) text(name, text string) {
	c := t.cell(name, protocol.ValueText)
	c.Texts = append(c.Texts, text)
}

func (t *table) number(name string, x float64) {
	if math.IsNaN(x) || math.IsInf(x, 0) {
		x = protocol.Missing
	}
	c := t.cell(name, protocol.ValueNumber)
	c.Numbers = append(c.Numbers, x)
}

func (t *table) day(name string, day float64) {
	c := t.cell(name, protocol.ValueDate)
	c.Numbers = append(c.Numbers, day)
}

// withoutRows removes the rows of a table, and keeps its columns.
func withoutRows(f protocol.Figures) protocol.Figures {
	for i := range f {
		f[i].Numbers, f[i].Texts = nil, nil
	}
	return f
}

// performance returns the result of a back-test whose trades are known.
func (r *run) performance() protocol.Performance {
	all := outcomes(r.periods, len(r.subjects), r.q.Cost)
	var periods, days protocol.Figures
	if len(all) > 0 {
		periods, days = r.periodFigures(all), r.dayFigures(all)
	} else { // A period without holdings creates the columns.
		blank, one := run{query: r.query, q: r.q, quantiles: r.quantiles, periods: make([]period, 1)}, make([]outcome, 1)
		periods, days = withoutRows(blank.periodFigures(one)), withoutRows(blank.dayFigures(one))
	}
	return protocol.Performance{Applied: r.applied, Summary: r.summary(periods, days), Periods: periods, Holdings: r.holdingFigures(all),
		Notices: r.notices, Days: days}
}

func (r *run) periodFigures(all []outcome) protocol.Figures {
	returns := make([]float64, len(all))
	for i := range all {
		returns[i] = all[i].net
	}
	equity, ranks := compound(returns), new(ranker)
	drawdown := drawdowns(equity)
	var t table
	for i, o := range all {
		p := &r.periods[i]
		if r.query.Check() != nil {
			p.matches = nil // Run returns the error
		}
		t.beginRow()
		t.day("from", float64(p.from))
		t.day("to", float64(p.to))
		t.number("matches", float64(p.total))
		t.number("held", float64(o.held))
		t.number("turnover", o.turnover)
		t.number("gross_return", o.gross)
		t.number("return", o.net)
		t.number("equity", equity[i])
		t.number("drawdown", drawdown[i])
		if r.q.Benchmark != "" {
			t.number(Benchmark, p.benchmark)
		}
		if r.quantiles > 0 {
			quantiles, ic := ranks.rank(p.matches, r.quantiles)
			t.number("rank_ic", ic)
			for k, earned := range quantiles {
				t.number(Quantile(k+1), earned)
			}
			t.number("top_minus_bottom", quantiles[r.quantiles-1]-quantiles[0])
		}
		if r.q.Benchmark != "" {
			t.number("excess_return", o.net-p.benchmark)
		}
	}
	return t.columns
}

func (r *run) dayFigures(all []outcome) protocol.Figures {
	var t table
	peak := 1.0
	for _, v := range valuations(r.periods, all) {
		peak = max(peak, v.portfolio)
		t.beginRow()
		t.day("day", float64(v.day))
		t.number("equity", v.portfolio)
		t.number("drawdown", 1-v.portfolio/peak)
		if r.q.Benchmark != "" {
			t.number("benchmark_equity", v.benchmark)
		}
	}
	return t.columns
}

func (r *run) summary(periods, days protocol.Figures) protocol.Figures {
	var t table
	// own is the periods in the row of the portfolio, and otherwise nil.
	row := func(name, column string, counts func(*period) bool, daily []float64, own protocol.Figures) {
		s, benchmark := r.series(periods.Column(column).Numbers, counts)
		t.beginRow()
		t.text("series", name)
		t.number("total_return", s.total())
		t.number("annualized_return", s.annualized())
		t.number("volatility", s.volatility())
		t.number("max_drawdown", maxDrawdown(compound(s.returns)))
		t.number("turnover", mean(own.Column("turnover").Numbers))
		t.number("rank_ic", mean(own.Column("rank_ic").Numbers))
		t.number("max_daily_drawdown", maxDrawdown(daily))
		t.number("sharpe", s.sharpe())
		t.number("sortino", s.sortino())
		t.number("excess_return", s.annualized()-benchmark.annualized())
		t.number("beta", s.beta(benchmark))
		t.number("information_ratio", s.minus(benchmark).sharpe())
		t.number("top_minus_bottom", mean(own.Column("top_minus_bottom").Numbers))
		t.number("rank_ic_t", tStatistic(own.Column("rank_ic").Numbers))
	}
	always := func(*period) bool { return true }
	row(Portfolio, "return", always, days.Column("equity").Numbers, periods)
	if r.q.Benchmark != "" {
		row(Benchmark, Benchmark, always, days.Column("benchmark_equity").Numbers, nil)
	}
	for k := 1; k <= r.quantiles; k++ {
		row(Quantile(k), Quantile(k), (*period).hasQuantiles, nil, nil)
	}
	return t.columns
}

// series returns the returns of the periods that count, and the benchmark's of the same periods.
func (r *run) series(returns []float64, counts func(*period) bool) (s, benchmark series) {
	for i := range r.periods {
		if p := &r.periods[i]; counts(p) {
			s = series{append(s.returns, returns[i]), s.days + p.to - p.from}
			benchmark = series{append(benchmark.returns, p.benchmark), s.days}
		}
	}
	return s, benchmark
}

// hasQuantiles reports whether any quantile has a return. None has one before the sort key has
// enough history.
func (p *period) hasQuantiles() bool {
	return slices.ContainsFunc(p.matches, func(m match) bool { return !math.IsNaN(m.earned) })
}

func (r *run) holdingFigures(all []outcome) protocol.Figures {
	var t table
	row := func(from int64, key string, h *holding, share float64) {
		bought, sold, buyPrice, sellPrice := float64(h.bought.day), float64(h.sold.day), h.bought.price, h.sold.price
		if h.note == NotBought {
			share, bought, sold, buyPrice, sellPrice = 0, protocol.Missing, protocol.Missing, protocol.Missing, protocol.Missing
		}
		t.beginRow()
		t.day("from", float64(from))
		t.text("subject", key)
		t.text("name", h.name)
		t.number("weight", share)
		t.day("bought", bought)
		t.number("buy_price", buyPrice)
		t.day("sold", sold)
		t.number("sell_price", sellPrice)
		t.number("return", h.earned())
		t.text("note", h.note)
	}
	row(0, "", &holding{}, 0) // a table without rows has its columns too
	t.columns = withoutRows(t.columns)
	for i := 0; i < len(r.periods) && r.query.Check() == nil; i++ {
		p := &r.periods[i]
		for k := range p.holdings {
			if h := &p.holdings[k]; r.lists(h) {
				row(p.from, r.subjects[h.subject].key, h, h.weight/all[i].weight)
			}
		}
	}
	return t.columns
}
