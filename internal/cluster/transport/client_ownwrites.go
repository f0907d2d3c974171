package transport

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file makes a client read its own writes. Each read demands the highest index of the client's
// acknowledged writes, and routing prefers the nodes that have shown that index.
//
// The index may cease to exist, because the cluster was rebuilt or its directories were replaced by
// older copies. The client therefore doubts the index whenever a node greets it with a lower one,
// or a read that had to wait for it fails. Before another read waits for a doubted index, a
// linearizable PING finds out whether the cluster has it.

const (
	// confirmWait bounds the PING that checks a doubted index. Without a master it cannot succeed.
	confirmWait = time.Second
	// SpreadWait bounds how long a writer waits for the nodes that do not show its write yet.
	SpreadWait = time.Second
)

// ownWrites remembers the highest index of a client's acknowledged writes.
type ownWrites struct {
	// index is what reads demand. It is 0 before the first write.
	index atomic.Uint64
	// doubted is set while index may belong to a history that no longer exists.
	doubted atomic.Bool

	mu sync.Mutex
	// sinceDoubt is the highest index that was acknowledged after the latest doubt arose.
	sinceDoubt uint64
	// doubts counts the doubts, so that a check does not settle a doubt that arose after it began.
	doubts uint64
}

func (o *ownWrites) acknowledge(index uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.sinceDoubt = max(o.sinceDoubt, index)
	o.index.Store(max(o.index.Load(), index))
}

func (o *ownWrites) doubt() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.sinceDoubt = 0
	o.doubts++
	o.doubted.Store(true)
}

// confirm settles a doubt. newest must return an index that covers every write which the cluster
// had acknowledged before it was called. If it fails, the doubt remains.
func (o *ownWrites) confirm(newest func() (uint64, error)) {
	o.mu.Lock()
	doubts := o.doubts
	o.sinceDoubt = 0 // The result of newest covers the writes so far.
	o.mu.Unlock()
	applied, err := newest()
	o.mu.Lock()
	defer o.mu.Unlock()
	if err == nil && doubts == o.doubts {
		o.index.Store(min(o.index.Load(), max(applied, o.sinceDoubt)))
		o.doubted.Store(false)
	}
}

// OwnIndex returns the highest index of the client's acknowledged writes, or 0. If that index is in
// doubt, OwnIndex first tries to check it.
func (c *Client) OwnIndex(ctx context.Context) uint64 {
	if c.own.doubted.Load() {
		ctx, cancel := context.WithTimeout(ctx, confirmWait)
		defer cancel()
		c.own.confirm(func() (uint64, error) { return c.Newest(ctx) })
	}
	return c.own.index.Load()
}

// Newest returns an applied index that covers every write which the cluster has acknowledged.
func (c *Client) Newest(ctx context.Context) (uint64, error) {
	return c.Call(ctx, protocol.OpPing, &empty, new(protocol.Pong), CallOptions{Flags: protocol.FlagLinearizable})
}

// Shown returns the highest index that a member has shown since its latest handshake. Unlike
// Applied, it falls if the cluster is replaced.
func (c *Client) Shown() (index uint64) {
	for _, n := range c.topology.Load().nodes {
		index = max(index, n.health.shown.Load())
	}
	return index
}

// AwaitIndex returns when the node at an address has applied an index.
func (c *Client) AwaitIndex(ctx context.Context, addr string, index uint64) error {
	opts := CallOptions{Flags: protocol.FlagAtLeast, MinIndex: index, Via: addr}
	_, err := c.Call(ctx, protocol.OpPing, &empty, new(protocol.Pong), opts)
	return err
}

// noteSuccess remembers the index of a response if its operation has changed the data.
func (c *Client) noteSuccess(op protocol.Op, applied uint64) {
	if op.Writes() || op == protocol.OpRestore {
		c.own.acknowledge(applied)
	}
}

// demandOwnWrites makes a read demand the index of the client's writes. It must follow
// call.applyOptions.
//
// A read that allows data of any age has FlagAtLeast with the index 0, which tells a gateway not to
// add its own index.
func (c *Client) demandOwnWrites(call *call, req *request) {
	call.askedIndex = call.minIndex
	if o := call.op.Operation(); o.Early || o.Kind == protocol.KindWrite {
		return
	}
	forwardedAnyAge := req.raw != nil && call.flags&protocol.FlagAtLeast != 0 && call.minIndex == 0
	if req.opts.AnyAge || forwardedAnyAge {
		call.flags |= protocol.FlagAtLeast
		return
	}
	call.minIndex = max(call.minIndex, c.own.index.Load())
	call.flags &^= protocol.FlagAtLeast
	if call.minIndex > 0 {
		call.flags |= protocol.FlagAtLeast
	}
}

// mayWaitForOwnWrites reports whether the call demands an index for the sake of the client's
// writes, and the connection has not shown that index yet.
func (c *call) mayWaitForOwnWrites(on *conn) bool {
	return c.minIndex > c.askedIndex && c.minIndex > on.shown.Load()
}

// followLaggards asks each node that has not shown the call's index to respond once it has applied
// it. Without that, all reads would stay with the master until the next probe.
func (t *topology) followLaggards(call *call) {
	for _, n := range t.nodes {
		h := &n.health
		if h.shown.Load() >= call.minIndex {
			continue
		}
		// A node gets another request once it has responded to the last one, or has had time to.
		asked := h.askedAt.Load()
		waiting := h.shown.Load() < h.askedIndex.Load() && call.began-asked < int64(probeEvery)
		if waiting || !h.askedAt.CompareAndSwap(asked, call.began) {
			continue
		}
		h.askedIndex.Store(call.minIndex)
		if conn := n.sets[classQuick].best(nil); conn != nil {
			conn.pingAt(call.minIndex)
		}
	}
}

// Spread waits until all nodes of the cluster show the client's writes, for at most SpreadWait. It
// passes over nodes that it cannot reach, because the writes are durable in any case.
func (c *Client) Spread(ctx context.Context) {
	index := c.own.index.Load()
	if index == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, SpreadWait)
	defer cancel()
	var asking sync.WaitGroup
	defer asking.Wait()
	var known []string
	hasOtherMembers := false
	for _, n := range c.topology.Load().all() {
		w := n.welcome.Load()
		if w == nil || !n.ready() {
			continue
		}
		known = append(known, w.Node)
		hasOtherMembers = hasOtherMembers || w.Role != roleGateway
		// A gateway responds when its nodes have the index.
		if w.Role == roleGateway || n.health.shown.Load() < index {
			asking.Go(func() { _ = c.AwaitIndex(ctx, n.addr, index) })
		}
	}
	var status protocol.ClusterStatus
	if !hasOtherMembers {
		return
	}
	if _, err := c.Call(ctx, protocol.OpCluster, &empty, &status, CallOptions{}); err != nil {
		return
	}
	for _, m := range status.Nodes {
		if m.Native != "" && m.Applied < index && !slices.Contains(known, m.Node) {
			asking.Go(func() { c.awaitMember(ctx, m.Native, status.ClusterID, index) })
		}
	}
}

// awaitMember waits for an index at a member of the cluster that is not in the client's topology.
func (c *Client) awaitMember(ctx context.Context, addr, cluster string, index uint64) {
	o := c.opts
	o.Addresses, o.Discovery, o.ClusterID = []string{addr}, nil, cluster
	o.Pool.Conns, o.Timeouts.Close = 1, -1
	member, err := Open(o)
	if err != nil {
		return
	}
	defer member.Close()
	if member.Connect(ctx) == nil {
		_ = member.AwaitIndex(ctx, "", index)
	}
}

// raise stores value unless the counter already has a higher one.
func raise(counter *atomic.Uint64, value uint64) {
	for old := counter.Load(); value > old && !counter.CompareAndSwap(old, value); {
		old = counter.Load()
	}
}
