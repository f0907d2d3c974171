package engine_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// TestScreensAreThoseOfTheOracle compares random screens with a plain evaluation, subject by
// subject: of reports in memory, of as-of views that every date in the past gets, and of series
// that are off the heap.
func TestScreensAreThoseOfTheOracle(t *testing.T) {
	t.Parallel()
	for name, open := range map[string]func() oracletest.Target{
		"in memory":              open,
		"few columns":            asTarget(ordered(engine.Options{ColumnBytes: 7_000}, nil)),
		"derived columns":        screeningChunks(engine.Options{}),
		"few of them":            screeningChunks(engine.Options{ColumnBytes: 7_000}),
		"a part of the index":    screeningChunks(engine.Options{ColumnBytes: 40_000}),
		"of series off the heap": screeningChunks(engine.Options{HistoryBytes: 700, HeapBytes: 1 << 30, Blocks: newForgetful(3)}),
		"as-of views":            asTarget(ordered(engine.Options{}, nil)),
		"little memory":          asTarget(ordered(engine.Options{HistoryBytes: 700, HeapBytes: 1 << 30, Blocks: newForgetful(3)}, nil)),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rapid.Check(t, func(t *rapid.T) { oracletest.CheckScreens(t, open) })
		})
	}
}

// screeningChunks returns engines whose screens read derived columns, however few subjects they
// ask.
func screeningChunks(o engine.Options) func() oracletest.Target {
	return func() oracletest.Target {
		t := ordered(o, nil)()
		t.ScreenChunks()
		return t
	}
}

// TestDerivedColumnsFollowWrites asks an engine that caches derived columns, and one that does not,
// after writes that change what a few subjects reported a year ago and when their fiscal year ends.
func TestDerivedColumnsFollowWrites(t *testing.T) {
	const subjects = 700
	caching, plain := openMarket(t, subjects, 6), openMarketWith(t, subjects, 6, engine.Options{NoSync: true, ColumnBytes: -1})
	q := protocol.Screen{Where: `yoy(indicator_1) > 0 and pct(indicator_2, by = category) < 0.9`, Limit: subjects,
		Columns: []protocol.ScreenColumn{{As: "grown", Of: "yoy(indicator_1)"}}, Sort: []protocol.ScreenKey{{Of: "grown"}}}
	past := q
	past.At, past.KnownAt = protocol.At(450*protocol.SecondsPerDay), protocol.At(450*protocol.SecondsPerDay)
	rnd := rand.New(rand.NewPCG(9, 9))
	for round := range 8 {
		p, s := protocol.Put{}, protocol.PutSubjects{}
		for range round {
			key := marketKey(rnd.IntN(subjects))
			p.Reports = append(p.Reports, randomReport(rnd, key, 91*protocol.SecondsPerDay))
			s.Subjects = append(s.Subjects, protocol.SubjectUpdate{Subject: protocol.Subject{Key: key, FiscalYearEnd: uint8(round), Category: "fund"},
				Set: protocol.FieldFiscalYearEnd | protocol.FieldCategory})
		}
		for _, e := range []*engine.Engine{caching, plain} {
			if round > 0 {
				apply(t, e, &protocol.Write{Put: &p})
				apply(t, e, &protocol.Write{Subjects: &s})
			}
		}
		for _, q := range []protocol.Screen{q, past} {
			var got, want protocol.ScreenResult
			if err := errors.Join(caching.Screen(t.Context(), &q, &got), plain.Screen(t.Context(), &q, &want)); err != nil {
				t.Fatal(err)
			}
			if got.Total < 100 || !reflect.DeepEqual(got.Rows, want.Rows) || !reflect.DeepEqual(got.Columns, want.Columns) {
				t.Fatalf("round %d: %d subjects pass with cached columns, %d without, or their values differ", round, got.Total, want.Total)
			}
		}
	}
}

// TestColumnsOfScreensStayWithinTheirBound reads more columns than may be kept.
func TestColumnsOfScreensStayWithinTheirBound(t *testing.T) {
	e := openMarketWith(t, 1500, 1, engine.Options{NoSync: true, ColumnBytes: 20_000})
	var r protocol.ScreenResult
	for range 3 {
		for i := range 6 {
			q := protocol.Screen{Where: fmt.Sprintf("indicator_%d > 0", i+1)}
			if err := e.Screen(t.Context(), &q, &r); err != nil || r.Total < 1400 || r.Total == 1500 {
				t.Fatalf("%d of 1500 have a value, %v", r.Total, err)
			}
		}
	}
	if kept := e.ColumnViews(); kept != 9 {
		t.Errorf("%d columns of chunks are kept, 9 have room", kept)
	}
}

// TestExplanationsFindTheirSubjectAmongChunks asks about subjects of the second and third chunk
// alone, with a condition for which the whole universe is looked at.
func TestExplanationsFindTheirSubjectAmongChunks(t *testing.T) {
	e := openMarket(t, 700, 2)
	q := protocol.Screen{Where: "rank(indicator_1) <= 300", Columns: []protocol.ScreenColumn{{Of: "indicator_1"}}, Limit: 300}
	for i := range 300 {
		q.Subjects = append(q.Subjects, marketKey(300+i))
	}
	var r protocol.ScreenResult
	if err := e.Screen(t.Context(), &q, &r); err != nil || r.Total < 250 {
		t.Fatalf("%d subjects, %v", r.Total, err)
	}
	for i := 0; i < len(r.Rows); i += 10 {
		var why protocol.Explanation
		if err := e.Explain(t.Context(), &protocol.Explain{Screen: q, Subject: r.Rows[i].Subject}, &why); err != nil {
			t.Fatal(err)
		}
		if !why.Passes || len(why.Parts) == 0 || why.Parts[len(why.Parts)-1].Value.Numbers[0] != r.Columns[0].Numbers[i] {
			t.Fatalf("%s has %v, and is explained by %+v", r.Rows[i].Subject, r.Columns[0].Numbers[i], why)
		}
	}
}

// TestForgottenDerivedColumnsKeepNoViews asks of more dates than there is room for columns.
func TestForgottenDerivedColumnsKeepNoViews(t *testing.T) {
	e := openMarketWith(t, 1500, 3, engine.Options{NoSync: true, ColumnBytes: 40_000})
	var r protocol.ScreenResult
	for i := range 40 {
		q := protocol.Screen{Where: "indicator_1 > 0", At: protocol.At(int64(100+i) * protocol.SecondsPerDay)}
		if err := e.Screen(t.Context(), &q, &r); err != nil || r.Total < 1400 {
			t.Fatalf("%d subjects, %v", r.Total, err)
		}
	}
	if n := e.ForgottenViews(); n > 0 {
		t.Errorf("%d views of forgotten columns are kept", n)
	}
}
