package sqlsource

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// channelStatements list the channels of replication: in MariaDB, in MySQL from 8.0.22 on, and in
// earlier versions.
var channelStatements = []string{"SHOW ALL SLAVES STATUS", "SHOW REPLICA STATUS", "SHOW SLAVE STATUS"}

const readOnlyQuery = "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('read_only', 'innodb_read_only') AND Value <> 'OFF'"

// leftGroupQuery returns a row if a server of MySQL has left its replication group.
const leftGroupQuery = `
SELECT 1 FROM performance_schema.replication_connection_status WHERE channel_name = 'group_replication_applier' AND service_state <> 'ON'`

// feedFromPrimary is the remedy for a replica that no privilege lets a feed measure.
const feedFromPrimary = "feed from the primary"

// replicaSigns return a row if a server seems to be a replica. They need no privilege. MariaDB
// has a period of heartbeats once it has a primary, even while its replication is stopped.
var replicaSigns = []string{
	readOnlyQuery,
	"SHOW GLOBAL STATUS WHERE Variable_name IN ('Slave_running', 'Slaves_running', 'Slave_heartbeat_period') " +
		"AND Value NOT IN ('', 'OFF', '0', '0.000')",
}

const timeoutQuery = "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('replica_net_timeout', 'slave_net_timeout')"

// heartbeatQuery returns what MySQL omits from its list of channels: the count and the interval of
// heartbeats, the age of the last heartbeat or transaction, and the delay of the link. A time that
// is not set is zero.
//
// The delay is the age of the transaction that is arriving, or else the time that the last one took
// from its commit to the replica. A primary sends a heartbeat only when it has sent all of its log.
const heartbeatQuery = `
SELECT channel_name, count_received_heartbeats, heartbeat_interval, unix_timestamp(now(6)) - nullif(greatest(
  coalesce(unix_timestamp(last_heartbeat_timestamp), 0), coalesce(unix_timestamp(last_queued_transaction_end_queue_timestamp), 0)), 0),
  coalesce(unix_timestamp(now(6)) - nullif(unix_timestamp(queueing_transaction_immediate_commit_timestamp), 0),
    CASE WHEN coalesce(unix_timestamp(last_heartbeat_timestamp), 0) < unix_timestamp(last_queued_transaction_end_queue_timestamp)
      THEN unix_timestamp(last_queued_transaction_end_queue_timestamp) - unix_timestamp(last_queued_transaction_immediate_commit_timestamp) END)
FROM performance_schema.replication_connection_status JOIN performance_schema.replication_connection_configuration USING (channel_name)`

var heartbeatPrivileges = []string{
	"SELECT ON performance_schema.replication_connection_status",
	"SELECT ON performance_schema.replication_connection_configuration",
}

// deniedRest is the time for which a server that has denied the statements is not asked again.
const deniedRest = time.Minute

// channelReader reads the state of a replica of MySQL or MariaDB.
type channelReader struct {
	mutex     sync.Mutex
	statement string // that has worked; "" = none has
	deniedAt  time.Time
	guess     *source.Replica // since deniedAt
	user      account         // zero until a replica needs it
}

func (c *channelReader) read(ctx context.Context, db *sqldb.Database) (*source.Replica, error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if time.Since(c.deniedAt) < deniedRest {
		return c.guess, nil
	}
	statements := channelStatements
	if c.statement != "" {
		statements = slices.Concat([]string{c.statement}, statements)
	}
	for _, c.statement = range statements {
		r, err := readChannels(ctx, db, c.statement)
		if r != nil {
			return r, c.completeLinks(ctx, db, r)
		}
		if err == nil {
			return c.readUnlisted(ctx, db)
		}
		if sqldb.StatementFailure(err) == "" {
			return nil, err
		}
	}
	c.statement = ""
	guess, err := c.guessReplica(ctx, db)
	if err == nil {
		c.guess, c.deniedAt = guess, time.Now()
	}
	return guess, err
}

// readUnlisted describes a server that lists no channel. It may get its rows in another way, as a
// member of a replication group or a reader of shared storage does. A primary gives nil.
func (c *channelReader) readUnlisted(ctx context.Context, db *sqldb.Database) (*source.Replica, error) {
	if err := c.identify(ctx, db); err != nil {
		return nil, err
	}
	if !c.user.isMariaDB {
		left, err := findsRow(ctx, db, leftGroupQuery)
		if err != nil {
			return nil, err
		}
		if left {
			return &source.Replica{Stopped: true, Unseen: "the source has left its replication group", Remedy: feedFromPrimary}, nil
		}
	}
	if readOnly, err := findsRow(ctx, db, readOnlyQuery); !readOnly {
		return nil, err
	}
	return &source.Replica{Unknown: true, Unseen: "the source is read-only, and shows no channel of replication whose lag could be measured",
		Remedy: feedFromPrimary}, nil
}

// findsRow reports whether a statement returns a row. One that the server rejects returns none.
func findsRow(ctx context.Context, db *sqldb.Database, sql string) (bool, error) {
	rows, err := db.Texts(ctx, sql)
	if sqldb.StatementFailure(err) != "" {
		return false, nil
	}
	return err == nil && len(rows) > 0, err
}

// distrustMariaDB marks a replica of MariaDB. Its own lag compares its two threads, and is 0 while
// the primary's changes wait for a slow link.
func distrustMariaDB(r *source.Replica) {
	r.Unseen, r.Remedy = "the source is a replica of MariaDB, which does not show the delay of its link to the primary", feedFromPrimary
}

// guessReplica describes a server whose channels the user may not list.
func (c *channelReader) guessReplica(ctx context.Context, db *sqldb.Database) (*source.Replica, error) {
	for _, sql := range replicaSigns {
		found, err := findsRow(ctx, db, sql)
		if err != nil {
			return nil, err
		}
		if !found {
			continue
		}
		if err := c.identify(ctx, db); err != nil {
			return nil, err
		}
		r := &source.Replica{Unknown: true, Unseen: "the source seems to be a replica, whose lag this user cannot see",
			Grant: c.user.grant(append([]string{"REPLICATION CLIENT ON *.*"}, heartbeatPrivileges...)...)}
		if c.user.isMariaDB {
			r.Grant = c.user.grant("REPLICA MONITOR ON *.*")
			distrustMariaDB(r)
		}
		return r, nil
	}
	return nil, nil
}

func (c *channelReader) identify(ctx context.Context, db *sqldb.Database) (err error) {
	if c.user.name == "" {
		c.user, err = readAccount(ctx, db)
	}
	return err
}

// completeLinks adds what the list of channels lacks.
func (c *channelReader) completeLinks(ctx context.Context, db *sqldb.Database, r *source.Replica) error {
	if err := c.identify(ctx, db); err != nil {
		return err
	}
	timeouts, err := db.Texts(ctx, timeoutQuery)
	if err != nil && sqldb.StatementFailure(err) == "" {
		return err
	}
	for i := 0; i < len(r.Links) && len(timeouts) > 0; i++ {
		r.Links[i].Timeout = parseSeconds(timeouts[0][1])
	}
	if c.user.isMariaDB {
		distrustMariaDB(r)
		return nil
	}
	rows, err := db.Texts(ctx, heartbeatQuery)
	if failure := sqldb.StatementFailure(err); failure != "" {
		r.Unseen = "the source is a replica, and this user cannot see its heartbeats"
		if sqldb.LacksTablePrivilege(err) {
			r.Grant = c.user.grant(heartbeatPrivileges...)
		} else {
			r.Unseen += " (" + failure + ")"
		}
		return nil
	}
	for _, row := range rows {
		if at := slices.IndexFunc(r.Links, func(l source.Link) bool { return l.Name == row[0] }); at >= 0 {
			link := &r.Links[at]
			link.Progress += " " + row[1]
			link.Heartbeat, link.Silence = parseSeconds(row[2]), parseSeconds(row[3])
			r.Lag = max(r.Lag, parseSeconds(row[4]).Truncate(time.Second))
		}
	}
	return err
}

// readChannels describes all channels, with the greatest of their lags; nil if there is none.
func readChannels(ctx context.Context, db *sqldb.Database, sql string) (r *source.Replica, _ error) {
	rows, err := db.Read(ctx, sqldb.Query{SQL: sql, MayRound: true})
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var row dataset.Row
	for err = rows.NextRow(&row); err == nil; err = rows.NextRow(&row) {
		if r == nil {
			r = &source.Replica{}
		}
		var link source.Link
		for i, column := range rows.Columns {
			switch text := string(row.Fields[i]); channelField(column.Name) {
			case "connection_name", "channel_name":
				link.Name = text
			case "replica_io_running":
				link.Down = text != "Yes"
			case "replica_sql_running":
				r.Stopped = r.Stopped || text != "Yes"
			case "seconds_behind_source":
				r.Lag = max(r.Lag, parseSeconds(text))
			case "source_log_file", "read_source_log_pos", "replica_received_heartbeats":
				link.Progress += " " + text
			case "replica_heartbeat_period":
				link.Heartbeat = parseSeconds(text)
			}
		}
		r.Stopped, r.Links = r.Stopped || link.Down, append(r.Links, link)
	}
	if err != io.EOF {
		return nil, fmt.Errorf("%s: %w", db, err)
	}
	return r, nil
}

var olderTerms = strings.NewReplacer("master", "source", "slave", "replica")

// channelField returns the name of a column in the terms of current MySQL, in lower case.
func channelField(name string) string { return olderTerms.Replace(strings.ToLower(name)) }
