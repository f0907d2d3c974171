// Package query writes readable SELECT statements that follow foreign keys, and proves from keys
// that their rows are unique.
package query

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// Query is a SELECT statement. A join that no expression reads is left out of its text.
type Query struct {
	DB       *sqldb.Database
	Base     *Source
	Outputs  []Output
	Where    []Expr
	GroupBy  []Expr
	Distinct bool   // equal rows count once; Select leaves that out
	Union    *Query // further rows, which Select leaves out; nil = none

	sources []*Source // each follows its parent
}

// Output is a column of the result.
type Output struct {
	Name string
	Expr
}

// Source is one use of a table in a query.
type Source struct {
	Table    *schema.Table
	Alias    string
	Optional bool     // it is a LEFT JOIN
	On       []Expr   // further conditions of its join
	Holds    []string // the conditions of partial indexes that its selected rows meet

	db     *sqldb.Database
	parent *Source
	equal  [][2]Expr // a column of its own, and one of the parent
}

// New returns a query of a table, without outputs.
func New(db *sqldb.Database, t *schema.Table) *Query {
	q := &Query{DB: db}
	q.Base = q.Use(t)
	return q
}

var notLetters = regexp.MustCompile(`[^a-z]`)

// shortKeywords are the reserved words of three letters.
const shortKeywords = "add all and any asc dec div end for get int key mod not out row set sql ssl use xor"

// Use gives a table an alias of its own, such as for a subquery.
func (q *Query) Use(t *schema.Table) *Source {
	letters := notLetters.ReplaceAllString(strings.ToLower(t.Bare), "") + "tbl"
	s := &Source{Table: t, Alias: letters[:1], db: q.DB}
	taken := func(other *Source) bool { return other.Alias == s.Alias }
	if slices.ContainsFunc(q.sources, taken) && !strings.Contains(shortKeywords, letters[:3]) {
		s.Alias = letters[:3]
	}
	for n := 2; slices.ContainsFunc(q.sources, taken); n++ {
		s.Alias = fmt.Sprint(letters[:1], n)
	}
	q.sources = append(q.sources, s)
	return s
}

// Follow joins the table to which a link of a source leads. It keeps every row.
func (q *Query) Follow(from *Source, l *schema.Link) *Source {
	s := q.Join(l.To, l.Targets, from.Columns(l.Columns))
	s.Optional = from.Optional || !l.Required()
	return s
}

// Join adds the rows of a table in which some columns equal those of one source.
func (q *Query) Join(t *schema.Table, columns []*schema.Column, others []Expr) *Source {
	s := q.Use(t)
	s.parent = others[0].Source
	for i, c := range columns {
		s.equal = append(s.equal, [2]Expr{s.Column(c), others[i]})
	}
	return s
}

// Select returns a query of the same rows with the outputs c1, c2 and so on.
func (q *Query) Select(exprs ...Expr) *Query {
	other := &Query{DB: q.DB, Base: q.Base, Where: slices.Clone(q.Where), sources: slices.Clone(q.sources)}
	for i, e := range exprs {
		other.Outputs = append(other.Outputs, Output{fmt.Sprint("c", i+1), e})
	}
	return other
}

// reads returns what the outputs and the conditions read.
func (q *Query) reads() []read {
	reads := List(q.Where, "").reads
	for _, o := range q.Outputs {
		reads = append(reads, o.reads...)
	}
	return reads
}

// Sources returns the base, and the joins that the query reads.
func (q *Query) Sources() []*Source {
	needed := map[*Source]bool{}
	for _, r := range q.reads() {
		for s := r.source; s.parent != nil; s = s.parent {
			needed[s] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(q.sources), func(s *Source) bool { return s != q.Base && !needed[s] })
}

// ColumnsRead returns the columns in the outputs, the conditions and the joins. Some may repeat.
func (q *Query) ColumnsRead() (columns []*schema.Column) {
	reads := q.reads()
	for _, s := range q.Sources() {
		reads = append(reads, List(s.On, "").reads...)
		for _, pair := range s.equal {
			reads = append(reads, List(pair[:], "").reads...)
		}
	}
	for _, r := range reads {
		columns = append(columns, r.column)
	}
	return columns
}

// lineWidth is the width at which the list of outputs wraps.
const lineWidth = 110

// String returns the statement, with a line for each clause.
func (q *Query) String() string {
	lines := []string{"SELECT"}
	if q.Distinct {
		lines[0] += " DISTINCT"
	}
	for i, o := range q.Outputs {
		text := " " + o.SQL
		if o.Name != "" && (o.Column == nil || o.Column.Name != o.Name || o.Column.Blanks() != nil) {
			text += " AS " + schema.AfterAs(q.DB, o.Name)
		}
		if i+1 < len(q.Outputs) {
			text += ","
		}
		if i > 0 && len(lines[len(lines)-1])+len(text) > lineWidth {
			lines = append(lines, "")
		}
		lines[len(lines)-1] += text
	}
	for _, s := range q.Sources() {
		lines = append(lines, s.clause())
	}
	if len(q.Where) > 0 {
		lines = append(lines, "WHERE "+List(q.Where, "\n AND ").SQL)
	}
	if len(q.GroupBy) > 0 {
		lines = append(lines, "GROUP BY "+List(q.GroupBy, ", ").SQL)
	}
	if q.Union != nil {
		lines = append(lines, "UNION ALL", q.Union.String())
	}
	return strings.Join(lines, "\n")
}

func (s *Source) clause() string {
	table := s.Table.SQL + " " + s.Alias
	if s.parent == nil {
		return "FROM " + table
	}
	var conditions []Expr
	for _, pair := range s.equal {
		conditions = append(conditions, Format("%s = %s", pair[0], pair[1]))
	}
	join := "JOIN " + table + " ON " + List(append(conditions, s.On...), " AND ").SQL
	if s.Optional {
		return "LEFT " + join
	}
	return join
}
