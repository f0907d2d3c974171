package screen

import (
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/timeindex"
)

// This file fills derived columns. A derived column has one view for each chunk (columnviews.go),
// and a row of a view is pending until a query has computed its value. After a write to one
// subject, for example, only that subject's row is pending, and the other 255 values of the chunk
// are reused.
//
// A block reads a derived column in three steps. lookupDerived does the first step, its caller does
// the second, and StoreDerived does the third.
//
//  1. Find each chunk's view for the root of the query. After a write, the view is a copy of the
//     previous view in which the changed rows are pending.
//  2. Compute the pending rows: usually all pending rows of a chunk, and only the members of a
//     list. The time index may have some of these rows from other dates. After a small write, the
//     pending rows of many chunks form one block (changedblock.go).
//  3. Store the computed rows in the views, and in the time index.
//
// To recall a row is to take its value from the time index. At the first use of a past date, a
// column that can be recalled gets no views at all (admission.go).
//
// A column is live if it is an expression that is read without a limit on dates, so that it follows
// the newest data. A live column keeps two views for each chunk, for queries of different roots.
//
// A row is written once, under derivedColumn.mu, before its pending bit is cleared. Readers
// check the bit and take no lock. If two queries miss a row at the same time, both compute it
// instead of waiting for each other.

// derivation is the state of computing the pending rows of a derived column for one block.
type derivation struct {
	// block has the pending rows as its members.
	block subjectBlock
	// exprBlock is block in the form that expressions read.
	exprBlock expr.Block
	// begun is set while the field block covers the same chunk or list as the outer block, which
	// reads the column. It is cleared when the outer block moves on.
	begun bool
	// column receives the computed rows. If it is nil, only the time index receives them.
	column *derivedColumn
	// recall is the lookup in the time index. It is inactive if the index is not used.
	recall timeindex.Recall
	// views holds the view of each pending subject of a list, or the single view of a chunk.
	views []*columnView
	// onlyMembers is set if a chunk leaves its other rows pending. dst is then a copy of the view.
	onlyMembers bool
	// changed lists the subjects of block if it is a block of changed subjects (changedblock.go).
	// It is empty otherwise.
	changed []uint32
	// lastTick is inputTable.lastTick for the column's own table.
	lastTick uint64
	// dst is the column that StoreDerived returns. It already has the values that were cached.
	dst []float64
	// values is a scratch buffer in which callers may compute the pending rows.
	values [model.ChunkRows]float64
}

// rootStamp identifies a root in columnView.verifiedFor. The root's draft number increases with
// every change of the data. Adding 1 keeps 0 free for a view that has not been verified yet.
func rootStamp(rt *model.Root) uint64 { return rt.Draft() + 1 }

// view returns the view of a chunk at the root of the query, or nil if the chunk has no reports.
func (cl *columnLookup) view(c *derivedUse, chunk int) *columnView {
	pointers := c.viewPointers(chunk)
	stamp := rootStamp(cl.reader.Root)
	for i := range pointers {
		if v := pointers[i].Load(); v != nil && v.verifiedFor.Load() == stamp {
			return v
		}
	}
	if c.tables[0].Chunk(chunk) == nil {
		return nil
	}
	v := c.advance(cl.cache, chunk)
	v.verifiedFor.Store(stamp)
	return v
}

// advance finds or creates the view of a chunk that matches the state of the column's inputs in the
// query's root. It takes no lock while it builds a view, and retries if another query has published
// a view first.
func (d *derivedUse) advance(cache *columnCache, chunk int) *columnView {
	inputs := d.state(chunk)
	pointers := d.viewPointers(chunk)
	for {
		// Choose two views. The base is the newest view that is not newer than the query's data, so
		// the new view can start as its copy. The replaced view makes room for the new view: it is
		// the oldest one, or nil if a pointer is still empty.
		var base *columnView
		target := &pointers[0]
		replaced := pointers[0].Load()
		for i := range pointers {
			v := pointers[i].Load()
			if replaced != nil && (v == nil || v.version < replaced.version) {
				target = &pointers[i]
				replaced = v
			}
			usable := v != nil && v.presenceHash == inputs.present && v.version <= inputs.version
			if usable && (base == nil || v.version > base.version) {
				base = v
			}
		}
		if base != nil && base.version == inputs.version {
			return base
		}
		v := d.newView(base, inputs, chunk)
		v.slot = target
		// If the column has only one view for the chunk, and that view belongs to a later root,
		// then the later view is more useful. The new view stays private to this query.
		keepsLaterView := !d.live && replaced != nil && replaced != base && replaced.presenceHash == inputs.present
		if keepsLaterView {
			return v
		}
		if cache.publish(v, replaced) {
			return v
		}
	}
}

// newView returns a copy of base in which the rows that have changed since base are pending. If
// base is nil, all rows are pending. In both cases, a row without a report is missing instead of
// pending.
func (d *derivedUse) newView(base *columnView, inputs inputState, chunk int) *columnView {
	v := &columnView{version: inputs.version, presenceHash: inputs.present}
	reported := d.tables[0].Chunk(chunk).Reported()
	pending := *reported
	if base != nil {
		pendingInBase := base.copyTo(&v.values)
		pending = d.addChanged(pendingInBase, chunk, base.version)
	}
	for i := range pending {
		v.pending[i].Store(pending[i] & reported[i])
	}
	keepOnlyRows(reported, v.values[:])
	return v
}

// rowsPerSpare is how many pending rows of a list count as one value against the allowance of a
// quick screen (see quickSpare). The charge is low because subjectBlock.Walk charges separately for
// the reports that functions over time read for these rows.
const rowsPerSpare = 32

// repairShare decides when a view needs only a repair, which means that fewer than one in
// repairShare of its rows are pending. A repair reads these rows directly from their series, so a
// small write never causes a time index to be built.
const repairShare = 16

// lookupDerived looks up a derived column for the block. It has three outcomes:
//
//   - If all rows are cached, it returns their values and no block.
//   - If rows are pending, it returns no values, and a block whose members are the pending rows.
//     The caller must compute the values of that block, and pass them to StoreDerived. That block
//     may be a list of other subjects and of another length.
//   - It returns neither if the column is not admitted to the cache, if the block is a chunk
//     without reports, or if a quick screen has run out of budget.
//
// The parameter inputs says what the column is computed from, and is nil if the column comes
// directly from the table's current reports. dst is a buffer for the values. It may be nil if the
// block is a chunk and inputs is nil.
func (s *subjectBlock) lookupDerived(table *pit.Table, id derivedID, inputs *expr.Inputs,
	dst []float64) ([]float64, *subjectBlock) {
	if s.derivation == nil {
		s.derivation = new(derivation)
	}
	u, work := s.universe, s.derivation
	work.recall.Reset()
	work.changed = work.changed[:0]
	if inputs != nil && u.derived.admission.bypassesCache(table) {
		// The column gets no views at this date, so only the time index can cache its values.
		inIndex := s.recall(table, id, inputs, s.Members, dst)
		if inIndex {
			work.column = nil
			return s.deriveUnrecalled()
		}
	}
	column := u.derived.column(table, id, inputs)
	if column.derivedColumn == nil {
		return nil, nil
	}
	work.lastTick = column.tables[0].lastTick
	if s.ofChanged && column.followsLastTick() && inputs.Shallow {
		return nil, s.deriveInPlace(inputs, dst)
	}
	values, pending := dst, expr.Bits{}
	isList := s.Chunk < 0
	if isList {
		pending = s.gather(column, dst)
	} else if v := u.derived.view(column, s.Chunk); v != nil {
		pending = v.pendingRows()
		values = v.use()
		work.views = append(work.views[:0], v)
		// At the first use of a date, the other rows are not worth a walk through daily reports.
		work.onlyMembers = inputs != nil && table.Rules().Daily && u.derived.admission.bypassesCache(table)
		if work.onlyMembers {
			values, pending = dst, s.Members.And(s.needed.And(v.copyTo((*[model.ChunkRows]float64)(dst))))
		}
	} else {
		return nil, nil
	}
	if pending == (expr.Bits{}) {
		u.service.switches.NoteUse(caches.DerivedColumns)
		if inputs != nil && inputs.Summary {
			u.service.switches.NoteUse(caches.Summaries)
		}
		return values, nil
	}
	work.column = column.derivedColumn
	work.dst = values
	rows := countBits(&pending)
	if s.joinsChanged(table, column, rows) {
		return nil, s.deriveChanged(column, inputs, pending)
	}
	repair := !isList && rows*repairShare < countBits(table.Base.Chunk(s.Chunk).Reported())
	// The time index helps where each date has its own column, but the dates share most values.
	// That is so at a past date. It is also so at a date after the table's last report: all such
	// dates read the newest reports, but the stock splits up to each date may differ.
	afterLastReport := !column.live && table.Shown == table.Base
	if !repair && (table.Past() || afterLastReport) {
		inIndex := s.recall(table, id, inputs, pending, dst)
		if inIndex {
			return s.deriveUnrecalled()
		}
	}
	// Charge a quick screen for the pending rows. Rows that the time index supplies are free.
	cost := rows
	if isList {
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
	return nil, s.derive(pending, column.live, repair)
}

// indexHas reports whether the time index can supply a column that has no inputs. Such a column is
// either a stored column, or is made from the dates and types of the current reports. For a stored
// column, indexHas finds out by reading the column into the scratch buffer.
func (s *subjectBlock) indexHas(table *pit.Table, id derivedID) bool {
	isAttribute := id.column < 0
	if id.isComputed() || isAttribute {
		return s.Indexed(table.Slot)
	}
	return s.IndexedNumbers(table.Slot, id.column, s.derivation.values[:])
}

// derive returns a block whose members are the pending rows. The parameter live says whether the
// column is live. If sparse is set, the block reads its few rows from their series, instead of from
// the time index.
func (s *subjectBlock) derive(pending expr.Bits, live, sparse bool) *subjectBlock {
	work := s.derivation
	b := &work.block
	// If the block already has these members, keep it, so that it reuses the reports that it has
	// found.
	if !work.begun || b.Members != pending {
		b.begin(s.universe, s.Chunk, s.List)
		b.deriving = true
		b.Members = pending
		work.begun = true
	}
	b.live = live
	b.ofChanged = s.ofChanged
	b.Sparse = sparse
	return b
}

// recall copies the given rows of a function's results from the time index to dst, and reports
// whether the index caches that function. If so, derivation.recall.Pending lists the rows that the
// index lacks.
func (s *subjectBlock) recall(table *pit.Table, id derivedID, inputs *expr.Inputs, rows expr.Bits, dst []float64) bool {
	indexLookup := &s.derivation.recall
	lookup := &s.universe.derived
	if s.Chunk < 0 || inputs == nil || !pit.PerReport(inputs) || !table.Covered() || !s.universe.service.switches.On(caches.IndexedResults) {
		return false
	}
	// The results depend on the selected report types, so these are part of the function's
	// identity.
	lookup.inputs = table.Filter.TypeChoice.AppendKey(table.Limits().AppendRulesKey(lookup.inputs[:0]))
	f := timeindex.Function{
		ID:     id.id,
		Column: id.column,
		Types:  unsafe.String(unsafe.SliceData(lookup.inputs), len(lookup.inputs)),
		Admit:  lookup.admission.admitsResults(id),
	}
	return s.Recall(indexLookup, f, inputs, rows, dst)
}

// deriveUnrecalled returns the results of lookupDerived after recall has succeeded: the values if
// the time index had all rows, or else a block of the remaining rows.
func (s *subjectBlock) deriveUnrecalled() ([]float64, *subjectBlock) {
	pending := s.derivation.recall.Pending
	if pending == (expr.Bits{}) {
		// Nothing needs computing, but the recalled values must still be stored in the view.
		return s.StoreDerived(nil), nil
	}
	rows := countBits(&pending)
	if !s.universe.budget.Spend(rows) {
		return nil, nil
	}
	// A column that is recalled belongs to a particular date, so it is not live.
	const live = false
	sparse := rows*repairShare < model.ChunkRows
	return nil, s.derive(pending, live, sparse)
}

// gather copies the cached values of a list's members to dst, and returns the rows that are
// pending. It records the view of each pending row in derivation.views, in the order of the list.
func (s *subjectBlock) gather(column *derivedUse, dst []float64) (pending expr.Bits) {
	work := s.derivation
	work.views = work.views[:0]
	for i, number := range s.List {
		dst[i] = protocol.Missing
		if !s.Members.Has(i) {
			continue
		}
		v := s.universe.derived.view(column, int(number>>model.ChunkBits))
		row := number & model.ChunkMask
		switch {
		case v == nil:
			// The subject's chunk has no reports, so the value stays missing.
		case v.isPending(row):
			pending.Set(i)
			work.views = append(work.views, v)
		default:
			dst[i] = v.use()[row]
		}
	}
	return pending
}

// Derived implements expr.DerivedSource. It is lookupDerived for the columns of expressions, and
// has the same three outcomes.
func (s *subjectBlock) Derived(id string, inputs *expr.Inputs, dst []float64) ([]float64, *expr.Block) {
	table := s.universe.reader.Table(inputs.Tables[0])
	if s.Chunk >= 0 && table.Slot != s.universe.reader.Own() && s.hasFarFewerThan(table) {
		return nil, nil
	}
	values, pending := s.lookupDerived(table, derivedID{id: id}, inputs, dst)
	if pending == nil {
		return values, nil
	}
	s.derivation.exprBlock = pending.exprBlock()
	// Tell the expression if ticks are likely to outdate the column soon; see expr.Block.Ticking.
	s.derivation.exprBlock.Ticking = pending.live && s.derivation.lastTick > 0 && table.To == series.Latest &&
		allReportLastDay(s.universe.Root, table.Base, inputs.Subjects) && s.universe.service.switches.On(caches.Summaries)
	if indexLookup := &s.derivation.recall; indexLookup.Active() && indexLookup.Uncacheable == (expr.Bits{}) {
		// The time index keeps the values for the following dates, so a sweep would be wasted.
		s.derivation.exprBlock.Sweep = nil
	}
	return nil, &s.derivation.exprBlock
}

// hasFarFewerThan reports whether, in the block's chunk, the query's table has far fewer subjects
// than another table. A derived column of the other table is then not cached. Its view would be
// filled for all subjects of that table, which would far exceed the cost that was estimated from
// the query's own table.
func (s *subjectBlock) hasFarFewerThan(other *pit.Table) bool {
	const farFewer = 16
	own := s.universe.Root.Table(s.universe.reader.Own()).Chunk(s.Chunk)
	theirs := other.Base.Chunk(s.Chunk)
	return theirs != nil && (own == nil || countBits(own.Reported())*farFewer < countBits(theirs.Reported()))
}

// StoreDerived stores the values computed for the block that lookupDerived returned last, and
// returns the whole column.
func (s *subjectBlock) StoreDerived(values []float64) []float64 {
	work := s.derivation
	if s.universe.reader.Failure() != nil {
		// The query has failed, so its values must not be cached. A block of changed subjects has
		// fewer values than the caller expects.
		return pit.AllMissing(work.values[:s.Len])
	}
	if work.recall.Active() {
		values = work.recall.Store(values)
	}
	if work.column == nil && s.ofChanged {
		// The values are a register, which the column's next evaluation overwrites.
		copy(work.dst, values)
		return work.dst
	}
	if work.column == nil {
		return values
	}
	work.column.mu.Lock()
	defer work.column.mu.Unlock()
	if len(work.changed) > 0 {
		for i, number := range work.changed {
			work.views[i].set(number&model.ChunkMask, values[i])
		}
		return work.dst
	}
	if s.Chunk >= 0 && work.onlyMembers {
		work.views[0].completeRows(work.block.Members, values)
		for row := range work.block.Members.Rows {
			work.dst[row] = values[row]
		}
		return work.dst
	}
	if s.Chunk >= 0 {
		work.views[0].completeRows(expr.FirstBits(model.ChunkRows), values)
		return work.dst
	}
	// gather has recorded one view for each pending row, in this order.
	views := work.views
	for i, number := range s.List {
		if work.block.Members.Has(i) {
			views[0].set(number&model.ChunkMask, values[i])
			work.dst[i] = values[i]
			views = views[1:]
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
