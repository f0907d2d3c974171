package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// shownCluster is what the page shows of a cluster, and what it was answered.
type shownCluster struct {
	Answers    map[string][]heard           // by path, the newest one first
	Summary    map[string]string            // by name
	Nodes      map[string]map[string]string // by address and name
	Requests   [][]string
	Imports    [][]string
	Caches     [][]string
	Operations [][]string
	Breakers   [][]string
	Charts     map[string]string // the newest values, by figure
}

// heard is an answer, and when it came in seconds.
type heard struct {
	Text string
	At   float64
}

const readCluster = `(() => {
	const figures = of => Object.fromEntries([...(of?.querySelectorAll("[data-figure]") || [])].map(f => [f.dataset.figure, f.textContent]))
	const rows = name => [...document.querySelectorAll("tr[data-" + name + "]")].map(tr => [tr.dataset[name], ...[...tr.cells].map(td => td.textContent)])
	return {
		Answers: answers, Summary: figures(document.querySelector(".summary")), Charts: figures(document.querySelector(".charts")),
		Nodes: Object.fromEntries([...document.querySelectorAll("[data-node]")].map(li => [li.dataset.node, figures(li)])),
		Requests: rows("request"), Imports: rows("import"), Caches: rows("cache"), Operations: rows("operation"), Breakers: rows("breaker"),
	}
})()`

// units are what the page writes behind numbers, and the times among them, which it rounds down.
var units = map[string]float64{"": 1, "%": 1, "B": 1, "KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30, "TiB": 1 << 40, "ms": 1e-3, "s": 1, "min": 60, "h": 3600, "d": 86400}

// means reports whether a text of the page shows a number, as exactly as it writes it.
func means(text string, want float64) bool {
	digits, unit, _ := strings.Cut(strings.ReplaceAll(text, ",", ""), " ")
	v, err := strconv.ParseFloat(digits, 64)
	size, known := units[unit]
	if err != nil || !known {
		return false
	}
	switch unit {
	case "s", "min", "h", "d":
		return v*size <= want && want < (v+1)*size
	case "":
		return v == want
	}
	return math.Abs(v*size-want) <= 0.0051*max(want, size) // three digits, or one behind the point
}

// figures are those of an answer; texts are none.
type figures map[string]any

func (f figures) of(names ...string) (sum float64) {
	for _, name := range names {
		v, _ := f[name].(float64)
		sum += v
	}
	return sum
}

// read reads an answer to the page: 0 = the newest one.
func (s *shownCluster) read(path string, before int, to any) error {
	if len(s.Answers[path]) <= before {
		return errors.New("the page has not asked yet")
	}
	return json.Unmarshal([]byte(s.Answers[path][before].Text), to)
}

// wrong returns which numbers of the page are not those of the answers.
func (s *shownCluster) wrong() (all []string) {
	var cluster struct {
		Data struct {
			Total figures
			Nodes []struct {
				Node    string
				Figures figures
			}
		}
	}
	read := func(path string, to any) {
		if err := s.read(path, 0, to); err != nil {
			all = append(all, fmt.Sprintf("%s: %v", path, err))
		}
	}
	same := func(what, text string, want float64) {
		if !means(text, want) {
			all = append(all, fmt.Sprintf("%s is shown as %q, and is %v", what, text, want))
		}
	}
	read("/api/v2/cluster", &cluster)
	total := cluster.Data.Total
	for name, stat := range map[string]string{"Subjects": "subjects", "Reports": "reports", "Values": "values", "Applied index": "applied_index"} {
		same(name, s.Summary[name], total.of(stat))
	}
	if got, want := s.Summary["Nodes up"], fmt.Sprintf("%v of %v", total["nodes_up"], total["node_count"]); got != want {
		all = append(all, fmt.Sprintf("nodes up are %q, want %q", got, want))
	}
	sum := figures{}
	for _, n := range cluster.Data.Nodes {
		shown, up := s.Nodes[n.Node], n.Figures.of("up") == 1
		if shown == nil || up != (len(shown) > 1) {
			all = append(all, fmt.Sprintf("node %s is shown as %v", n.Node, shown))
		}
		for name := range n.Figures {
			sum[name] = sum.of(name) + n.Figures.of(name)
		}
		for name, text := range shown {
			switch stats := map[string][]string{"Applied index": {"applied_index"}, "Lag": {"lag"}, "Memory of data": {"columns_bytes", "history_bytes"},
				"Sync of the disk": {"disk_sync_seconds"}, "Up for": {"uptime_seconds"}, "Free disk": {"disk_free_bytes"}, "Disk": {"disk_total_bytes"}}[name]; {
			case stats != nil:
				same(n.Node+": "+name, text, n.Figures.of(stats...))
			case name == "Version" && text != n.Figures["version"], name == "Role" && up && text != n.Figures["role"]:
				all = append(all, name+" is "+text)
			}
		}
	}
	for name, text := range s.Charts {
		if strings.HasSuffix(name, "_bytes") { // the others are rates: see wrongRates
			same(name, text, sum.of(name))
		}
	}
	for _, row := range s.Caches {
		missed := strings.Replace(row[0], "hits", "misses", 1)
		same(row[0], row[2], sum.of(row[0]))
		same(missed, row[3], sum.of(missed))
		if hits, misses := sum.of(row[0]), sum.of(missed); hits+misses > 0 {
			same(row[0]+" of all", row[4], math.Round(1000*hits/(hits+misses))/10)
		}
	}
	if len(s.Caches) != 3 || len(s.Nodes) != len(cluster.Data.Nodes) {
		all = append(all, "caches or nodes are missing")
	}
	type request struct {
		Node, User, Client, Operation, Query string
		Times                                float64
		Took                                 float64 `json:"took_us"`
		Reply                                float64 `json:"reply_bytes"`
	}
	var requests struct{ Data []request }
	read("/api/v2/requests", &requests)
	own := []string{"STATS", "REQUESTS", "IMPORTS", "CLUSTER"} // what the page asks is no news
	requests.Data = slices.DeleteFunc(requests.Data, func(r request) bool {
		return slices.Contains(own, r.Operation) || strings.HasPrefix(r.Operation, "GET /metrics") || strings.HasPrefix(r.Operation, "GET /console")
	})
	if len(s.Requests) != min(50, len(requests.Data)) {
		return append(all, fmt.Sprintf("%d requests are shown of %d", len(s.Requests), len(requests.Data)))
	}
	for i, row := range s.Requests {
		r := requests.Data[i]
		if r.User == "" {
			r.User = r.Client
		}
		if got, want := row[2:6], []string{r.Node, r.User, r.Operation, r.Query}; !slices.Equal(got, want) {
			all = append(all, fmt.Sprintf("request %q is shown as %q", want, got))
		}
		same("times", row[6], r.Times)
		same("slowest", row[7], r.Took/1e6)
		same("largest", row[8], r.Reply)
	}
	return slices.Concat(all, s.wrongImports(), s.wrongBreakers(), s.wrongOperations())
}

// wrongImports compares the imports on the page with the answers, and the pace of those under way
// with what was answered some seconds ago.
func (s *shownCluster) wrongImports() (all []string) {
	type imported struct {
		ID, Source                string
		Reports, Created, Changed float64
	}
	var now, before struct{ Data []imported }
	const path = "/api/v2/imports"
	first := len(s.Answers[path]) - 1
	if err := errors.Join(s.read(path, 0, &now), s.read(path, first, &before)); err != nil {
		return []string{fmt.Sprintf("imports: %v", err)}
	}
	slices.Reverse(now.Data)
	if len(s.Imports) != min(8, len(now.Data)) {
		return []string{fmt.Sprintf("%d imports are shown of %d", len(s.Imports), len(now.Data))}
	}
	for i, row := range s.Imports {
		m := now.Data[i]
		for column, want := range map[int]float64{3: m.Reports, 4: m.Created, 5: m.Changed} {
			if !means(row[column], want) {
				all = append(all, fmt.Sprintf("%s: column %d is %q, want %v", m.Source, column, row[column], want))
			}
		}
		if pace, shown := strings.CutPrefix(row[2], "under way, "); shown {
			for _, was := range before.Data {
				if was.ID == m.ID {
					m.Reports -= was.Reports
				}
			}
			seconds := s.Answers[path][0].At - s.Answers[path][first].At
			got, err := strconv.ParseFloat(strings.ReplaceAll(strings.TrimSuffix(pace, "/s"), ",", ""), 64)
			if want := m.Reports / seconds; err != nil || math.Abs(got-want) > 0.5+want/20 { // the page has its own clock
				all = append(all, fmt.Sprintf("%s: the pace is %q, want %.0f", m.Source, pace, want))
			}
		}
	}
	return all
}

// wrongBreakers compares the circuit breakers on the page with those that are not closed.
func (s *shownCluster) wrongBreakers() (all []string) {
	type breaker struct {
		State     string
		ChangedAt string  `json:"state_changed_at"`
		Failed    float64 `json:"failure_rate"`
	}
	var answer map[string]breaker
	if err := s.read("/metrics/circuit_breaker", 0, &answer); err != nil {
		return []string{fmt.Sprintf("circuit breakers: %v", err)}
	}
	maps.DeleteFunc(answer, func(_ string, b breaker) bool { return b.State == "CLOSED" })
	if len(s.Breakers) != len(answer) {
		all = append(all, fmt.Sprintf("%d circuit breakers are shown, and %d are not closed", len(s.Breakers), len(answer)))
	}
	for _, row := range s.Breakers {
		b := answer[row[0]]
		want := []string{row[0], b.State, b.ChangedAt, fmt.Sprintf("%.0f %%", math.Round(100*b.Failed))} // ties round up
		if !slices.Equal(row[1:], want) {
			all = append(all, fmt.Sprintf("circuit breaker %q is shown as %q", want, row[1:]))
		}
	}
	return all
}

// numbersAreAnswers waits until all numbers of the page are those that it was answered: it asks
// again and again.
func (p *page) numbersAreAnswers() shownCluster {
	p.t.Helper()
	return p.agrees((*shownCluster).wrong)
}

// agrees waits until nothing on the page is wrong.
func (p *page) agrees(wrongs func(s *shownCluster) []string) shownCluster {
	p.t.Helper()
	for limit := time.Now().Add(20 * time.Second); ; p.do(chromedp.Sleep(50 * time.Millisecond)) {
		s := value[shownCluster](p, readCluster)
		wrong := wrongs(&s)
		if len(wrong) == 0 {
			return s
		}
		if time.Now().After(limit) {
			p.t.Errorf("the page differs from what it was answered:\n%s", strings.Join(wrong, "\n"))
			return s
		}
	}
}

// cluster is three nodes and a gateway.
type cluster struct {
	nodes     [3]node
	processes [3]*process
	gateway   node
}

// startCluster starts a cluster whose nodes stay listed in etcd for a lease after they are killed.
func startCluster(t *testing.T, lease string) (c cluster) {
	t.Helper()
	dir := t.TempDir()
	etcd := launch(t, "etcd", "-dir", filepath.Join(dir, "etcd"), "-listen", "127.0.0.1:0").ready().native
	settings := func(more ...string) (args []string) {
		more = append(more, "etcd.ttl="+lease)
		for _, s := range append(more, "server.port=0", "server.native_port=0", "etcd.endpoints="+etcd, "log.level=error", "ratelimit.default=0", "log.large_log=100000") {
			args = append(args, "-set", s)
		}
		return args
	}
	for i := range c.processes {
		mode := map[bool]string{true: "master", false: "slave"}[i == 0]
		c.processes[i] = launch(t, append([]string{"node", "-db", filepath.Join(dir, strconv.Itoa(i))}, settings("server.mode="+mode, "server.expect=3",
			"server.replication_port=0", fmt.Sprint("server.bootstrap=", i == 0), fmt.Sprint("server.service_name=node-", i),
			"cluster.secret_file="+filepath.Join(dir, "secret"))...)...)
	}
	for i, p := range c.processes {
		c.nodes[i] = p.ready()
	}
	c.gateway = launch(t, append([]string{"gateway"}, settings()...)...).ready()
	return c
}

// TestACluster looks at a cluster through its gateway and through a node, while another one is
// killed.
func TestACluster(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "2m") // a killed node stays listed while a busy browser looks at its circuit breaker
	p := browse(t, c.gateway.http, "#/cluster")
	p.do(chromedp.WaitVisible(".nodes li"))
	run(t, "", "import", "-addr", c.gateway.native, "-map", "us-reports", "../ingest/sample/bundled/us_reports.csv.gz")
	p.until(`document.querySelector(".under-way")?.textContent.endsWith("/s")`)
	p.agrees((*shownCluster).wrongImports)
	var answer struct{ Data []entry }
	ask(t, c.gateway.http+"/kamaitachi/api/data/v1/snapshot", `{"topic":"us_listed","ids":"operating_revenue,assets,equity","field":"assets","limit":10000}`, &answer)
	p.until(`[...document.querySelectorAll("tr[data-request]")].some(tr => tr.textContent.includes("us_listed"))`)
	if s := p.numbersAreAnswers(); len(s.Nodes) != 3 || len(s.Imports) != 1 {
		t.Errorf("the page shows %v and %v", s.Nodes, s.Imports)
	}
	p.do(evaluate(busy))
	p.agrees((*shownCluster).wrongRates)
	p.do(chromedp.Navigate(c.nodes[0].http + "/console/#/cluster"))
	p.do(chromedp.WaitVisible(".nodes li"))
	shown := p.numbersAreAnswers()
	if len(shown.Nodes) != 3 {
		t.Errorf("a node shows %v", shown.Nodes)
	}
	g := browse(t, c.gateway.http, "#/cluster")
	g.do(chromedp.WaitVisible(".nodes li"))
	if err := c.processes[2].cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	// The gateway asks the killed node nothing more, until its lease in etcd ends.
	g.do(chromedp.WaitVisible("tr[data-breaker]"))
	if s := g.numbersAreAnswers(); !slices.ContainsFunc(s.Breakers, func(row []string) bool { return row[2] == "OPEN" }) {
		t.Errorf("the circuit breakers of a gateway without a node are shown as %v", s.Breakers)
	}
	p.do(chromedp.WaitVisible(".notice"))
	if got := value[string](p, `document.querySelector(".notice").textContent`); got != "1 of 3 nodes does not answer: "+c.nodes[2].native {
		t.Errorf("the page says %q", got)
	}
	p.accessible("a cluster without a node")
	var saved struct{ Code int }
	ask(t, c.gateway.http+"/data/v1/save?id=finance", `{"id":"us:AAPL","data":{"1798675200":[1]}}`, &saved)
	if saved.Code != 200 {
		t.Errorf("a write without a node is answered %d", saved.Code)
	}
	want := strconv.FormatFloat(shown.reports(t)+1, 'f', -1, 64)
	if got := p.becomes(`document.querySelector("[data-figure=Reports]").textContent.replaceAll(",", "")`, want); got != want {
		t.Errorf("after a write the page shows %s reports, want %s", got, want)
	}
	p.numbersAreAnswers()
}

func TestAGatewayShowsTheLossOfNodesAndOfTheMaster(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "3s")
	p := browse(t, c.gateway.http, "#/cluster")
	const nodesUp, stopped = `[data-figure="Nodes up"]`, "[data-figure=stopped]"
	kill := func(role string) {
		t.Helper()
		p.do(chromedp.WaitVisible(".nodes ." + role))
		address := value[string](p, `document.querySelector(".nodes .`+role+`").dataset.node`)
		_, port, _ := strings.Cut(address, ":")
		i := slices.IndexFunc(c.nodes[:], func(n node) bool { return strings.HasSuffix(n.http, ":"+port) })
		if err := c.processes[i].cmd.Process.Kill(); err != nil {
			t.Fatal(err)
		}
	}
	p.says(nodesUp, "3 of 3")
	kill("master")
	p.until(`document.querySelector(".nodes .down")?.textContent.includes("its lease has expired")`)
	p.says(nodesUp+".bad", "2 of 3")
	p.says(stopped, "")
	kill("master")
	p.says(stopped, "No master, writes have stopped.")
	p.says(nodesUp+".bad", "1 of 3")
	p.accessible("a cluster without a master")
	kill("slave")
	p.says(stopped, "No node answers, reads and writes have stopped.")
	p.says("[data-figure=Reports]", "–")
	p.says(".cluster > .card", "")
	p.leave("status of 503")
}

// reports returns how many the page has shown.
func (s *shownCluster) reports(t *testing.T) float64 {
	t.Helper()
	n, err := strconv.ParseFloat(strings.ReplaceAll(s.Summary["Reports"], ",", ""), 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}
