package byname

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestAdoptKeepsTheMeaningOfReferences(t *testing.T) {
	catalog := []*protocol.Table{{Number: 1, Name: "b"}, {Number: 3, Name: "other"},
		{Number: 2, Name: "a", Indicators: []protocol.Indicator{{ID: "x", Code: "11"}}}}
	got := Adopt([]protocol.Table{
		{Number: 1, Name: "a", Splits: "3.r", Indicators: []protocol.Indicator{{ID: "x", Code: "10"}, {ID: "y", Code: "11"}, {ID: "z", Code: "12"}},
			Screens: []protocol.SavedScreen{{Screen: protocol.Screen{Where: "`11` > 11 and name = \"`11`\"", Columns: []protocol.ScreenColumn{{Of: "10"}}}}}},
		{Number: 2, Name: "b", Splits: "1.11", Formulas: []protocol.Formula{{Expression: "`1`.`10` + a.`12` + `9`.v"}}},
		{Number: 3, Name: "c.d", Indicators: []protocol.Indicator{{ID: "r"}}},
		{Number: 9, Name: "free"},
	}, catalog)
	want := []protocol.Table{
		{Number: 2, Name: "a", Splits: "4.r", Indicators: []protocol.Indicator{{ID: "x"}, {ID: "y"}, {ID: "z", Code: "12"}},
			Screens: []protocol.SavedScreen{{Screen: protocol.Screen{Where: "`y` > 11 and name = \"`11`\"", Columns: []protocol.ScreenColumn{{Of: "x"}}}}}},
		{Number: 1, Name: "b", Splits: "a.y", Formulas: []protocol.Formula{{Expression: "`a`.`x` + a.`12` + `9`.v"}}},
		{Number: 4, Name: "c.d", Indicators: []protocol.Indicator{{ID: "r"}}},
		{Number: 9, Name: "free"},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestPortableLeavesTheCatalogUnchanged(t *testing.T) {
	stored := &protocol.Table{Number: 4, Name: "a", Formulas: []protocol.Formula{{Expression: "`4`.x"}}}
	if got := Portable([]*protocol.Table{stored})[0]; got.Formulas[0].Expression != "`a`.x" || stored.Formulas[0].Expression != "`4`.x" {
		t.Errorf("got %v from %v", got.Formulas, stored.Formulas)
	}
}

func TestRenamedMovesOnlyTheReferencesToTheTableItself(t *testing.T) {
	describe := func(name, splits, expression string) *protocol.Table {
		screen := protocol.Screen{Where: expression, Among: expression, Columns: []protocol.ScreenColumn{{Of: expression}},
			Sort: []protocol.ScreenKey{{Of: expression}}}
		return &protocol.Table{Name: name, Splits: splits, Indicators: []protocol.Indicator{{ID: "r"}},
			Formulas: []protocol.Formula{{Expression: expression}}, Screens: []protocol.SavedScreen{{Screen: screen}}}
	}
	const others = "a + b.a + ab.x + A.x > 1.5 and name = \"a.x\""
	for _, c := range []struct{ name, splits, expression, wantSplits, wantExpression string }{
		{"a", "a.r", "a.x + `a` . r", "n.r", "n.x + `n` . r"},
		{"a.b", "a.b.r", "`a.b`.x + a.b", "n.r", "`n`.x + a.b"},
		{"a", "a.b.r", others, "a.b.r", others},
		{"a", "a.absent", "x", "a.absent", "x"},
		{"a", "b.r", "x", "b.r", "x"},
	} {
		given := describe(c.name, c.splits, c.expression)
		if diff := cmp.Diff(describe("n", c.wantSplits, c.wantExpression), Renamed(given, "n")); diff != "" {
			t.Error(diff)
		}
		if diff := cmp.Diff(describe(c.name, c.splits, c.expression), given); diff != "" {
			t.Errorf("the original has changed: %s", diff)
		}
	}
}
