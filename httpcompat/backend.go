package httpcompat

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/query/delays"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/watch"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/metric"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Backend serves requests: it is a node, or a gateway in front of several. All methods are safe for
// concurrent use.
//
// Strings of requests point into the body of the HTTP request. A method must not keep them after it
// returns, not even when it returns early because ctx is done. Methods reset results before they
// fill them. Errors are *protocol.Error, wrapped or not, or ErrCircuitOpen; any other counts as
// internal.
//
// Two extensions keep queries off goroutines: LocalBackend for a node, and AsyncBackend for a
// gateway.
type Backend interface {
	Caller
	Operations
	// Watches returns the watches of the process, or nil while it starts.
	Watches() *WatchHub
}

// WatchHub has the watches of a node or gateway.
type WatchHub = watch.Hub

// Caller executes every read and write. A write reaches the master from any node, and returns when
// it is durable.
type Caller = operation.Caller

// Operations are about the process, not about its data.
type Operations interface {
	// Health returns the content of /health.
	Health() Health
	// Ready returns the checks of /readyz. The process is ready if none has an Err. Ready must not
	// wait.
	Ready(ctx context.Context) []Check
	// Stats returns the figures of /stats, those of StatNames among them.
	Stats(ctx context.Context) (Stats, error)
	// Cluster returns the figures of the cluster, and a row for each node of it that is known. Of a
	// node that does not answer the row says why.
	Cluster(ctx context.Context) (Stats, error)
	// Requests returns the requests that took long or had a large reply, at the process and at the
	// nodes of Cluster.
	Requests(ctx context.Context, l *protocol.RequestList) error
	// ResetCache sets the counters of the caches to zero; on a gateway those of every node.
	ResetCache(ctx context.Context) error
	// Breakers returns the circuit breakers of the nodes that it asks, in the order in which they
	// are shown.
	Breakers() []Breaker
	// Staleness says whether the process is behind its cluster. It must not wait.
	Staleness(now time.Time) protocol.Staleness
	// Delays returns the tables whose data is delayed, or nil if there are none. It must not wait.
	Delays() *DelayBoard
}

// LocalBackend is a backend that has the data in its own process. It serves cheap reads on event
// loops and others on its workers, and it knows when a cached response is out of date.
type LocalBackend interface {
	// Inline returns the reads for event loops, which never wait and never compute for long. A read
	// that needs either returns the error wouldBlock, wrapped or not, and goes to a worker.
	Inline() (r LoopReader, wouldBlock error)
	// Workers returns the workers of the process, which all its ports share, and a Querier for
	// those of Warm. That Querier returns wouldBlock in place of reading from disk. The query then
	// goes to Call, on a worker of Cold.
	Workers() (admission.Workers, Querier)
	// NewReplyCache returns nil if the cache is off.
	NewReplyCache() ReplyCache
	// TableSettings returns a table by its name or number, or nil. It must not wait.
	TableSettings(table string) *protocol.Table
}

// Querier serves the queries that suit the place where it runs.
type Querier interface {
	Query(ctx context.Context, q protocol.Query, r *protocol.Result) error
}

// LoopReader serves the reads that are cheap enough for an event loop.
type LoopReader interface {
	Querier
	Caller
}

// AsyncBackend is a backend that passes queries on, so that no goroutine needs to wait for each.
type AsyncBackend interface {
	// NewForwarder returns a new forwarder. on is the event loop on which it is used, as
	// netloop.Loop.On has it; nil = none. The queries of one that is admitted have waited for a
	// worker of Printers, and are not refused for want of another.
	NewForwarder(on any, admitted bool) Forwarder
	// Printers returns the workers on which the backend has long answers printed. They read long
	// queries too.
	Printers() *admission.Pool
}

// Forwarder passes queries on. It serves one goroutine at a time.
type Forwarder interface {
	// Pass starts a query with the body of its JSON endpoint, which a node reads. It reports
	// whether one takes it now; otherwise nothing has begun. Unless it returns false, the body
	// belongs to the Forwarder until it has called a method of to. timeout and trace are those of
	// Ask. The body is meant for Answers, and may begin with a marker of its API version.
	Pass(op protocol.Op, body []byte, timeout time.Duration, trace []byte, to Receiver) (passed bool)
	// Ask starts a query whose answer fills the result. Unless it returns an error, query and
	// result belong to it until it has called a method of to. A timeout of 0 is none. trace is the
	// trace context that nodes get; nil = none.
	Ask(q protocol.Query, r *protocol.Result, timeout time.Duration, trace []byte, to Receiver) error
	// Flush sends the queries of all calls of Pass and Ask.
	Flush()
}

// Receiver gets the outcome of a query. The Forwarder wakes the Waker that its methods return, if
// any, after it has handed over all answers that arrived together.
type Receiver interface {
	// Printed gets the data of the answer to a query that was passed on, as a node has printed it,
	// with its applied index. They are valid until it returns.
	Printed(data []byte, applied uint64) Waker
	// Unread is called when no node answers such a query: it must be read, and asked by Ask.
	Unread() Waker
	// Answered is called when the result is filled, or with the error of the query.
	Answered(err error) Waker
}

// Waker wakes an event loop that has work.
type Waker interface{ Wake() }

// ReplyCache gives access to the cached answers. It serves one request at a time.
type ReplyCache interface {
	// Find returns the cached answer to a request, if there is a valid one, and its applied index.
	// The answer may be used until the next call. kind distinguishes endpoints with equal requests.
	Find(kind byte, request []byte) (answer []byte, applied uint64, ok bool)
	// Wanted reports whether the answer that Find did not find should be cached by Put.
	Wanted() bool
	// Put caches the answer to a query that was computed at the applied index. It copies its
	// arguments.
	Put(kind byte, request []byte, applied uint64, q protocol.Query, answer []byte)
	// FindScreen is Find for the finished response to a screen.
	FindScreen(kind byte, request []byte) (response []byte, applied uint64, ok bool)
	// PutScreen caches the response that FindScreen did not find.
	PutScreen(kind byte, result *protocol.ScreenResult, response []byte)
}

// DelayBoard judges whether a request reads delayed data.
type DelayBoard = delays.Board

// Health is the content of /health.
type Health struct {
	Gateway bool     // the answer lists the nodes
	Nodes   []string // host:port of each node that answers a gateway
}

// Check is a condition of readiness.
type Check struct {
	Name string // one word: "data", "replication", ...
	Err  error  // why it fails; nil = it holds
	// Minor is set if reads are answered all the same: the check is shown, and the process stays
	// ready.
	Minor bool
}

// StatNames are the figures that Stats must have (http-monitoring.md;
// docs/internals/spec/semantics.md, rule 24). It may have others. /kamaitachi/api/data/v1/stats
// shows the first ones under other names too.
var StatNames = []string{
	statSubjects, statReports, statHitRate, statHits, statMisses, statEntries, statMaxBytes,
	"cache_bytes", "total_requests", "uptime_seconds", "role", "applied_index",
}

// The figures that have a second name.
const (
	statSubjects = "subjects"
	statReports  = "reports"
	statHitRate  = "cache_hit_rate" // percent; see HitRate
	statHits     = "cache_hits"
	statMisses   = "cache_misses"
	statEntries  = "cache_entries"
	statMaxBytes = "cache_max_bytes"

	statError = "error" // why a node behind a gateway has no figures
)

// HitRate returns the percentage of queries that read nothing from disk; 100 before the first query
// (docs/internals/spec/semantics.md, rule 24).
func HitRate(hits, misses uint64) float64 {
	if hits+misses == 0 {
		return 100
	}
	return 100 * float64(hits) / float64(hits+misses)
}

// Stats are the figures of a process. On a gateway Figures are the cluster's, and Nodes has a row
// for each node.
type Stats struct {
	Figures []protocol.Stat
	Nodes   []NodeStats
	Timed   []metric.Timed // requests of the native protocol
}

// NodeStats are the figures of one node behind a gateway.
type NodeStats struct {
	Node    string // host:port
	Figures []protocol.Stat
}

// BreakerState is the state of a circuit breaker.
type BreakerState string

// The states.
const (
	BreakerClosed   BreakerState = "CLOSED"
	BreakerOpen     BreakerState = "OPEN"
	BreakerHalfOpen BreakerState = "HALF_OPEN"
)

// Breaker is what is shown of a circuit breaker.
type Breaker struct {
	Name                 string
	State                BreakerState
	Requests             uint64 // in the current window
	Successes            uint64
	Failures             uint64
	ConsecutiveSuccesses uint64
	ConsecutiveFails     uint64
	StateChangedAt       time.Time // start of State
}

// failureRate returns the share of failures, 0 to 1; 0 without requests.
func (b *Breaker) failureRate() float64 {
	if b.Requests == 0 {
		return 0
	}
	return float64(b.Failures) / float64(b.Requests)
}
