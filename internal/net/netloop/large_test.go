//go:build unix

package netloop

import (
	"bytes"
	"io"
	"net"
	"os"
	"runtime"
	"syscall"
	"testing"
	"weak"

	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
)

// borrowed returns a connection to which a worker writes a reply of so many bytes, the descriptor
// for that, and the peer.
func borrowed(t *testing.T, size int) (c *Conn, fd int, peer net.Conn) {
	t.Helper()
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := syscall.SetNonblock(fds[0], true); err != nil {
		t.Fatal(err)
	}
	f := os.NewFile(uintptr(fds[1]), "peer")
	defer f.Close()
	if peer, err = net.FileConn(f); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { peer.Close() })
	c = &Conn{s: &Server{}, ctx: t.Context(), lent: true}
	c.mu.writing = size
	return c, fds[0], peer
}

func TestWorkerWritesWhatOthersHaveLeft(t *testing.T) {
	first, large, short := bytes.Repeat([]byte{1}, maxCopied+1), bytes.Repeat([]byte{2}, maxCopied+1), []byte{3}
	want := bytes.Join([][]byte{first, short, large}, nil)
	c, fd, peer := borrowed(t, len(first))
	if kept, wake := c.Leave(&Token{}, large, false); !kept || wake {
		t.Fatalf("a large reply behind another: kept %v, wake %v", kept, wake)
	}
	if _, wake := c.Leave(&Token{}, short, false); wake {
		t.Fatal("the loop is to be woken while a worker writes")
	}
	if kept, wake := c.writeLarge(fd, first); kept || wake {
		t.Errorf("kept %v, wake %v; want nothing left for the loop", kept, wake)
	}
	got := make([]byte, len(want))
	if _, err := io.ReadFull(peer, got); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, want) {
		t.Error("the replies came changed or in another order")
	}
	if n := c.queued.Load(); n != 0 || !c.mu.quiet {
		t.Errorf("%d bytes count as queued, quiet: %v", n, c.mu.quiet)
	}
}

func TestLoopHasTheRestOfWhatAWorkerWrites(t *testing.T) {
	first, large := bytes.Repeat([]byte{1}, maxCopied+1), bytes.Repeat([]byte{2}, 16<<20)
	c, fd, peer := borrowed(t, len(first))
	c.Leave(&Token{}, large, false)
	if kept, wake := c.writeLarge(fd, first); kept || !wake {
		t.Errorf("kept %v, wake %v; want the loop to have the second reply", kept, wake)
	}
	if len(c.mu.large) != 1 || c.mu.waiting != len(c.mu.large[0]) || c.mu.quiet {
		t.Fatalf("%d replies and %d bytes wait, quiet: %v", len(c.mu.large), c.mu.waiting, c.mu.quiet)
	}
	sent, err := io.Copy(io.Discard, peer)
	if all := len(first) + len(large); err != nil || int(sent)+c.mu.waiting != all {
		t.Errorf("%d bytes were sent and %d wait, of %d: %v", sent, c.mu.waiting, all, err)
	}
}

// The loop may have produced a response while the worker wrote. If the worker then stops in the
// middle of a frame, that response must wait behind the rest of the frame.
func TestLoopDoesNotWriteIntoAPartlyWrittenResponse(t *testing.T) {
	large, short := make([]byte, 16<<20), []byte{1}
	c, fd, _ := borrowed(t, len(large))
	if kept, wake := c.writeLarge(fd, large); !kept || !wake {
		t.Fatalf("kept %v, wake %v; want the loop to have the rest", kept, wake)
	}
	if c.reclaim(short, false) {
		t.Fatal("the loop may write before the rest of the large response")
	}
	if !bytes.Equal(c.mu.pending, short) || c.mu.waiting != len(c.mu.large[0])+len(short) {
		t.Errorf("%v is pending, and %d bytes wait", c.mu.pending, c.mu.waiting)
	}
}

// An idle connection must not keep the memory of the replies that it had.
func TestConnectionForgetsWhatAWorkerHasWritten(t *testing.T) {
	first := make([]byte, maxCopied+1)
	c, fd, _ := borrowed(t, len(first))
	large := make([]byte, maxCopied+1)
	written := weak.Make(&large[0])
	c.Leave(&Token{}, large, false)
	c.writeLarge(fd, first)
	bufpool.Release()
	runtime.GC()
	if written.Value() != nil {
		t.Error("the memory of a reply that was written is still in use")
	}
	runtime.KeepAlive(c)
}
