package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// textLookup finds the derived columns of tags and other text attributes. A view holds today's
// attributes of all subjects of its chunk, whichever tables they report in, and even if they are
// hidden. It is valid while the chunk has the same AttributeVersion, which also changes when a
// dated version of the attributes takes effect.
type textLookup struct {
	cache  *columnCache
	reader *pit.Reader
	budget *budgetTracker
	used   []textUse
}

// textUse is a column of texts that the query has looked up.
type textUse struct {
	key expr.TextKey
	// column is nil if the texts are not cached.
	column *derivedColumn
}

// Texts are cached only if the cache has room for viewsPerText views for each chunk. Building the
// index of a view costs as much as several plain reads, so the view must not be evicted before its
// next use.
const viewsPerText = 48

func (t *textLookup) end() {
	clear(t.used)
	t.used = t.used[:0]
}

// column returns the derived column of a key, or nil if the cache is too small.
func (t *textLookup) column(key expr.TextKey) *derivedColumn {
	for i := range t.used {
		if t.used[i].key == key {
			return t.used[i].column
		}
	}
	rt, use := t.reader.Root, textUse{key: key}
	if rt.ChunkCount()*viewsPerText <= t.cache.limit {
		variant := boolToInt(key.Days)<<2 | boolToInt(key.First)<<1 | boolToInt(key.Lower)
		id := derivedID{id: key.Kind, column: int(key.Attribute)<<3 | int(variant)}
		use.column = t.cache.derivedColumn(&derivedKey{
			epoch:     rt.Epoch(),
			slot:      textSlot,
			derivedID: id,
		}, rt.ChunkCount(), true)
	}
	t.used = append(t.used, use)
	return use.column
}

// chunkTexts returns the texts of a chunk on the query's day, and caches them if necessary. It
// returns nil if the cache cannot supply them.
func (t *textLookup) chunkTexts(chunk int, key expr.TextKey) *expr.TextColumn {
	rt := t.reader.Root
	if chunk < 0 || t.reader.PastAttributes() && rt.HasTimelines(chunk) {
		return nil
	}
	column := t.column(key)
	if column == nil {
		return nil
	}
	at := &column.views[chunk]
	version := rt.AttributeVersion(chunk)
	before := at.Load()
	if before != nil && before.version == version {
		before.use()
		return before.texts
	}
	if before != nil && before.version > version || !t.budget.Spend(quickSpare/2) {
		return nil
	}
	v := &columnView{slot: at, version: version, texts: t.read(chunk, key)}
	v.use()
	t.cache.publish(v, before)
	return v.texts
}

// read builds the column of texts for all existing subjects of a chunk.
func (t *textLookup) read(chunk int, key expr.TextKey) *expr.TextColumn {
	var all pit.Block
	all.Begin(t.reader, chunk, nil)
	for row := range model.ChunkRows {
		if t.reader.Root.LookupSubject(all.Number(row)) != nil {
			all.Members.Set(row)
		}
	}
	return expr.NewTextColumn(key, &all)
}

// TextColumn implements expr.TextSource.
func (s *subjectBlock) TextColumn(key expr.TextKey) *expr.TextColumn {
	// Do not build a column for a chunk without members, such as a chunk whose subjects report in
	// other tables.
	if s.Members == (expr.Bits{}) {
		return nil
	}
	return s.universe.texts.chunkTexts(s.Chunk, key)
}

// SpendTexts implements expr.TextSource. It charges only for chunks, because checkQuick has already
// counted the texts of a list.
func (s *subjectBlock) SpendTexts(n int) {
	if s.Chunk >= 0 && s.Members != (expr.Bits{}) {
		s.universe.budget.spendTexts(n)
	}
}
