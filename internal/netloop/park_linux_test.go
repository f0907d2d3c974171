package netloop

import (
	"os"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/allocs"
)

func TestParkLetsAGoroutineReadThatWaitsForInput(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	var read atomic.Int64
	go func() {
		for n, err := 0, error(nil); err == nil; read.Add(int64(n)) {
			n, err = r.Read(make([]byte, 1))
		}
	}()
	var p parker
	defer p.close()
	for sent := int64(1); sent <= 100; sent++ {
		if _, err := w.Write([]byte{0}); err != nil {
			t.Fatal(err)
		}
		// The poll that ends the first park makes the reader runnable, and the second lets it run.
		// One more is for the case that Go interrupts the reader.
		for range 3 {
			p.park(time.Minute)
		}
		if read.Load() != sent {
			t.Fatalf("%d of %d bytes are read", read.Load(), sent)
		}
	}
}

func TestParkAllocatesNothing(t *testing.T) {
	var p parker
	defer p.close()
	if got := allocs.PerRun(100, func() { p.park(timeSlice) }); got > 0 {
		t.Errorf("%v allocations", got)
	}
}
