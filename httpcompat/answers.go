package httpcompat

import (
	"bytes"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Answers answers what gateways pass on (Forwarder.Pass): the body of a query's JSON endpoint,
// with the data that the endpoint shows. It answers what event loops can, and leaves everything
// that has more to say, such as an error or a header, to the gateway. It serves one request at a
// time.
type Answers struct {
	h           *Handler
	replies     ReplyCache // nil = none
	decoder     decode.Decoder
	querier     Querier
	endpoints   [protocol.MaxOp + 1]*endpoint // of queries
	endpointsV2 [protocol.MaxOp + 1]*endpoint
	screens     *passedScreens // made when first needed

	// Of the request that Find was called with.
	endpoint *endpoint
	body     []byte
	result   queryResult // without a query, text is the answer
	text     []byte      // a cached answer
}

// v2Marker precedes the body of a route of /api/v2 that a gateway passes on, so that the node
// applies the rules of that route. A node that does not know it declines the body as invalid JSON.
// It therefore changes whenever a release responds differently to the same body.
var v2Marker = []byte("v2.8 ")

// maxPassedBytes is the longest JSON that a node passes on. With its header it is within the
// smallest max_reply of any node or gateway, and an event loop of the gateway can copy it without
// holding up other requests.
const maxPassedBytes = 63 << 10

// likelyText estimates the length of a result's JSON from below, so that a node seldom prints a
// response that it must then decline.
func likelyText(r *protocol.Result) int {
	const fixedFields, punctuationAndNumber = 88, 6
	bytes := fixedFields * r.Rows()
	for c, id := range r.IDs {
		for _, v := range r.Column(c) {
			if !protocol.IsMissing(v) {
				bytes += len(id) + punctuationAndNumber
			}
		}
	}
	return bytes
}

// NewAnswers returns a new one, whose queries a Querier for event loops answers. c caches its
// answers; nil = nothing does.
func (h *Handler) NewAnswers(q Querier, c ReplyCache) *Answers {
	a := &Answers{h: h, querier: q, replies: c}
	a.result.labels = render.NewLabels(h.memo)
	for _, s := range h.sites.fixed {
		for _, e := range s.endpoints {
			if e.query != nil && e.mode.V2 {
				a.endpointsV2[e.op] = e
			} else if e.query != nil {
				a.endpoints[e.op] = e
			}
		}
	}
	return a
}

// Find implements server.JSONAnswers.
func (a *Answers) Find(op protocol.Op, body []byte) (applied uint64, ok bool) {
	defer func() {
		if p := recover(); p != nil { // the gateway meets it again, and tells its client
			a.h.lines.Panic("gateway query", p)
			ok = false
		}
		if !ok {
			a.clear()
		}
	}()
	body, v2 := bytes.CutPrefix(body, v2Marker)
	a.endpoint, a.body = a.endpoints[op], body
	if v2 {
		a.endpoint = a.endpointsV2[op]
	}
	if a.endpoint == nil {
		return 0, false
	}
	if c := a.replies; c != nil {
		if a.text, applied, ok = c.Find(a.endpoint.kind, body); ok {
			return applied, len(a.text) <= maxPassedBytes
		}
	}
	return a.ask()
}

// ask reads the body and asks the query in it.
func (a *Answers) ask() (applied uint64, ok bool) {
	a.decoder.SetMode(a.endpoint.mode)
	q, err := a.decoder.Query(a.endpoint.op, a.body)
	if err != nil || hasIgnored(&a.decoder) || a.decoder.Cursor().Given || protocol.WantsNotices(q) { // notices are no part of the data
		return 0, false
	}
	a.result.expect(q, a.endpoint.query, a.endpoint.mode)
	if !a.h.adaptAtOnce(&a.result, a.decoder.Bounds(), a.endpoint.mode) {
		return 0, false
	}
	if a.querier.Query(a.h.base, q, &a.result.Result) != nil {
		return 0, false
	}
	if likelyText(&a.result.Result) > maxPassedBytes {
		return 0, false
	}
	return a.result.Applied, a.h.confirmAtOnce(&a.result)
}

// AppendTo implements server.JSONAnswers. It declines a response that turns out to be too long.
func (a *Answers) AppendTo(dst []byte) (out []byte) {
	start := len(dst)
	defer func() {
		if p := recover(); p != nil {
			a.h.lines.Panic("gateway response", p)
			out = protocol.JSON(nil).AppendTo(dst[:start])
		}
		a.clear()
	}()
	if a.result.query == nil {
		return protocol.JSON(a.text).AppendTo(dst)
	}
	out = protocol.BeginJSON(dst)
	text := len(out)
	out = a.result.appendJSON(out)
	if len(out)-text > maxPassedBytes {
		return protocol.JSON(nil).AppendTo(out[:start])
	}
	if c := a.replies; c != nil && c.Wanted() {
		c.Put(a.endpoint.kind, a.body, a.result.Applied, a.result.query, out[text:])
	}
	return protocol.FinishJSON(out, start)
}

// clear forgets the request.
func (a *Answers) clear() {
	a.endpoint, a.body, a.text = nil, nil, nil
	a.decoder.Reset()
	a.result.clear()
}
