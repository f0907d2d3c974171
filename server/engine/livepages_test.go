package engine_test

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/impact"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestALivePageRunsInFullOnlyIfItsChangedSubjectsCannotDecideIt(t *testing.T) {
	a := openApplication(t, layout{shards: 1, split: func(string) bool { return false }}, 1)
	e := a.shares[0].Engine
	e.Tracker().Take()
	q := protocol.Screen{Table: "px", Limit: 2, Sort: []protocol.ScreenKey{{Of: "subject", Order: protocol.Ascending}},
		Columns: []protocol.ScreenColumn{{Of: "close"}, {Of: "usd"}}, Filters: []protocol.ScreenFilter{{Column: "close", Min: protocol.Some(0.0)}}}
	var memo impact.Memo
	var got, want protocol.ScreenResult
	tick := func(keys ...string) { a.quote("px", keys, 1) }
	for _, c := range []struct {
		name     string
		change   func()
		updated  bool
		computed int // The result has so many rows.
	}{
		{"the first page", func() {}, false, 2},
		{"a row of the page", func() { tick(want.Rows[0].Subject) }, true, 1},
		{"several writes", func() { tick("s77"); tick("s78"); a.file([]string{"s79"}, 0) }, true, 0},
		{"a deleted row", func() { a.write(&protocol.Delete{Table: "px", Subjects: []string{want.Rows[0].Subject}}) }, true, 1},
		{"all subjects", func() { tick(a.keys...) }, false, 2},
		{"a rate", func() { a.quote("fx", applicationRates, 1) }, false, 2},
		{"an attribute", func() { a.describe([]string{"s77"}, protocol.Instant{}) }, false, 2},
		{"the day", func() { a.today.Add(1) }, false, 2},
		{"the catalog", func() { a.write(defining("px", "usd = 2 * close").Tables) }, false, 2},
		{"a write that was not recorded", func() { e.Tracker().Pause(); tick("s77"); e.Tracker().Take(); tick("s78") }, false, 2},
		{"a quote", func() { tick("s77") }, true, 0},
		{"the same page with a rank", func() { memo, q.Where = impact.Memo{}, "rank(close) > 0" }, false, 2},
		{"a quote under a rank", func() { tick("s77") }, false, 2},
	} {
		c.change()
		e.Tracker().Take()
		before := e.LiveUpdates()
		if _, err := e.Call(t.Context(), operation.Call{Op: protocol.OpScreen, Request: &q, Response: &got, Prepared: &memo}); err != nil {
			t.Fatal(c.name, err)
		}
		if err := a.twin.Screen(&q, &want); err != nil {
			t.Fatal(c.name, err)
		}
		if got.Total != want.Total || got.Universe != want.Universe || len(got.Rows) != c.computed {
			t.Errorf("%s: %+v, want %d rows of %+v", c.name, got, c.computed, want)
		}
		if updated := e.LiveUpdates() > before; updated != c.updated {
			t.Errorf("%s: updated is %v", c.name, updated)
		}
	}
}
