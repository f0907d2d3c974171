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

// Client reaches the nodes of one cluster. It is safe for concurrent use.
type Client struct {
	o        Options // with defaults
	topology atomic.Pointer[topology]
	master   atomic.Pointer[node] // takes writes, or was said to; nil = not known
	changes  notifier.Notifier    // of nodes, connections and the topology
	started  time.Time            // now counts from here
	greeted  atomic.Bool          // a node has answered since Open
	applied  atomic.Uint64        // the highest index that any answer has shown
	epoch    atomic.Uint64        // of the numbers of subjects, as a node said last; 0 = not known
	numbers  subjectNumbers
	budget   *retryBudget
	hedger   *hedger       // nil with a single address
	log      *throttle.Log // about lasting conditions

	currentAt atomic.Int64 // when a node last said that it is current, in UTC seconds
	probed    atomic.Bool  // the nodes have had time to connect

	retries, redirects, overBudget, circuitOpen atomic.Uint64 // see Counts

	closing chan struct{}   // closed when Close begins: new calls fail
	ctx     context.Context // ends when Close has waited enough: connections break
	cancel  context.CancelCauseFunc
	wg      sync.WaitGroup // keepers, readers, writers

	id       protocol.ClientID // of the origin of this client's writes
	sequence atomic.Uint64     // of its newest write

	topologyMu sync.Mutex   // held while the topology is replaced
	leaving    []*node      // removed, with calls in flight; under topologyMu
	nodesMade  atomic.Int64 // since Open; each takes the next numbers for its slots

	mu      sync.Mutex
	closed  bool
	cluster string // id of the cluster of the first node met; unused with a single address
}

// Open returns a client at once. Connections are made in the background, and made again when they
// are lost.
func Open(o Options) (*Client, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	c := &Client{o: o.withDefaults(), closing: make(chan struct{}), started: time.Now()}
	c.budget, c.log = newRetryBudget(c.o.Retry.Share), throttle.New(c.o.Logger)
	rand.Read(c.id[:]) // never fails: it ends the process instead
	c.ctx, c.cancel = context.WithCancelCause(context.Background())
	c.topology.Store(&topology{})
	if !c.single() {
		c.hedger = newHedger(c)
	}
	if err := c.start(); err != nil {
		_ = c.Close() // returns nil
		return nil, err
	}
	if !c.single() {
		c.spawn(c.probe)
		c.spawn(c.hedger.run)
	}
	return c, nil
}

// Connect returns nil once a node is connected, or an *Error with every reason once each known node
// has failed, or when ctx ends.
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
		all, _, latest := t.connecting()
		if all {
			return fault(because(ErrUnreachable, latest))
		}
		if len(t.nodes) == 0 {
			latest = ErrNoMembers
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fault(because(ended(ctx), latest))
		case <-c.closing:
			return fault(ErrClosed)
		}
	}
}

// Connected reports whether a node has answered since Open.
func (c *Client) Connected() bool { return c.greeted.Load() }

// now returns the time since Open, in ns.
func (c *Client) now() int64 { return int64(time.Since(c.started)) }

// spawn starts a goroutine that Close waits for. It returns false on a client that closes.
func (c *Client) spawn(f func()) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return false
	}
	c.wg.Go(f)
	return true
}

// checkCluster refuses a node of another cluster than the first node's, unless the client has a
// single address.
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

// Close refuses new calls, waits for those in flight for Timeouts.Close at most, ends the rest with
// ErrClosed and returns when every goroutine of the client has ended. Closing again does nothing.
// It returns nil.
func (c *Client) Close() error {
	c.mu.Lock()
	if !c.closed {
		c.closed = true
		close(c.closing)
	}
	c.mu.Unlock()
	if c.o.Timeouts.Close > 0 {
		c.drain()
	}
	c.cancel(ErrClosed)
	c.wg.Wait()
	return nil
}

// drain waits for the calls in flight, for Timeouts.Close at most.
func (c *Client) drain() {
	t := time.NewTimer(c.o.Timeouts.Close)
	defer t.Stop()
	var all []*conn
	c.topologyMu.Lock()
	nodes := slices.Concat(c.topology.Load().all(), c.leaving)
	c.topologyMu.Unlock()
	for _, n := range nodes {
		all = append(all, n.drain(ErrClosed)...)
	}
	for _, conn := range all {
		select {
		case <-conn.empty:
		case <-conn.lost:
		case <-t.C:
			return
		}
	}
}
