package stream

import (
	"cmp"
	"errors"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/hidden"
	"github.com/kamaitachi/kamaitachi/internal/query/logstep"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// A new write level fails this test until levelOfStore is known to detect its data.
func TestARestoreRequiresOnlyTheLevelOfItsData(t *testing.T) {
	for want := uint64(baseLevel); want <= replica.MaxWriteLevel(); want++ {
		if want == replica.WriteLevel(&protocol.Write{Rename: &protocol.Rename{Fence: protocol.Fence{Feed: "pg"}}}) {
			continue // a fence is not stored
		}
		if want == replica.WriteLevel(&protocol.Write{Subjects: &protocol.PutSubjects{Expected: 1}}) {
			continue // nor is a condition
		}
		dir := t.TempDir()
		st, err := store.Open(dir, store.Options{})
		if err != nil {
			t.Fatal(err)
		}
		b := st.NewBatch()
		var screens []protocol.SavedScreen
		if want == 11 {
			params, err := protocol.NewParams(map[string]any{"min": 1})
			if err != nil {
				t.Fatal(err)
			}
			screens = []protocol.SavedScreen{{Name: "big", Screen: protocol.Screen{Where: "volume > $min", Params: params}}}
		}
		formula := cmp.Or(map[uint64]string{9: "log(volume)", 14: `of(tag("fund"), volume)`}[want], "ln(volume)")
		b.PutTable(&protocol.Table{Number: 1, Name: "px", Screens: screens, Indicators: []protocol.Indicator{{ID: "volume", Shares: want == 8}},
			Formulas:   []protocol.Formula{{ID: "size", Expression: formula, Fresh: map[uint64]string{17: "5d"}[want]}},
			Calendars:  map[uint64][]protocol.Calendar{18: {{Name: "tse", Zone: "Asia/Tokyo"}}}[want],
			MarketZone: map[uint64]string{13: "Asia/Tokyo", 19: "Asia/Shanghai"}[want], LocalMidnights: want == 19})
		if want == replica.WriteLevel(logstep.Sample()) {
			b.RequireSteps()
		}
		if want == replica.WriteLevel(hidden.SampleWrite()) {
			b.PutSubject(new(hidden.Update("a", "listing").Subject))
		}
		if err := errors.Join(b.Commit(1, true), b.Close(), st.Close()); err != nil {
			t.Fatal(err)
		}
		if got, err := levelOfStore(dir, nil); err != nil || uint64(got) != want {
			t.Errorf("level %d, %v; want %d", got, err, want)
		}
	}
}

func TestAStoredWindowOverARankHasTheLevelOfItsRelease(t *testing.T) {
	tables := []protocol.Table{
		{Number: 1, Name: "a", Formulas: []protocol.Formula{{ID: "f1", Expression: "sum(`4`.f0, 2d)"}}},
		{Number: 4, Name: "b", Formulas: []protocol.Formula{{ID: "f0", Expression: "rank(x)"}}},
	}
	if got := replica.WriteLevel(&protocol.Write{Tables: &protocol.PutTables{Tables: tables}}); got != 9 {
		t.Errorf("level %d, want 9", got)
	}
}
