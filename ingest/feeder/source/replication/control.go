package replication

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// controlTimeout limits a statement on the control connection, and the silence of a stream.
const controlTimeout = time.Minute

// control is an ordinary connection to PostgreSQL. It may lead through a pooler, so it relies on no
// state of the session. It is safe for concurrent use.
type control struct {
	mutex    sync.Mutex
	conn     *pgconn.PgConn
	settings []string // the statements that precede each query in its transaction

	visible atomic.Uint32 // the last transaction that awaitVisible has found visible
}

// stayConnected exempts the session from idle_session_timeout, which has no effect within a
// transaction. It does nothing behind a pooler, which announces a process ID ($1) of its own.
const stayConnected = `
SELECT set_config('idle_session_timeout', '0', false)
WHERE pg_backend_pid() = $1::bigint AND current_setting('idle_session_timeout', true) IS NOT NULL`

func connectControl(ctx context.Context, db *sqldb.Database) (*control, error) {
	conn, err := db.Connect(ctx, false)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", db, err)
	}
	c := &control{conn: conn, settings: sqldb.TransactionSettings()}
	if _, err := c.query(ctx, stayConnected, fmt.Sprint(conn.PID())); err != nil {
		closeConn(conn)
		return nil, fmt.Errorf("%s: %w", db, err)
	}
	return c, nil
}

func (c *control) close() { closeConn(c.conn) }

func closeConn(conn *pgconn.PgConn) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = conn.Close(ctx) // nothing is pending
}

// query runs a statement and returns its rows. NULL is "". An error ends an open transaction.
func (c *control) query(ctx context.Context, sql string, args ...string) (rows [][]string, err error) {
	return c.queryAfter(ctx, nil, sql, args...)
}

// queryAfter is query with further settings for its transaction.
func (c *control) queryAfter(ctx context.Context, settings []string, sql string, args ...string) (rows [][]string, err error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	ctx, cancel := context.WithTimeout(ctx, controlTimeout)
	defer cancel()
	var values [][]byte
	for _, arg := range args {
		values = append(values, append([]byte{}, arg...))
	}
	var batch pgconn.Batch // one transaction
	for _, setting := range slices.Concat(c.settings, settings) {
		batch.ExecParams(setting, nil, nil, nil, nil)
	}
	batch.ExecParams(sql, values, nil, nil, nil)
	results, err := c.conn.ExecBatch(ctx, &batch).ReadAll()
	if err != nil {
		if c.conn.TxStatus() == 'E' {
			err = errors.Join(err, c.conn.Exec(ctx, "ROLLBACK").Close())
		}
		return nil, err
	}
	for _, values := range results[len(results)-1].Rows {
		row := make([]string, len(values))
		for i, v := range values {
			row[i] = string(v)
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// hasState reports whether an error is PostgreSQL's, with this SQLSTATE.
func hasState(err error, state string) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && e.Code == state
}

// Values of SQLSTATE.
const (
	undefinedObject       = "42704"
	insufficientPrivilege = "42501"
	lockNotAvailable      = "55P03"
	objectInUse           = "55006"
)

// currentValues reads some columns of a row that is given by the values of others. It returns nil
// if the row is gone.
func (c *control) currentValues(ctx context.Context, db *sqldb.Database, table string, columns, keys []string, values [][]byte) ([]string, error) {
	var selected, conditions, args []string
	for _, name := range columns {
		selected = append(selected, db.Quote(name))
	}
	conditions = append(conditions, "true")
	for i, name := range keys {
		if values[i] == nil {
			conditions = append(conditions, db.Quote(name)+" IS NULL")
		} else {
			args = append(args, string(values[i]))
			conditions = append(conditions, db.Quote(name)+" = $"+strconv.Itoa(len(args)))
		}
	}
	rows, err := c.query(ctx, "SELECT "+strings.Join(selected, ", ")+" FROM "+table+" WHERE "+strings.Join(conditions, " AND ")+" LIMIT 1", args...)
	if len(rows) == 0 {
		return nil, err
	}
	return rows[0], err
}
