package engine_test

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// fedDays are the ends of the days that have reports in openFed.
var fedDays = []int64{20_000*protocol.SecondsPerDay - 1, 20_001*protocol.SecondsPerDay - 1, 20_002*protocol.SecondsPerDay - 1}

// openFed returns an engine in which only the table px has a feed. Its last heartbeat was at the
// time 1, and now is the engine's clock.
func openFed(t *testing.T, now *int64) *target {
	e := open().(*target)
	t.Cleanup(func() { e.Close() })
	e.SetClock(func() time.Time { return time.Unix(*now, 0) })
	apply(t, e.Engine, &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{
		{Number: 2, Name: "px", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "close"}, {ID: "split"}}},
		{Number: 1, Name: "fin", Cadence: protocol.CadenceDay, Splits: "px.split", Indicators: []protocol.Indicator{{ID: "v"}, {ID: "eps", PerShare: true}},
			Formulas: []protocol.Formula{{ID: "doubled", Expression: "2 * px.close"}}},
	}}})
	var reports []protocol.Report
	for _, day := range fedDays {
		reports = append(reports, protocol.Report{Subject: "a", ReportDate: protocol.DayStart(day), Type: "day", Values: []float64{10, 1}})
	}
	apply(t, e.Engine, &protocol.Write{Put: &protocol.Put{Table: "fin", Reports: reports}})
	apply(t, e.Engine, &protocol.Write{Feed: &protocol.FeedWrite{Name: "px", Cursor: "1", Put: protocol.Put{Table: "px", Reports: reports},
		Status: protocol.FeedStatus{Interval: 5}}})
	return e
}

// delaysOf returns the codes of the delays in the last response to a request, and calls each after
// every response of several.
func delaysOf(t *testing.T, e *target, m protocol.Message, each func() error) (codes []string) {
	t.Helper()
	var (
		page    protocol.ScreenResult
		groups  protocol.GroupList
		batch   protocol.PanelBatch
		earned  protocol.Performance
		ranking protocol.Result
		err     error
	)
	switch q := m.(type) {
	case *protocol.Screen:
		q.Notices = true
		err = e.Engine.Screen(t.Context(), q, &page)
	case *protocol.Backtest:
		q.Notices = true
		err = e.Engine.Backtest(t.Context(), q, &page, each)
	case *protocol.Groups:
		q.Notices = true
		err = e.Engine.Groups(t.Context(), q, &groups)
	case *protocol.Panel:
		q.Notices = true
		err = e.Panel(q, &batch, each)
	case *protocol.Returns:
		q.Notices = true
		err = e.Engine.Returns(t.Context(), q, &earned)
	case *protocol.Snapshot:
		q.Notices = true
		err = e.Engine.Query(q, &ranking)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range slices.Concat(page.Notices, groups.Notices, batch.Notices, earned.Notices, ranking.Notices) {
		if n.Code == protocol.NoticeFeedStopped || n.Code == protocol.NoticeNodeBehind {
			codes = append(codes, n.Code)
		}
	}
	return codes
}

func TestAStoppedFeedReachesEveryReaderOfItsTable(t *testing.T) {
	now := int64(1)
	e, none := openFed(t, &now), func() error { return nil }
	dated := protocol.Backtest{Dates: fedDays, Known: protocol.KnownAtDate}
	priced := protocol.Screen{Columns: []protocol.ScreenColumn{{Of: "px.close"}}}
	for name, m := range map[string]protocol.Message{
		"price":            &protocol.Returns{Backtest: dated, Price: "px.close", Benchmark: "a"},
		"formula as price": &protocol.Returns{Backtest: dated, Price: "doubled"},
		"weight":           &protocol.Returns{Backtest: dated, Price: "v", Weight: "px.close"},
		"price and weight": &protocol.Returns{Backtest: dated, Price: "px.close", Weight: "px.close"},
		"of":               &protocol.Screen{Where: `of("a", px.close) > 0`},
		"among":            &protocol.Screen{Among: "px.close > 0"},
		"split ratios":     &protocol.Screen{Where: "eps > 0"},
		"sort key":         sortedBy("px.close", protocol.Screen{}),
		"by":               &protocol.Groups{By: "px.close"},
		"panel":            &protocol.Panel{Screen: priced},
		"empty panel":      &protocol.Panel{Screen: priced, From: protocol.At(fedDays[2] + 1)},
		"join":             &protocol.Panel{Screen: priced, RowSubjects: []string{"a"}, RowTimes: fedDays[:1]},
		"join of no match": &protocol.Panel{Screen: priced, RowSubjects: []string{"unknown"}, RowTimes: fedDays[:1]},
		"field of a ranking": &protocol.Snapshot{View: protocol.View{IDs: []string{"v"}}, Subjects: []string{"a"},
			Ranking: protocol.Ranking{Field: "doubled"}},
	} {
		t.Run(name, func(t *testing.T) {
			now = 1
			if got := delaysOf(t, e, m, none); got != nil {
				t.Errorf("while the feed runs: %v", got)
			}
			now = 60
			if got := delaysOf(t, e, m, none); !slices.Equal(got, []string{protocol.NoticeFeedStopped}) {
				t.Errorf("after the feed has stopped: %v", got)
			}
		})
	}
	if got := delaysOf(t, e, &protocol.Returns{Backtest: dated, Price: "v"}, none); got != nil {
		t.Errorf("a backtest of another table: %v", got)
	}
}

func TestALongQueryReportsTheDelaysOfItsStart(t *testing.T) {
	now, node := int64(1), protocol.Staleness{}
	e := openFed(t, &now)
	e.SetStaleness(func(time.Time) protocol.Staleness { return node })
	q := &protocol.Backtest{Screen: protocol.Screen{Table: "px"}, Dates: fedDays, Known: protocol.KnownAtDate}
	if got := delaysOf(t, e, q, func() error { now += 60; return nil }); got != nil {
		t.Errorf("the feed ran when the query began: %v", got)
	}
	node = protocol.Staleness{Code: protocol.NoticeNodeBehind, Since: 1}
	recovers := func() error { node = protocol.Staleness{}; return nil }
	if got := delaysOf(t, e, q, recovers); !slices.Equal(got, []string{protocol.NoticeNodeBehind}) {
		t.Errorf("the node was behind when the query began: %v", got)
	}
}

func TestScreensAreNotCachedWhileTheNodeIsBehind(t *testing.T) {
	now := int64(1)
	e := openFed(t, &now)
	for _, node := range []protocol.Staleness{{}, {Code: protocol.NoticeNodeBehind, Since: 1}} {
		e.SetStaleness(func(time.Time) protocol.Staleness { return node })
		if _, _, cacheable := e.AppendClockState(nil); cacheable == node.IsStale() {
			t.Errorf("%+v: cacheable is %t", node, cacheable)
		}
	}
}

func TestARetryOnTheSameRootKeepsItsDelays(t *testing.T) {
	s := splitMarket(t)
	e := s.shares[0]
	var healed atomic.Bool
	e.SetStaleness(func(time.Time) protocol.Staleness {
		if healed.Load() {
			return protocol.Staleness{}
		}
		return protocol.Staleness{Code: protocol.NoticeNodeBehind, Since: 1}
	})
	e.SetShards(flakyShards{s, func(int, *protocol.ShardCall) bool { return !healed.Swap(true) }})
	for _, q := range []protocol.Message{splitRanking("px", "close", 0, 5), &protocol.Screen{Table: "px"}} {
		healed.Store(false)
		if got := delaysOf(t, e, q, nil); !slices.Equal(got, []string{protocol.NoticeNodeBehind}) {
			t.Errorf("%s: %v", protocol.Words(q), got)
		}
	}
}

// A shard's log applies writes before its node is complete. The race detector judges this test too.
func TestStalenessMayBeSetDuringWrites(t *testing.T) {
	r, set := openResearch(t), make(chan struct{})
	go func() {
		defer close(set)
		r.twin.SetStaleness(func(time.Time) protocol.Staleness { return protocol.Staleness{} })
		r.twin.SetStaleness(nil)
	}()
	r.write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "during"}}}})
	<-set
	r.write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "after"}}}})
}

func TestTheVerdictsOfAListAgreeWithItsFeeds(t *testing.T) {
	now := int64(2)
	e := openFed(t, &now)
	failure := &protocol.FeedWrite{Name: "px", Expected: "1", Cursor: "2", Put: protocol.Put{Table: "px"},
		Status: protocol.FeedStatus{Interval: 5, Error: "connection refused"}}
	written := false
	// The engine reads the clock after the feeds, so the failure arrives during the first list.
	e.SetClock(func() time.Time {
		if !written {
			written = true
			apply(t, e.Engine, &protocol.Write{Feed: failure})
		}
		return time.Unix(now, 0)
	})
	for _, wantStopped := range []bool{false, true} {
		list := e.Feeds()
		px := slices.IndexFunc(list.Delays, func(d protocol.TableDelay) bool { return d.Table == "px" })
		feed, verdict := list.Feeds[0], list.Delays[px].Stale
		if feed.Failing != wantStopped || verdict.IsStale() != wantStopped {
			t.Errorf("the feed is %+v and its verdict is %+v, want stopped = %v", feed, verdict, wantStopped)
		}
	}
}
