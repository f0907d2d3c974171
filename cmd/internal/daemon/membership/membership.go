// Package membership makes a node a member of a cluster: it finds out the cluster, joins it, and
// lists the node in etcd or describes it to its fixed peers.
package membership

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/internal/cluster/discovery"
	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/internal/cluster/roster"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

// Membership finds out which cluster a node belongs to, has the node join it, and lists the node in
// etcd. A node that is a member already does not need etcd.
type Membership struct {
	c        *conf.Config
	log      *slog.Logger
	registry *registry.Registry // nil with fixed peers
	roster   *roster.Node       // nil with etcd
	version  string
	began    time.Time
	founded  bool // this process has formed the cluster

	node   *server.Node
	http   string // address of the JSON endpoints, as others dial it; "": none
	admin  string
	listed atomic.Pointer[registry.Registration]
	served atomic.Bool                   // the latest record has the addresses for clients
	found  atomic.Bool                   // etcd has listed those addresses at least once
	waits  atomic.Pointer[error]         // what the node waits for before it can open; nil: nothing
	peers  atomic.Pointer[[]server.Peer] // of a node on JetStream, as etcd last listed them
	known  atomic.Pointer[[]server.Peer] // those and the remembered ones, for use without etcd

	stop context.CancelFunc
	wg   sync.WaitGroup
}

const (
	retryEvery = 300 * time.Millisecond // between two attempts to find or join the cluster
	quietFor   = 2 * time.Second        // a waiting node logs nothing for so long
	watchEvery = 50 * time.Millisecond  // between two checks of the node's state
	claimEvery = 30 * time.Second       // between two claims of the cluster name
	leaveWait  = 3 * time.Second        // for etcd to remove the node from its list
)

// Open returns the membership of a node that is not open yet.
func Open(c *conf.Config, version string, tls *certs.Store, log *slog.Logger) (m *Membership, err error) {
	m = &Membership{c: c, log: log, version: version, began: time.Now(), stop: func() {}}
	if c.FixedPeers() {
		m.roster = &roster.Node{Roster: roster.Roster{Peers: c.Cluster.Peers, TLS: tls}}
	} else if m.registry, err = discovery.Open(c, log); err != nil {
		return nil, err
	}
	return m, nil
}

// Options returns the cluster options of the node. Opening the node ends with ctx.
func (m *Membership) Options(ctx context.Context) (*server.Cluster, error) {
	s, l, host := &m.c.Server, &m.c.Cluster.Log, m.c.Server.Host()
	secret, err := auth.Secret(m.c.SecretFile(), s.Loopback())
	if err != nil {
		return nil, err
	}
	o := &server.Cluster{
		RaftOptions: replica.RaftOptions{
			Listen: s.ReplicationPort.Addr(s.Bind), Advertise: cmp.Or(s.ReplicationAddr, s.ReplicationPort.Addr(host)),
			Native: s.NativePort.Addr(host), Expect: s.Expect, Learner: !s.Voter, Prefer: s.Mode == conf.Master,
			SnapshotBytes: l.SnapshotBytes, SnapshotEntries: uint64(l.SnapshotEntries),
			TrailingBytes: l.TrailingBytes, TrailingLogs: uint64(l.TrailingEntries),
			CompareEvery: m.c.Cluster.CompareEvery,
			Secret:       secret, AcceptUnproven: m.c.Cluster.AcceptUnproven,
		},
		Admit: func(cluster, node string) (string, bool, error) {
			return m.admit(ctx, awaitsEtcd, func() (string, bool, error) { return m.ask(ctx, cluster, node) })
		},
	}
	if m.roster != nil {
		m.useRoster(ctx, o)
	}
	return o, nil
}

// admit finds out which cluster a node without a log joins. It repeats the attempt while its error
// is temporary, until ctx ends.
func (m *Membership) admit(ctx context.Context, temporary func(error) bool, attempt func() (string, bool, error)) (id string, bootstrap bool, err error) {
	t := newThrottledLog(m.log)
	for {
		id, bootstrap, err = attempt()
		switch {
		case ctx.Err() != nil:
			return "", false, ctx.Err()
		case err == nil:
			m.waits.Store(nil)
			m.founded = bootstrap
			m.log.Info("the node has determined its cluster", "cluster", id, "founds_it", bootstrap)
			return id, bootstrap, nil
		case !temporary(err):
			return "", false, err
		}
		waits := fmt.Errorf("%w: %w", errNoCluster, err)
		m.waits.Store(&waits)
		t.warn(errNoCluster.Error(), err)
		if pause.For(ctx, retryEvery) != nil {
			return "", false, ctx.Err()
		}
	}
}

// Waits returns what the node waits for before it can open; nil: nothing. A nil Membership waits
// for nothing.
func (m *Membership) Waits() error {
	if m == nil {
		return nil
	}
	if waits := m.waits.Load(); waits != nil {
		return *waits
	}
	return nil
}

// errNoCluster is the reason why a first start waits.
var errNoCluster = errors.New("the node has no cluster data yet and waits to learn which cluster to join")

// Begin lists the node in etcd, has it join its cluster, and keeps its record up to date until
// Leave. http and admin are the addresses of those ports; "": the port is off.
func (m *Membership) Begin(n *server.Node, http, admin string) error {
	m.node = n
	host := m.c.Server.Host()
	for _, front := range []struct {
		of string
		to *string
	}{{http, &m.http}, {admin, &m.admin}} {
		if _, port, err := net.SplitHostPort(front.of); err == nil {
			*front.to = net.JoinHostPort(host, port)
		}
	}
	ctx, stop := context.WithCancel(context.Background())
	m.stop = stop
	if m.registry != nil {
		listed, err := m.registry.Register(m.record())
		if err != nil {
			return err
		}
		m.listed.Store(listed)
		m.wg.Go(func() { m.claim(ctx) })
	}
	if n.OnStream() {
		remembered := m.recallPeers()
		m.wg.Go(func() { m.watchPeers(ctx, remembered) })
	} else if !m.founded {
		m.wg.Go(func() { m.join(ctx) })
	}
	m.wg.Go(func() { m.follow(ctx) })
	return nil
}

// record returns the node's record. It has no client addresses until the node answers queries.
func (m *Membership) record() registry.Record {
	r := registry.Record{
		ID: m.node.NodeID(), Name: m.c.Server.ServiceName, Replication: m.node.Replication(), Role: m.node.Role(),
		Version: m.version, Zone: m.c.Cluster.Zone, ClusterID: m.node.ClusterID(), Admin: m.admin,
	}
	if m.node.OnStream() {
		r.Shard, r.Shards = m.c.Cluster.Shard, m.c.Cluster.Shards
	}
	if m.node.Ready() {
		r.Native, r.HTTP = m.node.Native(), m.http
	}
	return r
}

// follow keeps the node's record up to date.
func (m *Membership) follow(ctx context.Context) {
	last := registry.Record{}
	for pause.For(ctx, watchEvery) == nil {
		now := m.record()
		if m.roster != nil {
			m.describe(now)
		} else if now != last {
			if err := m.listed.Load().Update(now); err != nil {
				m.log.Warn("cannot update the node's record in etcd", "error", err)
			}
		}
		m.served.Store(now.Native != "")
		if last.Role != "" && last.Role != now.Role {
			m.log.Info("the node's role changed", "role", now.Role)
		}
		last = now
	}
}

// join asks the master to add the node, or to update its address, until the master agrees or the
// node itself leads.
func (m *Membership) join(ctx context.Context) {
	t := newThrottledLog(m.log)
	for m.node.Role() != replica.RoleMaster {
		addresses := m.addresses(ctx)
		if err := m.node.Join(ctx, addresses...); err == nil {
			m.log.Info("the master accepted the node")
			return
		} else if cause := m.misconfigured(ctx, err); cause != "" && ctx.Err() == nil {
			t.warn("the node has not joined its cluster yet; it keeps trying", err, "asked", addresses, "probable_cause", cause)
		} else if ctx.Err() == nil {
			t.warn("the node has not joined its cluster yet; it keeps trying", err, "asked", addresses,
				"if_that_cluster_is_lost", "stop its nodes and save the data of each with `kamaitachi backup -db DIR FILE`; only then "+
					"run `kamaitachi member forget-cluster` if it uses etcd, move their data directories away, restore the newest backup on "+
					"one node and start them again (docs/recovery.md, Recover from the loss of a majority)")
		}
		if pause.For(ctx, retryEvery) != nil {
			return
		}
	}
}

// addresses returns the replication addresses of other nodes from the log, the configuration and
// etcd.
func (m *Membership) addresses(ctx context.Context) []string {
	var all []string
	own := m.node.Replication()
	add := func(address string) {
		if address != "" && address != own && !slices.Contains(all, address) {
			all = append(all, address)
		}
	}
	status := m.node.Status()
	add(status.Master.Address)
	for _, other := range status.Members {
		add(other.Address)
	}
	for _, peer := range m.c.Cluster.Peers {
		add(peer)
	}
	if m.registry == nil {
		return all
	}
	if records, err := m.registry.List(ctx); err == nil { // without etcd the other sources must do
		for _, r := range records {
			if r.ClusterID == m.node.ClusterID() {
				add(r.Replication)
			}
		}
	}
	return all
}

// Reasons of Check.
var (
	errUnlisted    = errors.New("etcd does not list the node yet")
	errUndescribed = errors.New("the node gives its peers no client addresses until it is ready")
	errUnserved    = errors.New("etcd lists the node, but without its client addresses until it is ready")
)

// Check returns nil once clients can find the node, else why the node is not ready. If etcd is
// unreachable, the node becomes ready without it after two timeouts.
func (m *Membership) Check() error {
	listed := m.listed.Load()
	switch {
	case m.found.Load():
	case m.roster != nil && m.served.Load():
		m.found.Store(true)
	case m.roster != nil:
		return errUndescribed
	case listed == nil:
		return errUnlisted
	case m.served.Load() && listed.Current():
		m.found.Store(true)
	case listed.Held():
		return errUnserved
	case time.Since(m.began) < 2*m.c.Etcd.Timeout:
		return errUnlisted
	}
	return nil
}

// Leave removes the node from the list in etcd, so that clients stop using it.
func (m *Membership) Leave() {
	m.stop()
	m.wg.Wait()
	listed := m.listed.Load()
	if listed == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), leaveWait)
	defer cancel()
	if err := listed.Close(ctx); err != nil {
		m.log.Warn("cannot remove the node's record from etcd; the record expires by itself", "error", err)
	}
}

// Close closes the connection to etcd.
func (m *Membership) Close() {
	m.Leave()
	if m.registry == nil {
		return
	}
	if err := m.registry.Close(); err != nil {
		m.log.Debug("closing the connection to etcd failed", "error", err)
	}
}

// throttledLog logs what the node waits for. It is silent at first and throttled later.
type throttledLog struct {
	lines *throttle.Log
	first time.Time // end of the silence
}

func newThrottledLog(log *slog.Logger) *throttledLog {
	return &throttledLog{throttle.New(log), time.Now().Add(quietFor)}
}

func (t *throttledLog) warn(what string, err error, more ...any) {
	if time.Now().After(t.first) {
		t.lines.Warn(what, what, append([]any{"error", err}, more...)...)
	}
}
