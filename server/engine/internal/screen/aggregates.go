package screen

import (
	"fmt"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// The results of a function of the universe depend on all of its subjects. They lie among the
// derived columns, and each view notes the universeVersion at which it was computed.

// universeVersion identifies the subjects, and the reports of some tables that a reader sees. later
// is model.Reads.Later.
func universeVersion(r *pit.Reader, slots []int, later bool) uint64 {
	until := int64(series.Latest)
	if r.At.Given && !later && !r.Period.Given {
		until = r.At.Seconds
	}
	return r.Root.UniverseVersion(slots, until)
}

// aggregateVersion returns the universeVersion of a function. Only subjects with reports in the
// query's table count, whatever the function reads.
func (u *universe) aggregateVersion(in *expr.Inputs) uint64 {
	reads := &u.aggregateReads
	*reads = model.Reads{Tables: append(reads.Tables[:0], u.reader.Own), Columns: reads.Columns[:0]}
	reads.AddInputs(u.Root.Catalog(), *in)
	reads.Formulas = nil // an idle session must not keep a catalog
	return universeVersion(&u.reader, reads.Tables, reads.Later)
}

// cachesAggregates reports whether functions of the universe are cached. They are not for lists of
// subjects, which hardly ever repeat, for the conditions of rankings, and for a narrowed universe
// over several shards, which no single one of them can identify.
func (u *universe) cachesAggregates() bool {
	return u.request != nil && len(u.request.Subjects) == 0 && (u.Share == nil || !u.members.narrowed)
}

// aggregateColumn returns the derived column of a function of the universe, or nil where it is not
// cached.
func (u *universe) aggregateColumn(id string) *derivedColumn {
	if !u.members.chunked || !u.cachesAggregates() {
		return nil
	}
	if u.members.cacheKey == "" {
		q := u.request
		u.members.cacheKey = fmt.Sprintf("%q %q %v %v %t %t %d %t %s",
			q.Topic, q.Selection, q.At, q.KnownAt, q.Today, u.reader.PastAttributes(), u.reader.Day, u.Share != nil, u.members.narrowedKey())
	}
	return u.derived.column(u.reader.OwnTable(), derivedID{id: id + u.members.cacheKey}, nil).derivedColumn
}

// Aggregate implements expr.CachingUniverse, as StoreAggregate does.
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

// missAggregate returns false: the values are to be computed.
func (u *universe) missAggregate(values []float64) bool {
	u.budget.Spend(len(values))
	return false
}

// StoreAggregate takes what a function of the universe has come to.
func (u *universe) StoreAggregate(id string, in *expr.Inputs, values []float64) {
	if c := u.aggregateColumn(id); c != nil && u.reader.Failure() == nil {
		u.service.columns.storeAll(c, u.aggregateVersion(in), values)
	}
}
