// Package sqlsource implements source.Source for PostgreSQL, and for MySQL and MariaDB.
package sqlsource

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

type server struct {
	db *sqldb.Database
	dialect
	channels      channelReader
	subscriptions subscriptionReader
}

// New returns the source of a database. It opens no connection.
func New(db *sqldb.Database) source.Source {
	if db.IsPostgres() {
		return &server{db: db, dialect: postgres}
	}
	return &server{db: db, dialect: mysql}
}

// Read implements source.Source.
func (s *server) Read(ctx context.Context, r source.Relation, q source.Query) (*sqldb.Rows, error) {
	sql, err := s.statement(r, q)
	if err != nil {
		return nil, err
	}
	rows, err := s.db.Read(ctx, sqldb.Query{SQL: sql, Snapshot: q.Snapshot, Unfiltered: q.Unfiltered})
	if sqldb.IsRowSecurity(err) {
		return nil, fmt.Errorf("%w; replication sends all rows, so give the feed's user the role attribute BYPASSRLS, "+
			"or poll the visible rows instead (-poll 30s)", err)
	}
	return rows, err
}

// Sums implements source.Source.
func (s *server) Sums(ctx context.Context, r source.Relation, of source.Checksum) (map[string]sqldb.Sum, error) {
	c, err := s.checksummer(r, of)
	if err != nil {
		return nil, err
	}
	if len(of.Keys) > 0 {
		return c.Groups(ctx)
	}
	total, err := c.Total(ctx)
	if total.Rows == 0 {
		return map[string]sqldb.Sum{}, err
	}
	return map[string]sqldb.Sum{"": total}, err
}

// Summarize implements source.Source. An index of the column has all that its aggregates need.
func (s *server) Summarize(ctx context.Context, r source.Relation, m source.Mark) (source.Summary, error) {
	all, err := s.selectAll(r)
	if err != nil {
		return source.Summary{}, err
	}
	name, sum := s.db.Quote(m.Column.Name), s.sumOfTimes
	if m.Column.Kind == sqldb.Decimal {
		sum = sumOfNumbers
	}
	rows, err := s.db.Texts(ctx, selectFrom("max("+name+"), count(*), "+fmt.Sprintf(sum, name), all)+" WHERE "+s.recent(&m))
	if err != nil {
		return source.Summary{}, err
	}
	return source.Summary{Newest: rows[0][0], Digest: fmt.Sprint(rows)}, nil
}

// CountFilled implements source.Source.
func (s *server) CountFilled(ctx context.Context, r source.Relation, f source.Filled) (int64, error) {
	all, err := s.selectAll(r)
	if err != nil {
		return 0, err
	}
	sql := "SELECT count(*) FROM (" + selectFrom("1 AS one", all) + s.filled(f) + ") AS filled"
	rows, err := s.db.TextsOf(ctx, sqldb.Query{SQL: sql, Unfiltered: f.Unfiltered})
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(rows[0][0], 10, 64)
}

// Equality implements source.Source.
func (s *server) Equality(ctx context.Context, r source.Relation, c sqldb.Column) (sqldb.Equality, error) {
	all, err := s.selectAll(r)
	if err != nil {
		return 0, err
	}
	return s.db.EqualityOf(ctx, all, c)
}

// Clock implements source.Source.
func (s *server) Clock(ctx context.Context) (*source.Clock, error) {
	var seconds []int64
	for _, sql := range s.clock {
		rows, err := s.db.Texts(ctx, sql)
		if err != nil && !sqldb.IsRejection(err) {
			return nil, err
		}
		for _, text := range slices.Concat(rows...) {
			if v, err := strconv.ParseFloat(text, 64); err == nil {
				seconds = append(seconds, int64(v))
			}
		}
	}
	if len(seconds) != 3 {
		return nil, nil
	}
	return &source.Clock{Now: seconds[0], Offset: seconds[1], Uptime: seconds[2]}, nil
}

// Reach implements source.Source.
func (s *server) Reach(ctx context.Context) error { return s.db.Reach(ctx) }

// Ping implements source.Source.
func (s *server) Ping(ctx context.Context) error {
	_, err := s.db.Texts(ctx, "SELECT 1")
	return err
}
