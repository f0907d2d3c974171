package parity

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// otherColumn is a column that every SQLite table has, and that is no indicator.
const otherColumn = "rowid"

// defaultLimit is the number of rows of a snapshot without a limit, on both servers.
const defaultLimit = 10

func (m model) snapshot(q *request, ids []string) response {
	ascending, known := q.ascending()
	switch {
	case !known && !m.as.has(unknownOrder), q.Field == otherColumn && !m.as.has(sortColumn):
		return response{Code: 400}
	case q.Topic != "" && !slices.Contains(m.topics, q.Topic) && !m.as.has(unknownTopic):
		return response{Code: 404}
	}
	rows := m.latest(q)
	slices.SortStableFunc(rows, func(a, b *row) int { return m.compare(a, b, q.Field, ascending) })
	rows = rows[min(max(q.Offset, 0), int64(len(rows))):]
	if limit := cmp.Or(q.Limit, defaultLimit); limit > 0 {
		rows = rows[:min(limit, int64(len(rows)))]
	}
	if len(rows) > protocol.MaxLimit && !m.as.has(unlimitedRows) {
		return response{Code: 400}
	}
	if len(rows) == 0 && m.as.has(nullList) {
		return response{}
	}
	data := []object{}
	for _, r := range rows {
		if m.as.has(blankText) && (!r.EndDate.Valid || !r.Category.Valid) {
			return response{Code: 500}
		}
		data = append(data, object{"subject": m.describe(r, false), "data": addValues(object{}, r, ids)})
	}
	return response{Data: data}
}

// latest returns the newest rows of the subjects of a snapshot, ordered by key.
func (m model) latest(q *request) (rows []*row) {
	subjects := m.subjects
	if q.Topic == "" {
		subjects = m.named(q)
	}
	for _, s := range subjects {
		if at := slices.IndexFunc(s.rows, func(r *row) bool { return m.counts(q, s, r) }); at >= 0 {
			date := s.rows[at].ReportDate
			rows = append(rows, m.between(s, date, date)...)
		}
	}
	return rows
}

// counts reports whether a row can be the newest of its subject in a snapshot.
func (m model) counts(q *request, s *subject, r *row) bool {
	if q.Timestamp != 0 && r.ReportDate > q.Timestamp && !m.as.has(ignoredTimestamp) {
		return false
	}
	if m.as.has(rowAttributes) {
		return q.Topic == "" || q.Topic == r.Topic.String
	}
	return q.Topic == "" || slices.Contains(s.topics, q.Topic)
}

// compare orders two rows of a snapshot.
func (m model) compare(a, b *row, field string, ascending bool) int {
	x, y := valueOf(a, field), valueOf(b, field)
	order := cmp.Compare(x.Float64, y.Float64)
	switch {
	case field == otherColumn:
		order = cmp.Compare(a.RowID, b.RowID)
	case x.Valid != y.Valid:
		nullsFirst := ascending && m.as.has(nullValues)
		if x.Valid == nullsFirst {
			return 1
		}
		return -1
	}
	if ascending {
		return order
	}
	return -order
}
