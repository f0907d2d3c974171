// Package reshard_test moves data between the logs and between numbers of shards, by backup and
// restore, with real nodes and NATS servers.
package reshard_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

const subjects = 60

var theImport = protocol.ImportID{1}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// run runs the program, and checks its exit status and that its output has a text.
func run(t *testing.T, status int, text string, args ...string) string {
	t.Helper()
	c := exec.CommandContext(t.Context(), clustertest.Program(t), args...)
	out, _ := c.CombinedOutput()
	if c.ProcessState.ExitCode() != status || !strings.Contains(string(out), text) {
		t.Fatalf("%q: exit status %d, want %d and %q:\n%s", args, c.ProcessState.ExitCode(), status, text, out)
	}
	return string(out)
}

func standalone(t *testing.T) *clustertest.Cluster {
	c := clustertest.New(t, clustertest.Options{Nodes: 1, Alone: true})
	c.StartAll()
	c.AwaitReady()
	return c
}

// onJetStream starts a cluster with its own NATS server. Node i holds shard i % shards.
func onJetStream(t *testing.T, shards, nodes int, checkpoints string) *clustertest.Cluster {
	var args []string
	for _, setting := range []string{"cluster.log=jetstream", fmt.Sprint("cluster.shards=", shards), "checkpoint.location=" + checkpoints,
		"jetstream.servers=" + natstest.Start(t, 1).URLs()[0], "jetstream.replicas=1", "jetstream.allow_unsafe=true"} {
		args = append(args, "-set", setting)
	}
	c := clustertest.New(t, clustertest.Options{Nodes: nodes, Args: args})
	for i, n := range c.Nodes {
		n.Args = []string{"-set", fmt.Sprint("cluster.shard=", i%shards)}
	}
	c.StartEtcd()
	c.StartAll()
	c.AwaitReady()
	sdk := c.Client()
	for _, n := range c.Nodes {
		c.Within(n.Name+" knows all nodes", func() bool {
			s, err := sdk.ClusterStatus(t.Context(), client.Via(n.Native))
			ready := 0
			for i := 0; err == nil && i < len(s.Nodes); i++ {
				if s.Nodes[i].Native != "" {
					ready++
				}
			}
			return ready == nodes
		})
	}
	return c
}

func key(i int) string { return fmt.Sprintf("33:%03d", i) }

// day returns a report of every subject, with the given value plus its number in thousandths.
func day(table string, date int64, value float64) *protocol.Put {
	p := &protocol.Put{Table: table}
	for i := range subjects {
		p.Reports = append(p.Reports, protocol.Report{Subject: key(i), ReportDate: date * protocol.SecondsPerDay, Values: []float64{value + float64(i)/1000}})
	}
	return p
}

func put(t *testing.T, sdk *client.Client, p *protocol.Put) {
	t.Helper()
	_, err := sdk.Put(t.Context(), p)
	must(t, err)
}

// fill writes a split and an unsplit table, the split table of a feed, and more imports than a new
// log has entries.
func fill(t *testing.T, sdk *client.Client) {
	columns := []protocol.Indicator{{ID: "v"}}
	_, err := sdk.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{
		{Name: "daily", Indicators: columns, Placement: protocol.PlacementSplit}, {Name: "yearly", Indicators: columns},
		{Name: "fed", Indicators: columns, Placement: protocol.PlacementSplit}}})
	must(t, err)
	put(t, sdk, day("yearly", 1, 1))
	put(t, sdk, day("daily", 1, 1))
	put(t, sdk, day("daily", 2, 2))
	_, err = sdk.Feed(t.Context(), &protocol.FeedWrite{Name: "prices", Cursor: "7", Put: *day("fed", 2, 2)})
	must(t, err)
	for id := byte(9); id > 1; id-- {
		put(t, sdk, unchanged(id))
	}
}

// unchanged returns an import that changes no report.
func unchanged(id byte) *protocol.Put {
	p := day("daily", 1, 1)
	p.Import, p.Undoable = protocol.ImportID{id}, true
	return p
}

// importMore changes and creates reports in an import that can be undone.
func importMore(t *testing.T, sdk *client.Client) {
	for _, p := range []*protocol.Put{day("daily", 2, 20), day("daily", 3, 30), day("yearly", 1, 10)} {
		p.Import, p.Undoable = theImport, true
		put(t, sdk, p)
	}
}

// contents is what clients see of a cluster.
type contents struct {
	Reports []string
	Imports []protocol.Import
	Feeds   []protocol.Feed
}

func contentsOf(t *testing.T, sdk *client.Client) (c contents) {
	t.Helper()
	var keys []string
	for i := range subjects {
		keys = append(keys, key(i))
	}
	for _, table := range []string{"daily", "yearly", "fed"} {
		var r protocol.Result
		must(t, sdk.Period(t.Context(), &protocol.Period{Subjects: keys, View: protocol.View{Table: table, IDs: []string{"v"}}}, &r, client.Linearizable()))
		for i, h := range r.Heads {
			c.Reports = append(c.Reports, fmt.Sprint(table, " ", r.Subjects[i].Key, " ", h.ReportDate, " ", r.Column(0)[i]))
		}
	}
	var imports protocol.ImportList
	var feeds protocol.FeedList
	must(t, sdk.Imports(t.Context(), &imports, client.Linearizable()))
	must(t, sdk.Feeds(t.Context(), &feeds, client.Linearizable()))
	c.Imports, c.Feeds = imports.Imports, feeds.Feeds
	return c
}

func has(t *testing.T, c *clustertest.Cluster, want contents) {
	t.Helper()
	// Each shard counts the bytes of its own journals, and each log has its own indexes.
	if diff := cmp.Diff(want, contentsOf(t, c.Client()), cmpopts.IgnoreFields(protocol.Import{}, "UndoBytes", "Index")); diff != "" {
		t.Fatalf("the cluster differs (-want +got):\n%s", diff)
	}
}

var rowHash = regexp.MustCompile(`row hash\W+([0-9a-f]{64})`)

// backUp returns a verified backup, and the hash of its rows.
func backUp(t *testing.T, n *clustertest.Node) (path, hash string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "b.kama")
	run(t, 0, "backup of cluster", "backup", "-addr", n.Native, path)
	return path, rowHash.FindStringSubmatch(run(t, 0, "row hash", "verify", path))[1]
}

// move restores the data of one cluster into each of some others in turn, and checks that nothing
// changes. In each, the import is then undone.
func move(t *testing.T, from *clustertest.Cluster, through ...func() *clustertest.Cluster) {
	sdk := from.Client()
	fill(t, sdk)
	undone := contentsOf(t, sdk)
	importMore(t, sdk)
	want := contentsOf(t, sdk)
	if len(want.Reports) != 5*subjects || len(want.Imports) != 9 || len(want.Feeds) != 1 {
		t.Fatalf("the first cluster has %+v", want)
	}
	path, hash := backUp(t, from.Nodes[from.Level()%uint64(len(from.Nodes))])
	for i, start := range through {
		for _, n := range from.Nodes {
			n.Kill()
		}
		from = start()
		run(t, 0, "restored into", "restore", "-addr", from.Nodes[len(from.Nodes)-1].Native, path)
		has(t, from, want)
		var got string
		if path, got = backUp(t, from.Nodes[0]); got != hash {
			t.Fatalf("cluster %d has the rows %s, want %s", i+1, got, hash)
		}
		done, err := from.Client().UndoImport(t.Context(), theImport, false)
		if err != nil || done.Reports != subjects || done.Restored != 2*subjects || done.Left != 0 {
			t.Fatalf("cluster %d has undone %+v: %v", i+1, done, err)
		}
		has(t, from, undone)
		if status, err := from.Client().ClusterStatus(t.Context()); err != nil || status.Log != "" {
			put(t, from.Client(), unchanged(0xff))
			if imports := contentsOf(t, from.Client()).Imports; imports[len(imports)-1].ID[0] != 0xff {
				t.Fatalf("cluster %d does not list its own import last: %+v", i+1, imports)
			}
		}
	}
}

func TestStandaloneMovesToTwoShards(t *testing.T) {
	t.Parallel()
	move(t, standalone(t), func() *clustertest.Cluster { return onJetStream(t, 2, 2, t.TempDir()) })
}

// finalCheck returns a backup, and all that docs/operate/shards.md compares between two clusters.
func finalCheck(t *testing.T, n *clustertest.Node) (path, state string) {
	t.Helper()
	path, hash := backUp(t, n)
	return path, hash + run(t, 0, "daily", "catalog", "dump", "-addr", n.Native) +
		run(t, 0, key(0), "query", "subjects", "-limit", "-1", "-o", "csv", "-addr", n.Native)
}

// The procedure of docs/operate/shards.md, with writers that were not stopped.
func TestTheFinalCheckFindsALateWrite(t *testing.T) {
	t.Parallel()
	old := onJetStream(t, 2, 2, t.TempDir())
	from, to, sdk := old.Nodes[0], onJetStream(t, 3, 3, t.TempDir()).Nodes[0], old.Client()
	fill(t, sdk)
	run(t, 0, "ready", "status", "-addr", to.Native)
	path, state := finalCheck(t, from)
	run(t, 0, "another cluster", "restore", "-addr", to.Native, path)
	changed := func(what string) {
		before := state
		if path, state = finalCheck(t, from); state == before {
			t.Errorf("the final check misses %s", what)
		}
	}
	put(t, sdk, day("daily", 1, 7))
	changed("a value")
	run(t, 0, "defined", "catalog", "define", "-addr", from.Native, "-table", "daily", "twice = v * 2")
	changed("a formula")
	_, err := sdk.PutSubjects(t.Context(), &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{
		{Subject: protocol.Subject{Key: key(0), Name: "late"}, Set: protocol.FieldName}}})
	must(t, err)
	changed("a name")
	run(t, 0, "restored into", "restore", "-force", "-addr", to.Native, path)
	for _, n := range []*clustertest.Node{from, to} {
		if _, got := finalCheck(t, n); got != state {
			t.Errorf("%s has %s, want %s", n.Native, got, state)
		}
	}
	run(t, 0, "prices", "feed", "status", "-addr", to.Native)
}

func TestShardsRestoreTheirLatestBackup(t *testing.T) {
	t.Parallel()
	c, dir := onJetStream(t, 2, 2, t.TempDir()), t.TempDir()
	backUpAndRestore := func(says string) string {
		run(t, 0, "verified backup", "backup", "-addr", c.Nodes[0].Native, "-keep", "1", dir)
		return run(t, 0, says, "restore", "-force", "-addr", c.Nodes[1].Native, "-latest", dir)
	}
	backUpAndRestore("restored into")
	fill(t, c.Client())
	run(t, 1, "is empty", "restore", "-force", "-addr", c.Nodes[1].Native, "-latest", dir)
	want := contentsOf(t, c.Client())
	if out := backUpAndRestore("-000002-"); strings.Contains(out, "warning") {
		t.Errorf("the cluster's own backup causes a warning:\n%s", out)
	}
	has(t, c, want)
}

func TestLongRaftMovesThroughShardsToStandalone(t *testing.T) {
	t.Parallel()
	shards := func(n int) func() *clustertest.Cluster {
		return func() *clustertest.Cluster { return onJetStream(t, n, max(n, 2), t.TempDir()) }
	}
	move(t, clustertest.Start(t, clustertest.Options{}), shards(4), shards(2), shards(1), func() *clustertest.Cluster { return standalone(t) })
}

// Each write changes all subjects, so a backup whose shares had different indexes would show it.
func TestLongBackupOfShardsIsOneMoment(t *testing.T) {
	t.Parallel()
	c := onJetStream(t, 2, 3, t.TempDir())
	sdk := c.Client()
	fill(t, sdk)
	_, err := sdk.Rename(t.Context(), &protocol.Rename{From: key(0), To: otherShard(key(0))})
	must(t, err)
	// A new subject takes the former key, which the writes below name.
	reuse := protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{{Subject: protocol.Subject{Key: key(0)}}}, ReuseKeys: true}
	_, err = sdk.PutSubjects(t.Context(), &reuse)
	must(t, err)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var writer sync.WaitGroup
	var acknowledged atomic.Int64
	writer.Go(func() {
		for i := int64(10); ctx.Err() == nil; i++ {
			if _, err := sdk.Put(ctx, day("daily", 5, float64(i))); err == nil {
				acknowledged.Store(i)
			}
		}
	})
	c.Within("some writes", func() bool { return acknowledged.Load() > 20 })
	c.Nodes[0].Kill() // shard 0 has another node
	before := acknowledged.Load()
	path, hash := backUp(t, c.Nodes[1])
	stop()
	writer.Wait()

	// Over existing data, with a node that is down meanwhile and one that has lost its disk.
	run(t, 1, "force it", "restore", "-addr", c.Nodes[1].Native, path)
	run(t, 0, "restored into", "restore", "-force", "-addr", c.Nodes[1].Native, path)
	c.Nodes[1].Kill()
	c.Nodes[1].Wipe()
	c.StartAll()
	c.AwaitReady()
	c.Nodes[2].Stop()
	var r protocol.Result
	q := &protocol.Snapshot{View: protocol.View{Table: "daily", IDs: []string{"v"}}, Subjects: []string{otherShard(key(0))},
		Ranking: protocol.Ranking{Field: "v", Order: protocol.Ascending, Limit: 2 * subjects}}
	for i := range subjects {
		q.Subjects = append(q.Subjects, key(i))
	}
	c.Within("both shards respond", func() bool { return sdk.Snapshot(t.Context(), q, &r, client.Linearizable()) == nil })
	if v := r.Column(0); len(v) != subjects+1 || v[0] != 2 || int64(v[1]) < before || int64(v[1]) != int64(v[subjects]) {
		t.Errorf("%d was acknowledged before the backup, which has %v", before, v)
	}
	if _, got := backUp(t, c.Nodes[0]); got != hash {
		t.Errorf("the rows are %s, want %s", got, hash)
	}
}

// otherShard returns a key that would belong to the other one of two shards.
func otherShard(of string) string {
	for key := of + "x"; ; key += "x" {
		if protocol.SlotOf(key)%2 != protocol.SlotOf(of)%2 {
			return key
		}
	}
}

func TestLongIncompleteBackupsAreRejected(t *testing.T) {
	t.Parallel()
	c := onJetStream(t, 2, 2, "")
	sdk := c.Client()
	fill(t, sdk)
	if _, err := sdk.Backup(t.Context(), new(strings.Builder), nil); !strings.Contains(fmt.Sprint(err), "of 2") {
		t.Errorf("an ordinary backup of one shard: %v", err)
	}
	path, _ := backUp(t, c.Nodes[0])
	run(t, 1, "checkpoint.location", "restore", "-force", "-addr", c.Nodes[0].Native, path)
	c.Nodes[1].Kill()
	dir := t.TempDir()
	run(t, 1, "shard 1 of 2", "backup", "-addr", c.Nodes[0].Native, filepath.Join(dir, "running.kama"))
	run(t, 1, "shard 1 of 2", "backup", "-db", c.Nodes[1].Dir, filepath.Join(dir, "stopped.kama"))
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("failed backups have left %v", left)
	}
}
