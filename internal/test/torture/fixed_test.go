package torture

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

// Without etcd, only its peers keep a node that lost its disk from forming a second cluster.
func TestFixedPeersNeverFormASecondCluster(t *testing.T) {
	rng := rand.New(rand.NewPCG(*seed, 0))
	r := newRig(t, rng, rigOptions{fixed: true, sameDisk: true})
	cluster := r.Master().Stats()["cluster"]
	for i, f := range []fault{
		{"the founder loses its disk while the others are down", operating, func(r *round) {
			r.loseDiskAlone(r.Nodes[0], func(n *clustertest.Node) { r.kill(n) }, func(n *clustertest.Node) { r.start(n) })
		}},
		{"the master loses its disk while the others hang", operating, func(r *round) {
			r.loseDiskAlone(r.Master(), (*clustertest.Node).Pause, (*clustertest.Node).Resume)
		}},
		{"a slave comes back with an empty disk", operating, (*round).loseDisk},
		{"the master is killed", killing, func(r *round) { r.killMaster(r.moment()) }},
		{"an unlisted node joins and leaves", operating, (*round).joinAndLeave},
		{"the gateway is killed", operating, (*round).killGateway},
		{"all nodes are restarted, one after the other", operating, (*round).roll},
	} {
		r.suffer(rng, i+1, f)
		for _, n := range r.Nodes {
			r.Within(n.Name+" is in the first cluster", func() bool { return n.Stats()["cluster"] == cluster })
		}
		if t.Failed() {
			t.Fatalf("in round %d, %s", i+1, f.name)
		}
	}
	r.sameRows()
}

// loseDiskAlone starts a node with an empty directory while all others are away. It must wait for
// them, and then join their cluster.
func (r *round) loseDiskAlone(n *clustertest.Node, away, back func(*clustertest.Node)) {
	others := func(do func(*clustertest.Node)) {
		for _, other := range r.Nodes {
			if other != n {
				do(other)
			}
		}
	}
	id := r.network.idOf(n)
	r.blind.Store(true)
	r.excuse(r.Nodes...)
	r.kill(n)
	n.Wipe()
	others(away)
	r.launch(n)
	waits := func() bool {
		_, body := n.Get("/readyz?verbose")
		return strings.Contains(body, "a new cluster needs all peers")
	}
	r.Within(n.Name+" waits for its peers", waits)
	time.Sleep(2*time.Second + r.moment())
	r.Within(n.Name+" still waits for its peers", waits)
	others(back)
	n.AwaitListening()
	r.remove(n.Name, id)
	r.rejoins(n, id)
}
