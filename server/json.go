package server

import (
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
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
	if answers := f.node.json.Load(); sc.json == nil && answers != nil {
		sc.json = (*answers)()
	}
	if sc.json != nil {
		if applied, ok := sc.json.Find(h.Op, body); ok {
			out, _ = f.AppendReply(out, cs, h.ID, applied, sc.json)
			return out, false
		}
	}
	out, _ = f.AppendReply(out, cs, h.ID, f.node.engine.Applied(), protocol.JSON(nil))
	return out, false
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
