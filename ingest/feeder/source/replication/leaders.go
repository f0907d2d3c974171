package replication

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/budget"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
)

// maxLinger limits how long transactions are collected in order to look less often at the rows of
// leaders.
const maxLinger = time.Second

// awaitLeaders precedes a write of a feed's changes. One look at its leaders serves all the
// transactions that had committed before, so a backlog is applied at full speed.
func (a *applier) awaitLeaders(ctx context.Context, f *feedStream) error {
	// The stream cannot wait for the copy of a replicated leader, because that copy waits for the
	// stream.
	if err := f.feed.CheckLeaders(); err != nil {
		return err
	}
	if !f.feed.HasPolledLeaders() || f.led != nil && f.led.has(f.xid) {
		return nil
	}
	if !f.delaysCommits {
		err := a.queries.awaitVisible(ctx, f.xid)
		if f.delaysCommits = errors.Is(err, errInvisible); f.delaysCommits {
			f.feed.Log.Warn("changes may now arrive before those of the feeds that they come after", "reason", err)
		} else if err != nil {
			return err
		}
	}
	led, err := a.queries.readSnapshot(ctx, "''")
	if err != nil {
		return err
	}
	// An ended context would close the connection, so the server limits the duration of the query.
	digest := func(_ context.Context, leader *pipeline.Feed, filter source.Filter) (string, error) {
		began := time.Now()
		defer func() { f.leaderAccount().Charge(min(time.Since(began), maxLinger)) }()
		return a.queries.digestRows(ctx, leader, filter)
	}
	if err := f.feed.AwaitLeaders(ctx, digest); err != nil {
		return err
	}
	f.led = led
	return nil
}

// leaderAccount has the debt of the looks at a feed's leaders. No feed's name has a comma.
func (f *feedStream) leaderAccount() budget.Account {
	return f.feed.Budget.Account(f.feed.Name + ",after")
}

// lingerTime returns how long committed changes wait for others, so that the looks at leaders stay
// within poll-load.
func (a *applier) lingerTime() time.Duration {
	wait := linger
	for _, f := range a.attached {
		if f.feed.HasPolledLeaders() {
			wait = max(wait, f.leaderAccount().Wait())
		}
	}
	return min(wait, maxLinger)
}

// digestRows is a pipeline.RowDigester that needs no new connection.
func (c *control) digestRows(ctx context.Context, f *pipeline.Feed, filter source.Filter) (string, error) {
	all, err := f.Database.Statement(f.From, f.Relation().Query)
	if err != nil {
		return "", err
	}
	sql := "SELECT count(*), sum(hashtextextended(feed_source::text, 0)) FROM (" + all + "\n) AS feed_source"
	if filter.DateColumn != "" {
		sql += fmt.Sprintf(" WHERE %s BETWEEN '%s' AND '%s'", f.Database.Quote(filter.DateColumn), times.Format(filter.From), times.Format(filter.To))
	}
	timeout := fmt.Sprintf("SELECT set_config('statement_timeout', '%d', true)", pipeline.LeaderPatience.Milliseconds()/2)
	rows, err := c.queryAfter(ctx, []string{timeout}, sql)
	return fmt.Sprint(rows), err
}
