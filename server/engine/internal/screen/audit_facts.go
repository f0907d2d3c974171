package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// chunkFacts implements notices.Chunks with derived columns, for a universe of chunks that caches.
type chunkFacts struct{ universe *universe }

// HasFact implements notices.Chunks. A date gets no derived columns at its first use.
func (c chunkFacts) HasFact(t *pit.Table, f *notices.Fact) bool {
	return !t.Empty && (!c.universe.derived.admission.bypassesCache(t) || f.Indexed(t) && t.Indexable())
}

// Fact implements notices.Chunks.
func (c chunkFacts) Fact(t *pit.Table, f *notices.Fact, of notices.ChunkRows) []float64 {
	u, b := c.universe, &c.universe.block
	u.members.chunked = true
	u.members.paged = false // the page has been dealt as a list since
	b.begin(u, of.Chunk, nil)
	b.Members = of.Rows
	inputs := &expr.Inputs{Tables: []int{t.Slot}}
	if !f.Indexed(t) && (t.To != series.Latest || t.Filter.HasKnown) {
		inputs = nil // such a column stays out of the time index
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
