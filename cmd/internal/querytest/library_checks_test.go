package querytest

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// expectSaid tests that messages have each text, or do not have it if it starts with "!".
func expectSaid(t *testing.T, messages string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if text, absent := strings.CutPrefix(want, "!"); strings.Contains(messages, text) == absent {
			t.Errorf("want %q in:\n%s", want, messages)
		}
	}
}

const witnessCatalog = `tables:
  px: {cadence: day, splits: actions.split, indicators: {high: per_share, low: per_share, close: per_share, volume: shares}}
  actions: {cadence: day, splits: actions.split, indicators: {split: {}, dividend: per_share}}
  basic: {cadence: day, splits: actions.split, indicators: {total_share: shares}}
  f:
    splits: actions.split
    indicators: {revenue: ytd, net_income: ytd, eps: "ytd, per_share", shares: shares, shares_diluted: shares}
`

// stock has the columns of all witnesses. Its numbers agree unless a test changes them.
type stock struct {
	close, tradedAt, lastChange, dividend, split              float64
	revenue, income, eps, shares, diluted, equity, cap, ratio float64
	closeBefore                                               float64 // It is the close until ten days ago, if that differs.
}

func soundStock() stock {
	return stock{close: 20, tradedAt: 20, dividend: 0.4, split: 1, revenue: 1e9, income: 1e8, eps: 1, shares: 1e8, diluted: 1e8, equity: 1e9, cap: 2e9, ratio: 20}
}

// witnessFiles returns the tables of witnessCatalog for some stocks.
func witnessFiles(stocks map[string]stock) *marketFiles {
	m := &marketFiles{tables: map[string]string{"px": "subject,report_date,high,low,close,volume,amount,pct_chg\n",
		"actions": "subject,report_date,split,dividend\n", "basic": "subject,report_date,total_share,total_mv,pe_ttm\n",
		"f": "subject,report_date,declare_date,revenue,net_income,eps,shares,shares_diluted,equity\n"}}
	days := generator.TradingDays(40)
	event := len(days) - 10
	for key, s := range stocks {
		for i, day := range days {
			scale, change := 1.0, 0.0
			if i < event && s.closeBefore != 0 {
				scale = s.closeBefore / s.close
			}
			if i == event {
				change = s.lastChange
			}
			price := s.close * scale
			m.add("px", key, dayText(day), 1.01*price, 0.99*price, price, 1000/scale, 1000*s.tradedAt, change)
			m.add("basic", key, dayText(day), s.shares/1e4, s.cap/1e4, s.ratio)
		}
		m.add("actions", key, dayText(days[event]), s.split, s.dividend)
		m.add("f", key, "2022-12-31", "2023-03-01", s.revenue, s.income, s.eps, s.shares, s.diluted, s.equity)
	}
	return m
}

// load imports all tables, and returns the messages.
func (n nodes) load(t *testing.T, m *marketFiles) (said string) {
	t.Helper()
	for _, table := range slices.Sorted(maps.Keys(m.tables)) {
		_, messages := n.command(t, m.tables[table], "import", "-", "-create", "-table", table)
		said += messages
	}
	return said
}

// faults has one fault for each check, by the name of the check.
var faults = map[string]func(*stock){
	"traded": func(s *stock) { s.close = 70 },
	"shares": func(s *stock) { s.shares = 1e5 },
	"turnover": func(s *stock) {
		s.shares, s.diluted, s.income, s.revenue, s.equity, s.cap = 40, 40, 40, 400, 400, 800
	},
	"market-value": func(s *stock) { s.cap = 6e9 },
	"vendor-pe":    func(s *stock) { s.ratio = 80 },
	"pe":           func(s *stock) { s.eps, s.income, s.revenue, s.ratio = 100, 1e10, 1e11, 0.2 },
	"size":         func(s *stock) { s.revenue, s.equity, s.income = 1e6, 1e6, -1e8 },
	"yield":        func(s *stock) { s.dividend = 40 },
	"margin":       func(s *stock) { s.revenue = 5e7 },
	"unseen-split": func(s *stock) { s.split = 1.25 },
	"change":       func(s *stock) { s.lastChange = 15 },
	"jump":         func(s *stock) { s.closeBefore, s.lastChange = 2, 900 },
}

func TestEachCheckNamesItsStockAndNoOther(t *testing.T) {
	stocks := map[string]stock{"sound": soundStock()}
	for name, plant := range faults {
		s := soundStock()
		plant(&s)
		stocks["has-"+name] = s
	}
	for name, start := range map[string]func(*testing.T) nodes{
		"short of memory": func(t *testing.T) nodes {
			return nodes{open(t, server.Options{ReplyBytes: -1, BlockBytes: -1, Engine: engine.Options{HistoryBytes: 1, ColumnBytes: 1, OrderBytes: 1}})}
		},
		"with a low limit of cost": func(t *testing.T) nodes {
			return nodes{open(t, server.Options{Engine: engine.Options{ScreenCost: 600_000}})}
		},
		"on shards": func(t *testing.T) nodes { return openShards(t, 2) },
	} {
		t.Run(name, func(t *testing.T) {
			n := start(t)
			n.command(t, witnessCatalog, "catalog", "apply", "-")
			for _, table := range []string{"px", "actions", "basic", "f"} {
				n.command(t, "", "catalog", "set", "-table", table, "-placement", "split")
			}
			imported := n.load(t, witnessFiles(stocks))
			_, ofPrices := n.command(t, "", "check", "-table", "px", "-rules", strings.Join(slices.Collect(maps.Keys(faults)), ","))
			_, ofReports := n.command(t, "", "check", "-table", "f")
			for _, said := range []string{imported, ofPrices + ofReports, n.applyLibrary(t, "all")} {
				expectSaid(t, said, "!sound on", "!did not run", "!failed")
				for check := range faults {
					_, finding, _ := strings.Cut(said, "warning: check "+check+": ")
					finding, _, _ = strings.Cut(finding, "\n")
					expectSaid(t, finding, "has-"+check+" on 202")
				}
			}
			expectSaid(t, imported, "close 70, amount / volume 20", "shares 100000, diluted 100000000, net income / EPS 100000000")
			none := math.NaN()
			n.expectFigures(t, "px", "sound", map[string]float64{"market_cap": 2e9, "pe": 20, "f.net_margin": 0.1, "dividend_yield": 0.02})
			n.expectFigures(t, "px", "has-traded", map[string]float64{"market_cap": none, "pe": none, "return_1w": 0})
			n.expectFigures(t, "px", "has-shares", map[string]float64{"market_cap": none, "ps": none, "pe": 20})
			n.expectFigures(t, "px", "has-margin", map[string]float64{"f.net_margin": none})
		})
	}
}

func TestGuardsCoverTheDataThatArrivesLater(t *testing.T) {
	n := nodes{open(t, server.Options{})}
	n.command(t, witnessCatalog, "catalog", "apply", "-")
	misfiled := soundStock()
	misfiled.diluted = 1e5 // One witness is no proof.
	expectSaid(t, n.load(t, witnessFiles(map[string]stock{"sound": soundStock(), "misfiled": misfiled})), "!warning")
	expectSaid(t, n.applyLibrary(t, "valuation", "margins"), "!warning")
	for check, figure := range map[string]string{"traded": "pe", "shares": "market_cap", "margin": "f.net_margin"} {
		s := soundStock()
		faults[check](&s)
		expectSaid(t, n.load(t, witnessFiles(map[string]stock{check: s})), "warning: check "+check)
		n.expectFigures(t, "px", check, map[string]float64{figure: math.NaN()})
	}
	n.expectFigures(t, "px", "misfiled", map[string]float64{"market_cap": 2e9})
}

func TestEarlierCountsAreAWitnessOfTheShareCount(t *testing.T) {
	n := nodes{open(t, server.Options{})}
	n.command(t, witnessCatalog, "catalog", "apply", "-")
	const header = "subject,report_date,net_income,eps,shares\n"
	n.load(t, &marketFiles{tables: map[string]string{"px": "subject,report_date,close\nA,2024-02-05,160\n", "f": header + "A,2022-12-31,8e8,8,1e8\n"}})
	n.applyLibrary(t, "valuation")
	n.command(t, header+"A,2023-12-31,8e8,8,1e5\n", "import", "-", "-table", "f")
	n.expectFigures(t, "px", "A", map[string]float64{"market_cap": math.NaN(), "pe": 20})
}

func TestAFactorInARoleEndsTheFinding(t *testing.T) {
	for role, plant := range map[string]func(*stock){
		"shares=f.shares*1000": func(s *stock) { s.shares /= 1000 },
		"shares=f.shares*1e6":  func(s *stock) { s.shares, s.diluted = 100, math.NaN() },
		"amounts=f*1000":       func(s *stock) { s.revenue, s.income, s.equity, s.diluted = 1e6, 1e5, 1e6, math.NaN() },
	} {
		t.Run(role, func(t *testing.T) {
			n := nodes{open(t, server.Options{})}
			n.command(t, witnessCatalog, "catalog", "apply", "-")
			s := soundStock()
			plant(&s)
			files := witnessFiles(map[string]stock{"A": s})
			files.tables["f"] = strings.ReplaceAll(files.tables["f"], "NaN", "")
			delete(files.tables, "basic")
			expectSaid(t, n.load(t, files), "warning: check shares")
			apply := func(flags ...string) string {
				_, messages := n.command(t, "", append([]string{"catalog", "library", "all", "-apply"}, flags...)...)
				return messages
			}
			expectSaid(t, apply(), "warning: check shares", "with -replace", "!stay as they are")
			kept := apply("-role", role)
			expectSaid(t, kept, "stay as they are: ", "px.ps", "add -replace")
			if math.IsNaN(s.diluted) { // With a second witness, the applied market cap is missing, and not wrong.
				expectSaid(t, kept, "warning: check shares")
			}
			expectSaid(t, apply("-role", role, "-replace"), "!warning")
			n.expectFigures(t, "px", "A", map[string]float64{"market_cap": 2e9, "pe": 20, "ps": 2, "pb": 2, "f.earnings_ttm": 1e8})
			expectSaid(t, n.load(t, files), "!warning")
		})
	}
}

func TestOnlyTheVolumeShowsThatAllStatementsAreInThousands(t *testing.T) {
	small := soundStock() // It trades twice its share count each day.
	small.shares, small.diluted, small.income, small.revenue, small.equity = 500, 500, 500, 5000, 5000
	load := func(stocks map[string]stock) (nodes, string) {
		n := nodes{open(t, server.Options{})}
		n.command(t, witnessCatalog, "catalog", "apply", "-")
		files := witnessFiles(stocks)
		delete(files.tables, "basic")
		return n, n.load(t, files)
	}
	_, said := load(map[string]stock{"A": small, "B": soundStock(), "C": soundStock()})
	expectSaid(t, said, "!warning")
	n, said := load(map[string]stock{"A": small, "B": small})
	expectSaid(t, said, "warning: check turnover")
	expectSaid(t, n.applyLibrary(t, "valuation", "-role", "shares=f.shares*1000,shares_diluted=f.shares_diluted*1000,amounts=f*1000"), "!warning")
}

func TestAWrongCloseDoesNotPassForHeavyTrading(t *testing.T) {
	m := &marketFiles{tables: map[string]string{"px": "subject,report_date,close,volume\n"}}
	days := generator.TradingDays(30)
	for _, day := range days[:29] {
		m.add("px", "TYPO", dayText(day), 10, 1000)
		m.add("px", "NEWS", dayText(day), 10, 1000)
	}
	m.add("px", "TYPO", dayText(days[29]), 100, 1000)
	m.add("px", "NEWS", dayText(days[29]), 20, 5000)
	n := nodes{open(t, server.Options{})}
	n.importDaily(t, m)
	rows, messages := n.command(t, "", "check", "-table", "px", "-rules", "jump")
	expectSaid(t, rows+messages, "TYPO", "!NEWS", "findings of the library's checks: 1;", "!no findings")
}

func TestADaysReturnSpansAHaltWithPricesOfZero(t *testing.T) {
	m := &marketFiles{tables: map[string]string{"px": "subject,report_date,close\n"}}
	for i, day := range generator.TradingDays(7) {
		m.add("px", "A", dayText(day), []int{90, 90, 90, 100, 0, 0, 104}[i])
	}
	n := nodes{open(t, server.Options{})}
	n.importDaily(t, m)
	n.applyLibrary(t, "returns")
	n.expectFigures(t, "px", "A", map[string]float64{"return_1d": 0.04})
}

// Each further column selects another definition of the return.
func TestADaysReturnIsMissingWithoutAClose(t *testing.T) {
	for column, value := range map[string]string{"open": "", "adj_factor": "1", "adj_close": "", "pre_close": "100"} {
		t.Run(column, func(t *testing.T) {
			m := &marketFiles{tables: map[string]string{"px": "subject,report_date,volume,close," + column + "\n"}}
			for i, day := range generator.TradingDays(4) {
				for key, closes := range map[string][]string{"BLANK": {"100", "100", "100", ""}, "RESUMED": {"100", "100", "", "104"}} {
					m.add("px", key, dayText(day), 1, closes[i], cmp.Or(value, closes[i]))
				}
			}
			n := nodes{open(t, server.Options{})}
			n.importDaily(t, m)
			n.applyLibrary(t, "returns")
			n.expectFigures(t, "px", "BLANK", map[string]float64{"return_1d": math.NaN()})
			n.expectFigures(t, "px", "RESUMED", map[string]float64{"return_1d": 0.04})
		})
	}
}

func TestTheLibraryTellsOfAFourthQuarterThatHoldsTheYear(t *testing.T) {
	n := nodes{open(t, server.Options{})}
	n.command(t, "tables: {f: {indicators: {revenue: flow}}}", "catalog", "apply", "-")
	const header = "subject,report_date,revenue\n"
	n.command(t, header+"A,2023-03-31,10\nA,2023-06-30,10\nA,2023-09-30,10\nA,2023-12-31,40\n", "import", "-", "-table", "f")
	expectSaid(t, n.applyLibrary(t, "margins"), "may be the whole year", "run: kamaitachi check -table f -nonnegative revenue")
	n.command(t, header+"A,2023-12-31,10\n", "import", "-", "-table", "f")
	expectSaid(t, n.applyLibrary(t, "margins"), "!warning")
}

func TestAnImportReportsOnlyItsOwnDays(t *testing.T) {
	n := nodes{open(t, server.Options{})}
	const header = "subject,report_date,close,adj_close\n"
	load := func(rows string) string {
		_, messages := n.command(t, header+rows, "import", "-", "-create", "-table", "px", "-cadence", "day")
		return messages
	}
	expectSaid(t, load("A,2024-06-04,500,500\nA,2024-06-05,500,500\n"), "!warning")
	expectSaid(t, load("A,2024-06-06,50,50\n"), "A on 2024-06-06: close 50, adjusted previous close 500")
	expectSaid(t, load("A,2024-06-07,50,50\n"), "!warning")
	expectSaid(t, load("B,2024-06-05,500,500\nB,2024-06-06,500,500\n"), "!warning")
	expectSaid(t, load("B,2024-06-04,50,50\n"), "B on 2024-06-05")
}

// The stock gains 5 % on the day of a bonus issue of 10 for 10, and is halted on an earlier day.
func TestLibraryReadsThePreviousClose(t *testing.T) {
	m := &marketFiles{tables: map[string]string{"px": "subject,report_date,high,low,close,pre_close\n"}}
	days := generator.TradingDays(300)
	for i, day := range days[:len(days)-1] {
		price := 40
		if i == len(days)-4 {
			price = 0
		}
		m.add("px", "A", dayText(day), price, price, price, 40)
	}
	m.add("px", "A", dayText(days[len(days)-1]), 21, 20, 21, 20)
	n := nodes{open(t, server.Options{})}
	n.importDaily(t, m)
	expectSaid(t, n.applyLibrary(t, "returns", "rsi", "volatility"), "!warning")
	n.expectFigures(t, "px", "A", map[string]float64{"return_1d": 0.05, "return_1w": 0.05, "return_1y": 0.05, "return_ytd": 0.05, "total_return_1y": 0.05, "rsi": 100})
	expectSaid(t, n.applyLibrary(t, "range"), "!warning")
	n.expectFigures(t, "px", "A", map[string]float64{"low_52w": math.NaN(), "ago(low_52w, 1d)": 40})
}

// ZERO has zeros where BLANK has no values, so all their figures are equal.
func TestAPriceOfZeroIsNoPrice(t *testing.T) {
	for _, columns := range []string{"adj_close", "adj_factor", "open"} {
		m := &marketFiles{tables: map[string]string{"px": "subject,report_date,high,low,close,volume," + columns + "\n"}}
		days := generator.TradingDays(300)
		for i, day := range days {
			price := 100 + 10*math.Sin(float64(i))
			m.add("px", "index", dayText(day), price+1, price-1, price, 1000, price)
			for key, none := range map[string]string{"ZERO": "0", "BLANK": ""} {
				if i == len(days)-1 || i == len(days)-6 {
					m.add("px", key, dayText(day), none, none, none, 0, none)
				} else {
					m.add("px", key, dayText(day), price+1, price-1, price, 1000, price)
				}
			}
		}
		n := nodes{open(t, server.Options{})}
		n.importDaily(t, m)
		n.applyLibrary(t, "all", "-benchmark", "index")
		var names []string
		for _, table := range n[0].Engine().Catalog().Tables {
			for _, f := range table.Formulas {
				names = append(names, f.ID)
			}
		}
		out, _ := n.command(t, "", "screen", "-table", "px", "-subjects", "BLANK,ZERO", "-columns", strings.Join(names, ","), "-o", "csv")
		if rows := strings.Split(out, "\n"); len(names) < 30 || strings.ReplaceAll(rows[1], "BLANK", "ZERO") != rows[2] {
			t.Errorf("beside %s:\n%s", columns, out)
		}
	}
}

func TestLibraryCountsTheDividendOfAnEventOnce(t *testing.T) {
	days := generator.TradingDays(450)
	m := &marketFiles{tables: map[string]string{"px": "subject,report_date,close\n", "actions": "subject,report_date,split,dividend\n"}}
	for _, day := range days {
		for _, key := range []string{"PAYS", "STOPPED", "NEVER"} {
			m.add("px", key, dayText(day), 100)
		}
	}
	m.add("actions", "PAYS", dayText(days[20]), "", 1)
	m.add("actions", "PAYS", dayText(days[300]), "", 1)
	m.add("actions", "STOPPED", dayText(days[20]), "", 1)
	m.add("actions", "STOPPED", dayText(days[21]), 1, 0)
	n := nodes{open(t, server.Options{})}
	n.command(t, witnessCatalog, "catalog", "apply", "-")
	n.load(t, m)
	expectSaid(t, n.applyLibrary(t, "valuation", "returns"), "!warning")
	n.expectFigures(t, "px", "PAYS", map[string]float64{"dividend_yield": 0.01, "total_return_1y": 100.0/99 - 1})
	for _, key := range []string{"STOPPED", "NEVER"} {
		n.expectFigures(t, "px", key, map[string]float64{"dividend_yield": 0, "total_return_1y": 0})
	}
}

// In dollars and per receipt, the foreign company equals the domestic one.
func TestLibraryConvertsAForeignCompany(t *testing.T) {
	m := &marketFiles{tables: map[string]string{"sep": "subject,report_date,close,closeunadj\n",
		"sf1": "subject,report_date,revenue,netinccmn,epsdil,equity,cashneq,debt,sharesbas,shareswadil,sharefactor,fxusd\n"}}
	for key, c := range map[string]struct{ fx, factor float64 }{"HOME": {1, 1}, "ADR": {150, 0.1}} {
		m.add("sep", key, "2024-02-05", 100, 100)
		m.add("sf1", key, "2023-12-31", 4e9*c.fx, 5e8*c.fx, 5*c.fx, 5e9*c.fx, 1e9*c.fx, 3e9*c.fx, 1e8/c.factor, 1e8/c.factor, c.factor, c.fx)
	}
	n := nodes{open(t, server.Options{})}
	n.command(t, "tables: {sep: {cadence: day}, sf1: {indicators: {revenue: ytd, netinccmn: ytd, epsdil: ytd}}}", "catalog", "apply", "-")
	expectSaid(t, n.load(t, m)+n.applyLibrary(t, "valuation"), "!warning: check", "!catalog: warning")
	for _, key := range []string{"HOME", "ADR"} {
		n.expectFigures(t, "sep", key, map[string]float64{"market_cap": 1e10, "pe": 20, "ps": 2.5, "pb": 2, "enterprise_value": 1.2e10, "ev_to_sales": 3})
	}
}

func TestAdjustedPricesWarnOnlyOfValuations(t *testing.T) {
	days := generator.TradingDays(20)
	for name, c := range map[string]struct {
		columns string
		row     func(i int) []any
	}{
		"the amount shows it": {"high,low,close,volume,amount", func(int) []any { return []any{71, 69, 70, 10, 200} }},
		"a split shows it":    {"close,split", func(i int) []any { return []any{70, map[bool]string{true: "4"}[i == 10]} }},
	} {
		t.Run(name, func(t *testing.T) {
			m := &marketFiles{tables: map[string]string{"px": "subject,report_date," + c.columns + "\n", "f": "subject,report_date,shares\nA,2022-12-31,100\n"}}
			for i, day := range days {
				m.add("px", append([]any{"A", dayText(day)}, c.row(i)...)...)
			}
			n := nodes{open(t, server.Options{})}
			n.command(t, "tables: {px: {cadence: day, splits: px.split, indicators: {split: {}}}}", "catalog", "apply", "-")
			n.load(t, m)
			expectSaid(t, n.applyLibrary(t, "returns", "averages"), "!warning")
			expectSaid(t, n.applyLibrary(t, "valuation"), "wrong at dates before a split")
		})
	}
}
