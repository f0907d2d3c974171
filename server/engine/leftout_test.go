package engine_test

import (
	"slices"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/impact"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/test/allocs"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The stocks 0 to 99 are in the topic "t", and their price is their number. The stock 99 stopped
// trading in January 2021, and the stock 98 is delisted. The others traded until 4 March.
const stoppedStock, delistedStock = 99, 98

func openStopped(t *testing.T) research {
	r := openResearch(t)
	subjects := new(protocol.PutSubjects)
	for i := range 100 {
		u := protocol.SubjectUpdate{Subject: protocol.NewSubject(marketKey(i)), Set: protocol.FieldTopics | protocol.FieldStatus}
		if u.Topics = []string{"t"}; i == delistedStock {
			u.Status = protocol.StatusDelisted
		}
		subjects.Subjects = append(subjects.Subjects, u)
	}
	r.write(&protocol.Write{Subjects: subjects})
	r.trade(0, stoppedStock, "2021-03-01", "2021-03-02", "2021-03-03", "2021-03-04")
	r.trade(stoppedStock, 100, "2021-01-04", "2021-01-05", "2021-01-06")
	return r
}

// trade writes the prices of the stocks from first up to end on some days.
func (r research) trade(first, end int, dates ...string) {
	put := &protocol.Put{Table: "px"}
	for i := first; i < end; i++ {
		for _, date := range dates {
			put.Reports = append(put.Reports, protocol.Report{Subject: marketKey(i), ReportDate: protocol.DayStart(day(date)), Values: []float64{float64(i)}})
		}
	}
	r.write(&protocol.Write{Put: put})
}

// springDays returns the days from 5 March to 4 May 2021.
func springDays() (days []string) {
	for d := day("2021-03-05"); d <= day("2021-05-04"); d += protocol.SecondsPerDay {
		days = append(days, string(protocol.AppendDay(nil, d)))
	}
	return days
}

func currentRanking() *protocol.Snapshot {
	return &protocol.Snapshot{View: protocol.View{Table: "px", IDs: []string{"x"}}, Topic: "t", Ranking: protocol.Ranking{Limit: 2}, Fresh: protocol.FreshCurrent}
}

// expectLeaders checks a ranking on one node and on shards. The later requests use sorted indexes.
func (r research) expectLeaders(when string, q *protocol.Snapshot, want ...float64) {
	r.t.Helper()
	for range 3 {
		var whole, split protocol.Result
		if err := r.twin.Query(q, &whole); err != nil {
			r.t.Fatal(err)
		}
		if err := r.next().Query(q, &split); err != nil {
			r.t.Fatal(err)
		}
		if !slices.Equal(whole.Values, want) || !slices.Equal(split.Values, want) {
			r.t.Fatalf("%s: one node has %v, and shards have %v; want %v", when, whole.Values, split.Values, want)
		}
	}
}

func TestARankingFollowsTheSubjectsThatItLeavesOut(t *testing.T) {
	r, q := openStopped(t), currentRanking()
	everyone, past := *q, *q
	everyone.Fresh, past.Timestamp = "", protocol.At(day("2021-01-31"))
	r.expectLeaders("at first", q, 97, 96)
	r.expectLeaders("without the field", &everyone, 99, 98)
	r.expectLeaders("while the stopped stock traded", &past, 99)
	r.trade(stoppedStock, 100, "2021-03-04")
	r.expectLeaders("after its return", q, 99, 97)
	r.trade(0, 80, springDays()...)
	r.expectLeaders("after the others have gone on", q, 79, 78)
	r.write(&protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveReports, Table: "px", Range: protocol.Range{From: protocol.At(protocol.DayStart(day("2021-03-05")))}}})
	r.expectLeaders("after a delete of those days", q, 99, 97)
	r.write(&protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{
		{Subject: protocol.NewSubject(marketKey(delistedStock)), Set: protocol.FieldStatus}}}})
	r.expectLeaders("after a change of status", q, 99, 98)
}

func TestATickKeepsTheDirectPathOfARankingThatLeavesOut(t *testing.T) {
	r, q := openStopped(t), currentRanking()
	e := r.twin.Engine
	r.expectLeaders("at first", q, 97, 96)
	built, l := e.Stats().OrdersBuilt, e.NewLists()
	r.put("px", marketKey(3), "2021-03-04", -1, 500)
	r.put("px", marketKey(stoppedStock), "2021-01-06", -1, 900)
	if compareList(t, e, l, q) != 1 || !e.HasDerivedView(q, new(protocol.Change)) {
		t.Fatal("after a tick, the ranking needs more than its sorted index")
	}
	if now := e.Stats().OrdersBuilt; now != built {
		t.Errorf("a tick has built %d views", now-built)
	}
	var out []byte
	payload := q.AppendTo(nil)
	ask := func() {
		l.Find(payload)
		out = l.AppendTo(out[:0])
	}
	if n := allocs.PerRun(100, ask); n != 0 && !raceflag.On {
		t.Errorf("%v allocations for each ranking, want none", n)
	}
	r.trade(stoppedStock, 100, "2021-03-04")
	r.expectLeaders("after the return of a stock", q, 500, 99)
	if compareList(t, e, l, q) != 1 {
		t.Error("the direct path does not serve the new set of subjects")
	}
	built = e.Stats().OrdersBuilt
	// A new report has the subjects judged again, but the same ones stay.
	r.trade(0, 1, "2021-03-05")
	r.expectLeaders("after a new report", q, 500, 99)
	if now := e.Stats().OrdersBuilt; now != built {
		t.Errorf("%d more views were built", now-built)
	}
}

func TestACachedRankingDependsOnTheReportsOfSubjectsOutsideItsTopic(t *testing.T) {
	r, q := openStopped(t), currentRanking()
	e := r.twin.Engine
	r.trade(100, 400, "2021-03-03", "2021-03-04")
	on, known := e.AppendDependencies(nil, q)
	since := e.Applied()
	r.put("px", marketKey(100), "2021-03-04", -1, 1)
	if !known || !e.Unchanged(on, since) {
		t.Fatalf("known = %v, and a tick outside the topic outdates the response", known)
	}
	r.trade(100, 400, springDays()...)
	if e.Unchanged(on, since) {
		t.Error("the response outlives a write that makes all members overdue")
	}
	r.expectLeaders("after that write", q)
}

func TestTheClockCanMakeTheMembersOfARankingOverdue(t *testing.T) {
	r, q := openStopped(t), currentRanking()
	e := r.twin.Engine
	r.trade(0, 80, springDays()...)
	expect := func(today string, want float64, cacheable bool) {
		t.Helper()
		e.SetClock(func() time.Time { return time.Unix(protocol.DayStart(day(today))+3600, 0) })
		var result protocol.Result
		err := e.Query(q, &result)
		if _, known := e.AppendDependencies(nil, q); err != nil || result.Values[0] != want || known != cacheable {
			t.Errorf("on %s: %v, %v, and cacheable = %v; want %v first", today, result.Values, err, known, want)
		}
	}
	expect("2021-03-04", 97, false)
	expect("2021-05-04", 79, true)
}

func TestALivePageCountsTheSubjectsThatItLeavesOut(t *testing.T) {
	r := openStopped(t)
	e := r.twin.Engine
	r.trade(100, 400, "2021-03-03", "2021-03-04")
	for _, fresh := range []string{"", "99y"} {
		q := protocol.Screen{Table: "px", Among: "x > 5", Fresh: fresh, Limit: 1, Sort: []protocol.ScreenKey{{Of: "x"}}}
		var memo impact.Memo
		expect := func(want int) {
			t.Helper()
			e.Tracker().Take()
			var live protocol.ScreenResult
			_, err := e.Call(t.Context(), operation.Call{Op: protocol.OpScreen, Request: &q, Response: &live, Prepared: &memo})
			if err != nil || live.LeftOut != want {
				t.Errorf("with fresh %q, %d are left out (%v), want %d", fresh, live.LeftOut, err, want)
			}
		}
		updates := e.LiveUpdates()
		if fresh == "" {
			expect(2)
			r.put("px", marketKey(7), "2021-03-04", -1, 8)
			expect(2)
			r.trade(stoppedStock, 100, "2021-03-04")
		}
		expect(1)
		r.put("px", marketKey(delistedStock), "2021-03-04", -1, float64(len(fresh)))
		expect(1)
		if e.LiveUpdates() == updates {
			t.Errorf("with fresh %q, no page was updated incrementally", fresh)
		}
	}
}
