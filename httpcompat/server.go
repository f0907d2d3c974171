package httpcompat

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/http1"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/internal/net/sockets"
)

// Server is a Handler with a listener and all limits. Event loops answer plain requests
// (package http1), fasthttp all others.
type Server struct {
	handler  *Handler
	loops    *http1.Server
	serving  *serving           // of those connections
	listener *listener          // of the connections of fasthttp
	cancel   context.CancelFunc // of the handler's base context
}

// Listen returns a server that listens at an address, "127.0.0.1:8080". Port 0 is any free one;
// "localhost:8080" is 127.0.0.1 and ::1. Serve must follow.
//
// It returns ErrInsecure for an address beyond loopback without Options.Insecure, and ErrInUse for
// a port in use.
func Listen(address string, b Backend, o Options) (*Server, error) {
	h, err := NewHandler(b, o)
	if err != nil {
		return nil, err
	}
	tcp, err := checkAddress(address, o.Insecure || o.Guard != nil)
	if err != nil {
		return nil, err
	}
	s := newServer(h, h)
	err = s.loops.Start(tcp)
	if errors.Is(err, netloop.ErrBusy) {
		return nil, fmt.Errorf("httpcompat: listen on %q: %w: %w", address, ErrInUse, err)
	}
	if err != nil {
		return nil, fmt.Errorf("httpcompat: listen on %q: %w", address, err)
	}
	return s, nil
}

// newServer returns a server that does not listen yet, whose event loops pass requests to service.
func newServer(h *Handler, service loopService) *Server {
	s := &Server{handler: h}
	h.base, s.cancel = context.WithCancel(h.base)
	s.loops = newLoopServer(service, &h.options)
	h.memory.crowded = s.loops.Crowded
	s.listener = newListener(s.loops.Fallback(), &h.options)
	s.serving = newServing(newHTTP(h, s), s.listener, h.lines)
	return s
}

// loopService makes the request handler of each event loop.
type loopService interface{ newLoop(on any) http1.Loop }

// newLoopServer returns event loops that are not started.
func newLoopServer(s loopService, o *Options) *http1.Server {
	loops := netloop.Options{
		Host: o.Loops, MaxSockets: o.Sockets, TLS: o.TLS.Server(), Logger: o.Logger,
		Limits: netloop.Limits{
			MaxConns: o.MaxConnections, MaxConnsPerPeer: o.MaxConnectionsPerIP, MaxInputBytes: o.MaxInput, Memory: o.Memory,
			HelloTimeout: o.ReadTimeout,
			FrameTimeout: o.ReadTimeout, IdleTimeout: o.IdleTimeout, WriteTimeout: o.WriteTimeout,
		},
	}
	return http1.NewServer(s.newLoop, http1.Options{
		Net: loops, MaxHeader: o.MaxHeader, Ports: o.Ports, Streamed: streamed,
	})
}

// checkAddress returns the address to listen on, or ErrInsecure.
func checkAddress(address string, insecure bool) (tcp sockets.Address, err error) {
	tcp, err = sockets.Resolve(address)
	if err != nil {
		return tcp, fmt.Errorf("httpcompat: listen on %q: %w", address, err)
	}
	if !tcp.IP.IsLoopback() && !insecure {
		return tcp, fmt.Errorf("httpcompat: listen on %q: %w: authentication is off; bind to 127.0.0.1, set users_file in [auth], or "+
			"set insecure on a trusted network", address, ErrInsecure)
	}
	return tcp, nil
}

// writeBuffer is the write buffer of a connection, in bytes. An answer that fits takes one system
// call; with fasthttp's 4 KiB a ranking of 20 rows (6 KB) took two, a third of the cost of the
// answer.
const writeBuffer = 16 << 10

// newHTTP returns fasthttp's server with all limits.
func newHTTP(h *Handler, s *Server) *fasthttp.Server {
	o := &h.options
	return &fasthttp.Server{
		Handler:                      h.Serve,
		ErrorHandler:                 s.unreadable,
		Logger:                       faults{o.Logger},
		Concurrency:                  o.MaxConnections, // the event loops count those of an address
		MaxRequestBodySize:           o.MaxBody,
		ReadBufferSize:               o.MaxHeader,
		WriteBufferSize:              writeBuffer,
		ReadTimeout:                  o.ReadTimeout,
		WriteTimeout:                 o.WriteTimeout,
		IdleTimeout:                  o.IdleTimeout,
		LazyRequestTime:              true,
		DisablePreParseMultipartForm: true,
		SecureErrorLogMessage:        true,
		NoDefaultServerHeader:        true,
		CloseOnShutdown:              true,
	}
}

// Addr returns the address on which the server listens.
func (s *Server) Addr() net.Addr { return s.loops.Addr() }

// Connections returns the number of open connections, those of fasthttp included.
func (s *Server) Connections() int { return s.loops.Stats().Conns }

// Handler returns the handler, which other servers may use too.
func (s *Server) Handler() *Handler { return s.handler }

// Serve answers until Shutdown, and then returns nil.
func (s *Server) Serve() error {
	go func() {
		<-s.loops.Done()
		s.listener.Close() // its error is nil
	}()
	err := s.serving.run()
	switch {
	case s.handler.draining.Load():
		return nil
	case err == nil || errors.Is(err, net.ErrClosed):
		err = errors.New("no more connections can be accepted") // the log says why
	}
	return fmt.Errorf("httpcompat: serve on %v: %w", s.Addr(), err)
}

// Shutdown refuses new connections, waits for the requests in progress, and closes all connections.
// If ctx ends first, Shutdown cancels the contexts of the remaining requests, closes their
// connections and returns the error of ctx.
func (s *Server) Shutdown(ctx context.Context) error {
	s.handler.draining.Store(true)
	s.handler.endStreams()
	err := s.loops.Shutdown(ctx, func() uint64 { return 0 })
	s.loops.Release()
	s.listener.Close() // its error is nil
	if also := s.serving.shutdown(ctx); err == nil {
		err = also
	}
	s.cancel()
	if err != nil {
		s.listener.closeAll()
		return fmt.Errorf("httpcompat: shut down %v: %w", s.Addr(), err)
	}
	return nil
}

// unreadable answers a request that could not be read: a long body, a slow client, or bytes that
// are not HTTP.
func (s *Server) unreadable(c *fasthttp.RequestCtx, err error) {
	defer func() {
		if p := recover(); p != nil {
			s.handler.lines.Panic("http rejection", p)
			c.SetConnectionClose()
		}
	}()
	code, message := fasthttp.StatusBadRequest, "malformed HTTP request"
	var small *fasthttp.ErrSmallBuffer
	var network net.Error
	var limit *netloop.LimitError
	switch {
	case errors.As(err, &limit):
		code, message = fasthttp.StatusServiceUnavailable, limit.Error()+"; try again later"
	case errors.Is(err, fasthttp.ErrBodyTooLarge):
		code, message = fasthttp.StatusRequestEntityTooLarge,
			fmt.Sprintf("the body is longer than %d bytes; split the request", s.handler.options.MaxBody)
	case errors.As(err, &small):
		code, message = fasthttp.StatusRequestHeaderFieldsTooLarge,
			fmt.Sprintf("the header is longer than %d bytes", s.handler.options.MaxHeader)
	case errors.As(err, &network) && network.Timeout():
		code, message = fasthttp.StatusRequestTimeout,
			fmt.Sprintf("the request did not arrive within %v", s.handler.options.ReadTimeout)
	}
	s.listener.linger(c)
	s.handler.refuse(c, code, message)
	s.handler.options.Logger.Debug("cannot read a request", slog.String("client", c.RemoteAddr().String()), slog.Any("error", err))
}

// refuse responds to a request that did not reach Serve. fasthttp clears most requests that it
// cannot read. Such a request has no path and no origin, so it gets envelope B without CORS
// headers.
func (h *Handler) refuse(c *fasthttp.RequestCtx, code int, message string) {
	t := h.begin(c, nil)
	defer t.finish()
	defer t.x.rescue()
	t.x.writer.writeError(h.sites.envelopeOf(c.URI().PathOriginal()), code, message)
}

// faults logs the messages of fasthttp, which are about clients: reset connections and broken
// requests.
type faults struct{ logger *slog.Logger }

func (f faults) Printf(format string, args ...any) {
	if f.logger.Enabled(context.Background(), slog.LevelDebug) {
		f.logger.Debug(fmt.Sprintf(format, args...))
	}
}

// acceptable refuses a request that fasthttp has read although its head is not strict, or expects
// what is not known, and reports whether it is to be answered.
func (h *Handler) acceptable(c *fasthttp.RequestCtx) bool {
	err := http1.CheckHead(c.Request.Header.RawHeaders())
	if err == nil {
		return true
	}
	code := fasthttp.StatusBadRequest
	if errors.Is(err, http1.ErrExpectation) {
		code = fasthttp.StatusExpectationFailed
	}
	h.refuse(c, code, err.Error())
	c.SetConnectionClose()
	return false
}
