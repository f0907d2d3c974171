package disktest

import (
	"syscall"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/faultfs"
)

// TestFullDiskFailsWritesOfStore has the same for an HTTP client.
func TestNativeWriteThatWaitsForSpaceDoesNotFailTheShutdown(t *testing.T) {
	t.Parallel()
	c, n, f := aloneOnFaults(t)
	n.Start()
	sdk := c.Client()
	f.Set(faultfs.Faults{WriteError: syscall.ENOSPC})
	written := make(chan error, 1)
	go func() { written <- put(t.Context(), sdk, &ledger{}, "never", 1) }()
	c.Within("the write waits", func() bool { return n.Said("the node is waiting") > 0 })
	terminate(t, n, 0)
	if n.Said("without responding to the writes that wait for space") != 1 {
		t.Error("the log does not say that a write was not answered")
	}
	sdk.Close()
	if <-written == nil {
		t.Error("the write that waited was acknowledged")
	}
}

func TestNativeWriteIsAnsweredAfterHTTPClientsHaveUsedUpTheirTime(t *testing.T) {
	t.Parallel()
	c, n, f := aloneOnFaults(t)
	n.Start()
	sdk := c.Client()
	before := f.Counts().Syncs
	// SIGTERM comes 2 s into this sync. The HTTP port gives up at 12 s, the native one at 17 s.
	f.Set(faultfs.Faults{SyncDelay: 14 * time.Second})
	written := make(chan error, 1)
	go func() { written <- put(t.Context(), sdk, &ledger{}, "slow", 1) }()
	c.Within("the write waits for the disk", func() bool { return f.Counts().Syncs > before })
	save(n, &ledger{}, "behind", 2) // its client leaves after 2 s, and the request stays
	f.Set(faultfs.Faults{})
	if _, ended := n.Terminate(endsWithin); !ended {
		t.Fatalf("%s was told to end and has not after %v", n.Name, endsWithin)
	}
	if err := <-written; err != nil {
		t.Errorf("the native write: %v", err)
	}
}

func TestHangingStatfsObeysSIGTERM(t *testing.T) {
	t.Parallel()
	c, n, f := aloneOnFaults(t)
	n.Start()
	f.Set(faultfs.Faults{StatfsHangs: true})
	c.Within("a request waits for it", func() bool { return !n.Ready() })
	if _, ended := n.Terminate(endsWithin); !ended {
		t.Errorf("%s was told to end and has not after %v", n.Name, endsWithin)
	}
}
