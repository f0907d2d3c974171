package cli

import (
	"cmp"
	"fmt"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// says runs a command that must succeed. Its output must have each text, or with a leading ! must
// not.
func (i importTarget) says(line string, texts ...string) string {
	i.t.Helper()
	out := i.output("", 0, "", strings.Fields(line)...)
	for _, text := range texts {
		if unwanted, not := strings.CutPrefix(text, "!"); strings.Contains(out, unwanted) == not {
			i.t.Errorf("%s: want %q in:\n%s", line, text, out)
		}
	}
	return out
}

func TestOneCommandGivesTheTrueFigures(t *testing.T) {
	market, err := generator.NewRealistic(generator.RealisticOptions{Subjects: 40, Days: 300, Quarters: 13, Seed: 7})
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := market.WriteFiles(dir); err != nil {
		t.Fatal(err)
	}
	target, n := nodeTarget(t, server.Options{})
	target.says("import -create -table filings " + filepath.Join(dir, "finance.csv"))
	target.says("import -table filings " + filepath.Join(dir, "companies.csv"))
	target.says("import -create -table fx -cadence day " + filepath.Join(dir, "fx.csv"))
	target.says("import -create -table px "+filepath.Join(dir, "px.csv"), "close=per_share", "eps=per_share shares=shares")
	target.says("catalog library all -apply", "revenue=ytd profit=ytd eps=ytd shares=stock", "!do this", "!warning")

	q := protocol.Screen{Table: "px", Limit: protocol.All, Columns: []protocol.ScreenColumn{{Of: "pe"}, {Of: "market_cap"}, {Of: "return_1d"}}}
	companies, splits := slices.Collect(market.Companies()), 0
	for _, day := range market.Days[2:] {
		q.At, q.KnownAt = protocol.At(day), protocol.At(day)
		var r protocol.ScreenResult
		if err := n.Screen(t.Context(), &q, &r); err != nil {
			t.Fatal(err)
		}
		for _, c := range companies {
			bars, f := c.BarsUntil(day), c.FiguresOn(day)
			if len(bars) < 2 || bars[len(bars)-1].Day != day || day-bars[len(bars)-2].Day > 3*protocol.SecondsPerDay {
				continue
			}
			now, row := &bars[len(bars)-1], slices.IndexFunc(r.Rows, func(r protocol.ScreenRow) bool { return r.Subject == c.Key })
			rate := market.USD[c.Exchange.Currency][slices.Index(market.Days, day)]
			want := []float64{now.Close / f.Trailing.EPS, now.Close * f.Shares * rate, now.Close/bars[len(bars)-2].AdjustedClose(now) - 1}
			if f.Trailing.EPS <= 0 {
				want[0] = protocol.Missing
			}
			for column, want := range want {
				if got := r.Columns[column].Numbers[row]; !sameFigure(got, want) && !(math.Abs(got-want) < 1e-12) {
					t.Fatalf("%s of %s on %s is %v, want %v", q.Columns[column].Of, c.Key, protocol.AppendDay(nil, day), got, want)
				}
			}
			if now.Split > 0 {
				splits++
			}
		}
	}
	if splits == 0 {
		t.Error("no split was compared")
	}
}

// plainMarket has three stocks without any setting. A splits 4 for 1 on 2023-06-12, and the net
// income of the bank B exceeds its revenue. The zero value has everything as traded and as filed.
type plainMarket struct {
	ratio                           float64 // It replaces the recorded ratio, unless it is 0.
	adjustedPrices, restatedFilings bool
	restatedEPS                     bool // The EPS is restated, but the share count is not.
	cumulative                      bool // The column split has a factor on every day.
	factor                          bool // There is a column adj_factor.
	quarters                        int  // The filings have only this many, unless it is 0.
}

func (p plainMarket) load(t *testing.T) importTarget {
	split := time.Date(2023, 6, 12, 0, 0, 0, 0, time.UTC)
	shares := func(subject string, day time.Time, restated bool) float64 {
		if subject == "A" && (restated || !day.Before(split)) {
			return 4
		}
		return 1
	}
	bars, filings := "subject,report_date,close,volume,split,adj_factor\n", "subject,report_date,declare_date,revenue,net_income,eps,shares\n"
	for _, subject := range []string{"A", "B", "C"} {
		for day := split.AddDate(0, 0, -10); day.Before(split.AddDate(0, 0, 10)); day = day.AddDate(0, 0, 1) {
			n, ratio, factor := shares(subject, day, p.adjustedPrices), "", ""
			if p.cumulative {
				ratio = fmt.Sprint(n)
			} else if subject == "A" && day.Equal(split) {
				ratio = fmt.Sprint(cmp.Or(p.ratio, 4))
			}
			if p.factor {
				factor = fmt.Sprint(n)
			}
			bars += fmt.Sprintf("%s,%s,%v,%v,%s,%s\n", subject, day.Format(time.DateOnly), 100/n, 1000*n, ratio, factor)
		}
		for quarter := range cmp.Or(p.quarters, 12) {
			firstYear := 2021 + min(p.quarters, 1) // A short history begins later, or its last filing would be overdue.
			end := time.Date(firstYear, time.Month(4+3*quarter), 0, 0, 0, 0, 0, time.UTC)
			filed, sofar, revenue := end.AddDate(0, 0, 30), float64(quarter%4+1), 1000.0
			if subject == "B" {
				revenue = 100
			}
			n := 100 * shares(subject, filed, p.restatedFilings)
			filings += fmt.Sprintf("%s,%s,%s,%v,%v,%v,%v\n", subject, end.Format(time.DateOnly), filed.Format(time.DateOnly), revenue*sofar, 125*sofar,
				125*sofar/(100*shares(subject, filed, p.restatedFilings || p.restatedEPS)), n)
		}
	}
	target, _ := nodeTarget(t, server.Options{})
	target.output(bars, 0, "", "import", "-", "-create", "-table", "px")
	target.output(filings, 0, "", "import", "-", "-create", "-table", "f")
	// The imports have made the settings for splits, which a table from a feed or an API lacks.
	target.says("catalog set -table f -splits none eps=not_per_share shares=not_shares")
	target.says("catalog set -table px -splits none close=not_per_share volume=not_shares")
	return target
}

const (
	applyAll      = "catalog library all -apply"
	splitDay      = "screen -table px -subjects A -at 2023-06-12 -known-at at -o csv -columns "
	barSettings   = "px: -splits px.split close=per_share volume=shares\n"
	filedSettings = "f: -splits px.split revenue=ytd net_income=ytd eps=ytd,per_share shares=stock,shares\n"
)

func TestTheLibraryPrintsTheFileThatItWouldApply(t *testing.T) {
	printing, applying := plainMarket{}.load(t), plainMarket{}.load(t)
	before := printing.says("catalog dump")
	printing.says("catalog library all", "!splits:", "!indicators:", "!Settings")
	status, file, errs := run(t, nil, append(strings.Fields("catalog library all -settings"), printing.flags...)...)
	if status != 0 || strings.Contains(errs, "failed") || printing.says("catalog dump") != before {
		t.Fatalf("printing has failed or changed the catalog: %s", errs)
	}
	printing.output(file, 0, "applied", "catalog", "apply", "-")

	// The finding needs the kinds that this command sets.
	out := applying.says(applyAll, barSettings, filedSettings, "exceeds its revenue", "!do this", "!failed")
	if !regexp.MustCompile(`\nf +net_margin +2 +12\.5%\n`).MatchString(out) {
		t.Errorf("want the count and the median of net_margin in:\n%s", out)
	}
	applying.says(splitDay+"pe,market_cap,return_1d", ",20,10000,0\n")
	applied := applying.says("catalog dump")
	if got := printing.says("catalog dump"); got != applied {
		t.Errorf("the printed file gives\n%s\nand -apply\n%s", got, applied)
	}
	applying.says(applyAll, "\nno changes\n", "!Settings", "!do this", "!another formula")
	if applying.says("catalog dump") != applied {
		t.Error("the second run has changed the catalog")
	}
	applying.output("", 2, "exclude each other", "catalog", "library", "all", "-apply", "-settings")
	applying.output("", 2, "name the sets", "catalog", "library", "-apply")
}

func TestTheLibrarySetsOnlyWhatTheDataConfirms(t *testing.T) {
	for name, c := range map[string]struct {
		market plainMarket
		first  string
		flags  string
		want   []string
	}{
		"adjusted prices": {market: plainMarket{adjustedPrices: true},
			want: []string{filedSettings, "px: -splits px.split\n", "must have no flag: px.close, px.volume", "!Nothing adjusts"}},
		"-adjusted": {flags: " -adjusted", want: []string{filedSettings, "!px: "}},
		"restated filings": {market: plainMarket{restatedFilings: true},
			want: []string{barSettings, "f: revenue=ytd net_income=ytd eps=ytd shares=stock\n", "must have no flag: f.eps, f.shares"}},
		"inverted ratios":      {market: plainMarket{ratio: 0.25}, want: []string{"ratios in px.split look inverted", "!-splits px.split"}},
		"other ratios":         {market: plainMarket{ratio: 2}, want: []string{"do not change by the ratios in px.split", "!: -splits"}},
		"cumulative factors":   {market: plainMarket{cumulative: true}, want: []string{"-role adj_factor=px.split", "!-splits px.split"}},
		"prices with a factor": {market: plainMarket{factor: true}, want: []string{filedSettings, "!close=per_share"}},
		"no ratios":            {flags: " -role split=none", want: []string{"f: revenue=ytd", "!-splits px.split"}},
		"a kind that exists":   {first: "catalog set -table f revenue=flow shares=ratio", want: []string{"f: -splits px.split net_income=ytd eps=ytd,per_share shares=shares\n"}},
		"a flag that exists": {first: "catalog set -table px -splits px.split close=per_share",
			want: []string{filedSettings, "px: volume=shares\n"}},
		"flags without ratios": {market: plainMarket{quarters: 3}, first: "catalog set -table f eps=per_share shares=shares",
			want: []string{barSettings, "f: -splits px.split\n"}},
		"a flag that is wrong": {market: plainMarket{adjustedPrices: true}, first: "catalog set -table px close=per_share",
			want: []string{"!px: -splits", "must have no flag: px.close"}},
	} {
		t.Run(name, func(t *testing.T) {
			target := c.market.load(t)
			if c.first != "" {
				target.says(c.first)
			}
			target.says(applyAll+c.flags, c.want...)
			target.says(applyAll+c.flags, "\nno changes\n")
		})
	}
	plainMarket{}.load(t).says("catalog library rsi -apply", barSettings, "!f: ")
}

func TestTheLibraryPrintsCommandsForTheRest(t *testing.T) {
	target := plainMarket{quarters: 3}.load(t)
	out := target.says(applyAll, barSettings, "-table f revenue=flow net_income=flow eps=flow\n", "f: -splits px.split eps=per_share shares=shares\n")
	target.says("catalog dump", "!net_income: {kind")
	for _, command := range regexp.MustCompile(`run: kamaitachi (.*)`).FindAllStringSubmatch(out, -1) {
		target.says(strings.ReplaceAll(command[1], "=flow", "=ytd"))
	}
	target.says(applyAll+" -replace", "!do this", "!Nothing adjusts")
	target.says(splitDay+"market_cap", ",10000\n")
}

func TestTheLibraryNamesTheFormulasThatItKeepsOrReplaces(t *testing.T) {
	target := plainMarket{}.load(t)
	target.says("catalog define -table px pe=close*2")
	target.says(applyAll, "pe: table px has another formula of this name", "!replaced formula")
	target.says(splitDay+"pe", ",50\n")
	target.says(applyAll+" -replace", "replaced formula px.pe, which was: close*2")
	target.says(splitDay+"pe", ",20\n")
	target.says(applyAll+" -replace -role amounts=f*1", "no changes")
	target.says(applyAll+" -replace -role revenue=f.revenue*1.1", "0 new saved screens, 2 replaced (f.revenue_ttm, f.revenue_growth_q)", "!which was")
}

// ownSchema loads tables without any setting. Only A splits, 2 for 1 on 2023-09-18. The
// filings have the given columns for net income, shares and EPS. counts has A's share count in each
// quarter since the start of 2021. The true P/E is 20 for all stocks.
func ownSchema(t *testing.T, closeColumn, columns string, counts ...float64) importTarget {
	split := time.Date(2023, 9, 18, 0, 0, 0, 0, time.UTC)
	bars, filings := "subject,report_date,qty,"+closeColumn+"\n", "subject,report_date,declare_date,total_rev,"+columns+"\n"
	for _, subject := range []string{"A", "B", "C"} {
		for day := split.AddDate(0, 0, -10); day.Before(split.AddDate(0, 0, 60)); day = day.AddDate(0, 0, 1) {
			price := 100
			if subject == "A" && !day.Before(split) {
				price = 50
			}
			bars += fmt.Sprintf("%s,%s,1000,%d\n", subject, day.Format(time.DateOnly), price)
		}
		for quarter, n := range counts {
			end, delay := time.Date(2021, time.Month(4+3*quarter), 0, 0, 0, 0, 0, time.UTC), 30
			if subject != "A" {
				n = 100
			}
			if quarter == 9 && len(counts) == 10 {
				delay = 85 // The last filing follows the split, but its period does not.
			}
			filings += fmt.Sprintf("%s,%s,%s,1000,125,%v,%v\n", subject, end.Format(time.DateOnly), end.AddDate(0, 0, delay).Format(time.DateOnly), n, 125/n)
		}
	}
	target, _ := nodeTarget(t, server.Options{})
	target.output(bars, 0, "", "import", "-", "-create", "-table", "px")
	target.output(filings, 0, "", "import", "-", "-create", "-table", "f")
	target.output("subject,report_date,ratio\nA,2023-09-18,2\n", 0, "", "import", "-", "-create", "-table", "share_split")
	target.says("catalog set -table share_split -cadence day")
	return target
}

func TestReportsAsFiledDoNotCountAsRestated(t *testing.T) {
	const usual, flagged = "net_profit,wavg_dil_shs,eps_dil", "eps_dil=per_share"
	const command = "run: kamaitachi catalog set -table f -splits share_split.ratio eps_dil=per_share"
	old := slices.Repeat([]float64{100}, 10)
	followed := slices.Concat(old, []float64{200})
	for name, c := range map[string]struct {
		columns string
		counts  []float64
		want    string
	}{
		"one report after the split":  {usual, followed, flagged + " wavg_dil_shs=shares\n"},
		"no share count":              {"net_profit,x,eps_dil", followed, flagged + "\n"},
		"Sharadar's spelling":         {"net_profit,x,epsdil", followed, "epsdil=per_share\n"},
		"only the EPS":                {"y,x,eps_dil", followed, flagged + "\n"},
		"no report after the split":   {usual, old[:9], flagged + " wavg_dil_shs=shares\n"},
		"a late report in old shares": {usual, old, command + " wavg_dil_shs=shares\n"},
	} {
		t.Run(name, func(t *testing.T) {
			target := ownSchema(t, "px_close", c.columns, c.counts...)
			target.says("catalog set -table f " + c.columns[strings.LastIndex(c.columns, ",")+1:] + "=flow")
			target.says("catalog library valuation", "!vendor has adjusted", "!warning: Nothing adjusts")
			out := target.says(applyAll, c.want, "!vendor has adjusted", "!stay level", "!no P/E")
			if remedy := regexp.MustCompile(`run: kamaitachi (.* -table f -splits .*)`).FindStringSubmatch(out); remedy != nil {
				target.says(remedy[1])
				target.says(applyAll+" -replace", "!Nothing adjusts")
			}
			if !strings.Contains(name, "late") {
				target.says("screen -table px -subjects A -o csv -columns pe", ",20\n")
			}
		})
	}
}

func TestTheLibraryEndsWithTheColumnThatThePELacks(t *testing.T) {
	target := ownSchema(t, "settle", "result,n,per_unit", slices.Repeat([]float64{100}, 9)...)
	target.says("catalog set -table f total_rev=flow per_unit=flow")
	for flags, want := range map[string]string{
		"":                       "the closing price: add -role close=TABLE.COLUMN (candidates: px.qty, px.settle).\n",
		" -role close=px.settle": "the earnings per share: add -role eps=TABLE.COLUMN (candidates: f.result, f.n, f.per_unit).\n",
	} {
		status, _, errs := run(t, nil, append(strings.Fields(applyAll+flags), target.flags...)...)
		if status != 0 || !strings.HasSuffix(errs, want) {
			t.Errorf("status %d; want %q at the end of:\n%s", status, want, errs)
		}
	}
	target.says(applyAll+" -role close=px.settle,eps=f.per_unit", "!no P/E")
	target.says(applyAll+" -tables f,share_split -role split=none", "!no P/E")
	target.says("catalog library growth -apply", "!no P/E")
}

func TestRestatedReportsBesidePricesAsTraded(t *testing.T) {
	const beforeSplit = "screen -table px -subjects A -at 2023-06-09 -known-at at -o csv -columns "
	t.Run("counts and EPS", func(t *testing.T) {
		target := plainMarket{restatedFilings: true}.load(t)
		for _, line := range []string{applyAll, "catalog library all"} {
			target.says(line, "wrong at dates before a split", "!Nothing adjusts", "!do this", "!needs f.eps", "!stay as they are")
		}
		target.says(splitDay+"pe,market_cap", ",20,10000\n")
	})
	t.Run("only EPS", func(t *testing.T) {
		target := plainMarket{restatedEPS: true}.load(t)
		for _, line := range []string{applyAll, "catalog library all"} {
			target.says(line, "eps_growth", "!before a split", "!do this", "!needs f.eps", "!stay as they are")
		}
		target.says(beforeSplit+"pe,market_cap,f.eps_ttm", ",20,10000,1.25\n")
	})
	t.Run("prices too", func(t *testing.T) {
		target := plainMarket{restatedFilings: true, adjustedPrices: true}.load(t)
		target.says(applyAll+" -adjusted", "!before a split", "!Nothing adjusts")
		target.says(beforeSplit+"pe,market_cap", ",20,10000\n")
	})
}
