package engine_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

const (
	splitSubjects = 1_500
	splitDays     = 12
	splitFirstDay = 19_700
)

func splitKey(i int) string { return fmt.Sprintf("us:%04d", i) }

func splitDay(i int) int64 { return int64(splitFirstDay+i) * protocol.SecondsPerDay }

// splitMarket returns four shards with the split table px, whose values have many ties, and the
// unsplit table finance.
func splitMarket(t *testing.T) *sharded {
	t.Helper()
	return marketSplitBy(t, func(table string) bool { return table == "px" })
}

func marketSplitBy(t *testing.T, split func(table string) bool) *sharded {
	t.Helper()
	s := layout{shards: 4, split: split}.open()
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	tables := []protocol.Table{
		{Name: "finance", Indicators: []protocol.Indicator{{ID: "eps"}}},
		{Name: "px", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "close"}, {ID: "lot"}},
			Formulas: []protocol.Formula{{ID: "place", Expression: `pct(close, by = tag("industry"))`}}},
		{Name: "finance", Formulas: []protocol.Formula{{ID: "pe", Expression: "px.close / eps"}, {ID: "twice", Expression: "2 * eps"}}},
	}
	subjects, finance, px := &protocol.PutSubjects{}, &protocol.Put{Table: "finance"}, &protocol.Put{Table: "px"}
	random := rand.New(rand.NewPCG(1, 2))
	for i := range splitSubjects {
		key := splitKey(i)
		subjects.Subjects = append(subjects.Subjects, protocol.SubjectUpdate{Set: protocol.FieldName | protocol.FieldTopics | protocol.FieldTags,
			Subject: protocol.Subject{Key: key, Name: fmt.Sprint("name ", i%97), Topics: []string{"all"},
				Tags: []protocol.Tag{{Kind: "industry", Text: fmt.Sprint("industry ", i%13)}}}})
		finance.Reports = append(finance.Reports, protocol.Report{Subject: key, ReportDate: splitDay(-20), Values: []float64{float64(1 + i%7)}})
		for day := range splitDays - i%3 {
			px.Reports = append(px.Reports, protocol.Report{Subject: key, ReportDate: splitDay(day),
				Values: []float64{1 + random.Float64()*99, float64(random.IntN(5))}})
		}
	}
	for _, w := range []*protocol.Write{{Tables: &protocol.PutTables{Tables: tables}}, {Subjects: subjects}, {Put: finance}, {Put: px}} {
		if _, err := s.Apply(w); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func splitRanking(table, field string, offset, limit int) *protocol.Snapshot {
	return &protocol.Snapshot{View: protocol.View{Table: table, IDs: []string{field}, With: protocol.WithMore | protocol.WithSubjects},
		Topic: "all", Ranking: protocol.Ranking{Field: field, Offset: offset, Limit: limit}}
}

// The oracle's histories have few subjects. Here every shard has whole chunks and sorted indexes,
// and each query runs twice on each coordinator, so that it also meets their caches.
func TestShardsOfALargeMarketEqualAFullCopy(t *testing.T) {
	s := splitMarket(t)
	by := func(of string) []protocol.ScreenKey { return []protocol.ScreenKey{{Of: of}} }
	columns := []protocol.ScreenColumn{{Of: "close"}, {As: "z", Of: "zscore(close)"}, {As: "tags", Of: `tag("industry")`}}
	queries := []oracletest.Query{
		&protocol.Screen{Table: "px", Where: `pct(close, by = tag("industry")) > 0.9`, Sort: by("lot"), TopPer: protocol.TopPer{By: `tag("industry")`, Limit: 3}},
		&protocol.Screen{Table: "px", Among: "lot > 1", Where: "rank(close) <= 50", Columns: columns},
		&protocol.Screen{Table: "px", Among: "lot > 2", Where: "rank(close) <= 50", Columns: columns},
		&protocol.Screen{Where: `px.place > 0.5 and mean(px.close - of("us:0007", px.close), 5d) > 0`, Sort: by("pe")},
		&protocol.Groups{Screen: protocol.Screen{Table: "px", Columns: []protocol.ScreenColumn{{As: "m", Of: "median(close)"}}}, By: "ntile(close, 7)"},
		&protocol.Explain{Screen: protocol.Screen{Table: "px", Where: "pct(close) > 0.5", Among: "lot > 0"}, Subject: splitKey(700)},
		&protocol.ListSubjects{Table: "px", MinReports: splitDays, After: splitKey(900)},
		&protocol.Search{Table: "px", Offset: 900, Limit: 30, Range: protocol.Range{From: protocol.At(splitDay(splitDays - 2))}},
	}
	for _, offset := range []int{0, 110, 1_100, splitSubjects - 5, 1 << 40} {
		queries = append(queries, splitRanking("px", "lot", offset, 15), splitRanking("px", "place", offset, 15), splitRanking("finance", "pe", offset, 15),
			&protocol.Screen{Table: "px", Sort: append(by("name"), by("lot")...), Columns: columns, Offset: offset},
			&protocol.Screen{Table: "px", Topic: "all", Sort: by("lot"), Offset: offset},
			&protocol.SelectPeriod{View: protocol.View{Table: "px", IDs: []string{"close"}}, Selection: protocol.Selection{Topic: "all", Kind: "industry"},
				Range: protocol.Range{From: protocol.At(splitDay(splitDays - 3))}, Ranking: protocol.Ranking{Field: "lot", Offset: offset, Limit: 3}})
	}
	for round := range 3 {
		for _, q := range queries {
			if err := oracletest.Ask(s, q, nil).Err; err != nil {
				t.Errorf("round %d: %s: %.2000v", round, oracletest.Describe(q), err)
			}
		}
		s.next()
		// A write to one shard changes the results of all.
		change := &protocol.Put{Table: "px", Reports: []protocol.Report{{Subject: splitKey(7), ReportDate: splitDay(splitDays - 2), Values: []float64{500, 9}}}}
		if round == 1 {
			if _, err := s.Apply(&protocol.Write{Put: change}); err != nil {
				t.Fatal(err)
			}
		}
	}
	q := &protocol.Returns{Price: "px.close", Benchmark: splitKey(3), Backtest: protocol.Backtest{Known: protocol.KnownAtDate,
		Dates: []int64{splitDay(1), splitDay(4), splitDay(7)}, Screen: protocol.Screen{Where: "pct(pe) < 0.3", Sort: by("pe"), Notices: true}}}
	var p protocol.Performance
	if err := compare(s, &p, nil, func(e *target, p *protocol.Performance) error { return e.Returns(t.Context(), q, p) }); err != nil {
		t.Errorf("%.2000v", err)
	}
}

// A shard must never fill a sheet from its own share, however often a screen is requested.
func TestSavedScreensOnShardsEqualAFullCopy(t *testing.T) {
	s := splitMarket(t)
	tables := []protocol.Table{{Name: "px"}, {Name: "finance"}}
	var names []string
	for i := range tables {
		for j, q := range []protocol.Screen{
			{Columns: []protocol.ScreenColumn{{Of: "name"}}},
			{Columns: []protocol.ScreenColumn{{Of: "finance.eps"}}},
			{Columns: []protocol.ScreenColumn{{Of: "finance.pe"}}},
			{Among: "px.lot > 2"},
			{Where: "px.lot > 2"},
			{Sort: []protocol.ScreenKey{{Of: "px.close"}}},
			{Columns: []protocol.ScreenColumn{{As: "base", Of: `of("us:0007", px.close)`}}},
		} {
			name := fmt.Sprint(tables[i].Name, j)
			names, tables[i].Screens = append(names, name), append(tables[i].Screens, protocol.SavedScreen{Name: name, Screen: q})
		}
	}
	if _, err := s.Apply(&protocol.Write{Tables: &protocol.PutTables{Tables: tables}}); err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		for range 4 {
			if err := oracletest.Ask(s, &protocol.Screen{Saved: name}, nil).Err; err != nil {
				t.Fatalf("%s: %.2000v", name, err)
			}
			if err := oracletest.Ask(s, &protocol.Screen{Saved: name, Only: []string{splitKey(1), splitKey(2)}}, nil).Err; err != nil {
				t.Fatalf("%s: %.2000v", name, err)
			}
		}
	}
}

// flakyShards fails calls to the engines of a sharded target.
type flakyShards struct {
	s     *sharded
	fails func(shard int, q *protocol.ShardCall) bool
}

func (f flakyShards) Readers(shard int) []string { return []string{string(rune('0' + shard))} }

func (f flakyShards) Call(ctx context.Context, node string, q *protocol.ShardCall, r *protocol.ShardReply) error {
	shard := int(node[0] - '0')
	if f.fails(shard, q) {
		return errors.New("connection refused")
	}
	return f.s.shares[shard].ServeShard(ctx, q, r)
}

// subjectOf returns a subject of one of four shards.
func subjectOf(shard int) string {
	share := protocol.NewShare(shard, 4)
	for i := 0; ; i++ {
		if share.Owner(protocol.SlotOf(splitKey(i))) == shard {
			return splitKey(i)
		}
	}
}

func TestShardsFailWholeQueriesAndNoOthers(t *testing.T) {
	s := splitMarket(t)
	e := s.shares[0]
	recent := func(shard int) *protocol.Recent {
		return &protocol.Recent{View: protocol.View{Table: "px", IDs: []string{"close"}}, Subjects: []string{subjectOf(shard)}}
	}

	t.Run("a shard without a node", func(t *testing.T) {
		e.SetShards(flakyShards{s, func(shard int, _ *protocol.ShardCall) bool { return shard == 2 }})
		for _, q := range []oracletest.Query{splitRanking("px", "close", 0, 5), splitRanking("finance", "pe", 0, 5), recent(2),
			&protocol.Screen{Where: "px.close > 0"}, &protocol.ListSubjects{Table: "px", MinReports: 1},
			&protocol.Screen{Table: "px", Subjects: []string{subjectOf(0)}, Where: fmt.Sprintf("of(%q, close) > 0", subjectOf(2))}} {
			if err := oracletest.Ask(e, q, nil).Err; !errors.Is(err, protocol.ErrUnavailable) || !strings.HasPrefix(err.Error(), "shard 2 is unavailable") {
				t.Errorf("%s: %v", oracletest.Describe(q), err)
			}
		}
		for _, q := range []oracletest.Query{splitRanking("finance", "twice", 0, 5), recent(0), recent(1), &protocol.Screen{Where: "pct(eps) > 0"}} {
			if diff := oracletest.DiffAnswers(oracletest.Ask(s.twin, q, nil), oracletest.Ask(e, q, nil)); diff != "" {
				t.Errorf("%s: %s", oracletest.Describe(q), diff)
			}
		}
	})

	t.Run("a node that is lost during a back-test", func(t *testing.T) {
		var lost atomic.Bool
		e.SetShards(flakyShards{s, func(shard int, q *protocol.ShardCall) bool {
			return shard == 1 && q.Sequence == 5 && lost.CompareAndSwap(false, true)
		}})
		q := &protocol.Backtest{Screen: protocol.Screen{Table: "px", Where: "pct(close) > 0.99"}, Known: protocol.KnownAtDate}
		for day := range 6 {
			q.Dates = append(q.Dates, splitDay(day))
		}
		if diff := oracletest.DiffAnswers(oracletest.Ask(s.twin, q, nil), oracletest.Ask(e, q, nil)); diff != "" || !lost.Load() {
			t.Errorf("lost: %t; %s", lost.Load(), diff)
		}
	})

	t.Run("a ranking ends with its caller's context", func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		e.SetShards(flakyShards{s, func(int, *protocol.ShardCall) bool { cancel(); <-t.Context().Done(); return true }})
		_, err := e.Call(ctx, operation.Call{Op: protocol.OpSnapshot, Request: splitRanking("px", "close", 0, 5), Response: new(protocol.Result)})
		if s.link(); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v", err)
		}
	})
	t.Run("event loops and the reply cache leave split tables alone", func(t *testing.T) {
		for q, split := range map[protocol.Query]bool{splitRanking("px", "close", 0, 5): true, splitRanking("finance", "pe", 0, 5): true,
			recent(0): true, splitRanking("finance", "eps", 0, 5): false, splitRanking("finance", "twice", 0, 5): false} {
			q.Asked().With = 0
			for range 4 { // builds the views that the direct path needs
				if err := e.Query(q, new(protocol.Result)); err != nil {
					t.Fatal(err)
				}
			}
			lists := e.NewLists()
			_, direct := lists.Find(q.AppendTo(nil))
			if q.Op() == protocol.OpRecent {
				_, direct = lists.Series().Find(q.Op(), q.AppendTo(nil))
			}
			_, cached := e.AppendDependencies(nil, q)
			err := e.Quick().Query(q, new(protocol.Result))
			if direct == split || cached == split || errors.Is(err, engine.ErrNotResident) != split {
				t.Errorf("%s: direct %t, cached %t, on a loop: %v", oracletest.Describe(q), direct, cached, err)
			}
		}
	})
}
