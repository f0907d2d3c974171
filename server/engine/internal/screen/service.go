package screen

import (
	"sync"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/timeindex"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// Service holds the caches and limits that all screens of an engine share.
type Service struct {
	columns  columnCache
	programs screenPrograms
	// universes pools the universes in which formulas are evaluated.
	universes sync.Pool
	// sessions pools the sessions in which cross-sections are computed.
	sessions   sync.Pool
	owned      ownedSets
	diagnoses  memoCache[notices.Example]
	keyHints   memoCache[string]
	screenCost int64
	panelCost  int64
	maxValues  int
	live       livePolicy

	// formulas, steps and flows are the counters that Work returns.
	formulas, steps, flows atomic.Int64
	liveUpdates            atomic.Int64
}

// Work counts what queries have computed instead of finding it cached.
type Work struct {
	// Formulas counts the formula values that were computed for the cache.
	Formulas int
	// Steps counts the steps of functions over time.
	Steps int
	// Flows counts the values of the functions sq and ttm.
	Flows int
}

// Work returns the work of all queries that have ended.
func (s *Service) Work() Work {
	return Work{int(s.formulas.Load()), int(s.steps.Load()), int(s.flows.Load())}
}

func (s *Service) countWork(formulas int, read pit.Work) {
	if formulas != 0 || read != (pit.Work{}) {
		s.formulas.Add(int64(formulas))
		s.steps.Add(int64(read.Steps))
		s.flows.Add(int64(read.Flows))
	}
}

// NewService returns a Service whose column cache holds columnBytes. It rejects screens that cost
// more than screenCost, panels that cost more than panelCost, and results with more than maxValues
// values.
func NewService(columnBytes, screenCost, panelCost int64, maxValues int) *Service {
	s := &Service{screenCost: screenCost, panelCost: panelCost, maxValues: maxValues, live: defaultLivePolicy}
	s.columns.init(columnBytes)
	return s
}

// CachedBytes returns the size of the cached columns.
func (s *Service) CachedBytes() int { return s.columns.bytes() }

// AlwaysUseChunks makes screens read chunks however few subjects they have. It is for tests.
func (s *Service) AlwaysUseChunks() { s.columns.chunkShare = model.ChunkRows }

// AlwaysUpdateLivePages makes live pages update incrementally however many subjects have changed.
// It also makes them keep so few leaders that they often run out. It is for tests.
func (s *Service) AlwaysUpdateLivePages() { s.live = livePolicy{reserve: 2} }

// NeverLink makes screens compile all their expressions together. It is for tests.
func (s *Service) NeverLink() { s.programs.neverLink = true }

// LiveUpdates returns how many results of live pages were computed incrementally.
func (s *Service) LiveUpdates() int { return int(s.liveUpdates.Load()) }

// TimeIndex returns the cache of time indexes.
func (s *Service) TimeIndex() *timeindex.Cache { return s.columns.index }

// AlwaysAdmitResults makes the time index cache a function from its first use. It is for tests.
func (s *Service) AlwaysAdmitResults() { s.columns.seen.admitResults = true }

// CacheCounts returns the number of cached views, how many of them belong to no derived column, and
// the number of derived columns.
func (s *Service) CacheCounts() (views, unowned, derived int) {
	c := &s.columns
	c.mu.Lock()
	defer c.mu.Unlock()
	owned := map[*atomic.Pointer[columnView]]bool{}
	columns := c.derived.byLastUse()
	for _, d := range columns {
		for i := range d.views {
			owned[&d.views[i]] = true
		}
	}
	for _, v := range c.resident {
		if v.slot.Load() == v {
			views++
		}
		if !owned[v.slot] {
			unowned++
		}
	}
	return views, unowned, len(columns)
}

func (s *Service) checkSize(rows, columns int) error {
	return validate.Size(rows, columns, s.maxValues)
}

// View is all that a screen can see of the engine. It offers no way to change data.
type View struct {
	Root    *model.Root
	History *series.Reader
	Host    Host
	// Quick is set on an event loop. The screen then fails with ErrExpensive instead of computing
	// much (quick.go).
	Quick bool

	// Share is set if the query reads a split table, whose subjects are spread over shards. The
	// universe then has only this shard's subjects, and a Plan merges its results with the results
	// of the other shards.
	Share *Share
}

// Host provides what a screen needs from the engine besides data. No method is called for each
// subject or value.
type Host interface {
	// Now returns the time in UTC seconds.
	Now() int64
	// Today returns the start of the current day, as a query of the table in a slot sees it.
	Today(slot int) int64
	// Staleness says whether the node is behind its cluster.
	Staleness() protocol.Staleness
	// LateTables returns the tables that lack data which a calendar expects.
	LateTables() []protocol.TableDelay
	// AsOf returns an as-of view: a table whose newest reports are the reports that f and dates
	// select. It returns nil if no such view exists and building a view is not worthwhile for size
	// subjects.
	AsOf(slot int, f *series.Filter, dates *model.DateRange, size int) (*model.Table, error)
	// DisableBuilds stops AsOf from building tables for the rest of the query.
	DisableBuilds()
}
