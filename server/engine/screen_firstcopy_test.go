package engine_test

import (
	"fmt"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// eachFirstCopy runs a test on numbers without dates that were first copied on 1 September.
// A splits 10:1 before that day and 2:1 after it, B never splits, and C has real dates around 1900.
func eachFirstCopy(t *testing.T, test func(l ledger)) {
	tables := []protocol.Table{
		{Number: 2, Name: "px", Cadence: protocol.CadenceDay, Overdue: sparsePrices, Splits: "px.split",
			Indicators: []protocol.Indicator{{ID: "close", PerShare: true}, {ID: "split"}}},
		{Number: 3, Name: "s", Cadence: protocol.CadenceDay, Splits: "px.split", Indicators: []protocol.Indicator{
			{ID: "shares", Shares: true}, {ID: "eps", PerShare: true}, {ID: "staff"}}},
	}
	eachLedger(t, tables, func(l ledger) {
		l.put("s", "A 1900-01-01 1000 4 7", "A 2024-09-01 1000 4 7", "B 1900-01-01 50 1 7", "B 2024-09-01 50 1 7",
			"C 1899-01-01 5 20 7", "C 1900-01-01 5 20 7", "C 2024-09-01 50 2 7")
		l.put("px", "A 2024-05-31 400 -", "A 2024-06-03 40 10", "A 2024-08-30 40 -", "A 2024-10-01 20 2",
			"B 2024-05-31 1 -", "B 2024-06-03 1 -", "B 2024-08-30 1 -", "B 2024-10-01 1 -",
			"C 2024-05-31 10 -", "C 2024-06-03 1 10", "C 2024-08-30 1 -", "C 2024-10-01 1 -")
		test(l)
	})
}

func TestAFirstCopyCountsTheSharesOfItsDay(t *testing.T) {
	eachFirstCopy(t, func(l ledger) {
		for _, test := range []struct{ table, at, of, want string }{
			{"px", "2024-05-31", "s.shares", "100 50 5"},
			{"px", "2024-06-03", "s.shares", "1000 50 50"},
			{"px", "2024-08-30", "s.shares", "1000 50 50"},
			{"px", "2024-09-01", "s.shares", "1000 50 50"},
			{"px", "2024-10-01", "s.shares", "2000 50 50"},
			{"px", "2024-05-31", "s.eps", "40 1 20"},
			{"px", "2024-08-30", "s.eps", "4 1 2"},
			{"px", "2024-05-31", "s.staff", "7 7 7"},
			{"s", "2024-05-31", "shares", "100 50 5"},
			{"s", "2024-08-30", "shares", "1000 50 50"},
			{"s", "2024-10-01", "cumsum(if(year = 1900, shares, missing))", "2000 50 50"},
			{"s", "2024-10-01", "cumsum(shares)", "4000 100 150"},
			{"px", "2024-10-01", "max(close * s.shares, 4d)", "40000 50 50"},
			{"px", "2024-10-01", "min(close * s.shares, 4d)", "40000 50 50"},
			{"px", "2024-05-31", `of("A", s.shares)`, "100 100 100"},
		} {
			at := l.instant(test.at)
			l.expect(protocol.Screen{Table: test.table, At: at}, test.of, test.want)
			l.expect(protocol.Screen{Table: test.table, At: at, KnownAt: at}, test.of, test.want)
		}

		var r protocol.ScreenResult
		q := protocol.Screen{Table: "px", At: l.instant("2024-05-31"), Where: `subject = "A"`, Limit: 1,
			Columns: []protocol.ScreenColumn{{As: "next", Of: "ahead(s.shares + 0 * close, 3d)"}}}
		if err := l.Screen(l.t.Context(), &q, &r); err != nil || textOfColumn(&r.Columns[len(r.Columns)-1]) != "100" {
			l.t.Errorf("ahead must count the shares of the query's day: %+v, %v", r.Columns, err)
		}

		b := protocol.Backtest{Screen: protocol.Screen{Table: "px", Where: "close * s.shares = 40000"}, Known: protocol.KnownAtDate}
		for _, day := range []string{"2024-05-31", "2024-06-03", "2024-08-30", "2024-10-01"} {
			b.Dates = append(b.Dates, l.instant(day).Seconds)
		}
		var totals []int
		err := l.Backtest(l.t.Context(), &b, &r, func() error { totals = append(totals, r.Total); return nil })
		if err != nil || fmt.Sprint(totals) != "[1 1 1 1]" {
			l.t.Errorf("the backtest finds %v, %v", totals, err)
		}
	})
}

func TestCachesOfAFirstCopyFollowLaterSplits(t *testing.T) {
	eachFirstCopy(t, func(l ledger) {
		q := protocol.Screen{Table: "px", At: l.instant("2024-05-31")}
		check := func(shares, largest string) {
			l.t.Helper()
			l.expect(q, "s.shares", shares)
			l.expect(q, "last(s.shares, 1d)", shares)
			l.expect(q, "max(s.shares)", largest+" "+largest+" "+largest)
		}
		check("100 50 5", "100")
		l.put("px", "A 2024-07-01 10 4")
		check("25 50 5", "50")
		l.put("px", "A 2024-08-30 10 0.1", "A 2024-10-02 10 3")
		check("250 50 5", "250")
	})
}
