package compare

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

var pollBenchmarks = []*benchmark{{
	name: "feed-idle-poll", what: "an idle poll of a join with 400,000 rows in PostgreSQL; feeder and node",
	cached: "a checksum for each subject",
	sides:  []side{sideFunc{subject, openIdlePolls}},
	builds: noWorse(serverCPU),
}}

const (
	polledListings, polledDays = 2_000, 200
	pollsPerRound              = 5
)

// Each run of polledJoin scans the table price once, so the source's statistics count the polls of
// any release.
const (
	polledTables = `create table listing as select id, 'XNYS:T' || id as ticker from generate_series(1, %d) id;
alter table listing add primary key (id);
create table price as select id as listing_id, date '2024-01-01' + n as day, round(id + n / 7.0, 2) as close, id * n as volume
from listing, generate_series(1, %d) n; vacuum freeze analyze;`
	polledJoin = "select ticker as subject, day as report_date, close, volume from price join listing on id = listing_id"
	polledRows = "select seq_tup_read from pg_stat_user_tables where relname = 'price';"
)

// openIdlePolls starts a feeder for each round, so that no side polls while another is measured.
func openIdlePolls(ctx context.Context, t *trial) (meter, error) {
	source, err := startFeedSource(ctx, t)
	if err != nil {
		return nil, err
	}
	if _, err := source.ask(fmt.Sprintf(polledTables, t.scaled(polledListings), polledDays)); err != nil {
		return nil, err
	}
	rows := t.scaled(polledListings) * polledDays
	n, err := t.startNode(ctx, &t.ends, t.newDir("node"))
	return func(ctx context.Context) (_ *sample, err error) {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
		defer cancel()
		var ends []func() error
		defer func() { err = errors.Join(err, closeAll(&ends)) }()
		feeder, err := source.startFeeder(ctx, &ends, n, "polling", "-query", polledJoin, "-poll", "500ms", "-table", dailyTable)
		if err != nil {
			return nil, err
		}
		if _, err := source.awaitScans(ctx, rows, 2); err != nil { // the first may be the copy
			return nil, err
		}
		pids, began := []int{feeder, n.PID()}, time.Now()
		before, _ := cpuOf(pids) // 0 where the system does not provide it
		polls, err := source.awaitScans(ctx, rows, pollsPerRound)
		after, _ := cpuOf(pids)
		o := &bench.Outcome{Requests: polls, Elapsed: time.Since(began), ServerCPU: after - before, Latency: bench.NewLatency()}
		return &sample{Outcome: o}, errors.Join(err, n.expectReports(ctx, rows))
	}, err
}

// awaitScans waits for at least some more scans of all prices, and returns their number.
func (f *feedSource) awaitScans(ctx context.Context, rows, scans int) (int, error) {
	for first := -1; ; {
		lines, err := f.ask(polledRows)
		if err != nil {
			return 0, err
		}
		read, err := strconv.Atoi(strings.Join(lines, ""))
		if err != nil {
			return 0, err
		}
		if first < 0 {
			first = read
		}
		if done := (read - first) / rows; done >= scans {
			return done, nil
		}
		if err := pause.For(ctx, 20*time.Millisecond); err != nil {
			return 0, err
		}
	}
}
