package engine_test

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/allocs"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// Periods and recent reports of lists are answered with the bytes of Query, while reports, subjects
// and tables change: restated reports, gaps, columns that some reports do not have, long keys.
func TestListedSeriesAreAnsweredAsByQuery(t *testing.T) {
	const subjects, quarter = 300, 91 * protocol.SecondsPerDay
	e := openMarket(t, subjects, 12)
	s := e.NewLists().Series()
	rnd := rand.New(rand.NewPCG(18, 19))
	long := strings.Repeat("k", 40)
	direct := 0
	for round := range 600 {
		view := protocol.View{With: protocol.With(rnd.IntN(2)) * protocol.WithMore}
		for _, i := range rnd.Perm(6)[:1+rnd.IntN(6)] {
			view.IDs = append(view.IDs, "indicator_"+string(rune('1'+i)))
		}
		var keys []string
		for _, i := range rnd.Perm(subjects + 2)[:1+rnd.IntN(20)] { // two of whom are not there yet
			keys = append(keys, marketKey(i))
		}
		if keys = append(keys, keys[0]); round%4 == 0 {
			keys = append(keys, long)
		}
		at := func() protocol.Instant {
			return protocol.Instant{Given: rnd.IntN(4) > 0, Seconds: rnd.Int64N(14 * quarter)}
		}
		period := &protocol.Period{View: view, Subjects: keys, Range: protocol.Range{From: at(), To: at()}}
		if period.Range.From.Seconds > period.Range.To.Seconds {
			period.Range.From.Seconds, period.Range.To.Seconds = period.Range.To.Seconds, period.Range.From.Seconds
		}
		direct += compareSeries(t, e, s, period) + compareSeries(t, e, s, &protocol.Recent{View: view, Subjects: keys, Limit: rnd.IntN(30)})
		var r protocol.Result
		if err := e.Query(&protocol.Recent{View: protocol.View{IDs: view.IDs, With: protocol.WithNumbers}, Subjects: keys}, &r); err != nil {
			t.Fatal(err)
		}
		view.Numbers = r.Numbers
		direct += compareSeries(t, e, s, &protocol.Recent{View: view, Limit: 1 + rnd.IntN(30)})
		if round%5 == 0 {
			report := randomReport(rnd, marketKey(rnd.IntN(subjects+2)), int64(rnd.IntN(14))*quarter)
			report.Period = string(rune('a' + rnd.IntN(26)))
			if report.DeclareDate = at(); rnd.IntN(5) == 0 {
				report.Subject, report.Values = long, report.Values[:2]
			}
			apply(t, e, &protocol.Write{Put: &protocol.Put{Reports: []protocol.Report{report}}})
		}
	}
	if direct < 1_000 {
		t.Errorf("%d of some 1,800 queries were answered from bytes to bytes: this says little", direct)
	}
}

// compareSeries compares the two ways of a query, and returns 1 if there were two.
func compareSeries(t *testing.T, e *engine.Engine, s *engine.ListedSeries, q protocol.Query) int {
	t.Helper()
	applied, ok := s.Find(q.Op(), q.AppendTo(nil))
	if !ok {
		return 0
	}
	compareReply(t, e, q, applied, s)
	return 1
}

func TestListedSeriesAllocateNothing(t *testing.T) {
	if raceflag.On {
		t.Skip("the race detector allocates")
	}
	e := openMarket(t, 600, 12)
	s := e.NewLists().Series()
	q := protocol.Period{View: protocol.View{IDs: []string{"indicator_2", "indicator_1"}}}
	var payloads [][]byte
	for i := range 64 {
		q.Subjects = []string{marketKey(i), marketKey(9 * i), marketKey(599 - i)}
		payloads = append(payloads, q.AppendTo(nil))
	}
	var out []byte
	i := 0
	ask := func() {
		if _, ok := s.Find(protocol.OpPeriod, payloads[i%len(payloads)]); !ok {
			t.Fatal("a plain period is not answered")
		}
		out = s.AppendTo(out[:0])
		i++
	}
	for range 2_000 {
		ask()
	}
	if n := allocs.PerRun(1_000, ask); n != 0 {
		t.Errorf("%v allocations for each period, want none", n)
	}
}
