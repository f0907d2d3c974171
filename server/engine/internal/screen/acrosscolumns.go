package screen

import (
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// acrossLookup finds the values of formulas with functions of the universe at the point of a
// reader, in the cache or in a Share. It computes none.
type acrossLookup struct {
	cache  *columnCache
	reader *pit.Reader
	dates  *sweepSchedule
	list   []acrossColumn // those of the current date
}

// acrossColumn is a formula with functions of the universe, at the moment of a query. Its values
// depend on all subjects of its topic, so they are cached for one universeVersion.
type acrossColumn struct {
	formula *model.Formula
	moment  acrossMoment
	key     derivedKey
	version uint64
	split   bool           // it needs other shards, so a stage of the plan has evaluated it
	staged  [][]float64    // by that stage; nil = not looked up yet
	cached  *derivedColumn // nil = there is no room
	values  []float64      // by subject number; nil = the query has not computed them
}

// acrossMoment distinguishes the dates of a back-test.
type acrossMoment struct {
	at, known protocol.Instant
	day       int64
	period    model.Period
}

// column returns the column of a formula. It is valid until the next call.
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
	if !f.Dated && !a.reader.Root.ZonedAttributes() { // a ranking then has no day, and shares the values of its condition
		id.day = 0
	}
	rt := a.reader.Root
	key := derivedKey{epoch: rt.Epoch(), slot: f.Slot, catalog: rt.Catalog().Version(), manyDates: a.dates.manyDates,
		shared:    string(appendTypes(nil, a.reader.Table(f.Slot))),
		derivedID: derivedID{id: fmt.Sprint("formula ", id, a.reader.KnownIn(f.Slot)), column: f.Column}}
	split := rt.AnyPartial(f.Reads)
	later := f.Err != nil || rt.Catalog().ReadsOf(f).Later
	if a.reader.Shares.Given && rt.Catalog().Adjusts(f.Slot, f.Column) {
		// Later splits count too. A tick changes no split, but a shard cannot tell the ticks of
		// other shards from their other writes.
		key.id = key.id + fmt.Sprint(a.reader.Shares, historyOf(rt, f.Reads))
		later = later || split
	}
	a.list = append(a.list, acrossColumn{formula: f, moment: now, key: key, split: split,
		version: universeVersion(a.reader, f.Reads, later),
		cached:  a.cache.derivedColumn(&key, rt.ChunkCount(), a.dates.caches())})
	return &a.list[len(a.list)-1]
}

// historyState changes with each write to some tables, except a tick.
type historyState struct {
	version uint64
	chunks  int // a removed chunk leaves no version behind
}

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

// cachedChunk returns the values of a chunk if the cache has them.
func (a *acrossLookup) cachedChunk(c *acrossColumn, chunk int) []float64 {
	if c.cached != nil {
		if v := c.cached.views[chunk].Load(); v != nil && v.version == c.version {
			return v.use()
		}
	}
	return nil
}

var errUnplanned = protocol.Errorf(protocol.CodeInternal, "the plan of the query lacks a stage for a formula of a split table")

// stagedChunk is acrossChunk for a formula that needs other shards.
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

// holdFormulas moves formulas from the cache to the Share, where they cannot be evicted. It returns
// the position of the first that is in neither, or else their number.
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
