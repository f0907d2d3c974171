// Package scaleout_test runs four shards as users do: within a memory limit, from damaged
// checkpoints, and in the demo.
package scaleout_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/internal/term/child"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var (
	subjects = flag.Int("subjects", 300, "of the daily table")
	days     = flag.Int("days", 1000, "of the daily table")
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func sets(pairs ...string) (args []string) {
	for _, pair := range pairs {
		args = append(args, "-set", pair)
	}
	return args
}

func stat(n *clustertest.Node, name string) float64 {
	value, _ := n.Stats()[name].(float64)
	return value
}

// startShards starts a cluster in which node i holds shard i.
func startShards(t *testing.T, shards int, settings ...string) *clustertest.Cluster {
	c := clustertest.New(t, clustertest.Options{Nodes: shards, Args: sets(append(settings, "cluster.log=jetstream", "etcd.ttl=10s",
		fmt.Sprint("cluster.shards=", shards), "jetstream.servers="+natstest.Start(t, 1).URLs()[0], "jetstream.replicas=1",
		"jetstream.allow_unsafe=true")...)})
	for i, n := range c.Nodes {
		n.Args = sets(fmt.Sprint("cluster.shard=", i))
	}
	c.StartEtcd()
	start(c)
	return c
}

func start(c *clustertest.Cluster) {
	c.StartAll()
	c.AwaitReady()
	for _, n := range c.Nodes {
		c.Within(n.Name+" knows all shards", func() bool { s := n.Stats(); return s != nil && s["shard_min_readers"] != 0.0 })
	}
}

func load(t *testing.T, c *clustertest.Cluster, subjects, days int) {
	must(t, child.LoadSplitPrices(t.Context(), child.Options{Err: os.Stderr}, clustertest.Program(t), c.Nodes[0].Native, subjects, days, io.Discard))
	c.Level()
}

// readHistory runs screens whose windows cover all days. It returns their results, and how often
// the nodes looked for history outside the heap.
func readHistory(t *testing.T, c *clustertest.Cluster) (results []protocol.ScreenResult, cold float64) {
	count := func(sign float64) {
		for _, n := range c.Nodes {
			cold += sign * (stat(n, "block_cache_hits") + stat(n, "block_cache_misses") + stat(n, "disk_reads"))
		}
	}
	count(-1)
	sdk, dates := c.Client(), generator.TradingDays(*days)
	for i := len(dates) - 1; i >= 0; i -= 100 {
		var r protocol.ScreenResult
		must(t, sdk.Screen(t.Context(), &protocol.Screen{Table: child.PricesTable, At: protocol.At(dates[i]), Where: "pct(volume) > 0.2",
			Columns: []protocol.ScreenColumn{{As: "trend", Of: "close / mean(close, 100d)"}}, Limit: protocol.All}, &r))
		if len(r.Rows) == 0 {
			t.Fatalf("no rows on day %d", i)
		}
		r.Applied = 0
		results = append(results, r)
	}
	count(1)
	return results, cold
}

func TestFourShardsServeFromMemoryWhatOneNodeCannot(t *testing.T) {
	need.Program(t, "nats-server")
	one := clustertest.New(t, clustertest.Options{Nodes: 1, Alone: true})
	start(one)
	load(t, one, *subjects, *days)
	whole := stat(one.Nodes[0], "history_bytes")
	want, _ := readHistory(t, one)
	limit := fmt.Sprintf("memory.history=%.0f", 0.4*whole)

	one.Nodes[0].Stop()
	one.Nodes[0].Args = sets(limit)
	start(one)
	if _, cold := readHistory(t, one); cold == 0 {
		t.Fatal("one node serves everything from 40 % of the memory, so the test proves nothing")
	}
	one.Nodes[0].Kill()

	four := startShards(t, 4, limit)
	load(t, four, *subjects, *days)
	for _, when := range []string{"after the import", "after a restart"} {
		got, cold := readHistory(t, four)
		// Printed, missing values are equal, and others only if all their bits are.
		if same := fmt.Sprint(got) == fmt.Sprint(want); cold != 0 || !same {
			t.Errorf("%s: %v reads beyond memory; the results equal those of one node: %v", when, cold, same)
		}
		for _, n := range four.Nodes {
			t.Logf("%s, %s holds %.1f %% of %.0f bytes", when, n.Name, 100*stat(n, "history_bytes")/whole, whole)
		}
		if when == "after the import" {
			for _, n := range four.Nodes {
				n.Stop()
			}
			start(four)
		}
	}
}

// logObjects returns the path of the last write-ahead log of each checkpoint in dir, oldest first.
// Checkpoints of different indexes cannot share it.
func logObjects(dir string) (paths []string) {
	manifests, _ := filepath.Glob(filepath.Join(dir, "*", "shard-0-of-1", "*.json"))
	for _, name := range manifests {
		var m struct {
			Cluster string
			Files   []struct{ Name, SHA256 string }
		}
		text, _ := os.ReadFile(name) // it may just have been pruned
		_ = json.Unmarshal(text, &m)
		for _, f := range slices.Backward(m.Files) {
			if filepath.Ext(f.Name) == ".log" {
				paths = append(paths, filepath.Join(dir, m.Cluster, "files", "shard-0-of-1", f.SHA256))
				break
			}
		}
	}
	return paths
}

func TestAnEmptyNodeSkipsDamagedCheckpointsOrNamesThem(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c := startShards(t, 1, "checkpoint.location="+dir, "checkpoint.every=200ms")
	n, sdk := c.Nodes[0], c.Client()
	for i := range 3 {
		index, err := sdk.Put(t.Context(), &protocol.Put{IDs: []string{"1001"}, Reports: []protocol.Report{{Subject: fmt.Sprint("s", i), Values: []float64{1}}}})
		must(t, err)
		c.Within("a checkpoint", func() bool { return stat(n, "checkpoint_index") >= float64(index) })
	}
	logs := func() []string { return logObjects(dir) }
	c.Within("the log is trimmed", func() bool { return stat(n, "stream_first_index") > 1 && len(logs()) == 2 })
	var want, got protocol.ScreenResult
	must(t, sdk.Screen(t.Context(), &protocol.Screen{}, &want))
	restart := func(damaged ...string) {
		n.Kill()
		n.Wipe()
		for _, file := range damaged {
			must(t, os.Truncate(file, 10))
		}
		n.Launch()
	}
	newest := logs()[1]
	n.Args = sets("checkpoint.every=1h")
	restart(newest)
	n.AwaitListening()
	c.AwaitReady()
	must(t, c.Client().Screen(t.Context(), &protocol.Screen{}, &got, client.Linearizable()))
	if !reflect.DeepEqual(got.Rows, want.Rows) || len(got.Rows) != 3 || n.Said(newest) == 0 {
		t.Errorf("got %+v; the log names %s %d times", got, newest, n.Said(newest))
	}
	restart(logs()...)
	if n.Listens() || n.Status() != 1 || n.Said("no checkpoint of shard 0 can be loaded") == 0 {
		t.Error("a node without an intact checkpoint did not stop with that error")
	}
}

func TestShardedDemo(t *testing.T) {
	need.Program(t, "nats-server")
	cmd := exec.CommandContext(t.Context(), clustertest.Program(t), "demo", "-shards", "4")
	temporary := t.TempDir()
	cmd.Env = append(os.Environ(), "TMPDIR="+temporary)
	out, err := cmd.CombinedOutput()
	if left, _ := os.ReadDir(temporary); err != nil || strings.Count(string(out), "the same rows") != 2 || len(left) > 0 {
		t.Errorf("%v; it left %v:\n%s", err, left, out)
	}
}
