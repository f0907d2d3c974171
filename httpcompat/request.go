package httpcompat

import (
	"bytes"
	"cmp"
	"context"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/reqtrace"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/traceparent"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// endpointFunc is an endpoint. It decodes the request, calls the backend and describes the
// response. It writes nothing, and keeps nothing of the request except through the response.
type endpointFunc func(*request) (response, error)

// request is the input of an endpoint. Requests are reused, so that a warm query does not allocate.
type request struct {
	env     *environment
	backend *access
	id      []byte
	decoder decode.Decoder
	result  queryResult
	// list and history come from their pools when needed, and last until the response is written.
	list    *screenResult
	history *historyResult
	requestState
}

// requestState is the part of a request that has no memory to reuse.
type requestState struct {
	peer
	route     *route
	parameter []byte // value of the parameter of the path
	start     time.Time
	form      form              // of the response
	catalog   *protocol.Catalog // for a form that describes indicators; nil for the others
	at        place
	running   *running.Query // while a read runs away from its event loop
	ignored   ignoredNames   // query parameters without effect

	// forGateway is set on a node if a gateway has passed the request on (passedscreens.go).
	forGateway bool
	// rows counts the rows that an end user is charged for.
	rows int

	// For logs and traces.
	trace   []byte // trace context that the request brought; nil = none
	mark    *reqtrace.Mark
	asked   protocol.Message // the decoded request; nil = it is not known
	fetched protocol.Message // what was read, if that says more than asked
	passed  bool             // a node was to decode the body
}

func (r *request) body() []byte         { return r.http.PostBody() }
func (r *request) args() *fasthttp.Args { return r.http.QueryArgs() }

func (r *request) header(name string) string { return string(r.http.Request.Header.Peek(name)) }

// hasCursor reports whether the decoded body asks for a page of a cursor.
func (r *request) hasCursor() bool { return r.decoder.Cursor().Given }

// context returns the context of calls of the backend, which passes the trace context on.
func (r *request) context() context.Context {
	if r.running != nil {
		return r.running
	}
	if onward := r.mark.Onward(r.trace); onward != nil {
		return traceparent.With(r.env.base, string(onward))
	}
	return r.env.base
}

// readContext returns the context of a read. It does not allocate without a timeout. A read on an
// event loop is too short to need one, and a gateway sets its own.
func (r *request) readContext() (context.Context, context.CancelFunc) {
	if r.env.options.QueryTimeout == 0 || r.at.onLoop || r.forGateway {
		return r.context(), func() {}
	}
	return context.WithTimeout(r.context(), r.env.options.QueryTimeout)
}

// writeContext returns the context of a write.
func (r *request) writeContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(r.context(), r.env.options.UpdateTimeout)
}

// timeLeft returns the time until the deadline of a read; 0 = there is no deadline.
func (r *request) timeLeft() time.Duration {
	if r.env.options.QueryTimeout == 0 {
		return 0
	}
	return max(r.env.options.QueryTimeout-time.Since(r.start), 1)
}

// origin says who waits for a read. A stream outlives the request, so its client is its connection.
func (r *request) origin(worker *admission.Pool, client interface{ Gone() bool }) running.Origin {
	return running.Origin{User: r.backend.userName(), EndUser: r.backend.endUser != nil, Client: r.http.RemoteAddr(), Worker: worker, Peer: client}
}

// fetch executes a read, by page if the body has a cursor. It returns a response with the applied
// index and the next cursor, to which the endpoint adds the content.
func (r *request) fetch(op protocol.Op, query, result protocol.Message) (res response, err error) {
	ctx, cancel := r.readContext()
	defer cancel()
	if err := r.adaptRead(ctx, op, query); err != nil {
		return response{}, err
	}
	res, err = r.read(ctx, r.backend.Handler, op, query, result)
	return res, r.confirmRead(ctx, res.applied.Value, err)
}

// read is fetch from a given backend, for a query without times to convert.
func (r *request) read(ctx context.Context, backend operation.Handler, op protocol.Op, query, result protocol.Message) (res response, err error) {
	r.fetched = query
	if cursor := r.decoder.Cursor(); cursor.Given {
		res.next, err = backend.ReadPage(ctx, op, query, cursor.Value, result)
	} else {
		err = backend.Read(ctx, op, query, result)
	}
	if err != nil {
		return response{}, err
	}
	res.applied = protocol.Some(*operation.Applied(result))
	return res, r.env.memory.expect(r.running, result, r.form)
}

// accounted returns a backend whose reads count for the memory limit, and decide whether the
// response is delayed.
func (r *request) accounted(backend operation.Handler) operation.Handler {
	return func(ctx context.Context, c operation.Call) (uint64, error) {
		res, err := r.read(ctx, backend, c.Op, c.Request, c.Response)
		return res.applied.Value, err
	}
}

// resolveSaved fills in the saved screen that a request names, if it names one. The response
// depends on its dates and grouping, and the user's permission on its tables.
func (r *request) resolveSaved(q protocol.Screening) error {
	if q.Question().Saved == "" {
		return nil
	}
	ctx, cancel := r.readContext()
	defer cancel()
	return r.backend.ResolveSaved(ctx, q)
}

// decodeQuery decodes the body of a route of serveQuery into r.result, once.
func (r *request) decodeQuery() error {
	if r.result.query != nil {
		return nil
	}
	q, err := r.decoder.Query(r.route.op, r.body())
	if err != nil {
		return err
	}
	r.asked = q
	if k := rankingOf(q); k != nil && r.route.mode.V2 {
		r.widen(&k.Limit)
	}
	r.result.expect(q, r.route.query, r.route.mode)
	return nil
}

// negotiate chooses the form of the response. For Arrow, which describes indicators, it also reads
// the catalog, unless the client is an end user.
func (r *request) negotiate() (err error) {
	switch {
	case r.route.download:
		r.form, err = downloadForm(&r.http.Request)
		return err
	case len(r.parameter) > 0 && r.route.mode.V2 && r.args().Has("format"):
		r.form, err = namedForm(string(r.args().Peek("format")))
		return err
	}
	accept := r.http.Request.Header.PeekCanonical(headerAccept)
	if len(accept) == 0 || bytes.Equal(accept, anyType) || string(accept) == jsonType {
		return nil
	}
	if r.form, err = acceptedForm(&r.http.Request.Header, formJSON); err != nil || r.form != formArrow || r.backend.endUser != nil {
		return err
	}
	if r.at.onLoop {
		return errPostponed
	}
	ctx, cancel := r.readContext()
	defer cancel()
	r.catalog = &protocol.Catalog{}
	return r.backend.Catalog(ctx, r.catalog)
}

// askedTable returns the table whose indicators the response describes, or nil.
func (r *request) askedTable() *protocol.Table {
	if r.catalog == nil || r.asked == nil {
		return nil
	}
	return tableref.Find(r.catalog.Tables, cmp.Or(protocol.TableNamed(r.asked), "1"))
}

// forget drops all that was decoded from the body or computed for it.
func (r *request) forget() {
	r.asked, r.fetched = nil, nil
	r.decoder.Reset()
	r.result.clear()
	if r.list != nil && cap(r.list.Rows)*(cap(r.list.Columns)+1) <= maxKeptValues {
		r.list.Reset()
		listResults.Put(r.list)
	}
	if r.history != nil && r.history.Capacity() <= maxKeptValues {
		r.history.Reset()
		historyResults.Put(r.history)
	}
	r.list, r.history, r.rows = nil, nil, 0
}

// clear prepares the request for reuse.
func (r *request) clear() {
	r.forget()
	r.requestState = requestState{}
}
