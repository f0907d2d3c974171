package engine_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/query/logstep"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// stepping is a cluster that divides writes as nodes do.
type stepping struct {
	*shardSet
	t    *testing.T
	work int // of a step
}

func openStepping(t *testing.T, shards, work int, o engine.Options) *stepping {
	s := &stepping{shardSet: openShardSet(shards, o, nil), t: t, work: work}
	t.Cleanup(func() { s.check(s.close()) })
	s.restart()
	return s
}

func (s *stepping) check(errs ...error) {
	s.t.Helper()
	if err := errors.Join(errs...); err != nil {
		s.t.Fatal(err)
	}
}

func (s *stepping) restart() {
	for shard, node := range s.shares {
		s.check(s.reopen(shard))
		node.LimitStep(s.work)
	}
}

func (s *stepping) step(w *protocol.Write) error {
	s.log = append(s.log, (&protocol.Entry{Writes: []*protocol.Write{w}}).AppendTo(nil))
	for _, node := range s.shares {
		outcomes, err := node.ApplyAll(s.entries(uint64(len(s.log))))
		s.check(err, outcomes[0][0])
	}
	return nil
}

func (s *stepping) divide(w *protocol.Write) (*protocol.Write, error) {
	return s.shares[0].Divide(context.Background(), w, logstep.Log{Append: s.step, Replicated: true})
}

// submit returns the outcome of a write.
func (s *stepping) submit(w *protocol.Write) error {
	if s.shares[0].Check(w) == nil {
		step, err := s.divide(w)
		if s.check(err); step != nil {
			return s.step(step)
		}
	}
	return s.applyWhole(w)
}

// applyWhole returns the outcome of a write that no step precedes.
func (s *stepping) applyWhole(w *protocol.Write) error {
	outcome, err := s.write(w)
	s.check(err)
	return outcome
}

// purge takes one step, if any is left.
func (s *stepping) purge() bool {
	for _, node := range s.shares {
		if step := node.NextPurge(); step != nil {
			return s.step(step) == nil
		}
	}
	return false
}

// rows returns all columns of all reports.
func (s *stepping) rows() (all string) {
	for _, table := range s.shares[0].Catalog().Tables {
		var r protocol.Result
		s.check(s.shares[0].Query(&protocol.Search{Table: table.Name, Limit: protocol.All}, &r))
		all += fmt.Sprintln(table.Name, r.IDs, r.Values, r.Stamps)
	}
	return all
}

// checkReplay compares a node with one that applies the whole log at once.
func (s *stepping) checkReplay() {
	late := openShare(0, len(s.shares), engine.Options{}, nil)
	defer late.Close()
	_, err := late.ApplyAll(s.entries(1))
	s.check(err, allRecords(late).differ("a node that catches up", allRecords(s.shares[0])))
}

func deleting(table, indicator string) *protocol.Write {
	return &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveIndicator, Table: table, Indicator: indicator}}
}

// Whatever comes between the steps, readers and later writes see what they would without steps.
func TestStepsEqualSingleEntries(t *testing.T) {
	history := rapid.Custom(func(t *rapid.T) []*protocol.Write {
		world := oracletest.UndoWorld()
		writes := world.Setup()
		for _, id := range []string{"assets", "1001", ""} {
			if writes = append(writes, rapid.SliceOfN(rapid.Custom(world.RandomUndoWrite), 20, 30).Draw(t, "writes")...); id != "" {
				writes = append(writes, deleting("1", id))
			}
		}
		return writes
	})
	options := []engine.Options{{}, engine.Options{HistoryBytes: 700, Blocks: newForgetful(3)}.WithBlockRows(2).WithDraftBytes(1)}
	for seed := range histories() {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			shards := 1 + seed%3/2
			compareSteps(openStepping(t, shards, 1, options[seed%2]), openStepping(t, shards, 1<<20, engine.Options{}), history.Example(seed),
				rand.New(rand.NewPCG(uint64(seed), 0)))
		})
	}
}

func compareSteps(steps, single *stepping, writes []*protocol.Write, random *rand.Rand) {
	for i, w := range writes {
		got, want := placing(*w, "finance"), placing(*w, "finance")
		got.Time, want.Time = int64(100+i), int64(100+i)
		residue := slices.ContainsFunc(steps.shares, func(node *target) bool { return node.Unpurged() > 0 })
		var outcome, err error
		if w.Remove != nil && w.Remove.Undo && random.IntN(2) == 0 { // with the exam of an earlier moment
			outcome, err = steps.write(got)
		} else {
			outcome = steps.submit(got)
		}
		for steps.check(err); len(single.log) < len(steps.log)-1; {
			_, err := single.commit(0)
			single.check(err)
		}
		wanted := single.submit(want)
		if got.Removed.Index = 0; residue && (got.Removed.Indicators == 0 || got.Removed.Tables > 0) {
			got.Removed.Values = want.Removed.Values
		}
		if a, b := fmt.Sprint(outcome, got.Removed, steps.rows()), fmt.Sprint(wanted, want.Removed, single.rows()); a != b {
			steps.t.Fatalf("write %d in steps:\n%s\nas one entry:\n%s", i, a, b)
		}
		switch n := random.IntN(32); {
		case n == 0:
			steps.restart()
		case n < 4:
			steps.purge()
		default:
			steps.step(&protocol.Write{Remove: &protocol.Remove{Kind: logstep.Examine, Import: protocol.ImportID{0: byte(1 + n%3), 15: 255}}})
			steps.shares[0].Preview(&protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveImport, Import: protocol.ImportID{0: 1, 15: 255}}})
		}
	}
	for steps.checkReplay(); steps.purge(); {
	}
	got, err := steps.union()
	want, wantErr := single.union()
	steps.check(err, wantErr, got.differ("the purged store", want))
}

// loaded returns a node whose table "second" has import 1: 20 subjects of 300 reports.
func loaded(t *testing.T, o engine.Options) *stepping {
	s := openStepping(t, 1, 600, o)
	s.check(s.submit(twoTables()))
	for i := range 20 {
		s.check(s.submit(undoably(1, 1, reportsOn("second", fmt.Sprint("s", i), "2020-01-01", 300))))
	}
	return s
}

func TestIndicatorIsPurgedInBoundedStepsAcrossRestarts(t *testing.T) {
	s, w := loaded(t, engine.Options{HistoryBytes: 4_000}), deleting("second", "a")
	if s.check(s.submit(w)); w.Removed.Values != 6_000 || !s.shares[0].store.RequiresSteps() {
		t.Fatalf("deleted %+v", w.Removed)
	}
	for want := 6_000; want >= 0; want -= 600 {
		s.restart()
		if got := s.shares[0].Stats().Values; got != want || s.purge() != (want > 0) {
			t.Fatalf("%d values are left, want %d", got, want)
		}
	}
}

// Logs of earlier releases have deletes without steps.
func TestDeletesWithoutStepsKeepTheOldFormat(t *testing.T) {
	s := loaded(t, engine.Options{})
	before := len(s.log)
	s.check(s.applyWhole(deleting("second", "a")), s.applyWhole(undoing(1)))
	if node := s.shares[0]; len(s.log) != before+2 || node.Stats().Values != 0 || node.store.RequiresSteps() {
		t.Errorf("%d entries left %d values", len(s.log)-before, node.Stats().Values)
	}
}

func TestLatePurgeSparesARecreatedTable(t *testing.T) {
	s := loaded(t, engine.Options{})
	s.check(s.submit(deleting("second", "a")))
	late := s.shares[0].NextPurge()
	s.check(s.submit(&protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveTable, Table: "second"}}), s.step(late),
		s.submit(twoTables()), s.submit(reportsOn("second", "s0", "2020-01-01", 7)), s.step(late))
	if node := s.shares[0]; s.purge() || node.Unpurged() != 0 || node.Stats().Values != 7 {
		t.Errorf("%d values, and %d series to purge", node.Stats().Values, node.Unpurged())
	}
}

func TestUndoEntryComparesOnlyWhatChangedSinceItsSteps(t *testing.T) {
	for _, undo := range []bool{true, false} {
		s, w := loaded(t, engine.Options{}), undoing(1)
		w.Remove.Undo = undo
		before := len(s.log)
		if _, err := s.divide(w); err != nil || len(s.log) != before+10 || s.shares[0].Stats().Reports != 6_000 {
			t.Fatalf("%d steps left %d reports: %v", len(s.log)-before, s.shares[0].Stats().Reports, err)
		}
		s.check(s.submit(reportsOn("second", "s1", "2024-01-01", 5)), s.submit(undoably(2, 9, reportsOn("second", "s2", "2020-02-01", 1))))
		s.check(s.write(w))
		if r := w.Removed; r.Reports != 5_999 || r.Values != 5_999 || r.Left != 1 || s.shares[0].Compared() != 300 {
			t.Errorf("removed %+v after %d comparisons", r, s.shares[0].Compared())
		}
		s.checkReplay()
	}
}

// Evicted blocks show what an entry reads.
func TestTableWideWritesReadNoWholeSeries(t *testing.T) {
	remove := func(r protocol.Remove) *protocol.Write { r.Table = "second"; return &protocol.Write{Remove: &r} }
	for name, w := range map[string]*protocol.Write{
		"indicator":  deleting("second", "a"),
		"table":      remove(protocol.Remove{Kind: protocol.RemoveTable}),
		"dates":      remove(protocol.Remove{Kind: protocol.RemoveReports, Range: protocol.Range{To: protocol.At(day("2015-01-01"))}}),
		"type":       remove(protocol.Remove{Kind: protocol.RemoveReports, Types: []string{protocol.DefaultReportType}}),
		"split":      placing(*twoTables(), "second"),
		"amendments": {Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "second", Amendments: protocol.AmendmentsMerge}}}},
	} {
		const blocks = 50
		s, put := openStepping(t, 2, 600, engine.Options{HistoryBytes: 8_000}), undoably(1, 1, reportsOn("second", "s", "2000-01-01", blocks*128))
		for i := range put.Put.Reports {
			put.Put.Reports[i].Values[0] = float64(i) / 7
		}
		s.check(s.submit(twoTables()), s.submit(put), s.submit(w))
		if reads := s.shares[0].HistoryStats().Reads; reads > 3 {
			t.Errorf("%s: read %d of %d blocks", name, reads, blocks)
		}
	}
}

func TestClientsCannotSendSteps(t *testing.T) {
	e := engineAfter(t)
	for kind := logstep.Retire; kind <= logstep.Assign; kind++ {
		w := &protocol.Write{Remove: &protocol.Remove{Kind: kind, Table: "first", Indicator: "a"}}
		if _, err := e.Preview(w); !errors.Is(err, protocol.ErrBadRequest) || !errors.Is(e.Check(w), protocol.ErrBadRequest) {
			t.Errorf("kind %d: the dry run: %v; the check: %v", kind, err, e.Check(w))
		}
	}
}
