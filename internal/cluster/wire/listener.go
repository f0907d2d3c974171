package wire

import (
	"context"
	"log/slog"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
)

// Listener serves the native protocol. It has the methods of netloop.Server, and those by which a
// Service answers.
type Listener struct {
	*netloop.Server
	service Service
	bundler Bundler // the service; nil = it takes no bundles
	o       Options
	limits  Limits
	log     *slog.Logger
	lines   *throttle.Log // for events that many clients can cause
	shared  Counters      // counts what loops do not
	guard   *auth.Guard   // nil = no client is asked for credentials

	verifying sync.WaitGroup // goroutines that verify a password
	watches   watches
	panels    panels

	mu    sync.Mutex
	loops []*Loop
}

// batch says when requests of several connections are answered together. With fewer than Few
// requests the extra wake-up costs more than a batch saves, and a longer request gains nothing from
// one.
var batch = netloop.Batch{Items: 64, Bytes: 64 << 10, Request: 4 << 10, Few: 3, Pause: 64}

// New returns a listener that does not run yet. The options must be valid.
func New(s Service, o Options) *Listener {
	o = o.withDefaults()
	l := &Listener{service: s, o: o, limits: o.Limits, log: o.Logger, lines: throttle.New(o.Logger), guard: o.Guard}
	l.bundler, _ = s.(Bundler)
	l.Server = netloop.New(serves{l}, netloop.Options{
		EventLoops: o.EventLoops, ReadBytes: o.ReadBytes, MaxSockets: o.Sockets, TLS: o.TLS.Server(),
		Batch: batch, Limits: o.Limits.engine(), Logger: o.Logger,
	})
	l.limits.MaxConns = l.Server.Limits().MaxConns
	if l.guard != nil {
		l.guard.OnChange(l.revoke)
	}
	return l
}

// Start begins to listen, and returns once requests are answered. The listener cannot be used after
// an error.
func (l *Listener) Start() error {
	addr, err := Resolve(l.o.Listen, l.o.Insecure || l.guard != nil)
	if err != nil {
		return err
	}
	l.service.Start()
	if err := l.Server.Start(addr); err != nil {
		l.stopService()
		return err
	}
	l.log.Info("listening", "address", l.Addr().String(), "max_connections", l.limits.MaxConns)
	return nil
}

// Shutdown ends all watches, drains the listener and stops it. It answers all requests that were
// read and writes the replies, unless ctx ends first; then it returns the error of ctx.
func (l *Listener) Shutdown(ctx context.Context) error {
	l.watches.stop()
	err := l.Server.Shutdown(ctx, func() uint64 {
		t := l.Totals()
		return t.Sum()
	})
	l.stopService()
	return err
}

// stopService cancels waiting requests, and returns when all requests have ended. The caller must
// make sure that no loop runs.
func (l *Listener) stopService() {
	l.Release()
	l.verifying.Wait()
	l.panels.running.Wait()
	l.service.Stop()
}

// Limits returns the limits, lowered to what the machine allows.
func (l *Listener) Limits() *Limits { return &l.limits }

// Shared returns the counters of everything but loops.
func (l *Listener) Shared() *Counters { return &l.shared }

// Serving reports whether new requests are answered.
func (l *Listener) Serving() bool {
	select {
	case <-l.Done():
		return false
	default:
		return !l.Draining()
	}
}

// Totals returns the sum of all counters.
func (l *Listener) Totals() Totals {
	var t Totals
	for _, c := range l.counters() {
		t.add(c)
	}
	return t
}

// counters returns those of all loops, and the shared ones.
func (l *Listener) counters() []*Counters {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := []*Counters{&l.shared}
	for _, lo := range l.loops {
		all = append(all, &lo.counters)
	}
	return all
}

// serves implements netloop.Protocol for a listener.
type serves struct{ l *Listener }

// NewCodec implements netloop.Protocol.
func (s serves) NewCodec(on *netloop.Loop) netloop.Codec {
	l := s.l
	lo := &Loop{Loop: on, listener: l, state: l.service.NewLoop()}
	lo.counters.loop = lo
	l.mu.Lock()
	defer l.mu.Unlock()
	l.loops = append(l.loops, lo)
	return lo
}

// Opened implements netloop.Protocol.
func (s serves) Opened(c *Conn) any { return s.l.service.Opened(c) }

// Closed implements netloop.Protocol.
func (s serves) Closed(c *Conn) { s.l.service.Closed(c) }
