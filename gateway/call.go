package gateway

import (
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/invariants"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// call is a request of a client on its way to a node and back.
type call struct {
	transport.AsyncCall
	f       *front
	conn    *wire.Conn
	id      uint64 // of the request, as its client numbered it
	token   wire.Token
	body    []byte // copies of payload and trace, or an encoded protocol.Bundle
	bundled int    // queries in that bundle; 0 = it is an ordinary call
	next    *call  // in a list of free calls
}

// newCall takes a request over from the loop.
func (f *front) newCall(conn *wire.Conn, token wire.Token, h *protocol.RequestHeader, payload []byte) *call {
	s := stateOf(conn)
	if s.free == nil {
		s.free = f.calls.Get().(*call)
	}
	c := s.free
	s.free = c.next
	if c.begin(conn, token, h, payload); h.Deadline != 0 {
		c.Deadline = f.deadline(h, conn.Loop().Began)
	}
	return c
}

// begin gives a free call a request, without its deadline.
func (c *call) begin(conn *wire.Conn, token wire.Token, h *protocol.RequestHeader, payload []byte) {
	c.conn, c.token, c.id, c.bundled, c.next = conn, token, h.ID, 0, nil
	c.body = append(append(c.body[:0], payload...), h.Trace...)
	// A literal would be built aside and copied, which waits until the body is written.
	c.Op, c.Flags, c.MinIndex, c.User, c.Deadline = h.Op, h.Flags, h.MinIndex, userOf(conn), time.Time{}
	c.Payload, c.Trace = c.body[:len(payload)], c.body[len(payload):]
	c.To, c.Of, c.token.Of, c.Requester = (*recipient)(conn), c, c, c
}

// Gone implements transport.Requester. A bundle has only short queries.
func (c *call) Gone() bool { return c.bundled == 0 && c.conn.Abandoned(c.id) }

// Request implements wire.Keeper.
func (c *call) Request() (protocol.RequestHeader, []byte) {
	return protocol.RequestHeader{Op: c.Op, Trace: c.Trace}, c.Payload
}

// userOf returns the user of a connection, for a node's logs and its list of long queries.
func userOf(conn *wire.Conn) string {
	if u, ok := conn.Identity().(*auth.User); ok {
		return u.Name
	}
	return ""
}

// optionsOf returns the options with which the gateway repeats a client's read.
func optionsOf(conn *wire.Conn, h *protocol.RequestHeader) transport.CallOptions {
	return transport.CallOptions{
		Flags:    h.Flags & (protocol.FlagAtLeast | protocol.FlagLinearizable),
		MinIndex: h.MinIndex,
		AnyAge:   h.Flags&protocol.FlagAtLeast != 0 && h.MinIndex == 0,
		User:     userOf(conn),
	}
}

// deadline returns when a request that was taken at began must be answered.
func (f *front) deadline(h *protocol.RequestHeader, began int64) time.Time {
	return time.Now().Add(time.Duration(h.Deadline)*time.Millisecond - time.Duration(f.Now()-began))
}

// release ends the call and returns it to the pool.
func (c *call) release() { c.f.recycle(c.free(nil)) }

// free ends the call, and adds it to a list of free ones unless it has a long request. It is not
// cleared, which would write its kilobyte once more: newCall and the transport set what they read.
func (c *call) free(list *call) *call {
	c.token.Release()
	invariants.Poison(c.body)
	c.conn, c.Reply.Payload = nil, nil
	if cap(c.body) > maxKept {
		return list
	}
	c.next = list
	return c
}

// recycle gives a list of free calls to the pool.
func (f *front) recycle(list *call) {
	if list != nil {
		f.calls.Put(list)
	}
}

// recipient is the connection of a client as the handler of its calls.
type recipient wire.Conn

// passBatch is how many replies are passed on at once.
const passBatch = 16

// Replied implements transport.ReplyHandler.
func (r *recipient) Replied(replied []*transport.AsyncCall) (w transport.Waker) {
	for some := range slices.Chunk(replied, passBatch) {
		short := make([]*call, 0, passBatch)
		for _, a := range some {
			switch c := a.Of.(*call); {
			case c.bundled > 0:
				if c.passBundle() {
					w = (*wire.Conn)(r)
				}
			case c.hideErrorLater():
			case a.Err != nil || len(a.Reply.Payload) <= longReply || !c.passLater():
				short = append(short, c)
			}
		}
		if len(short) > 0 && pass(short...) {
			w = (*wire.Conn)(r)
		}
	}
	return w
}

// pass passes the replies to at most passBatch calls of one connection on as they came, under the
// client's ids. The calls end with that. wake reports that the caller must wake the connection.
func pass(calls ...*call) (wake bool) {
	f, conn := calls[0].f, calls[0].conn
	defer func() {
		var list *call
		for _, c := range calls {
			list = c.free(list)
		}
		f.recycle(list)
	}()
	defer func() {
		if p := recover(); p != nil {
			c := calls[max(0, slices.IndexFunc(calls, func(c *call) bool { return !c.token.Released() }))]
			f.Rescue(conn, &c.token, &protocol.RequestHeader{ID: c.id, Op: c.Op}, p)
			wake = true // a reply before the panic may have left that to this caller
		}
	}()
	replies := make([]wire.Passed, 0, passBatch)
	for _, c := range calls {
		payload, err := c.response()
		if err != nil {
			f.Deliver(conn, &c.token, c.id, f.AppendError(nil, f.Shared(), c.id, native(err)), false)
			continue
		}
		h := protocol.ReplyHeader{ID: c.id, Code: c.Reply.Code, Applied: c.Reply.Applied, Stale: wire.StaleFor(conn, c.Reply.Stale)}
		replies = append(replies, wire.Passed{Token: &c.token, Header: h, Payload: payload})
	}
	return len(replies) > 0 && f.Pass(conn, replies...)
}

// response returns the payload for the client of the call, or why there is none.
func (c *call) response() ([]byte, error) {
	switch {
	case c.Err != nil:
		return nil, c.Err
	case c.Reply.Code == protocol.CodeNotMaster:
		return nil, errNoMaster
	}
	return downgrade(c.conn, c.Op, c.Reply.Code, c.Reply.Payload)
}
