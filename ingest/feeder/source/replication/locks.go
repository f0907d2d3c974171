package replication

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// lockPatience is how long a locked table may delay the start of the other feeds. Giving up costs a
// copy of the table, so a brief lock is awaited.
const lockPatience = 2 * time.Second

// blockersQuery returns the processes for which a reader of some tables would wait. A reader also
// waits behind a lock that is not granted yet. A prepared transaction has no process.
const blockersQuery = `
SELECT coalesce('process ' || pid, 'a prepared transaction') FROM pg_locks WHERE relation = ANY ($1::oid[]) AND mode = 'AccessExclusiveLock'
  AND database = (SELECT oid FROM pg_database WHERE datname = current_database()) ORDER BY granted DESC`

// oids returns the table and its partitions as an array of PostgreSQL.
func (c *catalog) oids() string {
	var oids []string
	for _, r := range c.relations {
		oids = append(oids, r.oid)
	}
	return "{" + strings.Join(oids, ",") + "}"
}

// awaitReadable fails if a table stays locked against readers for lockPatience.
func (c *control) awaitReadable(ctx context.Context, cat *catalog) error {
	for began := time.Now(); ; {
		rows, err := c.query(ctx, blockersQuery, cat.oids())
		switch {
		case hasState(err, insufficientPrivilege): // follow.CheckAll still limits the wait
			return nil
		case len(rows) == 0:
			return err
		case time.Since(began) >= lockPatience:
			return fmt.Errorf("%s is locked by %s of the source; the feed continues when that lock ends", cat.table().name, rows[0][0])
		}
		if err := pause.For(ctx, lockPatience/20); err != nil {
			return err
		}
	}
}
