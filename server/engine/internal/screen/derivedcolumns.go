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

// derivedColumn caches a value for each subject of a table: a formula, a function over time, the
// value that counted at a date, or a group. It consists of views of 256 subjects, which are filled
// as queries need them (derivation.go). Writes do not touch it: each view records the state of the
// inputs from which it was computed.
type derivedColumn struct {
	mu     sync.Mutex                   // for filling views
	views  []atomic.Pointer[columnView] // by chunk; see derivedUse.slots
	groups *groupNumbers                // of a column of groups
	key    derivedKey
	used   atomic.Uint64 // It is derivedColumns.added when a query last found the column.
}

// prefetch brings the first cache line of all views into the processor's cache at once. A screen
// would wait for them one after the other: 7 % of a profile of back-tests, and 3.5 % here.
func (d *derivedColumn) prefetch() {
	seen := uint64(0)
	for i := range d.views {
		if v := d.views[i].Load(); v != nil {
			seen |= v.checked.Load()
		}
	}
	runtime.KeepAlive(seen)
}

// derivedKey says what a derived column is computed from. What it does not name may change without
// changing the column, but for reports and attributes, whose changes the views note.
type derivedKey struct {
	epoch     uint64
	slot      int    // of the table; or groupSlot, or textSlot
	catalog   uint64 // its version
	yearEnds  uint64 // root.yearEnds
	from, to  int64  // the report dates that count
	hasKnown  bool
	known     int64
	shared    string // see resolveInputs
	manyDates bool   // see schedule.manyDates
	derivedID
}

// The slots of columns that depend only on the attributes of subjects.
const groupSlot, textSlot = -1, -2

// derivedID says which derived column of a table it is.
type derivedID struct {
	id     string // of an expression (expr.DerivedSource), or the kind of the tags that are groups
	column int    // of the table; below zero an attribute (attributeColumn)
}

// attributeColumn stands for an attribute in a derivedID.
func attributeColumn(a expr.Attribute) int { return -1 - int(a) }

// derivedColumns has the derived columns of a columnCache. The least recently used ones make room.
// Finding a column takes no lock, and changes hold the mutex of the cache.
type derivedColumns struct {
	byKey sync.Map      // It maps a derivedKey to its *derivedColumn.
	added atomic.Uint64 // It counts the columns that were ever added, and is the clock of their uses.
	size  int           // pointers to views, with what a column takes besides them
}

// find returns a column and notes its use, or returns nil.
func (d *derivedColumns) find(key *derivedKey) *derivedColumn {
	found, _ := d.byKey.Load(*key)
	column, ok := found.(*derivedColumn)
	if now := d.added.Load(); ok && column.used.Load() != now { // Mostly other processors need not see a write.
		column.used.Store(now)
	}
	return column
}

// byLastUse returns all columns, the least recently used one first.
func (d *derivedColumns) byLastUse() (columns []*derivedColumn) {
	used := map[*derivedColumn]uint64{} // Queries change the originals during the sort.
	for _, found := range d.byKey.Range {
		column := found.(*derivedColumn)
		columns = append(columns, column)
		used[column] = column.used.Load()
	}
	slices.SortFunc(columns, func(a, b *derivedColumn) int { return cmp.Compare(used[a], used[b]) })
	return columns
}

const (
	// derivedFixed is what a derived column takes without its views, in pointers.
	derivedFixed = 64
	// pointersPerView bounds derivedColumns.size: so many for each view that there may be, an
	// eighth of the view's size.
	pointersPerView = 32
)

// derivedColumn returns a derived column for so many chunks, or nil where there is no room for
// views. If there is none it returns a new one, or nil without create.
func (c *columnCache) derivedColumn(key *derivedKey, chunks int, create bool) *derivedColumn {
	if c.limit == 0 {
		return nil
	}
	all := &c.derived
	if d := all.find(key); d != nil && len(d.views) >= chunks {
		return d
	}
	if !create {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	d := all.find(key)
	if d != nil && len(d.views) >= chunks {
		return d
	}
	if d != nil {
		c.drop(d)
	}
	d = &derivedColumn{key: *key, views: make([]atomic.Pointer[columnView], 1<<bits.Len(uint(chunks)))}
	d.key.shared = strings.Clone(key.shared)
	d.used.Store(all.added.Add(1))
	c.makeRoom(derivedFixed + len(d.views))
	if key.slot == groupSlot {
		d.groups = newGroupNumbers()
	}
	all.byKey.Store(d.key, d)
	all.size += derivedFixed + len(d.views)
	return d
}

// makeRoom evicts columns if one of a size does not fit. It then frees an eighth of the limit more,
// so that the columns are rarely sorted. The caller holds mu.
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

// forget drops a column.
func (c *columnCache) forget(key *derivedKey) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if d := c.derived.find(key); d != nil {
		c.drop(d)
	}
}

// drop forgets a column with its views: nobody finds them any more, and each would keep the list of
// all views of the column alive, which is longer than a view where there are many subjects.
func (c *columnCache) drop(d *derivedColumn) {
	c.derived.byKey.Delete(d.key)
	c.derived.size -= derivedFixed + len(d.views)
	for i := range d.views {
		v := d.views[i].Swap(nil)
		if v != nil && v.place < len(c.resident) && c.resident[v.place] == v {
			c.remove(v.place)
		}
	}
}

// usesDateCache reports whether the values of a table that counted at a date are read from derived
// columns. Each takes 8 bytes a subject. An as-of view, which has all columns of the table, takes 8
// MB for 5,000 subjects and 200 indicators, and a back-test has a hundred dates.
func (s *subjectBlock) usesDateCache(d *pit.Table) bool {
	return d.Shown == nil && s.Chunk >= 0 && !s.deriving && s.universe.dates.caches()
}

// cachedAt returns a column of the reports that counted at a date, or nil as derived does.
func (s *subjectBlock) cachedAt(d *pit.Table, column int, dst []float64) []float64 {
	values, from := s.lookupDerived(d, derivedID{column: column}, nil, dst)
	if from != nil {
		values = s.StoreDerived(from.Numbers(expr.Place{Table: d.Slot}, column, s.derivation.values[:s.Len]))
	}
	return values
}

// dropOld returns a column of the current reports without the values that are too old. nil stands
// for missing ones.
func (s *subjectBlock) dropOld(d *pit.Table, values []float64, within expr.Span, dst []float64) []float64 {
	if values == nil {
		return pit.AllMissing(dst)
	}
	if within.N == 0 {
		return values
	}
	copy(dst, values)
	first := float64(within.Start(s.universe.reader.Day))
	for i, day := range s.headsOf(d, expr.ReportDate, s.days()) {
		if !(day >= first) {
			dst[i] = protocol.Missing
		}
	}
	return dst
}

// headsAt returns what the reports that counted at a date say of themselves, as pit.Block.Heads has
// it; nil = there are none.
func (s *subjectBlock) headsAt(d *pit.Table, a expr.Attribute) []float64 {
	values, from := s.lookupDerived(d, derivedID{column: attributeColumn(a)}, nil, nil)
	if from == nil {
		return values
	}
	return s.StoreDerived(from.headsOf(d, a, s.derivation.values[:]))
}

// keepOnlyRows makes the values of a chunk missing, except those of some rows.
func keepOnlyRows(rows *expr.Bits, dst []float64) []float64 {
	for word, kept := range rows {
		for left := ^kept; left != 0; left &= left - 1 {
			dst[word*64+bits.TrailingZeros64(left)] = protocol.Missing
		}
	}
	return dst
}

// storeAll caches the values of all blocks of a column for one universeVersion.
func (c *columnCache) storeAll(d *derivedColumn, version uint64, values []float64) {
	for block := range len(values) / expr.BlockSize {
		at := &d.views[block]
		before := at.Load()
		if before != nil && before.version > version {
			continue
		}
		v := &columnView{slot: at, version: version}
		copy(v.values[:], values[block*expr.BlockSize:])
		c.publish(v, before)
	}
}
