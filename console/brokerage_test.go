package main

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// brokerage is a market whose built-in tables are empty. x:A falls from 160 to 40 by a split on
// 2023-06-26, whose ratio is in a table that the restricted user may not read. x:B never splits.
type brokerage struct{ market }

func startBrokerage(t *testing.T) brokerage {
	t.Helper()
	b := brokerage{startEmptyMarket(t)}
	b.run(t, "subject,name,report_date,declare_date,eps\nx:A,Alpha,2022-12-31,2023-02-10,8\nx:A,Alpha,2023-02-14,2023-03-01,10\n"+
		"x:A,Alpha,2023-03-31,2023-07-05,3\n", "import", "-create", "-table", "filings", "-")
	b.run(t, "subject,report_date,close\nx:F,2023-12-29,5\n", "import", "-create", "-table", "funds", "-cadence", "day", "-")
	prices := priceHeader
	for day := time.Date(2022, 1, 1, 0, 0, 0, 0, time.UTC); day.Year() < 2024; day = day.AddDate(0, 0, 1) {
		date, bar := day.Format(time.DateOnly), "39,42,38,40,400"
		if date < "2023-06-26" {
			bar = "156,168,152,160,100"
		}
		prices += fmt.Sprintf("x:A,%[1]s,%[2]s\nx:B,%[1]s,11,12,9,10,700\n", date, bar)
	}
	b.run(t, prices, "import", "-create", "-table", "px", "-cadence", "day", "-")
	b.split(t, "2023-06-26", 4)
	b.run(t, "", "catalog", "set", "-table", "px", "-splits", "actions.ratio", "close=per_share")
	b.run(t, "", "catalog", "set", "-table", "filings", "-splits", "actions.ratio", "eps=flow,per_share")
	return b
}

func (b brokerage) split(t *testing.T, day string, ratio int) {
	t.Helper()
	b.run(t, fmt.Sprintf("subject,report_date,ratio\nx:A,%s,%d\n", day, ratio), "import", "-create", "-table", "actions", "-cadence", "day", "-")
}

func TestBrokerage(t *testing.T) {
	t.Parallel()
	b := startBrokerage(t)
	p := browse(t, b.http, blank)
	p.signIn(b.root)
	for _, step := range []struct {
		name string
		run  func(*page)
	}{
		{"opens on all prices and hides empty tables", b.testOpening},
		{"shows price and change on a phone", b.testPhone},
		{"adjusts the charts of a subject", b.testAdjusted},
		{"adjusts up to a past date", b.testPastDates},
		{"does not open a subject on its split ratios", b.testFirstTable},
		{"follows a split for a restricted user", b.testLiveSplit},
	} {
		if !t.Run(step.name, func(t *testing.T) { step.run(p.lend(t)) }) {
			return // the next steps build on it
		}
	}
}

func (b brokerage) testOpening(p *page) {
	const used, choice = "filings|funds|px|actions", "select[aria-label=Table]"
	p.visit("#/screener")
	p.has(all(choice, "value"), "px")
	p.has(all(choice+" option", "value"), used)
	p.has(all("th[data-column]", "dataset.column"), "close|quote_return|open|high|low|volume|report_date")
	p.visit(screener("columns=net_profit")) // a link without a table still means table 1
	p.has(all(choice, "value"), "finance")
	p.says("[data-figure=total]", "0")

	p.visit("#/explorer")
	p.has(shownKeys, "x:A|x:B")
	p.has(`[...[...document.querySelectorAll("select")].find(e => e.value === "px")].map(e => e.value).join("|")`, used)
	b.run(p.t, "subject,topics\nx:B,small\n", "import", "-members", "-")
	p.forget()
	p.visit("#/explorer")
	p.says("[data-figure=total]", "2")
	p.visit(screener("table=funds&columns=close"))
	p.has(all(choice, "value"), "funds")
	p.do(chromedp.SetValue(choice, "px"))
	p.has(all("select[aria-label=Topic] option", "textContent"), "all subjects|small (1)")
	p.says("[data-figure=total]", "2")

	p.visit("#/catalog")
	p.has(all(".catalog .tabs button", "textContent"), used)
	p.says(".indicators code", "open")
	p.click("Show all tables")
	p.has(all(".catalog .tabs button", "textContent"), "finance|table2|table3|"+used)
}

// showsQuote waits until the first two values of the first row are some columns, and are in sight.
func (p *page) showsQuote(columns string) {
	p.t.Helper()
	p.has(all("th:nth-child(-n+2 of [data-column])", "dataset.column"), columns)
	p.onFirstScreen(`[data-row="0"] td:nth-child(-n+2 of .number)`, 2)
}

func (b brokerage) testPhone(p *page) {
	p.resize(phoneWidth, phoneHeight)
	for _, language := range []string{"zh", "en"} {
		p.choose("", language)
		p.visit(screener("table=px&columns=volume, high, move = close/ago(close,1d)-1, close&sort=volume"))
		p.showsQuote("close|move")
		p.has(all("input[name=at]", "checkVisibility()"), "false")
		p.press(".dates summary")
		p.do(chromedp.SendKeys("input[name=at]", kb.ArrowLeft))
		p.says(".dates summary b", "2023-12-31")
		p.says(".rows th", "±")
		p.showsQuote("close|move")
		p.has(all("input[name=at]", "checkVisibility()"), "true")
	}
	p.accessible("unfolded dates on a phone")
	p.resize(1440, 900)
}

// startsWith points at the left end of a chart, until its legend has some values.
func (p *page) startsWith(chart, want string) {
	p.t.Helper()
	p.do(chromedp.WaitVisible(chromedp.CSS(chart + " canvas")))
	got := ""
	for limit, i := time.Now().Add(20*time.Second), 0; got != want; i++ {
		if time.Now().After(limit) {
			p.t.Fatalf("%s starts with %q, want %q", chart, got, want)
		}
		corner := value[[2]float64](p, fmt.Sprintf(`(e => (e.scrollIntoView({block: "center"}), (b => [b.x, b.y])(e.getBoundingClientRect())))(document.querySelector(%q))`, chart+" .canvas"))
		p.do(chromedp.MouseEvent(chromedp.MouseMoved, corner[0]+10, corner[1]+40+float64(i%2)))
		got = value[string](p, all(chart+" .legend li:not(.filing) b", "textContent"))
	}
}

func (b brokerage) testFirstTable(p *page) {
	b.run(p.t, "subject,report_date,ratio\nx:C,2023-06-26,2\n", "import", "-table", "actions", "-")
	b.run(p.t, "subject,report_date,payout\nx:C,2023-06-30,7\n", "import", "-create", "-table", "payouts", "-")
	b.run(p.t, "", "catalog", "set", "-table", "payouts", "-splits", "actions.ratio")
	p.visit(blank)
	p.visit("#/subject?key=x:C")
	p.says("[data-figure=payout]", "7")
}

func (b brokerage) testAdjusted(p *page) {
	b.run(p.t, "", "catalog", "set", "-table", "px", "volume=not_shares")
	p.visit("#/subject?key=x:A&table=filings")
	p.says(".prices .note", "Adjusted for splits, except the volume")
	p.click("All")
	p.startsWith(".prices", "39.00|42.00|38.00|40.00|100")
	p.startsWith("[data-chart=eps]", "2")
	p.says("[data-chart=eps] .note", "Adjusted for splits")
	p.has(all(".statement td", "textContent"), "3|10|8")
	b.run(p.t, "", "catalog", "set", "-table", "px", "volume=shares")
	p.visit(blank)
	p.visit("#/subject?key=x:A&table=filings")
	p.says(".prices .note", "Adjusted for splits")
	b.split(p.t, "2024-01-01", 2) // after the last bar, which the legend shows
	p.has(all(".prices .legend li:not(.filing) b", "textContent"), "19.50|21.00|19.00|20.00|800")
	b.split(p.t, "2024-01-01", 1)

	b.run(p.t, "", "catalog", "set", "-table", "px", "open=per_share", "high=per_share", "low=per_share", "volume=shares")
	b.run(p.t, "", "catalog", "define", "-table", "px", "price = close", "average = mean(close, 5d, 1)")
	// The last bar differs from all others, so that a legend that ignores the pointer fails.
	b.trade(p, "x:A", "2023-12-31", 44)
	p.visit("#/subject?key=x:A&table=px")
	p.says(".prices .note", "Adjusted for splits")
	p.click("All")
	p.has(all(".prices .canvas", "ariaLabel"), "Prices from 2022-01-01 to 2023-12-31")
	p.startsWith(".prices", "39.00|42.00|38.00|40.00|400")
	p.startsWith("[data-chart=price]", "40")
	p.startsWith("[data-chart=average]", "40")
	p.says("[data-chart=average] .note", "Adjusted for splits")
	p.accessible("adjusted charts")
}

func (b brokerage) testPastDates(p *page) {
	trends := all("svg.line", `dataset.values.split(",").filter((v, i, all) => v !== all[i - 1])`)
	for _, c := range [][2]string{{"2023-03-31", "160"}, {"2023-06-30", "40"}} {
		p.visit(screener("table=px&columns=close&sort=close&at=" + c[0]))
		p.has(trends, c[1]+"|10")
		p.says(".rows th small", "split-adjusted")
		p.press(".rows .key")
		p.says(".why .note", "Adjusted for splits up to "+c[0])
		p.until(`document.querySelector(".why figcaption").textContent.startsWith("close (0408)")`)
		p.startsWith(".why", c[1])
	}
	// The second report ends no fiscal quarter, and the third was filed after the split.
	for _, c := range [][2]string{{"2023-05-31", "8,10"}, {"2023-07-31", "2,2.5,3"}} {
		p.visit(screener("table=filings&columns=eps&sort=eps&known=" + c[0]))
		p.has(trends, c[1])
	}
}

// testLiveSplit relies on the browser to report any request that is forbidden.
func (b brokerage) testLiveSplit(p *page) {
	p.visit(blank)
	p.click("Sign out root")
	p.signIn(b.restricted)
	p.visit("#/catalog")
	p.says(".indicators code", "open")
	p.visit("#/subject?key=x:A")
	p.click("All")
	b.trade(p, "x:A", "2024-01-01", 22)
	p.says("[data-figure=quote_return]", "-50.00 %")
	p.startsWith(".prices", "39.00|42.00|38.00|40.00|400")
	b.split(p.t, "2024-01-01", 2)
	p.says("[data-figure=quote_return]", "0.00 %")
	p.startsWith(".prices", "19.50|21.00|19.00|20.00|800")
	b.split(p.t, "2023-06-26", 2) // a correction, which changes neither the price nor its change
	p.startsWith(".prices", "39.00|42.00|38.00|40.00|400")
	b.split(p.t, "2023-06-26", 1)
	p.startsWith("[data-chart=price]", "80")
}
