package replication

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// snapshot is a state of the source, which a transaction exports until close. Each transaction that
// it lacks reaches the stream after the preceding awaitWriters has begun.
type snapshot struct {
	*control
	name    string
	next    uint32   // the first transaction ID that had not ended
	running []uint32 // the earlier ones that had not ended either
}

// writersQuery returns the transactions that may have changed some tables.
const writersQuery = `
SELECT virtualtransaction FROM pg_locks WHERE granted AND relation = ANY ($1::oid[]) AND mode IN ('RowExclusiveLock', 'AccessExclusiveLock')
  AND database = (SELECT oid FROM pg_database WHERE datname = current_database())`

// awaitWriters waits for the end of the transactions that are changing a table. The stream may have
// sent a commit that is not visible yet, and it omits changes from before a table was published.
func (c *control) awaitWriters(ctx context.Context, cat *catalog) error {
	list := cat.oids()
	rows, err := c.query(ctx, writersQuery, list)
	for began, writers := time.Now(), slices.Concat(rows...); err == nil && len(writers) > 0; {
		if err := pause.For(ctx, min(time.Second, 10*time.Millisecond+time.Since(began)/4)); err != nil {
			return err
		}
		rows, err = c.query(ctx, writersQuery, list)
		now := slices.Concat(rows...)
		writers = slices.DeleteFunc(writers, func(id string) bool { return !slices.Contains(now, id) })
	}
	return err
}

// exportSnapshot returns the present state of a database. The caller closes it.
func exportSnapshot(ctx context.Context, db *sqldb.Database) (*snapshot, error) {
	c, err := connectControl(ctx, db)
	if err != nil {
		return nil, err
	}
	var s *snapshot
	if err = c.conn.Exec(ctx, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY").Close(); err == nil {
		s, err = c.readSnapshot(ctx, "pg_export_snapshot()")
	}
	if err != nil {
		c.close()
		return nil, fmt.Errorf("take a snapshot: %w", err)
	}
	return s, nil
}

// readSnapshot returns which transactions a query sees now. name is the SQL of the snapshot's name.
func (c *control) readSnapshot(ctx context.Context, name string) (*snapshot, error) {
	rows, err := c.query(ctx, "SELECT "+name+", txid_snapshot_xmax(s) & 4294967295, "+
		"(SELECT string_agg((x & 4294967295)::text, ' ') FROM txid_snapshot_xip(s) x) FROM txid_current_snapshot() s")
	if err != nil {
		return nil, err
	}
	s := &snapshot{control: c, name: rows[0][0], next: numberOf(rows[0][1])}
	for xid := range strings.FieldsSeq(rows[0][2]) {
		s.running = append(s.running, numberOf(xid))
	}
	return s, nil
}

// has reports whether the snapshot shows a committed transaction. IDs wrap around.
func (s *snapshot) has(xid uint32) bool {
	return int32(xid-s.next) < 0 && !slices.Contains(s.running, xid)
}

// durableQuery returns how far the log is flushed, and whether the asynchronous commits from before
// the transaction are flushed: PostgreSQL needs at most three times wal_writer_delay for that.
const durableQuery = `
SELECT pg_current_wal_flush_lsn(), clock_timestamp() - now() > 4 * current_setting('wal_writer_delay')::interval`

// end returns a position after the commits that the snapshot shows. The very end of the log would
// do, but an idle source leaves other records unflushed for a long time.
func (s *snapshot) end(ctx context.Context) (pglogrepl.LSN, error) {
	inserted, err := s.logEnd(ctx)
	for ; err == nil; err = pause.For(ctx, 20*time.Millisecond) {
		rows, err := s.query(ctx, durableQuery)
		if err != nil {
			return 0, err
		}
		flushed, err := pglogrepl.ParseLSN(rows[0][0])
		if err != nil || uint64(flushed) >= inserted || rows[0][1] == "t" {
			return min(flushed, pglogrepl.LSN(inserted)), err
		}
	}
	return 0, err
}
