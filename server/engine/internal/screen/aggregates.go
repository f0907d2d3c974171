package screen

import (
	"fmt"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
)

// What functions of the universe come to depends on all of its subjects, so it holds until the next
// write of anything. It lies among the derived columns; a view notes the root from which it was
// computed.

// repeats reports whether functions of the universe are cached. They are not for lists of subjects,
// which hardly ever repeat, for the conditions of rankings, and for a narrowed universe over
// several shards, which no single one of them can identify.
func (u *universe) repeats() bool {
	return u.question != nil && len(u.question.Subjects) == 0 && (u.Share == nil || !u.members.narrowed)
}

// aggregateColumn returns the derived column of a function of the universe, or nil where it is not
// cached.
func (u *universe) aggregateColumn(id string) *derivedColumn {
	if !u.members.chunked || !u.repeats() {
		return nil
	}
	if u.members.cacheKey == "" {
		q := u.question
		u.members.cacheKey = fmt.Sprintf("%q %q %v %v %t %t %d %t %s",
			q.Topic, q.Selection, q.At, q.KnownAt, q.Today, u.reader.PastAttributes(), u.reader.Day, u.Share != nil, u.members.narrowedKey())
	}
	return u.derived.column(u.reader.OwnTable(), derivedID{id: id + u.members.cacheKey}, nil).derivedColumn
}

// Aggregate implements expr.CachingUniverse, as StoreAggregate does.
func (u *universe) Aggregate(id string, values []float64) bool {
	c := u.aggregateColumn(id)
	if c == nil {
		return u.uncached(values)
	}
	for block := range len(values) / expr.BlockSize {
		v := c.views[block].Load()
		if v == nil || v.of != u.Root.Draft() {
			return u.uncached(values)
		}
		copy(values[block*expr.BlockSize:], v.use())
	}
	return true
}

// uncached returns false: the values are to be computed.
func (u *universe) uncached(values []float64) bool {
	u.budget.Spend(len(values))
	return false
}

// StoreAggregate takes what a function of the universe has come to.
func (u *universe) StoreAggregate(id string, values []float64) {
	if c := u.aggregateColumn(id); c != nil && u.reader.Failure() == nil {
		u.service.columns.storeUntilWrite(c, u.Root, values)
	}
}
