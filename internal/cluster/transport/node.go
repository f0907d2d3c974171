package transport

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/security/tlsconn"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// node is one address with its connections.
type node struct {
	addr    string // host:port
	client  *Client
	sets    [classes]connSet
	member  atomic.Pointer[Member]           // as discovery has it
	welcome atomic.Pointer[protocol.Welcome] // of the latest greeting; nil = never greeted

	health    health
	freshness freshness
	watches   watchConns

	removed chan struct{}   // closed when it left the topology: its calls go elsewhere
	ctx     context.Context // ends when it has drained after that, or with the client's: connections break
	cancel  context.CancelCauseFunc
}

func newNode(c *Client, addr string) *node {
	n := &node{addr: addr, client: c, removed: make(chan struct{})}
	n.ctx, n.cancel = context.WithCancelCause(c.ctx)
	n.member.Store(&Member{Addr: addr})
	n.watches.dialing = make(chan struct{}, 1)
	n.health.breakers.o, n.health.breakers.idle, n.health.breakers.now = c.opts.Breaker, c.single(), c.now
	earlier := int(c.nodesMade.Add(1) - 1)
	for class := range n.sets {
		conns := 1
		if connClass(class) == classQuick {
			conns = c.opts.Pool.Conns
		}
		n.sets[class].init(n, conns, earlier*conns)
	}
	return n
}

// ready reports whether the node has a connection that takes calls.
func (n *node) ready() bool {
	for class := range n.sets {
		if n.sets[class].best(nil) != nil {
			return true
		}
	}
	return false
}

// conns calls f with every connection that there is.
func (n *node) conns(f func(c *conn)) {
	for class := range n.sets {
		slots := n.sets[class].slots
		for i := range slots {
			if c := slots[i].conn.Load(); c != nil {
				f(c)
			}
		}
	}
}

// dial makes and greets one connection, within Timeouts.Dial. The caller must run it.
func (n *node) dial(ctx context.Context) (*conn, error) {
	o := &n.client.opts
	ctx, cancel := context.WithTimeout(ctx, o.Timeouts.Dial)
	defer cancel()
	nc, err := o.Dial(ctx, "tcp", n.addr)
	if err != nil {
		return nil, fmt.Errorf("connecting: %w", err)
	}
	if config := o.TLS.Client(n.addr); config != nil {
		nc = tlsconn.Client(nc, config)
	}
	w, applied, err := greet(ctx, nc, o)
	if err == nil {
		err = n.client.checkCluster(w.ClusterID)
	}
	if err != nil {
		_ = nc.Close() // its error would say nothing that err does not
		return nil, fmt.Errorf("handshake: %w", tlsconn.Explain(err))
	}
	n.greeted(w, applied)
	conn := newConn(n.addr, nc, w, o)
	conn.shown.Store(applied)
	conn.node, conn.hedger = n, n.client.hedger
	return conn, nil
}

// greeted notes what the node said of itself.
func (n *node) greeted(w *protocol.Welcome, applied uint64) {
	n.health.shown.Store(applied)
	if applied < n.client.own.index.Load() {
		n.client.own.doubt()
	}
	n.welcome.Store(w)
	n.noteStaleness(w.Stale)
	n.client.greeted.Store(true)
	if w.Epoch != 0 {
		n.client.epoch.Store(w.Epoch)
	}
	n.health.breakers.greeted()
	n.health.silent.Store(false)
	if w.Role == roleMaster {
		n.client.master.Store(n)
	}
}

// drain lets no new call onto the node's connections, and returns them.
func (n *node) drain(cause error) (all []*conn) {
	n.conns(func(c *conn) {
		c.drain(cause)
		all = append(all, c)
	})
	return all
}

// leave sends new calls elsewhere: the topology does not have the node any more.
func (n *node) leave() {
	close(n.removed)
	n.client.master.CompareAndSwap(n, nil)
}

// forget ends what a node that left still has.
func (c *Client) forget(n *node) {
	n.cancel(errRemoved)
	c.topologyMu.Lock()
	defer c.topologyMu.Unlock()
	c.leaving = slices.DeleteFunc(c.leaving, func(o *node) bool { return o == n })
}

// retire waits for the calls in flight on a node that left, for Timeouts.Drain at most, and ends
// it.
func (n *node) retire() {
	t := time.NewTimer(n.client.opts.Timeouts.Drain)
	defer t.Stop()
	defer n.client.forget(n)
	for _, c := range n.drain(errRemoved) {
		select {
		case <-c.drained:
		case <-c.lost:
		case <-n.ctx.Done():
			return
		case <-t.C:
			return
		}
	}
}

// keep makes the connection of one slot again whenever it is lost, until the client closes or the
// node is removed.
func (n *node) keep(s *connSlot) {
	o := &n.client.opts
	pauses := backoff{o.Pool.Backoff, o.Pool.MaxBackoff}
	for failures := 0; ; failures++ {
		c, err := n.dial(n.ctx)
		refused := hopeless(err)
		if err == nil {
			born := time.Now()
			c.pooled = true
			if (o.DropStalled || !n.client.single()) && s.set != &n.sets[classWrite] {
				c.stall = o.Timeouts.Stall
			}
			err = n.serve(s, c)
			if time.Since(born) > o.Pool.MaxBackoff {
				failures = 0 // it was no node that closes what it greets
			}
		}
		if n.ctx.Err() != nil {
			return
		}
		n.health.breakers.unreachable(!n.ready())
		n.report(err)
		s.set.recordOutcome(err, refused)
		if !sleep(n.ctx, n.client.closing, pauses.pause(failures)) || n.gone() {
			return
		}
	}
}

// serve lets callers use the connection until it is lost, and returns why it was.
func (n *node) serve(s *connSlot, c *conn) error {
	n.report(nil)
	loops := n.client.opts.Loops
	if s.set == &n.sets[classBulk] {
		loops = nil // large answers would hold up the small ones of a loop
	}
	c.run(&n.client.wg, loops, s.number)
	s.set.publish(s, c)
	return c.keep(n.ctx, &n.client.opts)
}

// gone reports whether the node left the topology.
func (n *node) gone() bool {
	select {
	case <-n.removed:
		return true
	default:
		return false
	}
}

// report tells hook and log that a connection was made (err is nil), refused or lost.
func (n *node) report(err error) {
	o, log := &n.client.opts, n.client.log
	if o.OnConn != nil {
		o.OnConn(n.addr, err)
	}
	if errors.Is(err, errLoopStopped) {
		return // the program shuts down
	}
	if err != nil {
		log.Warn("connection "+n.addr, "no connection to the node", "addr", n.addr, "error", err)
	} else if !log.Ended("connection "+n.addr, "reconnected to the node", "addr", n.addr) {
		o.Logger.Debug("connected to the node", "addr", n.addr)
	}
}

// hopeless reports whether a node refused a connection for a reason that waiting does not mend.
func hopeless(err error) bool {
	var e *protocol.Error
	return errors.As(err, &e) && !e.Code.Retryable() || errors.Is(err, ErrForeign) || errors.Is(err, ErrUnguarded) || errors.Is(err, tlsconn.ErrRefused)
}
