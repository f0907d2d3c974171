package screen

import (
	"hash/maphash"
	"slices"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// Most past dates are read once, and so are many functions. So stored columns and the results in
// the time index enter the cache by date only at the second use of that date, and a function enters
// the index only at its second use.

// recentUses remembers the hashes of recent dates and functions. A hash that is overwritten delays
// an admission by one use.
type recentUses struct {
	slots        [4096]atomic.Uint64
	admitResults bool // see Service.AlwaysAdmitResults
}

func (r *recentUses) slot(hash uint64) *atomic.Uint64 { return &r.slots[hash%uint64(len(r.slots))] }

var useSeed = maphash.MakeSeed()

// admissionPolicy decides what one query adds to the caches.
type admissionPolicy struct {
	seen   *recentUses
	dates  *sweepSchedule
	unseen []uint64    // become sightings when the query has succeeded
	tables []tableDate // of the current date
}

// tableDate is the decision on one table. It holds for all blocks of a date.
type tableDate struct {
	slot   int
	bypass bool
}

// maxUnseen limits what one query can displace in the sightings.
const maxUnseen = 1024

// repeated reports whether an earlier query has used what a hash stands for.
func (a *admissionPolicy) repeated(hash uint64) bool {
	if a.seen.slot(hash).Load() == hash {
		return true
	}
	if len(a.unseen) < maxUnseen && !slices.Contains(a.unseen, hash) {
		a.unseen = append(a.unseen, hash)
	}
	return false
}

// bypassesCache reports whether a table is read without the cache by date: from the time index, or
// a daily table in batches. A sweep reads daily tables faster than that.
func (a *admissionPolicy) bypassesCache(d *pit.Table) bool {
	if !d.Past() {
		return false
	}
	for _, t := range a.tables {
		if t.slot == d.Slot {
			return t.bypass
		}
	}
	direct := d.Indexable() || d.Rules().Daily && a.dates.sweep == nil
	if direct && a.dates.caches() {
		direct = !a.repeated(maphash.Comparable(useSeed, [...]int64{int64(d.Slot), d.To, d.Filter.Known}))
	}
	a.tables = append(a.tables, tableDate{d.Slot, direct})
	return direct
}

// admitsResults reports whether the time index should cache the results of a function.
func (a *admissionPolicy) admitsResults(id derivedID) bool {
	return a.seen.admitResults || a.repeated(maphash.String(useSeed, id.id)+uint64(id.column))
}

// end ends a query. A failed query does not count as a use, because a worker may repeat it.
func (a *admissionPolicy) end(succeeded bool) {
	if succeeded {
		for _, hash := range a.unseen {
			a.seen.slot(hash).Store(hash)
		}
	}
	a.unseen = a.unseen[:0]
}
