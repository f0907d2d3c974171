// Package clusterview describes a cluster as seen from outside: the nodes that etcd lists, the
// status of each node that answers, and whether the cluster accepts writes.
package clusterview

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/internal/cluster/roster"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
	"github.com/kamaitachi/kamaitachi/internal/security/tlsconn"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// View describes a cluster. Its JSON form is documented in docs/internals/spec/cluster.md.
type View struct {
	Name      string  `json:"name"`       // cluster.name; "" = only addresses were given
	ClusterID string  `json:"cluster_id"` // "" = no node answers
	Term      uint64  `json:"term"`
	Committed uint64  `json:"committed"`
	Master    string  `json:"master"`         // id; "" = none answers
	Quorum    bool    `json:"quorum"`         // a master answers and reaches a majority of the voters
	Formed    bool    `json:"formed"`         // the expected number of voters has joined, so that writes are accepted
	Voters    int     `json:"voters"`         // members with a vote
	Etcd      *Etcd   `json:"etcd,omitempty"` // nil = it was not asked
	Nodes     []Node  `json:"nodes"`
	Feeds     []Feed  `json:"feeds,omitempty"`
	Delayed   []Delay `json:"delayed,omitempty"`
	// Clocks is nil if no node has told its time.
	Clocks *Clocks `json:"clocks,omitempty"`
	// Stream is nil on the built-in log. With it, Master is any node that accepts writes, and
	// Quorum reports whether there is one.
	Stream *Stream `json:"stream,omitempty"`

	reached    int      // number of nodes that answered
	refused    error    // that of a node which wants other credentials; nil = there is none
	responding []string // addresses
	asked      []string // addresses
	mixed      error    // the nodes belong to several clusters; nil = to one
	leads      string   // id of the master according to the nodes that answered; "" = none

	peers []roster.Response // nil = the nodes are not fixed peers
}

// Etcd describes whether etcd answers.
type Etcd struct {
	Endpoints []string `json:"endpoints"`
	Reachable bool     `json:"reachable"`
	Error     string   `json:"error,omitempty"`
}

// Node describes one node. Applied and Lag are what the master heard last, or what the node itself
// says.
type Node struct {
	ID          string `json:"id"`
	Name        string `json:"name,omitempty"`
	Role        string `json:"role"` // "master", "slave", "standalone"; "" = not known
	Vote        string `json:"vote"` // "voter", "learner", "joining" (will get a vote), "none" (not a member)
	State       string `json:"state"`
	Native      string `json:"native,omitempty"`
	HTTP        string `json:"http,omitempty"`
	Replication string `json:"replication,omitempty"`
	Zone        string `json:"zone,omitempty"`
	Version     string `json:"version,omitempty"`
	Listed      bool   `json:"listed"` // in etcd, or a fixed peer that responds
	Applied     uint64 `json:"applied"`
	Lag         uint64 `json:"lag"`
	Shard       *int   `json:"shard,omitempty"` // nil on the built-in log
	// HoldRelease is the release at which the node holds its cluster; "" = none.
	HoldRelease string `json:"hold_release,omitempty"`
	// Warnings are what the node reports about a full disk or a damaged log.
	Warnings []string `json:"warnings,omitempty"`
	// SkewSeconds is how far the node's clock is ahead of Clocks.Reference; nil = it is not known.
	SkewSeconds *int64 `json:"skew_seconds,omitempty"`

	Figures protocol.StatList `json:"-"` // of STATS; nil = it did not answer
	Heard   bool              `json:"-"` // Applied and Lag are known

	clock *offset // nil = it has not told its time
}

// label returns the name by which messages refer to the node.
func (n *Node) label() string { return cmp.Or(n.Name, n.Native, n.ID) }

// States of a Node.
const (
	Ready       = "ready"
	CatchingUp  = "catching up"
	Repairing   = "repairing" // its log was damaged, or its rows differ: it does not answer
	Unreachable = "unreachable"
	Waiting     = "waiting" // a fixed peer that has no cluster yet
)

// Asker queries the nodes of a cluster. It must not be copied once it has.
type Asker struct {
	Addresses []string      // native; nil = the nodes that etcd lists
	Config    *conf.Config  // names etcd and the cluster
	Timeout   time.Duration // of each request; must be positive
	Token     string        // shown to nodes; "" = that of the environment
	Keep      bool          // the connections, for the next View; Close ends them

	mu   sync.Mutex
	kept map[string]*client.Client // by address
}

// reply is the answer of one node.
type reply struct {
	addr    string
	status  *protocol.ClusterStatus
	figures protocol.StatList // nil = it did not answer this request
	feeds   protocol.FeedList // Now is 0 if it did not answer this request
	clock   *offset           // nil = it is not known
	gateway bool              // addr is a gateway, which has passed each request on to any of its nodes
}

// View queries every node that etcd, the configuration or another node names. It fails only if ctx
// ends or a certificate is unreadable.
func (a *Asker) View(ctx context.Context) (*View, error) {
	v := &View{Nodes: []Node{}}
	var records []registry.Record
	var ask []string
	for _, given := range a.Addresses {
		addr, _ := credentials.Split(given) // which the view shows
		ask = append(ask, addr)
	}
	if len(ask) == 0 {
		var err error
		if records, ask, err = a.discover(ctx, v); err != nil {
			return nil, err
		}
	}
	asked := map[string]bool{"": true}
	var all []reply
	for len(ask) > 0 {
		answers, refused := a.askAll(ctx, ask, asked)
		if v.refused == nil {
			v.refused = refused
		}
		all, ask = append(all, answers...), nil
		for _, r := range answers {
			for _, n := range r.status.Nodes {
				if !asked[n.Native] {
					ask = append(ask, n.Native)
				}
			}
		}
	}
	v.reached = len(all)
	for _, r := range all {
		v.responding = append(v.responding, r.addr)
	}
	for addr := range asked {
		if addr != "" {
			v.asked = append(v.asked, addr)
		}
	}
	slices.Sort(v.asked)
	v.take(all, records)
	if err := a.nameMembers(ctx, v); err != nil {
		return nil, err
	}
	v.notePeers()
	v.mergeDelays(all)
	v.compareClocks()
	return v, ctx.Err()
}

// askAll queries, in parallel, the nodes that were not queried before. refused is the error of one
// that wants other credentials or TLS settings.
func (a *Asker) askAll(ctx context.Context, addresses []string, asked map[string]bool) (answers []reply, refused error) {
	var (
		mu     sync.Mutex
		asking sync.WaitGroup
	)
	for _, addr := range addresses {
		if asked[addr] {
			continue
		}
		asked[addr] = true
		asking.Go(func() {
			r, err := a.askOne(ctx, addr)
			mu.Lock()
			defer mu.Unlock()
			switch {
			case err == nil:
				answers = append(answers, r)
			case errors.Is(err, protocol.ErrUnauthenticated), errors.Is(err, tlsconn.ErrRefused):
				refused = err
			} // any other: if another node names it, it is shown as unreachable
		})
	}
	asking.Wait()
	slices.SortFunc(answers, func(a, b reply) int { return cmp.Compare(a.addr, b.addr) })
	return answers, refused
}

func (a *Asker) askOne(ctx context.Context, addr string) (reply, error) {
	ctx, cancel := context.WithTimeout(ctx, a.Timeout)
	defer cancel()
	c, done, err := a.connect(ctx, addr)
	if err != nil {
		return reply{}, err
	}
	defer done()
	r := reply{addr: addr}
	if r.status, err = c.ClusterStatus(ctx); err != nil {
		return r, err
	}
	if r.figures, err = c.Stats(ctx); err != nil {
		r.figures = nil // the status is shown without them
	}
	r.gateway = slices.ContainsFunc(c.Nodes(), func(n client.NodeStatus) bool { return n.Member.Role == roleGateway })
	r.askFeeds(ctx, c)
	return r, nil
}

// take merges the answers and the records of etcd. The master's status takes precedence; of two
// nodes that both claim to lead, the one of the later term.
func (v *View) take(all []reply, records []registry.Record) {
	var best *protocol.ClusterStatus
	for _, a := range all {
		if best == nil || better(a.status, best) {
			best, v.Feeds = a.status, FeedsOf(&a.feeds)
		}
	}
	if best != nil {
		v.ClusterID, v.Term, v.Committed, v.Formed = best.ClusterID, best.Term, best.Committed, best.Formed
		v.leads = best.Master
		v.members(best)
	}
	for _, r := range records {
		n := v.Node(r.ID)
		n.Name, n.HTTP, n.Zone, n.Version, n.Listed = r.Name, r.HTTP, r.Zone, r.Version, true
		n.Native, n.Replication = cmp.Or(n.Native, r.Native), cmp.Or(n.Replication, r.Replication)
		if r.Native == "" {
			n.State = CatchingUp // it lists its addresses for clients only when it is ready
		}
	}
	for _, gateway := range []bool{true, false} { // a node's own word replaces that of a gateway
		for _, a := range all {
			if a.gateway == gateway {
				v.self(a)
			}
		}
	}
	if best != nil && best.Log != "" {
		v.takeStream(best, all, records)
	}
	v.sortNodes()
	v.noteClusters(all, records)
}

func (v *View) sortNodes() {
	slices.SortStableFunc(v.Nodes, func(a, b Node) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Native, b.Native), cmp.Compare(a.ID, b.ID))
	})
}

// better reports whether status a takes precedence over b.
func better(a, b *protocol.ClusterStatus) bool {
	leads := func(v *protocol.ClusterStatus) int {
		if v.Master == v.Node {
			return 1
		}
		return 0
	}
	return cmp.Or(cmp.Compare(leads(a), leads(b)), cmp.Compare(a.Term, b.Term), cmp.Compare(a.Committed, b.Committed)) > 0
}

// members adds the members that a status names.
func (v *View) members(view *protocol.ClusterStatus) {
	heard := 0
	for _, m := range view.Nodes {
		n := v.Node(m.Node)
		n.Native, n.Replication, n.Heard = m.Native, m.Replication, m.Heard
		switch {
		case m.Voter:
			n.Vote = "voter"
			v.Voters++
			if m.Heard {
				heard++
			}
		case m.Learner:
			n.Vote = "learner"
		default:
			n.Vote = "joining"
		}
		if m.Heard {
			n.Applied, n.Lag = m.Applied, m.Lag
		}
		if view.Master != "" {
			n.Role = roleSlave
			if m.Node == view.Master {
				n.Role = view.Role
			}
		}
	}
	if view.Master == view.Node {
		v.Master, v.Quorum = view.Master, heard > v.Voters/2
	}
}

const (
	roleSlave   = "slave"
	roleGateway = "gateway"
)

// self adds what a node says about itself.
func (v *View) self(a reply) {
	n := v.Node(a.status.Node)
	n.Role, n.Native = a.status.Role, cmp.Or(n.Native, a.addr)
	n.Figures, n.clock = a.figures, cmp.Or(a.clock, n.clock)
	for _, f := range a.figures {
		if f.Name == upgradehold.StatActive {
			n.HoldRelease = f.Text
		}
	}
	n.State = CatchingUp
	if a.status.Ready {
		n.State = Ready
	}
	var repairing bool
	if n.Warnings, repairing = warnings(a.figures); repairing {
		n.State = Repairing
	}
	for _, m := range a.status.Nodes {
		if m.Node == a.status.Node && !n.Heard {
			n.Applied, n.Lag, n.Heard = m.Applied, m.Lag, true
		}
	}
}

// Node returns the node with this id and adds it if it is missing. The pointer is valid until the
// next call.
func (v *View) Node(id string) *Node {
	i := slices.IndexFunc(v.Nodes, func(n Node) bool { return n.ID == id })
	if i < 0 {
		i = len(v.Nodes)
		v.Nodes = append(v.Nodes, Node{ID: id, Vote: "none", State: Unreachable})
	}
	return &v.Nodes[i]
}

// Alone reports whether the only node that answers is a standalone one, which needs no etcd.
func (v *View) Alone() bool { return len(v.Nodes) == 1 && v.Nodes[0].Role == "standalone" }
