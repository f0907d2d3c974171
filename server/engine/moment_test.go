package engine_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// noonOf is a clock that stands at the noon of a day, counted from 1970-01-01.
type noonOf int64

func (n noonOf) Now() time.Time { return time.Unix(int64(n)*protocol.SecondsPerDay+12*3600, 0) }

// With an announced split, a screen without a date and a screen of yesterday have the same limits.
func TestAnAnnouncedSplitLeavesEachStockItsOwnValues(t *testing.T) {
	const subjects, today = 1000, 301
	current := protocol.Screen{Table: "px", Columns: []protocol.ScreenColumn{{As: "m", Of: "mean(close, 5d, 1)"}},
		Sort: []protocol.ScreenKey{{Of: "m"}}, Limit: protocol.All}
	past := current
	past.At = protocol.At(today*protocol.SecondsPerDay - 1)
	for _, order := range [][]protocol.Screen{{current, past, past, past}, {past, past, past, current}} {
		e := openPriced(t, subjects, engine.Options{NoSync: true, Clock: noonOf(today)})
		announced := pricing(marketKey(1), today+7, 1)
		announced.Put.Reports[0].DeclareDate = protocol.At((today - 3) * protocol.SecondsPerDay)
		apply(t, e, announced)
		for _, q := range order {
			var r protocol.ScreenResult
			if err := e.Screen(t.Context(), &q, &r); err != nil || len(r.Rows) != subjects {
				t.Fatalf("%d rows and error %v", len(r.Rows), err)
			}
			for row, subject := range r.Rows {
				if mean := r.Columns[0].Numbers[row]; subject.Subject != marketKey(int(mean)) {
					t.Fatalf("at %v, %s has the mean %v", q.At, subject.Subject, mean)
				}
			}
		}
	}
}

func TestAPastRankingFollowsTheNewestDayOfAnotherTable(t *testing.T) {
	const subjects = 300
	strays := make([]string, subjects) // A tie takes the later day.
	for i := range strays {
		strays[i] = fmt.Sprint("stray", i)
	}
	for name, removal := range map[string]*protocol.Write{
		"a report":  {Delete: &protocol.Delete{Table: "px", Subjects: strays[:1]}},
		"a subject": {Remove: &protocol.Remove{Kind: protocol.RemoveSubjects, Subjects: strays[:1]}},
	} {
		e := openPriced(t, subjects, engine.Options{NoSync: true})
		e.IndexAll()
		for i := range subjects {
			apply(t, e, pricing(marketKey(i), 299, 1))
		}
		q := rankingBy("price")
		q.Timestamp = protocol.At(500 * protocol.SecondsPerDay)
		expect := func(when string, overdue bool) {
			t.Helper()
			for range 3 { // The later requests read a formula view.
				if first := answerTo(t, e, q).Column(0)[0]; protocol.IsMissing(first) != overdue {
					t.Fatalf("%s: %s, the highest price is %v", name, when, first)
				}
			}
		}
		expect("at first", false)
		for _, stray := range strays[1:] {
			apply(t, e, pricing(stray, 399, 1))
			apply(t, e, pricing(stray, 400, 1))
		}
		expect("with a minority of newer prices", false)
		apply(t, e, pricing(strays[0], 400, 1))
		expect("with as many newer prices", true)
		apply(t, e, removal)
		expect("after the removal", false)
	}
}

// A ranking's own table does not end tomorrow, but that table does in a formula. Shards must agree
// on a newest day for each.
func TestAFormulaOnShardsIgnoresAFutureReportThatItsRankingSees(t *testing.T) {
	a := openApplication(t, layout{shards: 2, split: allSplit}, 1)
	a.quote("px", []string{"stray"}, -600)
	q := &protocol.Snapshot{View: protocol.View{Table: "px", IDs: []string{"close"}, KnownAt: protocol.At(a.daysAgo(-700))},
		Ranking: protocol.Ranking{Field: "close"}, Topic: "listed", Where: "place < 0.9"}
	var r protocol.Result
	if err := a.Query(q, &r); err != nil || r.Rows() == 0 {
		t.Fatalf("%d rows and error %.300v", r.Rows(), err)
	}
}
