package engine_test

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// openFilings returns an engine on 30 June 2021 with the tables finance (revenue, profit, equity
// and cash) and px (close), and reports in the form "TABLE SUBJECT DATE TYPE DECLARED VALUES...".
// "-" is no declare date. All subjects have the topic "all" and a tag.
func openFilings(t *testing.T, reports ...string) *engine.Engine {
	t.Helper()
	st, err := store.Open("data", store.Options{FS: vfs.NewMem()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { st.Close() })
	e, err := engine.Open(st, engine.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	e.SetClock(func() time.Time { return time.Unix(day("2021-06-30"), 0) })
	apply(t, e, &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{
		{Number: 1, Name: "finance", Series: "quarter:3m, annual:12m", Indicators: []protocol.Indicator{{ID: "revenue", Kind: protocol.MeasureFlow},
			{ID: "profit", Kind: protocol.MeasureFlow}, {ID: "equity", Kind: protocol.MeasureStock}, {ID: "cash", Kind: protocol.MeasureYTD}}},
		{Number: 2, Name: "px", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "close"}}}}}})
	puts, subjects := map[string]*protocol.Put{"finance": {Table: "finance"}, "px": {Table: "px"}}, &protocol.PutSubjects{}
	for _, line := range reports {
		f := strings.Fields(line)
		r := protocol.Report{Subject: f[1], ReportDate: day(f[2]), Type: f[3]}
		if f[4] != "-" {
			r.DeclareDate = protocol.At(day(f[4]))
		}
		for _, text := range f[5:] {
			v := math.NaN()
			if _, err := fmt.Sscan(text, &v); err != nil {
				t.Fatal(err)
			}
			r.Values = append(r.Values, v)
		}
		puts[f[0]].Reports = append(puts[f[0]].Reports, r)
		subjects.Subjects = append(subjects.Subjects, protocol.SubjectUpdate{Set: protocol.FieldTopics | protocol.FieldTags,
			Subject: protocol.Subject{Key: f[1], Topics: []string{"all"}, Tags: []protocol.Tag{{Kind: "sector", Text: "any"}}}})
	}
	apply(t, e, &protocol.Write{Subjects: subjects})
	for _, p := range puts {
		if len(p.Reports) > 0 {
			apply(t, e, &protocol.Write{Put: p})
		}
	}
	return e
}

var optionFilings = []string{
	"finance a 2020-12-31 annual 2021-02-01 400 40 100", "finance a 2021-03-31 quarter 2021-05-01 110 11 100",
	"finance b 2020-12-31 annual 2021-03-01 800 -8 200",
	"finance c 2021-03-31 quarter 2021-04-30 50 5 300",
	"finance d 2019-12-31 annual 2020-02-01 900 90 400",
	"px a 2021-06-29 day - 10", "px e 2021-06-29 day - 20",
}

// hindsight is the known_at that sees all declarations.
var hindsight = protocol.At(protocol.MaxTime)

// rowsOfScreen returns the size of the universe, and each row with its first column.
func rowsOfScreen(r *protocol.ScreenResult) string {
	text := fmt.Sprint(r.Universe, ":")
	for i, row := range r.Rows {
		text += fmt.Sprint(" ", row.Subject, "=", r.Columns[0].Numbers[i])
	}
	return text
}

func TestOptionsNarrowTheUniverseBeforeRanks(t *testing.T) {
	for _, chunks := range []bool{false, true} {
		e := openFilings(t, optionFilings...)
		if chunks {
			e.ScreenChunks() // where ranks are cached, so one narrowing must not get those of another
		}
		for _, tt := range []struct {
			q    protocol.Screen
			want string
		}{
			{protocol.Screen{}, "4: a=4 b=3 c=2 d=1"},
			{protocol.Screen{Among: "equity < 350"}, "3: a=3 b=2 c=1"},
			{protocol.Screen{Among: "equity < 250"}, "2: a=2 b=1"},
			{protocol.Screen{Among: "equity < 350", Where: "place > 1"}, "3: a=3 b=2"},
			{protocol.Screen{Among: "place > 2"}, "2: a=2 b=1"},
			{protocol.Screen{Among: "px.close > 0"}, "1: a=1"},
			{protocol.Screen{Among: "equity < 0"}, "0:"},
			{protocol.Screen{Fresh: "181d"}, "3: a=3 b=2 c=1"},
			{protocol.Screen{Fresh: "180d"}, "2: a=2 c=1"},
			{protocol.Screen{Fresh: "6m"}, "3: a=3 b=2 c=1"},
			{protocol.Screen{Fresh: "0d", At: protocol.At(day("2020-12-31")), KnownAt: hindsight}, "2: a=2 b=1"},
			{protocol.Screen{Fresh: "0d", At: protocol.At(day("2020-12-31"))}, "0:"},
			{protocol.Screen{Fresh: "100y", At: protocol.At(protocol.MinTime)}, "0:"},
			{protocol.Screen{Fresh: "1y", Among: "rank(equity) <= 2"}, "2: b=2 c=1"},
			{protocol.Screen{ReportTypes: []string{"annual"}}, "3: a=3 b=2 d=1"},
			{protocol.Screen{ReportTypes: []string{"quarter"}}, "2: a=2 c=1"},
			{protocol.Screen{ReportTypes: []string{"annual"}, Where: "revenue = 400 and px.close = 10"}, "3: a=3"},
			{protocol.Screen{ReportTypes: []string{"annual"}, Fresh: "180d"}, "0:"},
			{protocol.Screen{ReportTypes: []string{"unknown"}}, "0:"},
		} {
			var r protocol.ScreenResult
			tt.q.Columns = []protocol.ScreenColumn{{As: "place", Of: "rank(equity)"}}
			if err := e.Screen(t.Context(), &tt.q, &r); err != nil || rowsOfScreen(&r) != tt.want {
				t.Errorf("chunks %t, %s: %s, %v; want %s", chunks, protocol.Words(&tt.q), rowsOfScreen(&r), err, tt.want)
			}
		}
	}
}

func TestOptionsOfBacktestsGroupsAndPreparedScreens(t *testing.T) {
	e := openFilings(t, optionFilings...)
	e.ScreenChunks()
	var r protocol.ScreenResult
	backtest := func(q protocol.Screen, lag int, dates ...string) (got []string) {
		b := protocol.Backtest{Screen: q, Known: protocol.KnownAtDate, Lag: lag}
		b.Columns = []protocol.ScreenColumn{{Of: "revenue"}}
		for _, date := range dates {
			b.Dates = append(b.Dates, day(date))
		}
		if err := e.Backtest(t.Context(), &b, &r, func() error { got = append(got, rowsOfScreen(&r)); return nil }); err != nil {
			t.Fatal(err)
		}
		return got
	}
	for _, tt := range []struct {
		got  []string
		want string
	}{
		{backtest(protocol.Screen{Fresh: "1y", Among: "profit > 0"}, 0, "2020-06-30", "2021-03-01", "2021-05-01"), "1: d=900|1: a=400|2: a=110 c=50"},
		{backtest(protocol.Screen{Fresh: "100d"}, -1, "2021-05-01", "2021-05-02"), "1: c=50|2: a=110 c=50"},
		{backtest(protocol.Screen{ReportTypes: []string{"annual"}, Where: "revenue < 500"}, 0, "2021-02-15", "2021-04-30", "2021-05-01"), "2: a=400|3: a=400|3: a=400"},
	} {
		if got := strings.Join(tt.got, "|"); got != tt.want {
			t.Errorf("the back-test gives %s, want %s", got, tt.want)
		}
	}

	var l protocol.GroupList
	g := protocol.Groups{By: "category", Screen: protocol.Screen{Fresh: "1y", Among: "profit > 0", Columns: []protocol.ScreenColumn{{As: "x", Of: "sum(equity)"}}}}
	if err := e.Groups(t.Context(), &g, &l); err != nil || l.Universe != 2 || l.Columns[0].Numbers[0] != 400 {
		t.Errorf("groups: %+v, %v", l, err)
	}

	p, err := e.PrepareScreen(t.Context(), &protocol.Screen{Where: "x > 0", Among: "x < 350", Columns: []protocol.ScreenColumn{{As: "x", Of: "equity * 1"}}}, &r)
	if err != nil || rowsOfScreen(&r) != "3: a=100 b=200 c=300" {
		t.Fatalf("prepared: %s, %v", rowsOfScreen(&r), err)
	}
	if err := e.ExecuteScreen(t.Context(), p, &protocol.ScreenChange{Numbers: []float64{200, 2, 450}}, &r, nil); err != nil || rowsOfScreen(&r) != "2: b=400" {
		t.Errorf("with new constants: %s, %v", rowsOfScreen(&r), err)
	}
	if err := e.ExecuteScreen(t.Context(), p, &protocol.ScreenChange{Numbers: make([]float64, 4)}, &r, nil); err == nil {
		t.Error("four constants replaced three")
	}
}

func TestExplainNamesTheOptionThatExcludes(t *testing.T) {
	e := openFilings(t, optionFilings...)
	for subject, want := range map[string]string{
		"a": `"" true true true; where: x > 0 false`,
		"b": `"among" false true false; among: profit > 0 true`,
		"d": `"fresh" false true false; fresh: report_date >= date("2020-06-30") true`,
		"e": `"" true false false`,
	} {
		var r protocol.Explanation
		q := protocol.Screen{Where: "x > 0", Among: "profit > 0", Fresh: "1y", Columns: []protocol.ScreenColumn{{As: "x", Of: "equity"}}}
		err := e.Explain(t.Context(), &protocol.Explain{Screen: q, Subject: subject}, &r)
		got := fmt.Sprintf("%q %t %t %t", r.ExcludedBy, r.Member, r.Reported, r.Passes)
		if len(r.Parts) > 0 {
			got += fmt.Sprintf("; %s: %s %t", r.Parts[0].In, r.Parts[0].Value.Name, r.Parts[0].Failed)
		}
		if err != nil || got != want || r.ExcludedBy != "" && r.Parts[len(r.Parts)-1].In != r.ExcludedBy {
			t.Errorf("%s: %s, %v; want %s", subject, got, err, want)
		}
	}
}

func TestInvalidOptionsAreRejected(t *testing.T) {
	e := openMarketWith(t, 300, 1, engine.Options{NoSync: true, ScreenCost: 1_000})
	for want, q := range map[string]protocol.Screen{
		`among: column 1: found "nothing"`:               {Among: "nothing > 0"},
		`among: column 1: found a number, expected a co`: {Among: "indicator_1"},
		`the screen costs`:                               {Among: "indicator_1 > 0", Where: "indicator_2 > 0"},
		`fresh: found "200"`:                             {Fresh: "200"},
		`fresh: found "d"`:                               {Fresh: "d"},
		`fresh: found "-1d"`:                             {Fresh: "-1d"},
		`fresh: found "101y"`:                            {Fresh: "101y"},
	} {
		if err := e.Screen(t.Context(), &q, &protocol.ScreenResult{}); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%v; want %s", err, want)
		}
	}
}
