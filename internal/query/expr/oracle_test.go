package expr_test

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/screen"
)

// tables are those of every world: an indicator of each kind, and names that need backquotes.
var tables = map[string]map[string]string{
	"":           {"a": "", "b": "", "s": "stock", "f": "flow", "t": "ytd", "r": "ratio", "1001": "", "name": ""},
	"finance":    {"pe": "", "p.e": "ratio", "f": "flow", "t": "ytd"},
	"us-reports": {"f": "flow"},
}

// quarterlyReport returns the report that lies some months before a third quarter. Its type is
// listed, because a block gives every report a span, and only the engine infers other spans.
func quarterlyReport(values map[string]float64, day, back int) *screen.Report {
	quarter := 3 - back/3%4
	if quarter <= 0 {
		quarter += 4
	}
	return &screen.Report{Value: valuesOf(values), Texts: map[string]string{}, Day: day, Year: 2022 - back/12,
		Series: screen.Listed, Quarter: quarter, Months: 3, Period: 1_000 - back}
}

func drawReport(t *rapid.T, table string, back int) *screen.Report {
	day := 19_000 - back*30 - rapid.IntRange(0, 20).Draw(t, "late")
	values := map[string]float64{}
	r := quarterlyReport(values, day, back)
	if r.Quarter == 4 && rapid.IntRange(0, 3).Draw(t, "annual") > 0 {
		r.Months = 12
	}
	if rapid.Bool().Draw(t, "declared") {
		declare := day + rapid.IntRange(0, 40).Draw(t, "declare")
		r.Declare = &declare
	}
	r.Texts["report_type"] = rapid.SampledFrom([]string{"quarter", "annual"}).Draw(t, "type")
	r.Texts["period"] = rapid.SampledFrom([]string{"", "2022Q3"}).Draw(t, "period")
	for _, name := range slices.Sorted(maps.Keys(tables[table])) {
		if rapid.IntRange(0, 7).Draw(t, "has "+name) > 0 {
			values[name] = rapid.SampledFrom([]float64{0, 1, 2, 3, 5, -1, -2, 0.1, 0.5, 2.5, 2.675, 100, 12.5, 1e300}).Draw(t, name)
		}
	}
	return r
}

func drawSubject(t *rapid.T, i int) *screen.Subject {
	texts := []string{"", "bank", "banks", "ai", "ai chips", "stock"}
	some := func(name string) []string {
		return rapid.SliceOfNDistinct(rapid.SampledFrom(texts[1:]), 0, 3, rapid.ID[string]).Draw(t, name)
	}
	s := &screen.Subject{Texts: map[string]string{"subject": fmt.Sprintf("33:%d", i)}, Topics: some("topics"),
		Tags: map[string][]string{"industry": some("industry"), "concept": some("concept")}}
	for _, name := range []string{"name", "status", "category"} {
		s.Texts[name] = rapid.SampledFrom(texts).Draw(t, name)
	}
	if rapid.Bool().Draw(t, "listed") {
		day := rapid.IntRange(18_000, 19_000).Draw(t, "listing")
		s.Listing = &day
	}
	reports := map[string][]*screen.Report{}
	for _, table := range slices.Sorted(maps.Keys(tables)) {
		for back := 0; back <= 30; back += 3 {
			if table == "" && back == 0 || rapid.IntRange(0, 9).Draw(t, "report") > 0 {
				reports[table] = append(reports[table], drawReport(t, table, back))
			}
		}
	}
	if rapid.IntRange(0, 9).Draw(t, "no period") == 0 {
		reports[""][0].Period = 0
	}
	s.History = historyOf(reports)
	return s
}

func drawWorld(t *rapid.T) *screen.World {
	w := &screen.World{Day: 19_010, Tables: tables, Columns: map[string]string{"margin": "a / b", "cheap": "pct(a) < 0.5"}}
	for i := range rapid.IntRange(0, 7).Draw(t, "subjects") {
		w.Subjects = append(w.Subjects, drawSubject(t, i))
	}
	return w
}

// phrases are expressions of each type, in which N, T, D, S and C stand for an expression of that
// type, P for a number without functions of the universe. The first ones are those that end a
// recursion.
var phrases = map[byte][]string{
	'N': {"a", "b", "s", "f", "t", "r", "`1001`", "`name`", "year", "2", "0.5", "10%", "finance.pe", "P", "(N + N)", "(N - N)", "N * N", "N / N", "-N", "N ^ 2",
		"-a ^ 2", "2 ^ N ^ 2", "abs(N)", "sign(N)", "sqrt(N)", "ln(N)", "log10(N)", "exp(N)", "round(N)", "round(N, 1)", "round(N, 2)", "round(N, -1)", "floor(N)",
		"ceil(N)", "min(N, N)", "max(N, N, N)", "coalesce(N, N)", "if(C, N, N)", "rank(N)", "rank(N, asc)", "pct(N)", "zscore(N)", "sum(N)", "mean(N)", "min(N)",
		"max(N)", "stdev(N)", "median(N)", "count(N)", "count()", "count(T)", "count(D)", "count(S)", "rank(N, B)", "rank(N, desc, B)", "pct(N, B)", "zscore(N, B)",
		"sum(N, B)", "mean(N, B)", "min(N, B)", "max(N, B)", "stdev(N, B)", "median(N, B)", "count(N, B)", "count(B)"},
	'P': {"a", "f", "t", "s", "margin", "finance.pe within 45d", "finance.`p.e` within 2m", "`us-reports`.f", "sq(f)", "sq(t)", "ttm(f)", "ttm(t)", "sq(finance.t)",
		"ttm(finance.t)", "ttm(finance.f)", "sq(finance.f)", "(P + P)", "P / P", "coalesce(P, 1)", "if(P > 1, P, P)"},
	'T': {"name", "status", "category", "subject", "report_type", "period", `"ai"`, `"stock"`, "coalesce(T, T)", "if(C, T, T)"},
	'D': {"report_date", "declare_date", "listing_date", `date("2021-12-31")`, "coalesce(D, D)", "if(C, D, D)"},
	'S': {"topic", `tag("industry")`, `tag("concept")`, "coalesce(S, S)", "if(C, S, S)"},
	'C': {"N > 1", "N < N", "cheap", "T = T", "N = N", "N != N", "N <= N", "N >= N", "T != T", "T < T", "T <= T", "T > T", "T >= T", "D = D", "D < D", "D >= D", "N in (1, N)",
		"T in (T, T)", "D not in (D, D)", "N between N and N", "N not between 1 and 2", "D between D and D", "N is missing", "T is not missing", "S is missing", "D is missing",
		"(C) is missing", "S has T", "S contains T", "T contains T", "T starts_with T", "T ends_with T", "C and C", "(C or C)", "not C", "not (C)", "if(C, C, C)", "coalesce(C, C)",
		"K", "(K and C)", "(C or K)", "not (C and K)", "if(K, C, C)", "if(K, N, N) > 1", "coalesce(K, C)",
		"N in (0, -1, 2, 0.5, 4, 6, 7, 8, 9, 10, 11, 100)", "N not in (1, 3, -2, 4, 6, 7, 8, 9, 10, 11, 12, missing)",
		`T not in ("ai", "bank", "a", "b", "c", "d", "e", "f", "g", "h", "i", "j")`},
	// Conditions that their constants decide.
	'K': {"1 > 2", "2 > 1", "a > 1 / 0", `"ai" is missing`, "not (K)", "(K or K)", "(K and K)"},
	'B': {`by = tag("industry")`, "by = category", "by = status"},
}

// drawText returns an expression of a type, at most so many phrases deep.
func drawText(t *rapid.T, typ byte, depth int) string {
	choices := phrases[typ]
	if depth == 0 {
		choices = choices[:3]
	}
	phrase := rapid.SampledFrom(choices).Draw(t, string(typ))
	var text strings.Builder
	for i := range len(phrase) {
		alone := (i == 0 || !isLetter(phrase[i-1])) && (i+1 == len(phrase) || !isLetter(phrase[i+1]))
		if _, ok := phrases[phrase[i]]; !ok || !alone {
			text.WriteByte(phrase[i])
			continue
		}
		inner := drawText(t, phrase[i], max(depth-1, 0))
		if strings.Contains("NP", phrase[i:i+1]) && strings.ContainsAny(phrase, "*/^-") {
			inner = "(" + inner + ")"
		}
		text.WriteString(inner)
	}
	return text.String()
}

func isLetter(c byte) bool { return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c == '_' }

// question is a random expression and the answers of the package to it; refused ones that are valid
// have an error.
type question struct {
	world *screen.World
	text  string
	got   []any
	err   error
}

func drawQuestion(t *rapid.T) question {
	q := question{world: drawWorld(t)}
	q.text = drawText(t, rapid.SampledFrom([]byte("NPPCCTDS")).Draw(t, "type"), rapid.IntRange(1, 3).Draw(t, "depth"))
	q.got, q.err = evaluate(q.world, q.text, rapid.IntRange(1, 4).Draw(t, "block"))
	// the phrases do not know all brackets that they need
	if q.err != nil && strings.Contains(q.err.Error(), "comparisons do not chain") {
		q.world.Subjects, q.err = nil, nil
	}
	return q
}

// differs returns how the answers and those of an oracle that makes a mistake differ, "" = not at
// all.
func (q *question) differs(mistake string) string {
	judge := screen.Evaluator{World: q.world, Mistake: mistake}
	for i, s := range q.world.Subjects {
		if want := judge.Evaluate(q.text, s); !reflect.DeepEqual(q.got[i], want) && !sameNumber(q.got[i], want) {
			return fmt.Sprintf("%s of subject %d: %v, the oracle says %v", q.text, i, q.got[i], want)
		}
	}
	return ""
}

// sameNumber reports whether both are one number; zeros are, whatever their sign.
func sameNumber(a, b any) bool {
	x, ok := a.(float64)
	y, okToo := b.(float64)
	return ok && okToo && x == y
}

func TestExpressionsAgreeWithTheOracle(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		q := drawQuestion(t)
		if q.err != nil {
			t.Fatalf("%s: %v", q.text, q.err)
		}
		if diff := q.differs(""); diff != "" {
			t.Fatal(diff)
		}
	})
}

func TestAListedQuarterNeedsNoNeighbor(t *testing.T) {
	alone := []*screen.Report{quarterlyReport(map[string]float64{"f": 3}, 19_000, 0)}
	subject := &screen.Subject{History: historyOf(map[string][]*screen.Report{"": alone, "finance": alone})}
	for _, text := range []string{"sq(f)", "sq(finance.f)"} {
		q := question{world: &screen.World{Day: 19_010, Tables: tables, Subjects: []*screen.Subject{subject}}, text: text}
		if q.got, q.err = evaluate(q.world, text, 1); q.err != nil || q.got[0] != 3.0 {
			t.Fatalf("%s is %v (%v), want 3", text, q.got, q.err)
		}
		if diff := q.differs(""); diff != "" {
			t.Error(diff)
		}
	}
}

// TestTheOracleWouldNotice compares the answers with oracles that are wrong in one rule each: every
// mistake must show.
func TestTheOracleWouldNotice(t *testing.T) {
	left := slices.Clone(screen.Mistakes)
	questions := rapid.Custom(drawQuestion)
	for seed := 0; len(left) > 0; seed++ {
		if seed == 10_000 {
			t.Fatalf("nothing differs with %q", left)
		}
		q := questions.Example(seed)
		left = slices.DeleteFunc(left, func(mistake string) bool {
			diff := ""
			if q.err == nil {
				diff = q.differs(mistake)
			}
			if diff != "" {
				t.Logf("%s, expression %d: %s", mistake, seed+1, diff)
			}
			return diff != ""
		})
	}
}
