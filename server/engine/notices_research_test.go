package engine_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// research is a market on shards and on a full copy, which must give the same notices.
type research struct {
	*sharded
	t *testing.T
}

func openResearch(t *testing.T) research {
	r := research{layout{shards: 3, split: allSplit, chunks: true}.open(), t}
	t.Cleanup(func() { r.Close() })
	x := []protocol.Indicator{{ID: "x"}}
	r.write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{
		{Name: "px", Cadence: protocol.CadenceDay, Indicators: x},
		{Name: "late", Cadence: protocol.CadenceDay, Indicators: x, Formulas: []protocol.Formula{{ID: "standing", Expression: "mean(pct(x), 2d)"}}},
		{Name: "ny", Cadence: protocol.CadenceDay, MarketZone: "America/New_York", Indicators: x},
		{Name: "fin", Indicators: []protocol.Indicator{{ID: "x", Kind: protocol.MeasureYTD}},
			Formulas: []protocol.Formula{{ID: "place", Expression: "rank(sum(x, 4q))"}}},
	}}})
	return r
}

func (r research) write(w *protocol.Write) {
	r.t.Helper()
	if _, err := r.Apply(w); err != nil {
		r.t.Fatal(err)
	}
}

// put writes a report that is declared some days later; a negative lag is no declare date.
func (r research) put(table, subject, date string, lag int64, x float64) {
	report := protocol.Report{Subject: subject, ReportDate: protocol.DayStart(day(date)), Values: []float64{x}}
	if lag >= 0 {
		report.DeclareDate = protocol.At(report.ReportDate + lag*protocol.SecondsPerDay)
	}
	r.write(&protocol.Write{Put: &protocol.Put{Table: table, Reports: []protocol.Report{report}}})
}

func endsOf(days ...string) (ends []int64) {
	for _, d := range days {
		ends = append(ends, protocol.DayStart(day(d))+protocol.SecondsPerDay-1)
	}
	return ends
}

// panel returns the values of a column, and the messages by code.
func (r research) panel(q protocol.Panel, table, column string) (string, map[string]string) {
	r.t.Helper()
	q.Table, q.Columns, q.Notices = table, []protocol.ScreenColumn{{As: "v", Of: column}}, true
	var whole, split protocol.PanelBatch
	var values []float64
	err := r.twin.Panel(&q, &whole, func() error {
		values = append(values, whole.Columns[0].Numbers...)
		return nil
	})
	if err == nil {
		err = r.next().Panel(&q, &split, func() error { return nil })
	}
	return fmt.Sprint(values), r.messages(whole.Notices, split.Notices, err)
}

func (r research) messages(whole, split []protocol.Notice, err error) map[string]string {
	r.t.Helper()
	byCode := map[string]string{}
	for _, n := range whole {
		byCode[n.Code] = n.Message
	}
	if err != nil || !slices.Equal(whole, split) || len(byCode) != len(whole) {
		r.t.Fatalf("%v; one node has %v, and shards have %v", err, whole, split)
	}
	return byCode
}

// expect checks the values of a panel, and a part of one notice; "" = there is none of that code.
func (r research) expect(q protocol.Panel, table, column, values, code, text string) {
	r.t.Helper()
	got, notices := r.panel(q, table, column)
	if got != values || !strings.Contains(notices[code], text) || text == "" && notices[code] != "" {
		r.t.Errorf("%s: %s with %q, want %s with %q", column, got, notices, values, text)
	}
}

func TestAPanelHasTheNoticesOfAllItsScreens(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(6) {
		r, rnd := openResearch(t), rand.New(rand.NewPCG(seed, 1))
		for _, table := range []string{"px", "fin"} {
			put := &protocol.Put{Table: table}
			for range 30 {
				date := time.Date(2020, time.Month(4+3*rnd.IntN(8)), 0, 0, 0, 0, 0, time.UTC).Unix()
				report := protocol.Report{Subject: marketKey(rnd.IntN(4)), ReportDate: date, Type: []string{"a", "b"}[rnd.IntN(9)/8], Values: []float64{1}}
				if rnd.IntN(9) > 0 {
					report.DeclareDate = protocol.At(date + rnd.Int64N(120)*protocol.SecondsPerDay)
				}
				put.Reports = append(put.Reports, report)
			}
			r.write(&protocol.Write{Put: put})
		}
		for _, column := range []string{"pct(x) + sum(x, 2d)", "pct(sq(fin.x))", "pct(ttm(fin.x))"} {
			var q protocol.Panel
			dates := map[string]int{}
			for i := range int64(100) {
				at := protocol.At(endsOf("2020-03-01")[0] + 7*i*protocol.SecondsPerDay)
				var result protocol.ScreenResult
				screen := protocol.Screen{Table: "px", At: at, KnownAt: at, Notices: true, Columns: []protocol.ScreenColumn{{As: "v", Of: column}}}
				if err := r.twin.Screen(&screen, &result); err != nil {
					t.Fatal(err)
				}
				for _, n := range result.Notices {
					dates[n.Code]++
				}
				q.Dates = append(q.Dates, at.Seconds)
			}
			_, got := r.panel(q, "px", column)
			for code, n := range dates {
				if seen[code] = true; len(got) != len(dates) || !strings.HasPrefix(got[code], fmt.Sprintf("at %d of 100 dates", n)) {
					t.Errorf("seed %d, %s: the screens have %v, and the panel has %q", seed, column, dates, got)
				}
			}
		}
	}
	if len(seen) < 2 {
		t.Errorf("only these notices occur: %v", slices.Collect(maps.Keys(seen)))
	}
}

func TestAPanelNoticesEmptyDatesButAJoinMayLeaveOutRows(t *testing.T) {
	r := openResearch(t)
	r.put("px", "A", "2024-01-05", -1, 1)
	r.put("px", "A", "2024-01-08", -1, 2)
	q := protocol.Panel{Screen: protocol.Screen{Fresh: "0d"}, Dates: endsOf("2024-01-06", "2024-01-08")}
	r.expect(q, "px", "x", "[2]", protocol.NoticeStale, "on 1 of 2 dates")
	q.Dates, q.RowTimes, q.RowSubjects = nil, q.Dates, []string{"A", "A"}
	r.expect(q, "px", "x", "[NaN 2]", protocol.NoticeStale, "")
	q.RowTimes = endsOf("2024-02-01", "2024-01-08")
	r.expect(q, "px", "x", "[NaN 2]", protocol.NoticeStale, "after 2024-01-08")
}

func TestRemediesOfLateRanksWork(t *testing.T) {
	r := openResearch(t)
	for d := 1; d <= 5; d++ {
		for x, subject := range []string{"A", "B"} {
			r.put("late", subject, fmt.Sprint("2024-01-0", d), 1, float64(x))
			r.put("px", subject, fmt.Sprint("2024-01-0", d+1), 0, float64(x))
		}
	}
	r.put("px", "A", "2024-01-05", 2, 0) // a restatement is not late
	q := protocol.Panel{Screen: protocol.Screen{Fresh: "5d"}, Dates: endsOf("2024-01-08", "2024-03-01")}
	r.expect(q, "late", "mean(pct(x), 3d)", "[NaN NaN]", protocol.NoticeLateRanks, `"A" on 2024-01-05`)
	r.expect(q, "late", "standing", "[NaN NaN]", protocol.NoticeLateRanks, "rank outside")
	r.expect(q, "late", "pct(mean(x, 3d))", "[0 1]", protocol.NoticeLateRanks, "")
	r.expect(q, "px", "mean(pct(x), 3d)", "[0 1]", protocol.NoticeLateRanks, "")
}

func TestARankingByDayCountsOnlyTheLateRanksOfItsRows(t *testing.T) {
	r := openResearch(t)
	r.write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{
		{Name: "px", Formulas: []protocol.Formula{{ID: "standing", Expression: "mean(pct(late.x), 2d)"}}}}}})
	// Each subject's report of 2 January is late. Only A has a row whose window reaches it.
	for subject, days := range map[string][]int{"A": {4, 5}, "B": {3, 5}, "C": {3, 5}, "D": nil, "E": nil, "F": nil} {
		r.put("late", subject, "2024-01-02", 1, 1)
		for _, d := range days {
			r.put("late", subject, fmt.Sprint("2024-01-0", d), 0, 1)
			r.put("px", subject, fmt.Sprint("2024-01-0", d), 0, 1)
		}
		member := protocol.Subject{Key: subject, Topics: []string{"all"}, Tags: []protocol.Tag{{Kind: "g", Text: "x"}}}
		r.write(&protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{{Subject: member, Set: protocol.FieldTopics | protocol.FieldTags}}}})
	}
	var result protocol.Result
	err := r.Query(&protocol.SelectPeriod{View: protocol.View{Table: "px", IDs: []string{"standing"}}, Selection: protocol.Selection{Topic: "all", Kind: "g"},
		Range: protocol.Range{From: protocol.At(protocol.DayStart(day("2024-01-04")))}, Notices: true}, &result)
	at := slices.IndexFunc(result.Notices, func(n protocol.Notice) bool { return n.Code == protocol.NoticeLateRanks })
	if err != nil || at < 0 || result.Notices[at].Count != 1 {
		t.Errorf("%v, %v; want late_ranks of one subject", result.Notices, err)
	}
}

func TestAJoinAtATimeOfDaySeesOnlyFinishedDays(t *testing.T) {
	r := openResearch(t)
	r.put("ny", "A", "2024-01-02", -1, 2)
	r.put("ny", "A", "2024-01-03", -1, 3)
	r.put("ny", "A", "2024-01-04", -1, 4)
	// In New York, these hours after the end of 3 January in UTC are 20:00 on that day, and 09:00
	// on the next.
	for hours, want := range map[int64]string{0: "[3 4]", 1: "[2 4]", 14: "[3 4]"} {
		q := protocol.Panel{Known: protocol.KnownAtDate, RowSubjects: []string{"A", "A"}, RowTimes: endsOf("2024-01-03", "2024-01-06")}
		q.RowTimes[0] += hours * 3600
		for _, column := range []string{"x", `of("A", x)`} {
			if got, notices := r.panel(q, "ny", column); got != want || len(notices) > 0 {
				t.Errorf("%s after %d hours: %s with %v, want %s", column, hours, got, notices, want)
			}
		}
	}
}

func BenchmarkPanelNotices(b *testing.B) {
	e := &target{Engine: openDaily(b, 1_400, 500, false, engine.Options{})}
	for name, q := range map[string]*protocol.Panel{
		"windows": panelOf("close / mean(close, 60d)"), "ranks": panelOf("mean(pct(close), 5d)"), "filings": panelOf("pct(close / ttm(fin.rev))"),
	} {
		for _, q.Notices = range []bool{false, true} {
			q.Fresh = "0d"
			b.Run(fmt.Sprintf("%s/notices=%t", name, q.Notices), func(b *testing.B) {
				for b.Loop() {
					if err := e.Panel(q, new(protocol.PanelBatch), func() error { return nil }); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}

// A node that restarts may give its tables other slots than they have on the other shards.
func TestNoticesOfAPanelDoNotDependOnSlots(t *testing.T) {
	r := openResearch(t)
	for i, name := range []string{"ended", "recent"} {
		table := protocol.Table{Name: name, Number: uint32(20 - i), Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "x"}}}
		r.write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}})
	}
	for i := range 9 {
		r.put("ended", marketKey(i), "2020-01-02", 0, 1)
		r.put("recent", marketKey(i), "2024-01-02", 0, 1)
	}
	r.shares[0].CloseShards()
	if err := r.shares[0].Reopen(); err != nil {
		t.Fatal(err)
	}
	r.link()
	q := protocol.Panel{Dates: endsOf("2024-01-02")}
	q.Fresh = "5d"
	for range r.shares {
		if _, notices := r.panel(q, "ended", "x + recent.x"); !strings.Contains(fmt.Sprint(notices), "2020-01-02") {
			t.Errorf("no notice names the last day of the table: %q", notices)
		}
	}
}
