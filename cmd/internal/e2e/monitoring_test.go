package e2e_test

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// TestAlertsAndDashboardUseMetricsThatExist lets a real Prometheus scrape a node and a gateway, and
// asks it for every metric and expression of deploy.
func TestAlertsAndDashboardUseMetricsThatExist(t *testing.T) {
	t.Parallel()
	program := need.Program(t, "prometheus")
	alerts, dashboard := readText(t, "../../../deploy/prometheus/alerts.yml"), readText(t, "../../../deploy/grafana/kamaitachi.json")
	c := clustertest.Start(t, clustertest.Options{Nodes: 1})
	g := launchGateway(t, c.Etcd(), "")
	g.within("the gateway is ready", g.ready)
	put(t, c.Client(), "33:300001", 1)
	if _, err := c.Client().Feed(t.Context(), &protocol.FeedWrite{Name: "pg", Cursor: "1"}); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	config := fmt.Sprintf("global: {scrape_interval: 500ms}\nrule_files: [alerts.yml]\nscrape_configs:\n"+
		"  - job_name: kamaitachi\n    static_configs:\n      - targets: [%q, %q]\n", c.Master().HTTP, g.http)
	for name, text := range map[string]string{"prometheus.yml": config, "alerts.yml": alerts} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	p := &prometheus{t: t, addr: startPrometheus(t, program, dir)}
	c.Within("both are scraped", func() bool { return p.count(`up{job="kamaitachi"} == 1`) == 2 })

	var board struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	if err := json.Unmarshal([]byte(dashboard), &board); err != nil {
		t.Fatal(err)
	}
	fill := strings.NewReplacer("$__rate_interval", "1m", "$__range", "1h", "$instance", ".*")
	all := alerts
	for _, panel := range board.Panels {
		for _, target := range panel.Targets {
			expr := fill.Replace(target.Expr)
			all += "\n" + expr
			p.count(expr)
		}
	}
	names := regexp.MustCompile(`\b(?:kamaitachi|process|go)_[a-z_]+\b`).FindAllString(all, -1)
	slices.Sort(names)
	// The tests in jetstream/ and fresh/, and TestNodeAndGatewaySpeakTLS, look for these.
	elsewhere := regexp.MustCompile(`^kamaitachi_(stream_|shard|checkpoint_|certificate_|feeder_|table_late$|table_updates_)`)
	for _, name := range slices.Compact(names) {
		if p.count(name) == 0 && !elsewhere.MatchString(name) {
			t.Errorf("alerts or dashboard ask for %s, which neither a node nor a gateway has", name)
		}
	}
}

func readText(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// startPrometheus starts the program over dir and returns its address.
func startPrometheus(t *testing.T, program, dir string) (addr string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr = l.Addr().String()
	l.Close() // Prometheus does not tell which port it got
	cmd := exec.Command(program, "--config.file="+filepath.Join(dir, "prometheus.yml"), "--storage.tsdb.path="+filepath.Join(dir, "data"),
		"--web.listen-address="+addr)
	var said strings.Builder
	cmd.Stderr = &said
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
		if t.Failed() {
			t.Logf("prometheus:\n%s", said.String())
		}
	})
	return addr
}

// prometheus is a server that is asked for expressions.
type prometheus struct {
	t    *testing.T
	addr string
}

// count returns how many series an expression has. An expression that is refused fails the test; a
// server that does not answer yet has none.
func (p *prometheus) count(expr string) int {
	p.t.Helper()
	client := http.Client{Timeout: 10 * time.Second}
	r, err := client.Get("http://" + p.addr + "/api/v1/query?query=" + url.QueryEscape(expr))
	if err != nil {
		return 0
	}
	defer r.Body.Close()
	var answer struct {
		Status, Error string
		Data          struct{ Result []json.RawMessage }
	}
	if err := json.NewDecoder(r.Body).Decode(&answer); err != nil && r.StatusCode == http.StatusServiceUnavailable {
		return 0
	} else if err != nil || answer.Status != "success" {
		p.t.Errorf("%s: %s %v", expr, answer.Error, err)
	}
	return len(answer.Data.Result)
}
