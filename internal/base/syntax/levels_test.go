package syntax

import (
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/language"
)

// A new function fails this test until its row names a new release.
func TestOlderNodesAreSparedNewFunctions(t *testing.T) {
	released := [][]string{
		language.V020: strings.Fields(`abs round floor ceil sign sqrt ln log10 exp min max coalesce if score days lower yoy qoq cagr ttm sq fy ago
			ahead of streak sum mean count argmin argmax median quantile pct ema rma stdev corr cov beta slope drawdown rank ntile zscore
			winsorize residual`),
		language.V030: strings.Fields(`log clip change cross eom cumsum product since last midpct wma smooth stdevp avedev trend rsquare demean mad`),
		language.V040: nil,
	}
	for _, f := range Functions() {
		want := slices.IndexFunc(released, func(names []string) bool { return slices.Contains(names, f.Name) })
		if want < 0 {
			want = len(released)
		}
		if got := new(Formulas).Add("t", 0, "f", strings.Replace(f.Example, ", ...", "", 1)).Level(); int(got) != want {
			t.Errorf("%s has level %d, want %d", f.Example, got, want)
		}
	}
}

func TestLevelsFollowFormulas(t *testing.T) {
	for want, texts := range map[language.Level][]string{
		language.V020: {
			"pct(mean(a, 5d))", "mean(max(a, b), 5d)", "sum(pct(a, 1y), 5d)", "mean(fin.place, 4q)", "mean(twice + fin.a within 5d)",
			"place + ago(rank, 1d)", "sum(`5`.place, 2d)", "count(topic has name, 2d)", "size", "x + 1", "log(", "", `of("a", a)`,
		},
		language.V030: {
			"corr(pct(a), b, 10d)", "yoy(1 + (max(a)))", "ago(min(a, by = status), 1d)", "mean(twice, 5d)", "mean(px.`place`, 5d, 2)", "log(a)",
			"sum(`4`.place, 2d)", "sum(`004`.twice, 2d)", "sum(fin.back, 2d)", "sum(`topic`, 2d)", "fin.size", "$a",
		},
		language.V050: {`date(tag("next_earnings"))`, `days(at, date(earnings)) < 7`},
		language.V040: {`of(tag("currency"), a)`, `mean(of(category, log(a)), 5d)`, `of(("a"), a)`},
	} {
		for _, text := range texts {
			var all Formulas
			x := all.Add("px", 4, "x", text)
			used := []*Formula{all.Add("px", 4, "place", "rank(a)"), all.Add("px", 4, "twice", "2 * place"), all.Add("px", 4, "topic", "rank(a)"),
				all.Add("fin", 5, "back", "`4`.twice")}
			all.Add("fin", 5, "size", "log(a)")
			if got := x.Level(); got != want {
				t.Errorf("%s has level %d, want %d", text, got, want)
			}
			for _, f := range used {
				if f.Level() != language.V020 {
					t.Errorf("%s has raised the level of %s", text, f.text)
				}
			}
		}
	}
}

func TestTheHighestOfThreeLevelsCounts(t *testing.T) {
	tree, err := Parse("mean(rank(newer), 5d) + log(a)", nil)
	if err != nil {
		t.Fatal(err)
	}
	formulas := map[string]Needs{"newer": {Level: language.Latest + 1}}
	if got := tree.Needs(func(name *Node) Needs { return formulas[name.Name] }); got.Level != language.Latest+1 {
		t.Errorf("got level %d", got.Level)
	}
}
