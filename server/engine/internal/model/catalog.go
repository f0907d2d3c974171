package model

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	tradingcalendar "github.com/kamaitachi/kamaitachi/internal/data/calendar"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// Catalog is the tables of one moment, with their indicators by name.
type Catalog struct {
	version  uint64            // applied index of its newest change
	tables   []*protocol.Table // by slot; one that was deleted is DeletedTable
	columns  []*Indicators     // by slot: ids and codes
	readable []*Indicators     // by slot: the same, and formulas
	formulas formulas
	series   parsedSeries
	byName   map[string]int // slots
	byNum    map[uint32]int // slots

	first    int // slot of table 1, which most queries mean
	hasFirst bool

	zones
	// calendars holds the parsed calendars of each slot. It is filled at its first use.
	calendars struct {
		sync.Once
		bySlot []tradingcalendar.Set
	}

	// events lists the slots of the tables that hold events, and eventsHash identifies that list.
	// otherEdition caches the same catalog with other verdicts. See overdue.go.
	events       []int
	eventsHash   uint64
	otherEdition atomic.Pointer[Catalog]
}

// CalendarsOf returns the calendars of a table. It returns none if this node lacks one of their
// zones, which the judgment of late data reports.
func (c *Catalog) CalendarsOf(slot int) tradingcalendar.Set {
	c.calendars.Do(func() {
		c.calendars.bySlot = make([]tradingcalendar.Set, len(c.tables))
		for slot, t := range c.tables {
			if set, err := tradingcalendar.Load(t.Calendars); err == nil {
				c.calendars.bySlot[slot] = set
			}
		}
	})
	return c.calendars.bySlot[slot]
}

// Slot resolves a table reference: "" = table 1, digits = number, else name.
func (c *Catalog) Slot(ref string) (int, error) {
	slot, ok := c.Find(ref)
	if !ok {
		ref = cmp.Or(ref, "1")
		return 0, protocol.Errorf(protocol.CodeNotFound, "unknown table %q%s", ref, suggest.Hint(ref, maps.Keys(c.byName)))
	}
	return slot, nil
}

// Find is slot without an error.
func (c *Catalog) Find(ref string) (slot int, ok bool) {
	switch {
	case ref == "":
		return c.first, c.hasFirst
	case !AllDigits(ref):
		slot, ok = c.byName[ref]
	default:
		if n, err := strconv.ParseUint(ref, 10, 32); err == nil {
			slot, ok = c.byNum[uint32(n)]
		}
	}
	return slot, ok
}

// Column resolves an indicator id or code of a table.
func (c *Catalog) Column(slot int, name string) (int, error) {
	col, ok := c.columns[slot].Column(name)
	if !ok {
		if _, ok := c.readable[slot].Column(name); ok {
			return 0, validate.BadRequest("%q of table %q is a formula, not a stored indicator: its values are computed, and cannot be written",
				name, c.tables[slot].Name)
		}
		return 0, c.UnknownIndicator(slot, name)
	}
	return col, nil
}

// UnknownIndicator returns the error of a name that the table does not have. It suggests one that
// it has, or one of others.
func (c *Catalog) UnknownIndicator(slot int, name string, others ...string) error {
	if slices.ContainsFunc(c.tables[slot].Indicators, func(in protocol.Indicator) bool {
		return in.Retired && (in.ID == name || in.Code == name) && name != ""
	}) {
		return protocol.Errorf(protocol.CodeUnknownIndicator, "unknown indicator %q in table %q: it was deleted", name, c.tables[slot].Name)
	}
	return protocol.Errorf(protocol.CodeUnknownIndicator, "unknown indicator %q in table %q%s",
		name, c.tables[slot].Name, suggest.Hint(name, slices.Values(slices.Concat(c.readable[slot].All(), others))))
}

// AllDigits reports whether s is a table number rather than a name.
func AllDigits(s string) bool {
	for i := 0; i < len(s); i++ {
		if s[i] < '0' || s[i] > '9' {
			return false
		}
	}
	return s != ""
}

// DeletedTable is in the slot of a table that was deleted: slots are never used again while the
// process runs.
var DeletedTable = &protocol.Table{}

// NewCatalog indexes tables by name and number.
func NewCatalog(tables []*protocol.Table, version uint64) *Catalog {
	c := &Catalog{
		version:  version,
		tables:   tables,
		columns:  make([]*Indicators, len(tables)),
		readable: make([]*Indicators, len(tables)),
		byName:   make(map[string]int, len(tables)),
		byNum:    make(map[uint32]int, len(tables)),
	}
	for slot, t := range tables {
		c.columns[slot] = namesOf(t)
		if c.readable[slot] = c.columns[slot]; len(t.Formulas) > 0 {
			c.readable[slot] = namesOf(t, t.Formulas...)
		}
		if t == DeletedTable {
			continue
		}
		c.byName[t.Name], c.byNum[t.Number] = slot, slot
	}
	c.first, c.hasFirst = c.byNum[1]
	c.zones = zonesOf(tables)
	return c
}

// resolvedIDs are the ids of a Put, and their columns.
type resolvedIDs struct {
	ids     []string
	columns []int
}

// PutColumns resolves the columns of a Put; none = the table's order. The caller must not change
// them.
//
// Most writers name the same indicators each time, and each write is checked twice. So the ids of
// the last Put are compared first, which reads memory in order and allocates nothing.
func PutColumns(c *Catalog, slot int, ids []string) ([]int, error) {
	indicators := c.tables[slot].Indicators
	if len(ids) == 0 {
		columns := make([]int, len(indicators))
		for i := range columns {
			columns[i] = i
		}
		return columns, nil
	}
	if len(ids) > protocol.MaxIndicators {
		return nil, validate.BadRequest("ids: %d columns, at most %d are allowed", len(ids), protocol.MaxIndicators)
	}
	lastPut := &c.columns[slot].lastPut
	if last := lastPut.Load(); last != nil && slices.Equal(ids, last.ids) {
		return last.columns, nil
	}
	columns, used := make([]int, 0, len(ids)), make([]bool, len(indicators))
	for _, id := range ids {
		col, err := c.Column(slot, id)
		if err != nil {
			return nil, err
		}
		if used[col] {
			return nil, validate.BadRequest("ids: %q and %q are the same indicator", ids[slices.Index(columns, col)], id)
		}
		used[col] = true
		columns = append(columns, col)
	}
	lastPut.Store(&resolvedIDs{cloneTogether(ids), columns})
	return columns, nil
}

// cloneTogether returns copies of strings that follow each other in memory.
func cloneTogether(texts []string) []string {
	var all strings.Builder
	for _, text := range texts {
		all.WriteString(text)
	}
	clones, rest := make([]string, len(texts)), all.String()
	for i, text := range texts {
		clones[i], rest = rest[:len(text)], rest[len(text):]
	}
	return clones
}

// Table returns the definition of the table in a slot.
func (c *Catalog) Table(slot int) *protocol.Table { return c.tables[slot] }

// CompareSlots orders slots by the numbers of their tables. All nodes agree on that order, although
// their slots may differ.
func (c *Catalog) CompareSlots(a, b int) int {
	return cmp.Compare(c.tables[a].Number, c.tables[b].Number)
}

// CopyTables returns a new slice of the definitions, by slot.
func (c *Catalog) CopyTables() []*protocol.Table { return slices.Clone(c.tables) }

// Indicators returns the indicator names of a table.
func (c *Catalog) Indicators(slot int) *Indicators { return c.columns[slot] }

// Readable returns the names of a table that queries may use: indicators and formulas.
func (c *Catalog) Readable(slot int) *Indicators { return c.readable[slot] }

// TableNames returns the names of all tables, in no order.
func (c *Catalog) TableNames() iter.Seq[string] { return maps.Keys(c.byName) }

// TableCount returns the number of tables that are not deleted.
func (c *Catalog) TableCount() int { return len(c.byNum) }

// SlotOf returns the slot of a table number.
func (c *Catalog) SlotOf(number uint32) (slot int, ok bool) {
	slot, ok = c.byNum[number]
	return slot, ok
}
