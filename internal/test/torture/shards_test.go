package torture

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/internal/test/s3test"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	shardCount = 4
	streamName = "KAMAITACHI_main"
)

// rigOfShards has four shards with two nodes each, on three NATS servers and an S3 server.
// Its only table with reports is split. Node i holds shard i % shardCount.
type rigOfShards struct {
	*clustertest.Cluster
	t       *testing.T
	rng     *rand.Rand
	nats    *natstest.Cluster
	s3      *s3test.Server
	ledger  *ledger
	writers []*writer
	users   *client.Client

	degraded atomic.Bool  // reads may fail
	failed   atomic.Int64 // reads that did
}

// shardFaults each break something under load, and repair it.
var shardFaults = []struct {
	name string
	do   func(*rigOfShards)
}{
	{"a node of every shard is killed", (*rigOfShards).killReaders},
	{"a whole shard is killed", func(r *rigOfShards) { r.killShard(false) }},
	{"a whole shard loses its disks", func(r *rigOfShards) { r.killShard(true) }},
	{"a node misses records that are trimmed", (*rigOfShards).fallBehind},
	{"the leader of the stream is killed", (*rigOfShards).killLeader},
	{"the S3 server is killed while a node needs it", (*rigOfShards).killS3},
	{"all nodes, NATS servers and the S3 server are killed", (*rigOfShards).killAll},
}

// TestShardsSurviveKills compares every response with the oracle at its index, so a partial result
// fails it as a lost write does. Each fault occurs once, and once more for every 50 of -rounds.
func TestShardsSurviveKills(t *testing.T) {
	s := *seed
	if s == 0 {
		s = rand.Uint64()
	}
	t.Logf("again with: go test ./internal/test/torture -v -run TestShardsSurviveKills -rounds %d -seed %d", *rounds, s)
	r := newRigOfShards(t, rand.New(rand.NewPCG(s, 0)))
	for range 1 + *rounds/50 {
		for _, i := range r.rng.Perm(len(shardFaults)) {
			if f, began := shardFaults[i], time.Now(); strings.Contains(f.name, *only) {
				if r.round(f.do); t.Failed() {
					t.Fatalf("after %q", f.name)
				}
				t.Logf("%s: %v", f.name, time.Since(began).Round(time.Second))
			}
		}
	}
	t.Logf("%d writes acknowledged, %d responses compared with the oracle, %d reads rejected; the log begins at %v of %d",
		r.ledger.writes, r.ledger.answers, r.failed.Load(), stat(r.Nodes[0], "stream_first_index"), r.ledger.floor())
}

// TestAKilledShardLosesNothing is one round of TestShardsSurviveKills, short enough for .ci/run.
func TestAKilledShardLosesNothing(t *testing.T) {
	newRigOfShards(t, rand.New(rand.NewPCG(1, 0))).round(func(r *rigOfShards) { r.killShard(false) })
}

func newRigOfShards(t *testing.T, rng *rand.Rand) *rigOfShards {
	r := &rigOfShards{t: t, rng: rng, s3: s3test.Start(t), nats: natstest.Start(t, 3), ledger: newLedger()}
	var args []string
	for _, pair := range append(r.s3.Settings(), "checkpoint.every=3s", "cluster.log=jetstream", fmt.Sprint("cluster.shards=", shardCount),
		"jetstream.servers="+strings.Join(r.nats.URLs(), ","), "etcd.ttl=10s") {
		args = append(args, "-set", pair)
	}
	r.Cluster = clustertest.New(t, clustertest.Options{Nodes: 2 * shardCount, Args: args})
	for i, n := range r.Nodes {
		n.Args = []string{"-set", fmt.Sprint("cluster.shard=", i%shardCount)}
	}
	r.StartEtcd()
	r.heal()
	r.users = r.Client()
	var catalog protocol.Catalog
	r.must(r.users.Catalog(t.Context(), &catalog, client.Linearizable()))
	tables := &protocol.PutTables{}
	for _, table := range catalog.Tables {
		tables.Tables = append(tables.Tables, *table)
	}
	r.ledger.acknowledged(catalog.Version, &protocol.Write{Tables: tables})
	_, err := r.users.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{{Name: tables.Tables[0].Name, Placement: protocol.PlacementSplit}}})
	r.must(err)
	for i := range writers {
		w := newWriter(i, r.Client(), r.ledger, rand.New(rand.NewPCG(rng.Uint64(), rng.Uint64())))
		w.pause = rarePause
		r.writers = append(r.writers, w)
		for _, one := range w.setup() {
			w.write(t, one)
		}
	}
	r.Level()
	total := 0.0
	for _, n := range r.Nodes[:shardCount] {
		if total += stat(n, "reports"); stat(n, "reports") == 0 {
			t.Fatalf("%s has no reports", n.Name)
		}
	}
	if total != writers*(owned+2) {
		t.Fatalf("the table is not split: the shards have %v reports", total)
	}
	r.ledger.judge(t)
	return r
}

func (r *rigOfShards) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// stat returns a statistic of a node, or 0 if it does not respond.
func stat(n *clustertest.Node, name string) float64 {
	value, _ := n.Stats()[name].(float64)
	return value
}

// heal starts the stopped nodes, and waits until every node knows all the others.
func (r *rigOfShards) heal() {
	r.StartAll()
	r.AwaitReady()
	for _, n := range r.Nodes {
		r.Within(n.Name+" knows all nodes", func() bool { return stat(n, "shard_min_readers") >= 2 })
	}
}

// round injects a fault under load, and then verifies all responses and the data of every node.
func (r *rigOfShards) round(fault func(*rigOfShards)) {
	ctx, stop := context.WithCancel(context.Background())
	var load sync.WaitGroup
	defer load.Wait()
	defer stop()
	for _, w := range r.writers {
		load.Go(func() { w.run(ctx, r.t) })
	}
	for i := range 3 {
		rng := rand.New(rand.NewPCG(r.rng.Uint64(), 0))
		load.Go(func() { r.read(ctx, i, rng) })
	}
	r.progress()
	fault(r)
	r.heal()
	r.progress()
	stop()
	load.Wait()
	r.degraded.Store(false)
	r.Level()
	// A query may use either node of a shard, but always uses the one that coordinates.
	for _, n := range r.Nodes {
		for _, q := range questions() {
			r.Within(n.Name+" responds", func() bool {
				_, err := ask(r.t.Context(), r.t, r.users, r.ledger, n.Name, q, client.Via(n.Native), client.AnyAge(), client.AtLeast(r.ledger.floor()))
				if err != nil && !expected(err) {
					r.t.Fatalf("%s: %v", n.Name, err)
				}
				return err == nil
			})
		}
	}
	r.ledger.judge(r.t)
}

// read sends plain, read-your-writes or linearizable queries, by the reader's number.
func (r *rigOfShards) read(ctx context.Context, number int, rng *rand.Rand) {
	for all := questions(); ctx.Err() == nil; time.Sleep(rarePause) {
		least := r.ledger.floor()
		how := [][]client.CallOption{nil, {client.AtLeast(least)}, {client.Linearizable()}}[number]
		index, err := ask(context.Background(), r.t, r.users, r.ledger, fmt.Sprint("the node of reader ", number), all[rng.IntN(len(all))], how...)
		switch {
		case err == nil && number > 0 && index < least:
			r.t.Errorf("reader %d got index %d after %d was acknowledged", number, index, least)
		case err != nil && !(r.degraded.Load() && expected(err)):
			r.t.Errorf("reader %d: %v", number, err)
		case err != nil:
			r.failed.Add(1)
		}
	}
}

// progress waits until more writes are acknowledged.
func (r *rigOfShards) progress() {
	r.t.Helper()
	goal := r.ledger.floor() + 25
	r.Within("writes are acknowledged", func() bool { return r.ledger.floor() >= goal || r.t.Failed() })
}

// awaitTrim waits until a running node has seen the log trimmed beyond an index.
func (r *rigOfShards) awaitTrim(index uint64) {
	r.t.Helper()
	n := r.Nodes[slices.IndexFunc(r.Nodes, (*clustertest.Node).Running)]
	r.Within("the log is trimmed", func() bool {
		time.Sleep(rarePause)
		return stat(n, "stream_first_index") > float64(index+1)
	})
}

// recovers starts the stopped nodes, and checks that some of them load a checkpoint after the
// function meanwhile has returned.
func (r *rigOfShards) recovers(meanwhile func(), nodes ...*clustertest.Node) {
	r.t.Helper()
	const loaded = "loaded a checkpoint"
	var before []int
	for _, n := range nodes {
		before = append(before, n.Said(loaded))
		n.Launch()
	}
	meanwhile()
	for i, n := range nodes {
		if n.AwaitListening(); n.Said(loaded) == before[i] {
			r.t.Errorf("%s has started without a checkpoint", n.Name)
		}
	}
}

// killReaders leaves one node of each shard, so no read may fail.
func (r *rigOfShards) killReaders() {
	for shard := range shardCount {
		r.Nodes[shard+shardCount*r.rng.IntN(2)].Kill()
	}
	r.progress()
}

func (r *rigOfShards) killShard(wipe bool) {
	shard := r.rng.IntN(shardCount)
	both, other := []*clustertest.Node{r.Nodes[shard], r.Nodes[shard+shardCount]}, r.Nodes[(shard+1)%shardCount]
	if wipe {
		r.awaitTrim(1)
	}
	r.degraded.Store(true)
	both[0].Kill()
	both[1].Kill()
	err := r.users.Screen(r.t.Context(), &protocol.Screen{}, &protocol.ScreenResult{}, client.Via(other.Native))
	if !errors.Is(err, protocol.ErrUnavailable) || !regexp.MustCompile(fmt.Sprintf(`shard %d\b`, shard)).MatchString(err.Error()) {
		r.t.Errorf("a screen without shard %d: %v", shard, err)
	}
	if wipe {
		both[0].Wipe()
		both[1].Wipe()
		r.recovers(func() {}, both...)
	}
}

func (r *rigOfShards) fallBehind() {
	n := r.Nodes[r.rng.IntN(len(r.Nodes))]
	n.Kill()
	r.progress()
	r.awaitTrim(r.ledger.floor())
	r.recovers(func() {}, n)
}

func (r *rigOfShards) killLeader() {
	leader := r.nats.Leader(streamName)
	r.degraded.Store(true) // linearizable reads need the leader
	r.nats.Kill(leader)
	r.progress()
	r.nats.Restart(leader)
}

// killS3 checks that reads and writes do not depend on the S3 server, and that a node waits for it.
func (r *rigOfShards) killS3() {
	r.awaitTrim(1)
	r.s3.Kill()
	i := r.rng.IntN(len(r.Nodes))
	n, other := r.Nodes[i], r.Nodes[(i+1)%len(r.Nodes)]
	n.Kill()
	n.Wipe()
	r.recovers(func() {
		r.Within("the outage is reported", func() bool {
			time.Sleep(rarePause)
			_, text := n.Get("/readyz?verbose")
			return stat(other, "checkpoint_failing") == 1 && strings.Contains(text, s3test.Location)
		})
		r.progress()
		r.s3.Restart()
	}, n)
	r.awaitTrim(r.ledger.floor())
}

func (r *rigOfShards) killAll() {
	r.degraded.Store(true)
	r.s3.Kill()
	for i := range r.nats.URLs() {
		r.nats.Kill(i)
	}
	for _, n := range r.Nodes {
		n.Kill()
	}
	for i := range r.nats.URLs() {
		r.nats.Restart(i)
	}
	r.s3.Restart()
}
