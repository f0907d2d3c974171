package compare

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/version"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// writers is the number of concurrent writers. Each waits for its acknowledgement before it writes
// again.
const writers = 64

// writeBenchmarks measure single writes. Both sides acknowledge one when two of three replicas have
// it on disk.
var writeBenchmarks = []*benchmark{{
	name: "writes", what: "durable, three nodes, 64 writers", builds: noWorse(serverCPU),
	cached: nothingCached,
	sides:  []side{sideFunc{subject, clusterWrites}, sideFunc{"etcd", etcdWrites}},
	ratios: []ratio{{key: "etcd", of: throughput, peers: []string{"etcd"}, aim: 5}},
}}

// clusterWithMarket starts a cluster for this trial, and imports the market through its first node.
func (t *trial) clusterWithMarket(ctx context.Context) (*cluster, error) {
	c, err := t.startCluster(ctx, &t.ends)
	if err != nil {
		return nil, err
	}
	file, err := t.marketFile(marketSize{subjects: t.o.Subjects})
	if err != nil {
		return nil, err
	}
	if _, err := t.command(ctx, nil, "import", "-addr", c.first.Addrs["native"], file); err != nil {
		return nil, err
	}
	return c, c.first.askMarket(ctx)
}

// clusterWrites writes restatements of random subjects through the SDK, one report per call.
func clusterWrites(ctx context.Context, t *trial) (meter, error) {
	c, err := t.clusterWithMarket(ctx)
	if err != nil {
		return nil, err
	}
	n := c.first
	t.node, t.replySize = n, float64(len(restatement(n, newRand()).AppendTo(nil)))
	return t.callersMeter(ctx, writers, t.o.Time, c.pids, func() caller {
		rnd := newRand()
		return func(ctx context.Context) error {
			_, err := n.sdk.Put(ctx, restatement(n, rnd))
			return err
		}
	})
}

// newRand returns a generator with a random seed.
func newRand() *rand.Rand { return rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())) }

// etcdTimeout limits connecting to etcd.
const etcdTimeout = 10 * time.Second

// etcdWrites puts values of the size of the subject's writes, under the keys of its market.
func etcdWrites(ctx context.Context, t *trial) (meter, error) {
	endpoints, pid, err := t.startEtcd(ctx, &t.ends, clusterNodes)
	if err != nil {
		return nil, err
	}
	c, err := clientv3.New(clientv3.Config{Endpoints: endpoints, DialTimeout: etcdTimeout, Logger: zap.NewNop()})
	if err != nil {
		return nil, fmt.Errorf("connect to etcd: %w", err)
	}
	t.ends = append(t.ends, c.Close)
	t.notePeer("etcd", version.Version)
	value, keys := strings.Repeat("x", int(t.replySize)), t.node.market.Keys
	if _, err := c.Put(ctx, keys[0], value); err != nil {
		return nil, err
	}
	stored, err := c.Get(ctx, keys[0])
	if err != nil {
		return nil, err
	}
	if len(stored.Kvs) != 1 || string(stored.Kvs[0].Value) != value {
		return nil, fmt.Errorf("%w: etcd does not return the value that was written", errMismatch)
	}
	return t.callersMeter(ctx, writers, t.o.Time, []int{pid}, func() caller {
		rnd := newRand()
		return func(ctx context.Context) error {
			_, err := c.Put(ctx, keys[rnd.IntN(len(keys))], value)
			return err
		}
	})
}
