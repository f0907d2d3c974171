package engine_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func putTable(t protocol.Table) *protocol.Write {
	return &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{t}}}
}

func salesOf(kind protocol.Measure) *protocol.Write {
	return putTable(protocol.Table{Name: "fin", DefaultReportType: "10-Q", Indicators: []protocol.Indicator{{ID: "sales", Kind: kind}}})
}

func salesReport(subject, reportType, date string, sales float64) *protocol.Write {
	return &protocol.Write{Put: &protocol.Put{Table: "fin",
		Reports: []protocol.Report{{Subject: subject, Type: reportType, ReportDate: protocol.DayStart(day(date)), Values: []float64{sales}}}}}
}

// mustApply applies writes, and fails unless each watch equals its query after each of them.
func (w *watching) mustApply(t *testing.T, writes ...*protocol.Write) {
	t.Helper()
	for _, write := range writes {
		if _, err := w.Apply(write); err != nil {
			t.Fatal(err)
		}
	}
}

// watchingSales returns a watched table in which a and b have one quarter each.
func watchingSales(t *testing.T) *watching {
	w := layouts["one shard"].watching()
	t.Cleanup(func() {
		if err := w.Close(); err != nil {
			t.Error(err)
		}
	})
	w.mustApply(t, salesOf(protocol.MeasureFlow), salesReport("a", "10-Q", "2023-09-30", 10), salesReport("b", "10-Q", "2023-09-30", 20))
	return w
}

func TestBatchedWatchesKeepTheRulesOfSpans(t *testing.T) {
	for name, write := range map[string]*protocol.Write{
		"a rejection": putTable(protocol.Table{Name: "fin", Series: "10-Q:3m, 10-K:12m"}),
		"an odd type": salesReport("a", "10-K", "2023-12-31", 40),
	} {
		t.Run(name, func(t *testing.T) {
			w := watchingSales(t)
			listed := func(list []string) protocol.Message {
				return &protocol.Screen{Table: "fin", Where: "sales > 5", Fresh: protocol.FreshNone, Subjects: list}
			}
			if w.add(listed(nil), listed); len(w.queries) != 4 {
				t.Fatalf("only %d watches began", len(w.queries))
			}
			w.mustApply(t, salesReport("a", "10-Q", "2023-09-30", 11), write)
		})
	}
}

func TestAWatchNamesTheFormerKeysInItsSavedScreen(t *testing.T) {
	w := watchingSales(t)
	w.mustApply(t, putTable(protocol.Table{Name: "fin", Screens: []protocol.SavedScreen{{Name: "list", Screen: protocol.Screen{Subjects: []string{"a", "b"}}}}}))
	q := &protocol.Screen{Saved: "list"}
	watcher, _, err := w.watch(q)
	if err != nil {
		t.Fatal(err)
	}
	defer watcher.Close()
	w.queries = append(w.queries, q)
	w.mustApply(t, &protocol.Write{Rename: &protocol.Rename{From: "a", To: "new"}, Level: protocol.StrictLevel})
	update, err := watcher.Next()
	var event protocol.WatchEvent
	if err == nil {
		err = event.Decode(update.AppendNative(nil))
	}
	if err != nil || event.Kind != protocol.WatchPage || !slices.Equal(event.Data.Renamed, []protocol.Renamed{{From: "a", To: "new"}}) {
		t.Errorf("the event is %+v, %v", event, err)
	}
}

func TestAFilterHasTheRulesOfSpansOfACondition(t *testing.T) {
	for _, c := range []struct {
		kind     protocol.Measure
		min      float64
		rejected bool
		total    int
	}{
		{protocol.MeasureYTD, 1, true, 0},
		{protocol.MeasureYTD, 0, false, 2},
		{protocol.MeasureFlow, 1, false, 1}, // The annual report has an odd type.
	} {
		model, w := oracle.New(), layouts["one shard"].open()
		for _, write := range []*protocol.Write{salesOf(c.kind), salesReport("a", "10-Q", "2023-09-30", 10), salesReport("b", "10-K", "2023-09-30", 40)} {
			index, err := w.Apply(write)
			if err := errors.Join(err, model.Apply(index, write)); err != nil {
				t.Fatal(err)
			}
		}
		for name, run := range map[string]func(*protocol.Screen, *protocol.ScreenResult) error{"the oracle": model.Screen, "the engine": w.Screen} {
			var r protocol.ScreenResult
			err := run(&protocol.Screen{Table: "fin", Columns: []protocol.ScreenColumn{{Of: "sales"}},
				Filters: []protocol.ScreenFilter{{Column: "sales", Min: protocol.Some(c.min)}}}, &r)
			if errors.Is(err, protocol.ErrBadRequest) != c.rejected || r.Total != c.total {
				t.Errorf("%s, %+v: %d rows, %v", name, c, r.Total, err)
			}
		}
		if err := w.Close(); err != nil {
			t.Error(err)
		}
	}
}

func TestAWatchLosesASubjectWhileItsFormerKeyIsAmbiguous(t *testing.T) {
	w := watchingSales(t)
	w.mustApply(t, &protocol.Write{Rename: &protocol.Rename{From: "a", To: "new"}, Level: protocol.StrictLevel})
	q := &protocol.Screen{Table: "fin", Subjects: []string{"a"}, Only: []string{"new"}, Columns: []protocol.ScreenColumn{{Of: "sales"}}}
	watcher, _, err := w.watch(q)
	if err != nil {
		t.Fatal(err)
	}
	defer watcher.Close()
	w.queries = append(w.queries, q)
	for rows, formerKey := range []string{"a", ""} {
		tag := protocol.Tag{Kind: protocol.FormerKeyTag, Text: formerKey}
		w.mustApply(t, &protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{
			{Subject: protocol.Subject{Key: "b", Tags: []protocol.Tag{tag}}, Set: protocol.FieldTags},
		}}})
		var r protocol.ScreenResult
		if err := w.twin.Screen(q, &r); err != nil || r.Total != rows {
			t.Errorf("with the former key %q, the list has %d rows, want %d: %v", tag.Text, r.Total, rows, err)
		}
	}
}
