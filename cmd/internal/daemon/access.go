package daemon

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"os"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// OpenGuard opens the guard of the ports of a program; nil = there is no users file. SIGHUP has it
// read the file again.
func OpenGuard(r *Running) (*auth.Guard, error) {
	file := r.Conf().Auth.UsersFile
	if file == "" {
		return nil, nil
	}
	g, err := auth.Open(file, r.Logger)
	if err != nil {
		return nil, err
	}
	r.OnChange(func(*conf.Config) { _ = g.Reload() }) // it has logged why it failed
	return g, nil
}

// OpenEndUsers opens the secrets of the tokens of end users; nil = there is no such file. SIGHUP
// has it read again.
func OpenEndUsers(r *Running) (*enduser.Authority, error) {
	file, c := r.Conf().Auth.JWTSecretFile, r.Conf().EndUsers
	if file == "" {
		return nil, nil
	}
	limits := enduser.Limits{RequestsPerSecond: c.RequestsPerSecond, RowsPerMinute: c.RowsPerMinute, Rows: c.MaxRows, Watches: c.MaxWatches, Cursors: c.MaxCursors,
		ConcurrentRequests: c.MaxConcurrentRequests, Wait: c.MaxWait}
	a, err := enduser.Open(file, limits, r.Logger)
	if err != nil {
		return nil, err
	}
	r.OnChange(func(*conf.Config) { _ = a.Reload() }) // it has logged why it failed
	return a, nil
}

// Token returns the token with which a program logs in to nodes; "" = none.
func Token(c *conf.Config) (string, error) {
	if c.Auth.TokenFile == "" {
		return "", nil
	}
	return auth.ReadToken(c.Auth.TokenFile)
}

// OpenTLS opens the certificates of [tls]; nil = there are none. SIGHUP has them read again.
func OpenTLS(r *Running) (*certs.Store, error) {
	o := tlsOptions(r.Conf())
	if o == nil {
		return nil, nil
	}
	o.Logger = r.Logger
	s, err := certs.Open(*o)
	if err != nil {
		return nil, fmt.Errorf("[tls]: %w", err)
	}
	r.OnChange(func(*conf.Config) { _ = s.Reload() }) // it has logged why it failed
	return s, nil
}

// tlsOptions returns what [tls] says; nil = nothing.
func tlsOptions(c *conf.Config) *certs.Options {
	if !c.Encrypted() {
		return nil
	}
	o := &certs.Options{Files: certs.Files{Cert: c.TLS.CertFile, Key: c.TLS.KeyFile, CA: c.TLS.CAFile, ClientCA: c.TLS.ClientCAFile}}
	if c.TLS.MinVersion == conf.TLS13 {
		o.MinVersion = tls.VersionTLS13
	}
	return o
}

// browsers returns what pages in browsers may do.
func browsers(c *conf.Config) *httpcompat.Browsers {
	b := &httpcompat.Browsers{Hosts: append([]string{c.Server.Host()}, c.HTTP.AllowedHosts...), Origins: c.HTTP.AllowedOrigins}
	if name, err := os.Hostname(); err == nil {
		b.Hosts = append(b.Hosts, name)
	}
	return b
}

// guarded lets only administrators through to a handler, and no page of another site.
func guarded(h http.Handler, guard *auth.Guard, b *httpcompat.Browsers) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !b.Knows(r.Host) {
			http.Error(w, "unknown host name for this server; see allowed_hosts in [http]", http.StatusMisdirectedRequest)
			return
		}
		if guard == nil {
			h.ServeHTTP(w, r)
			return
		}
		u, err := guard.Verify(r.Context(), string(auth.AppendCredentials(nil, []byte(r.Header.Get("Authorization")))), adminClient(r))
		if err != nil {
			w.Header().Set("WWW-Authenticate", auth.Challenge)
			http.Error(w, err.Error(), http.StatusUnauthorized)
			return
		}
		if u.Roles&protocol.RoleAdmin == 0 {
			err := protocol.Errorf(protocol.CodeForbidden, "profiles require the role %s; "+
				"user %s has %s", protocol.RoleAdmin, u.Name, u.Roles)
			guard.Refused(u, "profiles", adminClient(r), err)
			http.Error(w, err.Error(), http.StatusForbidden)
			return
		}
		h.ServeHTTP(w, r)
	})
}

// adminClient returns the client of a request to the admin port.
func adminClient(r *http.Request) auth.Client {
	addr, _ := r.Context().Value(connection{}).(net.Addr)
	return auth.Client{Addr: addr, Port: "admin"}
}

// connection is the key of a client's address in the context of its requests.
type connection struct{}

func withAddr(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, connection{}, c.RemoteAddr())
}
