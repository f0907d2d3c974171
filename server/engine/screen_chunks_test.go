package engine_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// manyChunks is the subjects of the engines of TestScreensOfManyChunksFollowWrites.
const manyChunks = 900

// TestScreensOfManyChunksFollowWrites compares an engine that caches derived columns with one that
// has none, after writes of every kind. The universes leave out chunks and parts of chunks, which
// the few subjects of random histories cannot.
func TestScreensOfManyChunksFollowWrites(t *testing.T) {
	caching := openMarketWith(t, manyChunks, 6, engine.Options{NoSync: true})
	plain := openMarketWith(t, manyChunks, 6, engine.Options{NoSync: true, ColumnBytes: -1})
	keys := func(from, to, step int) (list []string) {
		for i := from; i < to; i += step {
			list = append(list, marketKey(i))
		}
		return list
	}
	put := func(seed uint64, declared int64, subjects ...string) func() *protocol.Write {
		return func() *protocol.Write {
			rnd, p := rand.New(rand.NewPCG(seed, 7)), &protocol.Put{}
			for _, key := range subjects {
				r := randomReport(rnd, key, 91*protocol.SecondsPerDay)
				r.DeclareDate = protocol.At(declared * protocol.SecondsPerDay)
				p.Reports = append(p.Reports, r)
			}
			return &protocol.Write{Put: p}
		}
	}
	measure := func(kind protocol.Measure) func() *protocol.Write {
		return func() *protocol.Write {
			return &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Number: 1, Name: "finance",
				Indicators: []protocol.Indicator{{ID: "indicator_1", Kind: kind}}}}}}
		}
	}
	remove := func(r protocol.Remove) func() *protocol.Write {
		return func() *protocol.Write { own := r; return &protocol.Write{Remove: &own} }
	}
	universes := []protocol.Screen{{}, {Subjects: keys(300, 600, 1)}, {Subjects: keys(257, manyChunks, 2)}, {Subjects: keys(0, 40, 1)}}
	for _, step := range []struct {
		name  string
		write func() *protocol.Write
	}{
		{"a kind", measure(protocol.MeasureFlow)},
		{"restatements", put(1, 460, keys(0, manyChunks, 7)...)},
		{"deleted series", func() *protocol.Write {
			return &protocol.Write{Delete: &protocol.Delete{Subjects: keys(5, manyChunks, 11)}}
		}},
		{"another kind", measure(protocol.MeasureYTD)},
		{"a new key", func() *protocol.Write {
			return &protocol.Write{Rename: &protocol.Rename{From: marketKey(400), To: "33:9"}}
		}},
		{"deleted reports", remove(protocol.Remove{Kind: protocol.RemoveReports, Table: "finance", Subjects: keys(1, manyChunks, 9),
			Range: protocol.Range{From: protocol.At(400 * protocol.SecondsPerDay)}})},
		{"deleted subjects", remove(protocol.Remove{Kind: protocol.RemoveSubjects, Subjects: keys(2, manyChunks, 13)})},
		{"series that come again", put(2, 100, keys(2, manyChunks, 11)...)},
	} {
		for _, e := range []*engine.Engine{caching, plain} {
			apply(t, e, step.write())
		}
		for i, q := range universes {
			q.Where, q.Limit = "yoy(indicator_1) > -0.9 or rank(indicator_2) < 200", manyChunks
			q.Columns = []protocol.ScreenColumn{{As: "grown", Of: "yoy(indicator_1)"}, {As: "twelve", Of: "ttm(indicator_1)"},
				{As: "place", Of: "pct(indicator_2, by = category)"}, {Of: "report_date"}, {Of: "declare_date"}}
			q.Sort = []protocol.ScreenKey{{Of: "grown"}}
			compareScreens(t, fmt.Sprintf("%s, universe %d", step.name, i), caching, plain, &q)
			// These columns are computed for the page alone. One was cached before the write.
			q.Where, q.Sort = "indicator_1 > 0 and indicator_2 > 1e8", nil
			q.Columns = []protocol.ScreenColumn{{Of: "indicator_1"}, {Of: "indicator_3"}, {As: "young", Of: "finance.indicator_1 within 40d"}}
			compareScreens(t, fmt.Sprintf("%s, universe %d, a page", step.name, i), caching, plain, &q)
			q.Where = "indicator_3 > 1e8"
			compareScreens(t, fmt.Sprintf("%s, universe %d, another page", step.name, i), caching, plain, &q)
		}
	}
}

// compareScreens asks a screen now, and at three dates in one back-test.
func compareScreens(t *testing.T, name string, caching, plain *engine.Engine, q *protocol.Screen) {
	t.Helper()
	var got, want protocol.ScreenResult
	same := func(when string, single *protocol.Screen) {
		t.Helper()
		if err := plain.Screen(t.Context(), single, &want); err != nil {
			t.Fatal(err)
		}
		if !sameAnswer(&got, &want) {
			t.Fatalf("%s, %s: %d of %d subjects pass with cached columns, %d of %d without, or their values differ", name, when,
				got.Total, got.Universe, want.Total, want.Universe)
		}
	}
	if err := caching.Screen(t.Context(), q, &got); err != nil {
		t.Fatal(err)
	}
	same("now", q)
	for i := 0; i < len(got.Rows); i += 97 {
		var a, b protocol.Explanation
		why := protocol.Explain{Screen: *q, Subject: got.Rows[i].Subject}
		if err := caching.Explain(t.Context(), &why, &a); err != nil || !a.Passes {
			t.Fatalf("%s: %s passes, and is explained by %+v, %v", name, why.Subject, a, err)
		}
		if err := plain.Explain(t.Context(), &why, &b); err != nil || fmt.Sprint(a) != fmt.Sprint(b) {
			t.Fatalf("%s: %+v\n%+v, %v", name, a, b, err)
		}
	}
	many, done := protocol.Backtest{Screen: *q, Known: protocol.KnownAtDate}, 0
	for _, day := range []int64{300, 455, 500} {
		many.Dates = append(many.Dates, day*protocol.SecondsPerDay)
	}
	err := caching.Backtest(t.Context(), &many, &got, func() error {
		single := many.Single(done)
		same(fmt.Sprint("date ", done), &single)
		done++
		return nil
	})
	if err != nil || done != 3 {
		t.Fatalf("%s: %d dates, %v", name, done, err)
	}
}

// TestBacktestsOfManyDatesAreTheirScreens asks at dates without order, some of them twice, and
// compares the answers with screens of an engine that caches no columns.
func TestBacktestsOfManyDatesAreTheirScreens(t *testing.T) {
	rnd, changes := rand.New(rand.NewPCG(3, 9)), &protocol.Put{}
	for i := range manyChunks / 2 {
		r := randomReport(rnd, marketKey(i*3), int64(i%6)*91*protocol.SecondsPerDay)
		if i%5 == 0 { // a subject that has one indicator alone
			r.Subject, r.Values = fmt.Sprintf("34:%d", i), r.Values[:1]
		}
		r.DeclareDate = protocol.At(r.ReportDate + int64(rnd.IntN(200))*protocol.SecondsPerDay)
		changes.Reports = append(changes.Reports, r)
	}
	q := protocol.Backtest{Known: protocol.KnownAtDate}
	for range 50 {
		q.Dates = append(q.Dates, int64(rnd.IntN(700)-50)*protocol.SecondsPerDay)
	}
	q.Where, q.Limit = "indicator_1 > 2e8 and not (indicator_3 < 1e8)", manyChunks
	q.Columns, q.Sort = []protocol.ScreenColumn{{Of: "report_date"}, {Of: "indicator_2"}}, []protocol.ScreenKey{{Of: "indicator_1 / indicator_2"}}
	plain := openMarketWith(t, manyChunks, 6, engine.Options{NoSync: true, ColumnBytes: -1})
	apply(t, plain, &protocol.Write{Put: changes})
	for name, room := range map[string]int64{"room for all": 0, "room for few": 200 << 10} {
		e := openMarketWith(t, manyChunks, 6, engine.Options{NoSync: true, ColumnBytes: room})
		apply(t, e, &protocol.Write{Put: changes})
		for _, known := range []protocol.Knowledge{protocol.KnownAtDate, protocol.KnownLatest} {
			var got, want protocol.ScreenResult
			done, rows := 0, 0
			q.Known = known
			err := e.Backtest(t.Context(), &q, &got, func() error {
				single := q.Single(done)
				if err := plain.Screen(t.Context(), &single, &want); err != nil {
					return err
				}
				if !sameAnswer(&got, &want) {
					t.Errorf("%s, known %v, date %d: %d of %d subjects pass, want %d of %d, or their values differ", name, known, done, got.Total,
						got.Universe, want.Total, want.Universe)
				}
				rows += len(got.Rows)
				done++
				return nil
			})
			if err != nil || done != len(q.Dates) || rows < 1000 {
				t.Errorf("%s: %d dates with %d rows, %v", name, done, rows, err)
			}
		}
	}
}

// sameAnswer reports whether two answers are encoded alike.
func sameAnswer(a, b *protocol.ScreenResult) bool {
	return bytes.Equal(a.AppendTo(nil), b.AppendTo(nil))
}

// TestConditionsOfRankingsSeeReportsOfTheirRangeAlone asks for growth, for which a report of the
// year before is needed.
func TestConditionsOfRankingsSeeReportsOfTheirRangeAlone(t *testing.T) {
	e := openMarket(t, 20, 6)
	for from, some := range map[int64]bool{0: true, 400: false} {
		q := protocol.Snapshot{Topic: marketTopic, Where: "yoy(indicator_1) is not missing", View: protocol.View{IDs: []string{"indicator_1"}},
			Range: protocol.Range{From: protocol.At(from * protocol.SecondsPerDay)}}
		var r protocol.Result
		if err := e.Query(&q, &r); err != nil || (len(r.Subjects) > 0) != some {
			t.Errorf("from day %d on growth is known of %d subjects, %v", from, len(r.Subjects), err)
		}
	}
}

// TestPagesOfConditionalRankingsMakeTheWhole compares a ranking with a condition with the screen of
// the same condition, and its pages, prepared and not, with the whole.
func TestPagesOfConditionalRankingsMakeTheWhole(t *testing.T) {
	e := openMarket(t, manyChunks, 6)
	const where = "yoy(indicator_1) > 0 and rank(indicator_2) < 600"
	for _, at := range []protocol.Instant{{}, protocol.At(460 * protocol.SecondsPerDay)} {
		var screened protocol.ScreenResult
		q := protocol.Screen{Where: where, Topic: marketTopic, At: at, Sort: []protocol.ScreenKey{{Of: "indicator_3"}}, Limit: manyChunks}
		if err := e.Screen(t.Context(), &q, &screened); err != nil || screened.Total < 100 {
			t.Fatalf("%d subjects, %v", screened.Total, err)
		}
		ranking := protocol.Snapshot{Topic: marketTopic, Where: where, Timestamp: at, View: protocol.View{IDs: []string{"indicator_3"}},
			Ranking: protocol.Ranking{Field: "indicator_3", Limit: 70}}
		var r protocol.Result
		prepared, err := e.Prepare(&ranking, &r)
		if err != nil {
			t.Fatal(err)
		}
		for from := 0; from < screened.Total; from += 70 {
			ranking.Offset = from
			for name, ask := range map[string]func() error{
				"asked":    func() error { return e.Query(&ranking, &r) },
				"prepared": func() error { return e.Execute(prepared, &protocol.Change{Offset: protocol.Some(from)}, &r) },
			} {
				r.Reset()
				if err := ask(); err != nil || len(r.Subjects) != min(70, screened.Total-from) {
					t.Fatalf("%s from %d: %d of %d subjects, %v", name, from, len(r.Subjects), screened.Total, err)
				}
				for i, s := range r.Subjects {
					if s.Key != screened.Rows[from+i].Subject {
						t.Fatalf("%s: place %d has %s, the screen %s", name, from+i, s.Key, screened.Rows[from+i].Subject)
					}
				}
			}
		}
	}
}

func TestColumnsThatAreOnlyShownTakeNoRoomInTheCache(t *testing.T) {
	e := openMarketWith(t, manyChunks, 6, engine.Options{NoSync: true})
	q := protocol.Screen{Where: "indicator_1 > 0", At: protocol.At(300 * protocol.SecondsPerDay),
		Columns: []protocol.ScreenColumn{{Of: "indicator_2"}, {As: "grown", Of: "yoy(indicator_3)"}}}
	var r protocol.ScreenResult
	for range 2 { // a date is cached from its second use
		if err := e.Screen(t.Context(), &q, &r); err != nil || len(r.Rows) == 0 {
			t.Fatal(len(r.Rows), err)
		}
	}
	if got := e.DerivedColumns(); got != 2 {
		t.Errorf("%d columns are cached, want those of the report date and of the condition", got)
	}
}
