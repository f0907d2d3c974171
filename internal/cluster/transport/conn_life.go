package transport

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// life is what the keeper of a connection knows about its peer's being alive. Only the keeper's
// goroutine uses it.
type life struct {
	reads  uint64    // of the connection, when it was last looked at
	heard  time.Time // when reads was last seen to grow, or busy to change
	busy   bool      // something was in flight then
	pinged time.Time // when the peer was asked; zero = it was not
}

// tickPeriod returns how often the keeper looks at deadlines and life.
func (c *conn) tickPeriod(o *Options) time.Duration {
	t := &o.Timeouts
	period := 500 * time.Millisecond
	if t.Request > 0 {
		period = min(period, t.Request/16)
	}
	if t.Idle > 0 {
		period = min(period, t.Idle/4, t.Dial/4)
	}
	if c.stall > 0 {
		period = min(period, c.stall/4)
	}
	if t.Try > 0 {
		period = min(period, t.Try/4)
	}
	return max(period, 5*time.Millisecond)
}

// keep looks after the connection until it is lost, or until ctx ends, whose cause breaks it. It
// returns why it broke.
func (c *conn) keep(ctx context.Context, o *Options) error {
	t := time.NewTicker(c.tickPeriod(o))
	defer t.Stop()
	c.life.heard = time.Now()
	for {
		select {
		case <-c.lost:
			return c.cause()
		case <-ctx.Done():
			c.fail(context.Cause(ctx))
		case now := <-t.C:
			c.sweep(now, o)
			c.nudge()
			c.checkLife(now, o)
		}
	}
}

// sweep ends calls whose deadline no context has, and tries that are to be made elsewhere.
func (c *conn) sweep(now time.Time, o *Options) {
	c.mu.Lock()
	defer c.unlock()
	c.endCalls(func(call *call) error {
		switch {
		case call.swept && now.After(call.deadline):
			return c.late(fmt.Errorf("no response in time (Timeouts.Request is %v): %w", o.Timeouts.Request, context.DeadlineExceeded))
		case call.op != protocol.OpPrepare && call.unwanted(): // PREPARE may still return a handle
			return errUnwanted
		case !call.cut.IsZero() && now.After(call.cut) && !mayTakeLong(call.op):
			return fmt.Errorf("%w within Timeouts.Try of %v", errSlowTry, o.Timeouts.Try)
		}
		return nil
	})
	c.blame(o.Timeouts.Try)
	c.abortAbandoned(now)
}

// silence says what follows from a peer that sends nothing.
type silence struct {
	ping time.Duration // until it is sent a PING; 0 = never
	hang time.Duration // from the PING until it is taken to hang
	lost time.Duration // from the PING until the connection is given up
}

// tolerated returns how long the peer may be silent now. The only node that a client has is given
// up late, since there is no other one; callers learn earlier that it hangs.
func (c *conn) tolerated(o *Options) silence {
	idle, half := max(o.Timeouts.Idle, 0), o.Timeouts.Stall/2
	switch {
	case c.busy.Load() == 0:
		return silence{idle, o.Timeouts.Dial, o.Timeouts.Dial}
	case c.stall > 0:
		return silence{half, half, half}
	case idle == 0:
		return silence{}
	}
	first := min(half, idle)
	return silence{first, half, idle - first + o.Timeouts.Dial}
}

var errHungNode = errors.New("the node responds on none of its connections, while other nodes do")

// leadsToHungNode reports whether the connection's calls, including writes, are better repeated at
// another node. The silence of one connection cannot show that: its PING may wait behind a large
// write. An idle connection counts too, because it would attract the next write.
func (c *conn) leadsToHungNode() bool {
	return c.pooled && c.repeats && c.node.freshness.quiet.Load() >= maxQuietProbes && c.node.client.hasCurrent()
}

// checkLife pings a peer that has been silent for too long, and breaks the connection when it stays
// silent.
func (c *conn) checkLife(now time.Time, o *Options) {
	if reads := c.reads.Load(); reads != c.life.reads {
		c.life = life{reads: reads, heard: now, busy: c.life.busy}
		c.hangs.Store(false)
		return
	}
	if busy := c.busy.Load() > 0; busy != c.life.busy {
		c.life.heard, c.life.busy = now, busy // it has been asked only now
	}
	may := c.tolerated(o)
	switch {
	case now.Sub(c.life.heard) >= o.Timeouts.Stall && c.leadsToHungNode():
		c.fail(errHungNode)
	case may.ping == 0:
	case c.life.pinged.IsZero():
		if now.Sub(c.life.heard) >= may.ping && c.sendPing() {
			c.life.pinged = now
		}
	case now.Sub(c.life.pinged) >= may.lost:
		c.fail(fmt.Errorf("the node has sent nothing for %v, and did not respond to PING within %v",
			now.Sub(c.life.heard).Round(time.Millisecond), may.lost))
	case now.Sub(c.life.pinged) >= may.hang:
		c.hangs.Store(true)
	}
}

// sendPing sends a PING that nobody waits for, past calls that wait for room. It returns false
// where not even that has room: then a call is in flight on a node that takes one at a time.
func (c *conn) sendPing() bool {
	c.mu.Lock()
	defer c.unlock()
	if c.table.used() >= c.maxInFlight || c.err != nil {
		return false
	}
	c.send(&call{done: make(chan struct{}, 1), op: protocol.OpPing, ping: true, payload: empty.AppendTo(nil)}, time.Now())
	return true
}
