package transport

import (
	"context"
	"crypto/rand"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/notifier"
	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Client sends requests to the nodes of one cluster. It is safe for concurrent use.
type Client struct {
	// opts has the defaults filled in.
	opts     Options
	topology atomic.Pointer[topology]
	// master is the node that is believed to accept writes, or nil if that node is unknown.
	master atomic.Pointer[node]
	// changes signals every change of a node, a connection or the topology.
	changes notifier.Notifier
	// started is the time of Open, and the zero point of Client.now.
	started time.Time
	// greeted is set once any node has completed a handshake.
	greeted atomic.Bool
	// applied is the highest applied index that any response has carried.
	applied atomic.Uint64
	own     ownWrites
	// epoch is the epoch of subject numbers that a node reported last, or 0 if none has.
	epoch   atomic.Uint64
	numbers subjectNumbers
	budget  *retryBudget
	// hedger is nil if the client has a single address.
	hedger *hedger
	// log throttles the warnings about lasting conditions, such as an unreachable node.
	log *throttle.Log

	// currentAt is the Unix time, in seconds, at which a node last reported that it is not stale.
	currentAt atomic.Int64
	// probed is set after the first round of probes, when the nodes have had time to connect.
	probed atomic.Bool

	// Counts describes these counters.
	retries, redirects, overBudget, circuitOpen atomic.Uint64

	// closing is closed when Close begins. New requests fail from then on.
	closing chan struct{}
	// ctx is canceled when Close has stopped waiting for calls in flight. That breaks all
	// connections.
	ctx    context.Context
	cancel context.CancelCauseFunc
	// wg counts the client's goroutines.
	wg sync.WaitGroup

	// id and sequence form the protocol.Origin of each write. sequence is the number of the latest
	// write.
	id       protocol.ClientID
	sequence atomic.Uint64

	// topologyMu serializes replacements of the topology, and guards leaving.
	topologyMu sync.Mutex
	// leaving lists the nodes that were removed from the topology but still have calls in flight.
	leaving []*node
	// nodesMade counts the nodes created since Open. It gives each node's connection slots distinct
	// numbers.
	nodesMade atomic.Int64

	mu     sync.Mutex
	closed bool
	// cluster is the cluster ID of the first node that responded. It is unused with a single
	// address.
	cluster string
}

// Open returns a client without waiting for a node. The client connects in the background, and
// reconnects whenever a connection is lost.
func Open(o Options) (*Client, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	c := &Client{opts: o.withDefaults(), closing: make(chan struct{}), started: time.Now()}
	c.budget = newRetryBudget(c.opts.Retry.Share)
	c.log = throttle.New(c.opts.Logger)
	rand.Read(c.id[:]) // Read never returns an error.
	c.ctx, c.cancel = context.WithCancelCause(context.Background())
	c.topology.Store(&topology{})
	if !c.single() {
		c.hedger = newHedger(c)
	}
	if err := c.start(); err != nil {
		_ = c.Close() // Close always returns nil.
		return nil, err
	}
	if !c.single() {
		c.spawn(c.probe)
		c.spawn(c.hedger.run)
	}
	return c, nil
}

// Connect waits until a node is connected. If every known node has failed, or ctx ends first, it
// returns an *Error that contains the latest failure of each node.
func (c *Client) Connect(ctx context.Context) error {
	var t *topology
	fault := func(err error) error {
		e := &Error{Op: protocol.OpHello, Stage: StageDial, Err: err, Unsent: true}
		if len(t.nodes) == 1 {
			e.Addr = t.nodes[0].addr
		}
		return e
	}
	for {
		changed := c.changes.Changed()
		t = c.topology.Load()
		if slices.ContainsFunc(t.nodes, (*node).ready) {
			return nil
		}
		allFailed, _, latest := t.connecting()
		if allFailed {
			return fault(withLastFailure(ErrUnreachable, latest))
		}
		if len(t.nodes) == 0 {
			latest = ErrNoMembers
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fault(withLastFailure(connectContextError(ctx), latest))
		case <-c.closing:
			return fault(ErrClosed)
		}
	}
}

// Connected reports whether any node has completed a handshake since Open.
func (c *Client) Connected() bool { return c.greeted.Load() }

// now returns the monotonic time since Open, in nanoseconds.
func (c *Client) now() int64 { return int64(time.Since(c.started)) }

// spawn runs f in a goroutine that Close waits for. Once Close has begun, spawn starts nothing and
// returns false.
func (c *Client) spawn(f func()) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return false
	}
	c.wg.Go(f)
	return true
}

// checkCluster rejects a node that belongs to a different cluster than the first node that
// responded. A client with a single address accepts any cluster.
func (c *Client) checkCluster(cluster string) error {
	if c.single() {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cluster == "" {
		c.cluster = cluster
	}
	if cluster != c.cluster {
		return wrongCluster(cluster, c.cluster)
	}
	return nil
}

// Close rejects new requests, and waits up to Timeouts.Close for those in flight. It then fails the
// rest with ErrClosed, and returns when all goroutines of the client have ended. Close may be
// called repeatedly, and always returns nil.
func (c *Client) Close() error {
	c.mu.Lock()
	if !c.closed {
		c.closed = true
		close(c.closing)
	}
	c.mu.Unlock()
	if c.opts.Timeouts.Close > 0 {
		c.drain()
	}
	c.cancel(ErrClosed)
	c.wg.Wait()
	return nil
}

// drain waits up to Timeouts.Close for the calls in flight.
func (c *Client) drain() {
	t := time.NewTimer(c.opts.Timeouts.Close)
	defer t.Stop()
	var conns []*conn
	c.topologyMu.Lock()
	nodes := slices.Concat(c.topology.Load().all(), c.leaving)
	c.topologyMu.Unlock()
	for _, n := range nodes {
		conns = append(conns, n.drain(ErrClosed)...)
	}
	for _, conn := range conns {
		select {
		case <-conn.drained:
		case <-conn.lost:
		case <-t.C:
			return
		}
	}
}
