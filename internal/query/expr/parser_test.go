package expr

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

func TestParsePrintsCanonically(t *testing.T) {
	for text, want := range map[string]string{
		"-2^2":                      "-2 ^ 2",
		"(-2)^2":                    "(-2) ^ 2",
		"2^-1^2":                    "2 ^ -1 ^ 2",
		"(2^3)^2":                   "(2 ^ 3) ^ 2",
		"a || b && !c":              "a or b and not c",
		"(a or b) and c":            "(a or b) and c",
		"a - (b - c) - d":           "a - (b - c) - d",
		"a==1 and b<>2":             "a = 1 and b != 2",
		"pe NOT_x":                  "",
		"a not in (1,2)":            "a not in (1, 2)",
		"not a in (1)":              "a not in (1)",
		"not not a is missing":      "not a is not missing",
		"(a is missing) is missing": "(a is missing) is missing",
		"a between 1 and 2 and b":   "a between 1 and 2 and b",
		"10%":                       "0.1",
		"12.3%":                     "0.123",
		"1e1%":                      "0.1",
		"1e+09":                     "1e+09",
		"`10``01` > 0":              "`10``01` > 0",
		`name = "a ""b"""`:          `name = "a ""b"""`,
		`beta(every,of("a""b",of),3y,9,every=1m)`: `beta(every, of("a""b", of), 3y, 9, every = 1m)`,
		"finance.`p.e` within 100d":               "finance.`p.e` within 100d",
		"`us-reports`.revenue":                    "`us-reports`.revenue",
		"mean(x, 8q, 8) + mean(x, 8q, 5)":         "mean(x, 8q, 8) + mean(x, 8q, 5)",
		"round(x, -2)":                            "round(x, -2)",
		"round(x, 0)":                             "round(x)",
		"rank(x, desc) + rank(x, asc)":            "rank(x) + rank(x, asc)",
		`pct(x, by=tag("industry"))`:              `pct(x, by = tag("industry"))`,
		"count() + count(by = status)":            "count() + count(by = status)",
		`report_date >= date("20231231")`:         `report_date >= date("2023-12-31")`,
		"min(a, b) + min(a, 8q) + min(a)":         "min(a, b) + min(a, 8q) + min(a)",
		"净利润 > 0":                                 "净利润 > 0",
		"if(a > 1, sum(b, 4q), -c) is missing":    "if(a > 1, sum(b, 4q), -c) is missing",
	} {
		tree, err := Parse(text)
		if want == "" {
			if err == nil {
				t.Errorf("%s: parsed to %s", text, tree)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", text, err)
		} else if got := tree.String(); got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}

func TestParseErrorsNameTheColumn(t *testing.T) {
	for _, test := range []struct {
		text, want string
		kind       error
	}{
		{"", "column 1: found the end, expected a value", ErrSyntax},
		{"净利润 > ", "column 7: found the end, expected a value", ErrSyntax},
		{"a < b < c", `column 7: found "<", expected and, or or the end: comparisons do not chain, write a < b and b < c`, ErrSyntax},
		{"abz(x)", `column 1: found "abz", expected a function; did you mean "abs"?`, ErrName},
		{"a betwen 1 and 2", `column 3: found "betwen", expected an operator or the end; did you mean "between"?`, ErrSyntax},
		{"a annd b", `column 3: found "annd", expected an operator or the end; did you mean "and"?`, ErrSyntax},
		{`name = 'x"'`, `column 8: found a double quote or a backquote in single quotes, expected such a text in double quotes: "a ""b"" c"`, ErrSyntax},
		{"1001x > 0", `column 1: found "1001x", expected a number such as 1.5B, or a span in d, w, m, q or y; put a name that begins with a digit in backquotes`, ErrSyntax},
		{`name = ""`, `column 8: found an empty text, expected at least one character; an empty attribute counts as missing, so test it with "is missing"`, ErrSyntax},
		{`name = "x`, `column 8: found an unterminated text, expected a closing "`, ErrSyntax},
		{"ago(x, 3d, every = 1d)", "column 1: found invalid arguments for ago, expected ago(x, 1y)", ErrSyntax},
		{"mean(x, 3y, every = 1)", `column 21: found "1", expected a step such as 1m`, ErrSyntax},
		{"of(1, x)", `column 4: found "1", expected the key of a subject: of("us:QQQ", x)`, ErrSyntax},
		{"ago(x)", "column 1: found invalid arguments for ago, expected ago(x, 1y)", ErrSyntax},
		{"mean(x, 8q, 0)", "column 1: found 0 values of 8q, expected at least 1", ErrSyntax},
		{"a % b", `column 3: found "%", expected a number directly before it: 10%`, ErrSyntax},
		{"by > 1", `column 1: found "by", expected a value; put an indicator of this name in backquotes`, ErrSyntax},
		{`date("2023Q4")`, `column 1: found date("2023Q4"), expected a single day such as date("2023-12-31")`, ErrSyntax},
		{"1e400", `column 1: found "1e400", expected a number below 1.8e308`, ErrSyntax},
		{strings.Repeat("(", 4096), "column 34: found more than 32 nested brackets, calls, signs, powers and nots", ErrLimit},
		{strings.Repeat("(", 4097), "column 1: found 4097 bytes, expected at most 4096", ErrLimit},
		{strings.Repeat("a+", 200) + "a", "column 256: found more than 256 names, literals, operators and functions", ErrLimit},
		{"a \xff", "column 3: found invalid UTF-8", ErrSyntax},
	} {
		_, err := Parse(test.text)
		if err == nil || err.Error() != test.want || !errors.Is(err, test.kind) {
			t.Errorf("%.20s: %v, want %s", test.text, err, test.want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{`yoy(sq(revenue)) > 20% and net_profit / revenue > 0.1 and pct(pe, by=tag("industry")) < 0.3`,
		`round(max(a, 2), 1) + max(b.c within 9d, 5) > mean(x, 8q, - 5) - round(round(a, 2), -1) * count(1)`, `tag("a") has "b" or date("2023-12-31") in (date("20240101"))`,
		"-2^-2 not between a and b or `x``y` is not missing", `finance.pe within 100d in (1, 2.5e-3) && topic has "a""b"`,
		`report_date > date("2023-12-31") or round(mean(x, 8q, 5), -1) <> if(a, b, c)`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		tree, err := Parse(text)
		var shape Shape
		if unscanned := shape.Add(text); unscanned != nil && err == nil {
			t.Fatalf("%q is parsed, and has no shape: %v", text, unscanned)
		}
		if err != nil {
			var e *Error
			if !errors.As(err, &e) || e.Column < 1 || e.Column > len(text)+1 {
				t.Fatalf("%v", err)
			}
			return
		}
		if !slices.Equal(shape.Constants, tree.constants) {
			t.Fatalf("%q has the constants %v, its shape %v", text, tree.constants, shape.Constants)
		}
		printed := tree.String()
		if len(printed) > MaxBytes {
			return
		}
		again, err := Parse(printed)
		if err != nil {
			t.Fatalf("%q was printed as %q: %v", text, printed, err)
		}
		if again.String() != printed || again.nodes != tree.nodes || !equal(tree.root, again.root) {
			t.Fatalf("%q was printed as %q, which is %q", text, printed, again)
		}
	})
}

// equal reports whether two nodes are the same wherever they stand in their texts.
func equal(a, b *node) bool {
	if a == nil || b == nil {
		return a == b
	}
	same := a.op == b.op && a.notAttribute == b.notAttribute && a.name == b.name && a.table == b.table && a.value == b.value && a.fn == b.fn &&
		a.span == b.span && a.count == b.count && a.ascending == b.ascending && a.param == b.param && equal(a.by, b.by) &&
		a.keyed == b.keyed && len(a.args) == len(b.args)
	for i := 0; same && i < len(a.args); i++ {
		same = equal(a.args[i], b.args[i])
	}
	return same
}
