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
//  2. Compute the pending rows: all pending rows of a chunk, or only the rows of a list's members.
//     The time index may have some of these rows from other dates.
//  3. Store the computed rows in the views, and in the time index.
//
// At the first use of a date, a column that the time index caches gets no views (admission.go).
//
// A row is written once, under the mutex of its column, before its pending bit is cleared. Readers
// check the bit and take no lock. If two queries miss a row at the same time, both compute it
// instead of waiting for each other.

// derivation is the state of computing the pending rows of a derived column for one block.
type derivation struct {
	// block has the pending rows as its members.
	block subjectBlock
	// exprBlock is block in the form that expressions read.
	exprBlock expr.Block
	// begun is set while block has the same subjects as its parent block.
	begun bool
	// column receives the computed rows. If it is nil, only the time index receives them.
	column *derivedColumn
	recall timeindex.Recall
	// views holds the view of each pending member of a list, or the single view of a chunk.
	views []*columnView
	// dst is the column that StoreDerived returns. It already has the values that were cached.
	dst    []float64
	values [model.ChunkRows]float64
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

// advance finds or creates the view of a chunk that matches the current state of its inputs. A new
// view replaces the oldest view, but never the only view of a later root. advance takes no lock
// while it builds a view, and retries if another query has published a view first.
func (d *derivedUse) advance(cache *columnCache, chunk int) *columnView {
	now := d.state(chunk)
	slots := d.slots(chunk)
	for {
		// base is the newest view that the new view can be copied from. replaced is the oldest
		// view, or nil for an empty slot.
		var base *columnView
		slot := &slots[0]
		replaced := slots[0].Load()
		for i := range slots {
			v := slots[i].Load()
			if replaced != nil && (v == nil || v.version < replaced.version) {
				slot, replaced = &slots[i], v
			}
			usable := v != nil && v.present == now.present && v.version <= now.version
			if usable && (base == nil || v.version > base.version) {
				base = v
			}
		}
		if base != nil && base.version == now.version {
			return base
		}
		v := d.newView(base, now, chunk)
		v.slot = slot
		publishable := d.live || replaced == nil || replaced == base || replaced.present != now.present
		if !publishable || cache.publish(v, replaced) {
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

// rowsPerSpare is how many rows of a list count as one uncached value of a quick screen.
// subjectBlock.Walk charges for their windows separately.
const rowsPerSpare = 32

// Pending rows are read from their series if they are less than 1/repairShare of a chunk. Repairing
// a view after a small write therefore never builds a time index.
const repairShare = 16

// lookupDerived looks up a derived column for the block. If all rows are cached, it returns their
// values. Otherwise it returns a block of the pending rows, for which the caller must compute
// values and call StoreDerived.
//
// Both results are nil if the column is not cached, if the block is a chunk without reports, or if
// a quick screen has run out of budget. A chunk needs dst only for a column with inputs.
func (s *subjectBlock) lookupDerived(table *pit.Table, id derivedID, inputs *expr.Inputs,
	dst []float64) ([]float64, *subjectBlock) {
	if s.derivation == nil {
		s.derivation = new(derivation)
	}
	u, work := s.universe, s.derivation
	work.recall.Reset()
	if inputs != nil && u.derived.admission.bypassesCache(table) && s.recall(table, id, inputs, s.Members, dst) {
		work.column = nil
		return s.deriveUnrecalled()
	}
	c := u.derived.column(table, id, inputs)
	if c.derivedColumn == nil {
		return nil, nil
	}
	values, pending := dst, expr.Bits{}
	if s.Chunk < 0 {
		pending = s.gather(c, dst)
	} else if v := u.derived.view(c, s.Chunk); v != nil {
		pending = v.pendingRows()
		values = v.use()
		work.views = append(work.views[:0], v)
	} else {
		return nil, nil
	}
	if pending == (expr.Bits{}) {
		return values, nil
	}
	work.column, work.dst = c.derivedColumn, values
	rows := countBits(&pending)
	repair := s.Chunk >= 0 && rows*repairShare < countBits(reportedRows(table.Base.Chunk(s.Chunk)))
	// Try the time index at a past date. Also try it at a date after the last filing for a column
	// that is not live, because such a column still depends on the splits up to its date.
	if !repair && (table.Past() || !c.live && table.Shown == table.Base) && s.recall(table, id, inputs, pending, dst) {
		return s.deriveUnrecalled()
	}
	cost := rows
	if s.Chunk < 0 {
		cost /= rowsPerSpare
	} else if inputs == nil && !repair && s.indexHas(table, id) {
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

// indexHas reports whether the time index can supply a column, which is either stored or made from
// the metadata of reports.
func (s *subjectBlock) indexHas(table *pit.Table, id derivedID) bool {
	if id.id != "" || id.column < 0 {
		return s.Indexed(table.Slot)
	}
	return s.IndexedNumbers(table.Slot, id.column, s.derivation.values[:])
}

// derive returns the block from which the pending rows are computed.
func (s *subjectBlock) derive(pending expr.Bits, live, sparse bool) *subjectBlock {
	w := s.derivation
	b := &w.block
	// If the block already has these members, keep it, so that it reuses the reports that it has
	// found.
	if !w.begun || b.Members != pending {
		b.begin(s.universe, s.Chunk, s.List)
		b.deriving = true
		b.Members = pending
		w.begun = true
	}
	b.live, b.Sparse = live, sparse
	return b
}

// recall looks up rows of a function's results in the time index, and reports whether the index
// caches that function.
func (s *subjectBlock) recall(table *pit.Table, id derivedID, inputs *expr.Inputs, rows expr.Bits, dst []float64) bool {
	call := &s.derivation.recall
	lookup := &s.universe.derived
	if s.Chunk < 0 || inputs == nil || !pit.PerReport(inputs) || !table.Covered() {
		return false
	}
	lookup.inputs = appendTypes(lookup.inputs[:0], table)
	f := timeindex.Function{
		ID:     id.id,
		Column: id.column,
		Types:  unsafe.String(unsafe.SliceData(lookup.inputs), len(lookup.inputs)),
		Admit:  lookup.admission.admitsResults(id),
	}
	return s.Recall(call, f, inputs, rows, dst)
}

// deriveUnrecalled returns the results of lookupDerived after recall has succeeded: the values if
// the time index had all rows, or else a block of the remaining rows.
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
	table := s.universe.reader.Table(inputs.Tables[0])
	if s.Chunk >= 0 && table.Slot != s.universe.reader.Own && s.hasFarFewerThan(table) {
		return nil, nil
	}
	values, from := s.lookupDerived(table, derivedID{id: id}, inputs, dst)
	if from == nil {
		return values, nil
	}
	s.derivation.exprBlock = from.exprBlock()
	s.derivation.exprBlock.Ticking = from.live && table.Base.Ticking() &&
		allReportLastDay(s.universe.Root, table.Base, inputs.Subjects)
	if call := &s.derivation.recall; call.Active() && call.Uncacheable == (expr.Bits{}) {
		// The time index keeps the values for the following dates, so a sweep would be wasted.
		s.derivation.exprBlock.Sweep = nil
	}
	return nil, &s.derivation.exprBlock
}

// hasFarFewerThan reports whether, in the block's chunk, the query's table has far fewer subjects
// than another table. Filling a column of the other table would then exceed the estimated cost,
// which counts only the query's table.
func (s *subjectBlock) hasFarFewerThan(other *pit.Table) bool {
	const farFewer = 16
	own := s.universe.Root.Table(s.universe.reader.Own).Chunk(s.Chunk)
	theirs := other.Base.Chunk(s.Chunk)
	return theirs != nil && (own == nil || countBits(reportedRows(own))*farFewer < countBits(reportedRows(theirs)))
}

// StoreDerived stores the values computed for the block that lookupDerived returned last, and
// returns the whole column.
func (s *subjectBlock) StoreDerived(values []float64) []float64 {
	work := s.derivation
	if s.universe.reader.Failure() != nil {
		// The query has failed, so its values must not be cached.
		return values
	}
	if work.recall.Active() {
		values = work.recall.Store(values)
	}
	if work.column == nil {
		return values
	}
	work.column.mu.Lock()
	defer work.column.mu.Unlock()
	if s.Chunk >= 0 {
		work.views[0].complete(values)
		return work.dst
	}
	views := work.views
	for i, n := range s.List {
		if work.block.Members.Has(i) {
			views[0].set(n&model.ChunkMask, values[i])
			work.dst[i], views = values[i], views[1:]
		}
	}
	return work.dst
}

// end drops the references to the data of the last query. d may be nil.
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
