package watch

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const pacedInterval = 50 * time.Millisecond

// busyNode has two processors, in simulated time. The offset of a query is its cost in
// microseconds.
type busyNode struct {
	*testing.T
	market
	hub       *Hub
	evaluator *Evaluator

	counting sync.Mutex
	usage
	running int
}

// usage is what the queries of a busyNode have done.
type usage struct {
	busy    time.Duration
	crowded int // queries that began while another query ran
	updates map[protocol.Params][]time.Time
}

func withBusyNode(t *testing.T, test func(*busyNode)) {
	synctest.Test(t, func(t *testing.T) {
		b := &busyNode{T: t, market: market{changed: make(chan struct{}, 1)}, usage: usage{updates: map[protocol.Params][]time.Time{}}}
		b.during = b.compute
		workers := admission.NewPool(admission.Options{Workers: 2, Room: 8})
		b.evaluator = NewEvaluator(b, EvaluatorOptions{Tracker: &b.market, Interval: pacedInterval, Workers: workers, Parallel: 2})
		b.hub = NewHub(b.evaluator, Options{MaxWatchers: 1000, MaxBytes: 1 << 24, Heartbeat: time.Hour})
		defer workers.Close()
		test(b)
		b.hub.Close()
		if p := b.evaluator.pacer; p.feeds != 0 || p.unfinished != 0 {
			t.Errorf("the pacer still counts %d feeds and %v of work", p.feeds, p.unfinished)
		}
	})
}

// Catalog makes the first page of a new watcher include the last write.
func (b *busyNode) Catalog(_ context.Context, c *protocol.Catalog) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	c.Applied = b.index
	return nil
}

func (b *busyNode) compute(_ context.Context, q *protocol.Screen) error {
	cost := time.Duration(q.Offset) * time.Microsecond
	b.counting.Lock()
	b.busy += cost
	b.crowded += min(b.running, 1)
	b.running++
	b.counting.Unlock()
	time.Sleep(cost)
	b.counting.Lock()
	defer b.counting.Unlock()
	b.running--
	b.updates[q.Params] = append(b.updates[q.Params], time.Now())
	return nil
}

func pageName(group string, i int) protocol.Params {
	return protocol.Params(fmt.Sprintf(`{"%s":%d}`, group, i))
}

// open opens some pages that share no query.
func (b *busyNode) open(group string, count int, cost time.Duration, list ...string) (all []*Watcher) {
	for i := range count {
		q := &protocol.Screen{Params: pageName(group, i), Offset: int(cost.Microseconds()), Subjects: list}
		all = append(all, open(b.T, b.hub, Request{Watch: protocol.NewWatch(q)}))
	}
	return all
}

func (b *busyNode) write() {
	b.mu.Lock()
	b.index++
	b.mu.Unlock()
	select {
	case b.changed <- struct{}{}:
	default:
	}
}

// trade writes 100 times a second, and returns the usage of that time.
func (b *busyNode) trade(length time.Duration) usage {
	b.takeUsage()
	for range length / (10 * time.Millisecond) {
		b.write()
		time.Sleep(10 * time.Millisecond)
	}
	return b.takeUsage()
}

func (b *busyNode) takeUsage() usage {
	b.counting.Lock()
	defer b.counting.Unlock()
	taken := b.usage
	b.usage = usage{updates: map[protocol.Params][]time.Time{}}
	return taken
}

// steadyTime is the length of the usage that steady returns.
const steadyTime = 4 * time.Second

func (b *busyNode) steady() usage {
	b.trade(2 * time.Second)
	return b.trade(steadyTime)
}

// wantUpdates checks the longest time between two updates of each page of a group.
func (b *busyNode) wantUpdates(u usage, group string, count int, every time.Duration) {
	b.Helper()
	for i := range count {
		last := time.Now().Add(-steadyTime)
		for _, at := range append(u.updates[pageName(group, i)], time.Now()) {
			if gap := at.Sub(last); gap > every {
				b.Errorf("page %d of %q had no update for %v, want at most %v", i, group, gap, every)
				return
			}
			last = at
		}
	}
}

func (b *busyNode) wantProcessors(u usage, least, most float64) {
	b.Helper()
	if used := u.busy.Seconds() / steadyTime.Seconds(); used < least || used > most {
		b.Errorf("watches used %.2f processors, want %.2f to %.2f", used, least, most)
	}
}

func TestPagesKeepTheirIntervalBelowHalfOfTheProcessors(t *testing.T) {
	withBusyNode(t, func(b *busyNode) {
		b.open("light", 20, time.Millisecond)
		b.open("heavy", 2, 10*time.Millisecond)
		u := b.steady()
		b.wantUpdates(u, "light", 20, pacedInterval*3/2)
		b.wantUpdates(u, "heavy", 2, pacedInterval*3/2)
		b.wantProcessors(u, 0.78, 0.82)
	})
}

func TestOverloadSlowsExpensivePagesAndLeavesAProcessorFree(t *testing.T) {
	withBusyNode(t, func(b *busyNode) {
		b.open("light", 50, time.Millisecond)
		b.open("heavy", 50, 10*time.Millisecond)
		b.open("list", 1, 200*time.Microsecond, "a")
		u := b.steady()
		b.wantProcessors(u, 0.9, 1.1)
		b.wantUpdates(u, "heavy", 50, time.Second)
		b.wantUpdates(u, "light", 50, time.Second/2)
		b.wantUpdates(u, "list", 1, pacedInterval*3/2)
		if u.crowded > 0 {
			b.Errorf("%d queries took the second processor", u.crowded)
		}
	})
}

func TestPagesTakeMoreThanHalfOfTheProcessorsForOneUpdateASecond(t *testing.T) {
	withBusyNode(t, func(b *busyNode) {
		b.open("heavy", 300, 5*time.Millisecond)
		b.open("list", 1, 200*time.Microsecond, "a")
		u := b.steady()
		b.wantProcessors(u, 1.5, 1.9)
		b.wantUpdates(u, "heavy", 300, time.Second)
		b.wantUpdates(u, "list", 1, pacedInterval*3/2)
	})
}

func TestExpensiveListsAreSlowedToo(t *testing.T) {
	withBusyNode(t, func(b *busyNode) {
		b.open("list", 50, 5*time.Millisecond, "a")
		u := b.steady()
		b.wantProcessors(u, 0.9, 1.1)
		b.wantUpdates(u, "list", 50, time.Second)
	})
}

func TestPagesSpeedUpWhenTheOverloadEnds(t *testing.T) {
	withBusyNode(t, func(b *busyNode) {
		b.open("light", 10, 2*time.Millisecond)
		heavy := b.open("heavy", 300, 10*time.Millisecond)
		b.steady()
		for _, w := range heavy {
			w.Close()
		}
		u := b.steady()
		b.wantUpdates(u, "light", 10, pacedInterval*3/2)
		b.wantProcessors(u, 0.38, 0.42)
	})
}

func TestAPostponedPageGetsTheLastWrite(t *testing.T) {
	withBusyNode(t, func(b *busyNode) {
		all := b.open("heavy", 80, 10*time.Millisecond, "a")
		b.trade(time.Second)
		time.Sleep(time.Second)
		for i, w := range all {
			if u := next(b.T, w); u.Index != b.index {
				b.Errorf("page %d is at index %d of %d", i, u.Index, b.index)
			}
		}
	})
}

func TestANewWatcherDoesNotWaitForThePauseOfItsPage(t *testing.T) {
	withBusyNode(t, func(b *busyNode) {
		b.open("heavy", 80, 10*time.Millisecond)
		b.trade(2 * time.Second)
		for i := range 10 {
			b.write()
			began := time.Now()
			q := &protocol.Screen{Params: pageName("heavy", 8*i), Offset: 10_000}
			open(b.T, b.hub, Request{Watch: protocol.NewWatch(q)})
			if waited := time.Since(began); waited > 4*pacedInterval {
				b.Errorf("the first page took %v", waited)
			}
		}
	})
}
