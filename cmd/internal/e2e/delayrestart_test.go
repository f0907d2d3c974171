package e2e_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
)

// deadPrices is a cluster whose table px expects a change each second, and gets none.
type deadPrices struct {
	*clustertest.Cluster
	t      *testing.T
	header string // Kamaitachi-Delayed, which has the time of the last change
}

// stopPrices writes one price, and waits until all nodes report the delay.
func stopPrices(t *testing.T, c *clustertest.Cluster, settings string) *deadPrices {
	dir, addr := t.TempDir(), c.Nodes[0].Native
	for name, text := range map[string]string{
		"catalog.yaml": "tables:\n  px:\n    cadence: day\n" + settings + "    indicators:\n      close: {}\n" +
			"    calendars:\n      always: {zone: UTC, weekdays: mon-sun, every: 1s}\n",
		"px.csv": "subject,report_date,close\na,2024-01-08,1\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	must(t, "catalog", "apply", "-yes", filepath.Join(dir, "catalog.yaml"), "-addr", addr)
	must(t, "import", filepath.Join(dir, "px.csv"), "-table", "px", "-addr", addr)
	d := &deadPrices{Cluster: c, t: t}
	c.Within("a node has the change", func() bool {
		for _, n := range c.Nodes {
			if changed, ok := n.Stats()["table_last_change_px"].(float64); ok {
				d.header = fmt.Sprintf("data_late; since=%.0f", changed)
			}
		}
		return d.header != ""
	})
	for _, n := range c.Nodes {
		c.Within(n.Name+" reports the delay", func() bool { return d.firstHeader(n.HTTP) == d.header })
	}
	return d
}

// firstHeader reads px without a pause, and returns the header of the first response with data.
func (d *deadPrices) firstHeader(addr string) (header string) {
	const attemptsPerPause = 50
	d.Within(addr+" serves px", func() bool {
		for range attemptsPerPause {
			response, err := http.Post("http://"+addr+"/api/v2/snapshot", "application/json",
				strings.NewReader(`{"table":"px","ids":"close","subjects":"a"}`))
			if err != nil {
				return false
			}
			response.Body.Close()
			if response.StatusCode == http.StatusOK {
				header = response.Header.Get("Kamaitachi-Delayed")
				return true
			}
		}
		return false
	})
	return header
}

func (d *deadPrices) stillDelayed(when, addr string) {
	d.t.Helper()
	if got := d.firstHeader(addr); got != d.header {
		d.t.Errorf("%s: the first response has the delay %q, want %q", when, got, d.header)
	}
}

// restart starts a node again after a kill, and after a clean stop.
func (d *deadPrices) restart(n *clustertest.Node) {
	d.t.Helper()
	n.Kill()
	n.Launch()
	d.stillDelayed(n.Name+" after a kill", n.HTTP)
	n.Stop()
	n.Launch()
	d.stillDelayed(n.Name+" after a stop", n.HTTP)
	n.AwaitListening()
}

func TestARestartKeepsADelay(t *testing.T) {
	t.Parallel()
	t.Run("standalone", func(t *testing.T) {
		t.Parallel()
		c := clustertest.New(t, clustertest.Options{Nodes: 1, Alone: true})
		c.StartAll()
		c.AwaitReady()
		d, n := stopPrices(t, c, ""), c.Nodes[0]
		d.restart(n)
		backup := filepath.Join(t.TempDir(), "px.kama")
		must(t, "backup", "-addr", n.Native, backup)
		must(t, "restore", "-force", "-addr", n.Native, backup)
		if got := d.firstHeader(n.HTTP); got == d.header {
			t.Errorf("a restored backup keeps the delay %q", got)
		}
	})
	const trailing = 16
	for name, args := range map[string][]string{
		"log":      nil,
		"snapshot": {"-set", "cluster.snapshot_entries=10", "-set", fmt.Sprint("cluster.trailing_entries=", trailing)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := clustertest.Start(t, clustertest.Options{Args: args})
			d := stopPrices(t, c, "")
			d.restart(c.Master())
			sdk, changed := c.Client(), c.Level()
			c.Within("a snapshot has the change", func() bool {
				put(t, sdk, "filler", 1)
				index, _ := c.Master().Stats()["snapshot_index"].(float64)
				return args == nil || uint64(index) > changed+3*trailing
			})
			added := c.Add()
			added.Start()
			d.stillDelayed("a new node", added.HTTP)
			if _, err := os.Stat(filepath.Join(added.Dir, "ACTIVE")); (err == nil) != (args != nil) {
				t.Errorf("the new node has not caught up from the %s: %v", name, err)
			}
		})
	}
	t.Run("gateway", func(t *testing.T) {
		t.Parallel()
		c := clustertest.Start(t, clustertest.Options{Nodes: 1})
		d, n := stopPrices(t, c, ""), c.Nodes[0]
		g := c.StartGateway()
		d.stillDelayed("a new gateway", g.HTTP)
		n.Kill()
		n.Launch()
		d.stillDelayed("the gateway of a restarted node", g.HTTP)
	})
	t.Run("shards", func(t *testing.T) {
		t.Parallel()
		c := clustertest.New(t, clustertest.Options{Nodes: 2})
		c.Shard(2, natstest.Start(t, 1).URLs()[0])
		c.StartEtcd()
		c.StartAll()
		c.AwaitShards(1)
		d := stopPrices(t, c, "    placement: split\n")
		for _, n := range c.Nodes {
			d.restart(n)
		}
		for _, n := range c.Nodes {
			n.Stop()
		}
		c.StartAll()
		for _, n := range c.Nodes {
			d.stillDelayed(n.Name+" after a stop of all shards", n.HTTP)
		}
	})
}

// The fixture has a calendar that expects a change each second.
func TestStoredChangeTimesOpen(t *testing.T) {
	t.Parallel()
	fixture := filepath.Join(formatsDir, "change-times")
	want, err := os.ReadFile(filepath.Join(fixture, "delay.txt"))
	if err != nil {
		t.Fatal(err)
	}
	killed := start(t, unpack(t, fixture, "lone-killed"))
	if got := must(t, "status", "-addr", killed.addrs["native"]); len(want) == 0 || !strings.Contains(got, string(want)) {
		t.Errorf("want %q in:\n%s", want, got)
	}
}
