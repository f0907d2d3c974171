package httpcompat

import (
	"cmp"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/internal/query/watch"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// WatchBackend is a backend that has watches: a node or a gateway. With any other, GET
// /api/v1/watch fails as unsupported.
type WatchBackend interface {
	Watches() *watch.Hub
}

const (
	eventStreamType = "text/event-stream"
	// watchOpenTimeout bounds the wait for the first page, unless Options.QueryTimeout does.
	watchOpenTimeout = 30 * time.Second
	// endedID is the id of the last event of a watch that cannot be resumed. An EventSource
	// reconnects after any stream, and stops only when it gets a status other than 200.
	endedID = "ended"
)

// watchQueries are the parameters that give the query of a watch.
var watchQueries = []string{"screen", "saved", "snapshot", "select_snapshot"}

// serveWatch is GET /api/v1/watch: the events of a watch as Server-Sent Events.
func serveWatch(r *request) (response, error) {
	if r.header(fasthttp.HeaderLastEventID) == endedID {
		return response{status: fasthttp.StatusNoContent}, nil
	}
	events := newEventStream(r)
	applied, err := openWatch(r, events)
	if err != nil {
		// An EventSource hides the body of any other response, and gives up after a 503.
		if !strings.Contains(r.header(fasthttp.HeaderAccept), eventStreamType) || errors.Is(err, protocol.ErrForbidden) {
			return response{}, err
		}
		events.end(err)
		return events.response(r), nil
	}
	events.collect()
	res := events.response(r)
	res.applied = protocol.Some(applied)
	return res, nil
}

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
	if _, err := events.resume(r, body.MinIndex, r.header(fasthttp.HeaderLastEventID)); err != nil {
		return response{}, err
	}
	events.collect()
	return events.response(r), nil
}

// openWatch opens the watch of a GET, and returns the index of its first page.
func openWatch(r *request, events *eventStream) (applied uint64, err error) {
	query, err := watchedQuery(&r.decoder, r.args())
	if err != nil {
		return 0, err
	}
	w := new(streamWatch)
	r.asked, events.watches = query, []*streamWatch{w}
	minIndex, err := parseIndex("min_index", string(r.args().Peek("min_index")))
	if err != nil {
		return 0, err
	}
	ctx, cancel := r.readContext()
	defer cancel()
	if w.request.Watch, err = r.backend.newWatch(ctx, query); err != nil {
		return 0, err
	}
	lastID := r.header(fasthttp.HeaderLastEventID)
	resumed, err := events.resume(r, minIndex, lastID)
	if err != nil {
		return 0, explainDefaultIDs(&r.decoder, err)
	}
	if _, digest, _ := strings.Cut(lastID, "-"); digest == digestText(w.first) && w.first.Index >= resumed { // the client has this page
		w.first.Event = watch.Heartbeat
	}
	return w.first.Index, nil
}

func parseIndex(field, text string) (uint64, error) {
	n, err := strconv.ParseUint(cmp.Or(text, "0"), 10, 64)
	if err != nil {
		return 0, decode.FieldError(field, "%.40q is not an applied index", text)
	}
	return n, nil
}

// watchedQuery decodes the one parameter that has the query.
func watchedQuery(d *decode.Decoder, args *fasthttp.Args) (protocol.Message, error) {
	name, given, value := "", 0, []byte(nil)
	for _, parameter := range watchQueries {
		for _, v := range args.PeekMulti(parameter) {
			name, given, value = parameter, given+1, v
		}
	}
	if given != 1 || len(value) == 0 {
		return nil, protocol.Errorf(protocol.CodeBadRequest, "exactly one of the parameters %s is required", strings.Join(watchQueries, ", "))
	}
	return decodeWatched(d, name, value)
}

// decodeWatched decodes a query of a kind in watchQueries.
func decodeWatched(d *decode.Decoder, name string, value []byte) (protocol.Message, error) {
	switch name {
	case "saved":
		return &protocol.Screen{Saved: string(value)}, nil
	case "screen":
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
	if name == "select_snapshot" {
		op = protocol.OpSelectSnapshot
	}
	return d.Query(op, value)
}
