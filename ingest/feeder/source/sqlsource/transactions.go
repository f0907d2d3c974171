package sqlsource

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// Transactions implements source.Source.
func (s *server) Transactions(ctx context.Context, limit time.Duration) (source.Transactions, error) {
	if s.db.IsPostgres() {
		return s.postgresTransactions(ctx, limit)
	}
	return s.mysqlTransactions(ctx, limit)
}

// activityQuery finds the oldest transaction. Its ending is the limit of the age, as an interval.
const activityQuery = `
SELECT floor(extract(epoch FROM min(xact_start)))::bigint, CASE WHEN NOT ` + hasStats + ` THEN ` + statsGrant + ` END
FROM pg_stat_activity WHERE datname = current_database() AND backend_type = 'client backend' AND pid <> pg_backend_pid()
  AND application_name <> 'kamaitachi' AND xact_start > now() - interval `

func (s *server) postgresTransactions(ctx context.Context, limit time.Duration) (t source.Transactions, _ error) {
	rows, err := s.db.Texts(ctx, activityQuery+fmt.Sprintf("'%.3f s'", limit.Seconds()))
	if sqldb.IsRejection(err) {
		return source.Transactions{Hidden: true, Failure: sqldb.StatementFailure(err)}, nil
	} else if err != nil {
		return t, err
	}
	t.Hidden, t.Grant = rows[0][1] != "", rows[0][1]
	if rows[0][0] != "" {
		t.Oldest, err = strconv.ParseInt(rows[0][0], 10, 64)
	}
	return t, err
}

// innoDBQuery lists the start and the age of the transactions that may write, in all databases.
// InnoDB prints their times in the zone of the operating system, whatever the session's zone is.
const innoDBQuery = `
SELECT DISTINCT began, unix_timestamp() - began FROM (
  SELECT floor(unix_timestamp(convert_tz(trx_started, 'SYSTEM', '+00:00'))) AS began FROM information_schema.innodb_trx
  WHERE trx_is_read_only = 0) AS writers ORDER BY began`

func (s *server) mysqlTransactions(ctx context.Context, limit time.Duration) (source.Transactions, error) {
	list, _ := innoDBLists.LoadOrStore(s.db.String(), &innoDBList{turn: make(chan struct{}, 1)})
	rows, err := list.(*innoDBList).read(ctx, s.db)
	if sqldb.IsRejection(err) {
		return s.deniedTransactions(ctx, err)
	} else if err != nil {
		return source.Transactions{}, err
	}
	for _, row := range rows {
		if row[0] != "" && parseSeconds(row[1]) < limit {
			return source.Transactions{Oldest: int64(parseSeconds(row[0]) / time.Second)}, nil
		}
	}
	return source.Transactions{}, nil
}

// deniedTransactions explains why a server has rejected innoDBQuery.
func (s *server) deniedTransactions(ctx context.Context, rejection error) (source.Transactions, error) {
	if !sqldb.LacksGlobalPrivilege(rejection) {
		return source.Transactions{Hidden: true, Failure: sqldb.StatementFailure(rejection)}, nil
	}
	if s.processGrant.Load() == nil {
		user, err := readAccount(ctx, s.db)
		if err != nil {
			return source.Transactions{}, err
		}
		s.processGrant.Store(new(user.grant("PROCESS ON *.*")))
	}
	return source.Transactions{Hidden: true, Grant: *s.processGrant.Load()}, nil
}

// innoDBRest exceeds the 100 ms for which nobody may read InnoDB's list of transactions before the
// server renews it. Readers that come more often would see one list for ever.
const innoDBRest = 150 * time.Millisecond

// innoDBLists has an innoDBList for each URL.
var innoDBLists sync.Map

// innoDBList lets the feeds of a source share their readings of innoDBQuery, and keeps innoDBRest
// between two readings.
type innoDBList struct {
	turn         chan struct{} // a lock that guards the other fields
	rows         [][]string
	began, ended time.Time // of the last successful reading
}

// read returns the rows of a reading that has begun after the call.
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
	rows, err := db.Texts(ctx, innoDBQuery)
	if err == nil {
		i.rows, i.began, i.ended = rows, began, time.Now()
	}
	return rows, err
}
