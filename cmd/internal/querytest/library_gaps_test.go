package querytest

import (
	"encoding/csv"
	"math"
	"strconv"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/server"
)

// applyLibrary applies sets of the library, and returns the command's messages.
func (n nodes) applyLibrary(t *testing.T, args ...string) string {
	t.Helper()
	file, messages := n.command(t, "", append([]string{"catalog", "library"}, args...)...)
	n.command(t, file, "catalog", "apply", "-")
	return messages
}

// expectFigures compares columns of a subject today, long after its data ends. NaN is missing.
func (n nodes) expectFigures(t *testing.T, table, subject string, want map[string]float64) {
	t.Helper()
	for name, value := range want {
		out, _ := n.command(t, "", "screen", "-table", table, "-subjects", subject, "-columns", name, "-o", "csv")
		rows, err := csv.NewReader(strings.NewReader(out)).ReadAll()
		must(t, err)
		got := math.NaN()
		if cell := rows[1][2]; cell != "" {
			got, err = strconv.ParseFloat(cell, 64)
			must(t, err)
		}
		if math.IsNaN(got) != math.IsNaN(value) || math.Abs(got-value) > 1e-9*max(1, math.Abs(value)) {
			t.Errorf("%s of %s is %v, want %v", name, subject, got, value)
		}
	}
}

func (n nodes) importDaily(t *testing.T, m *marketFiles) {
	t.Helper()
	for table, rows := range m.tables {
		n.command(t, rows, "import", "-", "-create", "-table", table, "-cadence", "day")
	}
}

// All stocks fall from 100 to 98 when they pay 2.
func TestLibraryDividends(t *testing.T) {
	const exDate, split = 200, 295
	for name, none := range map[string]string{"zeros": "0", "blanks": ""} {
		t.Run(name, func(t *testing.T) {
			m := &marketFiles{tables: map[string]string{"px": "subject,report_date,close,adj_close,dividends,splits\n"}}
			for i, day := range generator.TradingDays(300) {
				price, dividend := 98.0, none
				if i < exDate {
					price = 100
				} else if i == exDate {
					dividend = "2"
				}
				m.add("px", "PAYS", dayText(day), price, 98, dividend, none)
				m.add("px", "ADJUSTED", dayText(day), 98, 98, dividend, none) // its closes include the dividend
				m.add("px", "NEVER", dayText(day), 50, 50, none, none)
				m.add("px", "UNKNOWN", dayText(day), price, 98, "", "")
				switch { // an update of a few days has left the earlier adj_close as it was
				case i < split:
					m.add("px", "UPDATED", dayText(day), price, 98, dividend, none)
				case i == split:
					m.add("px", "UPDATED", dayText(day), 24.5, 24.5, none, 4)
				default:
					m.add("px", "UPDATED", dayText(day), 24.5, 24.5, none, none)
				}
			}
			n := nodes{open(t, server.Options{})}
			n.command(t, "tables:\n  px: {cadence: day, splits: px.splits, indicators: {close: per_share, dividends: per_share, splits: {}}}\n", "catalog", "apply", "-")
			n.importDaily(t, m)
			n.applyLibrary(t, "valuation", "returns")
			for _, key := range []string{"PAYS", "ADJUSTED", "UPDATED"} {
				n.expectFigures(t, "px", key, map[string]float64{"dividend_yield": 2.0 / 98, "total_return_1y": 0})
			}
			n.expectFigures(t, "px", "NEVER", map[string]float64{"dividend_yield": 0, "total_return_1y": 0})
			if none == "0" {
				n.expectFigures(t, "px", "UNKNOWN", map[string]float64{"dividend_yield": math.NaN(), "total_return_1y": 0})
			}
		})
	}
}

func TestLibraryIgnoresAnEmptyColumnOfDividends(t *testing.T) {
	n := nodes{open(t, server.Options{})}
	n.command(t, "tables:\n  px: {cadence: day, indicators: {close: {}, dividends: {}}}\n", "catalog", "apply", "-")
	n.command(t, "subject,report_date,close\nA,2024-06-03,10\n", "import", "-", "-table", "px")
	if file, _ := n.command(t, "", "catalog", "library", "all", "-adjusted"); !strings.Contains(file, "px.dividends has no values") {
		t.Errorf("the file is\n%s", file)
	}
}

// The last day is the ex-date of a bonus issue. LATE has only its bar, and HALTED all but the bar.
func TestLibraryPairsABarWithItsOwnDay(t *testing.T) {
	days := generator.TradingDays(70)
	last := dayText(days[len(days)-1])
	m := &marketFiles{tables: map[string]string{"daily": "subject,report_date,close,vol\n",
		"factors": "subject,report_date,adj_factor\n", "basic": "subject,report_date,total_share\n"}}
	for _, day := range days[:len(days)-1] {
		for _, key := range []string{"LATE", "HALTED"} {
			m.add("daily", key, dayText(day), 20, 100)
			m.add("factors", key, dayText(day), 1)
			m.add("basic", key, dayText(day), 1)
		}
	}
	m.add("daily", "LATE", last, 10, 200)
	m.add("factors", "HALTED", last, 2)
	m.add("basic", "HALTED", last, 2)
	n := nodes{open(t, server.Options{})}
	n.importDaily(t, m)
	n.applyLibrary(t, "all")
	want := map[string]float64{"market_cap": 2e5, "return_1d": 0, "return_1w": 0, "from_high_52w": 0, "from_low_52w": 0, "relative_volume": 1, "sma_20": 20}
	n.expectFigures(t, "daily", "HALTED", want)
	want["return_1d"] = math.NaN()
	n.expectFigures(t, "daily", "LATE", want)

	n.command(t, "subject,report_date,adj_factor\nLATE,"+last+",2\n", "import", "-", "-table", "factors")
	n.command(t, "subject,report_date,total_share\nLATE,"+last+",2\n", "import", "-", "-table", "basic")
	want["return_1d"], want["sma_20"] = 0, 10
	n.expectFigures(t, "daily", "LATE", want)
}

func TestLibraryOnTablesThatSkipDays(t *testing.T) {
	const bars = "subject,report_date,close,vol\n"
	m := &marketFiles{tables: map[string]string{"daily": bars, "weekly": bars, "changes": "subject,report_date,adj_factor,total_share\n"}}
	for i, day := range generator.TradingDays(70) {
		factor := 1 + i/33
		m.add("daily", "A", dayText(day), 60/factor, 1)
		if i%5 == 0 {
			m.add("weekly", "A", dayText(day), 60/factor, 5)
		}
		if i%33 == 0 {
			m.add("changes", "A", dayText(day), factor, factor)
		}
	}
	n := nodes{open(t, server.Options{})}
	n.importDaily(t, m)
	if messages := n.applyLibrary(t, "all"); strings.Contains(messages, "warning") {
		t.Errorf("beside daily bars, the command says: %s", messages)
	}
	n.expectFigures(t, "daily", "A", map[string]float64{"market_cap": 6e5, "return_1d": 0, "sma_50": 20})
	file, _ := n.command(t, "", "catalog", "library", "all", "-tables", "weekly")
	expectSaid(t, file, "needs daily bars", " return_1m:\n", "! return_1d:\n", "! rsi:\n", "! volatility_1y:\n", "! sma_20:\n", "! movers:\n")
}

func TestLibraryOnUnusualStatements(t *testing.T) {
	n := nodes{open(t, server.Options{})}
	n.command(t, `tables:
  px: {cadence: day, splits: px.splits, indicators: {close: per_share, splits: {}}}
  f:
    splits: px.splits
    indicators: {revenue: ytd, gross_profit: ytd, operating_profit: ytd, net_income: ytd, eps: "ytd, per_share", shares: shares}
`, "catalog", "apply", "-")
	n.command(t, "subject,report_date,close\nNO_EPS,2024-06-03,10\nNEGATIVE,2024-06-03,10\nPREFERRED,2024-06-03,10\n", "import", "-", "-table", "px")
	n.command(t, "subject,report_date,revenue,gross_profit,operating_profit,net_income,eps,shares,assets,liabilities,current_assets,current_liabilities\n"+
		"NO_EPS,2023-12-31,100,40,20,10,,20,50,20,10,5\n"+
		"NEGATIVE,2023-12-31,-1,-4,-8,-10,,20,-50,20,10,-5\n"+
		"PREFERRED,2023-12-31,100,40,20,10,-1,20,50,20,10,5\n", "import", "-", "-create", "-table", "f")
	n.applyLibrary(t, "valuation", "margins", "debt")
	none := math.NaN()
	n.expectFigures(t, "px", "NO_EPS", map[string]float64{"pe": 20, "f.net_margin": 0.1})
	n.expectFigures(t, "px", "PREFERRED", map[string]float64{"pe": none}) // a loss per share is not a missing EPS
	n.expectFigures(t, "px", "NEGATIVE", map[string]float64{"pe": none, "f.gross_margin": none, "f.operating_margin": none, "f.net_margin": none,
		"f.return_on_assets": none, "f.current_ratio": none, "f.liabilities_to_assets": none})
}
