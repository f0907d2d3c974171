package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// market is a node with users. x:A and x:B have filings and candles, x:C has only filings, and x:F
// has only closes, in a table of its own.
type market struct {
	node
	root, restricted string // tokens; the second reads only px
}

const priceHeader = "subject,report_date,open,high,low,close,volume\n"

func startEmptyMarket(t *testing.T) market {
	t.Helper()
	users := filepath.Join(t.TempDir(), "users")
	m := market{
		root:       strings.TrimSpace(run(t, "", "user", "add", "-role", "read,write,admin", "-token", users, "root")),
		restricted: strings.TrimSpace(run(t, "", "user", "add", "-role", "read", "-tables", "px", "-token", users, "guest")),
	}
	m.node = start(t, "auth.users_file="+users)
	return m
}

func startMarket(t *testing.T) market {
	t.Helper()
	m := startEmptyMarket(t)
	prices := priceHeader
	for day := time.Date(2023, 1, 2, 0, 0, 0, 0, time.UTC); day.Year() == 2023; day = day.AddDate(0, 0, 1) {
		if day.Weekday() != time.Saturday && day.Weekday() != time.Sunday {
			prices += fmt.Sprintf("x:A,%[1]s,99,101,98,100,500\nx:B,%[1]s,51,52,49,50,700\n", day.Format(time.DateOnly))
		}
	}
	m.run(t, prices, "import", "-create", "-table", "px", "-cadence", "day", "-")
	m.run(t, "subject,name,report_date,close\nx:F,Fund,2023-12-28,0.5\nx:F,Fund,2023-12-29,0.4\n", "import", "-create", "-table", "funds", "-cadence", "day", "-")
	m.run(t, "subject,name,report_date,declare_date,eps\nx:A,Alpha,2023-03-31,2023-04-20,4\nx:A,Alpha,2023-09-30,2023-10-21,10\n"+
		"x:B,Beta,2023-03-31,2023-04-25,2\nx:C,Gamma,2023-03-31,2023-04-25,3\n", "import", "-create", "-")
	m.run(t, "", "catalog", "define", "-table", "px", "earned = finance.eps")
	m.run(t, "", "catalog", "define", "-table", "px", "pe = close / earned")
	return m
}

func (m market) run(t *testing.T, input string, args ...string) {
	t.Helper()
	runWith(t, []string{"KAMAITACHI_ADDR=" + m.native, "KAMAITACHI_TOKEN=" + m.root}, input, args...)
}

// trade writes a close.
func (m market) trade(p *page, subject, day string, price int) {
	p.t.Helper()
	m.run(p.t, fmt.Sprintf("%s%s,%s,100,200,10,%d,900\n", priceHeader, subject, day, price), "import", "-table", "px", "-")
}

func (p *page) signIn(token string) {
	p.t.Helper()
	p.click("Token")
	p.do(chromedp.SetValue("[name=token]", token), chromedp.Click("button.main"), chromedp.WaitVisible("header button"))
}

// press clicks an element as soon as it exists, even while the page around it moves.
func (p *page) press(selector string) {
	p.t.Helper()
	p.until(fmt.Sprintf(`(e => (e?.click(), e !== null))(document.querySelector(%q))`, selector))
}

func TestMarket(t *testing.T) {
	t.Parallel()
	m := startMarket(t)
	p := browse(t, m.http, blank)
	p.signIn(m.root)
	for _, step := range []struct {
		name string
		run  func(*page)
	}{
		{"filters by another table", m.testOtherTables},
		{"offers known-at for filings", m.testKnownAt},
		{"charts prices and filings", m.testPriceChart},
		{"marks rises and falls", m.testMarks},
		{"keeps watchlists", m.testWatchlists},
		{"names watchlists", m.testListNames},
		{"reads damaged watchlists", m.testDamagedLists},
		{"offers only permitted tables", m.testRestricted},
		{"works without storage", m.testBlockedStorage},
	} {
		if !t.Run(step.name, func(t *testing.T) { step.run(p.lend(t)) }) {
			return // the next steps build on it
		}
	}
}

const undeclared = "These reports have no dates of declaration."

var shownKeys = all(".rows .key", "textContent")

func (m market) testOtherTables(p *page) {
	p.visit(screener(`table=px&columns=close&sort=close&where=name != "finance.eps or pe"`))
	p.says(".time .dim", undeclared)
	p.press("button.add")
	p.press(`[data-field="finance.eps"]`)
	p.do(chromedp.WaitVisible(".histogram"))
	p.do(chromedp.KeyEvent("5")) // it replaces the proposed median
	p.has(all("[name=value0]", "value"), "5")
	p.click("Apply")
	p.has(shownKeys, "x:A")
	p.do(chromedp.WaitVisible("input[name=known]"))

	p.visit(screener("columns=eps&sort=eps"))
	p.click("Columns")
	p.press(`[data-field="px.pe"] input`)
	p.press(`[data-field="px.close"] input`)
	p.has(all(`[data-row="0"] .number`, "textContent"), "1|10|10|100.00")
	p.says("th[data-column=px_close] small", "px") // funds has a close too
	p.press(`[data-field="px.pe"] input`)
	p.has(all("th[data-column]", "dataset.column"), "eps|px_close|report_date")
}

func (m market) testKnownAt(p *page) {
	// No row matches before the second filing, and the slider still leads there.
	p.visit(screener("table=px&columns=pe&sort=pe&where=pe < 20&known=2023-09-30"))
	p.says("[data-figure=total]", "0")
	p.do(chromedp.SendKeys("input[name=known]", kb.ArrowRight))
	p.has(shownKeys, "x:A")
	p.do(chromedp.KeyEvent(strings.Repeat(kb.ArrowLeft, 4))) // without waiting for the answers
	p.has(all(".time output", "textContent"), "newest|2023-06-30")
	p.visit(link("kind=ranking&table=px&subjects=x:A&ids=pe"))
	p.has(all(".explorer input[type=range][name=known]", "dataset.first"), "2023-04-30")
}

func (m market) testPriceChart(p *page) {
	quote, span := all(".quote > .bar > :is(strong, b)", "textContent"), all(".prices .canvas", "ariaLabel")
	p.visit("#/subject?key=x:A&table=px")
	p.has(quote, "100.00|0.00|0.00 %")
	p.has(all(".prices", "dataset.kind"), "candles")
	p.until(`/from 2023-06-2[89] to 2023-12-29/.test(` + span + `)`) // a part of one more candle may show
	p.has(all(".prices", "dataset.filings"), "2023-10-23")           // declared on a Saturday
	p.says(".filing", "● F Filed on 2023-10-21 for 2023-09-30")
	p.click("All")
	p.has(all(".prices", "dataset.filings"), "2023-04-20,2023-10-23")
	m.trade(p, "x:A", "2023-12-29", 125)
	p.has(quote, "125.00|+25.00|+25.00 %")
	p.says("[data-figure=pe]", "12.50")
	m.trade(p, "x:A", "2024-01-02", 120)
	p.has(quote, "120.00|-5.00|-4.00 %")
	p.has(span, "Prices from 2023-01-02 to 2024-01-02")
	p.accessible("a subject with prices")

	p.visit("#/subject?key=x:F")
	p.has(quote, "0.4000|-0.1000|-20.00 %")
	p.has(all(".prices", "dataset.kind"), "line")
}

func (m market) testMarks(p *page) {
	p.visit(screener("table=px&columns=close&sort=close&live=yes"))
	p.do(chromedp.WaitVisible("[data-live=live]"), chromedp.Focus(`[data-star="x:A"]`))
	m.trade(p, "x:A", "2024-01-02", 130)
	m.trade(p, "x:B", "2024-01-02", 45)
	p.has(all(".rows .arrow", "ariaLabel"), "rose|fell")
	p.has("document.activeElement.dataset.star ?? ''", "x:A")
	const hues = `[...document.querySelectorAll(".arrow")].map(e => getComputedStyle(e).color.match(/\d+/g)).map(([r, g]) => +r > +g ? "red" : "green").join()`
	p.has(hues, "green,red")
	p.choose("", "zh")
	p.has(hues, "red,green")
	p.choose("", "en")
	for _, c := range [][2]string{{"no-preference", "updated"}, {"reduce", "none"}} {
		features := []*emulation.MediaFeature{{Name: "prefers-reduced-motion", Value: c[0]}}
		p.do(command(emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: features}))
		p.has(`getComputedStyle(document.querySelector("[data-tick]")).animationName`, c[1])
	}
}

// testRestricted relies on the browser to report any request that is forbidden.
func (m market) testRestricted(p *page) {
	p.visit(blank)
	p.click("Sign out root")
	p.signIn(m.restricted)
	p.visit("#/screener")
	p.do(chromedp.WaitVisible("input[name=known]")) // the formulas read filings
	p.click("Columns")
	p.has(all(".options .group", "textContent"), "Columns of this screen|Formulas|Indicators|Attributes")
	p.until(`document.querySelector("[data-field=quote_return]").textContent.includes("Change in %")`)
	p.click("Backtest")
	p.do(chromedp.WaitVisible(".performance"))
	p.has(all(`#prices option[value$=close]`, "value"), "px.close")
	p.visit("#/subject?key=x:A")
	p.says(".quote strong", "130.00")
	p.says(".filing", "")
}
