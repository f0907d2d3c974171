package server

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/cluster/shards"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/state"
)

var _ engine.ShardStarter = (*shards.Client)(nil)

// sharded reports whether the node is one of a cluster with several shards.
func (o *Options) sharded() bool { return o.Stream != nil && o.Stream.Shards > 1 }

// connectShards connects a state on a stream to the other nodes. The result disconnects it.
func (o *Options) connectShards(st *state.State) (disconnect func() error) {
	if c := o.Cluster; c != nil { // for the pages of other members' cursors
		o.peers = shards.New(shards.Options{Identity: st.Identity, Token: c.Token, TLS: o.TLS, Dial: c.NativeDial})
		return o.peers.Close
	}
	if o.Stream == nil {
		return func() error { return nil }
	}
	s := o.Stream
	client := shards.New(shards.Options{Nodes: s.readers, Identity: st.Identity, Secret: s.Secret, Token: s.Token, TLS: o.TLS, Dial: s.Dial})
	o.peers = client
	st.Engine().SetShards(client)
	return func() error {
		st.Engine().CloseShards()
		return client.Close()
	}
}

// shardKey returns the key that verifies the calls of other shards.
func (o *Options) shardKey() *shards.Key {
	if o.Stream == nil {
		return nil
	}
	return shards.NewKey(o.Stream.Secret)
}

// readers returns the native addresses of the ready nodes of a shard.
func (s *Stream) readers(shard int) (addresses []string) {
	if s.Peers == nil {
		return nil
	}
	for _, p := range s.Peers() {
		if p.Shard == shard && p.Native != "" {
			addresses = append(addresses, p.Native)
		}
	}
	return addresses
}

func answerShard(ctx context.Context, n *Node, _ *scratch, m protocol.Message) (protocol.Message, uint64, error) {
	if !n.o.sharded() {
		return nil, 0, protocol.Errorf(protocol.CodeUnsupported, "this node is not a shard of a cluster")
	}
	q, r := m.(*protocol.ShardCall), new(protocol.ShardReply)
	if err := n.shardKey.Verify(q); err != nil {
		return nil, 0, protocol.Errorf(protocol.CodeForbidden, "%v", err)
	}
	err := n.engine.ServeShard(ctx, q, r)
	return r, n.engine.Applied(), err
}

// tryShard appends the response to a call of another shard if it can be executed on the loop. It
// leaves all errors to answerShard.
func (f *front) tryShard(lo *wire.Loop, sc *scratch, out []byte, h *protocol.RequestHeader, payload []byte) (_ []byte, ok bool) {
	if !f.node.o.sharded() || len(payload) > maxLoopFrame || lo.Budget <= 0 || f.mustWait(h) {
		return out, false
	}
	m, err := sc.decode(h.Op, payload)
	if err != nil {
		return out, false
	}
	q, r := m.(*protocol.ShardCall), new(protocol.ShardReply)
	if f.node.shardKey.Verify(q) != nil || !f.node.engine.TryShard(q, r) {
		return out, false
	}
	lo.Budget -= maxLoopCost
	out, _ = f.AppendReply(out, lo.Counters(), h.ID, f.node.engine.Applied(), r)
	return out, true
}

// maxCoordinators bounds the screens of split tables that run outside the workers.
const maxCoordinators = 32

// coordinates reports whether a request is a screen of a split table. That mostly waits for other
// nodes, which costs a worker two switches of threads each time, and a plain goroutine none.
func (n *Node) coordinates(m protocol.Message) bool {
	q, ok := m.(*protocol.Screen)
	return ok && n.o.sharded() && n.engine.Partial(q.Table)
}

// coordinate executes such a screen, or queues it for the workers if too many are running.
func (f *front) coordinate(ctx context.Context, j *job) {
	defer f.coordinators.Add(-1)
	if f.coordinators.Add(1) > maxCoordinators {
		j.cold = true
		f.pass(f.node.workers.Cold, j)
		return
	}
	f.compute(ctx, j, f.node.engine)
}
