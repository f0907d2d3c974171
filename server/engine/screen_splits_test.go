package engine_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// eachSplitMarket runs a test on two subjects that earn 6 a share in every quarter of 2023. A
// splits 2:1 on 1 June and 3:1 on 1 February 2024, and so files smaller numbers; B never splits.
func eachSplitMarket(t *testing.T, test func(l ledger)) {
	tables := []protocol.Table{
		{Number: 2, Name: "px", Cadence: protocol.CadenceDay, Overdue: sparsePrices, Splits: "px.split",
			Indicators: []protocol.Indicator{{ID: "close", PerShare: true}, {ID: "split"}}},
		{Number: 3, Name: "f", Splits: "px.split", Indicators: []protocol.Indicator{
			{ID: "eps", Kind: protocol.MeasureFlow, PerShare: true}, {ID: "profit", Kind: protocol.MeasureFlow}}},
	}
	eachLedger(t, tables, func(l ledger) {
		l.put("f", "A 2023-03-31/2023-05-01 6 60", "A 2023-06-30/2023-08-01 3 60", "A 2023-09-30 3 60", "A 2023-12-31/2024-02-01 1 60",
			"B 2023-03-31 6 60", "B 2023-06-30 6 60", "B 2023-09-30 6 60", "B 2023-12-31 6 60")
		l.put("px", "A 2023-05-31 120 -", "A 2023-06-01 60 2", "A 2024-01-31 60 1", "A 2024-02-01 20 3", "A 2024-02-02 20 -",
			"B 2023-05-31 120 0", "B 2023-06-01 120 -2", "B 2024-01-31 120 1", "B 2024-02-01 120 -", "B 2024-02-02 120 -")
		test(l)
	})
}

func TestPerShareValuesFollowSplits(t *testing.T) {
	eachSplitMarket(t, func(l ledger) {
		for _, test := range []struct{ table, at, known, of, want string }{
			{"f", "2023-05-31", "", "eps", "6 6"},
			{"f", "2023-06-01", "", "eps", "3 6"},
			{"f", "2023-06-01", "", "profit", "60 60"},
			{"f", "2023-06-01", "2023-05-31", "eps", "6 6"},
			{"f", "", "2024-01-31", "eps", "3 6"},
			{"f", "2024-02-02", "", "eps", "1 6"}, // declared on the ex-date, and so after the split
			{"f", "", "", "ttm(eps)", "4 24"},
			{"f", "", "", "qoq(eps)", "0 0"},
			{"f", "", "", "ago(sq(eps), 3q)", "1 6"},
			{"f", "", "", "sum(eps, 4q)", "4 24"},
			{"f", "2023-12-30", "", "sum(eps, 3q)", "9 18"},
			{"px", "2023-06-01", "", "f.eps", "3 -"}, // B's quarter has no declare date, and is 62 days old.
			{"px", "2023-06-01", "2023-06-29", "f.eps", "3 6"},
			{"px", "2023-06-01", "2023-06-29", "f.eps within 70d", "3 6"},
			{"px", "2023-06-01", "", "f.eps within 10d", "- -"},
			{"px", "", "", "close / ttm(f.eps)", "5 5"},
			{"px", "", "", "max(close, 5d)", "20 120"},
			{"px", "2024-01-31", "", "max(close, 3d)", "60 120"},
			{"px", "", "", "mean(close / f.eps, 5d)", "20 20"},
			{"px", "", "", `of("A", ago(close, 4d))`, "20 20"},
			{"px", "", "", "sum(split, 5d, 1)", "6 -1"},
		} {
			l.expect(protocol.Screen{Table: test.table, At: l.instant(test.at), KnownAt: l.instant(test.known)}, test.of, test.want)
		}

		b := protocol.Backtest{Screen: protocol.Screen{Table: "f", Where: "eps = 3"}, Known: protocol.KnownAtDate}
		for _, day := range []string{"2023-05-31", "2023-06-01", "2024-01-31", "2024-02-01"} {
			b.Dates = append(b.Dates, l.instant(day).Seconds)
		}
		var r protocol.ScreenResult
		var totals []int
		err := l.Backtest(l.t.Context(), &b, &r, func() error { totals = append(totals, r.Total); return nil })
		if err != nil || fmt.Sprint(totals) != "[0 1 1 0]" {
			l.t.Errorf("the back-test finds %v, %v", totals, err)
		}

		var why protocol.Explanation
		if err := l.Explain(l.t.Context(), &protocol.Explain{Subject: "A", Screen: protocol.Screen{Table: "f", Where: "ttm(eps) = 4"}}, &why); err != nil {
			l.t.Fatal(err)
		}
		inputs := ""
		for _, part := range why.Parts[2:] {
			inputs += textOfColumn(&part.Value)
		}
		if !why.Passes || inputs != "1111---" {
			l.t.Errorf("explain shows the inputs %s; passes: %t", inputs, why.Passes)
		}

		var ranking protocol.Result
		q := protocol.Snapshot{Topic: marketTopic, Where: "eps = 3", Timestamp: l.instant("2023-06-01"), View: protocol.View{Table: "f", IDs: []string{"eps"}}}
		apply(l.t, l.Engine, &protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{
			{Subject: protocol.Subject{Key: "A", Topics: []string{marketTopic}}, Set: protocol.FieldTopics}}}})
		if err := l.Query(&q, &ranking); err != nil || fmt.Sprint(ranking.Column(0)) != "[6]" {
			l.t.Errorf("a ranking must filter by the adjusted value and show the stored one: %+v, %v", ranking, err)
		}
	})
}

func TestCachesFollowTheSplitTable(t *testing.T) {
	eachSplitMarket(t, func(l ledger) {
		now := time.Unix(l.instant("2024-03-01").Seconds, 0)
		l.SetClock(func() time.Time { return now })
		check := func(eps, ttm, largest string) {
			l.t.Helper()
			q := protocol.Screen{Table: "f"}
			l.expect(q, "eps", eps)
			l.expect(q, "ttm(eps)", ttm)
			l.expect(q, "max(eps)", largest+" "+largest)
			l.expect(q, `of("B", eps)`, largest+" "+largest)
		}
		check("1 6", "4 24", "6")
		l.put("px", "B 2024-02-15 60 2", "B 2024-02-15//other 60 2", "B 2024-02-16 60 5", "B 2024-02-16/2024-02-17/other 60 1",
			"B 2024-03-02 40 1.5")
		check("1 3", "4 12", "3")
		now = now.AddDate(0, 0, 1) // the announced split takes effect
		check("1 2", "4 8", "2")
		l.put("px", "B 2024-03-02/2024-03-03 60 -") // and is withdrawn
		check("1 3", "4 12", "3")
		apply(l.t, l.Engine, &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveReports, Table: "px", Subjects: []string{"B"}}})
		check("1 6", "4 24", "6")
		apply(l.t, l.Engine, &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "f", Splits: "none"}}}})
		check("1 6", "13 24", "6")
	})
}

func TestShareCountsFollowSplits(t *testing.T) {
	eachSplitMarket(t, func(l ledger) {
		flag := func(in protocol.Indicator) {
			in.ID = "profit"
			apply(l.t, l.Engine, &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "f", Indicators: []protocol.Indicator{in},
				Formulas: []protocol.Formula{{ID: "twice", Expression: "2 * profit"}}}}}})
		}
		now, before, after := protocol.Screen{Table: "f"}, protocol.Screen{Table: "f", At: l.instant("2023-05-31")}, protocol.Screen{Table: "f", At: l.instant("2023-06-01")}
		l.expect(after, "profit", "60 60")
		flag(protocol.Indicator{Shares: true})
		l.expect(after, "profit", "120 60")
		l.expect(before, "profit * px.close", "7200 7200")
		l.expect(after, "profit * px.close", "7200 7200")
		l.expect(now, "ttm(profit)", "780 240")
		l.expect(now, "sum(profit, 4q)", "780 240")
		l.expect(now, "ago(sq(profit), 3q)", "360 60")
		var r protocol.ScreenResult
		if err := l.Screen(l.t.Context(), new(l.knownOn("f", "2023-05-31", "ahead(profit, 1q)")), &r); err != nil || textOfColumn(&r.Columns[0]) != "30 60" {
			l.t.Errorf("ahead: %v, %v", r.Columns, err)
		}
		l.expect(now, "twice", "120 120")
		l.put("px", "B 2024-02-15 240 0.5")
		l.expect(now, "twice", "120 60")
		flag(protocol.Indicator{PerShare: true})
		l.expect(after, "profit", "30 60")
		flag(protocol.Indicator{Shares: true})
		l.expect(after, "profit", "120 60")
		flag(protocol.Indicator{NotShares: true})
		l.expect(after, "profit", "60 60")
	})
}
