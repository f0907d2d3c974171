package screen

import (
	"cmp"
	"math/bits"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// A derived column caches values that are expensive to compute or to find, such as a moving
// average, or the price that was current at a past date. This file has three parts:
//
//   - derivedColumn and derivedKey define a column and its identity.
//   - derivedColumns is the directory in which queries find the columns. It has its own limit,
//     because even a column without views needs a pointer for each chunk.
//   - The methods of subjectBlock use derived columns to read stored values at past dates.

// derivedColumn caches one value for each subject of a table: a formula, a function over time, the
// value that was current at a date, or a group. It consists of one view for each chunk, and queries
// fill the views as they need them (derivation.go). Writes do not touch the column, because each
// view records the state of the inputs from which it was computed.
type derivedColumn struct {
	// mu serializes the queries that store rows in the views.
	mu sync.Mutex
	// views holds the pointers to the views, in the order of the chunks; see
	// derivedUse.viewPointers.
	views []atomic.Pointer[columnView]
	// groups is set only for a column of group numbers.
	groups *groupNumbers
	key    derivedKey
	// used is the value of derivedColumns.added when a query last found the column.
	used atomic.Uint64
}

// prefetch loads the first cache line of all views in one loop, so that the CPU overlaps the cache
// misses. A screen would otherwise wait for one miss in each block.
func (d *derivedColumn) prefetch() {
	seen := uint64(0)
	for i := range d.views {
		if v := d.views[i].Load(); v != nil {
			seen |= v.verifiedFor.Load()
		}
	}
	// The value is meaningless. Using it keeps the compiler from dropping the loads.
	runtime.KeepAlive(seen)
}

// derivedKey identifies a derived column by everything that it is computed from, except reports and
// attributes. The views track the changes of those.
type derivedKey struct {
	// epoch is model.Root.Epoch, which changes when another store is loaded.
	epoch uint64
	// slot is the slot of the column's table, or groupSlot, or textSlot.
	slot int
	// catalog is the version of the catalog.
	catalog uint64
	// yearEnds is model.Root.YearEndVersion, which changes with the subjects' fiscal years.
	yearEnds uint64
	// from and to are the limits of the visible report dates.
	from, to int64
	// If hasKnown is set, known is the latest visible declare date.
	hasKnown bool
	known    int64
	// shared encodes the inputs that all subjects share; see resolveInputs.
	shared string
	// manyDates is set for values that a query at many dates has computed. Such a query updates a
	// window from one date to the next, which may round differently than computing the window anew.
	manyDates bool
	derivedID
}

// groupSlot and textSlot take the place of a table's slot in the keys of group numbers and of
// texts. These columns depend only on the attributes of subjects, and belong to no table.
const groupSlot, textSlot = -1, -2

// derivedID distinguishes the derived columns of one table.
type derivedID struct {
	// id identifies an expression (see expr.DerivedSource), or a kind of tag. It is empty if the
	// column only holds a stored column or an attribute of the current reports.
	id string
	// column is a column of the table. A negative number is an attribute; see attributeColumn.
	column int
}

// isComputed reports whether the column's values are computed, instead of being copied from the
// current reports.
func (d derivedID) isComputed() bool { return d.id != "" }

// attributeColumn returns the column number that represents an attribute in a derivedID. The number
// is negative, so that it cannot collide with a column of the table.
func attributeColumn(a expr.Attribute) int { return -1 - int(a) }

// derivedColumns is the directory of the derived columns in a columnCache. The least recently used
// columns are evicted first. Finding a column takes no lock, and changes hold the mutex of the
// cache.
type derivedColumns struct {
	// byKey maps a derivedKey to its *derivedColumn.
	byKey sync.Map
	// added counts the columns that were ever added. It serves as the clock for derivedColumn.used.
	added atomic.Uint64
	// size is the memory of all columns without their views, in pointers.
	size int
}

// find returns the column of a key and records its use. It returns nil if there is no such column.
func (d *derivedColumns) find(key *derivedKey) *derivedColumn {
	found, _ := d.byKey.Load(*key)
	column, ok := found.(*derivedColumn)
	// Write only if the clock has advanced, since other CPUs share this cache line.
	if now := d.added.Load(); ok && column.used.Load() != now {
		column.used.Store(now)
	}
	return column
}

// byLastUse returns all columns, starting with the least recently used.
func (d *derivedColumns) byLastUse() (columns []*derivedColumn) {
	// Sort by a snapshot of the times of use, because queries change them during the sort.
	used := map[*derivedColumn]uint64{}
	for _, found := range d.byKey.Range {
		column := found.(*derivedColumn)
		columns = append(columns, column)
		used[column] = column.used.Load()
	}
	slices.SortFunc(columns, func(a, b *derivedColumn) int { return cmp.Compare(used[a], used[b]) })
	return columns
}

const (
	// derivedFixed is the size of a derived column without its slice of views, in pointers.
	derivedFixed = 64
	// pointersPerView limits derivedColumns.size to this many pointers for each view that fits into
	// the cache. That is an eighth of the size of a view.
	pointersPerView = 32
)

// derivedColumn returns the column of a key, with room for at least minViews views. If there is no
// such column, it creates the column if create is set, and otherwise returns nil. It always returns
// nil if the cache is disabled.
func (c *columnCache) derivedColumn(key *derivedKey, minViews int, create bool) *derivedColumn {
	if c.limit == 0 {
		return nil
	}
	directory := &c.derived
	if d := directory.find(key); d != nil && len(d.views) >= minViews {
		return d
	}
	if !create {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	// Another query may have created the column while this query waited for the lock.
	d := directory.find(key)
	if d != nil && len(d.views) >= minViews {
		return d
	}
	if d != nil {
		// The column is too short, because subjects have been added.
		c.drop(d)
	}
	// Round up to the next power of two, to leave room for more subjects.
	views := 1 << bits.Len(uint(minViews))
	d = &derivedColumn{key: *key, views: make([]atomic.Pointer[columnView], views)}
	// key.shared may point into a buffer that the caller reuses.
	d.key.shared = strings.Clone(key.shared)
	d.used.Store(directory.added.Add(1))
	c.makeRoom(derivedFixed + len(d.views))
	if key.slot == groupSlot {
		d.groups = newGroupNumbers()
	}
	directory.byKey.Store(d.key, d)
	directory.size += derivedFixed + len(d.views)
	return d
}

// makeRoom evicts columns if a new column of the given size, in pointers, does not fit. It frees an
// extra eighth of the limit, so that the columns rarely have to be sorted. The caller holds mu.
func (c *columnCache) makeRoom(size int) {
	limit := c.limit * pointersPerView
	if c.derived.size+size <= limit {
		return
	}
	for _, d := range c.derived.byLastUse() {
		if c.derived.size+size <= limit-limit/8 {
			return
		}
		c.drop(d)
	}
}

// forget drops the column of a key, if it exists.
func (c *columnCache) forget(key *derivedKey) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if d := c.derived.find(key); d != nil {
		c.drop(d)
	}
}

// drop removes a column and its views. The views must go too: no query can find them any more, and
// each would keep the column's whole slice of views alive. With many subjects, that slice is larger
// than a view. The caller holds mu.
func (c *columnCache) drop(d *derivedColumn) {
	c.derived.byKey.Delete(d.key)
	c.derived.size -= derivedFixed + len(d.views)
	for i := range d.views {
		v := d.views[i].Swap(nil)
		if v != nil && c.isResident(v) {
			c.remove(v.ringIndex)
		}
	}
}

// usesDateCache reports whether the block reads a table's values at a past date from derived
// columns. That applies to a chunk whose current reports would have to be searched for, unless the
// block is itself computing a derived column.
//
// The alternative is an as-of view, which is a copy of the whole table as of one date. It takes 8
// MB for 5,000 subjects and 200 indicators, and a backtest would need a copy for each date. A
// derived column takes only 8 bytes for each subject.
func (s *subjectBlock) usesDateCache(table *pit.Table) bool {
	return table.Shown == nil && s.Chunk >= 0 && !s.deriving && s.universe.dates.caches()
}

// cachedAt returns a stored column of the reports that are current at the query's date, through a
// derived column. It returns nil if the column is not cached, if the chunk has no reports, or if a
// quick screen has run out of budget.
func (s *subjectBlock) cachedAt(table *pit.Table, column int, dst []float64) []float64 {
	values, pending := s.lookupDerived(table, derivedID{column: column}, nil, dst)
	if pending != nil {
		values = s.StoreDerived(pending.Numbers(expr.Place{Table: table.Slot}, column, s.derivation.values[:s.Len]))
	}
	return values
}

// dropOld applies the clause "within" of an expression to a column of the current reports: in the
// result, a value is missing if its report is older than maxAge. A zero maxAge means no limit. If
// values is nil, all values are missing. dropOld writes only to dst, because values may be a shared
// view.
func (s *subjectBlock) dropOld(table *pit.Table, values []float64, maxAge expr.Span, dst []float64) []float64 {
	if values == nil {
		return pit.AllMissing(dst)
	}
	if maxAge.N == 0 {
		return values
	}
	copy(dst, values)
	firstDay := float64(maxAge.Start(s.universe.reader.Day))
	for i, day := range s.headsOf(table, expr.ReportDate, s.days()) {
		// The negated comparison also covers NaN, the day of a subject without a report.
		if !(day >= firstDay) {
			dst[i] = protocol.Missing
		}
	}
	return dst
}

// headsAt returns an attribute of the reports that are current at the query's date, such as their
// report date. It caches the result of pit.Block.Heads in a derived column, and returns nil if the
// chunk has no reports.
func (s *subjectBlock) headsAt(table *pit.Table, a expr.Attribute) []float64 {
	values, pending := s.lookupDerived(table, derivedID{column: attributeColumn(a)}, nil, nil)
	if pending == nil {
		return values
	}
	return s.StoreDerived(pending.headsOf(table, a, s.derivation.values[:]))
}

// keepOnlyRows sets the values of a chunk to missing, except in the given rows. It returns dst.
func keepOnlyRows(rows *expr.Bits, dst []float64) []float64 {
	for word, kept := range rows {
		// Visit each bit that is not set in this word.
		for left := ^kept; left != 0; left &= left - 1 {
			dst[word*64+bits.TrailingZeros64(left)] = protocol.Missing
		}
	}
	return dst
}

// storeAll caches the values of a function of the universe, which are computed for all blocks at
// once. version is their universeVersion.
func (c *columnCache) storeAll(d *derivedColumn, version uint64, values []float64) {
	for block := range len(values) / expr.BlockSize {
		slot := &d.views[block]
		before := slot.Load()
		if before != nil && before.version > version {
			// A query of a newer root has already stored its values.
			continue
		}
		v := &columnView{slot: slot, version: version}
		copy(v.values[:], values[block*expr.BlockSize:])
		c.publish(v, before)
	}
}
