package watch

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/query/impact"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// withOneRunner runs a test in simulated time, on a node that evaluates one watch at a time.
func withOneRunner(t *testing.T, tracker func(*market) impact.Tracker, test func(*testing.T, *market, *Hub)) {
	synctest.Test(t, func(t *testing.T) {
		m, workers := &market{changed: make(chan struct{}, 1)}, admission.NewPool(admission.Options{Workers: 1, Room: 8})
		h := NewHub(NewEvaluator(m, EvaluatorOptions{Tracker: tracker(m), Interval: time.Millisecond, Workers: workers, Parallel: 1}),
			Options{MaxWatchers: 64, MaxBytes: 1 << 24, Heartbeat: time.Hour})
		defer workers.Close()
		defer h.Close()
		test(t, m, h)
	})
}

func marketItself(m *market) impact.Tracker { return m }

func screenOf(limit int) Request {
	return Request{Watch: protocol.NewWatch(&protocol.Screen{Limit: limit})}
}

func TestFirstPagesDoNotWaitForTheUpdatesOfWatchesOpenedWithThem(t *testing.T) {
	withOneRunner(t, marketItself, func(t *testing.T, m *market, h *Hub) {
		const watches, established = 40, 100
		open(t, h, screenOf(established))
		m.tick(nil)
		var mu sync.Mutex
		queries, early := map[int]int{}, 0
		m.during = func(_ context.Context, q *protocol.Screen) error { // A write arrives during each query.
			mu.Lock()
			if queries[q.Limit]++; queries[q.Limit] > 1 && q.Limit != established && len(queries) <= watches {
				early++
			}
			mu.Unlock()
			m.mu.Lock()
			m.index++
			m.mu.Unlock()
			select {
			case m.changed <- struct{}{}:
			default:
			}
			time.Sleep(100 * time.Millisecond)
			return nil
		}
		var opening sync.WaitGroup
		for i := range watches {
			opening.Go(func() { open(t, h, screenOf(1+i)) })
		}
		opening.Wait()
		mu.Lock()
		defer mu.Unlock()
		if early > 0 || queries[established] < 4 {
			t.Errorf("before the last first page, new watches had %d updates, and an established watch %d", early, queries[established])
		}
	})
}

func TestAFirstPageThatFindsNoRoomIsRejectedAndALaterPageWaits(t *testing.T) {
	withOneRunner(t, marketItself, func(t *testing.T, m *market, h *Hub) {
		established := open(t, h, screenOf(1))
		m.tick(func(context.Context, *protocol.Screen) error { return protocol.ErrOverloaded })
		ctx, cancel := context.WithTimeout(t.Context(), 2*maxFirstWait)
		defer cancel()
		began := time.Now()
		if _, _, err := h.Open(ctx, screenOf(2)); !errors.Is(err, protocol.ErrOverloaded) || time.Since(began) < maxFirstWait {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
		if _, err := established.Next(); err != nil {
			t.Errorf("the established watch has ended: %v", err)
		}
	})
}

// changingCatalog is a market whose catalog changes during each query.
type changingCatalog struct {
	*market
	version atomic.Int64
}

func (c *changingCatalog) Scope(protocol.Message) (*impact.Scope, error) {
	version := c.version.Load()
	return &impact.Scope{Query: new(protocol.Screen), Valid: func() bool { return c.version.Load() == version }, Staleness: c.staleness}, nil
}

func TestASavedScreenGetsItsPageWhileTheCatalogKeepsChanging(t *testing.T) {
	var c changingCatalog
	tracker := func(m *market) impact.Tracker {
		c.market = m
		return &c
	}
	withOneRunner(t, tracker, func(t *testing.T, m *market, h *Hub) {
		m.during = func(context.Context, *protocol.Screen) error {
			c.version.Add(1)
			return nil
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, _, err := h.Open(ctx, Request{Watch: protocol.NewWatch(&protocol.Screen{Saved: "s"})})
		if queries := c.version.Load(); err != nil || queries != 1 {
			t.Errorf("%d queries, want one: %v", queries, err)
		}
	})
}
