package httpcompat

import (
	"context"
	"errors"
	"log/slog"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// fail replaces the answer by an error.
func (e *exchange) fail(err error) {
	e.header().SetContentType(jsonType)
	if errors.Is(err, ErrCircuitOpen) {
		e.header().Set("Retry-After", "1")
		e.tell(dataB, fasthttp.StatusServiceUnavailable, "Service Unavailable - Circuit breaker is open")
		return
	}
	if _, ok := errors.AsType[notAcceptable](err); ok {
		e.tell(e.endpoint.envelope, fasthttp.StatusNotAcceptable, err.Error())
		return
	}
	if errors.Is(err, context.DeadlineExceeded) && e.endpoint.showsData() {
		err = protocol.Errorf(protocol.CodeDeadline, "%v", err)
	}
	var known *protocol.Error
	if !errors.As(err, &known) {
		e.fault(slog.String("error", err.Error()))
		return
	}
	code := statusOf(known.Code)
	e.excused = known.Code == protocol.CodeOverloaded || known.Code == protocol.CodeDeadline || known.Detail == protocol.ShardUnavailable
	if known.Code == protocol.CodeUnsupported && (e.isV2() || e.decoder.Cursor().Given) {
		code, e.excused = fasthttp.StatusNotImplemented, true
	}
	if code == fasthttp.StatusInternalServerError {
		e.h.options.Logger.Error("request failed", e.attributes(slog.String("error", err.Error()))...)
	}
	if code == fasthttp.StatusServiceUnavailable {
		e.header().Set("Retry-After", "1")
	}
	e.tell(e.endpoint.envelope, code, protocol.AsError(err).Error())
	e.http.SetStatusCode(e.endpoint.envelope.httpStatus(code))
}

// fault logs an internal error and answers with 500, without its text.
func (e *exchange) fault(what ...any) {
	e.h.options.Logger.Error("request failed", e.attributes(what...)...)
	e.internal(underID + string(e.id))
}

// underID begins the message of an answer whose error is only in the log.
const underID = "see the server log for request id "

// internal answers with 500.
func (e *exchange) internal(more string) {
	form := dataB
	if e.endpoint != nil {
		form = e.endpoint.envelope
	}
	e.tell(form, fasthttp.StatusInternalServerError, "internal error; "+more)
	e.http.SetStatusCode(form.httpStatus(e.code))
}

// tell replaces the answer by one without data. The code is also the HTTP status.
func (e *exchange) tell(form envelope, code int, message string) {
	if form.isV2() || e.isV2() {
		form = dataV2
		h := e.header()
		h.SetContentType(render.ProblemType)
		h.Del(fasthttp.HeaderContentEncoding) // of a response for which there was no room
		h.Del(fasthttp.HeaderETag)
	}
	e.code, e.loop.data = code, nil
	e.out = form.appendError(e.out[:0], code, message)
	e.http.SetStatusCode(code)
}
