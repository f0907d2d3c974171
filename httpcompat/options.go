package httpcompat

import (
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/breaker"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/internal/net/sniff"
	"github.com/kamaitachi/kamaitachi/internal/net/sockets"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/reqtrace"
)

// Options of a Handler and Server. The zero value works.
type Options struct {
	// Prefix under which all paths are served too, "/data" on a gateway. Default none.
	Prefix string
	// Rates are the rate limits of the groups of operations (docs/internals/spec/semantics.md, rule
	// 25).
	Rates Rates
	// Breaker configures the breakers of operations, which count answers with 500 and 503. Default
	// nil: they never open, since the Backend has breakers of its own.
	Breaker *breaker.Options
	// QueryTimeout bounds a read of the Backend. Default 0 = none: a node answers from memory.
	QueryTimeout time.Duration
	// Memory bounds all that clients of the process can make grow, whatever port they use. An
	// expensive read for whose answer there is no room gets 503. Default nil: no bound.
	Memory *netloop.Memory
	// UpdateTimeout bounds a write, until it is durable. Default 10 s.
	UpdateTimeout time.Duration
	// Logger gets internal errors and the access log. Default slog.Default().
	Logger *slog.Logger
	// AccessLog logs a line for each request. Default false.
	AccessLog bool
	// Observe shows operators single requests. Default nil: none are shown.
	Observe *reqtrace.Requests
	// Memo is the approximate number of subjects whose JSON is cached, with the numbers that
	// rankings show. It helps with backends that return the same *protocol.Subject repeatedly, as a
	// node does. A subject takes about 400 bytes. Default 0 = none.
	Memo int
	// Sample is the data that POST /api/v2/sample loads. Default nil: the endpoint fails.
	Sample Sample

	// Guard knows who may do what. Default nil: nobody is asked for credentials.
	Guard *auth.Guard
	// EndUsers verifies the tokens of end users, and needs Guard. Default nil: none is valid.
	EndUsers *enduser.Authority
	// Browsers says what pages in browsers may do. Default nil: any host and origin passes.
	Browsers *Browsers

	// The other options are for Listen.

	// Loops is a server whose event loops serve the connections too. It must stop after this one.
	// Default nil: loops of their own do.
	Loops *netloop.Server
	// TLS has the certificates for encrypted connections. Default nil: they are not encrypted.
	TLS *certs.Store
	// Insecure allows addresses beyond loopback without a Guard. Default false.
	Insecure bool
	// MaxBody is the maximum length of a body in bytes; a longer one gets 413. Default 1 MiB.
	MaxBody int
	// MaxInput is the maximum length of all requests that are arriving, in bytes; one more that is
	// longer than 32 KiB gets 503. Default 256 MiB.
	MaxInput int
	// MaxHeader is the maximum length of the head of a request in bytes; a longer one gets 431.
	// Default 8 KiB.
	MaxHeader int
	// MaxConnections is the maximum number of connections; further ones get 503. Default 10,000.
	MaxConnections int
	// Ports are the ports that clients of other protocols are told. Default none.
	Ports *sniff.Ports
	// Sockets bounds the file descriptors of connections; further connections wait in the queue of
	// the system. It also bounds MaxConnections. Default: the share of one port in the limit of the
	// process.
	Sockets int
	// MaxConnectionsPerIP is the maximum number of connections from one address. Default
	// MaxConnections.
	MaxConnectionsPerIP int
	// ReadTimeout is the time from the first byte of a request to its last, and from connecting to
	// the first byte. Default 5 s.
	ReadTimeout time.Duration
	// WriteTimeout is the time for a client to take its answer. Default 10 s.
	WriteTimeout time.Duration
	// IdleTimeout is the time for which a connection is kept without a request. Default 60 s.
	IdleTimeout time.Duration
}

// Rates has the rate limit of each group of operations. Default: 100 a second with bursts of 50 for
// the group Default, none for the others.
type Rates struct {
	Default   Rate // health, stats, catalog
	Snapshot  Rate
	Period    Rate
	Recent    Rate
	Selection Rate
	Rows      Rate
	Query     Rate // screens, back-tests, groups, explanations, lists of subjects and values, exports
}

// Rate is the rate limit of a group. The zero value is the default of the group.
type Rate struct {
	PerSecond float64 // requests; NoLimit = any number
	Burst     int     // requests; 0 = as many as PerSecond, at least 1
}

// NoLimit as Rate.PerSecond means no limit.
const NoLimit = -1

// defaultRate is the rate of Rates.Default.
var defaultRate = Rate{PerSecond: 100, Burst: 50}

// Validate returns an error for invalid options. It wraps ErrOptions.
func (o *Options) Validate() error {
	if o.Prefix != "" && (!strings.HasPrefix(o.Prefix, "/") || strings.HasSuffix(o.Prefix, "/")) {
		return fmt.Errorf("httpcompat: %w: Prefix is %q, expected a path that begins with a slash and does not end with one",
			ErrOptions, o.Prefix)
	}
	if o.EndUsers != nil && o.Guard == nil {
		return fmt.Errorf("httpcompat: %w: EndUsers requires Guard, or a client without a token could do everything", ErrOptions)
	}
	for name, n := range map[string]int{
		"MaxBody": o.MaxBody, "MaxInput": o.MaxInput, "MaxHeader": o.MaxHeader, "MaxConnections": o.MaxConnections,
		"MaxConnectionsPerIP": o.MaxConnectionsPerIP, "Memo": o.Memo,
	} {
		if n < 0 {
			return fmt.Errorf("httpcompat: %w: %s is %d, must not be negative", ErrOptions, name, n)
		}
	}
	for name, d := range map[string]time.Duration{
		"QueryTimeout": o.QueryTimeout, "UpdateTimeout": o.UpdateTimeout,
		"ReadTimeout": o.ReadTimeout, "WriteTimeout": o.WriteTimeout, "IdleTimeout": o.IdleTimeout,
	} {
		if d < 0 {
			return fmt.Errorf("httpcompat: %w: %s is %v, must not be negative", ErrOptions, name, d)
		}
	}
	if o.Breaker != nil {
		if err := o.Breaker.Validate(); err != nil {
			return fmt.Errorf("httpcompat: %w: %w", ErrOptions, err)
		}
	}
	return o.Rates.validate()
}

func (r *Rates) validate() error {
	for name, rate := range map[string]Rate{
		"Default": r.Default, "Snapshot": r.Snapshot, "Period": r.Period, "Recent": r.Recent, "Selection": r.Selection,
		"Rows": r.Rows, "Query": r.Query,
	} {
		if rate.PerSecond < 0 && rate.PerSecond != NoLimit || rate.PerSecond != rate.PerSecond || rate.Burst < 0 {
			return fmt.Errorf("httpcompat: %w: Rates.%s is %v per second with burst %d, expected positive numbers or NoLimit",
				ErrOptions, name, rate.PerSecond, rate.Burst)
		}
	}
	return nil
}

// withDefaults returns the options with defaults in place of zeros.
func (o Options) withDefaults() Options {
	setDefault(&o.UpdateTimeout, 10*time.Second)
	setDefault(&o.MaxBody, 1<<20)
	setDefault(&o.MaxInput, 256<<20)
	setDefault(&o.MaxHeader, 8<<10)
	setDefault(&o.MaxConnections, 10_000)
	setDefault(&o.Sockets, sockets.Alone())
	if o.Sockets > 0 {
		o.MaxConnections = min(o.MaxConnections, sockets.Served(o.Sockets))
	}
	setDefault(&o.MaxConnectionsPerIP, o.MaxConnections)
	setDefault(&o.ReadTimeout, 5*time.Second)
	setDefault(&o.WriteTimeout, 10*time.Second)
	setDefault(&o.IdleTimeout, 60*time.Second)
	setDefault(&o.Rates.Default, defaultRate)
	if o.Logger == nil {
		o.Logger = slog.Default()
	}
	return o
}

func setDefault[T comparable](v *T, usual T) {
	var zero T
	if *v == zero {
		*v = usual
	}
}
