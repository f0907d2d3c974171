package gateway

import (
	"errors"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Rankings of lists that a client sends one after the other go to a node as one call, a
// protocol.Bundle. Their frames keep the client's ids, so that the replies are passed on in one
// copy. Route, retries, hedges and deadline are those of one query. Whatever is not a success of
// all is handled by splitting the bundle into ordinary calls.

// A bundle is full with so many queries, or with so many bytes. More would leave other nodes idle
// while one answers a long pipeline.
const (
	bundleQueries = 16
	bundleBytes   = 16 << 10
)

// openBundle is the bundle of a loop that may still get queries.
type openBundle struct {
	call     *call                // nil = there is none
	deadline uint32               // of its queries, as their headers have it
	needs    protocol.FeatureSet  // of its queries
	list     protocol.ListRanking // the request that suits has checked last
	frame    []byte               // is the memory of withoutIndex
}

// suits reports whether a request may be part of a bundle. It is well-formed then, and any node
// will do.
func (o *openBundle) suits(conn *wire.Conn, h *protocol.RequestHeader, payload, body []byte) bool {
	return h.Op == protocol.OpSnapshot && h.Flags&^protocol.FlagAtLeast == 0 && len(body) <= maxLoopFrame &&
		(userOf(conn) == "" || conn.May(uint8(h.Op))) && o.list.Check(payload)
}

// withoutIndex returns the body of a request without the index that it demands. A node accepts no
// flags inside a bundle, so the bundle's call demands the index for all its queries. The body is
// valid until the next call.
func (o *openBundle) withoutIndex(h *protocol.RequestHeader, payload []byte) []byte {
	plain := protocol.RequestHeader{ID: h.ID, Op: h.Op, Deadline: h.Deadline}
	o.frame = append(protocol.BeginRequest(o.frame[:0], &plain), payload...)
	return o.frame[protocol.FramePrefix:]
}

// bundle adds a request that suits to the loop's open bundle, or begins another with it. The error
// is that of a limit.
func (f *front) bundle(s *loopState, conn *wire.Conn, h *protocol.RequestHeader, payload, body []byte) error {
	if h.Flags != 0 {
		body = s.open.withoutIndex(h, payload)
	}
	c := s.open.call
	alike := c != nil && c.conn == conn && s.open.deadline == h.Deadline && c.Flags == h.Flags && c.MinIndex == h.MinIndex
	if alike && c.bundled < bundleQueries && len(c.body) < bundleBytes {
		if err := f.AdmitMore(conn, &c.token, len(body)); err != nil {
			return err
		}
	} else {
		s.sendBundle()
		token, err := f.Admit(conn, len(body))
		if err != nil {
			return err
		}
		c = f.newCall(conn, token, h, nil)
		s.open.call, s.open.deadline, s.open.needs = c, h.Deadline, 0
	}
	s.open.needs |= transport.FeaturesOfList(&s.open.list)
	c.body = protocol.AppendBundled(c.body, body)
	c.bundled++
	return nil
}

// sendBundle lets the open bundle, if there is one, leave with the next Flush. A single query
// leaves as an ordinary call.
func (l *loopState) sendBundle() {
	c := l.open.call
	if c == nil {
		return
	}
	if l.open.call = nil; c.bundled == 1 {
		var h protocol.RequestHeader
		c.Payload, _ = h.Read(protocol.BundleOf(c.body)[protocol.FramePrefix:]) // it was read before
		c.bundled = 0
		c.check(l.Forwarder)
		return
	}
	if c.Payload = c.body; !l.SendBundle(&c.AsyncCall, c.bundled, l.open.needs) {
		for _, one := range c.split() {
			one.check(l.Forwarder)
		}
		c.release()
	}
}

// split returns an ordinary call for each query of a bundle, with its share of the token.
func (c *call) split() []*call {
	calls := make([]*call, 0, c.bundled)
	for body := range protocol.BundleOf(c.body).Bodies() {
		var h protocol.RequestHeader
		payload, _ := h.Read(body) // it was read before
		h.Flags, h.MinIndex = c.Flags&protocol.FlagAtLeast, c.MinIndex
		one := c.f.calls.Get().(*call)
		c.f.recycle(one.next)
		one.begin(c.conn, c.token.Split(len(body)), &h, payload)
		one.Deadline, one.Err = c.Deadline, nil
		calls = append(calls, one)
	}
	return calls
}

// passBundle is pass for the outcome of a bundle.
func (c *call) passBundle() (wake bool) {
	defer c.release()
	defer func() {
		if p := recover(); p != nil {
			c.f.Rescue(c.conn, &c.token, &protocol.RequestHeader{ID: c.id, Op: c.Op}, p)
		}
	}()
	var replies protocol.Bundle
	if c.Err == nil && c.Reply.Code == protocol.CodeOK {
		if err := replies.Decode(c.Reply.Payload); err != nil {
			replies, c.Err = nil, protocol.Errorf(protocol.CodeInternal, "malformed response from node %s: %v", c.Reply.Addr, err)
		}
	}
	if replies.Len() == c.bundled {
		if wake, ok := c.f.PassBundle(c.conn, c.Loop, &c.token, replies, c.bundled); ok {
			return wake
		}
	}
	calls := c.split()
	if c.failedAlike() {
		for _, one := range calls {
			one.Reply, one.Err = c.Reply, c.Err
		}
		return pass(calls...)
	}
	answered := takeReplies(calls, replies)
	c.f.sendAlone(calls[answered:]...)
	return answered > 0 && pass(calls[:answered]...)
}

// failedAlike reports whether a bundle has failed as each of its queries would have.
func (c *call) failedAlike() bool {
	err := c.Err
	if err == nil {
		err = c.Refusal()
	}
	return err != nil && !errors.Is(err, protocol.ErrUnsupported) && !errors.Is(err, protocol.ErrTooLarge)
}

// takeReplies gives calls their replies, moves those that have one to the front, and returns their
// number.
func takeReplies(calls []*call, replies protocol.Bundle) (answered int) {
	for body := range replies.Bodies() {
		h, payload, err := protocol.DecodeReply(body)
		rest := calls[answered:]
		if i := slices.IndexFunc(rest, func(c *call) bool { return c.id == h.ID }); i >= 0 && err == nil {
			rest[i].Reply = transport.RawReply{Code: h.Code, Applied: h.Applied, Payload: payload}
			rest[0], rest[i] = rest[i], rest[0]
			answered++
		}
	}
	return answered
}
