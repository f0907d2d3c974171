package oracle

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// table finds the table, or notes that it is unknown and returns nil (rule 8).
func (c *check) table(m *Model, ref string) *protocol.Table {
	t := m.tableNamed(ref)
	if t == nil {
		c.unknown(protocol.CodeNotFound, "table", ref)
	}
	return t
}

// topicExists notes an unknown topic (rule 8, decision 1).
func (c *check) topicExists(m *Model, topic string) {
	if !m.existed(func(s *protocol.Subject) bool { return slices.Contains(s.Topics, topic) }) {
		c.unknown(protocol.CodeNotFound, "topic", topic)
	}
}

// view is a protocol.View whose names are resolved.
type view struct {
	table   *protocol.Table
	with    protocol.With
	ids     []string // names of the columns, as the request spelled them
	columns []int    // of the table, -1 where the name is unknown
	types   []string
	known   protocol.Instant
	all     bool // a period or recent query that keeps superseded declarations (protocol.WithSuperseded)
	asFiled bool // own applies to all indicators (protocol.Period.AsFiled)
	own     bool // a period query omits inherited values (protocol.Period.OmitInherited)
	more    bool // a ranking says whether rows follow its page (protocol.WithMore)
	first   *field
	shares  *Shares // nil = values are as stored
}

// view resolves what a query says about reports and values. The table may come back nil, with a
// problem noted.
func (c *check) view(m *Model, q *protocol.View) view {
	v := view{table: c.table(m, q.Table), with: q.With &^ protocol.WithMore, types: q.ReportTypes, known: q.KnownAt}
	v.more = q.With&protocol.WithMore != 0
	c.badIf(q.With&^(1|2|4|16|32) != 0, "unknown bits of with: %d", q.With)
	ids := slices.DeleteFunc(distinct(q.IDs), func(id string) bool { return id == "" }) // rule 7: empties are dropped
	c.badIf(len(ids) == 0, "no indicators")                                             // decision 11
	c.instant("known_at", q.KnownAt)
	for _, id := range ids { // rule 7: id and code of one indicator both appear
		f := c.fieldNamed(v.table, "indicator", id)
		if f.name == "subject" {
			c.unknown(protocol.CodeUnknownIndicator, "indicator", id) // one can only sort by it
		}
		if v.first == nil {
			v.first = &f
		}
		if f.name != "" {
			v.with |= rowFields[f.name]
			continue
		}
		v.ids, v.columns = append(v.ids, id), append(v.columns, f.column)
	}
	return v
}

// column finds an indicator by id or code, or notes that it is unknown and returns -1 (rule 8).
func (c *check) column(t *protocol.Table, what, name string) int {
	if t == nil {
		return -1
	}
	column := columnNamed(t, name)
	if column < 0 {
		c.unknown(protocol.CodeUnknownIndicator, what, name)
	}
	return column
}

// ranking checks how rows are to be sorted and paged and returns what to rank by (rules 11 and 12).
func (c *check) ranking(v *view, q *protocol.Ranking) field {
	c.page(q.Offset, q.Limit, protocol.MaxLimit)
	c.badIf(q.Order != protocol.Descending && q.Order != protocol.Ascending, "unknown order %d", q.Order)
	switch {
	case q.Field != "":
		return c.fieldNamed(v.table, "field", q.Field)
	case v.table != nil && columnNamed(v.table, protocol.OperatingIncome) >= 0:
		return field{column: columnNamed(v.table, protocol.OperatingIncome)}
	case v.first != nil:
		return *v.first
	}
	return field{column: -1} // a problem was noted: no table or no indicators
}

// row is one row of an answer before it is written down.
type row struct {
	subject *protocol.Subject
	report  *protocol.Report
}

// limitOf returns the limit of a query. Without one, a query that names subjects has all of them
// (rule 11).
func limitOf(limit int, named ...[]string) int {
	if limit == 0 && len(slices.Concat(named...)) > 0 {
		return -1
	}
	return limit
}

// follow notes whether rows follow behind a page of so many (rule 11).
func (v *view) follow(q *protocol.Ranking, rows int) {
	limit := q.Limit
	switch limit {
	case 0:
		limit = protocol.DefaultLimit
	case -1:
		limit = protocol.MaxLimit
	}
	if v.more && max(q.Offset, 0) < rows && rows-max(q.Offset, 0) > limit {
		v.with |= protocol.WithMore
	}
}

// fill writes rows into the result: column after column, every value as it is stored.
func (m *Model) fill(r *protocol.Result, v *view, rows []row) {
	r.Applied, r.With = m.applied, v.with
	r.IDs = append(r.IDs, v.ids...)
	for _, row := range rows {
		r.Subjects = append(r.Subjects, row.subject)
		if v.with&protocol.WithReports != 0 {
			r.Heads = append(r.Heads, headOf(row.report))
		}
	}
	for _, column := range v.columns {
		for _, row := range rows {
			r.Values = append(r.Values, value(row.report, column))
		}
	}
}

// fillGroups writes groups of rows into the result. What is grouped by subject or day always tells
// about its reports.
func (m *Model) fillGroups(r *protocol.Result, v *view, groups [][]row) {
	v.with |= protocol.WithReports
	var rows []row
	for _, group := range groups {
		rows = append(rows, group...)
		r.Groups = append(r.Groups, int32(len(rows)))
	}
	m.fill(r, v, rows)
}
