// Package maxprocs sets GOMAXPROCS, the number of places in Go's scheduler, for programs with event
// loops. It changes nothing if the environment sets GOMAXPROCS.
//
// With one place for each processor, an event loop waits for up to 20 ms while other goroutines
// compute. With spare places the system runs it at once. But whenever a loop of gnet finds no input
// it yields, and Go then wakes a thread for a spare place, which finds nothing to do (ADR 0011): a
// gateway takes 1.17 times the CPU time. The collector wakes a thread for each place too, while the
// world is stopped: on two busy processors it pauses for over 0.5 ms in 65 of 100 collections
// instead of 10. So a process has spare places only while it needs them.
package maxprocs

import (
	"context"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// Processors is the value of GOMAXPROCS when the program started.
var Processors = runtime.GOMAXPROCS(0)

// RaisedFactor is GOMAXPROCS over Processors while there are spare places. Each busy event loop,
// each worker and the collector need one; see gateway/DESIGN.md.
const RaisedFactor = 4

// Adapt gives the process spare places for at least 1 s after each call of Need, and for 1 to 10 s
// whenever goroutines wait for a place. It does so in the background, until stop returns. With a
// single processor they stay for good, since any goroutine holds up the event loop there.
func Adapt() (stop func()) {
	adapting.Add(1)
	if Processors == 1 {
		set(true)
		return sync.OnceFunc(func() { adapting.Add(-1) })
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { process.run(ctx) })
	return sync.OnceFunc(func() {
		adapting.Add(-1)
		cancel()
		running.Wait()
	})
}

// adapting counts the calls of Adapt that have not been stopped.
var adapting atomic.Int32

// Adapting reports whether Adapt is in effect, as it is while a node or gateway serves requests.
func Adapting() bool { return adapting.Load() > 0 }

// Need reports that goroutines compute beside the event loops. It does not wait, and does nothing
// without Adapt.
func Need() { process.need() }

// Raised reports whether the process has spare places now.
func Raised() bool { return runtime.GOMAXPROCS(0) > Processors }

// process is the governor of this process.
var process = newGovernor(set, late)

// set changes GOMAXPROCS. It waits for the end of a running collection, and stops the world.
func set(raised bool) {
	n := Processors
	if raised {
		n *= RaisedFactor
	}
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(n)
	}
}

// late sleeps for a moment and reports whether it then had to wait for a place: Go takes one from a
// goroutine that does not yield only after 10 ms.
func late() bool {
	const sleep, longWait = time.Millisecond, 4 * time.Millisecond
	began := time.Now()
	time.Sleep(sleep)
	return time.Since(began) >= sleep+longWait
}

const (
	// keepNeeded is for how long spare places stay at least. Every change stops the world.
	keepNeeded = time.Second
	// keepStarved is for how long they stay when goroutines wait again and again. Only taking them
	// away shows whether that is over, and if not, goroutines wait again for about 50 ms. So they
	// stay for keepNeeded first, and twice as long each time that waiting returns at once.
	keepStarved = 10 * time.Second
	// probeEvery is the pause between two looks at whether goroutines wait for a place.
	probeEvery = 100 * time.Millisecond
	// probes is how many sleeps in a row must end late. One does whenever the machine stalls.
	probes = 3
)

// governor decides when there are spare places.
type governor struct {
	set    func(raised bool)
	late   func() bool
	needed atomic.Bool   // need was called since run last looked
	wake   chan struct{} // of capacity 1
}

func newGovernor(set func(raised bool), late func() bool) *governor {
	return &governor{set: set, late: late, wake: make(chan struct{}, 1)}
}

func (g *governor) need() {
	if g.needed.Load() || g.needed.Swap(true) {
		return
	}
	select {
	case g.wake <- struct{}{}:
	default:
	}
}

// run raises and lowers GOMAXPROCS until ctx ends.
func (g *governor) run(ctx context.Context) {
	var lowered time.Time
	for starved := keepNeeded; ctx.Err() == nil && g.await(ctx); lowered = time.Now() {
		if time.Since(lowered) > keepNeeded {
			starved = keepNeeded
		}
		keep := keepNeeded
		if !g.needed.Swap(false) {
			keep, starved = starved, min(2*starved, keepStarved)
		}
		g.set(true)
		for pause.For(ctx, keep) == nil && g.needed.Swap(false) {
			keep = keepNeeded
		}
		g.set(false)
	}
}

// await returns true when spare places are needed, and false when ctx ends.
func (g *governor) await(ctx context.Context) bool {
	tick := time.NewTicker(probeEvery)
	defer tick.Stop()
	for !g.needed.Load() && !g.starved() {
		select {
		case <-g.wake:
		case <-tick.C:
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// starved reports whether goroutines wait for places, or need was called while it looked.
func (g *governor) starved() bool {
	for range probes {
		if !g.late() {
			return false
		}
		if g.needed.Load() {
			break
		}
	}
	return true
}
