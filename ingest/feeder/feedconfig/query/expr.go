package query

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
)

// Expr is an expression of SQL.
type Expr struct {
	SQL   string
	Class schema.Class
	// Source and Column are nil unless the expression is just a column.
	Source *Source
	Column *schema.Column

	reads []read
}

// read is a column that an expression reads.
type read struct {
	source *Source
	column *schema.Column
}

// Column returns a column of the source's table, with NULL in place of its blanks.
func (s *Source) Column(c *schema.Column) Expr {
	sql := s.Alias + "." + schema.AfterDot(s.db, c.Name)
	for _, blank := range c.Blanks() {
		sql = fmt.Sprintf("nullif(%s, '%s')", sql, blank)
	}
	return Expr{SQL: sql, Class: c.Class, Source: s, Column: c, reads: []read{{s, c}}}
}

// Columns returns several columns of the source's table.
func (s *Source) Columns(columns []*schema.Column) (exprs []Expr) {
	for _, c := range columns {
		exprs = append(exprs, s.Column(c))
	}
	return exprs
}

// NotNull reports whether constraints rule out NULL.
func (e Expr) NotNull() bool { return e.Column != nil && e.Column.NotNull && !e.Source.Optional }

// Format puts expressions into a constant layout, as fmt does.
func Format(layout string, exprs ...Expr) (result Expr) {
	var texts []any
	for _, e := range exprs {
		texts = append(texts, e.SQL)
		result.reads = append(result.reads, e.reads...)
	}
	result.SQL = fmt.Sprintf(layout, texts...)
	return result
}

// List joins expressions by a constant separator.
func List(exprs []Expr, separator string) Expr {
	return Format(strings.Join(slices.Repeat([]string{"%s"}, len(exprs)), separator), exprs...)
}

// Concat joins values and constant texts. The result is NULL if a part is NULL.
func (q *Query) Concat(parts ...Expr) Expr {
	parts = slices.Clone(parts)
	for i, part := range parts {
		if part.Class == schema.Binary {
			parts[i] = q.Text(part)
		}
	}
	e := List(parts, " || ")
	if !q.DB.IsPostgres() {
		e = Format("concat(%s)", List(parts, ", "))
	}
	e.Class = schema.Text
	return e
}

// Composite joins the parts of a key by colons. A single part stays as it is.
func (q *Query) Composite(key []Expr) Expr {
	if len(key) == 1 {
		return key[0]
	}
	var parts []Expr
	for _, part := range key {
		parts = append(parts, Format("':'"), part)
	}
	return q.Concat(parts[1:]...)
}

// Text returns a value as text.
func (q *Query) Text(e Expr) Expr {
	switch {
	case q.DB.IsPostgres() && e.Class == schema.Binary:
		return Format("encode(%s, 'hex')", e)
	case q.DB.IsPostgres():
		return Format("CAST(%s AS text)", e)
	case e.Class == schema.Binary:
		return Format("lower(hex(%s))", e)
	}
	return e
}

// Number returns a value as a number. PostgreSQL prints money in the format of its locale.
func Number(e Expr) Expr {
	if e.Class == schema.Money {
		return Format("CAST(%s AS numeric)", e)
	}
	return e
}

// ISODay returns a column that CastsToDate in the form 2024-01-31, and any other column as it is.
func (q *Query) ISODay(e Expr) Expr {
	if d := e.Column.Dates; !e.Column.CastsToDate() || d != nil && d.Form == colkind.ISO && !d.Timed {
		return e
	} else if d == nil {
		return Day(e)
	}
	// A blank or a 0 that is written later must not fail the whole query.
	return Format("CASE WHEN char_length(trim(%s)) >= 8 THEN CAST(left(trim(%s), 10) AS date) END", q.Text(e), q.Text(e))
}

// Day returns a value without its time of day. Text and numbers are left to the feeder.
func Day(e Expr) Expr {
	if (e.Class == schema.LocalTime || e.Class == schema.Instant) && (e.Column == nil || e.Column.Dates == nil) {
		return Format("CAST(%s AS date)", e)
	}
	return e
}

// NumbersAround returns the numbers before and after a constant separator in a text.
func (q *Query) NumbersAround(e Expr, separator string) (before, after Expr) {
	if q.DB.IsPostgres() {
		layout := "CAST(nullif(split_part(%s, '" + separator + "', %s), '') AS numeric)"
		return Format(layout, e, Format("1")), Format(layout, e, Format("2"))
	}
	layout := "(0 + substring_index(%s, '" + separator + "', %s))"
	return Format(layout, e, Format("1")), Format(layout, e, Format("-1"))
}
