package syntax

import (
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/language"
)

// A new function fails this test until its row has the level New.
func TestOlderNodesAreSparedNewFunctions(t *testing.T) {
	released := strings.Fields(`abs round floor ceil sign sqrt ln log10 exp min max coalesce if score days lower yoy qoq cagr ttm sq fy ago
		ahead of streak sum mean count argmin argmax median quantile pct ema rma stdev corr cov beta slope drawdown rank ntile zscore
		winsorize residual log clip change cross eom cumsum product since last midpct wma smooth stdevp avedev trend rsquare demean mad date`)
	for _, f := range Functions() {
		want := language.New
		if slices.Contains(released, f.Name) {
			want = language.Base
		}
		if got := new(Formulas).Add("t", 0, "f", strings.Replace(f.Example, ", ...", "", 1)).Level(); got != want {
			t.Errorf("%s has level %d, want %d", f.Example, got, want)
		}
	}
}

func TestLevelsFollowFormulas(t *testing.T) {
	log := functions["log"][0]
	log.Since = language.New
	defer func() { log.Since = language.Base }()
	for want, texts := range map[language.Level][]string{
		language.Base: {"ln(a)", "plain", "fin.size", "`5`.size", "count(topic has name, 2d)", "x + 1", "log(", ""},
		language.New: {
			"log(a)", "1 + mean(log(a), 5d)", "size", "twice", "px.`size`", "`4`.size", "`004`.twice", "fin.back", "`topic`", "rank(a, by = size > 1)",
			`of(if(size > 1, "a", "b"), a)`,
		},
	} {
		for _, text := range texts {
			var all Formulas
			x, plain := all.Add("px", 4, "x", text), all.Add("px", 4, "plain", "rank(a)")
			all.Add("px", 4, "size", "log(a)")
			all.Add("px", 4, "twice", "2 * size")
			all.Add("px", 4, "topic", "log(a)")
			all.Add("fin", 5, "back", "`4`.twice")
			if x.Level() != want || plain.Level() != language.Base {
				t.Errorf("%s has level %d, want %d; another formula has level %d", text, x.Level(), want, plain.Level())
			}
		}
	}
}
