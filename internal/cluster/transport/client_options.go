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

// DefaultAddress is where a node listens that was told nothing else.
const DefaultAddress = "kama://127.0.0.1:7080"

// Bounds of options.
const (
	MaxConns       = 64
	MaxMaxInFlight = 1 << 16
	MinMaxReply    = 64 << 10 // bytes
	MaxMaxReply    = 1 << 30  // bytes
)

// Options say which nodes there are and how they are spoken to. The zero value works: one node at
// DefaultAddress. client.Options explains every field that it has too; applications set them there.
type Options struct {
	Addresses   []string
	Discovery   Discovery
	ClusterID   string
	Name        string
	Credentials Credentials
	TLS         *certs.Store // nil: connections are not encrypted

	Timeouts Timeouts
	Retry    Retry
	Breaker  breaker.Options
	Pool     Pool
	MaxLag   int
	// MaxQueueAge is how long a call may wait for room on its connection until it fails as
	// overloaded. Default 0: until its deadline.
	MaxQueueAge time.Duration
	// PassOverload returns the answer "overloaded" at once where no other node can be asked, for
	// programs that pass requests on: their clients know how long they can wait. Default false: the
	// call is made again when the node expects to have room.
	PassOverload bool
	// DropStalled gives up a silent connection after Timeouts.Stall even to the only node,
	// for callers that must fail in time themselves. Default false: only if there are other nodes.
	DropStalled bool

	Logger    *slog.Logger
	Dial      func(ctx context.Context, network, address string) (net.Conn, error)
	OnRequest func(ctx context.Context, s RequestStats)
	// Trace is called when a call begins. It returns the trace context that nodes get, "" for
	// none, and what is called when the call has ended, which may be nil. Calls of Forward have
	// their own context. Default: none.
	Trace  func(ctx context.Context, op protocol.Op) (trace string, ended func(RequestStats))
	OnConn func(addr string, err error)

	// Loops carry the connections to nodes, in programs that have event loops. Default: none.
	Loops Loops
}

// Credentials are what HELLO tells a node about who asks.
type Credentials struct {
	Token string
	// Ambient says that they are shown to whoever is asked, and that nodes may check none.
	Ambient bool
}

// given reports whether there are any.
func (c *Credentials) given() bool { return c.Token != "" }

// Timeouts bound what calls and connections wait for.
type Timeouts struct {
	Dial, Request, Try, Stall, Idle, Drain, Close time.Duration
}

// Retry says how reads are repeated.
type Retry struct {
	Max                 int
	Share               float64
	Backoff, MaxBackoff time.Duration
}

// Pool says which connections there are to each node.
type Pool struct {
	Conns, MaxInFlight, MaxReply int
	Backoff, MaxBackoff          time.Duration
}

// RequestStats is what Options.OnRequest learns of one call.
type RequestStats struct {
	Op       protocol.Op
	Addr     string        // of the node that was asked last; "" where none was
	Duration time.Duration // of the whole call, with waits and repetitions
	Attempts int           // 1 without repetitions
	Err      error         // nil, or an *Error
}

// faults collects what is wrong with options.
type faults []error

func (f *faults) add(format string, args ...any) {
	*f = append(*f, fmt.Errorf("%w: "+format, append([]any{ErrOptions}, args...)...))
}

// within requires 0 for the default, or a number between least and most.
func (f *faults) within(name string, n, least, most int) {
	if n != 0 && (n < least || n > most) {
		f.add("%s is %d, want %d to %d, or 0 for the default", name, n, least, most)
	}
}

// positive requires 0 for the default, or more.
func (f *faults) positive(name string, d time.Duration) {
	if d < 0 {
		f.add("%s is %v, want more than 0, or 0 for the default", name, d)
	}
}

// pauses requires bounds of a pause that fit each other.
func (f *faults) pauses(group string, first, most, defaultFirst, defaultMost time.Duration) {
	f.positive(group+".Backoff", first)
	f.positive(group+".MaxBackoff", most)
	setDefault(&first, defaultFirst)
	setDefault(&most, defaultMost)
	if first > most {
		f.add("%s.Backoff is %v, more than %s.MaxBackoff %v", group, first, group, most)
	}
}

// Validate returns every option that cannot be, each named, as ErrOptions.
func (o *Options) Validate() error {
	var f faults
	o.checkAddresses(&f)
	f.within("Pool.Conns", o.Pool.Conns, 1, MaxConns)
	f.within("Pool.MaxInFlight", o.Pool.MaxInFlight, 1, MaxMaxInFlight)
	f.within("Pool.MaxReply", o.Pool.MaxReply, MinMaxReply, MaxMaxReply)
	f.pauses("Pool", o.Pool.Backoff, o.Pool.MaxBackoff, poolBackoff, maxBackoff)
	f.positive("Timeouts.Dial", o.Timeouts.Dial)
	f.positive("Timeouts.Drain", o.Timeouts.Drain)
	f.positive("Timeouts.Stall", o.Timeouts.Stall)
	if err := o.Breaker.Validate(); err != nil {
		f.add("Breaker: %w", err)
	}
	if o.Retry.Share > 1 || math.IsNaN(o.Retry.Share) {
		f.add("Retry.Share is %v, want at most 1", o.Retry.Share)
	}
	f.pauses("Retry", o.Retry.Backoff, o.Retry.MaxBackoff, retryBackoff, maxBackoff)
	return errors.Join(f...)
}

// checkAddresses checks what says which nodes there are.
func (o *Options) checkAddresses(f *faults) {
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

// Defaults of pauses.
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
