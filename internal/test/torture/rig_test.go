package torture

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/faultfs"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// rig is a cluster behind a network, with its clients.
type rig struct {
	*clustertest.Cluster
	t        testing.TB
	network  *network
	nonVoter *clustertest.Node // the member that never gets a vote; nil: there is none
	// file systems of the nodes; empty if mounting is not possible
	disks   map[*clustertest.Node]*faultfs.FS
	ledger  *ledger
	bank    *bank
	writers []*writer
	users   *client.Client // a client that may use any node
	gateway *clustertest.Gateway
	through *client.Client // a client of the gateway alone
	// by name: the index that a node must have applied to be ready
	floors map[string]*atomic.Uint64
	// hits and stale are maximums over runs of nodes: answers from the cache, and cached answers
	// that a write had made invalid.
	hits, stale float64
	// Numbers of nodes with a damaged file that repaired it, did not need it, or were replaced.
	mended, spare, replaced int
	readPause               time.Duration
	pairs                   uint64                 // of conditions and events so far
	held                    map[int]usage          // by process: what it held after its first round
	places                  map[int]map[string]int // by process: its goroutines then
	written                 int                    // through the gateway's JSON endpoints
	read                    map[string]int         // by node: how much of its log was read
	masters                 map[uint64]string      // by term
}

// rigOptions are the options of a rig. The zero value works.
type rigOptions struct {
	program  string                    // that the nodes run; default that of clustertest
	prepare  func(n *clustertest.Node) // called for each node before it starts; default none
	sameDisk bool                      // the nodes have no disks of their own, and those no faults
	pause    time.Duration             // of readers between two queries; default readPause
	nonVoter bool                      // the cluster has a member without a vote, besides its voters
	fixed    bool                      // the nodes are fixed peers, without etcd
}

// voters is the number of nodes with a vote.
const voters = 3

// newRig starts a cluster whose nodes take snapshots often and keep little of their log.
func newRig(t testing.TB, rng *rand.Rand, o rigOptions) *rig {
	t.Helper()
	c := clustertest.New(t, clustertest.Options{Nodes: voters, Program: o.program, Fixed: o.fixed, Args: []string{
		"-set", "cluster.snapshot_entries=1500", "-set", "cluster.trailing_entries=300", "-set", "cache.snapshot_interval=1s",
		"-set", "cache.reply_bytes=32MiB", // three copies of it must fit on a small disk
		"-set", "server.admin_port=0"}})
	var nonVoter *clustertest.Node
	if o.nonVoter {
		nonVoter = c.Add()
		nonVoter.Args = []string{"-set", "server.voter=false"}
	}
	var disks map[*clustertest.Node]*faultfs.FS
	if !o.sameDisk {
		disks = mountDisks(t, c.Nodes)
	}
	for _, n := range c.Nodes {
		n.Args = append(n.Args, "-set", "cache.snapshot_path="+n.Dir+".replies")
		if o.prepare != nil {
			o.prepare(n)
		}
	}
	r := &rig{Cluster: c, nonVoter: nonVoter, disks: disks, t: t, readPause: cmp.Or(o.pause, readPause), network: newNetwork(t, c.Nodes), ledger: newLedger(), floors: map[string]*atomic.Uint64{},
		held: map[int]usage{}, places: map[int]map[string]int{}, read: map[string]int{}, masters: map[uint64]string{}}
	for i := range c.Peers {
		c.Peers[i] = r.network.proxies[i].Addr().String()
	}
	if !o.fixed {
		c.StartEtcd()
	}
	c.StartAll()
	c.AwaitReady()
	r.network.learn(t)
	for _, n := range c.Nodes {
		r.floors[n.Name] = new(atomic.Uint64)
	}
	r.users = c.Client()
	r.gateway = c.StartGateway()
	var err error
	if r.through, err = client.Connect(t.Context(), client.Options{Addresses: []string{r.gateway.Native}}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.through.Close() })
	r.bank = &bank{sdk: c.Client(), born: time.Now()}
	for _, n := range c.Nodes {
		r.bank.nodes = append(r.bank.nodes, n.Native)
	}
	r.begin(rng)
	return r
}

// begin adds the catalog to the model, and lets each writer create its subjects.
func (r *rig) begin(rng *rand.Rand) {
	r.t.Helper()
	var catalog protocol.Catalog
	if err := r.users.Catalog(r.t.Context(), &catalog, client.Linearizable()); err != nil {
		r.t.Fatal(err)
	}
	tables := &protocol.PutTables{}
	for _, table := range catalog.Tables {
		tables.Tables = append(tables.Tables, *table)
	}
	r.ledger.acknowledged(catalog.Version, &protocol.Write{Tables: tables})
	sdk := r.Client()
	for i := range writers {
		if i == writers-1 {
			sdk = r.through
		}
		w := newWriter(i, sdk, r.ledger, rand.New(rand.NewPCG(rng.Uint64(), rng.Uint64())))
		r.writers = append(r.writers, w)
		for _, one := range w.setup() {
			w.write(r.t, one)
		}
	}
	r.Level()
	r.ledger.judge(r.t)
	r.bank.first = r.bank.judge(r.t)
}

// start starts nodes. Their answers must include everything that was acknowledged until now.
func (r *rig) start(nodes ...*clustertest.Node) {
	r.t.Helper()
	for _, n := range nodes {
		r.floors[n.Name].Store(r.ledger.floor())
	}
	if len(nodes) == len(r.Nodes) {
		r.StartAll()
		return
	}
	for _, n := range nodes {
		n.Start()
	}
}

// load is the load of one round.
type load struct {
	r       *rig
	stop    context.CancelFunc
	wg      sync.WaitGroup
	trouble sync.Map    // names of the nodes that may return errors
	blind   atomic.Bool // all nodes may be unreachable
	slow    atomic.Bool // no reachable node may have the latest acknowledged index
	// the gateway may be away
	gateless atomic.Bool
	asked    atomic.Int64
	longest  atomic.Int64 // longest read of a user, in ns
}

// load starts all clients.
func (r *rig) load(rng *rand.Rand) *load {
	ctx, stop := context.WithCancel(context.Background())
	l := &load{r: r, stop: stop}
	r.t.Cleanup(l.end) // after a fatal error, clients must stop before their connections and the test
	for _, w := range r.writers {
		l.wg.Go(func() { w.run(ctx, r.t) })
	}
	for i := range clerks {
		own := rand.New(rand.NewPCG(rng.Uint64(), uint64(i)))
		l.wg.Go(func() { r.bank.clerk(ctx, r.t, i, own) })
	}
	for _, n := range r.Nodes {
		l.wg.Go(func() { l.hammer(ctx, n) })
	}
	for i := range users {
		own := rand.New(rand.NewPCG(rng.Uint64(), uint64(i)))
		l.wg.Go(func() { l.user(ctx, i, own) })
	}
	return l
}

// users is the number of clients that read from any node, the last two through the gateway. Every
// second one demands the latest acknowledged index.
const users = 6

// user reads. None of its reads may fail while a node is up.
func (l *load) user(ctx context.Context, n int, rng *rand.Rand) {
	asked, sdk, at := questions(), l.r.users, fmt.Sprint("a node that user ", n, " was sent to")
	gated := n >= users-2
	if gated {
		sdk, at = l.r.through, "the gateway"
	}
	for ctx.Err() == nil {
		q := asked[rng.IntN(len(asked))]
		least := uint64(0)
		var how []client.CallOption
		if n%2 == 1 {
			least = l.r.ledger.floor()
			how = append(how, client.AtLeast(least))
		}
		began := time.Now()
		index, err := ask(context.Background(), l.r.t, sdk, l.r.ledger, at, q, how...)
		took := time.Since(began)
		switch {
		case err == nil && index < least:
			l.r.t.Errorf("user %d asked for index %d at least and got %d", n, least, index)
		case err == nil:
			l.asked.Add(1)
			l.longest.Store(max(l.longest.Load(), int64(took)))
		case !l.blind.Load() && !(l.slow.Load() && n%2 == 1) && !(l.gateless.Load() && gated):
			l.r.t.Errorf("a read of user %d fails after %v: %v", n, took.Round(time.Millisecond), err)
		}
		time.Sleep(l.r.readPause)
	}
}

// hammer sends the same queries to one node over and over, each several times in a row.
func (l *load) hammer(ctx context.Context, n *clustertest.Node) {
	asked, again := questions(), 4
	for i := 0; ctx.Err() == nil; i++ {
		q := asked[i/again%len(asked)]
		least := l.r.floors[n.Name].Load()
		asking, cancel := context.WithTimeout(context.Background(), longest)
		index, err := ask(asking, l.r.t, l.r.users, l.r.ledger, n.Name, q, client.Via(n.Native), client.AnyAge())
		cancel()
		if err == nil && index < least {
			l.r.t.Errorf("%s answers at index %d; %d was acknowledged before it was started", n.Name, index, least)
		}
		if _, excused := l.trouble.Load(n.Name); err != nil && !excused {
			l.r.t.Errorf("%s does not answer: %v", n.Name, err)
		}
		time.Sleep(l.r.readPause)
	}
}

// excuse allows nodes to return errors for the rest of the round.
func (l *load) excuse(nodes ...*clustertest.Node) {
	for _, n := range nodes {
		l.trouble.Store(n.Name, true)
	}
}

// end stops all clients and waits until they have finished.
func (l *load) end() {
	l.stop()
	l.wg.Wait()
}
