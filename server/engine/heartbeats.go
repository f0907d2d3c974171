package engine

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
)

// A feed's record has the time of its last write by the master's wall clock, which may be wrong or
// may step. So each node notes when that write arrived, by its own monotonic clock, and corrects
// the times of the records that it judges and returns. The stored records stay as they are.

// heartbeatTolerance is the difference, in seconds, between the time of a heartbeat and that of its
// arrival which the log's delay may explain.
const heartbeatTolerance = 5

// arrival is the moment at which this node first had a heartbeat.
type arrival struct {
	stamp int64 // Feed.Heartbeat
	at    time.Time
	// prompt says that the node was current, so the heartbeat was new. A heartbeat from the store,
	// or from a log that the node is catching up on, may be of any age.
	prompt bool
}

// correction returns the seconds to add to the times of the feed's record.
func (a arrival) correction(now time.Time) int64 {
	shift := now.Unix() - int64(now.Sub(a.at)/time.Second) - a.stamp
	if shift < -heartbeatTolerance || shift > heartbeatTolerance && a.prompt {
		return shift
	}
	return 0
}

// heartbeatArrivals has the last arrival of each feed. Readers neither lock nor allocate.
type heartbeatArrivals struct {
	noting sync.Mutex
	byName atomic.Pointer[map[string]arrival]
	// isServing reports whether the node has caught up after its start. An engine without a node
	// has none, and leaves all times as they are stored.
	isServing atomic.Pointer[func() bool]
}

func (h *heartbeatArrivals) all() map[string]arrival {
	if all := h.byName.Load(); all != nil {
		return *all
	}
	return nil
}

// SetServing tells the engine how to learn that its node has caught up after its start. From then
// on, a heartbeat that arrives counts as new whatever its time says. It is for the node.
func (e *Engine) SetServing(is func() bool) { e.heartbeats.isServing.Store(&is) }

// noteHeartbeats notes the arrivals of the feeds that some applied entries have written. at
// precedes their application, so a slow commit makes no heartbeat look younger.
func (e *Engine) noteHeartbeats(entries []protocol.Entry, outcomes [][]error, at time.Time) {
	var written []string
	for i := range entries {
		for j, w := range entries[i].Writes {
			if w.Feed != nil && j < len(outcomes[i]) && outcomes[i][j] == nil {
				written = append(written, w.Feed.Name)
			}
		}
	}
	if len(written) > 0 {
		e.noteArrivals(written, at)
	}
}

// noteArrivals notes the arrivals of the named feeds, and of the heartbeats that no write has
// brought, as after a start or a restore.
func (e *Engine) noteArrivals(written []string, now time.Time) {
	h := &e.heartbeats
	serving := h.isServing.Load()
	if serving == nil {
		return
	}
	h.noting.Lock()
	defer h.noting.Unlock()
	feeds, known := e.root.Load().Feeds(), h.all()
	if len(feeds) == 0 && len(known) == 0 {
		return
	}
	prompt := (*serving)() && !e.nodeStaleness().IsStale()
	next := make(map[string]arrival, len(feeds))
	for i := range feeds {
		f := &feeds[i]
		a, ok := known[f.Name]
		switch {
		case slices.Contains(written, f.Name):
			a = arrival{stamp: f.Heartbeat, at: now, prompt: prompt}
		case !ok || a.stamp != f.Heartbeat:
			a = arrival{stamp: f.Heartbeat, at: now}
		}
		next[f.Name] = a
	}
	h.byName.Store(&next)
}

// observedFeeds returns the records of a root's feeds, with times by this node's present clock. The
// caller must not change them. It allocates only while a clock is wrong.
func (e *Engine) observedFeeds(rt *derived.Root) []protocol.Feed {
	feeds := rt.Feeds()
	if len(feeds) == 0 {
		return nil
	}
	known, now, copied := e.heartbeats.all(), e.clockTime(), false
	for i := range feeds {
		a, ok := known[feeds[i].Name]
		if !ok {
			continue
		}
		shift := a.correction(now)
		if shift == 0 {
			continue
		}
		if !copied {
			feeds, copied = slices.Clone(feeds), true
		}
		redate(&feeds[i], shift)
	}
	return feeds
}

// redate moves the times that the last write of a feed has set, and the last success before it.
func redate(f *protocol.Feed, shift int64) {
	f.Heartbeat += shift
	if f.LastSuccess > 0 {
		f.LastSuccess += shift
	}
	if f.Failing {
		f.LastErrorAt += shift
	}
}

// clockTime returns the present with its reading of the monotonic clock.
func (e *Engine) clockTime() time.Time {
	if e.clock != nil {
		return e.clock()
	}
	return time.Now()
}
