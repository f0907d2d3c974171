package oracle

import (
	"cmp"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// putTables creates tables, or appends indicators to those that exist by that name, one table after
// the other. The catalog's version changes only when the catalog does.
func (m *Model) putTables(index uint64, p *protocol.PutTables, now int64) error {
	var c check
	next := make([]protocol.Table, len(m.tables))
	for i, t := range m.tables {
		t.Indicators = slices.Clone(t.Indicators)
		next[i] = t
	}
	changed := false
	for i := range p.Tables {
		var one bool
		next, one = c.putTable(next, &p.Tables[i])
		changed = changed || one
	}
	for i := range p.Tables {
		if at := slices.IndexFunc(next, func(t protocol.Table) bool { return t.Name == p.Tables[i].Name }); at >= 0 {
			changed = c.putFormulas(&next[at], p.Tables[i].Formulas) || changed
		}
		changed = c.splits(next, &p.Tables[i]) || changed
	}
	for i := range next {
		c.unmoved(m, &next[i])
		if old := m.tableNamed(next[i].Name); old != nil && old.Keep != next[i].Keep {
			c.newRetention(m, &next[i], now)
		}
	}
	c.badIf(len(next) > protocol.MaxTables, "more than %d tables", protocol.MaxTables)
	if err := c.err(); err != nil {
		return err
	}
	changed = changed && !reflect.DeepEqual(m.tables, next) // a later table of the write may undo a change
	before := m.tables
	m.tables = next
	for i := range next {
		if !slices.ContainsFunc(before, func(t protocol.Table) bool { return t.Number == next[i].Number && t.Keep == next[i].Keep }) {
			m.expire(&next[i], next[i].Keep, &protocol.Removed{})
		}
	}
	if changed {
		m.catalogVersion = index
	}
	return nil
}

// putTable merges one table into tables and reports whether that changes anything.
func (c *check) putTable(tables []protocol.Table, t *protocol.Table) ([]protocol.Table, bool) {
	c.tableName(t.Name)
	named := slices.IndexFunc(tables, func(o protocol.Table) bool { return o.Name == t.Name })
	if named >= 0 {
		old := &tables[named]
		c.badIf(t.Number != 0 && t.Number != old.Number, "table %q has number %d", t.Name, old.Number)
		differs := t.DefaultReportType != "" && t.DefaultReportType != old.DefaultReportType
		c.badIf(differs, "table %q has default report type %q", t.Name, old.DefaultReportType)
		described := c.describe(old, t)
		return tables, c.appendIndicators(old, t.Indicators) || described
	}
	fresh := protocol.Table{Number: t.Number, Name: strings.Clone(t.Name), DefaultReportType: strings.Clone(t.DefaultReportType)}
	if fresh.Number == 0 {
		fresh.Number = 1
		for _, o := range tables {
			fresh.Number = max(fresh.Number, o.Number+1)
		}
	}
	if fresh.DefaultReportType == "" {
		fresh.DefaultReportType = protocol.DefaultReportType
	}
	c.name("default report type", fresh.DefaultReportType)
	taken := slices.ContainsFunc(tables, func(o protocol.Table) bool { return o.Number == fresh.Number })
	c.badIf(taken, "table number %d is taken", fresh.Number)
	c.describe(&fresh, t)
	c.appendIndicators(&fresh, t.Indicators)
	tables = append(tables, fresh)
	slices.SortFunc(tables, func(a, b protocol.Table) int { return cmp.Compare(a.Number, b.Number) })
	return tables, true
}

// seriesForm is a series of report types: "quarter:3m, annual:12m".
var seriesForm = regexp.MustCompile(`^([^,]+:([1-9]|1[0-2])m)(, ?([^,]+:([1-9]|1[0-2])m))*$`)

// describe sets the series and cadence of a table where by gives them, and reports whether that
// changes anything.
func (c *check) describe(t *protocol.Table, by *protocol.Table) bool {
	before := *t
	switch {
	case by.Series == "none":
		t.Series = ""
	case by.Series != "":
		c.badIf(!seriesForm.MatchString(by.Series), "series %q", by.Series)
		t.Series = strings.ReplaceAll(strings.ReplaceAll(by.Series, ", ", ","), ",", ", ")
	}
	c.badIf(by.Cadence > 3, "cadence %d", by.Cadence)
	if by.Cadence == 1 { // quarters: the same as nothing
		t.Cadence = 0
	} else if by.Cadence > 1 {
		t.Cadence = by.Cadence
	}
	if _, ok := retentionOf(by.Keep); ok {
		t.Keep = strings.Clone(by.Keep)
	} else if by.Keep != "" {
		c.badIf(by.Keep != "none", "keep %q", by.Keep)
		t.Keep = ""
	}
	return c.settings(t, by) || t.Series != before.Series || t.Cadence != before.Cadence || t.Keep != before.Keep
}

// kindOf returns a kind after a write that gives one, none (5) or nothing (0).
func (c *check) kindOf(before, by protocol.Measure) protocol.Measure {
	c.badIf(by > 5, "kind %d", by)
	switch by {
	case 0:
		return before
	case 5:
		return 0
	}
	return by
}

// appendIndicators appends the indicators that the table does not have by that id, leaves the
// others as they are but for their kinds, and reports whether anything changed. Ids and codes share
// one namespace: none of them names two indicators.
func (c *check) appendIndicators(t *protocol.Table, indicators []protocol.Indicator) bool {
	grew := false
	for _, ind := range indicators {
		c.indicatorName("indicator id", ind.ID)
		if ind.Code != "" {
			c.indicatorName("indicator code", ind.Code)
		}
		c.text("title", ind.Title)
		c.text("unit", ind.Unit)
		byID := func(o protocol.Indicator) bool { return o.ID == ind.ID }
		if have := slices.IndexFunc(t.Indicators, byID); have >= 0 {
			c.badIf(t.Indicators[have].Retired && !ind.Retired, "indicator %q was deleted", ind.ID)
			if before := t.Indicators[have].Kind; !ind.Retired && c.kindOf(before, ind.Kind) != before {
				t.Indicators[have].Kind, grew = c.kindOf(before, ind.Kind), true
			}
			if after := c.flagged(t.Indicators[have], &ind); after != t.Indicators[have] && !ind.Retired {
				t.Indicators[have], grew = after, true
			}
			continue
		}
		c.badIf(slices.ContainsFunc(t.Indicators, func(o protocol.Indicator) bool {
			return o.Retired && (o.Code == ind.ID || ind.Code != "" && (o.ID == ind.Code || o.Code == ind.Code))
		}), "a name of indicator %q was that of one that was deleted", ind.ID)
		c.badIf(columnNamed(t, ind.ID) >= 0, "indicator id %q is the code of another", ind.ID)
		c.badIf(columnNamed(t, ind.Code) >= 0, "indicator code %q names another", ind.Code)
		t.Indicators = append(t.Indicators, c.flagged(protocol.Indicator{
			ID: strings.Clone(ind.ID), Code: strings.Clone(ind.Code),
			Title: strings.Clone(ind.Title), Unit: strings.Clone(ind.Unit),
			Retired: ind.Retired, Kind: c.kindOf(0, ind.Kind), PerShare: strings.HasSuffix(ind.Unit, "/share"),
		}, &ind))
		grew = true
	}
	c.badIf(len(t.Indicators) > protocol.MaxIndicators, "more than %d indicators of %q", protocol.MaxIndicators, t.Name)
	return grew
}

// Catalog tells which tables there are, by number. The answer is the caller's.
func (m *Model) Catalog() *protocol.Catalog {
	answer := &protocol.Catalog{Applied: m.applied, Version: m.catalogVersion}
	for _, t := range m.tables {
		t.Indicators = slices.Clone(t.Indicators)
		answer.Tables = append(answer.Tables, &t)
	}
	return answer
}
