package engine_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/query/impact"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/watch"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// watchedEngine implements watch.Data. It evaluates no screen while its gate is locked.
type watchedEngine struct {
	*engine.Engine
	gate *sync.RWMutex
}

func (w watchedEngine) Call(ctx context.Context, c operation.Call) (uint64, error) {
	w.gate.RLock()
	defer w.gate.RUnlock()
	return w.Engine.Call(ctx, c)
}

// gatedTracker reports no changes while its gate is locked.
type gatedTracker struct {
	impact.Tracker
	gate *sync.RWMutex
}

func (g gatedTracker) Take() impact.Changes {
	g.gate.RLock()
	defer g.gate.RUnlock()
	return g.Tracker.Take()
}

func (w watchedEngine) Query(_ context.Context, q protocol.Query, r *protocol.Result) error {
	return w.Engine.Query(q, r)
}

func (w watchedEngine) Catalog(_ context.Context, c *protocol.Catalog) error {
	c.Applied = w.Applied()
	return nil
}

func (watchedEngine) Barrier(context.Context) error { return nil }

// watching watches the latest queries of a history, also for several lists. After each write their
// pages must equal their results, whether or not the write woke them.
type watching struct {
	*sharded
	gate     sync.RWMutex
	screens  int
	workers  *admission.Pool
	hub      *watch.Hub
	queries  []protocol.Message
	watchers []*watch.Watcher
}

func (l layout) watching() *watching { return watchShards(l.open()) }

func watchShards(s *sharded) *watching {
	w := &watching{sharded: s, workers: admission.NewPool(admission.Options{Workers: 2, Room: 8})}
	w.start()
	return w
}

func (w *watching) start() {
	e := w.shares[0].Engine
	source := watch.NewEvaluator(watchedEngine{e, &w.gate},
		watch.EvaluatorOptions{Tracker: gatedTracker{e.Tracker(), &w.gate}, Interval: time.Microsecond, Workers: w.workers, Parallel: 2})
	w.hub, w.queries, w.watchers = watch.NewHub(source, watch.Options{MaxWatchers: 100, MaxBytes: 1 << 30, Heartbeat: time.Hour}), nil, nil
}

func (w *watching) Reopen() error {
	w.hub.Close()
	defer w.start()
	return w.sharded.Reopen()
}

func (w *watching) stop() {
	w.hub.Close()
	w.workers.Close()
}

func (w *watching) Close() error {
	w.stop()
	return w.sharded.Close()
}

func (w *watching) watch(q protocol.Message) (*watch.Watcher, watch.Update, error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	return w.hub.Open(ctx, watch.Request{Watch: protocol.NewWatch(q)})
}

// add watches a query, and its form for each of some lists.
func (w *watching) add(q protocol.Message, listed func([]string) protocol.Message) {
	var all protocol.SubjectList
	if err := w.twin.Subjects(&protocol.ListSubjects{Limit: 12}, &all); err != nil {
		panic(err)
	}
	lists := [3][]string{{"nobody"}, {"nobody"}, {"nobody"}}
	for i, s := range all.Subjects {
		lists[i%2], lists[2] = append(lists[i%2], s.Key), append(lists[2], s.Key, s.Key)
		lists[1] = slices.AppendSeq(lists[1], protocol.FormerKeys(s))
	}
	for _, q := range []protocol.Message{q, listed(lists[0]), listed(lists[1]), listed(lists[2])} {
		if watcher, _, err := w.watch(q); err == nil {
			q, _ = protocol.NewWatch(q).Open() // a copy
			w.queries, w.watchers = append(w.queries, q), append(w.watchers, watcher)
		}
		if len(w.queries) > 24 {
			w.watchers[0].Close()
			w.queries, w.watchers = w.queries[1:], w.watchers[1:]
		}
	}
}

func (w *watching) Screen(asked *protocol.Screen, r *protocol.ScreenResult) error {
	q := *asked
	q.At, q.KnownAt, q.Notices = protocol.Instant{}, protocol.Instant{}, false
	if w.screens++; w.screens%2 == 0 && len(q.Columns) > 0 {
		q.Select = []string{cmp.Or(q.Columns[0].As, q.Columns[0].Of)}
	}
	if w.screens%3 == 0 {
		q.Columns = append(slices.Clip(q.Columns), protocol.ScreenColumn{As: "filtered", Of: "subject"})
		q.Filters = []protocol.ScreenFilter{{Column: "filtered", Contains: "1"}}
	}
	w.add(new(q), func(list []string) protocol.Message {
		q.Subjects, q.Topic, q.Selection = list, "", protocol.Selection{}
		return new(q)
	})
	return w.sharded.Screen(asked, r)
}

func (w *watching) Query(asked protocol.Query, r *protocol.Result) error {
	if ranking, ok := asked.(*protocol.Snapshot); ok {
		q := *ranking
		q.Timestamp, q.KnownAt, q.Notices = protocol.Instant{}, protocol.Instant{}, false
		w.add(new(q), func(list []string) protocol.Message {
			q.Subjects, q.Topic = list, ""
			return new(q)
		})
	}
	return w.sharded.Query(asked, r)
}

func (w *watching) Apply(write *protocol.Write) (uint64, error) {
	index, err := w.sharded.Apply(write)
	for _, q := range w.queries {
		if wrong := w.check(q); wrong != nil {
			return index, fmt.Errorf("the watch of %s: %w", oracletest.Describe(q), wrong)
		}
	}
	return index, err
}

// check joins the watch of a query, which gives its page at the newest index.
func (w *watching) check(q protocol.Message) error {
	want, rejected := new(protocol.ScreenResult), error(nil)
	if screen, ok := q.(*protocol.Screen); ok {
		rejected = w.twin.Screen(screen, want)
		if screen.EndUserRows > 0 { // An end user must not learn this count.
			want.LeftOut = 0
		}
	} else if r := new(protocol.Result); w.twin.Engine.Query(q.(protocol.Query), r) == nil {
		want = protocol.RankingPage(r)
	} else {
		rejected = errors.New("a rejection")
	}
	watcher, first, err := w.watch(q)
	if err != nil && rejected != nil {
		return nil
	}
	var got protocol.WatchEvent
	if err == nil {
		defer watcher.Close()
		err = got.Decode(first.AppendNative(nil))
	}
	if err != nil || rejected != nil || !slices.Equal(got.Data.AppendTo(nil), want.AppendTo(nil)) {
		return errors.New(fmt.Sprint("got ", got.Data, err, ", want ", *want, rejected)) // must not match the write's outcome
	}
	return nil
}

func (l layout) watched() oracletest.Target { return l.watching() }

// strictlyWatching is watching with strict writes.
type strictlyWatching struct{ *watching }

func (s strictlyWatching) Apply(w *protocol.Write) (uint64, error) {
	if err := (admitting{s.sharded}).admit(w); err != nil {
		return 0, err
	}
	return s.watching.Apply(w)
}

var watchedHistories = map[string]func(*rapid.T, layout){
	"all":       func(t *rapid.T, l layout) { oracletest.Check(t, l.watched) },
	"screens":   func(t *rapid.T, l layout) { oracletest.CheckScreens(t, l.watched) },
	"analytics": func(t *rapid.T, l layout) { oracletest.CheckAnalytics(t, l.watched) },
	"settings":  func(t *rapid.T, l layout) { oracletest.CheckSettings(t, l.watched) },
	"undo":      func(t *rapid.T, l layout) { oracletest.CheckUndo(t, l.watched) },
	"feeds":     func(t *rapid.T, l layout) { oracletest.CheckFeeds(t, func() oracletest.Feeder { return l.watching() }) },
	"identity": func(t *rapid.T, l layout) {
		oracletest.CheckIdentity(t, func() oracletest.Target { return strictlyWatching{l.watching()} })
	},
	"formulas": func(t *rapid.T, l layout) {
		w := l.watching()
		failure := oracletest.RunFormulas(rapid.Uint64().Draw(t, "market"), w)
		if err := w.Close(); failure != "" || err != nil {
			t.Fatal(failure, err)
		}
	},
	"unlisted types": func(t *rapid.T, l layout) {
		w := l.watching()
		failure := oracletest.RunOddTypes(rapid.Uint64().Draw(t, "market"), w)
		if err := w.Close(); failure != "" || err != nil {
			t.Fatal(failure, err)
		}
	},
}

func TestWatchesEqualTheirQueries(t *testing.T) { runFixed(t, watchedHistories) }

func TestLongWatchesEqualTheirQueries(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		l := layouts["one shard"] // it tracks all kinds of writes exactly
		if rapid.Bool().Draw(t, "shards") {
			l = drawFrom(t, "layout", layouts)
		}
		drawFrom(t, "history", watchedHistories)(t, l)
	})
}
