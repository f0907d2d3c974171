package screen

import (
	"container/list"
	"math/bits"
	"runtime"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// derivedColumn is a column that is computed for all subjects of a table: what functions over
// periods come to (package expr), the values that counted at a date, or the groups of subjects. It
// lies in views of 256 subjects, each of which is computed when a screen needs it first.
//
// A view notes up to which change of its subjects' chunk it holds. A write that changes a chunk
// leaves the view there, and the next screen computes the changed subjects anew, and no others.
type derivedColumn struct {
	views  []atomic.Pointer[columnView] // by chunk
	groups *groupNumbers                // of a column of groups
	key    derivedKey
	recent *list.Element // in derivedColumns.recent
}

// fetch brings the first cache line of all views into the processor's cache at once. A screen would
// wait for them one after the other: 7 % of a profile of back-tests, and 3.5 % here.
func (d *derivedColumn) fetch() {
	seen := uint64(0)
	for i := range d.views {
		if v := d.views[i].Load(); v != nil {
			seen |= v.of
		}
	}
	runtime.KeepAlive(seen)
}

// derivedKey says what a derived column is computed from. What it does not name may change without
// changing the column, but for reports and attributes, whose changes the views note.
type derivedKey struct {
	epoch    uint64
	slot     int    // of the table; -1 = the column is of subjects
	catalog  uint64 // its version
	yearEnds uint64 // root.yearEnds
	from, to int64  // the report dates that count
	hasKnown bool
	known    int64
	shared   string // see resolveInputs
	derivedID
}

// derivedID says which derived column of a table it is.
type derivedID struct {
	id     string // of an expression (expr.DerivedSource), or the kind of the tags that are groups
	column int    // of the table; below zero an attribute (attributeColumn)
}

// attributeColumn stands for an attribute in a derivedID.
func attributeColumn(a expr.Attribute) int { return -1 - int(a) }

// derivedColumns has the derived columns of a columnCache. The least recently used one makes room,
// so that a back-test keeps those that it has computed ahead.
type derivedColumns struct {
	byKey  map[derivedKey]*derivedColumn
	recent list.List // of *derivedColumn, the most recently used one first
	size   int       // pointers to views, with what a column takes besides them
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
	c.mu.Lock()
	defer c.mu.Unlock()
	all := &c.derived
	d := all.byKey[*key]
	if d != nil && len(d.views) >= chunks {
		all.recent.MoveToFront(d.recent)
		return d
	}
	if !create {
		return nil
	}
	if d != nil {
		c.drop(d)
	}
	d = &derivedColumn{key: *key, views: make([]atomic.Pointer[columnView], 1<<bits.Len(uint(chunks)))}
	if all.byKey == nil {
		all.byKey = map[derivedKey]*derivedColumn{}
	}
	for all.recent.Len() > 0 && all.size+derivedFixed+len(d.views) > c.limit*pointersPerView {
		c.drop(all.recent.Back().Value.(*derivedColumn))
	}
	if key.slot < 0 {
		d.groups = newGroupNumbers()
	}
	all.byKey[*key], d.recent = d, all.recent.PushFront(d)
	all.size += derivedFixed + len(d.views)
	return d
}

// forget drops a column.
func (c *columnCache) forget(key *derivedKey) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if d := c.derived.byKey[*key]; d != nil {
		c.drop(d)
	}
}

// drop forgets a column with its views: nobody finds them any more, and each would keep the list of
// all views of the column alive, which is longer than a view where there are many subjects.
func (c *columnCache) drop(d *derivedColumn) {
	delete(c.derived.byKey, d.key)
	c.derived.recent.Remove(d.recent)
	c.derived.size -= derivedFixed + len(d.views)
	for i := range d.views {
		v := d.views[i].Swap(nil)
		if v == nil || v.place >= len(c.kept) || c.kept[v.place] != v {
			continue
		}
		last := len(c.kept) - 1
		c.kept[v.place] = c.kept[last]
		c.kept[v.place].place = v.place
		c.kept[last] = nil
		c.kept = c.kept[:last]
	}
}

// derivedUse is a derived column that a screen has looked up.
type derivedUse struct {
	slot int
	derivedID
	*derivedColumn                // nil = it is not cached
	others         []*model.Table // that it reads
}

// derivedColumn looks up a derived column of a table as the screen sees it. Only a screen of chunks
// makes a new one: a list would leave it empty, in the room of one that has values. inputs is nil
// for a column that reads nothing else.
func (u *universe) derivedColumn(d *datedTable, id derivedID, inputs *expr.Inputs) derivedUse {
	for i := range u.derived {
		if of := &u.derived[i]; of.slot == d.slot && of.derivedID == id {
			return *of
		}
	}
	others, shared := u.resolveInputs(d, inputs)
	key := derivedKey{epoch: u.Root.Epoch(), slot: d.slot, catalog: u.Root.Catalog().Version(), yearEnds: u.Root.YearEndVersion(),
		from: d.From, to: d.To, hasKnown: d.filter.HasKnown, known: d.filter.Known, shared: shared, derivedID: id}
	c := u.service.columns.derivedColumn(&key, u.Root.ChunkCount(), u.chunked)
	if c != nil && u.chunked && len(u.masks) == 0 {
		c.fetch()
	}
	u.derived = append(u.derived, derivedUse{d.slot, id, c, others})
	return u.derived[len(u.derived)-1]
}

// derivation is a part of a derived column that is being computed.
type derivation struct {
	block    subjectBlock // the chunk, with the subjects that are computed as its members
	seen     expr.Block   // the same, as expressions see it
	view     *columnView
	before   *columnView // has the values of the other subjects; nil = there are none
	replaced *columnView // is in the cache now
	rows     *expr.Bits  // that have a report
	store    bool
	values   [model.ChunkRows]float64
}

// end lets go of what the last screen has computed from.
func (d *derivation) end() {
	d.block.end()
	d.block.universe, d.block.chunk, d.view, d.before, d.replaced, d.rows = nil, -1, nil, nil, nil, nil
}

// derived returns a derived column of the block's chunk, or the block from which it is to be
// computed for StoreDerived. Both are nil where the column is not cached, or the chunk has no
// reports.
func (s *subjectBlock) derived(d *datedTable, id derivedID, inputs *expr.Inputs) ([]float64, *subjectBlock) {
	c := s.universe.derivedColumn(d, id, inputs)
	in := d.base.Chunk(s.chunk)
	if c.derivedColumn == nil || in == nil {
		return nil, nil
	}
	at := &c.views[s.chunk]
	before, now := at.Load(), c.state(in, s.chunk)
	if before != nil && before.of == now.version && before.present == now.present {
		return before.use(), nil
	}
	w, members := &s.universe.derivation, *reportedRows(in)
	w.before, w.replaced, w.store, w.rows = nil, before, true, reportedRows(in)
	switch {
	case before == nil, before.present != now.present:
	case before.of < now.version:
		w.before = before
		c.keepChanged(&members, in, s.chunk, before.of)
	default: // this screen sees an earlier moment
		w.store = false
	}
	if !s.universe.spend(count(&members)) {
		return nil, nil
	}
	w.view = &columnView{at: at, of: now.version, present: now.present}
	if b := &w.block; b.universe == nil || b.chunk != s.chunk || b.members != members {
		b.universe, b.deriving = s.universe, true
		b.begin(s.chunk, nil)
		b.members = members
	}
	return nil, &w.block
}

// Derived implements expr.DerivedSource, as StoreDerived does. Subjects of a list are looked up in
// what is cached.
func (s *subjectBlock) Derived(id string, inputs *expr.Inputs, dst []float64) ([]float64, *expr.Block) {
	d := s.universe.table(inputs.Tables[0])
	if s.chunk < 0 {
		if s.gather(d, derivedID{id: id}, inputs, dst) {
			return dst, nil
		}
		return nil, nil
	}
	if d.slot != s.universe.own && s.fewOf(d) {
		return nil, nil
	}
	values, from := s.derived(d, derivedID{id: id}, inputs)
	if from == nil {
		return values, nil
	}
	w := &s.universe.derivation
	w.seen = expr.Block{Source: from, Len: from.len, Members: from.members}
	return nil, &w.seen
}

// fewOf reports whether the query's table has far fewer subjects in the chunk than another one. A
// column of that one would cost more than the estimate, which counts the first.
func (s *subjectBlock) fewOf(other *datedTable) bool {
	const farFewer = 16
	own, theirs := s.universe.Root.Table(s.universe.own).Chunk(s.chunk), other.base.Chunk(s.chunk)
	return theirs != nil && (own == nil || count(reportedRows(own))*farFewer < count(reportedRows(theirs)))
}

// StoreDerived takes a column that was computed from the block that derived returned last.
func (s *subjectBlock) StoreDerived(values []float64) []float64 {
	w := &s.universe.derivation
	v := w.view
	if w.before != nil {
		v.values = w.before.values
	}
	for i := range v.values {
		if w.block.members.Has(i) {
			v.values[i] = values[i]
		} else if !w.rows.Has(i) {
			v.values[i] = protocol.Missing
		}
	}
	if w.store && s.universe.failure() == nil {
		s.universe.service.columns.put(v, w.replaced)
	}
	return v.use()
}

// gather copies the values of a list's subjects from a derived column. It reports whether all of
// them are cached.
func (s *subjectBlock) gather(d *datedTable, id derivedID, inputs *expr.Inputs, dst []float64) bool {
	c := s.universe.derivedColumn(d, id, inputs)
	if c.derivedColumn == nil {
		return false
	}
	for i, n := range s.numbers {
		in, row := d.base.ChunkOf(n)
		if in == nil || in.Date(row) == series.NoDate {
			dst[i] = protocol.Missing
			continue
		}
		v := c.views[n>>model.ChunkBits].Load()
		if v == nil || !c.holds(v, in, n) {
			return false
		}
		dst[i] = v.use()[row]
	}
	return true
}

// atDate reports whether the values of a table that counted at a date are read from derived
// columns. Each takes 8 bytes a subject. An as-of view, which has all columns of the table, takes 8
// MB for 5,000 subjects and 200 indicators, and a back-test has a hundred dates.
func (s *subjectBlock) atDate(d *datedTable) bool {
	return d.shown == nil && s.chunk >= 0 && !s.deriving && s.universe.service.columns.limit > 0
}

// numbersAt returns a column of the reports that counted at a date.
func (s *subjectBlock) numbersAt(d *datedTable, column int, within expr.Span, dst []float64) []float64 {
	values, from := s.derived(d, derivedID{column: column}, nil)
	if from != nil {
		values = s.StoreDerived(from.Numbers(expr.Place{Table: d.slot}, column, dst))
	}
	if values == nil {
		return allMissing(dst)
	}
	if within.N == 0 {
		return values
	}
	copy(dst, values)
	first := float64(within.Start(s.universe.day))
	for i, day := range s.headsAt(d, expr.ReportDate) {
		if !(day >= first) {
			dst[i] = protocol.Missing
		}
	}
	return dst
}

// headsAt returns what the reports that counted at a date say of themselves, as attributeOf has
// it; nil = there are none.
func (s *subjectBlock) headsAt(d *datedTable, a expr.Attribute) []float64 {
	values, from := s.derived(d, derivedID{column: attributeColumn(a)}, nil)
	if from == nil {
		return values
	}
	dst, p := &s.universe.derivation.values, from.place(expr.Place{Table: d.slot})
	for i := range dst {
		dst[i] = protocol.Missing
		if r, ok := p.report(from, i); ok {
			dst[i] = attributeOf(r, a)
		}
	}
	return s.StoreDerived(dst[:])
}

// attributeOf returns an attribute of a report: a date as a day, a text by its number.
func attributeOf(r series.Report, a expr.Attribute) float64 {
	switch a {
	case expr.Year:
		return float64(r.Year())
	case expr.ReportDate:
		return float64(dayOf(r.Date))
	case expr.ReportType:
		return float64(r.Type())
	case expr.Period:
		return float64(r.Period())
	}
	if r.Declare == series.NoDate {
		return protocol.Missing
	}
	return float64(dayOf(r.Declare))
}

// allMissing makes all values missing.
func allMissing(dst []float64) []float64 {
	for i := range dst {
		dst[i] = protocol.Missing
	}
	return dst
}
