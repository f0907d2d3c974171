package replication

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
)

// What replication requires of a server and of a table. Once a table is published, PostgreSQL
// rejects the UPDATE and DELETE of rows whose replica identity it cannot send, so a mistake here
// would stop the source's application.

// The first versions of PostgreSQL with some features.
const (
	minPostgres       = 13_0000 // wal_status and publish_via_partition_root
	failoverPostgres  = 17_0000 // slots that standbys keep
	generatedPostgres = 18_0000 // generated columns of a replica identity must be published
)

// usePolling is the remedy for a source that cannot be replicated.
const usePolling = "poll instead (-poll 30s, with -watermark COLUMN if it is large)"

// Kinds of relations.
const plainTable, partitionedTable = "r", "p"

// server is the settings of a PostgreSQL server.
type server struct {
	database, walLevel                string
	version                           int
	standby, keepsAllLog, hasFreeSlot bool
	awaitsAnyStandby                  bool
}

const serverQuery = `
SELECT current_database(), current_setting('wal_level'), current_setting('server_version_num'), pg_is_in_recovery(),
  current_setting('max_slot_wal_keep_size', true), count(*) < current_setting('max_replication_slots')::int,
  current_setting('synchronous_standby_names') FROM pg_replication_slots`

func (c *control) readServer(ctx context.Context) (*server, error) {
	rows, err := c.query(ctx, serverQuery)
	if err != nil {
		return nil, err
	}
	row := rows[0]
	version, err := strconv.Atoi(row[2])
	return &server{database: row[0], walLevel: row[1], version: version, standby: row[3] == "t", keepsAllLog: row[4] == "-1",
		hasFreeSlot: row[5] == "t", awaitsAnyStandby: strings.Contains(row[6], "*")}, err
}

func (s *server) check() error {
	switch {
	case s.version < minPostgres:
		return fault.Stopf("replication needs PostgreSQL 13 or later; %s", usePolling)
	case s.walLevel != "logical":
		return fault.Stopf("wal_level is %s; run ALTER SYSTEM SET wal_level = logical and restart PostgreSQL, or %s", s.walLevel, usePolling)
	case s.standby:
		return fmt.Errorf("the source is a standby; name the primary, or %s", usePolling)
	}
	return nil
}

// blocksWrites reports whether publishing a relation makes its updates fail.
func (s *server) blocksWrites(r relation) bool {
	return r.kind == plainTable && (len(r.identity) == 0 || s.version >= generatedPostgres && strings.Contains(r.generated, "v"))
}

// check returns why PostgreSQL would not send all changes of some columns.
func (c *catalog) check(used []string) error {
	if t := c.table(); t.kind == plainTable && len(c.relations) > 1 {
		return fault.Stopf("other tables inherit from %s; %s", t.name, usePolling)
	}
	for _, r := range c.relations {
		if r.kind != plainTable && r.kind != partitionedTable {
			return fault.Stopf("%s is not a table, and only tables are replicated; %s", r.name, usePolling)
		} else if r.unlogged {
			return fault.Stopf("%s is unlogged, so PostgreSQL sends none of its changes; %s, or run: ALTER TABLE %[1]s SET LOGGED;", r.name, usePolling)
		}
	}
	for _, name := range used {
		if c.columns[name].generated != "" {
			return fault.OfColumn(fault.Stopf("the column %s is generated, and is not replicated; ignore it (-ignore), or %s", name, usePolling))
		}
	}
	return nil
}

// narrowQuery returns the publications that send updates of a table or of its partitions without
// all columns: they have a column list, or omit the stored generated columns ($2).
const narrowQuery = `
SELECT pubname FROM pg_publication p JOIN pg_publication_tables t USING (pubname)
JOIN pg_namespace n ON nspname = schemaname JOIN pg_class c ON relnamespace = n.oid AND relname = tablename
LEFT JOIN pg_publication_rel r ON prpubid = p.oid AND prrelid = c.oid
WHERE (c.oid = $1 OR pg_partition_root(c.oid) = pg_partition_root($1)) AND (pubupdate OR pubdelete)
  AND (to_jsonb(r)->>'prattrs' IS NOT NULL OR $2 AND to_jsonb(p)->>'pubgencols' = 'n')`

// whyNotFull returns why REPLICA IDENTITY FULL would make a table's updates fail; "" = it is safe.
func (c *control) whyNotFull(ctx context.Context, cat *catalog) (string, error) {
	stored := false
	for _, name := range slices.Sorted(maps.Keys(cat.columns)) {
		if cat.columns[name].generated == "v" {
			return "the generated column " + name + " is virtual", nil
		}
		stored = stored || cat.columns[name].generated != ""
	}
	rows, err := c.query(ctx, narrowQuery, cat.table().oid, strconv.FormatBool(stored))
	if len(rows) == 0 {
		return "", err
	}
	return "the publication " + rows[0][0] + " omits columns", err
}

// identityStatements returns the SQL after which a table's replica identity covers some columns and
// is safe to publish. It fails if that takes a decision.
func (c *control) identityStatements(ctx context.Context, s *server, cat *catalog, needed []string) (statements []string, err error) {
	unsafe := ""
	for _, r := range cat.relations {
		if includes(r.identity, needed) && !s.blocksWrites(r) {
			continue
		}
		if len(statements) == 0 {
			if unsafe, err = c.whyNotFull(ctx, cat); err != nil {
				return nil, err
			}
		}
		identity := "FULL"
		if unsafe != "" {
			indexes, err := c.readIndexes(ctx, &r)
			at := slices.IndexFunc(indexes, func(i index) bool { return !i.nullable && includes(needed, i.columns) && includes(i.columns, needed) })
			if at < 0 {
				return nil, cmp.Or(err, fault.Stopf("%s needs a replica identity that covers %s, and with FULL its updates would fail, because %s; "+
					"create a unique index of these columns, all NOT NULL, and set REPLICA IDENTITY USING INDEX, or %s",
					r.name, strings.Join(needed, ", "), unsafe, usePolling))
			}
			identity = "USING INDEX " + indexes[at].name
		}
		statements = append(statements, "ALTER TABLE "+r.name+" REPLICA IDENTITY "+identity+";")
	}
	return statements, nil
}

// nextPartition returns what goes wrong when the table gets a partition; "" = nothing. That has the
// default replica identity, whatever the table has. harms is set if its updates would fail.
func (c *catalog) nextPartition(needed []string) (problem string, harms bool) {
	t, at := c.table(), slices.IndexFunc(c.indexes, func(i index) bool { return i.primary })
	switch {
	case t.kind != partitionedTable:
	case at < 0:
		return fmt.Sprintf("a new partition of %s would have no replica identity, and a publication would make its updates and deletes fail; "+
			"add a primary key (%s) that is not deferrable, or %s", t.name, strings.Join(needed, ", "), usePolling), true
	case !includes(c.indexes[at].columns, needed):
		return fmt.Sprintf("a new partition of %s stops the feed, unless the transaction that creates it also sets its replica identity", t.name), false
	}
	return "", false
}

// checkTable returns why a table cannot be replicated, and warns of what can go wrong later.
func (r *replicator) checkTable(ctx context.Context, m *mappedTable) error {
	cat, needed := m.catalog, m.plan.Names(m.plan.Key)
	if err := cat.check(m.plan.Names(m.plan.Mapped)); err != nil {
		return err
	}
	problem, harms := cat.nextPartition(needed)
	if harms && m.published == "" {
		return fault.Stopf("%s. If every partition gets its replica identity when it is created, create the publication yourself: %s;", problem,
			r.publishingStatement(m))
	}
	statements, err := r.control.identityStatements(ctx, r.server, cat, needed)
	switch {
	case err != nil:
		return err
	case len(statements) > 0 && cat.sendsOld(needed...):
		return fault.Stopf("the replica identity of %s is empty or has a virtual generated column, so a publication would make its updates fail; "+
			"run: %s", cat.table().name, strings.Join(statements, " "))
	case len(statements) > 0:
		return fault.Stopf("the replica identity of %s does not cover %s, so a delete would not say which row is gone; run: %s",
			cat.table().name, strings.Join(needed, ", "), strings.Join(statements, " "))
	case problem != "":
		m.feed.Warn.Once(problem)
	}
	return nil
}

// checkSlot returns why the feeds cannot use their slot, and warns of what it can do to the source.
func (r *replicator) checkSlot(ctx context.Context, stored *record.Stored) error {
	if slot, err := r.control.readSlot(ctx, r.slot); err != nil {
		return err
	} else if !slot.exists && !r.server.hasFreeSlot {
		return fmt.Errorf("all replication slots are in use; drop one, raise max_replication_slots, or %s", usePolling)
	}
	for _, other := range record.SharingSlot(stored.Others, &r.lead.Definition) {
		if slices.ContainsFunc(r.feeds, func(f *pipeline.Feed) bool { return f.Name == other.Name }) {
			continue
		} else if record.IsLive(&other, stored.Now) {
			return fault.Stopf("the running feed %s has the replication slot %s; stop it, or give this source another name or slot", other.Name, r.slot)
		} else if warn := r.lead.PolledNeighbor(other.Name); warn != nil {
			warn.Once(record.MovesToPolling(other.Name))
			continue
		}
		r.lead.Warn.Once("the feed " + other.Name + " is no longer configured; run kamaitachi feed drop " + shellword.Quote(other.Name))
	}
	if r.server.keepsAllLog {
		r.lead.Warn.Once("the source keeps its log without limit while the feed is stopped; set max_slot_wal_keep_size")
	}
	if r.server.awaitsAnyStandby {
		r.lead.Warn.Once("synchronous_standby_names has *, so commits may wait for this feed instead of a standby; name the standbys")
	}
	return nil
}
