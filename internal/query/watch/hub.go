package watch

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Source supplies the pages of queries. It must be safe for concurrent use.
type Source interface {
	// Await waits for the consistency that a request asks for, and returns the lowest index that
	// its first page may have. The index must exist, because the feed is asked to reach it.
	Await(ctx context.Context, flags protocol.Flags, minIndex uint64) (uint64, error)
	// Follow calls f.Followed, and begins to publish the pages of the feed. It must neither block
	// nor end the feed before it returns.
	Follow(f *Feed)
}

// Follower supplies the pages of one feed. Its methods must neither block nor end the feed.
type Follower interface {
	// CatchUp is called before a heartbeat, and when the feed is behind. The follower confirms the
	// newest index that it knows, and makes sure that the feed reaches its MinIndex.
	CatchUp(r *Round)
	// Share is called when the feed no longer belongs to an end user.
	Share()
	// Stop is called once, when the feed has ended.
	Stop()
}

// Options of a hub. The first three must be positive.
type Options struct {
	MaxWatchers int             // of all fronts together
	MaxBytes    int             // of the queries and pages that the hub holds
	Heartbeat   time.Duration   // the longest time between two events
	Memory      *netloop.Memory // also counts those bytes; nil = the process has no limit
	Logger      *slog.Logger    // nil = slog.Default()
}

// Request is a client's request for a watch.
type Request struct {
	Watch    *protocol.Watch // not kept
	Flags    protocol.Flags  // FlagAtLeast and FlagLinearizable apply to the first page
	MinIndex uint64          // with FlagAtLeast
	EndUser  string          // who watches; "" = the client is no end user
	// Notify, if set, is called whenever Watcher.Ready is signalled. It must neither block nor call
	// the watcher.
	Notify func()
	// Mark is like Notify, but precedes the signals of all watchers whose pages change together.
	Mark func()
	// Enough, if set, is closed when Open should no longer wait for the first page. Open then
	// returns a watcher without an event, and the page or the error comes from Watcher.Next.
	Enough <-chan struct{}
}

// ErrClosed ends the watches of a hub that is closed.
var ErrClosed = protocol.Errorf(protocol.CodeUnavailable, "shutting down; resume the watch on another node")

// Hub holds the watches of a process. It is safe for concurrent use.
type Hub struct {
	o      Options
	source Source
	log    *throttle.Log
	ctx    context.Context // ends with Close
	cancel context.CancelFunc

	spawning sync.Mutex // no goroutine starts after cancel
	running  sync.WaitGroup

	watchers, bytes, staleFeeds atomic.Int64
	updates, events, coalesced  atomic.Uint64

	mu           sync.Mutex
	feeds        map[feedKey]*Feed
	plans        map[feedKey]*plan
	stopSweeping context.CancelFunc
}

// feedKey identifies equal queries.
type feedKey struct {
	op    protocol.Op
	query string // in its canonical encoding
}

func keyOf(query protocol.Message) feedKey {
	return feedKey{protocol.PreparedOp(query), string(query.AppendTo(nil))}
}

// NewHub returns a hub without watches. It runs no goroutine until it has one.
func NewHub(s Source, o Options) *Hub {
	if o.Logger == nil {
		o.Logger = slog.Default()
	}
	h := &Hub{o: o, source: s, log: throttle.New(o.Logger), feeds: map[feedKey]*Feed{}, plans: map[feedKey]*plan{}}
	h.ctx, h.cancel = context.WithCancel(context.Background())
	return h
}

// Heartbeat returns the longest time between two events of a watch.
func (h *Hub) Heartbeat() time.Duration { return h.o.Heartbeat }

// Open begins a watch and returns it with its first event, the whole page. ctx bounds only this
// call. The caller must close the watcher.
func (h *Hub) Open(ctx context.Context, r Request) (_ *Watcher, _ Update, err error) {
	query, err := r.Watch.Open()
	if err != nil {
		return nil, Update{}, err
	}
	defer func() {
		if err != nil {
			h.watchers.Add(-1)
		}
	}()
	if h.watchers.Add(1) > int64(h.o.MaxWatchers) {
		return nil, Update{}, protocol.Errorf(protocol.CodeOverloaded, "the server has reached its limit of %d watches "+
			"(max_watches_total in [limits]); try another node", h.o.MaxWatchers)
	}
	index, err := h.source.Await(ctx, r.Flags, r.MinIndex)
	if err != nil {
		return nil, Update{}, err
	}
	for retried := false; ; retried = true {
		w := &Watcher{minIndex: index, notify: r.Notify, mark: r.Mark, ready: make(chan struct{}, 1)}
		shared, err := h.join(w, query, r.EndUser)
		if err != nil {
			return nil, Update{}, err
		}
		if shared && w.feed.Behind() {
			var round Round
			w.feed.follower.CatchUp(&round)
			round.Flush()
		}
		first, err := w.first(ctx, r.Enough)
		if err == nil {
			return w, first, nil
		}
		h.leave(w)
		// The failure of an older feed may stem from a state before this request.
		if !shared || retried || ctx.Err() != nil {
			return nil, Update{}, err
		}
	}
}

// join adds a watcher to the feed of its query, and reports whether that feed was already running.
func (h *Hub) join(w *Watcher, query protocol.Message, endUser string) (shared bool, err error) {
	key, common := keyOf(query), planKey(query)
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.ctx.Err() != nil {
		return false, ErrClosed
	}
	if f := h.feeds[key]; f != nil {
		if f.add(w); endUser != f.endUser && f.EndUser() != "" {
			f.shared.Store(true)
			f.follower.Share()
		}
		return true, nil
	}
	f := &Feed{hub: h, key: key, query: query, endUser: endUser}
	if err := h.room(f.bytes()); err != nil {
		return false, err
	}
	h.count(f.bytes())
	f.add(w)
	if h.feeds[key] = f; h.plans[common] == nil {
		h.plans[common] = &plan{key: common, ids: map[string]int32{}}
	}
	h.plans[common].add(f)
	if h.source.Follow(f); len(h.feeds) == 1 {
		var ctx context.Context
		ctx, h.stopSweeping = context.WithCancel(h.ctx)
		h.spawn(func() { h.sweep(ctx) })
	}
	return false, nil
}

// spawn starts a goroutine, unless the hub is closed.
func (h *Hub) spawn(run func()) {
	h.spawning.Lock()
	defer h.spawning.Unlock()
	if h.ctx.Err() == nil {
		h.running.Go(run)
	}
}

// guarded turns a panic of work into an error for the watchers.
func (h *Hub) guarded(work func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			h.log.Panic("watch", p)
			err = protocol.Errorf(protocol.CodeInternal, "the watch failed inside the server; see its log")
		}
	}()
	return work()
}

// sweeps is how often in each heartbeat interval the hub looks for silent feeds.
const sweeps = 4

// sweep sends heartbeats while there are feeds.
func (h *Hub) sweep(ctx context.Context) {
	clock := time.NewTicker(max(h.o.Heartbeat/sweeps, 1))
	defer clock.Stop()
	var round Round
	for {
		select {
		case <-clock.C:
		case <-ctx.Done():
			return
		}
		h.mu.Lock()
		feeds := slices.AppendSeq(make([]*Feed, 0, len(h.feeds)), maps.Values(h.feeds))
		h.mu.Unlock()
		for _, f := range feeds {
			f.sweep(&round)
		}
		round.Flush()
	}
}

// leave removes a watcher from its feed. The last one stops the feed.
func (h *Hub) leave(w *Watcher) (removed bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	removed, last := w.feed.remove(w)
	if last {
		h.forget(w.feed, ErrClosed)
	}
	return removed
}

// forget stops a feed, so that an equal query starts a new one; h.mu is held.
func (h *Hub) forget(f *Feed, cause error) {
	if f.ended.Swap(true) {
		return
	}
	if h.ctx.Err() != nil { // whatever that has made fail
		cause = ErrClosed
	}
	f.fail(cause) // first, so that no batch publishes rows by ids that the plan has reused
	f.follower.Stop()
	if delete(h.feeds, f.key); f.plan.remove(f) {
		delete(h.plans, f.plan.key)
	}
	if h.count(-f.bytes()); len(h.feeds) == 0 {
		h.stopSweeping()
	}
}

func (h *Hub) endAll(cause error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, f := range h.feeds {
		h.forget(f, cause)
	}
}

// room returns an error unless the hub may hold so many more bytes.
func (h *Hub) room(bytes int) error {
	if used := h.bytes.Load(); used+int64(bytes) > int64(h.o.MaxBytes) {
		return protocol.Errorf(protocol.CodeOverloaded, "watches use %d bytes, and %d more would exceed the limit of %d "+
			"(max_watch_bytes in [limits]); watch fewer rows or columns", used, bytes, h.o.MaxBytes)
	}
	if err := h.o.Memory.Room(bytes); err != nil {
		return protocol.Errorf(protocol.CodeOverloaded, "%v", err)
	}
	return nil
}

func (h *Hub) count(bytes int) {
	h.bytes.Add(int64(bytes))
	h.o.Memory.Add(int64(bytes))
}

// Close ends all watches with ErrClosed, and returns when no source runs.
func (h *Hub) Close() {
	h.spawning.Lock()
	h.cancel()
	h.spawning.Unlock()
	h.endAll(ErrClosed)
	h.running.Wait()
}

// AppendStats appends the metrics of the hub.
func (h *Hub) AppendStats(s protocol.StatList) protocol.StatList {
	h.mu.Lock()
	feeds := len(h.feeds)
	h.mu.Unlock()
	return append(s,
		protocol.Stat{Name: "watchers", Number: float64(h.watchers.Load())},
		protocol.Stat{Name: "watch_queries", Number: float64(feeds)},
		protocol.Stat{Name: "stale_watch_queries", Number: float64(h.staleFeeds.Load())},
		protocol.Stat{Name: "watch_bytes", Number: float64(h.bytes.Load())},
		protocol.Stat{Name: "watch_evaluations", Number: float64(h.updates.Load())},
		protocol.Stat{Name: "watch_events", Number: float64(h.events.Load())},
		protocol.Stat{Name: "watch_coalesced", Number: float64(h.coalesced.Load())},
	)
}
