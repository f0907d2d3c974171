package server

import (
	"fmt"
	"net"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// watching returns options under which watches react at once and send no heartbeats.
func watching() Options {
	o := memory()
	o.Limits.WatchInterval, o.Limits.WatchHeartbeat = time.Millisecond, time.Hour
	return o
}

func leaders(limit int) *protocol.Screen {
	return &protocol.Screen{Table: "finance", Columns: []protocol.ScreenColumn{{Of: "assets"}}, Sort: []protocol.ScreenKey{{Of: "assets"}}, Limit: limit}
}

func setAssets(t testing.TB, n *Node, i int, assets float64) uint64 {
	t.Helper()
	index, err := n.Put(t.Context(), &protocol.Put{IDs: []string{"assets"},
		Reports: []protocol.Report{{Subject: subject(i), ReportDate: day(2023), Values: []float64{assets}}}})
	if err != nil {
		t.Fatal(err)
	}
	return index
}

// watcher is a peer with one watch.
type watcher struct {
	*peer
	id   uint64
	page *protocol.ScreenResult
}

func (p *peer) watch(q protocol.Message) *watcher {
	p.t.Helper()
	p.send(p.frame(protocol.OpWatch, protocol.NewWatch(q)))
	w := &watcher{peer: p, id: p.next}
	if e := w.event(); e.Kind != protocol.WatchPage {
		p.t.Fatalf("the first event is a %s", e.Kind)
	}
	return w
}

// event reads and applies the next event.
func (w *watcher) event() *protocol.WatchEvent {
	w.t.Helper()
	r, e := w.read(), &protocol.WatchEvent{}
	r.decode(w.t, e)
	if e.Applied = r.h.Applied; r.h.ID != w.id || w.page != nil && e.Applied < w.page.Applied {
		w.t.Fatalf("got %+v for watch %d", r.h, w.id)
	}
	var err error
	if w.page, err = e.Apply(w.page); err != nil {
		w.t.Fatal(err)
	}
	return e
}

// shows fails unless the page is what the node returns now.
func (w *watcher) shows(n *Node, q *protocol.Screen) {
	w.t.Helper()
	want := &protocol.ScreenResult{}
	if err := n.Screen(w.t.Context(), q, want); err != nil {
		w.t.Fatal(err)
	}
	if diff := cmp.Diff(want, w.page, cmpopts.EquateEmpty(), cmpopts.EquateNaNs()); diff != "" {
		w.t.Errorf("-node +watcher:\n%s", diff)
	}
}

func TestWatchSendsOnlyVisibleChangesUntilUnwatch(t *testing.T) {
	n, _ := startNode(t, watching())
	w, other := connect(t, n).watch(leaders(3)), connect(t, n).watch(leaders(3))
	w.shows(n, leaders(3))
	setAssets(t, n, 1, -5)
	wait.Until(t, "the second evaluation", func() bool { return value(t, n, "watch_evaluations") == 2 })
	setAssets(t, n, 0, 1e9)
	want := []protocol.RowChange{{Left: true, Subject: subject(subjects - 3), From: 2}, {Entered: true, Subject: subject(0)}}
	for _, w := range []*watcher{w, other} {
		if diff := cmp.Diff(want, w.event().Changes); diff != "" {
			t.Error(diff)
		}
		w.shows(n, leaders(3))
	}
	if got := value(t, n, "watch_evaluations"); got != 3 || value(t, n, "in_flight") != 0 {
		t.Errorf("%v evaluations of 3 states", got)
	}
	w.send(w.frame(protocol.OpUnwatch, &protocol.Unwatch{ID: w.id}))
	for range 2 {
		var e protocol.WatchEvent
		r := w.read()
		if r.decode(t, &e); (e.Kind == protocol.WatchEnd) != (r.h.ID == w.id) {
			t.Errorf("%+v is a %s", r.h, e.Kind)
		}
	}
	w.ask(protocol.OpUnwatch, &protocol.Unwatch{ID: w.id}).wantCode(t, protocol.CodeOK)
	other.conn.Close()
	wait.Until(t, "no watch is left", func() bool { return value(t, n, "watchers")+value(t, n, "watch_bytes") == 0 })
}

func TestWatchFollowsTheCatalogUntilItsQueryIsInvalid(t *testing.T) {
	n, _ := startNode(t, watching())
	define := func(table protocol.Table) {
		table.Name = "finance"
		if _, err := n.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{table}}); err != nil {
			t.Fatal(err)
		}
	}
	screen := func(s protocol.Screen) protocol.Table {
		return protocol.Table{Screens: []protocol.SavedScreen{{Name: "top", Screen: s}}}
	}
	define(protocol.Table{Formulas: []protocol.Formula{{ID: "f", Expression: "assets"}}})
	define(screen(protocol.Screen{Columns: []protocol.ScreenColumn{{Of: "f"}}}))
	q := &protocol.Screen{Saved: "top"}
	w := connect(t, n).watch(q)
	for _, step := range []struct {
		table protocol.Table
		kind  protocol.WatchKind
	}{
		{protocol.Table{Formulas: []protocol.Formula{{ID: "f", Expression: "2 * assets"}}}, protocol.WatchChange},
		{screen(protocol.Screen{Columns: []protocol.ScreenColumn{{Of: "net_profit"}}}), protocol.WatchPage},
	} {
		if define(step.table); w.event().Kind != step.kind {
			t.Errorf("no %s after %+v", step.kind, step.table)
		}
		w.shows(n, q)
	}
	define(screen(protocol.Screen{At: protocol.At(day(2022))}))
	w.read().wantCode(t, protocol.CodeBadRequest)

	w = w.watch(&protocol.Snapshot{View: protocol.View{IDs: []string{"net_profit", "year"}}, Topic: "all"})
	if c := w.page.Columns; len(c) != 6 || c[0].Numbers[0] != 1-subjects || c[5].Numbers[0] != 2023 {
		t.Errorf("the ranking has the columns %+v", c)
	}
	if _, err := n.Remove(t.Context(), &protocol.Remove{Kind: protocol.RemoveIndicator, Table: "finance", Indicator: "net_profit"}); err != nil {
		t.Fatal(err)
	}
	w.read().wantCode(t, protocol.CodeUnknownIndicator)
	w.alive()
}

type settableClock struct{ seconds atomic.Int64 }

func (s *settableClock) Now() time.Time { return time.Unix(s.seconds.Load(), 0) }

func TestWatchSeesANewDayAndOutlastsTheIdleTimeout(t *testing.T) {
	o, clock := watching(), &settableClock{}
	clock.seconds.Store(day(2024))
	o.Engine.Clock, o.Limits.WatchHeartbeat, o.Limits.IdleTimeout = clock, 10*time.Millisecond, 300*time.Millisecond
	n, _ := startNode(t, o)
	index, err := n.PutSubjects(t.Context(), &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{{Set: protocol.FieldName,
		Subject: protocol.Subject{Key: subject(subjects - 1), Name: "renamed"}, Effective: protocol.At(day(2025))}}})
	if err != nil {
		t.Fatal(err)
	}
	w := connect(t, n).watch(leaders(1))
	connect(t, n).closed() // a younger connection without a watch has timed out
	if e := w.event(); e.Kind != protocol.WatchHeartbeat || e.Applied != index {
		t.Errorf("got a %s at %d, want a heartbeat at %d", e.Kind, e.Applied, index)
	}
	clock.seconds.Store(day(2025))
	for w.event().Kind == protocol.WatchHeartbeat {
	}
	if w.shows(n, leaders(1)); w.page.Rows[0].Name != "renamed" || w.page.Applied != index {
		t.Errorf("the page is %+v", w.page)
	}
}

func TestWatchWaitsForItsIndexAndKeepsToTheLimits(t *testing.T) {
	o := watching()
	o.Limits.MaxWatches, o.Limits.MaxWatchesTotal = 1, 2
	n, _ := startNode(t, o)
	p, q := connect(t, n), protocol.NewWatch(leaders(1))
	h := protocol.RequestHeader{Op: protocol.OpWatch, Flags: protocol.FlagAtLeast, MinIndex: n.Applied() + 1, Deadline: 5}
	p.askWith(h, q).wantCode(t, protocol.CodeDeadline)
	h.Deadline = 0
	p.send(p.frameWith(h, q))
	wait.Until(t, "the watch waits", func() bool { return value(t, n, "watchers") == 1 })
	if index, r := setAssets(t, n, 0, 0), p.read(); r.err != nil || r.h.Applied != index {
		t.Errorf("got %+v, %v; want a page at %d", r.h, r.err, index)
	}
	if r := p.ask(protocol.OpWatch, q); r.h.Code != protocol.CodeOverloaded || r.err.Detail != protocol.WatchLimitConnection {
		t.Errorf("a second watch of the connection: %v", r.err)
	}
	connect(t, n).watch(leaders(2))
	if r := connect(t, n).ask(protocol.OpWatch, q); r.h.Code != protocol.CodeOverloaded || !strings.Contains(r.err.Message, "max_watches_total") {
		t.Errorf("a third watch of the node: %v", r.err)
	}
}

func TestSharedWatchesRespectTablesAndEndWithTheirUser(t *testing.T) {
	o := watching()
	guard, file, tokens := users(t, "all read", "narrow read finance", "other read prices")
	o.Guard = guard
	n, _ := startNode(t, o)
	login := func(name string) *peer { p, _ := as(t, n, tokens[name]); return p }
	all, narrow := login("all").watch(leaders(1)), login("narrow").watch(leaders(1))
	login("other").ask(protocol.OpWatch, protocol.NewWatch(leaders(1))).wantCode(t, protocol.CodeForbidden)
	narrow.ask(protocol.OpWatch, protocol.NewWatch(&protocol.Screen{Table: "finance", Saved: "s"})).wantCode(t, protocol.CodeNotFound)
	narrow.ask(protocol.OpUnwatch, &protocol.Unwatch{ID: 99}).wantCode(t, protocol.CodeOK)
	if err := auth.Remove(file, "narrow"); err != nil {
		t.Fatal(err)
	}
	if err := guard.Reload(); err != nil {
		t.Fatal(err)
	}
	narrow.read().wantCode(t, protocol.CodeUnauthenticated)
	narrow.closed()
	setAssets(t, n, 0, 1e9)
	all.event()
	all.shows(n, leaders(1))
}

// stall fills the socket of a watcher that does not read, and then changes its page many times.
func stall(t *testing.T, n *Node) (*watcher, *protocol.Screen) {
	q := leaders(protocol.All)
	for i := range 20 {
		q.Columns = append(q.Columns, protocol.ScreenColumn{As: fmt.Sprint("c", i), Of: "zscore(assets)"})
	}
	w, highest := connect(t, n).watch(q), 1e9
	change := func() {
		before := value(t, n, "watch_evaluations")
		highest++
		setAssets(t, n, 0, highest)
		wait.Until(t, "an evaluation", func() bool { return value(t, n, "watch_evaluations") > before })
	}
	for value(t, n, "watch_evaluations") < value(t, n, "watch_events")+20 {
		change()
	}
	return w, q
}

func TestSlowWatcherGetsOneCoalescedEvent(t *testing.T) {
	n, _ := startNode(t, watching())
	w, q := stall(t, n)
	if queued, event := value(t, n, "queued_bytes"), len(w.page.AppendTo(nil)); queued > float64(2*event+32<<10) {
		t.Errorf("%v bytes are queued, and an event has about %d", queued, event)
	}
	for w.page.Applied < n.Applied() {
		w.event()
	}
	if w.shows(n, q); value(t, n, "watch_coalesced") == 0 {
		t.Error("no event was coalesced")
	}
}

func TestDrainEndsWatchesAtOnce(t *testing.T) {
	n, _ := startNode(t, watching())
	stall(t, n)
	w, waiting := connect(t, n).watch(leaders(1)), connect(t, n)
	waiting.send(waiting.frameWith(protocol.RequestHeader{Op: protocol.OpWatch, Flags: protocol.FlagAtLeast, MinIndex: 1 << 40},
		protocol.NewWatch(leaders(1))))
	wait.Until(t, "three watches", func() bool { return value(t, n, "watchers") == 3 })
	if err := n.Close(); err != nil {
		t.Error(err)
	}
	w.read().wantCode(t, protocol.CodeUnavailable)
	waiting.read().wantCode(t, protocol.CodeUnavailable)
}

// TestTenThousandWatchersHoldSteadyMemory watches 20 screens under constant writes, on 1,000
// connections of which every tenth never reads.
func TestTenThousandWatchersHoldSteadyMemory(t *testing.T) {
	const connections, each, rounds, round = 1_000, 10, 6, 3 * time.Second
	o := memory()
	o.Limits.WatchHeartbeat = time.Hour // it would come between the first pages of a connection
	n, _ := startNode(t, o)
	var readers sync.WaitGroup
	var conns []net.Conn
	defer func() {
		for _, c := range conns {
			c.Close()
		}
		readers.Wait()
	}()
	idle := liveBytes()
	for i := range connections {
		p := connect(t, n)
		for k := range each {
			p.watch(leaders(10 + (i+k)%20))
		}
		if conns = append(conns, p.conn); p.conn.SetDeadline(time.Time{}) == nil && i%10 > 0 {
			readers.Go(func() {
				buffer := make([]byte, 4<<10)
				for err := error(nil); err == nil; {
					_, err = p.conn.Read(buffer)
				}
			})
		}
	}
	var live []int64
	for writes := 0; len(live) < rounds; {
		for began := time.Now(); time.Since(began) < round; writes++ {
			setAssets(t, n, writes%50, 1e9+float64(writes))
			time.Sleep(20 * time.Millisecond) // the rate of the load
		}
		// Frames that are being sent would count as live memory.
		for events := -1.0; events != value(t, n, "watch_events"); time.Sleep(300 * time.Millisecond) {
			events = value(t, n, "watch_events")
		}
		live = append(live, liveBytes()-idle)
		t.Logf("%d writes, %.0f evaluations, %.0f events, %.0f bytes queued: %.1f MiB of heap and stacks, with the clients'",
			writes, value(t, n, "watch_evaluations"), value(t, n, "watch_events"), value(t, n, "queued_bytes"), float64(live[len(live)-1])/(1<<20))
	}
	if got := value(t, n, "watchers"); got != connections*each || value(t, n, "watch_queries") != 20 {
		t.Errorf("%v watchers of %v queries", got, value(t, n, "watch_queries"))
	}
	const stalled = connections / 10 * 128 << 10 // the bounded queues of those that never read
	if first, last := live[0], live[rounds-1]; last > first*5/4+stalled {
		t.Errorf("memory grew from %d to %d bytes", first, last)
	}
}

func liveBytes() int64 {
	runtime.GC()
	runtime.GC() // empties the pools
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc + m.StackInuse)
}
