package watchtest_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/gateway"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

var (
	tick   = raceflag.Stretch(time.Millisecond)
	quiet  = slog.New(slog.DiscardHandler)
	limits = wire.Limits{WatchInterval: tick, WatchHeartbeat: 40 * tick}
)

// clock is a time that the test sets.
type clock struct{ seconds atomic.Int64 }

func (c *clock) Now() time.Time { return time.Unix(c.seconds.Load(), 0) }

// cluster is three nodes in this process. Watchers reach them over links that can fail.
type cluster struct {
	t       *testing.T
	nodes   [3]*server.Node // nil while it is down
	options [3]server.Options
	links   [3]link
	peering link // between the last node and the others
	addrs   []string
	writer  *client.Client

	today, written clock // of the engines, and of the log
}

func openCluster(t *testing.T) *cluster {
	c, dir := &cluster{t: t}, t.TempDir()
	t.Cleanup(func() {
		for i := range c.nodes {
			c.stop(i)
		}
	})
	c.today.seconds.Store(firstDay)
	replication := [...]string{testport.Address(t), testport.Address(t), testport.Address(t)}
	for i := range c.nodes {
		o := server.Options{Dir: filepath.Join(dir, fmt.Sprint(i)), Listen: testport.Address(t), Logger: quiet, Limits: limits,
			Cluster: &server.Cluster{RaftOptions: replica.RaftOptions{Listen: replication[i], Bootstrap: i == 0,
				Dialer:    peerDialer{link: &c.peering, from: replication[i], last: replication[2]},
				Heartbeat: 200 * tick, Election: 200 * tick, Lease: 200 * tick,
				CommitEvery: 5 * tick, PollEvery: 10 * tick, PromoteAfter: 20 * tick,
				Fatal: func(err error) { t.Errorf("node %d: %v", i, err) }}}}
		o.Store.CacheBytes, o.Store.MemTableBytes = 4<<20, 1<<20
		o.Engine.Clock, o.Log.Now = &c.today, c.written.Now
		if i > 0 {
			o.Cluster.ClusterID = c.nodes[0].ClusterID()
		}
		c.options[i], c.addrs = o, append(c.addrs, o.Listen)
		c.start(i)
	}
	for _, n := range c.nodes[1:] {
		wait.Until(t, "a node joins", func() bool { return c.nodes[0].Ready() && n.Join(t.Context(), c.nodes[0].Replication()) == nil })
	}
	c.awaitWhole(0)
	var err error
	c.writer, err = client.Open(client.Options{Addresses: c.addrs, Timeouts: client.Timeouts{Request: time.Minute},
		Pool: client.Pool{MaxBackoff: 50 * tick}, Breaker: client.Breaker{Pause: 50 * tick},
		Retry: client.Retry{Max: 10, Share: -1, MaxBackoff: 50 * tick}})
	check(t, err)
	t.Cleanup(func() { c.writer.Close() })
	return c
}

// peerDialer takes the replication of the last node over a link.
type peerDialer struct {
	link       *link
	from, last string
}

func (p peerDialer) DialContext(ctx context.Context, network, to string) (net.Conn, error) {
	if p.from == p.last || to == p.last {
		return p.link.dial(ctx, network, to)
	}
	return new(net.Dialer).DialContext(ctx, network, to)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (c *cluster) start(i int) {
	if c.nodes[i] == nil {
		n, err := server.Open(c.options[i])
		check(c.t, err)
		c.nodes[i] = n
	}
}

// stop drains a node and closes it.
func (c *cluster) stop(i int) {
	if n := c.nodes[i]; n != nil {
		c.nodes[i] = nil
		check(c.t, n.Close())
	}
}

// heal undoes every fault, and waits until all nodes have applied an index.
func (c *cluster) heal(index uint64) {
	for i := range c.nodes {
		c.start(i)
		c.links[i].set(up)
	}
	c.awaitWhole(index)
}

func (c *cluster) awaitWhole(index uint64) {
	wait.Until(c.t, "all nodes vote and have caught up", func() bool {
		for _, n := range c.nodes {
			voters := 0
			for _, m := range n.Status().Members {
				if m.Voter {
					voters++
				}
			}
			if !n.Ready() || n.Applied() < index || voters < len(c.nodes) {
				return false
			}
		}
		return true
	})
}

// overLinks returns the options of a client that reaches the nodes over the links, and soon gives
// up on one.
func (c *cluster) overLinks() transport.Options {
	o := transport.Options{Addresses: c.addrs, Pool: transport.Pool{Conns: 1, MaxBackoff: 50 * tick},
		Timeouts: transport.Timeouts{Request: time.Minute, Stall: 250 * tick, Try: 250 * tick, Close: -1},
		Retry:    transport.Retry{Max: 100, Share: -1, MaxBackoff: 50 * tick}}
	o.Breaker.Pause = 50 * tick
	o.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
		for i := range c.addrs {
			if c.addrs[i] == addr {
				return c.links[i].dial(ctx, network, addr)
			}
		}
		return nil, fmt.Errorf("%s is not a node", addr)
	}
	return o
}

// overGateway starts a gateway that reaches the nodes over the links, and returns the options of
// its clients.
func (c *cluster) overGateway() transport.Options {
	g, err := gateway.Open(gateway.Options{Logger: quiet, Listen: "127.0.0.1:0", Client: c.overLinks(), Limits: limits})
	check(c.t, err)
	c.t.Cleanup(func() { check(c.t, g.Close()) })
	check(c.t, g.AwaitReady(c.t.Context()))
	return transport.Options{Addresses: []string{g.Addr().String()}, Timeouts: transport.Timeouts{Request: time.Minute, Close: -1}}
}

// linkState is what a link does with connections.
type linkState int

const (
	up     linkState = iota
	cut              // connections break and new ones are refused, as when a process is killed
	frozen           // nothing arrives, as when a process is paused
)

// link is the network between the watchers and one node.
type link struct {
	mu     sync.Mutex
	state  linkState
	thawed chan struct{} // closed when it is no longer frozen
	conns  []net.Conn
}

func (l *link) set(state linkState) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.state == frozen {
		close(l.thawed)
	}
	switch l.state = state; state {
	case frozen:
		l.thawed = make(chan struct{})
	case cut:
		for _, c := range l.conns {
			c.Close()
		}
		l.conns = nil
	}
}

func (l *link) dial(ctx context.Context, network, addr string) (net.Conn, error) {
	nc, err := (&net.Dialer{}).DialContext(ctx, network, addr)
	if err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.state != up {
		nc.Close()
		return nil, errors.New("the link is down")
	}
	c := &linkConn{Conn: nc, link: l, closed: make(chan struct{})}
	l.conns = append(l.conns, c)
	return c, nil
}

type linkConn struct {
	net.Conn
	link   *link
	once   sync.Once
	closed chan struct{}
}

func (l *linkConn) Read(p []byte) (int, error) {
	n, err := l.Conn.Read(p)
	l.link.mu.Lock()
	state, thawed := l.link.state, l.link.thawed
	l.link.mu.Unlock()
	if state == frozen {
		select {
		case <-thawed:
		case <-l.closed:
			return 0, net.ErrClosed
		}
	}
	return n, err
}

func (l *linkConn) Close() error {
	l.once.Do(func() { close(l.closed) })
	return l.Conn.Close()
}
