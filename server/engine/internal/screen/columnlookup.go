package screen

import (
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// columnLookup finds the derived columns that are valid at a reader's point in time, and remembers
// them for the following blocks.
type columnLookup struct {
	cache     *columnCache
	reader    *pit.Reader
	members   *memberSet
	dates     *sweepSchedule
	admission admissionPolicy

	used []derivedUse
	// inputTables is the backing array of the tables of all entries in used.
	inputTables []inputTable
	// inputs is a scratch buffer for building cache keys.
	inputs []byte
}

// derivedUse is a derived column as one query uses it.
type derivedUse struct {
	slot int
	derivedID
	// derivedColumn is nil if the column is not cached.
	*derivedColumn
	// tables lists the tables that the column reads, beginning with the table that it belongs to.
	tables []inputTable
	// subjects is the root whose attributes the column reads. It is nil if the column reads no
	// attributes.
	subjects *model.Root
	// live is set if the column is an expression of the newest reports. Many lists of subjects read
	// the same rows of such a column, and writes keep changing these rows.
	live bool
}

// slots returns the pointers to the views of a chunk. A live column has two views for each chunk,
// because queries still read the previous root while a write prepares the next root, or for as long
// as they hold the previous root.
func (d *derivedUse) slots(chunk int) []atomic.Pointer[columnView] {
	if d.live {
		return d.views[2*chunk:][:2]
	}
	return d.views[chunk:][:1]
}

// column looks up a derived column of a table at the query's point in time. inputs is nil for a
// column that reads only its own table. The result is valid until the next call.
//
// Past dates are numerous and rarely read twice. At a past date, a list of subjects therefore
// creates no column, which would stay almost empty, and a formula caches only its functions over
// time.
func (cl *columnLookup) column(table *pit.Table, id derivedID, inputs *expr.Inputs) *derivedUse {
	for i := range cl.used {
		if use := &cl.used[i]; use.slot == table.Slot && use.derivedID == id {
			return use
		}
	}
	c := derivedUse{slot: table.Slot, derivedID: id}
	shared := cl.resolveInputs(&c, table, inputs)
	if c.live || inputs == nil || !inputs.Formula {
		rt := cl.reader.Root
		key := derivedKey{
			epoch:     rt.Epoch(),
			slot:      table.Slot,
			catalog:   rt.Catalog().Version(),
			yearEnds:  rt.YearEndVersion(),
			from:      table.From,
			to:        table.To,
			hasKnown:  table.Filter.HasKnown,
			known:     table.Filter.Known,
			shared:    shared,
			manyDates: cl.dates.manyDates && id.id != "",
			derivedID: id,
		}
		slots := rt.ChunkCount() << boolToInt(c.live)
		create := (cl.members.chunked || c.live) && cl.dates.caches()
		c.derivedColumn = cl.cache.derivedColumn(&key, slots, create)
	}
	if c.derivedColumn != nil && cl.members.chunked && 2*cl.members.blocks() >= cl.reader.Root.ChunkCount() {
		c.prefetch()
	}
	cl.used = append(cl.used, c)
	return &cl.used[len(cl.used)-1]
}

// forget drops the lookups and the admission decisions of the current date.
func (cl *columnLookup) forget() {
	cl.admission.tables = cl.admission.tables[:0]
	clear(cl.used)
	clear(cl.inputTables)
	cl.used = cl.used[:0]
	cl.inputTables = cl.inputTables[:0]
}
