package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// This file caches the tags and other text attributes of subjects, so that a condition on them need
// not look up every subject. The texts of one chunk form an expr.TextColumn, which is stored in one
// columnView of a derived column.
//
// A view holds today's attributes of all subjects of its chunk, whichever tables they report in,
// and even if they are hidden, so that all queries can share it. The view is valid while the chunk
// has the same AttributeVersion. That version changes when attributes are written, and also when a
// change that was dated in advance takes effect. It serves other days too, unless a subject of the
// chunk has dated versions that differ in these texts.

// textLookup finds the cached columns of texts for one query.
type textLookup struct {
	cache  *columnCache
	reader *pit.Reader
	budget *budgetTracker
	// used remembers the lookups, so that later blocks need not repeat them.
	used []textUse
}

// textUse is a column of texts that the query has looked up.
type textUse struct {
	key expr.TextKey
	// column is nil if the texts are not cached.
	column *derivedColumn
}

// minCacheViewsPerChunk keeps texts out of a small cache: they are cached only if the cache has
// room for this many views for each chunk. Building a view of texts costs as much as several plain
// reads, which pays only if the view is not evicted before its next use.
const minCacheViewsPerChunk = 48

// textViewCharge is the charge to a quick screen for building the view of one chunk. The screen's
// allowance covers two views.
const textViewCharge = quickSpare / 2

func (t *textLookup) end() {
	clear(t.used)
	t.used = t.used[:0]
}

// column returns the cache entry for the texts with the given key, which is a derivedColumn with
// one view for each chunk. It creates the entry if necessary, and returns nil if the cache is too
// small.
func (t *textLookup) column(key expr.TextKey) *derivedColumn {
	for i := range t.used {
		if t.used[i].key == key {
			return t.used[i].column
		}
	}
	rt := t.reader.Root
	use := textUse{key: key}
	if rt.ChunkCount()*minCacheViewsPerChunk <= t.cache.limit && t.cache.admits(caches.Texts) {
		// A derivedID has only a text and a number, so pack the key's attribute and its three flags
		// into the number.
		variant := boolToInt(key.Days)<<2 | boolToInt(key.First)<<1 | boolToInt(key.Lower)
		id := derivedID{id: key.Kind, column: int(key.Attribute)<<3 | int(variant)}
		cacheKey := derivedKey{epoch: rt.Epoch(), slot: textSlot, derivedID: id}
		const create = true
		use.column = t.cache.derivedColumn(&cacheKey, rt.ChunkCount(), create)
	}
	t.used = append(t.used, use)
	return use.column
}

// chunkTexts returns the texts of a chunk on the query's day, and caches them if necessary. It
// returns nil if the cache cannot supply them.
func (t *textLookup) chunkTexts(chunk int, key expr.TextKey) *expr.TextColumn {
	rt := t.reader.Root
	if chunk < 0 {
		// A negative chunk stands for a list of subjects, but only whole chunks are cached.
		return nil
	}
	column := t.column(key)
	if column == nil {
		return nil
	}
	pointer := &column.views[chunk]
	version := rt.AttributeVersion(chunk)
	cached := pointer.Load()
	if cached != nil && cached.version == version {
		// Mark the view as used. The result of use is for views of numbers, and is ignored here.
		cached.use()
		t.cache.switches.NoteUse(caches.Texts)
		return t.onQueryDay(cached)
	}
	if cached != nil && cached.version > version {
		// The view belongs to a newer root, and must not be replaced by older texts.
		return nil
	}
	if !t.budget.Spend(textViewCharge) {
		return nil
	}
	view := &columnView{slot: pointer, version: version, texts: t.reader.TodaysTexts(chunk, key), dated: pit.TextsVary(rt, chunk, key)}
	// Mark the view as used, so that it is not the first to be evicted.
	view.use()
	t.cache.publish(view, cached)
	return t.onQueryDay(view)
}

// onQueryDay returns the texts of a view, or nil if they may differ on the query's day.
func (t *textLookup) onQueryDay(view *columnView) *expr.TextColumn {
	if view.dated && t.reader.PastAttributes() {
		return nil
	}
	return view.texts
}

// TextColumn implements expr.TextSource. It returns the cached texts of the block, or nil if the
// program must read the texts one at a time.
func (s *subjectBlock) TextColumn(key expr.TextKey) *expr.TextColumn {
	// Do not build a column for a chunk without members, such as a chunk whose subjects report in
	// other tables.
	if s.hasNoMembers() {
		return nil
	}
	return s.universe.texts.chunkTexts(s.Chunk, key)
}

// SpendTexts implements expr.TextSource. It charges a quick screen for n texts that were processed
// one at a time. It charges only for chunks and their changed subjects, because checkQuick has
// already counted the texts of a list.
func (s *subjectBlock) SpendTexts(n int) {
	if s.ofChanged || s.readsChunk() && !s.hasNoMembers() {
		s.universe.budget.spendTexts(n)
	}
}
