package screen

import (
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// acrossLookup finds the values of formulas that contain functions of the universe, at a reader's
// point in time. It looks in the cache or in a Share, and never computes a value.
type acrossLookup struct {
	cache  *columnCache
	reader *pit.Reader
	dates  *sweepSchedule
	// list holds the columns that were looked up at the current date.
	list []acrossColumn
}

// acrossColumn is a formula with functions of the universe, at the moment of a query. Its values
// depend on all subjects of its topic, so cached values are valid for only one universeVersion.
type acrossColumn struct {
	formula *model.Formula
	moment  acrossMoment
	key     derivedKey
	version uint64
	// split is set if the formula needs other shards. A stage of the plan has then evaluated it.
	split bool
	// staged holds the results of that stage by chunk. It is nil until they are first read.
	staged [][]float64
	// cached is nil if the formula has no column in the cache.
	cached *derivedColumn
	// values is indexed by subject number. It is nil unless this query has computed the values
	// locally.
	values []float64
}

// acrossMoment is the point in time at which a formula is read. It distinguishes the dates of a
// backtest.
type acrossMoment struct {
	at, known protocol.Instant
	day       int64
	period    model.Period
}

// column returns the column of a formula at the reader's current moment. The result is valid until
// the next call.
func (a *acrossLookup) column(f *model.Formula) *acrossColumn {
	now := acrossMoment{a.reader.At, a.reader.Known, a.reader.Day, a.reader.Period}
	if len(a.list) > 0 && a.list[0].moment != now {
		a.list = nil
	}
	for i := range a.list {
		if a.list[i].formula == f {
			return &a.list[i]
		}
	}
	id := now
	// The values do not depend on the day. A ranking has no day in this case, so leaving the day
	// out of the key lets a ranking share the values with its condition.
	if !f.Dated && !a.reader.Root.ZonedAttributes() {
		id.day = 0
	}
	rt := a.reader.Root
	key := derivedKey{epoch: rt.Epoch(), slot: f.Slot, catalog: rt.Catalog().Version(), manyDates: a.dates.manyDates,
		shared:    string(appendTypes(nil, a.reader.Table(f.Slot))),
		derivedID: derivedID{id: fmt.Sprint("formula ", id, a.reader.KnownIn(f.Slot)), column: f.Column}}
	split := rt.AnyPartial(f.Reads)
	later := f.Err != nil || rt.Catalog().ReadsOf(f).Later
	if a.reader.Shares.Given && rt.Catalog().Adjusts(f.Slot, f.Column) {
		// The values also depend on later splits. A tick changes no split, but a shard cannot
		// distinguish the ticks of other shards from their other writes.
		key.id = key.id + fmt.Sprint(a.reader.Shares, historyOf(rt, f.Reads))
		later = later || split
	}
	a.list = append(a.list, acrossColumn{formula: f, moment: now, key: key, split: split,
		version: universeVersion(a.reader, f.Reads, later),
		cached:  a.cache.derivedColumn(&key, rt.ChunkCount(), a.dates.caches())})
	return &a.list[len(a.list)-1]
}

// historyState identifies the history of a set of tables. Every write to these tables changes it,
// except a tick, which only replaces values of a newest report.
type historyState struct {
	version uint64
	// chunks detects the removal of a chunk, which leaves no version behind.
	chunks int
}

// historyOf returns the current historyState of the tables in slots.
func historyOf(rt *model.Root, slots []int) (h historyState) {
	for _, slot := range slots {
		for i := range rt.ChunkCount() {
			if c := rt.Table(slot).Chunk(i); c != nil {
				h = historyState{max(h.version, c.HistoryVersion()), h.chunks + 1}
			}
		}
	}
	return h
}

// cachedChunk returns the cached values of a chunk, or nil if they are absent or outdated.
func (a *acrossLookup) cachedChunk(c *acrossColumn, chunk int) []float64 {
	if c.cached != nil {
		if v := c.cached.views[chunk].Load(); v != nil && v.version == c.version {
			return v.use()
		}
	}
	return nil
}

var errUnplanned = protocol.Errorf(protocol.CodeInternal,
	"the plan of the query lacks a stage for a formula of a split table")

// stagedChunk returns the values of a chunk for a formula that needs other shards. It fails the
// query if no stage has put the values into the Share.
func (a *acrossLookup) stagedChunk(share *Share, c *acrossColumn, chunk int) []float64 {
	if c.staged == nil && share != nil {
		c.staged = share.formulas[c.key]
	}
	if c.staged == nil || c.staged[chunk] == nil {
		a.reader.Fail(errUnplanned)
		return pit.AllMissing(make([]float64, model.ChunkRows))
	}
	return c.staged[chunk]
}

// holdFormulas adds the cached values of formulas to the Share, where they cannot be evicted. It
// returns the index of the first formula that is in neither place, or len(list) if the Share now
// has all of them.
func (a *acrossLookup) holdFormulas(share *Share, list []*model.Formula) int {
	for i, f := range list {
		c := a.column(f)
		if share.formulas[c.key] != nil {
			continue
		}
		chunks := make([][]float64, a.reader.Root.ChunkCount())
		for k := range chunks {
			chunks[k] = a.cachedChunk(c, k)
			if chunks[k] == nil {
				return i
			}
		}
		share.put(&c.key, chunks)
	}
	return len(list)
}

// holdComputed puts the values of a formula into the Share and the cache.
func (a *acrossLookup) holdComputed(share *Share, f *model.Formula, values []float64) {
	c := a.column(f)
	share.put(&c.key, slices.Collect(slices.Chunk(values, model.ChunkRows)))
	if c.cached != nil {
		a.cache.storeAll(c.cached, c.version, values)
	}
}
