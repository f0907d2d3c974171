package compare

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const barUpdates = "updates of the bars"

var feedQuotes = &benchmark{
	name: "feed-quotes", what: "from a commit in PostgreSQL until a query shows it, at 5,000 quotes a second into bars", alone: true,
	cached: nothingCached,
	sides: []side{sideFunc{subject, func(ctx context.Context, t *trial) (meter, error) { return quoteDelays(ctx, t, true) }},
		sideFunc{barUpdates, func(ctx context.Context, t *trial) (meter, error) { return quoteDelays(ctx, t, false) }}},
	ratios: []ratio{{key: "p50", of: p50, peers: []string{barUpdates}, floor: 1.5, aim: 1}, {key: "p99", of: p99, peers: []string{barUpdates}}},
}

// In a round of feed-quotes, a transaction changes the next quotesPerCommit listings every 2 ms.
// No listing changes twice in a round, so a query sees each transaction however late it is.
const (
	quoteCommits    = 1_000
	quotesPerCommit = 10
)

// quoteSchema takes the number of listings, the age of the newest bar in days, the start of an
// update, and quotesPerCommit. The value sent is the time of a write in Unix microseconds.
const quoteSchema = `create table listing as select n id, 's' || n subject, 'UTC' as zone from generate_series(0, %d - 1) n;
create table bar as select id, date '2024-01-31' - n as day, 1::float8 as close, 0::bigint sent from listing, generate_series(%d, 20) n;
create table quote as select id, 1::float8 as close, 0::bigint sent, timestamptz '2024-01-31 12:00Z' quoted_at from listing;
alter table listing add primary key (id); alter table quote add primary key (id); alter table bar add primary key (day, id); analyze;
create procedure ticks(total int) language plpgsql as $$ declare began timestamptz := clock_timestamp(); stamp bigint; begin
for n in 0..total - 1 loop
  perform pg_sleep_until(began + n * interval '2 ms');
  stamp := extract(epoch from clock_timestamp()) * 1e6;
  update %s id >= n * %d and id < (n + 1) * %[4]d;
  commit;
end loop; end $$;`

const quoteFeeds = `[source market]
url = %s
[feed listing]
from = listing
id = id
tags = zone
[feed bar]
from = bar
subject = id
references = listing
date = day
cadence = day
`

// quoteDelays measures a feed whose source changes its quotes, or else the bars of their day.
func quoteDelays(ctx context.Context, t *trial, quotes bool) (meter, error) {
	source, err := startFeedSource(ctx, t)
	if err != nil {
		return nil, err
	}
	commits, config, path := t.scaled(quoteCommits), fmt.Sprintf(quoteFeeds, source.url), t.newDir("feeds")+".ini"
	age, update := 0, "bar set close = close + 1, sent = stamp where day = '2024-01-31' and"
	if quotes {
		age, update = 1, "quote set close = close + 1, sent = stamp, quoted_at = quoted_at + interval '1 s' where"
		config += "quotes = quote\nquote-time = quoted_at\nquote-columns = close, sent\nquote-zone = zone\n"
	}
	if _, err := source.ask(fmt.Sprintf(quoteSchema, commits*quotesPerCommit, age, update, quotesPerCommit)); err != nil {
		return nil, err
	}
	if err := os.WriteFile(path, []byte(config), 0o600); err != nil {
		return nil, err
	}
	n, err := t.startNode(ctx, &t.ends, t.newDir("node"))
	if err == nil {
		_, err = source.launch(ctx, &t.ends, n, "streaming", "-config", path)
	}
	return func(ctx context.Context) (*sample, error) {
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		written, began := make(chan error, 1), time.Now()
		go func() {
			_, err := source.ask(fmt.Sprintf("call ticks(%d);", commits))
			written <- err
		}()
		o := &bench.Outcome{Requests: commits * quotesPerCommit, Latency: bench.NewLatency()}
		err := observeQuotes(ctx, n, began, o)
		o.Elapsed = time.Since(began)
		return &sample{Outcome: o}, errors.Join(err, <-written, n.expectReports(ctx, 21*o.Requests))
	}, err
}

// observeQuotes records when the first listing of each transaction shows a write of the round.
func observeQuotes(ctx context.Context, n *node, began time.Time, o *bench.Outcome) error {
	const window = 32 // transactions of one query
	var keys []string
	for id := 0; id < o.Requests; id += quotesPerCommit {
		keys = append(keys, "s"+strconv.Itoa(id))
	}
	q := &protocol.Recent{View: protocol.View{Table: "bar", IDs: []string{"sent"}, With: protocol.WithReports}, Limit: 1}
	var r protocol.Result
	for len(keys) > 0 {
		q.Subjects = keys[:min(len(keys), window)]
		if err := n.sdk.Recent(ctx, q, &r); err != nil {
			return err
		}
		now := time.Now().UnixMicro()
		for i := 0; i < len(r.Heads) && int64(r.Value(i, 0)) >= began.UnixMicro(); i++ {
			if err := o.Latency.RecordValue(max(1, now-int64(r.Value(i, 0)))); err != nil {
				return err
			}
			keys = keys[1:]
		}
		if err := pause.For(ctx, 250*time.Microsecond); err != nil {
			return err
		}
	}
	return nil
}
