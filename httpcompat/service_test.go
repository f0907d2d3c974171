package httpcompat

import (
	"context"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/internal/net/sockets"
)

// loopback is any free port of 127.0.0.1.
var loopback = sockets.Address{TCPAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}}

// startService runs a Server in which service answers on the event loops, and fallback in fasthttp.
// Its Shutdown at the end of the test must leave no connection.
func startService(tb testing.TB, o Options, service loopService, fallback func(*Handler, *fasthttp.RequestCtx)) *Server {
	tb.Helper()
	h, err := NewHandler(newModelBackend(), o)
	if err != nil {
		tb.Fatal(err)
	}
	s := newServer(h, service)
	s.serving.http.Handler = func(c *fasthttp.RequestCtx) {
		fallback(h, c)
	}
	if err := s.loops.Start(loopback); err != nil {
		tb.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() { _ = s.Serve() }) // it fails if a test shuts only the loops down
	tb.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		if err := s.Shutdown(ctx); err != nil {
			tb.Error(err)
		}
		running.Wait()
		if n := s.Connections(); n != 0 {
			tb.Errorf("%d connections are open after the shutdown", n)
		}
	})
	return s
}
