package screen

import (
	"hash/maphash"
	"slices"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// Most past dates are read only once, and so are many functions, so caching them would only evict
// useful data. The columns of a past date therefore enter the column cache at the second use of
// that date, and the results of a function enter the time index at the second use of that function.

// recentUses remembers the hashes of recently used dates and functions. If a collision overwrites a
// hash, its admission is delayed by one use.
type recentUses struct {
	slots [4096]atomic.Uint64
	// admitResults admits functions at their first use; see Service.AlwaysAdmitResults.
	admitResults bool
}

func (r *recentUses) slot(hash uint64) *atomic.Uint64 { return &r.slots[hash%uint64(len(r.slots))] }

var useSeed = maphash.MakeSeed()

// admissionPolicy decides what one query adds to the caches.
type admissionPolicy struct {
	seen  *recentUses
	dates *sweepSchedule
	// unseen holds the hashes that this query is the first to use. They are recorded if the query
	// succeeds.
	unseen []uint64
	// tables holds the decisions for the current date.
	tables []tableDate
}

// tableDate records whether one table bypasses the column cache. The decision applies to all blocks
// of a date.
type tableDate struct {
	slot   int
	bypass bool
}

// maxUnseen is the maximum number of entries of recentUses that one query may overwrite.
const maxUnseen = 1024

// repeated reports whether an earlier query has used the date or function with this hash. If not,
// it notes the first use.
func (a *admissionPolicy) repeated(hash uint64) bool {
	if a.seen.slot(hash).Load() == hash {
		return true
	}
	if len(a.unseen) < maxUnseen && !slices.Contains(a.unseen, hash) {
		a.unseen = append(a.unseen, hash)
	}
	return false
}

// bypassesCache reports whether a table at a past date is read without the column cache. A daily
// table is then read in batches, and other tables from the time index. A sweep reads daily tables
// faster than batches do, so with a sweep they do not bypass the cache.
func (a *admissionPolicy) bypassesCache(table *pit.Table) bool {
	if !table.Past() {
		return false
	}
	for _, t := range a.tables {
		if t.slot == table.Slot {
			return t.bypass
		}
	}
	direct := table.Indexable() || table.Rules().Daily && a.dates.sweep == nil
	if direct && a.dates.caches() {
		direct = !a.repeated(maphash.Comparable(useSeed, [...]int64{int64(table.Slot), table.To, table.Filter.Known}))
	}
	a.tables = append(a.tables, tableDate{table.Slot, direct})
	return direct
}

// admitsResults reports whether the time index should cache the results of a function.
func (a *admissionPolicy) admitsResults(id derivedID) bool {
	return a.seen.admitResults || a.repeated(maphash.String(useSeed, id.id)+uint64(id.column))
}

// end records the first uses of a query. A failed query does not count as a use, because a worker
// may repeat it.
func (a *admissionPolicy) end(succeeded bool) {
	if succeeded {
		for _, hash := range a.unseen {
			a.seen.slot(hash).Store(hash)
		}
	}
	a.unseen = a.unseen[:0]
}
