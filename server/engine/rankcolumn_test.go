package engine_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// randomList ranks some subjects of a market, a few of which may be listed twice or not exist.
func randomList(rnd *rand.Rand, subjects int) *protocol.Snapshot {
	q := &rankings(1, subjects)[0]
	q.Subjects = q.Subjects[:0]
	for range 20 + rnd.IntN(40) {
		q.Subjects = append(q.Subjects, marketKey(rnd.IntN(subjects+2)))
	}
	q.Field = q.IDs[rnd.IntN(2)]
	q.Order, q.Offset, q.Limit = protocol.Order(rnd.IntN(2)), rnd.IntN(40), 1+rnd.IntN(40)
	q.With = protocol.WithMore
	return q
}

// compareLists asks two engines for lists and compares their answers.
func compareLists(t *testing.T, rnd *rand.Rand, subjects, lists int, e, plain *engine.Engine) {
	t.Helper()
	var got, want protocol.Result
	for range lists {
		q := randomList(rnd, subjects)
		if err := e.Query(q, &got); err != nil {
			t.Fatal(err)
		}
		if err := plain.Query(q, &want); err != nil {
			t.Fatal(err)
		}
		if diff := oracle.Diff(&want, &got); diff != "" || got.With != want.With {
			t.Fatalf("%+v: with %v, want %v: %s", q.Ranking, got.With, want.With, diff)
		}
	}
}

// TestListsAreRankedByRanksAsByValues writes to an engine that has rank columns and to one that has
// none. In between reports are restated, come and go, and get equal values.
func TestListsAreRankedByRanksAsByValues(t *testing.T) {
	const subjects = 800
	e := openMarket(t, subjects, 2)
	plain := openMarketWith(t, subjects, 2, engine.Options{NoSync: true, OrderBytes: -1})
	rnd := rand.New(rand.NewPCG(11, 12))
	awaitRanks(t, rnd, subjects, e, plain, 2, 2)
	for range 12 {
		compareLists(t, rnd, subjects, 400, e, plain)
		for range rnd.IntN(10) {
			key := marketKey(rnd.IntN(subjects + 2))
			w := &protocol.Write{Delete: &protocol.Delete{Subjects: []string{key}}}
			if rnd.IntN(4) > 0 {
				r := randomReport(rnd, key, int64(rnd.IntN(4))*91*protocol.SecondsPerDay)
				r.Values[0] = float64(rnd.IntN(3))
				w = &protocol.Write{Put: &protocol.Put{Reports: []protocol.Report{r}}}
			}
			apply(t, e, w)
			apply(t, plain, w)
			compareLists(t, rnd, subjects, 3, e, plain)
		}
	}
	// The first field has equal values by then, so that each direction has its column, and new ones
	// are built after writes.
	awaitRanks(t, rnd, subjects, e, plain, 3, 4)
	if s := e.Stats(); s.Ranks != 3 || s.OrderBytes < 3*4*subjects {
		t.Errorf("%d rank columns in %d bytes, want 3", s.Ranks, s.OrderBytes)
	}
}

// awaitRanks asks for lists until there are so many rank columns, and so many were built. The lists
// that lack one are counted in pooled memory, of which the race detector loses a part.
func awaitRanks(t *testing.T, rnd *rand.Rand, subjects int, e, plain *engine.Engine, columns, built int) {
	t.Helper()
	for began := time.Now(); ; {
		s := e.Stats()
		if s.Ranks >= columns && int(s.OrdersBuilt) >= built {
			return
		}
		if time.Since(began) > time.Minute {
			t.Fatalf("%d rank columns after a minute of lists, and %d were built; want %d and %d", s.Ranks, s.OrdersBuilt, columns, built)
		}
		compareLists(t, rnd, subjects, 50, e, plain)
	}
}

// TestRanksOfALargeTableAreBuiltBesideTheQueries waits for ranks that no query builds itself.
func TestRanksOfALargeTableAreBuiltBesideTheQueries(t *testing.T) {
	const subjects = 2_000
	e := openMarket(t, subjects, 1)
	plain := openMarketWith(t, subjects, 1, engine.Options{NoSync: true, OrderBytes: -1})
	rnd := rand.New(rand.NewPCG(13, 14))
	awaitRanks(t, rnd, subjects, e, plain, 2, 2)
	compareLists(t, rnd, subjects, 200, e, plain)
}

// Two subjects whose values have risen above all others share a rank until the column is built
// again. That happens although a large part of the table changes between any two lists.
func TestRanksAreBuiltAgainWhileManySubjectsChange(t *testing.T) {
	const subjects, listed = 200, 20
	e, rnd := openMarket(t, subjects, 1), rand.New(rand.NewPCG(15, 16))
	l, q := e.NewLists(), listOf(2, rnd.Perm(listed)...)
	restate := func(from, end int, least float64) {
		put := new(protocol.Put)
		for n := from; n < end; n++ {
			put.Reports = append(put.Reports, protocol.Report{Subject: marketKey(n), ReportDate: 1, Values: []float64{least + 1e9*rnd.Float64()}})
		}
		apply(t, e, &protocol.Write{Put: put})
	}
	restate(0, subjects, 0)
	for range 1_000 {
		compareList(t, e, l, q)
	}
	restate(0, 2, 2e9)
	for range 100 {
		restate(listed, subjects, 0)
		for range 10 {
			compareList(t, e, l, q)
		}
	}
	if s := e.Stats(); s.Ranks != 1 || s.OrdersBuilt != 2 {
		t.Errorf("%d rank columns, and %d were built; want 1 and 2", s.Ranks, s.OrdersBuilt)
	}
}
