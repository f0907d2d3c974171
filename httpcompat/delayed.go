package httpcompat

import (
	"cmp"
	"errors"
	"strconv"

	"github.com/kamaitachi/kamaitachi/internal/query/delays"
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
		e.writer.markDelayed(delayText(board.Judge(r.asked)))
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
		e.writer.markDelayed(delayText(board.Judge(cmp.Or(e.request.fetched, e.request.asked))))
	}
}
