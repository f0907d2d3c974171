package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// loaded starts a node with the generated market and the reports of US companies. These are older,
// and so overdue unless a query keeps all subjects.
func loaded(t *testing.T, settings ...string) node {
	t.Helper()
	n := start(t, settings...)
	run(t, run(t, "", "generate"), "import", "-addr", n.native, "-")
	run(t, "", "import", "-addr", n.native, "-map", "us-reports", "../ingest/sample/bundled/us_reports.csv.gz")
	return n
}

// cell is what the page shows of a value: its text, and its title, which has all digits.
type cell struct{ Text, Title string }

// shownRows are the rows of the table that are in sight, by the IDs of the columns or else their titles.
func (p *page) shownRows() []map[string]cell {
	p.t.Helper()
	return value[[]map[string]cell](p, `(() => {
		const names = [...document.querySelectorAll(".rows th")].map(th => th.dataset.column ?? th.textContent)
		return [...document.querySelectorAll(".rows tr[data-row]")].map(tr =>
			Object.fromEntries([...tr.cells].map((td, i) => [names[i], {Text: td.textContent, Title: td.title}])))
	})()`)
}

// shows reports why a cell does not show a value of an answer, or "". Numbers may be rounded to the
// digits that are shown.
func (c cell) shows(v any) string {
	number, ok := v.(json.Number)
	if !ok {
		if want := map[bool]string{true: "", false: fmt.Sprint(v)}[v == nil]; c.Text != want {
			return fmt.Sprintf("%q is shown as %q", want, c.Text)
		}
		return ""
	}
	want, _ := number.Float64()
	title, _ := strconv.ParseFloat(c.Title, 64)
	digits := strings.ReplaceAll(c.Text, ",", "")
	scale := 1.0
	for suffix, size := range map[string]float64{"M": 1e6, "B": 1e9, "T": 1e12, " %": 0.01} {
		if rest, found := strings.CutSuffix(digits, suffix); found {
			digits, scale = rest, size
		}
	}
	shown, err := strconv.ParseFloat(digits, 64)
	_, fraction, _ := strings.Cut(digits, ".")
	if err != nil || title != want || math.Abs(shown-want/scale) > 0.5001*math.Pow10(-len(fraction)) {
		return fmt.Sprintf("%v is shown as %q with the title %q", want, c.Text, c.Title)
	}
	return ""
}

// entry is a subject or group of an answer, with its values or reports.
type entry struct {
	Subject struct{ Subject, Name string }
	Group   string
	Data    json.RawMessage
	rank    int
	date    string // of an answer by dates
}

// entriesOf reads the data of an answer: a list, or an object from dates to lists.
func entriesOf(t *testing.T, data json.RawMessage) (all []entry) {
	t.Helper()
	add := func(list []entry, date string) {
		for i, e := range list {
			e.rank, e.date = i+1, date
			all = append(all, e)
		}
	}
	var list []entry
	if data[0] == '[' {
		if err := json.Unmarshal(data, &list); err != nil {
			t.Fatal(err)
		}
		add(list, "")
		return all
	}
	d := json.NewDecoder(bytes.NewReader(data))
	for _, err := d.Token(); d.More(); { // in the order of the answer
		var date json.Token
		if date, err = d.Token(); err == nil {
			list = nil
			err = d.Decode(&list)
		}
		if err != nil {
			t.Fatal(err)
		}
		add(list, date.(string))
	}
	return all
}

// flatten returns the values of each row that the page shows of an answer.
func flatten(t *testing.T, entries []entry) (rows []map[string]any) {
	t.Helper()
	for _, e := range entries {
		var several []map[string]any
		text := string(e.Data)
		if text[0] == '{' {
			text = "[" + text + "]"
		}
		d := json.NewDecoder(strings.NewReader(text))
		d.UseNumber()
		if err := d.Decode(&several); err != nil {
			t.Fatal(err)
		}
		for _, row := range several {
			row["Subject"], row["Name"], row["Group"], row["#"] = e.Subject.Subject, e.Subject.Name, e.Group, json.Number(strconv.Itoa(e.rank))
			if e.date != "" {
				row["end_date"] = e.date
			}
			rows = append(rows, row)
		}
	}
	return rows
}

// titles are the names of columns that are not those of the answer.
var titles = map[string]string{"Period end": "end_date", "Declared": "declare_date", "Fiscal": "period", "Type": "report_type"}

var questions = []struct{ name, hash, path, body string }{
	{"comparison of companies", "kind=period&subjects=us:AAPL,us:MSFT&ids=operating_revenue,eps_basic&from=2015-01-01&to=2016-06-30&superseded=yes",
		"/kamaitachi/api/data/v1/period", `{"subjects":"us:AAPL,us:MSFT","ids":"operating_revenue,eps_basic","from":"2015-01-01","to":"2016-06-30","superseded":true}`},
	{"newest reports", "kind=recent&subjects=us:AAPL&ids=operating_revenue,assets&limit=6",
		"/api/v1/snapshot/recent", `{"subjects":"us:AAPL","ids":"operating_revenue,assets","limit":6}`},
	{"ranking", "kind=ranking&topic=us_listed&ids=operating_revenue,eps_basic,report_date&field=operating_revenue&type=annual&limit=20",
		"/kamaitachi/api/data/v1/snapshot", `{"topic":"us_listed","ids":"operating_revenue,eps_basic,report_date","field":"operating_revenue","report_type":"annual","limit":20}`},
	{"companies at a date", "kind=ranking&subjects=us:AAPL,us:MSFT,us:WMT&ids=assets,report_date&field=assets&order=asc&at=2015-12-31&known=2016-02-15",
		"/kamaitachi/api/data/v1/snapshot", `{"subjects":"us:AAPL,us:MSFT,us:WMT","ids":"assets,report_date","field":"assets","order":"asc","timestamp":"2015-12-31","known_at":"2016-02-15"}`},
	{"screen", "kind=screen&topic=us_listed&where=ttm(operating_revenue) > 5e10 and yoy(ttm(operating_revenue)) > 5%25&columns=report_date, growth = yoy(ttm(operating_revenue))&sort=growth desc&at=2017-03-31&limit=20",
		"/api/v2/screen", `{"universe":{"topic":"us_listed"},"where":"ttm(operating_revenue) > 5e10 and yoy(ttm(operating_revenue)) > 5%","columns":["report_date",{"as":"growth","of":"yoy(ttm(operating_revenue))"}],"sort":[{"of":"growth"}],"at":"2017-03-31","limit":20}`},
	{"selection", "kind=selection&topic=stock_a_listing_pool&tag=concept&keyword=robots&match=exact&ids=operating_income,report_date&field=operating_income&limit=10",
		"/kamaitachi/api/selection/v1/snapshot", `{"selection":{"id":"concept","topic":"stock_a_listing_pool","keyword":"robots","match":"exact"},"ids":"operating_income,report_date","field":"operating_income","limit":10}`},
	{"selection date by date", "kind=selection&dated=yes&topic=stock_a_listing_pool&tag=concept&keyword=robots&ids=net_profit&field=net_profit&from=2022-01-01&to=2022-12-31&limit=4",
		"/kamaitachi/api/selection/v1/period", `{"selection":{"id":"concept","topic":"stock_a_listing_pool","keyword":"robots"},"ids":"net_profit","field":"net_profit","from":"2022-01-01","to":"2022-12-31","limit":4}`},
	{"groups", `kind=groups&topic=stock_a_listing_pool&by=tag("concept")&where=net_profit > 0&figures=n = count(), typical = median(ttm(net_profit))&ranked=typical desc&limit=8`,
		"/api/v2/groups", `{"universe":{"topic":"stock_a_listing_pool"},"by":"tag(\"concept\")","where":"net_profit > 0","columns":[{"as":"n","of":"count()"},{"as":"typical","of":"median(ttm(net_profit))"}],"sort":[{"of":"typical"}],"limit":8}`},
}

// link returns the address of a query, as the page writes it.
func link(hash string) string {
	given := url.Values{}
	for pair := range strings.SplitSeq(hash, "&") {
		name, v, _ := strings.Cut(pair, "=")
		given.Set(name, strings.ReplaceAll(v, "%25", "%"))
	}
	return "#/explorer?" + given.Encode()
}

func TestPage(t *testing.T) {
	t.Parallel()
	n := loaded(t)
	n.tab = browse(t, n.http, link(questions[0].hash))
	n.tab.do(chromedp.WaitVisible(".rows tr[data-row]"))
	t.Run("shows what the endpoints answer", n.testAnswers)
	t.Run("offers the same query for other programs", n.testSameQuery)
	t.Run("marks errors while somebody types", n.testTyping)
	t.Run("reads a query as a text", n.testText)
	t.Run("draws the last reports of each subject", n.testLines)
	t.Run("keeps queries in the browser", n.testKept)
	t.Run("saves what the server writes", n.testSaved)
	t.Run("copies a link that opens the same", n.testLink)
	t.Run("keeps few rows of many", n.testManyRows)
	t.Run("opens a link with nonsense", n.testNonsense)
	t.Run("moves through time", n.testSlider)
	t.Run("says why a subject moved", n.testWhy)
	t.Run("says why a subject entered", n.testEntering)
	t.Run("says what did not move", n.testUnmoved)
	t.Run("shows by what a ranking is sorted", n.testUnranked)
	t.Run("sorts a ranking by its headers", n.testHeaders)
	t.Run("says how many rows there are", n.testMore)
	t.Run("shows notices", n.testNotices)
	t.Run("offers hindsight and overdue subjects", n.testExceptions)
	t.Run("clears an answer of another form", n.testStale)
	t.Run("finds subjects by name", n.testSubjects)
	t.Run("fills the form with another table", n.testTables)
	t.Run("has an example of a condition", n.testExample)
	t.Run("shows the cluster", n.testCluster)
	t.Run("has no serious fault of accessibility", n.testAccessibility)
	t.Run("fits a phone in both languages", n.testPhone)
}

func (n node) testAnswers(t *testing.T) {
	p := n.open(t, blank)
	for _, q := range questions {
		p.fresh(link(q.hash))
		p.do(chromedp.WaitVisible(".rows tr[data-row]"))
		var answer struct{ Data json.RawMessage }
		ask(t, n.http+q.path, q.body, &answer)
		want, got := flatten(t, entriesOf(t, answer.Data)), p.shownRows()
		if len(want) == 0 || len(want) != len(got) {
			t.Errorf("%s: %d rows are shown of %d", q.name, len(got), len(want))
			continue
		}
		for i, row := range got {
			for column, shown := range row {
				name := column
				if titles[column] != "" {
					name = titles[column]
				}
				if why := shown.shows(want[i][name]); why != "" {
					t.Errorf("%s: row %d, %s: %s", q.name, i+1, column, why)
				}
			}
		}
	}
}

// testSameQuery runs what the page offers for other programs. Go's are compiled
// only.
func (n node) testSameQuery(t *testing.T) {
	path, err := program()
	if err != nil {
		t.Fatal(err)
	}
	compiled, err := os.MkdirTemp("../bin", "snippets")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(compiled)
	p := n.open(t, blank)
	for i, q := range questions {
		p.fresh(link(q.hash))
		p.do(chromedp.WaitVisible(".rows tr[data-row]"))
		row := p.shownRows()[0]
		first := row["Subject"].Text + row["Group"].Text
		for _, language := range []string{"curl", "CLI", "Python", "Go"} {
			p.click(language)
			text := value[string](p, `document.querySelector(".same pre").textContent`)
			c := exec.Command("sh", "-c", text)
			switch language {
			case "CLI":
				c = exec.Command("sh", "-c", "kamaitachi() { "+path+` "$@"; }; `+text)
			case "Python":
				c = exec.Command("python3", "-c", text)
			case "Go":
				dir := filepath.Join(compiled, strconv.Itoa(i))
				if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, "main.go"), []byte(text), 0o600)); err != nil {
					t.Fatal(err)
				}
				continue
			}
			c.Dir = ".."
			c.Env = append(os.Environ(), "KAMAITACHI_ADDR="+n.native, "PYTHONPATH=clients/python", "PYTHONDONTWRITEBYTECODE=1")
			if out, err := c.CombinedOutput(); err != nil || !strings.Contains(string(out), first) {
				t.Errorf("%s, %s: %v: %.400s\nof %s", q.name, language, err, out, text)
			}
		}
	}
	c := exec.Command("go", "vet", "./bin/"+filepath.Base(compiled)+"/...")
	c.Dir = ".."
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("Go: %v: %s", err, out)
	}
}

func (n node) testTyping(t *testing.T) {
	p := n.open(t, "#/explorer")
	p.do(chromedp.WaitVisible(".rows tr[data-row]"))
	p.click("Screen")
	for _, c := range []struct{ field, text, column, marked string }{
		{"3", "assets desc, foo asc", "14", "f"}, {"1", "net_profit > 利润 and 1", "14", "利"}, {"2", "report_date, x = eps_basic + ", "29", " "},
	} {
		p.do(evaluate(fmt.Sprintf(`(() => {
			const all = document.querySelectorAll("textarea")
			const set = (i, text) => { all[i].value = text; all[i].dispatchEvent(new Event("input", {bubbles: true})) }
			set(%s - 1, "")
			all[%s - 1].focus()
		})()`, c.field, c.field)), chromedp.KeyEvent(c.text))
		p.until(fmt.Sprintf(`document.querySelector("[data-figure=column]")?.textContent === %q`, c.column))
		if got := value[string](p, `document.querySelector("mark").textContent`); got != c.marked {
			t.Errorf("%s in field %s: %q is marked, want %q", c.text, c.field, got, c.marked)
		}
		p.do(evaluate(fmt.Sprintf(`(() => { const a = document.querySelectorAll("textarea")[%s - 1]; a.value = ""; a.dispatchEvent(new Event("input", {bubbles: true})) })()`, c.field)))
		p.until(`document.querySelector("mark") === null`)
	}
}

func (n node) testManyRows(t *testing.T) {
	p := n.open(t, link("kind=ranking&topic=stock_a_listing_pool&ids=operating_income&field=operating_income&limit=5000"))
	p.do(chromedp.WaitVisible(".rows tr[data-row]"))
	for _, part := range []float64{0, 0.2, 0.5, 0.9, 1, 0.3} {
		p.do(evaluate(fmt.Sprintf(`(() => { const r = document.querySelector(".rows"); r.scrollTop = %v * (r.scrollHeight - r.clientHeight) })()`, part)))
		first := int(part * 4970)
		p.until(fmt.Sprintf(`[...document.querySelectorAll(".rows tr[data-row]")].some(tr => Math.abs(tr.dataset.row - %d) < 30)`, first))
		if rows := value[int](p, `document.querySelectorAll("tr").length`); rows > 100 {
			t.Errorf("%d rows exist", rows)
		}
	}
	if got := value[string](p, `document.querySelector("[data-figure=rows]").textContent`); got != "5000" {
		t.Errorf("%s rows", got)
	}
}

func (n node) testNonsense(t *testing.T) {
	p := n.open(t, "#/explorer?kind=constructor&limit=%3Cscript%3E&x=y")
	p.do(chromedp.WaitVisible(".rows tr[data-row]"))
}

func (n node) testCluster(t *testing.T) {
	p := n.open(t, "#/cluster")
	p.until(`document.querySelectorAll(".chart:has(canvas)").length === 4 && document.querySelector(".nodes li") !== null`)
	p.numbersAreAnswers()
	p.click("Reset counters")
	p.do(chromedp.WaitVisible(`[role=status]`))
}

// brokenStream gives a node the figures of one on JetStream that has lost its log and another shard.
// Real ones need NATS servers.
const brokenStream = `{
	const ask = window.fetch
	window.fetch = async (url, how) => {
		if (!url.endsWith("/cluster")) return ask(url, how)
		const body = await (await ask(url, how)).json()
		Object.assign(body.data.nodes[0].figures, {role: "master", stream_unusable: 1, stream_problem: "no NATS server is connected", shard_min_readers: 0})
		return Response.json(body)
	}
}`

func TestTheFaultsOfAClusterOnJetStreamAreNamed(t *testing.T) {
	t.Parallel()
	p := browse(t, start(t).http, blank)
	p.do(evaluate(brokenStream))
	p.visit("#/cluster")
	p.has(all("[data-figure=stopped]", "textContent"),
		"No node can use the log, writes have stopped. no NATS server is connected|A shard has no node, queries that need it fail.")
}

func TestAServerThatIsGoneIsSeen(t *testing.T) {
	t.Parallel()
	n, kill := startUntil(t)
	p := browse(t, n.http, "#/cluster")
	p.do(chromedp.WaitVisible(".nodes li"))
	kill()
	p.do(chromedp.WaitVisible("[role=alert]"))
	if got := value[string](p, `document.querySelector("[role=alert]").textContent + document.querySelectorAll(".nodes li").length`); got != "The server does not answer1" {
		t.Errorf("the page says %s", got)
	}
	p.leave("net::ERR_")
}

func TestUsersSeeWhatTheyMay(t *testing.T) {
	t.Parallel()
	users := filepath.Join(t.TempDir(), "users")
	run(t, "right password ä\n", "user", "add", "-role", "read", users, "alice")
	token := strings.TrimSpace(run(t, "", "user", "add", "-role", "read,monitor,admin", "-token", users, "root"))
	monitor := strings.TrimSpace(run(t, "", "user", "add", "-role", "monitor", "-token", users, "watch"))
	n := start(t, "auth.users_file="+users)
	p := browse(t, n.http, "#/cluster")
	signIn := func(password string) {
		p.do(chromedp.SetValue("[name=user]", "alice"), chromedp.SetValue("[name=password]", password), chromedp.Click("button.main"))
	}
	signIn("wrong")
	p.do(chromedp.WaitVisible("[role=alert]"))
	if said := strings.Join(p.said(), "; "); !strings.Contains(said, "401") || strings.Contains(said, ";") {
		t.Errorf("after a wrong password the browser says %s", said)
	}
	buttons := func() string {
		p.do(chromedp.WaitVisible(".nodes li"))
		return value[string](p, `[...document.querySelectorAll("button, nav a, h2")].map(b => (b.tagName === "H2" ? b.firstChild : b).textContent.trim()).join("|")`)
	}
	signIn("right password ä")
	if got := buttons(); got != "Screener|Watchlists|Explorer|Catalog|Data|Cluster|Sign out alice|Nodes|Imports|Caches" {
		t.Errorf("a reader sees %s", got)
	}
	for _, c := range [][3]string{
		{"#/screener", ".welcome .warn", "Loading it here requires the roles write and admin."},
		{"#/catalog", ".formulas .right", "Defining one requires the role admin."},
		{"#/data", ".imports small", "The latest, newest first. Undoing one requires the role write."},
	} {
		p.visit(c[0])
		p.says(c[1], c[2])
	}
	p.visit("#/cluster")
	p.do(chromedp.Reload())
	if got := buttons(); !strings.Contains(got, "alice") {
		t.Errorf("after a reload there is %s", got)
	}
	for _, c := range []struct{ token, sees string }{
		{token, "Screener|Watchlists|Explorer|Catalog|Data|Cluster|Sign out root|Nodes|Slow and large requests|Imports|Caches|Circuit breakers|Operations at this address|Reset counters"},
		{monitor, "Data|Cluster|Sign out watch|Nodes|Caches|Circuit breakers|Operations at this address"},
	} {
		p.do(chromedp.Click("header button"))
		p.signIn(c.token)
		if got := buttons(); got != c.sees {
			t.Errorf("it sees %s, want %s", got, c.sees)
		}
	}
}
