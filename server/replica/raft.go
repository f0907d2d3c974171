package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/internal/base/fatal"
	"github.com/kamaitachi/kamaitachi/internal/base/notifier"
	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/internal/net/sockets"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica/raftfiles"
)

const (
	// firstTerm is the term of the data from which a cluster is formed.
	firstTerm = 1
	// maxAppendEntries bounds the entries of one request to a slave. Together with EntryBytes it
	// bounds the size of the request.
	maxAppendEntries = 32
	// cachedEntries is how many of the newest entries are kept in memory for slaves that are close
	// behind.
	cachedEntries = 128
	// transportTimeout bounds the transfer of entries, and of each 256 KiB of a snapshot.
	transportTimeout = 10 * time.Second
	// transportPool is the number of idle connections that are kept to each node.
	transportPool = 3
)

// Keys of the values in the votes file.
var (
	keyTerm     = []byte("CurrentTerm")  // the library's
	keyVoteTerm = []byte("LastVoteTerm") // the library's
	keyVote     = []byte("LastVoteCand") // the library's
	keyCluster  = []byte("kamaitachi/cluster")
	keyNode     = []byte("kamaitachi/node")
	// 1 once there have been RaftOptions.Expect voters
	keyFormed = []byte("kamaitachi/formed")
	keyLog    = []byte("kamaitachi/log") // 1 if there is a log
	// the newest applied configuration, in the library's form
	keyServers = []byte("kamaitachi/servers")
	// ids of members that were removed (removed.go)
	keyRemoved = []byte("kamaitachi/removed")
	keyGone    = []byte("kamaitachi/gone") // 1 if this node was removed
	// what is damaged, while the log is being repaired
	keyRepairing = []byte("kamaitachi/repairing")
)

// Raft is the log of a node of a cluster: a queue with group commit, hashicorp/raft, and a Machine.
type Raft struct {
	queue    // its o is o.Log
	o        RaftOptions
	cluster  id
	node     id
	instance id // of this run of the node

	lock      io.Closer // of the directory
	files     *votes    // votes, identity and notes of this node
	entries   *raftfiles.Log
	logs      *watchedLog // wraps entries
	snaps     *snapshotStore
	stream    *stream
	transport keptTransport
	commits   commits
	control   control
	fsm       *fsm
	library   atomic.Pointer[raft.Raft] // replaced by recover.go

	time    int64         // timestamp of the newest entry; owned by append
	slots   chan struct{} // one token for each entry on its way
	sent    chan sentGroup
	formed  chan struct{} // closed once there have been enough voters
	once    sync.Once     // closes formed
	removed chan struct{} // closed when this node is removed
	gone    sync.Once     // closes removed
	// the latest term in which this node, as master, has applied an entry of its own
	marked    atomic.Uint64
	ready     atomic.Bool       // the node has caught up since it was opened
	notifier  notifier.Notifier // wakes waiters when marked, ready or the master has changed
	verify    sharing[uint64]
	ahead     sharing[uint64] // on a slave: the index that the master names
	peers     peers
	handovers handovers
	book      addressBook
	acks      acks
	stall     stall
	duplicate atomic.Bool // another process holds the id
	levels    levels

	ctx     context.Context // ends when Close starts to stop goroutines
	cancel  context.CancelFunc
	drained sync.WaitGroup // append, acknowledge
	wg      sync.WaitGroup // leaderLoop, watch
	// goroutines that those above and callers start; at most one for each flag below
	workers    workers
	repairing  atomic.Pointer[string] // what is damaged; nil: no repair is running
	repairTo   atomic.Uint64          // the index up to which the log must reach; 0: not known yet
	filtered   chan raft.RPC          // of repairTransport
	asking     atomic.Bool
	retake     atomic.Bool             // a new snapshot is needed, since the newest is damaged
	installing atomic.Bool             // Install replaces the data
	taken      atomic.Pointer[entryID] // the last entry of the snapshot whose data the machine got last; nil: none

	views   views
	mends   mending
	compare comparison

	marking  atomic.Bool
	catching atomic.Bool
	snapping atomic.Bool
	changing atomic.Bool
	joining  atomic.Bool
	locating atomic.Bool
	greeted  introductions
	deciding sync.Mutex    // held by who changes the members upon what they are
	ledSince time.Time     // owned by leaderLoop; zero: this node does not lead
	heard    time.Time     // owned by leaderLoop: when there was a master, or when joinAgain asked for one
	inFlight inFlight      // groups between append and acknowledge
	disks    clusterDisks  // free space on the disks of the cluster
	reset    chan struct{} // has a token when the library must be restarted

	lines   *throttle.Log // throttled
	failing sync.Once
	closing sync.Once
	err     error // result of Close
}

var _ Log = (*Raft)(nil)

// Open opens the log in o.Dir, or creates one, and takes part in its cluster. It returns before
// there is a master.
//
// With Bootstrap a node without a log forms a cluster of its own; its machine keeps its data.
// Without Bootstrap such a node waits until the master adds it (Join), and its machine must be
// empty. Errors wrap ErrRaftOptions, ErrStateLost, ErrHasData, ErrDuplicate or ErrOtherCluster, or
// are those of the file system and the network.
func Open(o RaftOptions) (_ *Raft, err error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	r := &Raft{o: o.withDefaults(), reset: make(chan struct{}, 1), formed: make(chan struct{}), removed: make(chan struct{})}
	r.queue, r.lines = newQueue(r.o.Log), throttle.New(r.o.Logger)
	r.slots, r.sent = make(chan struct{}, r.o.InFlight), make(chan sentGroup, r.o.InFlight)
	r.ctx, r.cancel = context.WithCancel(context.Background())
	r.peers.init()
	r.instance = id(newNonce())
	defer func() {
		if err != nil {
			r.cancel()
			err = fmt.Errorf("open the log %s: %w", o.Dir, errors.Join(err, r.release()))
		}
	}()
	if err := r.openFiles(); err != nil {
		return nil, err
	}
	if err := errors.Join(r.identify(), r.openMending()); err != nil {
		return nil, err
	}
	if err := r.listen(); err != nil {
		return nil, err
	}
	if err := r.begin(); err != nil {
		return nil, err
	}
	r.drained.Go(r.sendEntries)
	r.drained.Go(r.acknowledge)
	r.wg.Go(r.leaderLoop)
	r.wg.Go(r.watch)
	return r, nil
}

// listen opens the port and the transport over it.
func (r *Raft) listen() error {
	listener, err := r.o.listen()
	if err != nil {
		return err
	}
	most := cmp.Or(r.o.MaxPeers, defaultMaxPeers)
	slots := sockets.NewSlots(most + spareSlots)
	s := &stream{
		listener: sockets.Wrap(listener, slots, r.o.Logger), slots: slots, most: most, dialer: r.o.Dialer,
		cluster: r.cluster, node: r.node, secret: r.o.Secret, tls: r.o.TLS,
		check:   func(address string, member raft.ServerID) error { return r.checkPeer(r.ctx, address, member) },
		refuses: r.refusesCaller, serve: r.servePeer, met: r.peers.met, describe: r.o.Describe,
		accepted: make(chan net.Conn), ended: make(chan struct{}), conns: map[net.Conn]struct{}{},
		ports: r.o.Ports, log: r.o.Logger, lines: throttle.New(r.o.Logger),
	}
	if s.advertise, err = Advertise(r.o.Advertise, listener.Addr().String()); err != nil {
		return errors.Join(err, listener.Close())
	}
	s.native.Store(&r.o.Native)
	r.control.lines = map[string]*line{}
	r.control.dial = func(address string, timeout time.Duration) (net.Conn, error) {
		return s.dial(address, purposeControl, timeout)
	}
	r.compare.control.lines, r.compare.control.dial = map[string]*line{}, r.control.dial
	r.stream = s
	r.transport = keptTransport{disk: r.o.Log.Disk, commits: &r.commits, acks: &r.acks, beats: new(sync.RWMutex), NetworkTransport: raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: s, MaxPool: transportPool, Timeout: transportTimeout, Logger: hclogger(r.o.Logger),
	}), target: r.book.target, await: r.awaitReturn}
	return nil
}

// begin forms a cluster if needed, and starts the library.
func (r *Raft) begin() error {
	if err := r.checkNotCopied(); err != nil {
		return err
	}
	if err := r.sealVote(); err != nil {
		return err
	}
	state, err := raft.HasExistingState(r.logs, r.files, r.snaps)
	if err != nil {
		return err
	}
	if !state && r.o.Bootstrap {
		if err := r.form(); err != nil {
			return err
		}
	}
	noted := r.notedServers()
	r.fsm = &fsm{r: r, time: r.o.Machine.Time()}
	if err := r.startLibrary(); err != nil {
		return err
	}
	r.noteVoters(withServers(r.members(), noted))
	if err := r.o.Machine.SetMember(); err != nil {
		return err
	}
	r.stream.start()
	return nil
}

// form creates the log of a cluster with this node as the only member.
func (r *Raft) form() error {
	level := r.offered()
	if err := r.raiseLevels(level, level); err != nil {
		return err
	}
	servers := raft.Configuration{Servers: []raft.Server{{
		Suffrage: raft.Voter, ID: raft.ServerID(r.node.String()), Address: r.transport.LocalAddr(),
	}}}
	if r.o.Machine.Applied() == 0 {
		return raft.BootstrapCluster(r.o.config(r.node.String()), r.logs, r.files, r.snaps, r.transport, servers)
	}
	// The snapshot comes first: a crash after it leaves a log that works.
	if err := r.firstSnapshot(servers); err != nil {
		return fmt.Errorf("create a log from the data: %w", err)
	}
	return r.files.SetUint64(keyTerm, firstTerm)
}

// startLibrary starts an instance of the library over the open files.
func (r *Raft) startLibrary() error {
	newest, err := r.snaps.newest()
	if err != nil {
		return err
	}
	if newest != nil {
		r.taken.Store(&entryID{newest.Index, newest.Term})
	}
	c := r.o.config(r.node.String())
	// The machine keeps its state itself. It restores a snapshot only if it lacks some of its data.
	c.NoSnapshotRestoreOnStart = newest == nil || newest.Index <= r.o.Machine.Applied()
	cache, err := raft.NewLogCache(cachedEntries, r.logs)
	if err != nil {
		return err
	}
	var transport raft.Transport = r.transport
	if r.Repairing() != "" || r.filtered != nil {
		transport = r.newRepairTransport()
	}
	if r.Repairing() != "" {
		c.HeartbeatTimeout, c.ElectionTimeout = noElection, noElection
	}
	lib, err := raft.NewRaft(c, r.fsm, cache, r.files, r.snaps, transport)
	if err != nil {
		return err
	}
	r.library.Store(lib)
	return nil
}

// lib returns the running instance of the library.
func (r *Raft) lib() *raft.Raft { return r.library.Load() }

// Addr returns the address at which other nodes reach this one, with the real port.
func (r *Raft) Addr() string { return r.stream.advertise }

// NodeID returns the id of this node in its cluster.
func (r *Raft) NodeID() string { return r.node.String() }

// Role returns RoleMaster or RoleSlave.
func (r *Raft) Role() string {
	if r.leads() {
		return RoleMaster
	}
	return RoleSlave
}

// ClusterID returns the id of the cluster.
func (r *Raft) ClusterID() string { return r.cluster.String() }

// SetNative changes the address at which clients reach this node. The other nodes learn it with the
// next report.
func (r *Raft) SetNative(address string) error {
	if len(address) > maxAddress {
		return fmt.Errorf("%w: an address of %d bytes, at most %d are allowed", ErrRaftOptions, len(address), maxAddress)
	}
	r.stream.native.Store(&address)
	return nil
}

// Native returns the address at which clients reach this node; "": not known.
func (r *Raft) Native() string { return *r.stream.native.Load() }

// leader returns the replication address and the id of the master; "": there is none, or it is not
// known.
func (r *Raft) leader() (address, node string) {
	a, n := r.lib().LeaderWithID()
	return string(a), string(n)
}

// notMaster returns the error of a node that is not the master.
func (r *Raft) notMaster() error {
	address, node := r.leader()
	native := r.peers.native(node)
	if node == r.node.String() {
		native = *r.stream.native.Load()
	}
	e := protocol.Errorf(protocol.CodeNotMaster, "this node is not the master, and no master is known; try again")
	switch {
	case native != "":
		e.Message = "this node is not the master; send writes to " + native
	case address != "":
		e.Message = "this node is not the master; node " + node + " is"
	}
	e.Detail = native
	return e
}

// fatal reports an error after which the node cannot continue.
func (r *Raft) fatal(err error) {
	r.failing.Do(func() {
		fatal.Log(r.o.Logger, "the node cannot continue", "error", err)
		r.queue.fail(err)
		r.o.Fatal(err)
	})
}

// Close refuses further writes, waits for the outcome of those in the queue, hands leadership over
// if possible, and stops. The machine may be closed afterwards. Further calls do nothing.
func (r *Raft) Close() error {
	r.closing.Do(func() {
		r.shut()
		r.drained.Wait()
		r.HandOver()
		r.cancel()
		r.err = r.release()
	})
	return r.err
}

// release stops all goroutines and closes all files.
func (r *Raft) release() error {
	var errs []error
	r.wg.Wait()
	r.workers.wait()
	if lib := r.lib(); lib != nil {
		errs = append(errs, lib.Shutdown().Error())
		r.transport.settle()
	}
	if r.stream != nil {
		r.control.end()
		r.compare.control.end()
		r.transport.CloseStreams()
		errs = append(errs, r.transport.end())
		r.stream.wg.Wait()
	}
	if r.entries != nil {
		errs = append(errs, r.entries.Close())
	}
	if r.files != nil {
		errs = append(errs, r.files.Close())
	}
	if r.lock != nil {
		errs = append(errs, r.lock.Close())
	}
	return errors.Join(errs...)
}
