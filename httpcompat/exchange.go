package httpcompat

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/cluster/breaker"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/metric"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// exchange takes one request through the steps that all endpoints share: routing, access, limits,
// the reply cache, the endpoint, errors and logs. A task decides where the steps run. Exchanges are
// reused.
type exchange struct {
	h        *Handler
	endpoint *endpoint // nil = the path or method does not exist
	access   access
	request  request
	writer   responseWriter

	replies ReplyCache // nil if the backend has none
	screens screenCache
	exchangeState
}

// exchangeState is the progress of the current request.
type exchangeState struct {
	authorized bool
	ticket     *enduser.Ticket // in the queue of an end user; nil = none
	admitted   bool
	hit        screenHit // that findScreen has found
	missed     bool      // the reply cache has no response to the request
	screen     *response // written after screens had no response; it is cached once it is compressed
	unjudged   bool      // the breaker of the endpoint waits for the outcome
	epoch      uint32    // of that breaker
	excused    bool      // the error is overload, a deadline or a missing shard
}

// progress is the result of an attempt to respond.
type progress uint8

const (
	responded progress = iota // the response is written; also after a panic
	postponed                 // the request needs a place where it may wait or compute
	forwarded                 // a Forwarder has the request, and the caller must not touch it again
)

func (e *exchange) init(h *Handler) {
	e.h = h
	e.access.init(h.backend, &h.options)
	e.request.env, e.request.backend = &h.environment, &e.access
	e.request.result.labels = render.NewLabels(h.memo)
	if h.local != nil {
		e.replies = h.local.NewReplyCache()
		e.screens.replies = e.replies
	}
}

// begin starts a request. It sets the headers that every response has, errors included.
func (e *exchange) begin(from peer) {
	r, header := &e.request, &from.http.Request.Header
	r.peer = from
	r.id = e.h.ids.append(r.id[:0], header.PeekCanonical(headerRequestID))
	r.trace = traceOf(header)
	r.mark = e.h.options.Observe.Begin(r.trace)
	e.writer.begin(from.http, r.id)
	if origin := e.h.options.Browsers.allowedOrigin(header); origin != nil {
		allowOrigin(e.writer.header(), origin)
	}
	e.startClock()
}

// startClock sets the time of the request, and reports in the response if the node is behind then.
func (e *exchange) startClock() {
	e.request.start = time.Now()
	if s := e.h.backend.Staleness(e.request.start); s.IsStale() {
		e.writer.header().SetCanonical(headerStale, strconv.AppendInt(nil, s.Since, 10))
		e.writer.markStale(s)
	}
}

// identify finds the endpoint and, if that takes no time, the user. If it returns false, the
// response is written.
func (e *exchange) identify() bool {
	if e.endpoint = e.findEndpoint(); e.endpoint == nil {
		return false
	}
	e.request.route = e.endpoint.route
	e.request.decoder.SetMode(e.endpoint.mode)
	if err := cmp.Or(e.access.identify(e.request.http, e.endpoint.route), e.readMinApplied()); err != nil {
		e.fail(err)
		return false
	}
	return true
}

// findEndpoint returns the endpoint of the request. If it returns nil, the response is written.
func (e *exchange) findEndpoint() *endpoint {
	c, sites := e.request.http, e.h.sites
	path := c.URI().PathOriginal()
	site, parameter := sites.find(path)
	switch {
	case e.h.options.Browsers.isPreflight(&c.Request.Header):
		allowRequest(e.writer.header(), &c.Request.Header, site)
		e.writer.setStatus(fasthttp.StatusNoContent)
		return nil
	case site == nil && isConsolePage(&e.request):
		return e.h.console
	case site == nil:
		e.writer.writeError(sites.envelopeOf(path), fasthttp.StatusNotFound, sites.notFound(path))
		return nil
	}
	e.request.parameter = parameter
	found := site.by(c.Method())
	if found == nil {
		e.writer.header().Set(fasthttp.HeaderAllow, site.allow)
		e.writer.writeError(sites.envelopeOf(path), fasthttp.StatusMethodNotAllowed,
			fmt.Sprintf("%.20q is not allowed here; allowed: %s", c.Method(), site.allow))
	}
	return found
}

// authorize applies the access check and the limits of an end user, once for each request. If it
// returns false, the response is written. It waits only if access.isSlow.
func (e *exchange) authorize() bool {
	if e.authorized {
		return true
	}
	err := e.access.authorize(e.h.base, e.endpoint.route)
	if err == nil {
		err = e.joinQueue()
	}
	if err != nil {
		if e.access.userName() == "" {
			e.writer.header().Set(fasthttp.HeaderWWWAuthenticate, e.access.challenge())
		}
		e.fail(err)
		return false
	}
	e.authorized = true
	return true
}

// admit applies the rate limit and the circuit breaker to an authorized request, once. If it
// returns false, the response is written.
func (e *exchange) admit() bool {
	if e.admitted {
		return true
	}
	point := e.endpoint
	if retryAfter, ok := point.limiter.allow(); !ok {
		e.writer.header().Set(fasthttp.HeaderRetryAfter, retryAfter)
		e.writer.writeError(point.envelope.ofLimits(), fasthttp.StatusTooManyRequests, "Too Many Requests - Rate limit exceeded")
		return false
	}
	if point.breaker != nil {
		epoch, open := point.breaker.Ask()
		if open {
			e.fail(ErrCircuitOpen)
			return false
		}
		e.epoch, e.unjudged = epoch, true
	}
	e.admitted = true
	return true
}

// unchecked reports whether the request may bypass access.call, as it does in the reply cache, in
// the Querier of a place, and when a node decodes it for a gateway.
func (e *exchange) unchecked() bool { return e.access.permitsAll(e.endpoint.op) }

// findScreen reports whether the cache has an authorized screen. It looks only once.
func (e *exchange) findScreen() bool {
	if !e.hit.found && !e.missed && e.screens.covers(&e.request) {
		e.hit = e.screens.find(e.endpoint.kind, &e.request)
		e.missed = !e.hit.found
	}
	return e.hit.found
}

// repeatScreen serves an admitted screen from the cache. If it returns true, the response is
// written. It does not wait.
func (e *exchange) repeatScreen() bool {
	if !e.findScreen() {
		return false
	}
	screen, _ := decodeCachedScreen(e.hit.entry) // This program has encoded it.
	screen.respond(&e.request, &e.writer, e.hit.applied)
	e.tellBreaker(e.judge())
	return true
}

// run calls the endpoint and writes its response. Away from an event loop, a read runs as a query
// that can be listed and canceled.
func (e *exchange) run(at place) progress {
	defer e.rescue()
	e.moveTo(at)
	r := &e.request
	if at.onLoop || !e.endpoint.showsData() {
		return e.settle(e.respond())
	}
	return e.settle(asQuery(r.context(), r.origin(at.worker, &r.peer), func(q *running.Query) error {
		r.running = q
		defer func() { r.running = nil }()
		return e.respond()
	}))
}

// moveTo sets the place where the endpoint runs. A request whose calls must be checked does not use
// the readers of that place, except that the endpoints of end users make their own checks.
func (e *exchange) moveTo(at place) {
	if !e.unchecked() && (e.access.grant == nil || !at.onLoop) {
		at.inline, at.loop = nil, nil
	}
	e.request.at, e.access.at = at, at
}

// respond writes the response of the reply cache or of the endpoint.
func (e *exchange) respond() error {
	if cached, err := e.prepare(); cached || err != nil {
		return err
	}
	r, handle := &e.request, e.endpoint.handle
	if e.access.grant != nil {
		handle = e.endpoint.endUsers
	}
	res, err := handle(r)
	if errors.Is(err, errSettingsChanged) {
		r.forget()
		res, err = handle(r)
	}
	if user := e.access.endUser; user != nil {
		user.CountRows(r.rows)
	}
	e.judgeRead(err)
	if err != nil {
		return err
	}
	data, err := e.write(&res)
	switch {
	case err != nil || !e.missed || !e.replies.Wanted():
	case hasIgnored(&r.decoder) || r.hasCursor(): // the cache lacks those headers, and a cursor belongs to one client
	case res.screen != nil && r.form == formJSON:
		e.screen = new(res)
	case e.endpoint.query != nil:
		e.replies.Put(e.endpoint.kind, r.body(), res.applied.Value, r.result.query, data)
	}
	return err
}

// prepare chooses the form of the response and checks the query parameters. It writes the response
// if the reply cache has it.
func (e *exchange) prepare() (cached bool, err error) {
	r := &e.request
	if e.endpoint.download || e.endpoint.showsData() {
		e.writer.varyByAccept()
		if err := r.negotiate(); err != nil {
			return false, err
		}
	}
	if r.ignored, err = e.endpoint.checkParameters(r.http.URI()); err != nil {
		return false, err
	}
	e.writer.writeIgnored(r.ignored) // A response that a node has rendered does not pass settle.
	if e.endpoint.query != nil {
		if err := e.judgeQuery(); err != nil {
			return false, err
		}
	}
	if e.replies == nil || e.missed || e.endpoint.query == nil || r.form != formJSON || !e.unchecked() {
		return false, nil
	}
	text, applied, ok := e.replies.Find(e.endpoint.kind, r.body())
	if !ok {
		e.missed = true
		return false, nil
	}
	_, err = e.write(&response{text: text, applied: protocol.Some(applied)})
	return true, err
}

// write writes a response in the form of the request. It returns the JSON inside the envelope.
func (e *exchange) write(res *response) (data []byte, err error) {
	r, w := &e.request, &e.writer
	w.writeHeaders(res, r.form)
	switch {
	case res.stream != nil:
		w.stream = res.stream
		if stale := e.staleField(); stale != nil { // The rest of the object is not written yet, so the field comes first.
			w.stream.piece = slices.Concat([]byte("{"), stale[1:], []byte(","), w.stream.piece[1:])
		}
	case res.status == fasthttp.StatusNoContent || res.status == fasthttp.StatusNotModified:
	case r.form == formJSON:
		data = w.writeJSON(res, e.endpoint.envelope, e.staleField())
	default:
		err = w.writeTable(res, r.form, r.askedTable())
	}
	return data, err
}

// settle ends an attempt. It completes the written response, or replaces it with the error.
func (e *exchange) settle(err error) progress {
	r, w := &e.request, &e.writer
	if errors.Is(err, errPostponed) {
		r.forget()
		e.access.at = place{}
		return postponed
	}
	w.writeIgnored(r.ignored.with(r.decoder.Ignored()))
	if err != nil {
		e.fail(err)
	} else {
		e.seal()
	}
	if w.stream != nil && e.endpoint.download && needsLength(r.http, &e.h.options) {
		if err := w.stream.buffer(r.Gone); err != nil {
			e.fail(err)
		}
	}
	e.tellBreaker(e.judge())
	return responded
}

// seal compresses a successful response, and caches it if it is a screen that was missed.
func (e *exchange) seal() {
	if e.endpoint.mode.V2 {
		e.writer.compress(e.endpoint.query != nil && !e.request.hasCursor())
	}
	if e.screen != nil {
		e.screens.keep(e.endpoint.kind, e.screen, &e.writer)
	}
}

// tellBreaker reports the outcome of the request to the breaker of its endpoint, at most once.
func (e *exchange) tellBreaker(outcome breaker.Outcome) {
	if e.unjudged {
		e.unjudged = false
		e.endpoint.breaker.Tell(e.epoch, outcome)
	}
}

// judge returns the outcome for the breaker (docs/internals/spec/semantics.md, rule 23). Faults of
// the client, full disks, missing shards and overload do not count: a breaker would refuse what
// could be answered. Neither does "unavailable" while the process is not ready: the breaker would
// refuse requests after it has become ready.
func (e *exchange) judge() breaker.Outcome {
	if e.writer.code == statusDiskFull || e.excused {
		return breaker.Nothing
	}
	switch outcomeOf(e.writer.code) {
	case metric.Success:
		return breaker.Success
	case metric.ServerError:
		return breaker.Failure
	case metric.Unavailable:
		if e.access.endUser != nil && e.endpoint.op == protocol.OpWatch { // a gateway may have waited for the user's own slow watches
			return breaker.Nothing
		}
		if Failure(e.h.backend.Ready(e.h.base)) != nil {
			return breaker.Nothing
		}
		return breaker.Failure
	}
	return breaker.Nothing
}

// complete hands the response to the server, counts and logs it, and clears the exchange.
func (e *exchange) complete() {
	e.ticket.Release()
	e.writer.flush()
	timings := &e.h.nowhere
	if e.endpoint != nil {
		timings = e.endpoint.timings
	}
	took := time.Since(e.request.start)
	timings[outcomeOf(e.writer.code)].Observe(took, 1)
	e.show(took)
	e.clear()
}

// clear prepares the exchange for the next request.
func (e *exchange) clear() {
	e.endpoint, e.writer, e.exchangeState = nil, responseWriter{}, exchangeState{}
	e.access.clear()
	e.request.clear()
}
