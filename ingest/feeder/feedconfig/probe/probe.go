// Package probe asks bounded questions about the rows of a database. A probe that a bound has cut
// short reports what it has seen, and nothing about the other rows.
package probe

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// Bounds of what a probe transfers.
const (
	sampleRows = 4096
	maxValues  = 100_000
	valueChars = 300
	headChars  = 40
)

// Prober runs the probes of one command. After an error of the connection, all are inconclusive.
type Prober struct {
	Rows    int           // the most that a probe groups
	Timeout time.Duration // of each probe

	ctx context.Context
	db  *sqldb.Database
	err error
}

// New returns a prober with the default bounds.
func New(ctx context.Context, db *sqldb.Database) *Prober {
	return &Prober{Rows: 2_000_000, Timeout: 10 * time.Second, ctx: ctx, db: db}
}

// Err returns the error that has ended the probes, or nil.
func (p *Prober) Err() error { return p.err }

// run returns the rows of a statement, or why it has failed.
func (p *Prober) run(layout string, args ...any) (rows [][]string, failure string) {
	if p.err == nil {
		rows, p.err = p.db.TextsOf(p.ctx, sqldb.Query{SQL: feedconfig.SkipParts(fmt.Sprintf(layout, args...)), Timeout: p.Timeout})
	}
	if failure = sqldb.StatementFailure(p.err); failure != "" {
		p.err = nil
	} else if p.err != nil {
		failure = p.err.Error()
	}
	return rows, failure
}

func number(cell string) int {
	n, _ := strconv.Atoi(cell) // NULL is 0
	return n
}

// Finding is the result of a search for offending rows.
type Finding struct {
	Found bool
	Doubt string // why finding none shows nothing; "" = it does
}

// RuledOut reports whether there are rows, and none offends.
func (f Finding) RuledOut() bool { return !f.Found && f.Doubt == "" }

const noRows = "it has no rows"

// Failure returns why the server rejects a query; "" = it does not.
func (p *Prober) Failure(q *query.Query) string {
	_, failure := p.run("SELECT * FROM (%s) probe LIMIT 0", q)
	return failure
}

// Nulls searches for a row that lacks a value. It needs no memory, so only time bounds it.
func (p *Prober) Nulls(q *query.Query, e query.Expr) Finding {
	if e.NotNull() {
		return Finding{}
	}
	rows, failure := p.run("SELECT EXISTS (SELECT 1 FROM (%s) probe WHERE c1 IS NULL), EXISTS (%[1]s)", q.Select(e))
	switch {
	case failure != "":
		return Finding{Doubt: failure}
	case number(rows[0][1]) == 0:
		return Finding{Doubt: noRows}
	}
	return Finding{Found: number(rows[0][0]) > 0}
}

// Duplicates searches for two rows that share some values, byte for byte.
func (p *Prober) Duplicates(q *query.Query, identity ...query.Expr) Finding {
	return p.duplicates(q.Select(identity...), identity)
}

// Conflicts is Duplicates for rows that differ in one of the query's outputs.
func (p *Prober) Conflicts(q *query.Query, identity ...query.Expr) Finding {
	columns := slices.Clone(identity)
	for _, o := range q.Outputs {
		columns = append(columns, o.Expr)
	}
	distinct := q.Select(columns...)
	distinct.Distinct = true
	return p.duplicates(distinct, identity)
}

// duplicates groups the rows of a query whose first outputs are the identity.
func (p *Prober) duplicates(selected *query.Query, identity []query.Expr) Finding {
	var names []string
	for i, e := range identity {
		name := fmt.Sprint("c", i+1)
		if e.Class == schema.Text {
			name = p.db.Bytes(name)
		}
		names = append(names, name)
	}
	rows, failure := p.run("SELECT max(n), sum(n) FROM (SELECT count(*) AS n FROM (%s LIMIT %d) probe GROUP BY %s) counted",
		selected, p.Rows+1, strings.Join(names, ", "))
	switch {
	case failure != "":
		return Finding{Doubt: failure}
	case number(rows[0][0]) > 1:
		return Finding{Found: true}
	case number(rows[0][1]) == 0:
		return Finding{Doubt: noRows}
	case number(rows[0][1]) > p.Rows:
		return Finding{Doubt: fmt.Sprintf("only its first %d rows were checked", p.Rows)}
	}
	return Finding{}
}

// IsKey reports whether the rows of a table differ in some columns. It compares as a join does.
func (p *Prober) IsKey(t *schema.Table, columns []*schema.Column) bool {
	q := query.New(p.db, t)
	exprs := q.Base.Columns(columns)
	for i := range exprs {
		exprs[i].Class = schema.Other
	}
	return p.Duplicates(q, exprs...).RuledOut()
}

// Values is the distinct texts of a column, without NULL and "". Long texts are cut.
type Values struct {
	Texts    []string // in order
	Rows     int      // that have these texts
	Complete bool     // no row has another text
	Blank    bool     // a row has "", and not NULL
}

// Values returns the texts of a column.
func (p *Prober) Values(q *query.Query, e query.Expr) (v Values) {
	start := query.Format(fmt.Sprintf("left(%%s, %d)", valueChars), q.Text(e))
	rows, failure := p.run("SELECT min(c1), count(*), count(c1) FROM (%s LIMIT %d) probe GROUP BY %s ORDER BY 1 LIMIT %d",
		q.Select(start), p.Rows+1, p.db.Bytes("c1"), maxValues+1)
	seen := 0
	for _, row := range rows {
		seen += number(row[1])
		if text := strings.TrimSpace(row[0]); text != "" {
			v.Texts = append(v.Texts, text)
			v.Rows += number(row[1])
		} else if number(row[2]) > 0 {
			v.Blank = true
		}
	}
	v.Complete = failure == "" && seen <= p.Rows && len(rows) <= maxValues
	return v
}

// Head returns the texts of each of some columns in the first rows, without NULL and "". Long texts
// are cut.
func (p *Prober) Head(q *query.Query, columns []query.Expr) [][]string {
	if len(columns) == 0 {
		return nil
	}
	var starts []query.Expr
	for _, e := range columns {
		starts = append(starts, query.Format(fmt.Sprintf("left(%%s, %d)", headChars), q.Text(e)))
	}
	rows, _ := p.run("%s LIMIT %d", q.Select(starts...), colkind.SampleRows)
	texts := make([][]string, len(columns))
	for _, row := range rows {
		for i, text := range row {
			if text != "" {
				texts[i] = append(texts[i], text)
			}
		}
	}
	return texts
}

// Dates returns some pairs of a subject and a date. Rows in the order of arrival may all have one
// date, so the first subject's rows are among them.
func (p *Prober) Dates(q *query.Query, subject, date query.Expr) [][]string {
	pairs := q.Select(subject, date)
	one, _ := p.run("SELECT * FROM (%s) probe WHERE c1 = (SELECT c1 FROM (%[1]s) head LIMIT 1) LIMIT %d", pairs, sampleRows)
	first, _ := p.run("%s LIMIT %d", pairs, sampleRows)
	return append(one, first...)
}

// Present returns some expressions from the first rows in which none of them is NULL.
func (p *Prober) Present(q *query.Query, exprs ...query.Expr) [][]string {
	present := q.Select(exprs...)
	for _, e := range exprs {
		present.Where = append(present.Where, query.Format("%s IS NOT NULL", e))
	}
	rows, _ := p.run("%s LIMIT %d", present, sampleRows)
	return rows
}

// Query returns the rows of a statement that limits their number, or why it has failed.
func (p *Prober) Query(sql string) (rows [][]string, failure string) { return p.run("%s", sql) }

// Matches counts the distinct values in the first rows of a link, and those that its target has.
func (p *Prober) Matches(l *schema.Link) (matched, seen int) {
	own, target := query.New(p.db, l.From), query.New(p.db, l.To)
	var equal []string
	for i, c := range l.Columns {
		own.Where = append(own.Where, query.Format("%s IS NOT NULL", own.Base.Column(c)))
		equal = append(equal, fmt.Sprintf("own.c%d = target.c%[1]d", i+1))
	}
	rows, failure := p.run("SELECT count(target.c1), count(*) FROM (SELECT DISTINCT * FROM (%s LIMIT %d) probe) own LEFT JOIN (%s) target ON %s",
		own.Select(own.Base.Columns(l.Columns)...), p.Rows, target.Select(target.Base.Columns(l.Targets)...), strings.Join(equal, " AND "))
	if failure != "" {
		return 0, 0
	}
	return number(rows[0][0]), number(rows[0][1])
}
