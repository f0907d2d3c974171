package expr_test

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/screen"
)

// compile compiles an expression behind a column that is called margin.
func compile(text string, item expr.Item) (*expr.Program, error) {
	margin, err := expr.Parse("a / b")
	if err != nil {
		return nil, err
	}
	if item.Tree, err = expr.Parse(text); err != nil {
		return nil, err
	}
	return expr.Compile(catalog{&screen.World{Tables: tables}}, []expr.Item{item, {Tree: margin, As: "margin"}})
}

func TestCompileErrorsSayWhatIsWrong(t *testing.T) {
	for _, test := range []struct {
		text, want string
		kind       error
	}{
		{"a > 1 and margn > 1", `column 11: found "margn", expected an indicator, an attribute or a column; did you mean "margin"?`, expr.ErrName},
		{"`report_date` > 1", "column 1: found \"report_date\", expected an indicator", expr.ErrName},
		{"no_such is missing", `column 1: found "no_such", expected an indicator, an attribute or a column`, expr.ErrName},
		{"finanse.pe > 1", `column 1: found "finanse", expected a table; did you mean "finance"?`, expr.ErrName},
		{"finance.p > 1", `column 1: found "p", expected an indicator`, expr.ErrName},
		{`tag("industri") has "x"`, `column 1: found "industri", expected a tag kind; did you mean "industry"?`, expr.ErrName},
		{"a + name", "column 5: found a text, expected a number", expr.ErrType},
		{"a and b > 1", "column 1: found a number, expected a condition", expr.ErrType},
		{`report_date > "2023-12-31"`, `column 15: found a text, expected a date: date("2023-12-31")`, expr.ErrType},
		{`topic < "x"`, `column 1: found a set of texts, expected "has" or "contains" after it`, expr.ErrType},
		{`name has "x"`, `column 6: found "has" after a text, expected "=" or "contains"`, expr.ErrType},
		{"(a > 1) = (b > 1)", "column 4: found a condition, expected a number, a text or a date: conditions are joined by and, or and not", expr.ErrType},
		{"ttm(s)", `column 5: found "s", a stock (a balance at the report date), expected one of kind ytd or flow; POST /api/v2/tables or "kamaitachi catalog set" sets the kind`, expr.ErrType},
		{"sq(a)", `column 4: found "a", an indicator without a kind, expected one of kind ytd or flow; POST /api/v2/tables or "kamaitachi catalog set" sets the kind`, expr.ErrType},
		{"sq(f + t)", "column 6: found an expression, expected the name of an indicator: sq accepts nothing else", expr.ErrType},
		{"sq(margin)", "column 4: found an expression, expected the name of an indicator: sq accepts nothing else", expr.ErrType},
		{"ago(a, 4m)", "column 1: found 4m, expected a span in whole quarters, such as 2q: the table has one report per quarter", expr.ErrType},
		{"yoy(rank(name))", "column 10: found a text, expected a number", expr.ErrType},
		{"count(a > 1)", "column 9: found a condition, expected a value to count; to count matches, use sum(if(condition, 1, 0))", expr.ErrType},
		{"mean(a, 8q, 9)", "column 1: found 9 values of 8q, expected 1 to 8", expr.ErrType},
		{"mean(a, 3y, every = 2y)", "column 1: found every = 2y, expected a step that divides 3y", expr.ErrType},
		{"mean(finanse.pe, 5d)", `column 6: found "finanse", expected a table; did you mean "finance"?`, expr.ErrName},
		{"count(a, 4q)", "column 7: found a number, expected a condition", expr.ErrType},
		{`1 + of("us:QQ", a)`, `column 5: found "us:QQ", expected a subject; did you mean "us:QQQ"?`, expr.ErrName},
		{strings.Repeat("yoy(", 14) + "a" + strings.Repeat(")", 14), "column 1: found 49150 nodes, counting each use of a column and each period of " +
			"yoy, qoq, cagr, sq and ttm, expected at most 16384 in total", expr.ErrLimit},
	} {
		_, err := compile(test.text, expr.Item{})
		if err == nil || err.Error() != test.want || !errors.Is(err, test.kind) {
			t.Errorf("%s\n     %v\nwant %s", test.text, err, test.want)
		}
	}
}

// TestBytesOfAProgramAreWhatItTakes compares them with the heap: servers count the programs that
// they keep for clients.
func TestBytesOfAProgramAreWhatItTakes(t *testing.T) {
	heap := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC() // which empties the pools of other tests
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	for _, text := range []string{"sum(a * b + a / (b - a), 400q) > 1", "mean(mean(a, 60q), 60q)", "a > 1 and a < b + 2"} {
		programs, said, before := make([]*expr.Program, 200), 0, heap()
		for i := range programs {
			var err error
			if programs[i], err = compile(text, expr.Item{}); err != nil {
				t.Fatal(err)
			}
			said += programs[i].Bytes()
		}
		took := heap() - before
		if said < took/2 || said > took*2 {
			t.Errorf("%s: %d programs say that they take %d bytes, and take %d", text, len(programs), said, took)
		}
		runtime.KeepAlive(programs)
	}
}

func TestItemsMustBeWhatTheyAreFor(t *testing.T) {
	for _, test := range []struct {
		text string
		item expr.Item
		want string
	}{
		{"a", expr.Item{Where: true}, "column 1: found a number, expected a condition such as pe < 30"},
		{"a > 1", expr.Item{Where: true}, ""},
		{"median(a) / count()", expr.Item{Grouped: true}, ""},
		{"a / mean(a)", expr.Item{Grouped: true}, "column 3: found a value that varies within a group, expected an aggregate such as median(pe) or count()"},
		{"rank(a)", expr.Item{Grouped: true}, "column 1: found a value that varies within a group, expected an aggregate such as median(pe) or count()"},
		{"a", expr.Item{As: "b"}, `column 1: the column name "b" is already used by an indicator, an attribute or another column`},
		{"a", expr.Item{As: "year"}, `column 1: the column name "year" is already used by an indicator, an attribute or another column`},
	} {
		_, err := compile(test.text, test.item)
		if got := strings.TrimPrefix(fmt.Sprint(err), "<nil>"); got != test.want {
			t.Errorf("%s\n     %v\nwant %s", test.text, got, test.want)
		}
	}
}

func TestCostCountsPeriods(t *testing.T) {
	for text, nodes := range map[string]float64{"a > 1": 3, "yoy(a)": 4, "mean(a, 8q)": 16, "margin": 3, "ago(mean(a, 4q), 1q)": 9, "ttm(f)": 14,
		"mean(mean(mean(a, 40q), 40q), 40q)": 40 + 79 + 2*118, "mean(mean(a, 3y), 2q)": 2 + 2*6, "ema(a, 4q)": 80} {
		program, err := compile(text, expr.Item{})
		if err != nil {
			t.Fatal(err)
		}
		if got, want := program.Cost(100, 12), (nodes+3)*1200; got != want { // 3 are those of margin
			t.Errorf("%s costs %v, want %v", text, got, want)
		}
	}
}
