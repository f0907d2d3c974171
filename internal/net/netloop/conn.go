package netloop

import (
	"context"
	"net"
	"sync"
	"sync/atomic"

	"github.com/panjf2000/gnet/v2"
)

// Conn is an accepted connection. Fields without a note belong to its event loop. Times are
// nanoseconds since the server began. A request that is answered at once, on a connection without
// pending replies, takes no lock and stores to no atomic field. On amd64 both wait for all earlier
// stores, and with many connections those miss the caches. The fields that such a request reads are
// in two cache lines, before lingering. BenchmarkBatch takes 0.29 us instead of 0.39 for a request.
type Conn struct {
	s    *Server
	loop *Loop
	gc   gnet.Conn
	// ctx ends with the connection, and with it what its requests wait for.
	ctx   context.Context
	state any // what Protocol.Opened returned

	need    int  // bytes that the next frame needs, as far as known
	held    int  // bytes of an incomplete frame that count for Limits.MaxInputBytes
	batched bool // its request is in the batch
	lent    bool // workers may write large replies to it (large.go)
	closing bool // it was told why it closes: input is discarded until the peer or the sweep closes it
	gone    bool // it has left the loop, which sets it under mu and alone may read it without mu

	// Shared with the sweep, the drain and workers.
	inFlight atomic.Int32  // requests that were admitted and are not answered
	greeted  atomic.Bool   // its first frame was served; the codec sets it
	woken    atomic.Bool   // replies wait for the loop. It is set under mu
	late     atomic.Uint32 // the outcome for which the sweep closes it; 0 = none
	queued   atomic.Int64  // bytes that the peer has not received when last counted: pending ones and those in gnet
	asked    atomic.Int64  // time of the last complete frame, or up to a sweep later
	partial  atomic.Int64  // since when an incomplete frame waits for its rest; 0 = none does
	may      atomic.Uint64 // which requests the peer may make (Identify)
	features atomic.Uint64 // that the peer has negotiated (SetFeatures)

	unread    int64        // queued, as the last sweep found it; the sweep's
	streams   atomic.Int32 // BeginStream without EndStream
	lingering atomic.Int64 // since when it is closing; 0 = it is not
	opened    int64
	peer      string // address by which MaxConnsPerPeer counts it
	refused   int    // number among the refused connections; 0 = it was accepted
	who       atomic.Value
	remote    net.Addr // nil = it is detached

	cancel context.CancelFunc // of ctx
	mu     struct {
		sync.Mutex
		pending []byte   // replies that wait for the loop
		spare   []byte   // the previous buffer of pending
		large   [][]byte // replies too large to copy
		waiting int      // bytes of pending and large
		unsent  int      // bytes that gnet holds, as last seen by the loop
		writing int      // bytes of a large reply that a worker writes
		torn    bool     // The peer has only a part of a worker's reply, so the rest must be written first.
		hangup  bool     // the connection closes after these replies
		slow    bool     // too many replies waited and were discarded; the connection is to close
		quiet   bool     // the loop has written everything before the reply; Ordered: and has no further input
		away    *handed  // it was handed off with a request in flight, and continues there after the reply
		kept    bool     // it was handed off
		aborted []uint64 // ids of requests (Abandon)
	}
}

// State returns what Protocol.Opened returned.
func (c *Conn) State() any { return c.state }

// Context ends with the connection. Its requests wait with it.
func (c *Conn) Context() context.Context { return c.ctx }

// Loop returns the event loop that the connection belongs to.
func (c *Conn) Loop() *Loop { return c.loop }

// Remote returns the peer's address; it is never nil.
func (c *Conn) Remote() net.Addr { return known(c.remote) }

// Greeted reports whether the codec has called Greet.
func (c *Conn) Greeted() bool { return c.greeted.Load() }

// Greet ends the time in which a first frame must come.
func (c *Conn) Greet() {
	if !c.greeted.Load() {
		c.greeted.Store(true)
	}
}

// Gone reports whether the connection is closed, so that a reply would be discarded.
func (c *Conn) Gone() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.over() && c.mu.away == nil
}

// over reports whether nothing more is written; c.mu is held.
func (c *Conn) over() bool { return c.gone || c.mu.hangup || c.mu.slow }

// busy reports whether a request of an ordered connection is in flight. Requests behind it must
// wait.
func (c *Conn) busy() bool { return c.s.o.Ordered && c.inFlight.Load() > 0 }

// closed is called when the connection is closed on its loop. The peer may only have stopped
// sending; then the fallback answers the requests that have begun.
func (c *Conn) closed() {
	kept := false
	defer func() { // each of these runs after a panic too
		c.s.registry.forget(c)
		if !kept {
			c.s.registry.left(c.peer, c.refused)
		}
	}()
	defer c.s.protocol.Closed(c)
	defer func() { c.end(kept) }()
	if c.batched {
		c.loop.flush() // the peer may still read, and the batch waits for the wake-up of this connection
	}
	kept = c.handOff(nil, nil)
}

// end is called when the connection leaves the loop. kept reports whether the fallback has it.
func (c *Conn) end(kept bool) {
	_ = c.hold(0) // less is no error
	if !kept {
		c.cancel()
	}
	if _, secure := c.gc.(*secureConn); secure {
		c.s.o.Limits.Memory.Add(-secureBytes)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.gone = true
	c.mu.pending, c.mu.spare, c.mu.large = nil, nil, nil
	c.mu.waiting, c.mu.unsent = 0, 0
	c.count()
}

// linger begins to close the connection: nothing more is sent, and input is discarded, so that the
// peer can read the reason. Closing at once with unread input would reset the connection, and the
// last reply would be lost.
func (c *Conn) linger() {
	c.closing = true
	c.lingering.Store(max(c.s.Now(), 1))
	if c.gc.OutboundBuffered() == 0 {
		finish(c.gc)
	}
}
