package e2e_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/livefile"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// flipInLargest changes a bit in the middle of the largest of some files in place, and returns its
// path; "" if the node is replacing the file.
func flipInLargest(t *testing.T, patterns ...string) string {
	t.Helper()
	path, most := "", int64(0)
	for _, pattern := range patterns {
		paths, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range paths {
			if info, err := os.Stat(p); err == nil && info.Size() > most {
				path, most = p, info.Size()
			}
		}
	}
	flip := func(b []byte) []byte {
		at := len(b) / 2
		if strings.HasSuffix(path, ".log") {
			at = min(at, 200) // most of a segment is zeros
		}
		b[at] ^= 1
		return b
	}
	if !livefile.Damage(t, path, flip) {
		return ""
	}
	return path
}

// figure returns a number of /stats; -1 = the node does not say.
func figure(n *clustertest.Node, name string) float64 {
	if number, ok := n.Stats()[name].(float64); ok {
		return number
	}
	return -1
}

// A bit flips in a file that nobody reads, of a node that runs: in its data, in its log, in its
// snapshot. The node finds it and is whole again without a restart.
func TestClusterMendsAFlippedBitWhileItRuns(t *testing.T) {
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{Args: []string{
		"-set", "disk.scrub_every=300ms", "-set", "disk.scrub_rate=1GiB", "-set", "cluster.snapshot_entries=10"}})
	must(t, "import", "-addr", c.Master().Native, market(t, 300))
	c.Level()
	n := c.Slaves()[0]
	if status := n.Stop(); status != 0 { // so that all is in data files
		t.Fatalf("it ends with status %d", status)
	}
	n.Start()
	c.AwaitReady()
	sdk := c.Client()
	for i := range 20 {
		put(t, sdk, "written", float64(i))
	}
	c.Within("it has a snapshot", func() bool { return figure(n, "snapshot_index") > 0 })

	path := ""
	named := func() bool { return path != "" && n.Said(filepath.Base(path)) > 0 }
	noticed := func() bool { return figure(n, "scrub_found") != 0 || figure(n, "data_replaced") != 0 || named() }
	c.Within("its data are replaced", func() bool {
		if _, err := os.Stat(path); err != nil && !noticed() { // the file was merged into another one before it was read
			path = flipInLargest(t, filepath.Join(n.Dir, "*.sst"), filepath.Join(n.Dir, "store-*", "*.sst"))
		}
		return figure(n, "data_replaced") >= 1 && figure(n, "damaged") == 0
	})
	c.Within("its log names "+path, named) // lines are written from a queue
	for _, pattern := range []string{"raft/log/*.log", "raft/snapshots/*/state.bin", "raft/state.a"} {
		calm(c, n)
		found, path := figure(n, "scrub_found"), ""
		c.Within(pattern+" is found", func() bool {
			if _, err := os.Stat(path); err != nil { // a newer snapshot or segment may have replaced it before it was read
				path = flipInLargest(t, filepath.Join(n.Dir, pattern))
			}
			return figure(n, "scrub_found") > found
		})
	}
	calm(c, n)
	put(t, sdk, "written", 1)
	c.Level()
	sameRows(t, c)
}

// calm waits until a node has read all its files twice and found nothing.
func calm(c *clustertest.Cluster, n *clustertest.Node) {
	found, since := -1.0, 0.0
	c.Within("two rounds without damage", func() bool {
		if now := figure(n, "scrub_found"); now != found {
			found, since = now, figure(n, "scrub_rounds")
		}
		return figure(n, "scrub_rounds") > since+2
	})
}

// sameRows stops all nodes and checks that their files are whole and their rows equal.
func sameRows(t *testing.T, c *clustertest.Cluster) {
	t.Helper()
	hashes := map[string]string{}
	for _, n := range c.Nodes {
		if status := n.Stop(); status != 0 {
			t.Errorf("%s ends with status %d", n.Name, status)
		}
		must(t, "verify", "-db", n.Dir)
		report, err := store.Verify(n.Dir, "raft")
		if err != nil {
			t.Errorf("%s: %v", n.Name, err)
		}
		hashes[report.RowHash] = n.Name
	}
	if len(hashes) != 1 {
		t.Errorf("the rows differ: %v", hashes)
	}
}

// Somebody has changed a row in the files of one of three nodes, and their checksums too. The node
// is found, answers no queries, and has the rows of the others afterwards.
func TestNodeWithDifferentRowsStopsAnsweringAndIsMended(t *testing.T) {
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{Args: []string{"-set", "cluster.compare_every=100ms"}})
	put(t, c.Client(), "33:00000001", 1)
	c.Level()
	n := c.Slaves()[0]
	if status := n.Stop(); status != 0 {
		t.Fatalf("it ends with status %d", status)
	}
	changeRow(t, n.Dir)
	n.Start()
	c.Within("it says why it answers no queries", func() bool {
		status, body := n.Get("/readyz?verbose")
		return status == http.StatusServiceUnavailable && strings.Contains(body, "its rows differ from those of the other nodes")
	})
	c.Within("it has copied the rows of the others", func() bool { return figure(n, "data_replaced") == 1 && n.Ready() })
	c.Within("the log of the master names it", func() bool {
		return c.Master().Said("the rows of a node differ from those of the majority") > 0
	})
	put(t, c.Client(), "33:00000002", 1)
	c.Level()
	sameRows(t, c)
}

// changeRow adds a row to the store of a stopped node.
func changeRow(t *testing.T, dir string) {
	t.Helper()
	s, err := store.Open(dir, store.Options{})
	if err != nil {
		t.Fatal(err)
	}
	b := s.NewBatch()
	b.PutRow(1, &protocol.Report{Subject: "33:00000001", Type: "0408", ReportDate: 86_400, Values: []float64{666}})
	if err := b.Commit(s.Applied(), true); err != nil {
		t.Fatal(err)
	}
	if err := b.Close(); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}
