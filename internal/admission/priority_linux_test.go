package admission

import (
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// attributes is a job that reads the scheduling of its thread.
type attributes chan *unix.SchedAttr

func (a attributes) Compute() {
	got, _ := unix.SchedGetAttr(0, 0)
	a <- got
}

func TestWorkersGiveWayToOtherThreads(t *testing.T) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	p, got := NewPool(Options{Workers: 1, Room: 1}), make(attributes, 1)
	defer p.Close()
	if err := p.Enter(0); err != nil {
		t.Fatal(err)
	}
	if err := p.Do(got); err != nil {
		t.Fatal(err)
	}
	worker := <-got
	other, err := unix.SchedGetAttr(0, 0)
	if worker == nil || err != nil {
		t.Fatalf("the worker has %v, the test %v", worker, err)
	}
	if worker.Policy != unix.SCHED_BATCH || other.Policy == unix.SCHED_BATCH {
		t.Errorf("a worker has policy %d and the test %d, want that of batches for the worker alone", worker.Policy, other.Policy)
	}
}
