package engine_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

func (t *target) Panel(q *protocol.Panel, b *protocol.PanelBatch, each func() error) error {
	_, err := t.Call(context.Background(), operation.Call{Op: protocol.OpPanel, Request: q, Response: b, Each: each})
	return err
}

// shardedPanels computes panels on shards, and their screens on the full copy.
type shardedPanels struct{ *sharded }

func (s shardedPanels) Panel(q *protocol.Panel, b *protocol.PanelBatch, each func() error) error {
	return s.next().Panel(q, b, each)
}

func (s shardedPanels) Screen(q *protocol.Screen, r *protocol.ScreenResult) error {
	return s.twin.Screen(q, r)
}

func TestPanelRowsAreTheScreensOfTheirDays(t *testing.T) {
	t.Parallel()
	for name, open := range map[string]func() oracletest.Target{
		"lists":  open,
		"chunks": screeningChunks(engine.Options{}.WithBlockRows(16)),
		"shards": func() oracletest.Target {
			return shardedPanels{layout{shards: 3, split: allSplit, chunks: true}.open()}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rapid.Check(t, func(t *rapid.T) { oracletest.CheckPanels(t, open().(oracletest.Paneler)) })
		})
	}
}

func panelOf(expressions ...string) *protocol.Panel {
	q := &protocol.Panel{Screen: protocol.Screen{Table: "px"}}
	for i, of := range expressions {
		q.Columns = append(q.Columns, protocol.ScreenColumn{As: fmt.Sprint("c", i), Of: of})
	}
	return q
}

func TestALongPanelEqualsItsScreensAcrossTiles(t *testing.T) {
	const subjects, days = 70, 600
	expressions := []string{"stdev(close / ago(close, 1d), 60d)", "close / ttm(fin.rev)", "mean(close / fin.rev, 30d)",
		"sum(pct(close), 10d)", "max(rank(sum(pct(close), 5d)), 20d)"}
	for name, o := range map[string]engine.Options{"in memory": {}, "evicted": {HistoryBytes: 200_000}} {
		e := openDaily(t, subjects, days, true, o)
		rows, err := oracletest.PanelRows(&target{Engine: e}, panelOf(expressions...))
		if err != nil {
			t.Fatal(err)
		}
		for _, day := range []int64{0, 61, 199, 200, 201, 399, 400, 423, days - 1} {
			at := (day+1)*protocol.SecondsPerDay - 1
			got := slices.DeleteFunc(slices.Clone(rows), func(r oracletest.PanelRow) bool { return r.Time != at })
			for k, of := range expressions {
				if want := columnOf(t, e, of, protocol.At(at)); len(want) == 0 || !slices.EqualFunc(got, want, func(r oracletest.PanelRow, x float64) bool {
					return math.IsNaN(x) && math.IsNaN(r.Values[k]) || math.Abs(x-r.Values[k]) <= 1e-9*math.Abs(x)
				}) {
					t.Errorf("%s: %s on day %d: got %v, want %v", name, of, day, got, want)
				}
			}
		}
	}
}

func TestQueriesAtManyDatesSlideTheirWindows(t *testing.T) {
	const subjects, days, window = 70, 400, "stdev(close, 100d)"
	e := &target{Engine: openDaily(t, subjects, days, false, engine.Options{})}
	apply(t, e.Engine, defining("px", "risk = "+window, "place = mean(pct(risk), 50d)"))
	dated := &protocol.Backtest{Screen: protocol.Screen{Table: "px", Sort: []protocol.ScreenKey{{Of: window}}}, Known: protocol.KnownAtDate}
	history := &protocol.Period{View: protocol.View{Table: "px", IDs: []string{"risk", "place"}}}
	for i := range days {
		dated.Dates = append(dated.Dates, int64(i+1)*protocol.SecondsPerDay-1)
	}
	for i := range subjects {
		history.Subjects = append(history.Subjects, marketKey(i))
	}
	for name, run := range map[string]func() error{
		"panel":   func() error { _, err := oracletest.PanelRows(e, panelOf(window, "2 * "+window, "place")); return err },
		"screen":  func() error { return oracletest.Ask(e, dated, nil).Err },
		"history": func() error { return e.Engine.Query(history, new(protocol.Result)) },
	} {
		before := e.ScreenWork().Steps
		if err := run(); err != nil {
			t.Fatal(name, err)
		}
		if steps := e.ScreenWork().Steps - before; steps == 0 || steps > 8*subjects*days {
			t.Errorf("%s: %d steps for %d rows", name, steps, subjects*days)
		}
	}
}

func TestAPanelOnShardsSurvivesALostCallAndAWrite(t *testing.T) {
	s := splitMarket(t)
	q := panelOf(append(slices.Repeat([]string{"close"}, 30), "sum(rank(lot), 3d)", "place", "name", "topic", "lot > 2")...)
	var armed, lost atomic.Bool
	read := func(e *target, between func()) (rows []string) {
		var b protocol.PanelBatch
		err := e.Panel(q, &b, func() error {
			for i, key := range b.Subjects {
				c := b.Columns[29:]
				rows = append(rows, fmt.Sprint(b.Keys[key], b.Times[i], c[0].Numbers[i], c[1].Numbers[i], c[2].Numbers[i], c[3].Texts[i], c[4].Sets[i], c[5].Numbers[i]))
			}
			between()
			return nil
		})
		if err != nil || b.More || b.Done != splitDays {
			t.Fatal(err, b.More, b.Done)
		}
		return rows
	}
	want := read(s.twin, func() {})
	s.shares[0].SetShards(flakyShards{s, func(shard int, _ *protocol.ShardCall) bool {
		return shard == 1 && armed.Load() && lost.CompareAndSwap(false, true)
	}})
	if got := read(s.shares[0], func() { armed.Store(true) }); !slices.Equal(got, want) || len(want) != splitSubjects*splitDays || !lost.Load() {
		t.Errorf("%d rows differ from %d; lost: %t", len(got), len(want), lost.Load())
	}
	tick := &protocol.Put{Table: "px", Reports: []protocol.Report{{Subject: splitKey(0), ReportDate: splitDay(splitDays - 1), Values: []float64{-1, -1}}}}
	if got := read(s.twin, func() { apply(t, s.twin.Engine, &protocol.Write{Put: tick}) }); !slices.Equal(got, want) {
		t.Error("the panel shows a write that followed its first batch")
	}
}

func TestWrongPanelsAreRejected(t *testing.T) {
	e := &target{Engine: openDaily(t, 10, 100, false, engine.Options{PanelCost: 5_000, ScreenCost: 100})}
	if rows, err := oracletest.PanelRows(e, panelOf("mean(close, 50d)")); err != nil || len(rows) == 0 {
		t.Fatal(len(rows), err)
	}
	for want, change := range map[string]func(*protocol.Panel){
		"panel_cost":      func(q *protocol.Panel) { q.Where = "mean(close, 500d) > 1" },
		"for each of":     func(q *protocol.Panel) { q.Columns[0].Of = "mean(days(report_date, at), 20d)" }, // it cannot slide
		"the panel costs": func(q *protocol.Panel) { q.Columns[0].Of = "avedev(close, 50d)" },
		"is allowed by":   func(q *protocol.Panel) { q.Columns[0].Of = "avedev(close, 10d)" }, // it would pass if it slid
		"use from and":    func(q *protocol.Panel) { q.At = protocol.At(0) },
		"takes no sort":   func(q *protocol.Panel) { q.Limit = 5 },
		"as many of":      func(q *protocol.Panel) { q.RowTimes = []int64{1} },
		"only one of":     func(q *protocol.Panel) { q.Dates, q.From = []int64{1}, protocol.At(0) },
		"a day after":     func(q *protocol.Panel) { q.From, q.To = protocol.At(protocol.SecondsPerDay), protocol.At(0) },
		"ascending":       func(q *protocol.Panel) { q.Dates = []int64{2, 1} },
		"the years 1 to":  func(q *protocol.Panel) { q.Dates = []int64{math.MaxInt64} },
	} {
		q := panelOf("close")
		change(q)
		if _, err := oracletest.PanelRows(e, q); !errors.Is(err, protocol.ErrBadRequest) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
}

func TestAWatchWithRanksInsideWindowsFollowsFormerMembers(t *testing.T) {
	e := openMarket(t, 3, 4)
	for where, shared := range map[string]bool{"mean(pct(indicator_1), 2q) > 0": true, "pct(mean(indicator_1, 2q)) > 0": false} {
		if scope, err := e.Tracker().Scope(&protocol.Screen{Topic: marketTopic, Where: where}); err != nil || scope.Shared != shared || scope.Separable {
			t.Errorf("%s: %+v, %v", where, scope, err)
		}
	}
}

func BenchmarkPanel(b *testing.B) {
	const subjects, days = 1_400, 500
	e := &target{Engine: openDaily(b, subjects, days, false, engine.Options{})}
	for name, q := range map[string]*protocol.Panel{
		"windows": panelOf("close / ago(close, 20d)", "close / mean(close, 60d)", "stdev(close / ago(close, 1d), 20d)", "max(close, 250d)"),
		"ranks":   panelOf("corr(pct(close), pct(close / ago(close, 1d)), 10d)", "pct(mean(pct(close), 5d))"),
	} {
		q.Fresh = "0d"
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if err := e.Panel(q, new(protocol.PanelBatch), func() error { return nil }); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
