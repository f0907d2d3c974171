//go:build unix

package feeds_test

import (
	"bufio"
	"cmp"
	"flag"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var oldProgram = flag.String("old", "", "the program of an older version; make upgrade builds it. Without it, the upgrade starts from this version")

// The nodes and then the feeder are upgraded while the source changes. No read fails or sees half
// a transaction, no watch ends, and the source is copied once.
func TestRollingUpgradeKeepsFeedsAndWatches(t *testing.T) {
	t.Run("raft", func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{})
		upgradeUnderLoad(t, c, slices.Collect(slices.Chunk(c.Nodes, 1)), c.AwaitReady)
	})
	t.Run("shards", func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{Nodes: 4})
		c.Shard(2, natstest.Start(t, 1).URLs()[0])
		// As docs/operate/upgrading.md says: one node of each shard, and then the others together.
		upgradeUnderLoad(t, c, [][]*clustertest.Node{c.Nodes[:1], c.Nodes[1:2], c.Nodes[2:]}, func() { c.AwaitShards(2) }, "-placement", "split")
	})
}

func upgradeUnderLoad(t *testing.T, c *clustertest.Cluster, steps [][]*clustertest.Node, awaitReady func(), feedArgs ...string) {
	for _, n := range c.Nodes {
		n.Program = *oldProgram
	}
	c.StartEtcd()
	c.StartAll()
	awaitReady()
	w := worldOf(t, dbtest.Postgres(t), c)
	w.db.Exec(ledgerTable + "; ALTER TABLE reports REPLICA IDENTITY FULL")
	w.program, feedArgs = *oldProgram, append(feedArgs, "-ignore", "id,version")
	old := w.feed(feedArgs...)
	w.eventually(w.difference)
	w.status(func(f *protocol.Feed) bool { return strings.Contains(f.Cursor, "position") })
	c.Level()

	var commits, states, screens, writes, events, oldEvents atomic.Int64
	stopChurn := w.churn(&commits)
	defer w.watchBalance(&states)()
	defer w.repeat(func() { w.rank(); screens.Add(1) })()
	page := w.follow(&events)
	gateway := c.StartGatewayOf(cmp.Or(*oldProgram, clustertest.Program(t)), "gateway")
	c.Within("the gateway is ready", gateway.Ready)
	w.followByCommand(gateway.Native, &oldEvents)
	viaGateway := w.through(gateway.Native)
	defer w.repeat(func() { viaGateway.rank() })()
	defer w.repeat(w.putAndRemove(slices.Contains(feedArgs, "split"), &writes))()
	saved := protocol.SavedScreen{Name: "ranks", Screen: protocol.Screen{Where: "rank(v) < 3"}}
	savedAt, err := w.sdk.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{{Name: "scratch", Screens: []protocol.SavedScreen{saved}}}})
	if err != nil {
		t.Fatal(err)
	}
	progress := func() {
		for _, sdk := range []*client.Client{w.sdk, viaGateway.sdk} {
			q := protocol.Screen{Saved: saved.Name}
			if err := sdk.ResolveSaved(t.Context(), &q, client.AtLeast(savedAt)); err != nil || q.Where != saved.Screen.Where {
				t.Errorf("the saved screen is %+v: %v", q, err)
			}
		}
		for name, counter := range map[string]*atomic.Int64{"feed": &states, "screens": &screens, "writes": &writes, "watch": &events, "old watch": &oldEvents} {
			want := counter.Load() + 5
			c.Within("progress of the "+name, func() bool { return counter.Load() >= want })
		}
		for _, n := range c.Nodes {
			w.rank(client.Via(n.Native))
		}
	}
	progress()
	for _, nodes := range steps {
		upgrade(t, nodes)
		awaitReady()
		progress()
	}
	old.stop()
	w.program = ""
	upgraded := w.feed(feedArgs...)
	progress()
	stopChurn()
	w.eventually(w.difference)
	w.eventually(func() error {
		if got, want := pageText(page.Load()), pageText(w.rank(client.Linearizable())); got != want {
			return fmt.Errorf("the watch shows %s, and the screen %s", got, want)
		}
		return nil
	})
	if copies := old.copies() + upgraded.copies(); copies != 1 {
		t.Errorf("the source was copied %d times, want once", copies)
	}
}

// upgrade drains some nodes together, and starts them with this version.
func upgrade(t *testing.T, nodes []*clustertest.Node) {
	var draining sync.WaitGroup
	for _, n := range nodes {
		draining.Go(func() {
			if status := n.Stop(); status != 0 {
				t.Errorf("%s exits with status %d", n.Name, status)
			}
		})
	}
	draining.Wait()
	for _, n := range nodes {
		n.Program = ""
		n.Start()
	}
}

// putAndRemove returns a write to each shard, and a removal, whose counts its node gathers after
// the commit. Neither may fail.
func (w *world) putAndRemove(split bool, rounds *atomic.Int64) func() {
	table, put := protocol.Table{Name: "scratch", Indicators: []protocol.Indicator{{ID: "v"}}}, &protocol.Put{Table: "scratch"}
	if split {
		table.Placement = protocol.PlacementSplit
	}
	if _, err := w.sdk.PutTables(w.Context(), &protocol.PutTables{Tables: []protocol.Table{table}}); err != nil {
		w.Fatal(err)
	}
	for i := range 8 {
		put.Reports = append(put.Reports, protocol.Report{Subject: fmt.Sprint("scratch", i), ReportDate: protocol.SecondsPerDay, Values: []float64{1}})
	}
	return func() {
		_, putErr := w.sdk.Put(w.Context(), put)
		done, err := w.sdk.Remove(w.Context(), &protocol.Remove{Kind: protocol.RemoveReports, Table: "scratch", AllSubjects: true})
		if err = cmp.Or(putErr, err); err != nil || !done.Repeated && done.Reports != len(put.Reports) {
			w.Errorf("a write: %+v, %v", done, err)
		}
		rounds.Add(1)
	}
}

// through returns a copy of the world whose SDK knows only one address.
func (w *world) through(addr string) *world {
	via := *w
	var err error
	if via.sdk, err = client.Connect(w.Context(), client.Options{Addresses: []string{addr}}); err != nil {
		w.Fatal(err)
	}
	w.Cleanup(func() { via.sdk.Close() })
	return &via
}

func rankingScreen() *protocol.Screen {
	return &protocol.Screen{Table: "fin", Sort: []protocol.ScreenKey{{Of: "v"}}, Limit: len(subjects),
		Columns: []protocol.ScreenColumn{{As: "place", Of: "rank(v)"}, {Of: "v"}, {As: "recent", Of: "sum(v, 4q, 1)"}}}
}

func pageText(r *protocol.ScreenResult) (text string) {
	for i := range r.Rows {
		text += fmt.Sprintln(r.Rows[i].Subject, r.Columns[0].Numbers[i], r.Columns[1].Numbers[i])
	}
	return text
}

// rank runs a screen that takes several steps between shards, and checks its ranks.
func (w *world) rank(how ...client.CallOption) *protocol.ScreenResult {
	q, r := rankingScreen(), new(protocol.ScreenResult)
	q.Notices = true
	if err := w.sdk.Screen(w.Context(), q, r, how...); err != nil {
		w.Errorf("screen: %v", err)
		return r
	}
	for i, v := range r.Columns[1].Numbers {
		if r.Columns[0].Numbers[i] != float64(1+slices.Index(r.Columns[1].Numbers, v)) {
			w.Errorf("wrong ranks at index %d:\n%s", r.Applied, pageText(r))
			break
		}
	}
	return r
}

// follow watches that screen until the test ends, and keeps its latest page.
func (w *world) follow(events *atomic.Int64) *atomic.Pointer[protocol.ScreenResult] {
	var page atomic.Pointer[protocol.ScreenResult]
	var running sync.WaitGroup
	running.Go(func() {
		var index uint64
		for event, err := range w.sdk.Watch(w.Context(), rankingScreen()) {
			if err != nil {
				if w.Context().Err() == nil {
					w.Errorf("the watch ended: %v", err)
				}
				return
			}
			if event.Index < index {
				w.Errorf("the watch went back from index %d to %d", index, event.Index)
			}
			index = event.Index
			page.Store(event.Page)
			events.Add(1)
		}
	})
	w.Cleanup(running.Wait)
	return &page
}

// followByCommand counts the events of kamaitachi watch until the test ends.
func (w *world) followByCommand(addr string, events *atomic.Int64) {
	via := *w
	via.addr = addr
	c := via.command(words("watch -table fin -columns v -sort v -limit 26")...)
	c.Stderr = w.Output()
	out, err := c.StdoutPipe()
	if err = cmp.Or(err, c.Start()); err != nil {
		w.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			events.Add(1)
		}
		c.Wait()
	})
	w.Cleanup(running.Wait)
}
