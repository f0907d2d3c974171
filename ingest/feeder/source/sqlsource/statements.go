package sqlsource

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
)

// statement returns the SQL of a query.
func (s *server) statement(r source.Relation, q source.Query) (string, error) {
	all, err := s.selectAll(r)
	switch {
	case err != nil:
		return "", err
	case q.NoRows && r.Columns != nil: // MySQL rejects a subquery that has a column twice
		return all + " LIMIT 0", nil
	case q.NoRows:
		return selectFrom("*", all) + " LIMIT 0", nil
	case q.AnyRow:
		return selectFrom("*", all) + " LIMIT 1", nil
	case q.Filter != nil:
		return selectFrom("*", all) + s.filtered(q.Filter), nil
	case q.Mark != nil:
		return selectFrom("*", all) + s.marked(q.Mark), nil
	case q.Tally != nil:
		sql, err := s.tallied(r, q.Tally)
		return sql + s.orderBy(q.Adjacent), err
	case len(q.Adjacent) > 0:
		return selectFrom("*", all) + s.orderBy(q.Adjacent), nil
	}
	return all, nil
}

// selectAll returns the query of all rows. A user's query stays as it is, and so keeps its order.
func (s *server) selectAll(r source.Relation) (string, error) {
	list := "*"
	if r.Columns != nil {
		names := make([]string, len(r.Columns))
		for i, name := range r.Columns {
			names[i] = s.db.Quote(name)
		}
		list = strings.Join(names, ", ")
	}
	switch query := strings.TrimRight(r.Query, "; \t\r\n"); {
	case query == "":
		table, err := s.db.QuoteTable(r.Table)
		return "SELECT " + list + " FROM " + table, err
	case r.Columns == nil:
		return query, nil
	default:
		return selectFrom(list, query), nil
	}
}

// selectFrom wraps a query, so that it takes further clauses. The line break ends a trailing
// comment.
func selectFrom(list, query string) string {
	return "SELECT " + list + " FROM (" + query + "\n) AS feed_source"
}

// filtered returns the clause of a filter. It omits the keys if any of them would need escaping.
func (s *server) filtered(f *source.Filter) string {
	clause := " WHERE 1 = 1"
	if f.DateColumn != "" {
		clause = fmt.Sprintf(" WHERE %s BETWEEN '%s' AND '%s'", s.db.Quote(f.DateColumn), times.Format(f.From), times.Format(f.To))
	}
	if f.KeyColumn == "" || slices.ContainsFunc(f.Keys, func(key string) bool { return !sqldb.IsPlain(key) }) {
		return clause
	}
	return fmt.Sprintf("%s AND %s IN ('%s')", clause, s.db.Quote(f.KeyColumn), strings.Join(f.Keys, "', '"))
}

func (s *server) filled(f source.Filled) string {
	if f.Columns == nil {
		return ""
	}
	var tests []string
	for _, name := range f.Columns {
		tests = append(tests, s.db.Quote(name)+" IS NOT NULL")
	}
	clause := " WHERE (" + strings.Join(tests, " OR ") + ")"
	if f.Except != nil {
		clause += " AND NOT (" + s.recent(f.Except) + ")"
	}
	if f.AnyRow {
		clause += " LIMIT 1"
	}
	return clause
}

func (s *server) marked(m *source.Mark) string {
	name := s.db.Quote(m.Column.Name)
	clause := " WHERE " + name + " IS NULL"
	if !m.OnlyNull {
		clause += " OR " + s.recent(m)
	}
	return clause + " ORDER BY " + name
}

func (s *server) recent(m *source.Mark) string {
	name := s.db.Quote(m.Column.Name)
	if m.Column.Kind == sqldb.Decimal {
		return fmt.Sprintf("%s >= %d", name, m.From)
	}
	text := time.Unix(max(m.From, time.Time{}.Unix()), 0).UTC().Format(time.DateTime)
	if m.Column.Kind == sqldb.Instant {
		text += s.utc
	}
	return fmt.Sprintf("%s >= '%s'", name, text)
}

func (s *server) checksummer(r source.Relation, of source.Checksum) (*sqldb.Checksummer, error) {
	if r.Query == "" && r.Columns == nil {
		return s.db.NewChecksummer(r.Table, "", of.Keys, of.Values, of.Added...)
	}
	all, err := s.selectAll(r)
	if err != nil {
		return nil, err
	}
	return s.db.NewChecksummer("", all, of.Keys, of.Values, of.Added...)
}

func (s *server) tallied(r source.Relation, t *source.Tally) (string, error) {
	c, err := s.checksummer(r, t.Checksum)
	switch {
	case err != nil:
		return "", err
	case t.All:
		return c.SelectAll(), nil
	}
	return c.Select(t.Groups), nil
}

// orderBy returns the clause of Query.Adjacent. Bytes separate the texts that a collation takes for
// equal. The collation still comes first: it can use an index, and keeps the spellings of an ID
// adjacent.
func (s *server) orderBy(columns []sqldb.Column) string {
	if len(columns) == 0 {
		return ""
	}
	var order []string
	for _, c := range columns {
		name := s.db.Quote(c.Name)
		order = append(order, name)
		if c.Kind == sqldb.Text {
			order = append(order, s.db.Bytes(name))
		}
	}
	return " ORDER BY " + strings.Join(order, ", ")
}
