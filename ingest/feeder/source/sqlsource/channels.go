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

// replicaSigns return a row if a server seems to be a replica. They need no privilege. MariaDB
// has a period of heartbeats once it has a primary, even while its replication is stopped.
var replicaSigns = []string{
	"SHOW GLOBAL VARIABLES WHERE Variable_name IN ('read_only', 'innodb_read_only') AND Value <> 'OFF'",
	"SHOW GLOBAL STATUS WHERE Variable_name IN ('Slave_running', 'Slaves_running', 'Slave_heartbeat_period') " +
		"AND Value NOT IN ('', 'OFF', '0', '0.000')",
}

const timeoutQuery = "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('replica_net_timeout', 'slave_net_timeout')"

// heartbeatQuery returns what MySQL omits from its list of channels: the count and the interval of
// heartbeats, and the age of the last heartbeat or transaction. A time that is not set is zero.
const heartbeatQuery = `
SELECT channel_name, count_received_heartbeats, heartbeat_interval, unix_timestamp(now(6)) - nullif(greatest(
  coalesce(unix_timestamp(last_heartbeat_timestamp), 0), coalesce(unix_timestamp(last_queued_transaction_end_queue_timestamp), 0)), 0)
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

// guessReplica describes a server whose channels the user may not list.
func (c *channelReader) guessReplica(ctx context.Context, db *sqldb.Database) (*source.Replica, error) {
	for _, sql := range replicaSigns {
		rows, err := db.Texts(ctx, sql)
		if err != nil && sqldb.StatementFailure(err) == "" {
			return nil, err
		}
		if len(rows) == 0 {
			continue
		}
		if err := c.identify(ctx, db); err != nil {
			return nil, err
		}
		privileges := append([]string{"REPLICATION CLIENT ON *.*"}, heartbeatPrivileges...)
		if c.user.isMariaDB {
			privileges = []string{"REPLICA MONITOR ON *.*"}
		}
		return &source.Replica{Unknown: true, Unseen: "the source seems to be a replica, whose lag this user cannot see",
			Grant: c.user.grant(privileges...)}, nil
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
