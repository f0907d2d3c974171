package sqldb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// postgresKinds are the kinds of types by OID; others are arrays or text. A domain has its base
// type's OID.
var postgresKinds = map[uint32]Kind{
	16: Boolean, 20: Decimal, 21: Decimal, 23: Decimal, 26: Decimal, 1700: Decimal, 700: Float32, 701: Float64,
	1082: Local, 1114: Local, 1184: Instant, 25: Text, 1043: Text, 114: JSON, 3802: JSON,
}

// settings returns the statements that fix how values are printed, whatever the defaults of the
// user are, and that lift the time limits, which are meant for an application's short queries.
func settings(local bool) []string {
	return []string{
		fmt.Sprintf("SELECT set_config('statement_timeout', '0', %t)", local),
		fmt.Sprintf("SELECT set_config('client_encoding', 'UTF8', %t), set_config('DateStyle', 'ISO', %[1]t), "+
			"set_config('extra_float_digits', '3', %[1]t), set_config('standard_conforming_strings', 'on', %[1]t)", local),
		fmt.Sprintf("SELECT set_config(name, '0', %t) FROM unnest("+
			"'{lock_timeout,transaction_timeout,idle_in_transaction_session_timeout,idle_session_timeout}'::text[]) name "+
			"WHERE current_setting(name, true) <> '0'", local),
	}
}

// TransactionSettings returns the statements with which each transaction on PostgreSQL starts.
// Their effect ends with the transaction, because a pooler hands the session to its next client.
func TransactionSettings() []string { return settings(true) }

// SessionSettings returns the same settings for a whole session. They are only for a connection
// that has answered a replication command, which no pooler shares.
func SessionSettings() string { return strings.Join(settings(false), "; ") }

// Connect opens a connection to PostgreSQL, optionally for logical replication. What the URL omits
// comes from libpq's environment variables, ~/.pgpass and the service file. The caller applies
// TransactionSettings or SessionSettings.
func (d *Database) Connect(ctx context.Context, replication bool) (*pgconn.PgConn, error) {
	config, err := pgconn.ParseConfig(d.url)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrURL, err)
	}
	config.Password = cmp.Or(d.password, config.Password)
	config.ConnectTimeout = cmp.Or(config.ConnectTimeout, connectTimeout)
	config.RuntimeParams["application_name"] = cmp.Or(config.RuntimeParams["application_name"], "kamaitachi")
	if replication {
		config.RuntimeParams["replication"] = "database"
	}
	conn, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return nil, loginError(err)
	}
	return conn, nil
}

// loginError reduces the driver's list of attempts to the server's rejection, if there is one.
func loginError(err error) error {
	const invalidPassword = "28P01"
	rejected, ok := errors.AsType[*pgconn.PgError](err)
	switch {
	case !ok:
		return err
	case rejected.Code == invalidPassword:
		return fmt.Errorf("%w; set the password in PGPASSWORD or ~/.pgpass", rejected)
	}
	return rejected
}

// Literal returns text as a string constant of PostgreSQL.
func Literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

func (d *Database) readPostgres(ctx context.Context, q Query) (*Rows, error) {
	conn, err := d.Connect(ctx, false)
	if err != nil {
		return nil, err
	}
	ctx, c := newConnection(ctx)
	c.commit = func() error { return conn.Exec(ctx, "COMMIT").Close() } // after an error, it rolls back
	c.hangUp = func() { _ = conn.Close(context.WithoutCancel(ctx)) }
	r := &Rows{fetch: c.fetch, close: c.close}
	if err = conn.Exec(ctx, q.begin()).Close(); err == nil {
		r.Columns, err = postgresColumns(ctx, conn, q.SQL)
	}
	if err != nil {
		return nil, errors.Join(err, r.Close())
	}
	result := conn.ExecParams(ctx, q.SQL, nil, nil, nil, nil)
	if len(result.FieldDescriptions()) != len(r.Columns) {
		_, err := result.Close()
		return nil, errors.Join(cmp.Or(err, errors.New("the columns changed while the query started")), r.Close())
	}
	c.next = func() ([][]byte, error) {
		if result.NextRow() {
			return result.Values(), nil
		}
		_, err := result.Close()
		return nil, cmp.Or(err, io.EOF)
	}
	return r, nil
}

// begin returns the statements that start the query's transaction. A table that was truncated or
// rewritten looks empty to an older snapshot, and only READ COMMITTED takes the snapshot after the
// query has its locks. A caller that passes a snapshot must check for that.
func (q *Query) begin() string {
	sql := "BEGIN ISOLATION LEVEL READ COMMITTED READ ONLY"
	if q.Snapshot != "" {
		sql = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET TRANSACTION SNAPSHOT " + Literal(q.Snapshot)
	}
	if q.Unfiltered {
		sql += "; SET LOCAL row_security = off"
	}
	return sql + "; " + strings.Join(append(TransactionSettings(), q.postgresTimeout()...), "; ")
}

// postgresColumns describes a query. That locks its tables, so the columns stay as they are.
func postgresColumns(ctx context.Context, conn *pgconn.PgConn, sql string) (columns []Column, err error) {
	statement, err := conn.Prepare(ctx, "", sql, nil)
	if err != nil || len(statement.Fields) == 0 {
		return nil, cmp.Or(err, errNoColumns)
	}
	kinds := maps.Clone(postgresKinds)
	for _, f := range statement.Fields {
		if _, known := kinds[f.DataTypeOID]; !known {
			array := conn.ExecParams(ctx, fmt.Sprint("SELECT 1 FROM pg_type WHERE typarray = ", f.DataTypeOID), nil, nil, nil, nil).Read()
			if array.Err != nil {
				return nil, array.Err
			}
			if kinds[f.DataTypeOID] = Text; len(array.Rows) > 0 {
				kinds[f.DataTypeOID] = List
			}
		}
		columns = append(columns, Column{Name: f.Name, Kind: kinds[f.DataTypeOID]})
	}
	return columns, nil
}

// rejectionClasses are the classes of SQLSTATE that blame the request: unsupported feature, bad
// data, a write in a read-only transaction, login, unknown database or schema, syntax or access.
var rejectionClasses = []string{"0A", "21", "22", "25006", "28", "3D", "3F", "42"}

func rejects(state string) bool {
	return slices.ContainsFunc(rejectionClasses, func(class string) bool { return strings.HasPrefix(state, class) })
}

func postgresRejects(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && rejects(e.Code)
}
