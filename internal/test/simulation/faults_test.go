//go:build simulation

package simulation

import (
	"fmt"
	"math/rand/v2"
	"time"
)

const (
	breaking = 12 * time.Second // in which faults begin
	pause    = 3 * time.Second  // at most, between two
	longest  = 4 * time.Second  // a fault lasts
)

// percents of what was not synced may survive a loss of power.
var percents = []int{0, 50, 90, 100}

// fault is something that is done to a cluster.
type fault struct {
	at   time.Duration
	what string
	do   func()
}

// kinds make faults. Their parameters are drawn when the run is planned.
var kinds = []func(*cluster, *rand.Rand) (what string, do func()){
	kill, kill, losePower, losePower, losePowerAtWrite, losePowerAtWrite, losePowerAtStart, loseAllPower, restart, handOver,
	cutOff, cutOff, cutOneWay, lengthenWays, resetConnections, slowDisk, failSync, setClock, replaceNode, mendNode, scrubNode,
	cutOffWithNonVoter, strandAtHandOver,
}

// plan returns the schedule of a run.
func (c *cluster) plan(random *rand.Rand) []fault {
	var schedule []fault
	for at := span(random, 0, pause); at < breaking; at += span(random, 0, pause) {
		what, do := kinds[random.IntN(len(kinds))](c, random)
		schedule = append(schedule, fault{at, what, do})
	}
	return schedule
}

// victim names a node: by its number, or as the master.
type victim int

func anyone(random *rand.Rand) victim { return victim(random.IntN(len(addresses) + 1)) }

// String implements fmt.Stringer.
func (v victim) String() string {
	if v == 0 {
		return "the master"
	}
	return fmt.Sprint("node", int(v))
}

// of returns the process of a victim; nil: it is down.
func (v victim) of(c *cluster) *process {
	if v == 0 {
		return c.master()
	}
	return c.nodes[v-1].alive()
}

// with does something to the victim, if it runs.
func (v victim) with(c *cluster, do func(*process)) func() {
	return func() {
		if p := v.of(c); p != nil {
			do(p)
		}
	}
}

// later does something after a while.
func (c *cluster) later(after time.Duration, do func()) {
	c.running.Go(func() {
		time.Sleep(after)
		do()
	})
}

func kill(c *cluster, random *rand.Rand) (string, func()) {
	v, down := anyone(random), span(random, 0, longest)
	return fmt.Sprintf("%v is killed for %v", v, down), v.with(c, func(p *process) { p.kill(100, true, down) })
}

func losePower(c *cluster, random *rand.Rand) (string, func()) {
	v, down, percent := anyone(random), span(random, 0, longest), percents[random.IntN(len(percents))]
	return fmt.Sprintf("%v loses power for %v, and all but %d%% of what was not synced", v, down, percent),
		v.with(c, func(p *process) { p.kill(percent, false, down) })
}

func losePowerAtWrite(c *cluster, random *rand.Rand) (string, func()) {
	v, writes := anyone(random), 1+random.IntN(200)
	return fmt.Sprintf("%v loses power at its write %d from now", v, writes),
		v.with(c, func(p *process) { p.disk.change(func(d *disk) { d.until = writes }) })
}

func losePowerAtStart(c *cluster, random *rand.Rand) (string, func()) {
	v, writes := anyone(random), 1+random.IntN(200)
	return fmt.Sprintf("%v is killed, and the next process that starts loses power at its write %d", v, writes), v.with(c, func(p *process) {
		c.mu.Lock()
		c.atWrite = writes
		c.mu.Unlock()
		p.kill(100, true, 0)
	})
}

func loseAllPower(c *cluster, random *rand.Rand) (string, func()) {
	down, percent := span(random, 0, longest), percents[random.IntN(len(percents))]
	return fmt.Sprintf("all lose power for %v, and all but %d%% of what was not synced", down, percent), func() {
		for _, n := range c.nodes {
			if p := n.alive(); p != nil {
				p.kill(percent, false, down)
			}
		}
	}
}

func restart(c *cluster, random *rand.Rand) (string, func()) {
	v := anyone(random)
	return fmt.Sprintf("%v is restarted", v), v.with(c, func(p *process) { c.running.Go(p.restart) })
}

func handOver(c *cluster, _ *rand.Rand) (string, func()) {
	return "the master hands over", victim(0).with(c, func(p *process) { c.running.Go(p.raft.HandOver) })
}

// cut cuts ways for a while.
func (c *cluster) cut(which func(way) bool, lasts time.Duration) {
	c.network.change(which, func(w *condition) { w.cut = true })
	c.later(lasts, func() { c.network.change(which, func(w *condition) { w.cut = false }) })
}

func cutOff(c *cluster, random *rand.Rand) (string, func()) {
	v, lasts := anyone(random), span(random, 0, 2*longest)
	return fmt.Sprintf("%v is cut off for %v", v, lasts), v.with(c, func(p *process) {
		c.cut(func(w way) bool { return w.from == p.node.address || w.to == p.node.address }, lasts)
	})
}

func cutOneWay(c *cluster, random *rand.Rand) (string, func()) {
	v, lasts, deaf, some := anyone(random), span(random, 0, 2*longest), random.IntN(2) == 0, random.IntN(2) == 0
	return fmt.Sprintf("%v is cut off for %v one way (deaf %t, to one node only %t)", v, lasts, deaf, some), v.with(c, func(p *process) {
		other := addresses[p.node.number%len(addresses)]
		c.cut(func(w way) bool {
			if deaf {
				w.from, w.to = w.to, w.from
			}
			return w.from == p.node.address && (w.to == other || !some)
		}, lasts)
	})
}

func lengthenWays(c *cluster, random *rand.Rand) (string, func()) {
	delay, lasts := span(random, 10*time.Millisecond, 500*time.Millisecond), span(random, 0, 2*longest)
	every := func(way) bool { return true }
	return fmt.Sprintf("all ways take %v to %v for %v", delay, 2*delay, lasts), func() {
		c.network.change(every, func(w *condition) { w.delay, w.jitter = delay, delay })
		c.later(lasts, func() { c.network.change(every, func(w *condition) { w.delay, w.jitter = lanDelay, lanJitter }) })
	}
}

func resetConnections(c *cluster, random *rand.Rand) (string, func()) {
	v := anyone(random)
	return fmt.Sprintf("connections of %v are reset", v), v.with(c, func(p *process) {
		c.network.reset(func(w way) bool { return w.from == p.node.address || w.to == p.node.address })
	})
}

func slowDisk(c *cluster, random *rand.Rand) (string, func()) {
	v, sync, lasts := anyone(random), span(random, 5*time.Millisecond, 800*time.Millisecond), span(random, 0, 2*longest)
	return fmt.Sprintf("syncs of %v take %v for %v", v, sync, lasts), v.with(c, func(p *process) {
		p.disk.change(func(d *disk) { d.slow = sync })
		c.later(lasts, func() { p.disk.change(func(d *disk) { d.slow = 0 }) })
	})
}

func failSync(c *cluster, random *rand.Rand) (string, func()) {
	v := anyone(random)
	return fmt.Sprintf("a sync of the log of %v fails", v), v.with(c, func(p *process) { p.disk.change(func(d *disk) { d.failing = true }) })
}

func setClock(c *cluster, random *rand.Rand) (string, func()) {
	v, by := anyone(random), span(random, -100*time.Hour, 100*time.Hour)
	return fmt.Sprintf("the clock of %v is set by %v", v, by), v.with(c, func(p *process) { p.node.clock.Add(int64(by)) })
}

func replaceNode(c *cluster, random *rand.Rand) (string, func()) {
	v := anyone(random)
	return fmt.Sprintf("%v is removed, emptied, and joins anew", v), v.with(c, func(p *process) { c.running.Go(p.replace) })
}

func mendNode(c *cluster, random *rand.Rand) (string, func()) {
	v := anyone(random)
	return fmt.Sprintf("the data of %v are replaced by those of another node", v), v.with(c, func(p *process) { p.raft.Mend("a file that a test names") })
}

func scrubNode(c *cluster, random *rand.Rand) (string, func()) {
	v := anyone(random)
	return fmt.Sprintf("%v reads the files of its log", v), v.with(c, func(p *process) {
		c.running.Go(func() {
			damaged, err := p.raft.Scrub(func(int) error { return nil })
			if !p.dead.Load() && (err != nil || len(damaged) > 0) {
				c.trace.failf("%s finds damage in its log: %v, %v", p.name, damaged, err)
			}
		})
	})
}

// heal ends everything that lasts.
func (c *cluster) heal() {
	c.trace.addf("everything works again")
	c.network.change(func(way) bool { return true }, func(w *condition) { w.cut, w.delay, w.jitter = false, lanDelay, lanJitter })
	c.mu.Lock()
	defer c.mu.Unlock()
	c.atWrite = 0
	for _, n := range c.nodes {
		if n.run != nil {
			n.run.disk.change(func(d *disk) { d.slow, d.until, d.failing = 0, 0, false })
		}
	}
}
