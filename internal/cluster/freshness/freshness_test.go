package freshness

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestOnlyALongFaultMakesANodeStale(t *testing.T) {
	fails := func(context.Context) error { return protocol.ErrUnavailable }
	takes := func(d time.Duration) func(context.Context) error {
		return func(ctx context.Context) error { return pause.For(ctx, d) }
	}
	for name, c := range map[string]struct {
		barrier func(context.Context) error
		lasts   time.Duration
		stale   bool
	}{
		"election":   {fails, 10 * time.Second, false},
		"steady lag": {takes(10 * time.Second), time.Minute, false},
		"no master":  {fails, time.Minute, true},
		"far behind": {takes(20 * time.Second), time.Minute, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			m, began := New(), time.Now().Add(time.Minute)
			go m.Run(t.Context(), func(ctx context.Context) error {
				if age := time.Since(began); age > 0 && age < c.lasts {
					return c.barrier(ctx)
				}
				return nil
			}, slog.New(slog.DiscardHandler))
			time.Sleep(time.Second / 2)
			for range 180 {
				time.Sleep(time.Second)
				s, age := m.Staleness(time.Now()), time.Since(began)
				if want := c.stale && age > Limit && age < c.lasts; s.IsStale() != want || want && s.Since != began.Unix() {
					t.Fatalf("%s, after %v: %+v", name, age, s)
				}
			}
		})
	}
}
