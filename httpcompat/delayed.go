package httpcompat

import (
	"cmp"
	"errors"
	"strconv"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/query/delays"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// headerDelayed names why the data of a response may be out of date. Unlike headerStale, it is no
// reason to change nodes.
var headerDelayed = []byte("Kamaitachi-Delayed")

// delayText returns the value of headerDelayed for a verdict; "" = there is no delay.
func delayText(s protocol.Staleness) string {
	if !s.IsStale() {
		return ""
	}
	return s.Code + "; since=" + strconv.FormatInt(s.Since, 10)
}

// markDelayed sets headerDelayed, unless the text is empty or the response names a cause already.
func (rw *responseWriter) markDelayed(text string) {
	if text != "" && rw.delay == "" {
		rw.delay = text
		rw.header().SetCanonical(headerDelayed, []byte(text))
	}
}

// markStale notes a verdict for the header and the body, unless the response has one already.
func (rw *responseWriter) markStale(s protocol.Staleness) {
	if s.IsStale() && rw.delay == "" {
		rw.stale = new(s)
		rw.markDelayed(delayText(s))
	}
}

// staleField returns the field "stale" of a JSON body with its leading comma, or nil if the body
// has no such field.
func (e *exchange) staleField() []byte {
	if e.writer.stale == nil || !e.endpoint.mode.V2 || !e.endpoint.op.ShowsRows() || e.request.form != formJSON {
		return nil
	}
	return appendStale(nil, *e.writer.stale, e.access.grant != nil)
}

// appendStale appends the field "stale", which follows another field of an object.
func appendStale(dst []byte, s protocol.Staleness, forEndUser bool) []byte {
	if forEndUser {
		s.Message = enduser.Delayed
	}
	dst = render.AppendField(dst, `,"stale":{"code":`, s.Code)
	dst = render.AppendInteger(dst, `,"since":`, s.Since)
	return append(render.AppendField(dst, `,"message":`, s.Message), '}')
}

// judgeQuery marks the response of a route of serveQuery in advance. The reply cache and a
// gateway do not decode its body otherwise, so this does only while something is delayed.
func (e *exchange) judgeQuery() error {
	r, board := &e.request, e.h.backend.Delays()
	switch {
	case board == nil:
	case delays.ErrorOf(board) != nil:
		return delays.ErrorOf(board)
	case r.decodeQuery() != nil:
		r.forget() // the endpoint reports the error
	default:
		e.writer.markStale(board.ForUser(r.asked))
	}
	return nil
}

// judgeRead marks the response of any other endpoint that has read data. That includes the error
// "not found", since a delayed feed may not have delivered the subject yet.
func (e *exchange) judgeRead(err error) {
	if err != nil && !errors.Is(err, protocol.ErrNotFound) {
		return
	}
	if to := e.endpoint; to.query != nil || !to.showsData() && !to.download && to.op != protocol.OpWatch {
		return
	}
	if board := e.h.backend.Delays(); board != nil {
		e.writer.markStale(board.ForUser(cmp.Or(e.request.fetched, e.request.asked)))
	}
}
