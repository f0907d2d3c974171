package server

import (
	"errors"
	"sync"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/wire"
)

// front answers the native protocol for a node.
type front struct {
	*wire.Listener
	node    *Node
	handles *wire.Handles

	busy      sync.WaitGroup // requests that have left their event loops
	jobs      sync.Pool      // *job
	scratches chan *scratch  // free ones, for requests that have left them

	waiting     chan *job // to idle waiters
	idleWaiters atomic.Int32
}

var (
	_ wire.Service = (*front)(nil)
	_ wire.Bundler = (*front)(nil)
)

// newFront returns a front whose listener does not run.
func newFront(n *Node) *front {
	f := &front{node: n}
	f.Listener = wire.New(f, n.o.wire())
	f.handles = wire.NewHandles(f.Limits())
	f.jobs.New = func() any { return new(job) }
	f.waiting = make(chan *job)
	f.scratches = make(chan *scratch, n.o.Workers+readers)
	return f
}

// Start implements wire.Service.
func (f *front) Start() {}

// Stop returns when every request is done with.
func (f *front) Stop() { f.busy.Wait() }

// ClusterID implements wire.Service.
func (f *front) ClusterID() (string, error) { return f.node.clusterID, nil }

// Welcome implements wire.Service.
func (f *front) Welcome(w *protocol.Welcome) (applied uint64) {
	catalog := f.node.engine.Catalog()
	w.Node, w.ClusterID, w.Role, w.CatalogVersion = f.node.nodeID, f.node.clusterID, f.node.Role(), catalog.Version
	w.Epoch = f.node.engine.Epoch()
	return catalog.Applied
}

// Applied implements wire.Service.
func (f *front) Applied() uint64 { return f.node.engine.Applied() }

// NewLoop implements wire.Service.
func (f *front) NewLoop() any {
	sc := &scratch{reader: f.node.quick, lists: f.node.engine.NewLists()}
	sc.series = sc.lists.Series()
	sc.replies.query.RememberHot()
	return sc
}

// Opened implements wire.Service.
func (f *front) Opened(*wire.Conn) any { return wire.NewPrepared[held](f.handles) }

// Closed implements wire.Service.
func (f *front) Closed(c *wire.Conn) { preparedOf(c).Close() }

// Speaks implements wire.Service.
func (f *front) Speaks(op protocol.Op) bool { return op.Operation().Spoken() && op != protocol.OpHello }

// Ready implements wire.Bundler.
func (f *front) Ready() error {
	if f.node.unready.Load() {
		return ErrStarting
	}
	return nil
}

// Flush implements wire.Service.
func (f *front) Flush(lo *wire.Loop) { lo.State().(*scratch).trim() }

// Answer answers a request on the loop if it is cheap, and otherwise hands it to a worker.
func (f *front) Answer(c *wire.Conn, out []byte, h *protocol.RequestHeader, payload, body []byte) (_ []byte, hangup bool) {
	lo, op := wire.LoopOf(c), h.Op.Operation()
	sc := lo.State().(*scratch)
	if !op.Early && op.Kind != protocol.KindWrite && f.node.unready.Load() {
		return f.AppendError(out, lo.Counters(), h.ID, ErrStarting), false
	}
	sc.reader, sc.replies.query.Keep, sc.conn = f.node.quick, false, c
	if op.Cost == protocol.CostWaits || len(body) > maxLoopFrame || lo.Budget <= 0 || f.mustWait(h) {
		return f.submit(c, sc, out, h, body, false), false
	}
	if err := f.Expired(h, lo.Began); err != nil {
		return f.AppendError(out, lo.Counters(), h.ID, err), false
	}
	if h.Flags&protocol.FlagJSON != 0 {
		lo.Budget -= jsonCost
		return f.answerJSON(out, lo.Counters(), sc, h, payload)
	}
	if op.Depends == protocol.DependsOnScope && f.node.replies != nil {
		if out, ok := sc.cached(f.node, out, h, payload); ok {
			lo.Budget -= baseCost
			return out, false
		}
	}
	if !sc.replies.query.Keep {
		var ok bool
		if out, ok = f.direct(c, out, h, payload, body); ok {
			return out, false
		}
	}
	m, err := sc.decode(h.Op, payload)
	if err != nil {
		return f.AppendError(out, lo.Counters(), h.ID, err), wire.ErrorOf(err).Code == protocol.CodeProtocol
	}
	if q := sc.executed.query; q != nil && h.Op == protocol.OpExecute {
		out = lo.Finish(c, out)
		if applied, ok := sc.lists.Execute(q, &m.(*protocol.Execute).Change); ok {
			return f.appendPage(c, out, h, body, applied), false
		}
	}
	cost := sc.cost(f.node.engine, h.Op, m)
	if cost > maxLoopCost {
		return f.submit(c, sc, out, h, body, false), false
	}
	lo.Budget -= cost
	out, left := f.answer(c.Context(), out, lo.Counters(), sc, h, m, payload)
	if left != nil {
		out = f.submit(c, sc, out, h, body, errors.Is(left, engine.ErrNotResident))
	}
	return out, false
}

// direct appends the reply to a query in one of the frequent forms that are answered without
// decoding them. Where it does not, it may still append a reply that was postponed.
func (f *front) direct(c *wire.Conn, out []byte, h *protocol.RequestHeader, payload, body []byte) (_ []byte, ok bool) {
	lo := wire.LoopOf(c)
	sc := lo.State().(*scratch)
	switch h.Op {
	case protocol.OpSnapshot:
		if applied, ok := sc.lists.Rank(payload, func() { out = lo.Finish(c, out) }); ok {
			return f.appendPage(c, out, h, body, applied), true
		}
	case protocol.OpPeriod, protocol.OpRecent:
		if applied, ok := sc.series.Find(h.Op, payload); ok {
			return f.appendFound(c, out, h, applied, sc.series, baseCost+reportCost*sc.series.Rows()), true
		}
	}
	return out, false
}

// appendPage appends the page that the loop's lists have found, or postpones one of a row cache.
func (f *front) appendPage(c *wire.Conn, out []byte, h *protocol.RequestHeader, body []byte, applied uint64) []byte {
	lo := wire.LoopOf(c)
	lists := lo.State().(*scratch).lists
	if !lists.Cached() {
		return f.appendFound(c, out, h, applied, lists, rankedListCost)
	}
	lo.Budget -= rankedListCost
	return lo.Postpone(c, out, h, body, applied, lists)
}

// appendFound appends a reply that was found without decoding the request.
func (f *front) appendFound(c *wire.Conn, out []byte, h *protocol.RequestHeader, applied uint64, r wire.Reply, cost int) []byte {
	lo := wire.LoopOf(c)
	lo.Budget -= cost
	out, _ = f.AppendReply(out, lo.Counters(), h.ID, applied, r)
	return out
}
