package e2e_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/store"
)

var oldProgram = flag.String("old", "", "the program of an older version; make upgrade builds it. Without it, the rolling upgrade starts from this version")

// Backups of older versions are restored into a new directory, and a node answers from it what the
// older version answered.
func TestBackupsOfOlderVersionsRestore(t *testing.T) {
	t.Parallel()
	backups, err := filepath.Glob(filepath.Join(formatsDir, "*", "backup.kama"))
	backups = slices.DeleteFunc(backups, func(b string) bool { // fixtures of one format have their own tests
		_, err := os.Stat(filepath.Join(filepath.Dir(b), "version.txt"))
		return err != nil
	})
	if err != nil || len(backups) < 2 {
		t.Fatalf("no backups of older versions are below %s (%v)", formatsDir, err)
	}
	for _, b := range backups {
		version := filepath.Dir(b)
		t.Run(filepath.Base(version), func(t *testing.T) {
			must(t, "verify", b)
			dir := filepath.Join(t.TempDir(), "db")
			must(t, "restore", "-db", dir, b)
			node := start(t, dir)
			compareWithOlder(t, version, node)
			compareImports(t, version, "lone-clean", node) // the node that made the backup
		})
	}
}

// A directory that a newer version has written is refused with a sentence that says so, and stays
// as it is. The mark is the first line of DURABLE, which every version since 89bf829 reads first.
func TestDowngradeIsRefused(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "db")
	node := start(t, dir)
	save(t, node.addrs["http"], `{"id":"acked:1","data":{"1672502400":[1]}}`)
	if status := node.stop(t); status != 0 {
		t.Fatalf("the node ends with status %d", status)
	}
	path := filepath.Join(dir, "DURABLE")
	text := string(read(t, path))
	own, newer := fmt.Sprintf("kamaitachi/%d\n", store.FormatVersion), fmt.Sprintf("kamaitachi/%d\n", store.FormatVersion+1)
	lines, _, found := strings.Cut(text, "crc32c ")
	if !found || !strings.HasPrefix(lines, own) {
		t.Fatalf("%s has the text %q", path, text)
	}
	lines = newer + strings.TrimPrefix(lines, own)
	sum := crc32.Checksum([]byte(lines), crc32.MakeTable(crc32.Castagnoli))
	if err := os.WriteFile(path, fmt.Appendf(nil, "%scrc32c %08x\n", lines, sum), 0o600); err != nil {
		t.Fatal(err)
	}
	before := must(t, "version") + listing(t, dir)
	for _, args := range [][]string{{"node", "-db", dir, "-set", "server.port=0", "-set", "server.native_port=0", "-set", "log.level=error"}, {"verify", "-db", dir}} {
		out, err := exec.Command(kamaitachi(t), args...).CombinedOutput()
		said := strings.TrimSpace(string(out))
		if err == nil || !strings.Contains(said, strings.TrimSpace(newer)) || !strings.Contains(said, "use the version that wrote it, or a newer one") ||
			strings.Contains(said, "\n") {
			t.Errorf("%s: %v, want one sentence about the version:\n%s", args[0], err, said)
		}
	}
	if after := must(t, "version") + listing(t, dir); after != before {
		t.Errorf("the directory was changed from\n%s\nto\n%s", before, after)
	}
}

// listing returns the names and sums of the files in a directory.
func listing(t *testing.T, dir string) string {
	t.Helper()
	var all strings.Builder
	paths, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		if filepath.Base(path) != "LOCK" {
			fmt.Fprintf(&all, "%s %08x\n", filepath.Base(path), crc32.ChecksumIEEE(read(t, path)))
		}
	}
	return all.String()
}

// startOldClients starts a gateway of each version, and the old SDK against the nodes and against
// each gateway. check waits until these and the old CLI have written and read at every address.
func startOldClients(t *testing.T, c *clustertest.Cluster) (check, stop func()) {
	t.Helper()
	if *oldProgram == "" {
		return func() {}, func() {}
	}
	if *oldSDK == "" {
		t.Fatal("-old needs -old-sdk; run make upgrade")
	}
	routes := map[string][]string{}
	for name, program := range map[string]string{"new-gateway": kamaitachi(t), "old-gateway": *oldProgram} {
		g := c.StartGatewayOf(program, name)
		c.Within(name+" is ready", g.Ready)
		routes[name] = []string{g.Native}
	}
	for _, n := range c.Nodes {
		routes["nodes"] = append(routes["nodes"], n.Native)
	}
	var clients []*sdkClient
	for name, addresses := range routes {
		clients = append(clients, startSDKClient(t, name, addresses...))
	}
	cli := &oldCLI{t: t, program: *oldProgram}
	check = func() {
		for _, s := range clients {
			s.progresses(t, c)
		}
		for _, addresses := range routes {
			for _, addr := range addresses {
				cli.works(addr)
			}
		}
	}
	return check, func() {
		for _, s := range clients {
			s.stop()
		}
	}
}

// The nodes of a cluster are upgraded one after the other, while clients of both versions write and
// read. Afterwards every node has every acknowledged write.
func TestRollingUpgradeLosesNothing(t *testing.T) {
	t.Parallel()
	c := clustertest.New(t, clustertest.Options{})
	for _, n := range c.Nodes {
		n.Program = *oldProgram
	}
	c.StartEtcd()
	c.StartAll()
	c.AwaitReady()
	checkOldClients, stopOldClients := startOldClients(t, c)
	checkOldClients()
	sdk := c.Client()
	put(t, sdk, "33:1", 1)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var writer sync.WaitGroup
	var acknowledged atomic.Int64
	writer.Go(func() {
		for i := 1; ctx.Err() == nil; i++ {
			if write(ctx, sdk, fmt.Sprint("up:", i), float64(i)) == nil {
				acknowledged.Store(int64(i))
			}
		}
	})
	last := c.Master()
	upgrade := func(n *clustertest.Node) {
		before := acknowledged.Load()
		if status := n.Stop(); status != 0 {
			t.Errorf("%s ends with status %d", n.Name, status)
		}
		n.Program = ""
		n.Start()
		c.Within(n.Name+" is ready", n.Ready)
		c.Within("writes go on", func() bool { return acknowledged.Load() > before+5 })
		checkOldClients()
		checkRulesForWrites(t, sdk)
	}
	for _, n := range c.Nodes {
		if n != last {
			upgrade(n)
		}
	}
	upgrade(last)
	stopOldClients()
	stop()
	writer.Wait()
	c.Level()
	count := acknowledged.Load()
	for _, n := range c.Nodes {
		for i := int64(1); i <= count; i += 1 + count/50 {
			if got, err := valueAt(t, t.Context(), sdk, n, fmt.Sprint("up:", i)); err != nil || got != float64(i) {
				t.Errorf("%s: write %d of %d is %v, %v", n.Name, i, count, got, err)
			}
		}
	}
	sameRows(t, c)
}

// checkRulesForWrites checks that the master follows the rules of the base level, which no step of
// an upgrade may suspend.
func checkRulesForWrites(t *testing.T, sdk *client.Client) {
	t.Helper()
	rows := []protocol.Report{{Subject: "twice", Values: []float64{1}}, {Subject: "twice", Values: []float64{2}}}
	if _, err := sdk.Put(t.Context(), &protocol.Put{Reports: rows}); !errors.Is(err, protocol.ErrBadRequest) {
		t.Errorf("a write of two different rows for one report: %v", err)
	}
}

// A master of this version takes every write of the base level while an old member is down. Nodes
// of the previous release apply its entries, and as master pass them on.
func TestMastersOfBothVersionsTakeTurns(t *testing.T) {
	if *oldProgram == "" {
		t.Skip("needs the program of an older version; run make upgrade")
	}
	t.Parallel()
	c := clustertest.New(t, clustertest.Options{})
	for _, n := range c.Nodes {
		n.Program = *oldProgram
	}
	c.StartEtcd()
	c.StartAll()
	c.AwaitReady()
	preferred, absent := c.Nodes[0], c.Nodes[2]
	c.Within("the first node leads", func() bool { return c.Master() == preferred })
	absent.Kill()
	preferred.Stop()
	preferred.Program = ""
	preferred.Start()
	c.Within("the upgraded node leads", func() bool { return preferred.Ready() && c.Master() == preferred })
	id := importRows(t, undoFirst, "-addr", preferred.Native)
	must(t, "catalog", "set", "-addr", preferred.Native, "-table", "finance", "-overdue", "2y")

	preferred.Stop()
	absent.Start()
	c.AwaitReady()
	sees(t, c.Client(), absent, put(t, c.Client(), "after", 2), "after", 2)

	preferred.Start()
	c.Within("the upgraded node leads again", func() bool { return preferred.Ready() && c.Master() == preferred })
	must(t, "import", "-addr", c.Master().Native, "-undo", id, "-yes")
	c.Level()
	sameRows(t, c)
}

// A node that joins after the master has truncated its log receives a snapshot. It must install one
// of the other version, and continue with the log.
func TestSnapshotsPassBetweenVersions(t *testing.T) {
	if *oldProgram == "" {
		t.Skip("needs the program of an older version; run make upgrade")
	}
	for name, old := range map[string]int{"old to new": 0, "new to old": 1} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const trailing = 16
			c := clustertest.New(t, clustertest.Options{Nodes: 2, Expect: 1,
				Args: []string{"-set", "cluster.snapshot_entries=10", "-set", fmt.Sprint("cluster.trailing_entries=", trailing)}})
			c.Nodes[old].Program = *oldProgram
			if old == 1 { // A new cluster with a new write level would not admit the previous release.
				c.Nodes[0].Args = append(c.Nodes[0].Args, "-set", "cluster.hold_release="+string(upgradehold.Previous))
			}
			master, joiner := c.Nodes[0], c.Nodes[1]
			c.StartEtcd()
			master.Start()
			c.AwaitReady()
			must(t, "import", "-addr", master.Native, market(t, 50))
			sdk, loaded := c.Client(), master.Applied()
			c.Within("a snapshot replaces the beginning of the log", func() bool {
				put(t, sdk, "filler", 1)
				index, _ := master.Stats()["snapshot_index"].(float64)
				return uint64(index) > loaded+3*trailing
			})

			joiner.Start()
			c.AwaitReady()
			if _, err := os.Stat(filepath.Join(joiner.Dir, "ACTIVE")); err != nil {
				t.Errorf("the node that joined has not installed a snapshot: %v", err)
			}
			sees(t, c.Client(), joiner, put(t, sdk, "after", 2), "after", 2)
			c.Level()
			for _, command := range [][]string{{"query", "tables"}, {"query", "subjects", "-limit", "10000"}} {
				if must(t, append(command, "-addr", joiner.Native)...) != must(t, append(command, "-addr", master.Native)...) {
					t.Errorf("%s differs between the nodes", strings.Join(command, " "))
				}
			}
			sameRows(t, c)
		})
	}
}
