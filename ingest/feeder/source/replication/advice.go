package replication

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// Advice is what a PostgreSQL database needs before some of its tables can be replicated.
type Advice struct {
	Statements []string
	Obstacle   string            // why the server can only be polled; "" = it replicates
	Obstacles  map[string]string // why a table must be polled instead
	NamesSlot  bool              // a statement creates the publication, so the feed must be given its name
}

// rightsQuery returns the user, whether it may replicate and publish, and whether it is a member of
// rds_replication. That role exists only on Amazon RDS, where it replaces the attribute.
const rightsQuery = `
SELECT quote_ident(rolname), rolsuper OR rolreplication,
  has_database_privilege(current_database(), 'CREATE') AND (SELECT bool_and(pg_has_role(relowner, 'USAGE')) FROM pg_class WHERE oid = ANY ($1)),
  (SELECT pg_has_role(oid, 'MEMBER') FROM pg_roles WHERE rolname = 'rds_replication')
FROM pg_roles WHERE rolname = current_user`

// Advise examines tables, each given with the columns that identify its rows. It changes nothing.
func Advise(ctx context.Context, db *sqldb.Database, identities map[string][]string, slot string) (*Advice, error) {
	c, err := connectControl(ctx, db)
	if err != nil {
		return nil, err
	}
	defer c.close()
	s, err := c.readServer(ctx)
	if err != nil {
		return nil, err
	} else if s.version < minPostgres || s.standby {
		return &Advice{Obstacle: "replication needs a primary with PostgreSQL 13 or later"}, nil
	}
	a := &Advice{Obstacles: map[string]string{}}
	var oids, names []string
	for _, table := range slices.Sorted(maps.Keys(identities)) {
		t, err := a.examine(ctx, c, s, db, table, identities[table])
		if err != nil {
			return nil, err
		}
		oids, names = append(oids, t.oid), append(names, t.name)
	}
	rows, err := c.query(ctx, rightsQuery, "{"+strings.Join(oids, ",")+"}")
	if err != nil {
		return nil, err
	}
	user, replicates, onRDS := rows[0][0], rows[0][1] == "t" || rows[0][3] == "t", rows[0][3] != ""
	a.Statements = append(s.settingStatements(onRDS), a.Statements...)
	switch {
	case replicates:
	case onRDS:
		a.Statements = append(a.Statements, "GRANT rds_replication TO "+user+";")
	default:
		a.Statements = append(a.Statements, "ALTER ROLE "+user+" REPLICATION;")
	}
	p, err := c.readPublication(ctx, slot)
	if a.NamesSlot = rows[0][2] == "f" && len(names) > 0; a.NamesSlot && !p.exists {
		a.Statements = append(a.Statements, s.publicationStatement(slot, names)+";")
	}
	return a, err
}

// settingStatements returns the settings that the server lacks. RDS has no ALTER SYSTEM.
func (s *server) settingStatements(onRDS bool) (statements []string) {
	switch {
	case s.walLevel == "logical":
	case onRDS:
		statements = append(statements, "-- in the parameter group, set rds.logical_replication = 1; then restart PostgreSQL")
	default:
		statements = append(statements, "ALTER SYSTEM SET wal_level = logical; -- then restart PostgreSQL")
	}
	switch {
	case !s.keepsAllLog:
	case onRDS:
		statements = append(statements, "-- in the parameter group, set max_slot_wal_keep_size to what the disk can spare")
	default:
		statements = append(statements, "ALTER SYSTEM SET max_slot_wal_keep_size = '10GB'; -- or what its disk can spare", "SELECT pg_reload_conf();")
	}
	return statements
}

func (a *Advice) examine(ctx context.Context, c *control, s *server, db *sqldb.Database, table string, identity []string) (*relation, error) {
	source, err := db.QuoteTable(table)
	if err != nil {
		return nil, err
	}
	cat, err := c.readCatalog(ctx, source)
	if err != nil {
		return nil, err
	}
	statements, err := c.identityStatements(ctx, s, cat, identity)
	a.Statements = append(a.Statements, statements...)
	if problem, harms := cat.nextPartition(identity); harms {
		a.Obstacles[table] = problem
	}
	if stop := cmp.Or(err, cat.check(identity)); fault.IsStop(stop) {
		a.Obstacles[table], err = stop.Error(), nil
	}
	return cat.table(), err
}
