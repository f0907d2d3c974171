package screen

import (
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// Finding a derived column in the cache requires building its key, which is too slow to repeat for
// every block. A query therefore looks up each column once for each date, and keeps the result as a
// derivedUse. This file also decides whether a column that is not cached yet is worth creating.

// columnLookup finds the derived columns that are valid at a reader's point in time, and remembers
// them for the following blocks.
type columnLookup struct {
	cache     *columnCache
	reader    *pit.Reader
	members   *memberSet
	dates     *sweepSchedule
	admission admissionPolicy

	// used holds the columns that the query has looked up at the current date.
	used []derivedUse
	// inputTables is the backing array of the tables of all entries in used.
	inputTables []inputTable
	// inputs is a scratch buffer for building cache keys.
	inputs []byte
}

// derivedUse is a derived column as one query uses it.
type derivedUse struct {
	// slot is the slot of the table that the column belongs to.
	slot int
	derivedID
	// derivedColumn is nil if the column is not cached.
	*derivedColumn
	// tables lists the tables that the column reads, beginning with the table that it belongs to.
	tables []inputTable
	// subjects is the query's root if the column reads attributes of subjects, such as tags. It is
	// nil otherwise.
	subjects *model.Root
	// live is set if the column is an expression that is read without a limit on dates, so that it
	// follows the newest data. A live column is always worth caching, because many queries read the
	// same rows, even queries of short lists of subjects.
	live bool
}

// liveViewsPerChunk is the number of views that a live column keeps for each chunk. Other columns
// keep one. Queries still read the previous root while a write prepares the next root, and some
// queries run for longer. With a single view, the two roots would keep replacing each other's view.
const liveViewsPerChunk = 2

// viewPointers returns the pointers to the views of a chunk. Each pointer may be nil.
func (d *derivedColumn) viewPointers(chunk int) []atomic.Pointer[columnView] {
	if d.key.live {
		return d.views[liveViewsPerChunk*chunk:][:liveViewsPerChunk]
	}
	return d.views[chunk:][:1]
}

// column looks up a derived column of a table at the query's point in time. inputs says what the
// column is computed from, and is nil if the column reads only its own table. The result is valid
// until the next call.
//
// Past dates are numerous and rarely read twice, so two restrictions apply to columns that are not
// live. A whole formula is not cached, because its functions over time are cached separately
// anyway. A list of subjects uses an existing column but creates none, because the column would
// stay almost empty.
func (cl *columnLookup) column(table *pit.Table, id derivedID, inputs *expr.Inputs) *derivedUse {
	for i := range cl.used {
		if use := &cl.used[i]; use.slot == table.Slot && use.derivedID == id {
			return use
		}
	}
	lookup := derivedUse{slot: table.Slot, derivedID: id}
	shared := cl.resolveInputs(&lookup, table, inputs)
	isFormula := inputs != nil && inputs.Formula
	if lookup.live || !isFormula {
		rt := cl.reader.Root
		key := derivedKey{
			epoch:     rt.Epoch(),
			slot:      table.Slot,
			catalog:   rt.Catalog().Edition(),
			steps:     rt.StepVersion(),
			shared:    shared,
			manyDates: cl.dates.manyDates && id.isComputed(),
			live:      lookup.live,
			derivedID: id,
		}
		viewCount := rt.ChunkCount()
		if lookup.live {
			viewCount *= liveViewsPerChunk
		}
		create := (cl.members.chunked || lookup.live) && cl.dates.caches()
		lookup.derivedColumn = cl.cache.derivedColumn(&key, viewCount, create)
	}
	if lookup.derivedColumn != nil && cl.readsMostChunks() {
		lookup.prefetch()
	}
	cl.used = append(cl.used, lookup)
	return &cl.used[len(cl.used)-1]
}

// readsMostChunks reports whether at least half of all chunks are blocks of the universe.
func (cl *columnLookup) readsMostChunks() bool {
	return cl.members.chunked && 2*cl.members.blocks() >= cl.reader.Root.ChunkCount()
}

// forget drops the lookups of the current date, and the decisions on whether that date is worth
// caching.
func (cl *columnLookup) forget() {
	cl.admission.decisions = cl.admission.decisions[:0]
	clear(cl.used)
	clear(cl.inputTables)
	cl.used = cl.used[:0]
	cl.inputTables = cl.inputTables[:0]
}
