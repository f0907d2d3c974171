package netloop_test

import (
	"context"
	"log/slog"
	"net"
	"runtime"
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// watched is a native listener with one loop, which calls a function before it answers a request.
type watched struct {
	*native
	before func(id uint64)
}

func (w *watched) Answer(c *wire.Conn, out []byte, h *protocol.RequestHeader, payload, frame []byte) ([]byte, bool) {
	w.before(h.ID)
	return w.native.Answer(c, out, h, payload, frame)
}

// smallRead is how many bytes the loop of a watched listener reads at a time.
const smallRead = 1 << 10

// startWatched returns a function that returns a new connection which has said HELLO.
func startWatched(t *testing.T, before func(id uint64)) (dial func() net.Conn) {
	t.Helper()
	s := &watched{&native{}, before}
	s.Listener = wire.New(s, wire.Options{Listen: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler), EventLoops: 1, ReadBytes: smallRead})
	if err := s.Listener.Start(); err != nil {
		t.Fatal(err)
	}
	hello := requestFrame(protocol.OpHello, 1, &protocol.Hello{MinVersion: protocol.Version, MaxVersion: protocol.Version})
	f := closing(t, &front{addr: s.Addr().String(), request: string(hello), answer: "standalone", shutdown: s.Shutdown})
	return func() net.Conn {
		nc := f.dial(t)
		f.ask(t, nc)
		return nc
	}
}

// sendPings sends the requests from id 1 to last with one write.
func sendPings(t *testing.T, nc net.Conn, last uint64) {
	t.Helper()
	var frames []byte
	for id := range last {
		frames = append(frames, pingFrame(id+1)...)
	}
	if _, err := nc.Write(frames); err != nil {
		t.Fatal(err)
	}
}

func TestPipeliningConnectionHoldsOthersUpForAFewReadsAtMost(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the bound needs a poll in each turn; on Windows, Go's scheduler decides when input is noticed")
	}
	const otherID = 1 << 20
	perRead := uint64(smallRead / len(pingFrame(1)))
	last, meeting := 24*perRead, 4*perRead // the other request arrives while this one is answered
	answered := make(chan uint64, last+1)
	arrived, arrive := context.WithCancel(t.Context())
	dial := startWatched(t, func(id uint64) {
		if answered <- id; id == meeting {
			<-arrived.Done()
		}
	})
	pipelining, other := dial(), dial()
	sendPings(t, pipelining, last)
	for <-answered != meeting {
	}
	if _, err := other.Write(pingFrame(otherID)); err != nil {
		t.Fatal(err)
	}
	arrive()
	var order []uint64
	for range last - meeting + 1 {
		order = append(order, <-answered)
	}
	if ahead := uint64(slices.Index(order, otherID)); ahead > 8*perRead {
		t.Errorf("%d requests of the pipelining connection came first; one read has %d", ahead, perRead)
	}
}
