package engine_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var knownThenTables = []protocol.Table{
	{Name: "px", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "x"}}},
	{Name: "events", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "x"}}},
	{Name: "macro", Cadence: protocol.CadenceMonth, Indicators: []protocol.Indicator{{ID: "x"}}},
	{Name: "finance", Series: "quarter:3m, annual:12m", DefaultReportType: "quarter", Splits: "events.x", Amendments: protocol.AmendmentsMerge,
		Indicators: []protocol.Indicator{{ID: "x", PerShare: true}, {ID: "flow", Kind: protocol.MeasureFlow, PerShare: true}}},
}

var knownThenFormulas = []string{"x / finance.x", "ttm(finance.flow)", "yoy(finance.flow)", "fy(finance.flow)", "finance.x within 120d", "rank(x * finance.x)",
	`of("a", finance.x)`, "mean(px.x / finance.x, 3d, 1)", "sum(events.x, last 1y)", "macro.x + px.x", "ago(macro.x, 1m)", "px.f5"}

var knownThenKeys = []string{"a", "b", "c", "d"}

func monthEnd(month int) int64 {
	return time.Date(2022, time.Month(month+1), 0, 0, 0, 0, 0, time.UTC).Unix()
}

// drawReport draws a report of a month, which is declared after a time.
func drawReport(t *rapid.T, table, key string, month int, after int64) protocol.Report {
	r := protocol.Report{Subject: key, ReportDate: monthEnd(month), Values: []float64{float64(rapid.IntRange(1, 9).Draw(t, "value"))}}
	if table == "finance" {
		r.ReportDate, r.Type = monthEnd(month/3*3), rapid.SampledFrom([]string{"quarter", "quarter", "quarter", "annual"}).Draw(t, "type")
		r.Values = append(r.Values, r.Values[0])
	}
	r.DeclareDate = protocol.At(max(r.ReportDate, after) + 1 + rapid.Int64Range(0, 70).Draw(t, "delay")*protocol.SecondsPerDay)
	return r
}

func loadKnownThen(t *rapid.T, target oracletest.Target) {
	subjects, formulas := &protocol.PutSubjects{}, &protocol.PutTables{}
	writes := []*protocol.Write{{Tables: &protocol.PutTables{Tables: knownThenTables}}, {Subjects: subjects}, {Tables: formulas}}
	for _, key := range knownThenKeys {
		subjects.Subjects = append(subjects.Subjects, protocol.SubjectUpdate{Set: protocol.FieldTopics | protocol.FieldTags,
			Subject: protocol.Subject{Key: key, Topics: []string{"all"}, Tags: []protocol.Tag{{Kind: "g", Text: "1"}}}})
	}
	for _, table := range knownThenTables {
		defined, put := protocol.Table{Name: table.Name}, &protocol.Put{Table: table.Name}
		for i, text := range knownThenFormulas {
			defined.Formulas = append(defined.Formulas, protocol.Formula{ID: fmt.Sprint("f", i), Expression: text})
		}
		for month := 3; month <= 24; month += map[string]int{"px": 1, "macro": 1, "finance": 3, "events": 8}[table.Name] {
			for _, key := range knownThenKeys[:3] {
				put.Reports = append(put.Reports, drawReport(t, table.Name, key, month, 0))
			}
		}
		formulas.Tables, writes = append(formulas.Tables, defined), append(writes, &protocol.Write{Put: put})
	}
	for _, w := range writes {
		if _, err := target.Apply(w); err != nil {
			t.Fatal(err)
		}
	}
}

// readsAsKnownOn returns a query of each kind whose values are those known at the end of a day.
// With history, that includes the rows up to that day without known_at.
func readsAsKnownOn(table string, end int64, history bool) []oracletest.Query {
	v := protocol.View{Table: table, IDs: []string{"x"}, KnownAt: protocol.At(end), With: protocol.WithReports}
	screen := protocol.Screen{Table: table, KnownAt: v.KnownAt, Sort: []protocol.ScreenKey{{Of: "f0"}}}
	for i, text := range knownThenFormulas {
		v.IDs = append(v.IDs, fmt.Sprint("f", i))
		screen.Columns = append(screen.Columns, protocol.ScreenColumn{As: fmt.Sprint("c", i), Of: text})
	}
	all, ranking, until := protocol.Selection{Topic: "all", Kind: "g"}, protocol.Ranking{Field: "f0"}, protocol.Range{To: protocol.At(end)}
	rows := func(v protocol.View) []oracletest.Query {
		return []oracletest.Query{
			&protocol.Period{View: v, Subjects: knownThenKeys, Range: until},
			&protocol.Recent{View: v, Subjects: knownThenKeys, Periods: []int64{protocol.DayStart(end), monthEnd(12)}},
			&protocol.SelectPeriod{View: v, Selection: all, Range: until, Ranking: ranking},
		}
	}
	atDates := screen
	atDates.KnownAt = protocol.Instant{}
	reads := append(rows(v), &screen, &protocol.Explain{Screen: screen, Subject: "b"},
		&protocol.Snapshot{View: v, Topic: "all", Ranking: ranking}, &protocol.SelectSnapshot{View: v, Selection: all, Ranking: ranking},
		&protocol.Snapshot{View: v, Subjects: knownThenKeys, Timestamp: v.KnownAt, Where: "finance.x > 1"},
		&protocol.Groups{Screen: protocol.Screen{Table: table, KnownAt: v.KnownAt, Columns: []protocol.ScreenColumn{{As: "s", Of: "sum(f1)"}}}, By: "f0 > 1"},
		&protocol.Backtest{Screen: atDates, Dates: []int64{monthEnd(12), end}, Known: protocol.KnownAtDate})
	if v.KnownAt = (protocol.Instant{}); history {
		reads = append(reads, rows(v)...)
	}
	return reads
}

// On every read path, a report that is declared after a day changes no value as known on that day.
func TestLaterDeclarationsChangeNothingAsKnownThen(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		l := drawFrom(t, "layout", layouts)
		l.racing = true // the comparison is with an earlier result, not with a twin
		s := l.open()
		defer s.Close()
		loadKnownThen(t, s)
		month, names := rapid.IntRange(13, 24).Draw(t, "month"), []string{"finance", "px", "macro", "events"}
		end := monthEnd(month) + protocol.SecondsPerDay - 1
		read, written := rapid.SampledFrom([]string{"px", "macro", "finance"}).Draw(t, "read"), rapid.SampledFrom(names).Draw(t, "written")
		reads := readsAsKnownOn(read, end, read != "finance" && read != written)
		var before []string
		for _, q := range reads {
			before = append(before, valuesOf(t, s, q))
		}
		late := &protocol.Put{Table: written}
		for _, key := range knownThenKeys {
			late.Reports = append(late.Reports, drawReport(t, written, key, month-rapid.IntRange(-1, 12).Draw(t, "months ago"), end))
		}
		if _, err := s.Apply(&protocol.Write{Put: late}); err != nil {
			t.Fatal(err)
		}
		for i, q := range reads {
			if after := valuesOf(t, s, q); after != before[i] {
				t.Fatalf("%s changed from\n%s\nto\n%s", oracletest.Describe(q), before[i], after)
			}
		}
	})
}

// valuesOf returns a result as text, without its index.
func valuesOf(t *rapid.T, s *sharded, q oracletest.Query) string {
	var b strings.Builder
	var page protocol.ScreenResult
	var err error
	show := func(m protocol.Message, failure error) { fmt.Fprintf(&b, "%q", m.AppendTo(nil)); err = failure }
	switch q := q.(type) {
	case *protocol.Screen:
		show(&page, s.Screen(q, &page))
	case *protocol.Backtest:
		err = s.Backtest(q, &page, func() error { show(&page, nil); return nil })
	case *protocol.Explain:
		r := new(protocol.Explanation)
		show(r, s.Explain(q, r))
	case *protocol.Groups:
		r := new(protocol.GroupList)
		show(r, s.Groups(q, r))
	case protocol.Query:
		var r protocol.Result
		err = s.Query(q, &r)
		for i, subject := range r.Subjects {
			fmt.Fprintln(&b, subject.Key, r.Heads[i])
		}
		fmt.Fprint(&b, r.Values)
	}
	if err != nil || b.Len() == 0 {
		t.Fatalf("%s: %v", oracletest.Describe(q), err)
	}
	return b.String()
}
