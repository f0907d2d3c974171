package dbtest

import (
	"context"
	"sync"

	"github.com/jackc/pgx/v5/pgconn"
)

// Poll is Try for a query that changes nothing, and that a test repeats while it waits. On
// PostgreSQL it keeps its connection, since a new connection costs the server a process.
func (d *Database) Poll(sql string) ([][]string, error) {
	if d.poller == nil {
		return d.query(sql)
	}
	return d.poller.query(d.t.Context(), d.URL, sql)
}

// poller is a connection to PostgreSQL that is opened when it is needed.
type poller struct {
	mu   sync.Mutex
	conn *pgconn.PgConn
}

func (p *poller) query(ctx context.Context, url, sql string) (rows [][]string, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.conn != nil {
		if rows, err = postgresRows(ctx, p.conn, sql); !p.conn.IsClosed() { // the server may have restarted
			return rows, err
		}
	}
	if p.conn, err = pgconn.Connect(ctx, url+"?sslmode=disable"); err != nil {
		return nil, err
	}
	return postgresRows(ctx, p.conn, sql)
}

func (p *poller) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.conn != nil {
		_ = p.conn.Close(context.Background()) // the test may have stopped its server
	}
}
