package engine_test

import (
	"fmt"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/impact"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// openHalted returns a market in which forty stocks have traded on two days. The stock 1 has a
// price of 3 and a rate in the table ny, and all others have a price of 1.
func openHalted(t *testing.T) research {
	r := openResearch(t)
	for _, date := range []string{"2021-01-04", "2021-01-05"} {
		for i := range 40 {
			r.put("px", marketKey(i), date, -1, 1)
		}
		r.put("px", marketKey(1), date, -1, 3)
		r.put("ny", marketKey(1), date, -1, 5)
	}
	return r
}

func TestAWriteToOneSubjectMakesOthersOverdueOnALivePage(t *testing.T) {
	r := openHalted(t)
	e := r.twin.Engine
	q := protocol.Screen{Table: "px", Where: "x > 0", Limit: 1, Sort: []protocol.ScreenKey{{Of: "x"}}}
	var memo impact.Memo
	for _, c := range []struct {
		stock int
		date  string
		want  int
	}{
		{0, "2021-01-05", 40},
		{0, "2021-01-19", 40},
		{0, "2021-01-20", 1},
		{1, "2021-01-20", 2},
		{2, "2203-01-20", 2}, // A mistyped year is no current report, and makes no other report overdue.
	} {
		r.put("px", marketKey(c.stock), c.date, -1, 2)
		e.Tracker().Take()
		var live, split protocol.ScreenResult
		if _, err := e.Call(t.Context(), operation.Call{Op: protocol.OpScreen, Request: &q, Response: &live, Prepared: &memo}); err != nil {
			t.Fatal(err)
		}
		if err := r.next().Screen(&q, &split); err != nil {
			t.Fatal(err)
		}
		if live.Total != c.want || live.Universe != c.want || split.Total != c.want {
			t.Errorf("after a report of %s: the live page has %d of %d, and shards have %d; want %d", c.date, live.Total, live.Universe, split.Total, c.want)
		}
	}
}

func TestAWriteToOneSubjectChangesTheCachedFormulasOfOthers(t *testing.T) {
	r := openHalted(t)
	r.write(defining("px", "converted = x * ny.x", "peers = count(x)"))
	q := &protocol.Snapshot{View: protocol.View{Table: "px", IDs: []string{"converted", "peers"}}, Subjects: []string{marketKey(1)}}
	expect := func(when, want string) {
		t.Helper()
		for range 3 { // The later requests read cached values.
			var whole, split protocol.Result
			if err := r.twin.Query(q, &whole); err != nil {
				t.Fatal(err)
			}
			if err := r.next().Query(q, &split); err != nil {
				t.Fatal(err)
			}
			if got := fmt.Sprint(whole.Values); got != want || fmt.Sprint(split.Values) != want {
				t.Fatalf("%s: one node has %s, and shards have %v; want %s", when, got, split.Values, want)
			}
		}
	}
	expect("at first", "[15 40]")
	r.put("px", marketKey(0), "2021-01-20", -1, 1)
	expect("while the stock is overdue", "[NaN NaN]")
	r.put("px", marketKey(1), "2021-01-20", -1, 4)
	expect("after its return", "[NaN 2]")
	r.put("ny", marketKey(1), "2021-01-06", -1, 6)
	expect("with a newer rate", "[24 2]")
}
