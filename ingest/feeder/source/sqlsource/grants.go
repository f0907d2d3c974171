package sqlsource

import (
	"context"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// statsGrant is an expression of PostgreSQL for the statements after which the user sees the
// activity of all roles. From version 15 on, a member has a role's privileges only if it inherits
// them.
const statsGrant = `(
SELECT format(CASE WHEN rolinherit OR version < 150000 THEN 'GRANT pg_read_all_stats TO %I;'
  WHEN version < 160000 THEN 'GRANT pg_read_all_stats TO %I; ALTER ROLE %1$I INHERIT;'
  ELSE 'GRANT pg_read_all_stats TO %I WITH INHERIT TRUE;' END, rolname)
FROM pg_roles, CAST(current_setting('server_version_num') AS int) version WHERE rolname = current_user)`

// account is a user of MySQL or MariaDB.
type account struct {
	name      string // quoted, with its host
	isMariaDB bool
}

// readAccount returns the account whose privileges apply. Its host may be a pattern.
func readAccount(ctx context.Context, db *sqldb.Database) (account, error) {
	rows, err := db.Texts(ctx, "SELECT current_user(), version()")
	if err != nil {
		return account{}, err
	}
	user, host := rows[0][0], ""
	if at := strings.LastIndexByte(user, '@'); at >= 0 {
		user, host = user[:at], "@"+db.Quote(user[at+1:])
	}
	return account{name: db.Quote(user) + host, isMariaDB: strings.Contains(rows[0][1], "MariaDB")}, nil
}

// grant returns the statements that give the account some privileges, such as "PROCESS ON *.*".
func (a account) grant(privileges ...string) string {
	var statements []string
	for _, privilege := range privileges {
		statements = append(statements, "GRANT "+privilege+" TO "+a.name+";")
	}
	return strings.Join(statements, " ")
}
