package replication

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
)

// toleratedCompare is the default interval of comparisons while a condition is tolerated.
const toleratedCompare = time.Hour

// exempt finds the conditions of a table that its feed tolerates, and hides them from the checks.
func (r *replicator) exempt(ctx context.Context, m *mappedTable) error {
	f, table := m.feed, m.catalog.table()
	m.checked = m.catalog.clone()
	published := r.publication.versions[table.oid] != "" && !r.publication.partial
	if !published && f.Record.Known().AwaitsUpgrade() { // release 0.2.0 has not followed this table
		return nil
	}
	for i := range m.checked.relations {
		part := &m.checked.relations[i]
		if i > 0 && part.unlogged && f.Tolerance.Tolerate("unlogged "+part.oid, unloggedWarning(part)) {
			part.unlogged = false
		}
		if published { // publishing the table again would break updates that work now
			m.exemptGenerated(part, "v", "the publication makes updates and deletes of "+part.name+" fail, because its replica identity has "+
				"a virtual generated column; create a unique index of the columns that identify a report, all NOT NULL, and set "+
				"REPLICA IDENTITY USING INDEX")
		}
	}
	if !published || !f.Tolerance.Allows(pipeline.RowSecurity) {
		return nil
	}
	rows, err := r.control.query(ctx, "SELECT quote_ident(current_user) WHERE row_security_active($1::oid)", table.oid)
	if len(rows) > 0 {
		f.Tolerance.Tolerate(pipeline.RowSecurity, fmt.Sprintf("row-level security applies to %s, so comparisons see only the visible rows, and the next copy "+
			"will fail; run: ALTER ROLE %s BYPASSRLS;", table.name, rows[0][0]))
	}
	return err
}

func unloggedWarning(part *relation) string {
	if part.kind == partitionedTable { // it has no rows of its own, and SET LOGGED has no effect on it
		return "the partitioned table " + part.name + " is unlogged; attach its partitions to a logged table"
	}
	return fmt.Sprintf("%s is unlogged, so PostgreSQL sends none of its changes; run: ALTER TABLE %[1]s SET LOGGED;", part.name)
}

// exemptPublication tolerates a publication that omits stored generated columns, unless the feed
// can replace it.
func (r *replicator) exemptPublication(ctx context.Context) error {
	m := r.mapped[0] // a feed of release 0.2.0 has its publication to itself
	known := m.feed.Record.Known()
	if !known.AwaitsUpgrade() && len(known.Tolerated) == 0 || !r.publishesTables() {
		return nil
	}
	if err := r.publish(ctx, "ROLLBACK"); !fault.IsStop(err) {
		return err
	}
	for i := range m.checked.relations {
		m.exemptGenerated(&m.checked.relations[i], "s", fmt.Sprintf("the publication makes updates and deletes of %s fail, because it omits a "+
			`generated column; as its owner, run: ALTER PUBLICATION "%s" SET (publish_generated_columns = stored);`, m.catalog.table().name, r.slot))
	}
	return nil
}

// exemptGenerated hides the tolerated generated columns of a kind in a replica identity.
func (m *mappedTable) exemptGenerated(part *relation, kind, warning string) {
	for _, name := range part.identity {
		c := m.catalog.columns[name]
		if c.generated == kind && m.feed.Tolerance.Tolerate("generated "+part.oid+" "+c.number, warning) {
			part.generated = strings.Replace(part.generated, kind, "", 1)
		}
	}
}
