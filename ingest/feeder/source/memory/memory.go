// Package memory implements source.Source for tests. Its tables are in memory, and it works in
// simulated time. It has no SQL, and so no queries of users, and its watermarks are integers.
package memory

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// Database is a set of tables. It is safe for concurrent use.
type Database struct {
	// Replica is the state of the database as a replica; nil = it is a primary.
	Replica atomic.Pointer[source.Replica]

	started time.Time
	mutex   sync.Mutex
	tables  map[string]table
}

// New returns a database without tables.
func New() *Database { return &Database{started: time.Now(), tables: map[string]table{}} }

// Set creates or replaces a table at once. Cells are as a server prints them, and "" is NULL. The
// caller must not change the rows afterwards.
func (d *Database) Set(name string, columns []sqldb.Column, rows [][]string) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.tables[name] = table{columns, rows}
}

// Connect returns the database as a source. route is called while each response is on its way, and
// may delay it or fail it.
func (d *Database) Connect(route func(context.Context) error) source.Source {
	return &connection{d, route}
}

type connection struct {
	db    *Database
	route func(context.Context) error
}

// snapshot returns a copy of a relation as it is at the call.
func (c *connection) snapshot(ctx context.Context, r source.Relation) (table, error) {
	c.db.mutex.Lock()
	t, exists := c.db.tables[r.Table]
	c.db.mutex.Unlock()
	if err := c.route(ctx); err != nil {
		return table{}, err
	}
	if !exists || r.Query != "" {
		return table{}, fmt.Errorf("there is no table %q", cmp.Or(r.Query, r.Table))
	}
	return t.project(r.Columns)
}

// Read implements source.Source.
func (c *connection) Read(ctx context.Context, r source.Relation, q source.Query) (*sqldb.Rows, error) {
	t, err := c.snapshot(ctx, r)
	switch {
	case err != nil:
		return nil, err
	case q.NoRows:
		t.rows = nil
	case q.Filter != nil:
		t.filter(q.Filter)
	case q.Mark != nil:
		t.keepMarked(q.Mark)
	case q.Tally != nil:
		t.tally(q.Tally)
	}
	slices.SortStableFunc(t.rows, func(a, b []string) int { return strings.Compare(t.text(a, q.Adjacent), t.text(b, q.Adjacent)) })
	return sqldb.Replay(t.columns, len(t.rows), func(i int) []string { return t.rows[i] }), nil
}

// Sums implements source.Source.
func (c *connection) Sums(ctx context.Context, r source.Relation, of source.Checksum) (map[string]sqldb.Sum, error) {
	t, err := c.snapshot(ctx, r)
	sums := map[string]sqldb.Sum{}
	for _, row := range t.rows {
		group := t.text(row, of.Keys)
		sums[group] = sums[group].Plus(sqldb.Sum{Rows: 1, Hash: t.hash(row, of)})
	}
	return sums, err
}

// Summarize implements source.Source.
func (c *connection) Summarize(ctx context.Context, r source.Relation, m source.Mark) (s source.Summary, _ error) {
	t, err := c.snapshot(ctx, r)
	t.keepMarked(&m)
	for _, row := range t.rows {
		if mark := row[t.field(m.Column.Name)]; mark != "" {
			s = source.Summary{Newest: mark, Digest: s.Digest + " " + mark}
		}
	}
	return s, err
}

// CountFilled implements source.Source.
func (c *connection) CountFilled(ctx context.Context, r source.Relation, f source.Filled) (int64, error) {
	t, err := c.snapshot(ctx, r)
	t.keep(func(row []string) bool {
		return f.Columns == nil || slices.ContainsFunc(f.Columns, func(name string) bool { return row[t.field(name)] != "" })
	})
	filled := len(t.rows)
	if f.Except != nil {
		t.keepMarked(f.Except)
		filled -= len(t.rows)
	}
	return int64(filled), err
}

// Equality implements source.Source. Only equal bytes are equal values.
func (c *connection) Equality(ctx context.Context, _ source.Relation, _ sqldb.Column) (sqldb.Equality, error) {
	return 0, c.route(ctx)
}

// Clock implements source.Source.
func (c *connection) Clock(ctx context.Context) (*source.Clock, error) {
	return &source.Clock{Now: time.Now().Unix(), Uptime: int64(time.Since(c.db.started).Seconds())}, c.route(ctx)
}

// Transactions implements source.Source. All changes are committed at once.
func (c *connection) Transactions(context.Context) (source.Transactions, error) {
	return source.Transactions{}, nil
}

// Replica implements source.Source.
func (c *connection) Replica(ctx context.Context, _ ...source.Relation) (*source.Replica, error) {
	return c.db.Replica.Load(), c.route(ctx)
}

// Reach implements source.Source.
func (c *connection) Reach(ctx context.Context) error { return c.route(ctx) }

// Ping implements source.Source.
func (c *connection) Ping(ctx context.Context) error { return c.route(ctx) }
