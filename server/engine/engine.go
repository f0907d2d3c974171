// Package engine executes queries and applies writes. DESIGN.md describes its packages.
//
// All data is reachable from one immutable root. A query loads the root once, and so sees a
// consistent state without locking. Writes run one at a time: each commits to the store, builds a
// root that shares all untouched data with the previous one, and publishes it atomically.
//
//	write -> check -> draft -> store batch with the applied index -> new root (internal/write)
//	query -> plan (resolve.go) -> candidates (pick.go) -> page (package rank) -> result (fill.go)
//
// Results follow docs/internals/spec/semantics.md. internal/test/oracle implements the same rules
// as a plain scan, and the tests compare the two.
package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/invariants"
	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/cursor"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/internal/sys/priority"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/lateness"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/versions"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/write"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// Options of an engine. The zero value works.
type Options struct {
	// MaxValues bounds rows x indicators of one answer; more is CodeTooLarge. Default 8,388,608 (64
	// MiB of numbers).
	MaxValues int
	// NoSync leaves fsync to the caller's log: Apply then survives a crash only together with that
	// log. Default false.
	NoSync bool
	// HistoryBytes bounds the series on the heap, in bytes; the newest values and dates are not
	// among them. What does not fit is kept in Blocks, the oldest reports first. Default 0: no
	// bound.
	HistoryBytes int64
	// HeapBytes bounds subjects, columns, sorted indexes and series together, in bytes; series are
	// evicted to stay within it. Open fails with ErrHeapBytes if the others alone take more.
	// Default 0: no bound.
	HeapBytes int64
	// Blocks keeps series that are not on the heap. Default: none; they are read from the store
	// each time.
	Blocks Blocks
	// ScreenCost bounds what a screen may cost (docs/reference/queries.md, Cost); one that costs
	// more is refused. Default DefaultScreenCost.
	ScreenCost int64
	// PanelCost is ScreenCost for panels (docs/reference/queries.md#panels). Default
	// DefaultPanelCost.
	PanelCost int64
	// QueryBytes bounds the working memory of a node's queries together, in bytes. They may also
	// use what the data leaves of HeapBytes. Default 0: no bound.
	QueryBytes int64
	// MaxLongQueries bounds the long queries of a node that compute or wait for their turn; further
	// queries are rejected. It is at most protocol.MaxRequests. Default: 64 on a node that sets
	// Limits.MaxQueueAge; otherwise further queries wait for a worker.
	MaxLongQueries int
	// ColumnBytes bounds the columns that screens read often, which are kept besides the rows, in
	// bytes; where HeapBytes is bounded they also take no more than a sixteenth of it. Default 64
	// MiB; negative = none is kept. If neither is set, the time index may also grow with its
	// tables, on Linux, up to an eighth of the memory of the machine or the container.
	ColumnBytes int64
	// OrderBytes bounds the sorted indexes of topics and the as-of views of tables, in bytes; where
	// HeapBytes is bounded they also take no more than a sixteenth of it. Default 64 MiB, or 256
	// bytes for each subject if that is more; negative = there are none, and topics are ranked anew
	// each time.
	OrderBytes int64
	// Since is for a program that only appends. Reports before that report date may not be loaded,
	// so queries are right only from then on, and a write is rejected unless Covers is true.
	// It requires a store that knows its Longest series, and no memory limit. Default: load all.
	Since protocol.Instant
	// KeepRoots is for how long At can read an index after the next one is applied, or after its
	// last reader has ended, within a memory limit. Default: 5 s if the store holds one of several
	// shards, otherwise none; negative = none.
	KeepRoots time.Duration
	// Clock says which day it is. Default: the clock of the machine.
	Clock interface{ Now() time.Time }
	// PrivateNames reports whether some reader may not see all subjects. Errors and notices then
	// suggest no keys, topics or kinds of tags. Default: all readers may.
	PrivateNames func() bool
	// Disabled turns caches and accelerators off, for tests and benchmarks. It changes no result.
	Disabled caches.Set

	blockRows, draftBytes int // of tests; see series.Shapes.SetBlockRows and write.Config
}

// DefaultMaxValues is the default of Options.MaxValues.
const DefaultMaxValues = 8 << 20

// Validate refuses options that cannot work.
func (o Options) Validate() error {
	if o.MaxValues < 0 {
		return fmt.Errorf("engine: MaxValues is %d, must not be negative", o.MaxValues)
	}
	if o.PanelCost < 0 {
		return fmt.Errorf("engine: PanelCost is %d, must not be negative", o.PanelCost)
	}
	if o.ScreenCost < 0 {
		return fmt.Errorf("engine: ScreenCost is %d, must not be negative", o.ScreenCost)
	}
	if o.QueryBytes < 0 || o.MaxLongQueries < 0 || o.MaxLongQueries > protocol.MaxRequests {
		return fmt.Errorf("engine: QueryBytes (%d) must not be negative, and MaxLongQueries (%d) must be 0 to %d", o.QueryBytes, o.MaxLongQueries, protocol.MaxRequests)
	}
	if o.HistoryBytes < 0 || o.HeapBytes < 0 {
		return fmt.Errorf("engine: HistoryBytes (%d) and HeapBytes (%d) must not be negative", o.HistoryBytes, o.HeapBytes)
	}
	if o.Since.Given && o.HistoryBytes+o.HeapBytes > 0 {
		return errors.New("engine: Since excludes HistoryBytes and HeapBytes")
	}
	return nil
}

// Engine answers queries and applies log entries. Its queries may run concurrently with each other
// and with Apply.
//
// Its Reader may read the store; that of Memory never does.
type Engine struct {
	Reader
	root        atomic.Pointer[derived.Root]
	kept        keptRoots
	cursors     cursor.Store
	bursts      priority.Bursts // of large writes; guarded by applying
	scratch     sync.Pool
	versions    *versions.Table
	switches    *caches.Switches
	derived     *derived.Manager
	leftOut     derived.LeftOutSets
	screens     *screen.Service
	queries     *running.Scheduler
	pager       *series.Pager
	seriesReads atomic.Uint64 // from the store, by queries and writes
	shards      shardLinks
	searchIndex searchIndex
	tracker     tracker
	calendars   *lateness.Monitor
	board       atomic.Pointer[cachedBoard]
	heartbeats  heartbeatArrivals

	maxValues    int
	historyBytes int64
	heapBytes    int64
	clock        func() time.Time                                       // nil = that of the machine
	staleness    atomic.Pointer[func(now time.Time) protocol.Staleness] // nil = the node is always current

	applying sync.Mutex // guards writer, store, and the publication of roots
	writer   *write.Writer
	store    *store.Store

	waiting sync.Mutex
	// published is closed at the next publication; nil while nobody waits.
	published chan struct{}
}

// Open loads everything that st holds.
func Open(st *store.Store, o Options) (*Engine, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	e := &Engine{maxValues: cmp.Or(o.MaxValues, DefaultMaxValues), versions: new(versions.Table), historyBytes: o.HistoryBytes, heapBytes: o.HeapBytes}
	e.Reader, e.store = Reader{e: e}, st
	e.tracker.e, e.tracker.changed = e, make(chan struct{}, 1)
	e.kept.option, e.kept.maxBytes = o.KeepRoots, o.idleBytes()
	e.cursors.MaxBytes = o.cursorBytes()
	if o.Clock != nil {
		e.clock = o.Clock.Now
	}
	shared := &model.Dictionaries{PrivateNames: o.PrivateNames}
	shared.Switches.Off = o.Disabled
	e.switches = &shared.Switches
	shared.Shapes.SetBlockRows(o.blockRows)
	e.pager = series.NewPager(o.Blocks, &shared.Shapes, e.readSeries)
	e.derived = derived.NewManager(o.viewLimits(), &e.root, e.settle, e.pager, &shared.Shapes)
	e.screens = screen.NewService(e.switches, o.columnBytes(), cmp.Or(o.ScreenCost, DefaultScreenCost), o.panelCost(), e.maxValues)
	e.screens.TimeIndex().GrowTo(int(o.maxIndexBytes()))
	e.derived.Evaluate, e.queries = e.screens.EvaluateView, e.newScheduler(&o)
	e.writer = write.New(write.Config{
		Root: &e.root, Publish: e.publish, Now: e.now, Dictionaries: shared, Pager: e.pager, Derived: e.derived, Versions: e.versions,
		Since: o.Since, Sync: !o.NoSync, HistoryBytes: o.HistoryBytes, HeapBytes: o.HeapBytes, DraftBytes: o.draftBytes,
	})
	e.calendars = e.newCalendarMonitor()
	e.connectShards()
	e.scratch.New = func() any { return &scratch{engine: e, Session: derived.Session{Reader: e.pager.NewReader()}} }
	if err := e.writer.Load(st); err != nil {
		return nil, err
	}
	return e, nil
}

// Swap replaces the store that the engine answers from and applies to, between one query and the
// next. Queries under way finish on the old one. When Swap returns nil the engine no longer uses
// the old store, and the caller may close it; after an error nothing has changed.
func (e *Engine) Swap(st *store.Store) error {
	if e.evictsHistory() {
		e.cursors.Complete() // Their roots may need the old store.
	}
	err := e.load(st)
	if err == nil {
		e.calendars.TryJudge(e.calendarTime())
	}
	return err
}

// load is Swap without the new verdicts on calendars.
func (e *Engine) load(st *store.Store) error {
	e.applying.Lock()
	defer e.done()
	old := e.store
	e.store = st
	err := e.writer.Load(st)
	if err != nil {
		e.store = old
	}
	return err
}

// Time returns the stamp of the newest log entry that was applied, in UTC seconds; 0 = none is
// known.
func (e *Engine) Time() int64 {
	e.applying.Lock()
	defer e.applying.Unlock()
	return e.writer.Time()
}

// Applied returns the index of the newest log entry that queries see.
func (e *Engine) Applied() uint64 { return e.root.Load().Applied() }

// WaitApplied returns when queries see the log entry index, or with the context's error.
func (e *Engine) WaitApplied(ctx context.Context, index uint64) error {
	if _, err := e.await(ctx, func(rt *derived.Root) bool { return rt.Applied() >= index }); err != nil {
		return fmt.Errorf("wait for index %d, at %d: %w", index, e.Applied(), err)
	}
	return nil
}

// await returns the first root for which good returns true, or the context's error.
func (e *Engine) await(ctx context.Context, good func(*derived.Root) bool) (*derived.Root, error) {
	for {
		e.waiting.Lock()
		if rt := e.root.Load(); good(rt) {
			e.waiting.Unlock()
			return rt, nil
		}
		if e.published == nil {
			e.published = make(chan struct{})
		}
		next := e.published
		e.waiting.Unlock()
		select {
		case <-next:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// publish makes rt what queries see.
func (e *Engine) publish(rt *derived.Root) {
	if invariants.Enabled {
		derived.MustBeConsistent(e.root.Load(), rt)
	}
	e.tracker.store(rt)
	e.waiting.Lock()
	defer e.waiting.Unlock()
	if e.published != nil {
		close(e.published)
		e.published = nil
	}
}

// settle puts the views that were offered into the root, unless applying is held; whoever holds it
// calls settle afterwards.
func (e *Engine) settle() {
	for e.derived.Pending() && e.applying.TryLock() {
		e.derived.Adopt(e.publish)
		e.applying.Unlock()
	}
}

// done releases applying.
func (e *Engine) done() {
	e.applying.Unlock()
	e.settle()
}

// The default of Options.OrderBytes is the greater of these: every derived view grows with the
// number of subjects.
const (
	DefaultOrderBytes           = 64 << 20
	DefaultOrderBytesPerSubject = 256
)

// heapShare: derived views, and the columns of screens, may each take 1/heapShare of HeapBytes.
const heapShare = 16

// viewLimits returns the memory limits of derived views.
func (o *Options) viewLimits() derived.Limits {
	l := derived.Limits{MinBytes: DefaultOrderBytes, BytesPerSubject: DefaultOrderBytesPerSubject, MaxBytes: math.MaxInt}
	if o.OrderBytes != 0 {
		l.MinBytes = int(max(o.OrderBytes, 0))
		l.MaxBytes = l.MinBytes
	}
	if o.HeapBytes > 0 {
		l.MaxBytes = min(l.MaxBytes, int(o.HeapBytes/heapShare))
	}
	return l
}

// cursorBytes returns the memory limit of all cursors.
func (o *Options) cursorBytes() int {
	const least, most = 1 << 20, 256 << 20
	if o.HeapBytes > 0 {
		return int(min(max(o.HeapBytes/heapShare, least), most))
	}
	return most
}
