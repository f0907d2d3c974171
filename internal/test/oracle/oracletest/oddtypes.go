package oracletest

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// oddFormulas read the flows of the table finance as filed.
var oddFormulas = []marketFormula{
	{table: "finance", id: "place", text: "rank(revenue)"},
	{table: "finance", id: "nested", text: `pct(demean(eps), by = tag("industry"))`, topic: "half"},
	{table: "finance", id: "large", text: "count() + sum(if(revenue > 2.55, 1, 0))"},
	{table: "finance", id: "places", text: "sum(rank(revenue), 3q, 1)"},
	{table: "finance", id: "total", text: "sum(revenue, last 1y)"},
	{table: "px", id: "size", text: "rank(close * finance.revenue)"},
	{table: "px", id: "scaled", text: "mean(close * finance.revenue, 20d) / finance.eps"},
}

// oddColumns combine the flows of the table finance over time, under the clock of each table.
var oddColumns = []string{
	"sum(finance.revenue, last 1y)", "cumsum(finance.revenue)", "count(finance.revenue > 2.55, last 2y)", "sum(finance.revenue, last 1y, 2)",
	"sum(sq(finance.cash), last 9m)", "mean(cumsum(finance.revenue), 3q, 1)", "qoq(finance.revenue)", "rank(finance.revenue)",
	"mean(balance.assets * finance.revenue, 4q, 1)", "ago(balance.assets * finance.revenue, 1q)", "qoq(balance.assets * finance.revenue)",
	"sum(balance.assets * finance.revenue, last 1y)", "cumsum(balance.assets * finance.revenue)", "yoy(balance.assets + finance.revenue)",
	"mean(macro.rate * finance.revenue, 6m, 1)", "change(macro.rate * finance.revenue, 2m)", "sum(macro.rate * finance.revenue, last 5m)",
	"mean(px.close * finance.revenue, 20d)", "max(px.close * finance.revenue, 6m)", "change(px.close * finance.revenue, 10d)",
	"ago(px.close * finance.revenue, 3m)", "sum(px.close * finance.revenue, last 2m)", "cumsum(px.close * finance.revenue)",
	"ema(px.close * finance.revenue, 3d)", "score(cross(px.close, finance.revenue * 20, 15d))", "yoy(px.close * finance.revenue)",
	"mean(ago(px.close * finance.revenue, 5d), 10d, 1)", "mean(px.close * finance.eps / finance.revenue, 20d, 1)",
}

// RunOddTypes compares formulas and screens with the model, over a market whose catalog does not
// list its half-year and annual reports. It returns the first difference, or "".
func RunOddTypes(seed uint64, target Target) string {
	m := newMarket(seed, 3+int(seed%3), 30)
	// The series of the built-in table 1 has several spans, but need not have the types in use.
	series := &protocol.PutTables{Tables: []protocol.Table{{Name: "finance", ReportTypes: []string{"none"},
		Series: among(m, "none", "none", "quarter:3m", "interim:3m, final:12m")}}}
	setup := append(m.setup(0), &protocol.Write{Tables: series})
	same := slices.DeleteFunc(slices.Clone(marketFormulas), func(f marketFormula) bool { return f.id != "same" })
	s := startFormulas(m, target, setup, slices.Concat(same, oddFormulas))
	s.formulas = oddFormulas
	for range 4 {
		for _, q := range []formulaQuery{s.ranking(), s.ranking(), s.ranking(), s.ranking(), s.reports()} {
			// A query that names the types of several spans is rejected.
			if q.query.Asked().ReportTypes != nil {
				q.query.Asked().ReportTypes = []string{"annual"}
			}
			s.check(q)
		}
		for range 10 {
			s.ask(m.screenOfOddTypes())
		}
		// A change of the settings could give the table default types.
		if w := m.change(); w.Tables == nil {
			s.write(w)
		}
	}
	return s.failure
}

// screenOfOddTypes returns a screen of oddColumns.
func (m *market) screenOfOddTypes() *protocol.Screen {
	q := &protocol.Screen{Table: among(m, "finance", "balance", "px", "macro"), At: m.moment(),
		Columns: []protocol.ScreenColumn{{As: "first", Of: among(m, oddColumns...)}, {As: "second", Of: among(m, oddColumns...)}}}
	if q.Table == "finance" && m.oneIn(3) {
		q.Where = `period != "Q1"`
	} else if q.Table == "finance" && m.oneIn(3) {
		q.ReportTypes = []string{among(m, "quarter", "annual")}
	}
	return q
}
