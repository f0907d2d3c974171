//go:build linux

package fresh_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/need"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
)

// speedUp divides the waits of the rules. The timeouts of the nodes and feeders stay as they are,
// so a greater factor would fire alerts during an ordinary restart.
const speedUp = 3

// durations matches the waits, intervals and ranges of a file of Prometheus.
var durations = regexp.MustCompile(`(for: |interval: |\[)(\d+[smh])\b`)

func shortened(t *testing.T, text string) string {
	return durations.ReplaceAllStringFunc(text, func(match string) string {
		parts := durations.FindStringSubmatch(match)
		d, err := time.ParseDuration(parts[2])
		must(t, err)
		return fmt.Sprintf("%s%dms", parts[1], d.Milliseconds()/speedUp)
	})
}

// prometheus is a server with the shipped rules.
type prometheus struct {
	address string
	log     func() string
}

// startPrometheus runs the server as a process of a layout. jobs are the items of scrape_configs.
func startPrometheus(l *layout, jobs string) *prometheus {
	const name = "prometheus"
	for file, text := range map[string]string{
		"alerts.yml":     readFile(l.t, "../../../../deploy/prometheus/alerts.yml"),
		"prometheus.yml": "global: {scrape_interval: 10s}\nrule_files: [alerts.yml]\nscrape_configs:\n" + jobs,
	} {
		must(l.t, os.WriteFile(filepath.Join(l.dir, file), []byte(shortened(l.t, text)), 0o600))
	}
	p := &prometheus{address: "127.0.0.1:" + testport.Port(l.t), log: func() string { return l.log(name) }}
	l.processes[name] = &process{line: fmt.Sprintf("exec %q --config.file=prometheus.yml --storage.tsdb.path=tsdb --web.listen-address=%s",
		need.Program(l.t, name), p.address)}
	l.start(name)
	l.t.Cleanup(func() { l.kill(name) })
	eventually(l.t, startWithin, "Prometheus responds", func() error { return p.get("query", url.Values{"query": {"1"}}, new(any)) })
	return p
}

// get decodes the data of a response of the API.
func (p *prometheus) get(path string, parameters url.Values, data any) error {
	client := http.Client{Timeout: recoverWithin}
	response, err := client.Get("http://" + p.address + "/api/v1/" + path + "?" + parameters.Encode())
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s %v: %s: %s", path, parameters, response.Status, text)
	}
	return json.Unmarshal(text, &struct{ Data any }{data})
}

// sample is an element of the result of a query. Value has its time, and its number as text.
type sample struct {
	Metric map[string]string
	Value  [2]any
}

func (p *prometheus) query(t *testing.T, expression string) []sample {
	t.Helper()
	var data struct{ Result []sample }
	must(t, p.get("query", url.Values{"query": {expression}}, &data))
	return data.Result
}

// alert is an alert that is pending or firing.
type alert struct {
	Labels      map[string]string
	Annotations struct{ Summary string }
	State       string
}

func (p *prometheus) alerts(t *testing.T) []alert {
	t.Helper()
	var data struct{ Alerts []alert }
	must(t, p.get("alerts", nil, &data))
	return data.Alerts
}

// firedSince returns the labels of all alerts that have fired since a time, however briefly.
func (p *prometheus) firedSince(t *testing.T, since time.Time) (fired []map[string]string) {
	t.Helper()
	for _, s := range p.query(t, fmt.Sprintf(`last_over_time(ALERTS{alertstate="firing"}[%dms])`, time.Since(since).Milliseconds()+1)) {
		fired = append(fired, s.Metric)
	}
	return fired
}

// checkRules fails if a rule or a template has ever failed, which would have silenced its alert.
func (p *prometheus) checkRules(t *testing.T) {
	for line := range strings.Lines(p.log()) {
		if strings.Contains(line, `component="rule manager"`) && !strings.Contains(strings.ToLower(line), "level=info") {
			t.Errorf("Prometheus has logged: %s", line)
		}
	}
}
