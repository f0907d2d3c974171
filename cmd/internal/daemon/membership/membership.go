// Package membership makes a node a member of a cluster: it finds out the cluster, joins it, and
// lists the node in etcd or describes it to its fixed peers.
package membership

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/internal/cluster/roster"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

// Membership finds out which cluster a node belongs to, has the node join it, and publishes the
// node's record. A node that is a member already does not need etcd.
type Membership struct {
	c         *conf.Config
	log       *slog.Logger
	version   string
	admission *admission
	directory directory
	stream    *streamPeers // nil unless the node is on JetStream

	node   *server.Node
	http   string // address of the JSON endpoints, as others dial it; "": none
	admin  string
	served atomic.Bool // the latest record has the addresses for clients
	found  atomic.Bool // the directory has listed those addresses at least once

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
func Open(c *conf.Config, version string, tls *certs.Store, log *slog.Logger) (*Membership, error) {
	m := &Membership{c: c, log: log, version: version, admission: &admission{log: log}, stop: func() {}}
	if c.FixedPeers() {
		m.directory = &fixedPeers{c: c, log: log, version: version, admission: m.admission,
			roster: &roster.Node{Roster: roster.Roster{Peers: c.Cluster.Peers, TLS: tls}}}
		return m, nil
	}
	etcd, err := openEtcd(c, m.admission, log)
	if err != nil {
		return nil, err
	}
	m.directory = etcd
	if c.OnJetStream() {
		m.stream = &streamPeers{c: c, registry: etcd.registry, registered: etcd.registered}
	}
	return m, nil
}

// Options returns the cluster options of the node. Opening the node ends with ctx.
func (m *Membership) Options(ctx context.Context) (*server.Cluster, error) {
	secret, err := auth.Secret(m.c.SecretFile(), m.c.Server.Loopback())
	if err != nil {
		return nil, err
	}
	o := &server.Cluster{RaftOptions: raftOptions(m.c, secret)}
	m.directory.configure(ctx, o)
	return o, nil
}

// raftOptions returns the options of the built-in log that the configuration decides.
func raftOptions(c *conf.Config, secret []byte) replica.RaftOptions {
	s, l, host := &c.Server, &c.Cluster.Log, c.Server.Host()
	return replica.RaftOptions{
		Listen: s.ReplicationPort.Addr(s.Bind), Advertise: cmp.Or(s.ReplicationAddr, s.ReplicationPort.Addr(host)),
		Native: s.NativePort.Addr(host), Expect: s.Expect, Learner: !s.Voter, Prefer: s.Mode == conf.Master,
		SnapshotBytes: l.SnapshotBytes, SnapshotEntries: uint64(l.SnapshotEntries),
		TrailingBytes: l.TrailingBytes, TrailingLogs: uint64(l.TrailingEntries),
		CompareEvery: c.Cluster.CompareEvery,
		Secret:       secret,
	}
}

// Waits returns what the node waits for before it can open; nil: nothing. A nil Membership waits
// for nothing.
func (m *Membership) Waits() error {
	if m == nil {
		return nil
	}
	if waits := m.admission.waits.Load(); waits != nil {
		return *waits
	}
	return nil
}

// Begin publishes the node, has it join its cluster, and keeps its record up to date until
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
	if err := m.directory.enter(ctx, n, m.record()); err != nil {
		return err
	}
	if n.OnStream() {
		remembered := m.stream.recallPeers(n)
		m.wg.Go(func() { m.stream.watchPeers(ctx, remembered) })
	} else if !m.admission.founded {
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
		m.directory.publish(now)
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
		} else if cause := m.directory.misconfigured(ctx, isRejection(err)); cause != "" && ctx.Err() == nil {
			t.warn("the node has not joined its cluster yet; it keeps trying", err, "asked", addresses, "probable_cause", cause)
		} else if (m.c.Server.Bootstrap || m.c.BootstrapsWithData()) && !m.c.FixedPeers() && m.node.Applied() == 0 && ctx.Err() == nil {
			t.warn("the node has not joined its cluster yet; it keeps trying", err, "asked", addresses,
				"probable_cause", "the data directory is new, but etcd has a cluster from an earlier start, whose master is not running",
				"to_keep_that_cluster", "start its nodes with their own data directories; the start scripts use data/NAME.db, "+
					"or an existing data/NAME. If it has lost its majority, see docs/operate/recovery.md",
				"to_start_an_empty_cluster", "stop all nodes, run `kamaitachi member forget-cluster`, start them again with new directories "+
					"and [server] bootstrap = true on the master, and restart the gateways")
		} else if ctx.Err() == nil {
			t.warn("the node has not joined its cluster yet; it keeps trying", err, "asked", addresses,
				"if_that_cluster_is_lost", "stop its nodes and save the data of each with `kamaitachi backup -db DIR FILE`; only then "+
					"run `kamaitachi member forget-cluster` if it uses etcd, move their data directories away, restore the newest backup on "+
					"one node and start them again (docs/operate/recovery.md, Recover from the loss of a majority)")
		}
		if pause.For(ctx, retryEvery) != nil {
			return
		}
	}
}

// addresses returns the replication addresses of other nodes from the log, the configuration and
// the directory.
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
	for _, peer := range slices.Concat(m.c.Cluster.Peers, m.directory.addresses(ctx)) {
		add(peer)
	}
	return all
}

// isRejection reports whether a running node has rejected a request to join.
func isRejection(err error) bool {
	return errors.Is(err, replica.ErrSecret) || errors.Is(err, replica.ErrOtherCluster)
}

// Check returns nil once clients can find the node, else why the node is not ready. If etcd is
// unreachable, the node becomes ready without it after two timeouts.
func (m *Membership) Check() error {
	if m.found.Load() {
		return nil
	}
	found, err := m.directory.check(m.served.Load())
	if found {
		m.found.Store(true)
	}
	return err
}

// Leave removes the node from the directory, so that clients stop using it.
func (m *Membership) Leave() {
	m.stop()
	m.wg.Wait()
	m.directory.leave()
}

// Close closes the directory.
func (m *Membership) Close() {
	m.Leave()
	m.directory.close()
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
