package screen

import (
	"hash/maphash"
	"slices"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// This file decides what a query may add to the caches. Most past dates are read only once, and so
// are many functions. Caching them would only evict useful data, so both are admitted at their
// second use:
//
//   - The columns of a past date enter the column cache when a second query reads that date.
//   - The results of a function enter the time index when a second query uses that function.
//   - A month of a daily table enters the time index when a second query reads that month.
//
// For example, the first screen at 2020-03-31 reads a quarterly table from the time index, and only
// notes the date. The second screen at that date fills derived columns, which the third screen
// finds in the cache.
//
// Different times of a day are different dates here, even if they see the same reports. A program
// that screens at the time of each of its trades therefore evicts nothing.

// recentUses is a hash table of the dates and functions that recent queries have used. It stores
// only their hashes, one in each bucket. If a collision overwrites a hash, the admission of that
// date or function is delayed by one use.
type recentUses struct {
	buckets [4096]atomic.Uint64
	// admitResults admits functions at their first use; see Service.AlwaysAdmitResults.
	admitResults bool
}

func (r *recentUses) bucket(hash uint64) *atomic.Uint64 {
	return &r.buckets[hash%uint64(len(r.buckets))]
}

var useSeed = maphash.MakeSeed()

// admissionPolicy decides what one query adds to the caches.
type admissionPolicy struct {
	// seen is shared by all queries.
	seen  *recentUses
	dates *sweepSchedule
	// firstUses holds the hashes that this query is the first to use. They are added to the field
	// seen only when the query ends, so a query never counts as its own second use.
	firstUses []uint64
	// decisions holds the results of bypassesCache at the current date.
	decisions []bypassDecision
}

// bypassDecision records whether the table in a slot bypasses the column cache. The decision is
// made once, so that it applies to all blocks of a date.
type bypassDecision struct {
	slot   int
	bypass bool
}

// maxFirstUses is the maximum number of entries of recentUses that one query may overwrite.
const maxFirstUses = 1024

// noteUse notes that the query uses the date or function with this hash, and reports whether an
// earlier query has used it too.
func (a *admissionPolicy) noteUse(hash uint64) (usedBefore bool) {
	if a.seen.bucket(hash).Load() == hash {
		return true
	}
	if len(a.firstUses) < maxFirstUses && !slices.Contains(a.firstUses, hash) {
		a.firstUses = append(a.firstUses, hash)
	}
	return false
}

// bypassesCache reports whether the query reads a table without the column cache. The first call
// for a table at a date makes the decision, and counts as a use of that date.
//
// Only a table at a past date bypasses the cache, and only if there is another fast way to read the
// table. That way is the time index. If it lacks the month of a daily table, the series of a whole
// block are read in one batch. A sweep is faster than such batches, so a daily table never bypasses
// the cache in a query with a sweep.
func (a *admissionPolicy) bypassesCache(table *pit.Table) bool {
	if !table.Past() {
		return false
	}
	for _, decision := range a.decisions {
		if decision.slot == table.Slot {
			return decision.bypass
		}
	}
	bypass := table.Indexable() || table.Rules().Daily && a.dates.sweep == nil
	// The table can do without the cache, but enters it if an earlier query has read this date.
	if bypass && a.dates.caches() {
		date := [...]int64{int64(table.Slot), table.To, table.RequestedKnown()}
		usedBefore := a.noteUse(maphash.Comparable(useSeed, date))
		bypass = !usedBefore
	}
	a.decisions = append(a.decisions, bypassDecision{slot: table.Slot, bypass: bypass})
	return bypass
}

// admitsResults reports whether the time index should cache the results of a function. The call
// counts as a use of that function.
func (a *admissionPolicy) admitsResults(id derivedID) bool {
	if a.seen.admitResults {
		return true
	}
	return a.noteUse(maphash.String(useSeed, id.id) + uint64(id.column))
}

// Admits implements timeindex.Admission. A query with a sweep builds no month, because it reads
// each subject's series once for many dates.
func (a *admissionPolicy) Admits(hash uint64) bool {
	return a.dates.sweep == nil && (a.seen.admitResults || a.noteUse(hash))
}

// end records the first uses of a query. A failed query does not count as a use. Otherwise a quick
// screen that gives up, and that a worker then repeats, would count twice.
func (a *admissionPolicy) end(succeeded bool) {
	if succeeded {
		for _, hash := range a.firstUses {
			a.seen.bucket(hash).Store(hash)
		}
	}
	a.firstUses = a.firstUses[:0]
}
