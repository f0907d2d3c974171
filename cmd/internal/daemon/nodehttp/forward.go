package nodehttp

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/gateway"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// Forwarder sends writes that came to a node's JSON endpoints to the master, wherever that is. It
// gives each an origin, so that one whose outcome this node does not know can be sent to the next
// master without being carried out twice.
type Forwarder struct {
	node     *server.Node
	log      *slog.Logger
	id       protocol.ClientID
	sequence atomic.Uint64
	nodes    *transport.Client
}

// Dial connects to an address, as net.Dialer.DialContext does.
type Dial = func(ctx context.Context, network, address string) (net.Conn, error)

// OpenForwarder returns the forwarder of a node of a cluster. It connects to the others in the
// background, with dial and over TLS unless that is nil, and shows them this token.
func OpenForwarder(n *server.Node, token string, dial Dial, tls *certs.Store, log *slog.Logger) (*Forwarder, error) {
	nodes, err := transport.Open(transport.Options{Discovery: raftDiscovery{n}, Name: "node " + n.NodeID(),
		ClusterID: n.ClusterID(), Credentials: transport.Credentials{Token: token}, Dial: dial, TLS: tls,
		PassOverload: true, Trace: gateway.PassTrace})
	if err != nil {
		return nil, err
	}
	f := &Forwarder{node: n, log: log, nodes: nodes}
	rand.Read(f.id[:]) // never fails: it ends the process instead
	return f, nil
}

// writers is the number of client ids under which a forwarder numbers its writes. The cluster
// remembers a bounded number of the newest of each, and a forwarder may have more under way than
// that.
const writers = 16

// origin returns that of the next write.
func (f *Forwarder) origin() protocol.Origin {
	n := f.sequence.Add(1) - 1
	o := protocol.Origin{Client: f.id, Sequence: n/writers + 1}
	o.Client[0] ^= byte(n % writers)
	return o
}

// Close ends what is under way. A nil Forwarder has nothing.
func (f *Forwarder) Close() {
	if f != nil {
		_ = f.nodes.Close() // returns nil
	}
}

// elsewhere reports whether a write that this node answered so is to be sent to another one.
func (f *Forwarder) elsewhere(err error) bool {
	if err == nil || errors.Is(err, server.ErrClosed) {
		return false
	}
	var e *protocol.Error
	if !errors.As(err, &e) {
		return false
	}
	return e.Code == protocol.CodeNotMaster || e.Code == protocol.CodeUnknownOutcome || e.Code == protocol.CodeUnavailable
}

// Call executes an operation on this node or, if it is a write that this node cannot order, on the
// master. The request is not changed.
func (b *Backend) Call(ctx context.Context, c operation.Call) (uint64, error) {
	f := b.Forwarder
	if !c.Op.Writes() || f == nil || b.OnStream() { // there, the forwarder only asks other nodes for statistics
		return b.Node.Call(ctx, c)
	}
	c.Request = operation.Copy(c.Request)
	if origin := c.Request.(protocol.WriteMessage).WriteOrigin(); !origin.Given() {
		*origin = f.origin()
	}
	index, err := b.Node.Call(ctx, c)
	if !f.elsewhere(err) || !f.nodes.Connected() {
		return index, err
	}
	if index, err = f.nodes.Do(ctx, c, transport.CallOptions{User: auth.UserOf(ctx)}); err != nil {
		return 0, gateway.Answered(err)
	}
	f.show(ctx, index)
	return index, nil
}

// showWait bounds how long a write that went through another node waits to be seen here too.
const showWait = time.Second

// show waits until this node shows a write, so that a read at the same node sees it. The write is
// durable in any case.
func (f *Forwarder) show(ctx context.Context, index uint64) {
	ctx, cancel := context.WithTimeout(ctx, showWait)
	defer cancel()
	if err := f.node.WaitApplied(ctx, index); err != nil {
		f.log.Debug("a write is not yet visible on this node", "index", index, "error", err)
	}
}

// raftDiscovery finds the nodes of a node's own cluster in its replication log, without etcd.
type raftDiscovery struct{ node *server.Node }

var _ transport.Discovery = raftDiscovery{}

// membersEvery is the time between two looks at the members.
const membersEvery = 200 * time.Millisecond

// Watch implements transport.Discovery.
func (r raftDiscovery) Watch(ctx context.Context, deliver func([]transport.Member)) error {
	var last []transport.Member
	for {
		status := r.node.Status()
		var members []transport.Member
		for _, m := range status.Members {
			if m.Native == "" || slices.ContainsFunc(members, func(o transport.Member) bool { return o.Addr == m.Native }) {
				continue
			}
			role := ""
			if m.Node == status.Master.Node {
				role = "master"
			}
			members = append(members, transport.Member{ID: m.Node, Addr: m.Native, Role: role})
		}
		if !slices.Equal(members, last) {
			deliver(slices.Clone(members))
			last = members
		}
		if err := pause.For(ctx, membersEvery); err != nil {
			return err
		}
	}
}
