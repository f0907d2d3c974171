//go:build simulation

package simulation

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

// strand cuts a node and the non-voter off from the other voters for a while.
func (c *cluster) strand(p *process, lasts time.Duration) {
	inside := func(address string) bool { return address == p.node.address || address == addresses[voters] }
	c.cut(func(w way) bool { return inside(w.from) != inside(w.to) }, lasts)
}

func cutOffWithNonVoter(c *cluster, random *rand.Rand) (string, func()) {
	v, lasts := anyone(random), span(random, 0, 2*longest)
	return fmt.Sprintf("%v and the non-voter are cut off for %v", v, lasts), v.with(c, func(p *process) { c.strand(p, lasts) })
}

// strandAtHandOver leaves a master alone with the non-voter just when its successor stands for
// election. Until its lease ends it takes itself for the master, and the non-voter agrees, while
// the successor acknowledges writes. A client writes there, and then reads from both stranded
// nodes.
func strandAtHandOver(c *cluster, random *rand.Rand) (string, func()) {
	lasts, register := span(random, time.Second, longest), random.IntN(registerCount)
	what := fmt.Sprintf("the master hands over, and is cut off with the non-voter for %v", lasts)
	return what, victim(0).with(c, func(old *process) {
		standing := c.candidacy.Changed()
		c.running.Go(old.raft.HandOver)
		select {
		case <-standing:
		case <-time.After(replica.DefaultElection):
			return
		}
		c.strand(old, lasts)
		if next := c.successorOf(old); next != nil && c.writeAt(next, register) {
			time.Sleep(time.Millisecond) // operations that end and begin at the same instant are concurrent
			c.readAt(old, clerks, register)
			c.readAt(c.nodes[voters].alive(), clerks, register)
		}
	})
}

// successorOf returns the master that is elected within the lease of another, or nil.
func (c *cluster) successorOf(old *process) *process {
	for began := time.Now(); time.Since(began) < replica.DefaultLease; time.Sleep(5 * time.Millisecond) {
		for _, n := range c.nodes {
			if p := n.alive(); p != nil && p != old && p.raft.Role() == replica.RoleMaster {
				return p
			}
		}
	}
	return nil
}

// writeAt makes one attempt to write a new value at a node, and reports whether it was
// acknowledged.
func (c *cluster) writeAt(p *process, register int) bool {
	o := c.newWrite(clerks, register)
	acknowledged := c.tryWrite(p, &o, protocol.Origin{})
	if !acknowledged && o.Unknown {
		c.saw(o)
	}
	return acknowledged
}
