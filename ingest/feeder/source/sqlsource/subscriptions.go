package sqlsource

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// subscriptionQuery describes the logical subscriptions that fill some tables, which its parameter
// selects. It needs no privilege.
//
// A subscription is down unless all these tables have been copied and its worker has received a
// keepalive, which the publisher sends when it has no more changes. A disabled subscription has no
// worker. Like the receiver of a standby, a worker asks a silent publisher for a reply after half
// of its timeout. A worker that waits for a lock reads no messages, so it is silent too.
const subscriptionQuery = `
SELECT srsubid, (bool_or(srsubstate NOT IN ('r', 's')) OR max(latest_end_lsn - '0/0') IS NULL)::int, max(received_lsn - '0/0'),
  extract(epoch FROM current_setting('wal_receiver_timeout')::interval),
  extract(epoch FROM clock_timestamp() - max(last_msg_receipt_time) FILTER (WHERE received_lsn IS NOT NULL)),
  max(pid) FILTER (WHERE received_lsn IS NOT NULL), max(latest_end_lsn - '0/0'),
  bool_or(latest_end_time = last_msg_send_time AND received_lsn IS NOT NULL)::int
FROM pg_subscription_rel LEFT JOIN pg_stat_subscription ON subid = srsubid AND relid IS NULL
WHERE %s GROUP BY srsubid`

// fillsTable is the condition for one table, whose quoted name is the parameter. The rows of a
// view, or of a table in a hierarchy, may come from any subscription.
const fillsTable = `NOT EXISTS (SELECT FROM pg_class WHERE oid = to_regclass(convert_from(decode('%x', 'hex'), 'UTF8'))
  AND oid <> srrelid AND relkind = 'r' AND NOT relhassubclass AND NOT relispartition)`

// worker is one reading of the process that applies a subscription.
type worker struct {
	pid       string // It is "" if no process has received anything.
	received  uint64 // This is the position of its last message.
	keepalive uint64 // This is the position of its last keepalive.
	idle      bool   // Its last message was a keepalive.
}

// succession follows the workers of a subscription. PostgreSQL replaces a worker that has failed,
// and the successor looks healthy until it fails in the same transaction.
type succession struct {
	pid      string // This is the last worker that was seen.
	received uint64 // No worker was seen beyond this position.
	repeats  bool   // That worker has not been seen to get past its predecessors.
}

// note adds a reading, and reports whether the worker may be repeating a failed transaction. The
// rows of a transaction can lie before the last keepalive, so a worker that has only reached the
// position of its predecessors must also be idle.
func (s *succession) note(w worker) bool {
	if w.pid == "" {
		return s.repeats
	}
	if s.pid != "" && s.pid != w.pid {
		s.repeats = true
	}
	if w.keepalive > s.received || w.keepalive == s.received && w.idle {
		s.repeats = false
	}
	s.pid, s.received = w.pid, max(s.received, w.received)
	return s.repeats
}

// subscriptionReader reads the state of a logical subscriber.
type subscriptionReader struct {
	mutex       sync.Mutex             // It keeps the readings in order.
	successions map[string]*succession // The key is the OID of a subscription.
}

// read describes the subscriptions that may fill some relations; nil if there is none.
func (s *subscriptionReader) read(ctx context.Context, db *sqldb.Database, of []source.Relation) (*source.Replica, error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	rows, err := db.Texts(ctx, fmt.Sprintf(subscriptionQuery, fillsAny(db, of)))
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	r := &source.Replica{}
	for _, row := range rows {
		w := worker{pid: row[5], idle: row[7] == "1"}
		w.received, _ = strconv.ParseUint(row[2], 10, 64) // NULL becomes 0.
		w.keepalive, _ = strconv.ParseUint(row[6], 10, 64)
		repeats := s.successionOf(row[0]).note(w)
		link := receiverLink(row[1] == "1" || repeats, row[2], row[3], row[4])
		link.Name = row[0]
		r.Stopped, r.Links = r.Stopped || link.Down, append(r.Links, link)
	}
	requireTimeout(r)
	return r, nil
}

func (s *subscriptionReader) successionOf(subscription string) *succession {
	if s.successions == nil {
		s.successions = map[string]*succession{}
	}
	if s.successions[subscription] == nil {
		s.successions[subscription] = &succession{}
	}
	return s.successions[subscription]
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
