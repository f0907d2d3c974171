package expr_test

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/screen"
)

// dailyCatalog is a catalog of daily tables with all kinds of tags.
type dailyCatalog struct{ catalog }

func (d dailyCatalog) Table(name string) (expr.Table, bool) {
	table, ok := d.catalog.Table(name)
	table.Monthly, table.Daily = true, true
	return table, ok
}

func (dailyCatalog) HasTagKind(string) bool { return true }

func TestHintsNameSpellingsThatCompile(t *testing.T) {
	names := dailyCatalog{catalog{&screen.World{Tables: map[string]map[string]string{"": {"x": "", "y": "", "close": "", "volume": ""}}}}}
	hints := map[string]string{
		"delay(close, 5)": "ago(x, 5d)", "Ref($close, 1)": "ago(x, 5d) or ahead(x, 5d)", "1 + Ts_Rank(close, 9)": "midpct(x, 20d)",
		"decay_linear(x, 3)": "wma(x, 20d)", "Rank(x, 5)": "midpct(x, 20d)", "close ** 2": "x ^ 2", "abs(x**2)": "x ^ 2",
		"x < 0 ? x : y": "if(x > 0, x, y)",
	}
	for name, spelling := range syntax.Spellings {
		hints["ts_"+name+"(x, 5)"] = spelling
	}
	for text, hint := range hints {
		if _, err := expr.Parse(text); err == nil || !strings.Contains(err.Error(), " write "+hint) {
			t.Errorf("%s: %v, want the hint %s", text, err, hint)
		}
		for spelling := range strings.SplitSeq(hint, " or ") {
			tree, err := expr.Parse(spelling)
			if err == nil {
				_, err = expr.Compile(names, []expr.Item{{Tree: tree, Future: true}})
			}
			if err != nil {
				t.Errorf("%s: %v", spelling, err)
			}
		}
	}
}
