package watch

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// customers is a node with two runners, in simulated time.
type customers struct {
	*testing.T
	market
	hub *Hub
}

func withCustomers(t *testing.T, test func(*customers)) {
	synctest.Test(t, func(t *testing.T) {
		c, workers := &customers{T: t, market: market{changed: make(chan struct{})}}, admission.NewPool(admission.Options{Workers: 2, Room: 8})
		e := NewEvaluator(&c.market, EvaluatorOptions{Tracker: &c.market, Interval: time.Millisecond, Workers: workers, Parallel: 2})
		c.hub = NewHub(e, Options{MaxWatchers: 64, MaxBytes: 1 << 24, Heartbeat: time.Hour})
		defer workers.Close()
		defer c.hub.Close()
		test(c)
		c.hub.endAll(ErrClosed)
		time.Sleep(time.Second)
		if synctest.Wait(); len(e.queue.owners) != 0 {
			t.Errorf("owners are left over: %v", e.queue.owners)
		}
	})
}

func (c *customers) watch(user string, x int, list ...string) *Watcher {
	q := &protocol.Screen{Subjects: list, Params: protocol.Params(fmt.Sprintf(`{"x":%d}`, x))}
	return open(c.T, c.hub, Request{Watch: protocol.NewWatch(q), EndUser: user})
}

func (c *customers) wantEvent(w *Watcher) {
	c.Helper()
	if next(c.T, w).Event == nil {
		c.Error("the watch waits for a slow watch")
	}
}

// stall never finishes a query that lists the subject "slow".
func stall(ctx context.Context, q *protocol.Screen) error {
	if slices.Contains(q.Subjects, "slow") {
		<-ctx.Done()
	}
	return ctx.Err()
}

func TestSlowWatchesDelayOnlyTheirEndUser(t *testing.T) {
	withCustomers(t, func(c *customers) {
		for x := range 20 {
			c.watch("ann", x, "slow")
		}
		own, bob, operator := c.watch("ann", 20, "a"), c.watch("bob", 21, "a"), c.watch("", 22, "a")
		for range 3 {
			c.tick(stall)
			c.wantEvent(bob)
			c.wantEvent(operator)
		}
		c.watch("eve", 23, "a") // a first page
		if next(c.T, own).Event != nil {
			c.Error("ann has more than one job")
		}
		c.watch("bob", 20, "a") // takes the feed out of ann's backlog
		synctest.Wait()
		c.wantEvent(own)
		c.tick(stall)
		c.wantEvent(own)
	})
}

func TestListsOfEndUsersShareAQueryWithListsOfTheirSize(t *testing.T) {
	withCustomers(t, func(c *customers) {
		var short []*Watcher
		long := []string{"slow"}
		for i := range 10 {
			short = append(short, c.watch(fmt.Sprint("user", i), 0, fmt.Sprint(i)))
			long = append(long, fmt.Sprint(i))
		}
		for i := range 10 {
			c.watch("ann", 0, append(slices.Clone(long), fmt.Sprint("own", i))...)
		}
		if queries := c.tick(stall); queries != 2 {
			c.Errorf("%d queries, want one for ann and one for the others", queries)
		}
		for _, w := range short {
			c.wantEvent(w)
		}
	})
}

func TestAnEndUserHasAtMostTwoLongWatches(t *testing.T) {
	withCustomers(t, func(c *customers) {
		s := running.NewScheduler(running.Options{Processors: 2, MaxLong: 64})
		c.watch("ann", 0, "slow")
		cheap := c.watch("ann", 1, "a")
		for x := range 10 {
			c.watch("ann", 2+x, "slow")
		}
		c.tick(func(ctx context.Context, screen *protocol.Screen) error {
			q := running.From(ctx)
			for q.Bind(s, protocol.OpScreen, screen); screen.Subjects[0] == "slow" && q.Check() == nil; {
				time.Sleep(time.Millisecond)
			}
			return ctx.Err()
		})
		c.wantEvent(cheap)
		if long := s.List(); len(long) != 2 || long[0].User != "ann" {
			c.Errorf("the long queries are %+v", long)
		}
	})
}

func TestAllWatchesOfAnEndUserOutliveAFailedBatch(t *testing.T) {
	withCustomers(t, func(c *customers) {
		all := []*Watcher{c.watch("ann", 0, "a"), c.watch("ann", 0, "b"), c.watch("ann", 0, "c"), c.watch("ann", 1, "a")}
		c.tick(func(_ context.Context, q *protocol.Screen) error {
			if len(q.Subjects) > 1 {
				return protocol.ErrTooLarge
			}
			return nil
		})
		for _, w := range all {
			c.wantEvent(w)
		}
	})
}
