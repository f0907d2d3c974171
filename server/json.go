package server

import (
	"context"
	"errors"

	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// JSONAnswers answers queries that come as the body of a JSON endpoint, for gateways, which need
// not read them. It serves one request at a time.
type JSONAnswers interface {
	// Find answers the query of an operation. ok is false for what it does not answer: a query that
	// is wrong, takes long, or has more to say than the data. It must not wait.
	Find(op protocol.Op, body []byte) (applied uint64, ok bool)
	// AppendTo appends the answer that Find has found, as a protocol.JSON. It is called once after
	// each, before the memory of the body is used again.
	AppendTo(dst []byte) []byte
	// Screen returns the whole response to a screen or a history, which is valid until the next
	// call. Without a response and an error, it declines the request. worker is the pool of the
	// caller, or nil on an event loop. It returns ErrWouldBlock for a request that needs the next
	// place: a warm worker after an event loop, and a cold worker after that.
	Screen(ctx context.Context, request []byte, worker *admission.Pool) (response []byte, applied uint64, err error)
}

// AnswerJSON has the node answer queries in JSON from now on. Each event loop and worker uses an
// answerer of its own. Until then, gateways are told to read queries themselves.
func (n *Node) AnswerJSON(answers func() JSONAnswers) { n.json.Store(&answers) }

// jsonCost is what an answer in JSON costs a loop, whose text takes longer than the query.
const jsonCost = 500

// answerJSON answers a query in JSON. An empty answer leaves it to the gateway.
func (f *front) answerJSON(out []byte, cs *wire.Counters, sc *scratch, h *protocol.RequestHeader, payload []byte) (_ []byte, hangup bool) {
	var body protocol.JSON
	if err := body.Decode(payload); err != nil {
		return f.AppendError(out, cs, h.ID, err), true
	}
	if sc.hasJSON(f.node) {
		if applied, ok := sc.json.Find(h.Op, body); ok {
			out, _ = f.AppendReply(out, cs, h.ID, applied, sc.json)
			return out, false
		}
	}
	out, _ = f.AppendReply(out, cs, h.ID, f.node.engine.Applied(), protocol.JSON(nil))
	return out, false
}

// hasJSON reports whether the node answers queries in JSON, and prepares the scratch for them.
func (s *scratch) hasJSON(n *Node) bool {
	if answers := n.json.Load(); s.json == nil && answers != nil {
		s.json = (*answers)()
	}
	return s.json != nil
}

// passScreenOnLoop answers a screen or a history in JSON, or submits it to a worker.
func (f *front) passScreenOnLoop(lo *wire.Loop, sc *scratch, out []byte, h *protocol.RequestHeader, payload, body []byte) (_ []byte, hangup bool) {
	// Printing and compressing take longer than reading the sheet.
	lo.Budget -= maxLoopCost
	out, hangup, left := f.answerScreenJSON(sc.conn.Context(), out, lo.Counters(), sc, h, payload, nil)
	if left {
		out = f.submit(sc.conn, sc, out, h, body, false)
	}
	return out, hangup
}

// answerScreenJSON is answerJSON for a screen or a history. left is true if the request needs
// the next place.
func (f *front) answerScreenJSON(ctx context.Context, out []byte, cs *wire.Counters, sc *scratch, h *protocol.RequestHeader,
	payload []byte, worker *admission.Pool) (_ []byte, hangup, left bool) {
	var request, response protocol.JSON
	err := request.Decode(payload)
	if err != nil {
		return f.AppendError(out, cs, h.ID, err), true, false
	}
	var applied uint64
	if sc.hasJSON(f.node) {
		response, applied, err = sc.json.Screen(ctx, request, worker)
	}
	switch {
	case errors.Is(err, ErrWouldBlock):
		return out, false, true
	case err != nil:
		return f.AppendError(out, cs, h.ID, err), false, false
	case response == nil:
		applied = f.node.engine.Applied()
	}
	out, _ = f.AppendReply(out, cs, h.ID, applied, response)
	return out, false, false
}

// Passed returns the queries and the cached answers of a node for JSONAnswers: they never wait, and
// do not count requests, which the listener has counted. The cache is nil if the node keeps none.
func (n *Node) Passed() (Inline, *ReplyCache) {
	c := n.NewReplyCache()
	if c != nil {
		c.counted = true
	}
	return Inline{n, true}, c
}
