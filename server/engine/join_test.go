package engine_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

func joining(from, to string) *protocol.Write {
	return &protocol.Write{Rename: &protocol.Rename{From: from, To: to, Join: true}}
}

// reportsOn returns a put of n reports of a subject, one per day from a day on.
func reportsOn(table, subject, first string, n int) *protocol.Write {
	p := &protocol.Put{Table: table}
	for i := range n {
		p.Reports = append(p.Reports, protocol.Report{Subject: subject, ReportDate: day(first) + int64(i)*protocol.SecondsPerDay, Values: []float64{1}})
	}
	return &protocol.Write{Put: p}
}

func twoTables() *protocol.Write {
	return &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{
		{Name: "first", Indicators: []protocol.Indicator{{ID: "a"}}}, {Name: "second", Indicators: []protocol.Indicator{{ID: "a"}}}}}}
}

func updating(updates ...protocol.SubjectUpdate) *protocol.Write {
	return &protocol.Write{Subjects: &protocol.PutSubjects{Subjects: updates}}
}

func tagged(key, kind string, n int) protocol.SubjectUpdate {
	u := protocol.SubjectUpdate{Subject: protocol.Subject{Key: key}, Set: protocol.FieldTags}
	for i := range n {
		u.Tags = append(u.Tags, protocol.Tag{Kind: kind, Text: fmt.Sprint(i)})
	}
	return u
}

func engineAfter(t *testing.T, writes ...*protocol.Write) *engine.Engine {
	t.Helper()
	e := openMarket(t, 1, 1)
	for _, w := range append([]*protocol.Write{twoTables()}, writes...) {
		apply(t, e, w)
	}
	return e
}

// Check and Apply must both reject, and the engine must go on.
func TestRejectedJoinsAndUpdatesChangeNothing(t *testing.T) {
	datedTags := func(kind string) *protocol.Write {
		u := tagged("old", kind, 600)
		u.Effective = protocol.At(day("2020-01-01"))
		return updating(u)
	}
	for want, writes := range map[string][]*protocol.Write{
		`the report of 2023-01-02 with type "0408" in table "second" (colliding reports in that table: 2)`: {
			reportsOn("first", "old", "2020-01-01", 1), reportsOn("second", "old", "2023-01-01", 3), reportsOn("second", "new", "2023-01-02", 3),
			joining("old", "new")},
		"would have 100001 reports": {
			reportsOn("first", "old", "1700-01-01", 50_001), reportsOn("first", "new", "1900-01-01", 50_000), joining("old", "new")},
		`"new" would have 1201 tags`: {updating(tagged("old", "a", 600), tagged("new", "b", 600)), joining("old", "new")},
		`"old" would have 1201 tags`: {updating(tagged("old", "a", 600)), updating(tagged("old", "b", 601))},
		`"old" would have 1200 tags`: {datedTags("a"), datedTags("b")},
		"joined with itself":         {reportsOn("first", "old", "2020-01-01", 1), joining("old", "old")},
		`unknown subject "new"`:      {reportsOn("first", "old", "2020-01-01", 1), joining("old", "new")},
		"(-join)":                    {updating(tagged("old", "a", 1), tagged("new", "a", 1)), {Rename: &protocol.Rename{From: "old", To: "new"}}},
	} {
		last := writes[len(writes)-1]
		last.Level = protocol.StrictLevel // Check assumes this level, at which a join adds a former key.
		e := engineAfter(t, writes[:len(writes)-1]...)
		before := e.Stats()
		checked := e.Check(last)
		outcomes, err := e.Apply(e.Applied()+1, []*protocol.Write{last})
		if err != nil {
			t.Fatalf("%s: %v", want, err)
		}
		for _, err := range []error{checked, outcomes[0]} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
		if before.Applied++; e.Stats() != before {
			t.Errorf("%s: the data changed from %+v to %+v", want, before, e.Stats())
		}
	}
}

func TestJoinCombinesAttributesByDay(t *testing.T) {
	old, renamed := tagged("old", "sector", 1), tagged("new", "region", 1)
	old.Set, old.Category, old.FiscalYearEnd = old.Set|protocol.FieldCategory|protocol.FieldFiscalYearEnd, "fund", 3
	old.Tags = append(old.Tags, protocol.Tag{Kind: "region", Text: "south"})
	e := engineAfter(t, updating(old, renamed, update("old", "First", "", "small"), update("old", "Second", "2020-01-01", "index"),
		update("new", "Third", "2022-01-01", "large"), update("old", "Delisted", "2023-01-01")), joining("old", "new"))
	for at, want := range map[string]string{"2019-06-30": "First [small]", "2021-06-30": "Second [index]",
		"2022-06-30": "Third [index large]", "2023-06-30": "Third [large]"} {
		var l protocol.SubjectList
		if err := e.Subjects(&protocol.ListSubjects{After: "n", At: protocol.At(day(at))}, &l); err != nil || len(l.Subjects) != 1 {
			t.Fatalf("%d subjects, %v", len(l.Subjects), err)
		}
		s := l.Subjects[0]
		got := fmt.Sprintf("%s %s %v %s %d %v", s.Key, s.Name, s.Topics, s.Category, s.FiscalYearEnd, s.Tags)
		if want = "new " + want + " fund 3 [{region 0} {sector 0}]"; got != want {
			t.Errorf("on %s the subject is %s, want %s", at, got, want)
		}
	}
}

// An import's mark of a deleted report must not pass to an equal report of the other subject.
func TestUndoAfterAJoinDeletesOnlyWhatTheImportCreated(t *testing.T) {
	id := protocol.ImportID{1}
	imported := func(w *protocol.Write) *protocol.Write {
		w.Put.Import = id
		return w
	}
	deleted := func(subject, date string) *protocol.Write {
		at := protocol.At(day(date))
		return &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveReports, Table: "first", Subjects: []string{subject},
			Range: protocol.Range{From: at, To: at}}}
	}
	undo := &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveImport, Import: id}}
	e := engineAfter(t, imported(reportsOn("first", "old", "2020-01-01", 2)), imported(reportsOn("first", "new", "2021-01-01", 2)),
		deleted("old", "2020-01-01"), reportsOn("first", "new", "2020-01-01", 1),
		deleted("new", "2021-01-01"), reportsOn("first", "old", "2021-01-01", 1), joining("old", "new"), undo)
	var r protocol.Result
	if err := e.Query(&protocol.Period{View: protocol.View{Table: "first", IDs: []string{"a"}}, Subjects: []string{"new"}}, &r); err != nil {
		t.Fatal(err)
	}
	if undo.Removed.Reports != 2 || r.Rows() != 2 || r.Heads[0].ReportDate != day("2021-01-01") || r.Heads[1].ReportDate != day("2020-01-01") {
		t.Errorf("the undo deleted %+v and left %+v", undo.Removed, r.Heads)
	}
}

// Replicas apply different numbers of entries per commit, and must accept the same writes.
func TestTheReportLimitDoesNotDependOnCommits(t *testing.T) {
	put := reportsOn("first", "long", "1900-01-01", 40_000)
	writes := []*protocol.Write{twoTables(), put, put, put, reportsOn("first", "long", "2100-01-01", 60_001)}
	_, alone := applied(t, writes, 1, 1)
	_, together := applied(t, writes, 1, len(writes))
	if diff := cmp.Diff(alone, together); diff != "" {
		t.Errorf("outcomes (-one by one +together):\n%s", diff)
	}
	if !strings.HasPrefix(alone[3], "<nil>") || !strings.Contains(alone[4], "100001 rows") {
		t.Errorf("the outcomes are %q", alone[:5])
	}
}

func TestSubjectsAreListedByTheirNumberOfReports(t *testing.T) {
	e := engineAfter(t, reportsOn("first", "a", "2020-01-01", 3), reportsOn("first", "b", "2020-01-01", 2), reportsOn("second", "c", "2020-01-01", 9))
	var l protocol.SubjectList
	for least, want := range map[int][]string{2: {"a", "b"}, 3: {"a"}, 4: nil} {
		err := e.Subjects(&protocol.ListSubjects{Table: "first", MinReports: least}, &l)
		if err != nil || !slices.EqualFunc(l.Subjects, want, func(s *protocol.Subject, key string) bool { return s.Key == key }) {
			t.Errorf("at least %d reports: %d subjects, %v; want %v", least, len(l.Subjects), err, want)
		}
	}
	if err := e.Subjects(&protocol.ListSubjects{Table: "third", MinReports: 1}, &l); !errors.Is(err, protocol.ErrNotFound) {
		t.Errorf("an unknown table: %v", err)
	}
}
