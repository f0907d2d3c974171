package transport

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// connSet holds the connections of one class to one node. It does not dial until open is called.
type connSet struct {
	node  *node
	slots []connSlot
	start sync.Once

	mu sync.Mutex
	// changed is closed and replaced whenever a connection is established, fails to connect or is
	// lost.
	changed chan struct{}
	// err is the latest connection failure. It is nil after a successful connect.
	err error
	// permanent is set if err will not go away by waiting, such as a rejected token.
	permanent bool
}

// connSlot holds one connection. The slot's keeper, the goroutine that runs node.keep, reconnects
// whenever that connection is lost.
type connSlot struct {
	set  *connSet
	conn atomic.Pointer[conn]
	// number selects the event loop in Loops.Carry.
	number int
}

// init creates the slots, and numbers them consecutively from first, which spreads them over the
// event loops. A gateway uses more CPU time if one of its loops lacks a connection
// (gateway/DESIGN.md).
func (cs *connSet) init(n *node, conns, first int) {
	cs.node = n
	cs.slots = make([]connSlot, conns)
	cs.changed = make(chan struct{})
	for i := range cs.slots {
		cs.slots[i].set = cs
		cs.slots[i].number = first + i
	}
}

// open starts the keeper of each slot. It does nothing if it was called before, or if the client is
// closing.
func (cs *connSet) open() {
	cs.start.Do(func() {
		for i := range cs.slots {
			started := cs.node.client.spawn(func() { cs.node.keep(&cs.slots[i]) })
			if !started {
				return
			}
		}
	})
}

// best returns the least busy usable connection, or nil if there is none. It returns avoid only if
// no other connection is usable.
func (cs *connSet) best(avoid *conn) *conn {
	var best *conn
	for i := range cs.slots {
		c := cs.slots[i].conn.Load()
		if c == nil || c.down.Load() {
			continue
		}
		if best == nil || best == avoid || (c != avoid && c.busy.Load() < best.busy.Load()) {
			best = c
		}
	}
	return best
}

// bestOnLoop returns a connection on the given event loop that has room. If there is none, it falls
// back to best.
func (cs *connSet) bestOnLoop(loop any) *conn {
	if loop != nil {
		for i := range cs.slots {
			c := cs.slots[i].conn.Load()
			onLoop := c != nil && c.loop != nil && c.loop.Loop() == loop
			if onLoop && int(c.busy.Load()) < c.maxCalls && !c.down.Load() {
				return c
			}
		}
	}
	return cs.best(nil)
}

// publish makes a new connection available to callers. If the client is closing or the node was
// removed, the connection is drained immediately.
func (cs *connSet) publish(slot *connSlot, c *conn) {
	slot.conn.Store(c)
	select {
	case <-cs.node.client.closing:
		c.drain(ErrClosed)
	case <-cs.node.removed:
		c.drain(errRemoved)
	default:
	}
	cs.recordOutcome(nil, false)
}

// recordOutcome records a successful connect (err is nil) or a connection failure, and wakes the
// calls that wait for a connection.
func (cs *connSet) recordOutcome(err error, permanent bool) {
	cs.mu.Lock()
	cs.err, cs.permanent = err, permanent
	close(cs.changed)
	cs.changed = make(chan struct{})
	cs.mu.Unlock()
	cs.node.client.changes.Notify()
}

// outcome returns what recordOutcome stored last, and a channel that is closed when it stores the
// next outcome.
func (cs *connSet) outcome() (changed <-chan struct{}, permanent bool, err error) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	return cs.changed, cs.permanent, cs.err
}

// acquire returns a connection as best does, and waits if there is none. It gives up after the time
// that connectWait allows, when ctx ends, or on a permanent failure. With failFast, which callers
// set if another node could serve the request, it gives up on any failure.
func (cs *connSet) acquire(ctx context.Context, deadline time.Time, avoid *conn, failFast bool) (*conn, error) {
	if c := cs.best(avoid); c != nil {
		return c, nil
	}
	cs.open()
	wait, timeoutErr := cs.node.client.connectWait(deadline)
	t := time.NewTimer(wait)
	defer t.Stop()
	for {
		changed, permanent, err := cs.outcome()
		if c := cs.best(avoid); c != nil {
			return c, nil
		}
		if permanent || (failFast && err != nil) {
			return nil, fmt.Errorf("%w: %w", ErrUnreachable, err)
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, withLastFailure(connectContextError(ctx), err)
		case <-t.C:
			return nil, withLastFailure(timeoutErr, err)
		case <-cs.node.client.closing:
			return nil, ErrClosed
		case <-cs.node.removed:
			return nil, errRemoved
		}
	}
}

// connectWait returns how long a call may wait for a connection, and the error to report after that
// time. A zero deadline means that the call has none.
//
// Until the client's first handshake, a call waits until its deadline, so that a program can start
// before its nodes. Afterwards it waits at most Timeouts.Dial.
func (c *Client) connectWait(deadline time.Time) (wait time.Duration, timeoutErr error) {
	if !deadline.IsZero() {
		if left := time.Until(deadline); left < c.opts.Timeouts.Dial || !c.greeted.Load() {
			return left, fmt.Errorf("%w: %w", ErrUnreachable, context.DeadlineExceeded)
		}
	}
	return c.opts.Timeouts.Dial, fmt.Errorf("%w within Timeouts.Dial of %v", ErrUnreachable, c.opts.Timeouts.Dial)
}

// connectContextError returns the error of a call whose context ended while it waited for a
// connection.
func connectContextError(ctx context.Context) error {
	err := ctx.Err()
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	return err
}
