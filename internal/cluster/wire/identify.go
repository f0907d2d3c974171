package wire

import (
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// checking stands for the user of a connection whose password is being verified.
var checking = new(auth.User)

// clientOf returns the client of a connection. It must run on the connection's loop.
func clientOf(c *Conn) auth.Client { return auth.Client{Addr: c.Remote(), Port: "native"} }

// identify verifies the credentials of the HELLO in l.hello. A password takes 40 ms or more: then
// later is set, and a goroutine answers the HELLO.
func (l *Loop) identify(c *Conn, h *protocol.RequestHeader, payload []byte) (later bool, err error) {
	on := l.listener
	if on.guard == nil {
		return false, nil
	}
	credentials := l.hello.Token
	u := on.guard.Remembered([]byte(credentials))
	if u == nil && !auth.Slow(credentials) {
		u, err = on.guard.Verify(c.Context(), credentials, clientOf(c))
	}
	if u != nil {
		on.grant(c, u)
		return false, nil
	}
	if err != nil {
		return false, err
	}
	t, err := on.Admit(c, len(payload))
	if err != nil {
		return false, err
	}
	c.Identify(checking, 0)
	v := verification{c: c, id: h.ID, credentials: strings.Clone(credentials), from: clientOf(c)}
	on.verifying.Go(func() { on.verify(&v, t) })
	return true, nil
}

// verification is a HELLO whose password is being verified.
type verification struct {
	c           *Conn
	id          uint64 // of the request
	credentials string
	from        auth.Client
}

// verify verifies a password and answers the HELLO.
func (l *Listener) verify(v *verification, t Token) {
	defer t.Release()
	defer func() {
		if p := recover(); p != nil {
			l.Rescue(v.c, &t, &protocol.RequestHeader{ID: v.id, Op: protocol.OpHello}, p)
		}
	}()
	u, err := l.guard.Verify(v.c.Context(), v.credentials, v.from)
	if err != nil {
		l.Deliver(v.c, &t, v.id, l.AppendError(nil, &l.shared, v.id, err), true)
		return
	}
	l.grant(v.c, u)
	v.c.Greet()
	var w protocol.Welcome
	l.Deliver(v.c, &t, v.id, l.welcome(v.c, nil, &l.shared, &w, v.id), false)
}

// grant gives a connection the rights of a user.
func (l *Listener) grant(c *Conn, u *auth.User) {
	c.Identify(u, u.Free())
	if u.Revoked() { // revoke may have looked too early
		c.Identify(u, 0)
	}
}

// revoke takes the rights from the connections of users that were changed or removed. Their
// next request is refused, and closes them; watches end at once.
func (l *Listener) revoke() {
	defer l.watches.wakeAll()
	l.Each(func(c *Conn) {
		if u, ok := c.Identity().(*auth.User); ok && u.Revoked() {
			c.Identify(u, 0)
		}
	})
}

// maxLooked is the longest payload whose decoded message is kept for the next, in bytes.
const maxLooked = 64 << 10

// permit returns why the user of a connection may not make a request, or nil. It is asked where
// that depends on what the request says, or the audit log has a line of it; all else is a bit of
// the connection. If it returns a request, that replaces the payload.
func (l *Loop) permit(c *Conn, h *protocol.RequestHeader, payload []byte) (changed protocol.Message, _ error) {
	u := c.Identity().(*auth.User)
	if u.Revoked() {
		return nil, auth.ErrRevoked
	}
	from := clientOf(c)
	if u.Roles&protocol.RolePeer != 0 {
		from.User = string(h.User)
	}
	if !h.Op.Operation().Takes(u.Roles) {
		return nil, l.listener.guard.Permit(u, h.Op, nil, from)
	}
	m := l.looked[h.Op]
	if m == nil {
		m = h.Op.Operation().Request()
	}
	if l.looked[h.Op] = m; len(payload) > maxLooked {
		l.looked[h.Op] = nil
	}
	if err := m.Decode(payload); err != nil {
		return nil, err
	}
	check := auth.Check{Catalog: l.listener.knownTables}
	if err := check.Permit(l.listener.guard, u, h.Op, m, from); err != nil || !check.Changed {
		return nil, err
	}
	return m, nil
}

// knownTables returns the catalog of a service that has one at hand.
func (l *Listener) knownTables() (*protocol.Catalog, error) {
	if s, ok := l.service.(interface{ KnownTables() *protocol.Catalog }); ok {
		return s.KnownTables(), nil
	}
	return new(protocol.Catalog), nil
}
