package replication

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// PostgreSQL streams a commit as soon as it is in the log. Queries see it a moment later, or once a
// synchronous standby has it. So a query that completes or checks the stream waits for that.

// visibleWithin limits that wait.
const visibleWithin = 5 * time.Second

var errInvisible = errors.New("a streamed transaction is not visible in the source, which may be waiting for a synchronous standby")

// visibleQuery extends the stream's transaction ID of 32 bits to the nearest one of 64.
const visibleQuery = `
SELECT txid_visible_in_snapshot(x + (($1::bigint - x + 2147483648) & 4294967295) - 2147483648, s)
FROM txid_current_snapshot() s, txid_snapshot_xmax(s) x`

// awaitVisible waits until queries see a committed transaction; 0 = none.
func (c *control) awaitVisible(ctx context.Context, xid uint32) error {
	for began := time.Now(); xid != 0 && c.visible.Load() != xid; {
		rows, err := c.query(ctx, visibleQuery, fmt.Sprint(xid))
		switch {
		case err != nil:
		case rows[0][0] == "t":
			c.visible.Store(xid)
		case time.Since(began) > visibleWithin:
			err = errInvisible
		default:
			err = pause.For(ctx, time.Since(began)/4)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
