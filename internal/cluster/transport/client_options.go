package transport

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/breaker"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// DefaultAddress is the address of a node with the default configuration.
const DefaultAddress = "kama://127.0.0.1:7080"

// These constants limit the fields of Pool. MinMaxReply and MaxMaxReply are in bytes.
const (
	MaxConns       = 64
	MaxMaxInFlight = 1 << 16
	MinMaxReply    = 64 << 10
	MaxMaxReply    = 1 << 30
)

// Options configure a Client. The zero value connects to one node at DefaultAddress. Fields without
// a comment here are documented in client.Options, where applications set them.
type Options struct {
	Addresses   []string
	Discovery   Discovery
	ClusterID   string
	Name        string
	Credentials Credentials
	// TLS is nil if connections are not encrypted.
	TLS *certs.Store

	Timeouts Timeouts
	Retry    Retry
	Breaker  breaker.Options
	Pool     Pool
	MaxLag   int
	// MaxQueueAge is how long a call may wait for room on its connection before it fails as
	// overloaded. With 0, the call waits until its deadline.
	MaxQueueAge time.Duration
	// PassOverload returns an "overloaded" rejection immediately if no other node is available. It
	// suits proxies, whose own clients know how long they can wait. By default, the request is
	// retried when the node expects to have room.
	PassOverload bool
	// DropStalled closes a connection that has requests in flight and is silent for Timeouts.Stall,
	// even if it leads to the only node. It suits callers that must themselves fail quickly. By
	// default, such a connection is closed only if there are other nodes.
	//
	// In both cases, connections for writes are exempt, because a PING may be queued behind a large
	// write. See conn.leadsToHungNode for their limit.
	DropStalled bool

	Logger    *slog.Logger
	Dial      func(ctx context.Context, network, address string) (net.Conn, error)
	OnRequest func(ctx context.Context, s RequestStats)
	// Trace, if set, is called when a request begins. It returns the trace context to send, which
	// may be empty, and a function to call when the request has ended, which may be nil. Forwarded
	// requests carry their own trace context, and do not call Trace.
	Trace  func(ctx context.Context, op protocol.Op) (trace string, ended func(RequestStats))
	OnConn func(addr string, err error)

	// Loops, if set, are the program's event loops, which then serve the connections to nodes.
	Loops Loops
}

// Credentials identify the client to a node in the HELLO request.
type Credentials struct {
	Token string
	// Ambient marks a token that is offered to every node, so a node that checks no credentials is
	// acceptable. Otherwise such a node is rejected with ErrUnguarded.
	Ambient bool
}

// given reports whether a token is set.
func (c *Credentials) given() bool { return c.Token != "" }

// Timeouts limit how long requests and connections wait. client.Timeouts documents the fields.
type Timeouts struct {
	Dial, Request, Try, Stall, Idle, Drain, Close time.Duration
}

// Retry configures how failed requests are retried. client.Retry documents the fields.
type Retry struct {
	Max                 int
	Share               float64
	Backoff, MaxBackoff time.Duration
}

// Pool configures the connections to each node. client.Pool documents the fields.
type Pool struct {
	Conns, MaxInFlight, MaxReply int
	Backoff, MaxBackoff          time.Duration
}

// RequestStats describes a finished request to Options.OnRequest.
type RequestStats struct {
	Op protocol.Op
	// Addr is the address of the last attempt's node. It is empty if no node was chosen.
	Addr string
	// Duration covers the whole request, including waits and retries.
	Duration time.Duration
	// Attempts is 1 for a request that was not retried.
	Attempts int
	// Err is nil or an *Error.
	Err error
	// Stale is set if the data of the response is delayed.
	Stale protocol.Staleness
}

// optionErrors collects the errors that Validate finds.
type optionErrors []error

func (o *optionErrors) add(format string, args ...any) {
	*o = append(*o, fmt.Errorf("%w: "+format, append([]any{ErrOptions}, args...)...))
}

// checkRange requires n to be between minimum and maximum, or 0, which selects the default.
func (o *optionErrors) checkRange(name string, n, minimum, maximum int) {
	if n != 0 && (n < minimum || n > maximum) {
		o.add("%s is %d, want %d to %d, or 0 for the default", name, n, minimum, maximum)
	}
}

// checkNotNegative rejects a negative duration. Zero selects the default.
func (o *optionErrors) checkNotNegative(name string, d time.Duration) {
	if d < 0 {
		o.add("%s is %v, want more than 0, or 0 for the default", name, d)
	}
}

// checkBackoff requires that a group's Backoff, with defaults applied, does not exceed its
// MaxBackoff.
func (o *optionErrors) checkBackoff(group string, initial, maximum, defaultInitial, defaultMaximum time.Duration) {
	o.checkNotNegative(group+".Backoff", initial)
	o.checkNotNegative(group+".MaxBackoff", maximum)
	setDefault(&initial, defaultInitial)
	setDefault(&maximum, defaultMaximum)
	if initial > maximum {
		o.add("%s.Backoff is %v, more than %s.MaxBackoff %v", group, initial, group, maximum)
	}
}

// Validate returns an error that names every invalid option and matches ErrOptions, or nil.
func (o *Options) Validate() error {
	var f optionErrors
	o.checkAddresses(&f)
	f.checkRange("Pool.Conns", o.Pool.Conns, 1, MaxConns)
	f.checkRange("Pool.MaxInFlight", o.Pool.MaxInFlight, 1, MaxMaxInFlight)
	f.checkRange("Pool.MaxReply", o.Pool.MaxReply, MinMaxReply, MaxMaxReply)
	f.checkBackoff("Pool", o.Pool.Backoff, o.Pool.MaxBackoff, poolBackoff, maxBackoff)
	f.checkNotNegative("Timeouts.Dial", o.Timeouts.Dial)
	f.checkNotNegative("Timeouts.Drain", o.Timeouts.Drain)
	f.checkNotNegative("Timeouts.Stall", o.Timeouts.Stall)
	if err := o.Breaker.Validate(); err != nil {
		f.add("Breaker: %w", err)
	}
	if o.Retry.Share > 1 || math.IsNaN(o.Retry.Share) {
		f.add("Retry.Share is %v, want at most 1", o.Retry.Share)
	}
	f.checkBackoff("Retry", o.Retry.Backoff, o.Retry.MaxBackoff, retryBackoff, maxBackoff)
	return errors.Join(f...)
}

// checkAddresses validates Addresses and Discovery.
func (o *Options) checkAddresses(f *optionErrors) {
	if len(o.Addresses) > 0 && o.Discovery != nil {
		f.add("Addresses and Discovery are both set, want only one")
	}
	if len(o.Addresses) > MaxMembers {
		f.add("Addresses has %d entries, at most %d", len(o.Addresses), MaxMembers)
	}
	seen := map[string]bool{}
	for _, a := range o.Addresses {
		hostPort, err := parseAddress(a)
		if err != nil {
			f.add("Addresses: %w", err)
		} else if seen[hostPort] {
			f.add("Addresses: %s appears twice", hostPort)
		}
		seen[hostPort] = true
	}
}

// These are the defaults of Backoff and MaxBackoff in Pool and Retry.
const (
	poolBackoff  = 50 * time.Millisecond
	retryBackoff = 10 * time.Millisecond
	maxBackoff   = 2 * time.Second
)

// withDefaults returns the options with defaults in place of zeros.
func (o *Options) withDefaults() Options {
	d := *o
	if len(d.Addresses) == 0 && d.Discovery == nil {
		d.Addresses = []string{DefaultAddress}
	}
	setDefault(&d.Name, "go")
	setDefault(&d.Timeouts.Dial, 5*time.Second)
	setDefault(&d.Timeouts.Request, 10*time.Second)
	setDefault(&d.Timeouts.Try, 3*time.Second)
	setDefault(&d.Timeouts.Stall, 2*time.Second)
	setDefault(&d.Timeouts.Idle, 30*time.Second)
	setDefault(&d.Timeouts.Drain, 30*time.Second)
	setDefault(&d.Timeouts.Close, 5*time.Second)
	setDefault(&d.Retry.Max, 2)
	setDefault(&d.Retry.Share, 0.1)
	setDefault(&d.Retry.Backoff, retryBackoff)
	setDefault(&d.Retry.MaxBackoff, maxBackoff)
	setDefault(&d.Pool.Conns, 2)
	setDefault(&d.Pool.MaxInFlight, 1024)
	setDefault(&d.Pool.MaxReply, protocol.DefaultMaxReply)
	setDefault(&d.Pool.Backoff, poolBackoff)
	setDefault(&d.Pool.MaxBackoff, maxBackoff)
	setDefault(&d.MaxLag, 1000)
	if d.Logger == nil {
		d.Logger = slog.New(slog.DiscardHandler)
	}
	if d.Dial == nil {
		d.Dial = (&net.Dialer{}).DialContext
	}
	return d
}

func setDefault[T comparable](option *T, value T) {
	var zero T
	if *option == zero {
		*option = value
	}
}
