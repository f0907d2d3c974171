package library

import (
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
)

func TestANameMeansTheSameToTheLibraryAndToOtherCommands(t *testing.T) {
	for role, means := range map[string]func(string) bool{
		"close": colkind.IsClose, "open": colkind.IsPrice, "high": colkind.IsPrice, "low": colkind.IsPrice, "revenue": colkind.IsRevenue,
		"adj_close": colkind.Names("adjusted-close").Has, "previous_close": colkind.Names("previous-close").Has,
		"volume": colkind.Names("volume").Has, "adj_factor": colkind.Pattern("factor").MatchString,
	} {
		for _, name := range findRole(role).Names {
			meansItAlone := len(name.Beside) == 0
			if meansItAlone && !means(name.Name) {
				t.Errorf("words.ini does not know %s, a name of the role %s", name.Name, role)
			}
		}
	}
}

// feed init adds a column of ratios unless it finds one that the library will use.
func TestTheLibraryTakesEveryNameOfSplitRatios(t *testing.T) {
	var want colkind.Role
	for _, name := range findRole("split").Names {
		want = append(want, colkind.Plain(name.Name))
	}
	if got := colkind.Names("split-ratio"); !slices.Equal(got, want) {
		t.Errorf("split-ratio in words.ini is %q, but the library takes %q", got, want)
	}
}
