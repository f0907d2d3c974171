package compare

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	copyThenImport = "COPY, then import"
	directWrite    = "direct write"
)

// feedBenchmarks measure a feed from PostgreSQL: its first copy, and the delay of its changes.
var feedBenchmarks = []*benchmark{
	{
		name: "feed-copy", what: "first copy of 2,000 subjects x 250 days from PostgreSQL", alone: true,
		cached: nothingCached,
		sides: []side{sideFunc{subject, func(ctx context.Context, t *trial) (meter, error) { return copies(ctx, t, (*feedSource).feed) }},
			sideFunc{copyThenImport, func(ctx context.Context, t *trial) (meter, error) { return copies(ctx, t, (*feedSource).export) }}},
		ratios: []ratio{{key: "import", of: wallTime, peers: []string{copyThenImport}, floor: 1.5, aim: 1}},
	},
	{
		name: "feed-delay", what: "from a commit in PostgreSQL until a query shows it, at 1,000 transactions a second", alone: true,
		cached: nothingCached,
		sides:  []side{sideFunc{subject, fedDelays}, sideFunc{directWrite, writtenDelays}},
		ratios: []ratio{{key: "p50", of: p50, peers: []string{directWrite}}, {key: "p99", of: p99, peers: []string{directWrite}}},
	},
	feedQuotes,
}

// feedSource is a PostgreSQL server that allows logical replication.
type feedSource struct {
	*shell
	t   *trial
	url string
}

func startFeedSource(ctx context.Context, t *trial) (*feedSource, error) {
	dir := t.newDir("postgres")
	s, err := startPostgresIn(ctx, t.lab, dir, "-c wal_level=logical -c autovacuum=off")
	if err != nil {
		return nil, err
	}
	t.ends = append(t.ends, s.stop)
	return &feedSource{s, t, "postgres:///postgres?user=postgres&host=" + dir}, nil
}

// follow starts a feed of a table into a node, and returns once it streams.
func (f *feedSource) follow(ctx context.Context, ends *[]func() error, n *node, table string) error {
	_, err := f.startFeeder(ctx, ends, n, "streaming", "-from", table, "-table", table)
	return err
}

// startFeeder starts a feed into a daily table, and returns its process ID once it logs a message.
func (f *feedSource) startFeeder(ctx context.Context, ends *[]func() error, n *node, message string, flags ...string) (int, error) {
	return f.launch(ctx, ends, n, message, append([]string{f.url, "-create", "-cadence", "day"}, flags...)...)
}

// launch is startFeeder with any arguments.
func (f *feedSource) launch(ctx context.Context, ends *[]func() error, n *node, message string, args ...string) (int, error) {
	args = append([]string{"feed", "-addr", n.Addrs["native"]}, args...)
	c := exec.CommandContext(ctx, f.t.o.Program, args...)
	log, err := c.StderrPipe()
	if err == nil {
		err = c.Start()
	}
	if err != nil {
		return 0, err
	}
	*ends = append(*ends, func() error {
		_ = c.Process.Kill() // it may have exited
		_ = c.Wait()
		return nil
	})
	last := ""
	for lines := bufio.NewScanner(log); lines.Scan(); {
		if last = lines.Text(); strings.Contains(last, "msg="+message) {
			return c.Process.Pid, nil
		} else if strings.Contains(last, "interrupted") {
			break
		}
	}
	return 0, fmt.Errorf("the feed failed: %s", last)
}

func (f *feedSource) feed(ctx context.Context, ends *[]func() error, n *node) error {
	return f.follow(ctx, ends, n, dailyTable)
}

func (f *feedSource) export(ctx context.Context, ends *[]func() error, n *node) error {
	path := f.t.newDir("copy") + ".csv"
	*ends = append(*ends, func() error { return os.Remove(path) })
	if _, err := f.ask(`\copy ` + dailyTable + " to '" + path + "' csv header"); err != nil {
		return err
	}
	_, err := f.t.command(ctx, nil, importDaily("-addr", n.Addrs["native"], path)...)
	return err
}

// load fills the table dailyTable from a file.
func (f *feedSource) load(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	header, err := bufio.NewReader(file).ReadString('\n')
	if err != nil {
		return err
	}
	var columns []string
	for name := range strings.SplitSeq(strings.TrimSpace(header), ",") {
		kind := "float8"
		switch {
		case name == protocol.ReportDateField:
			kind = "date"
		case protocol.CheckIndicator(name) != nil: // a reserved column
			kind = "text"
		}
		columns = append(columns, `"`+name+`" `+kind)
	}
	_, err = f.ask(fmt.Sprintf("create table %s (%s);\n\\copy %[1]s from '%[3]s' csv header\n", dailyTable, strings.Join(columns, ", "), path) +
		"alter table " + dailyTable + " add primary key (subject, report_date); vacuum freeze; checkpoint;")
	return err
}

// copies measures one way of copying a table of PostgreSQL into an empty node.
func copies(ctx context.Context, t *trial, transfer func(*feedSource, context.Context, *[]func() error, *node) error) (meter, error) {
	source, err := startFeedSource(ctx, t)
	if err != nil {
		return nil, err
	}
	file, err := t.dailyFile(dailySpec{days: dailyDays / 10})
	if err == nil {
		err = source.load(file.path)
	}
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) (_ *sample, err error) {
		dir := t.newDir("node")
		ends := []func() error{func() error { return os.RemoveAll(dir) }}
		defer func() { err = errors.Join(err, closeAll(&ends)) }()
		n, err := t.startNode(ctx, &ends, dir)
		if err != nil {
			return nil, err
		}
		settleDisk()
		began := time.Now()
		if err := transfer(source, ctx, &ends, n); err != nil {
			return nil, err
		}
		o := &bench.Outcome{Requests: 1, Elapsed: time.Since(began), Latency: bench.NewLatency()}
		return &sample{Outcome: o}, n.expectReports(ctx, file.reports)
	}, nil
}

// A round of feed-delay writes delayRows reports of one subject, one each millisecond. The nth has
// the nth day since 1970, and as its value the time of its write in Unix microseconds.
const (
	delayRows  = 3_000
	delayTable = "probe"
)

// delayProcedure commits the rows of a round one by one.
const delayProcedure = `create table probe (subject text, report_date date, sent bigint, primary key (subject, report_date));
create procedure probes(key text, total int) language plpgsql as $$ declare began timestamptz := clock_timestamp(); begin
for n in 1..total loop
  perform pg_sleep_until(began + n * interval '1 ms');
  insert into probe values (key, date '1970-01-01' + n, extract(epoch from clock_timestamp()) * 1e6);
  commit;
end loop; end $$;`

func fedDelays(ctx context.Context, t *trial) (meter, error) {
	source, err := startFeedSource(ctx, t)
	if err != nil {
		return nil, err
	}
	if _, err := source.ask(delayProcedure); err != nil {
		return nil, err
	}
	n, err := t.startNode(ctx, &t.ends, t.newDir("node"))
	if err == nil {
		err = source.follow(ctx, &t.ends, n, delayTable)
	}
	return delays(n, t.scaled(delayRows), func(_ context.Context, key string, rows int) error {
		_, err := source.ask(fmt.Sprintf("call probes('%s', %d);", key, rows))
		return err
	}), err
}

// writtenDelays is the limit for a feed: the application writes to the node itself.
func writtenDelays(ctx context.Context, t *trial) (meter, error) {
	n, err := t.startNode(ctx, &t.ends, t.newDir("node"))
	if err != nil {
		return nil, err
	}
	_, err = n.sdk.PutTables(ctx, &protocol.PutTables{Tables: []protocol.Table{{Name: delayTable, Cadence: protocol.CadenceDay,
		Indicators: []protocol.Indicator{{ID: "sent"}}}}})
	return delays(n, t.scaled(delayRows), func(ctx context.Context, key string, rows int) error {
		var writes sync.WaitGroup
		errs, began := make([]error, rows), time.Now()
		for i := range rows {
			time.Sleep(time.Until(began.Add(time.Duration(i) * time.Millisecond)))
			report := protocol.Report{Subject: key, ReportDate: int64(i+1) * protocol.SecondsPerDay, Values: []float64{float64(time.Now().UnixMicro())}}
			writes.Go(func() {
				_, errs[i] = n.sdk.Put(ctx, &protocol.Put{Table: delayTable, Reports: []protocol.Report{report}})
			})
		}
		writes.Wait()
		return errors.Join(errs...)
	}), err
}

// delays measures how long the reports of a writer take to appear in a query.
func delays(n *node, rows int, write func(ctx context.Context, key string, rows int) error) meter {
	round := 0
	return func(ctx context.Context) (*sample, error) {
		round++
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		key, written, began := fmt.Sprint("probe:", round), make(chan error, 1), time.Now()
		go func() { written <- write(ctx, key, rows) }()
		o := &bench.Outcome{Requests: rows, Latency: bench.NewLatency()}
		err := observeDelays(ctx, n, key, o)
		o.Elapsed = time.Since(began)
		return &sample{Outcome: o}, errors.Join(err, <-written)
	}
}

// observeDelays queries a subject until it has all reports, and records when each first appeared.
func observeDelays(ctx context.Context, n *node, key string, o *bench.Outcome) error {
	q := &protocol.Period{View: protocol.View{Table: delayTable, IDs: []string{"sent"}, With: protocol.WithReports}, Subjects: []string{key}}
	seen := map[int64]bool{}
	var r protocol.Result
	for next := int64(protocol.SecondsPerDay); len(seen) < o.Requests; {
		q.Range.From = protocol.At(next)
		if err := n.sdk.Period(ctx, q, &r); err != nil {
			return err
		}
		now := time.Now().UnixMicro()
		for i := range r.Heads {
			if date := r.Heads[i].ReportDate; !seen[date] {
				seen[date] = true
				if err := o.Latency.RecordValue(max(1, now-int64(r.Value(i, 0)))); err != nil {
					return err
				}
			}
		}
		for seen[next] {
			next += protocol.SecondsPerDay
		}
		if err := pause.For(ctx, 250*time.Microsecond); err != nil {
			return err
		}
	}
	return nil
}
