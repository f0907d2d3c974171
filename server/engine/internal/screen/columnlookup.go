package screen

import (
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// columnLookup finds the derived columns that hold at the point of a reader, and remembers them for
// the following blocks.
type columnLookup struct {
	cache     *columnCache
	reader    *pit.Reader
	members   *memberSet
	dates     *sweepSchedule
	admission admissionPolicy

	used        []derivedUse
	inputTables []inputTable // of used
	inputs      []byte       // scratch of resolveInputs
}

// derivedUse is a derived column that a screen has looked up.
type derivedUse struct {
	slot int
	derivedID
	*derivedColumn              // nil = it is not cached
	tables         []inputTable // that it reads, its own first
	subjects       *model.Root  // has the attributes that it reads; nil = it reads none
	// live says that the column is an expression of the newest reports. Many lists read the same
	// rows of it, and writes keep changing them.
	live bool
}

// slots returns where the views of a chunk are. A live column has two, because queries still read
// the previous root while a write computes the next one, or while they hold it.
func (d *derivedUse) slots(chunk int) []atomic.Pointer[columnView] {
	if d.live {
		return d.views[2*chunk:][:2]
	}
	return d.views[chunk:][:1]
}

// column looks up a derived column of a table as the screen sees it. inputs is nil for a
// column that reads nothing else. The result is valid until the next call.
//
// Past dates are many and are rarely read twice. A list makes no column for them, which would stay
// almost empty, and a formula caches only its functions over time.
func (cl *columnLookup) column(d *pit.Table, id derivedID, inputs *expr.Inputs) *derivedUse {
	for i := range cl.used {
		if of := &cl.used[i]; of.slot == d.Slot && of.derivedID == id {
			return of
		}
	}
	c := derivedUse{slot: d.Slot, derivedID: id}
	shared := cl.resolveInputs(&c, d, inputs)
	if c.live || inputs == nil || !inputs.Formula {
		rt := cl.reader.Root
		key := derivedKey{epoch: rt.Epoch(), slot: d.Slot, catalog: rt.Catalog().Version(), yearEnds: rt.YearEndVersion(),
			from: d.From, to: d.To, hasKnown: d.Filter.HasKnown, known: d.Filter.Known, shared: shared, manyDates: cl.dates.manyDates && id.id != "", derivedID: id}
		c.derivedColumn = cl.cache.derivedColumn(&key, rt.ChunkCount()<<boolToInt(c.live), (cl.members.chunked || c.live) && cl.dates.caches())
	}
	if c.derivedColumn != nil && cl.members.chunked && 2*cl.members.blocks() >= cl.reader.Root.ChunkCount() {
		c.prefetch()
	}
	cl.used = append(cl.used, c)
	return &cl.used[len(cl.used)-1]
}

// forget ends the use of the derived columns that were looked up.
func (cl *columnLookup) forget() {
	cl.admission.tables = cl.admission.tables[:0]
	clear(cl.used)
	clear(cl.inputTables)
	cl.used = cl.used[:0]
	cl.inputTables = cl.inputTables[:0]
}
