package transport

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// liveness is the evidence from which a connection's keeper decides whether the node is alive. The
// keeper is the goroutine that runs conn.keep, and only it uses this state.
type liveness struct {
	// reads is the value of conn.reads at the last tick.
	reads uint64
	// silentSince is the tick from which the node's silence is measured. It is reset when data
	// arrives, and when the connection changes between idle and busy.
	silentSince time.Time
	// busy is set if conn.busy was above 0 when the keeper last looked, so that the keeper notices
	// such a change.
	busy bool
	// pinged is when the keeper sent a PING. It is zero if no PING is outstanding.
	pinged time.Time
}

// tickPeriod returns how often the keeper checks deadlines and liveness: several times within the
// shortest timeout.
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

// keep enforces deadlines and checks liveness until the connection breaks, and returns why it
// broke. If ctx ends, keep breaks the connection with the context's cause.
func (c *conn) keep(ctx context.Context, o *Options) error {
	t := time.NewTicker(c.tickPeriod(o))
	defer t.Stop()
	c.liveness.silentSince = time.Now()
	for {
		select {
		case <-c.lost:
			return c.cause()
		case <-ctx.Done():
			c.fail(context.Cause(ctx))
		case now := <-t.C:
			c.sweep(now, o)
			// If an event loop has data left to write, let it try again.
			c.nudge()
			c.checkLiveness(now, o)
		}
	}
}

// sweep fails three kinds of calls:
//
//   - Calls that are past their deadline. A caller notices the deadline of its own context, so this
//     concerns only other deadlines, such as Timeouts.Request (call.sweptAtDeadline).
//   - Reads that are no longer wanted.
//   - Attempts that have exceeded Timeouts.Try, and should move to another node.
//
// It also tells the circuit breaker of hedged reads that got no response, and asks the node to
// abort the abandoned reads.
func (c *conn) sweep(now time.Time, o *Options) {
	c.mu.Lock()
	defer c.unlockAndWake()
	c.endCalls(func(call *call) error {
		switch {
		case call.sweptAtDeadline && now.After(call.deadline):
			err := fmt.Errorf("no response in time (Timeouts.Request is %v): %w", o.Timeouts.Request, context.DeadlineExceeded)
			return c.explainTimeout(err)
		case call.op != protocol.OpPrepare && call.unwanted(): // A PREPARE may still return a handle to release.
			return errUnwanted
		case !call.attemptDeadline.IsZero() && now.After(call.attemptDeadline) && !mayTakeLong(call.op):
			return fmt.Errorf("%w within Timeouts.Try of %v", errSlowTry, o.Timeouts.Try)
		}
		return nil
	})
	c.countHedgedFailures(o.Timeouts.Try)
	c.abortAbandoned(now)
}

// silenceLimits says how the keeper reacts to a node that sends nothing.
type silenceLimits struct {
	// ping is the silence after which a PING is sent. With 0, no PING is sent.
	ping time.Duration
	// hang is the time from that PING until the node is considered to hang.
	hang time.Duration
	// lost is the time from that PING until the connection is closed.
	lost time.Duration
}

// currentSilenceLimits returns the limits for the connection's current state.
func (c *conn) currentSilenceLimits(o *Options) silenceLimits {
	idle := max(o.Timeouts.Idle, 0)
	halfStall := o.Timeouts.Stall / 2
	switch {
	case c.busy.Load() == 0:
		// The connection is idle. A PING gets as much time as a new connection would get.
		return silenceLimits{ping: idle, hang: o.Timeouts.Dial, lost: o.Timeouts.Dial}
	case c.stall > 0:
		// The connection is busy, and c.stall equals Timeouts.Stall. Half of that time passes
		// before the PING, and the other half is left for its response.
		return silenceLimits{ping: halfStall, hang: halfStall, lost: halfStall}
	case idle == 0:
		// The connection has neither a stall limit nor an idle limit, so it is never pinged.
		return silenceLimits{}
	}
	// The connection is busy but has no stall limit, as when it leads to the client's only node. It
	// is pinged and marked as hanging early, so that its callers' timeouts name the cause. But it
	// is closed only after the same total silence as an idle connection, Idle + Dial.
	// silenceLimits.lost counts from the PING, so the time before the PING is subtracted.
	ping := min(halfStall, idle)
	return silenceLimits{ping: ping, hang: halfStall, lost: idle - ping + o.Timeouts.Dial}
}

var errHungNode = errors.New("the node responds on none of its connections, while other nodes do")

// leadsToHungNode reports whether the connection should be given up because its node hangs and
// another node can take over. The node must have sent no response, on any connection, during the
// last maxQuietProbes probes. Another node must be connected, responsive and not stale.
//
// The silence of one connection does not prove a hang, because its PING may be queued behind a
// large write. An idle connection is given up too, since the next write would otherwise choose it.
func (c *conn) leadsToHungNode() bool {
	return c.pooled && c.node.freshness.quiet.Load() >= maxQuietProbes && c.node.client.hasCurrent()
}

// checkLiveness pings a node that has been silent for too long, and breaks the connection if the
// silence continues.
func (c *conn) checkLiveness(now time.Time, o *Options) {
	if reads := c.reads.Load(); reads != c.liveness.reads {
		c.liveness = liveness{reads: reads, silentSince: now, busy: c.liveness.busy}
		c.hangs.Store(false)
		return
	}
	if busy := c.busy.Load() > 0; busy != c.liveness.busy {
		// Start counting anew, because the silence of an idle connection says nothing about a new
		// request.
		c.liveness.silentSince = now
		c.liveness.busy = busy
	}
	limits := c.currentSilenceLimits(o)
	switch {
	case now.Sub(c.liveness.silentSince) >= o.Timeouts.Stall && c.leadsToHungNode():
		c.fail(errHungNode)
	case limits.ping == 0: // PINGs are disabled.
	case c.liveness.pinged.IsZero():
		if now.Sub(c.liveness.silentSince) >= limits.ping && c.sendPing() {
			c.liveness.pinged = now
		}
	case now.Sub(c.liveness.pinged) >= limits.lost:
		c.fail(fmt.Errorf("the node has sent nothing for %v, and did not respond to PING within %v",
			now.Sub(c.liveness.silentSince).Round(time.Millisecond), limits.lost))
	case now.Sub(c.liveness.pinged) >= limits.hang:
		c.hangs.Store(true)
	}
}

// sendPing sends a PING that nobody waits for, ahead of the calls that wait for room. It returns
// false if the connection is broken or has no room even for a PING, as on a node that accepts only
// one request at a time.
func (c *conn) sendPing() bool {
	c.mu.Lock()
	defer c.unlockAndWake()
	if c.table.used() >= c.maxInFlight || c.err != nil {
		return false
	}
	ping := &call{done: make(chan struct{}, 1), op: protocol.OpPing, noCaller: true, payload: empty.AppendTo(nil)}
	c.send(ping, time.Now())
	return true
}

// pingAt sends a PING that nobody waits for, to which the node responds once it has applied an
// index, or after probeEvery. It leaves the room that is reserved for sendPing.
func (c *conn) pingAt(index uint64) {
	c.mu.Lock()
	defer c.unlockAndWake()
	if c.table.used() >= c.maxCalls || c.err != nil {
		return
	}
	now := time.Now()
	c.send(&call{
		done: make(chan struct{}, 1), op: protocol.OpPing, noCaller: true, payload: empty.AppendTo(nil),
		flags: protocol.FlagAtLeast, minIndex: index, deadline: now.Add(probeEvery),
	}, now)
}
