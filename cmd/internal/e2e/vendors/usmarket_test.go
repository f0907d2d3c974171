package vendors_test

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// usTruth returns the true figures of a company at one of its bars, by the library's names.
func usTruth(c *generator.Company, at int) map[string]float64 {
	b := &c.Bars[at]
	f := c.FiguresOn(b.Day)
	positive := func(v float64) float64 {
		if v > 0 {
			return v
		}
		return protocol.Missing
	}
	var latest generator.Statement
	equity, assets := protocol.Missing, protocol.Missing
	for _, s := range c.Statements {
		if s.Declared <= b.Day {
			equity, assets, latest = s.Equity, s.Assets, s
		}
	}
	// The market does not split the first statement of a new listing into quarters, and ttm reads
	// no total of nine months.
	if first := c.Statements[0]; first.Quarter == 3 && latest.Quarter == 3 && latest.Year == first.Year+2 {
		f.YearBefore.Revenue = protocol.Missing
	}
	truth := map[string]float64{
		"close": b.Close, "market_cap": b.Close * f.Shares, "pe": b.Close / positive(f.Trailing.EPS),
		"ps": b.Close * f.Shares / f.Trailing.Revenue, "pb": b.Close * f.Shares / equity,
		"filings.revenue_ttm": f.Trailing.Revenue, "filings.earnings_ttm": f.Trailing.Profit, "filings.eps_ttm": f.Trailing.EPS,
		"filings.net_margin": f.Trailing.Profit / f.Trailing.Revenue, "filings.return_on_assets": f.Trailing.Profit / assets,
		"filings.revenue_growth": f.Trailing.Revenue/f.YearBefore.Revenue - 1,
		"return_1d":              protocol.Missing, "return_1y": protocol.Missing, "total_return_1y": protocol.Missing, "dividend_yield": 0,
	}
	if at > 0 {
		truth["return_1d"] = b.Close/c.Bars[at-1].AdjustedClose(b) - 1
	}
	yearAgo := usDate(b.Day).AddDate(-1, 0, 0).Unix()
	earlier := c.BarsUntil(yearAgo)
	if n := len(earlier); n > 0 && yearAgo-earlier[n-1].Day <= 10*protocol.SecondsPerDay {
		truth["return_1y"] = b.Close/earlier[n-1].AdjustedClose(b) - 1
		truth["total_return_1y"] = b.Close/earlier[n-1].TotalReturnClose(b) - 1
	}
	truth["dividend_yield"] = dividendsOfYear(c.Bars[:at+1]) / b.Close
	return truth
}

// dividendsOfYear returns the dividends of a year per share of the last bar. A dividend counts
// until the next year's replaces it, and for at most 54 weeks.
func dividendsOfYear(bars []generator.Bar) float64 {
	now := bars[len(bars)-1]
	within := func(weeks int64) (sum float64) {
		for _, b := range bars {
			if now.Day-b.Day < weeks*7*protocol.SecondsPerDay {
				sum += b.Dividend * b.SplitFactor / now.SplitFactor
			}
		}
		return sum
	}
	for _, weeks := range []int64{4, 8} {
		if paid := within(weeks); paid > 0 && paid == within(weeks+43) {
			return paid
		}
	}
	age := int64(0)
	for age < 4 && within(age+1) == 0 {
		age++
	}
	return within(50 + age)
}

// writeUSMarket writes the directories prices and facts, and the SEC's list of tickers. Every
// company changes its concept of revenue in the middle of the days.
func writeUSMarket(d desk, m *generator.Realistic) (companies map[string]*generator.Company) {
	companies = map[string]*generator.Company{}
	tickers := map[int]any{}
	for c := range m.Companies() {
		cik := 1001 + len(companies)
		facts, err := secFile(c, cik, m.Days[len(m.Days)/2])
		if err != nil {
			d.t.Fatal(err)
		}
		d.write(fmt.Sprintf("facts/CIK%010d.json", cik), facts)
		d.write("prices/"+usTicker(c)+".csv", yahooFile(c, cik%4 < 2))
		companies[usTicker(c)], tickers[len(tickers)] = c, map[string]any{"cik_str": cik, "ticker": usTicker(c), "title": c.Name}
	}
	d.write("prices/^WORLD.csv", yahooIndexFile(m))
	text, err := json.Marshal(tickers)
	if err != nil {
		d.t.Fatal(err)
	}
	d.write("company_tickers.json", string(text))
	return companies
}

func TestUSMarketGivesTrueFigures(t *testing.T) {
	t.Parallel()
	m, err := generator.NewRealistic(generator.RealisticOptions{Subjects: 24, Days: 320, Quarters: 18})
	if err != nil {
		t.Fatal(err)
	}
	d := newDesk(t)
	companies := writeUSMarket(d, m)
	d.write("px.ini", d.ok("import -detect prices", "the built-in mapping yahoo", "!warning"))
	d.ok("import prices -map px.ini -create -table px", "!warning", "!note")
	d.write("filings.ini", d.ok("import -detect facts", "the built-in mapping sec-standard", "!warning"))
	d.ok("import facts -map filings.ini -keys company_tickers.json -create -table filings", "splits px.splits", "!warning", "!note")
	d.pipe(d.ok("catalog library all -benchmark ^WORLD", "!warning"), 0, "catalog apply -", "!warning")

	names := slices.Sorted(maps.Keys(usTruth(m.Company(1), 0)))
	rows, err := csv.NewReader(strings.NewReader(d.ok("panel -table px -columns " + strings.Join(names, ",")))).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	cells := map[[2]string][]string{}
	for _, row := range rows {
		cells[[2]string{row[0], row[1]}] = row[2:]
	}
	known, wrong := map[string]int{}, map[string]int{}
	for ticker, c := range companies {
		for at, b := range c.Bars {
			row, truth := cells[[2]string{ticker, usDay(b.Day)}], usTruth(c, at)
			if row == nil {
				t.Fatalf("%s has no row on %s", ticker, usDay(b.Day))
			}
			for i, name := range names {
				got, err := strconv.ParseFloat(row[i], 64)
				switch want := truth[name]; {
				case protocol.IsMissing(want) && row[i] == "":
				case err == nil && math.Abs(got-want) <= 1e-9*max(1, math.Abs(want)):
					known[name]++
				default:
					if wrong[ticker+" "+name]++; wrong[ticker+" "+name] == 1 {
						t.Errorf("%s of %s on %s is %q, want %v", name, ticker, usDay(b.Day), row[i], want)
					}
				}
			}
		}
	}
	for _, name := range names {
		if known[name] < 1000 {
			t.Errorf("only %d values of %s are known and right", known[name], name)
		}
	}
	t.Logf("right values: %v; wrong values: %v", known, wrong)
}
