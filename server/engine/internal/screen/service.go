package screen

import (
	"sync"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/timeindex"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// Service holds the caches and limits that all screens of an engine share. It is safe for
// concurrent use. The state of a single query is in a Session.
type Service struct {
	switches *caches.Switches
	columns  columnCache
	programs screenPrograms
	// universes pools the universes in which formulas are evaluated.
	universes sync.Pool
	// sessions pools the sessions in which cross-sections are computed.
	sessions sync.Pool
	// owned caches which members of a universe belong to this shard.
	owned ownedSets
	// diagnoses and keyHints cache parts of notices that are expensive to find.
	diagnoses memoCache[notices.Example]
	keyHints  memoCache[string]
	// newestDays caches the newest days of each model.DayRun.
	newestDays memoCache[[]int64]
	// traits caches whether any series of a table has a trait (audit_facts.go).
	traits memoCache[bool]
	// screenCost, panelCost and maxValues are the limits that NewService describes.
	screenCost int64
	panelCost  int64
	maxValues  int
	// live says when the page of a watched screen is updated incrementally (livepage.go).
	live livePolicy
	// fillsSheetsAtOnce is set by AlwaysFillSheets.
	fillsSheetsAtOnce bool

	// formulas, steps and flows are the counters that Work returns.
	formulas, steps, flows atomic.Int64
	// liveUpdates is the counter that LiveUpdates returns.
	liveUpdates atomic.Int64
}

// Work counts what queries have computed instead of finding it cached.
type Work struct {
	// Formulas counts the formula values that were computed for the cache.
	Formulas int
	// Steps counts the reports that functions over time have visited.
	Steps int
	// Flows counts the computed values of the functions sq (single quarter) and ttm (trailing
	// twelve months).
	Flows int
}

// Work returns the work of all queries that have ended.
func (s *Service) Work() Work {
	return Work{int(s.formulas.Load()), int(s.steps.Load()), int(s.flows.Load())}
}

// countWork adds the work of one query to the counters: the formula values that it has computed,
// and the work of its reader. A query that found everything cached does not touch the shared
// counters.
func (s *Service) countWork(formulas int, read pit.Work) {
	if formulas != 0 || read != (pit.Work{}) {
		s.formulas.Add(int64(formulas))
		s.steps.Add(int64(read.Steps))
		s.flows.Add(int64(read.Flows))
	}
}

// NewService returns a Service whose column cache takes at most columnBytes. The Service rejects
// screens that cost more than screenCost, panels that cost more than panelCost, and results with
// more than maxValues values. A cost counts the operations of the expressions, times periods,
// subjects and dates.
func NewService(switches *caches.Switches, columnBytes, screenCost, panelCost int64, maxValues int) *Service {
	s := &Service{screenCost: screenCost, panelCost: panelCost, maxValues: maxValues, live: defaultLivePolicy}
	s.switches = switches
	s.programs.switches = switches
	s.columns.init(switches, columnBytes)
	s.diagnoses.init(switches, caches.Diagnoses)
	s.keyHints.init(switches, caches.Diagnoses)
	s.traits.init(switches, caches.Diagnoses)
	s.newestDays.init(switches, caches.NewestDays)
	return s
}

// CachedBytes returns the size of the cached columns.
func (s *Service) CachedBytes() int { return s.columns.bytes() }

// AlwaysUseChunks makes screens read chunks however few subjects they have. It is for tests.
func (s *Service) AlwaysUseChunks() { s.columns.chunkShare = model.ChunkRows }

// AlwaysUpdateLivePages makes the pages of watched screens update incrementally however many
// subjects have changed. It also makes a page remember only two matches beyond its end, so that the
// page often runs out of matches and must be recomputed. It is for tests.
func (s *Service) AlwaysUpdateLivePages() { s.live = livePolicy{reserve: 2} }

// AlwaysFillSheets makes the first request on each root fill a sheet. It is for tests.
func (s *Service) AlwaysFillSheets() { s.fillsSheetsAtOnce = true }

// LiveUpdates returns how many results of watched screens were computed incrementally.
func (s *Service) LiveUpdates() int { return int(s.liveUpdates.Load()) }

// TimeIndex returns the cache of time indexes, which supply the reports of a chunk at past dates.
func (s *Service) TimeIndex() *timeindex.Cache { return s.columns.index }

// AlwaysAdmitResults makes the time index cache the results of a function from the function's first
// use instead of its second. It is for tests.
func (s *Service) AlwaysAdmitResults() { s.columns.seen.admitResults = true }

// CacheCounts describes the column cache. views is the number of columnViews that queries can find,
// and derived is the number of derived columns. unowned counts the views in the cache that belong
// to no derived column of the directory, such as the copies of stored columns.
func (s *Service) CacheCounts() (views, unowned, derived int) {
	c := &s.columns
	c.mu.Lock()
	defer c.mu.Unlock()
	// owned is the set of pointers through which the derived columns refer to their views.
	owned := map[*atomic.Pointer[columnView]]bool{}
	columns := c.derived.byLastUse()
	for _, d := range columns {
		for i := range d.views {
			owned[&d.views[i]] = true
		}
	}
	for _, v := range c.resident {
		// A view that has been replaced may still take memory, but queries no longer find it
		// through its pointer, v.slot.
		if v.slot.Load() == v {
			views++
		}
		if !owned[v.slot] {
			unowned++
		}
	}
	return views, unowned, len(columns)
}

// checkSize rejects a result that has more than s.maxValues values.
func (s *Service) checkSize(rows, columns int) error {
	return validate.Size(rows, columns, s.maxValues)
}

// View is all that a screen can see of the engine. It offers no way to change data.
type View struct {
	Root *model.Root
	// History reads the reports of the root's series.
	History *series.Reader
	Host    Host
	// Quick is set on an event loop. The screen then fails with ErrExpensive instead of computing
	// much (quick.go).
	Quick bool
	// Portfolio is set if the screen chooses the holdings of a backtest.
	Portfolio bool

	// Share is nil unless the query reads a split table, whose subjects are spread over shards. The
	// universe then has only this shard's subjects, and a Plan merges its results with the results
	// of the other shards. Share stores the formula values that the shards have computed together.
	Share *Share
}

// Host provides what a screen needs from the engine besides data. No method is called for each
// subject or value.
type Host interface {
	// Now returns the time in UTC seconds.
	Now() int64
	// Today returns the start of the current day, as a query of the table in a slot sees it.
	Today(slot int) int64
	// Staleness returns how far the node is behind its cluster.
	Staleness() protocol.Staleness
	// Feeds returns the records of the feeds, with their times by the clock of Now.
	Feeds() []protocol.Feed
	// LateTables returns the tables that lack expected data.
	LateTables() []protocol.TableDelay
	// AsOf returns an as-of view of the table in a slot. The view's newest reports are the current
	// reports under the given filter and range of dates, so that a past date can be read like the
	// present. subjects is the number of subjects that the query will read. AsOf returns nil if no
	// such view exists and building one is not worthwhile for so few subjects.
	AsOf(slot int, filter *series.Filter, dates *model.DateRange, subjects int) (*model.Table, error)
	// DisableBuilds stops AsOf from building tables for the rest of the query.
	DisableBuilds()
}
