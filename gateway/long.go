package gateway

import (
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Checking a long request, and writing a long reply, takes as long as passing on hundreds of short
// ones. Workers do that: as many as there are processors, with a lower priority than event loops. A
// goroutine for each such request would compete with the loops for places in Go's scheduler.
const (
	// longReply is the longest reply that the reader of a node's connection passes on itself, in
	// bytes.
	longReply = 64 << 10
	// maxLong is how many long requests and replies may be on their way or wait for a worker.
	maxLong = 1 << 14
)

// longRequest is a call whose request a worker is to check and send.
type longRequest call

// checkLater takes a request over from the loop for a worker. The error is that of a request that
// would wait too long for one, or that a limit does not allow.
func (f *front) checkLater(conn *wire.Conn, h *protocol.RequestHeader, payload []byte, size int) error {
	workers, left := f.g.workers, time.Duration(0)
	if h.Deadline != 0 {
		left = max(time.Until(f.deadline(h, conn.Loop().Began)), 1)
	}
	if err := workers.Enter(left); err != nil {
		return err
	}
	token, err := f.Admit(conn, size)
	if err != nil {
		workers.Leave()
		return err
	}
	c := f.newCall(conn, token, h, payload)
	if err := workers.Do((*longRequest)(c)); err != nil {
		c.release()
		return err
	}
	return nil
}

// Compute implements admission.Job.
func (l *longRequest) Compute() {
	c := (*call)(l)
	if c.conn.Gone() {
		c.release()
		return
	}
	c.f.sendAlone(c)
}

// sendAlone sends ordinary calls from any goroutine, or refuses them.
func (f *front) sendAlone(calls ...*call) {
	to, sound := f.senders.Get().(*transport.Forwarder), true
	for _, c := range calls {
		sound = c.check(to) && sound
	}
	if to.Flush(); sound {
		f.senders.Put(to)
	}
}

// check lets the request leave with the next Flush of to, or refuses it. After a panic, which is
// that of the request alone, to is in no known state and sound is false.
func (c *call) check(to *transport.Forwarder) (sound bool) {
	f, conn := c.f, c.conn
	defer func() {
		if p := recover(); p != nil {
			f.Rescue(conn, &c.token, &protocol.RequestHeader{ID: c.id, Op: c.Op}, p)
			c.release()
		}
	}()
	if err := c.send(to); err != nil {
		e := native(err)
		f.Deliver(conn, &c.token, c.id, f.AppendError(nil, f.Shared(), c.id, e), e.Code == protocol.CodeProtocol)
		c.release()
	}
	return true
}

// longPassing is a call whose reply a worker is to pass on.
type longPassing call

// passLater leaves the reply to a worker. Its request was admitted, so it is not refused. It
// returns false if the gateway has shut down, and the call is the caller's still.
func (c *call) passLater() (left bool) {
	c.Reply.Payload = c.KeepPayload()
	c.f.g.workers.Stay()
	return c.f.g.workers.Do((*longPassing)(c)) == nil
}

// Compute implements admission.Job.
func (l *longPassing) Compute() {
	conn, payload := l.conn, l.Reply.Payload
	if pass((*call)(l)) {
		conn.Wake()
	}
	bufpool.Put(payload)
}
