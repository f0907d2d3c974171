package gateway

import (
	"net"
	"sync"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// front answers the native protocol for a gateway: it passes requests to nodes as they came, and
// the replies back.
//
//	loop: frame -> copy -> Forwarder.Send ...   of all frames of a wake-up -> Flush: one write a node
//	loop: replies of a node -> Listener.Pass: copied under the client's id ... -> a wake-up a client
//
// The loops carry the connections to nodes, so that no other thread is woken on the way. A request
// costs no goroutine, and no memory but its copy, which is used again. Workers take what is long
// (long.go). Requests that take more than one request to a node, or have several replies (PREPARE,
// STATS, BACKTEST), have goroutines of their own (slowpath.go). Pipelined rankings travel together
// (bundle.go).
type front struct {
	*wire.Listener
	g       *Gateway
	handles *wire.Handles
	id      string
	catalog atomic.Pointer[protocol.Catalog]
	calls   sync.Pool      // *call: lists of those that have ended together
	senders sync.Pool      // *transport.Forwarder of workers
	slow    sync.WaitGroup // goroutines of slow calls
}

var (
	_ wire.Service    = (*front)(nil)
	_ transport.Loops = (*front)(nil)
)

const (
	// maxLoopFrame is the longest frame that is checked on a loop, in bytes.
	maxLoopFrame = 16 << 10
	// maxKept bounds the memory that a call keeps for the next request, in bytes.
	maxKept = 1 << 20
	// preparedBytes is about what a prepared query takes here beside its encoding.
	preparedBytes = 1 << 10
)

func newFront(g *Gateway) *front {
	f := &front{g: g, id: newID()}
	o := g.o.wire()
	o.Watches = g.watches
	f.Listener = wire.New(f, o)
	f.handles = wire.NewHandles(f.Limits())
	f.calls.New = func() any { return &call{f: f} }
	f.senders.New = func() any { return g.link.client.NewForwarder() }
	return f
}

// Carry implements transport.Loops: the loops of the front carry the connections to nodes.
func (f *front) Carry(nc net.Conn, number int, h transport.LoopHandler) error {
	return f.Adopt(nc, number, loopHandler{h})
}

// loopHandler is a transport.LoopHandler as the loops take it.
type loopHandler struct{ transport.LoopHandler }

func (l loopHandler) Opened(c *netloop.LoopConn) { l.LoopHandler.Opened(c) }

// loopState is what the front keeps for each loop.
type loopState struct {
	*transport.Forwarder       // nil before a node has answered
	free                 *call // a list, from the pool
	open                 openBundle
}

// stateOf returns the state of the connection's loop.
func stateOf(c *wire.Conn) *loopState { return wire.LoopOf(c).State().(*loopState) }

// Start implements wire.Service.
func (f *front) Start() {}

// Stop implements wire.Service. Calls on their way to nodes end with the link.
func (f *front) Stop() { f.slow.Wait() }

// ClusterID implements wire.Service.
func (f *front) ClusterID() (string, error) {
	nodes, err := f.g.link.get()
	if err != nil {
		return "", err
	}
	id, _ := nodes.Identity()
	return id, nil
}

// Welcome implements wire.Service.
func (f *front) Welcome(w *protocol.Welcome) (applied uint64) {
	w.Node, w.Role = f.id, "gateway"
	if nodes, err := f.g.link.get(); err == nil {
		w.ClusterID, w.CatalogVersion = nodes.Identity()
		w.Epoch = nodes.Epoch()
		w.Stale = nodes.Staleness()
		applied = nodes.Applied()
	}
	return applied
}

// Applied implements wire.Service: the newest index that a node has shown.
func (f *front) Applied() uint64 {
	if nodes, err := f.g.link.get(); err == nil {
		return nodes.Applied()
	}
	return 0
}

// NewLoop implements wire.Service.
func (f *front) NewLoop() any { return &loopState{} }

// Opened implements wire.Service.
func (f *front) Opened(*wire.Conn) any { return wire.NewPrepared[*transport.Prepared](f.handles) }

// Closed implements wire.Service.
func (f *front) Closed(c *wire.Conn) {
	for _, q := range preparedOf(c).Close() {
		_ = q.Close() // returns nil
	}
}

func preparedOf(c *wire.Conn) *wire.Prepared[*transport.Prepared] {
	return c.State().(*wire.Prepared[*transport.Prepared])
}

// Flush implements wire.Service.
func (f *front) Flush(lo *wire.Loop) {
	if s := lo.State().(*loopState); s.Forwarder != nil {
		s.sendBundle()
		s.Forwarder.Flush()
	}
}

// Speaks implements wire.Service.
func (f *front) Speaks(op protocol.Op) bool {
	o := op.Operation()
	return o.Spoken() && o.Gateway != protocol.GatewayRefuses && op != protocol.OpHello
}

// Answer implements wire.Service.
func (f *front) Answer(c *wire.Conn, out []byte, h *protocol.RequestHeader, payload, body []byte) (_ []byte, hangup bool) {
	nodes, err := f.g.link.get()
	if err != nil {
		return f.appendRefusal(c, out, h, err)
	}
	s := stateOf(c)
	if s.Forwarder == nil {
		s.Forwarder = nodes.NewForwarder()
		s.Prefer(c.On())
	}
	if s.open.suits(c, h, payload, body) {
		return f.appendRefusal(c, out, h, f.bundle(s, c, h, payload, body))
	}
	s.sendBundle() // requests leave in the order in which they came
	switch {
	case h.Op == protocol.OpPing && h.Flags&(protocol.FlagAtLeast|protocol.FlagLinearizable) == 0:
		return f.ping(c, out, h, payload, nodes)
	case h.Op == protocol.OpForget:
		return f.forget(c, out, h, payload, nodes)
	}
	return f.appendRefusal(c, out, h, f.sendOne(s.Forwarder, c, h, payload, len(body)))
}

// appendRefusal appends the reply to a request that was not passed on, unless err is nil.
func (f *front) appendRefusal(c *wire.Conn, out []byte, h *protocol.RequestHeader, err error) (_ []byte, hangup bool) {
	if err == nil {
		return out, false
	}
	e := native(err)
	return f.AppendError(out, wire.LoopOf(c).Counters(), h.ID, e), e.Code == protocol.CodeProtocol
}

// sendOne passes a request of size bytes on by itself: with the next Flush of to, by a worker, or
// on the slow path.
func (f *front) sendOne(to *transport.Forwarder, c *wire.Conn, h *protocol.RequestHeader, payload []byte, size int) error {
	answer := slowAnswers[h.Op]
	if h.Op == protocol.OpPing && h.Flags&protocol.FlagLinearizable == 0 {
		answer = (*front).pingAtIndex
	}
	slow := answer != nil || h.Op.Operation().Many || f.g.o.Guard != nil && auth.Hides(h.Op)
	if !slow && size > maxLoopFrame {
		return f.checkLater(c, h, payload, size)
	}
	token, err := f.Admit(c, size)
	if err != nil {
		return err
	}
	if slow {
		f.slowPath(c, token, h, payload, answer)
		return nil
	}
	call := f.newCall(c, token, h, payload)
	if err = call.send(to); err != nil {
		call.release()
	}
	return err
}

// send sends the call to a node with the next Flush of to. After an error it is the caller's still.
func (c *call) send(to *transport.Forwarder) error {
	if c.Op != protocol.OpExecute {
		return to.Send(&c.AsyncCall)
	}
	var e protocol.Execute
	if err := e.Decode(c.Payload); err != nil {
		return err
	}
	q, known := preparedOf(c.conn).Find(e.Handle)
	if !known {
		return wire.UnknownHandle(e.Handle)
	}
	c.Change = e.Change
	to.SendPrepared(&c.AsyncCall, q)
	return nil
}

func (f *front) ping(c *wire.Conn, out []byte, h *protocol.RequestHeader, payload []byte, nodes *transport.Client) ([]byte, bool) {
	var none protocol.Empty
	if err := none.Decode(payload); err != nil {
		return f.AppendError(out, wire.LoopOf(c).Counters(), h.ID, err), true
	}
	var pong protocol.Message = none
	if stale := nodes.Staleness(); stale.IsStale() && wire.FeaturesOf(c)&protocol.FeatureSetOf(protocol.FeatureStaleness) != 0 {
		pong = &protocol.Pong{Stale: stale}
	}
	out, _ = f.AppendReply(out, wire.LoopOf(c).Counters(), h.ID, nodes.Applied(), pong)
	return out, false
}

func (f *front) forget(c *wire.Conn, out []byte, h *protocol.RequestHeader, payload []byte, nodes *transport.Client) ([]byte, bool) {
	var handle protocol.Handle
	if err := handle.Decode(payload); err != nil {
		return f.AppendError(out, wire.LoopOf(c).Counters(), h.ID, err), true
	}
	if q, known := preparedOf(c).Forget(handle.Number); known {
		_ = q.Close() // returns nil
	}
	out, _ = f.AppendReply(out, wire.LoopOf(c).Counters(), h.ID, nodes.Applied(), protocol.Empty{})
	return out, false
}
