package engine_test

import (
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestALaterPageSeesTheDataAndTheDayOfTheFirstPage(t *testing.T) {
	eachLedger(t, clockTables(), func(l ledger) {
		l.SetClock(func() time.Time { return time.Unix(day("2023-03-31"), 0) })
		l.put("px", "A 2023-03-30 30", "B 2023-03-30 20", "C 2023-03-30 10")
		q := &protocol.Screen{Table: "px", Limit: 1, Sort: []protocol.ScreenKey{{Of: "close"}},
			Columns: []protocol.ScreenColumn{{As: "sum", Of: "close + days(report_date, at)"}}}
		page := func(cursor string) (value float64, next string) {
			var encoded protocol.PageResult
			var r protocol.ScreenResult
			request := &protocol.Page{Op: protocol.OpScreen, Query: q.AppendTo(nil), Cursor: cursor}
			_, err := l.Call(t.Context(), operation.Call{Op: protocol.OpPage, Request: request, Response: &encoded})
			if err != nil || r.Decode(encoded.Result) != nil || len(r.Rows) != 1 {
				t.Fatalf("the page has the rows %v (%v)", r.Rows, err)
			}
			return r.Columns[0].Numbers[0], encoded.Next
		}
		_, next := page("")
		l.put("px", "B 2023-03-30 99", "C 2023-04-03 25")
		l.SetClock(func() time.Time { return time.Unix(day("2023-04-04"), 0) })
		if value, _ := page(next); value != 21 {
			t.Errorf("the second page has the value %v, want 21", value)
		}
	})
}
