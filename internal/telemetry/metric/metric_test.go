package metric

import (
	"flag"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/docsection"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var update = flag.Bool("update", false, "write docs/reference/metrics.md")

const page = "../../../docs/reference/metrics.md"

// documented returns the tables of docs/reference/metrics.md.
func documented() string {
	var b strings.Builder
	b.WriteString("| metric | type | meaning | in `/stats` |\n| --- | --- | --- | --- |\n")
	for i := range declared {
		m := &declared[i]
		name, kind := m.Name, "gauge"
		if name == "" {
			name = m.Stat
		}
		name = "`" + Prefix + name
		switch {
		case m.Value != "":
			name += fmt.Sprintf("{%s=%q}", m.Label, m.Value)
		case m.Label != "":
			name += "{" + m.Label + "}"
		}
		if name += "`"; m.Hidden {
			name = ""
		}
		if m.Kind == Counter {
			kind = "counter"
		}
		fmt.Fprintf(&b, "| %s | %s | %s | `%s` |\n", name, kind, m.Help, m.Stat)
	}
	return b.String()
}

// TestDocumentedMetrics compares docs/reference/metrics.md with the table; -update writes it.
func TestDocumentedMetrics(t *testing.T) {
	table := docsection.Sections{"metrics": documented()}
	if err := table.Check(page, "go test ./internal/telemetry/metric -update", *update); err != nil {
		t.Error(err)
	}
}

// every returns a stat of each metric of the table, as a node and a gateway give them.
func every() (stats protocol.StatList) {
	for i := range declared {
		name := strings.Replace(declared[i].Stat, "*", "snapshot", 1)
		stats = append(stats, protocol.Stat{Name: name, Number: 1}, protocol.Stat{Name: OfGateway + name, Number: 1})
	}
	return append(stats, protocol.Stat{Name: "role", Text: "a \"master\"\nof\\ two"})
}

func TestMetricsPassPromtool(t *testing.T) {
	promtool := need.Program(t, "promtool")
	h := &Histogram{}
	h.Observe(70*time.Microsecond, 3)
	h.Observe(time.Minute, 1)
	for _, gateway := range []bool{false, true} {
		var text strings.Builder
		if err := Write(&text, every(), gateway, []Timed{{"http", "snapshot", "success", h}}); err != nil {
			t.Fatal(err)
		}
		check := exec.Command(promtool, "check", "metrics")
		check.Stdin = strings.NewReader(text.String())
		if out, err := check.CombinedOutput(); err != nil || len(out) > 0 {
			t.Errorf("gateway %t: promtool: %v\n%s", gateway, err, out)
		}
	}
}

func TestGatewayWritesItsOwnNumbersOnly(t *testing.T) {
	stats := protocol.StatList{{Name: "role", Text: "gateway"}, {Name: "subjects", Number: 7}, {Name: "connections", Number: 8},
		{Name: "gateway_connections", Number: 9}, {Name: "nodes_up", Number: 2}}
	var text strings.Builder
	if err := Write(&text, stats, true, nil); err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]bool{"kamaitachi_subjects 7": false, "kamaitachi_connections 8": false,
		"kamaitachi_gateway_connections 9": true, "kamaitachi_gateway_nodes_up 2": true, `kamaitachi_info{role="gateway"} 1`: true} {
		if strings.Contains(text.String(), "\n"+line+"\n") != want {
			t.Errorf("%s: want %t in\n%s", line, want, text.String())
		}
	}
}

func TestHistogramCountsByBucket(t *testing.T) {
	h := &Histogram{}
	h.Observe(50*time.Microsecond, 2) // a bound belongs to its bucket
	h.Observe(51*time.Microsecond, 1)
	h.Observe(11*time.Second, 1)
	p := h.proto()
	if p.Bucket[0].GetCumulativeCount() != 2 || p.Bucket[1].GetCumulativeCount() != 3 || p.GetSampleCount() != 4 || h.Count() != 4 {
		t.Errorf("%v", p)
	}
	if want := 11.000151; p.GetSampleSum() != want {
		t.Errorf("the sum is %v, want %v", p.GetSampleSum(), want)
	}
}
