package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/stream/jetstream"
)

// shardedNodes is the nodes of a cluster on JetStream, asked through the SDK. All its tables but
// macro are split.
type shardedNodes struct {
	wired
	nats   *natstest.Cluster
	stream string
	shards int
	guard  *auth.Guard
	token  string // of a peer

	mu    sync.Mutex
	nodes []*server.Node
	peers []server.Peer
}

var (
	shardedStreams atomic.Int32
	shardedSecret  = strings.Repeat("s", 32)
)

// openShardedNodes starts a node for each shard.
func openShardedNodes(nats *natstest.Cluster, shards int) *shardedNodes {
	return openGuardedShards(nats, shards, nil, "")
}

func openGuardedShards(nats *natstest.Cluster, shards int, guard *auth.Guard, token string) *shardedNodes {
	s := &shardedNodes{nats: nats, stream: fmt.Sprint("ORACLE", shardedStreams.Add(1)), shards: shards, guard: guard, token: token}
	var addresses []string
	for shard := range shards {
		addresses = append(addresses, s.start(shard, shardedSecret).Addr().String())
	}
	var err error
	if s.client, err = client.Connect(context.Background(), client.Options{Addresses: addresses, Credentials: client.Credentials{Token: token}}); err != nil {
		panic(fmt.Sprintf("connect to the shards: %v", err))
	}
	return s
}

// start adds a node, and returns it when it is ready.
func (s *shardedNodes) start(shard int, secret string) *server.Node {
	quiet := slog.New(slog.DiscardHandler)
	driver, err := jetstream.Open(jetstream.Options{Servers: s.nats.URLs(), Stream: s.stream, Replicas: 1, AllowUnsafe: true, Logger: quiet})
	if err != nil {
		panic(err)
	}
	o := server.Options{Dir: "data", Listen: "127.0.0.1:0", Logger: quiet, EventLoops: 1, Guard: s.guard}
	o.Store.FS, o.Log.Now = vfs.NewMem(), func() time.Time { return time.Unix(s.clock.Load(), 0) }
	o.Stream = &server.Stream{Driver: driver, Shard: shard, Shards: s.shards, Secret: []byte(secret), Token: s.token, Peers: func() []server.Peer {
		s.mu.Lock()
		defer s.mu.Unlock()
		return slices.Clone(s.peers)
	}}
	n, err := server.Open(o)
	if err != nil {
		panic(fmt.Sprintf("open a node of shard %d: %v", shard, err))
	}
	for deadline := time.Now().Add(time.Minute); !n.Ready(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			panic(fmt.Sprint(n.Readiness()))
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.nodes, s.peers = append(s.nodes, n), append(s.peers, server.Peer{Node: n.NodeID(), Native: n.Addr().String(), Shard: shard})
	return n
}

func (s *shardedNodes) Close() error {
	err := s.client.Close()
	for _, n := range s.nodes {
		err = errors.Join(err, n.Close())
	}
	return errors.Join(err, s.nats.JetStream().DeleteStream(context.Background(), s.stream))
}

// Reopen does nothing: the tests of the engine reopen shards.
func (*shardedNodes) Reopen() error { return nil }

func (*shardedNodes) Sparse() {}

// Skips implements oracletest.Selective: subjects of different slots cannot be joined.
func (s *shardedNodes) Skips(w *protocol.Write) bool {
	return s.shards > 1 && w.Rename != nil && w.Rename.Join
}

// Apply writes through any node, and waits for all that are open.
func (s *shardedNodes) Apply(w *protocol.Write) (uint64, error) {
	own := oracletest.Placed(w, func(table string) bool { return table != "macro" })
	index, err := s.wired.Apply(own)
	w.Removed, w.Level = own.Removed, own.Level
	for _, n := range s.nodes {
		if err := n.WaitApplied(context.Background(), index); err != nil && !errors.Is(err, server.ErrClosed) {
			panic(err)
		}
	}
	return index, err
}

func (s *shardedNodes) Catalog() *protocol.Catalog { return oracletest.Unplaced(s.wired.Catalog()) }

func TestShardsOnJetStreamAnswerAsTheOracle(t *testing.T) {
	nats := natstest.Start(t, 1)
	rapid.Check(t, func(t *rapid.T) {
		shards := rapid.SampledFrom([]int{4, 2, 1}).Draw(t, "shards")
		open := func() oracletest.Target { return openShardedNodes(nats, shards) }
		switch rapid.SampledFrom([]string{"racing", "analytics", "all"}).Draw(t, "history") {
		case "racing":
			oracletest.CheckRacing(t, 2, open)
		case "analytics":
			oracletest.CheckAnalytics(t, open)
		default:
			oracletest.Check(t, open)
		}
	})
}

func TestShardsOnJetStreamFailOverAndNeverAnswerInPart(t *testing.T) {
	s := openShardedNodes(natstest.Start(t, 1), 2)
	defer func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}()
	ctx, share, put := t.Context(), protocol.NewShare(0, 2), &protocol.Put{Table: "px"}
	var remote string // a subject of shard 1
	for i := range 20 {
		key := fmt.Sprint("us:", i)
		put.Reports = append(put.Reports, protocol.Report{Subject: key, Values: []float64{float64(i)}})
		if remote == "" && share.Owner(protocol.SlotOf(key)) == 1 {
			remote = key
		}
	}
	table := protocol.Table{Name: "px", Indicators: []protocol.Indicator{{ID: "close"}}}
	for _, w := range []*protocol.Write{{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}}, {Put: put}} {
		if _, err := s.Apply(w); err != nil {
			t.Fatal(err)
		}
	}
	first, err := client.Connect(ctx, client.Options{Addresses: []string{s.nodes[0].Addr().String()}})
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	q := &protocol.Screen{Table: "px", Sort: []protocol.ScreenKey{{Of: "close"}}, Limit: 1}
	next, stop := iter.Pull2(first.Watch(ctx, q))
	defer stop()
	watched := func(want string) {
		t.Helper()
		if event, err, _ := next(); err != nil || event.Page.Total != 20 || event.Page.Rows[0].Subject != want {
			t.Fatalf("the watch shows %+v, %v; want %s", event, err, want)
		}
	}
	watched("us:19")

	s.start(1, shardedSecret)
	if err := s.nodes[1].Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := first.Put(ctx, &protocol.Put{Table: "px", Reports: []protocol.Report{{Subject: remote, Values: []float64{100}}}}); err != nil {
		t.Fatal(err)
	}
	watched(remote)

	s.start(1, strings.Repeat("x", 32))
	if err := s.nodes[2].Close(); err != nil {
		t.Fatal(err)
	}
	err = first.Screen(ctx, q, new(protocol.ScreenResult))
	if !errors.Is(err, protocol.ErrUnavailable) || !strings.Contains(err.Error(), "shard 1 is unavailable") || !strings.Contains(err.Error(), "secret") {
		t.Errorf("without a node of shard 1 that has the secret: %v", err)
	}
}
