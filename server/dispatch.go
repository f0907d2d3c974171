package server

import (
	"errors"

	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// Answer implements wire.Service. A loop looks for delays once in each wake-up, so that a request
// pays nothing for them while there are none.
func (f *front) Answer(c *wire.Conn, out []byte, h *protocol.RequestHeader, payload, body []byte) (_ []byte, hangup bool) {
	lo := wire.LoopOf(c)
	sc := lo.State().(*scratch)
	if sc.delaysAt != lo.Began {
		sc.delays, sc.delaysAt = f.node.delayState(), lo.Began
	}
	if sc.delays.concerns(c, h) {
		return f.answerDelayed(c, out, h, payload, body)
	}
	return f.respond(c, out, h, payload, body)
}

// respond serves a request. A query takes the first of three routes that can serve it; other
// requests take the last:
//
//  1. fromCache copies a reply that is still valid.
//  2. direct goes from the bytes of the request to those of the reply.
//  3. execute decodes, plans and executes, on the loop or a worker.
//
// A request that must wait, is large, or exceeds its connection's budget leaves the loop undecoded
// and takes the third route there. A query in JSON is passed to the HTTP front (json.go).
func (f *front) respond(c *wire.Conn, out []byte, h *protocol.RequestHeader, payload, body []byte) (_ []byte, hangup bool) {
	lo, op := wire.LoopOf(c), h.Op.Operation()
	sc := lo.State().(*scratch)
	if !op.Early && op.Kind != protocol.KindWrite && f.node.unready.Load() {
		return f.AppendError(out, lo.Counters(), h.ID, ErrStarting), false
	}
	sc.reader, sc.replies.query.Keep, sc.conn = f.node.quick, false, c
	if h.Op == protocol.OpShard {
		if out, ok := f.tryShard(lo, sc, out, h, payload); ok {
			return out, false
		}
	}
	if op.Cost == protocol.CostWaits || len(body) > maxLoopFrame || lo.Budget <= 0 || f.mustWait(h) {
		return f.submit(c, sc, out, h, body, false), false
	}
	if err := f.Expired(h, lo.Began); err != nil {
		return f.AppendError(out, lo.Counters(), h.ID, err), false
	}
	if h.Flags&protocol.FlagJSON != 0 {
		lo.Budget -= jsonCost
		if h.Op == protocol.OpScreen {
			return f.passScreenOnLoop(lo, sc, out, h, payload, body)
		}
		return f.answerJSON(out, lo.Counters(), sc, h, payload)
	}

	if out, ok := f.fromCache(lo, sc, out, h, payload); ok {
		return out, false
	}
	if out, ok := f.direct(lo, sc, out, h, payload); ok {
		return out, false
	}
	return f.execute(lo, sc, out, h, payload, body)
}

// fromCache appends the cached reply to a query, if there is a valid one. On a miss the cache sets
// sc.replies.query.Keep if it wants the reply.
func (f *front) fromCache(lo *wire.Loop, sc *scratch, out []byte, h *protocol.RequestHeader, payload []byte) (_ []byte, ok bool) {
	if f.node.replies == nil || h.Op.Operation().Depends != protocol.DependsOnScope && h.Op != protocol.OpScreen {
		return out, false
	}
	if out, ok = sc.cached(f.node, out, h, payload); ok {
		lo.Budget -= baseCost
	}
	return out, ok
}

// direct appends the reply to a query in one of the frequent forms, without a protocol.Query or
// Result in between. It leaves all errors to execute, and also replies that are to be cached, whose
// dependencies come from the decoded query.
func (f *front) direct(lo *wire.Loop, sc *scratch, out []byte, h *protocol.RequestHeader, payload []byte) (_ []byte, ok bool) {
	if sc.replies.query.Keep {
		return out, false
	}
	var applied uint64
	reply, cost := wire.Reply(sc.lists), rankedListCost
	switch h.Op {
	case protocol.OpSnapshot:
		applied, ok = sc.lists.Find(payload)
	case protocol.OpExecute:
		if m, err := sc.decode(h.Op, payload); err == nil && sc.executed.query != nil {
			applied, ok = sc.lists.Execute(sc.executed.query, &m.(*protocol.Execute).Change)
		}
	case protocol.OpPeriod, protocol.OpRecent:
		applied, ok = sc.series.Find(h.Op, payload)
		reply, cost = sc.series, baseCost+reportCost*sc.series.Rows()
	}
	if ok {
		lo.Budget -= cost
		out, _ = f.AppendReply(out, lo.Counters(), h.ID, applied, reply)
	}
	return out, ok
}

// execute decodes a request and executes it on the loop. It submits the request to a worker if its
// estimated cost is too high, or if the engine finds that it needs the store or uncached columns.
func (f *front) execute(lo *wire.Loop, sc *scratch, out []byte, h *protocol.RequestHeader, payload, body []byte) (_ []byte, hangup bool) {
	c := sc.conn
	m, err := sc.decode(h.Op, payload)
	if err != nil {
		return f.AppendError(out, lo.Counters(), h.ID, err), wire.ErrorOf(err).Code == protocol.CodeProtocol
	}
	if h.Op == protocol.OpScreen && f.node.coordinates(m) && f.Scarce() == nil {
		sc.coordinates = true
		out, sc.coordinates = f.submit(c, sc, out, h, body, false), false
		return out, false
	}
	cost := costOnLoop(m, sc.cost(f.node.engine, h.Op, m))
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
