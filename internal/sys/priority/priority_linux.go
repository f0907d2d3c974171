package priority

import (
	"os"
	"runtime"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// What makes a worker's thread give way to event loops.
const (
	// workerNice is added to the priority of the process, as nice(1) has it. A worker still has a
	// quarter of a processor beside another program that takes all it can get.
	workerNice = 5
	// workerSlice and otherSlice are for how long workers and other threads would like to run at a
	// time. Since Linux 6.12 a thread that wakes takes the processor at once from one that asks for
	// longer slices, unless it has just run itself. Then the other one keeps the processor for the
	// shortest slice that waits; without otherSlice that is 1 to 4 ms.
	//
	// A worker that has lost the processor must have it again soon, since Go's collector stops
	// the process and waits for every worker to notice. Beside a node on two busy processors, it
	// stopped a gateway for up to 23 ms with slices of 20 ms, for 36 with 3 ms and for 1.2 with
	// 1 ms (one run each).
	workerSlice = time.Millisecond
	otherSlice  = 100 * time.Microsecond // the shortest that there is
	// burstSlice bounds how long an event loop that has just run waits behind a burst.
	burstSlice = 2 * otherSlice
)

// lowest is the lowest priority that there is.
const lowest = 19

// shortened is done when the other threads have otherSlice, before the first thread is lowered.
var shortened sync.Once

// Background makes the goroutine's thread, which ends with the goroutine, give way to others of the
// process.
func Background() { lower(workerSlice) }

func lowerForBurst() { lower(burstSlice) }

func lower(slice time.Duration) {
	runtime.LockOSThread()
	shortened.Do(func() { changeAll(func(a *unix.SchedAttr) { a.Runtime = uint64(otherSlice) }) })
	change(0, func(a *unix.SchedAttr) {
		// Batch: it does not take the processor from others when it wakes.
		a.Policy, a.Nice, a.Runtime = unix.SCHED_BATCH, min(a.Nice+workerNice, lowest), uint64(slice)
	})
}

// mostPasses bounds how often changeAll lists the threads.
const mostPasses = 4

// changeAll changes the attributes of all threads. Those that start later inherit them. A listing
// misses threads while others start or end, so it is repeated until it changes none. A thread that
// is being made just then may still be missed.
func changeAll(edit func(*unix.SchedAttr)) {
	for pass, changed := 0, true; changed && pass < mostPasses; pass++ {
		changed = false
		entries, _ := os.ReadDir("/proc/self/task") // without /proc no thread changes
		for _, entry := range entries {
			if id, err := strconv.Atoi(entry.Name()); err == nil && change(id, edit) {
				changed = true
			}
		}
	}
}

// change changes the attributes of a thread, 0 = of the calling one, and reports whether they
// differ now. A thread may have ended, and a system that refuses has its reasons.
func change(thread int, edit func(*unix.SchedAttr)) bool {
	a, err := unix.SchedGetAttr(thread, 0)
	if err != nil {
		return false
	}
	before := *a
	edit(a)
	return *a != before && unix.SchedSetAttr(thread, a, 0) == nil
}
