package httpcompat

import (
	"context"
	"log/slog"
	"strconv"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/internal/telemetry/reqtrace"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/traceparent"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// traceOf returns the trace context of a request, or nil. X-Kamaitachi-Log with any value asks this
// program, and the nodes that answer for it, for a line in their logs.
func traceOf(h *fasthttp.RequestHeader) []byte {
	trace := h.PeekCanonical(headerTraceparent)
	if len(h.PeekCanonical(headerLog)) == 0 {
		return trace
	}
	c, ok := traceparent.Parse(trace)
	if !ok {
		c = traceparent.New()
	}
	c.Log = true
	return c.Append(nil)
}

// show shows a finished request where operators want that. Requests of strangers are no news, and
// must not fill the log.
func (e *exchange) show(took time.Duration) {
	o := &e.h.options
	if o.Observe.Worth(e.request.mark, took, e.writer.size()) && (o.Guard == nil || e.access.userName() != "") {
		q := e.described(took)
		q.Table, q.Query = e.inWords()
		q.Message, q.Status = e.request.asked, e.request.http.Response.StatusCode()
		o.Observe.Done(e.request.mark, &q)
	}
	if e.h.accessLog.Load() {
		q := e.described(took)
		o.Logger.LogAttrs(context.Background(), slog.LevelInfo, "request", q.Attrs()...)
	}
}

// described returns the request for the log, without what it asks.
func (e *exchange) described(took time.Duration) reqtrace.Request {
	r := &e.request
	q := reqtrace.Request{
		Protocol: "http", ID: string(r.id), Method: string(r.http.Method()), Path: string(r.http.URI().PathOriginal()),
		Client: r.http.RemoteAddr().String(), Trace: r.trace, Took: took, Bytes: len(r.http.PostBody()), Reply: e.writer.size(),
		Code: strconv.Itoa(e.writer.code), Outcome: outcomeOf(e.writer.code),
	}
	if e.endpoint != nil && e.endpoint.op != 0 {
		q.Operation = e.endpoint.op.String()
	}
	q.User = e.access.userName()
	return q
}

// maxWords is how much of a request that was not decoded is logged, in bytes.
const maxWords = 400

// decodePassed sets r.asked from a body that a node has decoded without an error.
func (r *request) decodePassed() {
	if r.route.query != nil {
		_ = r.decodeQuery()
		return
	}
	var q protocol.Backtest
	// The fields that only a history has are ignored, which leaves its saved screen.
	if r.decoder.Screen(r.body(), &q) == nil {
		r.asked = &q.Screen
	}
}

// inWords returns the table that a request names, and what it asks: as this program has read it, or
// else as it came. Bodies of writes are not shown, since they have values.
func (e *exchange) inWords() (table, words string) {
	r := &e.request
	if r.passed && e.writer.code == fasthttp.StatusOK {
		r.decodePassed()
	}
	if r.asked != nil {
		return protocol.TableNamed(r.asked), protocol.Words(r.asked)
	}
	text := r.http.URI().QueryString()
	if len(text) == 0 && e.endpoint != nil && e.endpoint.op != 0 && !e.endpoint.op.Writes() {
		text = r.http.PostBody()
	}
	if len(text) > maxWords {
		return "", string(text[:maxWords]) + "..."
	}
	return "", string(text)
}
