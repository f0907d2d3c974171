package replica

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestSettingsOfAgeNeedTheLevelOfThisRelease(t *testing.T) {
	formula := func(fresh string) protocol.Table {
		return protocol.Table{Formulas: []protocol.Formula{{ID: "place", Expression: "rank(close)", Fresh: fresh}}}
	}
	saved := func(s protocol.SavedScreen) protocol.Table { return protocol.Table{Screens: []protocol.SavedScreen{s}} }
	dates := []int64{0, protocol.SecondsPerDay}
	for name, c := range map[string]struct {
		table protocol.Table
		want  uint64
	}{
		"overdue":                 {protocol.Table{Overdue: "30d"}, maxLevel},
		"overdue cleared":         {protocol.Table{Overdue: protocol.NoSetting}, maxLevel},
		"forecasts":               {protocol.Table{Forecasts: true}, maxLevel},
		"forecasts cleared":       {protocol.Table{NoForecasts: true}, maxLevel},
		"formula with none":       {formula(protocol.FreshNone), maxLevel},
		"formula with a span":     {formula("5d"), BaseLevel},
		"screen with none":        {saved(protocol.SavedScreen{Screen: protocol.Screen{Fresh: protocol.FreshNone}}), maxLevel},
		"screen without dates":    {saved(protocol.SavedScreen{}), BaseLevel},
		"dates without known_at":  {saved(protocol.SavedScreen{Dates: dates}), maxLevel},
		"dates with a rule":       {saved(protocol.SavedScreen{Dates: dates, Known: protocol.KnownAtDate}), BaseLevel},
		"dates with a fixed time": {saved(protocol.SavedScreen{Dates: dates, Screen: protocol.Screen{KnownAt: protocol.At(0)}}), BaseLevel},
	} {
		if got := (Release{}).StoredLevel([]protocol.Table{c.table}); got != c.want {
			t.Errorf("%s: level %d, want %d", name, got, c.want)
		}
	}
}
