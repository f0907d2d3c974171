package priority

import (
	"log/slog"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/internal/sys/maxprocs"
)

// Bursts runs a sequence of computations, each of which is long enough to hold up an event loop.
// The zero value works. Calls must not overlap.
type Bursts struct {
	rested time.Time // when the pause after the last burst is as long as that burst
}

// Run calls work and waits for it. In a program with event loops, work gets a spare place in Go's
// scheduler and a thread that gives way to the loops; either alone does not help them.
//
// Bursts that take more than half of the time keep the caller's priority, so that they do not fall
// behind however busy the loops are.
func (b *Bursts) Run(work func()) { b.run(work, maxprocs.Adapting()) }

// run reports whether work has given way.
func (b *Bursts) run(work func(), hasLoops bool) (gaveWay bool) {
	began := time.Now()
	gaveWay = hasLoops && !began.Before(b.rested)
	if gaveWay {
		runLowered(work)
	} else {
		work()
	}
	b.rested = began.Add(2 * time.Since(began))
	return gaveWay
}

// runLowered calls work on a thread of its own, because raising a priority again needs a privilege.
// A panic is logged with its stack, and continues in the caller.
func runLowered(work func()) {
	panicked := make(chan any, 1)
	go func() {
		defer close(panicked)
		defer func() {
			if p := recover(); p != nil {
				throttle.New(slog.Default()).Panic("a burst", p)
				panicked <- p
			}
		}()
		lowerForBurst()
		work()
	}()
	maxprocs.Need() // Go runs the goroutine that was woken last first
	if p, ok := <-panicked; ok {
		panic(p)
	}
}
