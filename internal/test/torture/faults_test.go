package torture

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/resets"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// fault breaks a cluster in one way and repairs it.
type fault struct {
	name string
	kind kind
	do   func(r *round)
}

// kind groups similar faults.
type kind int

const (
	killing kind = iota
	hanging
	badWays
	fullDisks
	slowDisks
	damage
	resetting
	withoutRegistry
	operating
	twoAtOnce
	kinds // number of kinds
)

// round is one fault under load.
type round struct {
	*rig
	*load
	rng     *rand.Rand
	led     *clustertest.Node // the master before the fault; nil: not needed
	resumed time.Duration     // how long no write succeeded; 0: not measured
}

// faults are all faults. A run with enough rounds has each of them at least once, and a shorter one
// has each kind if possible.
var faults = slices.Concat(breakages, operations, []fault{{"two things at once", twoAtOnce, (*round).pair}})

var breakages = []fault{
	{"the master is killed", killing, func(r *round) { r.killMaster(r.moment()) }},
	{"the master is killed and comes back at once", killing, func(r *round) { r.killMaster(0) }},
	{"a slave is killed", killing, func(r *round) { r.killFor(r.moment(), r.slave()) }},
	{"the non-voter is killed", killing, func(r *round) { r.killFor(r.moment(), r.nonVoter) }},
	{"a slave is killed again while it catches up", killing, func(r *round) {
		slave := r.slave()
		r.killFor(r.moment(), slave)
		r.killFor(0, slave)
	}},
	{"a slave is away for so long that it needs a snapshot", killing, (*round).returnLate},
	{"the master and a slave are killed", killing, func(r *round) {
		r.slow.Store(true)
		r.killFor(r.moment(), r.Master(), r.slave())
	}},
	{"all nodes are killed", killing, func(r *round) {
		r.blind.Store(true)
		r.kill(r.Nodes...)
		r.unready()
		r.start(r.Nodes...)
	}},
	{"the master hangs", hanging, func(r *round) { r.hang(r.Master()) }},
	{"a slave hangs", hanging, func(r *round) { r.hang(r.slave()) }},
	{"the master hangs, and is cut off and asked when it wakes up", hanging, func(r *round) { r.wakeCutOff() }},
	{"the master hangs, and wakes up with only the non-voter in reach", hanging, func(r *round) {
		r.slow.Store(true)
		r.wakeCutOff(r.nonVoter)
	}},
	{"the master and the non-voter are cut off in silence", badWays, func(r *round) {
		r.slow.Store(true)
		r.network.isolate(rule{hold: true}, r.Master(), r.nonVoter)
		r.heal(longest)
	}},
	{"the master is cut off", badWays, func(r *round) { r.cutOff(r.Master(), rule{cut: true}) }},
	{"the master is cut off in silence", badWays, func(r *round) { r.cutOff(r.Master(), rule{hold: true}) }},
	{"a slave is cut off in silence", badWays, func(r *round) { r.cutOff(r.slave(), rule{hold: true}) }},
	{"the master does not reach a slave", badWays, func(r *round) {
		r.network.oneWay(r.Master(), r.slave(), rule{hold: true})
		r.heal(2 * longest)
	}},
	{"the master hears a slave that does not hear it", badWays, func(r *round) {
		r.network.silence(r.Master(), r.slave())
		r.heal(longest)
	}},
	{"a slave hears the master, which does not hear it", badWays, func(r *round) {
		r.network.silence(r.slave(), r.Master())
		r.heal(longest)
	}},
	{"the connections of the master flap", badWays, func(r *round) {
		stop := make(chan struct{})
		time.AfterFunc(longest, func() { close(stop) })
		r.flap(r.Master(), stop)
	}},
	{"the ways between nodes lose packets", badWays, func(r *round) {
		r.network.everywhere(rule{loss: 0.03})
		r.heal(longest)
	}},
	{"nodes elect over long ways", badWays, func(r *round) {
		r.elect(func(_, _ *clustertest.Node) rule { return rule{delay: longWay} })
		r.heal(longest)
	}},
	{"two nodes elect that do not hear each other", badWays, (*round).electApart},
	{"a slave is cut off for so long that it needs a snapshot", badWays, func(r *round) {
		r.slow.Store(true)
		r.outgrow(func(slave *clustertest.Node) { r.network.around(slave, rule{cut: true}) }, func(*clustertest.Node) { r.network.heal() })
	}},
	{"the ways between nodes are long", badWays, func(r *round) {
		r.network.everywhere(rule{delay: 50 * time.Millisecond})
		r.heal(longest)
	}},
	{"entries reach a slave late, and its questions the master at once", badWays, func(r *round) {
		r.network.oneWay(r.Master(), r.slave(), rule{delay: longWay})
		r.heal(longest)
	}},
	{"the master's disk is full", fullDisks, func(r *round) { r.onDisks(fullDisk, r.leading()) }},
	{"hardly anything is free on the master's disk", fullDisks, func(r *round) { r.onDisks(nearlyFullDisk, r.leading()) }},
	{"a slave's disk is full", fullDisks, func(r *round) { r.onDisks(fullDisk, r.slave()) }},
	{"the disks of two are full", fullDisks, func(r *round) {
		r.slow.Store(true)
		r.onDisks(fullDisk, r.Master(), r.slave())
	}},
	{"not a byte is free on the master's disk", fullDisks, func(r *round) { r.fill(r.leading()) }},
	{"not a byte is free on the disks of two", fullDisks, func(r *round) {
		r.slow.Store(true)
		r.fill(r.Master(), r.slave())
	}},
	{"the master's disk is slow", slowDisks, func(r *round) { r.onDisks(slowDisk, r.leading()) }},
	{"the master's disk takes 5 s a sync", slowDisks, func(r *round) { r.onDisks(lameDisk, r.leading()) }},
	{"the master's disk fails a sync", slowDisks, func(r *round) { r.failSync(r.Master(), nil) }},
	{"the master's disk fails a sync of the log alone", slowDisks, func(r *round) {
		r.failSync(r.Master(), func(path string) bool { return strings.Contains(path, "raft/log/") })
	}},
	{"the master's disk cannot be read", slowDisks, func(r *round) { r.failReads(r.Master()) }},
	{"a slave's disk cannot be read", slowDisks, func(r *round) { r.failReads(r.slave()) }},
	{"all nodes lose power", killing, func(r *round) {
		r.blind.Store(true)
		r.losePower(r.Nodes...)
	}},
	{"the master loses power", killing, func(r *round) { r.losePower(r.Master()) }},
	{"a bit flips on the master's disk", damage, func(r *round) { r.damage(flipBit, r.Master()) }},
	{"a bit flips on a slave's disk", damage, func(r *round) { r.damage(flipBit, r.slave()) }},
	{"a file of a slave is cut short", damage, func(r *round) { r.damage(cutShort, r.slave()) }},
	{"a bit flips on a slave's disk while it runs", damage, (*round).rot},
	{"all nodes are killed and a bit flips on one's disk", damage, (*round).damageOneOfAll},
	{"one thing after another", killing, (*round).storm},
	{"clients reset their connections to the master", resetting, func(r *round) { r.resets(r.Master()) }},
	{"clients reset their connections to a slave", resetting, func(r *round) { r.resets(r.slave()) }},
	{"etcd is away", withoutRegistry, func(r *round) { r.withoutEtcd(func() { time.Sleep(*etcdAway) }) }},
	{"etcd hangs", withoutRegistry, func(r *round) {
		r.PauseEtcd()
		time.Sleep(*etcdAway)
		r.ResumeEtcd()
		r.listedAgain()
	}},
	{"etcd is away and the master is killed", withoutRegistry, func(r *round) {
		r.withoutEtcd(func() { r.killMaster(r.moment()) })
	}},
}

// resets makes clients reset connections to a node at every point of a request, over HTTP and the
// native protocol.
func (r *round) resets(n *clustertest.Node) {
	const each = 300 // at each of some thirty points
	for address, points := range map[string][]resets.Point{
		n.HTTP:   resets.HTTP("/kamaitachi/api/data/v1/snapshot", `{"ids":"1001","subjects":"33:1"}`),
		n.Native: resets.Native(protocol.OpPing, protocol.Empty{}),
	} {
		_, err := resets.Run(r.t.Context(), resets.Options{Address: address, Points: points, Each: each, Workers: 8})
		if err != nil || !n.Running() {
			r.t.Errorf("%s, running: %v: %v", n.Name, n.Running(), err)
		}
	}
}

// longest is how long nodes are cut off: longer than an election takes.
const longest = 4 * time.Second

// moment returns a random duration.
func (r *round) moment() time.Duration {
	return time.Duration(100+r.rng.IntN(1_500)) * time.Millisecond
}

// slave returns a random slave with a vote.
func (r *round) slave() *clustertest.Node {
	slaves := slices.DeleteFunc(r.Slaves(), func(n *clustertest.Node) bool { return n == r.nonVoter })
	return slaves[r.rng.IntN(len(slaves))]
}

// leading returns the master, and records it in led.
func (r *round) leading() *clustertest.Node {
	r.led = r.Master()
	return r.led
}

// killFor kills nodes at the same time and starts them again after d.
func (r *round) killFor(d time.Duration, nodes ...*clustertest.Node) {
	r.kill(nodes...)
	time.Sleep(d)
	r.start(nodes...)
}

func (r *round) kill(nodes ...*clustertest.Node) {
	r.excuse(nodes...)
	var wg sync.WaitGroup
	for _, n := range nodes {
		wg.Go(n.Kill)
	}
	wg.Wait()
}

// unready waits until the gateway, of whose nodes none runs, says that it is not ready.
func (r *round) unready() {
	for deadline := time.Now().Add(2 * longest); r.gateway.Ready(); time.Sleep(calm / 10) {
		if time.Now().After(deadline) {
			r.t.Errorf("the gateway is ready although no node runs")
			return
		}
	}
}

// killMaster kills the master, measures how long no write succeeds, and starts it again after d.
func (r *round) killMaster(d time.Duration) {
	master := r.Master()
	began := time.Now()
	r.kill(master)
	if d == 0 {
		r.start(master)
	}
	r.probe()
	r.resumed = time.Since(began)
	if d > 0 {
		time.Sleep(d)
		r.start(master)
	}
}

// probe writes until a write is acknowledged.
func (r *round) probe() {
	ctx, cancel := context.WithTimeout(context.Background(), clustertest.Timeout)
	defer cancel()
	_, err := r.users.Put(ctx, &protocol.Put{IDs: []string{"1001"}, Reports: []protocol.Report{
		{Subject: "33:800000", ReportDate: days[0], Values: []float64{r.rng.Float64()}}}})
	if err != nil {
		r.t.Errorf("nothing can be written: %v", err)
	}
}

// returnLate kills a slave until the master's log no longer has the slave's last entry.
func (r *round) returnLate() {
	r.outgrow(func(slave *clustertest.Node) { r.kill(slave) }, func(slave *clustertest.Node) { r.start(slave) })
}

// outgrow takes a slave away until the master's log no longer has the slave's last entry.
func (r *round) outgrow(take, back func(slave *clustertest.Node)) {
	slave := r.slave()
	const taken = "installed a snapshot"
	had := slave.Said(taken)
	applied := slave.Applied()
	take(slave)
	r.outgrown(slave.Name, applied, trailing)
	back(slave)
	r.Within(slave.Name+" has taken over a snapshot", func() bool { return slave.Said(taken) > had })
}

// outgrown waits until the master's log no longer has the entry after applied, the last one of a
// node. trailing is the number of entries that stay behind a snapshot.
func (r *round) outgrown(node string, applied, trailing uint64) {
	r.Within("a snapshot beyond what "+node+" has, and the log before it gone", func() bool {
		r.probe()
		snapshot, _ := r.Master().Stats()["snapshot_index"].(float64)
		return uint64(snapshot) > applied+trailing
	})
}

// trailing is the number of entries that stay in the log behind a snapshot.
const trailing = 300

// hang pauses a node for a while.
func (r *round) hang(n *clustertest.Node) {
	r.excuse(n)
	n.Pause()
	time.Sleep(longest)
	n.Resume()
}

// cutOff breaks the connections between a node and the others, but not those of its clients.
func (r *round) cutOff(n *clustertest.Node, rule rule) {
	r.network.around(n, rule)
	r.heal(longest)
}

// storm breaks one thing after another, each before the previous one is repaired.
func (r *round) storm() {
	r.blind.Store(true)
	r.excuse(r.Nodes...)
	mend := func() {}
	for range 6 {
		before := mend
		mend = r.breakOne()
		time.Sleep(r.moment() / 2)
		before()
	}
	mend()
	r.network.heal()
}

// breakOne breaks a random node or connection. It returns a function that repairs it.
func (r *round) breakOne() (mend func()) {
	n, other := r.Nodes[r.rng.IntN(len(r.Nodes))], r.Nodes[r.rng.IntN(len(r.Nodes))]
	switch r.rng.IntN(5) {
	case 0:
		r.network.around(n, rule{hold: true})
	case 1:
		r.network.oneWay(n, other, rule{cut: true})
	case 2:
		r.network.everywhere(rule{delay: 20 * time.Millisecond})
	case 3:
		n.Pause()
		return n.Resume
	default:
		n.Kill()
		return func() {
			if !n.Running() {
				r.start(n)
			}
		}
	}
	return func() {}
}

// heal repairs the network after a while.
func (r *round) heal(after time.Duration) {
	time.Sleep(after)
	r.network.heal()
}

// withoutEtcd calls do while etcd is down, and checks that all nodes are listed again afterwards.
func (r *round) withoutEtcd(do func()) {
	r.KillEtcd()
	do()
	r.StartEtcd()
	r.listedAgain()
}

// listedAgain waits until etcd lists all nodes with addresses for clients.
func (r *round) listedAgain() {
	list, err := registry.Open(registry.Options{Endpoints: []string{r.Etcd()}})
	if err != nil {
		r.t.Fatal(err)
	}
	defer list.Close()
	r.Within("all nodes are listed again", func() bool {
		nodes, err := list.List(r.t.Context())
		for _, n := range nodes {
			if n.Native == "" {
				return false
			}
		}
		return err == nil && len(nodes) == len(r.Nodes)
	})
}

// seesIts returns the value of a register according to one node.
func (r *rig) seesIts(n *clustertest.Node, register int) (float64, error) {
	ctx, cancel := context.WithTimeout(context.Background(), clustertest.Timeout)
	defer cancel()
	return registerAt(ctx, r.users, register, client.Via(n.Native), client.AnyAge())
}
