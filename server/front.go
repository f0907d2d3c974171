package server

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// front answers the native protocol for a node.
type front struct {
	*wire.Listener
	node    *Node
	handles *wire.Handles

	busy      sync.WaitGroup // requests that have left their event loops
	jobs      sync.Pool      // *job
	scratches chan *scratch  // free ones, for requests that have left them

	waiting     chan *job // to idle waiters
	idleWaiters atomic.Int32

	coordinators atomic.Int32 // waiters that run a screen of a split table
}

var (
	_ wire.Service = (*front)(nil)
	_ wire.Bundler = (*front)(nil)
)

// newFront returns a front whose listener does not run.
func newFront(n *Node) *front {
	f := &front{node: n}
	o := n.o.wire()
	o.Watches = n.watches
	f.Listener = wire.New(f, o)
	f.handles = wire.NewHandles(f.Limits())
	f.jobs.New = func() any { return new(job) }
	f.waiting = make(chan *job)
	f.scratches = make(chan *scratch, n.o.Workers+readers)
	return f
}

// Start implements wire.Service.
func (f *front) Start() {}

// Stop returns when every request is done with.
func (f *front) Stop() { f.busy.Wait() }

// ClusterID implements wire.Service.
func (f *front) ClusterID() (string, error) { return f.node.clusterID, nil }

// Welcome implements wire.Service.
func (f *front) Welcome(w *protocol.Welcome) (applied uint64) {
	catalog := f.node.engine.Catalog()
	w.Node, w.ClusterID, w.Role, w.CatalogVersion = f.node.nodeID, f.node.clusterID, f.node.Role(), catalog.Version
	w.Epoch = f.node.engine.Epoch()
	w.Stale = f.node.Staleness(time.Now())
	return catalog.Applied
}

// Applied implements wire.Service.
func (f *front) Applied() uint64 { return f.node.engine.Applied() }

// NewLoop implements wire.Service.
func (f *front) NewLoop() any {
	sc := &scratch{reader: f.node.quick, lists: f.node.engine.NewLists()}
	sc.series = sc.lists.Series()
	sc.replies.query.RememberHot()
	return sc
}

// Opened implements wire.Service.
func (f *front) Opened(*wire.Conn) any { return wire.NewPrepared[held](f.handles) }

// Closed implements wire.Service.
func (f *front) Closed(c *wire.Conn) { preparedOf(c).Close() }

// Speaks implements wire.Service.
func (f *front) Speaks(op protocol.Op) bool { return op.Operation().Spoken() && op != protocol.OpHello }

// Ready implements wire.Bundler.
func (f *front) Ready() error {
	if f.node.unready.Load() {
		return ErrStarting
	}
	return nil
}

// Flush implements wire.Service.
func (f *front) Flush(lo *wire.Loop) { lo.State().(*scratch).trim() }

// KnownTables returns the catalog for the listener's access checks.
func (f *front) KnownTables() *protocol.Catalog { return f.node.engine.Catalog() }
