package compare

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/term/child"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	decodedLists  = 20  // whose events are decoded and checked; the others are only counted
	openingAtOnce = 500 // watches without a first page, beyond which no connection is added
)

// watchLoad is a set of distinct watched lists. As a side it measures the node's CPU time per
// event. The watches are open only during a round, so that sides can share the node.
type watchLoad struct {
	name    string // label; default subject
	lists   int
	conns   int // 0 = one for each list
	stream  openStream
	screens bool
	node    *tradingNode // nil = that of the lab

	converted bool // the lists have convertedColumns
}

func (w watchLoad) label() string { return cmp.Or(w.name, subject) }

func (w watchLoad) open(ctx context.Context, t *trial) (meter, error) {
	n, err := t.tradingNode(ctx)
	if err != nil {
		return nil, err
	}
	return n.lessTicks(t.schedule(), w.ticking(t, n.Process, t.schedule())), w.warm(ctx, t, n.Process)
}

// openGateway measures the CPU time of a gateway, which the ticks bypass.
func (w watchLoad) openGateway(ctx context.Context, t *trial) (meter, error) {
	n, err := t.tradingNode(ctx)
	if err != nil {
		return nil, err
	}
	p, err := t.startGateway(ctx, n.node, tradingLimits...)
	if err != nil {
		return nil, err
	}
	t.logf("profiles of the gateway: http://%s/debug/pprof/", p.Addrs["admin"])
	return w.ticking(t, p, t.schedule()), w.warm(ctx, t, p)
}

// openUnrelated measures writes of one report to a table that no list reads. They are as far apart
// as ticks, so that the node cannot combine the work that they cause.
func (w watchLoad) openUnrelated(ctx context.Context, t *trial) (meter, error) {
	n, err := t.tradingNode(ctx)
	if err != nil {
		return nil, err
	}
	write := func(ctx context.Context) error {
		key := n.market.Keys[n.rnd.IntN(len(n.market.Keys))]
		_, err := n.sdk.Put(ctx, &protocol.Put{Table: unrelatedTable, Reports: []protocol.Report{priceOf(key, n.market.To, n.rnd)}})
		return err
	}
	m := t.schedule().meter(n.PID(), 1, write)
	if w.lists == 0 {
		return m, nil
	}
	return w.meter(t, n.Process, func(ctx context.Context, _ *crowd) (*sample, error) {
		if err := n.awaitIdle(ctx); err != nil { // collecting the garbage of the first pages costs more than a write
			return nil, err
		}
		return m(ctx)
	}), write(ctx)
}

// warm delivers one tick. The first load of a trial sets the size of the peers' messages.
func (w watchLoad) warm(ctx context.Context, t *trial, server *child.Process) error {
	s, err := w.ticking(t, server, 0)(ctx)
	if err == nil {
		t.replySize = cmp.Or(t.replySize, s.ReplySize)
	}
	return err
}

func (w watchLoad) ticking(t *trial, server *child.Process, s schedule) meter {
	return w.meter(t, server, func(ctx context.Context, c *crowd) (*sample, error) { return c.ticks(ctx, s) })
}

// meter returns a function that opens the watches at a node or gateway, calls measure, checks their
// pages, and waits until the node has released them.
func (w watchLoad) meter(t *trial, server *child.Process, measure func(context.Context, *crowd) (*sample, error)) meter {
	n, web := cmp.Or(w.node, t.trading), t.web(server.Addrs["http"])
	return checked(func(ctx context.Context) (s *sample, err error) {
		c := &crowd{node: n, server: server, web: web, followers: make([]follower, t.scaled(w.lists))}
		defer c.readers.Wait()
		ctx, fail := context.WithCancelCause(ctx)
		defer fail(nil)
		if err = c.connect(ctx, w, fail); err == nil {
			s, err = measure(ctx, c)
		}
		if err == nil {
			err = c.check(ctx)
		}
		return s, cmp.Or(context.Cause(ctx), err)
	}, n.awaitUnwatched)
}

// awaitUnwatched waits until the node has no watches.
func (n *node) awaitUnwatched(ctx context.Context) error {
	return awaitState(ctx, "the node has no watches", func() (bool, error) {
		open, err := n.stat(ctx, "watchers")
		return open == 0, err
	})
}

// crowd is the open watches of a watchLoad.
type crowd struct {
	node          *tradingNode
	server        *child.Process
	web           webClient
	followers     []follower
	readers       sync.WaitGroup
	events, bytes atomic.Int64 // without heartbeats
}

// follower is the client of one watch.
type follower struct {
	watchlist
	decoded bool
	index   atomic.Uint64            // of the last event, stored after seen
	seen    atomic.Pointer[[]string] // the cells of the page, if it is decoded

	// The page, by transport. Only the reader of the connection uses it.
	page *protocol.ScreenResult
	rows []jsonRow
}

// connect opens all watches and waits for their first pages. A connection that ends calls fail.
func (c *crowd) connect(ctx context.Context, w watchLoad, fail func(error)) error {
	all, columns := len(c.followers), liveColumns
	if w.converted {
		columns = convertedColumns
	}
	for i := range c.followers {
		c.followers[i].watchlist = c.node.newList(columns, w.screens)
	}
	for _, i := range c.node.rnd.Perm(all)[:min(all, decodedLists)] {
		c.followers[i].decoded = true
	}
	opened := 0
	for some := range slices.Chunk(c.followers, perConn(all, cmp.Or(w.conns, all))) {
		read, err := w.stream(ctx, c, some)
		if err != nil {
			return err
		}
		c.readers.Go(func() { fail(fmt.Errorf("a watch ended: %w", read())) })
		opened += len(some)
		if err := awaitIndex(ctx, c.followers[:max(0, opened-openingAtOnce)], 1); err != nil {
			return err
		}
	}
	return c.awaitTick(ctx)
}

// perConn returns the number of lists on each connection.
func perConn(lists, conns int) int { return (lists + conns - 1) / conns }

// count records an event of a follower.
func (c *crowd) count(f *follower, index uint64, size int) {
	c.events.Add(1)
	c.bytes.Add(int64(size))
	f.index.Store(index)
}

// awaitTick waits until every list shows the last tick.
func (c *crowd) awaitTick(ctx context.Context) error {
	return awaitIndex(ctx, c.followers, max(1, c.node.index))
}

func awaitIndex(ctx context.Context, waiting []follower, index uint64) error {
	return awaitState(ctx, "every watch has its event", func() (bool, error) {
		for len(waiting) > 0 && waiting[0].index.Load() >= index {
			waiting = waiting[1:]
		}
		return len(waiting) == 0, nil
	})
}

// ticks measures the server until it has delivered the ticks of a schedule. The sample counts
// events.
func (c *crowd) ticks(ctx context.Context, s schedule) (*sample, error) {
	c.events.Store(0)
	c.bytes.Store(0)
	r, err := s.run(ctx, c.server.PID(), c.node.tick, c.awaitTick)
	if err != nil {
		return nil, err
	}
	r.Requests = int(c.events.Load())
	r.ReplySize = float64(c.bytes.Load()) / float64(r.Requests)
	r.note(deliveredFigure, float64(r.Requests)/float64(len(c.followers)*s.ticks()))
	return r, nil
}

// check compares the decoded pages with the results of their queries.
func (c *crowd) check(ctx context.Context) error {
	for i := range c.followers {
		if f := &c.followers[i]; f.decoded {
			if err := c.node.expectPage(ctx, f.watchlist, *f.seen.Load()); err != nil {
				return fmt.Errorf("watched list %d: %w", i, err)
			}
		}
	}
	return nil
}
