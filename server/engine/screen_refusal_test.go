package engine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// TestScreensThatCannotBeAnsweredSayWhy asks what users get wrong. Each question is answered, or
// refused with the column of the text, in next to no time.
func TestScreensThatCannotBeAnsweredSayWhy(t *testing.T) {
	e := openMarketWith(t, 300, 4, engine.Options{NoSync: true, ScreenCost: 20_000})
	day := func(text string) int64 { d, _ := time.Parse(time.DateOnly, text); return d.Unix() }
	where := func(text string) *protocol.Screen { return &protocol.Screen{Where: text} }
	many := make([]int64, 30)
	for i := range many {
		many[i] = day("1970-06-30") + int64(i)*protocol.SecondsPerDay
	}
	for _, test := range []struct {
		name string
		q    protocol.Screening
		want string // of the error; "" = it is answered, with so many subjects:
		rows int
	}{
		{"an unknown name", where("indicatr_1 > 0"),
			`where: column 1: found "indicatr_1", expected an indicator, an attribute or a column; did you mean "indicator_1"?`, 0},
		{"an unknown name in a column", &protocol.Screen{Columns: []protocol.ScreenColumn{{As: "x", Of: "1 + indicator_9"}}},
			`column "x": column 5: found "indicator_9"`, 0},
		{"a wrong type", where("name > 5"), "where: column 8: found a number, expected a text", 0},
		{"a number where a condition belongs", where("indicator_1"), "where: column 1: found a number, expected a condition such as pe < 30", 0},
		{"ttm of what has no kind", where("ttm(indicator_1) > 0"), `where: column 5: found "indicator_1", an indicator without a kind`, 0},
		{"4,096 bytes of brackets", where(strings.Repeat("(", 4096)), "where: column 34: found more than 32 nested brackets", 0},
		{"a longer text", where(strings.Repeat("(", 4097)), "where: column 1: found 4097 bytes, expected at most 4096", 0},
		{"a cost over the limit", where("sum(indicator_1, 40q) > 0 and min(indicator_2, 40q) > 0"),
			"the screen costs 49500 (names, literals, operators and functions, times periods, times 300 subjects), at most 20000 is allowed", 0},
		{"a cost over the limit, of many dates", &protocol.Backtest{Screen: *where("indicator_1 > 0"), Dates: many, Known: protocol.KnownAtDate},
			"the screen costs 27000 (names, literals, operators and functions, times periods, times 300 subjects, times 30 dates)", 0},
		{"a back-test without the day of known_at", &protocol.Backtest{Dates: many[:1], Known: protocol.KnownByDay},
			`known_at: expected "at", "at+30d", a day, or "latest", which looks ahead`, 0},
		{"a back-test without dates", &protocol.Backtest{Known: protocol.KnownAtDate}, "dates: at least one is required", 0},
		{"an unknown topic", &protocol.Screen{Topic: "al"}, `unknown topic "al"`, 0},
		{"an unknown subject", &protocol.Explain{Subject: "nobody"}, `unknown subject "nobody"`, 0},
		{"groups by an unknown name", &protocol.Groups{By: "nane"}, `by: column 1: found "nane", expected an indicator`, 0},
		{"groups without by", &protocol.Groups{}, `by: an expression is required`, 0},
		{"a column that differs within a group", &protocol.Groups{By: "category", Screen: protocol.Screen{Columns: []protocol.ScreenColumn{{As: "x", Of: "indicator_1"}}}},
			`column "x": column 1: found a value that varies within a group`, 0},
		{"groups within groups", &protocol.Groups{By: "category", Screen: protocol.Screen{Columns: []protocol.ScreenColumn{{As: "x", Of: "count(by = status)"}}}},
			`column "x": column 1: found "by", which is not allowed here`, 0},
		{"a division by zero everywhere", where("indicator_1 / 0 > 0 or indicator_1 / 0 <= 0"), "", 0},
		{"what is missing everywhere", where("indicator_1 / 0 is missing"), "", 300},
		{"an empty universe", &protocol.Screen{Subjects: []string{"nobody"}}, "", 0},
		{"a date before all data", &protocol.Screen{At: protocol.At(day("1901-01-01"))}, "", 0},
		{"a date before all data, in groups", &protocol.Groups{By: "category", Screen: protocol.Screen{At: protocol.At(day("1901-01-01"))}}, "", 0},
	} {
		t.Run(test.name, func(t *testing.T) {
			var r protocol.ScreenResult
			total, err := 0, error(nil)
			switch q := test.q.(type) {
			case *protocol.Screen:
				err = e.Screen(t.Context(), q, &r)
				total = r.Total
			case *protocol.Backtest:
				err = e.Backtest(t.Context(), q, &r, func() error { return nil })
			case *protocol.Explain:
				err = e.Explain(t.Context(), q, &protocol.Explanation{})
			case *protocol.Groups:
				var l protocol.GroupList
				err = e.Groups(t.Context(), q, &l)
				total = l.Total
			}
			switch {
			case test.want == "" && (err != nil || total != test.rows):
				t.Errorf("%d subjects and %v, want %d", total, err, test.rows)
			case test.want != "" && (err == nil || !strings.HasPrefix(err.Error(), test.want)):
				t.Errorf("%v\nwant %s", err, test.want)
			}
		})
	}
}

// TestBacktestsCostWhatTheirLargestUniverseDoes asks of a topic that had one subject at the first
// date, and 300 at the others.
func TestBacktestsCostWhatTheirLargestUniverseDoes(t *testing.T) {
	e := openMarketWith(t, 300, 4, engine.Options{NoSync: true, ScreenCost: 20_000})
	p := protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{update(marketKey(0), "", "", "pool")}}
	for i := 1; i < 300; i++ {
		p.Subjects = append(p.Subjects, update(marketKey(i), "", "2010-01-01", "pool"))
	}
	apply(t, e, &protocol.Write{Subjects: &p})
	q := protocol.Backtest{Screen: protocol.Screen{Topic: "pool", Where: "indicator_1 > 0"}, Known: protocol.KnownLatest, Dates: []int64{day("2000-01-01")}}
	for i := range int64(29) {
		q.Dates = append(q.Dates, day("2015-01-01")+i*protocol.SecondsPerDay)
	}
	var r protocol.ScreenResult
	err := e.Backtest(t.Context(), &q, &r, func() error { return nil })
	if err == nil || !strings.Contains(err.Error(), "times 300 subjects, times 30 dates") {
		t.Errorf("%v, %d subjects", err, r.Total)
	}
}
