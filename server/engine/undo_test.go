package engine_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

func TestUndoAnswersAsTheOracle(t *testing.T) {
	t.Parallel()
	evicting := engine.Options{HistoryBytes: 700, Blocks: newForgetful(3)}.WithBlockRows(4).WithDraftBytes(1)
	for name, o := range map[string]engine.Options{"in memory": {}, "evicting": evicting} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rapid.Check(t, func(t *rapid.T) {
				oracletest.CheckUndo(t, func() oracletest.Target { return unchecked{ordered(o, nil)()} })
			})
		})
	}
}

// How many entries share a commit differs between nodes. What imports keep must not, nor when they
// exceed the limit.
func TestJournalsDoNotDependOnCommits(t *testing.T) {
	history := rapid.Custom(func(t *rapid.T) []*protocol.Write {
		world := oracletest.UndoWorld()
		return append(world.Setup(), rapid.SliceOfN(rapid.Custom(world.RandomUndoWrite), 40, 80).Draw(t, "writes")...)
	})
	for seed := range max(4, histories()/10) {
		writes := history.Example(seed)
		limit := func(e *engine.Engine) { e.LimitUndo(600 << (seed % 2 * 10)) }
		one, alone := applied(t, writes, 2, 1, limit)
		many, together := applied(t, writes, 2, 9, limit)
		if diff := cmp.Diff(alone, together); diff != "" || one.RowHash != many.RowHash || one.Subjects != many.Subjects {
			t.Errorf("seed %d: one by one %+v, together %+v, outcomes (-one by one +together):\n%s", seed, one, many, diff)
		}
	}
}

// undoably makes a put one of an undoable import, and gives all its reports a value.
func undoably(id byte, value float64, w *protocol.Write) *protocol.Write {
	w.Put.Import, w.Put.Undoable = protocol.ImportID{id}, true
	for i := range w.Put.Reports {
		w.Put.Reports[i].Values[0] = value
	}
	return w
}

func undoing(id byte) *protocol.Write {
	return &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveImport, Import: protocol.ImportID{id}, Undo: true}}
}

func TestImportBeyondTheLimitIsNotUndoneInPart(t *testing.T) {
	e := engineAfter(t, reportsOn("first", "a", "2020-01-01", 100))
	e.LimitUndo(1_000)
	apply(t, e, undoably(1, 2, reportsOn("first", "a", "2020-01-01", 5)))
	apply(t, e, undoably(1, 2, reportsOn("first", "a", "2021-01-01", 5_000))) // new reports do not count
	if m := e.Imports().Imports[0]; m.Undo != protocol.UndoAvailable || m.UndoBytes == 0 {
		t.Fatalf("within the limit the import is %+v", m)
	}
	apply(t, e, undoably(1, 3, reportsOn("first", "a", "2020-01-01", 100)))
	if m := e.Imports().Imports[0]; m.Undo != protocol.UndoTooLarge || m.UndoBytes != 0 || m.Changed != 100 {
		t.Fatalf("beyond the limit the import is %+v", m)
	}
	before := e.Stats().Reports
	outcomes, err := e.Apply(e.Applied()+1, []*protocol.Write{undoing(1)})
	if err != nil || !errors.Is(outcomes[0], protocol.ErrBadRequest) || e.Stats().Reports != before {
		t.Fatalf("the undo: %v, %v, and %d of %d reports are left", outcomes, err, e.Stats().Reports, before)
	}
	for _, want := range []string{"128 MiB", "Nothing was changed", "the 5000 reports that it created", "the 100 that it changed"} {
		if !strings.Contains(outcomes[0].Error(), want) {
			t.Errorf("%q lacks %q", outcomes[0], want)
		}
	}
	remove := undoing(1)
	remove.Remove.Undo = false
	if apply(t, e, remove); remove.Removed.Reports != 5_000 || remove.Removed.Left != 100 {
		t.Errorf("deleting the import: %+v", remove.Removed)
	}
}

func TestUndoKeepsASubjectWithinItsLimit(t *testing.T) {
	mirror := &protocol.FeedWrite{Put: protocol.Put{Table: "first", Import: protocol.ImportID{1}, Undoable: true}}
	for _, r := range reportsOn("first", "a", "1700-01-01", 5).Put.Reports {
		mirror.Remove(r.Subject, r.ReportDate, "", protocol.Instant{})
	}
	undo := undoing(1)
	engineAfter(t, reportsOn("first", "a", "1700-01-01", 50_003), &protocol.Write{Feed: mirror}, reportsOn("first", "a", "1900-01-01", 50_000), undo)
	if undo.Removed.Restored != 2 || undo.Removed.Left != 3 {
		t.Errorf("with room for 2 of 5 reports the undo did %+v", undo.Removed)
	}
}
