package wire

import (
	"io"
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
	"github.com/kamaitachi/kamaitachi/internal/test/resets"
	"github.com/kamaitachi/kamaitachi/internal/test/testlog"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// fragile answers like echoing, but panics over a SEARCH.
type fragile struct{ *echoing }

func (f fragile) Answer(c *Conn, out []byte, h *protocol.RequestHeader, payload, body []byte) ([]byte, bool) {
	if h.Op == protocol.OpSearch {
		panic("test: the service fails")
	}
	return f.echoing.Answer(c, out, h, payload, body)
}

// TestBatchSurvivesAPanicOfOneRequest sends requests on many connections at once, some of
// which panic, so that loops gather them: every other one must be answered.
func TestBatchSurvivesAPanicOfOneRequest(t *testing.T) {
	log := &testlog.Log{}
	s := &echoing{}
	s.Listener = New(fragile{s}, Options{Listen: "127.0.0.1:0", Logger: slog.New(slog.NewTextHandler(log, nil))})
	runForTest(t, s.Listener)
	const conns, rounds = 24, 20
	for range rounds {
		var all sync.WaitGroup
		ready := make(chan struct{})
		for i := range conns {
			a := connect(t, s)
			all.Go(func() {
				<-ready
				op := protocol.OpPing
				if i%4 == 0 {
					op = protocol.OpSearch
				}
				frame := protocol.FinishFrame(protocol.Empty{}.AppendTo(
					protocol.BeginRequest(nil, &protocol.RequestHeader{ID: 2, Op: op})), 0)
				_ = a.nc.SetDeadline(time.Now().Add(20 * time.Second))
				if _, err := a.nc.Write(frame); err != nil {
					t.Error(err)
					return
				}
				var reply [64]byte
				n, err := a.nc.Read(reply[:])
				if op == protocol.OpSearch && (n > 0 || err != io.EOF) {
					t.Errorf("a request that panicked was answered with %x, %v", reply[:n], err)
				}
				if op == protocol.OpPing && err != nil {
					t.Errorf("a request beside one that panicked: %v", err)
				}
			})
		}
		close(ready)
		all.Wait()
	}
	if n := log.Count("test: the service fails"); n != 1 {
		t.Errorf("the log has %d lines of panics", n)
	}
	if n := s.Stats().Panics; n != rounds*conns/4 {
		t.Errorf("%d panics are counted, there were %d", n, rounds*conns/4)
	}
}

func TestServerSurvivesResetsAtEveryPointOfARequest(t *testing.T) {
	each := 1_000 // 10,000 are made at real processes (cmd/internal/e2e/ports -resets)
	if raceflag.On {
		each = 200
	}
	s := listen(t, Limits{})
	n, err := resets.Run(t.Context(), resets.Options{Address: s.Addr().String(), Each: each,
		Points: resets.Native(protocol.OpPing, protocol.Empty{})})
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d connections were reset", n)
	connect(t, s)
	for deadline := time.Now().Add(20 * time.Second); s.Stats().Conns > 1; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%d connections are left", s.Stats().Conns)
		}
	}
}
