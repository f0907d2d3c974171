package watch

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var stopped = protocol.Staleness{Code: protocol.NoticeFeedStopped, Since: 7, Message: "stopped"}

func (m *market) staleness() protocol.Staleness {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.stale
}

func (m *market) setStaleness(s protocol.Staleness) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stale = s
}

func nextAfter(t *testing.T, d time.Duration, w *Watcher) Update {
	time.Sleep(d)
	synctest.Wait()
	return next(t, w)
}

func TestAPageIsStaleUntilItHasCaughtUp(t *testing.T) {
	withLists(t, 1, func(t *testing.T, m *market, all []*Watcher) {
		m.setStaleness(stopped)
		u := nextAfter(t, time.Second, all[0])
		for features, want := range map[protocol.FeatureSet]protocol.Staleness{protocol.AllFeatures(): stopped, 0: {}} {
			var e protocol.WatchEvent
			if err := e.Decode(u.AppendNativeFor(nil, features)); err != nil || e.Stale != want || e.Kind != protocol.WatchChange || len(e.Changes) > 0 {
				t.Errorf("with the features %v: %+v, %v", features, e, err)
			}
		}
		m.tick(nil)
		if e := message(next(t, all[0])); e.Stale != stopped || len(e.Changes) == 0 {
			t.Errorf("a write while it is stale: %+v", e)
		}
		m.tick(func(ctx context.Context, _ *protocol.Screen) error { return pause.For(ctx, 5*time.Second) })
		m.setStaleness(protocol.Staleness{})
		if u := nextAfter(t, 3*time.Second, all[0]); u.Event != nil {
			t.Errorf("before the query has ended: %+v", message(u))
		}
		if e := message(nextAfter(t, 3*time.Second, all[0])); e.Stale.IsStale() || len(e.Changes) == 0 || all[0].feed.hub.staleFeeds.Load() != 0 {
			t.Errorf("after the query: %+v", e)
		}
	})
}

func TestAWatchThatIsNotEvaluatedSaysSo(t *testing.T) {
	withLists(t, 8, func(t *testing.T, m *market, all []*Watcher) {
		written := time.Now().Unix()
		m.tick(func(context.Context, *protocol.Screen) error {
			time.Sleep(time.Second / 50)
			return protocol.ErrOverloaded
		})
		if u := nextAfter(t, maxDelay-2*time.Second, all[0]); u.Event != nil {
			t.Errorf("too early: %+v", message(u))
		}
		if s := nextAfter(t, 3*time.Second, all[0]).Staleness(); s.Code != protocol.StaleWatchDelayed || s.Since != written {
			t.Errorf("under overload: %+v", s)
		}
		m.tick(nil)
		if s := nextAfter(t, time.Second, all[0]).Staleness(); s.IsStale() {
			t.Errorf("after the overload: %+v", s)
		}
	})
}
