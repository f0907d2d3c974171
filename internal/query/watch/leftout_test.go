package watch

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// haltedMarket is a market in which the subject "halted" is overdue, and "none" has no report.
type haltedMarket struct{ *market }

func (h haltedMarket) Call(ctx context.Context, c operation.Call) (uint64, error) {
	q, r := *c.Request.(*protocol.Screen), c.Response.(*protocol.ScreenResult)
	leavesOut := q.Fresh != protocol.FreshNone && slices.Contains(q.Subjects, "halted")
	q.Subjects = slices.DeleteFunc(slices.Clone(q.Subjects), func(key string) bool { return key == "none" || leavesOut && key == "halted" })
	c.Request = &q
	applied, err := h.market.Call(ctx, c)
	if r.Total, r.Kept, r.Universe = len(r.Rows), len(r.Rows), len(r.Rows); leavesOut {
		r.LeftOut = 1
	}
	return applied, err
}

func TestEachListOfABatchCountsItsOwnSubjectsLeftOut(t *testing.T) {
	for name, c := range map[string]struct {
		screen           protocol.Screen
		queries, leftOut int
	}{
		"plain":    {protocol.Screen{Fresh: "5d"}, 2, 1},
		"among":    {protocol.Screen{Fresh: "5d", Among: "x > 0"}, 4, 1},
		"end user": {protocol.Screen{Fresh: "5d", Among: "x > 0", EndUserRows: 10}, 1, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			m, workers := &market{changed: make(chan struct{})}, admission.NewPool(admission.Options{Workers: 1, Room: 8})
			h := NewHub(NewEvaluator(haltedMarket{m}, EvaluatorOptions{Tracker: m, Interval: time.Millisecond, Workers: workers, Parallel: 1}),
				Options{MaxWatchers: 8, MaxBytes: 1 << 20, Heartbeat: time.Hour})
			defer workers.Close()
			defer h.Close()
			var all []*Watcher
			for _, other := range []string{"halted", "none", "b"} {
				q := c.screen
				q.Subjects = []string{"a", other}
				all = append(all, open(t, h, Request{Watch: protocol.NewWatch(&q)}))
			}
			if queries := m.tick(nil); queries != c.queries {
				t.Errorf("%s: %d queries, want %d", name, queries, c.queries)
			}
			for i, want := range []Counts{{1, 1, 1, c.leftOut}, {1, 1, 1, 0}, {2, 2, 2, 0}} {
				if got := next(t, all[i]).page.Counts; got != want {
					t.Errorf("%s: list %d has the counts %+v, want %+v", name, i, got, want)
				}
			}
		})
	}
}

func TestAnOlderClientGetsEventsWithoutTheCountLeftOut(t *testing.T) {
	next := pageOf("ba")
	next.LeftOut = 3
	older := protocol.AllFeatures() &^ protocol.FeatureSetOf(protocol.FeatureRelease08)
	for features, want := range map[protocol.FeatureSet]int{protocol.AllFeatures(): 3, older: 0} {
		var e protocol.WatchEvent
		if err := e.Decode(eventBetween(pageOf("a"), next).AppendNativeFor(nil, features)); err != nil || e.Data.LeftOut != want || len(e.Changes) == 0 {
			t.Errorf("the event is %+v, %v; want %d left out", e, err, want)
		}
	}
}
