package screen

import (
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/timeindex"
)

// A block reads a derived column in three steps:
//
//  1. Find the view of each chunk for the root of the query. After a write, that is a copy of the
//     previous view in which the changed rows are pending.
//  2. Compute pending rows: all of a chunk, or those of a list's members. The time index may have
//     some of them from other dates.
//  3. Store them in the views, and in the time index.
//
// At the first use of a date, a column that the time index caches gets no views (admission.go).
//
// A row is written once, under the mutex of its column, before its pending bit is cleared. Readers
// check the bit and take no lock. Queries that miss a row at the same time both compute it instead
// of waiting for each other.

// derivation is the rows of a derived column that are being computed for a block.
type derivation struct {
	block     subjectBlock   // has those rows as its members
	exprBlock expr.Block     // the same, as expressions see it
	begun     bool           // block has the subjects of its parent
	column    *derivedColumn // nil = only the time index takes the rows
	recall    timeindex.Recall
	views     []*columnView // of each member of a list, or the one of a chunk
	dst       []float64     // the other values of a list
	values    [model.ChunkRows]float64
}

// view returns the view of a chunk at the root of the query, or nil if the chunk has no reports.
func (cl *columnLookup) view(c *derivedUse, chunk int) *columnView {
	slots := c.slots(chunk)
	draft := cl.reader.Root.Draft() + 1
	for i := range slots {
		if v := slots[i].Load(); v != nil && v.checked.Load() == draft {
			return v
		}
	}
	if c.tables[0].Chunk(chunk) == nil {
		return nil
	}
	v := c.advance(cl.cache, chunk)
	v.checked.Store(draft)
	return v
}

// advance finds the view of a chunk by the state of its inputs, or makes it. A new view replaces
// the oldest one, but never the only view of a later root. It takes no lock while it builds a view,
// and starts again if another query has published one first.
func (d *derivedUse) advance(cache *columnCache, chunk int) *columnView {
	now := d.state(chunk)
	slots := d.slots(chunk)
	for {
		var base *columnView
		at := &slots[0]
		replaced := slots[0].Load()
		for i := range slots {
			v := slots[i].Load()
			if replaced != nil && (v == nil || v.version < replaced.version) {
				at, replaced = &slots[i], v
			}
			if v != nil && v.present == now.present && v.version <= now.version && (base == nil || v.version > base.version) {
				base = v
			}
		}
		if base != nil && base.version == now.version {
			return base
		}
		v := d.newView(base, now, chunk)
		v.slot = at
		shared := d.live || replaced == nil || replaced == base || replaced.present != now.present
		if !shared || cache.publish(v, replaced) {
			return v
		}
	}
}

// newView returns a view in which the rows that have changed since base are pending. base may be
// nil.
func (d *derivedUse) newView(base *columnView, now inputState, chunk int) *columnView {
	v := &columnView{version: now.version, present: now.present}
	reported := reportedRows(d.tables[0].Chunk(chunk))
	pending := *reported
	if base != nil {
		pending = d.addChanged(base.copyTo(&v.values), chunk, base.version)
	}
	for i := range pending {
		v.pending[i].Store(pending[i] & reported[i])
	}
	keepOnlyRows(reported, v.values[:])
	return v
}

// rowsPerSpare is how many rows of a list count as one uncached value of a quick screen. Their
// windows are counted by the walk.
const rowsPerSpare = 32

// repairShare is the part of a chunk below which pending rows are read from their series. The
// repair of a view after a small write then never has to build a time index.
const repairShare = 16

// lookupDerived returns a derived column of the block, or the block from which the rest of it is to
// be computed for StoreDerived. Both are nil if the column is not cached, or the block is a chunk
// without reports. A chunk needs dst only for a column with inputs.
func (s *subjectBlock) lookupDerived(d *pit.Table, id derivedID, inputs *expr.Inputs, dst []float64) ([]float64, *subjectBlock) {
	if s.derivation == nil {
		s.derivation = new(derivation)
	}
	u, w := s.universe, s.derivation
	w.recall.Reset()
	if inputs != nil && u.derived.admission.bypassesCache(d) && s.recall(d, id, inputs, s.Members, dst) {
		w.column = nil
		return s.deriveUnrecalled()
	}
	c := u.derived.column(d, id, inputs)
	if c.derivedColumn == nil {
		return nil, nil
	}
	values, pending := dst, expr.Bits{}
	if s.Chunk < 0 {
		pending = s.gather(c, dst)
	} else if v := u.derived.view(c, s.Chunk); v != nil {
		pending = v.pendingRows()
		values = v.use()
		w.views = append(w.views[:0], v)
	} else {
		return nil, nil
	}
	if pending == (expr.Bits{}) {
		return values, nil
	}
	w.column, w.dst = c.derivedColumn, values
	rows := countBits(&pending)
	repair := s.Chunk >= 0 && rows*repairShare < countBits(reportedRows(d.Base.Chunk(s.Chunk)))
	// After the last filing, a column that is not live still depends on the splits up to its date.
	if !repair && (d.Past() || !c.live && d.Shown == d.Base) && s.recall(d, id, inputs, pending, dst) {
		return s.deriveUnrecalled()
	}
	cost := rows
	if s.Chunk < 0 {
		cost /= rowsPerSpare
	} else if inputs == nil && !repair && s.indexHas(d, id) {
		cost = 0
	}
	if !u.budget.Spend(cost) {
		return nil, nil
	}
	if inputs != nil && inputs.Formula {
		u.formulaValues += rows
	}
	return nil, s.derive(pending, c.live, repair)
}

// indexHas reports whether the time index has a stored column, or the metadata of the reports.
func (s *subjectBlock) indexHas(d *pit.Table, id derivedID) bool {
	if id.id != "" || id.column < 0 {
		return s.Indexed(d.Slot)
	}
	return s.IndexedNumbers(d.Slot, id.column, s.derivation.values[:])
}

// derive returns the block from which some rows are computed.
func (s *subjectBlock) derive(pending expr.Bits, live, sparse bool) *subjectBlock {
	w := s.derivation
	b := &w.block
	if !w.begun || b.Members != pending { // otherwise the reports that it has found are still of use
		b.begin(s.universe, s.Chunk, s.List)
		b.deriving = true
		b.Members = pending
		w.begun = true
	}
	b.live, b.Sparse = live, sparse
	return b
}

// recall looks up some rows of a column in the time index, and reports whether that caches it.
func (s *subjectBlock) recall(d *pit.Table, id derivedID, inputs *expr.Inputs, rows expr.Bits, dst []float64) bool {
	call := &s.derivation.recall
	lookup := &s.universe.derived
	if s.Chunk < 0 || inputs == nil || !pit.PerReport(inputs) || !d.Covered() {
		return false
	}
	lookup.inputs = appendTypes(lookup.inputs[:0], d)
	f := timeindex.Function{ID: id.id, Column: id.column, Types: unsafe.String(unsafe.SliceData(lookup.inputs), len(lookup.inputs)),
		Admit: lookup.admission.admitsResults(id)}
	return s.Recall(call, f, inputs, rows, dst)
}

// deriveUnrecalled is the end of derived for a column that recall has found.
func (s *subjectBlock) deriveUnrecalled() ([]float64, *subjectBlock) {
	switch pending := s.derivation.recall.Pending; {
	case pending == expr.Bits{}:
		return s.StoreDerived(nil), nil
	case s.universe.budget.Spend(countBits(&pending)):
		return nil, s.derive(pending, false, countBits(&pending)*repairShare < model.ChunkRows)
	}
	return nil, nil
}

// gather copies the cached values of a list's members, and returns the rows that are pending.
func (s *subjectBlock) gather(c *derivedUse, dst []float64) (pending expr.Bits) {
	w := s.derivation
	w.views = w.views[:0]
	for i, n := range s.List {
		dst[i] = protocol.Missing
		if !s.Members.Has(i) {
			continue
		}
		switch v, row := s.universe.derived.view(c, int(n>>model.ChunkBits)), n&model.ChunkMask; {
		case v == nil:
		case v.isPending(row):
			pending.Set(i)
			w.views = append(w.views, v)
		default:
			dst[i] = v.use()[row]
		}
	}
	return pending
}

// Derived implements expr.DerivedSource.
func (s *subjectBlock) Derived(id string, inputs *expr.Inputs, dst []float64) ([]float64, *expr.Block) {
	d := s.universe.reader.Table(inputs.Tables[0])
	if s.Chunk >= 0 && d.Slot != s.universe.reader.Own && s.hasFarFewerThan(d) {
		return nil, nil
	}
	values, from := s.lookupDerived(d, derivedID{id: id}, inputs, dst)
	if from == nil {
		return values, nil
	}
	s.derivation.exprBlock = from.exprBlock()
	s.derivation.exprBlock.Ticking = from.live && d.Base.Ticking() && allReportLastDay(s.universe.Root, d.Base, inputs.Subjects)
	if call := &s.derivation.recall; call.Active() && call.Uncacheable == (expr.Bits{}) {
		s.derivation.exprBlock.Sweep = nil // the time index keeps the values for the following dates
	}
	return nil, &s.derivation.exprBlock
}

// hasFarFewerThan reports whether the query's table has far fewer subjects in the chunk than
// another one. A column of that one would cost more than the estimate, which counts the first.
func (s *subjectBlock) hasFarFewerThan(other *pit.Table) bool {
	const farFewer = 16
	own := s.universe.Root.Table(s.universe.reader.Own).Chunk(s.Chunk)
	theirs := other.Base.Chunk(s.Chunk)
	return theirs != nil && (own == nil || countBits(reportedRows(own))*farFewer < countBits(reportedRows(theirs)))
}

// StoreDerived takes the values of the block that derived returned last, and returns the column.
func (s *subjectBlock) StoreDerived(values []float64) []float64 {
	w := s.derivation
	if s.universe.reader.Failure() != nil {
		return values // the query fails, whatever they are
	}
	if w.recall.Active() {
		values = w.recall.Store(values)
	}
	if w.column == nil {
		return values
	}
	w.column.mu.Lock()
	defer w.column.mu.Unlock()
	if s.Chunk >= 0 {
		w.views[0].complete(values)
		return w.dst
	}
	views := w.views
	for i, n := range s.List {
		if w.block.Members.Has(i) {
			views[0].set(n&model.ChunkMask, values[i])
			w.dst[i], views = values[i], views[1:]
		}
	}
	return w.dst
}

// end lets go of what the last screen has computed from. d may be nil.
func (d *derivation) end() {
	if d != nil {
		d.block.end()
		d.recall.Reset()
		clear(d.views[:cap(d.views)])
		d.column = nil
		d.dst = nil
		d.begun = false
	}
}
