package sqlsource

import (
	"context"
	"fmt"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// subscriptionQuery describes the logical subscriptions that fill some tables, which its parameter
// selects. It needs no privilege.
//
// A subscription is down unless all these tables have been copied and its worker has received a
// message. A disabled or failed subscription has no worker. Like the receiver of a standby, a
// worker asks a silent publisher for a reply after half of its timeout. A worker that waits for a
// lock reads no messages, so it is silent too.
const subscriptionQuery = `
SELECT srsubid, (bool_or(srsubstate NOT IN ('r', 's')) OR max(received_lsn - '0/0') IS NULL)::int, max(received_lsn - '0/0'),
  extract(epoch FROM current_setting('wal_receiver_timeout')::interval),
  extract(epoch FROM clock_timestamp() - max(last_msg_receipt_time) FILTER (WHERE received_lsn IS NOT NULL))
FROM pg_subscription_rel LEFT JOIN pg_stat_subscription ON subid = srsubid AND relid IS NULL
WHERE %s GROUP BY srsubid`

// fillsTable is the condition for one table, whose quoted name is the parameter. The rows of a
// view, or of a table in a hierarchy, may come from any subscription.
const fillsTable = `NOT EXISTS (SELECT FROM pg_class WHERE oid = to_regclass(convert_from(decode('%x', 'hex'), 'UTF8'))
  AND oid <> srrelid AND relkind = 'r' AND NOT relhassubclass AND NOT relispartition)`

// readSubscriptions describes the subscriptions that may fill some relations; nil if there is none.
func readSubscriptions(ctx context.Context, db *sqldb.Database, of []source.Relation) (*source.Replica, error) {
	rows, err := db.Texts(ctx, fmt.Sprintf(subscriptionQuery, fillsAny(db, of)))
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	r := &source.Replica{}
	for _, row := range rows {
		link := receiverLink(row[1] == "1", row[2], row[3], row[4])
		link.Name = row[0]
		r.Stopped, r.Links = r.Stopped || link.Down, append(r.Links, link)
	}
	return r, nil
}

// fillsAny returns the condition of subscriptionQuery. A query may read any table.
func fillsAny(db *sqldb.Database, relations []source.Relation) string {
	var conditions []string
	for _, r := range relations {
		table, err := db.QuoteTable(r.Table)
		if r.Query != "" || err != nil {
			return "true"
		}
		conditions = append(conditions, fmt.Sprintf(fillsTable, table))
	}
	if len(conditions) == 0 {
		return "true"
	}
	return strings.Join(conditions, " OR ")
}
