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
	"time"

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

func checkHiddenTransactions(w *world, attributes string) {
	kind := "timestamp NULL"
	if w.isPostgres() {
		kind = "timestamptz"
	}
	w.db.Exec("CREATE TABLE reports (subject varchar(9) PRIMARY KEY, report_date date, declare_date date, v int, version int, changed " + kind + `);
		INSERT INTO reports VALUES ('a', '2024-01-01', NULL, 1, 1, now()), ('b', '2024-01-01', NULL, 1, 1, now())`)
	w.url = w.oddUser(attributes)
	const marked = " -from reports -watermark changed -ignore version -overlap 0s"
	dryRun := func(flags string) string {
		return w.run(0, words("feed "+w.url+" -dry-run -table fin -create -poll 1s"+flags))
	}
	for _, flags := range []string{" -from reports -ignore changed,version", " -from reports -ignore changed -watermark version",
		marked + " -overlap 1h", marked + " -compare 1s"} {
		if out := dryRun(flags); strings.Contains(out, "cannot see") {
			w.Errorf("%s needs no grant:\n%s", flags, out)
		}
	}
	f := w.start(words(fastPolls + marked)...)
	f.polls("fin")
	grant := printedGrant(w.T, f.log())
	if printed := printedGrant(w.T, dryRun(marked)); printed != grant {
		w.Errorf("the dry run prints %s, and the feed %s", printed, grant)
	}
	w.db.Exec(grant)
	if out := dryRun(marked); strings.Contains(out, "cannot see") {
		w.Errorf("%s does not end the warning:\n%s", grant, out)
	}

	inJob := w.connection()
	inJob("BEGIN; UPDATE reports SET v = 7, changed = now() WHERE subject = 'a'")
	for v := range 2 {
		time.Sleep(1100 * time.Millisecond) // the watermark of b is in a later second
		w.change(fmt.Sprintf("UPDATE reports SET v = %d, changed = now() WHERE subject = 'b'", 8+v))
	}
	f.polls("fin")
	inJob("COMMIT")
	w.eventually(w.difference)
	if printedGrant(w.T, f.log()); f.counter("copies", "fin") != 1 {
		w.Error("a comparison has found the late commit")
	}
}

func TestAFeedPrintsTheGrantThatShowsTransactions(t *testing.T) {
	t.Parallel()
	for _, attributes := range []string{"INHERIT", "NOINHERIT"} {
		t.Run(attributes, func(t *testing.T) { checkHiddenTransactions(postgres(t, "SELECT"), attributes) })
	}
}

func TestMariaDBFeedPrintsTheGrantThatShowsTransactions(t *testing.T) {
	long(t).Parallel()
	checkHiddenTransactions(newWorld(t, dbtest.StartMariaDB(t).MariaDBDatabase(t), oneNode), "")
}
