package httpcompat

import (
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Answers answers what gateways pass on (Forwarder.Pass): the body of a query's JSON endpoint,
// with the data that the endpoint shows. It answers what event loops can, and leaves everything
// that has more to say, such as an error or a header, to the gateway. It serves one request at a
// time.
type Answers struct {
	x         *exchange
	querier   Querier
	endpoints [protocol.MaxOp + 1]*endpoint // of queries

	// Of the request that Find was called with.
	endpoint *endpoint
	body     []byte
	query    protocol.Query // nil = text is the answer
	text     []byte         // a cached answer
}

// maxPassedRows is how many rows an answer may have: a longer one would hold up the loop of the
// gateway, and others on its connection.
const maxPassedRows = 200

// NewAnswers returns a new one, whose queries a Querier for event loops answers. c caches its
// answers; nil = nothing does.
func (h *Handler) NewAnswers(q Querier, c ReplyCache) *Answers {
	a := &Answers{x: h.exchanges.New().(*exchange), querier: q}
	a.x.replies = c
	a.x.decoder.SetMode(decode.Mode{})
	for _, e := range h.endpoints {
		if e.query != nil {
			a.endpoints[e.op] = e
		}
	}
	return a
}

// Find implements server.JSONAnswers.
func (a *Answers) Find(op protocol.Op, body []byte) (applied uint64, ok bool) {
	defer func() {
		if p := recover(); p != nil { // the gateway meets it again, and tells its client
			a.x.h.lines.Panic("gateway query", p)
			ok = false
		}
		if !ok {
			a.clear()
		}
	}()
	if a.endpoint, a.body = a.endpoints[op], body; a.endpoint == nil {
		return 0, false
	}
	if c := a.x.replies; c != nil {
		if a.text, applied, ok = c.Find(a.endpoint.kind, body); ok {
			return applied, true
		}
	}
	return a.ask()
}

// ask reads the body and asks the query in it.
func (a *Answers) ask() (applied uint64, ok bool) {
	x := a.x
	q, err := x.decoder.Query(a.endpoint.op, a.body)
	if err != nil || x.hasIgnored() || protocol.WantsNotices(q) { // notices are no part of the data
		return 0, false
	}
	x.labels.SetIDs(columnsOf(q))
	if a.querier.Query(x.h.base, q, &x.result) != nil || x.truncatedAt(q) != 0 || x.result.Rows() > maxPassedRows {
		return 0, false
	}
	a.query = q
	return x.result.Applied, true
}

// AppendTo implements server.JSONAnswers.
func (a *Answers) AppendTo(dst []byte) (out []byte) {
	start, x := len(dst), a.x
	defer func() {
		if p := recover(); p != nil {
			x.h.lines.Panic("gateway response", p)
			out = protocol.JSON(nil).AppendTo(dst[:start])
		}
		a.clear()
	}()
	if a.query == nil {
		return protocol.JSON(a.text).AppendTo(dst)
	}
	x.out = protocol.BeginJSON(dst)
	text := len(x.out)
	a.endpoint.query.show(x)
	if c := x.replies; c != nil && c.Wanted() {
		c.Put(a.endpoint.kind, a.body, x.result.Applied, a.query, x.out[text:])
	}
	return protocol.FinishJSON(x.out, start)
}

// clear forgets the request.
func (a *Answers) clear() {
	a.endpoint, a.body, a.query, a.text, a.x.out = nil, nil, nil, nil, nil
	a.x.trim()
}
