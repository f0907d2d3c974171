package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// chunkFacts implements notices.Chunks for a universe of chunks that uses the cache. A fact is a
// number that a rule computes from a subject's series, and each fact is cached as a derived column.
type chunkFacts struct{ universe *universe }

// HasFact implements notices.Chunks. At the first use of a date there are no derived columns, so a
// fact is available only if the time index can cache it.
func (c chunkFacts) HasFact(t *pit.Table, f *notices.Fact) bool {
	return !t.Empty && (!c.universe.derived.admission.bypassesCache(t) || f.Indexed(t) && t.Indexable())
}

// Fact implements notices.Chunks.
func (c chunkFacts) Fact(t *pit.Table, f *notices.Fact, rows notices.ChunkRows) []float64 {
	u, b := c.universe, &c.universe.block
	// Computing the page has turned the universe into a list, but only a universe of chunks creates
	// columns.
	u.members.chunked = true
	u.members.paged = false
	b.begin(u, rows.Chunk, nil)
	b.Members = rows.Rows
	inputs := &expr.Inputs{Tables: []int{t.Slot}}
	if !f.Indexed(t) && (t.To != series.Latest || t.Filter.HasKnown) {
		// A column without inputs stays out of the time index.
		inputs = nil
	}
	values, from := b.lookupDerived(t, derivedID{id: f.Name}, inputs, b.days())
	if from == nil || !u.reader.Proceed() {
		return values
	}
	dst := pit.AllMissing(b.derivation.values[:])
	current := from.Current(t.Slot)
	for row := range from.Members.Rows {
		if r, ok := current.Report(&from.Block, row); ok {
			dst[row] = f.Of(t, pit.Current{Number: from.Number(row), Report: r})
		}
	}
	return b.StoreDerived(dst)
}

// Texts implements notices.Chunks.
func (c chunkFacts) Texts(chunk int, key expr.TextKey) *expr.TextColumn {
	return c.universe.texts.chunkTexts(chunk, key)
}
