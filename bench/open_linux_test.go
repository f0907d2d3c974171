package bench

import (
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// A high priority starves a thread of the server that shares the processor.
func TestOpenLoopsKeepTheirPriorityUnlessAsked(t *testing.T) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	nice := func() int32 {
		a, err := unix.SchedGetAttr(0, 0)
		if err != nil {
			t.Fatal(err)
		}
		return a.Nice
	}
	before := nice()
	usual := punctual(false)
	if got := nice(); got != before {
		t.Errorf("the thread has nice %d, want %d", got, before)
	}
	usual()
	punctual(true)()
	if got := nice(); got != before {
		t.Errorf("after a load with priority the thread has nice %d, want %d", got, before)
	}
}
