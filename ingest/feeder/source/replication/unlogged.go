package replication

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// unloggedRows tracks the rows of tolerated unlogged partitions, whose changes are not replicated.
// The feed is degraded while there are any. A copy may have stored such rows, so the feed recovers
// only after a comparison during which the partitions were empty.
type unloggedRows struct {
	latest atomic.Pointer[census] // nil = they have not been counted yet

	empty     bool // at the last heartbeat
	stayed    bool // empty since the start of the running comparison
	explained bool // the feed's status names a partition
	verified  bool // the table has no row of these partitions
}

// maxCountedRows limits the work of counting one partition.
const maxCountedRows = 10_000

// census is a count of the rows in unlogged partitions.
type census struct {
	rows    int
	example *relation // a partition that has some
}

func (u *unloggedRows) needsAudit() bool { return u.empty && !u.verified }

// unloggedPartitions returns the unlogged relations that can have rows.
func (c *catalog) unloggedPartitions() []relation {
	return slices.DeleteFunc(slices.Clone(c.relations), func(r relation) bool { return !r.unlogged || r.kind != plainTable })
}

// countUnlogged counts the rows at each heartbeat, until an error. It has a connection of its own,
// so that the stream never waits for it.
func (f *feedStream) countUnlogged(ctx context.Context) error {
	c, err := connectControl(ctx, f.feed.Database)
	if err != nil {
		return err
	}
	defer c.close()
	c.settings = append(c.settings, "SELECT set_config('lock_timeout', '100ms', true)")
	partitions := f.catalog.unloggedPartitions()
	counts := make([]int, len(partitions))
	for {
		found, complete := &census{}, true
		for i := range partitions {
			switch n, err := c.countRows(ctx, f.catalog.table(), &partitions[i]); {
			case hasState(err, lockNotAvailable): // the previous count stands
				complete = false
			case err != nil:
				return fault.Retry(fmt.Errorf("count the rows of %s: %w", partitions[i].name, err))
			default:
				counts[i] = n
			}
			if counts[i] > 0 {
				found.rows += counts[i]
				found.example = &partitions[i]
			}
		}
		if complete || found.rows > 0 {
			f.unlogged.latest.Store(found)
		}
		if err := pause.For(ctx, f.feed.Heartbeat); err != nil {
			return err
		}
	}
}

// partitionQuery returns whether the user can read a partition by its name, and the condition of
// its rows. It returns nothing if the partition's file is empty.
const partitionQuery = `
SELECT has_table_privilege(oid, 'SELECT') AND has_schema_privilege(relnamespace, 'USAGE') AND NOT row_security_active(oid),
  coalesce(pg_get_partition_constraintdef(oid), 'true') FROM pg_class WHERE oid = $1 AND pg_relation_size($1::oid) > 0`

// countRows counts the rows of a partition, up to maxCountedRows.
func (c *control) countRows(ctx context.Context, table, partition *relation) (int, error) {
	rows, err := c.query(ctx, partitionQuery, partition.oid)
	if len(rows) == 0 {
		return 0, err
	}
	from := partition.name
	if rows[0][0] != "t" { // the condition lets PostgreSQL skip other partitions
		from = fmt.Sprintf("%s WHERE tableoid = '%s' AND (%s)", table.name, partition.oid, rows[0][1])
	}
	if rows, err = c.query(ctx, fmt.Sprintf("SELECT count(*) FROM (SELECT FROM %s LIMIT %d) t", from, maxCountedRows)); err != nil {
		return 0, err
	}
	return strconv.Atoi(rows[0][0])
}

// reportUnlogged stores the latest count in the feed's record.
func (f *feedStream) reportUnlogged(ctx context.Context) error {
	u := &f.unlogged
	found := u.latest.Load()
	if found == nil {
		return nil
	}
	u.empty = found.rows == 0
	u.stayed = u.stayed && u.empty
	if u.needsAudit() || found.rows == f.session.Unsent && (u.empty || u.explained) {
		return nil
	}
	f.session.Unsent = found.rows
	if !u.empty {
		u.explained = true
		f.session.UnsentReason = "a partition has rows that may be out of date: " + unloggedWarning(found.example)
	}
	return f.session.Advance(ctx, &protocol.FeedWrite{}, f.session.Cursor)
}
