package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/freshness"
	"github.com/kamaitachi/kamaitachi/internal/cluster/shards"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/watch"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/backup"
	"github.com/kamaitachi/kamaitachi/server/cache"
	"github.com/kamaitachi/kamaitachi/server/disk"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/state"
)

// closeTimeout bounds the drain of Node.Close.
const closeTimeout = 10 * time.Second

// calls gives a node the methods of an operation.Handler, such as Put and Query.
type calls = operation.Handler

// Node is an open node.
type Node struct {
	calls // It is Node.Call.

	o         Options
	nodeID    string
	clusterID string
	engine    nodeEngine
	expiring  atomic.Bool // an entry of dropExpired is in flight
	warm      reader      // the engine without its store, for callers that must not block
	quick     reader      // the same for event loops, which no screen may hold up
	log       replica.Log
	disk      *disk.Disk
	member    membership
	freshness *freshness.Monitor // nil = the node is standalone
	share     protocol.Share
	shardKey  *shards.Key
	front     *front
	listener  *wire.Listener // of front; nil without Options.Listen
	replies   *replies       // nil = none are kept
	blocks    *cache.Store   // of series; nil = none are kept
	warmStart *warmStart     // of the replies; nil = none are kept
	workers   admission.Workers
	watches   *watch.Hub
	sender    *backup.Sender
	receiver  *backup.Receiver
	started   time.Time

	defining chan struct{} // full while formulas or saved screens are written
	held     releaseHold

	backupTime atomic.Int64 // of the last verified backup, in Unix seconds; 0 = none

	shutdown sync.Mutex  // one Shutdown at a time
	closed   atomic.Bool // nothing is served any more
	unready  atomic.Bool // queries are not answered yet
	settling sync.WaitGroup
	settled  context.CancelFunc // ends settling
	hits     hits
	json     atomic.Pointer[func() JSONAnswers] // nil = there are none yet
	scrubber *scrubber                          // nil = files are read only when they are needed
	closers  []func() error
}

// Open opens the data in o.Dir, loads the engine, fills a store without tables with o.Catalog, and
// listens at o.Listen. Errors wrap ErrOptions, ErrInsecure, ErrBusy, ErrMember,
// engine.ErrHeapBytes, or one of the store's.
//
// A node of a cluster (o.Cluster) is returned before it knows which node leads, and before it has
// caught up: see Ready. Until then queries are refused with ErrStarting. Its catalog is filled by
// whoever leads, through the log. With o.Stream, Open waits until the stream responds and any
// checkpoint is loaded; its errors then also wrap those of package stream.
func Open(o Options) (_ *Node, err error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	o = o.withDefaults()
	blocks, err := o.budget()
	if err != nil {
		return nil, err
	}
	o.Engine.NoSync = o.Engine.NoSync || o.replicated() // the log is synced on a majority instead
	d, err := o.watchDisk()
	if err != nil {
		return nil, fmt.Errorf("open the node in %s: %w", o.Dir, err)
	}
	closers := []func() error{d.Close, o.Stream.close}
	defer func() {
		if err != nil {
			err = errors.Join(err, closeAll(closers))
		}
	}()
	st, err := state.Open(o.Dir, o.Store, o.Engine)
	if err != nil {
		return nil, fmt.Errorf("open the node in %s: %w", o.Dir, o.tooSmall(err))
	}
	closers = append(closers, st.Close, o.connectShards(st))
	d.KeepBallast()
	var replies *warmStart
	if o.ReplyBytes >= 0 && o.Engine.Disabled&caches.Replies == 0 {
		replies = openWarmStart(&o, st) // before anything is applied
		closers = append(closers, replies.close)
	}
	if o.sender, err = backup.NewSender(o.Dir, o.Program, st, o.Logger); err != nil {
		return nil, err
	}
	closers = append(closers, o.sender.Close)
	log, err := o.openLog(st)
	if err != nil {
		return nil, err
	}
	closers = append(closers, log.Close)
	n := newNode(st.Engine(), st.Engine().Memory(), log, o)
	n.quick, n.held = st.Engine().Quick(), newReleaseHold(&o, log, st)
	n.blocks, n.disk, n.share, n.closers = blocks, d, st.Share(), closers
	n.clusterID, n.nodeID = st.Identity()
	n.keepReplies(replies)
	n.openBackups(st)
	if err := n.fillAlone(); err != nil {
		return nil, err
	}
	n.unready.Store(true)
	n.setReady(context.Background(), !n.Clustered())
	n.monitorFreshness(st)
	if err := n.listen(); err != nil {
		return nil, err
	}
	n.startSettling()
	n.startScrubbing(st)
	n.startExpiring()
	n.startPurging()
	return n, nil
}

// newNode returns a node over its parts, which does not listen yet.
func newNode(e nodeEngine, warm reader, log replica.Log, o Options) *Node {
	o = o.withDefaults()
	n := &Node{o: o, engine: e, warm: warm, quick: warm, log: log, workers: newWorkers(&o), started: time.Now()}
	n.calls = n.Call
	n.member = newMembership(n)
	n.defining = make(chan struct{}, 1)
	n.watches, n.shardKey = newWatches(n), o.shardKey()
	return n
}

// monitorFreshness tells the engine when the node is current. A member of a cluster gets a monitor
// for that, which startSettling runs.
func (n *Node) monitorFreshness(st *state.State) {
	st.Engine().SetServing(func() bool { return !n.unready.Load() })
	if n.Clustered() {
		n.freshness = freshness.New()
		st.Engine().SetStaleness(n.Staleness)
	}
}

// bare reports that the node has no tables and gets those of Options.Catalog.
func (n *Node) bare() bool {
	return len(n.o.Catalog) > 0 && len(n.engine.Catalog().Tables) == 0
}

// fillCatalog writes Options.Catalog into a node that has no tables.
func (n *Node) fillCatalog(ctx context.Context) error {
	if !n.bare() {
		return nil
	}
	if _, err := n.PutTables(ctx, &protocol.PutTables{Tables: n.o.Catalog}); err != nil {
		return fmt.Errorf("write the catalog to the empty store: %w", err)
	}
	return nil
}

// listen starts the listener, if there is to be one.
func (n *Node) listen() error {
	if n.o.Listen == "" {
		return nil
	}
	n.front = newFront(n)
	n.listener = n.front.Listener // before it runs: STATS over the wire reads it
	if err := n.listener.Start(); err != nil {
		return err
	}
	return n.member.advertise(n.listener.Addr().String())
}

// Addr returns the address of the native listener, with the port that was really taken; nil if
// there is none.
func (n *Node) Addr() net.Addr {
	if n.listener == nil {
		return nil
	}
	return n.listener.Addr()
}

// NodeID returns the id of this copy of the data, 32 hexadecimal digits.
func (n *Node) NodeID() string { return n.nodeID }

// ClusterID returns the id of the cluster, 32 hexadecimal digits.
func (n *Node) ClusterID() string { return n.clusterID }

// Role returns what the node is at this moment: "master" or "slave" in a cluster, else
// Options.Role.
func (n *Node) Role() string { return n.member.role() }

// Started returns when the node was opened.
func (n *Node) Started() time.Time { return n.started }

// Ready reports whether the node answers queries: its data are there and, in a cluster, as new as
// those of the others were when it was opened; it is neither shutting down nor has its listener
// failed.
func (n *Node) Ready() bool {
	if n.closed.Load() || n.unready.Load() {
		return false
	}
	return n.listener == nil || n.listener.Serving()
}

// Staleness says whether the node may lack recent writes of its cluster
// (docs/reference/watches.md#delayed-data). Such a node can still be ready. now must be the present
// time.
func (n *Node) Staleness(now time.Time) protocol.Staleness { return n.freshness.Staleness(now) }

// Done is closed when the native listener has stopped: after Shutdown, or because accepting failed
// (the log says why), after which the node should be shut down and the program end. It is nil if
// there is no listener.
func (n *Node) Done() <-chan struct{} {
	if n.listener == nil {
		return nil
	}
	return n.listener.Done()
}

// Close is Shutdown with ten seconds to drain.
func (n *Node) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	return n.Shutdown(ctx)
}

// Shutdown hands leadership over, if the node leads and another can, refuses new requests
// (CodeUnavailable), waits until those under way are answered and their replies sent or ctx has
// ended, closes all connections, and then closes the log and the store. It returns ctx's error,
// naming what was cut off, if not all was answered and sent. It may outlast ctx by the commit that
// is under way, since the store cannot be closed under it. A second call does nothing.
func (n *Node) Shutdown(ctx context.Context) error {
	n.shutdown.Lock()
	defer n.shutdown.Unlock()
	if n.closed.Load() {
		return nil
	}
	n.HandOver()
	var err error
	if n.listener != nil {
		err = n.listener.Shutdown(ctx)
	}
	n.watches.Close()
	n.closed.Store(true)
	n.workers.Close()
	n.unsettle()
	n.scrubber.stop()
	return errors.Join(err, n.closeFiles())
}

// closeAll closes what was opened, last first.
func closeAll(closers []func() error) error {
	var errs []error
	for i := len(closers) - 1; i >= 0; i-- {
		errs = append(errs, closers[i]())
	}
	return errors.Join(errs...)
}
