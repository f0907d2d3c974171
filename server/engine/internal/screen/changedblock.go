package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// A write of 100 quotes changes about five subjects in each of 20 chunks. Computing a formula chunk
// by chunk would run it 20 times on 256 rows, and would copy 20 views of each column inside it. The
// first chunk that finds a few pending rows therefore collects those of the following chunks too,
// and computes them all as one list, the block of changed subjects.
//
// That block splits a formula into two parts:
//
//   - An input that the last tick has not changed, such as ttm(finance.eps), is gathered from its
//     derived column, which is still valid.
//   - A part that follows the tick, and needs only the newest reports and such inputs, is computed
//     in place (expr.Inputs.Shallow). It gets no new views. If a query reads that part by itself,
//     its column catches up then.

// sparseShare limits the rows that a chunk adds to a block of changed subjects to one in so many. A
// chunk with more pending rows is cheaper to compute by itself, from whole views.
const sparseShare = 8

// changedRowsPerSpare is how many rows of a block of changed subjects count as one value against
// the allowance of a quick screen. Walks and texts are charged separately.
const changedRowsPerSpare = 8

// isSparse reports whether a chunk with so many pending rows adds them to a block of changed
// subjects.
func isSparse(pendingRows int) bool { return pendingRows*sparseShare <= model.ChunkRows }

// joinsChanged reports whether the block computes the pending rows of a column as a block of
// changed subjects.
func (s *subjectBlock) joinsChanged(table *pit.Table, column *derivedUse, pendingRows int) bool {
	readsNewest := column.live && table.Shown == table.Base && s.universe.dates.sweep == nil
	return readsNewest && s.readsChunk() && !s.deriving && isSparse(pendingRows)
}

// deriveChanged returns a block of the pending rows of this chunk and of the following ones, or nil
// if a quick screen has run out of budget.
func (s *subjectBlock) deriveChanged(column *derivedUse, inputs *expr.Inputs, pending expr.Bits) *subjectBlock {
	u, work := s.universe, s.derivation
	view := work.views[0]
	work.views = work.views[:0]
	work.addChanged(s.Chunk, view, pending)
	for chunk := s.Chunk + 1; chunk < u.Root.ChunkCount(); chunk++ {
		if !column.hasView(chunk) {
			continue
		}
		if view = u.derived.view(column, chunk); view == nil {
			continue
		}
		pending = view.pendingRows()
		if rows := countBits(&pending); !isSparse(rows) || len(work.changed)+rows > expr.BlockSize {
			break
		}
		work.addChanged(chunk, view, pending)
	}
	if !u.budget.Spend(1 + len(work.changed)/changedRowsPerSpare) {
		return nil
	}
	if inputs.Formula {
		u.formulaValues += len(work.changed)
	}
	b := &work.block
	b.begin(u, listBlockChunk, work.changed)
	b.Members = expr.FirstBits(b.Len)
	b.deriving, b.live, b.ofChanged = true, true, true
	// The next column must not take this list for the rows of the chunk.
	work.begun = false
	return b
}

// addChanged adds the pending rows of a chunk's view to the block of changed subjects.
func (d *derivation) addChanged(chunk int, view *columnView, pending expr.Bits) {
	d.changed = pit.AppendRows(d.changed, chunk, pending)
	for len(d.views) < len(d.changed) {
		d.views = append(d.views, view)
	}
}

// hasView reports whether any query has read the column in a chunk.
func (d *derivedColumn) hasView(chunk int) bool {
	pointers := d.viewPointers(chunk)
	for i := range pointers {
		if pointers[i].Load() != nil {
			return true
		}
	}
	return false
}

// followsLastTick reports whether the last tick of a live column's own table may have changed it.
func (d *derivedUse) followsLastTick() bool {
	own := d.tables[0]
	return d.live && own.lastTick > 0 && own.lastTick == own.LastTick()
}

// deriveInPlace returns a block of all members, whose values StoreDerived only copies to dst.
func (s *subjectBlock) deriveInPlace(inputs *expr.Inputs, dst []float64) *subjectBlock {
	s.derivation.column, s.derivation.dst = nil, dst
	if inputs.Formula {
		s.universe.formulaValues += countBits(&s.Members)
	}
	const live, sparse = true, true
	return s.derive(s.Members, live, sparse)
}
