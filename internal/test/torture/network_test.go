package torture

import (
	"encoding/hex"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

// rule is what happens to the connections that one node makes to another, in both directions.
type rule struct {
	hold  bool          // nothing arrives until the rule is changed, and nobody gets an error
	cut   bool          // connections break, and new ones are refused
	delay time.Duration // everything arrives later
	// mute and deaf hold one direction: what the node that connects sends, or the answers to it
	mute, deaf bool
	loss       float64 // the part of all pieces that arrives only when it is sent again
}

// retransmission is the least time until TCP sends a lost piece again.
const retransmission = 200 * time.Millisecond

// holds reports whether nothing passes in a direction.
func (r rule) holds(answers bool) bool { return r.hold || answers && r.deaf || !answers && r.mute }

// link identifies the connections from one node to another by their ids.
type link struct {
	from string
	to   *clustertest.Node
}

// network has a proxy in front of each node for the connections of other nodes. Clients do not use
// it.
type network struct {
	mu      sync.Mutex
	rules   map[link]rule
	changed chan struct{} // closed and replaced when rules change
	conns   map[net.Conn]link
	closed  bool
	wg      sync.WaitGroup
	proxies []*proxy
}

// proxy accepts connections for one node.
type proxy struct {
	net.Listener
	network *network
	node    *clustertest.Node
	id      string // id of the node, known after learn
	target  string
}

// newNetwork puts a proxy in front of each node, before any of them is started. The proxy listens
// at 127.0.0.1, and the node at the same port of 127.0.0.2.
func newNetwork(t testing.TB, nodes []*clustertest.Node) *network {
	t.Helper()
	n := &network{rules: map[link]rule{}, changed: make(chan struct{}), conns: map[net.Conn]link{}}
	for _, node := range nodes {
		listener, port := listenTwice(t)
		address := listener.Addr().String()
		p := &proxy{Listener: listener, network: n, node: node, target: net.JoinHostPort("127.0.0.2", port)}
		node.Args = append(node.Args, "-set", "server.bind=127.0.0.2", "-set", "server.replication_port="+port,
			"-set", "server.replication_addr="+address)
		n.proxies = append(n.proxies, p)
		n.wg.Go(p.run)
	}
	t.Cleanup(n.close)
	return n
}

// listenTwice returns a listener at 127.0.0.1 and its port, which is free at 127.0.0.2 too. The
// port is below the ephemeral range, so that no other listener gets it.
func listenTwice(t testing.TB) (listener net.Listener, port string) {
	t.Helper()
	const lowest, ports, tries = 15_000, 10_000, 1_000
	for range tries {
		port = strconv.Itoa(lowest + rand.IntN(ports))
		at, err := net.Listen("tcp", "127.0.0.1:"+port)
		if err != nil {
			continue
		}
		other, err := net.Listen("tcp", "127.0.0.2:"+port)
		if err != nil {
			at.Close()
			continue
		}
		other.Close()
		return at, port
	}
	t.Fatalf("%d ports were tried and none is free at 127.0.0.1 and 127.0.0.2", tries)
	return nil, ""
}

// learn asks all nodes, which must run, for their ids.
func (n *network) learn(t testing.TB) {
	t.Helper()
	for _, p := range n.proxies {
		id := p.node.ID()
		if id == "" {
			t.Fatalf("%s does not say its id", p.node.Name)
		}
		n.mu.Lock()
		p.id = id
		n.mu.Unlock()
	}
}

// idOf returns the id that a node had when learn was called.
func (n *network) idOf(node *clustertest.Node) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range n.proxies {
		if p.node == node {
			return p.id
		}
	}
	return ""
}

// close closes all proxies and connections.
func (n *network) close() {
	n.mu.Lock()
	n.closed = true
	close(n.changed)
	for c := range n.conns {
		c.Close()
	}
	n.mu.Unlock()
	for _, p := range n.proxies {
		p.Close()
	}
	n.wg.Wait()
}

// set changes the rule of every link to the result of of.
func (n *network) set(of func(from, to *clustertest.Node) rule) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, from := range n.proxies {
		for _, to := range n.proxies {
			n.rules[link{from.id, to.node}] = of(from.node, to.node)
		}
	}
	for c, l := range n.conns {
		if n.rules[l].cut {
			c.Close()
		}
	}
	close(n.changed)
	n.changed = make(chan struct{})
}

// heal removes all rules.
func (n *network) heal() { n.everywhere(rule{}) }

// everywhere sets the rule of all links.
func (n *network) everywhere(r rule) {
	n.set(func(_, _ *clustertest.Node) rule { return r })
}

// around sets the rule of the links between a node and all others, in both directions.
func (n *network) around(node *clustertest.Node, r rule) {
	n.set(func(from, to *clustertest.Node) rule {
		if from == node || to == node {
			return r
		}
		return rule{}
	})
}

// isolate sets the rule of the links between some nodes and all others, in both directions.
func (n *network) isolate(r rule, nodes ...*clustertest.Node) {
	n.set(func(from, to *clustertest.Node) rule {
		if slices.Contains(nodes, from) != slices.Contains(nodes, to) {
			return r
		}
		return rule{}
	})
}

// silence drops everything that one node sends to another, whichever of them has connected.
func (n *network) silence(one, other *clustertest.Node) {
	n.set(func(from, to *clustertest.Node) rule {
		return rule{mute: from == one && to == other, deaf: from == other && to == one}
	})
}

// oneWay sets the rule of the connections that one node makes to another.
func (n *network) oneWay(one, other *clustertest.Node, r rule) {
	n.set(func(from, to *clustertest.Node) rule {
		if from == one && to == other {
			return r
		}
		return rule{}
	})
}

// pass waits as the rule of a link demands, and reports whether the data may pass. answers is true
// for the direction towards the node that has connected.
func (n *network) pass(l link, answers bool) bool {
	for {
		n.mu.Lock()
		r, changed, closed := n.rules[l], n.changed, n.closed
		n.mu.Unlock()
		switch {
		case r.cut || closed:
			return false
		case !r.holds(answers):
			time.Sleep(r.delay)
			for r.loss > 0 && rand.Float64() < r.loss {
				time.Sleep(retransmission)
			}
			return true
		}
		<-changed
	}
}

func (p *proxy) run() {
	for {
		c, err := p.Accept()
		if err != nil {
			return
		}
		p.network.wg.Go(func() { p.serve(c) })
	}
}

// greetingHead is the length of the first part of a greeting, which has the node's id at idAt.
const greetingHead, idAt, idBytes = 43, 26, 16

// serve forwards one connection.
func (p *proxy) serve(c net.Conn) {
	defer c.Close()
	head := make([]byte, greetingHead)
	if _, err := io.ReadFull(c, head); err != nil {
		return
	}
	n, l := p.network, link{hex.EncodeToString(head[idAt : idAt+idBytes]), p.node}
	if !n.pass(l, false) {
		return
	}
	target, err := net.Dial("tcp", p.target)
	if err != nil {
		return
	}
	defer target.Close()
	n.note(l, c, target)
	defer n.forget(c, target)
	if _, err := target.Write(head); err != nil {
		return
	}
	var both sync.WaitGroup
	both.Go(func() { n.pump(l, false, target, c) })
	both.Go(func() { n.pump(l, true, c, target) })
	both.Wait()
}

// pump forwards one direction of a connection, and closes both ends when it ends.
func (n *network) pump(l link, answers bool, to, from net.Conn) {
	defer to.Close()
	defer from.Close()
	buf := make([]byte, 64<<10)
	for {
		k, err := from.Read(buf)
		if k > 0 {
			if !n.pass(l, answers) {
				return
			}
			if _, err := to.Write(buf[:k]); err != nil {
				return
			}
		}
		if err != nil {
			return
		}
	}
}

func (n *network) note(l link, conns ...net.Conn) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, c := range conns {
		n.conns[c] = l
		if n.rules[l].cut || n.closed {
			c.Close()
		}
	}
}

func (n *network) forget(conns ...net.Conn) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, c := range conns {
		delete(n.conns, c)
	}
}
