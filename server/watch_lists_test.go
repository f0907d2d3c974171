package server

import (
	"errors"
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/watch"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// listOf returns a screen of some subjects.
func listOf(numbers ...int) *protocol.Screen {
	q := leaders(0)
	for _, i := range numbers {
		q.Subjects = append(q.Subjects, subject(i))
	}
	return q
}

// watchAll opens watches, which then have the page of their query at the newest index.
func watchAll(t *testing.T, n *Node, queries []*protocol.Screen) (all []*watch.Watcher) {
	t.Helper()
	for _, q := range queries {
		w, first, err := n.Watches().Open(t.Context(), watch.Request{Watch: protocol.NewWatch(q)})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(w.Close)
		var e protocol.WatchEvent
		if err := e.Decode(first.AppendNative(nil)); err != nil {
			t.Fatal(err)
		}
		e.Data.Applied = first.Index
		(&watcher{peer: &peer{t: t}, page: &e.Data}).shows(n, q)
		all = append(all, w)
	}
	return all
}

func TestAWriteWakesOnlyTheWatchesThatItTouches(t *testing.T) {
	n, _ := startNode(t, watching())
	if _, err := n.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{{Name: "news", Indicators: []protocol.Indicator{{ID: "x"}}}}}); err != nil {
		t.Fatal(err)
	}
	// A write that moves the newest day of a table wakes all its watches, so that day comes first.
	first := protocol.Report{Subject: subject(8), ReportDate: day(2023), Values: []float64{1}}
	if _, err := n.Put(t.Context(), &protocol.Put{Table: "news", Reports: []protocol.Report{first}}); err != nil {
		t.Fatal(err)
	}
	relative, joined := listOf(7), listOf(1)
	relative.Where, joined.Where = fmt.Sprintf("assets > of(%q, assets)", subject(9)), "news.x > 0"
	queries := []*protocol.Screen{listOf(1, 2), listOf(2, 3), listOf(4), relative, joined}
	watchAll(t, n, queries)
	for _, c := range []struct {
		table, id      string
		subject, wakes int
	}{{"news", "x", 2, 0}, {"news", "x", 1, 1}, {"finance", "assets", 2, 2}, {"finance", "assets", 9, 1}} {
		before := value(t, n, "watch_evaluations")
		put := &protocol.Put{Table: c.table, IDs: []string{c.id}, Reports: []protocol.Report{{Subject: subject(c.subject), ReportDate: day(2023), Values: []float64{0.5}}}}
		if _, err := n.Put(t.Context(), put); err != nil {
			t.Fatal(err)
		}
		if watchAll(t, n, queries); value(t, n, "watch_evaluations") != before+float64(c.wakes) {
			t.Errorf("%+v: %v evaluations", c, value(t, n, "watch_evaluations")-before)
		}
	}
}

func TestWatchedListsShareTheirRowsAndHoldNoGoroutine(t *testing.T) {
	n, _ := startNode(t, watching())
	var queries []*protocol.Screen
	for i := range 400 {
		queries = append(queries, listOf(0, 1+i%20, 21+i/20))
	}
	idle := runtime.NumGoroutine() + n.o.Workers
	watchAll(t, n, queries)
	wait.Until(t, "the watches hold no goroutine", func() bool { return runtime.NumGoroutine() < idle+len(queries)/4 })
	before := value(t, n, "watch_bytes")
	if each := before / float64(len(queries)); each > 1_500 {
		t.Errorf("%.0f bytes for each watch: rows are not shared", each)
	}
	setAssets(t, n, 0, 1e9)
	watchAll(t, n, queries)
}

func TestWatchedListsKeepTheirParametersAndTheirOwnLimits(t *testing.T) {
	o := watching()
	o.Engine.MaxValues = 12 // enough for one list, but not for their union
	n, _ := startNode(t, o)
	saved := *leaders(2)
	saved.Table, saved.Where, saved.Params = "", "assets > $least", `{"least":0}`
	table := protocol.Table{Name: "finance", Screens: []protocol.SavedScreen{{Name: "top", Screen: saved}}}
	if _, err := n.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{table}}); err != nil {
		t.Fatal(err)
	}
	var queries []*protocol.Screen
	for i := range 24 {
		queries = append(queries, &protocol.Screen{Saved: "top", Subjects: listOf(0, 1+i, 2+i).Subjects, Params: []protocol.Params{"", `{"least":1e8}`}[i%2]})
	}
	watchers := watchAll(t, n, queries)
	for _, assets := range []float64{1e7, 1e9, -1} {
		setAssets(t, n, 0, assets)
		watchAll(t, n, queries)
		for _, w := range watchers {
			if _, err := w.Next(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestAnIdleWatchEndsWhenItsNodeIsNoLongerReady(t *testing.T) {
	o := watching()
	o.Limits.WatchHeartbeat = 10 * time.Millisecond
	n, _ := startNode(t, o)
	w := watchAll(t, n, []*protocol.Screen{listOf(1)})[0]
	n.unready.Store(true)
	wait.Until(t, "the watch ends", func() bool {
		_, err := w.Next()
		return errors.Is(err, protocol.ErrUnavailable)
	})
}
