package httpcompat

import (
	"time"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	eventStreamType = "text/event-stream"
	// watchOpenTimeout bounds the wait for the first page, unless Options.QueryTimeout does.
	watchOpenTimeout = 30 * time.Second
	// laterPagesWait is how long a stream that has a first page waits for those of its other
	// watches before it begins. If it waited for all, a busy node might time out on each of the
	// client's attempts, and lose the pages that it had computed.
	laterPagesWait = 2 * time.Second
)

// serveWatches is POST /api/v2/watch. A watch that is rejected gets an event, unless all are.
func serveWatches(r *request) (response, error) {
	body, err := r.decoder.Watches(r.body())
	if err != nil {
		return response{}, err
	}
	ctx, cancel := r.readContext()
	defer cancel()
	events := newEventStream(r)
	for _, item := range body.List {
		r.decoder.Reset()
		w := &streamWatch{id: item.ID}
		var query protocol.Message
		if query, w.err = decodeWatched(&r.decoder, item.Kind, item.Query); w.err == nil {
			w.request.Watch, w.err = r.backend.newWatch(ctx, query)
		} else {
			w.err = enduser.Public(w.err) // it is only about the request
		}
		events.watches = append(events.watches, w)
	}
	if user := events.endUser; user != nil {
		if events.permit, err = user.OpenStream(len(events.watches), connOf(r.http).hungUp, events.signal); err != nil {
			return response{}, err
		}
	}
	if err := events.resume(r, body.MinIndex, r.header(fasthttp.HeaderLastEventID)); err != nil {
		return response{}, err
	}
	events.collect()
	return events.response(r), nil
}

// decodeWatched decodes the query of a watch. kind is the field that has it.
func decodeWatched(d *decode.Decoder, kind string, value []byte) (protocol.Message, error) {
	if kind == "screen" {
		var q protocol.Backtest
		err := d.Screen(value, &q)
		if err == nil && len(q.Dates) > 0 {
			err = decode.FieldError("at", "a watch follows the newest data; omit it")
		} else if err == nil && d.Cursor().Given {
			err = decode.FieldError("cursor", "a watch follows one page; omit it")
		}
		return &q.Screen, err
	}
	op := protocol.OpSnapshot
	if kind == "select_snapshot" {
		op = protocol.OpSelectSnapshot
	}
	return d.Query(op, value)
}
