package sqldb

import (
	"context"
	"errors"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
)

// Reach returns nil if the server responds to a new connection. A rejection, such as for too many
// connections, is a response. Reach runs no query, which a busy pooler would delay.
func (d *Database) Reach(ctx context.Context) error {
	if !d.postgres {
		return d.reachMySQL(ctx)
	}
	conn, err := d.Connect(ctx, false)
	if err == nil {
		_ = conn.Close(ctx) // nothing is pending
	}
	if _, responded := errors.AsType[*pgconn.PgError](err); responded {
		return nil
	}
	return err
}

func (d *Database) reachMySQL(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout) // the driver does not limit the handshake
	defer cancel()
	conn, err := d.connectMySQL(ctx)
	if err == nil {
		_ = conn.Close() // nothing is pending
	}
	if _, responded := errors.AsType[*mysql.MySQLError](err); responded {
		return nil
	}
	return err
}
