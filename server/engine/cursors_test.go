package engine_test

import (
	"reflect"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// cursorPage returns a page of a screen, and the cursor of the next page.
func cursorPage(t *testing.T, e *engine.Engine, q *protocol.Screen, cursor string) (r protocol.ScreenResult, next string) {
	t.Helper()
	var encoded protocol.PageResult
	request := &protocol.Page{Op: protocol.OpScreen, Query: q.AppendTo(nil), Cursor: cursor}
	_, err := e.Call(t.Context(), operation.Call{Op: protocol.OpPage, Request: request, Response: &encoded})
	if err != nil || r.Decode(encoded.Result) != nil || len(r.Rows) != q.Limit {
		t.Fatalf("the page has the rows %v (%v)", r.Rows, err)
	}
	return r, encoded.Next
}

func TestALaterPageSeesTheDataAndTheDayOfTheFirstPage(t *testing.T) {
	eachLedger(t, clockTables(), func(l ledger) {
		l.SetClock(func() time.Time { return time.Unix(day("2023-03-31"), 0) })
		l.put("px", "A 2023-03-30 30", "B 2023-03-30 20", "C 2023-03-30 10")
		q := &protocol.Screen{Table: "px", Limit: 1, Sort: []protocol.ScreenKey{{Of: "close"}},
			Columns: []protocol.ScreenColumn{{As: "sum", Of: "close + days(report_date, at)"}}}
		_, next := cursorPage(t, l.Engine, q, "")
		l.put("px", "B 2023-03-30 99", "C 2023-04-03 25")
		l.SetClock(func() time.Time { return time.Unix(day("2023-04-04"), 0) })
		if second, _ := cursorPage(t, l.Engine, q, next); second.Columns[0].Numbers[0] != 21 {
			t.Errorf("the second page has the value %v, want 21", second.Columns[0].Numbers[0])
		}
	})
}

func TestALaterPageOutlastsItsRoot(t *testing.T) {
	limited := engine.Options{NoSync: true, HeapBytes: 16 << 20}
	for name, c := range map[string]struct {
		options engine.Options
		swaps   bool
	}{
		"the root outgrows the memory of cursors": {options: limited},
		"the store with the history is replaced":  {options: engine.Options{NoSync: true, HistoryBytes: 1}, swaps: true},
	} {
		t.Run(name, func(t *testing.T) {
			e := openMarketWith(t, 2_500, 6, c.options)
			q := &protocol.Screen{Limit: 10, Where: "rank(indicator_1) <= 100", Sort: []protocol.ScreenKey{{Of: "indicator_1"}},
				Columns: []protocol.ScreenColumn{{As: "earlier", Of: "ago(indicator_2, 1y)"}}}
			_, unchanged := cursorPage(t, e, q, "")
			want, _ := cursorPage(t, e, q, unchanged)
			_, next := cursorPage(t, e, q, "")
			if c.swaps {
				other, err := store.Open("other", store.Options{FS: vfs.NewMem()})
				if err != nil {
					t.Fatal(err)
				}
				defer other.Close()
				if err := e.Swap(other); err != nil {
					t.Fatal(err)
				}
			} else {
				apply(t, e, &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveReports, Table: "finance"}})
			}
			for deadline := time.Now().Add(time.Minute); e.Stats().KeptRoots > 0; time.Sleep(10 * time.Millisecond) {
				if time.Now().After(deadline) {
					t.Fatal("the cursor still holds its root")
				}
			}
			if got, _ := cursorPage(t, e, q, next); !reflect.DeepEqual(got.Rows, want.Rows) || !reflect.DeepEqual(got.Columns, want.Columns) {
				t.Errorf("the second page is %+v, want %+v", got, want)
			}
		})
	}
}
