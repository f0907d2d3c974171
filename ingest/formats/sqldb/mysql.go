package sqldb

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"database/sql/driver"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/go-sql-driver/mysql"
	"gopkg.in/ini.v1"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

// mysqlConfig reads the URL. As with the mysql client, ~/.my.cnf and MYSQL_PWD supply what it
// omits.
func (d *Database) mysqlConfig() (*mysql.Config, error) {
	u, err := url.Parse(d.url)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrURL, err)
	}
	options, err := clientOptions()
	if err != nil {
		return nil, err
	}
	c := mysql.NewConfig()
	c.User, c.Passwd = cmp.Or(u.User.Username(), options["user"]), cmp.Or(d.password, options["password"], os.Getenv("MYSQL_PWD"))
	c.Net, c.Addr = "tcp", net.JoinHostPort(cmp.Or(u.Hostname(), "localhost"), cmp.Or(u.Port(), "3306"))
	c.DBName, c.Timeout, c.TLSConfig, c.Logger = strings.TrimPrefix(u.Path, "/"), connectTimeout, "preferred", &mysql.NopLogger{}
	for key, values := range u.Query() {
		switch value := values[0]; {
		case key == "socket":
			c.Net, c.Addr = "unix", value
		case key == "tls" && slices.Contains([]string{"true", "false", "skip-verify", "preferred"}, value):
			c.TLSConfig = value
		case key == "ca":
		default:
			return nil, fmt.Errorf("%w: parameter %s: expected socket=PATH, ca=PATH or tls=true|false|skip-verify|preferred", ErrURL, key)
		}
	}
	if u.Query().Has("ca") {
		if mode := u.Query().Get("tls"); mode != "" && mode != "true" {
			return nil, fmt.Errorf("%w: ca verifies the server, which contradicts tls=%s", ErrURL, mode)
		}
		c.TLSConfig = ""
		c.TLS, err = trusting(u.Query().Get("ca"), cmp.Or(u.Hostname(), "localhost"))
	}
	return c, err
}

// trusting returns the TLS settings for a host whose certificate an authority in a file has signed.
func trusting(path, host string) (*tls.Config, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("%w: parameter ca: %w", ErrURL, err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%w: parameter ca: %s has no certificate in PEM format", ErrURL, path)
	}
	return &tls.Config{RootCAs: roots, ServerName: host, MinVersion: tls.VersionTLS12}, nil
}

// clientOptions returns the section [client] of ~/.my.cnf, if there is one.
func clientOptions() (map[string]string, error) {
	home, err := os.UserHomeDir()
	if err != nil {
		return nil, nil //nolint:nilerr // a user without a home has no such file
	}
	path := filepath.Join(home, ".my.cnf")
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	file, err := ini.LoadSources(ini.LoadOptions{AllowBooleanKeys: true, IgnoreContinuation: true, SpaceBeforeInlineComment: true,
		KeyValueDelimiters: "="}, text)
	if err != nil {
		return nil, fmt.Errorf("%w: %s is malformed", ErrURL, path) // the parser's error may quote the password
	}
	return file.Section("client").KeysHash(), nil
}

func (d *Database) connectMySQL(ctx context.Context) (driver.Conn, error) {
	config, err := d.mysqlConfig()
	if err != nil {
		return nil, err
	}
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrURL, err)
	}
	conn, err := connector.Connect(ctx)
	if e, ok := errors.AsType[*mysql.MySQLError](err); ok && string(e.SQLState[:]) == "28000" {
		return nil, fmt.Errorf("%w; set the password in MYSQL_PWD or ~/.my.cnf", err)
	}
	return conn, err
}

func (d *Database) readMySQL(ctx context.Context, q Query) (*Rows, error) {
	conn, err := d.connectMySQL(ctx)
	if err != nil {
		return nil, err
	}
	ctx, c := newConnection(ctx)
	var result driver.Rows
	c.commit = func() error {
		if result != nil {
			if err := result.Close(); err != nil { // until then, the driver accepts no statement
				return err
			}
		}
		_, err := conn.(driver.ExecerContext).ExecContext(ctx, "COMMIT", nil)
		return err
	}
	c.hangUp = func() { _ = conn.Close() }
	r := &Rows{fetch: c.fetch, close: c.close}
	if result, err = queryMySQL(ctx, conn, q); err == nil {
		c.next, err = r.scan(result)
	}
	if err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

// mysqlSetup overrides the server's defaults that would cut a result short, show uncommitted rows,
// or lock rows. MySQL runs the first comment, and MariaDB the second. An import may pause reading.
var mysqlSetup = []string{
	"SET /*!50708 max_execution_time = 0, */ /*M! max_statement_time = 0, */ time_zone = '+00:00', net_write_timeout = 3600, " +
		"sql_select_limit = 18446744073709551615",
	"SET TRANSACTION ISOLATION LEVEL REPEATABLE READ",
	"START TRANSACTION READ ONLY",
}

// queryMySQL runs a query as a prepared statement, whose result is binary. As text, a FLOAT has
// only six digits.
func queryMySQL(ctx context.Context, conn driver.Conn, q Query) (driver.Rows, error) {
	for _, setup := range slices.Concat(mysqlSetup, q.mysqlTimeout()) {
		if _, err := conn.(driver.ExecerContext).ExecContext(ctx, setup, nil); err != nil {
			return nil, err
		}
	}
	statement, err := conn.(driver.ConnPrepareContext).PrepareContext(ctx, q.SQL)
	if _, declined := errors.AsType[*mysql.MySQLError](err); declined {
		return queryAsText(ctx, conn, q, err)
	} else if err != nil {
		return nil, err
	} else if statement.NumInput() > 0 {
		return nil, fmt.Errorf("%w: the query has a parameter (?); write its value", dataset.ErrHeader)
	}
	return statement.(driver.StmtQueryContext).QueryContext(ctx, nil)
}

// queryAsText runs a query that a server or proxy has declined to prepare. The result is as exact,
// unless it has a FLOAT.
func queryAsText(ctx context.Context, conn driver.Conn, q Query, unprepared error) (driver.Rows, error) {
	rows, err := conn.(driver.QueryerContext).QueryContext(ctx, q.SQL, nil)
	if err != nil {
		return nil, err
	}
	for i, name := range rows.Columns() {
		if rows.(driver.RowsColumnTypeDatabaseTypeName).ColumnTypeDatabaseTypeName(i) == "FLOAT" && !q.MayRound {
			return nil, fmt.Errorf("the FLOAT column %q loses digits without a prepared statement; cast it to DOUBLE: %w", name, unprepared)
		}
	}
	return rows, nil
}

// LacksTablePrivilege reports whether MySQL or MariaDB has denied the access to a table.
func LacksTablePrivilege(err error) bool {
	const tableAccessDenied = 1142
	e, ok := errors.AsType[*mysql.MySQLError](err)
	return ok && e.Number == tableAccessDenied
}

func mysqlRejects(err error) bool {
	e, ok := errors.AsType[*mysql.MySQLError](err)
	const tooManyConnections, limitReached = 1203, 1226 // they have the SQLSTATE of a syntax error
	return ok && rejects(string(e.SQLState[:])) && e.Number != tooManyConnections && e.Number != limitReached
}
