//go:build unix

package feeds_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// tushareSchema is what pandas' to_sql makes of Tushare's frames: no keys, dates as text, a column
// of row numbers, and the type of text for a figure that the first stock lacked (oper_cost).
const tushareSchema = "CREATE TABLE stock_basic (ts_code text, symbol text, name text, industry text, list_status text, list_date text);" +
	"CREATE TABLE daily (ts_code text, trade_date text, open double, high double, low double, close double, vol double, `index` bigint);" +
	`CREATE TABLE adj_factor (ts_code text, trade_date text, adj_factor double);
	CREATE TABLE index_daily (ts_code text, trade_date text, close double, open double, high double, low double, vol double);
	CREATE TABLE daily_basic (ts_code text, trade_date text, close double, total_share double);
	CREATE TABLE income (ts_code text, ann_date text, f_ann_date text, end_date text, report_type text, update_flag text, comp_type text,
		revenue double, oper_cost text, n_income_attr_p double, basic_eps double);
	CREATE TABLE balancesheet (ts_code text, ann_date text, f_ann_date text, end_date text, report_type text, update_flag text,
		total_share double, total_assets double, total_hldr_eqy_exc_min_int double);
	CREATE TABLE suspend_d (ts_code text, trade_date text, suspend_type text);`

// tushareRows collects the rows of those tables.
type tushareRows map[string][]string

func (t tushareRows) add(table string, values ...any) {
	var cells []string
	for _, v := range values {
		if number, ok := v.(float64); ok && math.IsNaN(number) {
			cells = append(cells, "NULL")
		} else {
			cells = append(cells, fmt.Sprintf("'%v'", v))
		}
	}
	t[table] = append(t[table], "("+strings.Join(cells, ",")+")")
}

func compact(day int64) string { return time.Unix(day, 0).UTC().Format("20060102") }

func tsCode(c *generator.Company) string { return "6" + strings.TrimPrefix(c.Key, "cn:S") + ".SH" }

// addPrices writes unadjusted bars. A suspended stock has no bar, but it has a factor.
func (t tushareRows) addPrices(market *generator.Realistic, c *generator.Company) {
	for _, day := range market.Days {
		bars := c.BarsUntil(day)
		if len(bars) == 0 || !c.Exchange.IsOpen(day) || c.Delisted.Given && day >= c.Delisted.Seconds {
			continue
		}
		b := bars[len(bars)-1]
		t.add("adj_factor", tsCode(c), compact(day), 7*b.ReturnFactor) // factors count from the listing
		if b.Day < day {
			t.add("suspend_d", tsCode(c), compact(day), "S")
			continue
		}
		t.add("daily", tsCode(c), compact(day), b.Open, b.High, b.Low, b.Close, b.Volume/100, len(bars))
		t.add("daily_basic", tsCode(c), compact(day), b.Close, c.FiguresOn(day).Shares/1e4)
	}
}

// addStatements writes the latest version of each statement as type 1, an original that was
// corrected as type 5, and the comparatives of the next year's statement as type 4.
func (t tushareRows) addStatements(c *generator.Company) {
	for i, s := range c.Statements {
		first := c.Statements[slices.IndexFunc(c.Statements, func(o generator.Statement) bool { return o.End == s.End })]
		add := func(announced, actual int64, reportType, flag int) {
			head := []any{tsCode(c), compact(announced), compact(actual), compact(s.End), reportType, flag}
			t.add("income", append(head, 1, s.Revenue, s.Revenue/4, s.Profit, s.EPS)...)
			t.add("balancesheet", append(head, s.Shares, s.Assets, s.Equity)...)
		}
		if i+1 < len(c.Statements) && c.Statements[i+1].End == s.End {
			add(first.Declared, s.Declared, 5, 0)
			continue
		}
		if add(first.Declared, s.Declared, 1, 1); !s.Restated {
			add(first.Declared, s.Declared, 1, 0)
		}
		if at := slices.IndexFunc(c.Statements, func(o generator.Statement) bool { return o.Year == s.Year+1 && o.Quarter == s.Quarter }); at >= 0 {
			add(c.Statements[at].Declared, c.Statements[at].Declared, 4, 0)
		}
	}
}

var tushareFigures = []string{"income.revenue_ttm", "income.earnings_ttm", "income.gross_margin", "market_cap", "pe", "return_1d", "return_ytd",
	"total_return_1y", "high_52w", "beta_1y"}

// trueBeta relates the last 252 total returns of a stock to those of the index over the same days.
func trueBeta(market *generator.Realistic, bars []generator.Bar) float64 {
	bars = bars[max(0, len(bars)-253):]
	var n, x, y, xx, xy float64
	index := func(b generator.Bar) float64 { return market.Index[slices.Index(market.Days, b.Day)] }
	for i := 1; i < len(bars); i++ {
		m, r := index(bars[i])/index(bars[i-1])-1, bars[i].Close/bars[i-1].TotalReturnClose(&bars[i])-1
		n, x, y, xx, xy = n+1, x+m, y+r, xx+m*m, xy+m*r
	}
	if n < 200 {
		return protocol.Missing
	}
	return (xy - x*y/n) / (xx - x*x/n)
}

// trueTushareFigures returns the tushareFigures of a stock on the day of its last bar.
func trueTushareFigures(market *generator.Realistic, c *generator.Company, bars []generator.Bar) []float64 {
	last := &bars[len(bars)-1]
	day, f := time.Unix(last.Day, 0).UTC(), c.FiguresOn(last.Day)
	since := func(then time.Time) float64 {
		earlier := c.BarsUntil(then.Unix())
		if len(earlier) == 0 {
			return protocol.Missing
		}
		return last.Close/earlier[len(earlier)-1].TotalReturnClose(last) - 1
	}
	pe, high := protocol.Missing, 0.0
	if f.Trailing.Profit > 0 {
		pe = last.Close * f.Shares / f.Trailing.Profit
	}
	for _, b := range bars[len(c.BarsUntil(day.AddDate(0, 0, -52*7).Unix())):] {
		high = max(high, b.High*b.ReturnFactor/last.ReturnFactor)
	}
	return []float64{f.Trailing.Revenue, f.Trailing.Profit, 0.75 * f.Trailing.Revenue / f.Trailing.Revenue, last.Close * f.Shares, pe,
		since(day.AddDate(0, 0, -1)), since(day.AddDate(0, 0, -day.YearDay())), since(day.AddDate(-1, 0, 0)), high, trueBeta(market, bars)}
}

// tushareDifference compares the library's figures, as known on a day, with the true figures of the
// stocks that traded then.
func (w *world) tushareDifference(market *generator.Realistic, companies []*generator.Company, day int64) error {
	end := protocol.At(day + protocol.SecondsPerDay - 1)
	q := protocol.Screen{Table: "daily", At: end, KnownAt: end, Limit: protocol.All}
	for _, name := range tushareFigures {
		q.Columns = append(q.Columns, protocol.ScreenColumn{Of: name})
	}
	var r protocol.ScreenResult
	if err := w.sdk.Screen(w.Context(), &q, &r); err != nil {
		return err
	}
	for _, c := range companies {
		bars := c.BarsUntil(day)
		if len(bars) == 0 || bars[len(bars)-1].Day != day {
			continue
		}
		row := slices.IndexFunc(r.Rows, func(row protocol.ScreenRow) bool { return row.Subject == tsCode(c) })
		if row < 0 {
			return fmt.Errorf("%s has no row on %s", tsCode(c), compact(day))
		}
		for i, want := range trueTushareFigures(market, c, bars) {
			if got := r.Columns[i].Numbers[row]; math.IsNaN(got) != math.IsNaN(want) || math.Abs(got-want) > 1e-9*max(1, math.Abs(want)) {
				return fmt.Errorf("%s of %s on %s is %v, want %v", tushareFigures[i], tsCode(c), compact(day), got, want)
			}
		}
	}
	return nil
}

func TestTushareInMariaDBGivesTheTrueFigures(t *testing.T) {
	w := mariaDB(t, tushareSchema)
	market, err := generator.NewRealistic(generator.RealisticOptions{Days: 330, Quarters: 12})
	if err != nil {
		t.Fatal(err)
	}
	// Shanghai's stocks with splits, restatements, a halt, a listing, a delisting and a final halt.
	var companies []*generator.Company
	var trading []string
	rows := tushareRows{}
	for _, number := range []int{3, 6, 9, 21, 30, 33, 51, 57, 60, 114} {
		c := market.Company(number)
		companies = append(companies, c)
		rows.add("stock_basic", tsCode(c), tsCode(c)[:6], c.Name, c.Sector, "L", compact(c.Listed))
		rows.addPrices(market, c)
		rows.addStatements(c)
		if c.Bars[len(c.Bars)-1].Day == market.LastDay() {
			trading = append(trading, tsCode(c))
		}
	}
	for i, day := range market.Days {
		level := market.Index[i]
		rows.add("index_daily", "000300.SH", compact(day), level, level, level, level, 1)
	}
	rows["income"] = append(rows["income"], rows["income"][:3]...) // a load was repeated
	for table, values := range rows {
		w.db.Exec("INSERT INTO " + table + " VALUES " + strings.Join(values, ","))
	}
	if len(trading) != len(companies)-2 || !strings.Contains(strings.Join(rows["income"], ""), "'5','0'") {
		t.Fatalf("the market lacks a delisting, a halt or a restatement: %q trade", trading)
	}

	proposal, _, _ := strings.Cut(w.run(0, words("feed init "+w.url), "feeds: 7; places marked CHECK: 1;", "suspend_d is not fed",
		"declare-date = f_ann_date, ann_date"), "\nfeeds: ")
	if strings.Contains(proposal, "\npoll =") {
		t.Errorf("with the key poll, a pause for a slow table of statements would count as lag:\n%s", proposal)
	}
	f := w.launch("-config", w.file(proposal))
	w.eventually(func() error {
		if out := w.run(0, words("feed status")); strings.Count(out, " ok ") != 7 || strings.Count(f.log(), "equals the source") < 7 {
			time.Sleep(200 * time.Millisecond) // each attempt starts a process
			return fmt.Errorf("the feeds are not ok:\n%s%s", out, f.log())
		}
		return nil
	})
	var said strings.Builder
	propose := w.command(words("catalog library all -benchmark 000300.SH")...)
	propose.Stderr = &said
	library, err := propose.Output()
	if err != nil {
		t.Fatalf("%v: %s", err, &said)
	}
	w.run(0, []string{"catalog", "apply", w.file(string(library))})
	for _, day := range market.Days {
		if err := w.tushareDifference(market, companies, day); err != nil {
			t.Fatal(err)
		}
	}
	movers := w.run(0, words("screen -saved movers -o csv"), trading...)
	if got := strings.Count(movers, ".SH,"); got != len(trading) {
		t.Errorf("%d movers, want %d:\n%s", got, len(trading), movers)
	}
	w.run(0, words("screen -table daily -columns tag('industry'),days(listing_date,at)>0 -subjects 600003.SH -o csv"), companies[0].Sector+",true")
	for line := range strings.Lines(f.log()) { // a pause of poll-load depends on the machine, and not on the data
		if strings.Contains(strings.ToLower(line), "warn") && !strings.Contains(line, "poll-load") {
			t.Errorf("the feeder warns of right data: %s", line)
		}
	}
}

// vendorProposals are schemas with tables of a vendor.
var vendorProposals = map[string]proposalCase{
	"the application's subjects": {twoCompanies + companyBars + `CREATE TABLE t (ts_code varchar(9), trade_date varchar(8), adj_factor float8, company_id int,
		FOREIGN KEY (company_id) REFERENCES companies (id)); INSERT INTO bars VALUES (1, '2024-01-02', 1); INSERT INTO t VALUES ('A.SH', '20240102', 2, 1)`,
		[]string{fed, "map = tushare-adj-factor\nsubject = company_id\nreferences = companies", "ignore = ts_code"}},
	"conflicting rows": {`CREATE TABLE t (ts_code text, ann_date text, end_date text, revenue float8);
		INSERT INTO t VALUES ('A', '20240401', '20231231', 1), ('A', '20240401', '20231231', 2)`, []string{asked, "Which of these rows"}},
	"equal rows": {`CREATE TABLE t (ts_code text, ann_date text, end_date text, revenue float8, id serial);
		INSERT INTO t VALUES ('A', '20240401', '20231231', 1), ('A', '20240401', '20231231', 1)`, []string{fed, "SELECT DISTINCT t.ts_code", "!t.id"}},
	"an empty table without keys": {"CREATE TABLE t (ts_code text, trade_date text, adj_factor float8)", []string{fed, "date = trade_date"}},
	"upper case, and a blank date": {`CREATE TABLE t (TS_CODE text, ANN_DATE text, F_ANN_DATE text, END_DATE text, REVENUE float8, extra text, remark text);
		INSERT INTO t VALUES ('A', '20240401', '', '20231231', 1, '5', 'x'), ('B', '20240401', '20240402', '20231231', 1, '5', 'x')`,
		[]string{fed, "from = t", "map = tushare", "change it to a number: extra.", "ignore = extra, remark"}},
}

func TestInitKnowsVendors(t *testing.T) {
	t.Parallel()
	checkProposals(t, dbtest.Postgres(t), "DROP SCHEMA public CASCADE; CREATE SCHEMA public", vendorProposals)
}
