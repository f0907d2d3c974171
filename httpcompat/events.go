package httpcompat

import (
	"errors"
	"slices"
	"strconv"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/query/watch"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// begin returns the text of the stream with the start of an event, up to the index in its id.
func (e *eventStream) begin(u watch.Update) []byte {
	e.index = max(e.index, u.Index)
	return strconv.AppendUint(append(append(append(e.text, "event: "...), u.Kind().String()...), "\nid: "...), e.index, 10)
}

// appendEvent appends an event of a watch. The heartbeats of the first watch that has a page
// serve for all.
func (e *eventStream) appendEvent(w *streamWatch, u watch.Update) {
	if u.Kind() == protocol.WatchHeartbeat {
		if w == e.watches[slices.IndexFunc(e.watches, func(w *streamWatch) bool { return w.started })] {
			e.text = append(e.begin(u), "\ndata: {}\n\n"...)
		}
		return
	}
	t := render.AppendField(e.begin(u), "\ndata: {\"watch\":", w.id)
	if t = render.AppendInteger(t, `,"applied_index":`, int64(u.Index)); u.Kind() == protocol.WatchPage {
		t = u.Append(render.AppendInteger(t, `,"heartbeat_ms":`, e.heartbeat.Milliseconds()), watch.JSON, appendWatchPage)
	} else {
		t = u.Append(t, watch.Delta, appendWatchDelta)
	}
	e.text = e.endEvent(t, u)
}

// endEvent appends the field stale, unless the page is current, and the end of the event.
func (e *eventStream) endEvent(t []byte, u watch.Update) []byte {
	if s := u.Staleness(); s.IsStale() {
		t = appendStale(t, s, e.endUser != nil)
	}
	return append(t, "}\n\n"...)
}

// resumable reports whether a client should reconnect after an error.
func resumable(err error) bool {
	return statusOf(protocol.AsError(err).Code) == fasthttp.StatusServiceUnavailable || errors.Is(err, protocol.ErrUnauthenticated)
}

// redact hides the details of an error from an end user.
func (e *eventStream) redact(err error) error {
	if e.endUser == nil {
		return err
	}
	return e.endUser.Redact(err)
}

// describe returns what a client is told of an error.
func (e *eventStream) describe(err error) (status int, message string) {
	known := protocol.AsError(e.redact(err))
	if known.Code != protocol.CodeInternal {
		return statusOf(known.Code), known.Error()
	}
	e.env.lines.Warn("watch", "a watch failed", "error", err)
	return fasthttp.StatusInternalServerError, "internal error; see the server log"
}

// fail reports the error of a watch that has been removed. The others go on, unless all should be
// resumed elsewhere.
func (e *eventStream) fail(w *streamWatch, err error) {
	if resumable(err) {
		e.end(err)
		return
	}
	status, message := e.describe(err)
	t := append(render.AppendField(e.text, "event: error\ndata: {\"watch\":", w.id), ',')
	e.text, e.over = append(render.AppendProblem(t, status, message), "}\n\n"...), len(e.watches) == 0
}

// end appends the last event, which says why the stream ends.
func (e *eventStream) end(err error) {
	status, message := e.describe(err)
	t := append(e.text, "event: end\ndata: {"...)
	e.text = append(render.AppendProblem(t, status, message), "}\n\n"...)
	e.over = true
}
