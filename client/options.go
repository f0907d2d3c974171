package client

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/breaker"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// DefaultAddress is where a node listens that was told nothing else.
const DefaultAddress = "kama://127.0.0.1:7080"

// Options are what a Client is opened with. The zero value works: one node at DefaultAddress.
type Options struct {
	// Addresses are those of the nodes of one cluster, or of gateways before it: "host:port",
	// "kama://host:port", or with TLS "kamas://host:port", at most 128. Default DefaultAddress.
	Addresses []string
	// Discovery finds the nodes in place of Addresses, and follows their changes. Default: none.
	Discovery Discovery
	// ClusterID refuses nodes of other clusters. Default: with several addresses that of the first
	// node met, else any.
	ClusterID string
	// Name is that of the program, for the node's logs and lists. Default "go".
	Name string
	// Credentials say who asks. A node that does not check them is refused with ErrUnguarded.
	// Default: see Credentials.
	Credentials Credentials
	// TLS encrypts connections. Default: see TLS.
	TLS TLS

	Timeouts Timeouts
	Retry    Retry
	Breaker  Breaker
	Pool     Pool
	// MaxLag is how many writes a node may be behind the newest that any answer has shown. Reads go
	// to nodes further behind only when there is no other. Default 1000; negative: any.
	MaxLag int

	// Logger is told of connections made and lost: a line for each node when that changes, and one
	// a minute while there is none. Default: none.
	Logger *slog.Logger
	// Dial makes the connections, for proxies and tunnels. Default: that of a net.Dialer.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// OnRequest is called at the end of every call, in the caller's goroutine, with the context of
	// the call. It must be quick. The program examples/prometheus feeds metrics with it.
	OnRequest func(ctx context.Context, s RequestStats)
	// Trace is called when a call begins. It returns the trace context that gateways and nodes get,
	// a traceparent of the W3C or "" for none, and a function for the end of the call, which may be
	// nil. Package client/oteltrace has one for OpenTelemetry. Default: none.
	Trace func(ctx context.Context, op protocol.Op) (traceparent string, ended func(RequestStats))
	// OnConn is called when a connection to addr was made (err is nil), could not be made, or was
	// lost. It must be quick.
	OnConn func(addr string, err error)
}

// Credentials say who asks.
type Credentials struct {
	// Token is a token, or the name and password of a user with a colon between. Default: those of
	// Addresses (kama://user:password@host:port), or else the environment variable
	// KAMAITACHI_TOKEN, which nodes that check no credentials are free to ignore.
	Token string
}

// Timeouts bound what calls and connections wait for.
type Timeouts struct {
	// Dial bounds one attempt to connect and greet, and how long a call waits for a connection to
	// nodes that were connected before. Default 5 s.
	Dial time.Duration
	// Request is for calls whose context has no deadline. Default 10 s; negative: none.
	Request time.Duration
	// Try is how long a read waits for one node until that is given up for another one. A read that
	// takes much longer than others of its kind goes to a second node earlier, beside the first.
	// With a single address there is neither. Default 3 s; negative: no second node until the first
	// has failed. A screen, which may take long on any node, is never given up for another one.
	Try time.Duration
	// Stall is how long a node that has reads to answer may send nothing at all, not even the
	// answer to a PING, until its reads are sent elsewhere. Writes follow once all connections of
	// the node have been silent for about 5 s. A single address is not given up; its calls match
	// ErrUnreachable when their deadline passes. Default 2 s.
	Stall time.Duration
	// Idle is the silence after which a connection without calls is probed. Default 30 s; negative:
	// never.
	Idle time.Duration
	// Drain is how long a node that left the cluster may take to answer its calls. Default 30 s.
	Drain time.Duration
	// Close is how long Close waits for calls in flight. Default 5 s; negative: not at all.
	Close time.Duration
}

// Retry says how reads are repeated, and writes that are certain to take effect once.
type Retry struct {
	// Max is how often a call is repeated after a lost connection or a retryable answer. A call
	// that every node refuses as overloaded, be it a read or a write, is repeated when the last one
	// expects to have room, unless the deadline comes before that. A read that finds its node
	// unavailable continues beyond Max while there are nodes that it has not tried. Default 2;
	// negative: never.
	Max int
	// Share is the share of all calls that may be repeated, or sent to a second node while the
	// first has not answered, besides 10 a second and 1,000 at once. Default 0.1, at most 1;
	// negative: any.
	Share float64
	// Backoff is the pause before the first repetition after a retryable answer. It doubles up to
	// MaxBackoff, and is jittered. Defaults 10 ms and 2 s.
	Backoff, MaxBackoff time.Duration
}

// Breaker says when a node is left alone: each node has a circuit breaker for each operation. With
// a single address it never opens.
type Breaker struct {
	Window         time.Duration // over which failures are counted. Default 10 s
	MinRequests    int           // in a window, before it is judged. Default 10
	FailurePercent int           // of them that open it. Default 50, at most 100
	Pause          time.Duration // how long it stays open. Default 30 s
	Probes         int           // calls that it admits after that; their success closes it. Default 5
}

// Pool says which connections there are to each node.
type Pool struct {
	// Conns is the number of connections that small reads share. Default 2, at most 64. Large
	// answers and writes have one each, made when first needed.
	Conns int
	// MaxInFlight bounds the calls in flight on one connection; more wait. Default 1024, at most
	// 65536, and what the node accepts.
	MaxInFlight int
	// MaxReply is the greatest reply that is accepted, in bytes, from 64 KiB to 1 GiB. Default 64
	// MiB.
	MaxReply int
	// Backoff is the pause after the first failed attempt to connect. It doubles up to MaxBackoff,
	// and is jittered. Defaults 50 ms and 2 s.
	Backoff, MaxBackoff time.Duration
}

// RequestStats is what Options.OnRequest learns of one call.
type RequestStats struct {
	Op       protocol.Op
	Addr     string        // host:port of the node that was asked last; "" where none was
	Duration time.Duration // of the whole call, with waits and repetitions
	Attempts int           // 1 without repetitions
	Err      error         // nil, or an *Error
	// Stale is set if the data of the response is delayed.
	Stale protocol.Staleness
}

// Validate returns every option that cannot be, each named, as ErrOptions.
func (o *Options) Validate() error {
	t, err := o.transport()
	return errors.Join(err, t.Validate())
}

// transport returns the options as the transport takes them. Its error is that of TLS.
func (o *Options) transport() (transport.Options, error) {
	addresses, credentials := o.identify()
	certificates, err := o.certificates()
	t := transport.Options{
		Addresses: addresses, ClusterID: o.ClusterID, Name: o.Name, Credentials: credentials, TLS: certificates,
		Timeouts: transport.Timeouts(o.Timeouts), Retry: transport.Retry(o.Retry), Breaker: breaker.Options(o.Breaker),
		Pool: transport.Pool(o.Pool), MaxLag: o.MaxLag, Logger: o.Logger, Dial: o.Dial, OnConn: o.OnConn,
	}
	if o.Discovery != nil {
		t.Discovery = discovery{o.Discovery}
	}
	if o.OnRequest != nil {
		t.OnRequest = func(ctx context.Context, s transport.RequestStats) {
			s.Err = failed(s.Err)
			o.OnRequest(ctx, RequestStats(s))
		}
	}
	if o.Trace != nil {
		t.Trace = func(ctx context.Context, op protocol.Op) (string, func(transport.RequestStats)) {
			parent, ended := o.Trace(ctx, op)
			if ended == nil {
				return parent, nil
			}
			return parent, func(s transport.RequestStats) {
				s.Err = failed(s.Err)
				ended(RequestStats(s))
			}
		}
	}
	return t, err
}
