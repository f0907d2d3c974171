package watch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/query/impact"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// market is an engine in which each write changes the name of every subject.
type market struct {
	Data
	changed chan struct{}

	mu           sync.Mutex
	index, taken uint64
	queries      int
	stale        protocol.Staleness
	during       func(context.Context, *protocol.Screen) error
}

func (m *market) Pause()                   {}
func (m *market) Changed() <-chan struct{} { return m.changed }

func (m *market) Catalog(context.Context, *protocol.Catalog) error { return nil }

func (m *market) Scope(q protocol.Message) (*impact.Scope, error) {
	return &impact.Scope{Query: q, Separable: true, Valid: func() bool { return true }, Staleness: m.staleness,
		Renamed: func([]string) []protocol.Renamed { return nil }}, nil
}

func (m *market) Take() impact.Changes {
	m.mu.Lock()
	defer m.mu.Unlock()
	defer func() { m.taken = m.index }()
	return impact.Changes{Index: m.index, Everything: m.index > m.taken}
}

func (m *market) Call(ctx context.Context, c operation.Call) (uint64, error) {
	r := c.Response.(*protocol.ScreenResult)
	r.Reset()
	err := m.Screen(ctx, c.Request.(*protocol.Screen), r)
	return r.Applied, err
}

func (m *market) Screen(ctx context.Context, q *protocol.Screen, r *protocol.ScreenResult) error {
	m.mu.Lock()
	during := m.during
	m.queries, r.Applied = m.queries+1, m.index
	m.mu.Unlock()
	for _, key := range slices.Sorted(slices.Values(q.Subjects)) {
		r.Rows = append(r.Rows, protocol.ScreenRow{Subject: key, Name: fmt.Sprint(r.Applied)})
	}
	if during != nil {
		return during(ctx, q)
	}
	return nil
}

// tick writes, and returns the number of queries in the next second.
func (m *market) tick(during func(context.Context, *protocol.Screen) error) int {
	m.mu.Lock()
	m.index, m.queries, m.during = m.index+1, 0, during
	m.mu.Unlock()
	m.changed <- struct{}{}
	time.Sleep(time.Second)
	synctest.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.queries
}

// withLists runs a test in simulated time, with eight lists that are dealt to some plans.
func withLists(t *testing.T, plans int, test func(*testing.T, *market, []*Watcher)) {
	synctest.Test(t, func(t *testing.T) {
		m, workers := &market{changed: make(chan struct{})}, admission.NewPool(admission.Options{Workers: 1, Room: 8})
		h := NewHub(NewEvaluator(m, EvaluatorOptions{Tracker: m, Interval: time.Millisecond, Workers: workers, Parallel: 1}),
			Options{MaxWatchers: 8, MaxBytes: 1 << 20, Heartbeat: time.Hour})
		t.Cleanup(func() {
			h.Close()
			if workers.Close(); h.bytes.Load() != 0 {
				t.Errorf("%d bytes are left over", h.bytes.Load())
			}
		})
		var all []*Watcher
		for i := range 8 {
			all = append(all, open(t, h, Request{Watch: protocol.NewWatch(&protocol.Screen{Subjects: []string{"all", fmt.Sprint(i)}, Limit: 10 + i%plans})}))
		}
		test(t, m, all)
	})
}

func TestListsShareOneQueryAndTheirRows(t *testing.T) {
	withLists(t, 1, func(t *testing.T, m *market, all []*Watcher) {
		queries, rows := m.tick(nil), map[*Row]bool{}
		for _, w := range all {
			for _, r := range next(t, w).page.rows {
				rows[r] = true
			}
		}
		if queries != 1 || len(rows) != 9 {
			t.Errorf("%d queries gave %d rows of 9 subjects", queries, len(rows))
		}
	})
}

func TestAFailedBatchEndsOnlyTheListsThatFailAlone(t *testing.T) {
	for _, cause := range []error{protocol.ErrTooLarge, protocol.ErrUnavailable} {
		withLists(t, 1, func(t *testing.T, m *market, all []*Watcher) {
			m.tick(func(_ context.Context, q *protocol.Screen) error {
				if slices.Contains(q.Subjects, "5") {
					return cause
				}
				return nil
			})
			for i, w := range all {
				if u, err := w.Next(); errors.Is(err, cause) != (i == 5) || (u.Event == nil) != (i == 5) {
					t.Errorf("list %d: %+v, %v", i, u, err)
				}
			}
		})
	}
}

func TestABatchIsCanceledWithItsLastWatch(t *testing.T) {
	withLists(t, 1, func(t *testing.T, m *market, all []*Watcher) {
		canceled := make(chan error, 1)
		m.tick(func(ctx context.Context, _ *protocol.Screen) error {
			<-ctx.Done()
			canceled <- ctx.Err()
			return ctx.Err()
		})
		for i, w := range all {
			w.Close()
			if synctest.Wait(); (len(canceled) == 1) != (i == len(all)-1) {
				t.Errorf("%d cancellations after %d watches ended", len(canceled), i+1)
			}
		}
	})
}

func TestWatchesTakeTurnsUnderOverload(t *testing.T) {
	withLists(t, 8, func(t *testing.T, m *market, all []*Watcher) {
		events := make([]int, len(all))
		for range 40 {
			m.tick(func(context.Context, *protocol.Screen) error { time.Sleep(time.Second / 2); return nil })
			for i, w := range all {
				if next(t, w).Event != nil {
					events[i]++
				}
			}
		}
		if slices.Min(events) < 9 || slices.Max(events) > 11 {
			t.Errorf("there is time for 10 events of each watch, but they got %v", events)
		}
	})
}
