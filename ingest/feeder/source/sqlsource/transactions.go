package sqlsource

import (
	"context"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// Each query of this file returns rows of a kind, an ID, a Unix time and a process. The kinds
// "open" and "successor" are a source.Transaction. The kind "hidden" says that the source has
// writers which no view shows. To list too much only makes a poll read more rows, so the queries
// exclude little.

// Transactions implements source.Source.
func (s *server) Transactions(ctx context.Context) (t source.Transactions, err error) {
	var rows [][]string
	if s.db.IsPostgres() {
		rows, err = s.db.Texts(ctx, postgresWriters)
	} else {
		list, _ := innoDBLists.LoadOrStore(s.db.String(), &innoDBList{turn: make(chan struct{}, 1)})
		rows, err = list.(*innoDBList).read(ctx, s.db)
	}
	if sqldb.IsRejection(err) {
		return source.Transactions{Hidden: true}, nil
	}
	for _, row := range rows {
		if row[0] == "hidden" {
			t.Hidden = true
			continue
		}
		began, _ := strconv.ParseInt(row[2], 10, 64) // NULL becomes 0, which means unknown.
		t.Open = append(t.Open, source.Transaction{ID: row[1], Process: row[3], Began: began, Successor: row[0] == "successor"})
	}
	return t, err
}

// postgresWriters lists the transactions of a PostgreSQL database, and needs no privilege.
//
//   - pg_stat_activity has no xact_start for another role's session without pg_read_all_stats, nor
//     for any session with track_activities = off. But every transaction locks its virtual ID, and
//     pg_locks shows that to all users.
//   - application_name identifies nobody, because a pooler passes it on to its next client. Nor
//     does backend_type, because background workers such as those of pg_cron write too. Only
//     processes without a user, such as autovacuum, change no rows.
//   - A transaction that has not written yet counts however old it is, because now() is its start.
//   - All transactions of one message have its arrival as their now() and their xact_start.
//   - A prepared transaction has left its session, and pg_prepared_xacts does not have its start.
//     That view is read second, so that a transaction which is being prepared is in either part.
//   - The rows of a standby, a subscriber or a foreign table are written on another server.
const postgresWriters = `
SELECT 'open', virtualtransaction, floor(extract(epoch FROM xact_start))::bigint, pid
FROM pg_locks JOIN pg_stat_activity USING (pid)
WHERE virtualxid = virtualtransaction AND datname = current_database() AND usesysid IS NOT NULL AND pid <> pg_backend_pid()
UNION ALL
SELECT 'successor', transaction::text, floor(extract(epoch FROM prepared))::bigint, NULL FROM pg_prepared_xacts WHERE database = current_database()
UNION ALL
SELECT 'hidden', NULL, NULL, NULL WHERE pg_is_in_recovery() OR EXISTS (SELECT FROM pg_foreign_table)
  OR EXISTS (SELECT FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE datname = current_database())`

// mysqlStatements lists the running statements of MySQL or MariaDB, in all databases.
//
//   - now() is the start of a statement. InnoDB lists the transaction only once the statement has
//     its table and metadata locks, and never lists a statement on a table of another engine.
//   - A SELECT counts too, because it may call a function that writes.
//   - The column time is rounded down, which the query allows for with one second.
//   - The threads of "system user" apply what was written on another server, as on a replica or on
//     a member of a Galera cluster or a replication group. Only its daemons write nothing.
const mysqlStatements = `
SELECT DISTINCT if(user = 'system user', 'hidden', 'open'), '', unix_timestamp() - greatest(time, 0) - 1, '' FROM information_schema.processlist
WHERE id <> connection_id() AND command NOT IN ('Sleep', 'Daemon') AND (info IS NOT NULL OR user = 'system user')`

// innoDBTransactions lists the transactions that may write, in all databases, including prepared XA
// transactions. Unlike the list of statements, it is rejected without the privilege PROCESS.
//
//   - trx_started follows the first statement's wait for locks, so each row is a successor.
//   - trx_id changes with the first write, and the thread with XA PREPARE, so the start is the ID.
//   - InnoDB prints times in the zone of the operating system, whatever the session's zone is.
//   - A client without autocommit may keep a transaction open for days after a mere read. Its later
//     statements have their own times. It counts for an hour, in case it supplies earlier times.
const innoDBTransactions = `
SELECT DISTINCT 'successor', began AS id, began, '' FROM (
  SELECT floor(unix_timestamp(convert_tz(trx_started, 'SYSTEM', '+00:00'))) AS began, trx_rows_modified FROM information_schema.innodb_trx
  WHERE trx_is_read_only = 0) AS writers
WHERE trx_rows_modified > 0 OR began > unix_timestamp() - 3600`

// innoDBRest exceeds the 100 ms for which nobody may read InnoDB's list of transactions before the
// server renews it. Readers that come more often would see one list for ever.
const innoDBRest = 150 * time.Millisecond

// innoDBLists has an innoDBList for each URL.
var innoDBLists sync.Map

// innoDBList lets the feeds of a source share their readings of its statements and transactions,
// and keeps innoDBRest between two readings.
type innoDBList struct {
	turn         chan struct{} // a lock that guards the other fields
	rows         [][]string
	began, ended time.Time // of the last successful reading
}

// read returns the rows of a reading that has begun after the call. It reads the statements first,
// so that a statement which ends meanwhile has committed, or is in the list of transactions.
func (i *innoDBList) read(ctx context.Context, db *sqldb.Database) ([][]string, error) {
	called := time.Now()
	select {
	case i.turn <- struct{}{}:
		defer func() { <-i.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if i.began.After(called) {
		return i.rows, nil
	}
	if err := pause.For(ctx, max(0, innoDBRest-time.Since(i.ended))); err != nil {
		return nil, err
	}
	began := time.Now()
	statements, err := db.Texts(ctx, mysqlStatements)
	if err != nil {
		return nil, err
	}
	transactions, err := db.Texts(ctx, innoDBTransactions)
	if err != nil {
		return nil, err
	}
	i.rows, i.began, i.ended = slices.Concat(statements, transactions), began, time.Now()
	return i.rows, nil
}
