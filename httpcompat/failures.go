package httpcompat

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"strconv"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/internal/cluster/breaker"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// statusError is an error of HTTP itself. Its status is that of the response in every envelope.
type statusError struct {
	status  int
	message string
}

func (s statusError) Error() string { return s.message }

// underID begins the message of an answer whose error is only in the log.
const underID = "see the server log for request id "

// fail replaces the response with an error.
func (e *exchange) fail(err error) {
	w, wrap := &e.writer, e.endpoint.envelope
	if errors.Is(err, ErrCircuitOpen) {
		w.header().Set(fasthttp.HeaderRetryAfter, "1")
		w.writeError(wrap.ofLimits(), fasthttp.StatusServiceUnavailable, "Service Unavailable - Circuit breaker is open")
		return
	}
	if limit, ok := errors.AsType[*enduser.LimitError](err); ok {
		w.header().Set(fasthttp.HeaderRetryAfter, strconv.Itoa(int(math.Ceil(limit.RetryAfter.Seconds()))))
		err = statusError{fasthttp.StatusTooManyRequests, limit.Error()}
	}
	if s, ok := errors.AsType[statusError](err); ok {
		e.excused = true
		w.writeError(wrap, s.status, s.message)
		return
	}
	if errors.Is(err, context.DeadlineExceeded) && e.endpoint.showsData() {
		err = protocol.Errorf(protocol.CodeDeadline, "%v", err)
	}
	code, message := fasthttp.StatusInternalServerError, ""
	if known, ok := errors.AsType[*protocol.Error](err); ok {
		code, message = statusOf(known.Code), protocol.AsError(err).Error()
		e.excused = known.Code == protocol.CodeOverloaded || known.Code == protocol.CodeDeadline || known.Detail == protocol.ShardUnavailable
		if known.Code == protocol.CodeUnsupported && wrap.isV2() {
			code, e.excused = fasthttp.StatusNotImplemented, true
		}
	} else {
		message = "internal error; " + underID + string(e.request.id)
	}
	switch code {
	case fasthttp.StatusInternalServerError:
		e.h.options.Logger.Error("request failed", e.attributes(slog.String("error", err.Error()))...)
	case fasthttp.StatusServiceUnavailable:
		w.header().Set(fasthttp.HeaderRetryAfter, "1")
	}
	w.writeFailure(wrap, code, message)
}

// reject is fail for a request that finds no worker or no memory, which is no fault of its
// endpoint.
func (e *exchange) reject(err error) {
	e.writer.out = nil // it may be large
	e.fail(err)
	e.tellBreaker(breaker.Nothing)
}

// rescue turns a panic into an internal error. It must be deferred directly.
func (e *exchange) rescue() {
	p := recover()
	if p == nil {
		return
	}
	more := "the server log has a similar error from the last minute"
	if e.h.lines.Panic("http request", p, e.attributes()...) {
		more = underID + string(e.request.id)
	}
	wrap := dataB
	if e.endpoint != nil {
		wrap = e.endpoint.envelope
	}
	e.writer.writeFailure(wrap, fasthttp.StatusInternalServerError, "internal error; "+more)
	e.tellBreaker(breaker.Failure)
}

// attributes returns the log attributes of the request.
func (e *exchange) attributes(more ...any) []any {
	c := e.request.http
	return append([]any{
		slog.String("request_id", string(e.request.id)), slog.String("method", string(c.Method())),
		slog.String("path", string(c.URI().PathOriginal())), slog.String("client", c.RemoteAddr().String()),
	}, more...)
}
