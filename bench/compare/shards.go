package compare

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/term/child"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// shardBenchmarks measure what a split table saves and costs.
var shardBenchmarks = []*benchmark{
	{
		name: "split-history", what: "history of the largest of four shards, as 1,000 subjects gain 500 days a round", alone: true,
		cached: nothingCached,
		sides:  []side{onNodes{subject, startShards, growingHistory}, onNodes{"full copy", startAlone, growingHistory}},
		ratios: []ratio{
			{key: "copy", of: size, peers: []string{"full copy"}, floor: 0.4, aim: 0.28},
			{key: "import", of: serverCPU, peers: []string{"full copy"}},
		},
	},
	{
		name: "ranking-jetstream", what: "scenario 3 of an unsplit table, on four shards on JetStream", alone: true, parts: floorProcesses,
		cached: ranksOnBoth,
		sides:  []side{onNodes{subject, startShards, unsplitRankings}, onNodes{"built-in log", startRaft, unsplitRankings}},
		ratios: []ratio{{key: "raft", of: serverCPU, peers: []string{"built-in log"}, floor: 1.15, aim: 1}},
	},
	{
		name: "split-window", what: "a screen of 2,000 subjects by a 200-day mean, split four ways, 8 callers", alone: true, parts: loadParts,
		cached: nothingCached,
		sides:  []side{onNodes{subject, startShards, uncachedWindows}, onNodes{"one node", startAlone, uncachedWindows}},
		ratios: []ratio{{key: "one", of: serverCPU, peers: []string{"one node"}}},
	},
	// These come last, because the nodes that they share run until the end.
	{
		name: "split-screen", what: "CPU of all nodes for a screen of 60,000 subjects, split four ways, 8 callers", alone: true,
		cached: "both: columns",
		parts:  loadParts, sides: againstOneNode(plainScreen, screeners),
		ratios: []ratio{{key: "one", of: serverCPU, peers: []string{"one node"}, floor: 4, aim: 1.5}},
	},
	{
		name: "split-screen-serial", what: "the same with one caller", alone: true, parts: loadParts, sides: againstOneNode(plainScreen, 1),
		cached: "both: columns",
		ratios: []ratio{{key: "one", of: serverCPU, peers: []string{"one node"}}, {key: "p50", of: p50, peers: []string{"one node"}}},
	},
	{
		name: "split-screen-universe", what: "a screen of 60,000 subjects with pct, which needs a whole column, 4 callers", alone: true,
		cached: "both: columns and pct",
		parts:  loadParts, sides: againstOneNode(universeScreen, 4),
		ratios: []ratio{{key: "one", of: serverCPU, peers: []string{"one node"}}},
	},
}

const shardCount = 4

// onNodes is a side that starts its own nodes. The CPU time of NATS is not counted.
type onNodes struct {
	name    string
	start   func(context.Context, *trial, *[]func() error) (*cluster, error)
	measure func(context.Context, *trial, *cluster) (meter, error)
}

func (o onNodes) label() string { return o.name }

func (o onNodes) open(ctx context.Context, t *trial) (meter, error) {
	c, err := o.start(ctx, t, &t.ends)
	if err != nil {
		return nil, err
	}
	return o.measure(ctx, t, c)
}

// startAlone starts a standalone node.
func startAlone(ctx context.Context, t *trial, ends *[]func() error) (*cluster, error) {
	n, err := t.startNode(ctx, ends, t.newDir("node"), "log.level=error") // imports are logged as slow
	if err != nil {
		return nil, err
	}
	return &cluster{first: n, nodes: []*child.Process{n.Process}, pids: []int{n.PID()}}, nil
}

// startRaft starts a cluster on the built-in log.
func startRaft(ctx context.Context, t *trial, ends *[]func() error) (*cluster, error) {
	return t.startCluster(ctx, ends)
}

// startShards starts three NATS servers, and one node for each shard.
func startShards(ctx context.Context, t *trial, ends *[]func() error) (*cluster, error) {
	if _, err := exec.LookPath("nats-server"); err != nil {
		return nil, absent("nats-server is not installed")
	}
	nats, err := t.start(ctx, ends, "cluster", "nats", "-until-input-ends", "-dir", t.newDir("nats"), "-port", "0")
	if err != nil {
		return nil, err
	}
	etcd, _, err := t.startEtcd(ctx, ends, 1)
	if err != nil {
		return nil, err
	}
	c := &cluster{}
	for shard := range shardCount {
		p, err := t.start(ctx, ends, child.NodeArgs(t.newDir("shard"), "server.mode=master", "cluster.log=jetstream",
			fmt.Sprint("cluster.shards=", shardCount), fmt.Sprint("cluster.shard=", shard), "jetstream.servers="+nats.Addrs["nats"],
			fmt.Sprint("server.service_name=bench-", shard), "log.level=error", "etcd.endpoints="+strings.TrimPrefix(etcd[0], "http://"))...)
		if err != nil {
			return nil, err
		}
		c.nodes, c.pids = append(c.nodes, p), append(c.pids, p.PID())
	}
	if err := c.connect(ctx, ends); err != nil {
		return nil, err
	}
	return c, c.awaitStat(ctx, "shard_min_readers", 1)
}

// stats returns a metric of each node.
func (c *cluster) stats(ctx context.Context, name string) (values []float64, err error) {
	for _, p := range c.nodes {
		value, err := c.first.stat(ctx, name, client.Via(p.Addrs["native"]))
		if err != nil {
			return nil, err
		}
		values = append(values, value)
	}
	return values, nil
}

// awaitStat waits until a metric of every node has reached a value.
func (c *cluster) awaitStat(ctx context.Context, name string, least float64) error {
	for began := time.Now(); ; {
		values, err := c.stats(ctx, name)
		if err != nil || slices.Min(values) >= least {
			return err
		}
		if time.Since(began) > catchUpWait {
			return fmt.Errorf("%s is %v, want %v on all nodes", name, values, least)
		}
		if err := pause.For(ctx, 20*time.Millisecond); err != nil {
			return err
		}
	}
}

// load runs an import, and waits until all nodes have applied it and are idle. The sample has their
// CPU time.
func (t *trial) load(ctx context.Context, c *cluster, args ...string) (*sample, error) {
	before, _ := cpuOf(c.pids) // 0 where the system does not provide it
	s, err := t.command(ctx, nil, args...)
	if err != nil {
		return nil, err
	}
	applied, err := c.stats(ctx, "applied_index")
	if err != nil {
		return nil, err
	}
	if err := c.awaitStat(ctx, "applied_index", slices.Max(applied)); err != nil {
		return nil, err
	}
	var idle errgroup.Group
	for _, p := range c.nodes {
		idle.Go(func() error { return (&node{Process: p}).awaitIdle(ctx) })
	}
	err = idle.Wait()
	after, _ := cpuOf(c.pids)
	s.ClientCPU, s.ServerCPU = s.ServerCPU, after-before
	return s, err
}

// loadPrices imports daily prices into a split table. The sample counts each report as a request.
func (t *trial) loadPrices(ctx context.Context, c *cluster, o generator.DailyOptions) (*sample, error) {
	path := t.newDir("prices") + ".csv"
	f, err := os.Create(path)
	if err != nil {
		return nil, err
	}
	defer os.Remove(path)
	if err := errors.Join(generator.GenerateDaily(f, o), f.Close()); err != nil {
		return nil, fmt.Errorf("write daily prices: %w", err)
	}
	lines, err := countLines(path)
	if err != nil {
		return nil, err
	}
	s, err := t.load(ctx, c, append(importDaily("-addr", c.first.Addrs["native"], path), "-placement", "split")...)
	if err == nil {
		s.Requests = lines - 1
	}
	return s, err
}

// growingHistory adds days in each round, and measures history_bytes of the largest node.
func growingHistory(_ context.Context, t *trial, c *cluster) (meter, error) {
	const subjects, days = 1_000, 500
	o := generator.DailyOptions{Subjects: t.scaled(subjects), Days: min(days*t.o.Rounds, generator.MaxDays), Seed: 1}
	dates, total := generator.TradingDays(o.Days), 0
	return func(ctx context.Context) (*sample, error) {
		step := o.Days / t.o.Rounds
		o.Range, dates = protocol.Range{From: protocol.At(dates[0]), To: protocol.At(dates[step-1])}, dates[step:]
		s, err := t.loadPrices(ctx, c, o)
		if err != nil {
			return nil, err
		}
		reports, err := c.stats(ctx, "reports")
		if err != nil {
			return nil, err
		}
		total += s.Requests
		stored := 0
		for _, n := range reports {
			stored += int(n)
		}
		if stored != total {
			return nil, fmt.Errorf("%w: the nodes have %v reports, want %d in all", errMismatch, reports, total)
		}
		sizes, err := c.stats(ctx, "history_bytes")
		if err == nil {
			s.size = slices.Max(sizes)
		}
		return s, err
	}, nil
}

// unsplitRankings measures scenario 3 on some nodes in turn, since processes differ by up to 10 %.
func unsplitRankings(ctx context.Context, t *trial, c *cluster) (meter, error) {
	file, err := t.marketFile(marketSize{subjects: t.o.Subjects})
	if err != nil {
		return nil, err
	}
	if _, err := t.load(ctx, c, "import", "-addr", c.first.Addrs["native"], file); err != nil {
		return nil, err
	}
	var meters []meter
	for _, p := range c.nodes[:floorProcesses] {
		n := &node{Process: p}
		if err := n.askMarket(ctx); err != nil {
			return nil, err
		}
		m, err := t.meter(ctx, n.load(rankings, ""))
		if err != nil {
			return nil, err
		}
		meters = append(meters, m)
	}
	return inTurn(meters), nil
}
