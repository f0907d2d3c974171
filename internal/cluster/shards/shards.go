// Package shards carries a node's calls to the nodes of other shards, over their native ports.
package shards

import (
	"cmp"
	"context"
	"hash/maphash"
	"math"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/breaker"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// PeersFile is the file, in the data directory of a shard's node, with its last known peers.
const PeersFile = "PEERS"

// Options of a Client.
type Options struct {
	// Nodes returns the native addresses of the ready nodes of a shard, in memory of the caller's.
	Nodes func(shard int) []string
	// Identity returns the ids of the cluster and of this node.
	Identity func() (cluster, node string)

	Secret []byte       // of the cluster; empty = calls carry no proof
	Token  string       // for nodes that check credentials
	TLS    *certs.Store // nil = connections are not encrypted
	Dial   func(ctx context.Context, network, address string) (net.Conn, error)
}

const (
	// callTimeout detects a node that hangs. One that works responds within a second.
	callTimeout = 3 * time.Second
	// maxBackoff bounds the time until a restarted node is connected again.
	maxBackoff = 250 * time.Millisecond
	// A node whose call has failed is tried last for this long.
	avoidFor = 10 * time.Second
	// The connections to a node are closed once it has not been asked for this long.
	unusedFor = 10 * time.Minute
)

// Client implements engine.Shards. It is safe for concurrent use.
type Client struct {
	o    Options
	key  *Key
	seed maphash.Seed
	born time.Time

	mu     sync.Mutex
	nodes  map[string]*node // by address; nil once it is closed
	closes sync.WaitGroup
}

type node struct {
	*transport.Client
	used       time.Time    // Client.mu guards it
	avoided    atomic.Int64 // until the client has this age; 0 = the last call has succeeded
	forwarders sync.Pool    // of *transport.Forwarder
}

// New returns a client, which connects to a node when it first calls it.
func New(o Options) *Client {
	return &Client{o: o, key: NewKey(o.Secret), seed: maphash.MakeSeed(), born: time.Now(), nodes: map[string]*node{}}
}

// Readers returns the nodes of a shard. A client keeps to one order, so that a back-test finds its
// root and screens find their cached columns; different clients have different orders.
func (c *Client) Readers(shard int) []string {
	addresses := c.o.Nodes(shard)
	if len(addresses) < 2 {
		return addresses
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	now := int64(time.Since(c.born))
	avoided := func(address string) int64 {
		if n := c.nodes[address]; n != nil {
			return max(n.avoided.Load(), now)
		}
		return now
	}
	slices.SortFunc(addresses, func(a, b string) int {
		return cmp.Or(cmp.Compare(avoided(a), avoided(b)), cmp.Compare(maphash.String(c.seed, a), maphash.String(c.seed, b)))
	})
	return addresses
}

// Call makes one attempt at a call.
func (c *Client) Call(ctx context.Context, address string, q *protocol.ShardCall, r *protocol.ShardReply) error {
	n, err := c.node(address)
	if err != nil {
		return err
	}
	signed := c.key.sign(q)
	limited, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if err = n.Connect(limited); err == nil { // unlike a call, it does not wait for a node that is down
		_, err = n.Call(limited, protocol.OpShard, &signed, r, transport.CallOptions{})
	}
	if ok := err == nil && r.State != protocol.ShardDeclines; ok || ctx.Err() == nil {
		c.note(n, ok)
	}
	return err
}

// note records whether a call to a node has succeeded.
func (c *Client) note(n *node, ok bool) {
	if ok {
		n.avoided.Store(0)
	} else {
		n.avoided.Store(int64(time.Since(c.born) + avoidFor))
	}
}

// node returns the connections to an address.
func (c *Client) node(address string) (*node, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.nodes == nil {
		return nil, transport.ErrClosed
	}
	n, now := c.nodes[address], time.Now()
	if n == nil {
		cluster, id := c.o.Identity()
		connections, err := transport.Open(transport.Options{
			Addresses: []string{address}, ClusterID: cluster, Name: "node " + id, Credentials: transport.Credentials{Token: c.o.Token, Ambient: true},
			TLS: c.o.TLS, Dial: c.o.Dial, PassOverload: true, Pool: transport.Pool{MaxBackoff: maxBackoff},
			Timeouts: transport.Timeouts{Request: callTimeout},
			// A query must fail before its client blames this node, and later ones at once.
			DropStalled: true,
			Retry:       transport.Retry{Max: -1}, Breaker: breaker.Options{MinRequests: math.MaxInt32}, // the coordinator tries other nodes itself
		})
		if err != nil {
			return nil, err
		}
		c.closeUnused(now.Add(-unusedFor))
		n = &node{Client: connections}
		c.nodes[address] = n
	}
	n.used = now
	return n, nil
}

// closeUnused closes the nodes that were last used before a time. The caller holds mu.
func (c *Client) closeUnused(before time.Time) {
	for address, n := range c.nodes {
		if n.used.Before(before) {
			delete(c.nodes, address)
			c.closes.Go(func() { _ = n.Close() }) // it returns nil
		}
	}
}

// Close closes all connections.
func (c *Client) Close() error {
	c.mu.Lock()
	c.closeUnused(time.Now().Add(time.Hour))
	c.nodes = nil
	c.mu.Unlock()
	c.closes.Wait()
	return nil
}
