package engine

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/keytable"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// noTable is in the slot of a table that was deleted: slots are never used again while the process
// runs.
var noTable = &protocol.Table{}

// newCatalog indexes tables by name and number.
func newCatalog(tables []*protocol.Table, version uint64) *catalog {
	c := &catalog{
		version: version,
		tables:  tables,
		columns: make([]*names, len(tables)),
		byName:  make(map[string]int, len(tables)),
		byNum:   make(map[uint32]int, len(tables)),
	}
	for slot, t := range tables {
		if c.columns[slot] = namesOf(t); t == noTable {
			continue
		}
		c.byName[t.Name], c.byNum[t.Number] = slot, slot
	}
	c.first, c.hasFirst = c.byNum[1]
	return c
}

// names are the ids and codes of a table's indicators. Each query looks up a few: in a map those
// were 3 % of a ranking of 50.
type names struct {
	keys *keytable.Table // name -> its place in list
	list []string        // of each column its id and its code; "" = none
}

// namesOfColumn is how many places a column has in names.list, so that a place tells its column.
const namesOfColumn = 2

func namesOf(t *protocol.Table) *names {
	n := &names{keys: keytable.New(64), list: make([]string, namesOfColumn*len(t.Indicators))}
	for col, ind := range t.Indicators {
		if ind.Retired {
			continue
		}
		n.add(ind.ID, namesOfColumn*col)
		if ind.Code != "" {
			n.add(ind.Code, namesOfColumn*col+1)
		}
	}
	return n
}

// add adds a name. An indicator may have its id as its code.
func (n *names) add(name string, place int) {
	if _, ok := n.column(name); !ok {
		n.keys, n.list[place] = n.keys.Insert(name, uint32(place)), name
	}
}

func (n *names) at(i uint32) string { return n.list[i] }

// all returns the names.
func (n *names) all() []string {
	return slices.DeleteFunc(slices.Clone(n.list), func(name string) bool { return name == "" })
}

func (n *names) column(name string) (column int, ok bool) {
	i, ok := n.keys.Find(name, n.at)
	return int(i / namesOfColumn), ok
}

// distinctColumns fills sc.columns with the columns of some names, and reports whether each names
// another indicator, as they do in nearly all queries. It looks them up together.
func (n *names) distinctColumns(ids []string, sc *scratch) bool {
	var places [maxLinear]uint32
	if len(ids) == 0 || len(ids) > len(places) || n.keys.FindAll(places[:], ids, math.MaxUint32, &sc.probes, n.at) < len(ids) {
		return false
	}
	sc.columns = sc.columns[:0]
	for _, place := range places[:len(ids)] {
		column := int(place / namesOfColumn)
		if slices.Contains(sc.columns, column) {
			return false
		}
		sc.columns = append(sc.columns, column)
	}
	return true
}

// growCatalog returns c grown by a write, or why it cannot be; c is left as it is. Tables keep
// their slots.
func growCatalog(c *catalog, p *protocol.PutTables, version uint64) (*catalog, error) {
	tables := slices.Clone(c.tables)
	for i := range p.Tables {
		var err error
		if tables, err = growTables(tables, &p.Tables[i]); err != nil {
			return nil, fmt.Errorf("table %q: %w", p.Tables[i].Name, err)
		}
	}
	return newCatalog(tables, version), nil
}

// growTables returns tables with t created or grown.
func growTables(tables []*protocol.Table, t *protocol.Table) ([]*protocol.Table, error) {
	slot := slices.IndexFunc(tables, func(have *protocol.Table) bool { return have != noTable && have.Name == t.Name })
	if slot < 0 {
		fresh, err := createTable(tables, t)
		if err != nil {
			return nil, err
		}
		slot, tables = len(tables), append(tables, fresh)
	} else if t.Number != 0 && t.Number != tables[slot].Number {
		return nil, badRequest("has number %d, not %d", tables[slot].Number, t.Number)
	}
	grown := *tables[slot]
	grown.Indicators = slices.Clone(grown.Indicators)
	if err := describeTable(&grown, t); err != nil {
		return nil, err
	}
	for i := range t.Indicators {
		if err := addIndicator(&grown, t.Indicators[i]); err != nil {
			return nil, err
		}
	}
	tables[slot] = &grown
	return tables, nil
}

// createTable returns t as a new table without indicators.
func createTable(tables []*protocol.Table, t *protocol.Table) (*protocol.Table, error) {
	if err := checkName("table name", t.Name); err != nil {
		return nil, err
	}
	if allDigits(t.Name) {
		return nil, badRequest("a name of digits would be taken for a number")
	}
	if n := tablesOf(tables); n >= protocol.MaxTables {
		return nil, badRequest("there are %d tables already, at most %d are allowed", n, protocol.MaxTables)
	}
	fresh := &protocol.Table{Number: t.Number, Name: strings.Clone(t.Name), DefaultReportType: protocol.DefaultReportType}
	if t.DefaultReportType != "" {
		if err := checkName("default report type", t.DefaultReportType); err != nil {
			return nil, err
		}
		fresh.DefaultReportType = strings.Clone(t.DefaultReportType)
	}
	greatest := uint32(0)
	for _, have := range tables {
		if have != noTable && have.Number == t.Number {
			return nil, badRequest("number %d is that of table %q", t.Number, have.Name)
		}
		greatest = max(greatest, have.Number)
	}
	if fresh.Number == 0 {
		fresh.Number = greatest + 1
	}
	if fresh.Number == 0 {
		return nil, badRequest("no table number is free")
	}
	return fresh, nil
}

// tablesOf counts the tables that were not deleted.
func tablesOf(tables []*protocol.Table) (n int) {
	for _, t := range tables {
		if t != noTable {
			n++
		}
	}
	return n
}

// addIndicator appends an indicator unless the table has one of that id, which gets the kind that
// is given.
func addIndicator(t *protocol.Table, ind protocol.Indicator) error {
	if ind.Kind > protocol.MeasureNone {
		return badRequest("indicator %q: kind %d is not known", ind.ID, ind.Kind)
	}
	have := slices.IndexFunc(t.Indicators, func(have protocol.Indicator) bool { return have.ID == ind.ID })
	if have >= 0 && (ind.Retired || !t.Indicators[have].Retired) {
		if !ind.Retired {
			t.Indicators[have].Kind = changedKind(t.Indicators[have].Kind, ind.Kind)
		}
		return nil
	}
	if err := checkIndicatorName("indicator id", ind.ID); err != nil {
		return err
	}
	if ind.Code != "" {
		if err := checkIndicatorName("indicator code", ind.Code); err != nil {
			return err
		}
	}
	for _, t := range []struct{ what, text string }{{"title", ind.Title}, {"unit", ind.Unit}} {
		if err := checkText(t.what, t.text); err != nil {
			return fmt.Errorf("indicator %q: %w", ind.ID, err)
		}
	}
	for place, have := range t.Indicators {
		taken := have.Code == ind.ID || ind.Code != "" && (have.ID == ind.Code || have.Code == ind.Code)
		if have.Retired && (taken || have.ID == ind.ID) {
			return badRequest("indicator %q with code %q: the name was that of indicator %q with code %q, which was deleted; its "+
				"position, %d, stays empty for ever, and its names are not given again: choose another name", ind.ID, ind.Code,
				have.ID, have.Code, place)
		}
		if taken {
			return badRequest("indicator %q with code %q: the name is taken by %q with code %q",
				ind.ID, ind.Code, have.ID, have.Code)
		}
	}
	if len(t.Indicators) >= protocol.MaxIndicators {
		return badRequest("indicator %q: at most %d indicators are allowed", ind.ID, protocol.MaxIndicators)
	}
	t.Indicators = append(t.Indicators, protocol.Indicator{
		ID: strings.Clone(ind.ID), Code: strings.Clone(ind.Code),
		Title: strings.Clone(ind.Title), Unit: strings.Clone(ind.Unit),
		Retired: ind.Retired, Kind: changedKind(protocol.MeasureUnknown, ind.Kind),
	})
	return nil
}

func checkIndicatorName(what, name string) error {
	return refused(what, name, protocol.CheckIndicator(name))
}
