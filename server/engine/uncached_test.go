package engine_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/impact"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/cachetest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// engineCaches are all caches but the reply cache, which package server has and tests.
const engineCaches = caches.All &^ caches.Replies

// cacheSetup is the warm side of a history.
type cacheSetup struct {
	name string
	layout
	steps int
	scope cachetest.Scope
	// wide gives the first table a row cache.
	wide bool
	// someOff turns off some caches, so that those which they usually hide serve the requests.
	someOff bool
}

var (
	oneNode       = layout{shards: 1, split: allSplit}
	eagerNode     = layout{shards: 1, split: allSplit, chunks: true}
	threeShards   = layout{shards: 3, split: allSplit}
	splitPrices   = layout{shards: 2, split: func(table string) bool { return table == "px" }, chunks: true}
	shortOfMemory = layout{shards: 1, split: allSplit,
		options: engine.Options{ColumnBytes: 400_000, OrderBytes: 200_000, HistoryBytes: 600_000}.WithBlockRows(4)}
)

// cacheSetups take about equally long, since the slower ones have fewer steps.
var cacheSetups = []cacheSetup{
	{name: "one node", layout: oneNode, steps: 14},
	{name: "rankings", layout: oneNode, steps: 50, scope: cachetest.Rankings, wide: true},
	{name: "three shards", layout: threeShards, steps: 8},
	{name: "rankings on shards", layout: threeShards, steps: 16, scope: cachetest.Rankings},
	{name: "eager caches", layout: eagerNode, steps: 12, wide: true},
	{name: "some caches off", layout: oneNode, steps: 12, someOff: true},
	{name: "only prices split", layout: splitPrices, steps: 8},
	{name: "short of memory", layout: shortOfMemory, steps: 4},
}

func setupOf(seed uint64) cacheSetup { return cacheSetups[seed%uint64(len(cacheSetups))] }

func TestNoCacheChangesAResult(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var used caches.Set
	seeds := cachetest.Seeds(max(histories()*2/5, 2*len(cacheSetups)))
	finished := 0
	t.Cleanup(func() {
		if finished == len(seeds) && len(seeds) > 1 {
			useRemainingCaches(t, engineCaches&^used, slices.Max(seeds)+1)
		}
	})
	for _, seed := range seeds {
		t.Run(fmt.Sprint(setupOf(seed).name, " ", seed), func(t *testing.T) {
			t.Parallel()
			usedHere, err := runCacheHistory(seed, 0)
			if err != nil && len(seeds) == 1 {
				t.Fatalf("%v\nThe history passes without any one of: %v", err, suspectCaches(seed, usedHere))
			} else if err != nil {
				t.Fatalf("%v\nTo find the cache, run this test with -cache-history %d", err, seed)
			}
			mu.Lock()
			defer mu.Unlock()
			used |= usedHere
			finished++
		})
	}
}

// useRemainingCaches runs the histories from a seed on until they have used some caches, which a
// few histories may miss by chance. It fails if one of these caches stays unused.
func useRemainingCaches(t *testing.T, unused caches.Set, firstSeed uint64) {
	const maxHistories = 64
	for seed := firstSeed; unused != 0 && seed < firstSeed+maxHistories; seed++ {
		t.Logf("running the history %d, since none has used: %v", seed, unused)
		used, err := runCacheHistory(seed, 0)
		if err != nil {
			t.Fatal(err)
		}
		unused &^= used
	}
	if unused != 0 {
		t.Errorf("no history has used these caches: %v", unused)
	}
}

// suspectCaches returns those of some caches without which a failing history passes.
func suspectCaches(seed uint64, candidates caches.Set) (suspects caches.Set) {
	for cache := range candidates.Members {
		if _, err := runCacheHistory(seed, cache); err == nil {
			suspects |= cache
		}
	}
	return suspects
}

// runCacheHistory compares the setup of a seed with a reference, and returns the caches that the
// warm side has used. off lists further caches that the warm side lacks.
func runCacheHistory(seed uint64, off caches.Set) (used caches.Set, err error) {
	setup := setupOf(seed)
	if setup.someOff {
		// Each bit of the two factors is set half of the time, so a quarter of the caches are off.
		mixed := seed * 0x9e3779b97f4a7c15
		off |= caches.Set(mixed>>32|mixed<<32) & caches.Set(mixed)
	}
	history := cachetest.New(seed, cachetest.Options{Steps: setup.steps, Wide: setup.wide, Scope: setup.scope})
	setup.options.Clock, setup.options.Disabled, setup.uncachedTwin = history, off, true
	if setup.options.HistoryBytes > 0 {
		setup.options.Blocks = newForgetful(50)
	}
	nodes := setup.open()
	defer func() { err = errors.Join(err, nodes.Close()) }()

	clients := map[*target]*engineClient{nodes.twin: newEngineClient(nodes.twin)}
	for _, node := range nodes.shares {
		clients[node] = newEngineClient(node)
	}
	err = history.Run(cachetest.Nodes{
		Write: func(m protocol.WriteMessage) error {
			w := protocol.WriteOf(m)
			w.Time = history.Now().Unix()
			_, err := nodes.Apply(w)
			for _, client := range clients {
				client.afterWrite()
			}
			return err
		},
		Warm: func(request cachetest.Request, response protocol.Message, each func() error) error {
			return clients[nodes.next()].read(request, response, each)
		},
		Reference: clients[nodes.twin].read,
	})
	for _, node := range nodes.shares {
		used |= node.UsedCaches()
	}
	if used&off != 0 {
		err = errors.Join(err, fmt.Errorf("these caches are off, but were used: %v", used&off))
	}
	return used, errors.Join(err, checkUncached(nodes.twin.Engine))
}

// checkUncached fails if an engine has used a cache, or holds anything in one.
func checkUncached(e *engine.Engine) error {
	if used := e.UsedCaches(); used != 0 {
		return fmt.Errorf("the reference has used these caches: %v", used)
	}
	if columns, views := e.CachedBytes(); columns+views != 0 {
		return fmt.Errorf("the reference holds %d bytes of columns and %d bytes of views", columns, views)
	}
	return nil
}

// engineClient sends requests to an engine by the routes that a node would take.
type engineClient struct {
	node   *engine.Engine
	lists  *engine.Lists
	series *engine.ListedSeries
	// hasRowCache is set once the first table has been offered a row cache.
	hasRowCache bool

	queries map[protocol.Message]*engine.Prepared
	screens map[protocol.Message]*engine.PreparedScreen
	watches map[protocol.Message]*watchedPage
}

func newEngineClient(t *target) *engineClient {
	lists := t.NewLists()
	return &engineClient{
		node: t.Engine, lists: lists, series: lists.Series(),
		queries: map[protocol.Message]*engine.Prepared{},
		screens: map[protocol.Message]*engine.PreparedScreen{},
		watches: map[protocol.Message]*watchedPage{},
	}
}

// afterWrite does what a busy node does in the background.
func (e *engineClient) afterWrite() {
	// The journal of live pages is kept only while somebody takes the changes.
	e.node.Tracker().Take()
	if !e.hasRowCache && e.node.Distant() {
		e.hasRowCache = true
		if offer := e.node.CacheRows(); offer != nil {
			offer()
		}
	}
}

// read implements cachetest.Reader.
func (e *engineClient) read(request cachetest.Request, response protocol.Message, each func() error) error {
	call := operation.Call{Op: request.Op, Request: request.Message, Response: response, Each: each}
	switch {
	case request.Route == cachetest.Watched:
		return e.watch(call)
	case request.Route == cachetest.Prepared && request.Op == protocol.OpScreen:
		return e.executeScreen(request.Message.(*protocol.Screen), response.(*protocol.ScreenResult))
	case request.Route == cachetest.Prepared:
		return e.executeQuery(request.Message.(protocol.Query), response.(*protocol.Result))
	}
	if reply := e.direct(request); reply != nil {
		return response.Decode(reply)
	}
	// An event loop tries a request first, unless it may have to wait for other shards.
	if each == nil && !e.node.Partial("px") {
		_, err := e.node.Quick().Call(context.Background(), call)
		if !errors.Is(err, engine.ErrExpensive) && !errors.Is(err, engine.ErrNotResident) {
			return err
		}
	}
	_, err := e.node.Call(context.Background(), call)
	return err
}

// direct returns the encoded response of the direct path, or nil if that path declines.
func (e *engineClient) direct(request cachetest.Request) []byte {
	switch request.Op {
	case protocol.OpSnapshot:
		if _, ok := e.lists.Find(request.Message.AppendTo(nil)); ok {
			return e.lists.AppendTo(nil)
		}
	case protocol.OpPeriod, protocol.OpRecent:
		if _, ok := e.series.Find(request.Op, request.Message.AppendTo(nil)); ok {
			return e.series.AppendTo(nil)
		}
	}
	return nil
}

func (e *engineClient) executeQuery(q protocol.Query, r *protocol.Result) error {
	if e.queries[q] == nil {
		prepared, err := e.node.Prepare(q, new(protocol.Result))
		if err != nil {
			return err
		}
		e.queries[q] = prepared
	}
	if _, ok := e.lists.Execute(e.queries[q], new(protocol.Change)); ok {
		return r.Decode(e.lists.AppendTo(nil))
	}
	return e.node.Execute(e.queries[q], new(protocol.Change), r)
}

func (e *engineClient) executeScreen(q *protocol.Screen, r *protocol.ScreenResult) error {
	if e.screens[q] == nil {
		prepared, err := e.node.PrepareScreen(context.Background(), q, new(protocol.ScreenResult))
		if err != nil {
			return err
		}
		e.screens[q] = prepared
	}
	return e.node.ExecuteScreen(context.Background(), e.screens[q], new(protocol.ScreenChange), r, nil)
}

// watchedPage is what a watch keeps between the runs of its screen.
type watchedPage struct {
	memo impact.Memo
	last *protocol.ScreenResult
}

// watch runs a screen as a watch does, and completes the page with the rows that were reused.
func (e *engineClient) watch(call operation.Call) error {
	w := e.watches[call.Request]
	if w == nil {
		w = new(watchedPage)
		e.watches[call.Request] = w
	}
	call.Prepared = &w.memo
	if _, err := e.node.Call(context.Background(), call); err != nil {
		return err
	}
	page := call.Response.(*protocol.ScreenResult)
	for row, earlier := range w.memo.Reused {
		if earlier < 0 {
			continue
		}
		page.Rows = slices.Insert(page.Rows, row, w.last.Rows[earlier])
		for i := range page.Columns {
			page.Columns[i].Numbers = slices.Insert(page.Columns[i].Numbers, row, w.last.Columns[i].Numbers[earlier])
		}
	}
	w.last = page
	return nil
}
