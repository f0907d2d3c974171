package querytest

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli"
	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// command runs a command on the next node, and returns its standard output and error.
func (n nodes) command(t *testing.T, input string, args ...string) (output, messages string) {
	t.Helper()
	status, output, messages := n.attempt(t, input, args...)
	if status != 0 {
		t.Fatalf("%q: status %d: %s", args, status, messages)
	}
	return output, messages
}

// attempt is command for a command that may fail.
func (n nodes) attempt(t *testing.T, input string, args ...string) (status int, output, messages string) {
	t.Helper()
	copy(n, append(slices.Clone(n[1:]), n[0]))
	must(t, n[0].Barrier(t.Context()))
	var out, errs bytes.Buffer
	streams := cli.Streams{In: strings.NewReader(input), Out: &out, Err: &errs, Program: "kamaitachi"}
	status = cli.Main(append(args, "-addr", n[0].Native()), streams)
	return status, out.String(), errs.String()
}

func date(day int64) time.Time { return time.Unix(day, 0).UTC() }

func dayText(day int64) string { return date(day).Format(time.DateOnly) }

// marketFiles is the realistic market as a vendor would deliver it.
type marketFiles struct {
	catalog   string
	tables    map[string]string // CSV
	prices    string            // the table
	reports   string
	dividends bool // its adjusted prices include them
	hindsight bool // its prices reflect later splits, so only those of the last day are true
}

func (m *marketFiles) add(table string, cells ...any) {
	texts := make([]string, len(cells))
	for i, cell := range cells {
		texts[i] = fmt.Sprint(cell)
	}
	m.tables[table] += strings.Join(texts, ",") + "\n"
}

func asTraded(t *testing.T, _ *generator.Realistic, dir string) *marketFiles {
	return &marketFiles{catalog: readFile(t, dir, "catalog.yaml"), prices: "px", reports: "finance",
		tables: map[string]string{"px": readFile(t, dir, "px.csv"), "finance": readFile(t, dir, "finance.csv")}}
}

// withFactors has Tushare's tables. adj_factor has rows during halts, and an index is in a table of
// its own.
func withFactors(_ *testing.T, market *generator.Realistic, _ string) *marketFiles {
	m := &marketFiles{prices: "daily", reports: "income", dividends: true, catalog: `tables:
  daily: {cadence: day}
  adj_factor: {cadence: day}
  daily_basic: {cadence: day}
  index_daily: {cadence: day}
  income: {indicators: {revenue: ytd, n_income_attr_p: ytd, basic_eps: "ytd, per_share"}}
  balancesheet: {indicators: {total_share: stock, total_assets: stock}}
`, tables: map[string]string{
		"daily": "subject,report_date,high,low,close,vol\n", "index_daily": "subject,report_date,high,low,close,vol\n",
		"adj_factor": "subject,report_date,adj_factor\n", "daily_basic": "subject,report_date,close,total_share,pe\n",
		"income":       "subject,report_date,declare_date,revenue,n_income_attr_p,basic_eps\n",
		"balancesheet": "subject,report_date,declare_date,total_share,total_assets\n",
	}}
	for i, day := range market.Days {
		m.add("index_daily", generator.WorldIndex, dayText(day), market.Index[i], market.Index[i], market.Index[i], 1)
	}
	for c := range market.Companies() {
		for _, b := range c.Bars {
			m.add("daily", c.Key, dayText(b.Day), b.High, b.Low, b.Close, b.Volume/100)
			if shares := c.FiguresOn(b.Day).Shares; !math.IsNaN(shares) {
				m.add("daily_basic", c.Key, dayText(b.Day), b.Close, shares/1e4, 1)
			}
		}
		for _, day := range market.Days {
			if bars := c.BarsUntil(day); len(bars) > 0 {
				last := bars[len(bars)-1]
				if last.Day != day { // an ex-date during the halt must not change the figures of the last bar
					last.ReturnFactor *= 2
				}
				m.add("adj_factor", c.Key, dayText(day), last.ReturnFactor)
			}
		}
		for _, s := range c.Statements {
			m.add("income", c.Key, dayText(s.End), dayText(s.Declared), s.Revenue, s.Profit, s.EPS)
			m.add("balancesheet", c.Key, dayText(s.End), dayText(s.Declared), s.Shares, s.Assets)
		}
	}
	return m
}

// adjustedByVendor has Yahoo's columns as Yahoo delivers them.
func adjustedByVendor(t *testing.T, market *generator.Realistic, dir string) *marketFiles {
	m := &marketFiles{prices: "prices", reports: "reports", hindsight: true, catalog: `tables:
  prices: {cadence: day, indicators: {splits: {}}}
  reports: {splits: prices.splits, indicators: {revenue: ytd, profit: ytd, eps: "ytd, per_share", shares: "stock, shares"}}
`, tables: map[string]string{"prices": "subject,report_date,high,low,close,adj_close,volume,dividends,splits\n", "reports": readFile(t, dir, "finance.csv")}}
	for i, day := range market.Days {
		m.add("prices", generator.WorldIndex, dayText(day), "", "", market.Index[i], market.Index[i], "", "", "")
	}
	for c := range market.Companies() {
		for _, b := range c.Bars {
			last := &c.Bars[len(c.Bars)-1]
			f := b.SplitFactor / last.SplitFactor
			m.add("prices", c.Key, dayText(b.Day), b.High*f, b.Low*f, b.Close*f, b.TotalReturnClose(last), b.Volume/f, b.Dividend*f, b.Split)
		}
	}
	return m
}

func readFile(t *testing.T, dir, name string) string {
	text, err := os.ReadFile(filepath.Join(dir, name))
	must(t, err)
	return string(text)
}

// trueFigures computes some formulas of the library from a company's own history.
func (m *marketFiles) trueFigures(market *generator.Realistic, c *generator.Company, day int64) map[string]float64 {
	bars, f := c.BarsUntil(day), c.FiguresOn(day)
	now := &bars[len(bars)-1]
	factor := func(b *generator.Bar) float64 {
		if m.dividends {
			return b.ReturnFactor / now.ReturnFactor
		}
		return b.SplitFactor / now.SplitFactor
	}
	on := func(then time.Time, days float64) *generator.Bar {
		if earlier := c.BarsUntil(then.Unix()); len(earlier) > 0 && then.Sub(date(earlier[len(earlier)-1].Day)).Hours() <= 24*days {
			return &earlier[len(earlier)-1]
		}
		return &generator.Bar{Close: math.NaN()}
	}
	gain := func(from *generator.Bar) float64 { return now.Close/(from.Close*factor(from)) - 1 }
	today, marketCap := date(now.Day), now.Close*f.Shares
	want := map[string]float64{
		"market_cap": marketCap * market.USD[c.Exchange.Currency][slices.Index(market.Days, day)], "ps": marketCap / f.Trailing.Revenue, "pe": now.Close / f.Trailing.EPS,
		m.reports + ".net_margin": f.Trailing.Profit / f.Trailing.Revenue, m.reports + ".revenue_growth": f.Trailing.Revenue/f.YearBefore.Revenue - 1,
		"return_1w": gain(on(today.AddDate(0, 0, -7), 10)), "return_ytd": gain(on(today.AddDate(0, 0, -today.YearDay()), 366)),
	}
	if m.dividends {
		want["pe"] = marketCap / f.Trailing.Profit
	}
	if want["pe"] < 0 {
		want["pe"] = math.NaN()
	}
	if start := on(today.AddDate(-1, 0, 0), 10); !math.IsNaN(start.Close) {
		want["total_return_1y"] = now.Close/start.TotalReturnClose(now) - 1
	}
	index := func(b *generator.Bar) float64 { return market.Index[slices.Index(market.Days, b.Day)] }
	var n, x, y, xx, xy float64
	for i := range bars {
		b, back := &bars[i], len(bars)-i
		if date(b.Day).After(today.AddDate(0, 0, -52*7)) {
			want["high_52w"] = max(want["high_52w"], b.High*factor(b))
		}
		if len(bars) >= 63 && back <= 50 {
			want["sma_50"] += b.Close * factor(b) / 50
		}
		if len(bars) >= 63 && back <= 63 {
			want["average_volume"] += b.Volume / factor(b) / 63
		}
		if i > 0 && back <= 252 {
			stock, benchmark := b.Close*factor(b)/(bars[i-1].Close*factor(&bars[i-1]))-1, index(b)/index(&bars[i-1])-1
			n, x, y, xx, xy = n+1, x+benchmark, y+stock, xx+benchmark*benchmark, xy+benchmark*stock
		}
	}
	if want["beta_1y"] = (n*xy - x*y) / (n*xx - x*x); n < 200 {
		want["beta_1y"] = math.NaN()
	}
	if m.dividends && len(bars) >= 63 {
		want["average_volume"] /= 100 // lots
	}
	return want
}

func TestLibraryGivesTheTrueFiguresOfTheRealisticMarket(t *testing.T) {
	market, err := generator.NewRealistic(generator.RealisticOptions{Subjects: 20, Days: 330, Quarters: 14, Seed: 7})
	must(t, err)
	dir := t.TempDir()
	must(t, market.WriteFiles(dir))
	one := func(t *testing.T) nodes { return nodes{open(t, server.Options{})} }
	short := func(t *testing.T) nodes {
		return nodes{open(t, server.Options{ReplyBytes: -1, BlockBytes: -1, Engine: engine.Options{HistoryBytes: 1, ColumnBytes: 1, OrderBytes: 1}})}
	}
	for name, c := range map[string]struct {
		files func(*testing.T, *generator.Realistic, string) *marketFiles
		open  func(*testing.T) nodes
	}{
		"as traded, short of memory": {asTraded, short}, "adjusted by the vendor": {adjustedByVendor, one},
		"with factors, on shards": {withFactors, func(t *testing.T) nodes { return openShards(t, 3) }},
	} {
		t.Run(name, func(t *testing.T) {
			m, n := c.files(t, market, dir), c.open(t)
			n.command(t, m.catalog, "catalog", "apply", "-")
			n.command(t, readFile(t, dir, "companies.csv"), "import", "-")
			for _, table := range slices.Sorted(maps.Keys(m.tables)) {
				n.command(t, "", "catalog", "set", "-table", table, "-placement", "split")
				n.command(t, m.tables[table], "import", "-", "-create", "-table", table)
			}
			n.command(t, readFile(t, dir, "fx.csv"), "import", "-", "-create", "-table", "fx", "-cadence", "day")
			file, _ := n.command(t, "", "catalog", "library", "all", "-replace", "-benchmark", generator.WorldIndex)
			n.command(t, file, "catalog", "apply", "-")
			if again, _ := n.command(t, "", "catalog", "library", "all", "-benchmark", generator.WorldIndex); again != file {
				t.Errorf("once it is applied, the library prints\n%s\nin place of\n%s", again, file)
			}
			present := map[string]int{}
			for i := len(market.Days) - 1; i >= 0 && (!m.hindsight || len(present) == 0); i -= 23 {
				m.compare(t, n, market, market.Days[i], present)
			}
			for _, name := range m.columns() {
				if present[name] < 10 {
					t.Errorf("%s has only %d values", name, present[name])
				}
			}
		})
	}
}

func (m *marketFiles) columns() []string {
	return []string{"market_cap", "pe", "ps", m.reports + ".net_margin", m.reports + ".revenue_growth", "return_1w", "return_ytd",
		"total_return_1y", "high_52w", "sma_50", "average_volume", "beta_1y"}
}

// compare checks the figures and the movers of a day, and counts the figures that exist.
func (m *marketFiles) compare(t *testing.T, n nodes, market *generator.Realistic, day int64, present map[string]int) {
	rows := func(args ...string) map[string][]string {
		out, _ := n.command(t, "", append(args, "-at", dayText(day), "-known-at", "at", "-limit", "100", "-o", "csv")...)
		all, err := csv.NewReader(strings.NewReader(out)).ReadAll()
		must(t, err)
		bySubject := map[string][]string{}
		for _, row := range all[1:] {
			bySubject[row[0]] = row[2:]
		}
		return bySubject
	}
	figures := rows("screen", "-table", m.prices, "-fresh", "none", "-columns", strings.Join(m.columns(), ","))
	movers := rows("screen", "-saved", "movers")
	for c := range market.Companies() {
		bars := c.BarsUntil(day)
		if len(bars) == 0 {
			continue
		}
		traded := bars[len(bars)-1].Day == day
		if (movers[c.Key] != nil) != traded {
			t.Errorf("%s: %s traded: %v, but the movers are %v", dayText(day), c.Key, traded, movers)
		}
		want := m.trueFigures(market, c, day)
		for i, name := range m.columns() {
			value, known := want[name]
			if !known || m.dividends && !traded && i < 3 { // daily_basic has no share count of a halted stock
				continue
			}
			got, err := strconv.ParseFloat(cmp.Or(figures[c.Key][i], "NaN"), 64)
			must(t, err)
			if math.IsNaN(got) && day-bars[len(bars)-1].Day > 14*24*60*60 {
				continue // The stock's reports in other daily tables are overdue.
			}
			if math.IsNaN(got) != math.IsNaN(value) || math.Abs(got-value) > 1e-9*max(1, math.Abs(value)) {
				t.Errorf("%s: %s of %s is %v, want %v", dayText(day), name, c.Key, got, value)
			} else if !math.IsNaN(got) {
				present[name]++
			}
		}
	}
}

// A has a report without values where B has no report. Both must keep all their figures.
func TestLibraryToleratesAMissingDay(t *testing.T) {
	const days, gap = 300, 295
	m := &marketFiles{tables: map[string]string{"px": "subject,report_date,high,low,close,adj_close,volume\n"}}
	for i, day := range generator.TradingDays(days) {
		price := 100 + 10*math.Sin(float64(i))
		for _, key := range []string{"A", "B", "index"} {
			if i != gap || key == "index" {
				m.add("px", key, dayText(day), price+1, price-1, price, price/2, 1000+i)
			}
		}
		if i == gap {
			m.add("px", "A", dayText(day), "", "", "", "", "")
		}
	}
	n := nodes{open(t, server.Options{})}
	n.command(t, m.tables["px"], "import", "-", "-create", "-table", "px", "-cadence", "day")
	file, _ := n.command(t, "", "catalog", "library", "all", "-benchmark", "index")
	n.command(t, file, "catalog", "apply", "-")
	var names []string
	for _, table := range n[0].Engine().Catalog().Tables {
		for _, f := range table.Formulas {
			if !slices.Contains([]string{"return_3y", "true_range", "directional_move"}, f.ID) {
				names = append(names, f.ID)
			}
		}
	}
	if len(names) < 30 {
		t.Fatalf("the formulas are only %v", names)
	}
	for _, day := range generator.TradingDays(days)[gap:] {
		out, _ := n.command(t, "", "screen", "-table", "px", "-subjects", "A,B", "-at", dayText(day), "-columns", strings.Join(names, ","), "-o", "csv")
		rows, err := csv.NewReader(strings.NewReader(out)).ReadAll()
		must(t, err)
		for i := 2; i < len(rows[0]); i++ { // after the subject and its name
			name := rows[0][i]
			a, errA := strconv.ParseFloat(rows[1][i], 64)
			b, errB := strconv.ParseFloat(rows[2][i], 64)
			if errA != nil || errB != nil {
				t.Errorf("%s: %s is %q and %q", dayText(day), name, rows[1][i], rows[2][i])
			} else if name == "rsi" && math.Abs(a-b) > 0.01 { // rma's memory has one value less for A
				t.Errorf("%s: the move across the gap is lost: RSI is %s and %s", dayText(day), rows[1][i], rows[2][i])
			}
		}
	}
}

func TestLibraryOnTheStandardItemsOfTheSEC(t *testing.T) {
	n := nodes{open(t, server.Options{})}
	n.command(t, `tables:
  prices: {cadence: day, splits: prices.splits, indicators: {close: per_share, dividends: per_share, splits: {}}}
  reports:
    splits: prices.splits
    series: quarter:3m, annual:12m
    indicators: {revenue: flow, cost_of_revenue: flow, gross_profit: flow, operating_income: flow, net_income: flow, depreciation: flow,
      operating_cash_flow: flow, capital_expenditure: flow, eps_diluted: "flow, per_share", shares_outstanding: shares, shares_diluted: shares}
`, "catalog", "apply", "-")
	// Both companies split 2 for 1 after their filing. B tags neither gross profit, debt nor
	// outstanding shares.
	n.command(t, "subject,report_date,close,dividends,splits\nA,2024-05-31,20,1,\nA,2024-06-03,10,,2\nB,2024-06-03,10,,2\n", "import", "-", "-table", "prices")
	n.command(t, "subject,report_date,declare_date,report_type,revenue,cost_of_revenue,gross_profit,operating_income,net_income,depreciation,"+
		"operating_cash_flow,capital_expenditure,eps_diluted,shares_outstanding,shares_diluted,cash,long_term_debt,equity,assets,liabilities,"+
		"current_assets,current_liabilities,short_term_debt\n"+
		"A,2023-12-31,2024-02-01,annual,100,60,40,20,10,5,12,4,1,10,11,30,80,40,160,120,50,25,0\n"+
		"B,2023-12-31,2024-02-01,annual,100,70,,20,-10,5,12,4,-1,,20,30,,40,160,120,50,25,\n", "import", "-", "-create", "-table", "reports")
	file, messages := n.command(t, "", "catalog", "library", "valuation", "margins", "debt")
	if messages != "" {
		t.Errorf("the command says: %s", messages)
	}
	n.command(t, file, "catalog", "apply", "-")
	got, _ := n.command(t, "", "screen", "-table", "prices", "-at", "2024-06-03", "-known-at", "at", "-o", "csv", "-columns",
		"market_cap,pe,ps,pb,price_to_fcf,ev_to_sales,ev_to_ebitda,dividend_yield,reports.gross_margin,reports.operating_margin,"+
			"reports.return_on_equity,reports.return_on_assets,reports.current_ratio,reports.lt_debt_to_equity,reports.liabilities_to_assets")
	const want = "\nA,A,200,20,2,5,25,2.5,10,0.05,0.4,0.2,0.25,0.0625,2,2,0.75\nB,B,400,,4,10,50,,,0,0.3,0.2,-0.25,-0.0625,2,,0.75\n"
	if !strings.HasSuffix(got, want) {
		t.Errorf("got\n%swant%s", got, want)
	}
}
