package reqtrace

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/exporters/otlp/otlptrace"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	trace "go.opentelemetry.io/proto/otlp/trace/v1"

	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
)

// ErrEndpoint is wrapped by the error of an endpoint that spans cannot be sent to.
var ErrEndpoint = errors.New("invalid OTLP/HTTP endpoint; expected http://HOST:4318 or https://HOST:PORT")

const (
	maxWaiting = 4096 // spans that wait to be sent; more are lost
	maxBatch   = 512  // spans of one request to the collector
	sendEvery  = time.Second

	firstBackoff = time.Second
	maxBackoff   = 16 * time.Second
	retryFor     = time.Minute // after which a batch is dropped
)

// ExporterOptions say where spans go and whose they are. Endpoint is required.
type ExporterOptions struct {
	Endpoint string // URL of a collector; without a path it gets /v1/traces
	Service  string // service.name
	Version  string // service.version
	Instance string // service.instance.id
	Logger   *slog.Logger
}

// Exporter sends spans to a collector in the background: OTLP over HTTP, as protobuf. A collector
// that does not answer costs requests nothing; what does not fit the queue is lost and counted.
type Exporter struct {
	endpoint  string // without credentials, for the log
	collector *collectorClient
	program   []attribute
	log       *throttle.Log
	waiting   chan *span
	lost      atomic.Uint64

	retrying, once otlptrace.Client

	open   context.Context // ends when no span is added any more
	close  context.CancelFunc
	done   chan struct{} // everything is sent
	ctx    context.Context
	cancel context.CancelFunc
}

// NewExporter returns an exporter, which takes request headers from the environment variables of
// OpenTelemetry. The caller must close it.
func NewExporter(o ExporterOptions) (*Exporter, error) { return newExporter(o, firstBackoff) }

func newExporter(o ExporterOptions, backoff time.Duration) (*Exporter, error) {
	u, err := url.Parse(o.Endpoint)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return nil, fmt.Errorf("%.200q: %w", credentials.RedactURL(o.Endpoint), ErrEndpoint)
	}
	if u.Path == "" || u.Path == "/" {
		u.Path = "/v1/traces"
	}
	if o.Logger == nil {
		o.Logger = slog.Default()
	}
	e := &Exporter{
		endpoint: credentials.RedactURL(u.String()), log: throttle.New(o.Logger), waiting: make(chan *span, maxWaiting), done: make(chan struct{}),
		program: []attribute{{"service.name", o.Service}, {"service.version", o.Version}, {"service.instance.id", o.Instance}},
	}
	e.ctx, e.cancel = context.WithCancel(context.Background())
	e.open, e.close = context.WithCancel(e.ctx)
	c := newCollectorClient(e.ctx, u, headersFromEnvironment(o.Logger))
	c.retrying = func(cause error) {
		e.log.Warn("retry", "cannot export spans; retrying", "endpoint", e.endpoint, "error", cause)
	}
	e.collector, e.once = c, c.exporter(otlptracehttp.RetryConfig{})
	e.retrying = c.exporter(otlptracehttp.RetryConfig{Enabled: true, InitialInterval: backoff, MaxInterval: maxBackoff, MaxElapsedTime: retryFor})
	go e.run()
	return e, nil
}

// add hands over a span. It never waits.
func (e *Exporter) add(s *span) {
	if e.open.Err() != nil {
		return
	}
	select {
	case e.waiting <- s:
	default:
		e.lost.Add(1)
	}
}

// Close sends what waits, until ctx ends. e may be nil.
func (e *Exporter) Close(ctx context.Context) {
	if e == nil {
		return
	}
	e.close()
	select {
	case <-e.done:
	case <-ctx.Done():
		e.cancel()
		<-e.done
	}
	e.collector.http.CloseIdleConnections()
}

// run sends spans until the exporter is closed and everything is sent.
func (e *Exporter) run() {
	defer close(e.done)
	defer e.cancel()
	tick := time.NewTicker(sendEvery)
	defer tick.Stop()
	var batch []*span
	for {
		select {
		case s := <-e.waiting:
			if batch = append(batch, s); len(batch) < maxBatch {
				continue
			}
		case <-tick.C:
		case <-e.open.Done():
			for {
				select {
				case s := <-e.waiting:
					batch = append(batch, s)
					continue
				default:
				}
				e.send(batch)
				return
			}
		}
		e.send(batch)
		clear(batch)
		batch = batch[:0]
	}
}

// send sends spans, and counts and logs those that the collector does not accept.
func (e *Exporter) send(batch []*span) {
	if len(batch) == 0 {
		return
	}
	r := e.deliver(messagesOf(e.program, batch))
	if r.err != nil {
		e.log.Warn("send", "cannot export spans", "endpoint", e.endpoint, "error", r.err, "lost", e.lost.Add(uint64(len(batch))))
		return
	}
	e.log.Ended("retry", "the collector accepted spans after retries", "endpoint", e.endpoint)
	e.log.Ended("send", "the collector accepts spans again", "endpoint", e.endpoint, "lost", e.lost.Load())
	switch rejected := min(r.rejected, uint64(len(batch))); {
	case rejected > 0:
		e.log.Warn("rejected", "the collector rejected some spans", "endpoint", e.endpoint, "rejected", rejected, "reason", r.message, "lost", e.lost.Add(rejected))
	case r.message != "":
		e.log.Warn("warning", "the collector accepted spans with a warning", "endpoint", e.endpoint, "warning", r.message)
	}
}

// deliver uploads spans, with retries for up to retryFor. Close cuts the backoff short, for one
// last attempt.
func (e *Exporter) deliver(spans []*trace.ResourceSpans) result {
	e.collector.last = nil
	err := e.retrying.UploadTraces(e.open, spans)
	if errors.Is(err, context.Canceled) {
		err = e.once.UploadTraces(e.ctx, spans)
	}
	if e.collector.last == nil {
		return result{err: err}
	}
	return *e.collector.last
}
