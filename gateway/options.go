package gateway

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/net/sniff"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/reqtrace"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/traceparent"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ErrOptions is wrapped by the errors of Options.Validate.
var ErrOptions = errors.New("gateway options")

// Options of a gateway. The zero value works: before one node at transport.DefaultAddress.
type Options struct {
	// Client says which nodes there are and how they are spoken to. Its Timeouts.Request is for
	// requests without a deadline of their own. Its Logger is this one unless set, and its
	// Pool.MaxBackoff 500 ms.
	Client transport.Options
	// WaitsFor says what names the nodes, for requests that come before it has. Default: the
	// addresses of Client.
	WaitsFor string
	// ProbeEvery is the time between two looks at whether a node answers. Default 1 s.
	ProbeEvery time.Duration
	// ProbeTimeout bounds such a look, and asking one node for its figures. Default 2 s.
	ProbeTimeout time.Duration
	// Listen is the address of the native protocol, host:port; port 0 is any free one. Default: no
	// listener.
	Listen string
	// Guard knows which clients may do what. Default nil: nobody is asked for credentials.
	Guard *auth.Guard
	// TLS has the certificates for clients of the native protocol. Default nil: their connections
	// are not encrypted. Those to nodes are if Client.TLS is set.
	TLS *certs.Store
	// Insecure lets Listen be beyond loopback without a Guard.
	Insecure bool
	// Limits bound what clients of the native protocol can take.
	Limits wire.Limits
	// Ports are told to clients that speak another protocol than that of the port. Default: none is
	// known.
	Ports *sniff.Ports
	// Sockets bounds the file descriptors of those connections; further ones wait in the system's
	// queue. Default: what the limit of the process allows one port.
	Sockets int
	// EventLoops is how many goroutines serve their connections. Default maxprocs.Processors.
	EventLoops int
	// Observe shows operators single requests. Default nil: none are shown.
	Observe *reqtrace.Requests
	// Logger is told what operators should know. Default slog.Default().
	Logger *slog.Logger
}

// Validate refuses options that cannot work. The error wraps ErrOptions.
func (o *Options) Validate() error {
	if o.ProbeEvery < 0 || o.ProbeTimeout < 0 {
		return fmt.Errorf("%w: ProbeEvery (%v) and ProbeTimeout (%v) must not be negative", ErrOptions, o.ProbeEvery, o.ProbeTimeout)
	}
	if err := o.Client.Validate(); err != nil {
		return fmt.Errorf("%w: Client: %w", ErrOptions, err)
	}
	w := o.wire()
	if err := w.Validate(); err != nil {
		return fmt.Errorf("%w: %w", ErrOptions, err)
	}
	return nil
}

// withDefaults returns the options with the default of each that is not set.
func (o Options) withDefaults() Options {
	setDefault(&o.ProbeEvery, time.Second)
	setDefault(&o.ProbeTimeout, 2*time.Second)
	setDefault(&o.Client.Name, "gateway")
	setDefault(&o.Client.Pool.MaxBackoff, 500*time.Millisecond)
	setDefault(&o.Client.MaxQueueAge, o.Limits.MaxQueueAge)
	o.Client.PassOverload = true
	o.Client.Trace = PassTrace
	if len(o.Client.Addresses) == 0 && o.Client.Discovery == nil {
		o.Client.Addresses = []string{transport.DefaultAddress}
	}
	if o.WaitsFor == "" && o.Client.Discovery == nil {
		o.WaitsFor = strings.Join(o.Client.Addresses, ", ")
	}
	setDefault(&o.WaitsFor, "discovery to list nodes")
	if o.Logger == nil {
		o.Logger = slog.Default()
	}
	if o.Client.Logger == nil {
		o.Client.Logger = o.Logger
	}
	return o
}

// PassTrace has a transport.Client pass the trace context of its callers on to nodes.
func PassTrace(ctx context.Context, _ protocol.Op) (trace string, ended func(transport.RequestStats)) {
	return traceparent.Of(ctx), nil
}

// readBytes is how many bytes a loop reads at a time. All that a node has answered is then handed
// over before the first client is written to, and woken. With 32 KiB, which are five JSON answers,
// these take 1.08 times the CPU time; 256 KiB gain nothing more.
const readBytes = 128 << 10

// wire returns the options of the listener.
func (o *Options) wire() wire.Options {
	return wire.Options{
		Who: "gateway", Listen: o.Listen, Guard: o.Guard, TLS: o.TLS, Insecure: o.Insecure, Limits: o.Limits, EventLoops: o.EventLoops,
		ReadBytes: readBytes, Sockets: o.Sockets, Ports: o.Ports, Observe: o.Observe, Logger: o.Logger,
	}
}

func setDefault[T comparable](option *T, value T) {
	var zero T
	if *option == zero {
		*option = value
	}
}
