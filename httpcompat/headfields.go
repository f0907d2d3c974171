package httpcompat

import "github.com/valyala/fasthttp"

// headFields has the values of the headers that every request is searched for; they are valid as
// long as its head is. An event loop finds them once for all requests that repeat a head
// (knownHead), since fasthttp normalizes the name in each search: that took 1 % of the CPU time of
// a node or gateway.
type headFields struct {
	requestID     []byte
	trace         []byte // Traceparent, of the W3C
	log           []byte // X-Kamaitachi-Log
	origin        []byte
	accept        []byte
	authorization []byte
}

// find finds the fields in a head.
func (h *headFields) find(head *fasthttp.RequestHeader) {
	*h = headFields{
		requestID:     head.PeekBytes(headerRequestID),
		trace:         head.Peek("Traceparent"),
		log:           head.Peek("X-Kamaitachi-Log"),
		origin:        head.Peek(fasthttp.HeaderOrigin),
		accept:        head.Peek(fasthttp.HeaderAccept),
		authorization: head.Peek(fasthttp.HeaderAuthorization),
	}
}
