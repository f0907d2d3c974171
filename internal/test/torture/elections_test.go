package torture

import (
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

// elect cuts all nodes off for so long that all want to lead, and lets them elect over ways whose
// rules of returns.
func (r *round) elect(of func(from, to *clustertest.Node) rule) {
	r.slow.Store(true)
	r.network.everywhere(rule{hold: true})
	time.Sleep(longest / 2)
	r.network.set(of)
}

// longWay is a delay that is just short enough for a master to keep the lead.
const longWay = 200 * time.Millisecond

// electApart has two nodes stand for election that only a slave hears. It may vote for one of them.
// Then the ways become short, so that whoever leads can write much.
func (r *round) electApart() {
	between := r.slave()
	apart := func(delay time.Duration) func(from, to *clustertest.Node) rule {
		return func(from, to *clustertest.Node) rule {
			return rule{cut: from != between && to != between, delay: delay}
		}
	}
	// The slave falls behind, so that both candidates are eligible. Connections are cut, because a
	// held heartbeat would arrive later and make the slave reject all but the old master.
	r.slow.Store(true)
	r.network.around(between, rule{cut: true})
	time.Sleep(calm)
	r.network.everywhere(rule{cut: true})
	time.Sleep(longest / 2)
	r.elect(apart(longWay / 4)) // so that both get a response before their elections time out
	time.Sleep(longest / 2)
	r.network.set(apart(longWay / 20))
	r.heal(longest / 2)
}

// wakeCutOff pauses the master until another node leads, and wakes it up where it hears only the
// given nodes. What the others had sent before may make it believe that it still leads. Clients
// have asked it meanwhile, and must not be told what it knew.
func (r *round) wakeCutOff(with ...*clustertest.Node) {
	n := r.Master()
	r.excuse(n)
	sdk := r.impatient(n.Native)
	defer sdk.Close()
	r.network.everywhere(rule{delay: longWay / 2}) // so that always something is on its way to it
	time.Sleep(calm)
	n.Pause()
	time.Sleep(calm) // too short for an election, of which the other nodes would hear
	r.network.isolate(rule{hold: true}, append(with, n)...)
	// The old master's values are provably stale only after newer ones have been acknowledged.
	for register := range registers {
		r.Within("the new master acknowledges a write", func() bool { return r.bank.write(r.t, clerks, register) })
	}
	var clients sync.WaitGroup
	for i := range 4 * registers {
		clients.Go(func() { r.bank.readBy(r.t, sdk, clerks+i, i%registers) })
	}
	time.Sleep(calm / 2) // they have sent
	n.Resume()
	clients.Wait()
	r.network.heal()
}
