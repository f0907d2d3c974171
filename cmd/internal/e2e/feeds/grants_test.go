//go:build unix

package feeds_test

import (
	"database/sql"
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
)

func (w *world) isPostgres() bool { return strings.HasPrefix(w.db.URL, "postgres") }

// oddUser creates a user who may only read, and whose name needs quotes. It returns the user's URL.
// attributes are those of a role of PostgreSQL.
func (w *world) oddUser(attributes string) string {
	name := w.db.Name + " O'D\"d`@x"
	if w.isPostgres() {
		w.db.Exec(fmt.Sprintf(`CREATE ROLE "%s" LOGIN %s PASSWORD '%s'; GRANT SELECT ON ALL TABLES IN SCHEMA public TO "%[1]s"`,
			strings.ReplaceAll(name, `"`, `""`), attributes, dbtest.Password))
	} else {
		w.db.Exec(fmt.Sprintf("CREATE USER `%s`@'127.0.0.%%' IDENTIFIED BY '%s'; GRANT SELECT ON %s.* TO `%[1]s`@'127.0.0.%%'",
			strings.ReplaceAll(name, "`", "``"), dbtest.Password, w.db.Name))
	}
	return strings.Replace(w.db.URL, "admin", strings.ReplaceAll(url.QueryEscape(name), "+", "%20"), 1)
}

// printedGrant returns the statements of the only message in a log that has a grant.
func printedGrant(t *testing.T, log string) string {
	t.Helper()
	found := regexp.MustCompile(`run: (GRANT (?:[^"\\]|\\.)*)"`).FindAllStringSubmatch(log, -1)
	if len(found) != 1 {
		t.Fatalf("%d grants in:\n%s", len(found), log)
	}
	grant, err := strconv.Unquote(`"` + found[0][1] + `"`)
	if err != nil {
		t.Fatal(err)
	}
	return grant
}

// connection returns a function that runs statements on one connection to the source.
func (w *world) connection() (exec func(string)) {
	check := func(err error) {
		if err != nil {
			w.Fatal(err)
		}
	}
	if w.isPostgres() {
		conn, err := pgconn.Connect(w.Context(), w.db.URL)
		check(err)
		w.Cleanup(func() { conn.Close(w.Context()) })
		return func(statement string) { check(conn.Exec(w.Context(), statement).Close()) }
	}
	address, err := url.Parse(w.db.URL)
	check(err)
	pool, err := sql.Open("mysql", fmt.Sprintf("%s@tcp(%s)%s?multiStatements=true", address.User, address.Host, address.Path))
	check(err)
	pool.SetMaxOpenConns(1)
	w.Cleanup(func() { pool.Close() })
	return func(statement string) {
		_, err := pool.ExecContext(w.Context(), statement)
		check(err)
	}
}
