package httpcompat

import (
	"context"
	"encoding/binary"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/internal/query/watch"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// access is the one place that decides what a client may do. It checks in three steps:
//
//  1. identify: the host and the origin.
//  2. authorize: the credentials, and the roles that the route needs.
//  3. permit: the tables in each call of the backend.
//
// Endpoints reach the Backend through it, so their reads and writes all pass step 3. A cache or a
// forwarder may skip that step only if permitsAll says so, or if its key has appendPermissions.
type access struct {
	Operations        // the route's roles cover these, except for ResetCache
	operation.Handler // is call

	server   Backend
	direct   operation.Handler  // It is callServer.
	guard    *auth.Guard        // nil = nobody is asked for credentials
	endUsers *enduser.Authority // nil = their tokens are not accepted
	browsers *Browsers

	user        *auth.User     // nil = the client was not asked for credentials, or is not verified yet
	endUser     *enduser.User  // in place of user
	grant       *enduser.Grant // It belongs to endUser, or to the end user of a gateway.
	client      auth.Client
	credentials []byte
	bearer      bool // the scheme of the credentials
	unverified  bool

	// minApplied is the index that all reads of the request demand (minapplied.go).
	minApplied protocol.Optional[uint64]
	// at is the place of the request. On an event loop, calls go to its reader.
	at place
}

func (a *access) init(server Backend, o *Options) {
	*a = access{Operations: server, Handler: a.call, server: server, direct: a.callServer,
		guard: o.Guard, endUsers: o.EndUsers, browsers: o.Browsers}
}

// clear forgets the client.
func (a *access) clear() {
	clear(a.credentials)
	a.user, a.client, a.credentials, a.unverified = nil, auth.Client{}, a.credentials[:0], false
	a.endUser, a.grant, a.bearer = nil, nil, false
	a.minApplied, a.at = protocol.Optional[uint64]{}, place{}
}

// detach returns a copy for a stream, which outlives its request.
func (a *access) detach() *access {
	own := *a
	own.Handler, own.direct, own.credentials = own.call, own.callServer, nil
	return &own
}

// public reports whether everybody may ask the endpoint.
func (r *route) public() bool { return r.op == 0 && r.roles == 0 }

// identify rejects requests from the pages of other sites, and finds the user if the credentials
// were verified before. It does not wait.
func (a *access) identify(c *fasthttp.RequestCtx, to *route) error {
	if err := a.browsers.check(&c.Request.Header, to); err != nil {
		return err
	}
	if a.guard == nil || to.public() {
		return nil
	}
	a.client = auth.Client{Addr: c.RemoteAddr(), Port: "http"}
	header := c.Request.Header.PeekCanonical(headerAuthorization)
	a.credentials, a.bearer = auth.AppendCredentials(a.credentials[:0], header), auth.IsBearer(header)
	a.user = a.guard.Remembered(a.credentials)
	a.unverified = a.user == nil
	return nil
}

// isSlow reports whether authorize must verify a password, which an event loop must not do.
func (a *access) isSlow() bool { return a.unverified && auth.Slow(string(a.credentials)) }

// authorize returns why the client may not use a route, whatever the request says, or nil.
func (a *access) authorize(ctx context.Context, to *route) error {
	if a.guard == nil || to.public() {
		return nil
	}
	if a.unverified && a.endUsers != nil && a.bearer && enduser.IsToken(a.credentials) {
		return a.authorizeEndUser(to)
	}
	if a.unverified {
		u, err := a.guard.Verify(ctx, string(a.credentials), a.client)
		if err != nil {
			return err
		}
		a.user, a.unverified = u, false
	}
	u := a.user
	switch {
	case to.op != 0 && to.op.Operation().Takes(u.Roles):
		return nil
	case to.op != 0:
		return a.guard.Permit(u, to.op, nil, a.client)
	case u.Roles&to.roles != 0:
		return nil
	}
	err := protocol.Errorf(protocol.CodeForbidden, "%s requires the role %s; user %s has %s", to.path, to.roles, u.Name, u.Roles)
	a.guard.Refused(u, to.path, a.client, err)
	return err
}

// authorizeEndUser is authorize for the token of an end user. It also counts the request.
func (a *access) authorizeEndUser(to *route) (err error) {
	if a.endUser, err = enduser.Verify(a.endUsers, string(a.credentials), a.client); err != nil {
		return err
	}
	if a.grant = a.endUser.Grant; to.endUsers == nil {
		return a.endUser.Deny(to.method+" "+to.path, a.client)
	}
	return a.endUser.Admit()
}

// challenge returns the header WWW-Authenticate for rejected credentials. A page that sends the
// token of an end user, however malformed, must not get a password dialog.
func (a *access) challenge() string {
	if a.bearer && (a.endUsers != nil || enduser.IsToken(a.credentials)) {
		return enduser.Challenge
	}
	return auth.Challenge
}

// permitsAll reports whether an authorized client may send any request of an operation.
func (a *access) permitsAll(op protocol.Op) bool {
	return a.grant == nil && (a.user == nil || a.user.Free()>>op&1 != 0)
}

// appendPermissions appends a key that two authorized clients share only if every screen gives them
// the same response.
func (a *access) appendPermissions(dst []byte) []byte {
	switch {
	case a.grant != nil:
		return appendCounted(binary.AppendUvarint(append(dst, 'e'), uint64(a.grant.Rows)), a.grant.Screens...)
	case a.user != nil:
		return appendCounted(binary.AppendUvarint(append(dst, 'u'), uint64(a.user.Roles)), a.user.Tables...)
	}
	return append(dst, '-')
}

// permit returns why the user may not send a request, or nil. It may read the catalog.
func (a *access) permit(ctx context.Context, op protocol.Op, m protocol.Message) error {
	if a.permitsAll(op) {
		return nil
	}
	if a.endUser != nil {
		return a.endUser.Deny(op.String(), a.client)
	}
	if a.grant != nil {
		return errDeclined
	}
	check := auth.Check{Catalog: func() (*protocol.Catalog, error) {
		c := new(protocol.Catalog)
		return c, a.direct.Catalog(ctx, c)
	}}
	return check.Permit(a.guard, a.user, op, m, a.client)
}

// call passes a permitted call to the backend, and hides what the user may not see of its result.
func (a *access) call(ctx context.Context, c operation.Call) (uint64, error) {
	if err := a.permit(ctx, c.Op, c.Request); err != nil {
		return 0, err
	}
	if !a.permitsAll(c.Op) && c.Op.Writes() {
		ctx = auth.WithUser(ctx, a.user.Name) // for the audit log of the node
	}
	if c.Op == protocol.OpPanel && a.user.Restricted() {
		c.Each = a.filterBatches(ctx, c.Response.(*protocol.PanelBatch), c.Each)
	}
	applied, err := a.callServer(ctx, c)
	switch {
	case err != nil:
		err = a.user.Filter(a.direct).HideInError(ctx, err)
	case auth.Hides(c.Op):
		err = a.user.Hide(ctx, c.Request, c.Response, a.direct)
	}
	return applied, err
}

// filterBatches returns a function that hides what the user may not see of a panel's current batch,
// and then calls each.
func (a *access) filterBatches(ctx context.Context, batch *protocol.PanelBatch, each func() error) func() error {
	filter := a.user.Filter(a.direct)
	return func() (err error) {
		// The filter's reads are queries of their own, and the panel waits for them.
		running.From(ctx).Idle(func() {
			lookup := running.Begin(ctx, running.Origin{})
			defer lookup.End()
			err = filter.HideInBatch(lookup, batch)
		})
		if err != nil {
			return err
		}
		return each()
	}
}

// callServer passes a call to the backend without checks.
func (a *access) callServer(ctx context.Context, c operation.Call) (uint64, error) {
	if a.at.loop != nil {
		applied, err := a.at.loop.Call(ctx, c)
		return applied, a.at.postpone(err)
	}
	c.AtLeast = a.minApplied
	return a.server.Call(ctx, c)
}

// redact returns what an end user is told of an error. A gateway does that for its own end users.
func (a *access) redact(err error) error {
	if a.endUser == nil {
		return err
	}
	return a.endUser.Redact(err)
}

// newWatch returns the watch of a query, if the user may open it.
func (a *access) newWatch(ctx context.Context, query protocol.Message) (*protocol.Watch, error) {
	if a.endUser != nil {
		return a.endUser.Watch(query)
	}
	w := protocol.NewWatch(query)
	return w, a.permit(ctx, protocol.OpWatch, w)
}

// watches returns the hub, which takes only the watches of newWatch.
func (a *access) watches() *watch.Hub { return a.server.Watches() }

// privileged returns the backend without checks, for the steps that the server takes on its own
// after a request was permitted.
func (a *access) privileged() operation.Handler { return a.direct }

// forSample returns the backend for Options.Sample, if the user may write to all tables.
func (a *access) forSample(ctx context.Context) (Caller, error) {
	if a.userName() == "" {
		return a.server, nil
	}
	return a, a.permit(ctx, protocol.OpPutSubjects, &protocol.PutSubjects{})
}

// userName returns "" if there is no user.
func (a *access) userName() string {
	switch {
	case a.endUser != nil:
		return a.endUser.Name()
	case a.user != nil:
		return a.user.Name
	}
	return ""
}

// ResetCache implements Operations.
func (a *access) ResetCache(ctx context.Context) error {
	if err := a.permit(ctx, protocol.OpResetCounters, protocol.Empty{}); err != nil {
		return err
	}
	if a.user != nil {
		ctx = auth.WithUser(ctx, a.user.Name)
	}
	return a.server.ResetCache(ctx)
}
