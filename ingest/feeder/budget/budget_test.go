package budget

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestFeedsShareTheLoadAndNoneStarves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const span = 10 * time.Hour
		ctx, cancel := context.WithTimeout(t.Context(), span)
		defer cancel()
		b, costs := New(10), []time.Duration{time.Minute, 5 * time.Second, 50 * time.Millisecond}
		busy := make([]time.Duration, len(costs))
		var feeds sync.WaitGroup
		for i, cost := range costs {
			feeds.Go(func() {
				a := b.Account(cost.String())
				for ended := time.Now(); a.Await(ctx) == nil; ended = time.Now() {
					if waited := time.Since(ended); waited > 31*cost {
						t.Errorf("a query of %s has waited for %s", cost, waited)
					}
					time.Sleep(cost)
					a.Charge(cost)
					busy[i] += cost
				}
				busy[i] -= cost // it is not repaid yet
			})
		}
		feeds.Wait()
		if total := busy[0] + busy[1] + busy[2]; total > span/10 || total < span/11 {
			t.Errorf("the source was busy for %v of %s", busy, span)
		}
	})
}

func TestIdleTimeIsNoCredit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for share, want := range map[Share]time.Duration{0: 0, 25: 4 * time.Second} {
			a := New(share).Account("prices")
			time.Sleep(time.Hour)
			a.Charge(time.Second)
			if got := a.Wait(); got != want {
				t.Errorf("%v%%: got %s, want %s", float64(share), got, want)
			}
		}
	})
}

func TestShareIsAPercentage(t *testing.T) {
	for text, want := range map[string]string{"10%": "10%", "2.5 %": "2.5%", "100%": "100%", "0.1": "", "0%": "", "101%": "", "NaN%": "", "%": ""} {
		var s Share
		if err := s.Set(text); s.String() != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %q, %v; want %q", text, &s, err, want)
		}
	}
}
