package httpcompat

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/internal/query/watch"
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

// watch is GET /api/v1/watch: the events of a watch as Server-Sent Events.
func (e *exchange) watch() error {
	header := &e.http.Request.Header
	last := string(header.Peek("Last-Event-ID"))
	if last == endedID {
		e.code, e.out = fasthttp.StatusNoContent, e.out[:0]
		e.http.SetStatusCode(e.code)
		return nil
	}
	s := e.newEventStream()
	if err := e.openWatch(s, last); err != nil {
		// An EventSource hides the body of any other response, and gives up after a 503.
		if !bytes.Contains(header.PeekCanonical(headerAccept), []byte(eventStreamType)) || errors.Is(err, protocol.ErrForbidden) {
			return err
		}
		s.end(err)
	}
	e.sendEvents(s)
	return nil
}

// watchMany is POST /api/v2/watch. A watch that is rejected gets an event, unless all are.
func (e *exchange) watchMany() error {
	body, err := e.decoder.Watches(e.http.PostBody())
	if err != nil {
		return err
	}
	s := e.newEventStream()
	for _, item := range body.List {
		e.decoder.Reset()
		w := &streamWatch{id: item.ID}
		query, err := e.decodeWatched(item.Kind, item.Query)
		if w.err = err; err == nil {
			w.request.Watch, w.err = e.permittedWatch(query)
		}
		s.watches = append(s.watches, w)
	}
	if _, err := e.openAll(s, body.MinIndex); err != nil {
		return err
	}
	s.collect()
	e.sendEvents(s)
	return nil
}

func (e *exchange) newEventStream() *eventStream {
	return &eventStream{h: e.h, conn: connOf(e.http), user: e.access.user, text: []byte(retryField), v2: e.isV2(), ready: make(chan struct{}, 1)}
}

func (e *exchange) sendEvents(s *eventStream) {
	if e.http.IsHead() {
		_ = s.Close() // returns nil
	}
	h := e.header()
	h.SetContentType(eventStreamType)
	h.Set(fasthttp.HeaderCacheControl, "no-store")
	h.Set("X-Accel-Buffering", "no") // nginx would hold events back
	e.out, e.stream = e.out[:0], s
}

func (e *exchange) permittedWatch(query protocol.Message) (*protocol.Watch, error) {
	w := protocol.NewWatch(query)
	if e.access.user == nil {
		return w, nil
	}
	return w, e.access.backend.permit(protocol.OpWatch, w)
}

// openWatch begins the watch of a GET, and gives s its first event. last is the id of the last
// event that the client has, or "".
func (e *exchange) openWatch(s *eventStream, last string) error {
	query, err := e.watchedQuery()
	if err != nil {
		return err
	}
	w := new(streamWatch)
	e.asked, s.watches = query, []*streamWatch{w}
	minIndex, err := parseIndex("min_index", string(e.http.QueryArgs().Peek("min_index")))
	if err == nil {
		w.request.Watch, err = e.permittedWatch(query)
	}
	if err != nil {
		return err
	}
	resumed, err := e.openAll(s, minIndex)
	if err != nil {
		return e.unusual(err)
	}
	if _, digest, _ := strings.Cut(last, "-"); digest == digestText(w.first) && w.first.Index >= resumed { // the client has this page
		w.first.Event = watch.Heartbeat
	}
	e.showApplied(w.first.Index)
	s.collect()
	return nil
}

func parseIndex(field, text string) (uint64, error) {
	n, err := strconv.ParseUint(cmp.Or(text, "0"), 10, 64)
	if err != nil {
		return 0, decode.FieldError(field, "%.40q is not an applied index", text)
	}
	return n, nil
}

// openAll opens the watches of a stream, and returns the index of Last-Event-ID.
func (e *exchange) openAll(s *eventStream, minIndex uint64) (resumed uint64, err error) {
	last, _, _ := strings.Cut(string(e.http.Request.Header.Peek("Last-Event-ID")), "-")
	if resumed, err = parseIndex("Last-Event-ID", last); err != nil {
		return 0, err
	}
	limit := cmp.Or(e.h.options.QueryTimeout, watchOpenTimeout)
	ctx, cancel := context.WithTimeout(e.h.streams, limit)
	defer cancel()
	switch err = s.open(ctx, minIndex, resumed); {
	case err == nil:
		return resumed, nil
	case errors.Is(err, context.DeadlineExceeded):
		err = protocol.Errorf(protocol.CodeDeadline, "no page within %v: %v", limit, err)
	case e.h.streams.Err() != nil:
		err = watch.ErrClosed
	}
	_ = s.Close() // returns nil
	return 0, err
}

// open waits for the first page of each watch. It fails if all watches do, or if one should be
// tried again.
func (e *eventStream) open(ctx context.Context, minIndex, resumed uint64) error {
	backend, ok := e.h.backend.(WatchBackend)
	var now protocol.Catalog
	if !ok || resumed > 0 {
		if err := e.h.backend.Catalog(ctx, &now); err != nil {
			return err // a node that is starting: the client is to try again
		}
	}
	if !ok {
		return protocol.Errorf(protocol.CodeUnsupported, "this server has no watches")
	}
	var flags protocol.Flags
	if resumed > now.Applied { // the node lags, or the cluster was rebuilt and may never reach that index
		flags, resumed = protocol.FlagLinearizable, 0
	}
	if minIndex = max(minIndex, resumed); minIndex > 0 {
		flags |= protocol.FlagAtLeast
	}
	hub := backend.Watches()
	var opening sync.WaitGroup
	for _, w := range e.watches {
		if w.request.Flags, w.request.MinIndex, w.request.Notify = flags, minIndex, e.signal; w.err == nil {
			opening.Go(func() { w.watcher, w.first, w.err = hub.Open(ctx, w.request) })
		}
	}
	opening.Wait()
	err := e.watches[0].err
	for _, w := range e.watches {
		if w.request = (watch.Request{}); w.err == nil {
			err = nil
		} else if ctx.Err() != nil && errors.Is(w.err, ctx.Err()) || resumable(w.err) {
			return w.err
		}
	}
	e.heartbeat = hub.Heartbeat()
	return err
}

func (e *eventStream) signal() {
	select {
	case e.ready <- struct{}{}:
	default:
	}
}

// watchedQuery decodes the one parameter that has the query.
func (e *exchange) watchedQuery() (protocol.Message, error) {
	name, given, value := "", 0, []byte(nil)
	for _, parameter := range watchQueries {
		for _, v := range e.http.QueryArgs().PeekMulti(parameter) {
			name, given, value = parameter, given+1, v
		}
	}
	if given != 1 || len(value) == 0 {
		return nil, protocol.Errorf(protocol.CodeBadRequest, "exactly one of the parameters %s is required", strings.Join(watchQueries, ", "))
	}
	return e.decodeWatched(name, value)
}

// decodeWatched decodes a query of a kind in watchQueries.
func (e *exchange) decodeWatched(name string, value []byte) (protocol.Message, error) {
	switch name {
	case "saved":
		return &protocol.Screen{Saved: string(value)}, nil
	case "screen":
		var q protocol.Backtest
		err := e.decoder.Screen(value, &q)
		if err == nil && len(q.Dates) > 0 {
			err = decode.FieldError("at", "a watch follows the newest data; omit it")
		} else if err == nil && e.decoder.Cursor().Given {
			err = decode.FieldError("cursor", "a watch follows one page; omit it")
		}
		return &q.Screen, err
	}
	op := protocol.OpSnapshot
	if name == "select_snapshot" {
		op = protocol.OpSelectSnapshot
	}
	q, err := e.decoder.Query(op, value)
	e.showIgnored()
	return q, err
}
