package running

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func start(t *testing.T, s *Scheduler, from Origin) *Query {
	q := Begin(t.Context(), from)
	q.Bind(s, protocol.OpScreen, &protocol.Screen{Where: "pe < 3"})
	return q
}

// compute works for some milliseconds, and ends the query. busy counts the long queries at work.
func compute(q *Query, milliseconds int, busy func(int32)) error {
	defer q.End()
	for range milliseconds {
		if err := q.Check(); err != nil {
			return q.Cause(err)
		}
		long := q.long != nil && busy != nil
		if long {
			busy(1)
		}
		if time.Sleep(time.Millisecond); long {
			busy(-1)
		}
	}
	return nil
}

func TestLongQueriesShareTheProcessorsAndSpareOneForShortOnes(t *testing.T) {
	for short, want := range map[int]int32{0: 3, 1: 2} {
		synctest.Test(t, func(t *testing.T) {
			s := NewScheduler(Options{Processors: 3, MaxLong: 8})
			for range short {
				_ = compute(start(t, s, Origin{}), 1, nil)
			}
			var mu sync.Mutex
			var now, most int32
			var ends []time.Time
			var all sync.WaitGroup
			for range 6 {
				all.Go(func() {
					err := compute(start(t, s, Origin{}), 250, func(n int32) {
						mu.Lock()
						defer mu.Unlock()
						now += n
						most = max(most, now)
					})
					mu.Lock()
					defer mu.Unlock()
					if ends = append(ends, time.Now()); err != nil {
						t.Error(err)
					}
				})
			}
			if all.Wait(); most != want || ends[5].Sub(ends[0]) > 3*turnTime || s.computing != 0 || len(s.List()) != 0 {
				t.Errorf("%d computed at once, want %d; they ended %v apart; left: %v", most, want, ends[5].Sub(ends[0]), s.List())
			}
		})
	}
}

func TestAFullQueueRejectsOnlyLongQueries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, first := NewScheduler(Options{Processors: 1, MaxLong: 1}), make(chan error)
		go func() { first <- compute(start(t, s, Origin{User: "ann"}), 1e6, nil) }()
		time.Sleep(2 * longAfter)
		for _, c := range []struct {
			cost         float64
			milliseconds int
			want         error
		}{{1, 500, nil}, {highCost, 1, nil}, {highCost, 5, protocol.ErrOverloaded}, {1, 2000, protocol.ErrOverloaded}} {
			q := start(t, s, Origin{})
			q.Expect(c.cost)
			if err := compute(q, c.milliseconds, nil); !errors.Is(err, c.want) {
				t.Errorf("%+v: %v", c, err)
			}
		}
		listed := s.List()
		if len(s.Cancel("other")) != 0 || len(s.Cancel(listed[0].ID)) != 1 || listed[0].User != "ann" || !strings.Contains(listed[0].Query, "pe < 3") {
			t.Errorf("listed %+v", listed)
		}
		if err := <-first; !strings.Contains(fmt.Sprint(err), "administrator") {
			t.Error(err)
		}
	})
}

// A query that checks often must make progress although each yield takes longer than yieldEvery.
func TestSlowYieldsDoNotStarveALongQuery(t *testing.T) {
	const checks, workPerCheck = 10_000, 10 * time.Microsecond
	original, yields := yieldProcessor, 0
	defer func() { yieldProcessor = original }()
	yieldProcessor = func() {
		yields++
		time.Sleep(2 * yieldEvery)
	}
	synctest.Test(t, func(t *testing.T) {
		q := start(t, NewScheduler(Options{Processors: 1, MaxLong: 1}), Origin{})
		defer q.End()
		for range checks {
			if err := q.Check(); err != nil {
				t.Fatal(err)
			}
			time.Sleep(workPerCheck)
		}
	})
	if most := int(checks * workPerCheck / yieldEvery); yields == 0 || yields > most {
		t.Errorf("the query has yielded %d times, want 1 to %d", yields, most)
	}
}

// Two nodes with one turn each must not wait for each other.
func TestAWaitingQueryHasNoTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, freed := NewScheduler(Options{Processors: 1, MaxLong: 2}), false
		q := start(t, s, Origin{OnLong: func() { freed = true }})
		defer q.End()
		for range 2 { // while it is short, and then during a turn
			q.Idle(func() { _ = compute(start(t, s, Origin{}), 200, nil) })
			if err := q.Check(); err != nil || !freed {
				t.Fatal(err, freed)
			}
		}
	})
}

func TestThePiecesOfAResponseAreOneQuery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewScheduler(Options{Processors: 1, MaxLong: 1})
		next := func(previous *Query) *Query {
			q := Begin(t.Context(), Origin{})
			q.Continues(previous)
			q.Bind(s, protocol.OpBacktest, &protocol.Backtest{})
			return q
		}
		first := next(nil)
		_ = compute(first, 100, nil)
		second := next(first)
		if err := second.Check(); err != nil || len(s.Cancel(first.id)) != 1 {
			t.Fatal(err, s.List())
		}
		second.End() // before it has noticed
		if err := compute(next(second), 1, nil); !errors.Is(err, protocol.ErrForbidden) {
			t.Error(err)
		}
	})
}

func TestLongQueriesLeaveTheirWorkers(t *testing.T) {
	s := NewScheduler(Options{Processors: 1, MaxLong: 4})
	pool := admission.NewPool(admission.Options{Workers: 1, Room: 16})
	defer pool.Close()
	var all sync.WaitGroup
	onWorker := func(job func()) {
		pool.Stay()
		all.Go(func() { _ = pool.Run(job) })
	}
	for range 3 {
		onWorker(func() { _ = compute(start(t, s, Origin{Worker: pool}), 1e6, nil) })
	}
	wait.Until(t, "one worker has started three queries", func() bool { return len(s.List()) == 3 })
	for _, q := range s.List() {
		s.Cancel(q.ID)
	}
	all.Wait()
	var busy atomic.Int32
	for range 8 {
		onWorker(func() {
			if busy.Add(1) > 1 {
				t.Error("the pool has kept a further worker")
			}
			time.Sleep(time.Millisecond)
			busy.Add(-1)
		})
	}
	all.Wait()
}

func TestMemory(t *testing.T) {
	s := NewScheduler(Options{Room: func() int64 { return 64 * unit }})
	large, other := start(t, s, Origin{}), start(t, s, Origin{})
	for i, c := range []struct {
		q     *Query
		use   Use
		units int
		want  error
	}{
		{large, Positions, 40, nil}, {large, Positions, 47, nil}, {large, Rows, 2, protocol.ErrTooLarge},
		{other, Rows, 10, protocol.ErrOverloaded}, {other, Rows, 4, nil},
	} {
		err := c.q.Hold(c.use, c.units*unit)
		if !errors.Is(err, c.want) || errors.Is(err, protocol.ErrTooLarge) && !strings.Contains(err.Error(), "holdings") {
			t.Errorf("step %d: %v, want %v", i, err, c.want)
		}
	}
	large.End()
	err := other.Hold(Rows, 48*unit)
	other.End()
	if _, bytes, rejected, _ := s.Counts(); err != nil || bytes != 0 || rejected != 2 {
		t.Error(err, bytes, rejected)
	}
}

func TestQueriesThatWaitLeaveTheirWorkersWhenTheQueueIsFull(t *testing.T) {
	s := NewScheduler(Options{Processors: 1, MaxLong: 1})
	pool := admission.NewPool(admission.Options{Workers: 1, Room: 16})
	defer pool.Close()
	responds := make(chan struct{})
	var all sync.WaitGroup
	for range 3 {
		pool.Stay()
		all.Go(func() {
			_ = pool.Run(func() {
				q := start(t, s, Origin{Worker: pool})
				defer q.End()
				q.Idle(func() { <-responds })
			})
		})
	}
	wait.Until(t, "all wait at once", func() bool { return s.vacated.Load() == 3 })
	close(responds)
	if all.Wait(); s.vacated.Load() != 0 {
		t.Error("a query has not rejoined")
	}
}

func TestNeverRejectFinishesQueriesBeyondTheMaximum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewScheduler(Options{Processors: 1, MaxLong: 2, NeverReject: true})
		var all sync.WaitGroup
		for i := range 6 {
			all.Go(func() {
				q := start(t, s, Origin{})
				q.Expect(float64(i%2) * highCost)
				if err := compute(q, 2000, nil); err != nil {
					t.Error(err)
				}
			})
		}
		time.Sleep(overstay)
		if long := len(s.List()); long != 2 {
			t.Errorf("%d queries have left their workers, want 2", long)
		}
		all.Wait()
	})
}

func TestWaitingForAProcessorDoesNotMakeAQueryLong(t *testing.T) {
	for _, c := range []struct {
		name        string
		work, pause time.Duration // between two checks
		first, last time.Duration // it becomes long within these bounds
	}{
		{"an idle machine", time.Millisecond, 0, longAfter, longAfter},
		{"a busy machine", time.Millisecond, 19 * time.Millisecond, 20 * leastWork, 22 * leastWork},
		{"a slow disk", 0, 20 * time.Millisecond, stalledAfter, stalledAfter},
	} {
		synctest.Test(t, func(t *testing.T) {
			used, workers := time.Hour, admission.NewPool(admission.Options{Workers: 1, Room: 1})
			defer workers.Close()
			s := NewScheduler(Options{Processors: 1, MaxLong: 1, WorkerTime: func() (time.Duration, bool) { return used, true }})
			q := start(t, s, Origin{Worker: workers})
			defer q.End()
			for q.Check() == nil && q.long == nil {
				time.Sleep(c.work + c.pause)
				used += c.work
			}
			if ran := q.ran(); ran < c.first || ran > c.last {
				t.Errorf("on %s it became long after %v", c.name, ran)
			}
		})
	}
}
