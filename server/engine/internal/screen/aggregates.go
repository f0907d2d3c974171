package screen

import (
	"fmt"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// An aggregate is the result of a function of the universe, such as rank. It depends on all
// subjects of the universe. Aggregates are cached as derived columns, and each view records the
// universeVersion at which it was computed.

// universeVersion returns a version that identifies the subjects, and the reports that a reader
// sees in the tables in slots. If later is set, reports after the reader's date count too; see
// model.Reads.Later.
func universeVersion(r *pit.Reader, slots []int, later bool) uint64 {
	until := int64(series.Latest)
	if r.At.Given && !later && !r.Period.Given {
		until = r.At.Seconds
	}
	return r.Root.UniverseVersion(slots, until)
}

// aggregateVersion returns the universeVersion of a function with the given inputs. It always
// includes the query's own table, because only subjects with a report in that table belong to the
// universe.
func (u *universe) aggregateVersion(in *expr.Inputs) uint64 {
	reads := &u.aggregateReads
	*reads = model.Reads{Tables: append(reads.Tables[:0], u.reader.Own), Columns: reads.Columns[:0]}
	reads.AddInputs(u.Root.Catalog(), *in)
	// An idle session must not keep a catalog alive.
	reads.Formulas = nil
	return universeVersion(&u.reader, reads.Tables, reads.Later)
}

// cachesAggregates reports whether functions of the universe are cached. They are not cached for an
// explicit list of subjects, which rarely repeats, or for the condition of a ranking. Neither are
// they cached for a narrowed universe that spans shards, because no single shard can identify its
// members.
func (u *universe) cachesAggregates() bool {
	return u.request != nil && len(u.request.Subjects) == 0 && (u.Share == nil || !u.members.narrowed)
}

// aggregateColumn returns the derived column of a function of the universe, or nil if the function
// is not cached.
func (u *universe) aggregateColumn(id string) *derivedColumn {
	if !u.members.chunked || !u.cachesAggregates() {
		return nil
	}
	if u.members.cacheKey == "" {
		q := u.request
		u.members.cacheKey = fmt.Sprintf("%q %q %v %v %t %t %d %t %s",
			q.Topic, q.Selection, q.At, q.KnownAt, q.Today,
			u.reader.PastAttributes(), u.reader.Day, u.Share != nil, u.members.narrowedKey())
	}
	return u.derived.column(u.reader.OwnTable(), derivedID{id: id + u.members.cacheKey}, nil).derivedColumn
}

// Aggregate implements expr.CachingUniverse. It copies the cached results of a function into
// values, and reports whether the cache had all of them.
func (u *universe) Aggregate(id string, in *expr.Inputs, values []float64) bool {
	c := u.aggregateColumn(id)
	if c == nil {
		return u.missAggregate(values)
	}
	version := u.aggregateVersion(in)
	for block := range len(values) / expr.BlockSize {
		v := c.views[block].Load()
		if v == nil || v.version != version {
			return u.missAggregate(values)
		}
		copy(values[block*expr.BlockSize:], v.use())
	}
	return true
}

// missAggregate charges the budget for values that the caller now has to compute. It always returns
// false.
func (u *universe) missAggregate(values []float64) bool {
	u.budget.Spend(len(values))
	return false
}

// StoreAggregate implements expr.CachingUniverse. It caches the results of a function, unless the
// query has failed.
func (u *universe) StoreAggregate(id string, in *expr.Inputs, values []float64) {
	if c := u.aggregateColumn(id); c != nil && u.reader.Failure() == nil {
		u.service.columns.storeAll(c, u.aggregateVersion(in), values)
	}
}
