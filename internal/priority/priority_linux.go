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
)

// lowest is the lowest priority that there is.
const lowest = 19

var (
	hurry sync.Once
	// changing is held from reading the attributes of a thread to writing them.
	changing sync.Mutex
)

// Background makes the goroutine's thread, which ends with the goroutine, give way to others of the
// process.
func Background() {
	runtime.LockOSThread()
	hurry.Do(func() { changeAll(func(a *unix.SchedAttr) { a.Runtime = uint64(otherSlice) }) })
	change(0, func(a *unix.SchedAttr) {
		// Batch: it does not take the processor from others when it wakes.
		a.Policy, a.Nice, a.Runtime = unix.SCHED_BATCH, min(a.Nice+workerNice, lowest), uint64(workerSlice)
	})
}

// batchSlice is for how long threads would like to run during Batch. With otherSlice, the thread
// that restarts the world after a pause of the collector is often at the end of its slice.
const batchSlice = time.Millisecond

// Batch lets the threads of the process keep a processor when another of them wakes, until usual is
// called. They take none from other programs either, so that should be soon. Calls must not
// overlap, or come from a Background thread.
func Batch() (usual func()) {
	own, err := unix.SchedGetAttr(0, 0)
	if err != nil || !normal() {
		return func() {}
	}
	slice := time.Duration(own.Runtime)
	turn := func(from, to uint32, slice time.Duration) {
		changeAll(func(a *unix.SchedAttr) {
			if a.Policy == from && a.Nice == own.Nice { // else it is a Background thread
				a.Policy, a.Runtime = to, uint64(slice)
			}
		})
	}
	turn(unix.SCHED_NORMAL, unix.SCHED_BATCH, batchSlice)
	return func() { turn(unix.SCHED_BATCH, unix.SCHED_NORMAL, slice) }
}

// normal reports whether the process had the normal policy before the first Batch. Another one is
// the choice of the operator, and stays.
var normal = sync.OnceValue(func() bool {
	a, err := unix.SchedGetAttr(0, 0)
	return err == nil && a.Policy == unix.SCHED_NORMAL
})

// changeAll changes the attributes of every thread of the process. Those that it starts later
// inherit them.
func changeAll(edit func(*unix.SchedAttr)) {
	threads, _ := os.ReadDir("/proc/self/task")
	for _, t := range threads {
		if id, err := strconv.Atoi(t.Name()); err == nil {
			change(id, edit)
		}
	}
}

// change changes the attributes of a thread; 0 = of the calling one.
func change(thread int, edit func(*unix.SchedAttr)) {
	changing.Lock()
	defer changing.Unlock()
	a, err := unix.SchedGetAttr(thread, 0)
	if err != nil {
		return // it has ended
	}
	before := *a
	if edit(a); *a != before {
		_ = unix.SchedSetAttr(thread, a, 0) // a system that refuses has its reasons
	}
}
