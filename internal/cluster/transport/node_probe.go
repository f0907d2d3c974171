package transport

import (
	"math/rand/v2"
	"time"
)

// probeEvery is how often a node is sent a PING, so that its lag and its staleness are known.
const probeEvery = 500 * time.Millisecond

// probe looks after the nodes until the client closes: it pings them and marks those that are
// much slower than others. Nodes without a connection need no probe, since their keepers greet them
// again and again.
func (c *Client) probe() {
	seen := map[*node]uint64{}
	for sleep(c.ctx, c.closing, probeEvery-rand.N(probeEvery/4)) {
		nodes := c.topology.Load().nodes
		next := make(map[*node]uint64, len(nodes))
		quickest := int64(0)
		for _, n := range nodes {
			next[n] = n.health.answers.Load()
			if next[n] == seen[n] {
				n.freshness.quiet.Add(1)
			} else {
				n.freshness.quiet.Store(0)
			}
			n.ping()
			if took := n.health.recent(c.now()); n.ready() && (quickest == 0 || took < quickest) {
				quickest = max(took, 1)
			}
		}
		for _, n := range nodes {
			took := n.health.recent(c.now())
			n.health.slow.Store(took >= int64(slowAfter) && took >= slowTimes*quickest)
		}
		seen = next
		if !c.probed.Swap(true) {
			c.changes.Notify()
		}
	}
}

// ping asks for an answer that nobody waits for.
func (n *node) ping() {
	if c := n.sets[classQuick].best(nil); c != nil {
		c.sendPing() // where it has no room there are answers to come
	}
}
