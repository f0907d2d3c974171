package engine_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/language"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// The test takes log for a new function, so it must not run in parallel with others.
func TestTheGateIsAskedIfADefinitionNeedsANewFunction(t *testing.T) {
	functions := syntax.Functions()
	log := functions[slices.IndexFunc(functions, func(f *syntax.Function) bool { return f.Name == "log" })]
	log.Since = language.New
	t.Cleanup(func() { log.Since = language.Base })
	e := openDaily(t, 1, 100, false, engine.Options{})
	apply(t, e, &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{
		{Name: "other", Number: 4, Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "x"}, {ID: "10k"}}}}}})
	save := func(name string, q protocol.Screen) *protocol.Write {
		return &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "other", Screens: []protocol.SavedScreen{{Name: name, Screen: q}}}}}}
	}
	// Applying asks no gate, so a catalog may have a new level in one definition already.
	apply(t, e, save("newer", protocol.Screen{Where: "log(x) > 0"}))
	apply(t, e, defining("other", "f0 = log(x)", "twice = 2 * f0", "in_formula = x", "in_screen = x"))
	apply(t, e, defining("px", "smooth = mean(`4`.in_formula, 5d)"))
	apply(t, e, save("window", protocol.Screen{Where: "mean(in_screen, 5d) > 0"}))

	for name, c := range map[string]struct {
		write *protocol.Write
		asks  bool
	}{
		"a new function":           {defining("px", "f1 = log(close)"), true},
		"a table by number":        {defining("px", "f1 = sum(`4`.f0, 2d)"), true},
		"through two formulas":     {defining("px", "f1 = sum(other.twice, 2d)"), true},
		"under a formula's window": {defining("other", "in_formula = f0"), true},
		"under a screen's window":  {defining("other", "in_screen = f0"), true},
		"a condition":              {save("s", protocol.Screen{Where: "sum(`4`.f0, 2d) > 0"}), true},
		"among":                    {save("s", protocol.Screen{Among: "log(x) > 1"}), true},
		"a named column":           {save("s", protocol.Screen{Columns: []protocol.ScreenColumn{{As: "r", Of: "log(x)"}}}), true},
		"an unnamed expression":    {save("s", protocol.Screen{Columns: []protocol.ScreenColumn{{Of: "f0 * 2"}}}), true},
		"an old formula":           {defining("px", "f1 = `4`.x + rank(smooth)"), false},
		"a level that stays":       {defining("other", "twice = 3 * f0"), false},
		"a deletion":               {defining("other", "twice"), false},
		"an old screen":            {save("s", protocol.Screen{Where: "x < 5", Columns: []protocol.ScreenColumn{{Of: "10k"}}}), false},
		"a hidden formula":         {save("s", protocol.Screen{Where: "sum(f0, 2d) > 0", Columns: []protocol.ScreenColumn{{As: "f0", Of: "x"}}}), false},
	} {
		if err := e.Check(c.write); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		_, err := e.Divide(t.Context(), c.write, engine.StepLog{AllowNewKind: func() error { return protocol.ErrUnsupported }})
		if c.asks && !errors.Is(err, protocol.ErrUnsupported) || !c.asks && err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
