package timeindex

import (
	"math"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Budget limits the work of a query that runs on an event loop.
type Budget interface {
	// Spend reports whether the query may read so many series. Otherwise it fails the query.
	Spend(series int) bool
}

// Admission decides whether a query builds a month, which few other queries may need.
type Admission interface {
	// Admits counts a use of the part with a hash, and reports whether to build that part.
	Admits(hash uint64) bool
}

// buildCost is more than any limited Budget has.
const buildCost = math.MaxInt16

// Reader is one query's access to a Cache. The zero value covers no table.
type Reader struct {
	cache     *Cache
	root      *model.Root
	history   *series.Reader
	budget    Budget
	admission Admission
	limit     int             // of the cache for this root; 0 = not computed yet
	sets      []*partSet      // that were looked up since Forget
	counted   bool            // in Cache.now
	reports   []series.Report // scratch of buildOrder
}

// Start begins a query on a root.
func (r *Reader) Start(c *Cache, rt *model.Root, history *series.Reader, budget Budget, admission Admission) {
	if !rt.Switches().On(caches.TimeIndex) {
		c = nil
	}
	r.cache, r.root, r.history, r.budget, r.admission = c, rt, history, budget, admission
}

// Forget makes the reader look up its parts again. A query calls it at each date, so that they do
// not become idle.
func (r *Reader) Forget() {
	clear(r.sets)
	r.sets = r.sets[:0]
}

// End releases the root.
func (r *Reader) End() {
	r.Forget()
	*r = Reader{sets: r.sets}
}

const (
	// maxMeanReports excludes daily data in a table of another cadence.
	maxMeanReports = 1024
	// minColumns is how many columns must fit beside the order for an index to be of use.
	minColumns = 4
)

// Covers reports whether a table is small enough for an index.
func (r *Reader) Covers(t *model.Table) bool {
	if r.limit == 0 && r.cache != nil {
		r.limit = r.cache.resize(r.root)
	}
	return fits(t, r.limit)
}

// set returns the parts of a name, or nil.
func (r *Reader) set(n name, create bool) *partSet {
	for _, s := range r.sets {
		if s.key.name == n {
			return s
		}
	}
	k := key{name: n, epoch: r.root.Epoch(), catalog: r.root.Catalog().Version()}
	if n.kind == resultsKind {
		k.steps = r.root.StepVersion()
	}
	s := r.cache.find(&k, r.root.ChunkCount(), !r.counted)
	r.counted = true
	if s == nil && create {
		s = r.cache.create(k, r.root.ChunkCount())
	}
	if s != nil {
		r.sets = append(r.sets, s)
	}
	return s
}

// mayBuild reports whether the cache has room for a part, and the query has time to build it.
func (r *Reader) mayBuild(s *partSet, chunk, bytes int) bool {
	return r.history.Err() == nil && r.cache.admits(s, chunk, bytes) && r.budget.Spend(buildCost)
}

// eachSeries calls read with each series of a chunk, until a load fails. It passes the series on
// the heap, or nil, to prefetch a few rows earlier. prefetch may be nil.
func (r *Reader) eachSeries(slot, chunk int, prefetch func(*series.Series), read func(row int, of series.Cursor)) {
	const ahead = 4
	c := r.root.Table(slot).Chunk(chunk)
	for row := 0; row < model.ChunkRows && r.history.Err() == nil; row++ {
		if prefetch != nil && row+ahead < model.ChunkRows {
			prefetch(c.Resident(row + ahead))
		}
		if of, err := r.root.OpenSeries(r.history, slot, uint32(chunk<<model.ChunkBits|row)); err == nil && of.Exists() {
			read(row, of)
			of.Release()
		}
	}
}
