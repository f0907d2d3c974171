package engine_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// sparsePrices is the setting overdue that keeps a few prices from being taken for events.
const sparsePrices = "100y"

func tablesWithPrices() []protocol.Table {
	return []protocol.Table{
		{Name: "px", Cadence: protocol.CadenceDay, Overdue: sparsePrices, Indicators: []protocol.Indicator{{ID: "close"}, {ID: "split"}, {ID: "ahead"}},
			Formulas: []protocol.Formula{{ID: "doubled", Expression: "2 * close"}}},
		{Name: "fin", Splits: "px.split", Indicators: []protocol.Indicator{{ID: "eps", Kind: protocol.MeasureFlow, PerShare: true}}},
	}
}

// knownOn returns a screen of one column as of a day.
func (l ledger) knownOn(table, day, column string) protocol.Screen {
	return protocol.Screen{Table: table, At: l.instant(day), KnownAt: l.instant(day), Columns: []protocol.ScreenColumn{{As: "x", Of: column}}}
}

func TestAheadSeesEverythingThatIsStored(t *testing.T) {
	eachLedger(t, tablesWithPrices(), func(l ledger) {
		l.put("px", "a 2024-01-31 10 - 7", "a 2024-02-01 11", "a 2024-02-28 12 2", "a 2024-03-01 13", "b 2024-01-31 20", "b 2024-02-18 21")
		l.put("fin", "a 2023-09-30/2023-10-20 4", "a 2023-12-31/2024-03-10 3")
		expect := func(column, want string) {
			l.t.Helper()
			var r protocol.ScreenResult
			q := l.knownOn("px", "2024-01-31", column)
			if err := l.Screen(l.t.Context(), &q, &r); err != nil {
				l.t.Fatal(column, err)
			}
			if got := textOfColumn(&r.Columns[0]); got != want {
				l.t.Errorf("%s is %s, want %s", column, got, want)
			}
		}
		expect("ahead(close, 1d)", "11 21")
		expect("ahead(close, 3d)", "13 -")
		expect("ahead(doubled, 1d)", "22 42")
		expect("ahead(close, 1m)", "12 -") // the last price of b is 11 days before 29 February
		expect("ahead(mean(close, 2d), 2d)", "11.5 -")
		expect("ahead(fin.eps, 1q)", "6 -") // in the shares before the split
		expect("ahead", "7 -")

		l.put("px", "b 2024-02-29 22", "a 2024-02-01/2024-06-01 9")
		l.put("fin", "a 2023-12-31/2024-05-01 2.5")
		expect("ahead(close, 1d)", "9 21")
		expect("ahead(close, 1m)", "12 22")
		expect("ahead(fin.eps, 1q)", "5 -")
	})
}

func TestAheadFollowsTheEndOfTheTable(t *testing.T) {
	eachLedger(t, tablesWithPrices(), func(l ledger) {
		q := l.knownOn("px", "2024-01-04", "ahead(close, 1w)")
		for _, step := range [][2]string{{"a 2024-01-04 4", "-"}, {"a 2024-01-05 5", "-"}, {"b 2024-01-10 1", "-"}, {"b 2024-01-11 1", "5"}} {
			l.put("px", step[0])
			for range 3 { // a date is cached at its second use
				var r protocol.ScreenResult
				if err := l.Screen(l.t.Context(), &q, &r); err != nil || textOfColumn(&r.Columns[0]) != step[1] {
					l.t.Errorf("after %s: %v, %v, want %s", step[0], r.Columns, err, step[1])
				}
			}
		}
		q = l.knownOn("px", "", "ago(ahead(close, 1w), 1d)")
		q.Subjects = []string{"a"}
		if scope, err := l.Tracker().Scope(&q); err != nil || !scope.Shared {
			l.t.Errorf("a watch would miss the reports of other subjects: %+v, %v", scope, err)
		}
	})
}

func TestAheadIsOnlyForOutputColumns(t *testing.T) {
	eachLedger(t, tablesWithPrices(), func(l ledger) {
		l.put("px", "a 2024-01-31 10")
		columns := []protocol.ScreenColumn{{As: "next", Of: "ahead(close, 1d)"}, {As: "gain", Of: "next / close"}}
		screen := func(q protocol.Screen) error {
			q.Table, q.Columns = "px", columns
			return l.Screen(l.t.Context(), &q, &protocol.ScreenResult{})
		}
		groups := func(by string, sort ...protocol.ScreenKey) error {
			q := protocol.Groups{By: by, Screen: protocol.Screen{Table: "px", Sort: sort, Columns: []protocol.ScreenColumn{{As: "m", Of: "mean(ahead(close, 1d))"}}}}
			return l.Groups(l.t.Context(), &q, &protocol.GroupList{})
		}
		for want, err := range map[string]error{
			"where: column 5: found ahead":                           screen(protocol.Screen{Where: "0 < ahead(close, 1d)"}),
			`where: column 1: found "gain", a column that uses`:      screen(protocol.Screen{Where: "gain > 1"}),
			`among: column 6: found "next", a column that uses`:      screen(protocol.Screen{Among: "rank(next) > 1"}),
			`sort key 1: column 1: found "gain", a column that uses`: screen(protocol.Screen{Sort: []protocol.ScreenKey{{Of: "gain"}}}),
			"by: column 7: found ahead":                              groups("ntile(ahead(close, 1d), 5)"),
			`sort key 1: column 1: found "m", a column that uses`:    groups("category", protocol.ScreenKey{Of: "m"}),
			"where: column 1: found ahead": l.Query(&protocol.Snapshot{View: protocol.View{Table: "px", IDs: []string{"close"}}, Subjects: []string{"a"},
				Where: "ahead(close, 1d) > 0"}, &protocol.Result{}),
		} {
			if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "only in output columns") {
				l.t.Errorf("got %v, want %s", err, want)
			}
		}
	})
}

func TestGroupsByAnExpressionAtManyDates(t *testing.T) {
	eachLedger(t, tablesWithPrices(), func(l ledger) {
		l.put("px", "a 2024-01-31 9", "b 2024-01-31 10", "c 2024-01-31 100", "d 2024-01-31 1", "e 2024-01-31 -",
			"a 2024-02-29 18", "b 2024-02-29 5", "c 2024-02-29 150")
		for by, want := range map[string]string{
			"close":           "[9 10 100] 2 0.5 1.5, 1 ungrouped; [5 18 150] - - -, 1 ungrouped; ",
			"ntile(close, 2)": "[1 2] 2 1, 1 ungrouped; [1 2] - -, 1 ungrouped; ", // of the matches
			"doubled":         "[18 20 200] 2 0.5 1.5, 1 ungrouped; [10 36 300] - - -, 1 ungrouped; ",
			"close > 9":       "[false true] 2 1, 1 ungrouped; [false true] - -, 1 ungrouped; ",
			"report_date":     "[2024-01-31] 1.333333333, 0 ungrouped; [2024-01-31 2024-02-29] - -, 0 ungrouped; ",
		} {
			q := protocol.Groups{Screen: l.knownOn("px", "", "mean(ahead(close, 1m) / close)"), By: by, Known: protocol.KnownAtDate,
				Dates: []int64{l.instant("2024-01-31").Seconds, l.instant("2024-02-29").Seconds}}
			q.Where = `subject != "d"`
			var r protocol.GroupList
			if err := l.Groups(l.t.Context(), &q, &r); err != nil {
				l.t.Fatal(err)
			}
			got := ""
			for i := range r.Dates {
				one := r.Date(i)
				got += fmt.Sprintf("%v %s, %d ungrouped; ", one.Names, textOfColumn(&one.Columns[0]), one.Ungrouped)
			}
			if got != want {
				l.t.Errorf("by %s:\n got %s\nwant %s", by, got, want)
			}
		}
	})
}

func TestReturnsOfAScreen(t *testing.T) {
	eachLedger(t, tablesWithPrices(), func(l ledger) {
		l.put("px", "a 2024-02-01 10", "a 2024-03-01 12", "a 2024-04-01 6", "b 2024-02-01 10", "b 2024-03-01 5", "b 2024-03-15 10")
		l.put("fin", "a 2023-09-30/2023-10-20 4", "b 2023-09-30/2023-10-20 3", "b 2023-12-31/2024-02-10 5")
		q := protocol.Returns{Price: "px.doubled", Quantiles: 2, AllHoldings: true, Backtest: protocol.Backtest{Known: protocol.KnownAtDate,
			Screen: protocol.Screen{Table: "fin", Limit: 1, Sort: []protocol.ScreenKey{{Of: "key"}}, Columns: []protocol.ScreenColumn{{As: "key", Of: "eps"}}}}}
		for _, day := range []string{"2024-01-31", "2024-02-29", "2024-03-31"} {
			q.Dates = append(q.Dates, l.instant(day).Seconds)
		}
		var p protocol.Performance
		if err := l.Returns(l.t.Context(), &q, &p); err != nil {
			l.t.Fatal(err)
		}
		got := fmt.Sprintf("%q %q %.2f %.2f", p.Holdings.Column("subject").Texts, p.Holdings.Column("note").Texts, p.Periods.Column("return").Numbers,
			p.Periods.Column("q1").Numbers)
		if want := `["a" "b"] ["" "sold_last"] [0.20 1.00] [-0.50 -0.50]`; got != want || p.Applied != l.Applied() {
			l.t.Errorf("got %s at %d, want %s", got, p.Applied, want)
		}
		q.Where = "eps > 99"
		for price, want := range map[string]string{"px.clse": `price: unknown indicator`, "pz.close": `price: unknown table "pz"`, "px.year": "price: "} {
			q.Price = price
			if err := l.Returns(l.t.Context(), &q, &p); err == nil || !strings.Contains(err.Error(), want) {
				l.t.Errorf("%s: %v, want %s", price, err, want)
			}
		}
	})
}
