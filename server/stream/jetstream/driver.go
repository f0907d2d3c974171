// Package jetstream stores the log of a cluster in a stream of NATS JetStream.
//
// It uses no consumers, whose state can stall after an election: records are fetched by sequence.
// A node learns of new ones from a notification that their appender publishes, and by polling.
package jetstream

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	js "github.com/nats-io/nats.go/jetstream"

	"github.com/kamaitachi/kamaitachi/internal/base/notifier"
	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/server/stream"
)

// Options of a Driver. Servers and Stream are required.
type Options struct {
	// Servers are URLs such as nats://host:4222. Servers that they announce are used too.
	Servers []string
	// Stream is the name of the stream.
	Stream string
	// Replicas of a new stream. Default 3.
	Replicas int
	// AllowUnsafe tolerates settings that suit only a trial, such as a single replica.
	AllowUnsafe bool
	// Timeout is how long Append retries. A single request gets half of it. Default 5 s.
	Timeout time.Duration
	// TLS requires encryption. Default nil: it is used if the URL or the server asks for it.
	TLS *tls.Config
	// User and Password, or CredentialsFile, identify the node. Default: it is anonymous.
	User, Password, CredentialsFile string
	// Logger gets errors that the servers report outside of requests. Default slog.Default().
	Logger *slog.Logger
	// Token identifies the node, instead of User or CredentialsFile.
	Token string
	// Domain is the JetStream domain of the stream. Default: that of the connected server.
	Domain string
	// MaxBytes limits the size of a new stream and, through Resize, of an existing one. A record
	// may take half of it. Default 0: a new stream has no limit, and an existing one keeps its own.
	MaxBytes int64
}

// Driver implements stream.Driver.
type Driver struct {
	o       Options
	lines   *throttle.Log
	dialing sync.Mutex
	changed notifier.Notifier // of view

	mu   sync.Mutex
	view view
}

var _ stream.Driver = (*Driver)(nil)

// view is the connection, and what the driver has learned through it.
type view struct {
	api       js.JetStream // nil before the first connection
	stream    js.Stream    // as last described on this connection; nil = not yet
	listening bool         // this connection is subscribed to the notifications
	closed    bool
	session   context.Context // ends with the next disconnect
	end       context.CancelFunc

	subject string // of the stream when it was first seen
	leader  string
	known   uint64 // the newest sequence that a leader has reported as stored
	epoch   uint64 // counts reconnects and changes of the leader
	risks   string
	cause   error // the latest error outside of a request, until the next success

	warnings string
	space    space
	resizeTo int64 // Options.MaxBytes, until Resize succeeds
}

// Open returns a driver. It connects when it is first used, and reconnects by itself.
func Open(o Options) (*Driver, error) {
	switch {
	case len(o.Servers) == 0:
		return nil, errors.New("jetstream: Servers is empty")
	case o.Stream == "" || strings.ContainsAny(o.Stream, " \t\r\n.*>/\\"):
		return nil, fmt.Errorf("jetstream: %q is not a valid name of a stream", o.Stream)
	case strings.ContainsAny(o.Domain, " \t\r\n.*>"):
		return nil, fmt.Errorf("jetstream: %q is not a valid name of a domain", o.Domain)
	case o.MaxBytes < 0:
		return nil, fmt.Errorf("jetstream: MaxBytes (%d) must not be negative", o.MaxBytes)
	case o.Replicas < 0 || o.Timeout < 0:
		return nil, fmt.Errorf("jetstream: Replicas (%d) and Timeout (%v) must not be negative", o.Replicas, o.Timeout)
	}
	o.Replicas, o.Timeout = cmp.Or(o.Replicas, safeReplicas), cmp.Or(o.Timeout, 5*time.Second)
	d := &Driver{o: o, lines: throttle.New(cmp.Or(o.Logger, slog.Default())), view: view{resizeTo: o.MaxBytes}}
	d.view.session, d.view.end = context.WithCancel(context.Background())
	return d, nil
}

func (d *Driver) current() view {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.view
}

func (d *Driver) update(change func(*view)) {
	d.mu.Lock()
	change(&d.view)
	d.mu.Unlock()
	d.changed.Notify()
}

// requestTimeout leaves Append the time for a second attempt.
func (d *Driver) requestTimeout() time.Duration { return d.o.Timeout / 2 }

// request returns the context of one request. It ends at a disconnect, after which the client would
// still wait for the response.
func (d *Driver) request(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(ctx, d.requestTimeout())
	stop := context.AfterFunc(d.current().session, cancel)
	return ctx, func() {
		stop()
		cancel()
	}
}

func (d *Driver) disconnected(_ *nats.Conn, cause error) {
	d.update(func(v *view) {
		v.end()
		v.session, v.end = context.WithCancel(context.Background())
		v.cause = cause
	})
}

var (
	errClosed       = errors.New("the driver is closed")
	errDisconnected = errors.New("no NATS server is connected")
)

// connect returns the API of a live connection. After an error, nothing was sent.
func (d *Driver) connect() (js.JetStream, error) {
	d.dialing.Lock()
	defer d.dialing.Unlock()
	switch v := d.current(); {
	case v.closed:
		return nil, errClosed
	case v.api == nil || v.api.Conn().IsClosed(): // the client gives up after some errors of a server
	case v.api.Conn().IsConnected():
		return v.api, nil
	default:
		return nil, d.explain(errDisconnected)
	}
	conn, err := nats.Connect(strings.Join(d.o.Servers, ","), d.connectOptions()...)
	if err != nil {
		if denied(err) {
			err = fmt.Errorf("%w: %w; check the credentials and certificates in [jetstream]", stream.ErrAccess, err)
		}
		return nil, fmt.Errorf("connect to NATS: %w", err)
	}
	api, err := d.newAPI(conn)
	if err != nil {
		conn.Close()
		return nil, err
	}
	d.update(func(v *view) { v.api, v.stream, v.listening, v.epoch = api, nil, false, v.epoch+1 })
	return api, nil
}

func (d *Driver) newAPI(conn *nats.Conn) (js.JetStream, error) {
	if d.o.Domain != "" {
		return js.NewWithDomain(conn, d.o.Domain)
	}
	return js.New(conn)
}

func (d *Driver) connectOptions() []nats.Option {
	note := func(_ *nats.Conn, err error) { d.update(func(v *view) { v.cause = err }) }
	options := []nats.Option{
		nats.Name("kamaitachi"), nats.Timeout(d.requestTimeout()), nats.FlusherTimeout(d.o.Timeout),
		nats.PingInterval(max(d.requestTimeout(), time.Second)), nats.MaxPingsOutstanding(2),
		nats.MaxReconnects(-1), nats.ReconnectWait(200 * time.Millisecond), nats.IgnoreAuthErrorAbort(),
		// A record must not wait for a reconnect after its writers were told the outcome.
		nats.ReconnectBufSize(-1),
		nats.DisconnectErrHandler(d.disconnected), nats.ReconnectErrHandler(note),
		nats.ReconnectHandler(func(*nats.Conn) { d.update(func(v *view) { v.epoch++ }) }),
		nats.ErrorHandler(func(conn *nats.Conn, _ *nats.Subscription, err error) {
			note(conn, err)
			d.lines.Warn("server", "NATS reports an error", "error", err)
		}),
	}
	if d.o.TLS != nil {
		options = append(options, nats.Secure(d.o.TLS))
	}
	if d.o.User != "" {
		options = append(options, nats.UserInfo(d.o.User, d.o.Password))
	}
	if d.o.Token != "" {
		options = append(options, nats.Token(d.o.Token))
	}
	if d.o.CredentialsFile != "" {
		options = append(options, nats.UserCredentials(d.o.CredentialsFile))
	}
	return options
}

// denied reports whether a connection failed because of credentials or certificates.
func denied(err error) bool {
	for _, target := range []error{nats.ErrAuthorization, nats.ErrAuthExpired, nats.ErrAuthRevoked, nats.ErrSecureConnWanted,
		fs.ErrNotExist} {
		if errors.Is(err, target) {
			return true
		}
	}
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	alert, ok := errors.AsType[*net.OpError](err)
	return untrusted || ok && alert.Op == "remote error" // how crypto/tls reports an alert of the server
}

// explain adds the latest error of the connection: a request without permission merely times out.
func (d *Driver) explain(err error) error {
	if cause := d.current().cause; cause != nil {
		return fmt.Errorf("%w (after: %w)", err, cause)
	}
	return err
}

// Info implements stream.Driver.
func (d *Driver) Info() stream.Info {
	v := d.current()
	return stream.Info{Service: "jetstream", Name: d.o.Stream, Risks: v.risks, Warnings: v.warnings, Space: v.space.describe(v.resizeTo)}
}

// Close implements stream.Driver.
func (d *Driver) Close() error {
	d.dialing.Lock()
	defer d.dialing.Unlock()
	d.update(func(v *view) { v.closed, v.epoch = true, v.epoch+1 })
	if api := d.current().api; api != nil {
		api.Conn().Close()
	}
	return nil
}
