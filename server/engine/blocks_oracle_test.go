package engine_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// anyValue returns a price or any bit pattern that can be stored.
func anyValue(rnd *rand.Rand) float64 {
	const exponent = 0x7ff << 52
	bits := rnd.Uint64()
	v := []float64{float64(rnd.IntN(10_000)) / 100, math.Float64frombits(bits), math.Float64frombits(bits &^ exponent)}[rnd.IntN(3)]
	if !protocol.Storable(v) {
		return protocol.Missing
	}
	return v
}

// lengthen adds reports to a put: on the days around its own, restated, in no order, with any
// values.
func lengthen(rnd *rand.Rand, p *protocol.Put) {
	for _, r := range slices.Clone(p.Reports) {
		for range rnd.IntN(8) {
			more := r
			more.ReportDate = min(max(r.ReportDate+(rnd.Int64N(21)-10)*protocol.SecondsPerDay, protocol.MinTime), protocol.MaxTime)
			if rnd.IntN(3) == 0 {
				more.DeclareDate = protocol.At(min(more.ReportDate+rnd.Int64N(3)*protocol.SecondsPerDay, protocol.MaxTime))
			}
			more.Values = make([]float64, len(r.Values))
			for i := range more.Values {
				more.Values[i] = anyValue(rnd)
			}
			p.Reports = append(p.Reports, more)
		}
	}
}

// applyTogether applies writes to both sides, to the engine in one commit.
func applyTogether(t *rapid.T, model *oracle.Model, e *target, writes []*protocol.Write) {
	var entries []protocol.Entry
	for i, w := range writes {
		w.Time = 100
		entries = append(entries, protocol.Entry{Index: e.Applied() + 1 + uint64(i), Writes: []*protocol.Write{w}})
	}
	outcomes, err := e.ApplyAll(entries)
	if err != nil {
		t.Fatal(err)
	}
	for i, w := range writes {
		removed := w.Removed
		if diff := oracle.DiffErrors(model.Apply(entries[i].Index, w), outcomes[i][0]); diff != "" || removed.Values != w.Removed.Values {
			t.Fatalf("%s\nremoved %+v, want %+v: %s", oracletest.Describe(w), removed, w.Removed, diff)
		}
	}
}

// Series of many small blocks take writes of every kind, several in a commit, while their blocks
// and heads are evicted, dropped from the cache and read from the store.
func TestLongSeriesAnswerAsTheOracle(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		o := engine.Options{HistoryBytes: rapid.SampledFrom([]int64{0, 1, 3000, 8000, 20_000}).Draw(t, "history"), Blocks: newForgetful(3)}
		o = o.WithBlockRows(rapid.SampledFrom([]int{2, 4, 8, 16}).Draw(t, "block"))
		if rapid.Bool().Draw(t, "no room for drafts") {
			o = o.WithDraftBytes(1)
		}
		e, model := bounded(o)().(*target), oracle.New()
		defer e.Close()
		world, rnd := oracletest.RandomWorld().Draw(t, "world"), rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		world.Keys, world.Crowd, world.Deep = world.Keys[:2], 0, 40
		applyTogether(t, model, e, world.Setup())
		for range 12 {
			writes := rapid.SliceOfN(rapid.Custom(world.RandomWrite), 1, 3).Draw(t, "writes")
			for _, w := range writes {
				if w.Put != nil {
					lengthen(rnd, w.Put)
				}
			}
			applyTogether(t, model, e, writes)
			if rnd.IntN(8) == 0 {
				if err := e.Reopen(); err != nil {
					t.Fatal(err)
				}
			}
			if s := e.Stats(); o.HistoryBytes > 0 && int64(s.HistoryBytes) > o.HistoryBytes {
				t.Fatalf("%d bytes of history, the limit is %d", s.HistoryBytes, o.HistoryBytes)
			}
			queries := rapid.SliceOfN(rapid.Custom(world.RandomQuery), 4, 4).Draw(t, "queries")
			if rnd.IntN(3) == 0 {
				queries = append(queries, world.Everything()...)
			}
			for _, q := range queries {
				if diff := oracletest.Compare(model, e, q); diff != "" {
					t.Fatalf("%s\nis answered differently:\n%s", oracletest.Describe(q), diff)
				}
			}
		}
	})
}
