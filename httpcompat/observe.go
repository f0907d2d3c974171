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

// observe reads the trace context of a request. X-Kamaitachi-Log with any value asks this program,
// and the nodes that answer for it, for a line in their logs.
func (e *exchange) observe() {
	e.trace = e.http.Request.Header.PeekCanonical(headerTraceparent)
	if len(e.http.Request.Header.PeekCanonical(headerLog)) > 0 {
		c, ok := traceparent.Parse(e.trace)
		if !ok {
			c = traceparent.New()
		}
		c.Log = true
		e.trace = c.Append(nil)
	}
	e.mark = e.h.options.Observe.Begin(e.trace)
}

// traced returns the context of calls of the backend, which passes the trace context on.
func (e *exchange) traced() context.Context {
	if q := e.reading.query; q != nil {
		return q
	}
	if onward := e.mark.Onward(e.trace); onward != nil {
		return traceparent.With(e.h.base, string(onward))
	}
	return e.h.base
}

// show shows a finished request where operators want that. Requests of strangers are no news, and
// must not fill the log.
func (e *exchange) show(took time.Duration) {
	o := &e.h.options
	if o.Observe.Worth(e.mark, took, e.size()) && (o.Guard == nil || e.access.user != nil) {
		q := e.described(took)
		q.Table, q.Query = e.inWords()
		o.Observe.Done(e.mark, &q)
	}
	if e.h.accessLog.Load() {
		q := e.described(took)
		o.Logger.LogAttrs(context.Background(), slog.LevelInfo, "request", q.Attrs()...)
	}
}

// described returns the request for the log, without what it asks.
func (e *exchange) described(took time.Duration) reqtrace.Request {
	q := reqtrace.Request{
		Protocol: "http", ID: string(e.id), Method: string(e.http.Method()), Path: string(e.http.URI().PathOriginal()),
		Client: e.http.RemoteAddr().String(), Trace: e.trace, Took: took, Bytes: len(e.http.PostBody()), Reply: e.size(),
		Code: strconv.Itoa(e.code), Outcome: outcomeOf(e.code),
	}
	if e.endpoint != nil && e.endpoint.op != 0 {
		q.Operation = e.endpoint.op.String()
	}
	if u := e.access.user; u != nil {
		q.User = u.Name
	}
	return q
}

// maxWords is how much of a request that was not decoded is logged, in bytes.
const maxWords = 400

// inWords returns the table that a request names, and what it asks: as this program has read it, or
// else as it came. Bodies of writes are not shown, since they have values.
func (e *exchange) inWords() (table, words string) {
	if e.asked == nil && e.endpoint != nil && e.relayed() && e.code == fasthttp.StatusOK {
		_, _ = e.readQuery(e.http.PostBody()) // a node has read it before; see passOn
	}
	if e.asked != nil {
		return protocol.TableNamed(e.asked), protocol.Words(e.asked)
	}
	text := e.http.URI().QueryString()
	if len(text) == 0 && e.endpoint != nil && e.endpoint.op != 0 && !e.endpoint.op.Writes() {
		text = e.http.PostBody()
	}
	if len(text) > maxWords {
		return "", string(text[:maxWords]) + "..."
	}
	return "", string(text)
}
