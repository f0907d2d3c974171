package engine_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/impact"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// openHalted returns a market in which forty stocks have traded on two days. The stock 1 has a
// price of 3 and a rate in the table ny, and all others have a price of 1.
func openHalted(t *testing.T) research {
	r := openResearch(t)
	for _, date := range []string{"2021-01-04", "2021-01-05"} {
		for i := range 40 {
			r.put("px", marketKey(i), date, -1, 1)
		}
		r.put("px", marketKey(1), date, -1, 3)
		r.put("ny", marketKey(1), date, -1, 5)
	}
	return r
}

// resume gives the stocks from a number on, up to the twentieth, a price of a date.
func (r research) resume(first int, date string) {
	for i := first; i < 21; i++ {
		r.put("px", marketKey(i), date, -1, 1)
	}
}

func TestAWriteToOneSubjectMakesOthersOverdueOnALivePage(t *testing.T) {
	r := openHalted(t)
	r.resume(2, "2021-01-20")
	e := r.twin.Engine
	q := protocol.Screen{Table: "px", Where: "x > 0", Limit: 1, Sort: []protocol.ScreenKey{{Of: "x"}}}
	var memo impact.Memo
	for _, c := range []struct {
		stock int
		date  string
		want  int
	}{
		{0, "2021-01-05", 40},
		{0, "2021-01-19", 40},
		{0, "2021-01-20", 20}, // Half of the stocks now have that day, and a tie takes the later one.
		{1, "2021-01-20", 21},
		{2, "2203-01-20", 21}, // A mistyped year is no current report.
	} {
		r.put("px", marketKey(c.stock), c.date, -1, 2)
		e.Tracker().Take()
		var live, split protocol.ScreenResult
		if _, err := e.Call(t.Context(), operation.Call{Op: protocol.OpScreen, Request: &q, Response: &live, Prepared: &memo}); err != nil {
			t.Fatal(err)
		}
		if err := r.next().Screen(&q, &split); err != nil {
			t.Fatal(err)
		}
		if live.Total != c.want || live.Universe != c.want || split.Total != c.want {
			t.Errorf("after a report of %s: the live page has %d of %d, and shards have %d; want %d", c.date, live.Total, live.Universe, split.Total, c.want)
		}
	}
}

func TestAWriteToOneSubjectChangesTheCachedFormulasOfOthers(t *testing.T) {
	r := openHalted(t)
	r.write(defining("px", "converted = x * ny.x", "peers = count(x)"))
	q := &protocol.Snapshot{View: protocol.View{Table: "px", IDs: []string{"converted", "peers"}}, Subjects: []string{marketKey(1)}}
	expect := func(when, want string) {
		t.Helper()
		for range 3 { // The later requests read cached values.
			var whole, split protocol.Result
			if err := r.twin.Query(q, &whole); err != nil {
				t.Fatal(err)
			}
			if err := r.next().Query(q, &split); err != nil {
				t.Fatal(err)
			}
			if got := fmt.Sprint(whole.Values); got != want || fmt.Sprint(split.Values) != want {
				t.Fatalf("%s: one node has %s, and shards have %v; want %s", when, got, split.Values, want)
			}
		}
	}
	expect("at first", "[15 40]")
	r.resume(2, "2021-01-20")
	expect("while most stocks are halted", "[15 40]")
	r.put("px", marketKey(0), "2021-01-20", -1, 1)
	expect("while the stock is overdue", "[NaN NaN]")
	r.put("px", marketKey(1), "2021-01-20", -1, 4)
	expect("after its return", "[NaN 21]")
	r.put("ny", marketKey(1), "2021-01-06", -1, 6)
	expect("with a newer rate", "[24 21]")
}

// members returns the subjects of a screen, which one node and shards must agree on.
func (r research) members(q protocol.Screen) string {
	r.t.Helper()
	var whole, split protocol.ScreenResult
	if err := cmp.Or(r.twin.Screen(&q, &whole), r.next().Screen(&q, &split)); err != nil {
		r.t.Fatal(err)
	}
	keys := func(result protocol.ScreenResult) (keys []string) {
		for _, row := range result.Rows {
			keys = append(keys, row.Subject)
		}
		return keys
	}
	if !slices.Equal(keys(whole), keys(split)) {
		r.t.Errorf("one node has %v, and shards have %v", keys(whole), keys(split))
	}
	return strings.Join(keys(whole), " ")
}

func (r research) putAll(table, subject string, dates ...string) {
	for _, date := range dates {
		r.put(table, subject, date, -1, 1)
	}
}

func TestASubjectIsOverdueByItsOwnRhythm(t *testing.T) {
	r := openResearch(t)
	daily := &protocol.Put{Table: "px"}
	for date := protocol.DayStart(day("2021-01-01")); date < day("2021-12-31"); date += protocol.SecondsPerDay {
		for _, key := range []string{"a", "b", "c"} {
			daily.Reports = append(daily.Reports, protocol.Report{Subject: key, ReportDate: date, Values: []float64{1}})
		}
	}
	r.write(&protocol.Write{Put: daily})
	r.putAll("px", "monthly", "2021-01-31", "2021-02-28", "2021-03-31", "2021-04-30", "2021-05-31")
	r.putAll("px", "paused", "2021-01-04", "2021-01-05", "2021-01-06", "2021-05-31") // One pause is no rhythm.
	for date, want := range map[string]string{
		"2021-02-20": "a b c", // The query sees one report of the fund, and so no interval.
		"2021-06-14": "a b c monthly paused",
		"2021-06-15": "a b c monthly",
		"2021-08-01": "a b c monthly",
		"2021-08-02": "a b c",
	} {
		if got := r.members(protocol.Screen{Table: "px", At: protocol.At(day(date))}); got != want {
			t.Errorf("on %s: %s, want %s", date, got, want)
		}
	}
}

func TestNewerPricesHideNoStockAndMeetNoOverdueValue(t *testing.T) {
	r := openResearch(t)
	for _, key := range []string{"a", "b", "c", "fed"} {
		r.putAll("px", key, "2016-12-29", "2016-12-30")
		r.putAll("fin", key, "2016-06-30", "2016-09-30")
	}
	r.putAll("px", "fed", "2021-01-04", "2021-01-05")
	for where, want := range map[string]string{"x > 0": "a b c fed", "x / fin.x > 0": "a b c"} {
		for _, at := range []protocol.Instant{{}, protocol.At(day("2021-01-04"))} {
			if got := r.members(protocol.Screen{Table: "px", Where: where, At: at}); got != want {
				t.Errorf("%s at %v: %s, want %s", where, at, got, want)
			}
		}
	}
}

func TestSingleReportsAreQuotesOnlyIfMostShareADay(t *testing.T) {
	r := openResearch(t)
	r.putAll("px", "dead", "2019-02-01")
	r.putAll("px", "late", "2020-12-01")
	for i, want := range []string{"a dead late", "a b dead late", "a b c", "a b c d"} {
		r.putAll("px", string(rune('a'+i)), "2021-01-05")
		if got := r.members(protocol.Screen{Table: "px"}); got != want {
			t.Errorf("with %d of one day: %s, want %s", i+1, got, want)
		}
	}
	for _, key := range []string{"a", "b", "c", "d"} {
		r.putAll("px", key, "2021-01-06")
		if got := r.members(protocol.Screen{Table: "px"}); got != "a b c d" {
			t.Errorf("after the next quote of %s: %s", key, got)
		}
	}
}
