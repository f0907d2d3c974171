package engine_test

import (
	"errors"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

func TestTheGateIsAskedForTheLevelThatADefinitionNeeds(t *testing.T) {
	e := openDaily(t, 1, 100, false, engine.Options{})
	apply(t, e, &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{
		{Name: "other", Number: 4, Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "x"}, {ID: "10k"}}}}}})
	save := func(name string, q protocol.Screen) *protocol.Write {
		return &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "other", Screens: []protocol.SavedScreen{{Name: name, Screen: q}}}}}}
	}
	// Applying asks no gate, so a catalog may have a new level in one definition already.
	apply(t, e, save("newer", protocol.Screen{Where: "log(x) > 0"}))
	apply(t, e, defining("other", "f0 = rank(x)", "twice = 2 * f0", "in_formula = x", "in_screen = x"))
	apply(t, e, defining("px", "smooth = mean(`4`.in_formula, 5d)"))
	apply(t, e, save("window", protocol.Screen{Where: "mean(in_screen, 5d) > 0"}))

	for name, c := range map[string]struct {
		write *protocol.Write
		want  uint64
	}{
		"a table by number":        {defining("px", "f1 = sum(`4`.f0, 2d)"), 9},
		"through two formulas":     {defining("px", "f1 = sum(other.twice, 2d)"), 9},
		"a new function":           {defining("px", "f1 = log(close)"), 9},
		"under a formula's window": {defining("other", "in_formula = f0"), 9},
		"under a screen's window":  {defining("other", "in_screen = f0"), 9},
		"a condition":              {save("s", protocol.Screen{Where: "sum(`4`.f0, 2d) > 0"}), 9},
		"among":                    {save("s", protocol.Screen{Among: "x > 1B"}), 9},
		"a named column":           {save("s", protocol.Screen{Where: "sum(r, 2d) > 0", Columns: []protocol.ScreenColumn{{As: "r", Of: "rank(x)"}}}), 9},
		"a computed key":           {defining("px", "f1 = of(category, close)"), 14},
		"an unnamed expression":    {save("s", protocol.Screen{Columns: []protocol.ScreenColumn{{Of: "x * 2"}}}), 14},
		"the date of a tag":        {defining("px", "f1 = days(report_date, date(topic))"), 18},
		"a screen's date of a tag": {save("s", protocol.Screen{Where: "date(topic) > at"}), 18},
		"a screen's computed key":  {save("s", protocol.Screen{Where: "of(category, x) > 0"}), 14},
		"an old formula":           {defining("px", "f1 = `4`.f0 + rank(smooth)"), 0},
		"a deletion":               {defining("other", "twice"), 0},
		"an old screen":            {save("s", protocol.Screen{Where: "f0 < 5", Columns: []protocol.ScreenColumn{{Of: "10k"}}}), 0},
		"a hidden formula":         {save("s", protocol.Screen{Where: "sum(f0, 2d) > 0", Columns: []protocol.ScreenColumn{{As: "f0", Of: "x"}}}), 0},
	} {
		if err := e.Check(c.write); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if level, err := e.LevelWithAllScreens(c.write); err != nil || level != c.want {
			t.Errorf("%s: level %d, %v; want level %d", name, level, err, c.want)
		}
		if len(c.write.Tables.Tables[0].Screens) > 0 && c.want == 9 || name == "under a screen's window" {
			c.want = 0 // release 0.3.0 accepts these without the gate
		}
		var asked uint64
		_, err := e.Divide(t.Context(), c.write, engine.StepLog{AllowLevel: func(level uint64) error {
			asked = level
			return protocol.ErrUnsupported
		}})
		if asked != c.want || errors.Is(err, protocol.ErrUnsupported) != (c.want > 0) {
			t.Errorf("%s: level %d, %v; want level %d", name, asked, err, c.want)
		}
	}
}
