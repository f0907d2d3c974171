package write

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// GrowCatalog returns c grown by a write, or why it cannot be; c is left as it is. Tables keep
// their slots.
func GrowCatalog(c *model.Catalog, p *protocol.PutTables, version uint64) (*model.Catalog, error) {
	tables := c.CopyTables()
	for i := range p.Tables {
		var err error
		if tables, err = growTables(tables, &p.Tables[i]); err != nil {
			return nil, fmt.Errorf("table %q: %w", p.Tables[i].Name, err)
		}
	}
	if err := checkScreenNames(tables); err != nil {
		return nil, err
	}
	grown := model.NewCatalog(tables, version)
	if err := setSplits(grown, p); err != nil {
		return nil, err
	}
	if err := setRowsTables(grown, p); err != nil {
		return nil, err
	}
	err := grown.CheckFormulas()
	if err != nil && onlyDeletesFormulas(p) {
		err = fmt.Errorf("another formula needs the deleted one; change or delete it first: %w", err)
	}
	return grown, err
}

// onlyDeletesFormulas reports whether a write deletes formulas of one table and defines nothing.
func onlyDeletesFormulas(p *protocol.PutTables) bool {
	return len(p.Tables) == 1 && len(p.Tables[0].Formulas) > 0 && len(p.Tables[0].Indicators) == 0 &&
		!slices.ContainsFunc(p.Tables[0].Formulas, func(f protocol.Formula) bool { return !f.Delete })
}

// growTables returns tables with t created or grown.
func growTables(tables []*protocol.Table, t *protocol.Table) ([]*protocol.Table, error) {
	slot := slices.IndexFunc(tables, func(have *protocol.Table) bool { return have != model.DeletedTable && have.Name == t.Name })
	if slot < 0 {
		fresh, err := createTable(tables, t)
		if err != nil {
			return nil, err
		}
		slot, tables = len(tables), append(tables, fresh)
	} else if t.Number != 0 && t.Number != tables[slot].Number {
		return nil, validate.BadRequest("has number %d, not %d", tables[slot].Number, t.Number)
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
	return tables, define(&grown, t)
}

// createTable returns t as a new table without indicators.
func createTable(tables []*protocol.Table, t *protocol.Table) (*protocol.Table, error) {
	if err := checkName("table name", t.Name); err != nil {
		return nil, err
	}
	if model.AllDigits(t.Name) {
		return nil, validate.BadRequest("a name of only digits would be mistaken for a table number")
	}
	if n := tablesOf(tables); n >= protocol.MaxTables {
		return nil, validate.BadRequest("%d tables already exist, at most %d are allowed", n, protocol.MaxTables)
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
		if have != model.DeletedTable && have.Number == t.Number {
			return nil, validate.BadRequest("number %d belongs to table %q", t.Number, have.Name)
		}
		greatest = max(greatest, have.Number)
	}
	if fresh.Number == 0 {
		fresh.Number = greatest + 1
	}
	if fresh.Number == 0 {
		return nil, validate.BadRequest("no table number is free")
	}
	return fresh, nil
}

// tablesOf counts the tables that were not deleted.
func tablesOf(tables []*protocol.Table) (n int) {
	for _, t := range tables {
		if t != model.DeletedTable {
			n++
		}
	}
	return n
}

// addIndicator appends an indicator unless the table has one of that id, which gets the kind, the
// flags for splits and the texts that the write sets.
func addIndicator(t *protocol.Table, ind protocol.Indicator) error {
	if ind.Kind > protocol.MeasureNone {
		return validate.BadRequest("indicator %q: unknown kind %d", ind.ID, ind.Kind)
	}
	if err := checkFlags(&ind); err != nil {
		return err
	}
	have := slices.IndexFunc(t.Indicators, func(have protocol.Indicator) bool { return have.ID == ind.ID })
	if have >= 0 && (ind.Retired || !t.Indicators[have].Retired) {
		if ind.Retired {
			return nil
		}
		t.Indicators[have].Kind = changedKind(t.Indicators[have].Kind, ind.Kind)
		setFlags(&t.Indicators[have], &ind)
		return t.Indicators[have].Describe(&ind)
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
			return validate.BadRequest("indicator %q with code %q: the name belonged to deleted indicator %q with code %q; its position, %d, "+
				"stays empty and its names cannot be reused: choose another name", ind.ID, ind.Code,
				have.ID, have.Code, place)
		}
		if taken {
			return validate.BadRequest("indicator %q with code %q: the name is taken by %q with code %q",
				ind.ID, ind.Code, have.ID, have.Code)
		}
	}
	if len(t.Indicators) >= protocol.MaxIndicators {
		return validate.BadRequest("indicator %q: at most %d indicators are allowed", ind.ID, protocol.MaxIndicators)
	}
	t.Indicators = append(t.Indicators, protocol.Indicator{
		ID: strings.Clone(ind.ID), Code: strings.Clone(ind.Code),
		Title: strings.Clone(ind.Title), Unit: strings.Clone(ind.Unit),
		Retired: ind.Retired, Kind: changedKind(protocol.MeasureUnknown, ind.Kind), PerShare: ind.UnitIsPerShare(),
	})
	setFlags(&t.Indicators[len(t.Indicators)-1], &ind)
	return t.Indicators[len(t.Indicators)-1].Describe(&ind)
}

func checkIndicatorName(what, name string) error {
	return refused(what, name, protocol.CheckIndicator(name))
}
