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

// performance returns the result of a back-test whose trades are known.
func (r *run) performance() protocol.Performance {
	all := outcomes(r.periods, len(r.subjects), r.q.Cost)
	periods := r.periodFigures(all)
	return protocol.Performance{Applied: r.applied, Summary: r.summary(periods), Periods: periods, Holdings: r.holdingFigures(all), Notices: r.notices}
}

func (r *run) periodFigures(all []outcome) protocol.Figures {
	returns := make([]float64, len(all))
	for i := range all {
		returns[i] = all[i].net
	}
	equity, drawdown := curve(returns)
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
			t.number("rank_ic", rankIC(p.matches))
			for k, earned := range quantileReturns(p.matches, r.quantiles) {
				t.number(Quantile(k+1), earned)
			}
		}
	}
	return t.columns
}

func (r *run) summary(periods protocol.Figures) protocol.Figures {
	var t table
	days := r.periods[len(r.periods)-1].to - r.periods[0].from
	row := func(series string, s statistics, turnover, rankIC float64) {
		t.beginRow()
		t.text("series", series)
		t.number("total_return", s.total)
		t.number("annualized_return", s.annualized)
		t.number("volatility", s.volatility)
		t.number("max_drawdown", s.drawdown)
		t.number("turnover", turnover)
		t.number("rank_ic", rankIC)
	}
	row(Portfolio, summarize(periods.Column("return").Numbers, days), mean(periods.Column("turnover").Numbers), mean(periods.Column("rank_ic").Numbers))
	if r.q.Benchmark != "" {
		row(Benchmark, summarize(periods.Column(Benchmark).Numbers, days), protocol.Missing, protocol.Missing)
	}
	for k := 1; k <= r.quantiles; k++ {
		row(Quantile(k), r.summarizeQuantile(periods.Column(Quantile(k)).Numbers), protocol.Missing, protocol.Missing)
	}
	return t.columns
}

// summarizeQuantile leaves out the periods in which all quantiles are empty, such as those before
// the sort key has enough history. The statistics of all quantiles so cover the same periods.
func (r *run) summarizeQuantile(returns []float64) statistics {
	var kept []float64
	var days int64
	for i := range r.periods {
		if p := &r.periods[i]; slices.ContainsFunc(p.matches, func(m match) bool { return !math.IsNaN(m.earned) }) {
			kept, days = append(kept, returns[i]), days+p.to-p.from
		}
	}
	return summarize(kept, days)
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
	for i := range t.columns {
		t.columns[i].Numbers, t.columns[i].Texts = nil, nil
	}
	for i := 0; i < len(r.periods) && r.query.Check() == nil; i++ {
		p := &r.periods[i]
		for k := range p.holdings {
			if h := &p.holdings[k]; r.lists(h) {
				row(p.from, r.subjects[h.subject].key, h, 1/float64(max(all[i].held, 1)))
			}
		}
	}
	return t.columns
}
