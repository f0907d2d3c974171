package wire

import (
	"cmp"
	"fmt"
	"log/slog"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/internal/net/sniff"
	"github.com/kamaitachi/kamaitachi/internal/net/sockets"
	"github.com/kamaitachi/kamaitachi/internal/query/watch"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/sys/maxprocs"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/reqtrace"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Options of a listener. The zero value of all but Listen works.
type Options struct {
	// Who is the word for this program in messages. Default "node".
	Who string
	// Listen is the address, host:port; port 0 is any free one. It may be "" only for Validate,
	// which then does not check it.
	Listen string
	// Guard checks what each client may do. Default nil: no client is asked for credentials.
	Guard *auth.Guard
	// Insecure allows an address beyond loopback without a Guard. Everyone who reaches the port can
	// then read and write everything.
	Insecure bool
	// TLS has the certificates for encrypted connections. Default nil: they are not encrypted.
	TLS *certs.Store
	// Limits bound the resources that clients can use.
	Limits Limits
	// Ports are named in messages to clients of other protocols. Default: none.
	Ports *sniff.Ports
	// Sockets bounds the file descriptors of connections; further connections wait in the system's
	// queue. Limits.MaxConns is lowered to what they allow. Default: what the limit of the process
	// allows one port.
	Sockets int
	// EventLoops is the number of goroutines that serve connections. Default maxprocs.Processors.
	EventLoops int
	// ReadBytes is how many bytes a loop reads from a connection at a time. Default 32 KiB.
	ReadBytes int
	// LoopBudget is the cost that a connection may cause an event loop in one wake-up, in points of
	// the service. Default 0.
	LoopBudget int
	// JSON says that the service takes requests with protocol.FlagJSON. Default false.
	JSON bool
	// Watches serves WATCH and UNWATCH. Default nil: they are unsupported.
	Watches *watch.Hub
	// Observe shows operators single requests. Default nil: none are shown.
	Observe *reqtrace.Requests
	// Logger receives messages for operators; errors of clients are logged as debug. Default
	// slog.Default().
	Logger *slog.Logger
}

// Validate refuses options that cannot work. The error wraps ErrOptions or ErrInsecure.
func (o *Options) Validate() error {
	if o.EventLoops < 0 {
		return fmt.Errorf("%w: EventLoops is %d, must not be negative", ErrOptions, o.EventLoops)
	}
	if err := o.Limits.Validate(); err != nil {
		return err
	}
	if o.Listen == "" {
		return nil
	}
	_, err := Resolve(o.Listen, o.Insecure || o.Guard != nil)
	return err
}

// withDefaults returns the options with the default of each that is not set.
func (o Options) withDefaults() Options {
	o.Who = cmp.Or(o.Who, "node")
	o.EventLoops = cmp.Or(o.EventLoops, maxprocs.Processors)
	o.Limits = o.Limits.withDefaults()
	o.Sockets = cmp.Or(o.Sockets, sockets.Alone())
	if o.Logger == nil {
		o.Logger = slog.Default()
	}
	return o
}

// Limits bound the clients of the native protocol. A zero field has its default; a negative time
// means no limit.
type Limits struct {
	MaxRequest       int           // bytes of a request frame; default 1 MiB
	MaxReply         int           // bytes of a reply frame; a larger reply becomes CodeTooLarge. Default 64 MiB
	MaxConns         int           // connections; default 10,000, lowered to what the file descriptors allow
	MaxInFlight      int           // unanswered requests of a connection on workers; default 1,024
	MaxInFlightTotal int           // unanswered requests of all connections on workers; default 16,384
	MaxInFlightBytes int           // bytes of those requests; default 256 MiB
	MaxQueuedBytes   int           // bytes of unread replies at which a connection is closed; default 128 MiB
	MaxQueuedTotal   int           // bytes of unread replies of all connections; default 1 GiB
	MaxPrepared      int           // prepared queries of a connection; default 256
	MaxPreparedBytes int           // bytes of those queries; default 4 MiB
	MaxPreparedTotal int           // bytes of the prepared queries of all connections; default 256 MiB
	HelloTimeout     time.Duration // from connecting to the end of HELLO; default 5 s
	FrameTimeout     time.Duration // from the first byte of a frame to its last; default 10 s
	IdleTimeout      time.Duration // without any request; default 10 min
	MaxWait          time.Duration // of a waiting request without a deadline; default 30 s
	MaxQueueAge      time.Duration // for a worker; a request that would wait longer is refused. Default 0: no bound
	KeepAlive        time.Duration // without any packet, before TCP probes the peer; default 1 min

	MaxWatches      int           // watches of a connection; default 1,024
	MaxWatchesTotal int           // watches of all connections, those over HTTP included; default 65,536
	MaxWatchBytes   int           // bytes of the watched queries and their pages; default 256 MiB
	WatchInterval   time.Duration // a watched query is evaluated at most once in each; default 50 ms
	WatchHeartbeat  time.Duration // between two events of a watch, at most; default 5 s. It must not be negative

	// Memory bounds all that clients of the process can make grow, whatever port they use. Default
	// nil: only the limits above do.
	Memory *netloop.Memory
}

const (
	defaultMaxConns         = 10_000
	defaultMaxInFlight      = 1_024
	defaultMaxInFlightTotal = 16_384
	defaultMaxInFlightBytes = 256 << 20
	defaultMaxQueuedBytes   = 128 << 20
	defaultMaxQueuedTotal   = 1 << 30
	defaultMaxPrepared      = 256
	defaultMaxPreparedBytes = 4 << 20
	defaultMaxPreparedTotal = 256 << 20
	defaultHelloTimeout     = 5 * time.Second
	defaultFrameTimeout     = 10 * time.Second
	defaultIdleTimeout      = 10 * time.Minute
	defaultMaxWait          = 30 * time.Second
	defaultKeepAlive        = time.Minute
	defaultMaxWatches       = 1_024
	defaultMaxWatchesTotal  = 65_536
	defaultMaxWatchBytes    = 256 << 20
	defaultWatchInterval    = 50 * time.Millisecond
	defaultWatchHeartbeat   = 5 * time.Second
)

// Within returns the limits, lowered so far that clients can make a program grow by about so many
// bytes: half of them for unread replies, an eighth each for requests and prepared queries, and the
// rest for what computes them.
func (l Limits) Within(bytes int64) Limits {
	l = l.withDefaults()
	part := func(value *int, share, least int64) {
		*value = int(min(int64(*value), max(bytes/share, least)))
	}
	part(&l.MaxQueuedTotal, 2, 4*protocol.MaxHelloFrame)
	l.MaxQueuedBytes = min(l.MaxQueuedBytes, l.MaxQueuedTotal)
	l.MaxReply = min(l.MaxReply, l.MaxQueuedBytes/2)
	part(&l.MaxInFlightBytes, 8, int64(l.MaxRequest))
	part(&l.MaxPreparedTotal, 8, 1<<20)
	l.MaxPreparedBytes = min(l.MaxPreparedBytes, l.MaxPreparedTotal)
	return l
}

// Validate refuses limits that cannot work or contradict each other. The error wraps ErrOptions.
func (l Limits) Validate() error {
	for _, f := range l.sizes() {
		if *f.value < 0 {
			return fmt.Errorf("%w: %s is %d, must not be negative", ErrOptions, f.name, *f.value)
		}
	}
	l = l.withDefaults()
	switch {
	case l.WatchHeartbeat < 0:
		return fmt.Errorf("%w: WatchHeartbeat is %v, must not be negative", ErrOptions, l.WatchHeartbeat)
	case l.MaxRequest < protocol.MaxHelloFrame:
		return fmt.Errorf("%w: MaxRequest is %d, must be at least %d for HELLO", ErrOptions, l.MaxRequest, protocol.MaxHelloFrame)
	case l.MaxReply < protocol.MaxHelloFrame:
		return fmt.Errorf("%w: MaxReply is %d, must be at least %d", ErrOptions, l.MaxReply, protocol.MaxHelloFrame)
	case l.MaxReply > l.MaxQueuedBytes/2:
		return fmt.Errorf("%w: MaxReply is %d, must be at most half of MaxQueuedBytes (%d), so that a response can be sent while "+
			"another waits", ErrOptions, l.MaxReply, l.MaxQueuedBytes)
	case l.MaxQueuedBytes > l.MaxQueuedTotal:
		return fmt.Errorf("%w: MaxQueuedBytes is %d, must be at most MaxQueuedTotal (%d)", ErrOptions, l.MaxQueuedBytes, l.MaxQueuedTotal)
	case l.MaxPreparedBytes > l.MaxPreparedTotal:
		return fmt.Errorf("%w: MaxPreparedBytes is %d, must be at most MaxPreparedTotal (%d)", ErrOptions, l.MaxPreparedBytes, l.MaxPreparedTotal)
	case l.MaxInFlight > l.MaxInFlightTotal:
		return fmt.Errorf("%w: MaxInFlight is %d, must be at most MaxInFlightTotal (%d)", ErrOptions, l.MaxInFlight, l.MaxInFlightTotal)
	case l.MaxRequest > l.MaxInFlightBytes:
		return fmt.Errorf("%w: MaxRequest is %d, must be at most MaxInFlightBytes (%d)", ErrOptions, l.MaxRequest, l.MaxInFlightBytes)
	}
	return nil
}

// size is one of the limits that are numbers.
type size struct {
	name     string
	value    *int
	standard int
}

func (l *Limits) sizes() []size {
	return []size{
		{"MaxRequest", &l.MaxRequest, protocol.DefaultMaxRequest},
		{"MaxReply", &l.MaxReply, protocol.DefaultMaxReply},
		{"MaxConns", &l.MaxConns, defaultMaxConns},
		{"MaxInFlight", &l.MaxInFlight, defaultMaxInFlight},
		{"MaxInFlightTotal", &l.MaxInFlightTotal, defaultMaxInFlightTotal},
		{"MaxInFlightBytes", &l.MaxInFlightBytes, defaultMaxInFlightBytes},
		{"MaxQueuedBytes", &l.MaxQueuedBytes, defaultMaxQueuedBytes},
		{"MaxQueuedTotal", &l.MaxQueuedTotal, defaultMaxQueuedTotal},
		{"MaxPrepared", &l.MaxPrepared, defaultMaxPrepared},
		{"MaxPreparedBytes", &l.MaxPreparedBytes, defaultMaxPreparedBytes},
		{"MaxPreparedTotal", &l.MaxPreparedTotal, defaultMaxPreparedTotal},
		{"MaxWatches", &l.MaxWatches, defaultMaxWatches},
		{"MaxWatchesTotal", &l.MaxWatchesTotal, defaultMaxWatchesTotal},
		{"MaxWatchBytes", &l.MaxWatchBytes, defaultMaxWatchBytes},
	}
}

func (l Limits) withDefaults() Limits {
	for _, f := range l.sizes() {
		if *f.value == 0 {
			*f.value = f.standard
		}
	}
	for _, f := range []struct {
		value    *time.Duration
		standard time.Duration
	}{
		{&l.HelloTimeout, defaultHelloTimeout},
		{&l.FrameTimeout, defaultFrameTimeout},
		{&l.IdleTimeout, defaultIdleTimeout},
		{&l.MaxWait, defaultMaxWait},
		{&l.KeepAlive, defaultKeepAlive},
		{&l.WatchInterval, defaultWatchInterval},
		{&l.WatchHeartbeat, defaultWatchHeartbeat},
	} {
		if *f.value == 0 {
			*f.value = f.standard
		}
	}
	return l
}

// engine returns the limits that netloop enforces.
func (l *Limits) engine() netloop.Limits {
	return netloop.Limits{
		MaxConns: l.MaxConns, MaxInFlight: l.MaxInFlight, MaxInFlightTotal: l.MaxInFlightTotal, MaxInFlightBytes: l.MaxInFlightBytes,
		MaxInputBytes: l.MaxInFlightBytes, MaxQueuedBytes: l.MaxQueuedBytes, MaxQueuedTotal: l.MaxQueuedTotal, HelloTimeout: l.HelloTimeout,
		FrameTimeout: l.FrameTimeout, IdleTimeout: l.IdleTimeout, KeepAlive: l.KeepAlive, Memory: l.Memory,
	}
}
