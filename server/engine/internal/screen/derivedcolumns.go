package screen

import (
	"cmp"
	"math/bits"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// A derived column caches values that are expensive to compute or to find, such as a moving
// average, or the price that was current at a past date. Its values are stored in views (type
// columnView), each of which has the 256 values of one chunk. The main parts of this file are:
//
//   - The type derivedColumn is a column, and derivedKey is its identity in the cache.
//   - The type derivedColumns is the directory in which queries find the columns. It has its own
//     memory limit, because even a column without views needs a pointer for each chunk.
//   - The methods of subjectBlock read the current reports of a past date through derived columns.
//     This use of derived columns is called the date cache.

// derivedColumn caches one value for each subject of a table: a formula, a function over time, the
// value that was current at a date, or a group. It consists of one view for each chunk, and queries
// fill the views as they need them (derivation.go). Writes do not touch the column, because each
// view records the state of the inputs from which it was computed.
type derivedColumn struct {
	// mu serializes the queries that store rows in the views.
	mu sync.Mutex
	// views holds the pointers to the views, in the order of the chunks; see
	// viewPointers.
	views []atomic.Pointer[columnView]
	// groups is set only for a column of group numbers.
	groups *groupNumbers
	// demand is used only by the entry of a sheet.
	demand sheetDemand
	key    derivedKey
	// used is the time at which a query last found the column, on the clock derivedColumns.added.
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

// derivedKey identifies a derived column by everything that it is computed from, except the reports
// and attributes of its subjects. A write to a subject therefore keeps the key, and outdates only
// the view of that subject's chunk.
type derivedKey struct {
	// epoch is model.Root.Epoch, which changes when another store is loaded.
	epoch uint64
	// slot is the slot of the column's table, or groupSlot, textSlot or sheetSlot.
	slot int
	// catalog is the edition of the catalog.
	catalog uint64
	// steps is model.Root.StepVersion, which changes with the fiscal years and the listing dates.
	steps uint64
	// shared encodes the inputs that all subjects share, among them the limits of each table; see
	// resolveInputs.
	shared string
	// manyDates is set for values that a query at many dates has computed. Such a query updates a
	// window from one date to the next, which may round differently than computing the window anew.
	manyDates bool
	// live is derivedUse.live. It decides how many views the column has for each chunk.
	live bool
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
	// size is the memory of all columns without their views. Its unit is the size of a pointer,
	// because most of this memory is in the slices of pointers to views.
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
	// derivedFixed estimates the memory of a derived column apart from its slice of views, in the
	// unit of derivedColumns.size.
	derivedFixed = 64
	// pointersPerView sets the directory's limit to about an eighth of the cache's size. The limit
	// is 32 pointers (256 bytes) for each view (2 KB) that the cache can hold.
	pointersPerView = 32
)

// size estimates the memory of a column without its views, in the unit of derivedColumns.size.
func (d *derivedColumn) size() int {
	const pointerBytes = 8
	return derivedFixed + len(d.views) + (len(d.key.id)+len(d.key.shared))/pointerBytes
}

// derivedColumn finds the column of a key in the directory, with room for at least minViews views.
// If there is no such column, it creates the column if create is set, and otherwise returns nil. It
// always returns nil if the cache is disabled.
func (c *columnCache) derivedColumn(key *derivedKey, minViews int, create bool) *derivedColumn {
	if !c.admits(caches.DerivedColumns) {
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
	viewCount := 1 << bits.Len(uint(minViews))
	d = &derivedColumn{key: *key, views: make([]atomic.Pointer[columnView], viewCount)}
	// key.shared may point into a buffer that the caller reuses.
	d.key.shared = strings.Clone(key.shared)
	d.used.Store(directory.added.Add(1))
	c.makeRoom(d.size())
	if key.slot == groupSlot {
		d.groups = newGroupNumbers()
	}
	directory.byKey.Store(d.key, d)
	directory.size += d.size()
	return d
}

// makeRoom evicts columns if the directory has no room for a new column. size is in the unit of
// derivedColumns.size. It frees an extra eighth of the limit, so that the columns rarely have to be
// sorted. The caller holds mu.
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
	c.derived.size -= d.size()
	for i := range d.views {
		v := d.views[i].Swap(nil)
		if v != nil && c.isResident(v) {
			c.remove(v.ringIndex)
		}
	}
}

// usesDateCache reports whether the block reads a table's current reports through derived columns.
// That pays if the table has no snapshot of these reports (Shown is nil), as at a past date, so
// that each series would have to be searched. The block must be a chunk, and must not itself be
// computing a derived column.
//
// The alternative is an as-of view, which is a copy of the whole table as of one date. It takes 8
// MB for 5,000 subjects and 200 indicators, and a backtest would need a copy for each date. A
// derived column takes only 8 bytes for each subject.
func (s *subjectBlock) usesDateCache(table *pit.Table) bool {
	return table.Shown == nil && s.Chunk >= 0 && !s.deriving && s.universe.dates.caches()
}

// cachedAt returns each subject's value of an indicator at the query's date, from the date cache.
// It first reads and caches the values that are not there yet. It returns nil if the cache provides
// no derived column for the indicator, if the chunk has no reports, or if a quick screen has run
// out of budget.
func (s *subjectBlock) cachedAt(table *pit.Table, column int, dst []float64) []float64 {
	values, uncached := s.lookupDerived(table, derivedID{column: column}, nil, dst)
	if uncached != nil {
		values = s.StoreDerived(uncached.Numbers(expr.Place{Table: table.Slot}, column, s.derivation.values[:s.Len]))
	}
	return values
}

// dropOld hides the values whose reports are older than a place allows. values is a column of the
// current reports. If values is nil, all values are missing. dropOld writes only to dst, because
// values may be a shared view.
func (s *subjectBlock) dropOld(table *pit.Table, values []float64, place *expr.Place, dst []float64) []float64 {
	if values == nil {
		return pit.AllMissing(dst)
	}
	firstDay, limited := s.universe.reader.FirstDayAt(place)
	if !limited {
		return values
	}
	copy(dst, values)
	return keepFrom(s.headsOf(table, expr.ReportDate, s.days()), firstDay, dst)
}

// keepFrom makes the values in dst missing whose days are missing or before firstDay, and returns
// dst.
func keepFrom(days []float64, firstDay int64, dst []float64) []float64 {
	for i, day := range days[:len(dst)] {
		// The negated comparison also covers NaN, the day of a subject without a report.
		if !(day >= float64(firstDay)) {
			dst[i] = protocol.Missing
		}
	}
	return dst
}

// headsAt is like cachedAt, but returns the reports' metadata (their heads), such as the report
// date. The block must be a chunk. Most callers should use headsOf, which chooses between the date
// cache and other sources.
func (s *subjectBlock) headsAt(table *pit.Table, attribute expr.Attribute) []float64 {
	values, uncached := s.lookupDerived(table, derivedID{column: attributeColumn(attribute)}, nil, nil)
	if uncached == nil {
		return values
	}
	return s.StoreDerived(uncached.headsOf(table, attribute, s.derivation.values[:]))
}

// keepOnlyRows sets the values of a chunk to missing, except in the given rows. It returns dst.
func keepOnlyRows(rows *expr.Bits, dst []float64) []float64 {
	for word, kept := range rows {
		// Visit each bit that is not set in this word.
		for dropped := ^kept; dropped != 0; dropped &= dropped - 1 {
			dst[word*64+bits.TrailingZeros64(dropped)] = protocol.Missing
		}
	}
	return dst
}

// storeAll caches the values of a function of the universe, which are computed for all blocks at
// once. version is their universeVersion.
func (c *columnCache) storeAll(d *derivedColumn, version uint64, values []float64) {
	for block := range len(values) / expr.BlockSize {
		pointer := &d.views[block]
		previous := pointer.Load()
		if previous != nil && previous.version > version {
			// A query of a newer root has already stored its values.
			continue
		}
		v := &columnView{slot: pointer, version: version}
		copy(v.values[:], values[block*expr.BlockSize:])
		c.publish(v, previous)
	}
}
