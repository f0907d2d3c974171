package engine_test

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// TestStoredDefinitionsThatMixPeriodsReplayButDoNotRun applies definitions as the log of an earlier
// release has them, without the check that precedes a new write.
func TestStoredDefinitionsThatMixPeriodsReplayButDoNotRun(t *testing.T) {
	e := openFilings(t, "finance a 2020-12-31 annual 2021-02-01 400 40 100 4")
	change := func(table protocol.Table) *protocol.Write {
		table.Name = "finance"
		return &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}}
	}
	formula := func(id, text string) *protocol.Write {
		return change(protocol.Table{Formulas: []protocol.Formula{{ID: id, Expression: text}}})
	}
	expect := func(what string, err error, want string) {
		t.Helper()
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", what, err, want)
		}
	}
	largest := protocol.SavedScreen{Name: "largest", Screen: protocol.Screen{Sort: []protocol.ScreenKey{{Of: "revenue"}}}}
	for _, w := range []*protocol.Write{formula("yearly", "sum(revenue, 1y)"), formula("place", "rank(revenue)"),
		change(protocol.Table{Screens: []protocol.SavedScreen{largest}})} {
		expect("a new definition", e.Check(w), "ttm")
		apply(t, e, w)
		expect("the same definition again", e.Check(w), "")
	}
	for _, id := range []string{"yearly", "place"} {
		expect("a screen of "+id, e.Screen(t.Context(), &protocol.Screen{Columns: []protocol.ScreenColumn{{Of: id}}}, new(protocol.ScreenResult)), "ttm")
		expect("a ranking by "+id, e.Query(rankedBy(id, protocol.Snapshot{}), new(protocol.Result)), "formula finance."+id)
		expect("a formula that uses "+id, e.Check(formula("doubled", "2 * "+id)), "ttm")
	}
	annual := protocol.Snapshot{View: protocol.View{ReportTypes: []string{"annual"}}}
	expect("a ranking of annual reports", e.Query(rankedBy("place", annual), new(protocol.Result)), "")
	expect("the saved screen", e.Screen(t.Context(), &protocol.Screen{Saved: "largest"}, new(protocol.ScreenResult)), "ttm(revenue)")

	expect("another formula", e.Check(formula("size", "rank(equity)")), "")
	apply(t, e, formula("size", "rank(equity)"))
	breaking := change(protocol.Table{Indicators: []protocol.Indicator{{ID: "equity", Kind: protocol.MeasureYTD}}})
	expect("a kind that breaks a formula", e.Check(breaking), "would no longer run")
}
