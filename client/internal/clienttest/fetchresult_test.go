package clienttest_test

import (
	"slices"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestDaysFindLocalMidnightsInEveryZone(t *testing.T) {
	type row struct {
		Subject                 string
		ReportDate, DeclareDate time.Time
		NetProfit               float64
	}
	c := exampleClient(t)
	for _, offset := range []int{-12, -5, 0, 8, 14} {
		day := time.Date(2023, 12, 31, 0, 0, 0, 0, time.FixedZone("", offset*3600))
		before, after, key := day.AddDate(0, 0, -1), day.AddDate(0, 0, 1), day.Format("zone-07")
		if _, err := client.PutStructs(t.Context(), c, "finance", []row{{key, before, before, 1}, {key, day, day, 2}, {key, after, after, 3}}); err != nil {
			t.Fatal(err)
		}
		for _, at := range []time.Time{day, after.Add(-time.Second)} {
			keys, end := []string{key}, client.EndOfDay(at)
			for _, q := range []protocol.Fetchable{
				&protocol.Snapshot{Subjects: keys, Timestamp: end}, &protocol.Snapshot{Subjects: keys, View: protocol.View{KnownAt: end}},
				&protocol.Period{Subjects: keys, Range: protocol.Range{From: client.OnDay(at), To: end}}, &protocol.Screen{Subjects: keys, At: end},
			} {
				if rows, err := client.Fetch[row](t.Context(), c, q); err != nil || len(rows) != 1 || rows[0].NetProfit != 2 {
					t.Errorf("%T at %v: %v, %v", q, at, rows, err)
				}
			}
		}
	}
}

func TestFetchResultHasTotalsAndNotices(t *testing.T) {
	type row struct{ OperatingIncome, NetProfit *float64 }
	c, keys := exampleClient(t), []string{"33:300033", "33:300059"}
	yearEnd := client.EndOfDay(time.Date(2022, 12, 31, 0, 0, 0, 0, time.UTC))
	second := protocol.SavedScreen{Name: "second", Screen: protocol.Screen{Offset: 1, Columns: []protocol.ScreenColumn{{Of: "operating_income"}, {Of: "net_profit"}}}}
	index, err := c.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{{Name: "finance", Screens: []protocol.SavedScreen{second}}}})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []struct {
		query           protocol.Fetchable
		rows, total     int
		more, lookAhead bool
	}{
		{&protocol.Screen{At: yearEnd, KnownAt: protocol.At(protocol.MaxTime), Limit: 1}, 1, 2, true, false},
		{&protocol.Screen{At: yearEnd}, 1, 1, false, false},
		{&protocol.Screen{Offset: 1}, 1, 2, false, false},
		{&protocol.Screen{Saved: "second"}, 1, 2, false, false},
		{&protocol.Snapshot{Subjects: keys, Timestamp: yearEnd, Ranking: protocol.Ranking{Limit: 1}}, 1, -1, true, true},
		{&protocol.Snapshot{Subjects: keys}, 2, -1, false, false},
		{&protocol.Period{Subjects: keys}, 3, 3, false, false},
		{&protocol.Search{Limit: 1}, 2, 2, true, false},
	} {
		sent := want.query.AppendTo(nil)
		got, err := client.FetchResult[row](t.Context(), c, want.query)
		lookAhead := slices.ContainsFunc(got.Notices, func(n protocol.Notice) bool { return n.Code == protocol.NoticeLookAhead })
		if err != nil || len(got.Rows) != want.rows || got.Total != want.total || got.More != want.more || lookAhead != want.lookAhead || got.Applied != index {
			t.Errorf("%+v: %+v, %v", want.query, got, err)
		}
		if !slices.Equal(sent, want.query.AppendTo(nil)) {
			t.Errorf("the query has changed: %+v", want.query)
		}
	}
}
