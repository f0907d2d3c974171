package e2e_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/clusterview"
	"github.com/kamaitachi/kamaitachi/internal/base/wallclock"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

func TestStatusNamesTheNodeWithAWrongClock(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	c := clustertest.New(t, clustertest.Options{Fixed: true, Program: clustertest.Tagged(t, "crashpoints")})
	for _, n := range c.Nodes {
		n.Env = []string{wallclock.EnvFile + "=" + write(n.Name, "0")}
	}
	c.StartAll()
	c.AwaitReady()
	master, wrong := c.Master().Native, c.Slaves()[0]
	must(t, "import", write("px.csv", "subject,report_date,close\na,2024-01-08,1\n"), "-create", "-table", "px", "-cadence", "day", "-addr", master)
	calendar := "tables:\n  px:\n    calendars:\n      always: {zone: UTC, weekdays: mon-sun, every: 30m}\n"
	must(t, "catalog", "apply", write("catalog.yaml", calendar), "-addr", master)
	c.Level()
	if out := must(t, "status", "-addr", master); strings.Contains(out, "clock") || strings.Contains(out, "delayed") || !strings.Contains(out, "skew     relative to") {
		t.Errorf("a healthy cluster:\n%s", out)
	}

	write(wrong.Name, "3600")
	c.Within("the node takes the prices for late", func() bool { return wrong.Stats()["table_delayed_px"] == 1.0 })
	for _, addr := range []string{master, c.StartGateway().Native} {
		var v clusterview.View
		if err := json.Unmarshal([]byte(must(t, "status", "-o", "json", "-addr", addr)), &v); err != nil {
			t.Fatal(err)
		}
		name := v.Node(wrong.ID()).Name
		if len(v.Delayed) != 1 || strings.Join(v.Delayed[0].Nodes, ",") != name || v.Clocks == nil || len(v.Clocks.Warnings) != 1 {
			t.Fatalf("through %s: the delays are %+v, and the clocks %+v", addr, v.Delayed, v.Clocks)
		}
		for _, n := range v.Nodes {
			if n.SkewSeconds == nil || (*n.SkewSeconds > 3590) != (n.Name == name) {
				t.Errorf("through %s: the skew of %+v is wrong", addr, n)
			}
		}
		out := must(t, "status", "-addr", addr)
		wants := []string{"on " + name + " (data_late)", name + " +", "the clock of " + name + " is", "ahead of the clocks of most nodes; run chrony"}
		for _, want := range wants {
			if !strings.Contains(out, want) {
				t.Errorf("through %s: want %q in:\n%s", addr, want, out)
			}
		}
	}
}
