package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Many rules of the audit need one number about each subject, such as the day of its current
// report. Such a number is called a fact (see notices.Fact). Computing a fact may require opening
// the subject's series, which would take longer than a cached screen does. This file therefore
// caches each fact as a derived column.

// chunkFacts implements notices.Chunks for a universe of chunks that uses the column cache.
type chunkFacts struct{ universe *universe }

// HasFact implements notices.Chunks. It reports whether a fact of a table can be cached. At the
// first use of a past date the table bypasses the column cache (admission.go), so only the time
// index can cache the fact.
func (c chunkFacts) HasFact(t *pit.Table, f *notices.Fact) bool {
	if t.Empty {
		return false
	}
	if c.universe.derived.admission.bypassesCache(t) {
		return f.Indexed(t) && t.Indexable()
	}
	return true
}

// Fact implements notices.Chunks. It returns the values of a fact for one chunk, and computes the
// values that are not cached yet. It overwrites the universe's current block.
func (c chunkFacts) Fact(t *pit.Table, f *notices.Fact, rows notices.ChunkRows) []float64 {
	u, b := c.universe, &c.universe.block
	// The screen has switched the universe to the list of the subjects on its page. Switch back to
	// chunks, because a list creates no derived columns at a past date.
	u.members.chunked = true
	u.members.paged = false
	b.begin(u, rows.Chunk, nil)
	b.Members = rows.Rows
	inputs := &expr.Inputs{Tables: []int{t.Slot}}
	atPastDate := t.To != series.Latest || t.Filter.HasKnown
	if atPastDate && !f.Indexed(t) {
		// The time index must not cache this fact. Passing no inputs keeps lookupDerived from using
		// the index.
		inputs = nil
	}
	values, pending := b.lookupDerived(t, derivedID{id: f.Name}, inputs, b.days())
	if pending == nil || !u.reader.Proceed() {
		return values
	}
	dst := pit.AllMissing(b.derivation.values[:])
	current := pending.Current(t.Slot)
	for row := range pending.Members.Rows {
		if r, ok := current.Report(&pending.Block, row); ok {
			dst[row] = f.Of(t, pit.Current{Number: pending.Number(row), Report: r})
		}
	}
	return b.StoreDerived(dst)
}

// Texts implements notices.Chunks.
func (c chunkFacts) Texts(chunk int, key expr.TextKey) *expr.TextColumn {
	return c.universe.texts.chunkTexts(chunk, key)
}
