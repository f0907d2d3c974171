package sqlsource

import (
	"context"
	"strconv"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// Replica implements source.Source.
func (s *server) Replica(ctx context.Context, of ...source.Relation) (*source.Replica, error) {
	if !s.db.IsPostgres() {
		return s.channels.read(ctx, s.db)
	}
	r, err := s.readPostgres(ctx, of)
	if failure := sqldb.StatementFailure(err); failure != "" {
		return &source.Replica{Unknown: true, Unseen: "the source may be a replica, whose lag the feed cannot see (" + failure + ")"}, nil
	}
	return r, err
}

// readPostgres first asks for the role of the server, because not every service has the functions
// of replicas on its primary.
func (s *server) readPostgres(ctx context.Context, of []source.Relation) (*source.Replica, error) {
	rows, err := s.db.Texts(ctx, "SELECT pg_is_in_recovery()::int, (EXISTS (SELECT FROM pg_subscription_rel))::int")
	switch {
	case err != nil:
		return nil, err
	case rows[0][0] == "1":
		return readStandby(ctx, s.db)
	case rows[0][1] == "1":
		return s.subscriptions.read(ctx, s.db, of)
	}
	return nil, nil
}

// standbyQuery describes a standby of PostgreSQL.
//
// The primary also sends the full pages of an open transaction, so the received log may end within
// a record, which cannot be applied yet. A receiver asks a silent primary for a reply after half of
// its timeout. It has a row only while it is connected, in which most users see only the pid.
const standbyQuery = `
SELECT CASE WHEN known % page = 0 AND known - applied < page AND NOT pg_is_wal_replay_paused() THEN applied ELSE known END,
  applied, extract(epoch FROM now() - pg_last_xact_replay_timestamp()),
  (pid IS NULL OR status <> 'streaming')::int, CASE WHEN pid IS NOT NULL AND status IS NULL THEN ` + statsGrant + ` END,
  pg_last_wal_receive_lsn(), extract(epoch FROM timeout),
  CASE WHEN status = 'streaming' THEN extract(epoch FROM clock_timestamp() - last_msg_receipt_time) END
FROM (SELECT current_setting('wal_block_size')::int, current_setting('wal_receiver_timeout')::interval) settings(page, timeout)
  LEFT JOIN pg_stat_wal_receiver ON true,
  LATERAL (SELECT greatest(pg_last_wal_receive_lsn(), latest_end_lsn) - '0/0', pg_last_wal_replay_lsn() - '0/0') log(known, applied)`

func readStandby(ctx context.Context, db *sqldb.Database) (*source.Replica, error) {
	rows, err := db.Texts(ctx, standbyQuery)
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	row := rows[0]
	link := receiverLink(row[3] == "1", row[5], row[6], row[7])
	r := &source.Replica{Age: parseSeconds(row[2]), Stopped: link.Down, Links: []source.Link{link}, Grant: row[4]}
	r.Known, _ = strconv.ParseUint(row[0], 10, 64) // NULL = nothing was streamed
	r.Applied, _ = strconv.ParseUint(row[1], 10, 64)
	if r.Grant != "" {
		r.Unseen = "the source is a replica, and this user cannot see all of its lag"
	}
	requireTimeout(r)
	return r, nil
}

// requireTimeout marks a replica of PostgreSQL whose receivers never ask a silent primary for a
// reply. A lost primary then looks like an idle one.
func requireTimeout(r *source.Replica) {
	if r.Links[0].Timeout == 0 {
		r.Unseen = "the source is a replica with wal_receiver_timeout = 0, which cannot tell a lost primary from an idle one"
		r.Remedy = "set wal_receiver_timeout to 60s at the source"
	}
}

// receiverLink returns the link of a process of PostgreSQL that receives a log. Its timeout and its
// silence are in seconds.
func receiverLink(down bool, progress, timeout, silence string) source.Link {
	link := source.Link{Progress: progress, Timeout: parseSeconds(timeout), Silence: parseSeconds(silence)}
	link.Down = down || link.Timeout > 0 && link.Silence > link.Timeout/2+source.HeartbeatGrace
	return link
}

// parseSeconds returns 0 for NULL.
func parseSeconds(text string) time.Duration {
	seconds, _ := strconv.ParseFloat(text, 64)
	return time.Duration(max(0, seconds) * float64(time.Second))
}
