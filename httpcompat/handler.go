package httpcompat

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/http1"
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/base/notifier"
	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/internal/console"
	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/metric"
)

// Handler answers requests. It is safe for concurrent use.
type Handler struct {
	environment
	backend   Backend // endpoints reach it only through access
	scheduler scheduler
	tasks     sync.Pool // *task
	sites     *siteMap
	console   *endpoint // serves the files of the console
	memo      *render.Memo
	ids       requestIDs
	date      dateLine

	// Set by Change.
	limiters  [groupCount]*limiter
	accessLog atomic.Bool
}

// environment is the part of a Handler that endpoints and streams may use.
type environment struct {
	options       Options
	base          context.Context // parent of the context of every call of the backend
	lines         *throttle.Log   // for lines that clients could repeat without end
	memory        responseMemory
	pages         console.Files
	loadingSample atomic.Bool

	// For the settings of tables.
	local   LocalBackend // the backend if it is a node; otherwise nil
	catalog *catalogCopy // for other backends

	// For streams.
	workers      admission.Workers // compute their pieces; zero if the backend has no workers
	exports      chan struct{}     // has an item for each export in progress
	streams      context.Context   // ends when the server drains, and with it all watches
	endStreams   context.CancelFunc
	usersChanged notifier.Notifier // of Options.Guard

	// For monitoring.
	operations []*endpoint    // It has the first endpoint of each operation, for its timings.
	nowhere    metric.Timings // of requests for unknown paths and methods
	breakers   operationBreakers
	draining   atomic.Bool
}

// NewHandler returns a handler for a backend.
func NewHandler(b Backend, o Options) (*Handler, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	o = o.withDefaults()
	h := &Handler{backend: b, scheduler: newScheduler(b), memo: render.NewMemo(o.Memo), ids: newRequestIDs(), limiters: newLimiters(o.Rates)}
	h.environment = environment{
		options: o, base: context.Background(), lines: throttle.New(o.Logger), pages: console.New(o.Guard != nil),
		workers: h.scheduler.workers, exports: make(chan struct{}, maxExports), breakers: operationBreakers{o: o.Breaker, born: time.Now()},
	}
	h.local, _ = b.(LocalBackend)
	h.catalog = newCatalogCopy(b.Call)
	h.streams, h.endStreams = context.WithCancel(context.Background())
	if o.Guard != nil {
		o.Guard.OnChange(h.usersChanged.Notify)
	}
	h.tasks.New = func() any { return newTask(h) }
	h.accessLog.Store(o.AccessLog)
	h.sites = newSiteMap(h.newEndpoints(), o.Prefix)
	h.console = &endpoint{route: &consoleRoute, timings: &metric.Timings{}}
	h.operations = append(h.operations, h.console)
	return h, nil
}

// newEndpoints returns an endpoint for each route, and fills h.operations.
func (h *Handler) newEndpoints() []*endpoint {
	endpoints := make([]*endpoint, len(routes))
	first := map[string]*endpoint{}
	for i := range routes {
		r := &routes[i]
		e := &endpoint{route: r, limiter: h.limiters[r.group], kind: byte(i)}
		if shared := first[r.operation]; shared != nil {
			e.breaker, e.timings = shared.breaker, shared.timings
		} else {
			e.breaker, e.timings = h.breakers.of(r), &metric.Timings{}
			first[r.operation] = e
			h.operations = append(h.operations, e)
		}
		endpoints[i] = e
	}
	return endpoints
}

// Serve answers one request. It never panics.
func (h *Handler) Serve(c *fasthttp.RequestCtx) {
	if !h.acceptable(c) {
		return
	}
	t := h.begin(c, nil)
	defer t.finish()
	defer t.x.rescue()
	if t.x.identify() {
		t.runAndWait()
	}
}

// begin returns the task of a request, which must be finished. plain is nil unless an event loop
// has read the request.
func (h *Handler) begin(c *fasthttp.RequestCtx, plain *http1.Request) *task {
	t := h.tasks.Get().(*task)
	t.x.begin(peer{c, plain})
	return t
}

const jsonType = "application/json"

// Headers in canonical form, so that it is not computed for each request.
var (
	headerRequestID     = []byte("X-Request-Id")
	headerApplied       = []byte("X-Kamaitachi-Applied")
	headerStale         = []byte("X-Kamaitachi-Stale")
	headerLog           = []byte("X-Kamaitachi-Log")
	headerTraceparent   = []byte("Traceparent")
	headerAccept        = []byte(fasthttp.HeaderAccept)
	headerAuthorization = []byte(fasthttp.HeaderAuthorization)
	headerOrigin        = []byte(fasthttp.HeaderOrigin)

	// Browsers are not to guess that an answer is a page.
	headerContentTypeOptions = []byte("X-Content-Type-Options")
	noSniff                  = []byte("nosniff")
)
