package httpcompat

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// access is who asks, as far as an exchange knows it.
type access struct {
	user        *auth.User // nil = nobody was asked for credentials
	unverified  bool       // the password is to be verified by who may wait
	credentials []byte
	backend     permitted
}

// clear forgets who asked.
func (a *access) clear() {
	clear(a.credentials)
	*a = access{credentials: a.credentials[:0], backend: a.backend}
}

// client returns where the request comes from.
func (e *exchange) client() auth.Client {
	return auth.Client{Addr: e.http.RemoteAddr(), Port: "http"}
}

// public reports whether everybody may ask the endpoint.
func (r *route) public() bool { return r.op == 0 && r.roles == 0 }

// recognize finds out who asks, without waiting. The request of somebody whose password must be
// verified is unverified then.
func (e *exchange) recognize() {
	a, guard := &e.access, e.h.options.Guard
	if guard == nil || e.endpoint.public() {
		return
	}
	a.credentials = auth.AppendCredentials(a.credentials[:0], e.http.Request.Header.PeekCanonical(headerAuthorization))
	a.user = guard.Remembered(a.credentials)
	a.unverified = a.user == nil
}

// authorize reports whether the client may ask the endpoint. Otherwise the request is answered. It
// may take the time of a password.
func (e *exchange) authorize() bool {
	a, guard := &e.access, e.h.options.Guard
	if guard == nil || e.endpoint.public() {
		return true
	}
	if a.unverified {
		a.unverified = false
		u, err := guard.Verify(e.h.base, string(a.credentials), e.client())
		if err != nil {
			e.header().Set("WWW-Authenticate", auth.Challenge)
			e.fail(err)
			return false
		}
		a.user = u
	}
	if err := e.allowed(); err != nil {
		e.fail(err)
		return false
	}
	if a.backend.x == nil { // once for each exchange, since it allocates
		a.backend = permitted{e.h.backend, e.call, e}
	}
	return true
}

// allowed returns why the user may not ask the endpoint, whatever the request says, or nil.
func (e *exchange) allowed() error {
	u, guard := e.access.user, e.h.options.Guard
	if op := e.endpoint.op; op != 0 {
		if op.Operation().Takes(u.Roles) {
			return nil
		}
		return guard.Permit(u, op, nil, e.client())
	}
	if u.Roles&e.endpoint.roles != 0 {
		return nil
	}
	err := protocol.Errorf(protocol.CodeForbidden, "%s requires the role %s; "+
		"user %s has %s", e.endpoint.path, e.endpoint.roles, u.Name, u.Roles)
	guard.Refused(u, e.endpoint.path, e.client(), err)
	return err
}

// free reports whether the user may ask the endpoint's operation whatever the request says, so that
// it may be answered from where nobody looks at that.
func (e *exchange) free() bool {
	u := e.access.user
	return u == nil || u.Free()>>e.endpoint.op&1 != 0
}

// backend returns the backend as the user may use it.
func (e *exchange) backend() Backend {
	if e.access.user == nil {
		return e.h.backend
	}
	return &e.access.backend
}

// permitted is the backend as a user may use it: all its reads and writes go through exchange.call.
type permitted struct {
	Operations
	operation.Handler
	x *exchange
}

// permit returns why the user may not ask this, or nil.
func (p *permitted) permit(op protocol.Op, m protocol.Message) error {
	u := p.x.access.user
	if u.Free()>>op&1 != 0 {
		return nil
	}
	check := auth.Check{Catalog: func() (*protocol.Catalog, error) {
		ctx, cancel := p.x.querying()
		defer cancel()
		c := new(protocol.Catalog)
		return c, p.x.h.backend.Catalog(ctx, c)
	}}
	return check.Permit(p.x.h.options.Guard, u, op, m, p.x.client())
}

// forUser returns the context of a call that a node which is asked for it notes in its audit log.
func (p *permitted) forUser(ctx context.Context) context.Context {
	return auth.WithUser(ctx, p.x.access.user.Name)
}

// call is the handler of the endpoints: it passes on what the user may ask.
func (e *exchange) call(ctx context.Context, c operation.Call) (uint64, error) {
	u, p := e.access.user, &e.access.backend
	if u != nil && u.Free()>>c.Op&1 == 0 {
		if err := p.permit(c.Op, c.Request); err != nil {
			return 0, err
		}
		if c.Op.Writes() {
			ctx = p.forUser(ctx)
		}
	}
	applied, err := callBackend(ctx, e.h.backend, c)
	if err == nil && auth.Hides(c.Op) {
		err = u.Hide(ctx, c.Response, e.h.backend.Catalog)
	}
	return applied, err
}

// Feeds implements FeedsBackend.
func (p *permitted) Feeds(ctx context.Context, l *protocol.FeedList) error {
	return p.Read(ctx, protocol.OpFeeds, protocol.Empty{}, l)
}

// Returns implements ReturnsBackend.
func (p *permitted) Returns(ctx context.Context, q *protocol.Returns, r *protocol.Performance) error {
	return p.Read(ctx, protocol.OpReturns, q, r)
}

func (p *permitted) ResetCache(ctx context.Context) error {
	if err := p.permit(protocol.OpResetCounters, protocol.Empty{}); err != nil {
		return err
	}
	return p.Operations.ResetCache(p.forUser(ctx))
}
