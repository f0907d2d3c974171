package engine

import (
	"container/list"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
	"weak"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// ErrNotKept means that the engine does not have the state of a log index: it is too old, it was
// applied together with later ones, or the store has been replaced.
var ErrNotKept = errors.New("engine: the state of that log index is not kept")

// keepShareRoots is the default of Options.KeepRoots on a shard.
const keepShareRoots = 5 * time.Second

// Bounds of the roots that nobody holds. They take precedence over Options.KeepRoots.
const (
	maxIdleRoots = 4096
	maxIdleBytes = 256 << 20
	minIdleBytes = 32 << 20 // however small Options.HeapBytes is
)

// keptRoot is the state of one log index.
type keptRoot struct {
	root *derived.Root // the latest that was published at the index
	// first is the earliest. Later ones may have evicted more, so it alone recognizes the requests
	// for history of them all.
	first   model.Root
	rows    *store.Snapshot // nil if history is never evicted
	holders int
	bytes   int           // that it has beyond its successor
	idle    *list.Element // while nobody holds it
	since   time.Time     // when it became idle
}

// keptRoots has the roots that can be read by index: those that are held, and idle ones, which
// expire in the order in which they were replaced or released.
type keptRoots struct {
	option   time.Duration // Options.KeepRoots
	maxBytes int

	mu      sync.Mutex
	period  time.Duration // for which idle roots stay
	byIndex map[uint64]*keptRoot
	newest  *keptRoot // held by the engine itself; nil if period is 0
	idle    list.List // of *keptRoot, oldest first
	bytes   int       // of the idle ones
	timer   *time.Timer
}

// idleBytes returns the memory limit of idle roots.
func (o *Options) idleBytes() int {
	if o.HeapBytes > 0 {
		return int(min(max(o.HeapBytes/heapShare, minIdleBytes), maxIdleBytes))
	}
	return maxIdleBytes
}

// periodOf returns for how long the roots of a store are kept.
func (k *keptRoots) periodOf(rt *derived.Root) time.Duration {
	if k.option == 0 && rt.Share() != nil {
		return keepShareRoots
	}
	return max(k.option, 0)
}

// At returns a Reader whose queries all see the state of a log index, until release is called. It
// waits for an index that is not applied yet. An earlier one is available while it is held, and for
// Options.KeepRoots after it was replaced or released; otherwise the error wraps ErrNotKept. So may
// that of a query after Swap.
func (e *Engine) At(ctx context.Context, index uint64) (r Reader, release func(), err error) {
	rt, release, err := e.hold(ctx, index)
	if err != nil {
		return Reader{}, nil, err
	}
	return Reader{e: e, root: rt}, release, nil
}

// hold returns the root of an index, which stays readable until release is called.
func (e *Engine) hold(ctx context.Context, index uint64) (rt *derived.Root, release func(), err error) {
	if err := e.WaitApplied(ctx, index); err != nil {
		return nil, nil, err
	}
	if rt, release = e.tryHold(index); rt != nil {
		return rt, release, nil
	}
	if index == e.Applied() {
		if rt, release = e.holdNewest(); rt.Applied() == index {
			return rt, release, nil
		}
		release()
	}
	return nil, nil, fmt.Errorf("%w: index %d, applied %d", ErrNotKept, index, e.Applied())
}

// tryHold is hold for a caller that must not wait. It returns a nil root if the root is not kept.
func (e *Engine) tryHold(index uint64) (rt *derived.Root, release func()) {
	return e.holdKept(func(k *keptRoots) *keptRoot { return k.byIndex[index] })
}

// holdNewest is hold for the current root.
func (e *Engine) holdNewest() (rt *derived.Root, release func()) {
	e.current() // a day may have begun
	if rt, release = e.holdKept(func(k *keptRoots) *keptRoot { return k.newest }); rt != nil {
		return rt, release
	}
	e.applying.Lock() // the store is at the root's index
	defer e.done()
	return e.holdKept(func(k *keptRoots) *keptRoot {
		rt := e.root.Load()
		if k.byIndex[rt.Applied()] == nil {
			k.byIndex[rt.Applied()] = e.newKept(rt)
		}
		return k.byIndex[rt.Applied()]
	})
}

// holdKept holds the root that find returns, unless that is nil.
func (e *Engine) holdKept(find func(*keptRoots) *keptRoot) (rt *derived.Root, release func()) {
	k := &e.kept
	k.mu.Lock()
	defer k.mu.Unlock()
	r := find(k)
	if r == nil {
		return nil, nil
	}
	k.acquire(r)
	e.derived.Holds.Add(1)
	return r.root, sync.OnceFunc(func() {
		e.derived.Holds.Add(-1)
		k.mu.Lock()
		defer k.mu.Unlock()
		k.release(r)
	})
}

// newKept returns the entry of a root, at whose index the store must be.
func (e *Engine) newKept(rt *derived.Root) *keptRoot {
	r := &keptRoot{root: rt, first: rt.Root}
	if e.evictsHistory() {
		r.rows = e.store.Snapshot()
	}
	return r
}

// evictsHistory reports whether a root may have to read series from the store.
func (e *Engine) evictsHistory() bool { return e.historyBytes > 0 || e.heapBytes > 0 }

// storeRoot makes rt the current root. Whoever sees it can hold it.
func (e *Engine) storeRoot(rt *derived.Root) {
	k, old := &e.kept, e.root.Load()
	loaded := old == nil || old.Epoch() != rt.Epoch()
	var fresh *keptRoot
	var bytes int
	if k.periodOf(rt) > 0 && (loaded || old.Applied() != rt.Applied()) {
		if fresh = e.newKept(rt); !loaded {
			bytes = old.BytesBeyond(rt)
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	e.root.Store(rt)
	if loaded {
		k.reset(k.periodOf(rt))
	}
	if fresh != nil {
		k.advance(fresh, bytes)
	} else if r := k.byIndex[rt.Applied()]; r != nil {
		r.root = rt
	}
}

// advance replaces the newest root, which has so many bytes beyond the new one.
func (k *keptRoots) advance(r *keptRoot, bytes int) {
	previous := k.newest
	k.newest, k.byIndex[r.first.Applied()] = r, r
	if k.acquire(r); previous != nil {
		previous.bytes = bytes
		k.release(previous)
	}
}

// reset forgets all roots, held ones too, because their store is about to be closed.
func (k *keptRoots) reset(period time.Duration) {
	for _, r := range k.byIndex {
		k.drop(r)
	}
	k.period, k.byIndex, k.newest = period, map[uint64]*keptRoot{}, nil
}

func (k *keptRoots) acquire(r *keptRoot) {
	r.holders++
	k.wake(r)
}

// wake takes a root off the idle list, if it is on it.
func (k *keptRoots) wake(r *keptRoot) {
	if r.idle != nil {
		k.idle.Remove(r.idle)
		r.idle, k.bytes = nil, k.bytes-r.bytes
	}
}

func (k *keptRoots) release(r *keptRoot) {
	if r.holders--; r.holders > 0 || k.byIndex[r.first.Applied()] != r {
		return
	}
	r.idle, r.since, k.bytes = k.idle.PushBack(r), time.Now(), k.bytes+r.bytes
	k.trim()
}

func (k *keptRoots) drop(r *keptRoot) {
	k.wake(r)
	if delete(k.byIndex, r.first.Applied()); r.rows != nil {
		r.rows.Close()
	}
}

// trim drops the idle roots that have expired or exceed the bounds, and sets a timer for the rest.
func (k *keptRoots) trim() {
	for k.idle.Len() > 0 {
		r := k.idle.Front().Value.(*keptRoot)
		left := k.period - time.Since(r.since)
		if left <= 0 || k.idle.Len() > maxIdleRoots || k.bytes > k.maxBytes {
			k.drop(r)
			continue
		}
		if k.timer == nil {
			roots := weak.Make(k) // an engine has no Close that could stop the timer
			k.timer = time.AfterFunc(left, func() {
				if k := roots.Value(); k != nil {
					k.expire()
				}
			})
		}
		return
	}
}

func (k *keptRoots) expire() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.timer = nil
	k.trim()
}

// serving returns a root that has the reports of a request, or nil.
//
// Idle roots count too: the read may be shared with a query that is just about to hold one.
func (k *keptRoots) serving(q *series.Request) *keptRoot {
	for _, held := range [...]bool{true, false} {
		for _, r := range k.byIndex {
			if (r.holders > 0) == held && r.rows != nil && q.Slot < r.first.Slots() && r.first.Serves(q) {
				return r
			}
		}
	}
	return nil
}

// counts returns the number of roots besides the newest, and the memory of the idle ones.
func (k *keptRoots) counts(applied uint64) (roots, bytes int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if roots = len(k.byIndex); k.byIndex[applied] != nil {
		roots--
	}
	return roots, k.bytes
}

// readKept is readSeries for reports that the store has replaced.
func (e *Engine) readKept(q *series.Request) (*series.Series, error) {
	var r *keptRoot
	_, release := e.holdKept(func(k *keptRoots) *keptRoot {
		r = k.serving(q)
		return r
	})
	if r == nil {
		return nil, series.ErrMoved
	}
	defer release()
	e.seriesReads.Add(1)
	info, subject := r.first.Catalog().Table(q.Slot), r.first.Subject(q.Subject).Key
	found, err := r.rows.SeriesWithin(info.Number, subject, q.From, q.To)
	switch {
	case e.root.Load().Epoch() != q.Epoch:
		return nil, series.ErrMoved // the store was replaced, and the snapshot closed
	case err != nil:
		return nil, fmt.Errorf("read the history of %q in table %q: %w", subject, info.Name, err)
	case found.Applied != r.first.Applied(): // taken after a commit that was reported as failed
		return nil, fmt.Errorf("read the history of %q at index %d: the store is at index %d", subject, r.first.Applied(), found.Applied)
	}
	return flatSeries(&r.first, q, found.Reports, found.Stamp)
}
