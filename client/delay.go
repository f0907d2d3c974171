package client

import (
	"cmp"
	"context"
	"strconv"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Delay says whether the newest data of a table is delayed, because the node is behind, a feed has
// stopped, or data that a calendar expects is late (docs/reference/watches.md#delayed-data). The
// zero value means that the table is current. table is a name or a number; "" = table 1.
//
// One call costs one request, so an application can poll it and send its queries without notices.
// Feeds has the verdicts on all tables.
func (c *Client) Delay(ctx context.Context, table string, opts ...CallOption) (protocol.Staleness, error) {
	var list protocol.FeedList
	if err := c.Feeds(ctx, &list, opts...); err != nil {
		return protocol.Staleness{}, err
	}
	table = cmp.Or(table, "1")
	for _, d := range list.Delays {
		if d.Table == table || strconv.FormatUint(uint64(d.Number), 10) == table {
			return d.Stale, nil
		}
	}
	return protocol.Staleness{}, protocol.Errorf(protocol.CodeNotFound, "table %.80q does not exist", table)
}
