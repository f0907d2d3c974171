package querytest

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/server"
)

// applyWithSettings runs catalog library -apply, and returns all that it prints.
func (n nodes) applyWithSettings(t *testing.T, args ...string) string {
	t.Helper()
	out, messages := n.command(t, "", append([]string{"catalog", "library", "-apply"}, args...)...)
	return out + messages
}

// beforeFirstSplit has 300 bars at a price of 160, and a year's EPS of 8 for 100 shares. The column
// of ratios is empty, and is in a table of its own if separate is true.
func beforeFirstSplit(t *testing.T, separate bool) (_ nodes, split func(ratio float64)) {
	n := nodes{open(t, server.Options{})}
	ratios := map[bool]string{false: "px", true: "actions"}[separate]
	n.command(t, "tables: {"+ratios+": {cadence: day, indicators: {split: {}}}, f: {indicators: {eps: ytd}}}", "catalog", "apply", "-")
	days := generator.TradingDays(301)
	m := &marketFiles{tables: map[string]string{"px": "subject,report_date,close,volume\n"}}
	for _, day := range days[:300] {
		m.add("px", "A", dayText(day), 160, 10)
		m.add("px", "B", dayText(day), 160, 10)
	}
	n.importDaily(t, m)
	n.command(t, "subject,report_date,declare_date,eps,shares\nA,2022-12-31,2023-02-01,8,100\nB,2022-12-31,2023-02-01,8,100\n",
		"import", "-", "-create", "-table", "f")
	return n, func(ratio float64) {
		last := dayText(days[300])
		n.command(t, "subject,report_date,close\nA,"+last+",40\nB,"+last+",160\n", "import", "-", "-table", "px")
		n.command(t, fmt.Sprintf("subject,report_date,split\nA,%s,%v\n", last, ratio), "import", "-", "-table", ratios)
	}
}

func TestAFigureIsRightOrMissingAcrossTheFirstSplit(t *testing.T) {
	none := math.NaN()
	right := map[string]float64{"pe": 20, "market_cap": 16000, "return_1d": 0, "return_1y": 0, "from_high_52w": 0, "volatility_1m": 0}
	missing := map[string]float64{"pe": none, "market_cap": none, "return_1d": none, "return_1y": none, "from_high_52w": none, "volatility_1m": none,
		"sma_20": none, "rsi": none, "macd_histogram": none}
	for _, separate := range []bool{false, true} {
		t.Run(fmt.Sprint("with settings, separate ", separate), func(t *testing.T) {
			n, split := beforeFirstSplit(t, separate)
			expectSaid(t, n.applyWithSettings(t, "all"), "close=per_share", "eps=per_share shares=shares", "!warning", "!do this")
			split(4)
			n.expectFigures(t, "px", "A", right)
		})
		t.Run(fmt.Sprint("without settings, separate ", separate), func(t *testing.T) {
			n, split := beforeFirstSplit(t, separate)
			expectSaid(t, n.applyLibrary(t, "all"), "!warning")
			split(4)
			n.expectFigures(t, "px", "A", missing)
			n.expectFigures(t, "px", "B", right)
		})
		t.Run(fmt.Sprint("inverted, separate ", separate), func(t *testing.T) {
			n, split := beforeFirstSplit(t, separate)
			split(0.25)
			expectSaid(t, n.applyWithSettings(t, "all"), "look inverted", "!=per_share", "!Nothing adjusts px.close for splits, so a split looks")
			n.expectFigures(t, "px", "A", missing)
			n.expectFigures(t, "px", "B", right)
		})
	}
}

func TestAYieldCountsTheYearsPaymentsOnce(t *testing.T) {
	first := time.Date(2021, 1, 4, 0, 0, 0, 0, time.UTC)
	const days, checkedFrom = 830, 440
	every := func(step int) (offsets []int) {
		for offset := 3; offset < days; offset += step {
			offsets = append(offsets, offset)
		}
		return offsets
	}
	payers := map[string]struct {
		offsets []int
		perYear float64
	}{
		"EARLY": {every(91), 4}, "LATE": {every(93), 4}, "WEEKLY": {every(7), 52}, "ANNUAL": {[]int{100, 440, 815}, 1},
		"MONTHLY": {nil, 12},
	}
	for _, table := range []string{"px", "events"} {
		t.Run(table, func(t *testing.T) {
			m := &marketFiles{tables: map[string]string{"px": "subject,report_date,close,dividend,split\n", "events": "subject,report_date,dividend\n"}}
			for key, p := range payers {
				for offset := range days {
					day, paid := first.AddDate(0, 0, offset), ""
					if slices.Contains(p.offsets, offset) || p.offsets == nil && day.Day() == 10+offset/365*2 {
						paid = fmt.Sprint(52 * 12 / p.perYear)
					}
					if table == "events" && paid != "" {
						m.add(table, key, day.Format(time.DateOnly), paid)
						paid = ""
					}
					m.add("px", key, day.Format(time.DateOnly), 52*12*25, paid, "")
				}
			}
			if table == "px" {
				delete(m.tables, "events")
			}
			n := nodes{open(t, server.Options{})}
			n.command(t, "tables: {px: {cadence: day, indicators: {split: {}}}}", "catalog", "apply", "-")
			n.importDaily(t, m)
			n.applyWithSettings(t, "valuation")
			out, _ := n.command(t, "", "panel", "-table", "px", "-from", first.AddDate(0, 0, checkedFrom).Format(time.DateOnly), "-columns", "dividend_yield")
			rows := strings.Fields(out)[1:]
			wrong := slices.DeleteFunc(slices.Clone(rows), func(row string) bool { return strings.HasSuffix(row, ",0.04") })
			if len(rows) != len(payers)*(days-checkedFrom) || len(wrong) > 0 {
				t.Errorf("of %d yields, these are not 4 %%: %v", len(rows), wrong)
			}
		})
	}
}

func TestVolatilityUsesTheBarsOfAYear(t *testing.T) {
	m := &marketFiles{tables: map[string]string{"px": "subject,report_date,close\n"}}
	bars := map[string]int{}
	for offset := range 500 {
		day := time.Date(2022, 1, 3+offset, 0, 0, 0, 0, time.UTC)
		for _, key := range []string{"COIN", "A", "B"} {
			if weekend := day.Weekday() == time.Saturday || day.Weekday() == time.Sunday; key == "COIN" || !weekend {
				bars[key]++
				m.add("px", key, day.Format(time.DateOnly), 100+bars[key]%2)
			}
		}
	}
	n := nodes{open(t, server.Options{})}
	n.importDaily(t, m)
	n.applyLibrary(t, "volatility")
	const squared = "(volatility_1y / stdev(close / ago(close, 1d) - 1, 252d)) ^ 2"
	n.expectFigures(t, "px", "COIN", map[string]float64{squared: 365})
	n.expectFigures(t, "px", "A", map[string]float64{squared: 261})
}

// The first RSI has one gain and 13 losses, and each further loss shrinks the mean gain by 1/14.
func TestRSIAndAveragesBeginWithAFullWindow(t *testing.T) {
	m := &marketFiles{tables: map[string]string{"px": "subject,report_date,close\n"}}
	days := generator.TradingDays(20)
	for i, day := range days {
		m.add("px", "A", dayText(day), 100-max(i-1, 0)+min(i, 1)) // It rises by 1, and then falls by 1 each day.
	}
	n := nodes{open(t, server.Options{})}
	n.importDaily(t, m)
	n.applyLibrary(t, "rsi", "averages")
	n.expectFigures(t, "px", "A", map[string]float64{"ago(rsi, 6d)": math.NaN(), "ago(rsi, 5d)": 100.0 / 14, "rsi": 100.0 / 14 * math.Pow(13.0/14, 5),
		"ago(sma_20, 1d)": math.NaN(), "sma_20": 92.4})
}

func TestValuationsOfIncompleteData(t *testing.T) {
	n := nodes{open(t, server.Options{})}
	n.command(t, witnessCatalog, "catalog", "apply", "-")
	n.load(t, &marketFiles{tables: map[string]string{
		"px": "subject,report_date,high,low,close\nA,2023-11-14,11,9,10\nA,2023-11-15,,,12\nB,2023-11-14,11,9,10\nB,2023-11-15,,,8\n",
		"f": "subject,report_date,shares,cash,long_term_debt,short_term_debt\n" +
			"A,2023-06-30,100,50,800,0\nA,2023-09-30,,50,300,500\nB,2023-06-30,100,50,800,0\nB,2023-09-30,0,50,800,\n"}})
	n.applyLibrary(t, "valuation", "range")
	n.expectFigures(t, "px", "A", map[string]float64{"market_cap": 1200, "enterprise_value": 1950, "high_52w": 12, "from_high_52w": 0, "low_52w": 9})
	n.expectFigures(t, "px", "B", map[string]float64{"market_cap": 800, "enterprise_value": math.NaN(), "high_52w": 11, "low_52w": 8})
}

func TestTheBalanceSheetDecidesBetweenColumns(t *testing.T) {
	for name, c := range map[string]struct{ columns, values string }{
		"a total":                 {"Liabilities,Total Liabilities,Total Assets", "-10,1200,2000"},
		"a total that is not one": {"Liabilities,Total Liabilities,Total Assets,Equity", "1200,2000,2000,800"},
		"abbreviations":           {"liabilities,tot_liab,tot_assets,shareholders_equity", "30,1200,2000,700"},
	} {
		t.Run(name, func(t *testing.T) {
			n := nodes{open(t, server.Options{})}
			n.command(t, "subject,report_date,Total Current Assets,Total Current Liabilities,"+c.columns+"\nA,2023-09-30,300,200,"+c.values+"\n",
				"import", "-", "-create", "-table", "f")
			n.applyLibrary(t, "debt")
			n.expectFigures(t, "f", "A", map[string]float64{"liabilities_to_assets": 0.6, "current_ratio": 1.5})
		})
	}
}

func TestAnnualReportsHaveTrailingFigures(t *testing.T) {
	const annual = "subject,report_date,revenue,net_income\nA,2021-12-31,800,40\nA,2022-12-31,1000,100\nB,2022-06-30,100,10\nB,2023-07-01,150,30\n"
	n := nodes{open(t, server.Options{})}
	n.command(t, annual, "import", "-", "-create", "-table", "f")
	expectSaid(t, n.applyWithSettings(t, "margins", "growth"), "!do this")
	n.expectFigures(t, "f", "A", map[string]float64{"revenue_ttm": 1000, "net_margin": 0.1, "revenue_growth": 0.25, "revenue_growth_q": math.NaN()})
	n.expectFigures(t, "f", "B", map[string]float64{"revenue_ttm": 150, "net_margin": 0.2, "revenue_growth": 0.5})

	mixed := nodes{open(t, server.Options{})}
	mixed.command(t, annual+"C,2022-09-30,10,1\nC,2022-12-31,10,1\n", "import", "-", "-create", "-table", "f")
	mixed.command(t, "", "catalog", "set", "-table", "f", "revenue=flow")
	expectSaid(t, mixed.applyWithSettings(t, "margins"), "!12m", "net_income=flow\n")
}
