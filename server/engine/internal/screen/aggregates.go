package screen

import (
	"fmt"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// An aggregate is the result of a function of the universe that a screen calls itself, such as
// rank(pe). This file caches aggregates as derived columns, so that the next screen over the same
// universe need not sort all subjects again.
//
// The key of the column identifies the function, the members and the date. A write to any subject
// can change the values of all subjects, so each view records the universeVersion at which it was
// computed, and is valid only at that version.

// universeVersion returns a number that changes whenever a subject changes, or a visible report in
// one of the given tables. At a past date it ignores writes of later reports, unless
// readsLaterReports is set (see model.Reads.Later).
func universeVersion(r *pit.Reader, slots []int, readsLaterReports bool) uint64 {
	if readsLaterReports {
		return r.Root.UniverseVersion(slots, series.Latest)
	}
	return r.Root.UniverseVersion(slots, r.LastReportDate())
}

// aggregateVersion returns the universeVersion of a function with the given inputs. It always
// includes the query's own table, because only subjects with a report in that table belong to the
// universe.
func (u *universe) aggregateVersion(in *expr.Inputs) uint64 {
	// Reuse the slices of the previous call, to avoid allocations.
	reads := &u.aggregateReads
	*reads = model.Reads{Tables: append(reads.Tables[:0], u.reader.Own()), Columns: reads.Columns[:0]}
	reads.AddInputs(u.Root.Catalog(), *in)
	// The formulas are not needed here, and would keep their catalog alive while the session is
	// idle.
	reads.Formulas = nil
	return universeVersion(&u.reader, reads.Tables, reads.Later)
}

// cachesAggregates reports whether functions of the universe are cached. There are three cases in
// which they are not:
//
//   - No screen has opened the universe, as in the condition of a ranking.
//   - The screen lists its subjects. Such a list rarely repeats.
//   - The universe spans shards and has been narrowed, for example by "fresh" or "among". No single
//     shard then knows all members, so it cannot put them into a cache key.
func (u *universe) cachesAggregates() bool {
	if u.request == nil || len(u.request.Subjects) > 0 {
		return false
	}
	spansShards := u.Share != nil
	return !spansShards || !u.members.narrowed
}

// aggregateColumn returns the derived column of a function of the universe, or nil if the function
// is not cached.
func (u *universe) aggregateColumn(id string) *derivedColumn {
	if !u.members.chunked || !u.cachesAggregates() || !u.service.switches.On(caches.Aggregates) {
		return nil
	}
	// The part of the key that identifies the members and the date is built once for all functions.
	if u.members.cacheKey == "" {
		q := u.request
		var buffer [128]byte
		key := u.reader.AppendAttributesKey(u.reader.AppendKey(buffer[:0]))
		key = fmt.Appendf(key, "%q %q %v %t %s", q.Topic, q.Selection, u.scope.drops, u.Share != nil, u.members.narrowedKey())
		u.members.cacheKey = string(key)
	}
	return u.derived.column(u.reader.OwnTable(), derivedID{id: id + u.members.cacheKey}, nil).derivedColumn
}

// Aggregate implements expr.CachingUniverse. It copies the cached results of a function into
// values, and reports whether the cache had all of them.
func (u *universe) Aggregate(id string, in *expr.Inputs, values []float64) bool {
	c := u.aggregateColumn(id)
	if c == nil {
		u.chargeAggregate(values)
		return false
	}
	version := u.aggregateVersion(in)
	for block := range len(values) / expr.BlockSize {
		v := c.views[block].Load()
		if v == nil || v.version != version {
			u.chargeAggregate(values)
			return false
		}
		copy(values[block*expr.BlockSize:], v.use())
	}
	u.service.switches.NoteUse(caches.Aggregates)
	return true
}

// chargeAggregate charges a quick screen for an aggregate that is not cached, and whose values the
// caller therefore has to compute.
func (u *universe) chargeAggregate(values []float64) { u.budget.Spend(len(values)) }

// StoreAggregate implements expr.CachingUniverse. It caches the results of a function, unless the
// query has failed.
func (u *universe) StoreAggregate(id string, in *expr.Inputs, values []float64) {
	if c := u.aggregateColumn(id); c != nil && u.reader.Failure() == nil {
		u.service.columns.storeAll(c, u.aggregateVersion(in), values)
	}
}
