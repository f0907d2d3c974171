package gateway

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/internal/query/delays"
	"github.com/kamaitachi/kamaitachi/internal/query/watch"
	"github.com/kamaitachi/kamaitachi/internal/sys/maxprocs"
)

// Gateway is an open gateway. It is an httpcompat.Backend, safe for concurrent use.
type Gateway struct {
	o        Options
	link     link // to all nodes
	members  *members
	roll     roll
	subjects *subjectInterner
	watches  *watch.Hub
	front    *front                       // nil without Options.Listen
	workers  *admission.Pool              // take requests and replies that are long
	log      *throttle.Log                // about lasting conditions
	delays   atomic.Pointer[delays.Board] // nil = nothing is delayed
	started  time.Time

	stop   context.CancelFunc
	wg     sync.WaitGroup
	closed atomic.Bool
}

var _ httpcompat.Backend = (*Gateway)(nil)

// Open returns a gateway at once. It connects to its nodes in the background; Ready says how that
// goes.
func Open(o Options) (*Gateway, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	g := &Gateway{o: o.withDefaults(), started: time.Now(), subjects: newSubjectInterner(internedSubjects)}
	g.log = throttle.New(g.o.Logger)
	g.workers = admission.NewPool(admission.Options{Workers: maxprocs.Processors, Room: maxLong, MaxAge: g.o.Limits.MaxQueueAge})
	g.members = newMembers(discoveryOf(&g.o.Client))
	g.link.waitsFor = g.o.WaitsFor
	listener := g.o.wire()
	hub, _ := listener.WatchOptions() // the interval is the nodes'
	g.watches = watch.NewHub(&upstream{link: &g.link}, hub)
	nodes := g.o.Client
	nodes.Addresses, nodes.Discovery = nil, g.members
	if o.Listen != "" {
		g.front = newFront(g)
		if err := g.front.Listener.Start(); err != nil {
			return nil, err
		}
		nodes.Loops = g.front
	}
	if err := g.link.open(nodes); err != nil {
		return nil, errors.Join(err, g.closeFront())
	}
	ctx, stop := context.WithCancel(context.Background())
	g.stop = stop
	connected := make(chan struct{})
	g.wg.Go(func() {
		defer close(connected)
		g.link.connect(ctx, g.log, g.learnDelays)
	})
	g.wg.Go(func() { g.probe(ctx, connected) })
	if g.front != nil && o.Guard != nil {
		g.wg.Go(func() { g.front.followCatalog(ctx, connected) })
	}
	return g, nil
}

// Addr returns the address of the native listener, with the port that was really taken; nil if
// there is none.
func (g *Gateway) Addr() net.Addr {
	if g.front == nil {
		return nil
	}
	return g.front.Addr()
}

// Loops returns the server whose event loops serve native clients and carry the connections to
// nodes, for httpcompat.Options.Loops; nil = there is no native listener.
func (g *Gateway) Loops() *netloop.Server {
	if g.front == nil {
		return nil
	}
	return g.front.Server
}

// Done is closed when the native listener has stopped: after Shutdown, or because accepting failed
// (the log says why). It is nil if there is no listener.
func (g *Gateway) Done() <-chan struct{} {
	if g.front == nil {
		return nil
	}
	return g.front.Done()
}

// WaitsFor returns what names the nodes.
func (g *Gateway) WaitsFor() string { return g.o.WaitsFor }

// Close is Shutdown with ten seconds to drain.
func (g *Gateway) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	return g.Shutdown(ctx)
}

// closeTimeout bounds the drain of Gateway.Close.
const closeTimeout = 10 * time.Second

// Shutdown refuses new native requests, waits until those under way are answered and sent or ctx
// has ended, whose error it then returns, and ends all others within Options.Client.Timeouts.Close.
// A second call does nothing.
func (g *Gateway) Shutdown(ctx context.Context) error {
	if g.closed.Swap(true) {
		return nil
	}
	var err error
	if g.front != nil {
		err = g.front.Shutdown(ctx)
	}
	g.watches.Close()
	g.stop()
	g.wg.Wait()
	err = errors.Join(err, g.link.close())
	g.workers.Close()
	return err
}

// closeFront ends the native listener of a gateway that could not be opened.
func (g *Gateway) closeFront() error {
	if g.front == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	return g.front.Shutdown(ctx)
}

// newID returns 32 random hexadecimal digits.
func newID() string {
	var id [16]byte
	rand.Read(id[:]) // never fails: it ends the process instead
	return hex.EncodeToString(id[:])
}
