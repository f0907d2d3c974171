package daemon

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/pprof"
	"time"

	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/net/sockets"
)

// Admin serves profiles (net/http/pprof) at a port of its own.
type Admin struct {
	Addr string // host:port

	http *http.Server
}

// listenAdmin listens at addr and serves in the background until Shutdown.
func listenAdmin(addr string, p *Ports, b *httpcompat.Browsers, log *slog.Logger) (*Admin, error) {
	l, err := sockets.Open(net.ListenConfig{}, addr, log)
	if err != nil {
		return nil, fmt.Errorf("admin_port: listen on %s: %w", addr, err)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("/debug/pprof/", pprof.Index)
	mux.HandleFunc("/debug/pprof/cmdline", pprof.Cmdline)
	mux.HandleFunc("/debug/pprof/profile", pprof.Profile)
	mux.Handle("/debug/pprof/mutex", new(mutexProfiles))
	mux.HandleFunc("/debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("/debug/pprof/trace", pprof.Trace)
	a := &Admin{Addr: l.Addr().String(), http: &http.Server{Handler: guarded(mux, p.Guard, b), ReadHeaderTimeout: 5 * time.Second, ConnContext: withAddr}}
	l = sockets.Wrap(l, sockets.NewSlots(adminSockets), log).Counted()
	if config := p.TLS.Server(); config != nil {
		l = tls.NewListener(l, config) // the server knows its connections, and answers clients without TLS
	}
	go a.http.Serve(l) // until shutdown
	return a, nil
}

// Shutdown stops the server once its requests are answered or ctx ends. a may be nil.
func (a *Admin) Shutdown(ctx context.Context) error {
	if a == nil {
		return nil
	}
	if err := a.http.Shutdown(ctx); err != nil && !errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("admin port: %w", err)
	}
	return a.http.Close()
}
