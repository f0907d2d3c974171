package e2e_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/server/store"
)

func awaitPurged(c *clustertest.Cluster, values float64) {
	c.Within(fmt.Sprint("the nodes have purged all but ", values, " values"), func() bool {
		sum := 0.0
		for _, n := range c.Nodes {
			stats := n.Stats()
			if left, _ := stats["unpurged_series"].(float64); left > 0 {
				return false
			}
			have, _ := stats["values"].(float64)
			sum += have
		}
		return sum == values
	})
}

// A killed node, and one that restores its backup, continue its purge and keep its imports.
func TestStoreFormat3Opens(t *testing.T) {
	t.Parallel()
	formats := filepath.Join(formatsDir, "store-format-3")
	c := clustertest.New(t, clustertest.Options{Nodes: 2, Alone: true})
	c.Nodes[0].Dir = unpack(t, formats, "lone-killed")
	c.StartAll()
	c.AwaitReady()
	must(t, "restore", "-addr", c.Nodes[1].Native, filepath.Join(formats, "backup.kama"))
	for _, n := range c.Nodes {
		if _, row := n.Get("/data/v1/get/s1?table=px"); !strings.Contains(row, "[null,2]") {
			t.Errorf("a report with a deleted value: %s", row)
		}
		importOften(t, 1, "-addr", n.Native)
		if list := must(t, "import", "-list", "-addr", n.Native); strings.Count(list, "\n") != 17 || !strings.Contains(list, "2000 reports") {
			t.Errorf("the imports:\n%s", list)
		}
	}
	awaitPurged(c, 2*2_001)
}

// importOften imports one report into the table busy, again and again.
func importOften(t *testing.T, times int, where ...string) {
	for i := range times {
		must(t, append([]string{"import", writeRows(t, fmt.Sprintln("subject,report_date,x\ns1,2024-03-31,", i)), "-create", "-table", "busy"}, where...)...)
	}
}

func TestOfflineImportsAreKeptForEachTable(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	must(t, "import", writeRows(t, "subject,report_date,x\ns1,2024-03-31,1\n"), "-create", "-table", "quiet", "-db", dir)
	importOften(t, 17, "-db", dir)
	if list := must(t, "import", "-list", "-db", dir); strings.Count(list, "\n") != 17 {
		t.Errorf("the imports:\n%s", list)
	}
}

const largeReports = 40_000

// importLarge imports enough reports, of three values, for steps. It returns the id of the import.
func importLarge(t *testing.T, table, addr string) string {
	rows := []byte("subject,report_date,a,b,c\n")
	for i := range largeReports {
		rows = fmt.Appendf(rows, "s%d,%d-12-31,1,2,3\n", i/100, 1920+i%100)
	}
	_, id, _ := strings.Cut(must(t, "import", writeRows(t, string(rows)), "-create", "-table", table, "-placement", "split", "-addr", addr), "-undo ")
	return id[:32]
}

func TestStepsInClusters(t *testing.T) {
	t.Parallel()
	t.Run("raft", func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{})
		stepsInCluster(t, c, 3, func() string { c.AwaitReady(); return c.Master().Native })
	})
	t.Run("shards", func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{Nodes: 4})
		c.Shard(2, natstest.Start(t, 1).URLs()[0])
		stepsInCluster(t, c, 2, func() string { c.AwaitShards(2); return c.Nodes[0].Native })
	})
}

// stepsInCluster needs the number of copies of a split table. ready returns where to write.
func stepsInCluster(t *testing.T, c *clustertest.Cluster, copies int, ready func() string) {
	c.StartEtcd()
	c.StartAll()
	addr, busy := ready(), len(c.Nodes)
	drop := func(indicator string) {
		if out := must(t, "delete", "-yes", "-table", "px", "-indicator", indicator, "-addr", addr); strings.Count(out, fmt.Sprint(largeReports)) != 2 {
			t.Errorf("deleting %s:\n%s", indicator, out)
		}
	}
	importLarge(t, "px", addr)
	drop("a")
	id := importLarge(t, "other", addr)
	importOften(t, 17, "-addr", addr)
	drop("b")
	file := filepath.Join(t.TempDir(), "backup.kama")
	must(t, "backup", "-addr", addr, file)
	must(t, "restore", "-addr", addr, "-force", file)
	c.Nodes[1].Kill()
	c.Nodes[1].Start()
	if out := must(t, "import", "-undo", id, "-yes", "-addr", ready()); !strings.Contains(out, fmt.Sprint("removed ", largeReports)) {
		t.Errorf("the undo:\n%s", out)
	}
	awaitPurged(c, float64(copies*largeReports+busy))
	var hashes []string
	for _, n := range []*clustertest.Node{c.Nodes[0], c.Nodes[2]} {
		n.Stop()
		report, err := store.Verify(n.Dir)
		if hashes = append(hashes, report.RowHash); err != nil || report.RowHash != hashes[0] {
			t.Errorf("the rows of two replicas: %v, %v", hashes, err)
		}
	}
}
