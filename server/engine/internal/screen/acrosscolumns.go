package screen

import (
	"encoding/binary"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// A formula such as rank(pe) contains a function of the universe, so it cannot be computed for one
// subject alone. It is computed across all subjects of the formula's own universe, whichever
// subjects the query asks for. Names that contain "across" refer to such formulas.
//
// This file finds the values that have already been computed. They are in the column cache or, if
// the formula reads a split table, in the Share that a stage has filled. formulas.go computes the
// values of local formulas that are not cached.

// acrossLookup finds the values of formulas that contain functions of the universe, at a reader's
// moment. It never computes a value.
type acrossLookup struct {
	cache  *columnCache
	reader *pit.Reader
	dates  *sweepSchedule
	// list holds the columns that were looked up at the given moment.
	list   []acrossColumn
	moment asof.Moment
}

// acrossColumn is a formula with functions of the universe, at the moment of a query.
type acrossColumn struct {
	formula *model.Formula
	// key identifies the values, both in the cache and in a Share.
	key derivedKey
	// version is the universeVersion that cached values must have. A change to any one subject can
	// change the values of all subjects.
	version uint64
	// split is set if the formula reads a split table. A stage of the plan must then evaluate the
	// formula before the query reads it.
	split bool
	// staged holds the results of that stage by chunk. It is nil until stagedChunk first runs.
	staged [][]float64
	// cached is nil if the formula has no column in the cache.
	cached *derivedColumn
	// values is indexed by subject number. It is nil unless this query has computed the values
	// locally.
	values []float64
}

// column returns the column of a formula at the reader's current moment. The result is valid until
// the next call.
func (a *acrossLookup) column(f *model.Formula) *acrossColumn {
	if a.moment != a.reader.Moment {
		// The query has moved on to another date.
		a.list, a.moment = nil, a.reader.Moment
	}
	for i := range a.list {
		if a.list[i].formula == f {
			return &a.list[i]
		}
	}
	rt := a.reader.Root
	moment := a.reader.For(f.Slot)
	moment = moment.ForFormulas(rt, []int{f.Column})
	var buffer [64]byte
	shared := a.reader.Table(f.Slot).Filter.TypeChoice.AppendKey(moment.AppendKey(buffer[:0]))
	split := rt.AnyPartial(f.Reads)
	// The inputs of a formula that does not compile are unknown, so assume the worst.
	readsLaterReports := f.Err != nil || rt.Catalog().ReadsOf(f).Later
	if moment.Shares().Given {
		// The query adjusts its values for the stock splits up to a chosen day, which may be after
		// the query's date. A write of such a stock split must invalidate the values, so the key
		// includes the tables' historyState. That state ignores ticks, which change no stock split.
		shared = historyOf(rt, f.Reads).appendKey(shared)
		// If the tables are spread over shards, this shard cannot tell the ticks of other shards
		// from their other writes. Every write of a later report must then invalidate the values.
		readsLaterReports = readsLaterReports || split
	}
	key := derivedKey{
		epoch:     rt.Epoch(),
		slot:      f.Slot,
		catalog:   rt.Catalog().Edition(),
		manyDates: a.dates.manyDates,
		shared:    string(shared),
		derivedID: derivedID{id: "formula", column: f.Column},
	}
	a.list = append(a.list, acrossColumn{
		formula: f,
		key:     key,
		split:   split,
		version: universeVersion(a.reader, f.Reads, readsLaterReports),
		cached:  a.cache.derivedColumn(&key, rt.ChunkCount(), a.dates.caches() && a.cache.admits(caches.Aggregates)),
	})
	return &a.list[len(a.list)-1]
}

// historyState identifies the history of a set of tables. Every write to these tables changes it,
// except a tick, which only replaces values of a newest report.
type historyState struct {
	// version is the highest history version of any chunk.
	version uint64
	// chunks counts the chunks. It detects the removal of a chunk, which raises no version.
	chunks int
}

// appendKey appends the state to the key of a cache.
func (h historyState) appendKey(key []byte) []byte {
	return binary.AppendUvarint(binary.AppendUvarint(key, h.version), uint64(h.chunks))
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
			a.cache.switches.NoteUse(caches.Aggregates)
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

// copyCachedFormulas copies references to the cached values of formulas into the Share, so that an
// eviction from the cache cannot take the values from the query. It goes through the formulas in
// order, and stops at the first formula whose values are neither in the Share nor completely
// cached, and returns that formula's index. It returns len(formulas) if the Share now has them all.
func (a *acrossLookup) copyCachedFormulas(share *Share, formulas []*model.Formula) int {
	for i, f := range formulas {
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
	return len(formulas)
}

// storeComputed puts the values that a stage has computed for a formula into the Share and the
// cache. values is indexed by subject number.
func (a *acrossLookup) storeComputed(share *Share, f *model.Formula, values []float64) {
	c := a.column(f)
	share.put(&c.key, slices.Collect(slices.Chunk(values, model.ChunkRows)))
	if c.cached != nil {
		a.cache.storeAll(c.cached, c.version, values)
	}
}
