package engine_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// load makes imports that each change the same report of a table.
func (s *stepping) load(table string, imports int) {
	for range imports {
		s.check(s.submit(s.nextImport(table)))
	}
}

func (s *stepping) nextImport(table string) *protocol.Write {
	n := len(s.log)
	w := undoably(0, float64(n), reportsOn(table, "s", "2020-01-01", 1))
	w.Put.Import, w.Put.Source = protocol.ImportID{1: byte(n >> 8), 2: byte(n)}, table
	return w
}

// kept returns the imports of a table.
func (s *stepping) kept(table string) []protocol.Import {
	return slices.DeleteFunc(s.shares[0].Imports().Imports, func(m protocol.Import) bool { return m.Source != table })
}

func TestImportsAreKeptForEachTable(t *testing.T) {
	for _, shards := range []int{1, 3} {
		s := openStepping(t, shards, 600, engine.Options{})
		s.check(s.submit(placing(*twoTables(), "second")))
		s.load("second", 2)
		s.load("first", 20)
		s.restart()
		s.load("first", 20)
		if a, b := len(s.kept("first")), len(s.kept("second")); a != protocol.MaxImports || b != 2 {
			t.Fatalf("%d shards keep %d and %d imports", shards, a, b)
		}
		undo := undoing(0)
		undo.Remove.Import = s.kept("second")[1].ID
		if s.check(s.submit(undo)); undo.Removed.Restored != 1 {
			t.Errorf("undone: %+v", undo.Removed)
		}
		_, err := s.union()
		s.check(err)
		s.checkReplay()
	}
}

// Logs of earlier releases have imports without the step that changes the rule.
func TestImportsKeepTheOldRuleUntilTheLogChangesIt(t *testing.T) {
	s := openStepping(t, 1, 600, engine.Options{})
	s.check(s.submit(twoTables()))
	s.load("first", 20)
	for range 3 {
		s.check(s.applyWhole(s.nextImport("second")))
	}
	if len(s.kept("first")) != 13 || s.shares[0].store.RequiresSteps() {
		t.Fatalf("without steps %d imports are kept", len(s.kept("first")))
	}
	if s.load("second", 20); len(s.kept("first")) != 13 || len(s.kept("second")) != 16 || !s.shares[0].store.RequiresSteps() {
		t.Errorf("with steps %d and %d imports are kept", len(s.kept("first")), len(s.kept("second")))
	}
}

func TestImportStaysWhileAnyOfItsTablesKeepsIt(t *testing.T) {
	s := openStepping(t, 1, 600, engine.Options{})
	s.check(s.submit(twoTables()), s.submit(undoably(1, 1, reportsOn("first", "a", "2020-01-01", 1))),
		s.submit(undoably(1, 1, reportsOn("second", "a", "2020-01-01", 1))))
	for i, table := range []string{"first", "second"} {
		if s.load(table, protocol.MaxImports); len(s.kept("")) != 1-i {
			t.Errorf("after imports into %s: %+v", table, s.kept(""))
		}
	}
}

func TestImportsOfAllTablesAreBounded(t *testing.T) {
	const limit = 100
	s := openStepping(t, 1, 600, engine.Options{})
	s.shares[0].LimitUndo(limit)
	s.check(s.submit(twoTables()))
	s.load("second", 2)
	for i := range 18 {
		table := protocol.Table{Name: fmt.Sprint("t", i), Indicators: []protocol.Indicator{{ID: "a"}}}
		s.check(s.submit(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}}))
		s.load(table.Name, protocol.MaxImports)
	}
	s.restart()
	all, bytes := s.shares[0].Imports().Imports, 0
	for _, m := range all {
		bytes += m.UndoBytes
	}
	if len(all) != protocol.MaxKeptImports || bytes > protocol.MaxTotalUndoBytes/protocol.MaxUndoBytes*limit {
		t.Errorf("%d imports keep %d bytes", len(all), bytes)
	}
	if quiet := s.kept("second"); len(quiet) != 2 || quiet[1].Undo != protocol.UndoAvailable || len(s.kept("t0")) < 14 || len(s.kept("t17")) < 14 {
		t.Errorf("busy tables keep %d and %d imports, and the quiet one %+v", len(s.kept("t0")), len(s.kept("t17")), quiet)
	}
}
