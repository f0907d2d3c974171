package engine_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// barShards has prices on the days 0 to 9. A has minute bars on day 9, and B on day 5. C has
// versions and several types, and D has one report a day, at 16:00.
func barShards(t *testing.T) *sharded {
	s := layouts["four shards"].open()
	t.Cleanup(func() { s.Close() })
	put := &protocol.Put{Table: "px"}
	add := func(subject string, date, declared int64, typ string) {
		put.Reports = append(put.Reports, protocol.Report{Subject: subject, ReportDate: date, DeclareDate: protocol.At(declared), Type: typ, Values: []float64{1}})
	}
	for day := range 10 {
		date := splitDay(day)
		add("A", date, date, "")
		add("B", date, date, "")
		add("C", date, date, "open")
		add("C", date+60, date+60, "bid")
		add("C", date+60, date+61, "")
		add("C", date+60, date+62, "")
		add("D", date+16*3600, date+16*3600, "")
	}
	add("A", splitDay(9)+60, splitDay(9)+60, "")
	add("B", splitDay(5)+60, splitDay(5)+60, "")
	table := protocol.Table{Name: "px", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "x"}},
		Formulas: []protocol.Formula{{ID: "average", Expression: "mean(x, 2d)"}, {ID: "place", Expression: "rank(mean(x, 5d))"}}}
	subjects := &protocol.PutSubjects{}
	for _, key := range strings.Fields("A B C D") {
		subjects.Subjects = append(subjects.Subjects, protocol.SubjectUpdate{Set: protocol.FieldTopics | protocol.FieldTags,
			Subject: protocol.Subject{Key: key, Topics: []string{"all"}, Tags: []protocol.Tag{{Kind: "g", Text: "1"}}}})
	}
	for _, w := range []*protocol.Write{{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}}, {Subjects: subjects}, {Put: put}} {
		if _, err := s.Apply(w); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func intradayCount(all []protocol.Notice) int {
	if i := slices.IndexFunc(all, func(n protocol.Notice) bool { return n.Code == protocol.NoticeIntraday }); i >= 0 {
		return all[i].Count
	}
	return 0
}

// expectIntraday checks the count of the notice, which for a backtest is the sum over its dates.
func expectIntraday(t *testing.T, s *sharded, q oracletest.Query, want int) {
	t.Helper()
	a, got := oracletest.Ask(s, q, nil), 0
	switch {
	case a.Screen != nil:
		got = intradayCount(a.Screen.Notices)
	case a.Groups != nil:
		got = intradayCount(a.Groups.Notices)
	case a.Result != nil:
		got = intradayCount(a.Result.Notices)
	}
	for _, date := range a.Dates {
		got += intradayCount(date.Notices)
	}
	if a.Err != nil || got != want {
		t.Errorf("%+v: %d subjects, want %d: %v", q, got, want, a.Err)
	}
}

func barScreen(column string, day int) *protocol.Screen {
	return &protocol.Screen{Table: "px", At: protocol.At(splitDay(day+1) - 1), Notices: true, Columns: []protocol.ScreenColumn{{As: "v", Of: column}}}
}

func TestIntradayFollowsTheReachOfWindows(t *testing.T) {
	s := barShards(t)
	for column, want := range map[string]int{
		"x": 0, "sum(x, last 1d)": 1, "sum(x, last 4d)": 1, "sum(x, last 5d)": 2, "mean(x, 4d)": 1, "mean(x, 5d)": 2, "max(x, 1w)": 2,
		"ago(x, 3d)": 1, "ago(mean(x, 2d), 3d)": 2, "cumsum(x)": 2, "streak(x > 0, 1d)": 2, "average": 1, "place": 2, "count(by = average)": 1,
		`of("D", mean(x, 5d))`: 0, `of("B", mean(x, 5d))`: 1,
	} {
		expectIntraday(t, s, barScreen(column, 9), want)
	}
	for column, want := range map[string]int{"cumsum(x)": 0, "ahead(x, 1d)": 0, "ahead(x, 2d)": 1, "ahead(x, 1w)": 2} {
		expectIntraday(t, s, barScreen(column, 3), want)
	}
	q := barScreen("average", 9)
	q.KnownAt = protocol.At(splitDay(9))
	expectIntraday(t, s, q, 0)

	// The remedy leaves one report a day.
	if _, err := s.Apply(&protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveReports, Table: "px", Subjects: []string{"A"},
		Range: protocol.Range{From: protocol.At(splitDay(9) + 1)}}}); err != nil {
		t.Fatal(err)
	}
	expectIntraday(t, s, barScreen("average", 9), 0)
}

func TestWindowsOverSeveralReportsOfADayAreMissing(t *testing.T) {
	s := barShards(t)
	for column, want := range map[string]string{
		"sum(x, last 1d)": "A", "count(x > 0, last 5d)": "A B", "mean(x, 4d)": "A", "max(x, 5d)": "A B", "max(x, 1w)": "A B", "cumsum(x)": "A B",
		"ago(mean(x, 2d), 3d)": "B", "last(x, 9d)": "", "ago(x, 4d)": "", "sum(if(x > 1, x, missing), last 1d)": "A",
	} {
		for _, key := range strings.Fields("A B C D") {
			q := barScreen("x", 9)
			q.Where, q.Subjects = "("+column+") is missing", []string{key}
			a := oracletest.Ask(s, q, nil)
			if a.Err != nil {
				t.Fatal(column, a.Err)
			}
			if got := len(a.Screen.Rows) == 1; got != strings.Contains(want, key) {
				t.Errorf("%s of %s: missing is %t", column, key, got)
			}
		}
	}
}

func TestAllKindsOfQueriesRaiseIntraday(t *testing.T) {
	s, view := barShards(t), protocol.View{Table: "px", IDs: []string{"x", "average"}}
	if err := s.Reopen(); err != nil {
		t.Fatal(err)
	}
	expectIntraday(t, s, &protocol.Screen{Table: "px", Notices: true, Among: "average > 5"}, 1)
	expectIntraday(t, s, &protocol.Screen{Table: "px", Notices: true, Where: "average > 5"}, 1)
	expectIntraday(t, s, &protocol.Screen{Table: "px", Notices: true, Where: "average > 5", Subjects: []string{"C", "D"}}, 0)
	expectIntraday(t, s, &protocol.Groups{Screen: *barScreen("max(average)", 9), By: "category"}, 1)
	expectIntraday(t, s, &protocol.Groups{Screen: *barScreen("count()", 9), By: "average > 0"}, 1)
	expectIntraday(t, s, &protocol.Snapshot{View: view, Topic: "all", Notices: true}, 1)
	expectIntraday(t, s, &protocol.SelectPeriod{View: view, Selection: protocol.Selection{Topic: "all", Kind: "g"}, Notices: true}, 2)
	expectIntraday(t, s, &protocol.Backtest{Screen: protocol.Screen{Table: "px", Notices: true, Where: "average > 0"},
		Dates: []int64{splitDay(3), splitDay(6), splitDay(8)}, Known: protocol.KnownAtDate}, 1)

	var batch protocol.PanelBatch
	panel, got := panelOf("average"), 0
	panel.Notices = true
	err := s.next().Panel(panel, &batch, func() error {
		got += intradayCount(batch.Notices)
		return nil
	})
	if err != nil || got != 2 {
		t.Errorf("a panel: %d subjects, want 2: %v", got, err)
	}
}
