package running

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var ann, bob = Origin{User: "ann", EndUser: true}, Origin{User: "bob", EndUser: true}

func TestAnEndUserLeavesAWorkerAndAProcessorToOthers(t *testing.T) {
	for _, milliseconds := range []int{40, 400} { // short and long queries
		synctest.Test(t, func(t *testing.T) {
			s, pool := NewScheduler(Options{Processors: 2, MaxLong: 8}), admission.NewPool(admission.Options{Workers: 2, Room: 8})
			defer pool.Close()
			run := func(from Origin) {
				from.Worker = pool
				pool.Stay()
				_ = pool.Run(func() {
					if err := compute(start(t, s, from), milliseconds, nil); err != nil {
						t.Error(err)
					}
				})
			}
			var all sync.WaitGroup
			for range 4 {
				all.Go(func() { run(ann) })
			}
			time.Sleep(10 * time.Millisecond)
			began := time.Now()
			if run(bob); time.Since(began) != time.Duration(milliseconds)*time.Millisecond {
				t.Errorf("a query of %d ms took %v in simulated time", milliseconds, time.Since(began))
			}
			if all.Wait(); len(s.shares.byUser) != 0 || s.computing != 0 || s.vacated.Load() != 0 {
				t.Error("a share, a turn or a worker is left over")
			}
		})
	}
}

func TestQueriesOfAnEndUserMayWaitForEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewScheduler(Options{Processors: 1, MaxLong: 8})
		var all sync.WaitGroup
		for range 3 {
			all.Go(func() {
				q := start(t, s, ann)
				defer q.End()
				for range 30 {
					time.Sleep(3 * time.Millisecond)
					if err := q.Check(); err != nil || !q.hasShare {
						t.Errorf("it computes without its share: %v", err)
					}
					q.Idle(func() { _ = compute(start(t, s, ann), 5, nil) })
				}
			})
		}
		all.Wait()
	})
}

func TestAQueryThatWaitsForItsShareCanEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewScheduler(Options{Processors: 1, MaxLong: 8})
		holder := start(t, s, ann)
		defer holder.End()
		holder.tryShare()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		q := Begin(ctx, ann)
		q.Bind(s, protocol.OpScreen, &protocol.Screen{})
		if err := compute(q, 5, nil); err == nil || len(holder.share.computing) != 1 {
			t.Errorf("it has taken or freed the processor of another query: %v", err)
		}
	})
}
