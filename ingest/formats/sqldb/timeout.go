package sqldb

import (
	"errors"
	"fmt"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
)

// The server enforces Query.Timeout, since a query can outlive a connection that the client closes.

func (q *Query) postgresTimeout() []string {
	if q.Timeout == 0 {
		return nil
	}
	return []string{fmt.Sprint("SET LOCAL statement_timeout = ", q.Timeout.Milliseconds())}
}

func (q *Query) mysqlTimeout() []string {
	if q.Timeout == 0 {
		return nil
	}
	return []string{fmt.Sprintf("SET /*!50708 max_execution_time = %d, */ /*M! max_statement_time = %.3f, */ lock_wait_timeout = %d",
		q.Timeout.Milliseconds(), q.Timeout.Seconds(), int(q.Timeout.Seconds())+1)}
}

// StatementFailure returns the server's message if a statement has failed, as by a timeout or for
// lack of a privilege. It returns "" for an error of the connection.
func StatementFailure(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && e.SeverityUnlocalized == "ERROR" {
		return e.Message
	}
	if e, ok := errors.AsType[*mysql.MySQLError](err); ok {
		const tooManyConnections, accessDenied, shutdown, userConnections, limitReached = 1040, 1045, 1053, 1203, 1226
		switch e.Number {
		case tooManyConnections, accessDenied, shutdown, userConnections, limitReached:
		default:
			return e.Message
		}
	}
	return ""
}
