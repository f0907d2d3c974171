package screen

import (
	"encoding/binary"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Many rules of the audit need one number about each subject, such as the type of its current
// report. Such a number is called a fact (see notices.Fact). Computing a fact may require opening
// the subject's series, which would take longer than a cached screen does. This file therefore
// caches each fact as a derived column.

// chunkFacts implements notices.Chunks for a universe of chunks that uses the column cache.
type chunkFacts struct{ universe *universe }

// HasFact implements notices.Chunks. It reports whether Fact can supply a fact of a table, which
// requires a cache for it. That is usually the column cache. A query at a past date bypasses the
// column cache when that date is first used (admission.go), which leaves only the time index.
func (c chunkFacts) HasFact(t *pit.Table, f *notices.Fact) bool {
	if t.Empty {
		return false
	}
	if c.universe.derived.admission.bypassesCache(t) {
		// The fact must belong in the time index, and the index must serve the table at this date.
		return f.Indexed(t) && t.Indexable()
	}
	return true
}

// Fact implements notices.Chunks. It returns the values of a fact for one chunk, and computes the
// values that are not cached yet. It overwrites the universe's current block.
func (c chunkFacts) Fact(t *pit.Table, f *notices.Fact, rows notices.ChunkRows) []float64 {
	u, b := c.universe, c.beginBlock(rows)
	u.service.switches.NoteUse(caches.Facts)
	inputs := &expr.Inputs{Tables: []int{t.Slot}}
	// The query looks at the past if it limits the report date or the declare date.
	atPastDate := t.To != series.Latest || t.Filter.HasKnown
	if atPastDate && !f.Indexed(t) {
		// Only costly facts that depend on nothing but visible reports belong in the time index.
		// Without inputs, lookupDerived does not use the index.
		inputs = nil
	}
	// b.days() serves only as a buffer for the values. pending is a block whose members are the
	// rows that the cache lacks, or nil if there is nothing to compute.
	values, pending := b.lookupDerived(t, derivedID{id: f.Name}, inputs, b.days())
	if pending == nil || !u.reader.Proceed() {
		return values
	}
	dst := pit.AllMissing(b.derivation.values[:])
	currentReports := pending.Current(t.Slot)
	for row := range pending.Members.Rows {
		if r, ok := currentReports.Report(&pending.Block, row); ok {
			dst[row] = f.Of(t, pit.Current{Number: pending.Number(row), Report: r})
		}
	}
	return b.StoreDerived(dst)
}

// beginBlock makes some rows of a chunk the universe's current block.
func (c chunkFacts) beginBlock(rows notices.ChunkRows) *subjectBlock {
	u, b := c.universe, &c.universe.block
	// The screen has switched the universe to the list of the subjects on its page. Switch it back
	// to whole chunks, because at a past date only chunks create derived columns. The list is not
	// restored afterwards.
	u.members.chunked = true
	u.members.paged = false
	b.begin(u, rows.Chunk, nil)
	b.Members = rows.Rows
	return b
}

// MayHave implements notices.Chunks. The result for the whole table is cached until the table or a
// subject changes. The trait of each subject is a derived column that all dates share, so after a
// write only the changed series are read again.
func (c chunkFacts) MayHave(t *pit.Table, trait *notices.Trait) bool {
	u := c.universe
	version := u.Root.UniverseVersion([]int{t.Slot}, series.Latest)
	var buffer [96]byte
	key := append(buffer[:0], trait.Name...)
	for _, n := range [...]uint64{u.Root.Epoch(), u.Root.Catalog().Edition(), u.Root.StepVersion(), uint64(t.Slot), version} {
		key = binary.LittleEndian.AppendUint64(key, n)
	}
	found, err := u.service.traits.get(key, func() (found bool, _ error) {
		for chunk := 0; chunk < t.Base.ChunkCount() && !found; chunk++ {
			found = c.chunkMayHave(t.Unlimited(), trait, chunk)
		}
		return found, u.reader.Failure()
	})
	return found || err != nil
}

// chunkMayHave is MayHave for one chunk of a table without limits.
func (c chunkFacts) chunkMayHave(t *pit.Table, trait *notices.Trait, chunk int) bool {
	stored := t.Base.Chunk(chunk)
	if stored == nil {
		return false
	}
	b := c.beginBlock(notices.ChunkRows{Chunk: chunk, Rows: *stored.Reported()})
	values, pending := b.lookupDerived(t, derivedID{id: trait.Name}, nil, nil)
	if pending != nil && c.universe.reader.Proceed() {
		dst := pit.AllMissing(b.derivation.values[:])
		for row := range pending.Members.Rows {
			dst[row] = float64(boolToInt(trait.Of(t, pending.Number(row))))
		}
		values = b.StoreDerived(dst)
	}
	// There are no values if the column cache is disabled.
	return values == nil || expr.AtLeast(values, 1) != expr.Bits{}
}

// Texts implements notices.Chunks.
func (c chunkFacts) Texts(chunk int, key expr.TextKey) *expr.TextColumn {
	return c.universe.texts.chunkTexts(chunk, key)
}
