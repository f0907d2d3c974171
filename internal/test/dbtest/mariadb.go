package dbtest

import (
	"context"
	"database/sql"
	"os"
	"path/filepath"
	"testing"

	"github.com/go-sql-driver/mysql"

	"github.com/kamaitachi/kamaitachi/internal/test/need"
)

// MariaDB returns a new database of the shared MariaDB server.
func MariaDB(t testing.TB) *Database {
	t.Helper()
	return sharedServer(t, "mariadb", StartMariaDB).MariaDBDatabase(t)
}

// StartMariaDB starts a server for one test, which may kill it. If KAMAITACHI_TEST_MYSQLD has the
// path of Oracle's mysqld, that takes the place of MariaDB.
func StartMariaDB(t testing.TB) *Server {
	t.Helper()
	server := os.Getenv("KAMAITACHI_TEST_MYSQLD")
	install, own := []string{server, "--no-defaults", "--initialize-insecure"}, []string{"--mysqlx=OFF", "--skip-log-bin", "--innodb-redo-log-capacity=8M"}
	if server == "" {
		install, own = []string{need.Program(t, "mariadb-install-db"), "--no-defaults", "--skip-test-db"}, []string{"--innodb-log-file-size=8M"}
		server = "/usr/sbin/mariadbd"
		if _, err := os.Stat(server); err != nil {
			server = need.Program(t, "mariadbd")
		}
	}
	s := newServer(t, "mysql")
	users := s.WriteFile(t, "users.sql", "CREATE USER IF NOT EXISTS admin@'127.0.0.1' IDENTIFIED BY '"+Password+"';\n"+
		"GRANT ALL ON *.* TO admin@'127.0.0.1' WITH GRANT OPTION;\n")
	// A starting server deletes the temporary tables that it finds.
	own = append(own, "--datadir="+filepath.Join(s.dir, "data"), "--tmpdir="+s.dir)
	s.run(t, append(install, own...)...)
	s.command = append([]string{server, "--no-defaults", "--port=" + s.Port, "--bind-address=127.0.0.1", "--skip-name-resolve",
		"--socket=" + filepath.Join(s.dir, "socket"), "--init-file=" + users,
		"--innodb-flush-log-at-trx-commit=2", "--character-set-server=utf8mb4", "--default-time-zone=+08:00"}, own...)
	s.crash = os.Kill
	s.ping = func(ctx context.Context) error {
		_, err := s.mariaDBQuery(ctx, "", "SELECT 1")
		return err
	}
	s.Start(t)
	return s
}

// MariaDBDatabase creates a database.
func (s *Server) MariaDBDatabase(t testing.TB) *Database {
	t.Helper()
	d := s.newDatabase(t, "mysql", newDatabaseName())
	if _, err := s.mariaDBQuery(t.Context(), "", "CREATE DATABASE "+d.Name); err != nil {
		t.Fatal(err)
	}
	d.query = func(sql string) ([][]string, error) { return s.mariaDBQuery(t.Context(), d.Name, sql) }
	return d
}

func (s *Server) mariaDBQuery(ctx context.Context, database, statements string) (rows [][]string, err error) {
	c := mysql.NewConfig()
	c.User, c.Passwd, c.Net, c.Addr, c.DBName = "admin", Password, "tcp", "127.0.0.1:"+s.Port, database
	c.MultiStatements, c.Logger = true, &mysql.NopLogger{}
	connector, err := mysql.NewConnector(c)
	if err != nil {
		return nil, err
	}
	db := sql.OpenDB(connector)
	defer db.Close()
	result, err := db.QueryContext(ctx, statements)
	if err != nil {
		return nil, err
	}
	defer result.Close()
	for more := true; more; more = result.NextResultSet() {
		for result.Next() {
			names, _ := result.Columns() // it fails only on closed rows
			values, targets := make([][]byte, len(names)), make([]any, len(names))
			for i := range values {
				targets[i] = &values[i]
			}
			if err := result.Scan(targets...); err != nil {
				return nil, err
			}
			rows = append(rows, texts(values))
		}
	}
	return rows, result.Err()
}
