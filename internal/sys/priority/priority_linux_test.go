package priority

import (
	"os"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// scheduling is what Background may change of a thread.
type scheduling struct {
	policy uint32
	nice   int32
	slice  uint64
}

// thread starts a thread that calls begin and ends with the test. It returns a function that reads
// its scheduling.
func thread(t *testing.T, begin func()) func() scheduling {
	t.Helper()
	started := make(chan int)
	go func() {
		runtime.LockOSThread()
		begin()
		started <- unix.Gettid()
		<-t.Context().Done()
	}()
	id := <-started
	t.Cleanup(func() {
		// A listing of threads may miss some while this one ends. The main thread never does.
		for id != os.Getpid() && unix.Tgkill(os.Getpid(), id, 0) == nil {
			runtime.Gosched()
		}
	})
	return func() scheduling {
		a, err := unix.SchedGetAttr(id, 0)
		if err != nil {
			t.Fatal(err)
		}
		return scheduling{a.Policy, a.Nice, a.Runtime}
	}
}

func TestBackgroundThreadsGiveWayToOthers(t *testing.T) {
	worker, other := thread(t, Background)(), thread(t, func() {})()
	if want := min(other.nice+workerNice, lowest); worker.policy != unix.SCHED_BATCH || worker.nice != want {
		t.Errorf("a worker has %+v, want the policy of batches and to be %d nice", worker, want)
	}
	if other.slice == 0 {
		return // before Linux 6.12 slices cannot be chosen
	}
	if worker.slice != uint64(workerSlice) {
		t.Errorf("a worker has a slice of %d ns, want %v", worker.slice, workerSlice)
	}
}

func TestABurstLowersOnlyItsOwnThread(t *testing.T) {
	before := thread(t, func() {})()
	for range 3 {
		runLowered(func() {
			a, err := unix.SchedGetAttr(0, 0)
			if err != nil || a.Policy != unix.SCHED_BATCH || a.Nice != min(before.nice+workerNice, lowest) {
				t.Errorf("a burst has %+v, %v; other threads have %+v", a, err, before)
			}
		})
	}
	if after := thread(t, func() {})(); after.policy != before.policy || after.nice != before.nice {
		t.Errorf("a thread has %+v after bursts, want %+v", after, before)
	}
}
