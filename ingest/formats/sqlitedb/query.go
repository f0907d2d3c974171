package sqlitedb

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

// ErrQuery says that a query is not one that reads rows of the database.
var ErrQuery = errors.New("bad query")

// Table is a dataset.Table over the rows that a query returns. Its lines are their numbers.
type Table struct {
	db      *handle
	rows    *sql.Rows
	names   []string // nil = they were returned
	isTime  []bool   // per column: it is declared as a date or time
	row     atomic.Int64
	scanned []any
	targets []any // pointers to scanned
	fields  [][]byte
	types   []cells.Type
}

// Query begins to read what a query returns. The context ends the whole read.
func Query(ctx context.Context, path, query string) (*Table, error) {
	if err := checkFile(path); err != nil {
		return nil, err
	}
	db, err := openDatabase(path)
	if err != nil {
		return nil, err
	}
	t := &Table{db: db}
	if t.rows, err = db.QueryContext(ctx, query); err != nil {
		return nil, errors.Join(fmt.Errorf("%w: %w", ErrQuery, err), db.Close())
	}
	if t.names, err = t.rows.Columns(); err != nil || len(t.names) == 0 {
		return nil, errors.Join(fmt.Errorf("%w: it returns no columns", ErrQuery), err, t.Close())
	}
	if t.isTime, err = declaredTimes(t.rows); err != nil {
		return nil, errors.Join(err, t.Close())
	}
	if slices.Contains(t.isTime, true) {
		if err = t.rows.Close(); err == nil {
			t.rows, err = queryUndeclared(ctx, db.DB, query, len(t.names))
		}
		if err != nil {
			return nil, errors.Join(fmt.Errorf("%w: a query of date columns must be a single SELECT: %w", ErrQuery, err), db.Close())
		}
	}
	t.scanned, t.types, t.fields = make([]any, len(t.names)), make([]cells.Type, len(t.names)), make([][]byte, len(t.names))
	for i := range t.scanned {
		t.targets = append(t.targets, &t.scanned[i])
	}
	return t, nil
}

// Close closes the database.
func (t *Table) Close() error { return errors.Join(t.rows.Close(), t.db.Close()) }

// Progress counts rows; how many there are is not known.
func (t *Table) Progress() (done, total int64) { return t.row.Load(), 0 }

// Next returns the names of the columns first, and then the rows.
func (t *Table) Next(row *dataset.Row) error {
	row.Fields, row.Types, row.Line = t.fields, t.types, t.row.Load()
	if t.names != nil {
		for i, name := range t.names {
			t.fields[i] = []byte(name)
		}
		t.names = nil
		return nil
	}
	if !t.rows.Next() {
		if err := t.db.verify(); err != nil {
			return err
		}
		if err := t.rows.Err(); err != nil {
			return fmt.Errorf("%w: %w", ErrQuery, err)
		}
		return io.EOF
	}
	if err := t.rows.Scan(t.targets...); err != nil {
		return fmt.Errorf("%w: %w", ErrQuery, err)
	}
	row.Line = t.row.Add(1)
	for i, v := range t.scanned {
		t.fields[i], t.types[i] = appendCell(t.fields[i][:0], v, t.isTime[i])
	}
	return nil
}

// appendCell appends a value and returns its type; isTime is the declared type of its column.
func appendCell(dst []byte, value any, isTime bool) ([]byte, cells.Type) {
	switch v := value.(type) {
	case int64:
		return appendValue(dst, v), cells.Number
	case float64:
		return cells.AppendFloat(dst, v, 64)
	case string:
		if isTime {
			return appendTime(dst, v)
		}
	}
	return appendValue(dst, value), cells.Text
}

// tables returns the names of the tables of the database.
func (s *Source) tables(ctx context.Context) string {
	var names []string
	rows, err := s.db.QueryContext(ctx, "SELECT name FROM sqlite_schema WHERE type IN ('table', 'view') AND name NOT LIKE 'sqlite_%' LIMIT 8")
	if err != nil {
		return "TABLE"
	}
	defer rows.Close()
	for rows.Next() {
		var name string
		if rows.Scan(&name) == nil {
			names = append(names, name)
		}
	}
	if rows.Err() != nil || len(names) == 0 {
		return "TABLE"
	}
	return strings.Join(names, " | ")
}
