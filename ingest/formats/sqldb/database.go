// Package sqldb reads the rows of a PostgreSQL, MySQL or MariaDB query as a dataset.Table.
//
// Values arrive as the server prints them, so a decimal keeps its digits until it is used, and rows
// are streamed. Every query runs in a read-only transaction on a connection of its own. A password
// is separated from its URL at once, and is passed only to the driver.
package sqldb

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

// ErrURL is the error about a URL that names no database. It never quotes the URL.
var ErrURL = errors.New("bad database URL")

// connectTimeout limits a connection attempt, unless the URL sets a limit.
const connectTimeout = 10 * time.Second

// schemes are the URL schemes, and whether each is PostgreSQL's.
var schemes = map[string]bool{"postgres": true, "postgresql": true, "mysql": false, "mariadb": false}

// Database is the address of a database, with the password that its URL had.
type Database struct {
	url      string // without the password
	password string
	postgres bool
}

// IsURL reports whether text has the scheme of a database.
func IsURL(text string) bool {
	scheme, _, found := strings.Cut(text, "://")
	_, known := schemes[strings.ToLower(scheme)]
	return found && known
}

// Parse reads a URL. It splits the text itself, because the errors of net/url quote it.
func Parse(text string) (*Database, error) {
	if !IsURL(text) {
		return nil, fmt.Errorf("%w: expected postgres://USER@HOST/DATABASE or mysql://USER@HOST/DATABASE", ErrURL)
	}
	scheme, rest, _ := strings.Cut(text, "://")
	scheme = strings.ToLower(scheme)
	d := &Database{url: scheme + "://", postgres: schemes[scheme]}
	if at := strings.LastIndexByte(rest, '@'); at >= 0 {
		if strings.ContainsAny(rest[:at], "/?#") {
			return nil, fmt.Errorf("%w: percent-encode / ? # and @ in the user, the password and the parameters", ErrURL)
		}
		user, password, _ := strings.Cut(rest[:at], ":")
		d.url, d.password, rest = d.url+user+"@", password, rest[at+1:]
	}
	rest, query, _ := strings.Cut(rest, "?")
	d.url += rest
	separator := "?"
	for parameter := range strings.SplitSeq(query, "&") {
		key, value, _ := strings.Cut(parameter, "=")
		key, _ = url.PathUnescape(key) // the driver rejects a malformed one
		switch strings.ToLower(key) {
		case "password":
			d.password = value
		case "sslpassword":
			return nil, fmt.Errorf("%w: pass sslpassword in the environment variable PGSSLPASSWORD", ErrURL)
		default:
			if parameter != "" {
				d.url, separator = d.url+separator+parameter, "&"
			}
		}
	}
	var err error
	if d.password, err = url.PathUnescape(d.password); err != nil {
		return nil, fmt.Errorf("%w: write a %% in the password as %%25", ErrURL)
	}
	return d, nil
}

// String returns the URL without the password.
func (d *Database) String() string { return d.url }

// IsPostgres reports whether the database is PostgreSQL.
func (d *Database) IsPostgres() bool { return d.postgres }

// Quote returns a name as an identifier.
func (d *Database) Quote(name string) string {
	mark := "`"
	if d.postgres {
		mark = `"`
	}
	return mark + strings.ReplaceAll(name, mark, mark+mark) + mark
}

// QuoteTable returns TABLE or SCHEMA.TABLE as identifiers. Letter case counts. A part that contains
// a dot is written in double quotes.
func (d *Database) QuoteTable(name string) (string, error) {
	parts, err := splitTable(name)
	for i := range parts {
		parts[i] = d.Quote(parts[i])
	}
	return strings.Join(parts, "."), err
}

func splitTable(name string) (parts []string, err error) {
	var part strings.Builder
	quoted := false
	for i := 0; i <= len(name); i++ {
		switch {
		case i == len(name) || name[i] == '.' && !quoted:
			if part.Len() == 0 || quoted || len(parts) == 2 {
				return nil, fmt.Errorf("-from %q: expected TABLE or SCHEMA.TABLE", name)
			}
			parts = append(parts, part.String())
			part.Reset()
		case quoted && strings.HasPrefix(name[i:], `""`):
			part.WriteByte('"')
			i++
		case name[i] == '"':
			quoted = !quoted
		default:
			part.WriteByte(name[i])
		}
	}
	return parts, nil
}

// Statement returns the SQL of either a table name (-from) or a query (-query).
func (d *Database) Statement(from, query string) (string, error) {
	if query = strings.TrimRight(query, "; \t\r\n"); (from == "") == (query == "") {
		return "", errors.New("specify what to read from the database: either -from TABLE or -query 'SELECT ...'")
	}
	if query != "" {
		return query, nil
	}
	table, err := d.QuoteTable(from)
	return "SELECT * FROM " + table, err
}

// Query is a statement that returns rows.
type Query struct {
	SQL string
	// Snapshot is the name of an exported snapshot of PostgreSQL in which it runs; "" = its own.
	Snapshot string
	// Unfiltered makes PostgreSQL's row security fail the query instead of hiding rows, which
	// replication would send all the same.
	Unfiltered bool
	// Timeout is the time after which the server ends the query; 0 = never.
	Timeout time.Duration
	// MayRound lets FLOAT columns of MySQL be read with six digits, if the server prepares no
	// statements.
	MayRound bool
}

// Read starts a query. The context ends the whole read.
func (d *Database) Read(ctx context.Context, q Query) (*Rows, error) {
	read := d.readMySQL
	if d.postgres {
		read = d.readPostgres
	}
	r, err := read(ctx, q)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", d, err)
	}
	return r, nil
}

// Texts returns all cells of a small result. NULL is "".
func (d *Database) Texts(ctx context.Context, sql string) ([][]string, error) {
	return d.TextsOf(ctx, Query{SQL: sql})
}

// TextsOf is Texts for a query with options.
func (d *Database) TextsOf(ctx context.Context, q Query) (all [][]string, err error) {
	r, err := d.Read(ctx, q)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	var row dataset.Row
	for err = r.NextRow(&row); err == nil; err = r.NextRow(&row) {
		texts := make([]string, len(row.Fields))
		for i, field := range row.Fields {
			texts[i] = string(field)
		}
		all = append(all, texts)
	}
	if err != io.EOF {
		return nil, fmt.Errorf("%s: %w", d, err)
	}
	return all, nil
}

// IsAbsent reports whether an error says that a table or its schema does not exist.
func IsAbsent(err error) bool {
	const undefinedTable, undefinedSchema, noSuchTable, invalidView = "42P01", "3F000", 1146, 1356
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code == undefinedTable || e.Code == undefinedSchema
	}
	e, ok := errors.AsType[*mysql.MySQLError](err)
	return ok && (e.Number == noSuchTable || e.Number == invalidView)
}

// IsUnknownColumn reports whether an error says that a statement names a missing column.
func IsUnknownColumn(err error) bool {
	const undefinedColumn, badField = "42703", 1054
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code == undefinedColumn
	}
	e, ok := errors.AsType[*mysql.MySQLError](err)
	return ok && e.Number == badField
}

// IsRowSecurity reports whether row security has failed a query with Query.Unfiltered. PostgreSQL
// gives that error the code of any missing privilege, and translates its text.
func IsRowSecurity(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && e.Routine == "check_enable_rls"
}

// IsRejection reports whether an error is one that a retry cannot fix: a bad URL, a rejected login,
// a missing privilege or object, or an invalid statement.
func IsRejection(err error) bool {
	return errors.Is(err, ErrURL) || errors.Is(err, dataset.ErrHeader) || postgresRejects(err) || mysqlRejects(err)
}
