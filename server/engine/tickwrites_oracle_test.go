package engine_test

import (
	"io"
	"math/rand/v2"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// tickWrites returns ticks of the table finance in any subject order. Between them a new day or an
// amendment begins, or the ticks of an import are undone.
func tickWrites(rnd *rand.Rand, keys []string, indicators []protocol.Indicator) (writes []*protocol.Write) {
	today, id := protocol.Report{ReportDate: 19_000 * protocol.SecondsPerDay}, protocol.ImportID{1}
	for range 30 {
		switch rnd.IntN(10) {
		case 0, 1:
			today = protocol.Report{ReportDate: today.ReportDate + protocol.SecondsPerDay}
		case 2:
			today.DeclareDate = protocol.At(max(today.ReportDate, today.DeclareDate.Seconds) + protocol.SecondsPerDay)
		case 3:
			writes = append(writes, &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveImport, Import: id, Undo: true}})
		}
		p := &protocol.Put{Table: "finance", Keep: []protocol.Keep{0, protocol.Merge}[rnd.IntN(2)]}
		if rnd.IntN(3) == 0 {
			p.Import, p.Undoable = id, true
		}
		for _, column := range rnd.Perm(len(indicators))[:2] {
			p.IDs = append(p.IDs, indicators[column].ID)
		}
		for _, n := range rnd.Perm(len(keys)) {
			today.Subject, today.Values = keys[n], []float64{float64(rnd.IntN(99)), []float64{1, protocol.Missing}[rnd.IntN(2)]}
			p.Reports = append(p.Reports, today)
		}
		writes = append(writes, &protocol.Write{Put: p})
	}
	return writes
}

// drawTickTarget returns shards, or one engine with small blocks and perhaps a memory limit.
func drawTickTarget(t *rapid.T) (oracletest.Target, *target) {
	if rapid.IntRange(0, 3).Draw(t, "sharded") == 3 {
		m := drawMirrored(t)
		m.late, m.split = 0, []string{"finance"}
		return m, m.target
	}
	o := engine.Options{HistoryBytes: rapid.SampledFrom([]int64{0, 1, 1_500}).Draw(t, "history"), Blocks: newForgetful(3)}
	e := bounded(o.WithBlockRows(rapid.SampledFrom([]int{2, 8}).Draw(t, "block")))().(*target)
	return e, e
}

func TestTicksAreStoredAsByTheOracle(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		e, whole := drawTickTarget(t)
		defer e.(io.Closer).Close()
		model, world, rnd := oracle.New(), oracletest.UndoWorld(), rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		writes := world.Setup()
		finance := &writes[0].Tables.Tables[0]
		if finance.Keep = rapid.SampledFrom([]string{"", "3d"}).Draw(t, "keep"); rapid.Bool().Draw(t, "merged amendments") {
			finance.Amendments = protocol.AmendmentsMerge
		}
		for n := range rapid.SampledFrom([]int{0, 0, 0, 40}).Draw(t, "more subjects") {
			world.Keys = append(world.Keys[:len(world.Keys):len(world.Keys)], marketKey(n))
		}
		compare := func() {
			for _, q := range world.Everything() {
				if diff := oracletest.Compare(model, e, q); diff != "" {
					t.Fatalf("%s\nis answered differently:\n%s", oracletest.Describe(q), diff)
				}
			}
		}
		for i, w := range append(writes, tickWrites(rnd, world.Keys, finance.Indicators)...) {
			w.Time = 1<<31 + int64(i/2)
			index, err := e.Apply(w)
			if diff := oracle.DiffErrors(model.Apply(index, w), err); diff != "" || err != nil && w.Remove == nil {
				t.Fatalf("%s: %v\n%s", oracletest.Describe(w), err, diff)
			}
			if i%8 == 7 {
				compare()
			}
		}
		before := whole.Stats()
		if err := whole.Reopen(); err != nil {
			t.Fatal(err)
		}
		if compare(); whole.Stats().Values != before.Values {
			t.Fatalf("ticks counted %d values, and loading counts %d", before.Values, whole.Stats().Values)
		}
	})
}
