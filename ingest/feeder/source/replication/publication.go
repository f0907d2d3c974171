package replication

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
)

// publication is the state of the publication that has the name of the slot.
type publication struct {
	exists    bool
	partial   bool              // it does not send every change of its tables
	generated bool              // it sends stored generated columns
	versions  map[string]string // by the OID of a table
}

// publicationQuery reads columns of later versions of PostgreSQL as JSON.
const publicationQuery = `
SELECT r.prrelid, concat_ws(' ', p.oid, p.xmin, r.oid), pubinsert AND pubupdate AND pubdelete AND pubtruncate AND pubviaroot
  AND to_jsonb(r)->>'prqual' IS NULL AND to_jsonb(r)->>'prattrs' IS NULL, to_jsonb(p)->>'pubgencols'
FROM pg_publication p LEFT JOIN pg_publication_rel r ON r.prpubid = p.oid WHERE pubname = $1`

func (c *control) readPublication(ctx context.Context, name string) (publication, error) {
	rows, err := c.query(ctx, publicationQuery, name)
	p := publication{exists: len(rows) > 0, versions: map[string]string{}}
	for _, row := range rows {
		p.versions[row[0]], p.partial, p.generated = row[1], p.partial || row[2] != "t", row[3] == "s"
	}
	return p, err
}

// inspected returns all tables of the feeds that have passed the first inspection.
func (r *replicator) inspected() (all []*mappedTable) {
	for _, m := range r.mapped {
		all = append(all, m.tables()...)
	}
	return all
}

// configured returns the tables of all feeds, as their options name them.
func (r *replicator) configured() (names []string) {
	for _, f := range r.feeds {
		names = append(names, f.Tables()...)
	}
	return names
}

// tables returns the quoted names of the source's tables. Two feeds may read the same one.
func (r *replicator) tables() (names []string) {
	for _, m := range r.inspected() {
		if name := m.catalog.table().name; !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// publishesTables reports whether the publication sends all changes of exactly the feeds' tables.
func (r *replicator) publishesTables() bool {
	p := &r.publication
	return !p.partial && len(p.versions) == len(r.tables()) &&
		!slices.ContainsFunc(r.inspected(), func(m *mappedTable) bool { return p.versions[m.catalog.table().oid] == "" })
}

// isPublished reports whether the publication also has the generated columns that updates need.
func (r *replicator) isPublished() bool {
	return r.publishesTables() && !slices.ContainsFunc(r.inspected(), r.lacksGenerated)
}

func (r *replicator) lacksGenerated(m *mappedTable) bool {
	return r.server.version >= generatedPostgres && !r.publication.generated &&
		slices.ContainsFunc(m.catalog.relations, func(t relation) bool { return t.generated != "" })
}

// canExtend reports whether adding and removing single tables makes the publication fit. Replacing
// it would require a copy of every table.
func (r *replicator) canExtend() bool {
	p, failed := &r.publication, len(r.configured())-len(r.inspected())
	if !r.lead.Policy.SharesSlot || !p.exists || p.partial || slices.ContainsFunc(r.inspected(), r.lacksGenerated) {
		return false
	}
	if r.ownsPublication {
		return len(r.mapped) == 0 || slices.ContainsFunc(r.inspected(), func(m *mappedTable) bool { return m.published != "" })
	}
	return len(p.versions) <= len(r.tables())+failed && !slices.ContainsFunc(r.inspected(), func(m *mappedTable) bool { return m.published == "" })
}

// publishingStatement returns the statement that publishes one table.
func (r *replicator) publishingStatement(m *mappedTable) string {
	if r.publication.exists && m.feed.Policy.SharesSlot {
		return `ALTER PUBLICATION "` + r.slot + `" ADD TABLE ` + m.catalog.table().name
	}
	return r.server.publicationStatement(r.slot, []string{m.catalog.table().name})
}

// addTable publishes a table, unless it is published.
func (r *replicator) addTable(ctx context.Context, m *mappedTable) error {
	const duplicateObject = "42710" // another feed of this table has added it
	if r.lacksGenerated(m) {
		return fault.Shared(fmt.Errorf("%w: the publication omits a generated column", fault.ErrRestart))
	}
	if m.published != "" {
		return nil
	}
	statement := r.publishingStatement(m)
	if _, err := r.control.query(ctx, statement); err != nil && !hasState(err, duplicateObject) {
		return publishError(err, statement)
	}
	r.removeOtherTables(ctx)
	p, err := r.control.readPublication(ctx, r.slot)
	m.published = p.versions[m.catalog.table().oid]
	return err
}

// tryAdding returns why addTable would fail for some feed, and changes nothing.
func (r *replicator) tryAdding(ctx context.Context) error {
	for _, m := range r.inspected() {
		if m.published != "" {
			continue
		}
		for _, statement := range []string{"BEGIN", r.publishingStatement(m), "ROLLBACK"} {
			if _, err := r.control.query(ctx, statement); err != nil {
				return m.feed.Named(publishError(err, statement))
			}
		}
	}
	return nil
}

const otherTablesQuery = `
SELECT prrelid::regclass FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid
WHERE pubname = $1 AND NOT EXISTS (SELECT FROM json_array_elements_text($2::json) t(name) WHERE to_regclass(name) = prrelid)`

// removeOtherTables removes the tables that no feed reads from the publication. The stream ignores
// their changes, so a failure is only a warning.
func (r *replicator) removeOtherTables(ctx context.Context) {
	if !r.ownsPublication {
		return
	}
	names := []string{}
	for _, table := range r.configured() {
		if name, err := r.lead.Database.QuoteTable(table); err == nil { // otherwise the feed reports it
			names = append(names, name)
		}
	}
	list, _ := json.Marshal(names) // every string has a JSON form
	rows, err := r.control.query(ctx, otherTablesQuery, r.slot, string(list))
	if err != nil {
		r.log.Warn("cannot list the published tables that no feed reads", "error", err)
	}
	for _, row := range rows {
		statement := `ALTER PUBLICATION "` + r.slot + `" DROP TABLE ` + row[0]
		if _, err := r.control.query(ctx, statement); err != nil && !hasState(err, undefinedObject) {
			r.log.Warn("the publication has a table that no feed reads", "run", statement, "error", err)
		}
	}
}

// publishError adds the remedy to the error of statements that change the publication.
func publishError(err error, statements ...string) error {
	const invalidParameter = "22023" // PostgreSQL cannot publish such a table
	switch {
	case hasState(err, insufficientPrivilege) && strings.HasPrefix(statements[0], "ALTER"):
		return fault.Stopf("%w; as the owner of the table and of the publication, or as a superuser, run: %s;", err, statements[0])
	case hasState(err, insufficientPrivilege):
		return fault.Stopf("%w; as the owner of the table, run: %s;", err, strings.Join(statements, "; "))
	case hasState(err, invalidParameter):
		return fault.Stopf("%w; %s", err, usePolling)
	}
	return err
}

func (r *replicator) publicationStatement() string {
	return r.server.publicationStatement(r.slot, r.tables())
}

func (s *server) publicationStatement(name string, tables []string) string {
	options := "publish_via_partition_root"
	if s.version >= generatedPostgres { // also for a column that is added later
		options += ", publish_generated_columns = stored"
	}
	statement := `CREATE PUBLICATION "` + name + `"`
	if len(tables) > 0 {
		statement += " FOR TABLE " + strings.Join(tables, ", ")
	}
	return statement + " WITH (" + options + ")"
}

// publish creates the publication unless it fits, in a transaction that ends with COMMIT or
// ROLLBACK. One that differs is replaced only if the feed has named it or has used it.
func (r *replicator) publish(ctx context.Context, end string) (err error) {
	if r.canExtend() || r.publication.exists && r.isPublished() {
		return nil
	}
	if r.publication.exists && !r.ownsPublication {
		return fault.Stopf("the publication %s is not the result of %s; drop it, or choose another -slot", r.slot, r.publicationStatement())
	}
	err = r.createPublication(ctx, r.tables(), end)
	if err != nil && end == "COMMIT" && len(r.tables()) > 1 && isOfFeed(err) {
		// The feed of an omitted table fails alone, in addTable.
		possible := slices.DeleteFunc(r.tables(), func(table string) bool { return r.createPublication(ctx, []string{table}, "ROLLBACK") != nil })
		if len(possible) > 0 {
			err = r.createPublication(ctx, possible, end)
		}
	}
	if err != nil {
		return err
	}
	r.publication, err = r.control.readPublication(ctx, r.slot)
	for _, m := range r.inspected() {
		m.published = r.publication.versions[m.catalog.table().oid]
	}
	r.ownsPublication = r.ownsPublication || end == "COMMIT"
	return err
}

// createPublication creates or replaces the publication, in a transaction that ends with end.
func (r *replicator) createPublication(ctx context.Context, tables []string, end string) error {
	statements := []string{r.server.publicationStatement(r.slot, tables)}
	if r.publication.exists {
		statements = []string{`DROP PUBLICATION "` + r.slot + `"`, statements[0]}
	}
	for _, statement := range slices.Concat([]string{"BEGIN"}, statements, []string{end}) {
		if _, err := r.control.query(ctx, statement); err != nil {
			return publishError(err, statements...)
		}
	}
	return nil
}

// withdraw removes a table from the publication if its updates have come to fail because of it.
func (r *replicator) withdraw(ctx context.Context, m *mappedTable) {
	used := r.ownsPublication || m.feed.Record.Status.Advances() > 0
	if !used || m.published == "" || !slices.ContainsFunc(m.catalog.relations, r.server.blocksWrites) {
		return
	}
	table := m.catalog.table().name
	statement := `ALTER PUBLICATION "` + r.slot + `" DROP TABLE ` + table
	if _, err := r.control.query(ctx, statement); err != nil && !hasState(err, undefinedObject) {
		r.log.Error("the publication makes updates of the table fail", "run", statement, "error", err)
	} else {
		r.log.Warn("removed the table from the publication, which made its updates fail", "table", table)
	}
}
